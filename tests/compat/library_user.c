/* A program that calls every function of the released wardpost.h and prints every member of a message.
 * test_clients.py compiles it against that header and runs it with the current library.
 *
 * It prints the chat with bob, sends him "ping", waits for his answer, acknowledges it and marks the chat as
 * read. */
#include <stdio.h>

#include "client/lib/wardpost.h"

static void message_print(void *context, const struct wardpost_message *message)
{
    (void)context;
    printf("%lld|%s|%s|%s|%s|%s|%s|%lld|%d|%s|%s\n", (long long)message->key, message->id, message->chat,
        message->from, message->text, message->lane, message->sealing, (long long)message->time_ms,
        message->mine, message->state, message->reason);
}

static void stat_print(void *line, const struct wardpost_message *message)
{
    (void)message;
    printf("%lld|%d|%s\n", (long long)wardpost_written_ms(line), wardpost_overdue(line),
        wardpost_acknowledged_by(line));
}

static int acknowledge(struct wardpost *line, const struct wardpost_message *message)
{
    stat_print(line, message);
    int error = wardpost_acknowledge(line, message->key);
    return error ? error : wardpost_history(line, "@bob", 0, 1, stat_print, line);
}

/* Declining a STAT that is already acknowledged succeeds and changes nothing. */
static void decline(struct wardpost *line, int64_t key)
{
    printf("%s|%d|%s|%d\n", wardpost_declined_by(line), wardpost_closed_by_operator(line),
        wardpost_role(line), wardpost_acknowledged_unread(line));
    printf("%d\n", wardpost_decline(line, key));
}

static int converse(struct wardpost *line)
{
    const struct wardpost_letter ping = {.to = "bob", .text = "ping", .lane = "urgent", .ttl_s = 600};
    const struct wardpost_letter unaddressed = {.text = "ping"};
    struct wardpost_message message;
    int error = wardpost_history(line, "@bob", 0, 10, message_print, NULL);
    if (error) {
        return error;
    }
    puts(wardpost_word(wardpost_send(line, &unaddressed, NULL)));
    error = wardpost_watch(line);
    error = error ? error : wardpost_send(line, &ping, &message);
    if (error) {
        return error;
    }
    message_print(NULL, &message);
    do {
        error = wardpost_next(line, 30000, &message);
    } while (!error && message.mine);
    if (error) {
        return error;
    }
    message_print(NULL, &message);
    error = acknowledge(line, &message);
    decline(line, message.key);
    printf("%d\n", wardpost_acknowledgement_verified(line));
    return error ? error : wardpost_read(line, "@bob");
}

int main(int argc, char **argv)
{
    struct wardpost *line;
    char why[256];
    if (wardpost_open(argv[argc - 1], &line, why, sizeof why) != 0) {
        puts(why);
        return 1;
    }
    bool failed = converse(line) != 0 || wardpost_fd(line) < 0;
    if (failed) {
        puts(wardpost_sentence(line));
    }
    wardpost_close(&line);
    return failed;
}
