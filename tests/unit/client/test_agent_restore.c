/* Open STAT messages, roles and duty across a restore or recovery (client/core/pages/stat_raise.c
 * and restore_check.c).
 *
 * Ann writes to Bob, or to the team of Bob and Cat. The cluster knows only the STAT messages that it has
 * accepted in its present epoch, and refuses an acknowledgement of any other. */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/outbox/outbox.h"
#include "proto/search.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

#define MINUTE_MS UINT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)

static struct rig_device *ann, *bob, *cat;

static struct {
    unsigned publishes;
    unsigned stats; /* Accepted in this epoch. The last one follows. */
    uint8_t id[WP_UUID_SIZE];
    char to[WP_ADDRESS_SIZE];
    bool to_team, acknowledged;
    size_t held;
} cluster;

/* What the directory says about the role "cardio" and about Bob. */
static struct {
    const char *holder;
    Wp__DirectoryEntry bob;
    bool partial;
} directory;

static void accept(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed)
{
    (void)from;
    cluster.publishes++;
    if (publish->lane == WP__LANE__STAT) {
        cluster.stats++;
        cluster.to_team = publish->to_team;
        cluster.held = sealed->n_held;
        memcpy(cluster.id, publish->id, WP_UUID_SIZE);
        (void)snprintf(cluster.to, sizeof cluster.to, "%s", publish->recipient);
    }
}

/* Cat covers for everybody. */
static int plan_answer(struct wp_slice question, struct wp_buffer *out)
{
    Wp__PlanAsk *ask;
    Wp__Plan plan = WP__PLAN__INIT;
    char *cover = wp_lend_text("cat");
    wp_schema_decode(&wp__plan_ask__descriptor, question, &rig->arena, (ProtobufCMessage **)&ask);
    plan.people = plan.next = &cover;
    plan.n_people = ask->step;
    plan.n_next = !ask->step;
    return wp_pack(&plan.base, out);
}

static int directory_answer(struct wp_slice question, struct wp_buffer *out)
{
    Wp__DirectoryAsk *ask;
    Wp__Directory found = WP__DIRECTORY__INIT;
    Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT, *role = &entry, *person = &directory.bob;
    uint8_t order[WP_SEARCH_ORDER_SIZE] = {0};
    wp_schema_decode(&wp__directory_ask__descriptor, question, &rig->arena, (ProtobufCMessage **)&ask);
    role->id = wp_lend_text("cardio");
    role->holder = wp_lend_text(directory.holder ? directory.holder : "");
    role->order = person->order = wp_lend_bytes(order, sizeof order);
    found.roles = &role;
    found.people = &person;
    found.partial = directory.partial;
    for (size_t i = 0; i < ask->n_users && !directory.partial; i++) {
        found.n_roles += directory.holder && strcmp(ask->users[i], "%cardio") == 0;
        found.n_people += strcmp(ask->users[i], "bob") == 0;
    }
    return wp_pack(&found.base, out);
}

static int answer(struct rig *unused, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    (void)unused;
    if (strcmp(method, "plan") == 0) {
        return plan_answer(question, out);
    }
    if (strcmp(method, "directory") == 0) {
        return directory_answer(question, out);
    }
    if (strcmp(method, "close") == 0) {
        return WP_OK;
    }
    if (strcmp(method, "acknowledge") != 0) {
        return RIG_PASS;
    }
    Wp__AcknowledgeAsk *ask;
    wp_schema_decode(&wp__acknowledge_ask__descriptor, question, &rig->arena, (ProtobufCMessage **)&ask);
    if (cluster.stats == 0 || memcmp(ask->id.data, cluster.id, WP_UUID_SIZE) != 0) {
        return WP_E_NOT_FOUND;
    }
    cluster.acknowledged = true;
    return WP_OK;
}

static int setup(void **state)
{
    (void)state;
    memset(&cluster, 0, sizeof cluster);
    memset(&directory, 0, sizeof directory);
    wp__directory_entry__init(&directory.bob);
    directory.bob.id = wp_lend_text("bob");
    rig = rig_create();
    rig->accept = accept;
    rig->answer = answer;
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    cat = rig_add(rig, "cat", "phone");
    return 0;
}

TEST_FIXTURE(setup, agent_teardown);

static void connect(struct rig_device *device)
{
    rig_up(device);
    agent_settle();
}

