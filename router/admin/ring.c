/* The routes for ring targets. They are private numbers, so only the help desk and administrators read them,
 * and the audit log has the addresses alone. */
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "proto/frame.h"
#include "proto/phone.h"
#include "router/admin/admin_state.h"
#include "router/reactor/devices/ring.h"
#include "router/reactor/replicas/clock.h"
#include "router/state/ring/due.h"

#define ROWS_MAX 1000U
#define CHANGES_MAX (WP_RING_CHANNELS * ROWS_MAX)
#define PAGE_ROWS 1000U /* With the longest texts, the answer still fits into a frame between routers. */

struct changes {
    Wp__RingTarget rows[CHANGES_MAX], *of_shard[CHANGES_MAX];
    uint32_t shards[CHANGES_MAX]; /* 0 once the change has been proposed. */
    char numbers[CHANGES_MAX][WP_PHONE_SIZE];
    size_t count;
};

/* Returns false with the refusal in *ret_answer. */
static bool row_read(
    const struct wp_admin *admin, const json_t *row, struct changes *changes, struct admin_answer *ret_answer)
{
    const char *address = json_string_value(json_object_get(row, "address"));
    if (!address || !wp_address_well_formed(address)) {
        *ret_answer = admin_refusal(
            WP_E_INVALID, "nothing was changed: each \"address\" must be a username, #TEAM or %%ROLE");
        return false;
    }
    for (uint32_t i = 0; i < WP_RING_CHANNELS; i++) {
        Wp__RingChannel channel = (Wp__RingChannel)i;
        const json_t *value = json_object_get(row, wp_ring_channel_word(channel));
        if (!value) {
            continue;
        }
        const char *target = "";
        if (json_is_string(value)) {
            target = json_string_value(value);
        }
        const char *problem = wp_ring_target_problem(channel, target);
        if (channel == WP_RING_CALL && target[0]) {
            problem = wp_phone_direct_read(target, changes->numbers[changes->count]);
            target = changes->numbers[changes->count];
        }
        if (problem && !json_is_null(value)) {
            *ret_answer = admin_refusal(WP_E_INVALID, "nothing was changed: \"%s\" of %s %s",
                wp_ring_channel_word(channel), address, problem);
            return false;
        }
        Wp__RingTarget *change = &changes->rows[changes->count];
        wp__ring_target__init(change);
        change->address = wp_lend_text(address);
        change->channel = channel;
        change->target = wp_lend_text(target);
        changes->shards[changes->count++] = admin_home_of(admin, address);
    }
    return true;
}

/* Proposes one command for each shard that has changes. */
[[nodiscard]] static int changes_propose(struct wp_admin *admin, struct changes *changes)
{
    int error = WP_OK;
    for (size_t first = 0; first < changes->count && !error; first++) {
        uint32_t shard = changes->shards[first];
        if (shard == 0) {
            continue;
        }
        Wp__CommandRingTargets command = WP__COMMAND_RING_TARGETS__INIT;
        command.changes = changes->of_shard;
        for (size_t i = first; i < changes->count; i++) {
            if (changes->shards[i] == shard) {
                command.changes[command.n_changes++] = &changes->rows[i];
                changes->shards[i] = 0;
            }
        }
        error = admin_propose(admin, shard, WP_COMMAND_RING_TARGETS, &command.base);
    }
    return error;
}

static struct admin_answer changes_make(struct wp_admin *admin, const json_t *rows, struct changes *changes)
{
    struct admin_answer refusal;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (!row_read(admin, json_array_get(rows, i), changes, &refusal)) {
            return refusal;
        }
    }
    int error = changes_propose(admin, changes);
    if (error == WP_E_NOT_FOUND && json_array_size(rows) == 1) {
        const char *address = changes->rows[0].address;
        return admin_refusal(error, "%s \"%s\" not found, or deactivated",
            wp_address_noun(wp_address_parse(address).kind), wp_address_parse(address).name);
    }
    if (error == WP_E_NOT_FOUND) {
        return admin_refusal(
            error, "an address does not exist or is deactivated; others may have been changed");
    }
    if (error) {
        return admin_failure(error);
    }
    return admin_ok(200, json_pack("{s:I}", "rings", (json_int_t)json_array_size(rows)));
}

