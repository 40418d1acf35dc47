/* A page's home decides: acts, their texts and enclosures, and the published status.
 * Every test ends by loading the shard again, and so does each passing of time. */
#include <jansson.h>

#include "proto/page/codec.h"
#include "proto/page/correction.h"
#include "router/admin/trace_query.h"
#include "router/page/codec.h"
#include "router/page/decision.h"
#include "router/state/intake/intake.h"
#include "router/state/paging/paging.h"
#include "router/state/push/push.h"
#include "router/state/records/epoch.h"
#include "router/state/ring/due.h"
#include "router/state/store/outbox.h"
#include "tests/unit/router/history_steps.h"

#define URGENT_MS UINT64_C(600000)
#define HAND_OVER_MS (WP_HAND_OVER_S * UINT64_C(1000))
#define ACTION(name) WP__COMMAND_ROLE__ACTION__##name
#define VERDICT(name) WP__ACT_REPLY__VERDICT__##name
#define EVERYBODY NAMES("ann", "bob", "cem", "dev", "desk")
#define NOBODY NAMES(NULL)

struct sent {
    uint8_t id[WP_UUID_SIZE];
    const char *sender, *address;
};

static const char *const people[] = {"ann", "bob", "cem", "dev", "desk", "old"};
static uint64_t heard[16];
static Wp__Header next;      /* Further members of the next page's header. */
static Wp__ActReply *answer; /* To the last act. */
static struct wp_page_state_reply listing;

/* Old has a client of release 0.5.0. Bob and Cem are in #icu, and Desk is the last resort. */
static void staff_start(void)
{
    f.limits.urgent_deadline_s = URGENT_MS / 1000;
    paging_start();
    memset(heard, 0, sizeof heard);
    for (size_t i = 0; i < sizeof people / sizeof people[0]; i++) {
        person_enrol(people[i], (uint8_t)(i + 1));
    }
    prekey_put("old", PREKEY_0_5_0);
    fixture_user(&f, "lab", 1);
    ann = attached("ann", "phone");
    lab = attached("lab", "d1");
    cardio_apply(ACTION(ADD), NULL);
    APPLY(team_add, "icu");
    APPLY(team_open, "icu", true);
    APPLY(members_add, "icu", NAMES("bob", "cem"), 2);
    f.time_ms += 1000;
    wp__header__init(&next);
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    staff_start();
    return 0;
}

/* Level 6, at which an upgrade begins, takes a stored prekey of release 0.5.0 for a client in service. */
static int set_up_at_level_6(void **state)
{
    (void)state;
    fixture_init_old_level(&f, 6);
    staff_start();
    return 0;
}

static int tear_down(void **state)
{
    if (answer) {
        wp__act_reply__free_unpacked(answer, NULL);
        answer = NULL;
    }
    return paging_tear_down(state);
}

TEST_FIXTURE(set_up, tear_down);

static void parts_add(struct parts *parts, const char *const *users)
{
    for (; *users; users++) {
        part_add(parts, *users, newest_phone(*users)->name, newest_phone(*users)->enrolled->key_id);
    }
}

/* `readers` get a copy, and everybody has a held key part. */
static struct sent page_send_to(
    struct sender *from, const char *address, Wp__Lane lane, const char *const *readers)
{
    uint8_t packed[2048];
    struct sent page = {.sender = from->user, .address = address};
    const struct wp_address to = wp_address_parse(address);
    struct parts own = {0}, later = {0};
    Wp__Header header = next;
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    fixture_id(&f, f.time_ms, page.id);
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
    parts_add(&own, readers);
    parts_add(&later, EVERYBODY);
    envelope.header = &header;
    envelope.body = wp_lend_bytes("ciphertext", 10);
    envelope.key_parts = own.list;
    envelope.n_key_parts = own.count;
    held.parts = later.list;
    held.n_parts = later.count;
    envelope.held = &held;
    assert_int_equal(APPLY(submit_raw, from, wp_slice(packed, wp__envelope__pack(&envelope, packed))), WP_OK);
    wp__header__init(&next);
    return page;
}

static struct sent page_send(struct sender *from, const char *address, Wp__Lane lane)
{
    if (address[0] == '%') {
        return page_send_to(from, address, lane, NOBODY);
    }
    if (address[0] == '#') {
        return page_send_to(from, address, lane, NAMES("bob", "cem"));
    }
    return page_send_to(from, address, lane, NAMES(address));
}

static Wp__PageAsk ask_of(const struct sent *page)
{
    Wp__PageAsk ask = WP__PAGE_ASK__INIT;
    ask.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    ask.sender = wp_lend_text(page->sender);
    ask.address = wp_lend_text(page->address);
    return ask;
}

static int list_fetch(const char *user, const struct sent *page)
{
    const Wp__PageAsk ask = ask_of(page);
    return wp_machine_page(f.machine, user, &ask, &listing);
}

static const struct wp_page *page_of(const struct sent *page)
{
    const struct wp_trace *trace = wp_trace_newest(f.machine, page->id);
    assert_non_null(trace);
    return &trace->page;
}

/* By default, the person has the newest status, has opened every text, and encrypts for everybody. */
struct doing {
    enum wp_act_kind kind;
    enum wp_manner manner;
    enum wp_passing passing;
    const char *target, *newcomer, *signer;
    const char *const *planned, *const *sent_to;
    const struct sent *repeats, *left_out, *forgets, *other_page;
    size_t body_size;
    bool is_hand_over, is_blind, is_stale, lacks_text;
    int refusal;
};

static struct sent enclosures[2];

/* What an ActAsk points to. */
struct packing {
    struct parts parts;
    Wp__Sealed sealed;
    Wp__LinkAsk text;
    Wp__Enclosure items[2], *list[2];
    uint32_t enclosed[WP_PAGE_LINKS_MAX], left_out;
};

static void text_pack(const struct doing *how, struct packing *room, Wp__ActAsk *ask)
{
    static uint8_t body[400000];
    parts_add(&room->parts, how->planned ? how->planned : EVERYBODY);
    wp__sealed__init(&room->sealed);
    room->sealed.body = wp_lend_bytes(body, how->body_size + 1);
    room->sealed.held = room->parts.list;
    room->sealed.n_held = room->parts.count;
    wp__link_ask__init(&room->text);
    room->text.sealed = &room->sealed;
    room->text.version = listing.state.version - how->is_stale;
    room->text.sent_to = (char **)(uintptr_t)how->sent_to;
    while (how->sent_to && how->sent_to[room->text.n_sent_to]) {
        room->text.n_sent_to++;
    }
    ask->text = &room->text;
}

static void enclosures_pack(const struct doing *how, struct packing *room, Wp__ActAsk *ask)
{
    ask->newcomer = wp_lend_text(how->newcomer ? how->newcomer : how->target);
    ask->enclosures = room->list;
    for (; ask->n_enclosures < 2; ask->n_enclosures++) {
        Wp__Enclosure *item = room->list[ask->n_enclosures] = &room->items[ask->n_enclosures];
        wp__enclosure__init(item);
        fixture_id(&f, f.time_ms, enclosures[ask->n_enclosures].id);
        item->id = wp_lend_bytes(enclosures[ask->n_enclosures].id, WP_UUID_SIZE);
        item->sealed = &room->sealed;
    }
    ask->enclosed = room->enclosed;
    ask->left_out = &room->left_out;
    for (size_t i = 0; i < listing.state.n_links; i++) {
        uint32_t tag = listing.state.links[i];
        if (how->left_out && tag == wp_text_tag(how->left_out->id)) {
            ask->left_out[ask->n_left_out++] = tag;
        } else if (!how->forgets || tag != wp_text_tag(how->forgets->id)) {
            ask->enclosed[ask->n_enclosed++] = tag;
        }
    }
}

static void answer_read(const struct wp_result *result)
{
    if (answer) {
        wp__act_reply__free_unpacked(answer, NULL);
    }
    answer = wp__act_reply__unpack(NULL, result->act.reply.size, result->act.reply.data);
    assert_non_null(answer);
}

static struct sent act_send(const char *person, const struct sent *page, struct doing how)
{
    uint8_t packed[1024];
    uint32_t seen[WP_PAGE_TEXTS_MAX];
    struct sent done = {.sender = person};
    struct packing room = {0};
    Wp__PageAsk named = ask_of(page);
    Wp__Reference reference = WP__REFERENCE__INIT;
    Wp__Act act = WP__ACT__INIT;
    Wp__Signed body = WP__SIGNED__INIT;
    Wp__SignedAct signed_act = WP__SIGNED_ACT__INIT;
    Wp__ActAsk ask = WP__ACT_ASK__INIT;
    Wp__CommandAct command = WP__COMMAND_ACT__INIT;
    fixture_id(&f, f.time_ms, done.id);
    if (how.repeats) {
        done = *how.repeats;
    }
    reference.sender = named.sender;
    reference.id = wp_lend_bytes(how.other_page ? how.other_page->id : page->id, WP_UUID_SIZE);
    act.page = &reference;
    act.id = wp_lend_bytes(done.id, WP_UUID_SIZE);
    act.person = wp_lend_text(how.signer ? how.signer : person);
    act.kind = (Wp__Act__Kind)how.kind;
    act.manner = (Wp__Act__Manner)how.manner;
    act.passing = (Wp__Act__Passing)how.passing;
    act.target = wp_lend_text(how.target ? how.target : "");
    act.is_hand_over = how.is_hand_over;
    act.seen = seen;
    if (list_fetch(person, page) == WP_OK && !how.is_blind) {
        const struct wp_page_status *status = &page_of(page)->status;
        act.basis = status->number;
        if (wp_correction_newest(status)) {
            act.heading = wp_correction_newest(status)->tag;
        }
        for (; act.n_seen < status->text_count; act.n_seen++) {
            seen[act.n_seen] = status->texts[act.n_seen].tag;
        }
    }
    if (how.manner != WP_MANNER_NO_TEXT && !how.lacks_text) {
        text_pack(&how, &room, &ask);
    }
    if (ask.text && (how.target || how.newcomer)) {
        enclosures_pack(&how, &room, &ask);
    }
    body.body = wp_lend_bytes(packed, wp__act__pack(&act, packed));
    signed_act.act = &body;
    ask.page = &named;
    ask.act = &signed_act;
    command.user = wp_lend_text(person);
    command.device = wp_lend_text("phone");
    command.message = &ask;
    const struct wp_result *result = result_of(WP_COMMAND_ACT, &command.base);
    assert_int_equal(result->error, how.refusal);
    if (!result->error) {
        answer_read(result);
    }
    return done;
}

