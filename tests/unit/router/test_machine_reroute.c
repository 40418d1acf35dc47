/* Pages that reach nobody, on one shard and in fake time. The simulator covers several shards. */
#include <stdlib.h>

#include "proto/load_test.h"
#include "router/admin/trace_query.h"
#include "router/state/intake/intake.h"
#include "router/state/records/epoch.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define URGENT_MS UINT64_C(600000)

static struct sender lab, ann;
static uint8_t keys;
static uint64_t heard_until;

/* The next message, or the last. */
static struct {
    struct sender *from;
    uint8_t id[WP_UUID_SIZE];
    Wp__Lane lane;
    uint64_t ttl_ms;
    size_t body_size;
    const char *choice;
    bool skips_fallback;
    int refusal;
    bool is_plain;
    const uint8_t *recalls;
    bool has_company;   /* Another message is in the same entry, and stays queued. */
    const char *leaver; /* Who is deactivated later in the same entry. */
} page;

static void person_add(const char *user)
{
    person_enrol(user, ++keys);
}

static void team_add(const char *team, const char *const *members)
{
    size_t count = 0;
    while (members[count]) {
        count++;
    }
    assert_int_equal(APPLY(team_add, team), WP_OK);
    assert_int_equal(APPLY(team_open, team, true), WP_OK);
    assert_true(count == 0 || APPLY(members_add, team, members, count) == WP_OK);
}

static void fallback_set(const char *target)
{
    Wp__Alias alias = WP__ALIAS__INIT, *list = &alias;
    Wp__CommandAliases command = WP__COMMAND_ALIASES__INIT;
    alias.alias = wp_lend_text("*");
    alias.target = wp_lend_text(target);
    command.changes = &list;
    command.n_changes = 1;
    assert_int_equal(apply(WP_COMMAND_ALIASES, &command.base), WP_OK);
}

static size_t part_add(const char *user, Wp__KeyPart **list, size_t count)
{
    static Wp__KeyPart parts[8];
    static char devices[8][32];
    if (!mailbox(user) || mailbox(user)->device_count == 0 || !newest_phone(user)->enrolled) {
        return count;
    }
    wp__key_part__init(list[count] = &parts[count]);
    snprintf(devices[count], sizeof devices[count], "%s/phone", user);
    parts[count].device = devices[count];
    parts[count].key_id = newest_phone(user)->enrolled->key_id;
    return count + 1;
}

/* Submits `page` as its gateway or device would, with held parts for all who may get it. With `team`, it is
 * one member's copy. */
static int submit(const char *address, const char *team)
{
    static uint8_t packed[1U << 20], body[1U << 19];
    struct wp_address to = wp_address_parse(address);
    Wp__KeyPart *list[8];
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    Wp__Choice choice = WP__CHOICE__INIT, *choices = &choice;
    header.version = 1;
    header.message_id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    header.sender = wp_lend_text(page.from->user);
    header.sender_device = wp_lend_text(page.from->device);
    header.recipient = wp_lend_text(to.name);
    header.to_team = to.kind == WP_ADDRESS_TEAM;
    header.to_role = to.kind == WP_ADDRESS_ROLE;
    header.team = wp_lend_text(team);
    header.lane = page.lane;
    header.ttl_ms = page.ttl_ms;
    header.sealing = WP__SEALING__GATEWAY;
    if (page.from == &ann) {
        header.sealing = WP__SEALING__DEVICE;
    }
    if (page.is_plain) {
        header.sealing = WP__SEALING__PLAIN;
    }
    header.skips_fallback = page.skips_fallback;
    header.refusal = page.refusal;
    if (page.recalls) {
        header.recalls = wp_lend_bytes(page.recalls, WP_UUID_SIZE);
    }
    if (page.choice) {
        choice.address = wp_lend_text(page.choice);
        header.reroutes = &choices;
        header.n_reroutes = 1;
    }
    envelope.header = &header;
    memcpy(body, page.id, WP_UUID_SIZE); /* Each page has a text of its own. */
    envelope.body = wp_lend_bytes(body, page.body_size);
    envelope.key_parts = list;
    if (to.kind == WP_ADDRESS_USER) {
        envelope.n_key_parts = part_add(address, list, 0);
    }
    size_t count = envelope.n_key_parts;
    for (const char *const *name = NAMES("bob", "cem", "sue", "desk"); *name; name++) {
        count = part_add(*name, list, count);
    }
    held.parts = list + envelope.n_key_parts;
    held.n_parts = count - envelope.n_key_parts;
    if (!page.is_plain) {
        envelope.held = &held;
    }
    fixture_begin(&f);
    fixture_submit_raw(&f, page.from, wp_slice(packed, wp__envelope__pack(&envelope, packed)));
    if (page.has_company) {
        fixture_submit(&f, &lab, &(struct message){.recipient = "lab"});
    }
    if (page.leaver) {
        fixture_deactivate(&f, page.leaver);
    }
    return fixture_apply(&f)->error;
}

static int send_to(const char *address)
{
    fixture_id(&f, f.time_ms, page.id);
    return submit(address, "");
}

/* The newest thing that waits for the user in the page's lane. */
static const char *got(const char *user)
{
    static char text[64];
    if (queued(user, page.lane) == 0) {
        return "nothing";
    }
    const Wp__Envelope *envelope = envelope_at(user, page.lane, queued(user, page.lane) - 1);
    if (envelope->header->n_properties == 0) {
        return "the message";
    }
    bool has_text = envelope->released.len && envelope->n_key_parts > 0;
    snprintf(text, sizeof text, "%s%s", envelope->header->properties[0]->value, has_text ? " with text" : "");
    return text;
}

static void deliver(const char *user)
{
    fixture_acknowledge_one(&f, mailbox(user)->number, newest_phone(user)->number, page.lane,
        mailbox(user)->lanes[page.lane].tail);
}

/* Lets time pass. Returns the sender's receipts and notices since the last call. */
static const char *after(uint64_t time_ms)
{
    pass(time_ms);
    return receipts_take(page.from->user, &heard_until);
}

static void as_ann(Wp__Lane lane)
{
    page.from = &ann;
    page.lane = lane;
}

static void restart_with(const char *last_resort)
{
    snprintf(f.limits.default_cover, sizeof f.limits.default_cover, "%s", last_resort);
    fixture_restart(&f);
}

