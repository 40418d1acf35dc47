/* Messages to roles, and held key parts, in the device core. The cluster of the rig accepts a message and
 * keeps its held parts; each test releases them by hand.
 *
 * Ann writes. Bob holds the role "cardio", whose one step is Cat. Cat also covers for Bob. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "client/core/held_parts.h"
#include "client/core/outbox.h"
#include "client/core/prekeys.h"
#include "client/core/stat.h"
#include "client/mqtt/connection_internal.h"
#include "proto/crypto/held.h"
#include "tests/unit/client/agent_rig.h"

static struct rig *rig;
static struct rig_device *ann, *bob, *cat;

static struct {
    const char *holder;
    const char *last_resort;
    const char *fallback;
    const char *silent; /* Questions about this address or user get no answer. */
    int error;          /* Of every plan. */
    unsigned plans;     /* How many were asked for. */
    bool opened;        /* Of the last acknowledgement. */
    unsigned accepted;  /* Messages that are not quiet. The last one follows. */
    Wp__Sealed *sealed;
    uint8_t id[WP_UUID_SIZE];
    char to[WP_ADDRESS_SIZE];
    bool to_team;
    Wp__Lane lane;
    const char *notice; /* The kind of notice below STAT. */
    bool unreached;     /* Of the notice about a STAT. */
    const char *missed; /* Of any notice. */
    int close_error;
    char closed[200]; /* The addresses of the RPCs `close`. */
    unsigned accepted_at_close;
} cluster;

static void *unpacked(const ProtobufCMessageDescriptor *type, struct wp_slice packed)
{
    ProtobufCMessage *message;
    assert_int_equal(wp_schema_decode(type, packed, &rig->arena, &message), WP_OK);
    return message;
}

static int plan_answer(const Wp__PlanAsk *ask, struct wp_buffer *out)
{
    Wp__Plan plan = WP__PLAN__INIT;
    char *people[] = {ask->step ? ask->address : wp_lend_text(cluster.holder)};
    char *next[] = {wp_lend_text("cat")};
    cluster.plans++;
    plan.people = people;
    plan.n_people = ask->step || ask->address[0] == '%';
    plan.next = next;
    plan.n_next = !ask->step;
    plan.last_resort = wp_lend_text(cluster.last_resort && !ask->step ? cluster.last_resort : "");
    if (cluster.fallback && !ask->step) {
        plan.fallback = wp_lend_text(cluster.fallback);
    }
    assert_int_equal(wp_pack(&plan.base, out), WP_OK);
    return cluster.silent && strcmp(cluster.silent, ask->address) == 0 ? RIG_SILENT : cluster.error;
}

static int role_answer(const Wp__RoleAsk *ask, struct wp_buffer *out)
{
    Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT;
    Wp__RoleState state = WP__ROLE_STATE__INIT;
    char *eligible[] = {wp_lend_text("bob"), wp_lend_text("cat")};
    entry.id = ask->role;
    entry.name = wp_lend_text("Cardiology on call");
    entry.holder = ask->holder[0] ? ask->holder : wp_lend_text(cluster.holder);
    entry.holder_until_ms = ask->until_ms;
    state.role = &entry;
    state.eligible = eligible;
    state.n_eligible = 2;
    assert_int_equal(wp_pack(&state.base, out), WP_OK);
    return strcmp(ask->holder, "ann") == 0 ? WP_E_DENIED : WP_OK;
}

static int answer(struct rig *unused, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    (void)unused;
    if (strcmp(method, "plan") == 0) {
        return plan_answer(unpacked(&wp__plan_ask__descriptor, question), out);
    }
    if (strcmp(method, "role") == 0) {
        return role_answer(unpacked(&wp__role_ask__descriptor, question), out);
    }
    if (strcmp(method, "close") == 0) {
        const Wp__RecallAsk *ask = unpacked(&wp__recall_ask__descriptor, question);
        size_t used = strlen(cluster.closed);
        (void)snprintf(cluster.closed + used, sizeof cluster.closed - used, "%s ", ask->address);
        cluster.accepted_at_close = cluster.accepted;
        return cluster.close_error;
    }
    if (strcmp(method, "acknowledge") == 0) {
        cluster.opened = ((Wp__AcknowledgeAsk *)unpacked(&wp__acknowledge_ask__descriptor, question))->opened;
    }
    if (strcmp(method, "devices") == 0 && cluster.silent) {
        const Wp__DevicesAsk *ask = unpacked(&wp__devices_ask__descriptor, question);
        return strcmp(ask->user, cluster.silent) == 0 ? RIG_SILENT : RIG_PASS;
    }
    return RIG_PASS;
}

static void accept(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed)
{
    if (from != ann || sealed->quiet) {
        return;
    }
    wp__sealed__free_unpacked(cluster.sealed, NULL);
    cluster.sealed = wp__sealed__unpack(NULL, publish->body.size, publish->body.data);
    cluster.accepted++;
    cluster.lane = publish->lane;
    cluster.to_team = publish->to_team;
    memcpy(cluster.id, publish->id, WP_UUID_SIZE);
    (void)snprintf(cluster.to, sizeof cluster.to, "%s", publish->recipient);
}

static int setup(void **state)
{
    (void)state;
    memset(&cluster, 0, sizeof cluster);
    cluster.missed = "";
    cluster.holder = "bob";
    cluster.notice = "message";
    rig = rig_create();
    rig->answer = answer;
    rig->accept = accept;
    rig->outsider = "cat";
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    cat = rig_add(rig, "cat", "phone");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    wp__sealed__free_unpacked(cluster.sealed, NULL);
    rig_destroy(rig);
    return 0;
}

/* Follows members that are separated by dots; a digit is an index. */
static const json_t *at(const json_t *value, const char *path)
{
    for (size_t size; *path; path += size + (path[size] == '.')) {
        size = strcspn(path, ".");
        value = json_is_array(value) ? json_array_get(value, (size_t)(path[0] - '0'))
                                     : json_object_getn(value, path, size);
    }
    return value;
}

static const char *text_at(const json_t *value, const char *path)
{
    const char *text = json_string_value(at(value, path));
    return text ? text : "";
}

static const json_t *last(struct rig_device *device)
{
    return at(rig_ask(device, json_pack("{s:s}", "do", "chats"), NULL), "chats.0.last");
}

