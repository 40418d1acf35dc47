/* Steps that the tests of history and of shift devices share. Ann, Bob, Cem and Desk are people with a phone,
 * and Lab is an integration. Only Bob has a mailbox key, and Cem is his cover. */
#ifndef WP_TESTS_UNIT_HISTORY_STEPS_H
#define WP_TESTS_UNIT_HISTORY_STEPS_H

#include <malloc.h>
#include <sys/param.h>

#include "router/state/directory/history.h"
#include "router/state/reads/listing.h"
#include "tests/unit/router/machine_steps.h"

#define ROUTINE WP__LANE__ROUTINE
#define URGENT WP__LANE__URGENT
#define STAT WP__LANE__STAT
#define RECEIPTS WP__LANE__RECEIPT
#define HISTORY_MS (UINT64_C(72) * HOUR_MS)
#define SHIFT_MS (UINT64_C(12) * HOUR_MS)

static struct sender ann, lab;
static uint64_t keys_made, policy_version, ann_heard;

static inline void policy_set(uint32_t history_hours, uint32_t shift_hours)
{
    f.limits.history_hours = history_hours;
    f.limits.shift_hours = shift_hours;
    assert_int_equal(APPLY(limits, ++policy_version, &f.limits), WP_OK);
}

/* A SignedMailboxKey without signatures, which no router checks. It must not be moved. */
struct mailbox_key {
    uint8_t body[128];
    Wp__Signed issuer, key;
    Wp__SignedMailboxKey item;
};

static inline Wp__SignedMailboxKey *key_make(struct mailbox_key *made, const char *user, uint64_t created_ms)
{
    uint8_t bytes[WP_MAILBOX_KEY_SIZE] = {0};
    Wp__MailboxKey body = WP__MAILBOX_KEY__INIT;
    wp_put_u64le(bytes, ++keys_made);
    body.version = 1;
    body.user = wp_lend_text(user);
    body.key = wp_lend_bytes(bytes, sizeof bytes);
    body.salt = wp_lend_bytes(bytes, WP_MAILBOX_SALT_SIZE);
    body.created_ms = created_ms;
    *made = (struct mailbox_key){
        .issuer = WP__SIGNED__INIT, .key = WP__SIGNED__INIT, .item = WP__SIGNED_MAILBOX_KEY__INIT};
    made->key.body = wp_lend_bytes(made->body, wp__mailbox_key__pack(&body, made->body));
    made->item.issuer = &made->issuer;
    made->item.key = &made->key;
    return &made->item;
}

static inline int key_publish(const char *user)
{
    struct mailbox_key key;
    Wp__CommandMailboxKey command = WP__COMMAND_MAILBOX_KEY__INIT;
    command.user = wp_lend_text(user);
    command.key = key_make(&key, user, f.time_ms);
    return apply(WP_COMMAND_MAILBOX_KEY, &command.base);
}

static inline uint64_t current_key(void)
{
    return wp_history_current_id(f.machine, mailbox("bob"));
}

/* An enrolment link of Bob's. */
struct link {
    bool is_shift, is_self_service;
    const char *replaces;
    uint64_t key_ms; /* When its mailbox key was made; 0: after the current one, as by wardpostctl. */
    uint8_t key[32]; /* Filled in; also the signing key of its device. */
};

static inline int link_add(struct link *link)
{
    struct mailbox_key next;
    Wp__CommandGrantAdd grant = WP__COMMAND_GRANT_ADD__INIT;
    Wp__GrantTerms terms = WP__GRANT_TERMS__INIT;
    Wp__CommandGrantTerms command = WP__COMMAND_GRANT_TERMS__INIT;
    f.time_ms++;
    struct wp_history_view history;
    wp_machine_history_view(f.machine, "bob", &history);
    uint64_t newer_ms = MAX(f.time_ms, history.created_ms + 1);
    terms.next_key = key_make(&next, "bob", link->key_ms ? link->key_ms : newer_ms);
    terms.is_shift = link->is_shift;
    terms.is_self_service = link->is_self_service;
    terms.current_id = current_key();
    terms.secrets = wp_lend_bytes("secrets", 7);
    wp_put_u64le(link->key, keys_made << 8);
    grant.user = wp_lend_text("bob");
    grant.key = wp_lend_bytes(link->key, sizeof link->key);
    grant.issuer = grant.grant = wp_lend_bytes("\n\001s", 3);
    grant.expires_ms = f.time_ms + UINT64_C(5) * MINUTE_MS;
    command.grant = &grant;
    command.replaces = wp_lend_text(link->replaces ? link->replaces : "");
    command.terms = &terms;
    return apply(WP_COMMAND_GRANT_TERMS, &command.base);
}