/* The laboratory sends routine pages. Sue is the fallback, and Desk the last resort. Nia has no phone. */
static void ward_start(void)
{
    f.limits.urgent_deadline_s = URGENT_MS / 1000;
    f.limits.stat_ring_hours = 12;
    f.limits.mailbox_messages_max = 100;
    f.limits.mailbox_bytes_max = 1U << 30;
    f.limits.body_bytes_max = 1U << 20;
    f.limits.stat_per_minute_max = 20;
    paging_start();
    keys = 0;
    heard_until = 0;
    for (const char *const *name = NAMES("ann", "bob", "cem", "sue", "desk"); *name; name++) {
        person_add(*name);
    }
    assert_int_equal(APPLY(user_add, "nia"), WP_OK);
    fixture_user(&f, "lab", 1);
    fixture_attach_now(&f, "lab", "d1");
    phone_subscribe("lab");
    lab = (struct sender){"lab", "d1", newest_phone("lab")->epoch, 0};
    ann = (struct sender){"ann", "phone", newest_phone("ann")->epoch, 0};
    fallback_set("sue");
    memset(&page, 0, sizeof page);
    page.from = &lab;
    page.body_size = 16;
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    ward_start();
    return 0;
}

TEST_FIXTURE(set_up, machine_tear_down);

TEST(a_delivered_page_goes_nowhere_else)
{
    page.lane = WP__LANE__URGENT;
    assert_int_equal(send_to("bob"), WP_OK);
    assert_string_equal(after(URGENT_MS - 1), "");
    deliver("bob");
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    assert_string_equal(after(DAY_MS), "DELIVERED bob");
    assert_string_equal(got("sue"), "nothing");
}

TEST(a_refused_page_is_still_refused_and_reaches_the_fallback)
{
    static const struct {
        const char *to;
        int refusal;
    } cases[] = {{"nobody", WP_E_UNKNOWN_RECIPIENT}, {"%nobody", WP_E_UNKNOWN_RECIPIENT},
        {"nia", WP_E_NO_DEVICE}, {"cem", WP_E_UNKNOWN_RECIPIENT}, {"bob", WP_E_MAILBOX_FULL}};
    assert_int_equal(APPLY(deactivate, "cem"), WP_OK);
    while (send_to("bob") == WP_OK) {
    }
    after(MINUTE_MS);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint32_t before = queued("sue", page.lane);
        assert_int_equal(send_to(cases[i].to), cases[i].refusal);
        assert_int_equal(submit(cases[i].to, ""), cases[i].refusal); /* A retry pages nobody again. */
        assert_string_equal(after(0), "COVERED sue");
        assert_int_equal(queued("sue", page.lane), before + 1);
        assert_string_equal(got("sue"), "unreached with text");
    }
    assert_string_equal(got("desk"), "nothing");
}

TEST(what_the_gateway_refused_never_goes_to_its_address)
{
    cover_set("bob", "cem");
    page.lane = WP__LANE__STAT;
    page.refusal = WP_E_DENIED;
    page.skips_fallback = true;
    assert_int_equal(send_to("bob"), WP_E_DENIED);
    assert_string_equal(after(0), "OVERDUE bob, COVERED desk");
    assert_string_equal(got("desk"), "cover with text");
    assert_true(queued("bob", page.lane) + queued("cem", page.lane) + queued("sue", page.lane) == 0);
}

/* The gateway only repeats the leader's refusal of the plain text. */
TEST(a_stat_that_the_gateway_refused_for_a_leaver_goes_to_the_cover)
{
    cover_set("bob", "cem");
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    page.lane = WP__LANE__STAT;
    page.refusal = WP_E_UNKNOWN_RECIPIENT;
    assert_int_equal(send_to("bob"), WP_E_UNKNOWN_RECIPIENT);
    assert_string_equal(after(0), "OVERDUE bob, COVERED cem");
}

TEST(a_refused_message_to_an_integration_pages_nobody)
{
    fixture_user(&f, "printer", 1);
    page.refusal = WP_E_INVALID;
    assert_int_equal(send_to("printer"), WP_E_INVALID);
    assert_string_equal(after(MINUTE_MS), "");
    assert_string_equal(got("sue"), "nothing");
}

TEST(the_text_for_a_deactivated_integration_reaches_no_person)
{
    fixture_user(&f, "printer", 1);
    team_add("feeds", NAMES("printer"));
    assert_int_equal(APPLY(deactivate, "printer"), WP_OK);
    assert_int_equal(send_to("printer"), WP_E_UNKNOWN_RECIPIENT);
    page.refusal = WP_E_UNKNOWN_RECIPIENT;
    assert_int_equal(send_to("printer"), WP_E_UNKNOWN_RECIPIENT);
    assert_string_equal(after(MINUTE_MS), "");
    assert_string_equal(got("sue"), "nothing");

    page.lane = WP__LANE__STAT; /* It escalates, as a notice. */
    assert_int_equal(send_to("printer"), WP_E_UNKNOWN_RECIPIENT);
    page.refusal = WP_OK;
    assert_int_equal(send_to("printer"), WP_E_UNKNOWN_RECIPIENT);
    fixture_id(&f, f.time_ms, page.id);
    assert_int_equal(submit("printer", "feeds"), WP_OK);
    after(2000);
    assert_int_equal(queued("sue", page.lane), 3);
    assert_string_equal(got("sue"), "cover");
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
}

TEST(a_team_that_is_not_known_to_have_people_yields_only_a_notice)
{
    static const struct {
        const char *to;
        int refusal;
        const char *got;
    } cases[] = {{"#feeds", WP_E_INVALID, "unreached"}, {"#removed", WP_E_UNKNOWN_RECIPIENT, "unreached"},
        {"#alone", WP_OK, "unreached"}, {"#mixed", WP_E_INVALID, "unreached with text"}};
    fixture_user(&f, "printer", 1);
    team_add("feeds", NAMES("lab", "printer"));
    team_add("alone", NAMES("lab"));
    team_add("mixed", NAMES("bob", "printer"));
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        page.refusal = cases[i].refusal;
        assert_int_equal(send_to(cases[i].to), cases[i].refusal);
        assert_string_equal(after(0), "COVERED sue");
        assert_string_equal(got("sue"), cases[i].got);
    }
}

/* Submits the page twice, and returns what the fallback has got of it. */
static const char *refused_twice(const char *address, uint64_t made_ms, int refusal)
{
    uint32_t before = queued("sue", page.lane);
    fixture_id(&f, made_ms, page.id);
    assert_int_equal(submit(address, ""), refusal);
    assert_int_equal(submit(address, ""), refusal);
    pass(0);
    if (queued("sue", page.lane) == before) {
        return "nothing";
    }
    assert_int_equal(queued("sue", page.lane), before + 1);
    return got("sue");
}