static void pass(uint64_t span_ms)
{
    rig->now_ms += span_ms;
    rig_run(rig);
}

static void write_to(struct rig_device *device, const char *to, const char *lane, const char *text)
{
    bool team = to[0] == '#';
    rig->now_ms++;
    rig_ask(device,
        json_pack("{s:s, s:s, s:s, s:s}", "do", "send", team ? "team" : "to", to + team, "lane", lane, "text",
            text),
        NULL);
    rig_run(rig);
}

static void act(struct rig_device *device, const char *verb)
{
    rig_ask(device, json_pack("{s:s, s:I}", "do", verb, "key", json_integer_value(at(last(device), "key"))),
        NULL);
    rig_run(rig);
}

/* A request that waits for the cluster. The caller frees the reply. */
static json_t *call(struct rig_device *device, json_t *in, int expected)
{
    struct wp_request request = {.in = in, .out = json_object()};
    int error = WP_E_BUSY;
    for (int i = 0; i < 10 && error == WP_E_BUSY; i++) {
        error = wp_request_do(device->core, &request);
        rig_run(rig);
    }
    assert_int_equal(error, expected);
    json_decref(in);
    return request.out;
}

/* The devices that the last message has held parts for. */
static const char *held(void)
{
    static char text[200];
    text[0] = '\0';
    for (size_t i = 0, used = 0; i < cluster.sealed->n_held; i++) {
        used += (size_t)snprintf(
            text + used, sizeof text - used, "%s%s", i ? " " : "", cluster.sealed->held[i]->device);
    }
    return text;
}

/* Delivers a PUBLISH of the gateway. `pairs` has names and values of user properties, then NULL. */
static void publish(struct rig_device *device, const char *topic, const char *const *pairs,
    struct wp_slice payload, const char *content_type)
{
    struct wp_mqtt_user_property user[12];
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH, .properties.user = user};
    struct wp_connection_event event = {0};
    packet.publish.qos = 1;
    packet.publish.topic = wp_text_slice(topic);
    packet.publish.payload = payload;
    packet.properties.content_type = wp_text_slice(content_type);
    for (; *pairs; pairs += 2) {
        user[packet.properties.user_count++] =
            (struct wp_mqtt_user_property){wp_text_slice(pairs[0]), wp_text_slice(pairs[1])};
    }
    assert_true(wp_incoming_publish(&packet, &event));
    rig_deliver(device, &event);
}

/* Tells Ann something about her last message. */
static void tell(const char *topic, const char *name, const char *value)
{
    char id[WP_UUID_TEXT_SIZE];
    wp_uuid_format(cluster.id, id);
    publish(ann, topic, (const char *[]){"wp-id", id, "wp-by", "cover", name, value, NULL}, wp_text_slice(""),
        "");
}

/* The notice about Ann's last message, with that message and the held part number `part` unless that is -1.
 */
static void release(struct rig_device *device, int part, const char *reason)
{
    struct wp_address to = wp_address_parse(cluster.to);
    struct wp_buffer chain = WP_BUFFER_INIT, original = WP_BUFFER_INIT, payload = WP_BUFFER_INIT;
    Wp__Header header = WP__HEADER__INIT;
    header.version = 1;
    header.message_id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    header.sender = ann->identity.user;
    header.sender_device = ann->identity.device;
    header.recipient = wp_lend_text(to.name);
    header.to_role = to.kind == WP_ADDRESS_ROLE;
    header.to_team = cluster.to_team;
    header.sealing = WP__SEALING__DEVICE;
    Wp__Envelope inner = WP__ENVELOPE__INIT, outer = WP__ENVELOPE__INIT;
    if (part >= 0) {
        assert_int_equal(wp_pack(&cluster.sealed->sender->base, &chain), WP_OK);
        inner.header = &header;
        inner.body = cluster.sealed->body;
        inner.sender_chain = wp_lend_bytes(chain.data, chain.size);
        assert_int_equal(wp_pack(&inner.base, &original), WP_OK);
        outer.released = wp_lend_bytes(original.data, original.size);
        outer.body = wp_lend_bytes("notice", 6);
        outer.key_parts = &cluster.sealed->held[part];
        outer.n_key_parts = 1;
        assert_int_equal(wp_pack(&outer.base, &payload), WP_OK);
    }
    uint8_t own[WP_UUID_SIZE];
    char own_id[WP_UUID_TEXT_SIZE], id[WP_UUID_TEXT_SIZE];
    wp_id_make(ann->core, own);
    wp_uuid_format(own, own_id);
    wp_uuid_format(cluster.id, id);
    bool stat = cluster.lane == WP__LANE__STAT;
    const char *pairs[] = {"wp-id", own_id, "wp-from", "cluster", "wp-notice",
        stat ? "cover" : cluster.notice, "wp-notice-id", id, "wp-notice-sender", "ann", "wp-notice-to",
        to.name, "wp-notice-reason", reason, "wp-notice-missed", cluster.missed, "wp-notice-unreached",
        cluster.unreached ? "1" : "", header.to_role ? "wp-notice-role" : NULL, to.name, NULL};
    for (int repeat = 0; repeat < 2; repeat++) { /* Any delivery may come twice. */
        publish(device, stat ? "wp/v1/inbox/stat/wardpost" : "wp/v1/inbox/routine/wardpost", pairs,
            part < 0 ? wp_text_slice("notice") : wp_slice(payload.data, payload.size),
            part < 0 ? "" : WP_RELEASED_CONTENT_TYPE);
    }
    wp_buffer_free(&chain);
    wp_buffer_free(&original);
    wp_buffer_free(&payload);
}

static void test_the_holder_sees_the_role_and_the_sender_sees_the_holder(void **state)
{
    (void)state;
    write_to(ann, "%cardio", "routine", "see bed 4");
    assert_string_equal(cluster.to, "%cardio");
    assert_int_equal(cluster.sealed->n_parts, 0);
    assert_string_equal(held(), "bob/phone cat/phone");
    tell("wp/v1/notices/routed/bob", NULL, NULL);
    assert_string_equal(text_at(last(ann), "people.0.person"), "bob");
    assert_string_equal(text_at(last(ann), "planned.1.person"), "cat");
    assert_string_equal(rig_chat(ann, "%cardio"), "sent see bed 4");

    release(bob, 0, "role");
    assert_string_equal(rig_chat(bob, "@ann"), "new see bed 4");
    assert_string_equal(rig_chat(bob, "@wardpost"), "");
    assert_string_equal(text_at(last(bob), "addressed.chat"), "%cardio");
    assert_string_equal(text_at(last(bob), "sealing"), "device");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    rig_run(rig);
    tell("wp/v1/notices/routed/dan", NULL, NULL); /* The next holder need not read it too. */
    assert_string_equal(rig_chat(ann, "%cardio"), "read see bed 4");
}

