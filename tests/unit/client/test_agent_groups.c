/* Groups on devices, against a cluster that keeps one group and misbehaves on request.
 */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/outbox/outbox.h"
#include "client/core/people/groups.h"
#include "client/core/people/names.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

#define NAME "Bed 4, Zoë Müller"
#define STARTED "ann started the group with you and cem."
#define STARTED_FOR_CEM "ann started the group with you and bob."

static char users[][8] = {"ann", "bob", "cem", "dev"};
#define USERS (sizeof users / sizeof users[0])

static struct rig_device *ann, *bob, *cem, *dev;
static char chat[WP_ADDRESS_SIZE];

static struct {
    char id[WP_GROUP_ID_SIZE];
    uint64_t joined[USERS]; /* The epoch; 0: not a member. */
    Wp__GroupChange log[8];
    char *named[8][USERS];
    size_t log_count;
    uint64_t epoch;
    bool silent;      /* It sends no notices. */
    unsigned mute;    /* It makes this many changes without answering. */
    int refusal;      /* Of every change. */
    unsigned created; /* Distinct groups. */
    bool team;        /* It is a team from before feature level 3, to which anyone can send. */
} cluster;

static size_t place_of(const char *user)
{
    size_t place = 0;
    while (place < USERS && strcmp(users[place], user) != 0) {
        place++;
    }
    return place;
}

static bool is_member(const char *user)
{
    return cluster.joined[place_of(user)] > 0;
}

static void notify(const char *user, const char *error)
{
    for (unsigned i = 0; i < rig->count && !cluster.silent; i++) {
        struct wp_connection_event event = {.kind = WP_CONNECTION_RECEIPT};
        event.receipt = (struct wp_connection_receipt){.notice = true,
            .state = wp_text_slice("group"),
            .person = wp_text_slice(cluster.id),
            .error = wp_text_slice(error)};
        if (strcmp(rig->devices[i].identity.user, user) == 0) {
            rig_queue(&rig->devices[i], &event);
        }
    }
}

static void change_make(struct rig_device *device, const Wp__GroupAsk *ask)
{
    char id[WP_GROUP_ID_SIZE];
    bool creates = ask->kind == WP_CHANGE(CREATE), joins = creates || ask->kind == WP_CHANGE(ADD);
    if (creates) {
        wp_group_id_derive(ask->commitment.data, device->identity.user, 7, id);
        if (strcmp(id, cluster.id) == 0) {
            return;
        }
        memcpy(cluster.id, id, sizeof id);
        wp_address_format_chat(WP_ADDRESS_TEAM, id, chat);
        cluster.created++;
    }
    Wp__GroupChange *change = &cluster.log[cluster.log_count];
    wp__group_change__init(change);
    change->kind = ask->kind;
    change->epoch = ++cluster.epoch;
    change->time_ms = rig->now_ms;
    change->user = device->identity.user;
    change->device = device->identity.device;
    change->users = cluster.named[cluster.log_count++];
    for (size_t i = 0; i < USERS; i++) {
        bool own = (creates || ask->kind == WP_CHANGE(LEAVE)) && strcmp(users[i], change->user) == 0;
        bool named = own || wp_groups_lists(ask->users, ask->n_users, users[i]);
        if (named || cluster.joined[i]) {
            notify(users[i], "");
        }
        if (named) {
            change->users[change->n_users++] = users[i];
            cluster.joined[i] = joins ? cluster.epoch : 0;
        }
    }
}

static int team_pack(const char *user, struct wp_buffer *out)
{
    char *members[USERS], *owner = users[0];
    Wp__GroupChange *changes[8];
    Wp__GroupInfo info = WP__GROUP_INFO__INIT;
    Wp__Team team = WP__TEAM__INIT;
    team.epoch = cluster.epoch;
    team.members = members;
    team.group = cluster.team ? NULL : &info;
    info.placement = 7;
    info.owners = &owner;
    info.n_owners = 1;
    info.changes = changes;
    for (size_t i = 0; i < USERS; i++) {
        members[team.n_members] = users[i];
        team.n_members += cluster.joined[i] > 0;
    }
    for (size_t i = 0; i < cluster.log_count; i++) {
        changes[info.n_changes] = &cluster.log[i];
        info.n_changes += cluster.log[i].epoch >= cluster.joined[place_of(user)];
    }
    return is_member(user) || cluster.team ? wp_pack(&team.base, out) : WP_E_UNKNOWN_RECIPIENT;
}

