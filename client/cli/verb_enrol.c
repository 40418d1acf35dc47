/* `enrol` makes this machine a device, `agent` is the device at work. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log.h"
#include "client/agent/agent.h"
#include "client/agent/reenrol.h"
#include "client/cli/home.h"
#include "proto/crypto/link.h"

/* Reads lines until they hold a whole link, which may be wrapped. On a terminal an empty line also ends the
 * input. NUL bytes are skipped, which is enough to read a link in UTF-16. */
static void link_lines_read(char ret_text[WP_LINK_PASTED_SIZE_MAX])
{
    struct wp_enrol_link link;
    bool terminal = isatty(STDIN_FILENO);
    size_t size = 0;
    for (size_t count = 1; count < WP_LINK_PASTED_SIZE_MAX; count++) {
        int byte = getchar();
        if (byte == EOF || (terminal && byte == '\n' && (size == 0 || ret_text[size - 1] == '\n'))) {
            break;
        }
        ret_text[size] = (char)byte;
        size += byte != '\0';
        ret_text[size] = '\0';
        if (byte == '\n' && wp_enrol_link_read(ret_text, &link) == WP_OK) {
            break;
        }
    }
    explicit_bzero(&link, sizeof link);
}

/* The link is in the arguments (several, if the shell split a wrapped one), or with "-" on standard input,
 * where other users of the machine do not see it. */
static const char *link_read(const struct wp_command *command, char ret_text[WP_LINK_PASTED_SIZE_MAX])
{
    ret_text[0] = '\0';
    if (command->argument_count == 1 && strcmp(command->arguments[0], "-") == 0) {
        if (isatty(STDIN_FILENO)) {
            fprintf(stderr, "Paste the link and press Enter. An empty line ends the input.\n");
        }
        link_lines_read(ret_text);
        return ret_text;
    }
    for (int i = 0; i < command->argument_count; i++) {
        size_t size = strlen(ret_text);
        snprintf(ret_text + size, WP_LINK_PASTED_SIZE_MAX - size, "%s", command->arguments[i]);
    }
    return ret_text;
}

/* From now on messages arrive. When the agent does not start, the next command says why. */
static void agent_begin(const struct wp_command *command, const char *pin)
{
    struct wp_talk *talk;
    char text[512];
    unsetenv("WARDPOST_PIN_FD"); /* its PIN was read */
    if (wp_talk_open(command->home, &talk, text, sizeof text) != WP_OK) {
        return;
    }
    wp_home_warn(talk);
    if (pin[0]) {
        wp_talk_ask(talk, json_pack("{s:s, s:s}", "do", "unlock", "pin", pin), NULL, text, sizeof text);
    }
    wp_talk_close(&talk);
}

int wp_person_enrol(const struct wp_command *command)
{
    char pin[WP_PIN_SIZE_MAX + 1] = "", line[WP_LINK_PASTED_SIZE_MAX], text[1024] = "";
    struct wp_agent_enrolment enrolment = {.home = command->home,
        .link = link_read(command, line),
        .device = command->device,
        .pin = command->pin ? pin : NULL};
    if (command->pin && wp_pin_new(pin) != WP_OK) {
        return WP_EXIT_USAGE;
    }
    if (isatty(STDERR_FILENO)) {
        fprintf(stderr, "Connecting (this can take up to a minute)...\n");
    }
    wp_log_init("wardpost", WP_LOG_WARN); /* The device runs in this process, which has no log file. */
    int error = wp_agent_reenrol(&enrolment, text, sizeof text);
    if (!error) {
        agent_begin(command, pin);
    }
    explicit_bzero(pin, sizeof pin);
    explicit_bzero(line, sizeof line);
    if (error) {
        fprintf(stderr, "wardpost: %s\n", text[0] ? text : wp_error_text(error));
        return wp_exit_of(error);
    }
    if (command->json) {
        json_t *row = json_pack("{s:s, s:s}", "device", text, "home", command->home);
        wp_json_line(row);
        json_decref(row);
        return WP_EXIT_OK;
    }
    printf("This device is now registered to %.*s.\nTo start a conversation, run: wardpost chat\n",
        (int)strcspn(text, "/"), text);
    if (!command->pin) {
        printf("Anyone using this device can read your messages. To set a PIN, run: wardpost pin\n");
    }
    return WP_EXIT_OK;
}

int wp_person_agent(const struct wp_command *command)
{
    char text[1024] = "";
    int error = wp_agent_run(command->home, text, sizeof text);
    if (error) {
        fprintf(stderr, "wardpost: %s\n", text[0] ? text : wp_error_text(error));
    }
    return error == WP_E_NOT_FOUND ? WP_EXIT_CONFIG : wp_exit_of(error);
}
