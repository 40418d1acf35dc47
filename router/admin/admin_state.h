/* The inside of the operator's requests, shared by router/admin*.c only. */
#ifndef WP_ROUTER_ADMIN_STATE_H
#define WP_ROUTER_ADMIN_STATE_H

#include <jansson.h>
#include <pthread.h>
#include <stdarg.h>

#include "cluster/meta/overview.h"
#include "proto/address.h"
#include "router/admin/admin.h"

struct wp_admin {
    struct wp_admin_config config;
    uint64_t started_ms; /* CLOCK_BOOTTIME */
};

/* Work handed to some reactors. Held by the HTTP thread and by each of its jobs; the last one frees it. */
struct admin_task {
    pthread_mutex_t guard;
    pthread_cond_t finished;
    uint32_t references;
    uint32_t pending; /* jobs that are not finished */
    struct wp_admin *admin;
    /* On the reactor's thread; calls admin_job_finish once, now or later. */
    void (*run)(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index);
    void (*free_data)(struct admin_task *task);
    void *data;
};

struct admin_task *admin_task_create(struct wp_admin *admin,
    void (*run)(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index),
    void (*free_data)(struct admin_task *task), void *data);
/* Hands the task to every reactor whose bit is set and waits for all of them. WP_OK: what they wrote may be
 * read. WP_E_TIMEOUT, WP_E_UNAVAILABLE: it may not, they may still write. */
int admin_task_perform(struct admin_task *task, uint64_t reactor_bits);
/* The same for nobody who waits: WP_OK or WP_E_UNAVAILABLE. */
int admin_task_begin(struct admin_task *task, uint64_t reactor_bits);
void admin_task_release(struct admin_task *task);
void admin_job_finish(struct admin_task *task);

static inline uint32_t admin_reactor_of(const struct wp_admin *admin, uint32_t shard)
{
    return (shard - 1) % admin->config.reactor_count;
}

/* The answer to a request: an HTTP status and a body that is taken over. */
struct admin_answer {
    int status;
    json_t *body;
};
struct admin_answer admin_ok(int status, json_t *body);
/* {"error", "message"} with the status that belongs to the error. */
struct admin_answer admin_refusal(int error, const char *format, ...) __attribute__((format(printf, 2, 3)));
struct admin_answer admin_no_request(const struct wp_management_request *request);

/* For a task that did not finish. */
struct admin_answer admin_task_refusal(int error);
static inline uint64_t admin_every_reactor(const struct wp_admin *admin)
{
    return admin->config.reactor_count >= 64 ? UINT64_MAX : (UINT64_C(1) << admin->config.reactor_count) - 1;
}

/* admin_read.c: `any` takes what replicas here hold, also where this router does not lead */
struct admin_answer admin_users(struct wp_admin *admin, const char *after, uint32_t limit, bool any);
struct admin_answer admin_devices(struct wp_admin *admin, const char *user, bool any);
json_t *admin_lanes_pack(const uint64_t counts[WP_LANE_COUNT]);

/* admin_status.c */
struct admin_answer admin_status(struct wp_admin *admin);
struct admin_answer admin_gateway_list(struct wp_admin *admin);

/* admin_nodes.c: `name` and `verb` of the path, NULL without */
struct admin_answer admin_nodes(
    struct wp_admin *admin, const char *method, const char *name, const char *verb, const json_t *body);
struct admin_answer admin_gateways(
    struct wp_admin *admin, const char *method, const char *name, const char *verb, const json_t *body);
struct admin_answer admin_shard_move(struct wp_admin *admin, uint32_t shard, const json_t *body);
struct admin_answer admin_upgrade(struct wp_admin *admin);

/* admin_digest.c: one number for the rows that this router holds of a shard. Two replicas with the same
 * applied index and another digest differ. Reads every row, on the thread of the request. */
struct admin_answer admin_shard_digest(struct wp_admin *admin, uint32_t shard);

enum { ADMIN_PARTS_MAX = 6, ADMIN_PATH_SIZE = 512 };
/* "/v1/users/u/devices" -> {"v1", "users", "u", "devices"}, in `copy`; 0: no path of ours, which has no empty
 * part. */
size_t admin_path_split(const char *path, char copy[ADMIN_PATH_SIZE], const char *parts[ADMIN_PARTS_MAX]);

