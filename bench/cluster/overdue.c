/* Covers and acknowledgements for a run's STAT messages. Acknowledgements come from a newly enrolled device,
 * so they need neither the run's keys nor a message that is still queued. */
#include "bench/cluster/overdue.h"

#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "bench/enrolment.h"
#include "proto/load_test.h"

#define COVER_STEPS 3u /* An escalation ends after this many covers. */
#define PAGE_MESSAGES 1000
#define ROUNDS_MAX 10u
#define PAUSE_MS 500u
#define PENDING 1 /* Like an error, but another round may succeed. */

int wp_overdue_policies_check(struct wp_deployment *deployment)
{
    json_t *answer = NULL, *row;
    size_t i;
    int error = wp_deployment_call(deployment, NULL, &answer, "GET", "/v1/policies");
    json_array_foreach(json_object_get(answer, "policies"), i, row)
    {
        if (wp_json_is(row, "policy", "trace_lanes") && wp_json_is(row, "value", "off")) {
            error = wp_deployment_fail(deployment, WP_E_CONFIG,
                "this scenario sends STAT messages, which cannot be cleaned up while the policy trace_lanes "
                "is off");
        }
    }
    json_decref(answer);
    return error;
}

[[nodiscard]] static int cover_set(
    struct wp_deployment *deployment, const char *kind, const char *name, const char *cover)
{
    return wp_deployment_call(
        deployment, json_pack("{s:s}", "cover", cover), NULL, "POST", "/v1/%s/%s/cover", kind, name);
}

/* Each user of the group is covered by the one before it, and the first one ends the chain. */
[[nodiscard]] static int chain_create(
    struct wp_deployment *deployment, const char *group, char ret_head[WP_NAME_SIZE_MAX + 1])
{
    int error = wp_manifest_group_add(
        &deployment->manifest, group, COVER_STEPS, deployment->text, sizeof deployment->text);
    for (uint32_t i = 0; i < COVER_STEPS && !error; i++) {
        char name[WP_NAME_SIZE_MAX + 1];
        wp_manifest_user(group, i, name);
        error = wp_deployment_call(deployment, json_pack("{s:s}", "user", name), NULL, "POST", "/v1/users");
        if (!error || error == WP_E_EXISTS) {
            error = cover_set(deployment, "users", name, i > 0 ? ret_head : WP_COVER_LOAD_TEST);
        }
        memcpy(ret_head, name, sizeof name);
    }
    return error;
}

int wp_overdue_covers_set(struct wp_deployment *deployment)
{
    char chain[WP_NAME_SIZE_MAX + 1], head[WP_NAME_SIZE_MAX + 1] = "", name[WP_NAME_SIZE_MAX + 1];
    const char *group;
    json_t *value;
    size_t index;
    fprintf(stderr, "naming covers\n");
    snprintf(chain, sizeof chain, "%s-cover", deployment->manifest.run);
    int error = chain_create(deployment, chain, head);
    json_object_foreach(deployment->manifest.groups, group, value)
    {
        for (uint32_t i = 0; i < json_integer_value(value) && !error && strcmp(group, chain) != 0; i++) {
            wp_manifest_user(group, i, name);
            error = cover_set(deployment, "users", name, head);
        }
    }
    json_array_foreach(deployment->manifest.teams, index, value)
    {
        error = error ? error : cover_set(deployment, "teams", json_string_value(value), head);
    }
    return error;
}

/* Takes `query`. The caller releases the answer, also after an error. */
[[nodiscard]] static int traces_search(struct wp_deployment *deployment, json_t *query, json_t **ret_answer)
{
    int error = wp_deployment_call(deployment, query, ret_answer, "POST", "/v1/messages");
    if (!error && wp_json_count(*ret_answer, "missing_shards") > 0) {
        error = wp_deployment_fail(
            deployment, PENDING, "some shards do not answer; see wardpostctl cluster status");
    }
    return error;
}

/* `open` maps each user to the messages that it will acknowledge. WP_E_NOT_FOUND: this user cannot. */
[[nodiscard]] static int user_assign(
    struct wp_deployment *deployment, json_t *open, const char *user, json_t *message)
{
    if (!wp_manifest_owns(&deployment->manifest, user)) {
        return WP_E_NOT_FOUND;
    }
    if (!json_object_get(open, user)) {
        json_t *answer = NULL;
        int error = wp_deployment_call(deployment, NULL, &answer, "GET", "/v1/users/%s/devices", user);
        bool active = wp_json_is(answer, "state", "active");
        json_decref(answer);
        if (!active) {
            return error ? error : WP_E_NOT_FOUND;
        }
        json_object_set_new(open, user, json_array());
    }
    return json_array_append(json_object_get(open, user), message) ? WP_E_NOMEM : WP_OK;
}