/* After `outage_ms`, the cluster is back without its queues and traces. Nobody has reconnected yet. */
static void restore(uint64_t outage_ms)
{
    for (struct rig_device *device = rig->devices; device < rig->devices + rig->count; device++) {
        rig_down(device);
        for (size_t i = 0; i < device->box_size; i++) {
            device->box[i].done = true;
        }
    }
    memset(&cluster, 0, sizeof cluster);
    rig->now_ms += outage_ms;
    rig->epoch = rig->now_ms / 1000;
    rig->now_ms += MINUTE_MS;
}

static void restore_and_connect(uint64_t outage_ms)
{
    restore(outage_ms);
    for (unsigned i = 0; i < rig->count; i++) {
        if (!rig->devices[i].gone) {
            rig_up(&rig->devices[i]);
        }
    }
    agent_settle();
}

static void stat_send(const char *to, int ttl_s)
{
    bool team = to[0] == '#';
    rig_ask(ann,
        json_pack("{s:s, s:s, s:s, s:s, s:i}", "do", "send", team ? "team" : "to", to + team, "text", "bed 4",
            "lane", "stat", "ttl", ttl_s),
        NULL);
    agent_settle();
}

static const char *acknowledged(struct rig_device *device, const char *member)
{
    return text_at(at(rig_last(device), "acknowledged"), member);
}

static void act(struct rig_device *device, const char *verb)
{
    rig_ask(
        device, json_pack("{s:s, s:O}", "do", verb, "key", json_object_get(rig_last(device), "key")), NULL);
    agent_settle();
}

/* Whether the device has the banner that says so. */
static bool is_warned(struct rig_device *device)
{
    const json_t *message = json_array_get(rig_listed(device, "overdue"), 0);
    return json_is_true(json_object_get(json_object_get(message, "overdue"), "restored"));
}

/* A notice about the last STAT that the cluster has accepted. */
static void notify(struct rig_device *device, const char *state, const char *person)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_RECEIPT,
        .receipt = {.has_id = true,
            .notice = true,
            .state = wp_text_slice(state),
            .person = wp_text_slice(person),
            .by = wp_text_slice("recipient")}};
    memcpy(event.receipt.id, cluster.id, WP_UUID_SIZE);
    rig_deliver(device, &event);
}

TEST(a_delivered_stat_escalates_again_and_is_shown_once)
{
    stat_send("bob", 3600);
    for (unsigned restores = 0; restores < 2; restores++) {
        restore_and_connect(5 * MINUTE_MS);
        assert_int_equal(cluster.stats, 1);
        assert_string_equal(cluster.to, "bob");
        assert_int_equal(cluster.held, 1);
    }
    assert_string_equal(rig_chat(bob, "@ann"), "new bed 4");
    assert_string_equal(rig_chat(ann, "@bob"), "delivered bed 4");
    assert_int_equal(json_array_size(rig_listed(bob, "unacknowledged")), 1);
    assert_null(rig_listed(ann, "overdue"));

    notify(ann, "overdue", "bob");
    assert_non_null(rig_listed(ann, "overdue"));
    act(bob, "acknowledge");
    assert_true(cluster.acknowledged);
    assert_string_equal(acknowledged(bob, "unsent"), "");
    notify(ann, "acknowledged", "bob");
    assert_null(rig_listed(ann, "overdue"));
}

TEST_WITH(a_stat_is_raised_once_wherever_its_sender_is_killed, NULL, NULL)
{
    for (int said = 0; said < 8; said++) {
        setup(state);
        stat_send("bob", 3600);
        restore(MINUTE_MS);
        ann->say_left = said;
        connect(ann);
        ann->say_left = -1;
        agent_settle();
        assert_int_equal(cluster.stats, 1);
        agent_teardown(state);
    }
}

TEST(a_team_stat_is_raised_as_one_page)
{
    struct rig_device *tablet = rig_add(rig, "ann", "tablet");
    struct rig_device *dan = rig_add(rig, "dan", "phone");
    rig_down(cat);
    rig_down(dan);
    stat_send("#" RIG_TEAM, 3600);
    rig->outsider = "dan"; /* He joined the team after the backup. */
    restore_and_connect(MINUTE_MS);
    assert_int_equal(cluster.stats, 1);
    assert_true(cluster.to_team);
    assert_string_equal(rig_chat(bob, "#" RIG_TEAM), "new bed 4");
    assert_string_equal(rig_chat(cat, "#" RIG_TEAM), "new bed 4");
    assert_string_equal(rig_chat(tablet, "#" RIG_TEAM), "sent bed 4");
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "delivered bed 4");
    const json_t *dans = json_array_get(json_object_get(rig_last(ann), "people"), 2);
    assert_string_equal(json_string_value(json_object_get(dans, "state")), "refused");
    act(bob, "acknowledge");
    assert_true(cluster.acknowledged);
}

