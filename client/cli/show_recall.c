#include "client/cli/show_recall.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/show.h"

static const char *const outcomes[][2] = {{"read", "already read"}, {"unconfirmed", "not confirmed"},
    {"removed", "removed unread"}, {"undelivered", "never delivered"}, {"cancelled", "never sent"}};

#define OUTCOME_COUNT (sizeof outcomes / sizeof outcomes[0])

const char *wp_show_outcome(const json_t *object)
{
    for (size_t i = 0; i < OUTCOME_COUNT; i++) {
        if (strcmp(wp_json_text(object, "outcome"), outcomes[i][0]) == 0) {
            return outcomes[i][1];
        }
    }
    return "not confirmed";
}

bool wp_show_recall_failed(const json_t *message)
{
    const char *outcome = wp_json_text(json_object_get(message, "recalled"), "outcome");
    return strcmp(outcome, "read") == 0 || strcmp(outcome, "unconfirmed") == 0;
}

static void outcomes_describe(const json_t *message, char text[WP_STAT_TEXT_SIZE])
{
    const json_t *recalled = json_object_get(message, "recalled");
    bool several = json_array_size(json_object_get(recalled, "people")) > 1;
    int used = snprintf(text, WP_STAT_TEXT_SIZE, "%s%s", wp_show_recall_failed(message) ? "! " : "",
        several ? "" : wp_show_outcome(recalled));
    const char *comma = "";
    for (size_t i = 0; several && i < OUTCOME_COUNT; i++) {
        long long count = wp_json_number(json_object_get(recalled, "counts"), outcomes[i][0]);
        if (count > 0) {
            used += snprintf(
                text + used, WP_STAT_TEXT_SIZE - (size_t)used, "%s%lld %s", comma, count, outcomes[i][1]);
            comma = ", ";
        }
    }
    if (several && wp_json_true(recalled, "partial")) {
        wp_show_append(text, WP_STAT_TEXT_SIZE, ", any others not confirmed");
    }
    if (wp_json_true(recalled, "copies")) {
        wp_show_append(text, WP_STAT_TEXT_SIZE, "; it was passed on or quoted, so copies may remain");
    }
}

bool wp_show_recall(const json_t *message, char ret_text[WP_STAT_TEXT_SIZE])
{
    const char *reason = wp_json_text(json_object_get(message, "withdrawn"), "reason");
    ret_text[0] = '\0';
    if (json_object_get(message, "recalled")) {
        if (wp_json_true(message, "mine")) {
            outcomes_describe(message, ret_text);
        }
        return true;
    }
    if (reason[0]) {
        (void)snprintf(ret_text, WP_STAT_TEXT_SIZE, "%s",
            strcmp(reason, "replaced") == 0    ? "replaced by a later message from its sender"
            : strcmp(reason, "cancelled") == 0 ? "cancelled by its sender"
                                               : "recalled by its sender");
    }
    return reason[0] != '\0';
}