static int directory_pack(const char *user, const Wp__DirectoryAsk *ask, struct wp_buffer *out)
{
    static uint8_t order[32];
    Wp__DirectoryEntry entries[USERS + 1], *found[USERS + 1];
    Wp__Directory answer = WP__DIRECTORY__INIT;
    for (size_t i = 0; i <= USERS; i++) {
        wp__directory_entry__init(&entries[i]);
        entries[i].id = i < USERS ? users[i] : cluster.id;
        entries[i].order = wp_lend_bytes(order, sizeof order);
        entries[i].epoch = cluster.epoch;
        found[i] = &entries[i];
    }
    answer.people = found;
    answer.n_people = ask->n_users > 0 ? USERS : 0;
    answer.teams = &found[USERS];
    answer.n_teams = ask->groups && is_member(user) && !cluster.team;
    return wp_pack(&answer.base, out);
}

static int cluster_answer(
    struct rig_device *device, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    ProtobufCMessage *ask;
    if (strcmp(method, "team") == 0) {
        return rig->team_error ? rig->team_error : team_pack(device->identity.user, out);
    }
    if (strcmp(method, "directory") == 0) {
        assert_int_equal(
            wp_schema_decode(&wp__directory_ask__descriptor, question, &rig->arena, &ask), WP_OK);
        return directory_pack(device->identity.user, (Wp__DirectoryAsk *)ask, out);
    }
    assert_null(memmem(question.data, question.size, "Bed 4", 5));
    assert_int_equal(wp_schema_decode(&wp__group_ask__descriptor, question, &rig->arena, &ask), WP_OK);
    if (cluster.refusal) {
        return cluster.refusal;
    }
    change_make(device, (Wp__GroupAsk *)ask);
    if (cluster.mute > 0) {
        cluster.mute--;
        return WP_E_TIMEOUT;
    }
    Wp__TeamAsk answer = WP__TEAM_ASK__INIT;
    answer.team = cluster.id;
    return wp_pack(&answer.base, out);
}

static struct wp_request request;

/* Runs a request to its end. A second passes whenever it waits. `more` is JSON with its other members. */
static int ask(struct rig_device *device, const char *action, const char *more)
{
    json_decref(request.in);
    json_decref(request.out);
    request = (struct wp_request){.in = json_loads(more, JSON_ALLOW_NUL, NULL), .out = json_object()};
    json_object_update_new(
        request.in, json_pack("{s:s, s:s*, s:s}", "do", "group", "action", action, "group", cluster.id));
    int error;
    while ((error = wp_request_do(device->core, &request)) == WP_E_BUSY) {
        assert_true(request.waits);
        assert_int_equal(wp_core_turn(device->core), WP_OK);
        rig->now_ms += 1000;
        rig_run(rig);
    }
    rig_run(rig);
    return error;
}

static int create(void)
{
    return ask(ann, "create", "{\"name\": \" " NAME " \", \"users\": [\"bob\", \"cem\"]}");
}

static const char *title_of(struct rig_device *device)
{
    assert_int_equal(ask(device, NULL, "{}"), WP_OK);
    return json_string_value(json_object_get(json_object_get(request.out, "group"), "title"));
}

static void say(struct rig_device *device, const char *text)
{
    rig_send(device, chat, text);
    rig_run(rig);
}

/* Sends what a modified client could. */
static void letter_send(struct rig_device *device, const char *to, Wp__Letter letter)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    outgoing.to = wp_lend_text(to);
    letter.to = cluster.id;
    assert_int_equal(wp_outbox_add(device->core, &outgoing, &letter), WP_OK);
    rig_run(rig);
}

