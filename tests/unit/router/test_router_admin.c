/* The operator's requests against running reactors: what each answers, what is refused with which status,
 * many users at once, and what the status says. */
#include "tests/unit/router/router_fixture.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "proto/frame.h"
#include "router/admin/answer.h"
#include "router/reactor/router.h"

static void assert_refusal(struct router *router, int status, const char *slug, const char *method,
    const char *path, const char *body)
{
    json_t *answer = router_request(router, status, method, path, body);
    assert_string_equal(json_string_value(json_object_get(answer, "error")), slug);
    assert_true(strlen(json_string_value(json_object_get(answer, "message"))) > 10);
    json_decref(answer);
}

static void test_users_and_devices(void **state)
{
    (void)state;
    struct router router;
    router_init(&router);
    router_up(&router);
    json_t *answer = router_request(&router, 201, "POST", "/v1/users", "{\"user\":\"anna\"}");
    assert_int_equal(json_integer_value(json_object_get(answer, "shard")), router_shard(&router, "anna"));
    json_decref(answer);
    assert_refusal(&router, 409, "exists", "POST", "/v1/users", "{\"user\":\"anna\"}");

    answer = router_request(&router, 201, "POST", "/v1/users/anna/devices", "{\"device\":\"phone\"}");
    assert_string_equal(json_string_value(json_object_get(answer, "username")), "anna/phone");
    assert_int_equal(strlen(json_string_value(json_object_get(answer, "secret"))), 43);
    json_decref(answer);
    assert_refusal(&router, 409, "exists", "POST", "/v1/users/anna/devices", "{\"device\":\"phone\"}");
    assert_refusal(&router, 404, "not-found", "POST", "/v1/users/bob/devices", "{\"device\":\"phone\"}");
    assert_refusal(&router, 404, "not-found", "GET", "/v1/users/bob/devices", NULL);

    answer = router_request(&router, 200, "GET", "/v1/users/anna/devices", NULL);
    const json_t *device = json_array_get(json_object_get(answer, "devices"), 0);
    assert_string_equal(json_string_value(json_object_get(device, "device")), "phone");
    assert_false(json_is_true(json_object_get(device, "attached")));
    assert_false(json_is_true(json_object_get(device, "subscribed")));
    assert_int_equal(json_integer_value(json_object_get(device, "set_aside")), 0);
    assert_int_equal(json_object_size(json_object_get(device, "pending")), 3);
    json_decref(answer);

    json_decref(router_request(&router, 200, "DELETE", "/v1/users/anna/devices/phone", NULL));
    assert_refusal(&router, 404, "not-found", "DELETE", "/v1/users/anna/devices/phone", NULL);
    answer = router_request(&router, 200, "GET", "/v1/users/anna/devices", NULL);
    assert_int_equal(json_array_size(json_object_get(answer, "devices")), 0);
    json_decref(answer);
    router_down(&router);
    router_fini(&router);
}

static void test_a_user_has_so_many_devices_and_no_more(void **state)
{
    (void)state;
    struct router router;
    router_init(&router);
    router_up(&router);
    json_decref(router_request(&router, 201, "POST", "/v1/users", "{\"user\":\"anna\"}"));
    for (uint32_t i = 0; i <= WP_DEVICES_MAX; i++) {
        char body[64];
        snprintf(body, sizeof(body), "{\"device\":\"d%u\"}", i);
        json_decref(
            router_request(&router, i < WP_DEVICES_MAX ? 201 : 409, "POST", "/v1/users/anna/devices", body));
    }
    router_down(&router);
    router_fini(&router);
}

static void test_a_command_above_the_feature_level_is_a_conflict(void **state)
{
    (void)state;
    struct admin_answer answer = admin_failure(WP_E_FEATURE_LEVEL);
    assert_int_equal(answer.status, 409);
    assert_string_equal(json_string_value(json_object_get(answer.body, "error")), "feature-level");
    assert_non_null(strstr(json_string_value(json_object_get(answer.body, "message")), "upgrade"));
    json_decref(answer.body);
}