static inline int link_use(const struct link *link, const char *device)
{
    Wp__CommandAttach attach = WP__COMMAND_ATTACH__INIT;
    Wp__CommandDeviceEnrol command = WP__COMMAND_DEVICE_ENROL__INIT;
    attach.user = wp_lend_text("bob");
    attach.device = wp_lend_text(device);
    attach.token_ms = ++f.time_ms;
    command.attach = &attach;
    command.grant_key = command.sign_key = wp_lend_bytes(link->key, sizeof link->key);
    command.key_id = wp_get_u64le(link->key);
    command.certificate = wp_lend_bytes("\n\001d", 3);
    command.until_ms = link->is_shift ? f.time_ms + SHIFT_MS : 0;
    return apply(WP_COMMAND_DEVICE_ENROL, &command.base);
}

static inline void device_add(const char *device, struct link link)
{
    assert_int_equal(link_add(&link), WP_OK);
    assert_int_equal(link_use(&link, device), WP_OK);
    phone_ready("bob");
}

static inline void phone_replace(void)
{
    device_add("phone", (struct link){.replaces = "phone"});
}

static inline void phone_remove(void)
{
    assert_int_equal(APPLY(device_remove, "bob", "phone"), WP_OK);
}

static inline struct wp_device *device(const char *name)
{
    return wp_mailbox_device_named(mailbox("bob"), name);
}

struct letter {
    const char *text;    /* Its body, by which the tests recognize it. */
    struct sender *from; /* NULL: Ann. */
    const char *to;      /* NULL: Bob. */
    const char *member;  /* Of a team, besides Bob. */
    Wp__Lane lane;
    uint64_t ttl_ms;
    size_t size;     /* Of its body, if that is more than the text. */
    bool lacks_part; /* For Bob's mailbox key. */
    uint64_t key_id; /* Of that part; 0: the current key's. */
    bool is_quiet;
    const struct letter *recalls;
    uint8_t id[WP_UUID_SIZE]; /* This and the next are filled in. */
    struct wp_result result;
};

struct parts {
    char names[WP_DEVICES_MAX + 1][40];
    Wp__KeyPart items[WP_DEVICES_MAX + 1], *list[WP_DEVICES_MAX + 1];
    size_t count;
};

static inline void part_add(struct parts *parts, const char *user, const char *name, uint64_t key_id)
{
    Wp__KeyPart *part = parts->list[parts->count] = &parts->items[parts->count];
    wp__key_part__init(part);
    part->device = parts->names[parts->count++];
    (void)snprintf(part->device, sizeof parts->names[0], "%s/%s", user, name);
    part->key_id = key_id;
}

static inline void parts_fill(struct parts *parts, const char *user, const struct letter *letter)
{
    for (uint32_t i = 0; i < mailbox(user)->device_count; i++) {
        const struct wp_device *reader = mailbox(user)->devices[i];
        part_add(parts, user, reader->name, reader->enrolled->key_id);
    }
    uint64_t key_id = letter->key_id ? letter->key_id : wp_history_current_id(f.machine, mailbox(user));
    if (key_id != 0 && !letter->lacks_part) {
        part_add(parts, user, WP_MAILBOX_DEVICE, key_id);
    }
}