static int setup(void **state)
{
    (void)state;
    memset(&cluster, 0, sizeof cluster);
    rig = rig_create();
    rig->group_answer = cluster_answer;
    rig->is_member = is_member;
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    cem = rig_add(rig, "cem", "phone");
    dev = rig_add(rig, "dev", "phone");
    return 0;
}

TEST_FIXTURE(setup, agent_teardown);

TEST(members_get_the_name_and_one_unread_line_before_anybody_writes)
{
    struct rig_device *desk = rig_add(rig, "ann", "desk");
    assert_int_equal(create(), WP_OK);
    assert_int_equal(json_array_size(json_object_get(json_object_get(request.out, "group"), "people")), 3);
    assert_string_equal(title_of(bob), NAME);
    assert_string_equal(title_of(desk), NAME);
    assert_string_equal(rig_chat(ann, chat), "read You started the group with bob and cem.");
    assert_string_equal(rig_chat(bob, chat), "new " STARTED);
    assert_string_equal(rig_chat(bob, "@ann"), "");
    assert_string_equal(rig_chat(desk, "@bob"), "");
    assert_false(rig_home_has(bob, "Bed 4"));
    unsigned publishes = bob->publishes;
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", chat), NULL);
    rig_run(rig);
    assert_int_equal(bob->publishes, publishes);
    assert_string_equal(rig_chat(bob, chat), "read " STARTED);
}

TEST(a_change_tells_people_of_one_name_apart)
{
    assert_int_equal(create(), WP_OK);
    assert_int_equal(ask(ann, "add", "{\"users\": [\"dev\"]}"), WP_OK);
    assert_int_equal(ask(ann, "remove", "{\"users\": [\"cem\"]}"), WP_OK);
    for (size_t i = 1; i < USERS; i++) {
        Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT;
        entry.id = users[i];
        entry.name = wp_lend_text(i == place_of("dev") ? "Dev Patel" : "Omar Haddad");
        wp_name_learn(ann->core, &entry);
    }
    assert_string_equal(rig_chat(ann, chat),
        "read You started the group with Omar Haddad (bob) and Omar Haddad (cem).|"
        "read You added Dev Patel.|read You removed Omar Haddad (cem).");
}

TEST(changes_appear_between_the_messages)
{
    assert_int_equal(create(), WP_OK);
    say(ann, "one");
    assert_int_equal(ask(bob, "add", "{\"users\": [\"dev\"]}"), WP_OK);
    assert_int_equal(ask(ann, "remove", "{\"users\": [\"cem\"]}"), WP_OK);
    say(ann, "two");
    assert_int_equal(ask(bob, "leave", "{}"), WP_OK);
    assert_string_equal(
        rig_chat(dev, chat), "new bob added you.|read ann removed cem.|new two|read bob left.");
    assert_string_equal(title_of(dev), NAME);
    assert_string_equal(rig_chat(cem, chat),
        "new " STARTED_FOR_CEM "|new one|read bob added dev.|new You are no longer in this group.");
    assert_non_null(strstr(rig_chat(bob, chat), "|new two|read You left."));
    assert_false(rig_missed(dev));

    int error;
    rig_ask(cem, json_pack("{s:s, s:s, s:s}", "do", "send", "team", cluster.id, "text", "hello?"), &error);
    assert_int_equal(error, WP_E_UNKNOWN_RECIPIENT);
    /* The name goes with the conversation. */
    assert_string_equal(title_of(cem), NAME);
    rig_ask(cem, json_pack("{s:s, s:s}", "do", "delete", "chat", chat), NULL);
    assert_int_equal(ask(cem, NULL, "{}"), WP_E_NOT_FOUND);
}

TEST(a_replacement_phone_shows_the_members_until_one_tells_it_the_name)
{
    assert_int_equal(create(), WP_OK);
    say(ann, "one");
    rig_remove(bob);
    rig_down(ann);
    rig_down(cem);
    rig->now_ms += 3600000;
    struct rig_device *replacement = rig_add(rig, "bob", "new");
    assert_string_equal(title_of(replacement), "ann and cem");
    assert_string_equal(rig_chat(replacement, chat), "read " STARTED);
    rig_up(cem);
    rig_run(rig);
    assert_string_equal(title_of(replacement), NAME);
}