static void test_bad_requests_say_what_is_wrong(void **state)
{
    (void)state;
    struct router router;
    router_init(&router);
    router_up(&router);
    static const struct {
        int status;
        const char *method;
        const char *path;
        const char *body;
    } rows[] = {
        {400, "POST", "/v1/users", NULL},
        {400, "POST", "/v1/users", "nonsense"},
        {400, "POST", "/v1/users", "[1]"},
        {400, "POST", "/v1/users", "{\"user\":7}"},
        {400, "POST", "/v1/users", "{\"user\":\"Not A Name\"}"},
        {400, "POST", "/v1/users", "{\"user\":\"\"}"},
        {400, "POST", "/v1/users/UPPER/devices", "{\"device\":\"d\"}"},
        {400, "POST", "/v1/users/anna/devices", "{\"device\":\"a/b\"}"},
        {400, "DELETE", "/v1/users/anna/devices/A", NULL},
        {400, "POST", "/v1/provision", "{\"users\":7}"},
        {400, "POST", "/v1/provision", "{\"users\":[{\"user\":\"x\",\"devices\":[\"y\",\"Z\"]}]}"},
        {400, "GET", "/v1/users/anna/devices/A/wipe", NULL},
        {400, "GET", "/v1/teams/UPPER/members", NULL},
        {400, "POST", "/v1/teams", "{}"},
        {400, "POST", "/v1/teams/icu/members", "{\"add\":[7]}"},
        {404, "GET", "/v1/audit/0", NULL},
        {404, "GET", "/v1/nothing", NULL},
        {404, "PUT", "/v1/users", "{}"},
        {404, "GET", "/v1/users/anna", NULL},
        {404, "GET", "/v1/users/anna/devices/phone/more/still", NULL},
        {404, "GET", "/", NULL},
        {404, "DELETE", "/v1/policies", NULL},
        {404, "POST", "/v1/policies", "{}"},
        {404, "GET", "/v1/policies/late_device", NULL},
        {404, "GET", "/v1/shards/1/nothing", NULL},
        {404, "DELETE", "/v1/shards/1/transfer", NULL},
        {404, "POST", "/v1/shards/0/transfer", "{\"to\":\"router-1\"}"},
        {404, "GET", "/v1/shards/1x/digest", NULL},
        {404, "GET", "/v1/shards/99/digest", NULL},
        {400, "POST", "/v1/shards/1/transfer", "{}"},
        {400, "POST", "/v1/shards/1/move", "{\"to\":\"router-1\"}"},
        {400, "POST", "/v1/shards/1/move", "{\"from\":\"router-1\"}"},
        {404, "GET", "/v1/nodes", NULL},
        {404, "POST", "/v1/nodes/router-1/dance", "{}"},
        {404, "DELETE", "/v1/nodes/router-1/drain", NULL},
        {400, "POST", "/v1/nodes/router-1/replace", "{\"by\":\"Not A Name\"}"},
        {400, "POST", "/v1/nodes", "{\"node\":\"router-2\"}"},
        {400, "POST", "/v1/nodes", "{\"endpoint\":\"tcp://10.0.0.2:1\",\"key\":\"k\"}"},
        {400, "POST", "/v1/nodes", "{\"node\":\"router-2\",\"endpoint\":\"tcp://10.0.0.2:1\"}"},
        {400, "POST", "/v1/nodes",
            "{\"node\":\"router-2\",\"endpoint\":\"tcp://10.0.0.2:1\",\"key\":\"k\",\"reactors\":0}"},
        {400, "POST", "/v1/nodes",
            "{\"node\":\"router-2\",\"endpoint\":\"tcp://10.0.0.2:1\",\"key\":\"k\",\"reactors\":1000}"},
        {400, "POST", "/v1/nodes", "{\"node\":\"router-2\",\"endpoint\":\"tcp://router 2:1\",\"key\":\"k\"}"},
        {400, "POST", "/v1/gateways", "{\"gateway\":\"gateway-2\"}"},
        {400, "POST", "/v1/gateways", "{\"key\":\"k\"}"},
        {404, "DELETE", "/v1/gateways", NULL},
        {404, "POST", "/v1/gateways/gateway-1/praise", "{}"},
        {404, "DELETE", "/v1/gateways/gateway-1/revoke", NULL},
        {400, "POST", "/v1/teams", "{}"},
        {400, "POST", "/v1/teams", "{\"team\":\"A Team\"}"},
        {400, "POST", "/v1/teams/icu/members", "{}"},
        {404, "PUT", "/v1/teams/icu", NULL},
        {404, "DELETE", "/v1/teams/icu/members", NULL},
        {404, "GET", "/v1/teams/icu/nothing", NULL},
        {400, "POST", "/v1/teams/icu/members", "{\"add\":[7]}"},
        {400, "POST", "/v1/teams/icu/members", "{\"remove\":[\"Not A Name\"]}"},
        {404, "PUT", "/v1/users/anna/devices", "{}"},
        {404, "GET", "/v1/users/anna/nothing", NULL},
        {404, "GET", "/v1/users/anna/devices/d", NULL},
        {404, "POST", "/v1/cluster/upgrade/now", NULL},
        {404, "POST", "/v1/cluster/other", NULL},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        json_t *answer = router_request(&router, rows[i].status, rows[i].method, rows[i].path, rows[i].body);
        assert_true(json_is_string(json_object_get(answer, "error")));
        assert_true(json_is_string(json_object_get(answer, "message")));
        json_decref(answer);
    }
    /* A refused batch did nothing. */
    json_t *answer = router_request(&router, 404, "GET", "/v1/users/x/devices", NULL);
    json_decref(answer);
    router_down(&router);
    router_fini(&router);
}