/* A message to a team has parts for Bob, and one to a role has held parts for him. */
static inline struct letter submit(struct letter letter)
{
    static uint8_t body[4096];
    uint8_t packed[2 * sizeof body];
    struct sender *from = letter.from ? letter.from : &ann;
    const struct wp_address to = wp_address_parse(letter.to ? letter.to : "bob");
    struct parts parts = {0};
    Wp__Header header = WP__HEADER__INIT;
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    fixture_id(&f, ++f.time_ms, letter.id);
    header.version = 1;
    header.message_id = wp_lend_bytes(letter.id, WP_UUID_SIZE);
    header.sender = wp_lend_text(from->user);
    header.sender_device = wp_lend_text(from->device);
    header.recipient = wp_lend_text(to.name);
    header.to_team = to.kind == WP_ADDRESS_TEAM;
    header.to_role = to.kind == WP_ADDRESS_ROLE;
    header.lane = letter.lane;
    header.ttl_ms = letter.ttl_ms;
    header.quiet = letter.is_quiet;
    header.sealing = from == &lab ? WP__SEALING__GATEWAY : WP__SEALING__DEVICE;
    if (from != &lab && letter.lane != ROUTINE) {
        header.purpose = WP__PURPOSE__PURPOSE_PAGE;
    }
    if (letter.recalls) {
        header.recalls = wp_lend_bytes(letter.recalls->id, WP_UUID_SIZE);
    }
    parts_fill(&parts, to.kind == WP_ADDRESS_USER ? to.name : "bob", &letter);
    if (letter.member) {
        parts_fill(&parts, letter.member, &letter);
    }
    if (header.to_role) {
        held.parts = parts.list;
        held.n_parts = parts.count;
        envelope.held = &held;
    } else {
        envelope.key_parts = parts.list;
        envelope.n_key_parts = parts.count;
    }
    size_t size = (size_t)snprintf((char *)body, sizeof body, "%s", letter.text) + 1;
    envelope.header = &header;
    envelope.body = wp_lend_bytes(body, letter.size ? letter.size : size);
    fixture_begin(&f);
    fixture_submit_raw(&f, from, wp_slice(packed, wp__envelope__pack(&envelope, packed)));
    letter.result = *fixture_apply(&f);
    return letter;
}

static inline struct letter accepted(struct letter letter)
{
    letter = submit(letter);
    assert_int_equal(letter.result.error, WP_OK);
    return letter;
}

#define SEND(...) accepted((struct letter){.text = __VA_ARGS__})
#define REFUSAL(...) submit((struct letter){.text = __VA_ARGS__}).result.error

/* The text of a row, or "unreadable" if the device gets no part that it can open. A message of the cluster is
 * a "notice", or "released" if it brings a page's text. */
static inline const char *row_text(
    const char *user, const struct wp_device *reader, Wp__Lane lane, uint64_t at)
{
    static struct wp_key_parts parts;
    uint8_t packed[8192];
    const Wp__Envelope *envelope = envelope_at(user, lane, wp_lane_find(&mailbox(user)->lanes[lane], at));
    assert_int_equal(
        wp_key_parts_read(&parts, wp_slice(packed, wp__envelope__pack(envelope, packed))), WP_OK);
    const struct wp_key_part *part =
        wp_machine_key_part(f.machine, &parts, mailbox(user)->number, reader->name);
    if (envelope->header->sealing == WP__SEALING__PLAIN) {
        return part ? "released" : "notice";
    }
    if (!part || (!wp_key_part_is_mailbox(part) && !wp_enrolled_has_key(reader->enrolled, part->key_id))) {
        return "unreadable";
    }
    return (const char *)envelope->body.data;
}

/* The device acknowledges what it is offered in one lane, which is appended to `text`. */
static inline void lane_take(const char *user, const char *name, Wp__Lane lane, char text[512])
{
    const struct wp_device *reader = wp_mailbox_device_named(mailbox(user), name);
    uint64_t number = mailbox(user)->number;
    struct wp_pending pending;
    struct wp_receipt_view receipt;
    while (wp_machine_next_pending(f.machine, number, reader->number, lane, 0, f.time_ms, &pending)) {
        const char *word;
        if (lane == RECEIPTS) {
            assert_int_equal(wp_machine_receipt(f.machine, number, pending.sequence, &receipt), WP_OK);
            word = protobuf_c_enum_descriptor_get_value(&wp__receipt_state__descriptor, (int)receipt.state)
                       ->name;
        } else {
            word = row_text(user, reader, lane, pending.sequence);
        }
        size_t used = strlen(text);
        (void)snprintf(text + used, 512 - used, "%s%s", used ? " " : "", word);
        fixture_acknowledge_one(&f, number, reader->number, lane, pending.sequence);
    }
}