/* Any member for whom a team's message was accepted can acknowledge it. */
[[nodiscard]] static int member_assign(struct wp_deployment *deployment, json_t *open, json_t *message)
{
    json_t *answer = NULL, *step;
    size_t i;
    int error = traces_search(deployment, json_pack("{s:s}", "id", wp_json_text(message, "id")), &answer);
    error = error ? error : WP_E_NOT_FOUND;
    json_array_foreach(json_object_get(answer, "steps"), i, step)
    {
        if (error == WP_E_NOT_FOUND && wp_json_is(step, "step", "accepted")) {
            error = user_assign(deployment, open, wp_json_text(step, "name"), message);
        }
    }
    json_decref(answer);
    return error;
}

[[nodiscard]] static int message_assign(struct wp_deployment *deployment, json_t *open, json_t *message)
{
    const struct wp_address to = wp_address_parse(wp_json_text(message, "to"));
    if (!wp_manifest_owns(&deployment->manifest, wp_json_text(message, "sender"))) {
        if (wp_manifest_owns(&deployment->manifest, to.name)) {
            fprintf(stderr, "wardpost-bench: warning: tell %s that nobody reads their STAT message to %s\n",
                wp_json_text(message, "sender"), wp_json_text(message, "to"));
        }
        return WP_OK;
    }
    int error = to.kind == WP_ADDRESS_TEAM ? member_assign(deployment, open, message)
                                           : user_assign(deployment, open, to.name, message);
    if (error == WP_E_NOT_FOUND) {
        fprintf(stderr, "wardpost-bench: warning: no active recipient can acknowledge the STAT message %s\n",
            wp_json_text(message, "id"));
        return WP_OK;
    }
    return error;
}

/* Pages backwards in time. Pages overlap by a millisecond, and a repeated acknowledgement is harmless. */
[[nodiscard]] static int open_find(struct wp_deployment *deployment, json_t *open)
{
    int error = WP_OK;
    for (json_int_t until_ms = INT64_MAX; until_ms > 0 && !error;) {
        json_t *answer = NULL, *message;
        size_t i;
        error = traces_search(deployment,
            json_pack(
                "{s:s,s:I,s:i}", "state", "unacknowledged", "until_ms", until_ms, "limit", PAGE_MESSAGES),
            &answer);
        const json_t *messages = json_object_get(answer, "messages");
        json_array_foreach(messages, i, message)
        {
            error = error ? error : message_assign(deployment, open, message);
        }
        json_int_t oldest_ms = wp_json_number(json_array_get(messages, 0), "time_ms");
        until_ms = wp_json_true(answer, "more") ? oldest_ms - (oldest_ms == until_ms) : 0;
        json_decref(answer);
    }
    return error;
}

[[nodiscard]] static int acknowledgement_ask(
    const void *context, const char *user, uint32_t step, struct wp_connection *connection)
{
    const json_t *message = json_array_get(json_object_get(context, user), step);
    const char *text = wp_json_text(message, "id");
    uint8_t id[WP_UUID_SIZE], packed[WP_UUID_SIZE + WP_NAME_SIZE_MAX + 16];
    if (!message) {
        return WP_E_NOT_FOUND;
    }
    if (wp_uuid_parse(wp_slice(text, strlen(text)), id) != WP_OK) {
        return WP_E_MALFORMED;
    }
    Wp__AcknowledgeAsk ask = WP__ACKNOWLEDGE_ASK__INIT;
    ask.id = wp_lend_bytes(id, sizeof id);
    ask.sender = wp_lend_text(wp_json_text(message, "sender"));
    ask.opened = true; /* This device is new, and its acknowledgement of a notice would end nothing. */
    return wp_connection_ask(
        connection, "acknowledge", step + 1, wp_slice(packed, wp__acknowledge_ask__pack(&ask, packed)));
}

[[nodiscard]] static int open_acknowledge(struct wp_deployment *deployment, json_t *open)
{
    struct wp_bench_identity *identities = calloc(json_object_size(open), sizeof *identities);
    const struct wp_enrolment_requests requests = {acknowledgement_ask, open};
    const char *user;
    json_t *messages;
    uint32_t count = 0;
    if (!identities) {
        return WP_E_NOMEM;
    }
    json_object_foreach(open, user, messages)
    {
        snprintf(identities[count++].username, sizeof identities->username, "%s/cleanup", user);
    }
    fprintf(stderr, "acknowledging the remaining STAT messages\n");
    int error = wp_enrolment_run(
        &deployment->site, identities, count, &requests, deployment->text, sizeof deployment->text);
    free(identities);
    return error;
}

int wp_overdue_acknowledge(struct wp_deployment *deployment)
{
    int error = PENDING;
    for (unsigned round = 0; round < ROUNDS_MAX && error == PENDING; round++) {
        wp_clock_sleep_ms(PAUSE_MS); /* Messages and acknowledgements may still be on their way. */
        json_t *open = json_object();
        error = open_find(deployment, open);
        if (!error && json_object_size(open) > 0) {
            error = open_acknowledge(deployment, open);
            error = error
                        ? error
                        : wp_deployment_fail(deployment, PENDING, "some STAT messages remain unacknowledged");
        }
        json_decref(open);
    }
    return error;
}