TEST(a_page_with_a_wrong_time_or_size_reaches_the_fallback)
{
    static const struct {
        Wp__Lane lane;
        const char *to, *text, *notice;
    } cases[] = {{WP__LANE__ROUTINE, "bob", "unreached with text", "unreached"},
        {WP__LANE__STAT, "bob", "cover with text", "cover"},
        {WP__LANE__STAT, "printer", "nothing", "nothing"}};
    fixture_user(&f, "printer", 1);
    f.limits.body_bytes_max = 1000;
    fixture_restart(&f);
    pass(UINT64_C(30) * DAY_MS);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *to = cases[i].to;
        page.lane = cases[i].lane;
        page.body_size = 16;
        assert_string_equal(refused_twice(to, f.time_ms + DAY_MS, WP_E_ID_IN_FUTURE), cases[i].text);
        assert_string_equal(
            refused_twice(to, f.time_ms - UINT64_C(29) * DAY_MS, WP_E_ID_TOO_OLD), cases[i].text);
        page.ttl_ms = UINT64_C(1000) * DAY_MS;
        assert_string_equal(refused_twice(to, f.time_ms, WP_E_EXPIRY_TOO_LONG), cases[i].text);
        page.ttl_ms = 0;
        page.body_size = 2000;
        assert_string_equal(refused_twice(to, f.time_ms, WP_E_BODY_TOO_LARGE), cases[i].notice);
    }
    as_ann(WP__LANE__STAT); /* A person reads the refusal. */
    assert_string_equal(refused_twice("bob", f.time_ms, WP_E_BODY_TOO_LARGE), "nothing");
}

TEST(a_plain_page_to_a_team_is_followed_only_for_its_people)
{
    fixture_user(&f, "printer", 1);
    page.is_plain = true;
    team_add("feeds", NAMES("lab", "printer"));
    assert_int_equal(send_to("#feeds"), WP_OK);
    assert_null(wp_trace_newest(f.machine, page.id));

    team_add("ward", NAMES("nia", "bob", "printer"));
    assert_int_equal(send_to("#ward"), WP_OK);
    deliver("bob");
    assert_string_equal(after(HOUR_MS), "REFUSED nia, DELIVERED bob");

    assert_int_equal(APPLY(members_remove, "ward", NAMES("bob"), 1), WP_OK);
    assert_int_equal(send_to("#ward"), WP_OK);
    assert_string_equal(after(2000), "REFUSED nia, COVERED sue");
    assert_string_equal(got("sue"), "unreached");

    team_add("alone", NAMES("lab"));
    assert_int_equal(send_to("#alone"), WP_OK);
    assert_string_equal(after(0), "COVERED sue");
}

TEST(a_leavers_page_takes_the_whole_path_with_one_final_receipt)
{
    page.choice = "cem";
    assert_int_equal(send_to("bob"), WP_OK);
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    assert_string_equal(after(0), "REFUSED bob, COVERED cem");
    assert_string_equal(got("cem"), "unreached with text");
    assert_int_equal(APPLY(lock, "cem", "phone", true), WP_OK);
    assert_string_equal(after(0), "COVERED sue");
    assert_int_equal(APPLY(deactivate, "sue"), WP_OK);
    assert_string_equal(after(0), "COVERED desk");
    assert_string_equal(got("desk"), "unreached with text");
    deliver("desk");
    assert_string_equal(after(DAY_MS), "");
    assert_int_equal(wp_trace_newest(f.machine, page.id)->page.state, WP_PAGE_ROUTED);
}

TEST(an_expired_page_and_one_for_a_replaced_phone_are_rerouted_with_their_text)
{
    page.ttl_ms = MINUTE_MS;
    assert_int_equal(send_to("bob"), WP_OK);
    pass(MINUTE_MS);
    fixture_expire_now(&f, 10);
    assert_string_equal(after(0), "EXPIRED bob, COVERED sue");
    assert_string_equal(got("sue"), "unreached with text");

    assert_int_equal(send_to("cem"), WP_OK);
    assert_int_equal(APPLY(grant_replace, "cem", ++keys, "phone"), WP_OK);
    assert_int_equal(APPLY(enrol, "cem", "phone", keys, keys, f.time_ms), WP_OK);
    assert_string_equal(after(0), "REFUSED cem, COVERED sue");
}

TEST(a_routine_page_that_is_delivered_never_gets_a_trace)
{
    assert_int_equal(send_to("bob"), WP_OK);
    assert_string_equal(after(HOUR_MS), "");
    assert_int_equal(fixture_rows(&f, WP_KEY_DEFERRED), 1);
    deliver("bob");
    assert_int_equal(fixture_rows(&f, WP_KEY_DEFERRED) + fixture_rows(&f, WP_KEY_TRACE), 0);
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    assert_string_equal(after(DAY_MS), "DELIVERED bob");
}

TEST(a_deferred_page_starts_as_of_its_acceptance_when_the_phone_is_locked)
{
    uint64_t accepted_ms = f.time_ms;
    page.skips_fallback = true;
    assert_int_equal(send_to("bob"), WP_OK);
    pass(HOUR_MS);
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_string_equal(after(0), "COVERED desk");
    assert_string_equal(got("desk"), "unreached with text");
    assert_int_equal(wp_trace_newest(f.machine, page.id)->page.head.time_ms, accepted_ms);
    assert_int_equal(fixture_rows(&f, WP_KEY_DEFERRED), 0);
}

/* The store does not have the page's record yet. */
TEST(a_deferred_page_can_start_in_the_entry_that_accepts_it)
{
    page.leaver = "bob";
    assert_int_equal(send_to("bob"), WP_OK);
    assert_string_equal(after(0), "REFUSED bob, COVERED sue");
    assert_string_equal(got("sue"), "unreached with text");
    assert_int_equal(fixture_rows(&f, WP_KEY_DEFERRED), 0);
}

#define LONG_TEXT_SIZE (1U << 19)

