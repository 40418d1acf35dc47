/* The list of a page's people, openings, forwards and links, on one shard and in fake time. The
 * explorer and the simulator cover several shards. */
#include <stdio.h>

#include "router/state/intake/intake.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define URGENT WP__LANE__URGENT
#define ROUTINE WP__LANE__ROUTINE
#define STAT WP__LANE__STAT
#define URGENT_MS UINT64_C(600000)
#define ACTION(name) WP__COMMAND_ROLE__ACTION__##name
#define EVERYBODY NAMES("bob", "cem", "dev", "desk")
#define NOBODY NAMES(NULL)

struct sent {
    uint8_t id[WP_UUID_SIZE];
    struct sender *from;
    const char *address;
    Wp__Lane lane;
};

static struct sender ann, lab;
static Wp__Header next; /* Further members of the next page's header. */
static uint64_t heard[8];
static uint8_t keys;
static const char *const people[] = {"ann", "bob", "cem", "dev", "desk", "eva"};

static struct sender attached(const char *user, const char *device)
{
    return (struct sender){user, device, .epoch = fixture_attach_now(&f, user, device)->attach.epoch};
}

static void ward_start(void)
{
    f.limits.urgent_deadline_s = URGENT_MS / 1000;
    paging_start();
    keys = 0;
    memset(heard, 0, sizeof heard);
    for (size_t i = 0; i < sizeof people / sizeof people[0]; i++) {
        person_enrol(people[i], ++keys);
    }
    fixture_user(&f, "lab", 1);
    ann = attached("ann", "phone");
    lab = attached("lab", "d1");
    cardio_apply(ACTION(ADD), NULL);
    APPLY(team_add, "icu");
    APPLY(team_open, "icu", true);
    f.time_ms += 1000;
    wp__header__init(&next);
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    ward_start();
    return 0;
}

/* Only a page from below level 7 takes forwards, texts and answers that are no acts. */
static int set_up_at_level_6(void **state)
{
    (void)state;
    fixture_init_old_level(&f, 6);
    ward_start();
    return 0;
}

TEST_FIXTURE(set_up, paging_tear_down);

struct parts {
    char devices[8][32];
    Wp__KeyPart items[8], *list[8];
    size_t count;
};

static void parts_add(struct parts *parts, const char *const *users)
{
    for (; *users; users++) {
        for (uint32_t i = 0; i < mailbox(*users)->device_count; i++, parts->count++) {
            const struct wp_device *device = mailbox(*users)->devices[i];
            Wp__KeyPart *part = parts->list[parts->count] = &parts->items[parts->count];
            wp__key_part__init(part);
            part->device = parts->devices[parts->count];
            snprintf(part->device, sizeof parts->devices[0], "%s/%s", *users, device->name);
            part->key_id = device->enrolled->key_id;
        }
    }
}

/* A team's page is encrypted for Bob, its first member. */
static struct sent page_send(
    struct sender *from, const char *address, Wp__Lane lane, const char *const *planned)
{
    uint8_t packed[2048];
    struct sent page = {.from = from, .address = address, .lane = lane};
    const struct wp_address to = wp_address_parse(address);
    struct parts own = {0}, later = {0};
    Wp__Header header = next;
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    fixture_id(&f, f.time_ms, page.id);
    if (next.message_id.len) {
        memcpy(page.id, next.message_id.data, WP_UUID_SIZE);
    }
    header.version = 1;
    header.message_id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    header.sender = wp_lend_text(from->user);
    header.sender_device = wp_lend_text(from->device);
    header.recipient = wp_lend_text(to.name);
    header.to_role = to.kind == WP_ADDRESS_ROLE;
    header.to_team = to.kind == WP_ADDRESS_TEAM;
    header.lane = lane;
    header.sealing = from == &lab ? WP__SEALING__GATEWAY : WP__SEALING__DEVICE;
    if (from == &ann && !header.purpose) {
        header.purpose = WP__PURPOSE__PURPOSE_PAGE;
    }
    if (!header.to_role) {
        parts_add(&own, NAMES(header.to_team ? "bob" : address));
    }
    parts_add(&later, planned);
    envelope.header = &header;
    envelope.body = wp_lend_bytes("ciphertext", 10);
    envelope.key_parts = own.list;
    envelope.n_key_parts = own.count;
    held.parts = later.list;
    held.n_parts = later.count;
    envelope.held = later.count ? &held : NULL;
    assert_int_equal(APPLY(submit_raw, from, wp_slice(packed, wp__envelope__pack(&envelope, packed))), WP_OK);
    wp__header__init(&next);
    return page;
}

static struct sent result_send_to(const char *address, Wp__Lane lane, bool is_update)
{
    static const uint8_t key[WP_ALERT_SIZE] = {7};
    f.time_ms += 1000;
    next.alert = wp_lend_bytes(key, sizeof key);
    next.alert_order = f.time_ms << 24;
    next.is_update = is_update;
    if (address[0] == '%') {
        return page_send(&lab, address, lane, EVERYBODY);
    }
    if (strcmp(address, "desk") == 0) {
        return page_send(&lab, address, lane, NAMES("bob"));
    }
    return page_send(&lab, address, lane, NAMES("cem", "desk"));
}

static struct sent result_send(Wp__Lane lane, bool is_update)
{
    return result_send_to("bob", lane, is_update);
}

/* The user's phone stores all that is queued, and shows nothing. */
static void store(const char *user)
{
    for (Wp__Lane lane = ROUTINE; lane <= STAT; lane++) {
        while (queued(user, lane) > 0) {
            fixture_acknowledge_one(&f, mailbox(user)->number, newest_phone(user)->number, lane,
                wp_lane_row(&mailbox(user)->lanes[lane], 0)->sequence);
        }
    }
}

/* With `link`, the user opens that follow-up. */
static void open_on(const char *user, const struct sent *page, const struct sent *link)
{
    ProtobufCBinaryData id = wp_lend_bytes(link ? link->id : page->id, WP_UUID_SIZE);
    Wp__ReadAsk ask = WP__READ_ASK__INIT;
    Wp__CommandRead command = WP__COMMAND_READ__INIT;
    ask.sender = wp_lend_text(page->from->user);
    ask.from_person = page->from == &ann;
    ask.ids = &id;
    ask.n_ids = 1;
    ask.page = wp_lend_bytes(page->id, link ? WP_UUID_SIZE : 0);
    command.user = wp_lend_text(user);
    command.pages = &ask;
    store(user);
    assert_int_equal(apply(WP_COMMAND_READ, &command.base), WP_OK);
}