TEST(a_message_brings_the_name_if_notice_and_welcome_are_lost)
{
    assert_int_equal(create(), WP_OK);
    cluster.joined[3] = ++cluster.epoch;
    rig->now_ms += 600000;
    say(ann, "one");
    assert_string_equal(title_of(dev), NAME);
    /* The change log does not have this newcomer, and the conversation shows it all the same. */
    assert_non_null(strstr(rig_chat(ann, chat), "read dev was added."));
    assert_non_null(strstr(rig_chat(dev, chat), "new You were added."));
}

TEST(a_start_finds_what_changed_without_a_notice)
{
    assert_int_equal(create(), WP_OK);
    cluster.silent = true;
    assert_int_equal(ask(ann, "remove", "{\"users\": [\"cem\"]}"), WP_OK);
    rig_kill(bob);
    rig_kill(cem);
    rig_run(rig);
    assert_string_equal(rig_chat(bob, chat), "new " STARTED "|read ann removed cem.");
    assert_string_equal(rig_chat(cem, chat), "new " STARTED_FOR_CEM "|new You are no longer in this group.");
}

TEST(an_expired_group_says_so)
{
    assert_int_equal(create(), WP_OK);
    memset(cluster.joined, 0, sizeof cluster.joined);
    notify("bob", "expired");
    rig_run(rig);
    assert_non_null(strstr(rig_chat(bob, chat), "It expired because nobody used it."));
    assert_int_equal(
        json_array_size(json_object_get(rig_ask(bob, json_pack("{s:s}", "do", "groups"), NULL), "groups")),
        0);
}

TEST(lost_answers_make_one_group_that_has_its_name)
{
    cluster.silent = true;
    cluster.mute = 1000;
    assert_int_equal(create(), WP_E_TIMEOUT);
    cluster.mute = 1;
    assert_int_equal(create(), WP_OK);
    assert_int_equal(cluster.created, 1);
    assert_string_equal(title_of(bob), NAME);
}

TEST(a_creator_who_dies_before_the_answer_still_welcomes_the_members)
{
    cluster.silent = true;
    cluster.mute = 1000;
    assert_int_equal(create(), WP_E_TIMEOUT);
    rig_kill(ann);
    rig_run(rig);
    assert_string_equal(title_of(ann), NAME);
    assert_string_equal(title_of(cem), NAME);
    assert_string_equal(rig_chat(cem, chat), "new " STARTED_FOR_CEM);
}

TEST(a_non_member_is_not_told_the_name_and_cannot_set_one)
{
    static uint8_t salt[WP_GROUP_SALT_SIZE], id[WP_UUID_SIZE] = {1};
    assert_int_equal(create(), WP_OK);
    Wp__Letter letter = WP__LETTER__INIT;
    letter.kind = WP__LETTER__KIND__GROUP_NAME_ASK;
    unsigned publishes = bob->publishes;
    letter_send(dev, "bob", letter);
    assert_int_equal(bob->publishes, publishes);
    letter_send(cem, "bob", letter);
    assert_int_equal(bob->publishes, publishes + 1);

    Wp__GroupName name = *wp_groups_find(bob->core, cluster.id)->name;
    assert_true(wp_group_id_matches(cluster.id, &name));
    name.text = wp_lend_text("Bed 5");
    assert_false(wp_group_id_matches(cluster.id, &name));
    name.text = wp_lend_text(NAME);
    name.salt = wp_lend_bytes(salt, sizeof salt);
    assert_false(wp_group_id_matches(cluster.id, &name));

    /* What goes to one member alone passes no check in the cluster, so it is marked. */
    wp__letter__init(&letter);
    letter.text = wp_lend_bytes("psst", 4);
    letter.id = wp_lend_bytes(id, sizeof id);
    letter.to_team = true;
    letter_send(dev, "bob", letter);
    const json_t *row =
        json_array_get(json_object_get(rig_ask(bob, json_pack("{s:s}", "do", "chats"), NULL), "chats"), 0);
    assert_true(json_is_true(json_object_get(json_object_get(row, "last"), "non_member")));
    assert_null(json_object_get(row, "pagers"));
}