#define ACT(person, page, ...) act_send(person, page, (struct doing){.kind = __VA_ARGS__})
#define WRITE(person, page, ...) ACT(person, page, WP_ACT_WRITE, .manner = __VA_ARGS__)
#define FORWARD(person, page, ...) ACT(person, page, WP_ACT_FORWARD, WP_MANNER_NOTE, .target = __VA_ARGS__)

/* The RPC "link", as release 0.5.0 sends it. With `recalls`, it takes that message back. */
static int link_try(const char *writer, const struct sent *page, const struct sent *recalls)
{
    uint8_t id[WP_UUID_SIZE];
    Wp__PageAsk named = ask_of(page);
    Wp__LinkAsk ask = WP__LINK_ASK__INIT;
    Wp__CommandLink command = WP__COMMAND_LINK__INIT;
    fixture_id(&f, f.time_ms, id);
    assert_int_equal(list_fetch(writer, page), WP_OK);
    ask.page = &named;
    ask.id = wp_lend_bytes(recalls ? recalls->id : id, WP_UUID_SIZE);
    ask.recalled = recalls != NULL;
    ask.version = listing.state.version;
    command.user = wp_lend_text(writer);
    command.device = wp_lend_text("phone");
    command.message = &ask;
    return apply(WP_COMMAND_LINK, &command.base);
}

static void link_send(const char *writer, const struct sent *page, const struct sent *recalls)
{
    assert_int_equal(link_try(writer, page, recalls), WP_OK);
}

/* The RPC "forward". */
static int old_forward(const char *user, const struct sent *page, const char *reader)
{
    Wp__ForwardAsk ask = WP__FORWARD_ASK__INIT;
    Wp__CommandForward command = WP__COMMAND_FORWARD__INIT;
    ask.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    ask.sender = wp_lend_text(page->sender);
    ask.person = wp_lend_text(reader);
    command.user = wp_lend_text(user);
    command.message = &ask;
    return apply(WP_COMMAND_FORWARD, &command.base);
}

static void sender_ask(uint8_t type, const struct sent *page)
{
    Wp__RecallAsk ask = WP__RECALL_ASK__INIT;
    Wp__CommandSenderClose close = WP__COMMAND_SENDER_CLOSE__INIT;
    Wp__CommandRecall recall = WP__COMMAND_RECALL__INIT;
    ask.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    ask.address = wp_lend_text(page->address);
    ask.lane = page_of(page)->head.lane;
    close.user = recall.user = wp_lend_text(page->sender);
    close.device = wp_lend_text("phone");
    close.message = recall.message = &ask;
    assert_int_equal(apply(type, type == WP_COMMAND_RECALL ? &recall.base : &close.base), WP_OK);
}

/* The user's phone stores all that is queued. */
static void store(const char *user)
{
    for (Wp__Lane lane = ROUTINE; lane <= STAT; lane++) {
        for (uint32_t i = queued(user, lane); i-- > 0;) {
            fixture_acknowledge_one(&f, mailbox(user)->number, newest_phone(user)->number, lane,
                wp_lane_row(&mailbox(user)->lanes[lane], i)->sequence);
        }
    }
}

static void open_by_read(const char *user, const struct sent *page)
{
    store(user);
    page_open(user, page->sender, page->id);
}

static int old_answer(uint8_t type, const char *user, const struct sent *page)
{
    return page_answer(type, user, page->sender, page->id, true);
}

/* Describes one lane of the user's mailbox. Each row is a "page", "status", "enclosure", "text" or "notice"
 * of one, followed by "!" if it wakes. */
static const char *lane_of(const char *user, Wp__Lane lane)
{
    static char text[256];
    size_t used = 0;
    text[0] = '\0';
    for (uint32_t i = 0; i < queued(user, lane); i++) {
        const Wp__Envelope *envelope = envelope_at(user, lane, i);
        const char *word = "page";
        if (strcmp(property(envelope, "wp-notice"), "status") == 0) {
            word = "status";
        } else if (property(envelope, "wp-notice-enclosed")[0]) {
            word = "enclosure";
        } else if (envelope->n_key_parts == 0) {
            word = "notice";
        } else if (property(envelope, "wp-notice-link")[0]) {
            word = "text";
        }
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s%s", used ? " " : "", word,
            wp_lane_row(&mailbox(user)->lanes[lane], i)->quiet ? "" : "!");
    }
    return text;
}

/* The newest status that is queued for the user, or NULL. */
static const Wp__PageStatus *status_for(const char *user)
{
    const Wp__PageStatus *newest = NULL;
    for (Wp__Lane lane = ROUTINE; lane < STAT; lane++) {
        for (uint32_t i = 0; i < queued(user, lane); i++) {
            const Wp__Envelope *envelope = envelope_at(user, lane, i);
            Wp__PageStatus *status;
            if (strcmp(property(envelope, "wp-notice"), "status") != 0) {
                continue;
            }
            assert_string_equal(envelope->header->sender, "wardpost");
            assert_int_equal(wp_schema_decode(&wp__page_status__descriptor,
                                 wp_slice(envelope->body.data, envelope->body.len), &f.arena,
                                 (ProtobufCMessage **)&status),
                WP_OK);
            if (!newest || status->number > newest->number) {
                newest = status;
            }
        }
    }
    return newest;
}

/* Each part of the page's status at its home, with its state. */
static const char *parts_of(const struct sent *page)
{
    static const char *const states[] = {"given", "asked", "taken", "done", "declined", "relieved"};
    static char text[256];
    const struct wp_page_status *status = &page_of(page)->status;
    size_t used = 0;
    text[0] = '\0';
    for (uint32_t i = 0; i < status->part_count; i++) {
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s %s", used ? ", " : "",
            status->parts[i].name, states[status->parts[i].state]);
    }
    return text;
}

static const char *recipients(void)
{
    static char text[128];
    size_t used = 0;
    text[0] = '\0';
    for (size_t i = 0; i < answer->n_recipients; i++) {
        used +=
            (size_t)snprintf(text + used, sizeof text - used, "%s%s", used ? " " : "", answer->recipients[i]);
    }
    return text;
}

static const char *news(const char *user)
{
    return receipts_take(user, &heard[mailbox(user)->number]);
}

/* Every phone stores what is queued, and reads its receipts. */
static void catch_up(void)
{
    for (size_t i = 0; i < sizeof people / sizeof people[0]; i++) {
        store(people[i]);
    }
    for (size_t i = 0; i < sizeof people / sizeof people[0]; i++) {
        news(people[i]);
    }
}

static void holder_set(const char *user)
{
    cardio_apply(ACTION(OVERRIDE_ADD), user);
}

static struct sent taken_page(Wp__Lane lane)
{
    const struct sent page = page_send(&ann, "bob", lane);
    ACT("bob", &page, WP_ACT_TAKE);
    catch_up();
    return page;
}

/* The status. */

TEST(an_untouched_page_has_parts_and_publishes_nothing)
{
    const struct sent result = page_send(&lab, "bob", URGENT);
    assert_string_equal(parts_of(&result), "bob asked");
    open_by_read("bob", &result);
    assert_string_equal(parts_of(&result), "bob done");
    ACT("bob", &result, WP_ACT_OPEN);
    assert_null(answer->status);
    assert_null(status_for("bob"));
}

TEST(the_escalation_and_the_released_answers_feed_the_status)
{
    cover_set("bob", "cem");
    const struct sent page = page_send(&ann, "bob", STAT);
    assert_int_equal(old_answer(WP_COMMAND_DECLINE, "bob", &page), WP_OK);
    pass(DEADLINE_MS / 2);
    assert_string_equal(parts_of(&page), "ann taken, bob declined, cem asked");
    assert_true(status_for("cem")->is_overdue);
    assert_string_equal(lane_of("ann", URGENT), ""); /* The receipt has rung her. */
    assert_int_equal(old_answer(WP_COMMAND_ACKNOWLEDGE, "cem", &page), WP_OK);
    assert_string_equal(parts_of(&page), "ann taken, bob declined, cem taken");
    assert_int_equal(status_for("ann")->n_acts, 0);

    ACT("bob", &page, WP_ACT_DECLINE);
    assert_int_equal(answer->verdict, VERDICT(APPLIED));
    ACT("cem", &page, WP_ACT_TAKE);
    assert_int_equal(answer->verdict, VERDICT(APPLIED));
    assert_int_equal(status_for("ann")->n_acts, 1);
}

TEST(a_take_ends_a_stat_once_whichever_request_comes_first)
{
    const struct sent page = page_send(&ann, "#icu", STAT);
    ACT("cem", &page, WP_ACT_TAKE);
    assert_int_equal(page_of(&page)->state, WP_PAGE_ACKNOWLEDGED);
    assert_string_equal(news("ann"), "ACKNOWLEDGED cem");
    assert_false(is_rung("bob"));
    assert_int_equal(status_for("bob")->number, answer->status->number);
    assert_int_equal(old_answer(WP_COMMAND_ACKNOWLEDGE, "cem", &page), WP_OK);
    assert_string_equal(news("ann"), "");
    assert_int_equal(page_of(&page)->status.number, answer->status->number);
}