/* {"VERB":["0000...", ...]} with names as long as a name may be */
static char *many_members(const char *verb, uint32_t count)
{
    json_t *names = json_array();
    for (uint32_t i = 0; i < count; i++) {
        char name[WP_NAME_SIZE_MAX + 1];
        snprintf(name, sizeof(name), "%0*u", (int)WP_NAME_SIZE_MAX, i);
        json_array_append_new(names, json_string(name));
    }
    json_t *body = json_pack("{s:o}", verb, names);
    char *text = json_dumps(body, JSON_COMPACT);
    json_decref(body);
    assert_non_null(text);
    return text;
}

/* A list that no entry of the log could hold is refused, and the router goes on. */
static void test_a_list_of_members_has_a_bound(void **state)
{
    (void)state;
    struct router router;
    router_init(&router);
    router_up(&router);
    json_decref(router_request(&router, 201, "POST", "/v1/teams", "{\"team\":\"icu\"}"));
    static const char *const verbs[] = {"add", "remove"};
    for (size_t i = 0; i < sizeof(verbs) / sizeof(*verbs); i++) {
        char *body = many_members(verbs[i], 40000);
        assert_refusal(&router, 400, "too-large", "POST", "/v1/teams/icu/members", body);
        free(body);
        body = many_members(verbs[i], WP_TEAM_MEMBERS_MAX);
        json_decref(router_request(&router, 200, "POST", "/v1/teams/icu/members", body));
        free(body);
    }
    router_down(&router);
    router_fini(&router);
}

/* A command that no entry holds is refused to its proposer only. */
struct large_job {
    struct wp_reactor_job job; /* first */
    uint32_t shard;
    Wp__CommandTeamMemberAdd command;
    struct wp_answer answer;
    int error;
    bool done;
};

static void never_answered(struct wp_answer *answer, uint32_t item, int error)
{
    (void)answer;
    fail_msg("an answer %d to command %u, which was refused", error, item);
}

static void large_run(struct wp_reactor_job *job, struct wp_reactor *reactor)
{
    struct large_job *large = (struct large_job *)job;
    large->error = wp_reactor_propose(
        reactor, large->shard, WP_COMMAND_TEAM_MEMBER_ADD, &large->command.base, &large->answer, 0);
    __atomic_store_n(&large->done, true, __ATOMIC_RELEASE);
}

static void test_a_command_has_to_fit_into_an_entry(void **state)
{
    (void)state;
    struct router router;
    router_init(&router);
    router_up(&router);
    char *team = malloc(WP_ENTRY_SIZE_MAX + 1);
    assert_non_null(team);
    memset(team, 'a', WP_ENTRY_SIZE_MAX);
    team[WP_ENTRY_SIZE_MAX] = 0;
    struct large_job large = {.job.run = large_run, .shard = 1, .answer.answered = never_answered};
    wp__command_team_member_add__init(&large.command);
    large.command.team = team;
    assert_int_equal(wp_reactor_post(router.reactors[0], &large.job), WP_OK);
    uint64_t end_us = wp_clock_mono_us() + 5000000;
    while (!__atomic_load_n(&large.done, __ATOMIC_ACQUIRE)) {
        assert_true(wp_clock_mono_us() < end_us);
        usleep(1000);
    }
    assert_int_equal(large.error, WP_E_TOO_LARGE);
    json_decref(router_request(&router, 201, "POST", "/v1/users", "{\"user\":\"anna\"}"));
    free(team);
    router_down(&router);
    router_fini(&router);
}

