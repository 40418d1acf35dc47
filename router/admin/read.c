/* Users and devices as the operator sees them. The reactors copy what is asked for into memory of the task;
 * the HTTP thread makes JSON of it. Leaders answer for their shards: a follower may be behind, and knows
 * nobody who is connected. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "cluster/raft/group.h"
#include "proto/push.h"
#include "router/admin/history.h"
#include "router/admin/page.h"
#include "router/delivery/dispatch.h"
#include "router/state/reads/directory.h"
#include "router/state/intake/intake.h"
#include "router/state/reads/listing.h"
#include "router/state/push/push.h"

#define USERS_LIMIT_DEFAULT 1000u

static const char *const lane_names[WP_LANE_COUNT] = {
    [WP__LANE__STAT] = "stat", [WP__LANE__URGENT] = "urgent", [WP__LANE__ROUTINE] = "routine"};

/* In the order in which they are served. */
static json_t *admin_lanes_pack(const uint64_t counts[WP_LANE_COUNT])
{
    json_t *lanes = json_object();
    for (int lane = (int)WP_LANE_COUNT - 1; lane >= 0; lane--) {
        json_object_set_new(lanes, lane_names[lane], json_integer((json_int_t)counts[lane]));
    }
    return lanes;
}

/* --- users
 * -------------------------------------------------------------------------------------------------- */

struct user_row {
    char user[WP_NAME_SIZE_MAX + 1];
    uint32_t shard;
    uint32_t devices;
    uint64_t queued[WP_LANE_COUNT];
    uint64_t bytes;
    struct wp_bytes *profile; /* One reference, or NULL. */
    uint64_t created_ms;
    bool integration;
    char directory_key[WP_UUID_TEXT_SIZE]; /* empty: none */
    uint64_t left_ms;
    bool deactivated;
    bool off_duty, signed_out;
    char cover[WP_ADDRESS_SIZE];
    char former_cover[WP_ADDRESS_SIZE];
    uint32_t usable;
    json_t *held, *share_lost; /* Names of devices; NULL: none. */
};

/* One reactor's part; nobody else writes it. */
struct users_part {
    struct user_row *rows;
    size_t count;
    uint32_t capacity;
    bool failed;
};

struct users_data {
    struct admin_page page;
    struct wp_user_page wanted;
    uint32_t only;            /* The shard to read in this round; 0: all. */
    struct users_part *parts; /* by reactor */
    bool *covered;            /* by shard - 1; each written by its reactor */
    struct wp_user_counts *counts; /* likewise */
};

static void users_free(struct admin_task *task)
{
    struct users_data *data = task->data;
    for (uint32_t i = 0; data->parts && i < task->admin->config.reactor_count; i++) {
        for (size_t k = 0; k < data->parts[i].count; k++) {
            wp_bytes_release(&data->parts[i].rows[k].profile);
            json_decref(data->parts[i].rows[k].held);
            json_decref(data->parts[i].rows[k].share_lost);
        }
        free(data->parts[i].rows);
    }
    free(data->parts);
    free(data->covered);
    free(data->counts);
    free(data);
}

struct users_walk {
    const struct wp_machine *machine;
    struct users_part *part;
    uint32_t shard;
};

/* Adds the device to the last row if it is held or has lost its share. */
static void unusable_each(void *context, const struct wp_device_detail *detail)
{
    const struct users_walk *walk = context;
    struct user_row *row = &walk->part->rows[walk->part->count - 1];
    struct wp_device_view view;
    if (!wp_machine_device_find(walk->machine, row->user, detail->device, &view) &&
        view.barred == WP_E_HELD) {
        json_array_append_new(row->held, json_string(detail->device));
    }
    if (detail->share_lost) {
        json_array_append_new(row->share_lost, json_string(detail->device));
    }
}