static int take(const char *user, const struct sent *page)
{
    return page_answer(WP_COMMAND_ACKNOWLEDGE, user, page->from->user, page->id, true);
}

static void decline(const char *user, const struct sent *page)
{
    assert_int_equal(page_answer(WP_COMMAND_DECLINE, user, page->from->user, page->id, true), WP_OK);
}

static int forward_with(
    const char *by, const char *to, const struct sent *page, bool undone, const struct sent *brought)
{
    ProtobufCBinaryData id = wp_lend_bytes(brought ? brought->id : NULL, WP_UUID_SIZE);
    Wp__ForwardAsk ask = WP__FORWARD_ASK__INIT;
    Wp__CommandForward command = WP__COMMAND_FORWARD__INIT;
    ask.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    ask.sender = wp_lend_text(page->from->user);
    ask.person = wp_lend_text(to);
    ask.undone = undone;
    ask.brought = &id;
    ask.n_brought = brought != NULL;
    command.user = wp_lend_text(by);
    command.message = &ask;
    return apply(WP_COMMAND_FORWARD, &command.base);
}

static void forward(const char *by, const char *to, const struct sent *page)
{
    assert_int_equal(forward_with(by, to, page, false, NULL), WP_OK);
}

static Wp__PageAsk ask_of(const struct sent *page)
{
    Wp__PageAsk ask = WP__PAGE_ASK__INIT;
    ask.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    ask.sender = wp_lend_text(page->from->user);
    ask.address = wp_lend_text(page->address);
    return ask;
}

static struct wp_page_state_reply reply;

/* The list as the user sees it, with "?" after those who are awaited; or the refusal. */
static const char *list_for(const char *user, const struct sent *page)
{
    static char text[128];
    const Wp__PageAsk ask = ask_of(page);
    int error = wp_machine_page(f.machine, user, &ask, &reply);
    size_t used = 0;
    if (error) {
        return wp_error_slug(error);
    }
    text[0] = '\0';
    for (size_t i = 0; i < reply.state.n_people; i++) {
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s%s", used ? " " : "",
            reply.state.people[i]->name, reply.state.people[i]->is_awaited ? "?" : "");
    }
    return text;
}

struct writing {
    const char *const *planned, *const *sent_to;
    const struct sent *recalls;
    const char *awaited;
    size_t body_size;
    const uint32_t *version; /* Of a list that was fetched earlier. */
    bool is_follow_up, is_stale;
    int refusal;
};

static struct sent link_write(const char *writer, const struct sent *page, struct writing how)
{
    static uint8_t body[300000];
    struct sent link = {.lane = URGENT};
    struct parts parts = {0};
    Wp__PageAsk named = ask_of(page);
    Wp__Sealed sealed = WP__SEALED__INIT;
    Wp__LinkAsk ask = WP__LINK_ASK__INIT;
    Wp__CommandLink command = WP__COMMAND_LINK__INIT;
    fixture_id(&f, f.time_ms, link.id);
    parts_add(&parts, how.planned ? how.planned : NOBODY);
    list_for(page->from->user, page);
    sealed.body = wp_lend_bytes(body, how.body_size + 1);
    sealed.held = parts.list;
    sealed.n_held = parts.count;
    ask.page = &named;
    ask.id = wp_lend_bytes(how.recalls ? how.recalls->id : link.id, WP_UUID_SIZE);
    ask.recalled = how.recalls != NULL;
    ask.lane = URGENT;
    ask.sealed = &sealed;
    ask.version = reply.state.version - how.is_stale;
    if (how.version) {
        ask.version = *how.version;
    }
    ask.is_follow_up = how.is_follow_up;
    ask.awaited = wp_lend_text(how.awaited ? how.awaited : "");
    ask.sent_to = (char **)(uintptr_t)how.sent_to;
    while (how.sent_to && how.sent_to[ask.n_sent_to]) {
        ask.n_sent_to++;
    }
    command.user = wp_lend_text(writer);
    command.device = wp_lend_text("phone");
    command.message = &ask;
    assert_int_equal(apply(WP_COMMAND_LINK, &command.base), how.refusal);
    return link;
}

#define LINK(writer, page, ...) link_write(writer, page, (struct writing){__VA_ARGS__})

/* What is queued for the user of a message: "nothing", "notice", "text" or "quiet text". */
static const char *got(const char *user, const struct sent *message)
{
    for (Wp__Lane lane = ROUTINE; lane <= STAT; lane++) {
        for (uint32_t i = 0; i < queued(user, lane); i++) {
            const struct wp_row *row = wp_lane_row(&mailbox(user)->lanes[lane], i);
            if (memcmp(row->id, message->id, WP_UUID_SIZE) != 0) {
                continue;
            }
            if (envelope_at(user, lane, i)->n_key_parts == 0) {
                return "notice";
            }
            return row->quiet ? "quiet text" : "text";
        }
    }
    return "nothing";
}

static const char *news(const char *user)
{
    return receipts_take(user, &heard[mailbox(user)->number]);
}

/* Whether the newest urgent message of the user is the cluster's, and has these words. */
static bool is_told(const char *user, const char *words)
{
    if (queued(user, URGENT) == 0) {
        return false;
    }
    const Wp__Envelope *envelope = envelope_at(user, URGENT, queued(user, URGENT) - 1);
    return memmem(envelope->body.data, envelope->body.len, words, strlen(words)) != NULL;
}

static enum wp_page_state state_of(const struct sent *page)
{
    return wp_trace_newest(f.machine, page->id)->page.state;
}

static void holder_set(const char *user)
{
    cardio_apply(ACTION(OVERRIDE_ADD), user);
}

TEST(a_stored_page_warns_its_sender_unless_it_is_opened)
{
    const struct sent unread = page_send(&ann, "bob", URGENT, NOBODY);
    const struct sent read = page_send(&ann, "cem", URGENT, NOBODY);
    store("bob");
    open_on("cem", &read, NULL);
    assert_string_equal(news("ann"), "DELIVERED bob, DELIVERED cem");
    assert_string_equal(list_for("ann", &unread), "bob?");
    assert_string_equal(list_for("cem", &read), "cem");
    pass(URGENT_MS - 1);
    assert_string_equal(news("ann"), "");
    pass(1);
    assert_string_equal(news("ann"), "UNOPENED bob");
    assert_int_equal(state_of(&unread), WP_PAGE_ROUTED);
    assert_string_equal(got("desk", &unread), "nothing");
}

