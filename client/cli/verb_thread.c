/* `wardpost forward` and `wardpost done`. */
#include <string.h>

#include "client/cli/home.h"
#include "client/cli/people.h"
#include "client/cli/show.h"

/* Sets `to` of the request to the role's holder. Returns an exit code. */
static int holder_resolve(struct wp_talk *talk, const char *chat, json_t *request)
{
    json_t *role = NULL;
    wp_directory_await(talk);
    int exit_code = wp_home_ask(talk, json_pack("{s:s, s:s}", "do", "role", "role", chat + 1), &role);
    const char *holder = wp_json_text(json_object_get(role, "holder"), "person");
    if (!exit_code && (!holder[0] || wp_json_true(role, "mine"))) {
        (void)fprintf(
            stderr, "wardpost: not forwarded: %s %s\n", holder[0] ? "you hold" : "nobody holds", chat);
        exit_code = WP_EXIT_REFUSED;
    } else if (!exit_code) {
        (void)fprintf(stderr, "%s is held by %s\n", chat, holder);
        json_object_set_new(request, "to", json_string(holder));
    }
    json_decref(role);
    return exit_code;
}

int wp_person_forward(const struct wp_command *command)
{
    const struct wp_command rest = {.argument_count = 1, .arguments = command->arguments + 1};
    char chat[WP_ADDRESS_SIZE];
    json_t *text = NULL;
    struct wp_talk *talk = NULL;
    int first;
    int exit_code = wp_chat_name(&rest, chat, &first);
    if (exit_code) {
        return exit_code;
    }
    struct wp_address to = wp_address_parse_chat(chat);
    if (to.kind == WP_ADDRESS_TEAM) {
        (void)fputs("wardpost: a page can be forwarded only to a user or a %ROLE\n", stderr);
        return WP_EXIT_USAGE;
    }
    if (command->argument_count > 2) {
        exit_code = wp_body_text_read(command, 2, &text);
    }
    json_t *request = json_pack(
        "{s:s, s:s, s:s, s:o*}", "do", "forward", "id", command->arguments[0], "to", to.name, "text", text);
    if (!exit_code) {
        exit_code = wp_home_open(command, true, &talk);
    }
    if (!exit_code && to.kind == WP_ADDRESS_ROLE) {
        exit_code = holder_resolve(talk, chat, request);
    }
    if (!exit_code) {
        exit_code = wp_send_run(command, talk, "", request);
    }
    json_decref(request);
    wp_talk_close(&talk);
    return exit_code;
}

int wp_taken_print(const struct wp_command *command, struct wp_talk *talk, const char *successor)
{
    json_t *answer = NULL;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "chats"), &answer);
    json_t *pages = json_array();
    const json_t *role_pages = json_object_get(answer, "role_pages");
    json_array_extend(pages, json_object_get(answer, "taken"));
    for (size_t i = 0; successor && i < json_array_size(role_pages); i++) {
        json_t *page = json_array_get(role_pages, i);
        if (wp_json_true(page, "open") && !wp_json_true(page, "taken")) {
            json_array_append(pages, page);
        }
    }
    if (successor && json_array_size(pages) > 0) {
        puts("pages that are still open:");
    }
    for (size_t i = json_array_size(pages); i-- > 0;) {
        const json_t *page = json_array_get(pages, i);
        wp_home_previewed(command, talk, page);
        wp_message_print(command, page);
        if (successor && (json_object_get(page, "withdrawn") || json_object_get(page, "recalled"))) {
            continue;
        }
        if (successor) {
            printf("    to pass it on, run: wardpost forward %s %s\n", wp_json_text(page, "id"), successor);
        } else if (!command->json) {
            printf("    to mark it done, run: wardpost done %s\n", wp_json_text(page, "id"));
        }
    }
    if (!exit_code && json_array_size(pages) == 0 && !successor && !command->json) {
        (void)fputs("no pages are waiting to be marked done\n", stderr);
    }
    json_decref(pages);
    json_decref(answer);
    return exit_code;
}

int wp_person_done(const struct wp_command *command)
{
    struct wp_talk *talk;
    json_t *answer = NULL;
    int exit_code = wp_home_open(command, true, &talk);
    if (exit_code) {
        return exit_code;
    }
    if (command->argument_count == 0) {
        exit_code = wp_taken_print(command, talk, NULL);
    } else {
        exit_code =
            wp_home_ask(talk, json_pack("{s:s, s:s}", "do", "done", "id", command->arguments[0]), &answer);
    }
    if (!exit_code && answer) {
        wp_message_print(command, json_object_get(answer, "message"));
    }
    json_decref(answer);
    wp_talk_close(&talk);
    return exit_code;
}