static void user_each(void *context, const struct wp_user_view *view)
{
    struct users_walk *walk = context;
    struct users_part *part = walk->part;
    if (WP_ARRAY_RESERVE(part->rows, part->count, part->capacity, 256)) {
        part->failed = true;
        return;
    }
    struct user_row *row = &part->rows[part->count++];
    *row = (struct user_row){.shard = walk->shard, .devices = view->devices, .bytes = view->queued_bytes};
    row->created_ms = view->created_ms;
    row->deactivated = view->deactivated_ms != 0;
    row->integration = view->integration;
    row->left_ms = view->left_ms;
    if (view->directory_key) {
        wp_uuid_format(view->directory_key, row->directory_key);
    }
    row->off_duty = view->off_duty;
    row->signed_out = view->signed_out;
    snprintf(row->cover, sizeof(row->cover), "%s", view->cover);
    snprintf(row->former_cover, sizeof(row->former_cover), "%s", view->former_cover);
    row->profile = view->profile ? wp_bytes_retain(view->profile) : NULL;
    memcpy(row->queued, view->queued, sizeof(row->queued));
    strncpy(row->user, view->user, WP_NAME_SIZE_MAX);
    row->usable = view->usable;
    if (view->held || view->shares_lost) {
        row->held = json_array();
        row->share_lost = json_array();
        (void)wp_machine_devices_each(walk->machine, view->user, unusable_each, walk);
    }
}

static void users_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    struct users_data *data = task->data;
    for (uint32_t s = wp_reactor_shard_first(reactor); s; s = wp_reactor_shard_next(reactor, s)) {
        if (data->only && s != data->only) {
            continue;
        }
        struct users_walk walk = {wp_reactor_machine(reactor, s), &data->parts[reactor_index], s};
        data->covered[s - 1] = admin_page_covers(&data->page, reactor, s);
        if (data->covered[s - 1] &&
            wp_machine_users_page(walk.machine, &data->wanted, user_each, &walk, &data->counts[s - 1])) {
            walk.part->failed = true;
        }
    }
    admin_job_finish(task);
}

/* A search compares every user, so it takes one shard at a time, and messages pass in between. */
static int users_gather(struct wp_admin *admin, struct admin_task *task)
{
    struct users_data *data = task->data;
    if (data->wanted.query.empty) {
        return admin_task_perform(task, admin_every_reactor(admin));
    }
    int error = WP_OK;
    for (uint32_t shard = 1; shard <= admin->config.shard_count && !error; shard++) {
        data->only = shard;
        error = admin_task_perform(task, admin_every_reactor(admin));
    }
    return error;
}

static int user_compare(const void *a, const void *b)
{
    return strcmp(((const struct user_row *)a)->user, ((const struct user_row *)b)->user);
}

static void profile_put(json_t *object, const struct wp_bytes *profile)
{
    const char *fields[WP_PROFILE_FIELDS];
    wp_profile_unpack(profile, fields);
    for (int k = 0; k < WP_PROFILE_FIELDS; k++) {
        json_object_set_new(
            object, wp_profile_fields[k], fields[k][0] ? json_string(fields[k]) : json_null());
    }
}

static struct admin_answer users_pack(const struct wp_admin *admin, const struct users_data *data)
{
    size_t count = 0;
    bool failed = false;
    for (uint32_t i = 0; i < admin->config.reactor_count; i++) {
        count += data->parts[i].count;
        failed = failed || data->parts[i].failed;
    }
    struct user_row *all = calloc(count + 1, sizeof(*all));
    if (!all || failed) {
        free(all);
        return admin_refusal(WP_E_NOMEM, "out of memory");
    }
    size_t at = 0;
    for (uint32_t i = 0; i < admin->config.reactor_count; i++) {
        const struct users_part *part = &data->parts[i];
        if (part->count > 0) {
            memcpy(all + at, part->rows, part->count * sizeof(*all));
        }
        at += part->count;
    }
    qsort(all, count, sizeof(*all), user_compare);
    json_t *users = json_array();
    for (size_t i = 0; i < count && i < data->page.limit; i++) {
        json_array_append_new(users,
            json_pack("{s:s, s:i, s:i, s:o, s:I, s:I, s:s}", "user", all[i].user, "shard", (int)all[i].shard,
                "devices", (int)all[i].devices, "queued", admin_lanes_pack(all[i].queued), "bytes",
                (json_int_t)all[i].bytes, "created_ms", (json_int_t)all[i].created_ms, "state",
                all[i].deactivated ? "deactivated" : "active"));
        json_object_update_new(json_array_get(users, i),
            json_pack("{s:b, s:s*, s:o*}", "integration", all[i].integration, "directory_key",
                all[i].directory_key[0] ? all[i].directory_key : NULL, "left_ms",
                all[i].left_ms ? json_integer((json_int_t)all[i].left_ms) : NULL));
        json_object_update_new(json_array_get(users, i),
            json_pack("{s:s?, s:b, s:s*}", "cover", all[i].cover[0] ? all[i].cover : NULL, "off_duty",
                all[i].off_duty, "former_cover", all[i].former_cover[0] ? all[i].former_cover : NULL));
        json_object_update_new(
            json_array_get(users, i), json_pack("{s:i, s:o, s:o}", "usable", (int)all[i].usable, "held",
                                          all[i].held ? json_incref(all[i].held) : json_array(), "share_lost",
                                          all[i].share_lost ? json_incref(all[i].share_lost) : json_array()));
        if (all[i].signed_out) {
            json_object_set_new(json_array_get(users, i), "signed_out", json_true());
        }
        profile_put(json_array_get(users, i), all[i].profile);
    }
    free(all);
    json_t *shards = json_array(), *matches = json_array(), *hidden = json_array();
    for (uint32_t i = 0; i < admin->config.shard_count; i++) {
        if (data->covered[i]) {
            json_array_append_new(shards, json_integer((json_int_t)i + 1));
            json_array_append_new(matches, json_integer(data->counts[i].listed));
            json_array_append_new(hidden, json_integer(data->counts[i].hidden));
        }
    }
    return admin_ok(200,
        json_pack("{s:s, s:o, s:o, s:o, s:o, s:b}", "node", admin->config.node, "shards", shards, "matches",
            matches, "hidden", hidden, "users", users, "more", count > data->page.limit));
}