TEST(a_page_that_the_step_of_a_vacant_role_only_stores_warns_its_sender)
{
    cardio_apply(ACTION(STEPS), "cem");
    const struct sent page = page_send(&ann, "%cardio", URGENT, EVERYBODY);
    pass(3000);
    assert_string_equal(got("cem", &page), "text");
    store("cem");
    assert_null(strstr(news("ann"), "UNOPENED"));
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "UNOPENED cardio");
}

TEST(a_late_delivery_gets_a_deadline_of_its_own)
{
    page_send(&ann, "bob", URGENT, NOBODY);
    pass(URGENT_MS);
    store("bob");
    pass(URGENT_MS - 1);
    assert_string_equal(news("ann"), "DELAYED bob, DELIVERED bob");
    pass(1);
    assert_string_equal(news("ann"), "UNOPENED bob");
}

TEST(delivery_counts_for_a_reply)
{
    next.purpose = WP__PURPOSE__PURPOSE_OTHER;
    page_send(&ann, "bob", URGENT, NOBODY);
    store("bob");
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "DELIVERED bob");
}

TEST(only_an_unopened_page_follows_its_role)
{
    holder_set("bob");
    const struct sent unread = page_send(&ann, "%cardio", URGENT, EVERYBODY);
    const struct sent routine = page_send(&ann, "%cardio", ROUTINE, EVERYBODY);
    const struct sent read = page_send(&lab, "%cardio", URGENT, EVERYBODY);
    open_on("bob", &read, NULL);
    news("ann");
    holder_set("cem");
    assert_string_equal(got("cem", &unread), "text");
    assert_string_equal(got("cem", &routine), "text");
    assert_string_equal(got("cem", &read), "nothing");
    assert_string_equal(list_for("cem", &unread), "bob cem?");

    open_on("bob", &unread, NULL); /* On the way home. */
    assert_int_equal(state_of(&unread), WP_PAGE_UNOPENED);
    open_on("cem", &unread, NULL);
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "ROUTED cem, ROUTED cem"); /* There is no second final receipt. */
    assert_int_equal(state_of(&unread), WP_PAGE_ROUTED);
}

TEST(a_page_follows_across_a_gap_but_not_after_twelve_hours)
{
    holder_set("bob");
    const struct sent page = page_send(&lab, "%cardio", URGENT, EVERYBODY);
    store("bob");
    pass(UINT64_C(2) * HOUR_MS);
    holder_set("cem");
    assert_string_equal(got("cem", &page), "text");
    pass(UINT64_C(10) * HOUR_MS);
    holder_set("dev");
    assert_string_equal(got("dev", &page), "nothing");
    assert_null(wp_trace_newest(f.machine, page.id)->held);
}

TEST(a_result_that_no_phone_has_goes_onward_if_the_new_holder_has_no_key)
{
    holder_set("bob");
    const struct sent page = page_send(&lab, "%cardio", ROUTINE, NAMES("bob", "desk"));
    holder_set("cem");
    pass(3000);
    assert_string_equal(got("cem", &page), "notice");
    assert_string_equal(got("desk", &page), "text");
}

static void last_resort_clear(void)
{
    f.limits.default_cover[0] = '\0';
    fixture_restart(&f);
}

static uint64_t returned_count(void)
{
    return f.machine->traces.incidents[WP_INCIDENT_RETURNED].count;
}

/* Bob's phone is off, Cem has no key part, and there is neither a fallback nor a last resort. */
TEST(a_queued_result_without_a_successor_warns_the_operator_and_goes_on_following_its_role)
{
    last_resort_clear();
    holder_set("bob");
    const struct sent page = page_send(&lab, "%cardio", URGENT, NAMES("bob", "dev"));
    holder_set("cem");
    pass(3000);
    assert_int_equal(returned_count(), 1);
    holder_set("dev");
    assert_string_equal(got("dev", &page), "text");
    assert_int_equal(state_of(&page), WP_PAGE_UNOPENED);
    open_on("dev", &page, NULL);
    assert_int_equal(state_of(&page), WP_PAGE_ROUTED);
    assert_int_equal(returned_count(), 1);
}

TEST(a_late_result_without_a_successor_follows_its_team_for_twelve_hours)
{
    last_resort_clear();
    APPLY(members_add, "icu", NAMES("bob"), 1);
    const struct sent page = page_send(&lab, "#icu", URGENT, NAMES("cem", "dev"));
    pass(URGENT_MS);
    assert_true(wp_page_has(&wp_trace_newest(f.machine, page.id)->page, WP_STEP_DELAYED));
    APPLY(members_add, "icu", NAMES("cem"), 1);
    assert_string_equal(got("cem", &page), "text");
    pass(UINT64_C(12) * HOUR_MS);
    assert_int_equal(state_of(&page), WP_PAGE_ROUTED);
    assert_null(wp_trace_newest(f.machine, page.id)->held);
}

TEST(a_result_that_was_never_queued_is_still_returned)
{
    last_resort_clear();
    const struct sent page = page_send(&lab, "%cardio", URGENT, EVERYBODY);
    pass(3000);
    assert_int_equal(state_of(&page), WP_PAGE_RETURNED);
    holder_set("bob");
    assert_string_equal(got("bob", &page), "nothing");
}

/* No time passes, so the new role is as old as the pages that went to the removed one. */
static void role_replace(const char *holder)
{
    cardio_apply(ACTION(REMOVE), NULL);
    restart();
    cardio_apply(ACTION(ADD), NULL);
    restart();
    holder_set(holder);
}

TEST(a_new_role_gets_no_page_of_a_removed_role_of_its_name)
{
    holder_set("bob");
    const struct sent ended = page_send(&ann, "%cardio", STAT, EVERYBODY);
    take("bob", &ended);
    const struct sent stat = page_send(&ann, "%cardio", STAT, EVERYBODY);
    const struct sent unopened = page_send(&lab, "%cardio", URGENT, EVERYBODY);
    role_replace("cem");
    assert_string_equal(got("cem", &stat), "nothing");
    assert_string_equal(got("cem", &unopened), "nothing");
    list_for("ann", &ended);
    assert_string_equal(reply.state.holder, "");

    const struct sent later = page_send(&ann, "%cardio", STAT, EVERYBODY);
    holder_set("dev");
    assert_string_equal(got("dev", &later), "text");
}

TEST(a_new_role_does_not_cover_in_place_of_a_removed_role_of_its_name)
{
    holder_set("dev");
    cover_set("bob", "%cardio");
    const struct sent stat = page_send(&ann, "bob", STAT, EVERYBODY);
    pass(DEADLINE_MS);
    holder_set("eva");
    assert_string_equal(got("eva", &stat), "notice");
    role_replace("cem");
    assert_string_equal(got("cem", &stat), "nothing");
}

