/* Persons' devices, for the operator: the grant of an enrolment link, and the lock (docs/device.md). */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/admin/admin_state.h"

#define SIGNED_SIZE_MAX 1024u /* a packed Signed of the chain */

/* One command, and what it points to. */
struct order {
    struct wp_answer answer; /* first: the reactor gives it back */
    struct admin_task *task;
    uint8_t command;
    uint32_t shard;
    int error;
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    bool locked;
    struct wp_buffer rules; /* packed */
    uint64_t expires_ms;
    uint8_t key[32];
    uint8_t issuer[SIGNED_SIZE_MAX];
    uint8_t grant[SIGNED_SIZE_MAX];
    size_t issuer_size;
    size_t grant_size;
};

static void order_free(struct admin_task *task)
{
    struct order *order = task->data;
    wp_buffer_free(&order->rules);
    free(order);
}

static void order_answered(struct wp_answer *answer, uint32_t item, int error)
{
    (void)item;
    struct order *order = (struct order *)answer;
    order->error = error;
    admin_job_finish(order->task);
}

static void order_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct order *order = task->data;
    Wp__CommandGrantAdd grant = WP__COMMAND_GRANT_ADD__INIT;
    Wp__CommandDeviceLock lock = WP__COMMAND_DEVICE_LOCK__INIT;
    grant.user = lock.user = order->user;
    grant.key = (ProtobufCBinaryData){sizeof(order->key), order->key};
    grant.issuer = (ProtobufCBinaryData){order->issuer_size, order->issuer};
    grant.grant = (ProtobufCBinaryData){order->grant_size, order->grant};
    grant.expires_ms = order->expires_ms;
    lock.device = order->device;
    lock.locked = order->locked;
    Wp__CommandUserRules rules = WP__COMMAND_USER_RULES__INIT;
    rules.user = order->user;
    rules.rules = (ProtobufCBinaryData){order->rules.size, order->rules.data};
    const ProtobufCMessage *message = order->command == WP_COMMAND_GRANT_ADD    ? &grant.base
                                      : order->command == WP_COMMAND_USER_RULES ? &rules.base
                                                                                : &lock.base;
    order->answer.answered = order_answered;
    order->task = task;
    int error = wp_reactor_propose(reactor, order->shard, order->command, message, &order->answer, 0);
    if (error) {
        order->error = error;
        admin_job_finish(task);
    }
}

static struct admin_answer order_refusal(const struct order *order, int error)
{
    if (order->command == WP_COMMAND_DEVICE_LOCK && error == WP_E_NOT_FOUND) {
        return admin_refusal(error, "user \"%s\" has no device \"%s\"; see wardpostctl device list %s",
            order->user, order->device, order->user);
    }
    if (order->command == WP_COMMAND_USER_RULES && error == WP_E_DENIED) {
        return admin_refusal(error,
            "\"%s\" is a person: only integrations, whose devices have secrets, have rules", order->user);
    }
    switch (error) {
    case WP_E_NOT_FOUND:
        return admin_refusal(error, "there is no user \"%s\"; add the user first", order->user);
    case WP_E_DENIED:
        return admin_refusal(error,
            "\"%s\" is an integration: its devices have secrets; remove them to make a person of it, or add "
            "a user",
            order->user);
    case WP_E_FULL:
        return admin_refusal(error,
            "\"%s\" has %u enrolment links that were not used yet; wait until one expires", order->user,
            WP_GRANTS_MAX);
    case WP_E_EXISTS:
        return admin_refusal(error, "this grant was added before; make a new link");
    case WP_E_LINK_EXPIRED:
        return admin_refusal(
            error, "the grant has expired by the cluster's clock; look at the clock of this machine");
    case WP_E_INVALID:
        return admin_refusal(error, "the grant is valid for too long, or no grant");
    case WP_E_TIMEOUT:
        return admin_refusal(error, "the shard did not answer in time; it may still do it");
    default:
        return admin_refusal(error, "not possible now: %s", wp_error_text(error));
    }
}

static struct admin_task *order_task(struct wp_admin *admin, uint8_t command, const char *user)
{
    struct order *order = calloc(1, sizeof(*order));
    struct admin_task *task = order ? admin_task_create(admin, order_run, order_free, order) : NULL;
    if (!task) {
        free(order);
        return NULL;
    }
    order->command = command;
    order->shard = wp_shard_of(admin->config.hash_key, admin->config.shard_count, user);
    strncpy(order->user, user, WP_NAME_SIZE_MAX);
    return task;
}