static bool filter_read(const char *state, enum wp_user_filter *ret_filter)
{
    static const char *const names[] = {[WP_USERS_ALL] = "",
        [WP_USERS_HELD] = "held",
        [WP_USERS_SHARE_LOST] = "share-lost",
        [WP_USERS_NO_DEVICE] = "no-device",
        [WP_USERS_DEACTIVATED] = "deactivated",
        [WP_USERS_HISTORY] = "history",
        [WP_USERS_NO_HISTORY] = "no-history"};
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
        if (strcmp(names[i], state ? state : "") == 0) {
            *ret_filter = (enum wp_user_filter)i;
            return true;
        }
    }
    return false;
}

static struct admin_answer user_list(struct wp_admin *admin, const struct admin_request *request)
{
    struct admin_page page;
    struct admin_answer refusal;
    enum wp_user_filter filter;
    if (!filter_read(admin_argument(request, "state"), &filter)) {
        return admin_refusal(
            WP_E_INVALID, "a user's state is held, share-lost, no-device, deactivated, history or no-history");
    }
    const char *hide = admin_argument(request, "hide");
    if (hide && strcmp(hide, "deactivated") != 0) {
        return admin_refusal(WP_E_INVALID, "only deactivated users can be hidden");
    }
    if (!admin_page_read(admin, request, USERS_LIMIT_DEFAULT, &page, &refusal)) {
        return refusal;
    }
    struct users_data *data = calloc(1, sizeof(*data));
    struct admin_task *task = data ? admin_task_create(admin, users_run, users_free, data) : NULL;
    if (!task) {
        free(data);
        return admin_refusal(WP_E_NOMEM, "out of memory");
    }
    data->page = page;
    data->wanted.filter = filter;
    data->wanted.hides_deactivated = hide != NULL;
    data->wanted.limit = page.limit + 1; /* One more tells whether there are more. */
    memcpy(data->wanted.after, page.after, sizeof(page.after));
    wp_search_query_parse(page.search, &data->wanted.query);
    data->counts = calloc(admin->config.shard_count, sizeof(*data->counts));
    data->parts = calloc(admin->config.reactor_count, sizeof(*data->parts));
    data->covered = calloc(admin->config.shard_count, sizeof(*data->covered));
    int error = data->parts && data->covered && data->counts ? users_gather(admin, task) : WP_E_NOMEM;
    struct admin_answer answer = error ? admin_failure(error) : users_pack(admin, data);
    admin_task_release(task);
    return answer;
}

/* --- devices
 * ------------------------------------------------------------------------------------------------ */

struct device_row {
    char device[WP_NAME_SIZE_MAX + 1];
    uint32_t number;
    uint64_t created_ms;
    uint64_t epoch;
    bool subscribed;
    bool receipts;
    bool attached;
    uint64_t seen_ms;
    bool is_seen_approximate;
    uint64_t pending[WP_LANE_COUNT];
    uint64_t set_aside;
    bool enrolled;
    uint64_t locked_ms;
    bool wiped;
    bool held;
    bool share_lost;
    bool of_bridge;
    bool in_effect; /* of the lock */
    uint64_t confirmed_ms;
    uint32_t one_time_left;
    Wp__PushState push;
    uint32_t push_status;
    uint64_t until_ms;
    struct wp_client_release release;
    bool is_refused;
};