/* Stored data: the role and the first page are from level 5. */
TEST_WITH(a_page_tells_roles_apart_by_the_rules_of_its_own_level, NULL, paging_tear_down)
{
    fixture_init_old_level(&f, 5);
    ward_start();
    holder_set("bob");
    const struct sent before = page_send(&ann, "%cardio", STAT, EVERYBODY);
    fixture_upgrade(&f);
    const struct sent after = page_send(&ann, "%cardio", STAT, EVERYBODY);
    holder_set("dev"); /* The role is from before the upgrade. */
    assert_string_equal(got("dev", &after), "text");
    role_replace("cem");
    assert_string_equal(got("cem", &before), "text");
    assert_string_equal(got("cem", &after), "nothing");
}

TEST(a_result_that_has_followed_its_role_does_not_expire_unnoticed)
{
    holder_set("bob");
    next.ttl_ms = 60000;
    const struct sent page = page_send(&lab, "%cardio", ROUTINE, EVERYBODY);
    holder_set("cem");
    pass(120000);
    fixture_expire_now(&f, 100);
    assert_string_equal(got("bob", &page), "nothing");
    assert_string_equal(got("cem", &page), "text");
}

TEST(a_new_member_without_a_key_gets_a_notice_and_the_readers_are_asked)
{
    APPLY(members_add, "icu", NAMES("bob"), 1);
    const struct sent page = page_send(&ann, "#icu", URGENT, NOBODY);
    store("bob");
    news("ann");
    APPLY(members_add, "icu", NAMES("cem"), 1);
    assert_string_equal(news("ann"), "RESEND cem");
    pass(3000);
    assert_string_equal(got("cem", &page), "notice");
    assert_true(is_told("cem", "call ann"));
    assert_string_equal(news("bob"), "WANTED cem");
}

TEST(unopened_results_stay_with_their_reader_unless_the_policy_says_otherwise)
{
    holder_set("bob");
    for (int i = 0; i < 80; i++) {
        page_send(&lab, "%cardio", URGENT, EVERYBODY);
    }
    store("bob");
    pass(3 * URGENT_MS);
    assert_int_equal(queued("desk", URGENT), 0);

    f.limits.reroute_unopened = 1;
    fixture_restart(&f);
    const struct sent page = page_send(&lab, "bob", URGENT, NAMES("desk"));
    store("bob");
    pass(URGENT_MS);
    assert_string_equal(got("desk", &page), "text");
    open_on("desk", &page, NULL);
    assert_int_equal(state_of(&page), WP_PAGE_ROUTED);
}

TEST(the_desk_hears_once_of_the_unopened_results_on_a_last_phone)
{
    const struct sent read = page_send(&lab, "cem", URGENT, NAMES("desk"));
    open_on("cem", &read, NULL);
    page_send(&lab, "cem", ROUTINE, NAMES("desk"));
    store("cem");
    APPLY(deactivate, "cem");
    assert_int_equal(queued("desk", URGENT), 0);

    page_send(&lab, "bob", URGENT, NAMES("desk"));
    page_send(&lab, "bob", URGENT, NAMES("desk"));
    store("bob");
    pass(UINT64_C(24) * HOUR_MS);
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_true(is_told("desk", "bob has no usable device now, and never opened"));
    fixture_restart(&f);
    APPLY(deactivate, "bob");
    assert_int_equal(queued("desk", URGENT), 1);

    page_send(&lab, "dev", URGENT, NAMES("desk"));
    store("dev");
    APPLY(deactivate, "dev");
    assert_true(is_told("desk", "dev has no usable device now"));
}

TEST(the_desk_hears_of_an_unopened_result_on_the_holders_last_phone)
{
    holder_set("bob");
    page_send(&lab, "%cardio", URGENT, EVERYBODY);
    store("bob");
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_true(is_told("desk", "bob has no usable device now, and never opened"));
}

TEST(the_desk_is_warned_in_place_of_a_sender_without_a_phone)
{
    page_send(&ann, "bob", URGENT, NOBODY);
    store("bob");
    pass(URGENT_MS);
    assert_int_equal(queued("desk", URGENT), 0);

    page_send(&ann, "bob", URGENT, NOBODY);
    store("bob");
    page_send(&ann, "cem", URGENT, NOBODY); /* His phone is off. */
    assert_int_equal(APPLY(lock, "ann", "phone", true), WP_OK);
    pass(URGENT_MS);
    assert_int_equal(queued("desk", URGENT), 2);
    assert_true(is_told("desk", "cannot be warned"));
}

TEST(a_phone_that_was_unused_for_a_week_gets_what_the_desktop_has_stored)
{
    const uint32_t phone = newest_phone("bob")->number;
    assert_int_equal(fixture_enrol_now(&f, "bob", "desktop", ++keys)->error, WP_OK);
    prekey_put("bob", PREKEY_CURRENT);
    f.time_ms += UINT64_C(8) * 24 * HOUR_MS;
    attached("bob", "desktop");
    lab = attached("lab", "d1");
    page_send(&lab, "bob", URGENT, NOBODY);
    const uint64_t sequence = mailbox("bob")->lanes[URGENT].tail;
    fixture_acknowledge_one(&f, mailbox("bob")->number, newest_phone("bob")->number, URGENT, sequence);
    assert_string_equal(fixture_pending(&f, mailbox("bob")->number, phone, URGENT), "1");
    fixture_acknowledge_one(&f, mailbox("bob")->number, phone, URGENT, sequence);
    assert_int_equal(queued("bob", URGENT), 0);
}

TEST(a_cover_whom_a_person_chooses_is_audited)
{
    uint64_t audited = fixture_rows(&f, WP_KEY_AUDIT);
    assert_int_equal(duty_off_until("bob", "", 0), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_AUDIT), audited);
    assert_int_equal(duty_off_until("bob", "cem", 0), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_AUDIT), audited + 1);
}

TEST(a_stored_correction_goes_onward_only_if_somebody_has_seen_the_earlier_text)
{
    result_send(URGENT, false);
    store("bob");
    struct sent page = result_send(URGENT, false);
    store("bob");
    pass(URGENT_MS);
    assert_int_equal(queued("desk", URGENT), 0);

    open_on("bob", &page, NULL);
    result_send(URGENT, true);
    store("bob");
    pass(URGENT_MS);
    assert_int_equal(queued("desk", URGENT), 0);

    page = result_send(URGENT, false);
    store("bob");
    pass(URGENT_MS);
    assert_string_equal(got("desk", &page), "text");
    assert_true(is_told("desk", "that bob has seen"));
}

