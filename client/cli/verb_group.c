/* `wardpost group`. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/cli/home.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "proto/group_id.h"

static const struct action {
    const char *word;
    const char *usage;
    bool takes_users;
} actions[] = {
    {"create", "NAME USER...", true},
    {"show", "GROUP", false},
    {"add", "GROUP USER...", true},
    {"remove", "GROUP USER...", true},
    {"owner", "GROUP USER...", true},
    {"leave", "GROUP", false},
};

static void heading_print(const json_t *group)
{
    char label[WP_LABEL_SIZE];
    long long members = wp_json_number(group, "members");
    wp_label_group(group, label);
    printf("#%s  %s", wp_json_text(group, "id"), label);
    if (wp_json_true(group, "member")) {
        printf("  (%lld member%s)", members, members == 1 ? "" : "s");
    }
    puts(!wp_json_true(group, "member") ? "  [you are not in this group]"
         : wp_json_true(group, "named") ? ""
                                        : "  [name not known yet]");
}

static void group_print(const struct wp_command *command, const json_t *group)
{
    if (command->json) {
        wp_json_line(group);
        return;
    }
    heading_print(group);
    const json_t *people = json_object_get(group, "people");
    for (size_t i = 0; i < json_array_size(people); i++) {
        char label[WP_LABEL_SIZE];
        const json_t *person = json_array_get(people, i);
        wp_label_user(wp_json_text(person, "user"), person, label);
        printf("    %s%s\n", label, wp_json_true(person, "owner") ? "  [owner]" : "");
    }
}

[[nodiscard]] static int groups_list(const struct wp_command *command, struct wp_talk *talk)
{
    json_t *answer = NULL;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "groups"), &answer);
    const json_t *groups = json_object_get(answer, "groups");
    for (size_t i = 0; i < json_array_size(groups); i++) {
        group_print(command, json_array_get(groups, i));
    }
    if (!exit_code && json_array_size(groups) == 0 && !command->json) {
        (void)fputs("you are in no group; to start one, run: wardpost group create NAME USER...\n", stderr);
    }
    json_decref(answer);
    return exit_code;
}

/* Finds the group that `word` names by its id, or by its whole name if no other group has that. */
[[nodiscard]] static int id_find(struct wp_talk *talk, const char *word, char ret_id[WP_GROUP_ID_SIZE])
{
    const char *id = wp_address_skip_sigil(word, WP_ADDRESS_TEAM);
    if (wp_group_id_valid(id)) {
        memcpy(ret_id, id, WP_GROUP_ID_SIZE);
        return WP_EXIT_OK;
    }
    json_t *answer = NULL;
    size_t matches = 0;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "groups"), &answer);
    const json_t *groups = json_object_get(answer, "groups");
    for (size_t i = 0; i < json_array_size(groups); i++) {
        const json_t *group = json_array_get(groups, i);
        if (strcasecmp(wp_json_text(group, "title"), word) == 0) {
            (void)snprintf(ret_id, WP_GROUP_ID_SIZE, "%s", wp_json_text(group, "id"));
            matches++;
        }
    }
    json_decref(answer);
    if (exit_code || matches == 1) {
        return exit_code;
    }
    (void)fprintf(stderr, "wardpost: %s; to see their ids, run: wardpost group\n",
        matches ? "several of your groups have this name" : "none of your groups has this name");
    return matches ? WP_EXIT_USAGE : WP_EXIT_MISSING;
}

static json_t *users_json(const struct wp_command *command)
{
    json_t *users = json_array();
    for (int i = 2; i < command->argument_count; i++) {
        char user[WP_ADDRESS_SIZE];
        (void)snprintf(user, sizeof user, "%s", wp_address_of_chat(command->arguments[i]));
        wp_address_lower(user);
        json_array_append_new(users, json_string(wp_address_valid(user) ? user : ""));
    }
    return users;
}

[[nodiscard]] static int action_run(
    const struct wp_command *command, struct wp_talk *talk, const struct action *action)
{
    char id[WP_GROUP_ID_SIZE] = "";
    bool creates = strcmp(action->word, "create") == 0;
    json_t *name = creates ? json_string(command->arguments[1]) : NULL;
    if (creates && !name) {
        (void)fputs("wardpost: the group's name is not valid UTF-8\n", stderr);
        return WP_EXIT_USAGE;
    }
    int exit_code = creates ? WP_EXIT_OK : id_find(talk, command->arguments[1], id);
    json_t *answer = NULL;
    if (!exit_code) {
        exit_code = wp_home_ask(talk,
            json_pack("{s:s, s:s*, s:s, s:o*, s:o}", "do", "group", "action",
                strcmp(action->word, "show") == 0 ? NULL : action->word, "group", id, "name", name, "users",
                users_json(command)),
            &answer);
    }
    if (!exit_code) {
        group_print(command, json_object_get(answer, "group"));
    }
    if (!exit_code && creates && !command->json) {
        printf("to write to it, run: wardpost chat '%s'\n", wp_json_text(answer, "chat"));
    }
    json_decref(answer);
    return exit_code;
}

/* Returns NULL after a message if the arguments do not fit an action. */
static const struct action *action_find(const struct wp_command *command)
{
    for (const struct action *action = actions; action < actions + sizeof actions / sizeof actions[0];
        action++) {
        if (strcmp(action->word, command->arguments[0]) != 0) {
            continue;
        }
        if (action->takes_users ? command->argument_count > 2 : command->argument_count == 2) {
            return action;
        }
        (void)fprintf(stderr, "wardpost: usage: wardpost group %s %s\n", action->word, action->usage);
        return NULL;
    }
    (void)fputs(
        "wardpost: expected list, create, show, add, remove, owner or leave; see wardpost group --help\n",
        stderr);
    return NULL;
}

int wp_person_group(const struct wp_command *command)
{
    bool lists = command->argument_count == 0 ||
                 (command->argument_count == 1 && strcmp(command->arguments[0], "list") == 0);
    const struct action *action = lists ? NULL : action_find(command);
    if (!lists && !action) {
        return WP_EXIT_USAGE;
    }
    struct wp_talk *talk;
    int exit_code = wp_home_open(command, true, &talk);
    if (!exit_code) {
        wp_directory_await(talk);
        exit_code = action ? action_run(command, talk, action) : groups_list(command, talk);
        wp_talk_close(&talk);
    }
    return fflush(stdout) == 0 ? exit_code : WP_EXIT_IO;
}