struct devices_data {
    char user[WP_NAME_SIZE_MAX + 1];
    uint32_t shard;
    bool any;
    bool leading;
    bool person;
    bool had_secret;
    bool active;
    bool left;      /* the staff directory */
    uint32_t links; /* that can still be used */
    uint64_t barred_ms;
    struct wp_history_view history;
    uint32_t silence_max_s;
    int error;
    struct wp_buffer rules;   /* packed */
    struct wp_bytes *profile; /* One reference, or NULL. */
    struct device_row rows[WP_DEVICES_MAX];
    uint32_t count;
};

static void devices_free(struct admin_task *task)
{
    struct devices_data *data = task->data;
    wp_buffer_free(&data->rules);
    wp_bytes_release(&data->profile);
    free(data);
}

static void device_each(void *context, const struct wp_device_detail *detail)
{
    struct devices_data *data = context;
    if (data->count == WP_DEVICES_MAX) {
        return;
    }
    struct device_row *row = &data->rows[data->count++];
    strncpy(row->device, detail->device, WP_NAME_SIZE_MAX);
    row->number = detail->number;
    row->created_ms = detail->created_ms;
    row->epoch = detail->epoch;
    row->subscribed = detail->inbox_subscribed;
    row->receipts = detail->receipts_subscribed;
    row->is_seen_approximate = detail->seen_ms == 0;
    row->seen_ms = row->is_seen_approximate ? detail->active_ms : detail->seen_ms;
    row->set_aside = detail->set_aside;
    row->until_ms = detail->until_ms;
    row->release = detail->release;
    row->is_refused = detail->is_refused;
    row->enrolled = detail->enrolled;
    row->of_bridge = detail->of_bridge;
    row->locked_ms = detail->locked_ms;
    row->share_lost = detail->share_lost;
    row->confirmed_ms = detail->confirmed_ms;
    row->one_time_left = detail->one_time_left;
    memcpy(row->pending, detail->pending, sizeof(row->pending));
}

static void devices_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct devices_data *data = task->data;
    const struct wp_machine *machine = wp_reactor_machine(reactor, data->shard);
    data->leading = machine && wp_group_leading(wp_reactor_group(reactor, data->shard));
    if (!machine || (!data->leading && !data->any)) {
        data->error = WP_E_NOT_LEADER;
        admin_job_finish(task);
        return;
    }
    data->error = wp_machine_devices_each(machine, data->user, device_each, data);
    data->person = wp_machine_is_person(machine, data->user);
    data->had_secret = wp_machine_was_integration(machine, data->user);
    data->active = wp_machine_user_active(machine, data->user);
    struct wp_user_view user;
    if (!wp_machine_user_find(machine, data->user, &user)) {
        data->profile = user.profile ? wp_bytes_retain(user.profile) : NULL;
        data->left = user.left_ms != 0;
        data->barred_ms = user.barred_ms;
    }
    wp_machine_history_view(machine, data->user, &data->history);
    data->links = wp_machine_links_open(machine, data->user, wp_clock_wall_ms());
    data->silence_max_s = wp_machine_silence_max_s(machine, data->user);
    struct wp_slice rules = wp_machine_rules(machine, data->user);
    data->error = data->error ? data->error : wp_buffer_append(&data->rules, rules.data, rules.size);
    for (uint32_t i = 0; i < data->count; i++) {
        struct device_row *row = &data->rows[i];
        struct wp_device_view view;
        if (wp_machine_device_find(machine, data->user, row->device, &view)) {
            continue;
        }
        const struct wp_device_push *push = wp_machine_push(machine, view.mailbox, view.device);
        row->push = push->state;
        row->push_status = push->http_status;
        row->attached =
            wp_dispatch_device_attached(wp_reactor_dispatch(reactor, data->shard), view.mailbox, view.device);
        row->wiped = view.barred == WP_E_WIPED;
        row->held = view.barred == WP_E_HELD;
        row->in_effect = row->locked_ms && wp_reactor_lock_in_effect(reactor, data->shard, view.mailbox,
                                               view.device, row->locked_ms);
    }
    admin_job_finish(task);
}