/* A command that waits for a leader elsewhere is proposed here when that is where the leader is now. */
struct own_job {
    struct wp_reactor_job job; /* first */
    struct wp_answer answer;
    uint32_t shard;
    uint8_t type;
    const ProtobufCMessage *command;
    int error;
    bool done;
};

static void own_answered(struct wp_answer *answer, uint32_t item, int error)
{
    struct own_job *own = (struct own_job *)((char *)answer - offsetof(struct own_job, answer));
    own->error = item == 7 ? error : WP_E_INVALID;
    __atomic_store_n(&own->done, true, __ATOMIC_RELEASE);
}

static void own_run(struct wp_reactor_job *job, struct wp_reactor *reactor)
{
    struct own_job *own = (struct own_job *)job;
    int error = wp_reactor_forward(reactor, own->shard, own->type, own->command, &own->answer, 7);
    if (error) {
        own_answered(&own->answer, 7, error);
    }
}

static int forward_own(struct router *router, uint8_t type, const ProtobufCMessage *command)
{
    struct own_job own = {
        .job.run = own_run, .answer.answered = own_answered, .type = type, .command = command};
    own.shard = router_shard(router, "anna");
    assert_int_equal(
        wp_reactor_post(router->reactors[(own.shard - 1) % router->reactor_count], &own.job), WP_OK);
    uint64_t end_us = wp_clock_mono_us() + 5000000;
    while (!__atomic_load_n(&own.done, __ATOMIC_ACQUIRE)) {
        assert_true(wp_clock_mono_us() < end_us);
        usleep(1000);
    }
    return own.error;
}

static void test_a_forward_to_oneself_is_proposed(void **state)
{
    (void)state;
    struct router router;
    char anna[] = "anna", phone[] = "phone", by[] = "eve";
    Wp__CommandUserAdd add = WP__COMMAND_USER_ADD__INIT;
    Wp__CommandDeviceWipe wipe = WP__COMMAND_DEVICE_WIPE__INIT;
    add.user = wipe.user = anna;
    wipe.device = phone;
    wipe.by = by;
    router_init(&router);
    router_up(&router);
    assert_int_equal(forward_own(&router, WP_COMMAND_USER_ADD, &add.base), WP_OK);
    assert_int_equal(forward_own(&router, WP_COMMAND_DEVICE_WIPE, &wipe.base), WP_E_NOT_FOUND);
    assert_refusal(&router, 409, "exists", "POST", "/v1/users", "{\"user\":\"anna\"}");
    router_down(&router);
    router_fini(&router);
}

/* {"users":[{"user":"u0","devices":["d"]}, ...]} */
static char *many_users(uint32_t count)
{
    json_t *users = json_array();
    for (uint32_t i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof(name), "u%u", i);
        json_array_append_new(users, json_pack("{s:s, s:[s]}", "user", name, "devices", "d"));
    }
    json_t *body = json_pack("{s:o}", "users", users);
    char *text = json_dumps(body, JSON_COMPACT);
    json_decref(body);
    assert_non_null(text);
    return text;
}

static void test_ten_thousand_users_in_one_request(void **state)
{
    (void)state;
    enum { COUNT = 10000 };
    struct router router;
    struct gateway gateway;
    router_init(&router);
    router_up(&router);
    char *body = many_users(COUNT);
    uint64_t start_us = wp_clock_mono_us();
    json_t *answer = router_request(&router, 200, "POST", "/v1/provision", body);
    assert_true(wp_clock_mono_us() - start_us < 5000000);
    const json_t *devices = json_object_get(answer, "devices");
    assert_int_equal(json_array_size(devices), COUNT);
    assert_int_equal(json_array_size(json_object_get(answer, "errors")), 0);

    /* A secret from the list opens its device, another's does not. */
    char secret[64];
    char other[64];
    snprintf(secret, sizeof(secret), "%s",
        json_string_value(json_object_get(json_array_get(devices, 4711), "secret")));
    snprintf(other, sizeof(other), "%s",
        json_string_value(json_object_get(json_array_get(devices, 4712), "secret")));
    json_decref(answer);
    gateway_up(&gateway, &router);
    struct attach attach = {.user = "u4711", .device = "d", .secret = other, .session = 1};
    assert_int_equal(gateway_attach(&gateway, &attach)->error, WP_E_AUTH);
    attach.secret = secret;
    assert_int_equal(gateway_attach(&gateway, &attach)->error, WP_OK);
    gateway_down(&gateway);

    /* Once more: the users are fine as they are, the devices are told as errors and keep their secrets. */
    answer = router_request(&router, 200, "POST", "/v1/provision", body);
    assert_int_equal(json_array_size(json_object_get(answer, "devices")), 0);
    const json_t *errors = json_object_get(answer, "errors");
    assert_int_equal(json_array_size(errors), COUNT);
    assert_string_equal(json_string_value(json_object_get(json_array_get(errors, 0), "username")), "u0/d");
    assert_string_equal(json_string_value(json_object_get(json_array_get(errors, 0), "error")), "exists");
    json_decref(answer);
    free(body);
    router_down(&router);
    router_fini(&router);
}