TEST(a_newcomer_cannot_have_an_earlier_message_resent)
{
    uint8_t id[WP_UUID_SIZE];
    assert_int_equal(create(), WP_OK);
    const json_t *answer =
        rig_ask(ann, json_pack("{s:s, s:s, s:s}", "do", "send", "team", cluster.id, "text", "earlier"), NULL);
    const char *text = json_string_value(json_object_get(json_object_get(answer, "message"), "id"));
    assert_int_equal(wp_uuid_parse(wp_text_slice(text), id), WP_OK);
    rig_run(rig);
    assert_int_equal(ask(bob, "add", "{\"users\": [\"dev\"]}"), WP_OK);
    Wp__Letter letter = WP__LETTER__INIT;
    letter.read = &(ProtobufCBinaryData){sizeof id, id};
    letter.n_read = 1;
    letter.kind = WP__LETTER__KIND__READ;
    letter_send(dev, "ann", letter);
    letter.kind = WP__LETTER__KIND__CONFIRM;
    letter_send(dev, "ann", letter);
    assert_string_equal(rig_chat(dev, chat), "new bob added you.");
}

TEST(a_restore_replays_nothing_to_a_removed_member)
{
    assert_int_equal(create(), WP_OK);
    say(bob, "one");
    /* Bob's message leaves before he hears of the removal, so he counts Cem among its recipients. */
    cluster.silent = true;
    assert_int_equal(ask(ann, "remove", "{\"users\": [\"cem\"]}"), WP_OK);
    say(bob, "later");
    rig->epoch = rig->now_ms / 1000;
    rig_kill(bob);
    rig_run(rig);
    assert_null(strstr(rig_chat(cem, chat), "later"));
    assert_non_null(strstr(rig_chat(bob, chat), "delivered later"));
}

TEST(a_queued_message_fails_if_a_restore_has_lost_the_group)
{
    assert_int_equal(create(), WP_OK);
    rig_down(bob);
    say(bob, "queued");
    memset(cluster.joined, 0, sizeof cluster.joined);
    rig->epoch = rig->now_ms / 1000;
    rig_up(bob);
    rig_run(rig);
    assert_string_equal(
        rig_chat(bob, chat), "new " STARTED "|refused queued|new You are no longer in this group.");
}

TEST(an_old_team_whose_name_has_the_form_of_an_id_can_still_be_paged)
{
    snprintf(cluster.id, sizeof cluster.id, "%s", "group-23456789234567");
    wp_address_format_chat(WP_ADDRESS_TEAM, cluster.id, chat);
    cluster.team = true;
    cluster.joined[0] = cluster.epoch = 1;
    rig->team_error = WP_E_DENIED;
    say(dev, "one");
    rig->team_error = WP_OK;
    say(dev, "two");
    say(dev, "three");
    assert_string_equal(rig_chat(dev, chat), "refused one|delivered two|delivered three");
    assert_string_equal(rig_chat(ann, chat), "new two|new three");
}

/* Ann writes before the two changes, and recalls after them. Bob and Cem must both confirm it. */
static void recall_after(const char *action, const char *more)
{
    char id[WP_UUID_TEXT_SIZE];
    assert_int_equal(create(), WP_OK);
    const json_t *answer =
        rig_ask(ann, json_pack("{s:s, s:s, s:s}", "do", "send", "team", cluster.id, "text", "wrong"), NULL);
    snprintf(
        id, sizeof id, "%s", json_string_value(json_object_get(json_object_get(answer, "message"), "id")));
    rig_run(rig);
    assert_non_null(strstr(rig_chat(cem, chat), "wrong"));
    assert_int_equal(ask(bob, "add", "{\"users\": [\"dev\"]}"), WP_OK);
    assert_int_equal(ask(ann, action, more), WP_OK);
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "recall", "id", id), NULL);
    rig_run(rig);
    assert_null(strstr(rig_chat(bob, chat), "wrong"));
    assert_null(strstr(rig_chat(cem, chat), "wrong"));
    answer = rig_ask(ann, json_pack("{s:s, s:s}", "do", "message", "id", id), NULL);
    const json_t *recalled = json_object_get(json_object_get(answer, "message"), "recalled");
    assert_string_equal(json_string_value(json_object_get(recalled, "outcome")), "removed");
    assert_int_equal(json_array_size(json_object_get(recalled, "people")), 2);
}