/* Releases the task; `body` is what to answer when it went well. */
static struct admin_answer order_do(struct wp_admin *admin, struct admin_task *task, int status, json_t *body)
{
    const struct order *order = task->data;
    int error = admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, order->shard));
    struct admin_answer answer = error          ? admin_task_refusal(error)
                                 : order->error ? order_refusal(order, order->error)
                                                : admin_ok(status, json_incref(body));
    json_decref(body);
    admin_task_release(task);
    return answer;
}

struct admin_answer admin_device_lock(
    struct wp_admin *admin, const char *user, const char *device, bool locked)
{
    struct admin_task *task = order_task(admin, WP_COMMAND_DEVICE_LOCK, user);
    if (!task) {
        return admin_refusal(WP_E_NOMEM, "out of memory");
    }
    struct order *order = task->data;
    strncpy(order->device, device, WP_NAME_SIZE_MAX);
    order->locked = locked;
    return order_do(
        admin, task, 200, json_pack("{s:s, s:s, s:b}", "user", user, "device", device, "locked", locked));
}

struct admin_answer admin_user_rules(struct wp_admin *admin, const char *user, const json_t *body)
{
    struct admin_task *task = order_task(admin, WP_COMMAND_USER_RULES, user);
    if (!task) {
        return admin_refusal(WP_E_NOMEM, "out of memory");
    }
    struct order *order = task->data;
    if (admin_rules_read(body, &order->rules)) {
        admin_task_release(task);
        return admin_refusal(WP_E_INVALID,
            "the body must be {\"to\": [USER or #TEAM], \"from\": [USER], \"lanes\": [LANE], \"per_minute\": "
            "N}, at most %u names each",
            WP_RULE_NAMES_MAX);
    }
    json_t *rules = admin_rules_pack(wp_slice(order->rules.data, order->rules.size));
    return order_do(admin, task, 200, json_pack("{s:s, s:o}", "user", user, "rules", rules));
}

/* --- grants ------------------------------------------------------------------------------------------------
 */

static bool bytes_read(
    const json_t *body, const char *member, uint8_t *out, size_t size_max, size_t *ret_size)
{
    const char *text = json_string_value(json_object_get(body, member));
    const char *end;
    return text &&
           sodium_base642bin(out, size_max, text, strlen(text), NULL, ret_size, &end,
               sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 &&
           *end == '\0' && *ret_size > 0;
}

/* Whether the grant says what the request says: a link that no device could use is noticed here. */
static bool grant_fits(const struct wp_admin *admin, const struct order *order)
{
    struct wp_arena arena;
    Wp__Signed *packed;
    Wp__Grant *grant;
    wp_arena_init(&arena, 64u * 1024);
    bool fits = wp_schema_decode(&wp__signed__descriptor, wp_slice(order->grant, order->grant_size), &arena,
                    (ProtobufCMessage **)&packed) == WP_OK &&
                wp_schema_decode(&wp__grant__descriptor, wp_slice(packed->body.data, packed->body.len),
                    &arena, (ProtobufCMessage **)&grant) == WP_OK &&
                grant->cluster_id == strtoull(admin->config.cluster_id, NULL, 16) &&
                !strcmp(grant->user, order->user) && grant->expires_ms == order->expires_ms &&
                grant->key.len == sizeof(order->key) && !memcmp(grant->key.data, order->key, grant->key.len);
    wp_arena_fini(&arena);
    return fits;
}

struct admin_answer admin_grant_add(struct wp_admin *admin, const char *user, const json_t *body)
{
    struct admin_task *task = order_task(admin, WP_COMMAND_GRANT_ADD, user);
    if (!task) {
        return admin_refusal(WP_E_NOMEM, "out of memory");
    }
    struct order *order = task->data;
    size_t key_size = 0;
    order->expires_ms = (uint64_t)json_integer_value(json_object_get(body, "expires"));
    if (!bytes_read(body, "issuer", order->issuer, sizeof(order->issuer), &order->issuer_size) ||
        !bytes_read(body, "grant", order->grant, sizeof(order->grant), &order->grant_size) ||
        !bytes_read(body, "key", order->key, sizeof(order->key), &key_size) ||
        key_size != sizeof(order->key)) {
        admin_task_release(task);
        return admin_refusal(WP_E_INVALID, "the body must be {\"issuer\", \"grant\", \"key\", \"expires\"}: "
                                           "three times base64url, and ms since 1970");
    }
    if (!grant_fits(admin, order)) {
        admin_task_release(task);
        return admin_refusal(WP_E_INVALID,
            "the grant is for another user, key, time or cluster than the request (this cluster is %s)",
            admin->config.cluster_id);
    }
    return order_do(
        admin, task, 201, json_pack("{s:s, s:I}", "user", user, "expires", (json_int_t)order->expires_ms));
}