static json_t *digest_of(struct router *router, uint32_t shard)
{
    char path[64];
    snprintf(path, sizeof(path), "/v1/shards/%u/digest", shard);
    return router_request(router, 200, "GET", path, NULL);
}

/* Equal rows give an equal digest, also after a restart; what is written changes it. */
static void test_a_digest_names_the_rows_of_a_shard(void **state)
{
    (void)state;
    struct router router;
    router_init(&router);
    router_up(&router);
    json_decref(router_request(&router, 201, "POST", "/v1/users", "{\"user\":\"anna\"}"));
    uint32_t shard = router_shard(&router, "anna");
    json_t *before = digest_of(&router, shard);
    assert_true(json_integer_value(json_object_get(before, "rows")) > 0);
    router_down(&router);
    router_up(&router);
    json_t *again = digest_of(&router, shard);
    assert_string_equal(json_string_value(json_object_get(again, "digest")),
        json_string_value(json_object_get(before, "digest")));
    json_decref(router_request(&router, 201, "POST", "/v1/users/anna/devices", "{\"device\":\"phone\"}"));
    json_t *after = digest_of(&router, shard);
    assert_true(json_integer_value(json_object_get(after, "applied")) >
                json_integer_value(json_object_get(again, "applied")));
    assert_string_not_equal(json_string_value(json_object_get(after, "digest")),
        json_string_value(json_object_get(again, "digest")));
    json_decref(before);
    json_decref(again);
    json_decref(after);
    assert_refusal(&router, 404, "not-found", "GET", "/v1/shards/99/digest", NULL);
    router_down(&router);
    router_fini(&router);
}

static void test_status_counts_and_survives_a_restart(void **state)
{
    (void)state;
    struct router router;
    struct gateway gateway;
    char secret[64];
    router_init(&router);
    router_up(&router);
    router_device(&router, "anna", "phone", secret);
    gateway_up(&gateway, &router);
    struct attach attach = {.user = "anna", .device = "phone", .secret = secret, .session = 1};
    gateway_join(&gateway, &attach);
    for (int boot = 1; boot <= 2; boot++) {
        json_t *answer = router_request(&router, 200, "GET", "/v1/status", NULL);
        assert_string_equal(json_string_value(json_object_get(answer, "node")), "router-1");
        assert_int_equal(json_integer_value(json_object_get(answer, "boot")), boot);
        assert_true(json_is_true(json_object_get(answer, "ready")));
        const json_t *shards = json_object_get(answer, "shards");
        assert_int_equal(json_array_size(shards), router.shard_count);
        int users = 0;
        for (uint32_t i = 0; i < router.shard_count; i++) {
            const json_t *shard = json_array_get(shards, i);
            assert_int_equal(json_integer_value(json_object_get(shard, "shard")), i + 1);
            assert_string_equal(json_string_value(json_object_get(shard, "role")), "leader");
            assert_true(json_integer_value(json_object_get(shard, "applied")) > 0);
            users += (int)json_integer_value(json_object_get(shard, "users"));
        }
        assert_int_equal(users, 1);
        assert_true(json_integer_value(json_object_get(json_object_get(answer, "disk"), "free_bytes")) > 0);
        const json_t *gateways = json_array_get(json_object_get(answer, "gateways"), 0);
        assert_string_equal(json_string_value(json_object_get(gateways, "node")), "gateway-1");
        assert_int_equal(json_is_true(json_object_get(gateways, "up")), boot == 1);
        json_decref(answer);
        if (boot == 1) {
            answer = router_request(&router, 200, "GET", "/v1/users/anna/devices", NULL);
            const json_t *device = json_array_get(json_object_get(answer, "devices"), 0);
            assert_true(json_is_true(json_object_get(device, "attached")));
            assert_true(json_is_true(json_object_get(device, "subscribed")));
            assert_int_equal(json_integer_value(json_object_get(device, "epoch")), 1);
            json_decref(answer);
            gateway_down(&gateway);
            router_down(&router);
            router_up(&router);
        }
    }
    router_down(&router);
    router_fini(&router);
}