TEST(the_step_of_a_vacant_role_does_not_open_a_correction_for_the_former_holder)
{
    cardio_apply(ACTION(STEPS), "cem");
    holder_set("bob");
    const struct sent first = result_send_to("%cardio", URGENT, false);
    open_on("bob", &first, NULL);
    pass(UINT64_C(2) * HOUR_MS);
    const struct sent correction = result_send_to("%cardio", URGENT, false);
    pass(3000);
    store("bob");
    open_on("cem", &correction, NULL);
    pass(URGENT_MS);
    assert_string_equal(got("desk", &correction), "text");
    assert_true(is_told("desk", "that bob has seen"));
}

TEST(the_desk_that_has_a_correction_is_told_who_has_not_seen_it)
{
    const struct sent first = result_send(URGENT, false);
    open_on("bob", &first, NULL);
    const struct sent correction = result_send_to("desk", URGENT, false);
    open_on("desk", &correction, NULL);
    pass(URGENT_MS);
    assert_true(is_told("desk", "that bob has seen"));
    assert_int_equal(state_of(&correction), WP_PAGE_ROUTED);
}

TEST(a_new_holder_who_has_the_name_of_a_former_cover_needs_the_text)
{
    cardio_apply(ACTION(STEPS), "cem");
    holder_set("bob");
    const struct sent page = page_send(&lab, "%cardio", URGENT, NAMES("bob", "desk"));
    pass(URGENT_MS);
    assert_string_equal(got("cem", &page), "notice");

    pass(URGENT_MS);
    assert_string_equal(got("desk", &page), "text");
    assert_int_equal(APPLY(deactivate, "cem"), WP_OK);
    assert_int_equal(APPLY(reuse, "cem"), WP_OK);
    assert_int_equal(fixture_enrol_now(&f, "cem", "new", ++keys)->error, WP_OK);
    phone_ready("cem");
    pass(1000);
    holder_set("cem");
    assert_string_equal(got("cem", &page), "notice");
    store("cem");
    assert_int_equal(state_of(&page), WP_PAGE_ROUTING);
}

TEST(a_corrected_stat_is_owed_to_whoever_took_the_earlier_one)
{
    cover_set("bob", "cem");
    for (int opens = 1; opens >= 0; opens--) {
        const struct sent first = result_send(STAT, false);
        pass(DEADLINE_MS);
        assert_int_equal(take("cem", &first), WP_OK);
        const struct sent correction = result_send(STAT, false);
        assert_int_equal(take("bob", &correction), WP_OK);
        assert_string_equal(list_for("bob", &correction), "bob cem?");
        if (opens) {
            open_on("cem", &correction, NULL);
        }
        pass(DEADLINE_MS);
        assert_int_equal(is_told("bob", "that cem has seen"), !opens);
        assert_int_equal(is_told("desk", "that cem has seen"), !opens);
    }
}

TEST_WITH(
    a_correction_is_not_owed_to_somebody_who_has_handed_the_page_over, set_up_at_level_6, paging_tear_down)
{
    const struct sent first = result_send(STAT, false);
    take("bob", &first);
    forward("bob", "cem", &first);
    take("cem", &first);
    const struct sent correction = result_send(STAT, false);
    assert_string_equal(got("bob", &correction), "text");
    assert_int_equal(take("cem", &correction), WP_OK);
    pass(DEADLINE_MS);
    assert_int_equal(queued("desk", URGENT), 0);
}

TEST_WITH(the_reader_of_an_open_stat_is_rung_and_can_end_it, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", STAT, NAMES("desk"));
    assert_int_equal(take("cem", &page), WP_E_NOT_FOUND);
    assert_int_equal(forward_with("dev", "cem", &page, false, NULL), WP_E_NOT_FOUND);
    forward("bob", "cem", &page);
    assert_true(is_rung("cem"));
    assert_int_equal(take("cem", &page), WP_OK);
    pass(DEADLINE_MS);
    assert_string_equal(news("ann"), "ACKNOWLEDGED_COVER cem");
    assert_false(is_rung("cem"));
    assert_string_equal(got("desk", &page), "nothing");
}

TEST(somebody_who_has_declined_is_no_longer_awaited)
{
    const struct sent page = page_send(&ann, "bob", STAT, NAMES("desk"));
    page_answer(WP_COMMAND_DECLINE, "bob", "ann", page.id, true);
    pass(0);
    assert_string_equal(list_for("ann", &page), "bob desk?");
}

TEST_WITH(
    a_forward_does_not_postpone_the_escalation_and_ends_with_the_stat, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", STAT, NAMES("desk"));
    pass(DEADLINE_MS - 1000);
    forward("bob", "cem", &page);
    pass(1000);
    assert_string_equal(got("desk", &page), "text");
    take("desk", &page);
    pass(0);
    assert_string_equal(news("cem"), "ACKNOWLEDGED_COVER desk");
    assert_false(is_rung("cem"));
}

TEST_WITH(a_forward_that_is_not_taken_returns, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", STAT, NOBODY);
    take("bob", &page);
    forward("bob", "cem", &page);
    news("ann");
    news("bob");
    assert_string_equal(list_for("cem", &page), "bob cem?");
    assert_true(is_rung("cem") && !is_rung("bob"));
    assert_int_equal(overdue_count(), 0);
    pass(DEADLINE_MS);
    assert_string_equal(news("ann"), "RETURNED cem");
    assert_string_equal(news("bob"), "RETURNED cem");
    assert_false(is_rung("cem"));
    assert_int_equal(queued("desk", URGENT), 0);
}

TEST_WITH(a_page_that_its_closing_has_overtaken_is_still_a_systems, set_up_at_level_6, paging_tear_down)
{
    uint8_t id[WP_UUID_SIZE];
    Wp__RecallAsk ask = WP__RECALL_ASK__INIT;
    Wp__CommandSenderClose command = WP__COMMAND_SENDER_CLOSE__INIT;
    fixture_id(&f, f.time_ms, id);
    ask.id = next.message_id = wp_lend_bytes(id, WP_UUID_SIZE);
    ask.address = wp_lend_text("bob");
    ask.lane = STAT;
    command.user = wp_lend_text("lab");
    command.device = wp_lend_text("d1");
    command.message = &ask;
    assert_int_equal(apply(WP_COMMAND_SENDER_CLOSE, &command.base), WP_OK);
    const struct sent page = page_send(&lab, "bob", STAT, NOBODY);
    assert_int_equal(state_of(&page), WP_PAGE_CLOSED);
    fixture_restart(&f);
    assert_true(wp_trace_newest(f.machine, id)->page.head.from_system);
    forward("bob", "cem", &page);
    news("bob");
    news("lab");
    pass(DEADLINE_MS);
    assert_string_equal(news("bob"), "RETURNED cem");
    assert_string_equal(news("lab"), "");
}