/* admin_record.c */
struct admin_change;
/* The kind of a request that changes something; NULL: there is no such request. */
const struct admin_change *admin_change_find(const struct wp_management_request *request);
/* Records that it was asked for. It is carried out only with WP_OK: else *ret_refusal says why not, since it
 * takes another role or could not be recorded. */
int admin_change_begin(struct wp_admin *admin, const struct admin_change *change,
    const struct wp_management_request *request, const json_t *body, struct admin_answer *ret_refusal);
/* How it ended. When it is not in the chain, that is logged. Waits for the record, but not after an answer
 * that says that its shard takes nothing now. */
void admin_record_outcome(struct wp_admin *admin, const struct admin_change *change,
    const struct wp_management_request *request, const json_t *body, const struct admin_answer *answer);
/* The shard of the user or team that a request is about; WP_META_GROUP: it is about none. */
uint32_t admin_shard_asked(
    const struct wp_admin *admin, const struct wp_management_request *request, const json_t *body);

/* admin_look.c: the answer of the leader of `shard`, which is another router, to a request that only reads.
 * Errors of wp_reactor_look and of admin_task_perform. */
int admin_leader_ask(
    struct wp_admin *admin, uint32_t shard, const char *path, struct admin_answer *ret_answer);

/* admin_audit.c */
/* Records of a shard above `after`, packed as they were hashed. */
struct admin_answer admin_audit_read(struct wp_admin *admin, uint32_t shard, uint64_t after);

/* admin_policy.c: `name` of the path, NULL without */
struct admin_answer admin_policies(
    struct wp_admin *admin, const char *method, const char *name, const json_t *body);

/* admin_cluster.c */
struct admin_answer admin_cluster(struct wp_admin *admin);
struct admin_answer admin_shard_transfer(struct wp_admin *admin, uint32_t shard, const char *name);
/* Asks every reactor; the caller frees it. Errors of admin_task_perform. */
int admin_overview(struct wp_admin *admin, struct wp_overview **ret_overview);
/* When it is for want of a majority that `group` took no command, the message says who is missing, and what
 * to do once they are back. */
void admin_majority_explain(
    struct wp_admin *admin, uint32_t group, const char *then, struct admin_answer *answer);
/* 421 with {"shard", "leader"}: who leads it instead. */
struct admin_answer admin_not_leader(struct wp_admin *admin, uint32_t shard);
json_t *admin_alarms_pack(const struct wp_judgement *judgement);

/* admin_team.c: everything below /v1/teams */
struct admin_answer admin_route_team(struct wp_admin *admin, const struct wp_management_request *request,
    const char *const *parts, size_t count, const json_t *body, bool any);

/* Where a device begins that is not the first one of its user. */
enum device_from { DEVICE_FROM_POLICY, DEVICE_FROM_NOW, DEVICE_FROM_OLDEST };

/* admin_device.c */
struct admin_answer admin_user_rules(struct wp_admin *admin, const char *user, const json_t *body);
/* admin_rules.c: {"to", "from", "lanes", "per_minute"} to packed Rules (WP_E_INVALID, WP_E_NOMEM) and back
 * (null: none). */
int admin_rules_read(const json_t *body, struct wp_buffer *out);
json_t *admin_rules_pack(struct wp_slice packed);
struct admin_answer admin_grant_add(struct wp_admin *admin, const char *user, const json_t *body);
struct admin_answer admin_device_lock(
    struct wp_admin *admin, const char *user, const char *device, bool locked);

/* admin_wipe.c: `by` wants it wiped; NULL: how far is it? */
struct admin_answer admin_device_wipe(
    struct wp_admin *admin, const char *user, const char *device, const char *by);

/* admin_write.c */
struct admin_answer admin_user_add(struct wp_admin *admin, const char *user);
/* `key`: hex of the SHA-256 of the public key in its certificate; NULL: it gets a secret. */
struct admin_answer admin_device_add(
    struct wp_admin *admin, const char *user, const char *device, enum device_from from, const char *key);
struct admin_answer admin_device_remove(struct wp_admin *admin, const char *user, const char *device);
struct admin_answer admin_provision(struct wp_admin *admin, const json_t *users);

#endif