TEST(a_stat_to_a_role_goes_to_the_role_again)
{
    stat_send("%cardio", 3600);
    rig_receipt(rig, "ann", cluster.id, "delivered", "bob", "");
    agent_settle();
    restore_and_connect(MINUTE_MS);
    assert_int_equal(cluster.stats, 1);
    assert_string_equal(cluster.to, "%cardio");
    notify(ann, "acknowledged", "bob");
    assert_string_equal(acknowledged(ann, "person"), "bob");
}

TEST(a_stat_that_has_ended_is_left_alone)
{
    static const char *const ends[] = {"acknowledged", "closed"};
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        stat_send("bob", 3600);
        notify(ann, ends[i], "bob");
    }
    stat_send("bob", 3600);
    act(ann, "recall");
    restore_and_connect(MINUTE_MS);
    assert_int_equal(cluster.stats, 0);
    assert_null(rig_listed(ann, "overdue"));
}

TEST(a_closed_stat_is_not_sent_to_a_role_again)
{
    stat_send("%cardio", 3600);
    act(ann, "close");
    restore_and_connect(MINUTE_MS);
    assert_int_equal(cluster.publishes, 0);
    assert_non_null(json_object_get(rig_last(ann), "closed"));
}

TEST(a_closed_stat_is_not_sent_again)
{
    rig_down(bob);
    stat_send("bob", 3600);
    notify(ann, "closed", "bob");
    stat_send("bob", 3600);
    rig_down(ann);
    act(ann, "close");
    restore_and_connect(MINUTE_MS);
    assert_int_equal(cluster.stats, 0);
    assert_null(rig_listed(bob, "unacknowledged"));
}

TEST(an_acknowledgement_that_the_restore_lost_is_given_to_the_raised_stat)
{
    stat_send("bob", 3600);
    rig_down(ann);
    act(bob, "acknowledge");
    restore(MINUTE_MS);
    connect(bob);
    connect(ann);
    assert_int_equal(cluster.stats, 1);
    assert_true(cluster.acknowledged);
    assert_null(rig_listed(bob, "unacknowledged"));
}

TEST(a_recipient_is_warned_until_the_sender_has_raised_it)
{
    stat_send("bob", 3600);
    restore(MINUTE_MS);
    connect(bob);
    act(bob, "acknowledge");
    assert_string_equal(acknowledged(bob, "unsent"), "refused");
    connect(ann);
    assert_true(cluster.acknowledged);
}

TEST(an_acknowledgement_during_the_outage_ends_the_raised_stat)
{
    stat_send("bob", 3600);
    restore(MINUTE_MS);
    act(bob, "acknowledge");
    connect(ann);
    connect(bob);
    assert_int_equal(cluster.stats, 1);
    assert_true(cluster.acknowledged);
    assert_string_equal(acknowledged(bob, "unsent"), "");
}

TEST(a_stat_that_is_hours_old_warns_its_sender)
{
    stat_send("bob", 7 * 24 * 3600);
    restore_and_connect(50 * HOUR_MS);
    assert_int_equal(cluster.stats, 0);
    rig_kill(ann);
    agent_settle();
    assert_true(is_warned(ann));
}

TEST(a_stat_that_has_expired_on_its_phone_warns_even_a_sender_who_dismissed_it)
{
    stat_send("bob", 60);
    notify(ann, "overdue", "bob");
    act(ann, "dismiss");
    restore_and_connect(5 * MINUTE_MS);
    assert_true(is_warned(ann));
    act(ann, "dismiss");
    assert_null(rig_listed(ann, "overdue"));
}

TEST(a_raise_that_waits_or_is_refused_is_shown)
{
    stat_send("bob", 3600);
    restore(MINUTE_MS);
    rig->ask_error = WP_E_UNAVAILABLE;
    connect(ann);
    assert_int_equal(wp_outbox_stat_count(ann->core), 1);
    rig->ask_error = WP_OK;
    bob->gone = true; /* He was added after the backup. */
    rig_kill(ann);
    agent_settle();
    assert_int_equal(wp_outbox_stat_count(ann->core), 0);
    assert_true(is_warned(ann));
}