static struct admin_answer rings_change(struct wp_admin *admin, const struct admin_request *request)
{
    const json_t *rows = json_object_get(request->body, "rings");
    if (json_array_size(rows) == 0 || json_array_size(rows) > ROWS_MAX) {
        return admin_refusal(
            WP_E_INVALID, "the body must be {\"rings\": [...]} with 1 to %u entries", ROWS_MAX);
    }
    struct changes *changes = calloc(1, sizeof *changes);
    if (!changes) {
        return admin_failure(WP_E_NOMEM);
    }
    struct admin_answer answer = changes_make(admin, rows, changes);
    free(changes);
    return answer;
}

static struct admin_answer ring_test(struct wp_admin *admin, const struct admin_request *request)
{
    const char *address = json_string_value(json_object_get(request->body, "address"));
    if (!address || !wp_address_well_formed(address)) {
        return admin_refusal(WP_E_INVALID, "\"address\" must be a username, #TEAM or %%ROLE");
    }
    Wp__CommandRingTest command = WP__COMMAND_RING_TEST__INIT;
    command.address = wp_lend_text(address);
    uint32_t shard = admin_home_of(admin, address);
    int error = admin_propose(admin, shard, WP_COMMAND_RING_TEST, &command.base);
    if (error == WP_E_NOT_FOUND) {
        return admin_refusal(error, "%s has no number to ring; see wardpostctl ring set", address);
    }
    if (error) {
        return admin_failure(error);
    }
    return admin_ok(202, json_pack("{s:s, s:i}", "address", address, "shard", (int)shard));
}

struct reading {
    uint32_t shard;
    char after[WP_ADDRESS_SIZE], only[WP_ADDRESS_SIZE]; /* Either may be empty. */
    int error;
    json_t *found;
};

static json_t *target_pack(const struct shard *shard, const Wp__RecordRing *ring, uint64_t now_ms)
{
    if (!ring || !ring->target[0]) {
        return json_null();
    }
    json_t *row = json_pack("{s:s, s:b, s:s?}", "target", ring->target, "pending",
        ring->claim || wp_ring_test_is_due(ring, now_ms), "obstacle", wp_ring_obstacle(shard, ring));
    const struct wp_ring_outcome *outcome = wp_ring_outcome_find(ring->outcome);
    if (outcome && outcome->channel == ring->channel) {
        json_object_set_new(row, "outcome", json_string(outcome->word));
        json_object_set_new(row, "cause", json_string(ring->cause));
        json_object_set_new(row, "outcome_ms", json_integer((json_int_t)ring->outcome_ms));
    }
    return row;
}

