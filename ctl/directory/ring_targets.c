/* Plans people's ring targets from the attributes that the settings name.
 *
 * 1. Nothing here stops a sync, because leavers must still be locked.
 * 2. A target is removed only if its value is absent while another account has one.
 * 3. Problems quote no value, because they are logged and the numbers are private. */
#include "ctl/directory/ring_targets.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/json.h"
#include "ctl/cluster/goal.h"
#include "ctl/csv/filler.h"
#include "ctl/ring/target.h"

static const json_t *values_of(const struct ctl_plan *plan, const char *key, Wp__RingChannel channel)
{
    return json_object_get(json_object_get(plan->snapshot.people, key), wp_ring_channel_word(channel));
}

/* Returns NULL, or a static phrase that says what is wrong. Without a value, the target is empty. */
static const char *target_read(
    const json_t *values, Wp__RingChannel channel, const char *route, char ret_target[WP_RING_TARGET_SIZE])
{
    const char *value = json_string_value(json_array_get(values, 0));
    if (json_array_size(values) > 1) {
        return "has several values: keep one";
    }
    if (!value || !value[0] || ctl_placeholder_of(value)) {
        ret_target[0] = '\0';
        return NULL;
    }
    bool has_route = strchr(value, ':') && strncasecmp(value, "tel:", 4) != 0;
    if (channel == WP_RING_CALL || has_route) {
        return ctl_ring_target_read(channel, value, ret_target);
    }
    if (!route[0]) {
        return "names no route: set ring_text_route";
    }
    char routed[WP_ADDRESS_SIZE + CTL_ENTRY_TEXT_SIZE];
    (void)snprintf(routed, sizeof routed, "%s:%s", route, value);
    return ctl_ring_target_read(channel, routed, ret_target);
}

/* A misspelt or unreadable attribute looks like one that everybody has lost. */
static bool is_provided(const struct ctl_plan *plan, Wp__RingChannel channel)
{
    json_t *people = plan->snapshot.people;
    for (void *at = json_object_iter(people); at; at = json_object_iter_next(people, at)) {
        if (values_of(plan, json_object_iter_key(at), channel)) {
            return true;
        }
    }
    return false;
}

static void channel_plan(
    struct ctl_plan *plan, Wp__RingChannel channel, const char *attribute, const char *route)
{
    const char *word = wp_ring_channel_word(channel);
    if (!is_provided(plan, channel)) {
        ctl_plan_problem(
            plan, "skipping attributes.ring_%s: no account has a readable value of %s", word, attribute);
        return;
    }
    for (void *at = json_object_iter(plan->placed); at; at = json_object_iter_next(plan->placed, at)) {
        const char *user = json_string_value(json_object_iter_value(at));
        if (wp_json_is(json_object_get(plan->import.users, user), "state", "deactivated")) {
            json_object_del(plan->rings.present, user); /* They end with the name's former holder. */
        }
        char target[WP_RING_TARGET_SIZE];
        const char *problem =
            target_read(values_of(plan, json_object_iter_key(at), channel), channel, route, target);
        if (problem) {
            ctl_plan_problem(
                plan, "skipping the ring %s of %s, whose attribute %s %s", word, user, attribute, problem);
        } else {
            ctl_ring_import_plan(&plan->rings, user, channel, target);
        }
    }
}

void ctl_ring_targets_plan(struct ctl_plan *plan, const struct wp_directory_config *config)
{
    bool has_calls = strcmp(config->attributes.ring_call, "none") != 0;
    bool has_texts = strcmp(config->attributes.ring_text, "none") != 0;
    if (!has_calls && !has_texts) {
        return;
    }
    if (ctl_ring_import_begin(&plan->rings, plan->import.access, plan->import.verbose)) {
        ctl_plan_problem(plan, "skipping the ring targets, because the cluster's could not be read");
        return;
    }
    if (has_calls) {
        channel_plan(plan, WP_RING_CALL, config->attributes.ring_call, "");
    }
    if (has_texts) {
        channel_plan(plan, WP_RING_TEXT, config->attributes.ring_text, config->ring_text_route);
    }
}