TEST(the_status_has_each_answerers_last_proof_after_a_restart)
{
    const struct sent page = taken_page(URGENT);
    const struct sent done = ACT("bob", &page, WP_ACT_DONE);
    restart();
    ACT("ann", &page, WP_ACT_OPEN);
    const Wp__PageStatus *status = status_for("bob");
    assert_int_equal(status->n_acts, 1);
    Wp__Act *act = wp__act__unpack(NULL, status->acts[0]->act->body.len, status->acts[0]->act->body.data);
    assert_memory_equal(act->id.data, done.id, WP_UUID_SIZE);
    wp__act__free_unpacked(act, NULL);
    assert_string_equal(lane_of("bob", ROUTINE), "status"); /* It has replaced the one before. */
}

static int epoch_begin(struct wp_machine *machine, void *epoch)
{
    return wp_machine_epoch_begin(machine, epoch, "root");
}

TEST(the_status_has_the_clusters_epoch)
{
    const struct sent page = taken_page(URGENT);
    struct wp_machine_epoch epoch = {.number = 77};
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, epoch_begin, &epoch), WP_OK);
    f.index++;
    ACT("bob", &page, WP_ACT_DONE);
    assert_int_equal(status_for("ann")->epoch, 77);
}

TEST(an_unopened_page_wakes_its_sender_only_once)
{
    page_send(&ann, "bob", URGENT);
    catch_up();
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "UNOPENED bob");
    assert_string_equal(lane_of("ann", ROUTINE), "status");
    assert_true(status_for("ann")->is_overdue);
}

TEST(the_last_members_cant_wakes_the_sender)
{
    const struct sent page = page_send(&ann, "#icu", URGENT);
    ACT("bob", &page, WP_ACT_DECLINE);
    assert_string_equal(lane_of("ann", URGENT), "");
    ACT("cem", &page, WP_ACT_DECLINE);
    assert_string_equal(parts_of(&page), "ann taken, #icu declined, bob declined, cem declined");
    assert_string_equal(lane_of("ann", URGENT), "status!");
    assert_string_equal(lane_of("ann", ROUTINE), "");
}

TEST(a_new_member_gets_the_status)
{
    const struct sent page = page_send(&ann, "#icu", STAT);
    WRITE("ann", &page, WP_MANNER_NORMAL);
    APPLY(members_add, "icu", NAMES("dev"), 1);
    assert_string_equal(lane_of("dev", STAT), "page!");
    assert_string_equal(lane_of("dev", ROUTINE), "text! status");
}

TEST(statuses_keep_no_message_out_of_a_mailbox)
{
    f.limits.mailbox_messages_max = 2;
    fixture_restart(&f);
    for (int i = 0; i < 3; i++) {
        const struct sent page = page_send(&ann, "bob", URGENT);
        ACT("bob", &page, WP_ACT_TAKE);
        store("bob");
    }
    assert_string_equal(lane_of("ann", ROUTINE), "status status status");
    page_send(&lab, "ann", URGENT);
    assert_string_equal(lane_of("ann", URGENT), "page!");
}

TEST(a_new_phone_is_replayed_the_last_status_once_it_can_show_one)
{
    policy_set(72, 12);
    assert_int_equal(key_publish("bob"), WP_OK);
    const struct sent page = taken_page(URGENT);
    ACT("bob", &page, WP_ACT_DONE);
    store("bob");
    struct link link = {0};
    assert_int_equal(link_add(&link), WP_OK);
    assert_int_equal(link_use(&link, "new"), WP_OK);
    prekey_put("bob", PREKEY_0_5_0);
    assert_string_equal(
        fixture_pending(&f, mailbox("bob")->number, newest_phone("bob")->number, ROUTINE), "3");
    prekey_put("bob", PREKEY_CURRENT);
    assert_string_equal(
        fixture_pending(&f, mailbox("bob")->number, newest_phone("bob")->number, ROUTINE), "2,3");
    assert_string_equal(lane_of("bob", ROUTINE), "status notice!"); /* The notice is of the new device. */
}

/* Requests. */

TEST(a_malformed_act_or_a_strangers_is_refused)
{
    const struct sent page = taken_page(URGENT), other = {{1}, "ann", "bob"};
    uint64_t records = wp_machine_trace_usage(f.machine).records;
    ACT("bob", &page, WP_ACT_DONE, .signer = "ann", .refusal = WP_E_INVALID);
    ACT("bob", &page, WP_ACT_DONE, .other_page = &other, .refusal = WP_E_INVALID);
    ACT("bob", &page, WP_ACT_CLOSE, .refusal = WP_E_INVALID);
    ACT("bob", &page, WP_ACT_WRITE, .refusal = WP_E_INVALID);
    WRITE("bob", &page, WP_MANNER_NORMAL, .lacks_text = true, .refusal = WP_E_INVALID);
    WRITE("bob", &page, WP_MANNER_NORMAL, .is_stale = true, .refusal = WP_E_STALE_DEVICES);
    ACT("cem", &page, WP_ACT_TAKE, .refusal = WP_E_NOT_FOUND);
    ACT("bob", &other, WP_ACT_TAKE, .refusal = WP_E_NOT_FOUND);
    Wp__CommandAct empty = WP__COMMAND_ACT__INIT;
    assert_int_equal(apply(WP_COMMAND_ACT, &empty.base), WP_E_INVALID);
    assert_int_equal(wp_machine_trace_usage(f.machine).records, records);
}

TEST(a_repeated_act_gets_the_same_answer_and_changes_nothing)
{
    const struct sent page = taken_page(URGENT);
    const struct sent text = WRITE("ann", &page, WP_MANNER_NORMAL);
    const struct sent done = ACT("bob", &page, WP_ACT_DONE, .is_blind = true);
    assert_int_equal(answer->verdict, VERDICT(OVERTAKEN));
    uint32_t number = answer->status->number;
    restart();
    WRITE("ann", &page, WP_MANNER_NORMAL, .repeats = &text);
    assert_int_equal(answer->verdict, VERDICT(APPLIED));
    assert_string_equal(recipients(), "bob");
    ACT("bob", &page, WP_ACT_DONE, .repeats = &done);
    assert_int_equal(answer->verdict, VERDICT(OVERTAKEN));
    assert_int_equal(answer->void_reason, WP_VOID_UNREAD_TEXT);
    assert_int_equal(answer->status->number, number);
    assert_string_equal(parts_of(&page), "ann taken, bob taken");
    assert_string_equal(lane_of("bob", URGENT), "text!");
    ACT("bob", &page, WP_ACT_DONE, .repeats = &text, .refusal = WP_E_INVALID);
}

TEST(the_text_of_an_overtaken_act_is_sent)
{
    const struct sent page = taken_page(URGENT);
    WRITE("ann", &page, WP_MANNER_NORMAL);
    ACT("bob", &page, WP_ACT_DONE, WP_MANNER_NORMAL, .is_blind = true);
    assert_int_equal(answer->verdict, VERDICT(OVERTAKEN));
    assert_string_equal(lane_of("ann", URGENT), "text!");
    assert_string_equal(parts_of(&page), "ann taken, bob taken");
}

TEST(an_askers_done_closes_an_open_page)
{
    const struct sent stat = page_send(&ann, "bob", STAT), urgent = page_send(&ann, "cem", URGENT);
    ACT("ann", &stat, WP_ACT_DONE);
    ACT("ann", &urgent, WP_ACT_DONE);
    assert_int_equal(page_of(&stat)->state, WP_PAGE_CLOSED);
    assert_int_equal(page_of(&urgent)->state, WP_PAGE_ROUTED);
    assert_false(is_rung("bob"));
    catch_up();
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "");
}

/* Texts. */

TEST(a_text_rings_open_parts_and_gives_its_writer_receipts)
{
    const struct sent page = page_send(&ann, "#icu", URGENT);
    ACT("bob", &page, WP_ACT_TAKE);
    catch_up();
    WRITE("ann", &page, WP_MANNER_NORMAL);
    assert_string_equal(recipients(), "bob");
    assert_string_equal(lane_of("bob", URGENT), "text!");
    assert_string_equal(lane_of("cem", ROUTINE), "text status");
    store("cem");
    store("bob");
    assert_string_equal(news("ann"), "DELIVERED bob");

    WRITE("ann", &page, WP_MANNER_QUIET);
    assert_string_equal(recipients(), "bob");
    assert_string_equal(lane_of("bob", ROUTINE), "text status");
    catch_up();
    WRITE("ann", &page, WP_MANNER_NORMAL, .sent_to = NAMES("#icu"));
    assert_string_equal(lane_of("bob", URGENT), "");
}

static bool is_woken_for_routine(const char *user)
{
    struct wp_push_backlog backlog;
    assert_true(wp_machine_push_backlog(f.machine, mailbox(user)->number, 1, f.time_ms, &backlog));
    return backlog.first[ROUTINE] != 0;
}

TEST(a_routine_forward_wakes_somebody_who_is_off_duty_and_a_routine_text_does_not)
{
    const struct sent page = taken_page(ROUTINE);
    APPLY(push_set, mailbox("ann")->number, 1, "https://push.example/");
    APPLY(push_set, mailbox("cem")->number, 1, "https://push.example/");
    assert_int_equal(duty_off_until("ann", "", 0), WP_OK);
    assert_int_equal(duty_off_until("cem", "", 0), WP_OK);
    WRITE("bob", &page, WP_MANNER_NORMAL);
    assert_false(is_woken_for_routine("ann"));
    FORWARD("bob", &page, "cem");
    assert_true(is_woken_for_routine("cem"));
}

