/* The inside of the operator's requests, shared by router/admin*.c only. */
#ifndef WP_ROUTER_ADMIN_STATE_H
#define WP_ROUTER_ADMIN_STATE_H

#include <stdarg.h>

#include "cluster/meta/overview.h"
#include "proto/address.h"
#include "router/admin/alarms.h"
#include "router/admin/answer.h"
#include "router/admin/task.h"

struct wp_admin {
    struct wp_admin_config config;
    int (*look)(struct wp_admin *admin, const char *path, struct wp_buffer *out); /* as the reactors have it */
    struct wp_exports *exports;
    uint64_t started_ms;          /* CLOCK_BOOTTIME */
    pthread_mutex_t heads_guard;  /* of `heads`; never held while waiting */
    struct wp_admin_heads *heads; /* NULL: nothing is being written */
    struct admin_alarms alarms;
    struct admin_periodic upgrade_watch;
};

static inline uint32_t admin_home_of(const struct wp_admin *admin, const char *address)
{
    return wp_shard_of(admin->config.hash_key, admin->config.shard_count, wp_address_parse(address).name);
}

static inline uint32_t admin_reactor_of(const struct wp_admin *admin, uint32_t shard)
{
    return shard == WP_META_GROUP ? 0 : (shard - 1) % admin->config.reactor_count;
}

static inline uint64_t admin_every_reactor(const struct wp_admin *admin)
{
    return admin->config.reactor_count >= 64 ? UINT64_MAX : (UINT64_C(1) << admin->config.reactor_count) - 1;
}

enum { ADMIN_PARTS_MAX = 6, ADMIN_PATH_SIZE = 512, ADMIN_AUDITED_MAX = 8 };

/* A request as its handler gets it. Names of users, teams and devices in the path are valid. */
struct admin_request {
    const struct wp_management_request *http;
    const struct admin_route *route;
    const json_t *body;      /* An object, or NULL. */
    const char *name;        /* The segment after the collection, as in /v1/users/NAME, or NULL. */
    const char *device;      /* As in /v1/users/NAME/devices/DEVICE, or NULL. */
    uint32_t shard;          /* The shard in the path, or else admin_shard_asked. */
    bool any;                /* With ?replica=any, a follower may answer. */
    bool forwarded;          /* Another router asks. */
    const json_t *arguments; /* The query arguments, if it is forwarded. */
    size_t part_count;
    const char *parts[ADMIN_PARTS_MAX]; /* The segments of the path, from "v1" on. */
    char path[ADMIN_PATH_SIZE];         /* Storage for `parts`. */
};

enum admin_audit {
    ADMIN_AUDIT_REQUIRED,    /* The request is refused if it cannot be recorded first. */
    ADMIN_AUDIT_BEST_EFFORT, /* The request is performed even then. */
    ADMIN_READ,              /* A GET, which is not recorded. */
};

/* Each file with handlers exports an array of these, ended by {0} and listed in admin.c. */
struct admin_route {
    const char *method;
    const char *pattern;                    /* "*" matches one segment. */
    enum wp_role role;                      /* The lowest role that may ask. */
    const char *audited[ADMIN_AUDITED_MAX]; /* Members of the body that go into the audit record. */
    struct admin_answer (*handler)(struct wp_admin *admin, const struct admin_request *request);
    enum admin_audit audit;
};

/* A query argument, or NULL. Those in admin.c's `forwarded_arguments` also reach a shard's leader. */
static inline const char *admin_argument(const struct admin_request *request, const char *name)
{
    return request->forwarded ? json_string_value(json_object_get(request->arguments, name))
                              : wp_management_argument(request->http, name);
}

/* A member of the request's body that must be a valid name; NULL when it is not. */
static inline const char *admin_body_name(const json_t *body, const char *member)
{
    const char *name = json_string_value(json_object_get(body, member));
    return name && wp_address_valid(name) ? name : NULL;
}

/* record.c */
/* Records that it was asked for. It is carried out only with WP_OK: else *ret_refusal says why not, since it
 * takes another role or could not be recorded. */
int admin_change_begin(
    struct wp_admin *admin, const struct admin_request *request, struct admin_answer *ret_refusal);
/* How it ended. When it is not in the chain, that is logged. Waits for the record, but not after an answer
 * that says that its shard takes nothing now. */
void admin_record_outcome(
    struct wp_admin *admin, const struct admin_request *request, const struct admin_answer *answer);
/* The shard of the user or team that a request is about; WP_META_GROUP: it is about none. */
uint32_t admin_shard_asked(const struct wp_admin *admin, const struct admin_request *request);

/* heads_thread.c: waits until this router has written what its replicas have journalled so far. False if no
 * destination took it in time. */
bool admin_journal_flush(struct wp_admin *admin);
/* journal.c: the same at the shard's leader, after a request that may have added an entry. */
void admin_journal_wait(struct wp_admin *admin, const struct admin_request *request);
void admin_journal_shard_wait(struct wp_admin *admin, uint32_t shard);

/* look.c: the answer of the leader of `shard`, which was another router, to a request that only reads.
 * Errors of wp_reactor_look and of admin_task_perform. */
int admin_leader_ask(
    struct wp_admin *admin, uint32_t shard, const char *path, struct admin_answer *ret_answer);
/* The same of another router, by its number. */
int admin_router_ask(struct wp_admin *admin, uint32_t node, const char *path, struct admin_answer *ret_answer);
/* What the leader of the request's shard answers to GET `path`, whose handler is `read`. */
struct admin_answer admin_leader_read(struct wp_admin *admin, const struct admin_request *request,
    const char *path, struct admin_answer (*read)(struct wp_admin *, const struct admin_request *));

/* read.c: GET /v1/users/U/devices. */
struct admin_answer admin_device_list(struct wp_admin *admin, const struct admin_request *request);

/* overview.c and leaders.c */
/* Asks every reactor; the caller frees it. Errors of admin_task_perform. */
int admin_overview(struct wp_admin *admin, struct wp_overview **ret_overview);
/* When it is for want of a majority that `group` took no command, the message says who is missing, and what
 * to do once they are back. */
void admin_majority_explain(
    struct wp_admin *admin, uint32_t group, const char *then, struct admin_answer *answer);
/* 421 with {"shard", "leader"}: who leads it instead. */
struct admin_answer admin_not_leader(struct wp_admin *admin, uint32_t shard);

/* rules.c: {"to", "from", "lanes", "per_minute"} to packed Rules (WP_E_INVALID, WP_E_NOMEM) and back
 * (null: none). */
int admin_rules_read(const json_t *body, struct wp_buffer *out);
json_t *admin_rules_pack(struct wp_slice packed);

#endif
