/* `wardpost role`: this user's roles, who holds one, and taking or handing it over. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/home.h"
#include "client/cli/people.h"
#include "client/cli/reach.h"
#include "client/cli/show.h"
#include "client/cli/show_role.h"
#include "client/cli/text.h"
#include "proto/address.h"

/* NULL if the arguments make no sense. */
static json_t *request_make(const struct wp_command *command)
{
    int count = command->argument_count;
    char *const *words = command->arguments;
    for (int i = 0; i < count; i++) {
        wp_address_lower(words[i]);
    }
    if (count == 0) {
        return json_pack("{s:s, s:s*}", "do", "roles", "after", command->all ? "" : NULL);
    }
    if (command->all) {
        return NULL;
    }
    if (count == 1) {
        return json_pack("{s:s, s:s}", "do", "role", "role", words[0]);
    }
    if (count == 2 && strcmp(words[1], "take") == 0) {
        return json_pack("{s:s, s:s, s:b}", "do", "role", "role", words[0], "take", true);
    }
    return count == 3 && strcmp(words[1], "give") == 0 ? json_pack("{s:s, s:s, s:s}", "do", "role", "role",
                                                             words[0], "holder", wp_address_of_chat(words[2]))
                                                       : NULL;
}

static void role_print(const json_t *role)
{
    json_t *label = wp_label_role(role, true);
    const char *phone = wp_json_text(role, "phone");
    if (!phone[0] && !wp_json_true(role, "mine")) {
        phone = wp_json_text(json_object_get(role, "holder"), "phone");
    }
    char *clean = wp_text_clean(phone, strlen(phone), false);
    printf("%s%s%s\n", label ? json_string_value(label) : "", phone[0] ? "  tel. " : "", clean ? clean : "");
    free(clean);
    json_decref(label);
    const json_t *candidates = json_object_get(role, "candidates");
    for (size_t i = 0; i < json_array_size(candidates); i++) {
        char obstacle[WP_ROLE_TEXT_SIZE];
        wp_show_obstacle(json_array_get(candidates, i), obstacle);
        printf("%s%s", i == 0 ? "    can take it: " : ", ",
            wp_json_text(json_array_get(candidates, i), "person"));
        if (obstacle[0]) {
            printf(" (%s)", obstacle);
        }
    }
    if (json_array_size(candidates) > 0) {
        putchar('\n');
    }
}

/* Warns of a new holder who cannot be reached. Only somebody at a terminal is asked, so scripts run on. */
[[nodiscard]] static int hand_over_confirm(
    const struct wp_command *command, struct wp_talk *talk, const char *user)
{
    char obstacle[WP_ROLE_TEXT_SIZE];
    char line[16];
    json_t *people = json_pack("[{s:s}]", "person", user);
    if (!wp_reach_add(talk, people)) {
        json_object_set_new(json_array_get(people, 0), "warning", json_string("unknown"));
    }
    wp_show_obstacle(json_array_get(people, 0), obstacle);
    json_decref(people);
    if (!obstacle[0] || command->json) {
        return WP_EXIT_OK;
    }
    (void)fprintf(stderr, "! %s %s, so pages for this role may go unanswered\n", user, obstacle);
    if (command->yes || !isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        return WP_EXIT_OK;
    }
    (void)fputs("Hand it over anyway? [y/N] ", stderr);
    if (fgets(line, sizeof line, stdin) && (line[0] == 'y' || line[0] == 'Y')) {
        return WP_EXIT_OK;
    }
    (void)fputs("wardpost: the role was not handed over\n", stderr);
    return WP_EXIT_REFUSED;
}

/* Appends the further pages of a list of roles. Returns an exit code. */
[[nodiscard]] static int pages_append(struct wp_talk *talk, json_t *answer)
{
    int exit_code = WP_EXIT_OK;
    while (!exit_code && json_is_string(json_object_get(answer, "next"))) {
        json_t *page = NULL;
        exit_code = wp_home_ask(
            talk, json_pack("{s:s, s:s}", "do", "roles", "after", wp_json_text(answer, "next")), &page);
        json_object_del(answer, "next");
        json_object_set(answer, "next", json_object_get(page, "next"));
        json_array_extend(json_object_get(answer, "roles"), json_object_get(page, "roles"));
        if (wp_json_true(page, "partial")) {
            json_object_set_new(answer, "partial", json_true());
        }
        json_decref(page);
    }
    return exit_code;
}

static void reach_complete(struct wp_talk *talk, json_t *answer)
{
    json_t *people = json_array();
    json_array_append(people, json_object_get(answer, "holder"));
    json_array_extend(people, json_object_get(answer, "candidates"));
    wp_reach_add(talk, people);
    json_decref(people);
    wp_reach_add_holders(talk, json_object_get(answer, "roles"));
}

static void answer_print(const json_t *answer, bool all)
{
    const json_t *roles = json_object_get(answer, "roles");
    if (!roles) {
        role_print(answer);
        return;
    }
    for (size_t i = 0; i < json_array_size(roles); i++) {
        role_print(json_array_get(roles, i));
    }
    (void)fflush(stdout);
    if (wp_json_true(answer, "partial")) {
        (void)fputs("the directory is not fully available, so some roles may be missing\n", stderr);
    } else if (json_array_size(roles) == 0) {
        (void)fputs(all ? "there are no roles\n"
                        : "you hold no role, and cannot take any; to list all, run: wardpost role --all\n",
            stderr);
    }
}

int wp_person_role(const struct wp_command *command)
{
    json_t *request = request_make(command);
    if (!request) {
        (void)fputs("wardpost: expected \"ROLE\", \"--all\", \"ROLE take\" or \"ROLE give USER\"\n", stderr);
        return WP_EXIT_USAGE;
    }
    struct wp_talk *talk;
    int exit_code = wp_home_open(command, true, &talk);
    if (exit_code) {
        json_decref(request);
        return exit_code;
    }
    json_t *answer = NULL;
    wp_directory_await(talk);
    if (json_object_get(request, "holder")) {
        exit_code = hand_over_confirm(command, talk, wp_json_text(request, "holder"));
    }
    if (!exit_code) {
        exit_code = wp_home_ask(talk, json_incref(request), &answer);
    }
    if (!exit_code) {
        exit_code = pages_append(talk, answer);
    }
    json_decref(request);
    reach_complete(talk, answer);
    if (!exit_code && command->json) {
        json_object_del(answer, "n");
        wp_json_line(answer);
    } else if (!exit_code) {
        answer_print(answer, command->all);
        if (command->argument_count == 3 && !wp_json_true(answer, "mine")) {
            wp_hand_over_print(command, talk, wp_address_of_chat(command->arguments[2]));
        }
    }
    json_decref(answer);
    wp_talk_close(&talk);
    return exit_code;
}