TEST(a_text_that_cannot_be_queued_is_asked_for_or_refused)
{
    const struct sent page = taken_page(URGENT);
    WRITE("ann", &page, WP_MANNER_NORMAL, .planned = NOBODY);
    assert_string_equal(lane_of("bob", URGENT), "notice!");
    assert_string_equal(news("ann"), "WANTED bob");
    f.limits.mailbox_messages_max = 1;
    fixture_restart(&f);
    WRITE("ann", &page, WP_MANNER_NORMAL);
    assert_string_equal(news("ann"), "REFUSED bob");
    FORWARD("bob", &page, "nobody");
    assert_string_equal(news("bob"), "REFUSED nobody");
}

TEST(an_unseen_urgent_text_wakes_its_writer_by_the_status_alone)
{
    const struct sent page = taken_page(URGENT);
    WRITE("ann", &page, WP_MANNER_URGENT);
    WRITE("bob", &page, WP_MANNER_NORMAL);
    assert_int_equal(wp_page_due_ms(page_of(&page)), UINT64_MAX);
    WRITE("ann", &page, WP_MANNER_URGENT);
    catch_up();
    pass(URGENT_MS - 1);
    assert_null(status_for("ann"));
    pass(1);
    assert_string_equal(lane_of("ann", URGENT), "status!");
    assert_string_equal(lane_of("bob", ROUTINE), "status");
    assert_string_equal(news("ann"), "");
    assert_string_equal(lane_of("desk", URGENT), "");
}

TEST(the_last_resort_hears_of_an_unseen_urgent_text_whose_writer_has_no_device)
{
    const struct sent page = taken_page(URGENT);
    WRITE("ann", &page, WP_MANNER_URGENT);
    APPLY(device_remove, "ann", "phone");
    pass(URGENT_MS);
    assert_string_equal(lane_of("desk", URGENT), "notice!");
}

TEST(the_last_resort_hears_of_an_urgent_text_that_is_opened_and_not_answered)
{
    const struct sent page = taken_page(URGENT);
    WRITE("ann", &page, WP_MANNER_URGENT);
    ACT("bob", &page, WP_ACT_OPEN);
    APPLY(device_remove, "ann", "phone");
    pass(URGENT_MS);
    pass(URGENT_MS);
    assert_string_equal(lane_of("desk", URGENT), "notice!");
}

TEST(the_recall_of_an_opened_answer_has_a_deadline_that_survives_a_correction_of_the_time)
{
    const struct sent page = taken_page(ROUTINE);
    const struct sent order = WRITE("bob", &page, WP_MANNER_NORMAL);
    ACT("ann", &page, WP_ACT_OPEN);
    link_send("bob", &page, &order);
    time_step(HOUR_MS);
    catch_up();
    pass(URGENT_MS - 1);
    assert_string_equal(lane_of("bob", URGENT), "");
    pass(1);
    assert_string_equal(lane_of("bob", URGENT), "status!");
}

TEST(a_deadline_survives_a_correction_of_the_time)
{
    const struct sent page = taken_page(URGENT);
    WRITE("ann", &page, WP_MANNER_URGENT);
    time_step(HOUR_MS);
    assert_int_equal(wp_page_due_ms(page_of(&page)), f.time_ms + URGENT_MS);
}

TEST(a_recalled_text_leaves_the_mailbox_and_the_page_stays_decided)
{
    const struct sent page = taken_page(URGENT);
    const struct sent text = WRITE("ann", &page, WP_MANNER_URGENT);
    link_send("ann", &page, &text);
    assert_string_equal(lane_of("bob", URGENT), "");
    assert_string_equal(news("bob"), "RECALLED ann");
    assert_true(status_for("bob")->texts[0]->is_recalled);
    assert_true(wp_page_is_decided(page_of(&page)));
    assert_int_equal(list_fetch("bob", &page), WP_OK);
    assert_int_equal(listing.state.n_links, 0);
}

/* Forwards. */

TEST(a_forward_queues_the_enclosures_the_missing_links_and_the_note_in_one_lane)
{
    const struct sent page = page_send(&ann, "bob", STAT);
    WRITE("ann", &page, WP_MANNER_NORMAL);
    const struct sent unreadable = WRITE("ann", &page, WP_MANNER_NORMAL);
    FORWARD("bob", &page, "cem", .forgets = &unreadable, .refusal = WP_E_STALE_DEVICES);
    FORWARD("bob", &page, "cem", .newcomer = "dev", .refusal = WP_E_STALE_DEVICES);
    assert_int_equal(list_fetch("cem", &page), WP_E_NOT_FOUND);
    ACT("bob", &page, WP_ACT_FORWARD, WP_MANNER_QUIET, .target = "cem", .left_out = &unreadable);
    assert_string_equal(recipients(), "cem");
    assert_string_equal(lane_of("cem", URGENT), "enclosure enclosure text text!");
    assert_memory_equal(wp_lane_row(&mailbox("cem")->lanes[URGENT], 1)->id, enclosures[1].id, WP_UUID_SIZE);
    assert_true(is_rung("cem"));
    ACT("cem", &page, WP_ACT_TAKE);
    assert_string_equal(parts_of(&page), "ann taken, bob relieved, cem taken");
    assert_int_equal(page_of(&page)->state, WP_PAGE_COVERED);
    assert_false(is_rung("cem"));
    assert_true(wp_page_has_passed_on(page_of(&page), "bob"));
}

TEST(an_enclosure_without_a_key_part_is_dropped_and_asked_for)
{
    const struct sent page = taken_page(ROUTINE);
    FORWARD("bob", &page, "cem", .planned = NAMES("ann"));
    assert_string_equal(lane_of("cem", ROUTINE), "notice! status");
    assert_non_null(strstr(news("bob"), "WANTED cem"));
}

TEST(a_late_forward_stops_ringing_and_returns_by_the_status_alone)
{
    const struct sent page = taken_page(STAT);
    FORWARD("bob", &page, "cem");
    catch_up();
    pass(DEADLINE_MS - 1);
    assert_true(is_rung("cem"));
    pass(1);
    assert_false(is_rung("cem"));
    assert_string_equal(lane_of("bob", URGENT), "status!");
    assert_string_equal(news("bob"), "");
    assert_string_equal(news("ann"), "");
}

TEST(a_late_forward_of_somebody_without_a_device_goes_to_the_last_resort)
{
    const struct sent page = taken_page(URGENT);
    FORWARD("bob", &page, "cem");
    APPLY(device_remove, "bob", "phone");
    pass(URGENT_MS);
    assert_string_equal(lane_of("desk", URGENT), "notice!");
}

TEST(a_hand_over_of_a_taken_stat_does_not_ring_as_one)
{
    const struct sent page = taken_page(STAT);
    FORWARD("bob", &page, "cem", .is_hand_over = true);
    assert_false(is_rung("cem"));
    assert_int_equal(wp_page_due_ms(page_of(&page)), f.time_ms + HAND_OVER_MS);
}

TEST(an_added_asker_is_not_rung_and_cannot_end_a_stat)
{
    const struct sent page = page_send(&ann, "bob", STAT);
    FORWARD("ann", &page, "cem", .passing = WP_PASS_ADD);
    assert_false(is_rung("cem"));
    ACT("cem", &page, WP_ACT_TAKE);
    assert_int_equal(old_answer(WP_COMMAND_ACKNOWLEDGE, "cem", &page), WP_OK);
    assert_int_equal(page_of(&page)->state, WP_PAGE_WAITING);
    assert_true(is_rung("bob"));
}

TEST(a_recalled_note_undoes_its_forward)
{
    const struct sent page = taken_page(STAT);
    const struct sent note = FORWARD("bob", &page, "cem");
    link_send("bob", &page, &note);
    assert_string_equal(parts_of(&page), "ann taken, bob taken, cem relieved");
    assert_false(is_rung("cem"));
    ACT("cem", &page, WP_ACT_TAKE, .refusal = WP_E_NOT_FOUND);
}

TEST(a_forward_that_was_passed_on_and_a_correction_cannot_be_recalled)
{
    const struct sent page = taken_page(URGENT);
    const struct sent note = FORWARD("bob", &page, "cem");
    FORWARD("cem", &page, "dev");
    const struct sent correction = WRITE("ann", &page, WP_MANNER_CORRECTION);
    assert_int_equal(link_try("bob", &page, &note), WP_E_DENIED);
    assert_int_equal(link_try("ann", &page, &correction), WP_E_DENIED);
    assert_false(wp_trace_newest(f.machine, page.id)->links[0]->recalled);
    assert_string_equal(parts_of(&page), "ann taken, bob taken, cem asked, dev asked");
}

static struct sent result_send(void)
{
    static const uint8_t key[WP_ALERT_SIZE] = {7};
    f.time_ms += 1000;
    next.alert = wp_lend_bytes(key, sizeof key);
    next.alert_order = f.time_ms << 24;
    return page_send(&lab, "bob", URGENT);
}

TEST(a_correction_reaches_a_forwards_reader_and_ends_the_status)
{
    const struct sent result = result_send();
    FORWARD("bob", &result, "cem");
    catch_up();
    result_send();
    assert_string_equal(lane_of("cem", URGENT), "page!");
    assert_string_equal(news("cem"), "REPLACED lab");
    ACT("cem", &result, WP_ACT_TAKE);
    assert_int_equal(answer->verdict, VERDICT(WITHDRAWN));
    pass(0);
    assert_false(wp_page_is_live(page_of(&result)));
}

TEST(a_correction_is_owed_to_whoever_took_the_forward_and_not_to_the_forwarder)
{
    const struct sent result = result_send();
    FORWARD("bob", &result, "cem");
    assert_false(wp_page_has_passed_on(page_of(&result), "bob"));
    ACT("cem", &result, WP_ACT_TAKE);
    const struct sent correction = result_send();
    assert_string_equal(wp_party_owner_awaited(&page_of(&correction)->parties), "cem");
    assert_false(wp_party_find(&page_of(&correction)->parties, "bob")->is_awaited);
}