TEST(the_senders_other_device_warns_until_the_writer_has_raised_it)
{
    struct rig_device *tablet = rig_add(rig, "ann", "tablet");
    stat_send("bob", 3600);
    restore(MINUTE_MS);
    connect(tablet);
    assert_true(is_warned(tablet));
    assert_int_equal(cluster.stats, 0);
    connect(ann);
    assert_null(rig_listed(tablet, "overdue"));
    assert_string_equal(rig_chat(tablet, "@bob"), "delivered bed 4");
    notify(tablet, "acknowledged", "bob");
    assert_string_equal(acknowledged(tablet, "person"), "bob");
}

TEST(a_restore_by_a_clock_in_the_future_does_not_make_later_stats_lapse)
{
    struct rig_device *tablet = rig_add(rig, "ann", "tablet");
    restore_and_connect(24 * HOUR_MS);
    rig->now_ms -= 23 * HOUR_MS;
    stat_send("bob", 3600);
    assert_string_equal(rig_chat(tablet, "@bob"), "delivered bed 4");
    assert_null(rig_listed(tablet, "overdue"));
}

#define RESTORED "new Automatic notice: the service was restored, and lost recent changes. "

/* The cluster's notice of `kind` about a shift of 8 hours. */
static void role_announce(const char *kind, uint64_t time_ms)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE,
        .message = {.has_id = true,
            .lane = WP__LANE__URGENT,
            .sender = wp_text_slice("wardpost"),
            .sender_device = wp_text_slice("cluster"),
            .accepted_ms = time_ms,
            .body = wp_text_slice(kind),
            .service = {.kind = wp_text_slice(kind),
                .role = wp_text_slice("cardio"),
                .until_ms = time_ms + 8 * HOUR_MS}}};
    wp_id_make(bob->core, event.message.id);
    rig_deliver(bob, &event);
    agent_settle();
}

TEST(a_role_that_a_restore_took_away_is_ended_once)
{
    role_announce("role", rig->now_ms);
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "delete", "chat", "@wardpost"), NULL);
    directory.holder = "cat";
    directory.partial = true; /* The role's shard is late. */
    restore_and_connect(MINUTE_MS);
    assert_string_equal(rig_chat(bob, "@wardpost"), "");
    directory.partial = false;
    rig_kill(bob);
    agent_settle();
    restore_and_connect(MINUTE_MS);
    assert_string_equal(
        rig_chat(bob, "@wardpost"), RESTORED "You no longer hold the role %cardio. It passed to cat.");
    assert_string_equal(
        json_string_value(json_object_get(json_object_get(rig_last(bob), "service"), "kind")), "role-ended");
}

TEST(a_role_that_is_as_believed_or_over_brings_no_notice)
{
    role_announce("role", rig->now_ms);
    directory.holder = "bob";
    restore_and_connect(MINUTE_MS);
    directory.holder = "cat";
    restore_and_connect(8 * HOUR_MS);
    role_announce("role", rig->now_ms);
    role_announce("role-ended", rig->now_ms);
    restore_and_connect(MINUTE_MS);
    assert_string_equal(rig_chat(bob, "@wardpost"), "new role|new role|new role-ended");
}

TEST(a_notice_that_survived_its_role_is_corrected)
{
    uint64_t given_ms = rig->now_ms;
    restore_and_connect(MINUTE_MS);
    role_announce("role", given_ms);
    assert_string_equal(rig_chat(bob, "@wardpost"),
        "new role|" RESTORED "You no longer hold the role %cardio. Nobody took it over.");
}

TEST(an_old_answer_does_not_contradict_a_newer_notice)
{
    role_announce("role", rig->now_ms);
    directory.partial = true;
    restore_and_connect(MINUTE_MS);
    role_announce("role", rig->now_ms);
    directory.partial = false;
    rig->now_ms += MINUTE_MS;
    agent_settle();
    assert_string_equal(rig_chat(bob, "@wardpost"), "new role|new role");
}

TEST(a_change_of_duty_is_told_in_both_directions)
{
    directory.bob.off_duty = true;
    directory.bob.cover = wp_lend_text("cat");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "profile", "user", "bob"), NULL);
    agent_settle();
    restore_and_connect(MINUTE_MS);
    assert_string_equal(rig_chat(bob, "@wardpost"), "");
    directory.bob.off_duty = false;
    restore_and_connect(MINUTE_MS);
    directory.bob.off_duty = true;
    restore_and_connect(MINUTE_MS);
    assert_string_equal(rig_chat(bob, "@wardpost"),
        RESTORED "You are now on duty.|" RESTORED "You are now off duty, covered by cat.");
    assert_string_equal(rig_chat(rig_add(rig, "bob", "tablet"), "@wardpost"), "");
}