/* The number of records that are large enough to hold a long text. */
static uint32_t long_texts_stored(void)
{
    struct wp_key from, to;
    wp_key_tag(&from, FIXTURE_SHARD, 0);
    wp_key_tag(&to, FIXTURE_SHARD, WP_KEY_END);
    struct wp_state_iter *iter = wp_state_iter_create(f.store, wp_key_slice(&from), wp_key_slice(&to));
    uint32_t count = 0;
    for (; wp_state_iter_valid(iter); wp_state_iter_next(iter)) {
        count += wp_state_iter_value(iter).size >= LONG_TEXT_SIZE;
    }
    wp_state_iter_destroy(&iter);
    return count;
}

static void assert_fallback_has_text(uint32_t index, const uint8_t *id)
{
    const Wp__Envelope *envelope = envelope_at("sue", page.lane, index);
    assert_int_equal(envelope->n_key_parts, 1);
    assert_string_equal(envelope->key_parts[0]->device, "sue/phone");
    Wp__Envelope *text = wp__envelope__unpack(NULL, envelope->released.len, envelope->released.data);
    assert_int_equal(text->body.len, page.body_size);
    assert_memory_equal(text->body.data, id, WP_UUID_SIZE);
    wp__envelope__free_unpacked(text, NULL);
}

/* Stored data: a deferred page of level 4 has a second copy of its text. */
TEST_WITH(a_text_is_stored_once_and_both_kinds_of_record_reach_the_fallback, NULL, machine_tear_down)
{
    uint8_t earlier[WP_UUID_SIZE];
    fixture_init_old_level(&f, 4);
    ward_start();
    page.body_size = LONG_TEXT_SIZE;
    assert_int_equal(send_to("bob"), WP_OK);
    memcpy(earlier, page.id, sizeof earlier);
    assert_int_equal(long_texts_stored(), 2);
    fixture_upgrade(&f);
    assert_int_equal(send_to("bob"), WP_OK);
    assert_int_equal(long_texts_stored(), 3);
    fixture_crash(&f, 1);
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    pass(0);
    assert_fallback_has_text(0, earlier);
    assert_fallback_has_text(1, page.id);
    assert_int_equal(fixture_rows(&f, WP_KEY_DEFERRED), 0);
}

static void removed_rows_check(void)
{
    page.ttl_ms = MINUTE_MS;
    assert_int_equal(send_to("bob"), WP_OK);
    pass(MINUTE_MS);
    fixture_expire_now(&f, 10);
    pass(0);
    assert_fallback_has_text(0, page.id);

    assert_int_equal(send_to("cem"), WP_OK);
    assert_int_equal(APPLY(deactivate, "cem"), WP_OK);
    pass(0);
    assert_fallback_has_text(1, page.id);

    page.leaver = "bob";
    assert_int_equal(send_to("bob"), WP_OK);
    pass(0);
    assert_fallback_has_text(2, page.id);
}

TEST(a_deferred_page_takes_its_text_from_a_row_that_is_removed)
{
    removed_rows_check();
}

TEST(a_deferred_page_takes_its_text_from_a_pack)
{
    page.has_company = true;
    removed_rows_check();
    assert_true(fixture_rows(&f, WP_KEY_PACK) >= 2);
}

/* Whether the oldest pack has these bytes, a minute from now. */
static bool pack_keeps(struct wp_slice bytes)
{
    pass(MINUTE_MS);
    fixture_expire_now(&f, 10);
    struct wp_state_iter *iter = wp_machine_tags_iterate(f.machine, WP_KEY_PACK, WP_KEY_PACK + 1);
    assert_true(wp_state_iter_valid(iter));
    struct wp_slice pack = wp_state_iter_value(iter);
    bool found = memmem(pack.data, pack.size, bytes.data, bytes.size) != NULL;
    wp_state_iter_destroy(&iter);
    return found;
}

TEST(a_pack_loses_the_held_parts_of_a_page_that_has_started)
{
    uint8_t id[WP_UUID_SIZE];
    page.has_company = true;
    assert_int_equal(send_to("bob"), WP_OK);
    memcpy(id, page.id, sizeof id);
    assert_true(pack_keeps(wp_text_slice("sue/phone")));
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_false(pack_keeps(wp_text_slice("sue/phone")));
    assert_true(pack_keeps(wp_slice(id, sizeof id)));
}

TEST(a_pack_loses_a_recalled_text)
{
    uint8_t id[WP_UUID_SIZE];
    as_ann(WP__LANE__ROUTINE);
    page.has_company = true;
    assert_int_equal(send_to("bob"), WP_OK);
    memcpy(id, page.id, sizeof id);
    assert_true(pack_keeps(wp_slice(id, sizeof id)));
    page.recalls = id;
    assert_int_equal(send_to("bob"), WP_OK);
    assert_memory_equal(envelope_at("bob", page.lane, 0)->header->message_id.data, page.id, sizeof id);
    assert_false(pack_keeps(wp_slice(id, sizeof id)));
}

TEST(deferred_pages_reach_the_fallback_before_a_later_page)
{
    uint8_t ids[3][WP_UUID_SIZE];
    for (int i = 0; i < 3; i++) {
        f.limits.trace_lanes = i == 1 ? WP_TRACE_ROUTINE : WP_TRACE_URGENT; /* The second is not deferred. */
        fixture_restart(&f);
        assert_int_equal(send_to("bob"), WP_OK);
        memcpy(ids[i], page.id, WP_UUID_SIZE);
    }
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    pass(0);
    assert_int_equal(queued("sue", page.lane), 3);
    for (uint32_t i = 0; i < 3; i++) {
        assert_memory_equal(wp_lane_row(&mailbox("sue")->lanes[page.lane], i)->id, ids[i], WP_UUID_SIZE);
    }
}

TEST(a_routine_page_is_traced_at_once_if_its_lane_is_shown)
{
    f.limits.trace_lanes = WP_TRACE_ROUTINE;
    fixture_restart(&f);
    assert_int_equal(send_to("bob"), WP_OK);
    assert_non_null(wp_trace_newest(f.machine, page.id));
}