/* Roles. */

TEST(a_new_holder_gets_a_page_that_ends_while_she_waits_for_its_resend)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", ROUTINE);
    pass(1000);
    person_enrol("eva", 30); /* The page has no key part for her. */
    holder_set("eva");
    assert_null(wp_party_contact_find(&page_of(&page)->parties, "eva", WP_CONTACT_NOTICE));
    ACT("ann", &page, WP_ACT_DONE);
    assert_int_equal(page_of(&page)->state, WP_PAGE_ROUTED);
    assert_non_null(wp_party_contact_find(&page_of(&page)->parties, "eva", WP_CONTACT_NOTICE));
}

TEST(an_opened_page_follows_its_role_with_its_texts_until_it_is_answered)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", ROUTINE);
    open_by_read("bob", &page);
    WRITE("ann", &page, WP_MANNER_NORMAL);
    assert_int_equal(page_of(&page)->state, WP_PAGE_ROUTED);
    catch_up();
    pass(1000);
    holder_set("cem");
    assert_string_equal(parts_of(&page), "ann taken, bob relieved, cem asked");
    assert_string_equal(lane_of("cem", ROUTINE), "page! text! status");
    store("cem");
    assert_string_equal(news("ann"), "ROUTED cem");
    WRITE("cem", &page, WP_MANNER_NORMAL);
    holder_set("dev");
    assert_string_equal(lane_of("dev", ROUTINE), "");
}

TEST(a_page_follows_its_role_for_twelve_hours_after_the_last_asking)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", ROUTINE);
    open_by_read("bob", &page);
    pass(HOUR_MS / 2);
    WRITE("ann", &page, WP_MANNER_NORMAL);
    pass(WP_PAGE_FOLLOW_MS - 1);
    holder_set("cem");
    assert_string_equal(lane_of("cem", ROUTINE), "page! text! status");
    pass(1);
    assert_int_equal(wp_machine_traces(f.machine)->held_bytes + wp_machine_traces(f.machine)->link_bytes, 0);
    holder_set("dev");
    assert_string_equal(lane_of("dev", ROUTINE), "");
}

TEST(a_page_follows_its_role_once_a_forward_is_declined)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", ROUTINE);
    FORWARD("bob", &page, "dev");
    holder_set("cem");
    assert_string_equal(lane_of("cem", ROUTINE), "");
    ACT("dev", &page, WP_ACT_DECLINE);
    assert_string_equal(parts_of(&page), "ann taken, bob relieved, dev declined, cem asked");
    assert_string_equal(lane_of("cem", ROUTINE), "page! text status");
}

TEST(asking_again_brings_in_the_present_holder_with_enclosures)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", ROUTINE);
    ACT("bob", &page, WP_ACT_DONE);
    holder_set("cem");
    assert_int_equal(list_fetch("ann", &page), WP_OK);
    assert_string_equal(listing.state.role_holder, "cem");
    WRITE("ann", &page, WP_MANNER_NORMAL, .refusal = WP_E_STALE_DEVICES);
    WRITE("ann", &page, WP_MANNER_NORMAL, .newcomer = "cem");
    assert_string_equal(parts_of(&page), "ann taken, bob relieved, cem asked");
    assert_string_equal(lane_of("cem", ROUTINE), "enclosure enclosure text! status");

    ACT("cem", &page, WP_ACT_DONE);
    holder_set("bob");
    catch_up();
    WRITE("ann", &page, WP_MANNER_NORMAL, .newcomer = "bob"); /* He is on the list already. */
    assert_string_equal(lane_of("bob", ROUTINE), "text! status");
}

/* Groups and large teams. */

static void group_start(char address[WP_ADDRESS_SIZE])
{
    fixture_begin(&f);
    fixture_group(&f, "ann", NULL, "bob");
    wp_address_format(WP_ADDRESS_TEAM, fixture_apply(&f)->group, address);
    catch_up();
}

TEST(a_groups_page_lists_its_members_until_they_are_removed)
{
    char address[WP_ADDRESS_SIZE];
    group_start(address);
    const struct sent page = page_send_to(&ann, address, URGENT, NAMES("ann", "bob"));
    catch_up();
    assert_int_equal(list_fetch("cem", &page), WP_E_NOT_FOUND);
    assert_int_equal(list_fetch("bob", &page), WP_OK);
    assert_false(listing.state.is_broadcast);
    assert_int_equal(listing.state.n_people, 1);
    fixture_begin(&f);
    fixture_group(&f, "ann", address + 1, "bob");
    fixture_apply(&f);
    catch_up();
    assert_int_equal(list_fetch("bob", &page), WP_E_NOT_FOUND);
}

TEST(an_announcement_to_a_group_is_no_page)
{
    char address[WP_ADDRESS_SIZE];
    group_start(address);
    next.purpose = WP__PURPOSE__PURPOSE_CHAT;
    const struct sent announcement = page_send_to(&ann, address, URGENT, NAMES("ann", "bob"));
    catch_up();
    assert_int_equal(list_fetch("ann", &announcement), WP_E_NOT_FOUND);
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "");
}

TEST_WITH(a_groups_page_of_level_6_has_a_status_and_its_texts_are_no_links, set_up_at_level_6, tear_down)
{
    char address[WP_ADDRESS_SIZE];
    group_start(address);
    const struct sent page = page_send_to(&ann, address, URGENT, NAMES("ann", "bob"));
    catch_up();
    assert_int_equal(list_fetch("cem", &page), WP_E_NOT_FOUND);
    ACT("cem", &page, WP_ACT_TAKE, .refusal = WP_E_NOT_FOUND);
    ACT("bob", &page, WP_ACT_TAKE, WP_MANNER_NORMAL, .sent_to = NAMES(address));
    assert_int_equal(list_fetch("bob", &page), WP_OK);
    assert_true(listing.state.is_broadcast);
    assert_int_equal(listing.state.n_people, 0);
    assert_string_equal(lane_of("ann", ROUTINE), "status");
    assert_string_equal(lane_of("ann", URGENT), "");
    assert_int_equal(status_for("ann")->n_texts, 1);
    FORWARD("bob", &page, "cem");
    assert_int_equal(answer->verdict, VERDICT(HOMELESS));
    assert_string_equal(lane_of("cem", URGENT), "");
}

TEST(a_team_is_broadcast_to_unless_its_members_are_listed)
{
    const struct sent listed = page_send(&ann, "#icu", URGENT), unlisted = page_send(&lab, "#icu", ROUTINE);
    assert_int_equal(list_fetch("bob", &listed), WP_OK);
    assert_false(listing.state.is_broadcast);
    ACT("bob", &unlisted, WP_ACT_TAKE);
    assert_int_equal(list_fetch("bob", &unlisted), WP_OK);
    assert_true(listing.state.is_broadcast);
    assert_non_null(status_for("cem"));
}

TEST(a_member_of_a_large_team_gets_a_part_and_the_later_texts_by_acting)
{
    for (unsigned i = 0; i < WP_PAGE_PARTS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof name, "nurse%u", i);
        person_enrol(name, (uint8_t)(20 + i));
        APPLY(members_add, "icu", NAMES(name), 1);
    }
    const struct sent page = page_send(&ann, "#icu", URGENT);
    for (unsigned i = 0; i < WP_PAGE_PARTS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof name, "nurse%u", i);
        ACT(name, &page, WP_ACT_DECLINE);
        assert_int_equal(answer->verdict, VERDICT(APPLIED));
    }
    ACT("bob", &page, WP_ACT_TAKE);
    assert_int_equal(wp_part_find(&page_of(&page)->status, "bob")->state, WP_PART_TAKEN);
    store("bob");
    store("cem");
    WRITE("ann", &page, WP_MANNER_NORMAL);
    assert_string_equal(lane_of("bob", URGENT), "text!");
    assert_string_equal(lane_of("cem", URGENT), "");
}

TEST(the_last_members_hide_is_a_cant)
{
    const struct sent page = page_send(&ann, "#icu", URGENT);
    ACT("bob", &page, WP_ACT_HIDE);
    assert_string_equal(lane_of("ann", URGENT), "");
    ACT("cem", &page, WP_ACT_HIDE);
    assert_string_equal(parts_of(&page), "ann taken, #icu declined, bob declined, cem declined");
    assert_string_equal(lane_of("ann", URGENT), "status!");
}

/* Covers. */

TEST(the_last_resort_is_the_desk_as_a_named_cover_too)
{
    cover_set("bob", "desk");
    const struct sent page = page_send(&ann, "bob", STAT);
    pass(DEADLINE_MS);
    assert_true(wp_part_find(&page_of(&page)->status, "desk")->is_desk);
    assert_false(wp_part_find(&page_of(&page)->status, "bob")->is_desk);
}

TEST(somebody_who_leaves_a_covering_team_reads_on_only_after_acting)
{
    cover_set("dev", "#icu");
    const struct sent page = page_send(&ann, "dev", STAT);
    pass(DEADLINE_MS);
    ACT("bob", &page, WP_ACT_TAKE);
    ACT("cem", &page, WP_ACT_OPEN);
    APPLY(members_remove, "icu", NAMES("bob", "cem"), 2);
    restart();
    catch_up();
    WRITE("ann", &page, WP_MANNER_NORMAL);
    assert_string_equal(lane_of("bob", URGENT), "text!");
    assert_string_equal(lane_of("cem", ROUTINE), "status");
    ACT("cem", &page, WP_ACT_TAKE, .refusal = WP_E_NOT_FOUND);
}