static void test_a_reply_shows_role_and_person(void **state)
{
    (void)state;
    write_to(ann, "%cardio", "stat", "arrest");
    release(bob, 0, "role");
    release(cat, 1, "overdue");
    write_to(bob, "ann", "routine", "coming");
    assert_string_equal(text_at(last(bob), "as_role.chat"), "%cardio");
    assert_string_equal(text_at(last(ann), "chat"), "%cardio");
    assert_string_equal(text_at(last(ann), "from"), "bob");
    assert_string_equal(text_at(last(ann), "as_role.chat"), "%cardio");

    write_to(cat, "ann", "routine", "me too"); /* An answer to this must not go to the holder. */
    assert_string_equal(text_at(last(ann), "chat"), "@cat");
    assert_string_equal(text_at(last(ann), "as_role.chat"), "%cardio");
    assert_true(json_is_true(at(last(ann), "as_cover")));

    pass(13ULL * 3600 * 1000);
    write_to(bob, "ann", "routine", "lunch?");
    assert_string_equal(rig_chat(ann, "@bob"), "new lunch?");
    assert_null(at(last(ann), "as_role"));
}

static void test_nobody_else_can_speak_as_the_role(void **state)
{
    (void)state;
    struct rig_device *dan = rig_add(rig, "dan", "phone");
    write_to(ann, "%cardio", "routine", "see bed 4");
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__RoleReply reply = WP__ROLE_REPLY__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    reply.role = wp_lend_text("%cardio");
    reply.id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    letter.reply = &reply;
    letter.text = wp_lend_bytes("stop it", 7);
    outgoing.to = wp_lend_text("ann");
    assert_int_equal(wp_outbox_add(dan->core, &outgoing, &letter), WP_OK);
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@dan"), "new stop it");
    assert_null(at(last(ann), "as_role"));
}

/* Sends Ann a letter of this kind about her last message. */
static void claim(struct rig_device *device, Wp__Letter__Kind kind)
{
    ProtobufCBinaryData id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    outgoing.to = wp_lend_text("ann");
    letter.kind = kind;
    letter.read = &id;
    letter.n_read = 1;
    assert_int_equal(wp_outbox_add(device->core, &outgoing, &letter), WP_OK);
    rig_run(rig);
}

static void test_nobody_else_can_claim_to_have_read_it_and_then_ask_for_it(void **state)
{
    (void)state;
    write_to(ann, "#" RIG_TEAM, "urgent", "see bed 2");
    claim(cat, WP__LETTER__KIND__READ);
    claim(cat, WP__LETTER__KIND__CONFIRM);
    assert_string_equal(rig_chat(cat, "#" RIG_TEAM), "");

    struct rig_device *dan = rig_add(rig, "dan", "phone");
    write_to(ann, "%cardio", "routine", "see bed 4");
    claim(dan, WP__LETTER__KIND__READ);
    claim(dan, WP__LETTER__KIND__CONFIRM);
    assert_string_equal(rig_chat(dan, "@ann"), "");
    assert_string_equal(rig_chat(ann, "%cardio"), "sent see bed 4");
    claim(bob, WP__LETTER__KIND__READ); /* Before the notice that he is the holder. */
    assert_string_equal(rig_chat(ann, "%cardio"), "read see bed 4");
}

static void test_a_cover_reads_and_acknowledges_while_the_sender_is_away(void **state)
{
    static const char *const addresses[] = {"bob", "#" RIG_TEAM};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        write_to(ann, addresses[i], "stat", "earlier");
        write_to(ann, addresses[i], "stat", "arrest");
        assert_string_equal(held(), "cat/phone");
        assert_string_equal(text_at(last(bob), "text"), "arrest");
        rig_down(ann);
        release(cat, 0, "overdue");
        assert_string_equal(text_at(last(cat), "chat"), "@ann");
        assert_string_equal(text_at(last(cat), "text"), "arrest");
        assert_string_equal(text_at(last(cat), "addressed.chat"), i == 0 ? "@bob" : addresses[i]);
        assert_true(json_is_true(at(last(cat), "as_cover")) && json_is_true(at(last(cat), "declinable")));
        assert_false(rig_missed(cat));
        act(cat, "decline");
        assert_int_equal(rig->declined_count, i + 1);
        act(cat, "acknowledge");
        assert_string_equal(text_at(last(cat), "acknowledged.by"), "cover");
        assert_memory_equal(rig->acknowledged_id, cluster.id, WP_UUID_SIZE);
        assert_string_equal(rig->acknowledged_sender, "ann");
        assert_true(cluster.opened);
        rig_up(ann);
        rig_ask(cat, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
        rig_run(rig);
        assert_string_equal(text_at(last(ann), "state"), "delivered"); /* A cover is no recipient. */
        assert_null(at(last(ann), "people.1"));
    }
    write_to(ann, "cat", "stat", "direct"); /* Parts that were never released have left no gap. */
    assert_string_equal(text_at(last(cat), "text"), "direct");
    assert_false(rig_missed(cat));
}

static size_t overdue_count(struct rig_device *device)
{
    return json_array_size(at(rig_ask(device, json_pack("{s:s}", "do", "chats"), NULL), "overdue"));
}