/* The device takes its messages, routine first, and then its receipts. Returns them in a static buffer. */
static inline const char *taken_by(const char *user, const char *name)
{
    static char text[512];
    text[0] = '\0';
    for (Wp__Lane lane = ROUTINE; lane <= RECEIPTS; lane++) {
        lane_take(user, name, lane, text);
    }
    return text;
}

static inline const char *taken(const char *name)
{
    restart();
    return taken_by("bob", name);
}

/* Ann's receipts and notices since the last call, each with its error. */
static inline const char *ann_hears(void)
{
    static char text[512];
    struct wp_receipt_view view;
    size_t used = 0;
    text[0] = '\0';
    for (; wp_machine_receipt(f.machine, mailbox("ann")->number, ann_heard + 1, &view) == WP_OK;
        ann_heard++) {
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s%s%s", used ? " " : "",
            protobuf_c_enum_descriptor_get_value(&wp__receipt_state__descriptor, (int)view.state)->name,
            view.error ? ":" : "", view.error ? wp_error_slug(view.error) : "");
        assert_in_range(used, 0, sizeof text - 1);
    }
    return text;
}

static inline void trim(bool is_space_short)
{
    Wp__CommandHistoryTrim command = WP__COMMAND_HISTORY_TRIM__INIT;
    command.is_space_short = is_space_short;
    assert_int_equal(apply(WP_COMMAND_HISTORY_TRIM, &command.base), WP_OK);
}

/* Proposes what a leader would at this time. */
static inline void deadlines_run(void)
{
    Wp__CommandShiftEnd shifts = WP__COMMAND_SHIFT_END__INIT;
    Wp__CommandStatDue pages = WP__COMMAND_STAT_DUE__INIT;
    if (wp_machine_shift_due(f.machine, f.time_ms)) {
        assert_int_equal(apply(WP_COMMAND_SHIFT_END, &shifts.base), WP_OK);
    }
    for (int entry = 0; wp_machine_stat_due(f.machine, f.time_ms); entry++) {
        assert_in_range(entry, 0, 100);
        apply(WP_COMMAND_STAT_DUE, &pages.base);
    }
    if (wp_machine_expiry_due_ms(f.machine) <= f.time_ms) {
        fixture_expire_now(&f, 100000);
    }
    if (wp_machine_history_trim_due(f.machine, false, f.time_ms)) {
        trim(false);
    }
    assert_false(wp_machine_shift_due(f.machine, f.time_ms));
    assert_false(wp_machine_history_trim_due(f.machine, false, f.time_ms));
}

static inline void wait_for(uint64_t time_ms)
{
    restart();
    f.time_ms += time_ms;
    deadlines_run();
}

/* The heap that the machine holds; 0 with an allocator that does not say. It restarts the machine. */
static inline uint64_t machine_bytes(void)
{
    uint64_t hash = fixture_hash(&f);
    const struct mallinfo2 before = mallinfo2();
    wp_machine_destroy(&f.machine);
    const struct mallinfo2 after = mallinfo2();
    fixture_restart(&f);
    assert_int_equal(fixture_hash(&f), hash);
    return before.uordblks + before.hblkhd - after.uordblks - after.hblkhd;
}

static inline struct sender attached(const char *user, const char *name)
{
    return (struct sender){user, name, .epoch = wp_mailbox_device_named(mailbox(user), name)->epoch};
}

/* Follows fixture_init. */
static inline void people_start(void)
{
    static const char *const people[] = {"ann", "bob", "cem", "desk"};
    f.limits.urgent_deadline_s = 600;
    paging_start();
    keys_made = policy_version = ann_heard = 0;
    for (size_t i = 0; i < sizeof people / sizeof people[0]; i++) {
        person_enrol(people[i], (uint8_t)(i + 1));
    }
    cover_set("bob", "cem");
    fixture_user(&f, "lab", 1);
    ann = attached("ann", "phone");
    fixture_attach_now(&f, "lab", "d1");
    lab = attached("lab", "d1");
}

static inline int history_set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    people_start();
    policy_set(HISTORY_MS / HOUR_MS, SHIFT_MS / HOUR_MS);
    return key_publish("bob");
}

#endif