TEST(a_retry_is_not_accepted_for_a_role_that_it_would_never_reach)
{
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    command.role = wp_lend_text("cardio");
    command.action = WP__COMMAND_ROLE__ACTION__ADD;
    assert_int_equal(send_to("%cardio"), WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
    assert_int_equal(submit("%cardio", ""), WP_E_UNKNOWN_RECIPIENT);
    assert_string_equal(after(0), "COVERED sue");
    assert_int_equal(queued("sue", page.lane), 1);

    page.lane = WP__LANE__STAT;
    page.refusal = WP_E_INVALID;
    assert_int_equal(send_to("%cardio"), WP_E_INVALID);
    fixture_restart(&f);
    page.refusal = WP_OK;
    assert_int_equal(submit("%cardio", ""), WP_E_INVALID);
    assert_int_equal(send_to("%cardio"), WP_OK);
}

TEST(a_page_that_expires_at_a_roles_step_is_rerouted)
{
    Wp__RoleEntry step = WP__ROLE_ENTRY__INIT, *steps = &step;
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    command.role = wp_lend_text("cardio");
    command.action = WP__COMMAND_ROLE__ACTION__ADD;
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
    step.address = wp_lend_text("bob");
    command.action = WP__COMMAND_ROLE__ACTION__STEPS;
    command.entries = &steps;
    command.n_entries = 1;
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);

    page.ttl_ms = MINUTE_MS;
    assert_int_equal(send_to("%cardio"), WP_OK);
    assert_string_equal(after(0), "ROUTED bob");
    pass(MINUTE_MS);
    fixture_expire_now(&f, 10);
    assert_string_equal(after(0), "EXPIRED bob, COVERED sue");
    assert_string_equal(got("sue"), "unreached with text");
}

/* Eva has no key part, so the page goes on from her to her team, and she gets a second notice. */
TEST(a_notice_of_an_earlier_step_does_not_end_the_page)
{
    person_add("eva");
    team_add("night", NAMES("eva"));
    Wp__RoleEntry first = WP__ROLE_ENTRY__INIT, second = WP__ROLE_ENTRY__INIT, *steps[] = {&first, &second};
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    command.role = wp_lend_text("cardio");
    command.action = WP__COMMAND_ROLE__ACTION__ADD;
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
    first.address = wp_lend_text("eva");
    second.address = wp_lend_text("#night");
    command.action = WP__COMMAND_ROLE__ACTION__STEPS;
    command.entries = steps;
    command.n_entries = 2;
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
    assert_int_equal(send_to("%cardio"), WP_OK);
    pass(0);
    assert_int_equal(queued("eva", page.lane), 2);

    fixture_acknowledge_one(&f, mailbox("eva")->number, newest_phone("eva")->number, page.lane, 1);
    assert_int_equal(wp_trace_newest(f.machine, page.id)->page.state, WP_PAGE_ROUTING);
    deliver("eva");
    assert_int_equal(wp_trace_newest(f.machine, page.id)->page.state, WP_PAGE_ROUTED);
}

TEST(a_notice_for_the_former_holder_of_a_name_does_not_serve_the_next)
{
    restart_with("#night");
    team_add("night", NAMES("cem"));
    page.choice = "cem";
    assert_int_equal(send_to("nobody"), WP_E_UNKNOWN_RECIPIENT);
    pass(0);
    assert_string_equal(got("cem"), "unreached with text");
    assert_int_equal(APPLY(deactivate, "cem"), WP_OK);
    pass(1000);
    assert_string_equal(got("sue"), "unreached with text");

    Wp__CommandUserReuse reuse = WP__COMMAND_USER_REUSE__INIT;
    reuse.user = wp_lend_text("cem");
    assert_int_equal(apply(WP_COMMAND_USER_REUSE, &reuse.base), WP_OK);
    f.time_ms += 1000;
    assert_int_equal(fixture_enrol_now(&f, "cem", "phone", ++keys)->error, WP_OK);
    phone_ready("cem");
    assert_int_equal(APPLY(members_add, "night", NAMES("cem"), 1), WP_OK);
    assert_int_equal(APPLY(deactivate, "sue"), WP_OK);
    pass(1000);
    assert_string_equal(got("cem"), "unreached");
}

TEST(a_persons_stat_to_an_unknown_team_is_rerouted_unless_it_may_be_a_group)
{
    as_ann(WP__LANE__STAT);
    assert_int_equal(send_to("#group-m9mvbwsxsczfzz"), WP_E_UNKNOWN_RECIPIENT);
    pass(0);
    assert_string_equal(got("sue"), "nothing");
    assert_int_equal(send_to("#gone"), WP_E_UNKNOWN_RECIPIENT);
    pass(0);
    assert_int_equal(queued("sue", page.lane), 1);
}

TEST(a_roles_page_outlives_a_short_time_to_live_at_the_last_resort)
{
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    command.role = wp_lend_text("cardio");
    command.action = WP__COMMAND_ROLE__ACTION__ADD;
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
    page.ttl_ms = MINUTE_MS;
    page.skips_fallback = true;
    assert_int_equal(send_to("%cardio"), WP_OK);
    assert_string_equal(after(0), "ROUTED desk");
    pass(HOUR_MS);
    fixture_expire_now(&f, 10);
    deliver("desk");
    assert_string_equal(after(0), "DELIVERED desk");
}

TEST(a_vacant_role_without_a_last_resort_still_refuses_the_page)
{
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    command.role = wp_lend_text("cardio");
    command.action = WP__COMMAND_ROLE__ACTION__ADD;
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
    restart_with("");
    assert_int_equal(send_to("%cardio"), WP_OK);
    assert_string_equal(after(0), "REFUSED cardio, COVERED sue");
    assert_string_equal(got("sue"), "unreached with text");
    deliver("sue");
    assert_string_equal(after(DAY_MS), "");
}

TEST(a_routine_page_outlasts_the_traces_age_limit_and_an_unfetched_notice)
{
    page.ttl_ms = UINT64_C(8) * DAY_MS;
    assert_int_equal(send_to("bob"), WP_OK);
    assert_string_equal(after(page.ttl_ms), "");
    fixture_expire_now(&f, 10);
    assert_string_equal(after(0), "EXPIRED bob, COVERED sue");
    assert_string_equal(after(UINT64_C(12) * HOUR_MS), "COVERED desk");
    assert_string_equal(got("desk"), "unreached with text");
    after(UINT64_C(12) * HOUR_MS);
    assert_null(wp_trace_newest(f.machine, page.id));
}

TEST(a_team_is_rerouted_only_if_no_member_has_a_phone)
{
    team_add("ward", NAMES("nia", "bob"));
    fixture_id(&f, f.time_ms, page.id);
    assert_int_equal(submit("nia", "ward"), WP_OK);
    assert_int_equal(submit("bob", "ward"), WP_OK);
    assert_string_equal(after(HOUR_MS), "REFUSED nia");
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_string_equal(after(0), "COVERED sue");

    team_add("empty", NAMES("cem"));
    assert_int_equal(APPLY(members_remove, "empty", NAMES("cem"), 1), WP_OK);
    assert_int_equal(send_to("#empty"), WP_OK);
    assert_string_equal(after(0), "COVERED sue");
    assert_string_equal(got("sue"), "unreached with text");
}