static void record_expect(
    const json_t *records, size_t index, const char *action, const char *object, const char *outcome)
{
    struct wp_arena arena;
    Wp__AuditRecord *record;
    uint8_t bytes[1024];
    size_t size;
    const char *text = json_string_value(json_object_get(json_array_get(records, index), "record"));
    assert_non_null(text);
    assert_int_equal(sodium_base642bin(bytes, sizeof(bytes), text, strlen(text), NULL, &size, NULL,
                         sodium_base64_VARIANT_ORIGINAL),
        0);
    wp_arena_init(&arena, 64u * 1024);
    assert_int_equal(wp_schema_decode(&wp__audit_record__descriptor, wp_slice(bytes, size), &arena,
                         (ProtobufCMessage **)&record),
        WP_OK);
    assert_string_equal(record->actor, "eve");
    assert_string_equal(record->action, action);
    assert_string_equal(record->object, object);
    assert_string_equal(record->outcome, outcome);
    wp_arena_fini(&arena);
}

/* Whoever may not do something cannot hide that they tried: text that is no UTF-8 is in no JSON. Each outcome
 * has the record of what was asked before it, and long lists make no more of them. */
static void test_a_denied_request_is_recorded_as_plain_text(void **state)
{
    (void)state;
    struct router router;
    struct wp_buffer out = WP_BUFFER_INIT;
    router_init(&router);
    router_up(&router);
    struct wp_management_request request = {
        .method = "DELETE", .path = "/v1/teams/b\xff\nb", .actor = "eve", .role = WP_OPERATOR_VIEWER};
    assert_int_equal(wp_admin_handle(router.admin, &request, &out), 409);
    json_t *body = json_pack("{s:[]}", "users");
    for (int i = 0; i < 1000; i++) {
        json_array_append_new(json_object_get(body, "users"), json_string("somebody"));
    }
    char *text = json_dumps(body, JSON_COMPACT);
    request.method = "POST";
    request.path = "/v1/provision";
    request.body = wp_slice(text, strlen(text));
    assert_int_equal(wp_admin_handle(router.admin, &request, &out), 409);
    json_t *answer = router_request(&router, 200, "GET", "/v1/audit/1", NULL);
    const json_t *records = json_object_get(answer, "records");
    assert_int_equal(json_array_size(records), 4);
    record_expect(records, 0, "DELETE /v1/teams", "?", "asked");
    record_expect(records, 1, "DELETE /v1/teams", "?", "denied");
    record_expect(records, 2, "POST /v1/provision", "", "asked");
    record_expect(records, 3, "POST /v1/provision", "", "denied");
    free(text);
    json_decref(body);
    json_decref(answer);
    wp_buffer_free(&out);
    router_down(&router);
    router_fini(&router);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_users_and_devices),
        cmocka_unit_test(test_a_user_has_so_many_devices_and_no_more),
        cmocka_unit_test(test_a_command_above_the_feature_level_is_a_conflict),
        cmocka_unit_test(test_bad_requests_say_what_is_wrong),
        cmocka_unit_test(test_a_list_of_members_has_a_bound),
        cmocka_unit_test(test_a_denied_request_is_recorded_as_plain_text),
        cmocka_unit_test(test_a_command_has_to_fit_into_an_entry),
        cmocka_unit_test(test_a_forward_to_oneself_is_proposed),
        cmocka_unit_test(test_ten_thousand_users_in_one_request),
        cmocka_unit_test(test_a_digest_names_the_rows_of_a_shard),
        cmocka_unit_test(test_status_counts_and_survives_a_restart),
    };
    cmocka_set_test_filter(getenv("WP_TEST_FILTER"));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
