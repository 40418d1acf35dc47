/* `wardpost recall`. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "client/cli/home.h"
#include "client/cli/show.h"
#include "client/cli/show_page.h"

#define CONFIRM_MS 3000U
#define CHATS_LISTED 5U
#define MESSAGES_LISTED 5

static unsigned chat_list(const struct wp_command *command, struct wp_talk *talk, const char *chat)
{
    json_t *answer = NULL;
    unsigned count = 0;
    wp_home_ask(talk, json_pack("{s:s, s:s, s:i}", "do", "messages", "chat", chat, "count", MESSAGES_LISTED),
        &answer);
    const json_t *messages = json_object_get(answer, "messages");
    for (size_t i = 0; i < json_array_size(messages); i++) {
        const json_t *message = json_array_get(messages, i);
        if (wp_json_true(message, "mine") && !json_object_get(message, "recalled")) {
            wp_message_print(command, talk, message);
            if (!command->json) {
                printf("    to recall it, run: wardpost recall %s\n", wp_json_text(message, "id"));
            }
            count++;
        }
    }
    json_decref(answer);
    return count;
}

[[nodiscard]] static int recent_list(const struct wp_command *command, struct wp_talk *talk)
{
    json_t *answer = NULL;
    unsigned count = 0;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "chats"), &answer);
    const json_t *chats = json_object_get(answer, "chats");
    for (size_t i = json_array_size(chats) < CHATS_LISTED ? json_array_size(chats) : CHATS_LISTED; i-- > 0;) {
        count += chat_list(command, talk, wp_json_text(json_array_get(chats, i), "chat"));
    }
    if (!exit_code && count == 0 && !command->json) {
        (void)fputs("no recent messages of yours\n", stderr);
    }
    json_decref(answer);
    return exit_code;
}

static bool is_unconfirmed(const json_t *message)
{
    const json_t *recalled = json_object_get(message, "recalled");
    return wp_json_is(recalled, "outcome", "unconfirmed") ||
           wp_json_number(json_object_get(recalled, "counts"), "unconfirmed") > 0;
}

/* Updates `line` from the agent's events until every outcome is known, or the time is over. */
static void outcomes_await(struct wp_talk *talk, json_t *line)
{
    uint64_t end_us = wp_clock_mono_us() + 1000ULL * CONFIRM_MS;
    json_int_t key = wp_json_number(json_object_get(line, "message"), "key");
    json_t *event;
    for (uint64_t now_us; is_unconfirmed(json_object_get(line, "message")) &&
                          (now_us = wp_clock_mono_us()) < end_us &&
                          !wp_talk_next(talk, (unsigned)((end_us - now_us) / 1000) + 1, &event);) {
        if (wp_json_number(json_object_get(event, "message"), "key") == key) {
            json_object_update(line, event);
        }
        json_decref(event);
    }
}

static void unconfirmed_explain(struct wp_talk *talk, const json_t *message)
{
    json_t *state = NULL;
    char offline[512];
    wp_home_ask(talk, json_pack("{s:s}", "do", "state"), &state);
    wp_show_offline(state, wp_clock_wall_ms(), offline, sizeof offline);
    (void)fflush(stdout);
    if (offline[0]) {
        (void)fprintf(stderr, "%s\nThe recall is sent when this device reconnects.\n", offline);
    }
    (void)fprintf(stderr,
        "Until it is confirmed, the message may still be read. To check, run: wardpost status %s\n",
        wp_json_text(message, "id"));
    json_decref(state);
}

[[nodiscard]] static int recall(const struct wp_command *command, struct wp_talk *talk)
{
    json_t *line = NULL;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "watch"), NULL);
    if (!exit_code) {
        exit_code =
            wp_home_ask(talk, json_pack("{s:s, s:s}", "do", "recall", "id", command->arguments[0]), &line);
    }
    if (exit_code) {
        json_decref(line);
        return exit_code;
    }
    outcomes_await(talk, line);
    const json_t *message = json_object_get(line, "message");
    wp_message_print(command, talk, message);
    if (!command->json) {
        wp_details_print(talk, message);
        if (wp_show_work(message)) {
            puts("Anything that you had written on this page is recalled too.");
        }
    }
    if (is_unconfirmed(message)) {
        exit_code = wp_home_barred(talk, "not recalled");
        if (!exit_code && !command->json) {
            unconfirmed_explain(talk, message);
        }
    }
    json_decref(line);
    return exit_code;
}

int wp_person_recall(const struct wp_command *command)
{
    struct wp_talk *talk;
    int exit_code = wp_home_open(command, true, &talk);
    if (!exit_code) {
        exit_code = command->argument_count > 0 ? recall(command, talk) : recent_list(command, talk);
        wp_talk_close(&talk);
    }
    return exit_code;
}