static void test_an_acknowledgement_of_a_notice_says_so(void **state)
{
    (void)state;
    write_to(ann, "%cardio", "stat", "arrest");
    release(cat, -1, "overdue");
    assert_string_equal(text_at(last(cat), "cover.to.chat"), "%cardio");
    cluster.opened = true;
    act(cat, "acknowledge");
    assert_false(cluster.opened);
    assert_true(json_is_true(at(last(cat), "acknowledged.notice_only")));
    assert_null(at(last(cat), "acknowledgeable"));
    tell("wp/v1/notices/acknowledged/cat", "wp-unread", "1");
    assert_true(json_is_true(at(last(ann), "acknowledged.notice_only")));

    /* The STAT is still open. A reader takes the place of the first, in either order. */
    tell("wp/v1/notices/overdue/bob", NULL, NULL);
    assert_non_null(at(last(ann), "overdue"));
    assert_int_equal(overdue_count(ann), 1);
    tell("wp/v1/notices/acknowledged/dee", NULL, NULL);
    tell("wp/v1/notices/acknowledged/eva", "wp-unread", "1");
    assert_string_equal(text_at(last(ann), "acknowledged.person"), "dee");
    assert_null(at(last(ann), "acknowledged.notice_only"));
    assert_null(at(last(ann), "overdue"));
    assert_int_equal(overdue_count(ann), 0);
}

static void test_a_stat_is_closed_after_only_its_notice_was_acknowledged(void **state)
{
    (void)state;
    write_to(ann, "%cardio", "stat", "arrest");
    tell("wp/v1/notices/overdue/bob", NULL, NULL);
    tell("wp/v1/notices/acknowledged/cat", "wp-unread", "1");
    assert_int_equal(overdue_count(ann), 1);
    tell("wp/v1/notices/closed/bob", NULL, NULL);
    assert_non_null(at(last(ann), "closed"));
    assert_null(at(last(ann), "acknowledged"));
    assert_int_equal(overdue_count(ann), 0);
}

static void test_the_text_follows_an_acknowledged_notice_and_asks_again(void **state)
{
    (void)state;
    bob->locked = true;
    write_to(ann, "%cardio", "stat", "arrest");
    release(bob, -1, "role");
    act(bob, "acknowledge");
    assert_false(cluster.opened);
    char id[WP_UUID_TEXT_SIZE];
    wp_uuid_format(cluster.id, id);
    publish(ann, "wp/v1/notices/acknowledged/bob",
        (const char *[]){"wp-id", id, "wp-by", "recipient", "wp-unread", "1", NULL}, wp_text_slice(""), "");
    pass(1);
    tell("wp/v1/notices/resend/bob", NULL, NULL);
    const json_t *waiting = at(rig_ask(bob, json_pack("{s:s}", "do", "chats"), NULL), "unacknowledged.0");
    assert_string_equal(text_at(waiting, "text"), "arrest");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "acknowledge", "id", id), NULL);
    rig_run(rig);
    assert_true(cluster.opened);
}

static void test_a_closing_survives_a_restart_and_waits_for_its_message(void **state)
{
    (void)state;
    write_to(ann, "bob", "stat", "arrest");
    assert_true(json_is_true(at(last(ann), "closable")));
    rig_down(ann);
    act(ann, "close");
    rig_kill(ann);
    rig_down(ann);
    assert_string_equal(text_at(last(ann), "closing.unsent"), "queued");
    assert_null(at(last(ann), "closable"));
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(cluster.closed, "bob ");
    assert_string_equal(text_at(last(ann), "closed.by"), "sender");
    assert_string_equal(text_at(last(ann), "text"), "arrest");

    rig_down(ann);
    write_to(ann, "%cardio", "stat", "not sent yet");
    act(ann, "close");
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(cluster.closed, "bob %cardio ");
    assert_int_equal(cluster.accepted_at_close, 2);

    rig->epoch = rig->now_ms / 1000; /* A restore may have reopened both. */
    cluster.closed[0] = '\0';
    rig_down(ann);
    rig_up(ann);
    rig_run(rig);
    assert_non_null(strstr(cluster.closed, "bob"));
}

static void test_a_closing_names_every_resend(void **state)
{
    (void)state;
    write_to(ann, "#" RIG_TEAM, "stat", "arrest");
    tell("wp/v1/notices/resend/bob", NULL, NULL);
    act(ann, "close");
    assert_string_equal(cluster.closed, "#" RIG_TEAM " bob ");
}

static void test_only_an_own_stat_can_be_closed_and_an_old_cluster_says_so(void **state)
{
    (void)state;
    int error;
    write_to(ann, "bob", "urgent", "see bed 4");
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "close", "id", text_at(last(ann), "id")), &error);
    assert_int_equal(error, WP_E_INVALID);
    write_to(ann, "bob", "stat", "arrest");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "close", "id", text_at(last(bob), "id")), &error);
    assert_int_equal(error, WP_E_NOT_FOUND);
    tell("wp/v1/notices/overdue/bob", NULL, NULL);
    static const int errors[] = {WP_E_NOT_FOUND, WP_E_FEATURE_LEVEL};
    for (size_t i = 0; i < 2; i++) {
        cluster.close_error = errors[i];
        act(ann, "close");
        assert_string_equal(text_at(last(ann), "closing.unsent"), "unavailable");
        assert_null(at(last(ann), "closed"));
        assert_int_equal(overdue_count(ann), 1);
    }
}

static void test_a_stat_to_a_leaver_leaves_with_its_held_parts(void **state)
{
    (void)state;
    struct rig_device *laptop = rig_add(rig, "ann", "laptop");
    rig_remove(bob);
    write_to(ann, "bob", "stat", "arrest");
    assert_string_equal(text_at(last(ann), "error"), "unknown-recipient");
    assert_string_equal(text_at(last(ann), "planned.0.person"), "cat");
    assert_string_equal(text_at(last(laptop), "state"), "refused");
    assert_null(at(last(ann), "closable"));
    assert_int_equal(wp_uuid_parse(wp_text_slice(text_at(last(ann), "id")), cluster.id), WP_OK);
    tell("wp/v1/notices/covered/cat", NULL, NULL);
    assert_string_equal(text_at(last(ann), "state"), "refused");
    assert_string_equal(text_at(last(ann), "overdue.told.0.chat"), "@cat");
    assert_true(json_is_true(at(last(ann), "closable")));
}

static void test_a_delayed_message_is_listed_until_it_is_delivered(void **state)
{
    (void)state;
    rig_down(bob);
    write_to(ann, "bob", "urgent", "see bed 4");
    tell("wp/v1/notices/delayed/bob", NULL, NULL);
    assert_non_null(at(rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL), "delayed.0.delayed"));
    rig_up(bob);
    rig_run(rig);
    assert_null(at(last(ann), "delayed"));
    assert_null(at(rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL), "delayed"));
}