TEST(an_urgent_page_that_no_device_takes_is_reported)
{
    page.lane = WP__LANE__URGENT;
    assert_int_equal(send_to("bob"), WP_OK);
    assert_string_equal(after(URGENT_MS - 1), "");
    assert_string_equal(after(1), "DELAYED bob, COVERED sue");
    assert_string_equal(after(URGENT_MS), "COVERED desk");
    assert_string_equal(after(URGENT_MS), "");
    deliver("bob");
    assert_string_equal(after(0), "DELIVERED bob");
}

TEST(an_urgent_page_is_reported_in_time_also_after_it_has_been_rerouted)
{
    page.lane = WP__LANE__URGENT;
    assert_int_equal(send_to("bob"), WP_OK);
    assert_string_equal(after(URGENT_MS / 2), "");
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_string_equal(after(0), "COVERED sue");
    assert_string_equal(after(URGENT_MS / 2 - 1), "");
    assert_string_equal(after(1), "DELAYED bob");
    assert_string_equal(after(URGENT_MS / 2), "COVERED desk");
}

TEST(an_urgent_page_that_can_go_nowhere_is_reported_at_once)
{
    restart_with("");
    page.lane = WP__LANE__URGENT;
    page.skips_fallback = true;
    assert_int_equal(send_to("bob"), WP_OK);
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_string_equal(after(0), "DELAYED bob");
}

TEST(a_persons_urgent_message_is_reported_only_to_that_person)
{
    as_ann(WP__LANE__URGENT);
    assert_int_equal(send_to("bob"), WP_OK);
    assert_int_equal(send_to("cem"), WP_OK);
    deliver("cem");
    assert_string_equal(after(URGENT_MS), "DELIVERED cem, DELAYED bob");
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    assert_int_equal(send_to("nia"), WP_E_NO_DEVICE);
    assert_string_equal(after(DAY_MS), "REFUSED bob");
    assert_true(queued("sue", page.lane) + queued("desk", page.lane) == 0);
}

TEST(a_persons_stat_to_somebody_without_a_device_goes_to_the_covers)
{
    cover_set("nia", "cem");
    as_ann(WP__LANE__STAT);
    assert_int_equal(send_to("nia"), WP_E_NO_DEVICE);
    assert_string_equal(after(0), "OVERDUE nia, COVERED cem");
    assert_string_equal(got("cem"), "cover with text");
    assert_string_equal(after(DEADLINE_MS), "COVERED desk");
}

/* Whether the newest notice for the user says that the STAT has reached nobody. */
static bool is_told_unreached(const char *user)
{
    const Wp__Envelope *notice = envelope_at(user, page.lane, queued(user, page.lane) - 1);
    bool is_marked = property(notice, "wp-notice-unreached")[0];
    assert_int_equal(memmem(notice->body.data, notice->body.len, "reached nobody", 14) != NULL, is_marked);
    return is_marked;
}

TEST(a_cover_is_told_whether_a_stat_has_reached_nobody)
{
    page.lane = WP__LANE__STAT;
    assert_int_equal(send_to("nobody"), WP_E_UNKNOWN_RECIPIENT);
    after(0);
    assert_true(is_told_unreached("sue"));
    deliver("sue");
    after(DEADLINE_MS);
    assert_false(is_told_unreached("desk")); /* Sue has had it. */

    assert_int_equal(send_to("bob"), WP_OK);
    deliver("bob");
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    after(0);
    assert_int_equal(queued("desk", page.lane), 2);
    assert_false(is_told_unreached("desk"));

    cover_set("cem", "nia"); /* She is skipped. */
    assert_int_equal(send_to("cem"), WP_OK);
    assert_int_equal(APPLY(deactivate, "cem"), WP_OK);
    after(0);
    assert_true(is_told_unreached("sue"));
}

TEST(a_covers_next_phone_is_also_told_that_a_stat_has_reached_nobody)
{
    page.lane = WP__LANE__STAT;
    assert_int_equal(send_to("nia"), WP_E_NO_DEVICE);
    after(0);
    deliver("sue");
    restart();
    assert_int_equal(fixture_enrol_now(&f, "sue", "tablet", ++keys)->error, WP_OK);
    phone_ready("sue");
    after(0);
    assert_int_equal(queued("sue", page.lane), 1);
    assert_true(is_told_unreached("sue"));
}

/* The state of the last message in the operator's list, and its text. */
static const char *listed(void)
{
    static char text[160];
    struct admin_trace_query query = {.limit = 1, .has_id = true};
    memcpy(query.id, page.id, WP_UUID_SIZE);
    json_t *answer = admin_trace_query_run(f.machine, &query);
    const char *name, *words;
    assert_int_equal(
        json_unpack(answer, "{s:[{s:s, s:s}]}", "messages", "state", &name, "state_text", &words), 0);
    snprintf(text, sizeof text, "%s: %s", name, words);
    json_decref(answer);
    return text;
}

TEST(a_search_by_person_finds_a_page_that_was_passed_on_to_them)
{
    const struct admin_trace_query query = {.limit = 1, .user = "sue"};
    page.lane = WP__LANE__URGENT;
    assert_int_equal(send_to("bob"), WP_OK);
    json_t *answer = admin_trace_query_run(f.machine, &query);
    assert_int_equal(json_array_size(json_object_get(answer, "messages")), 0);
    json_decref(answer);

    after(URGENT_MS);
    answer = admin_trace_query_run(f.machine, &query);
    const char *to;
    int passed_on;
    assert_int_equal(
        json_unpack(answer, "{s:[{s:s, s:b}!]}", "messages", "to", &to, "passed_on", &passed_on), 0);
    assert_string_equal(to, "bob");
    assert_true(passed_on);
    json_decref(answer);
}

TEST(the_operators_list_says_where_a_page_has_gone)
{
    page.lane = WP__LANE__URGENT;
    assert_int_equal(send_to("nia"), WP_E_NO_DEVICE);
    after(0);
    assert_string_equal(listed(), "refused: refused, passed on to sue");
    deliver("sue");
    assert_string_equal(listed(), "refused: refused, passed on, on a device of sue");

    assert_int_equal(send_to("bob"), WP_OK);
    assert_string_equal(listed(), "accepted: waiting, not on a device yet");
    after(URGENT_MS);
    assert_string_equal(listed(), "accepted: waiting, passed on to sue");
    deliver("bob");
    assert_string_equal(listed(), "delivered: on a device");

    fallback_set("");
    restart_with("nia");
    assert_int_equal(send_to("nobody"), WP_E_UNKNOWN_RECIPIENT);
    after(0);
    assert_string_equal(listed(), "refused: refused, not on a device");
}