TEST_WITH(the_senders_own_readers_hear_that_a_stat_is_overdue, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", STAT, NOBODY);
    forward("ann", "cem", &page);
    decline("cem", &page);
    pass(DEADLINE_MS - 1);
    forward("bob", "desk", &page);
    assert_string_equal(news("cem"), "");
    pass(1);
    assert_string_equal(news("cem"), "UNOPENED bob");
    assert_string_equal(news("desk"), "");
    forward("ann", "dev", &page);
    assert_string_equal(news("dev"), "");
    decline("dev", &page);
    assert_string_equal(news("dev"), "UNOPENED bob");
}

TEST_WITH(the_senders_own_readers_hear_that_an_urgent_page_is_late, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", URGENT, NOBODY);
    forward("ann", "cem", &page);
    decline("cem", &page);
    pass(URGENT_MS - 1);
    assert_string_equal(news("cem"), "");
    pass(1);
    assert_string_equal(news("cem"), "UNOPENED bob");
    forward("ann", "dev", &page);
    decline("dev", &page);
    assert_string_equal(news("dev"), "UNOPENED bob");
}

TEST(a_page_that_arrived_late_keeps_its_deadline_when_the_time_is_set_forward)
{
    page_send(&ann, "bob", URGENT, NOBODY);
    pass(URGENT_MS);
    store("bob");
    news("ann");
    time_step(HOUR_MS);
    pass(URGENT_MS - 1);
    assert_string_equal(news("ann"), "");
    pass(1);
    assert_string_equal(news("ann"), "UNOPENED bob");
}

TEST_WITH(a_forward_keeps_its_deadline_when_the_time_is_set_forward, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", STAT, NOBODY);
    take("bob", &page);
    forward("bob", "cem", &page);
    news("bob");
    time_step(HOUR_MS);
    pass(DEADLINE_MS - 1);
    assert_string_equal(news("bob"), "");
    pass(1);
    assert_string_equal(news("bob"), "RETURNED cem");
}

TEST_WITH(the_forward_of_a_routine_page_has_a_whole_shift, set_up_at_level_6, paging_tear_down)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", ROUTINE, NAMES("bob"));
    take("bob", &page);
    forward("bob", "cem", &page);
    news("bob");
    pass(UINT64_C(12) * HOUR_MS - 1);
    assert_string_equal(news("bob"), "");
    pass(1);
    assert_string_equal(news("bob"), "RETURNED cem");
}

TEST_WITH(one_take_ends_the_forwarders_other_forwards, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", STAT, NOBODY);
    take("bob", &page);
    forward("bob", "cem", &page);
    forward("bob", "dev", &page);
    take("dev", &page);
    news("bob");
    pass(DEADLINE_MS);
    assert_string_equal(news("bob"), "");
    assert_false(is_rung("cem"));
}

TEST_WITH(
    a_forward_returns_to_the_address_if_the_forwarder_has_no_device, set_up_at_level_6, paging_tear_down)
{
    holder_set("bob");
    const struct sent page = page_send(&lab, "%cardio", URGENT, EVERYBODY);
    open_on("bob", &page, NULL);
    forward("bob", "cem", &page);
    holder_set("dev");
    APPLY(device_remove, "bob", "phone");
    assert_int_equal(page_answer(WP_COMMAND_DECLINE, "cem", "lab", page.id, true), WP_OK);
    assert_true(is_told("dev", "forwarded to cem, who has not taken it"));
}

TEST_WITH(a_cover_gets_the_follow_up_with_the_stat, set_up_at_level_6, paging_tear_down)
{
    cover_set("bob", "cem");
    const struct sent page = page_send(&ann, "bob", STAT, NAMES("cem", "desk"));
    const struct sent link =
        LINK("ann", &page, .planned = NAMES("bob", "cem", "desk"), .sent_to = NAMES("bob"));
    assert_string_equal(got("bob", &link), "nothing");
    assert_string_equal(got("cem", &link), "nothing");
    pass(DEADLINE_MS);
    assert_string_equal(got("cem", &link), "text");
    assert_int_equal(envelope_at("cem", URGENT, 0)->n_key_parts, 1);
    assert_string_equal(got("desk", &link), "nothing");

    take("cem", &page);
    assert_int_equal(wp_machine_traces(f.machine)->link_bytes, 0);
    const struct sent later = LINK("cem", &page, .planned = NAMES("ann", "bob"));
    assert_string_equal(got("ann", &later), "text");
    assert_string_equal(got("bob", &later), "quiet text");
}

TEST_WITH(a_reader_who_lacks_a_message_is_shown_that, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", STAT, NOBODY);
    take("bob", &page);
    const struct sent first = LINK("ann", &page, .sent_to = NAMES("bob"));
    const struct sent second = LINK("ann", &page, .sent_to = NAMES("bob"));
    news("ann");
    news("bob");
    assert_int_equal(forward_with("bob", "cem", &page, false, &first), WP_OK);
    assert_string_equal(got("cem", &first), "nothing");
    assert_string_equal(got("cem", &second), "notice");
    assert_string_equal(news("ann"), "WANTED cem");
    assert_string_equal(news("bob"), "WANTED cem");
    LINK("ann", &page, .is_stale = true, .refusal = WP_E_STALE_DEVICES);
}

TEST_WITH(only_the_people_on_the_list_take_part, set_up_at_level_6, paging_tear_down)
{
    APPLY(members_add, "icu", NAMES("bob", "dev"), 2);
    const struct sent page = page_send(&ann, "#icu", STAT, NOBODY);
    assert_string_equal(list_for("cem", &page), "not-found");
    LINK("cem", &page, .refusal = WP_E_NOT_FOUND);
    forward("bob", "cem", &page);
    assert_string_equal(list_for("cem", &page), "bob? dev? cem?");
    assert_int_equal(forward_with("bob", "cem", &page, true, NULL), WP_OK);
    APPLY(members_remove, "icu", NAMES("dev"), 1);
    const struct sent link = LINK("ann", &page, .planned = EVERYBODY);
    assert_string_equal(got("bob", &link), "text");
    assert_string_equal(got("cem", &link), "nothing");
    assert_string_equal(got("dev", &link), "nothing");
    assert_string_equal(got("desk", &link), "nothing");
    assert_string_equal(list_for("dev", &page), "not-found");
}