static void test_a_page_that_reached_nobody_says_whom_it_was_for(void **state)
{
    (void)state;
    cluster.notice = "unreached";
    write_to(ann, "%cardio", "routine", "K 6.9");
    release(cat, 1, "overdue");
    assert_string_equal(text_at(last(cat), "text"), "K 6.9");
    assert_string_equal(text_at(last(cat), "addressed.chat"), "%cardio");
    assert_true(json_is_true(at(last(cat), "unreached")));
    release(bob, -1, "overdue");
    assert_string_equal(text_at(last(bob), "service.kind"), "unreached");
    assert_string_equal(text_at(last(bob), "service.sender.chat"), "@ann");
    assert_string_equal(text_at(last(bob), "service.to.chat"), "%cardio");
    cluster.notice = "flood";
    release(bob, -1, "overdue");
    assert_string_equal(text_at(last(bob), "service.kind"), "flood");
}

static void test_a_stat_that_reached_nobody_says_so_with_and_without_its_text(void **state)
{
    (void)state;
    write_to(ann, "bob", "stat", "first");
    release(cat, 0, "overdue");
    assert_null(at(last(cat), "unreached"));
    cluster.unreached = true;
    write_to(ann, "bob", "stat", "second");
    release(cat, 0, "overdue");
    assert_string_equal(text_at(last(cat), "text"), "second");
    assert_true(json_is_true(at(last(cat), "unreached")) && json_is_true(at(last(cat), "acknowledgeable")));
    write_to(ann, "bob", "stat", "third");
    release(cat, -1, "overdue");
    assert_non_null(at(last(cat), "cover"));
    assert_true(json_is_true(at(last(cat), "unreached")));
}

/* Delivers a notice of this kind to Cat, who then reads it. Returns how often it was announced as unread and
 * as having reached nobody. */
static unsigned unreached_announcements(const char *kind, int part)
{
    unsigned count = 0;
    cluster.notice = kind;
    json_array_clear(cat->events);
    release(cat, part, strcmp(kind, "unreached") == 0 ? "overdue" : "replaced");
    for (size_t i = 0; i < json_array_size(cat->events); i++) {
        const json_t *message = at(json_array_get(cat->events, i), "message");
        count += strcmp(text_at(message, "state"), "new") == 0 && json_is_true(at(message, "unreached"));
    }
    rig_ask(cat, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    return count;
}

static void test_a_correction_that_then_reaches_nobody_is_one_page_that_rings_for_that(void **state)
{
    (void)state;
    write_to(ann, "%cardio", "routine", "one");
    assert_int_equal(unreached_announcements("replacement", 1), 0);
    assert_int_equal(unreached_announcements("unreached", 1), 1);

    write_to(ann, "%cardio", "routine", "two");
    assert_int_equal(unreached_announcements("unreached", 1), 1);
    assert_int_equal(unreached_announcements("replacement", 1), 0);
    assert_true(json_is_true(at(last(cat), "unreached")));

    write_to(ann, "%cardio", "routine", "three");
    assert_int_equal(unreached_announcements("replacement", 1), 0);
    assert_int_equal(unreached_announcements("unreached", -1), 1); /* The cluster has dropped the text. */
    assert_string_equal(rig_chat(cat, "@ann"), "read one|read two|read three");
    assert_string_equal(rig_chat(cat, "@wardpost"), "");

    rig_ask(cat, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), NULL);
    release(cat, 1, "overdue");
    assert_string_equal(rig_chat(cat, "@wardpost"), "new notice");
}

static void test_a_correction_that_missed_its_owner_is_shown_as_for_that_person(void **state)
{
    (void)state;
    for (int has_text = 0; has_text < 2; has_text++) {
        write_to(ann, "%cardio", "routine", "K 3.6");
        cluster.missed = "";
        assert_true(!has_text || unreached_announcements("replacement", 1) == 0);
        cluster.missed = "pia";
        assert_int_equal(unreached_announcements("unreached", 1), 1);
        assert_string_equal(text_at(last(cat), "addressed.chat"), "@pia");
    }
    release(bob, -1, "overdue");
    assert_string_equal(text_at(last(bob), "service.to.chat"), "@pia");
}

static void test_a_part_opens_only_for_its_device_message_and_addressee(void **state)
{
    (void)state;
    write_to(ann, "%cardio", "stat", "arrest");
    release(cat, 0, "overdue"); /* Bob's part. */
    cluster.id[15] ^= 1;
    release(cat, 1, "overdue");
    cluster.id[15] ^= 1;
    strcpy(cluster.to, "cardio"); /* NOLINT(clang-analyzer-security.insecureAPI.strcpy) */
    release(cat, 1, "overdue");
    assert_string_equal(rig_chat(cat, "@ann"), "");
    assert_string_equal(rig_chat(cat, "@wardpost"), "new notice|new notice|new notice");
    assert_true(json_is_true(at(last(cat), "acknowledgeable")));
}

static void test_a_holder_who_cannot_open_it_gets_it_again(void **state)
{
    (void)state;
    write_to(ann, "%cardio", "routine", "see bed 4");
    tell("wp/v1/notices/routed/bob", NULL, NULL);
    release(bob, 1, "role");
    assert_string_equal(rig_chat(bob, "@wardpost"), "new notice");
    assert_string_equal(rig_chat(bob, "@ann"), "new see bed 4");
    assert_string_equal(text_at(last(bob), "addressed.chat"), "%cardio");
}

static void test_a_holder_without_a_part_gets_a_resend(void **state)
{
    (void)state;
    bob->locked = true;
    write_to(ann, "%cardio", "stat", "arrest");
    assert_string_equal(held(), "cat/phone");
    tell("wp/v1/receipts/refused/bob", "wp-error", "stale-devices");
    assert_string_equal(text_at(last(bob), "addressed.chat"), "%cardio");
    assert_string_equal(rig_chat(ann, "%cardio"), "delivered arrest");
}

static void test_a_part_outlasts_the_rotation_of_its_prekey(void **state)
{
    (void)state;
    write_to(ann, "bob", "stat", "arrest");
    struct wp_buffer before = cat->prekey;
    cat->prekey = (struct wp_buffer)WP_BUFFER_INIT;
    pass(WP_PREKEY_LIFE_MS + 1);
    assert_true(cat->prekey.size > 0 && memcmp(cat->prekey.data, before.data, 40) != 0);
    wp_buffer_free(&before);
    release(cat, 0, "overdue");
    assert_string_equal(rig_chat(cat, "@ann"), "new arrest");
}