TEST(somebody_who_rejoins_the_covering_team_of_an_open_stat_reads_again)
{
    cover_set("dev", "#icu");
    const struct sent page = page_send(&ann, "dev", STAT);
    pass(DEADLINE_MS);
    APPLY(members_remove, "icu", NAMES("cem"), 1);
    catch_up();
    WRITE("ann", &page, WP_MANNER_NORMAL);
    assert_string_equal(recipients(), "dev bob");
    APPLY(members_add, "icu", NAMES("cem"), 1);
    WRITE("ann", &page, WP_MANNER_NORMAL);
    assert_string_equal(recipients(), "dev bob cem");
}

TEST(an_urgent_page_climbs_with_its_texts_at_the_last_cant_and_stops_at_a_take)
{
    f.limits.urgent_climbs = 1;
    fixture_restart(&f);
    cover_set("bob", "cem");
    cover_set("cem", "dev");
    const struct sent page = page_send(&ann, "bob", URGENT);
    catch_up();
    WRITE("ann", &page, WP_MANNER_NORMAL);
    ACT("bob", &page, WP_ACT_DECLINE);
    pass(0);
    assert_string_equal(parts_of(&page), "ann taken, bob declined, cem asked");
    assert_string_equal(lane_of("cem", ROUTINE), "text status");
    ACT("cem", &page, WP_ACT_TAKE);
    pass(URGENT_MS);
    assert_string_equal(lane_of("dev", URGENT), "");
}

/* A page keeps its status. */

TEST(a_request_that_bypasses_the_status_changes_nothing)
{
    const struct sent page = page_send(&ann, "bob", URGENT);
    uint32_t steps = page_of(&page)->step_count;
    assert_int_equal(old_forward("bob", &page, "cem"), WP_E_NOT_FOUND);
    assert_int_equal(link_try("bob", &page, NULL), WP_E_NOT_FOUND);
    assert_int_equal(old_answer(WP_COMMAND_ACKNOWLEDGE, "bob", &page), WP_E_NOT_FOUND);
    assert_int_equal(old_answer(WP_COMMAND_DECLINE, "bob", &page), WP_E_NOT_FOUND);
    sender_ask(WP_COMMAND_SENDER_CLOSE, &page);
    ACT("ann", &page, WP_ACT_LEAVE, .refusal = WP_E_INVALID);
    assert_int_equal(page_of(&page)->step_count, steps);
    assert_int_equal(listing.state.level, 7);
}

TEST(a_full_page_refuses_a_text_and_still_takes_a_done)
{
    const struct sent page = taken_page(ROUTINE);
    for (uint32_t i = 0; i < WP_PAGE_TEXTS_MAX; i++) {
        WRITE("ann", &page, WP_MANNER_QUIET);
    }
    uint32_t steps = page_of(&page)->step_count;
    ACT("bob", &page, WP_ACT_DONE, WP_MANNER_NORMAL);
    assert_int_equal(answer->verdict, VERDICT(FULL));
    FORWARD("bob", &page, "cem");
    assert_int_equal(answer->verdict, VERDICT(FULL));
    assert_int_equal(page_of(&page)->step_count, steps);
    ACT("bob", &page, WP_ACT_DONE);
    assert_string_equal(parts_of(&page), "ann done, bob done");
}

TEST(a_page_with_many_acts_records_only_those_that_change_something)
{
    const struct sent page = page_send(&ann, "bob", URGENT);
    for (uint32_t i = 0; i < 600; i++) {
        ACT("ann", &page, WP_ACT_OPEN);
        assert_int_equal(answer->verdict, VERDICT(APPLIED));
    }
    assert_int_equal(fixture_rows(&f, WP_KEY_ACT), 512);
    ACT("bob", &page, WP_ACT_TAKE);
    ACT("bob", &page, WP_ACT_TAKE);
    WRITE("ann", &page, WP_MANNER_NORMAL);
    ACT("bob", &page, WP_ACT_OPEN);
    assert_true(answer->status->texts[0]->is_seen);
    ACT("bob", &page, WP_ACT_DONE);
    assert_string_equal(parts_of(&page), "ann done, bob done");
    assert_int_equal(fixture_rows(&f, WP_KEY_ACT), 512 + 4);
}

TEST_WITH(a_page_of_level_6_keeps_its_rules_after_the_upgrade, set_up_at_level_6, tear_down)
{
    const struct sent page = taken_page(URGENT);
    fixture_upgrade(&f);
    WRITE("ann", &page, WP_MANNER_CORRECTION, .refusal = WP_E_INVALID);
    assert_int_equal(listing.state.level, 0);
    WRITE("ann", &page, WP_MANNER_NORMAL);
    ACT("bob", &page, WP_ACT_DONE, .is_blind = true);
    assert_int_equal(answer->verdict, VERDICT(OVERTAKEN));
    assert_int_equal(answer->void_reason, WP_VOID_NONE);
}

/* Pages without a home. */

TEST_WITH(an_older_device_gets_no_status_and_makes_the_page_homeless, set_up_at_level_6, tear_down)
{
    const struct sent page = taken_page(URGENT);
    FORWARD("bob", &page, "old", .planned = NAMES("ann", "old"));
    assert_null(status_for("old"));
    assert_true(status_for("ann")->is_homeless);
    WRITE("bob", &page, WP_MANNER_NORMAL);
    assert_int_equal(answer->verdict, VERDICT(HOMELESS));
    catch_up();
    pass(URGENT_MS);
    assert_string_equal(news("bob"), "RETURNED old");
    assert_null(status_for("bob"));
}

TEST_WITH(an_older_device_that_was_locked_or_new_gets_no_status, set_up_at_level_6, tear_down)
{
    const struct sent page = page_send(&ann, "old", STAT);
    APPLY(lock, "old", "phone", true);
    assert_int_equal(fixture_enrol_now(&f, "old", "tablet", 30)->error, WP_OK);
    ACT("ann", &page, WP_ACT_DONE);
    assert_string_equal(lane_of("old", ROUTINE), "status");
    APPLY(lock, "old", "phone", false);
    prekey_put("old", PREKEY_0_5_0);
    assert_string_equal(fixture_pending(&f, mailbox("old")->number, 1, ROUTINE), "");
    assert_string_equal(fixture_pending(&f, mailbox("old")->number, 2, ROUTINE), "");
}

TEST_WITH(a_released_request_makes_the_page_homeless, set_up_at_level_6, tear_down)
{
    struct sent pages[5];
    for (size_t i = 0; i < 5; i++) {
        pages[i] = page_send(&ann, "bob", URGENT);
    }
    assert_int_equal(old_forward("bob", &pages[0], "cem"), WP_OK);
    link_send("bob", &pages[1], NULL);
    assert_int_equal(old_answer(WP_COMMAND_ACKNOWLEDGE, "bob", &pages[2]), WP_OK);
    assert_int_equal(old_answer(WP_COMMAND_DECLINE, "bob", &pages[3]), WP_OK);
    sender_ask(WP_COMMAND_SENDER_CLOSE, &pages[4]);
    for (size_t i = 0; i < 5; i++) {
        assert_true(page_of(&pages[i])->status.is_homeless);
    }
    assert_null(status_for("ann"));
}

TEST_WITH(
    a_pending_urgent_text_keeps_its_deadline_when_the_page_becomes_homeless, set_up_at_level_6, tear_down)
{
    const struct sent page = taken_page(URGENT);
    WRITE("ann", &page, WP_MANNER_URGENT);
    ACT("ann", &page, WP_ACT_LEAVE);
    assert_true(status_for("bob")->is_homeless);
    pass(URGENT_MS);
    assert_string_equal(news("ann"), "UNOPENED bob");
}

TEST_WITH(a_page_without_room_becomes_homeless, set_up_at_level_6, tear_down)
{
    const struct sent texts = taken_page(ROUTINE), acts = taken_page(ROUTINE);
    const struct sent photos = page_send(&ann, "bob", STAT);
    for (uint32_t i = 0; i <= WP_PAGE_TEXTS_MAX; i++) {
        WRITE("ann", &texts, WP_MANNER_QUIET);
        assert_int_equal(answer->verdict == VERDICT(HOMELESS), i == WP_PAGE_TEXTS_MAX);
    }
    for (uint32_t i = 1; i <= 512; i++) {
        ACT("ann", &acts, WP_ACT_OPEN);
        assert_int_equal(answer->verdict == VERDICT(HOMELESS), i == 512);
    }
    for (uint32_t i = 0; i <= 2; i++) {
        WRITE("ann", &photos, WP_MANNER_QUIET, .body_size = 399999);
        assert_int_equal(answer->verdict == VERDICT(HOMELESS), i == 2);
    }
    assert_true(answer->status->is_homeless);
    assert_int_equal(answer->status->n_texts, 2);
}

TEST(a_message_that_is_no_page_and_a_withdrawn_page_take_no_acts)
{
    next.purpose = WP__PURPOSE__PURPOSE_OTHER;
    const struct sent other = page_send(&ann, "bob", URGENT), withdrawn = taken_page(URGENT);
    ACT("bob", &other, WP_ACT_TAKE);
    assert_int_equal(answer->verdict, VERDICT(HOMELESS));
    WRITE("ann", &withdrawn, WP_MANNER_URGENT);
    sender_ask(WP_COMMAND_RECALL, &withdrawn);
    ACT("bob", &withdrawn, WP_ACT_DONE);
    assert_int_equal(answer->verdict, VERDICT(WITHDRAWN));
    catch_up();
    pass(URGENT_MS);
    assert_null(status_for("ann"));
    assert_string_equal(news("ann"), "");
}

TEST(a_systems_routine_page_that_never_started_is_unknown)
{
    const struct sent result = page_send(&lab, "bob", ROUTINE);
    ACT("bob", &result, WP_ACT_TAKE, .refusal = WP_E_NOT_FOUND);
}

