/* Addresses and usernames are validated by the agent. Only display names need cleaning. */
#include "client/cli/show_role.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/show.h"
#include "client/cli/text.h"
#include "proto/address.h"

#define NAMED_MAX 6U
#define WEEKDAY_S (6L * 24 * 3600) /* Until then the day of the week is unambiguous. */

void wp_show_addressed(const json_t *message, char ret_text[WP_ROLE_TEXT_SIZE])
{
    const json_t *people = json_object_get(message, "to");
    const char *to = people ? "" : wp_json_text(json_object_get(message, "addressed"), "chat");
    const char *as = wp_json_text(json_object_get(message, "as_role"), "chat");
    const char *lead = wp_json_true(message, "as_cover") ? " as cover for " : " as ";
    ret_text[0] = '\0';
    if (to[0] || as[0]) {
        (void)snprintf(
            ret_text, WP_ROLE_TEXT_SIZE, "%s%s", to[0] ? " to " : lead, to[0] ? wp_address_of_chat(to) : as);
    }
    const char *colleague = wp_json_text(json_object_get(message, "passed_by"), "person");
    if (wp_json_true(message, "mine") || colleague[0] ||
        json_array_size(people) > 1) { /* Else it is this user. */
        wp_show_people(ret_text, WP_ROLE_TEXT_SIZE, " to ", people);
    }
    if (colleague[0]) {
        wp_show_append(ret_text, WP_ROLE_TEXT_SIZE, ", passed on by %s", colleague);
    }
}

const char *wp_show_why_here(const json_t *message)
{
    if (wp_json_true(message, "unreached")) {
        return "it reached nobody, so it was passed on to you";
    }
    bool covering = json_object_get(message, "addressed") && wp_json_true(message, "as_cover");
    return covering ? "you are the cover" : "";
}

static bool has_got(const json_t *message, const char *user)
{
    const json_t *people = json_object_get(message, "people");
    const json_t *told = json_object_get(json_object_get(message, "overdue"), "told");
    bool found = false;
    for (size_t i = 0; i < json_array_size(told) && !found; i++) {
        found = strcmp(wp_address_of_chat(wp_json_text(json_array_get(told, i), "chat")), user) == 0;
    }
    for (size_t i = 0; i < json_array_size(people) && !found; i++) {
        found = strcmp(wp_json_text(json_array_get(people, i), "person"), user) == 0;
    }
    return found;
}

void wp_show_planned(const json_t *message, char ret_text[WP_ROLE_TEXT_SIZE])
{
    const json_t *planned = json_object_get(message, "planned");
    const char *state = wp_json_text(message, "state");
    bool is_idle =
        strcmp(state, "waiting") == 0 || (strcmp(state, "refused") == 0 && !json_object_get(message, "told"));
    bool open = strcmp(wp_json_text(message, "lane"), "stat") == 0 && !is_idle &&
                !json_object_get(message, "acknowledged") && !json_object_get(message, "closed") &&
                !json_object_get(message, "closing");
    size_t count = 0;
    size_t used = 0;
    ret_text[0] = '\0';
    for (size_t i = 0; open && i < json_array_size(planned); i++) {
        const char *user = wp_json_text(json_array_get(planned, i), "person");
        if (!has_got(message, user) && count++ < NAMED_MAX) {
            used += (size_t)snprintf(ret_text + used, WP_ROLE_TEXT_SIZE - used, "%s%.64s",
                used ? ", " : "if unanswered, it may also be read by ", user);
        }
    }
    if (count > NAMED_MAX) {
        (void)snprintf(ret_text + used, WP_ROLE_TEXT_SIZE - used, " and %zu more", count - NAMED_MAX);
    }
}

static void until_write(json_int_t until_ms, char *ret_text, size_t text_size)
{
    time_t until_s = (time_t)(until_ms / 1000);
    struct tm local;
    ret_text[0] = '\0';
    if (until_ms > 0 && localtime_r(&until_s, &local)) {
        bool soon = until_s >= time(NULL) && until_s - time(NULL) < WEEKDAY_S;
        (void)strftime(ret_text, text_size, soon ? " until %a %H:%M" : " until %Y-%m-%d %H:%M", &local);
    }
}

void wp_show_obstacle(const json_t *person, char ret_text[WP_ROLE_TEXT_SIZE])
{
    static const char *const clauses[][2] = {{"no-device", "has no device"},
        {"locked", "has only locked devices"}, {"unreachable", "is offline and cannot be woken"},
        {"unknown", "may not be reachable: the service did not answer"}};
    const char *duty = wp_json_true(person, "off_duty") ? "is off duty" : "";
    const char *clause = "";
    for (size_t i = 0; i < sizeof clauses / sizeof clauses[0]; i++) {
        if (strcmp(wp_json_text(person, "warning"), clauses[i][0]) == 0) {
            clause = clauses[i][1];
        }
    }
    (void)snprintf(ret_text, WP_ROLE_TEXT_SIZE, "%s%s%s", duty, duty[0] && clause[0] ? " and " : "", clause);
}

void wp_show_holder(const json_t *role, char ret_text[WP_ROLE_TEXT_SIZE])
{
    const json_t *holder = json_object_get(role, "holder");
    const char *next = wp_json_text(json_object_get(role, "next"), "person");
    bool mine = wp_json_true(role, "mine");
    const char *name = mine ? "" : wp_json_text(holder, "name");
    char *clean = wp_text_clean(name, strlen(name), false);
    bool named = clean && clean[0];
    char until[48];
    until_write(wp_json_number(role, "until"), until, sizeof until);
    (void)snprintf(ret_text, WP_ROLE_TEXT_SIZE, "%s%s%s%.200s%s%s%s%s",
        holder ? "held by " : "nobody holds it", mine ? "you" : wp_json_text(holder, "person"),
        named ? " (" : "", named ? clean : "", named ? ")" : "", until, next[0] ? ", then " : "", next);
    free(clean);
    char obstacle[WP_ROLE_TEXT_SIZE];
    size_t used = strlen(ret_text);
    wp_show_obstacle(holder, obstacle);
    if (obstacle[0] && !mine) {
        (void)snprintf(ret_text + used, WP_ROLE_TEXT_SIZE - used, "; %.64s %.100s",
            wp_json_text(holder, "person"), obstacle);
    }
}