static void test_a_second_turn_for_the_same_person_rings_again(void **state)
{
    (void)state;
    write_to(ann, "%cardio", "stat", "arrest");
    release(bob, 0, "role");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    release(bob, 0, "overdue");
    assert_string_equal(rig_chat(bob, "@wardpost"), "new notice");
    act(bob, "acknowledge");
    assert_true(cluster.opened);
}

static void test_a_stat_leaves_without_a_plan_or_key(void **state)
{
    (void)state;
    cluster.error = WP_E_UNAVAILABLE;
    write_to(ann, "bob", "stat", "refused plan");
    assert_int_equal(cluster.accepted, 1);

    cluster.error = WP_OK;
    cluster.silent = "cat";
    write_to(ann, "bob", "stat", "silent shard");
    assert_int_equal(ann->core->plan_due_ms, rig->now_ms + WP_HELD_WAIT_MS);
    pass(WP_HELD_WAIT_MS);
    assert_int_equal(cluster.accepted, 2);
    assert_string_equal(held(), "");
    assert_int_equal(ann->core->plan_due_ms, 0);

    write_to(ann, "bob", "stat", "no second wait");
    assert_int_equal(cluster.accepted, 3);
}

static void test_an_old_plan_serves_when_no_new_one_comes(void **state)
{
    (void)state;
    write_to(ann, "bob", "stat", "first");
    pass(2ULL * WP_PLAN_GRACE_MS);
    cluster.silent = "cat";
    write_to(ann, "bob", "stat", "second");
    assert_int_equal(cluster.accepted, 1);
    pass(WP_HELD_WAIT_MS);
    assert_int_equal(cluster.accepted, 2);
    assert_string_equal(held(), "cat/phone");
}

static void test_a_stat_does_not_wait_for_the_plan_that_was_shown_before_it_was_typed(void **state)
{
    (void)state;
    write_to(ann, "bob", "routine", "earlier");
    json_decref(call(ann, json_pack("{s:s, s:s}", "do", "plan", "chat", "@bob"), WP_OK));
    pass(WP_PLAN_GRACE_MS);
    cluster.silent = "cat";
    cluster.plans = 0;
    write_to(ann, "bob", "stat", "arrest");
    assert_int_equal(cluster.accepted, 2);
    assert_string_equal(held(), "cat/phone");
    assert_int_equal(cluster.plans, 2); /* For the next one. */
}

static void test_a_covers_missing_keys_are_asked_for_again_within_seconds(void **state)
{
    (void)state;
    cat->locked = true;
    write_to(ann, "bob", "stat", "first");
    assert_string_equal(held(), "");
    cat->locked = false;
    pass(WP_PLAN_FRESH_MS);
    write_to(ann, "bob", "stat", "second");
    assert_string_equal(held(), "cat/phone");
}

/* Each answer reaches Ann a round trip after her question, and her timers run in between. */
static void slowly_run(uint32_t round_trip_ms)
{
    for (unsigned round = 0; round < 8; round++) {
        wp_core_turn(ann->core);
        unsigned count = 0;
        for (const struct rig_event *event = ann->first; event; event = event->next) {
            count++;
        }
        rig->now_ms += round_trip_ms;
        wp_core_tick(ann->core, rig->now_ms);
        wp_core_turn(ann->core);
        while (count-- > 0) {
            rig_take(ann);
        }
    }
}

static void test_a_stat_waits_as_long_as_the_round_trip_needs_within_a_bound(void **state)
{
    (void)state;
    rig_run(rig);
    rig_down(ann);
    rig_up(ann);
    slowly_run(700);
    rig_ask(ann, json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "lane", "stat", "text", "slow"),
        NULL);
    slowly_run(700);
    assert_int_equal(cluster.accepted, 1);
    assert_string_equal(held(), "cat/phone");
    assert_int_equal(wp_plan_wait_ms(WP_HELD_WAIT_MS, 60000), 1500);
}

static void test_a_list_of_roles_that_an_older_cluster_cannot_continue_is_partial(void **state)
{
    (void)state;
    Wp__DirectoryEntry role = WP__DIRECTORY_ENTRY__INIT;
    Wp__DirectoryEntry *roles[] = {&role};
    Wp__Directory page = WP__DIRECTORY__INIT;
    role.id = wp_lend_text("cardio");
    page.roles = roles;
    page.n_roles = 1;
    page.more = true;
    rig->directory = &page;
    for (int level_4 = 0; level_4 < 2; level_4++) {
        rig_run(rig);
        ann->core->policy.is_level_4 = level_4;
        json_t *reply = call(ann, json_pack("{s:s, s:s}", "do", "roles", "after", ""), WP_OK);
        assert_int_equal(json_is_true(at(reply, "partial")), !level_4);
        assert_string_equal(text_at(reply, "next"), level_4 ? "cardio" : "");
        json_decref(reply);
    }
    rig->directory = NULL;
}

static void test_a_group_has_no_plan(void **state)
{
    (void)state;
    write_to(ann, "#group-bcdfghjkmnpqrs", "stat", "arrest");
    assert_int_equal(cluster.accepted, 1);
    assert_int_equal(cluster.plans, 0);
}

static void test_a_stat_is_encrypted_for_the_fallback(void **state)
{
    (void)state;
    rig_add(rig, "desk", "phone");
    cluster.fallback = "desk";
    json_t *plan = call(ann, json_pack("{s:s, s:s}", "do", "plan", "chat", "@bob"), WP_OK);
    assert_string_equal(text_at(plan, "people.1.person"), "desk");
    json_decref(plan);
    write_to(ann, "bob", "stat", "arrest");
    assert_string_equal(held(), "cat/phone desk/phone");
    assert_string_equal(text_at(last(ann), "planned.1.person"), "desk");
    write_to(ann, "%cardio", "stat", "arrest");
    assert_string_equal(held(), "bob/phone cat/phone desk/phone");
    write_to(ann, "%cardio", "routine", "later"); /* It never goes there. */
    assert_string_equal(held(), "bob/phone cat/phone");
}