TEST_WITH(a_member_who_is_also_the_cover_stays_on_the_list_after_leaving_the_team, set_up_at_level_6,
    paging_tear_down)
{
    APPLY(members_add, "icu", NAMES("bob", "dev"), 2);
    cover_set("#icu", "bob");
    const struct sent page = page_send(&ann, "#icu", STAT, EVERYBODY);
    const struct sent first = LINK("ann", &page, .planned = EVERYBODY);
    assert_string_equal(got("bob", &first), "text");
    store("bob");
    pass(DEADLINE_MS);
    assert_string_equal(got("bob", &page), "text");
    assert_string_equal(got("bob", &first), "nothing"); /* He gets no second copy. */
    APPLY(members_remove, "icu", NAMES("bob"), 1);
    const struct sent second = LINK("ann", &page, .planned = EVERYBODY);
    assert_string_equal(got("bob", &second), "text");
}

TEST_WITH(a_follow_up_is_owed_to_the_taker, set_up_at_level_6, paging_tear_down)
{
    cover_set("bob", "cem");
    const struct sent page = page_send(&ann, "bob", STAT, NAMES("cem"));
    pass(DEADLINE_MS);
    take("cem", &page);
    struct sent link = LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true);
    open_on("cem", &page, &link);
    news("ann");
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "");

    link = LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true);
    store("cem");
    open_on("bob", &page, &link);
    news("ann");
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "UNOPENED cem");
}

TEST_WITH(the_desk_hears_of_an_unopened_follow_up_only_if_its_sender_has_no_phone, set_up_at_level_6,
    paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", STAT, NOBODY);
    take("bob", &page);
    LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true);
    pass(URGENT_MS);
    assert_int_equal(queued("desk", URGENT), 0);

    const struct sent opened = LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true);
    open_on("bob", &page, &opened);
    LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true);
    assert_int_equal(APPLY(lock, "ann", "phone", true), WP_OK);
    pass(URGENT_MS);
    assert_int_equal(queued("desk", URGENT), 1);
    assert_true(is_told("desk", "bob has not opened a follow-up to a page from ann"));
}

TEST_WITH(the_desk_is_told_to_call_the_role_if_nobody_has_taken_its_page, set_up_at_level_6, paging_tear_down)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", URGENT, EVERYBODY);
    open_on("bob", &page, NULL);
    LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true);
    assert_int_equal(APPLY(lock, "ann", "phone", true), WP_OK);
    pass(URGENT_MS);
    assert_true(is_told("desk", "%cardio has not opened a follow-up to a page from ann"));
}

TEST_WITH(follow_ups_and_a_forward_can_be_due_at_once, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", URGENT, NOBODY);
    take("bob", &page);
    LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true);
    LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true);
    forward("bob", "cem", &page);
    news("ann");
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "UNOPENED bob, UNOPENED bob, RETURNED cem");
}

TEST_WITH(a_follow_up_also_goes_to_the_next_holder, set_up_at_level_6, paging_tear_down)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", STAT, EVERYBODY);
    take("bob", &page);
    holder_set("cem");
    list_for("ann", &page);
    assert_string_equal(reply.state.holder, "cem");
    const struct sent link = LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true);
    assert_string_equal(got("cem", &link), "text");
    open_on("cem", &page, &link);
    news("ann");
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "");
}

/* Ann fetches the list while Cem holds the role, and it passes to Dev before her follow-up arrives. */
TEST_WITH(
    a_follow_up_that_was_encrypted_for_an_earlier_holder_is_refused, set_up_at_level_6, paging_tear_down)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", STAT, EVERYBODY);
    take("bob", &page);
    holder_set("cem");
    list_for("ann", &page);
    const uint32_t version = reply.state.version;
    holder_set("dev");
    const struct sent stale = LINK("ann", &page, .planned = NAMES("bob", "cem"), .is_follow_up = true,
        .version = &version, .refusal = WP_E_STALE_DEVICES);
    assert_string_equal(got("dev", &stale), "nothing");
    const struct sent link = LINK("ann", &page, .planned = NAMES("bob", "dev"), .is_follow_up = true);
    assert_string_equal(got("dev", &link), "text");
}

TEST_WITH(a_new_holder_hears_of_a_reply_that_has_crossed_the_follow_up, set_up_at_level_6, paging_tear_down)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", STAT, EVERYBODY);
    take("bob", &page);
    const struct sent passed_on = LINK("bob", &page, .planned = NAMES("ann"));
    holder_set("cem");
    list_for("ann", &page);
    const uint32_t version = reply.state.version;
    const struct sent crossed = LINK("bob", &page, .planned = NAMES("ann"));
    news("bob");
    const struct sent link =
        LINK("ann", &page, .planned = NAMES("bob", "cem"), .is_follow_up = true, .version = &version);
    assert_string_equal(got("cem", &link), "text");
    assert_string_equal(got("cem", &crossed), "notice");
    assert_string_equal(news("bob"), "WANTED cem");
    assert_string_equal(got("cem", &passed_on), "nothing"); /* Ann's phone has sent that. */
}

TEST_WITH(only_the_holder_whom_a_follow_up_awaits_can_open_it, set_up_at_level_6, paging_tear_down)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", STAT, EVERYBODY);
    take("bob", &page);
    holder_set("cem");
    const char *const openers[] = {"bob", "cem"}, *const warnings[] = {"UNOPENED cem", ""};
    for (size_t i = 0; i < 2; i++) {
        const struct sent link =
            LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true, .awaited = "cem");
        open_on(openers[i], &page, &link);
        news("ann");
        pass(URGENT_MS);
        assert_string_equal(news("ann"), warnings[i]);
    }

    /* Somebody who is not responsible for the page is not awaited. */
    const struct sent link =
        LINK("ann", &page, .planned = EVERYBODY, .is_follow_up = true, .awaited = "desk");
    open_on("bob", &page, &link);
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "");
}

