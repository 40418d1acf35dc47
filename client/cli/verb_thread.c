/* `wardpost forward`, `wardpost correct`, `wardpost nudge`, and the pages to forward in a hand-over. */
#include <string.h>
#include <time.h>

#include "client/cli/home.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "client/cli/show_page.h"

int wp_person_nudge(const struct wp_command *command)
{
    const char *id = command->arguments[0];
    struct wp_talk *talk = NULL;
    json_t *request =
        json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "page", id, "text", "", "manner", "urgent");
    int exit_code = wp_home_open(command, true, &talk);
    if (!exit_code) {
        wp_page_away_print(talk, id);
        exit_code = wp_send_run(command, talk, "", request);
    }
    json_decref(request);
    wp_talk_close(&talk);
    return exit_code;
}

/* Sets `to` of the request to the role's holder. Returns an exit code. */
[[nodiscard]] static int holder_resolve(struct wp_talk *talk, const char *chat, json_t *request)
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
    const time_t now = time(NULL);
    struct tm local = {0};
    localtime_r(&now, &local);
    json_object_set_new(request, "as_page", json_true());
    json_object_set_new(request, "utc_offset", json_integer(local.tm_gmtoff));
    if (!exit_code) {
        exit_code = wp_home_open(command, true, &talk);
    }
    if (!exit_code && command->passing) {
        json_object_set_new(request, "as", json_string(command->passing));
        json_object_set_new(request, "hand_over", json_boolean(strcmp(command->passing, "own_part") == 0));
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

int wp_person_correct(const struct wp_command *command)
{
    json_t *text = NULL;
    struct wp_talk *talk = NULL;
    int exit_code = wp_body_text_read(command, 1, &text);
    json_t *request =
        json_pack("{s:s, s:s, s:o*}", "do", "correct", "id", command->arguments[0], "text", text);
    if (!exit_code) {
        exit_code = wp_home_open(command, true, &talk);
    }
    if (!exit_code) {
        exit_code = wp_send_run(command, talk, "", request);
    }
    json_decref(request);
    wp_talk_close(&talk);
    return exit_code;
}

void wp_hand_over_print(const struct wp_command *command, struct wp_talk *talk, const char *successor)
{
    json_t *overview = wp_home_try(talk, json_pack("{s:s}", "do", "overview"));
    const json_t *pages = json_object_get(overview, "pages");
    const char *heading = "pages that are not finished:\n";
    for (size_t i = 0; i < json_array_size(pages); i++) {
        const json_t *page = json_array_get(pages, i);
        const char *step = wp_json_text(wp_show_work(page), "hand_over"), *id = wp_json_text(page, "id");
        if (!step[0]) {
            continue;
        }
        (void)fputs(heading, stdout);
        heading = "";
        wp_home_previewed(command, talk, page);
        wp_message_print(command, talk, page);
        if (strcmp(step, "forward") == 0) {
            printf("    to pass it on, run: wardpost forward %s %s --hand-over\n", id, successor);
        } else if (strcmp(step, "follow") == 0) {
            printf(
                "    nobody has taken it, so it goes with its role; to check, run: wardpost status %s\n", id);
        } else if (strcmp(step, "answer") == 0) {
            printf("    nobody has taken it; to take it, run: wardpost ack %s\n", id);
        } else {
            printf("    to confirm that you know, run: wardpost done %s\n", id);
        }
    }
    if (!overview || wp_json_true(overview, "more")) {
        (void)fputs("! there may be more unfinished pages; to list them, run: wardpost done\n", stderr);
    }
    json_decref(overview);
}