static void test_only_stats_and_roles_cost_a_plan(void **state)
{
    (void)state;
    write_to(ann, "bob", "urgent", "soon");
    write_to(ann, "#" RIG_TEAM, "routine", "later");
    assert_int_equal(cluster.plans, 0);
    assert_string_equal(held(), "");
    rig->feature_level = 2;
    rig_kill(ann);
    rig_run(rig);
    write_to(ann, "bob", "stat", "old cluster");
    assert_int_equal(cluster.plans, 0);
    assert_int_equal(cluster.accepted, 3);
}

static void test_each_message_asks_who_holds_the_role(void **state)
{
    (void)state;
    rig_add(rig, "dan", "phone");
    write_to(ann, "%cardio", "routine", "one");
    cluster.holder = "dan";
    write_to(ann, "%cardio", "routine", "two");
    assert_string_equal(held(), "dan/phone cat/phone");
}

static void test_a_vacant_role_refuses_loudly(void **state)
{
    (void)state;
    char id[WP_UUID_TEXT_SIZE];
    write_to(ann, "%cardio", "routine", "anybody?");
    wp_uuid_format(cluster.id, id);
    publish(ann, "wp/v1/receipts/refused/cardio",
        (const char *[]){"wp-id", id, "wp-role", "cardio", "wp-error", "vacant", NULL}, wp_text_slice(""),
        "");
    assert_string_equal(text_at(last(ann), "state"), "refused");
    assert_string_equal(text_at(last(ann), "error"), "vacant");
    assert_int_equal(json_array_size(at(last(ann), "people")), 0);
}

static void test_the_other_device_shows_it_and_a_restore_sends_it_to_the_role_again(void **state)
{
    (void)state;
    struct rig_device *desk = rig_add(rig, "ann", "desk");
    write_to(ann, "%cardio", "stat", "arrest");
    assert_string_equal(rig_chat(desk, "%cardio"), "sent arrest");
    assert_string_equal(text_at(last(desk), "planned.0.person"), "bob");
    release(bob, 0, "role");

    rig->epoch = rig->now_ms / 1000;
    rig_kill(ann);
    pass(1000);
    assert_int_equal(cluster.accepted, 2);
    assert_string_equal(cluster.to, "%cardio");
    release(bob, 0, "role");
    assert_string_equal(rig_chat(bob, "@ann"), "new arrest");
    assert_string_equal(rig_chat(desk, "%cardio"), "sent arrest");
}

static void test_requests_read_take_and_hand_over(void **state)
{
    (void)state;
    json_t *role = call(bob, json_pack("{s:s, s:s}", "do", "role", "role", "%cardio"), WP_OK);
    assert_string_equal(text_at(role, "name"), "Cardiology on call");
    assert_true(json_is_true(at(role, "mine")));
    assert_string_equal(text_at(role, "candidates.0.person"), "cat");
    json_decref(role);
    role = call(
        cat, json_pack("{s:s, s:s, s:b, s:i}", "do", "role", "role", "cardio", "take", 1, "until", 9), WP_OK);
    assert_string_equal(text_at(role, "holder.person"), "cat");
    assert_int_equal(json_integer_value(at(role, "until")), 9);
    json_decref(role);
    json_decref(call(
        bob, json_pack("{s:s, s:s, s:s}", "do", "role", "role", "cardio", "holder", "ann"), WP_E_DENIED));
    json_decref(
        call(bob, json_pack("{s:s, s:s, s:i}", "do", "role", "role", "cardio", "holder", 1), WP_E_INVALID));
    json_decref(call(bob, json_pack("{s:s, s:s}", "do", "role", "role", "#icu"), WP_E_INVALID));

    cat->locked = true;
    json_t *plan = call(ann, json_pack("{s:s, s:s}", "do", "plan", "chat", "%cardio"), WP_OK);
    assert_true(json_is_true(at(plan, "people.0.text")) && json_is_false(at(plan, "people.1.text")));
    json_decref(plan);
}

static void test_steps_name_each_once_and_not_the_asker(void **state)
{
    (void)state;
    const struct {
        struct rig_device *asker;
        const char *last_resort, *last;
        size_t count;
    } cases[] = {{ann, "", "@cat", 1}, {ann, "#desk", "#desk", 2}, {ann, "cat", "@cat", 1},
        {ann, "%cardio", "@cat", 1}, {cat, "#desk", "#desk", 1}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        cluster.last_resort = cases[i].last_resort;
        json_t *reply = call(cases[i].asker, json_pack("{s:s, s:s}", "do", "steps", "role", "cardio"), WP_OK);
        assert_int_equal(json_array_size(at(reply, "steps")), cases[i].count);
        assert_string_equal(
            text_at(json_array_get(at(reply, "steps"), cases[i].count - 1), "chat"), cases[i].last);
        json_decref(reply);
    }
}

static bool is_reminded(struct rig_device *device)
{
    json_array_clear(device->events);
    pass(WP_REMIND_MS);
    wp_stat_tick(device->core);
    rig_run(rig);
    bool found = false;
    for (size_t i = 0; i < json_array_size(device->events); i++) {
        found = found || strcmp(text_at(json_array_get(device->events, i), "event"), "remind") == 0;
    }
    return found;
}

static void test_a_released_text_rings_until_the_cover_answers(void **state)
{
    static const char *const answers[] = {"decline", "acknowledge"};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        write_to(ann, "%cardio", "stat", "arrest");
        release(cat, 1, "overdue");
        assert_string_equal(text_at(last(cat), "text"), "arrest");
        rig_ask(cat, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
        assert_true(is_reminded(cat) && is_reminded(cat));
        act(cat, answers[i]);
        assert_false(is_reminded(cat));
    }
}

static void test_the_role_is_yours(void **state)
{
    (void)state;
    const char *pairs[] = {"wp-id", "019b0000-0000-7000-8000-000000000001", "wp-from", "cluster", "wp-notice",
        "role", "wp-notice-role", "cardio", "wp-notice-until", "77", NULL};
    publish(bob, "wp/v1/inbox/urgent/ann", pairs, wp_text_slice("forged"), "");
    assert_null(at(last(bob), "service"));
    json_array_clear(bob->events);
    publish(bob, "wp/v1/inbox/urgent/wardpost", pairs, wp_text_slice("It is yours."), "");
    assert_string_equal(text_at(bob->events, "1.event"), "role");
    assert_string_equal(text_at(bob->events, "1.role.chat"), "%cardio");
    assert_int_equal(json_integer_value(at(last(bob), "service.until")), 77);
}