/* Stored data: the page is open during the upgrade. */
TEST_WITH(a_page_from_level_5_stays_homeless, NULL, tear_down)
{
    fixture_init_old_level(&f, 5);
    staff_start();
    const struct sent page = page_send(&ann, "bob", STAT);
    fixture_upgrade(&f);
    ACT("bob", &page, WP_ACT_TAKE);
    assert_int_equal(answer->verdict, VERDICT(HOMELESS));
    assert_int_equal(page_of(&page)->state, WP_PAGE_WAITING);
}

/* Keeping and showing. */

TEST(a_finished_page_is_kept_although_tracing_is_off)
{
    f.limits.trace_lanes = WP_TRACE_OFF;
    fixture_restart(&f);
    const struct sent finished = taken_page(ROUTINE), result = page_send(&lab, "bob", URGENT);
    ACT("bob", &finished, WP_ACT_DONE);
    open_by_read("bob", &result);
    pass(UINT64_C(7) * DAY_MS - MINUTE_MS);
    WRITE("ann", &finished, WP_MANNER_NORMAL);
    assert_string_equal(parts_of(&finished), "ann taken, bob asked");
    FORWARD("bob", &result, "cem");
    assert_int_equal(answer->verdict, VERDICT(APPLIED));
    pass(UINT64_C(2) * MINUTE_MS);
    assert_null(wp_trace_newest(f.machine, finished.id));
}

/* Bob's shard as one of 64, which has the lowest bounds. */
static int set_up_small_shard(void **state)
{
    (void)state;
    static const uint8_t key[sizeof f.limits.hash_key];
    fixture_init_shard(&f, wp_shard_of(key, 64, "bob"), WP_FEATURE_LEVEL_MAX);
    staff_start();
    fixture_ring(&f, 64);
    return 0;
}

TEST_WITH(a_full_shard_drops_mere_traces_before_a_finished_page, set_up_small_shard, tear_down)
{
    f.limits.trace_lanes = WP_TRACE_OFF;
    fixture_restart(&f);
    const struct sent finished = taken_page(URGENT), result = page_send(&lab, "bob", URGENT);
    ACT("bob", &finished, WP_ACT_DONE);
    open_by_read("bob", &result);
    next.purpose = WP__PURPOSE__PURPOSE_CHAT;
    const struct sent chat = page_send(&ann, "bob", URGENT);
    catch_up();
    while (wp_trace_newest(f.machine, chat.id)) {
        next.purpose = WP__PURPOSE__PURPOSE_CHAT;
        page_send(&ann, "bob", URGENT);
        store("bob");
    }
    assert_non_null(wp_trace_newest(f.machine, finished.id));
    assert_non_null(wp_trace_newest(f.machine, result.id));
}

TEST(a_page_with_an_open_part_is_kept_for_seven_days)
{
    f.limits.trace_keep_days = 1;
    fixture_restart(&f);
    const struct sent open = taken_page(URGENT), later = taken_page(URGENT), finished = taken_page(URGENT);
    ACT("bob", &finished, WP_ACT_DONE);
    pass(UINT64_C(2) * DAY_MS);
    assert_null(wp_trace_newest(f.machine, finished.id));
    ACT("bob", &later, WP_ACT_DONE);
    assert_null(wp_trace_newest(f.machine, later.id));
    pass(UINT64_C(5) * DAY_MS - MINUTE_MS);
    assert_string_equal(parts_of(&open), "ann taken, bob taken");
    pass(UINT64_C(2) * MINUTE_MS);
    assert_null(wp_trace_newest(f.machine, open.id));
    assert_int_equal(fixture_rows(&f, WP_KEY_ACT), 0);
}

static const char *steps_of(const struct sent *page)
{
    static char text[256];
    struct admin_trace_query query = {.has_id = true, .limit = 1};
    memcpy(query.id, page->id, WP_UUID_SIZE);
    json_t *found = admin_trace_query_run(f.machine, &query);
    const json_t *steps = json_object_get(found, "steps");
    size_t used = 0;
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *name = json_object_get(json_array_get(steps, i), "step");
        used += (size_t)snprintf(text + used, sizeof text - used, "%s ", json_string_value(name));
    }
    json_decref(found);
    return text;
}

TEST(an_operator_sees_the_acts)
{
    const struct sent page = taken_page(URGENT);
    ACT("bob", &page, WP_ACT_DONE, WP_MANNER_NORMAL);
    ACT("ann", &page, WP_ACT_THANK);
    assert_string_equal(
        steps_of(&page), "accepted taken opened also-acknowledged delivered linked done thanked ");
}

static void listed_state_check(const struct sent *page, const char *text)
{
    struct admin_trace_query query = {.has_id = true, .limit = 1};
    memcpy(query.id, page->id, WP_UUID_SIZE);
    json_t *found = admin_trace_query_run(f.machine, &query);
    const json_t *row = json_array_get(json_object_get(found, "messages"), 0);
    assert_string_equal(json_string_value(json_object_get(row, "state")), "delivered");
    assert_string_equal(json_string_value(json_object_get(row, "state_text")), text);
    json_decref(found);
}

TEST(the_operators_list_says_who_has_opened_or_taken_an_urgent_page)
{
    const struct sent page = page_send(&ann, "bob", URGENT);
    catch_up();
    listed_state_check(&page, "on a device");
    ACT("bob", &page, WP_ACT_OPEN);
    listed_state_check(&page, "on a device, opened by bob");
    ACT("bob", &page, WP_ACT_TAKE);
    listed_state_check(&page, "on a device, taken by bob");
    ACT("bob", &page, WP_ACT_DONE);
    listed_state_check(&page, "on a device, taken by bob");
}

TEST(a_damaged_act_does_not_load)
{
    const struct wp_step good = {WP_STEP_ACT, .name = "ann", .target = "bob", .seen = UINT64_MAX,
        .act = {WP_ACT_FORWARD, WP_MANNER_NOTE, WP_PASS_FOR_ASKER, true, true,
            (1U << WP_STEP_DEADLINE_BITS) - 1}};
    struct wp_step loaded;
    Wp__Step stored = wp_step_encode(&good);
    assert_true(wp_step_decode(&stored, &loaded));
    assert_memory_equal(&loaded.act, &good.act, sizeof good.act);
    assert_int_equal(loaded.seen, UINT64_MAX);
    stored.device = wp_lend_text("");
    assert_false(wp_step_decode(&stored, &loaded));
    stored.value = WP_ACT_KINDS;
    assert_false(wp_step_decode(&stored, &loaded));
}

/* Two shards. */

static uint32_t far_shard;

/* Changes the last letter until the name is on this shard, or on another. */
static void name_find(char *name, bool is_here)
{
    while ((fixture_shard_of(&f, name) == FIXTURE_SHARD) != is_here) {
        name[strlen(name) - 1]++;
    }
}

static Wp__TraceSignal *last_signal(void)
{
    struct wp_outbox_view outbox;
    Wp__OutboxItem *item;
    Wp__TraceSignal *signal;
    uint32_t receipts;
    assert_true(wp_machine_outbox(f.machine, far_shard, &outbox));
    assert_int_equal(wp_schema_decode(&wp__outbox_item__descriptor,
                         wp_machine_outbox_item(f.machine, far_shard, outbox.last, &receipts), &f.arena,
                         (ProtobufCMessage **)&item),
        WP_OK);
    assert_int_equal(
        wp_schema_decode(&wp__trace_signal__descriptor, wp_slice(item->signal_6.data, item->signal_6.len),
            &f.arena, (ProtobufCMessage **)&signal),
        WP_OK);
    return signal;
}

static void signal_receive(const Wp__TraceSignal *signal)
{
    uint8_t inner[1024], outer[1100];
    Wp__OutboxItem item = WP__OUTBOX_ITEM__INIT;
    item.signal_6 = wp_lend_bytes(inner, wp__trace_signal__pack(signal, inner));
    const struct wp_slice packed = wp_slice(outer, wp__outbox_item__pack(&item, outer));
    assert_int_equal(
        APPLY(transfer, far_shard, wp_machine_taken(f.machine, far_shard) + 1, &packed, 1), WP_OK);
}

TEST_WITH(a_status_crosses_shards_and_an_older_device_is_reported_to_the_home, set_up_at_level_6, tear_down)
{
    char near[] = "near-a", far[] = "far-a";
    fixture_ring(&f, 4);
    name_find(near, true);
    name_find(far, false);
    far_shard = fixture_shard_of(&f, far);
    person_enrol(near, 20);
    const struct sent page = page_send(&lab, near, URGENT);
    FORWARD(near, &page, far);
    Wp__TraceSignal *signal = last_signal();
    assert_int_equal(signal->status->n_people, 1);
    assert_string_equal(signal->status->people[0]->name, far);

    signal->head->address = far; /* This shard now plays the other one. */
    signal->status->people[0]->name = wp_lend_text("cem");
    signal_receive(signal);
    assert_non_null(status_for("cem"));
    signal = last_signal();
    signal->head->address = far;
    signal->status->people[0]->name = wp_lend_text("old");
    signal_receive(signal);
    assert_null(status_for("old"));

    signal = last_signal();
    signal->head->address = near;
    signal_receive(signal);
    assert_true(status_for(near)->is_homeless);
    assert_true(last_signal()->status->is_last);
}

/* Corrections. */

static bool is_never_unreachable(const void *context, const char *person)
{
    (void)context;
    (void)person;
    return false;
}

static void telephone_give(const char *person)
{
    Wp__RingTarget change = WP__RING_TARGET__INIT, *changes = &change;
    Wp__CommandRingTargets command = WP__COMMAND_RING_TARGETS__INIT;
    change.address = wp_lend_text(person);
    change.channel = WP_RING_CALL;
    change.target = wp_lend_text("4000");
    command.changes = &changes;
    command.n_changes = 1;
    assert_int_equal(apply(WP_COMMAND_RING_TARGETS, &command.base), WP_OK);
}