TEST(the_fallback_stands_in_for_the_last_resort)
{
    as_ann(WP__LANE__STAT);
    assert_int_equal(send_to("bob"), WP_OK);
    assert_string_equal(after(DEADLINE_MS), "OVERDUE bob, COVERED desk");
    assert_int_equal(APPLY(deactivate, "desk"), WP_OK);
    assert_string_equal(after(0), "COVERED sue");
    assert_string_equal(after(DAY_MS), "");

    restart_with("");
    assert_int_equal(send_to("bob"), WP_OK);
    assert_string_equal(after(DEADLINE_MS), "OVERDUE bob, COVERED sue");
}

TEST(a_stat_keeps_its_text_beyond_its_time_to_live)
{
    cover_set("bob", "cem");
    as_ann(WP__LANE__STAT);
    page.ttl_ms = 1000;
    assert_int_equal(send_to("bob"), WP_OK);
    deliver("bob");
    after(DEADLINE_MS);
    after(DEADLINE_MS);
    assert_string_equal(got("cem"), "cover with text");
    assert_string_equal(got("desk"), "cover with text");
}

TEST(routine_texts_never_displace_that_of_a_stat)
{
    f.limits.trace_lanes = WP_TRACE_ROUTINE; /* Otherwise their pages are deferred, and hold no memory. */
    fixture_restart(&f);
    page.lane = WP__LANE__STAT;
    assert_int_equal(send_to("bob"), WP_OK);
    const struct wp_trace *stat = wp_trace_newest(f.machine, page.id);
    page.lane = WP__LANE__ROUTINE;
    page.body_size = 1U << 19;
    for (const char *const *name = NAMES("ann", "bob", "cem"); *name; name++) {
        for (int i = 0; i < 90; i++) {
            assert_int_equal(send_to(*name), WP_OK);
        }
    }
    assert_in_range(fixture_rows(&f, WP_KEY_HELD), 200, 256);
    assert_non_null(stat->held);
}

TEST(a_routine_backlog_that_starts_late_displaces_no_urgent_page)
{
    f.limits.shard_count = 64; /* Each has the least room. */
    f.limits.mailbox_messages_max = 10000;
    fixture_restart(&f);
    page.body_size = 4000;
    for (int i = 0; i < 7000; i++) {
        assert_int_equal(send_to("bob"), WP_OK);
    }
    pass(1);
    page.lane = WP__LANE__URGENT;
    assert_int_equal(send_to("cem"), WP_OK);
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    const struct wp_trace *urgent = wp_trace_newest(f.machine, page.id);
    assert_true(urgent && urgent->held);
}

TEST(the_list_has_the_newest_page_although_older_ones_started_later)
{
    for (int i = 0; i < 3; i++) {
        assert_int_equal(send_to("bob"), WP_OK);
    }
    pass(1);
    page.lane = WP__LANE__URGENT;
    assert_int_equal(send_to("bob"), WP_OK);
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    pass(0);
    json_t *found = admin_trace_query_run(f.machine, &(struct admin_trace_query){.limit = 1});
    const json_t *newest = json_array_get(json_object_get(found, "messages"), 0);
    assert_string_equal(json_string_value(json_object_get(newest, "lane")), "urgent");
    json_decref(found);
}

static int second_wake(struct wp_machine *machine, void *context)
{
    (void)context;
    const struct wp_mailbox *bob = mailbox("bob");
    return wp_machine_notified(machine, bob, bob->devices[0], wp_lane_row(&bob->lanes[page.lane], 1));
}

TEST(a_wake_up_for_a_later_page_keeps_the_order)
{
    assert_int_equal(send_to("bob"), WP_OK);
    assert_int_equal(send_to("bob"), WP_OK);
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, second_wake, NULL), WP_OK);
    f.index++;
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    pass(0);
    assert_memory_equal(wp_lane_row(&mailbox("sue")->lanes[page.lane], 1)->id, page.id, WP_UUID_SIZE);
}

TEST(a_cover_whose_mailbox_is_full_does_not_hold_the_stat_back)
{
    page.lane = WP__LANE__STAT;
    f.limits.stat_per_minute_max = f.limits.stat_deadline_s = 0;
    fixture_restart(&f);
    while (send_to("cem") == WP_OK) {
    }
    after(0);
    team_add("ward", NAMES("bob"));
    fixture_id(&f, f.time_ms, page.id);
    assert_int_equal(submit("bob", "ward"), WP_OK);
    assert_int_equal(APPLY(members_add, "ward", NAMES("cem"), 1), WP_OK);
    assert_int_equal(APPLY(members_remove, "ward", NAMES("bob"), 1), WP_OK);
    assert_string_equal(after(2000), "OVERDUE_TEAM ward, COVERED sue");
}

static const char *flood_text(void)
{
    const Wp__Envelope *notice = envelope_at("sue", WP__LANE__URGENT, queued("sue", WP__LANE__URGENT) - 1);
    static char text[256];
    snprintf(text, sizeof text, "%.*s", (int)notice->body.len, (const char *)notice->body.data);
    return text;
}

TEST(a_flood_becomes_one_notice_with_a_count)
{
    for (int i = 0; i < 50; i++) {
        assert_int_equal(send_to("nobody"), WP_E_UNKNOWN_RECIPIENT);
    }
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    pass(0);
    pass(5000);
    assert_int_equal(queued("sue", WP__LANE__ROUTINE), 10);
    assert_int_equal(queued("sue", WP__LANE__URGENT), 1);
    assert_non_null(strstr(flood_text(), "40 pages from lab"));

    assert_int_equal(send_to("bob"), WP_E_UNKNOWN_RECIPIENT);
    pass(0);
    pass(MINUTE_MS - 1);
    assert_int_equal(queued("sue", WP__LANE__URGENT), 1);
    pass(1);
    assert_non_null(strstr(flood_text(), "1 page from lab"));
    assert_int_equal(send_to("bob"), WP_E_UNKNOWN_RECIPIENT);
    pass(0);
    assert_int_equal(queued("sue", WP__LANE__ROUTINE), 11);
    pass(UINT64_C(2) * MINUTE_MS);
    assert_int_equal(fixture_rows(&f, WP_KEY_FLOOD), 0);
}