static int address_compare(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Appends the addresses that the reading asks for, once for each of their targets, as pointers. */
[[nodiscard]] static int addresses_find(
    const struct shard *shard, const struct reading *reading, struct wp_buffer *found)
{
    uint32_t cursor = 0;
    for (const Wp__RecordRing *ring; (ring = wp_machine_ring_next(shard->machine, &cursor));) {
        bool is_asked = strcmp(ring->address, reading->after) > 0 &&
                        (!reading->only[0] || strcmp(ring->address, reading->only) == 0);
        if (is_asked && ring->target[0] &&
            wp_buffer_append(found, (const void *)&ring->address, sizeof(char *))) {
            return WP_E_NOMEM;
        }
    }
    if (found->size > 0) {
        qsort(found->data, found->size / sizeof(char *), sizeof(char *), address_compare);
    }
    return WP_OK;
}

static json_t *page_pack(struct shard *shard, const char *const *addresses, size_t count)
{
    uint64_t now_ms = wp_reactor_time(shard->reactor);
    json_t *rows = json_array();
    const char *next = NULL;
    for (size_t i = 0; i < count; i++) {
        const char *address = addresses[i];
        if (i > 0 && strcmp(address, addresses[i - 1]) == 0) {
            continue;
        }
        json_array_append_new(rows,
            json_pack("{s:s, s:o, s:o}", "address", address, "call",
                target_pack(shard, wp_machine_ring(shard->machine, address, WP_RING_CALL), now_ms), "text",
                target_pack(shard, wp_machine_ring(shard->machine, address, WP_RING_TEXT), now_ms)));
        if (json_array_size(rows) == PAGE_ROWS) {
            next = address;
            break;
        }
    }
    return json_pack("{s:o, s:s?, s:i}", "rings", rows, "next", next, "shard_count",
        (int)shard->reactor->config.shard_count);
}

static void reading_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct reading *reading = task->data;
    struct shard *shard = wp_reactor_shard(reactor, reading->shard);
    struct wp_buffer addresses = {0};
    reading->error = wp_shard_serves(shard);
    if (!reading->error) {
        reading->error = addresses_find(shard, reading, &addresses);
    }
    if (!reading->error) {
        reading->found =
            page_pack(shard, (const char *const *)(void *)addresses.data, addresses.size / sizeof(char *));
    }
    wp_buffer_free(&addresses);
    admin_job_finish(task);
}

static void reading_free(struct admin_task *task)
{
    struct reading *reading = task->data;
    json_decref(reading->found);
    free(reading);
}

static bool argument_copy(const struct admin_request *request, const char *name, char *ret_address)
{
    const char *address = admin_argument(request, name);
    if (address && address[0] && !wp_address_well_formed(address)) {
        return false;
    }
    if (address) {
        snprintf(ret_address, WP_ADDRESS_SIZE, "%s", address);
    }
    return true;
}

static struct admin_answer rings_list(struct wp_admin *admin, const struct admin_request *request)
{
    struct reading asked = {.shard = request->shard};
    if (!argument_copy(request, "after", asked.after) || !argument_copy(request, "search", asked.only)) {
        return admin_refusal(WP_E_INVALID, "\"after\" and \"search\" must be addresses");
    }
    if (asked.only[0]) {
        asked.shard = admin_home_of(admin, asked.only);
    }
    struct reading *reading = malloc(sizeof *reading);
    if (!reading) {
        return admin_failure(WP_E_NOMEM);
    }
    *reading = asked;
    struct admin_task *task = admin_task_create(admin, reading_run, reading_free, reading);
    if (!task) {
        free(reading);
        return admin_failure(WP_E_NOMEM);
    }
    int error = admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, asked.shard));
    if (!error) {
        error = reading->error;
    }
    struct admin_answer answer;
    if (error == WP_E_NOT_LEADER) {
        answer = admin_not_leader(admin, asked.shard);
    } else if (error) {
        answer = admin_failure(error);
    } else {
        answer = admin_ok(200, reading->found);
        reading->found = NULL;
    }
    admin_task_release(task);
    return answer;
}

static struct admin_answer ring_get(struct wp_admin *admin, const struct admin_request *request)
{
    const char *address = admin_argument(request, "search");
    if (!address || !address[0]) {
        return admin_refusal(WP_E_INVALID, "\"search\" must be a username, #TEAM or %%ROLE");
    }
    return rings_list(admin, request);
}

const struct admin_route admin_ring_routes[] = {
    {"GET", "/v1/rings", WP_OPERATOR_HELPDESK, {NULL}, ring_get, ADMIN_READ},
    {"POST", "/v1/rings", WP_OPERATOR_HELPDESK, {"rings"}, rings_change, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/rings/test", WP_OPERATOR_HELPDESK, {"address"}, ring_test, ADMIN_AUDIT_REQUIRED},
    {"GET", "/v1/shards/*/rings", WP_OPERATOR_HELPDESK, {NULL}, rings_list, ADMIN_READ},
    {0},
};