static struct admin_answer devices_pack(struct wp_admin *admin, const struct devices_data *data)
{
    if (data->error == WP_E_NOT_LEADER) {
        return admin_not_leader(admin, data->shard);
    }
    if (data->error) {
        return admin_refusal(data->error, "user \"%s\" not found; see wardpostctl user list", data->user);
    }
    json_t *devices = json_array();
    for (uint32_t i = 0; i < data->count; i++) {
        const struct device_row *row = &data->rows[i];
        json_array_append_new(devices,
            json_pack("{s:s, s:b, s:b, s:o, s:o, s:o, s:I, s:I, s:I, s:b, s:b, s:o, s:o, s:I}", "device",
                row->device, "keys", row->enrolled, "locked", row->locked_ms != 0, "in_effect",
                row->locked_ms ? json_boolean(row->in_effect) : json_null(), "confirmed_ms",
                row->confirmed_ms ? json_integer((json_int_t)row->confirmed_ms) : json_null(),
                "one_time_keys", row->enrolled ? json_integer(row->one_time_left) : json_null(), "created_ms",
                (json_int_t)row->created_ms, "seen_ms", (json_int_t)row->seen_ms, "epoch",
                (json_int_t)row->epoch, "subscribed", row->subscribed, "receipts", row->receipts, "attached",
                data->leading ? json_boolean(row->attached) : json_null(), "pending",
                admin_lanes_pack(row->pending), "set_aside", (json_int_t)row->set_aside));
        json_object_set_new(json_array_get(devices, i), "wiped", json_boolean(row->wiped));
        json_object_set_new(json_array_get(devices, i), "held", json_boolean(row->held));
        json_object_set_new(json_array_get(devices, i), "share_lost", json_boolean(row->share_lost));
        json_object_update_new(json_array_get(devices, i),
            json_pack("{s:s?, s:b, s:b}", "release", row->release.name[0] ? row->release.name : NULL, "outdated",
                wp_release_is_outdated(&row->release), "refused", row->is_refused));
        if (row->until_ms) {
            json_object_set_new(json_array_get(devices, i), "until_ms", json_integer((json_int_t)row->until_ms));
        }
        if (row->is_seen_approximate) {
            json_object_set_new(json_array_get(devices, i), "seen_approximate", json_true());
        }
        if (row->of_bridge) {
            json_object_set_new(json_array_get(devices, i), "of_bridge", json_true());
        }
        json_object_update_new(json_array_get(devices, i),
            json_pack("{s:s, s:o?}", "push", wp_push_state_name(row->push), "push_http_status",
                row->push_status ? json_integer(row->push_status) : NULL));
    }
    json_t *profile = json_object();
    profile_put(profile, data->profile);
    return admin_ok(200,
        json_pack("{s:o*, s:o*, s:o*, s:o*, s:o*, s:i, s:o, s:s, s:s, s:s, s:o, s:s, s:i, s:s, s:o}", "barred_ms",
            data->barred_ms ? json_integer((json_int_t)data->barred_ms) : NULL, "history",
            admin_history_pack(admin, &data->history), "had_secret",
            data->had_secret ? json_true() : NULL, "silence_max_s",
            data->silence_max_s ? json_integer(data->silence_max_s) : NULL, "left",
            data->left ? json_true() : NULL, "links", (int)data->links, "profile", profile, "user",
            data->user, "state", data->active ? "active" : "deactivated", "kind",
            data->person ? "person" : "integration", "rules",
            admin_rules_pack(wp_slice(data->rules.data, data->rules.size)), "node", admin->config.node,
            "shard", (int)data->shard, "role", data->leading ? "leader" : "follower", "devices", devices));
}

struct admin_answer admin_device_list(struct wp_admin *admin, const struct admin_request *request)
{
    struct devices_data *data = calloc(1, sizeof(*data));
    struct admin_task *task = data ? admin_task_create(admin, devices_run, devices_free, data) : NULL;
    if (!task) {
        free(data);
        return admin_refusal(WP_E_NOMEM, "out of memory");
    }
    strncpy(data->user, request->name, WP_NAME_SIZE_MAX);
    data->any = request->any;
    data->shard = request->shard;
    int error = admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, data->shard));
    struct admin_answer answer = error ? admin_failure(error) : devices_pack(admin, data);
    admin_task_release(task);
    return answer;
}

const struct admin_route admin_read_routes[] = {
    {"GET", "/v1/users", WP_OPERATOR_VIEWER, {NULL}, user_list, ADMIN_READ},
    {"GET", "/v1/users/*/devices", WP_OPERATOR_VIEWER, {NULL}, admin_device_list, ADMIN_READ},
    {0},
};