static bool is_telephoned(const char *person)
{
    const struct wp_ring_query query = {person, f.time_ms, is_never_unreachable, NULL};
    struct wp_ring_dues dues = {0};
    assert_int_equal(wp_ring_dues_find(f.machine, &query, &dues), WP_OK);
    free(dues.items);
    return dues.count > 0;
}

/* How the newest text in the user's urgent lane rings. */
static const char *ring_of(const char *user)
{
    const struct wp_row *row = wp_lane_row(&mailbox(user)->lanes[URGENT], queued(user, URGENT) - 1);
    if (row->quiet) {
        return "quiet";
    }
    return row->subject == WP_ROW_SUBJECT_STAT ? "stat" : "urgent";
}

TEST(a_correction_rings_only_those_whose_phone_has_the_page)
{
    const struct sent page = page_send(&ann, "#icu", URGENT);
    store("bob");
    WRITE("ann", &page, WP_MANNER_CORRECTION);
    assert_string_equal(lane_of("bob", URGENT), "text!");
    assert_string_equal(lane_of("cem", URGENT), "page! text");
    assert_string_equal(recipients(), "bob cem");
    news("ann");
    store("cem");
    assert_string_equal(news("ann"), "DELIVERED cem, DELIVERED cem");
}

TEST(a_routine_pages_correction_rings_its_taker_urgently)
{
    const struct sent page = taken_page(ROUTINE);
    WRITE("ann", &page, WP_MANNER_CORRECTION);
    assert_string_equal(ring_of("bob"), "urgent");
    assert_false(is_rung("bob"));
}

TEST(a_correction_rings_a_relieved_answerer_only_on_duty)
{
    const struct sent page = page_send(&ann, "bob", URGENT);
    WRITE("bob", &page, WP_MANNER_NORMAL);
    FORWARD("bob", &page, "cem");
    ACT("cem", &page, WP_ACT_TAKE);
    catch_up();
    WRITE("ann", &page, WP_MANNER_CORRECTION);
    assert_string_equal(ring_of("bob"), "urgent");
    assert_string_equal(recipients(), "cem");
    duty_set("bob", true);
    WRITE("ann", &page, WP_MANNER_CORRECTION);
    assert_string_equal(ring_of("bob"), "quiet");
}

TEST(an_escalating_stats_correction_sounds_like_it_and_reaches_later_covers)
{
    cover_set("bob", "cem");
    const struct sent page = page_send(&ann, "bob", STAT);
    store("bob");
    pass(DEADLINE_MS / 2);
    WRITE("ann", &page, WP_MANNER_CORRECTION);
    assert_string_equal(ring_of("bob"), "stat");
    pass(DEADLINE_MS / 2);
    assert_string_equal(lane_of("cem", STAT), "page!");
    assert_string_equal(lane_of("cem", URGENT), "text");
}

TEST(a_stats_correction_rings_and_telephones_its_taker_until_she_opens_it)
{
    telephone_give("bob");
    const struct sent page = taken_page(STAT);
    assert_false(is_rung("bob"));
    WRITE("ann", &page, WP_MANNER_CORRECTION);
    assert_string_equal(ring_of("bob"), "stat");
    catch_up();
    duty_set("bob", true);
    pass(MINUTE_MS);
    assert_true(is_rung("bob") && is_telephoned("bob"));
    ACT("bob", &page, WP_ACT_OPEN);
    assert_false(is_rung("bob") || is_telephoned("bob"));
    const char *steps = strstr(steps_of(&page), "corrected ");
    assert_non_null(steps);
    assert_non_null(strstr(steps, "correction-ringing "));
    assert_non_null(strstr(steps, "correction-ringing-ended "));
}

TEST(a_take_of_the_earlier_heading_begins_the_ringing_and_a_recall_ends_it)
{
    telephone_give("bob");
    const struct sent page = page_send(&ann, "bob", STAT);
    store("bob");
    WRITE("ann", &page, WP_MANNER_CORRECTION);
    assert_int_equal(old_answer(WP_COMMAND_ACKNOWLEDGE, "bob", &page), WP_OK);
    ACT("bob", &page, WP_ACT_TAKE, .is_blind = true);
    pass(MINUTE_MS);
    assert_true(is_rung("bob") && is_telephoned("bob"));
    sender_ask(WP_COMMAND_RECALL, &page);
    assert_false(is_rung("bob") || is_telephoned("bob"));
}

TEST(a_corrections_ringing_ends_when_its_taker_is_relieved_or_it_is_too_old)
{
    f.limits.stat_ring_hours = 1;
    fixture_restart(&f);
    telephone_give("bob");
    const struct sent page = taken_page(STAT);
    WRITE("ann", &page, WP_MANNER_CORRECTION);
    pass(HOUR_MS);
    assert_false(is_telephoned("bob"));
    WRITE("ann", &page, WP_MANNER_CORRECTION);
    pass(MINUTE_MS);
    assert_true(is_telephoned("bob"));
    ACT("ann", &page, WP_ACT_DONE);
    assert_false(is_rung("bob") || is_telephoned("bob"));
}

/* Photos. */

#define PHOTO_SIZE 300000U

static uint32_t photos_queued(const char *user)
{
    uint32_t count = 0;
    for (Wp__Lane lane = ROUTINE; lane < STAT; lane++) {
        for (uint32_t i = 0; i < queued(user, lane); i++) {
            count += wp_lane_row(&mailbox(user)->lanes[lane], i)->size > PHOTO_SIZE;
        }
    }
    return count;
}

TEST(a_new_holder_gets_64_photos_from_the_disk)
{
    holder_set("bob");
    const struct sent page = page_send(&ann, "%cardio", ROUTINE);
    for (uint32_t i = 0; i < WP_PAGE_TEXTS_MAX; i++) {
        WRITE("ann", &page, WP_MANNER_NORMAL, .body_size = PHOTO_SIZE);
        assert_int_equal(answer->verdict, VERDICT(APPLIED));
    }
    assert_int_equal(photos_queued("bob"), WP_PAGE_TEXTS_MAX);
    assert_int_equal(wp_machine_traces(f.machine)->link_bytes, 0);
    pass(1000);
    holder_set("cem");
    assert_int_equal(photos_queued("cem"), WP_PAGE_TEXTS_MAX);
    pass(WP_PAGE_FOLLOW_MS);
    assert_int_equal(fixture_rows(&f, WP_KEY_DETACHED) + wp_machine_traces(f.machine)->detached_bytes, 0);
}

TEST(a_photo_leaves_the_disk_with_its_recall_and_with_its_page)
{
    const struct sent page = page_send(&ann, "bob", STAT);
    const struct sent photo = WRITE("ann", &page, WP_MANNER_QUIET, .body_size = PHOTO_SIZE);
    WRITE("ann", &page, WP_MANNER_QUIET, .body_size = PHOTO_SIZE);
    link_send("ann", &page, &photo);
    restart();
    assert_int_equal(fixture_rows(&f, WP_KEY_DETACHED), 1);
    ACT("bob", &page, WP_ACT_TAKE);
    assert_int_equal(fixture_rows(&f, WP_KEY_DETACHED), 0);
}

TEST(a_team_that_gets_too_many_photos_at_once_has_a_notice_of_each_of_the_rest)
{
    cover_set("dev", "#icu");
    const struct sent page = page_send(&ann, "dev", STAT);
    for (uint32_t i = 0; i < WP_PAGE_TEXTS_MAX; i++) {
        WRITE("ann", &page, WP_MANNER_QUIET, .body_size = PHOTO_SIZE);
    }
    catch_up();
    pass(DEADLINE_MS);
    assert_int_equal(photos_queued("bob"), WP_PAGE_TEXTS_MAX);
    assert_in_range(photos_queued("cem"), 1, WP_PAGE_TEXTS_MAX - 1);
    assert_int_equal(queued("cem", ROUTINE), WP_PAGE_TEXTS_MAX + 1); /* With the status. */
    assert_non_null(strstr(news("ann"), "WANTED cem"));
}

/* Writes photos on new STATs until one is refused. Returns how many were taken. */
static uint32_t disk_fill(struct sent *ret_page)
{
    for (uint32_t count = 0;; count++) {
        if (count % WP_PAGE_TEXTS_MAX == 0) {
            *ret_page = page_send(&ann, "bob", STAT);
        }
        WRITE("ann", ret_page, WP_MANNER_QUIET, .body_size = PHOTO_SIZE);
        store("bob");
        if (answer->verdict != VERDICT(APPLIED)) {
            return count;
        }
    }
}

TEST_WITH(a_full_disk_refuses_a_photo_and_drops_none, set_up_small_shard, tear_down)
{
    struct sent page;
    uint32_t count = disk_fill(&page);
    assert_int_equal(answer->verdict, VERDICT(FULL));
    assert_int_equal(fixture_rows(&f, WP_KEY_DETACHED), count);
    assert_in_range(wp_machine_traces(f.machine)->detached_bytes, 127U << 20, 128U << 20);
    WRITE("ann", &page, WP_MANNER_QUIET);
    assert_int_equal(answer->verdict, VERDICT(APPLIED));
}

TEST_WITH(a_text_for_which_memory_has_no_room_goes_to_the_disk, set_up_small_shard, tear_down)
{
    const struct wp_traces *traces = wp_machine_traces(f.machine);
    uint32_t count = 0;
    for (struct sent page; traces->detached_bytes == 0; count++) {
        if (count % WP_PAGE_TEXTS_MAX == 0) {
            page = page_send(&ann, "bob", STAT);
        }
        WRITE("ann", &page, WP_MANNER_QUIET, .body_size = 15000);
        assert_int_equal(answer->verdict, VERDICT(APPLIED));
    }
    assert_true(traces->link_bytes <= 4U << 20 &&
                traces->link_bytes + traces->detached_bytes > count * UINT64_C(15000));
}
