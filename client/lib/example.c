/* Answers each "ping" with "pong": a whole program on libwardpost.
 *
 *     cc example.c $(pkg-config --cflags --libs wardpost) -o pong && ./pong */
#include <stdio.h>
#include <string.h>
#include <wardpost.h>

int main(int argc, char **argv)
{
    struct wardpost *line;
    struct wardpost_message message;
    char why[256];
    if (wardpost_open(argc > 1 ? argv[1] : NULL, &line, why, sizeof why) != 0) {
        fprintf(stderr, "pong: %s\n", why);
        return 1;
    }
    int error = wardpost_watch(line);
    while (error == 0) {
        error = wardpost_next(line, 60000, &message);
        if (strcmp(wardpost_word(error), "timeout") == 0) {
            error = 0; /* a quiet minute */
            continue;
        }
        if (error != 0 || message.mine || strcmp(message.state, "new") != 0 ||
            strcmp(message.text, "ping") != 0) {
            continue;
        }
        char sender[128];
        snprintf(sender, sizeof sender, "%s", message.from); /* the next call takes the strings back */
        error = wardpost_send(line, &(struct wardpost_letter){.to = sender, .text = "pong"}, NULL);
    }
    fprintf(stderr, "pong: %s (%s)\n", wardpost_sentence(line), wardpost_word(error));
    wardpost_close(&line);
    return 1;
}