static void backlog_queue(int count)
{
    for (int i = 0; i < count; i++) {
        assert_int_equal(send_to("bob"), WP_OK);
    }
}

TEST(all_waiting_pages_of_a_leaver_reach_the_fallback)
{
    backlog_queue(50);
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    pass(0);
    pass(5000);
    assert_int_equal(queued("sue", WP__LANE__ROUTINE), 50);
    assert_int_equal(queued("sue", WP__LANE__URGENT), 0);
    for (uint32_t i = 0; i < 50; i++) {
        assert_int_equal(envelope_at("sue", WP__LANE__ROUTINE, i)->n_key_parts, 1);
    }
}

TEST(a_batch_that_expires_together_reaches_the_fallback)
{
    page.ttl_ms = UINT64_C(2) * MINUTE_MS;
    backlog_queue(50);
    pass(page.ttl_ms);
    fixture_expire_now(&f, 50);
    pass(0);
    assert_int_equal(queued("sue", WP__LANE__ROUTINE), 50);
}

TEST(an_urgent_batch_that_is_late_together_reaches_the_fallback)
{
    page.lane = WP__LANE__URGENT;
    backlog_queue(15);
    pass(URGENT_MS);
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    pass(0);
    assert_int_equal(queued("sue", WP__LANE__URGENT), 15);
}

TEST(a_backlog_that_would_bury_the_fallback_is_counted)
{
    f.limits.mailbox_messages_max = 1000;
    fixture_restart(&f);
    backlog_queue(520);
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    pass(0);
    pass(5000);
    assert_int_equal(queued("sue", WP__LANE__ROUTINE), 500);
    assert_non_null(strstr(flood_text(), "20 pages from lab"));
}

TEST(a_backlog_leaves_room_for_a_new_page)
{
    backlog_queue(50);
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    pass(0);
    assert_int_equal(send_to("nobody"), WP_E_UNKNOWN_RECIPIENT);
    pass(0);
    assert_int_equal(queued("sue", WP__LANE__ROUTINE), 51);
}

TEST(stats_beyond_the_senders_limit_are_counted)
{
    page.lane = WP__LANE__STAT;
    for (int i = 0; i < 23; i++) {
        assert_int_equal(send_to("nobody"), WP_E_UNKNOWN_RECIPIENT);
    }
    pass(5000);
    assert_int_equal(queued("sue", WP__LANE__STAT), 20);
    assert_non_null(strstr(flood_text(), "3 pages from lab"));
    assert_non_null(strstr(flood_text(), "A retry may have arrived"));
}

TEST(an_old_overdue_stat_rings_for_no_new_member)
{
    team_add("ward", NAMES("bob"));
    page.lane = WP__LANE__STAT;
    fixture_id(&f, f.time_ms, page.id);
    assert_int_equal(submit("bob", "ward"), WP_OK);
    pass(UINT64_C(12) * HOUR_MS - 1);
    assert_int_equal(APPLY(members_add, "ward", NAMES("cem"), 1), WP_OK);
    assert_int_equal(queued("cem", page.lane), 1);
    pass(1);
    assert_int_equal(APPLY(members_add, "ward", NAMES("ann"), 1), WP_OK);
    assert_int_equal(queued("ann", page.lane), 0);
    assert_int_equal(wp_machine_stat_totals(f.machine, f.time_ms).overdue, 1);
}

TEST(a_load_test_wakes_no_real_person)
{
    static const char sender[] = "bench-0123456789ab-s", user[] = "bench-0123456789ab-p";
    person_add(user);
    fixture_user(&f, sender, 1);
    lab = (struct sender){sender, "d1", fixture_attach_now(&f, sender, "d1")->attach.epoch, 0};
    cover_set(user, WP_COVER_LOAD_TEST);
    page.lane = WP__LANE__STAT;
    assert_int_equal(send_to(user), WP_OK);
    page.lane = WP__LANE__URGENT;
    assert_int_equal(send_to(user), WP_OK);
    pass(URGENT_MS);
    assert_int_equal(APPLY(deactivate, user), WP_OK);
    assert_int_equal(send_to("bench-0123456789ab-gone"), WP_E_UNKNOWN_RECIPIENT);
    pass(URGENT_MS);
    assert_true(queued("sue", WP__LANE__STAT) + queued("desk", WP__LANE__STAT) == 0);
    assert_true(queued("sue", page.lane) + queued("desk", page.lane) == 0);
}

/* Stored data: level 3 has kept the fallback only as an alias. */
TEST_WITH(an_upgrade_finds_the_fallback, NULL, machine_tear_down)
{
    fixture_init_old_level(&f, 3);
    ward_start();
    assert_int_equal(send_to("nia"), WP_E_NO_DEVICE);
    assert_string_equal(after(0), "");
    fixture_upgrade(&f);
    assert_int_equal(send_to("nia"), WP_E_NO_DEVICE);
    assert_string_equal(after(0), "COVERED sue");
    fallback_set("");
    assert_int_equal(send_to("nia"), WP_E_NO_DEVICE);
    assert_string_equal(after(0), "COVERED desk");
}

static int fallback_change(struct wp_machine *machine, void *target)
{
    return wp_fallback_changed(machine, target, machine->time_ms);
}

/* The signal for the first shard fills the outbox. */
TEST(a_new_fallback_goes_to_every_shard_through_a_full_outbox)
{
    f.limits.outbox_bytes_max = 1;
    fixture_ring(&f, 4);
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, fallback_change, wp_lend_text("desk")), WP_OK);
    for (uint32_t shard = 1; shard <= 4; shard++) {
        if (shard != f.machine->shard) {
            assert_int_equal(wp_outbox_peer(&f.machine->outbox, shard)->last, 1);
        }
    }
}

static int fallback_agree(struct wp_machine *machine, void *owner)
{
    return wp_machine_fallback_agree(machine, owner);
}

TEST(a_restore_gives_a_shard_the_fallback_of_the_aliass_shard)
{
    struct fixture owner; /* It has lost the alias. */
    fixture_init(&owner);
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, fallback_agree, owner.machine), WP_OK);
    f.index++;
    fixture_fini(&owner);
    assert_int_equal(send_to("nia"), WP_E_NO_DEVICE);
    assert_string_equal(after(0), "COVERED desk");
}