TEST(a_recall_reaches_a_removed_member_and_spares_a_newcomer)
{
    recall_after("remove", "{\"users\": [\"cem\"]}");
    assert_string_equal(rig_chat(dev, chat), "new bob added you.|read ann removed cem.");
}

TEST(a_sender_can_recall_after_leaving)
{
    recall_after("leave", "{}");
    assert_string_equal(rig_chat(dev, chat), "new bob added you.|read ann left.");
}

static int announce(const char *to, const char *more)
{
    json_decref(request.in);
    json_decref(request.out);
    request = (struct wp_request){.in = json_loads(more, 0, NULL), .out = json_object()};
    json_object_update_missing_new(request.in,
        json_pack("{s:s, s:s, s:s, s:b}", "do", "send", "team", to, "text", "lifts", "announce", true));
    int error = wp_request_do(ann->core, &request);
    rig_run(rig);
    return error;
}

TEST(only_an_urgent_message_to_a_group_is_an_announcement)
{
    assert_int_equal(create(), WP_OK);
    assert_int_equal(announce("icu", "{}"), WP_E_INVALID);
    assert_int_equal(announce(cluster.id, "{\"lane\": \"stat\"}"), WP_E_INVALID);
    assert_int_equal(announce(cluster.id, "{\"as_page\": true}"), WP_E_INVALID);
    assert_int_equal(announce(cluster.id, "{\"announce\": 1}"), WP_E_INVALID);
    assert_int_equal(announce(cluster.id, "{}"), WP_OK);
    const json_t *message = rig_last(bob);
    assert_string_equal(json_string_value(json_object_get(message, "lane")), "urgent");
    assert_true(json_is_true(json_object_get(message, "announcement")));
    assert_null(json_object_get(message, "work"));
}

TEST(refusals_say_what_is_wrong)
{
    static const struct {
        const char *request;
        int refusal, error;
        const char *text;
    } rows[] = {
        {"{\"name\": \" \", \"users\": [\"bob\"]}", WP_OK, WP_E_INVALID, "name is missing"},
        {"{\"name\": \"a\\u0000b\", \"users\": [\"bob\"]}", WP_OK, WP_E_INVALID, "name is missing"},
        {"{\"name\": \"a\\nb\", \"users\": [\"bob\"]}", WP_OK, WP_E_INVALID, "line break"},
        {"{\"name\": \"a\", \"users\": []}", WP_OK, WP_E_INVALID, "at least one"},
        {"{\"name\": \"a\", \"users\": [\"#icu\"]}", WP_OK, WP_E_INVALID, "username"},
        {"{\"name\": \"a\", \"users\": [\"bob\", \"zed\"]}", WP_OK, WP_E_UNKNOWN_RECIPIENT,
            "\"zed\" is not in"},
        {"{\"name\": \"a\", \"users\": [\"bob\"]}", WP_E_GROUP_LIMIT, WP_E_GROUP_LIMIT, "leave one"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        cluster.refusal = rows[i].refusal;
        assert_int_equal(ask(ann, "create", rows[i].request), rows[i].error);
        assert_non_null(strstr(request.text, rows[i].text));
    }
    assert_null(wp_groups_find_pending(ann->core, "a"));
    rig_down(ann);
    assert_int_equal(create(), WP_E_UNAVAILABLE);
    assert_non_null(strstr(request.text, "connected"));
}