TEST_WITH(a_recalled_link_is_withdrawn_and_goes_to_nobody_else, set_up_at_level_6, paging_tear_down)
{
    cover_set("bob", "cem");
    const struct sent page = page_send(&ann, "bob", STAT, NAMES("cem"));
    const struct sent link = LINK("ann", &page, .planned = EVERYBODY);
    LINK("bob", &page, .recalls = &link, .refusal = WP_E_NOT_FOUND);
    LINK("ann", &page, .recalls = &link);
    assert_string_equal(got("bob", &link), "nothing");
    assert_string_equal(news("bob"), "RECALLED ann");
    pass(DEADLINE_MS);
    assert_string_equal(got("cem", &link), "nothing");
}

TEST_WITH(the_number_and_size_of_links_are_bounded, set_up_at_level_6, paging_tear_down)
{
    const struct sent page = page_send(&ann, "bob", STAT, NOBODY);
    for (uint32_t i = 0; i < 4; i++) {
        LINK(
            "ann", &page, .planned = NAMES("cem"), .body_size = 290000, .refusal = i < 3 ? WP_OK : WP_E_FULL);
    }
    for (uint32_t i = 3; i <= WP_PAGE_LINKS_MAX; i++) {
        LINK("ann", &page, .refusal = i < WP_PAGE_LINKS_MAX ? WP_OK : WP_E_FULL);
    }
    take("bob", &page);
    pass(UINT64_C(8) * 24 * HOUR_MS);
    assert_null(wp_trace_newest(f.machine, page.id));
}

TEST(a_role_plans_for_its_eligible_people)
{
    struct wp_plan_part part;
    Wp__PlanAsk ask = WP__PLAN_ASK__INIT;
    ask.address = wp_lend_text("%cardio");
    cardio_apply(ACTION(ELIGIBLE), "cem");
    holder_set("bob");
    assert_int_equal(wp_machine_plan(f.machine, &ask, f.time_ms, &part), WP_OK);
    assert_int_equal(part.plan.n_eligible, 1);
    assert_string_equal(part.plan.eligible[0], "cem");
}

/* The policy urgent_climbs. */

static void climbing_start(void)
{
    f.limits.urgent_climbs = 1;
    fixture_restart(&f);
    cover_set("bob", "cem");
    cover_set("cem", "dev");
}

#define REMINDED_SIZE 64U

static void untaken_note(void *context, uint64_t number, uint64_t asked_ms)
{
    (void)asked_ms;
    char *names = context;
    size_t used = strlen(names);
    (void)snprintf(names + used, REMINDED_SIZE - used, " %s", wp_machine_mailbox(f.machine, number)->user);
}

/* Whose phones ring again, each after a blank. */
static const char *reminded(void)
{
    static char names[REMINDED_SIZE];
    names[0] = '\0';
    wp_machine_untaken_each(f.machine, 0, untaken_note, names);
    return names;
}

TEST_WITH(an_opened_page_climbs_with_its_links_and_stops_before_the_last_resort, set_up_at_level_6,
    paging_tear_down)
{
    climbing_start();
    const struct sent page = page_send(&ann, "bob", URGENT, NAMES("cem", "dev", "desk"));
    const struct sent link = LINK("ann", &page, .planned = EVERYBODY);
    open_on("bob", &page, NULL);
    pass(URGENT_MS - 1);
    assert_string_equal(got("cem", &page), "nothing");
    pass(1);
    assert_string_equal(got("cem", &page), "text");
    assert_string_equal(got("cem", &link), "text");
    assert_string_equal(reminded(), " bob cem");
    open_on("cem", &page, NULL);
    pass(URGENT_MS);
    assert_string_equal(got("dev", &page), "text");
    store("dev");
    pass(URGENT_MS);
    pass(UINT64_C(12) * HOUR_MS);
    assert_string_equal(news("ann"), "DELIVERED bob, UNOPENED bob, COVERED cem, COVERED dev");
    assert_string_equal(got("desk", &page), "nothing");
    assert_int_equal(overdue_count(), 0);
    assert_int_equal(state_of(&page), WP_PAGE_ROUTED);
}

TEST_WITH(a_take_ends_the_climb_and_the_ringing, set_up_at_level_6, paging_tear_down)
{
    climbing_start();
    const struct sent page = page_send(&ann, "bob", URGENT, NAMES("cem", "dev"));
    pass(URGENT_MS); /* Bob's phone is off. */
    assert_string_equal(news("ann"), "DELAYED bob, COVERED cem");
    assert_int_equal(take("cem", &page), WP_OK);
    assert_string_equal(reminded(), "");
    pass(URGENT_MS);
    assert_string_equal(got("dev", &page), "nothing");
}

TEST_WITH(a_page_climbs_at_once_when_the_last_who_is_asked_declines, set_up_at_level_6, paging_tear_down)
{
    climbing_start();
    cardio_apply(ACTION(STEPS), "cem");
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", URGENT, EVERYBODY);
    store("bob");
    forward("ann", "dev", &page);
    decline("bob", &page);
    pass(0);
    assert_string_equal(got("cem", &page), "nothing");
    assert_string_equal(reminded(), "");
    decline("dev", &page);
    pass(0);
    assert_string_equal(got("cem", &page), "text");
    assert_string_equal(reminded(), " cem");
}

TEST(a_cover_without_a_phone_is_skipped_and_a_mere_notice_stops_nothing)
{
    climbing_start();
    assert_int_equal(APPLY(user_add, "eve"), WP_OK);
    cover_set("bob", "eve");
    cover_set("eve", "cem");
    const struct sent page = page_send(&ann, "bob", URGENT, NAMES("dev"));
    pass(URGENT_MS);
    assert_string_equal(got("cem", &page), "notice");
    assert_true(is_told("cem", "has not been taken. You are the cover."));
    store("cem");
    pass(URGENT_MS);
    assert_string_equal(got("dev", &page), "text");
}

TEST(only_a_persons_urgent_page_that_began_under_the_policy_climbs)
{
    const struct sent earlier = page_send(&ann, "bob", URGENT, NAMES("cem"));
    climbing_start();
    const struct sent result = page_send(&lab, "bob", URGENT, NAMES("cem"));
    next.purpose = WP__PURPOSE__PURPOSE_OTHER;
    const struct sent follow_up = page_send(&ann, "bob", URGENT, NAMES("cem"));
    const struct sent later = page_send(&ann, "bob", URGENT, NAMES("cem"));
    store("bob");
    f.limits.urgent_climbs = 0;
    fixture_restart(&f);
    pass(URGENT_MS);
    assert_string_equal(got("cem", &earlier), "nothing");
    assert_string_equal(got("cem", &result), "nothing");
    assert_string_equal(got("cem", &follow_up), "nothing");
    assert_string_equal(got("cem", &later), "text");
}