/* Delivers a notice about the role to Bob. Returns whether it is unread and urgent. */
static bool role_notice_rings(const char *kind)
{
    uint8_t id[WP_UUID_SIZE];
    char text[WP_UUID_TEXT_SIZE];
    wp_id_make(ann->core, id);
    wp_uuid_format(id, text);
    const char *pairs[] = {
        "wp-id", text, "wp-from", "cluster", "wp-notice", kind, "wp-notice-role", "cardio", NULL};
    publish(bob, "wp/v1/inbox/urgent/wardpost", pairs, wp_text_slice("notice"), "");
    const json_t *notice = last(bob);
    assert_string_equal(text_at(notice, "id"), text);
    bool rings = strcmp(text_at(notice, "state"), "new") == 0;
    assert_string_equal(text_at(notice, "lane"), rings ? "urgent" : "routine");
    return rings;
}

static void role_give(const char *holder, int expected)
{
    json_decref(
        call(bob, json_pack("{s:s, s:s, s:s}", "do", "role", "role", "cardio", "holder", holder), expected));
}

static void test_only_the_notice_of_ones_own_change_of_holder_is_quiet(void **state)
{
    (void)state;
    role_give("cat", WP_OK);
    assert_false(role_notice_rings("role-ended"));
    assert_true(role_notice_rings("role"));
    assert_true(role_notice_rings("role-ended"));
    role_give("bob", WP_OK);
    assert_false(role_notice_rings("role"));
    role_give("bob", WP_OK);
    assert_true(role_notice_rings("role-ended")); /* Somebody else was quicker. */
    role_give("ann", WP_E_DENIED);
    assert_true(role_notice_rings("role-ended"));
    role_give("cat", WP_OK);
    pass(60000);
    assert_true(role_notice_rings("role-ended"));
}

/* Below feature level 4, the end of a shift travels in the routine lane. */
static void test_an_end_that_a_newer_notice_has_overtaken_is_not_shown(void **state)
{
    (void)state;
    const char *pairs[] = {"wp-id", "019b0000-0000-7000-8000-000000000001", "wp-accepted", "2000",
        "wp-notice", "role", "wp-from", "cluster", "wp-notice-role", "cardio", NULL};
    publish(bob, "wp/v1/inbox/urgent/wardpost", pairs, wp_text_slice("It is yours."), "");
    pairs[1] = "019b0000-0000-7000-8000-000000000002";
    pairs[3] = "1000";
    pairs[5] = "role-ended";
    publish(bob, "wp/v1/inbox/routine/wardpost", pairs, wp_text_slice("It has ended."), "");
    assert_string_equal(text_at(last(bob), "service.kind"), "role");
    pairs[1] = "019b0000-0000-7000-8000-000000000003";
    pairs[3] = "3000";
    publish(bob, "wp/v1/inbox/routine/wardpost", pairs, wp_text_slice("It has ended."), "");
    assert_string_equal(text_at(last(bob), "service.kind"), "role-ended");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_the_holder_sees_the_role_and_the_sender_sees_the_holder),
        TEST(test_a_reply_shows_role_and_person),
        TEST(test_nobody_else_can_speak_as_the_role),
        TEST(test_nobody_else_can_claim_to_have_read_it_and_then_ask_for_it),
        TEST(test_a_cover_reads_and_acknowledges_while_the_sender_is_away),
        TEST(test_an_acknowledgement_of_a_notice_says_so),
        TEST(test_a_stat_is_closed_after_only_its_notice_was_acknowledged),
        TEST(test_the_text_follows_an_acknowledged_notice_and_asks_again),
        TEST(test_a_closing_survives_a_restart_and_waits_for_its_message),
        TEST(test_a_closing_names_every_resend),
        TEST(test_only_an_own_stat_can_be_closed_and_an_old_cluster_says_so),
        TEST(test_a_stat_to_a_leaver_leaves_with_its_held_parts),
        TEST(test_a_delayed_message_is_listed_until_it_is_delivered),
        TEST(test_a_page_that_reached_nobody_says_whom_it_was_for),
        TEST(test_a_stat_that_reached_nobody_says_so_with_and_without_its_text),
        TEST(test_a_correction_that_then_reaches_nobody_is_one_page_that_rings_for_that),
        TEST(test_a_correction_that_missed_its_owner_is_shown_as_for_that_person),
        TEST(test_a_part_opens_only_for_its_device_message_and_addressee),
        TEST(test_a_holder_who_cannot_open_it_gets_it_again),
        TEST(test_a_holder_without_a_part_gets_a_resend),
        TEST(test_a_part_outlasts_the_rotation_of_its_prekey),
        TEST(test_a_second_turn_for_the_same_person_rings_again),
        TEST(test_a_stat_leaves_without_a_plan_or_key),
        TEST(test_an_old_plan_serves_when_no_new_one_comes),
        TEST(test_a_stat_does_not_wait_for_the_plan_that_was_shown_before_it_was_typed),
        TEST(test_a_group_has_no_plan),
        TEST(test_a_list_of_roles_that_an_older_cluster_cannot_continue_is_partial),
        TEST(test_a_covers_missing_keys_are_asked_for_again_within_seconds),
        TEST(test_a_stat_waits_as_long_as_the_round_trip_needs_within_a_bound),
        TEST(test_a_stat_is_encrypted_for_the_fallback),
        TEST(test_only_stats_and_roles_cost_a_plan),
        TEST(test_each_message_asks_who_holds_the_role),
        TEST(test_a_vacant_role_refuses_loudly),
        TEST(test_the_other_device_shows_it_and_a_restore_sends_it_to_the_role_again),
        TEST(test_requests_read_take_and_hand_over),
        TEST(test_steps_name_each_once_and_not_the_asker),
        TEST(test_a_released_text_rings_until_the_cover_answers),
        TEST(test_the_role_is_yours),
        TEST(test_only_the_notice_of_ones_own_change_of_holder_is_quiet),
        TEST(test_an_end_that_a_newer_notice_has_overtaken_is_not_shown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
