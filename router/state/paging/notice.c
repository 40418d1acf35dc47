/* Packs and queues the notices, and releases held key parts with them.
 *
 * A notice with text is one row for all of a person's devices. The gateway gives the text to those that have
 * a key part in it, and the notice to the others. */
#include "router/state/paging/notice.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <time.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/wire.h"
#include "router/state/directory/history.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/history_replay.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/paging/paging.h"
#include "router/state/traces/held.h"

#define PROPERTIES_MAX 8U
#define ROLE_SIZE (WP_PROFILE_TEXT_MAX + WP_ADDRESS_SIZE + 4)
#define CLOCK_SIZE 32U
#define ENVELOPE_RELEASED 14U /* The field's number. */
/* The id of a notice about a role or a session, or of a status, ends with this many bytes of its subject's
 * hash. */
#define TAG_SIZE 6U
#define QUIET_STATUSES_MAX 1024U /* In one mailbox. The oldest gives way. */
#define HOLDING_LIFE_MAX_MS (UINT64_C(400) * 24 * 3600 * 1000)
/* Half of the entry's arena. Further notices have no text. */
#define ENTRY_RELEASED_MAX (UINT64_C(32) << 20)

static const struct {
    const char *word, *sentence;
} reasons[] = {
    [WP_NOTICE_OVERDUE] = {"overdue", "You are the cover."},
    [WP_NOTICE_DEVICE] = {"device", "Its text cannot be shown on this device."},
    [WP_NOTICE_JOINED] = {"joined", "It was sent before you joined the team."},
    [WP_NOTICE_ROLE] = {"role", "You are on call, and its text cannot be shown on this device."},
    [WP_NOTICE_REPLACED] = {"replaced", NULL},
    [WP_NOTICE_LATER] = {"later", NULL},
};

struct own_message {
    uint8_t id[WP_UUID_SIZE];
    const char *to;
    Wp__Lane lane;
    char text[640];
    struct wp_slice status; /* Unless empty, a packed PageStatus in place of `text`. */
    bool is_quiet;
    Wp__PushSubject subject;
    const char *properties[PROPERTIES_MAX][2]; /* The name and value of each. */
    size_t property_count;
};

static void property_add(struct own_message *message, const char *name, const char *value)
{
    WP_ASSERT(message->property_count < PROPERTIES_MAX);
    message->properties[message->property_count][0] = name;
    message->properties[message->property_count++][1] = value;
}

void wp_notice_id_make(
    const struct wp_machine *machine, struct wp_slice basis, uint64_t seed, uint8_t ret_id[WP_UUID_SIZE])
{
    XXH128_canonical_t random;
    XXH128_canonicalFromHash(&random, XXH3_128bits_withSeed(basis.data, basis.size, seed));
    wp_uuid7_make(machine->time_ms, random.digest, ret_id);
}

static void id_tag(const char *subject, uint8_t id[WP_UUID_SIZE])
{
    XXH64_canonical_t hash;
    XXH64_canonicalFromHash(&hash, XXH3_64bits(subject, strlen(subject)));
    memcpy(id + WP_UUID_SIZE - TAG_SIZE, hash.digest, TAG_SIZE);
}

static struct tm utc_of(uint64_t time_ms)
{
    struct tm parts = {0};
    time_t seconds = (time_t)(time_ms / 1000);
    gmtime_r(&seconds, &parts);
    return parts;
}

/* Packs it, followed by `room` bytes, into memory that lasts until the next entry. NULL when out of memory.
 */
static uint8_t *message_pack(
    struct wp_machine *machine, const struct own_message *message, size_t room, size_t *ret_size)
{
    Wp__Property properties[PROPERTIES_MAX], *list[PROPERTIES_MAX];
    Wp__Header header = WP__HEADER__INIT;
    for (size_t i = 0; i < message->property_count; i++) {
        list[header.n_properties++] = &properties[i];
        wp__property__init(list[i]);
        list[i]->name = wp_lend_text(message->properties[i][0]);
        list[i]->value = wp_lend_text(message->properties[i][1]);
    }
    header.version = 1;
    header.message_id = wp_lend_bytes(message->id, WP_UUID_SIZE);
    header.sender = wp_lend_text(WP_NOTICE_SENDER);
    header.sender_device = wp_lend_text("cluster");
    header.recipient = wp_lend_text(message->to);
    header.lane = message->lane;
    header.utf8_payload = message->status.size == 0;
    header.properties = list;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    envelope.header = &header;
    envelope.body = wp_lend_bytes(message->text, strlen(message->text));
    if (message->status.size > 0) {
        envelope.body = wp_lend_bytes(message->status.data, message->status.size);
    }
    uint8_t *packed = wp_arena_alloc(&machine->entry_arena, wp__envelope__get_packed_size(&envelope) + room);
    if (packed) {
        *ret_size = wp__envelope__pack(&envelope, packed);
    }
    return packed;
}

/* A page that the gateway could not route has its sender as its address. */
static const char *addressee_describe(const struct wp_page_head *head)
{
    if (head->is_unrouted && strcmp(head->address, head->sender) == 0) {
        return "an unknown recipient";
    }
    return head->address;
}

static void clock_format(uint64_t time_ms, char ret_clock[CLOCK_SIZE])
{
    const struct tm parts = utc_of(time_ms);
    strftime(ret_clock, CLOCK_SIZE, "%H:%M UTC", &parts);
}

static void notice_describe(
    const struct wp_page *page, enum wp_notice_reason reason, struct own_message *message)
{
    const struct wp_page_head *head = &page->head;
    char clock[CLOCK_SIZE];
    clock_format(head->time_ms, clock);
    if (wp_page_is_stat(page)) {
        /* Devices of release 0.2.0 can acknowledge only a notice of the kind "cover", to a user or team. */
        property_add(message, "wp-notice", "cover");
    }
    if ((reason == WP_NOTICE_REPLACED || reason == WP_NOTICE_LATER) && !wp_page_is_stat(page)) {
        property_add(message, "wp-notice", "replacement");
    }
    if (reason == WP_NOTICE_LATER) {
        snprintf(message->text, sizeof message->text,
            "Automatic notice: at %s, %s sent a later report of an order that you were paged about. It went "
            "to %s, and cannot be shown on this device. Call them, or those who run %s.",
            clock, head->sender, addressee_describe(head), head->sender);
    } else if (reason == WP_NOTICE_REPLACED) {
        snprintf(message->text, sizeof message->text,
            "Automatic notice: at %s, %s replaced a message that you were given. Do not rely on the earlier "
            "text. The new one went to %s, and cannot be shown on this device.",
            clock, head->sender, addressee_describe(head));
    } else if (wp_page_is_stat(page)) {
        const char *fate = "has not been acknowledged";
        if (reason == WP_NOTICE_OVERDUE && page->call_count > 0 &&
            page->calls[page->call_count - 1].unreached) {
            property_add(message, "wp-notice-unreached", "1");
            fate = "has reached nobody";
        }
        snprintf(message->text, sizeof message->text,
            "Automatic notice: a STAT message from %s to %s, sent at %s, %s. %s Call %s.", head->sender,
            addressee_describe(head), clock, fate, reasons[reason].sentence, head->sender);
    } else if (head->merged) {
        const char *noun = "pages";
        if (head->merged == 1) {
            noun = "page";
        }
        property_add(message, "wp-notice", "flood");
        snprintf(message->text, sizeof message->text,
            "Automatic notice: %" PRIu32
            " %s from %s, up to %s, could not be delivered or passed on. A retry may have "
            "arrived since. Ask those who run %s what is still missing.",
            head->merged, noun, head->sender, clock, head->sender);
    } else if (reason == WP_NOTICE_OVERDUE && head->climbs) {
        property_add(message, "wp-notice", "message");
        snprintf(message->text, sizeof message->text,
            "Automatic notice: an urgent page from %s to %s, sent at %s, has not been taken. You are the "
            "cover. If its text does not follow, call %s.",
            head->sender, head->address, clock, head->sender);
    } else if (reason == WP_NOTICE_OVERDUE) {
        property_add(message, "wp-notice", "unreached");
        snprintf(message->text, sizeof message->text,
            "Automatic notice: a page from %s to %s, sent at %s, has reached nobody. Its text cannot be "
            "shown "
            "on this device. Ask those who run %s what it said.",
            head->sender, addressee_describe(head), clock, head->sender);
    } else {
        property_add(message, "wp-notice", "message");
        snprintf(message->text, sizeof message->text,
            "Automatic notice: %s wrote to %s at %s. The text cannot be shown on this device. If it does not "
            "follow, call %s.",
            head->sender, head->address, clock, head->sender);
    }
}

/* Describes the first owner of a list of missed ones. */
static void missed_describe(const struct wp_page_head *head, const char *missed, struct own_message *message)
{
    if (head->rules->lists_people) {
        char clock[CLOCK_SIZE];
        clock_format(head->time_ms, clock);
        snprintf(message->text, sizeof message->text,
            "Automatic notice: at %s, %s corrected a page that %.*s has seen, and they have not opened the "
            "correction. Tell them not to rely on the earlier text.",
            clock, head->sender, (int)strcspn(missed, ","), missed);
        return;
    }
    snprintf(message->text, sizeof message->text,
        "Automatic notice: %s has corrected a STAT that %.*s acknowledged, and the correction has not "
        "reached them. Tell them not to rely on the earlier text.",
        head->sender, (int)strcspn(missed, ","), missed);
}

static uint8_t *notice_pack(struct wp_machine *machine, const struct wp_trace *trace,
    enum wp_notice_reason reason, const char *to, const char *missed, size_t room, size_t *ret_size)
{
    const struct wp_page *page = &trace->page;
    const struct wp_page_head *head = &page->head;
    char id[WP_UUID_TEXT_SIZE], time_ms[24], first_missed[WP_ADDRESS_SIZE];
    wp_uuid_format(head->id, id);
    snprintf(time_ms, sizeof time_ms, "%" PRIu64, head->time_ms);
    const char *addressee = head->address;
    if (page->addressing->has_holder) {
        addressee = wp_address_parse(head->address).name;
    }
    struct own_message message = {.to = wp_address_parse(to).name, .lane = head->lane};
    notice_describe(page, reason, &message);
    if (missed && missed[0] && missed[0] != ',') {
        snprintf(first_missed, sizeof first_missed, "%.*s", (int)strcspn(missed, ","), missed);
        property_add(&message, "wp-notice-missed", first_missed);
        missed_describe(head, missed, &message);
    }
    property_add(&message, "wp-notice-id", id);
    property_add(&message, "wp-notice-sender", head->sender);
    property_add(&message, "wp-notice-to", addressee);
    property_add(&message, "wp-notice-time", time_ms);
    uint64_t seed = trace->number;
    if (head->rules->follows_people) { /* One person can then get several notices, for different reasons. */
        seed += (uint64_t)trace->step_count << 40;
        property_add(&message, "wp-notice-reason", reasons[reason].word);
        if (page->addressing->has_holder) {
            property_add(&message, "wp-notice-role", addressee);
        }
    }
    wp_notice_id_make(machine, wp_slice(head->id, WP_UUID_SIZE), seed, message.id);
    return message_pack(machine, &message, room, ret_size);
}

/* The held parts for the devices of some people. */
struct release {
    struct wp_key_parts held;
    const struct wp_key_part *parts[WP_KEY_PARTS_MAX];
    uint32_t count;
    size_t size;   /* Of what release_append writes, at most. */
    bool may_wait; /* The notice is queued also for somebody without a device. */
};

/* The part for the mailbox key goes along only if a present device gets the text, or if the notice waits for
 * the next one. Otherwise the notice would count as having it. */
static void person_choose(const struct wp_mailbox *mailbox, struct release *release)
{
    bool has_text = false;
    for (uint32_t k = 0; k < mailbox->device_count && release->count < WP_KEY_PARTS_MAX; k++) {
        const struct wp_key_part *part = wp_held_part(&release->held, mailbox, mailbox->devices[k]);
        has_text = has_text || part;
        if (part && !wp_key_part_is_mailbox(part)) {
            release->parts[release->count++] = part;
        }
    }
    const struct wp_key_part *part = wp_history_part(&release->held, mailbox);
    bool waits = release->may_wait && wp_mailbox_unreachable(mailbox);
    if (part && (has_text || waits) && release->count < WP_KEY_PARTS_MAX) {
        release->parts[release->count++] = part;
    }
}

bool wp_notice_can_release(const struct wp_machine *machine, size_t size)
{
    return machine->traces.released_bytes + size <= ENTRY_RELEASED_MAX;
}

/* The caller has read `release->held`, unless `has_text` is false. */
static void release_choose(const struct wp_machine *machine, bool has_text, char *const *people, size_t count,
    struct release *release)
{
    release->count = 0;
    release->size = 0;
    if (!has_text || !wp_notice_can_release(machine, release->held.envelope.size)) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(people[i]));
        if (mailbox) {
            person_choose(mailbox, release);
        }
    }
    for (uint32_t i = 0; WP_BUG_IS(LATER_PARTS_RELEASED) && release->count > 0 && i < release->held.count;
        i++) {
        release->parts[i] = &release->held.items[i];
        release->count = i + 1;
    }
    if (release->count > 0) {
        release->size = wp_key_parts_select(&release->held, release->parts, release->count, NULL) +
                        WP_WIRE_FIELD_SIZE_MAX;
    }
}

static uint8_t *release_append(const struct release *release, uint8_t *to)
{
    for (uint32_t i = 0; i < release->count; i++) {
        to = mempcpy(to, release->parts[i]->field.data, release->parts[i]->field.size);
    }
    to = wp_wire_put_bytes_head(to, ENVELOPE_RELEASED, wp_key_parts_select(&release->held, NULL, 0, NULL));
    return to + wp_key_parts_select(&release->held, NULL, 0, to);
}

/* Nobody follows the last resort, so a system's page must not expire there sooner than a notice does. */
static bool is_at_last_resort(const struct wp_machine *machine, const struct wp_page *page)
{
    return page->head.from_system && wp_page_call_find(page, machine->limits.default_cover);
}

/* Whether the page has followed its role to the person. */
static bool has_followed(const struct wp_page *page, const char *person)
{
    const struct wp_party_contact *turn = wp_party_turn_find(&page->parties, person);
    return page->head.awaits_opening && turn && turn->kind == WP_CONTACT_ADDED;
}

/* Whether the page is to wait for the holder's next device (router/page/holder.c). */
static bool waits_for_holder(const struct wp_machine *machine, const struct wp_page *page, const char *holder)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(holder));
    return page->head.rules->waits_for_holder && mailbox && wp_history_awaits_device(machine, mailbox);
}

/* Whether a cover's notice is to wait for the next devices of the people at the address `to`. */
static bool waits_at_desk(const struct wp_machine *machine, const struct wp_page *page, const char *to)
{
    bool is_desk =
        strcmp(to, machine->limits.default_cover) == 0 || strcmp(to, machine->fallback.address) == 0;
    return is_desk && wp_page_waits_at_desk(page);
}

int wp_notice_open(struct wp_machine *machine, struct wp_trace *trace, enum wp_notice_reason reason,
    const char *to, const char *missed, char *const *people, size_t count, struct wp_notice *ret_notice)
{
    struct release release;
    size_t size;
    bool is_sequel = reason == WP_NOTICE_REPLACED || reason == WP_NOTICE_LATER;
    release.may_wait = is_sequel ||
                       (reason == WP_NOTICE_ROLE && waits_for_holder(machine, &trace->page, to)) ||
                       (reason == WP_NOTICE_OVERDUE && waits_at_desk(machine, &trace->page, to));
    release_choose(machine, wp_held_read(machine, trace, &release.held), people, count, &release);
    uint8_t *packed = notice_pack(machine, trace, reason, to, missed, release.size, &size);
    if (!packed) {
        return WP_E_NOMEM;
    }
    const struct wp_page_head *head = &trace->page.head;
    if (head->from_system && release.count == 0 && reason != WP_NOTICE_OVERDUE && reason != WP_NOTICE_LATER) {
        /* A recipient is told to ask for the text, so the sender's repeat must get through. */
        const struct wp_slice sender = wp_text_slice(head->sender);
        WP_TRY(wp_machine_ended(machine, sender, head->id, sender, WP__RECEIPT_STATE__PAGE_LOST, WP_OK));
    }
    struct wp_row row = {.expires_ms = machine->time_ms + WP_NOTICE_LIFE_MS,
        .sender = wp_intern_get(&machine->intern, wp_text_slice(head->sender)),
        .receipt_state = WP_ROW_NOTICE,
        .for_role = machine->level >= 4 && reason == WP_NOTICE_ROLE};
    if (release.count > 0) {
        size = (size_t)(release_append(&release, packed + size) - packed);
        machine->traces.released_bytes += release.size;
    }
    bool follows = reason == WP_NOTICE_ROLE && count > 0 && has_followed(&trace->page, people[0]);
    if (follows && head->lane == WP__LANE__ROUTINE && machine->level >= 6) {
        row.subject = WP__PUSH_SUBJECT__PUSH_HAND_OVER;
    }
    /* For a role's holder it is the message itself, and waits as long as that would. But a notice expires
     * unnoticed, so an integration's page that has followed its role would then go no further. */
    bool must_go_on = follows && head->from_system && !release.may_wait;
    if (release.count > 0 && reason == WP_NOTICE_ROLE && !must_go_on) {
        row.expires_ms = trace->held->expires_ms;
    }
    if (is_at_last_resort(machine, &trace->page)) {
        row.expires_ms = MAX(row.expires_ms, machine->time_ms + WP_NOTICE_LIFE_MS);
    }
    if (is_sequel && count == 1) { /* It must stay as long as the earlier text does. */
        const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(people[0]));
        if (mailbox && wp_history_is_on(machine, mailbox)) {
            row.expires_ms = MAX(row.expires_ms, machine->time_ms + wp_history_period_max_ms(machine));
        }
    }
    if (row.expires_ms <= machine->time_ms) { /* The page has outlived its time to live. */
        row.expires_ms = machine->time_ms + WP_NOTICE_LIFE_MS;
    }
    row.size = (uint32_t)size;
    memcpy(row.id, trace->page.head.id, WP_UUID_SIZE);
    *ret_notice = (struct wp_notice){
        row, wp_slice(packed, size), trace, WP__SEALING__PLAIN, release.count > 0, missed, release.may_wait};
    return wp_machine_body_put(
        machine, machine->time_ms, row.expires_ms, ret_notice->envelope, &ret_notice->row.body);
}

void wp_notice_promote(struct wp_notice *notice)
{
    WP_ASSERT(notice->has_text);
    notice->row.receipt_state = 0;
    notice->sealing = WP__SEALING__GATEWAY;
    if (notice->trace->page.head.resendable) {
        notice->sealing = WP__SEALING__DEVICE;
    }
}

int wp_notice_refusal(struct wp_machine *machine, const struct wp_notice *notice, struct wp_mailbox *mailbox)
{
    bool waits = notice->may_wait && wp_history_is_on(machine, mailbox);
    if ((mailbox->device_count == 0 || wp_mailbox_unreachable(mailbox)) && !waits) {
        return WP_E_NO_DEVICE;
    }
    return wp_mailbox_room(machine, mailbox, notice->trace->page.head.lane, notice->envelope.size);
}

[[nodiscard]] static int releases_note(
    struct wp_machine *machine, const struct wp_notice *notice, const struct wp_mailbox *mailbox)
{
    struct wp_key_parts parts;
    int error = wp_key_parts_read(&parts, notice->envelope);
    WP_ASSERT(!error); /* It was packed here, from parts that could be read. */
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        if (wp_held_part(&parts, mailbox, device)) {
            WP_TRY(wp_trace_note(machine, notice->trace,
                (struct wp_step){WP_STEP_RELEASED, .name = mailbox->user, .device = device->name}));
        }
    }
    return WP_OK;
}

/* Queues a message that is about no page. With `must_fit`, a full mailbox does not get it. */
[[nodiscard]] static int message_queue(struct wp_machine *machine, struct wp_mailbox *mailbox,
    const struct own_message *message, uint64_t expires_ms, bool must_fit)
{
    size_t size = 0;
    const uint8_t *packed = message_pack(machine, message, 0, &size);
    struct wp_row row = {.expires_ms = expires_ms,
        .sender = wp_intern_get(&machine->intern, wp_text_slice(WP_NOTICE_SENDER)),
        .size = (uint32_t)size,
        .receipt_state = WP_ROW_NOTICE,
        .subject = (int16_t)message->subject,
        .quiet = message->is_quiet,
        .for_role = message->status.size > 0};
    memcpy(row.id, message->id, WP_UUID_SIZE);
    if (!packed || !row.sender) {
        return WP_E_NOMEM;
    }
    const struct wp_lane *rows = &mailbox->lanes[message->lane];
    bool has_position = rows->tail + 1 - wp_lane_head(rows) < UINT32_MAX;
    if (wp_mailbox_room(machine, mailbox, message->lane, size) && (must_fit || !has_position)) {
        return WP_OK;
    }
    WP_TRY(wp_mailbox_queue(
        machine, mailbox, message->lane, &row, machine->time_ms, wp_slice(packed, size), WP__SEALING__PLAIN));
    return wp_mailbox_trim(machine, mailbox);
}

/* A device shows a page as for one person, so each further owner who was missed has a message. */
[[nodiscard]] static int further_missed_queue(
    struct wp_machine *machine, const struct wp_notice *notice, struct wp_mailbox *mailbox)
{
    const struct wp_page_head *head = &notice->trace->page.head;
    for (const char *comma = strchr(notice->missed, ','); comma; comma = strchr(comma + 1, ',')) {
        struct own_message message = {.to = mailbox->user, .lane = head->lane};
        missed_describe(head, comma + 1, &message);
        wp_notice_id_make(machine, wp_text_slice(message.text), mailbox->lanes[head->lane].tail, message.id);
        WP_TRY(message_queue(machine, mailbox, &message, notice->row.expires_ms, false));
    }
    return WP_OK;
}

int wp_notice_queue(struct wp_machine *machine, const struct wp_notice *notice, struct wp_mailbox *mailbox)
{
    if (notice->has_text) {
        WP_TRY(releases_note(machine, notice, mailbox));
    }
    struct wp_row row = notice->row;
    WP_TRY(wp_mailbox_queue(machine, mailbox, notice->trace->page.head.lane, &row, machine->time_ms,
        notice->envelope, notice->sealing));
    if (notice->missed) {
        WP_TRY(further_missed_queue(machine, notice, mailbox));
    }
    return wp_mailbox_trim(machine, mailbox);
}

void wp_notice_close(struct wp_machine *machine, const struct wp_notice *notice)
{
    wp_machine_body_release(machine, notice->row.body);
}

int wp_notice_link(struct wp_machine *machine, const struct wp_page_head *page, const Wp__RecordLink *link,
    const struct wp_page_call *call, struct wp_mailbox *mailbox, int *ret_refusal)
{
    char page_id[WP_UUID_TEXT_SIZE], id[WP_UUID_TEXT_SIZE], time_ms[24], clock[CLOCK_SIZE];
    wp_uuid_format(page->id, page_id);
    wp_uuid_format(link->id.data, id);
    snprintf(time_ms, sizeof time_ms, "%" PRIu64, link->time_ms);
    clock_format(link->time_ms, clock);
    struct own_message message = {.to = mailbox->user, .lane = (Wp__Lane)call->copy.lane};
    if (call->wakes) {
        message.lane = MAX(message.lane, link->lane);
    }
    snprintf(message.text, sizeof message.text,
        "Automatic notice: at %s, %s added a message to a page from %s. It cannot be shown on this device. "
        "If "
        "it does not follow, call %s.",
        clock, link->writer, page->sender, link->writer);
    property_add(&message, "wp-notice", "link");
    property_add(&message, "wp-notice-id", page_id);
    property_add(&message, "wp-notice-sender", page->sender);
    property_add(&message, "wp-notice-to", wp_address_parse(page->address).name);
    property_add(&message, "wp-notice-time", time_ms);
    property_add(&message, "wp-notice-link", id);
    property_add(&message, "wp-notice-writer", link->writer);
    if (call->copy.is_enclosure) {
        property_add(&message, "wp-notice-enclosed", "1");
    }
    wp_notice_id_make(machine, wp_text_slice(id), mailbox->lanes[message.lane].tail, message.id);

    struct release release;
    char *person = mailbox->user;
    release.may_wait = true;
    const struct wp_slice envelope = wp_slice(link->envelope.data, link->envelope.len);
    release_choose(machine, wp_key_parts_read(&release.held, envelope) == WP_OK, &person, 1, &release);
    size_t size = 0;
    uint8_t *packed = message_pack(machine, &message, release.size, &size);
    struct wp_row row = {.expires_ms = machine->time_ms + machine->limits.ttl_default_ms,
        .sender = wp_intern_get(&machine->intern, wp_text_slice(link->writer)),
        .receipt_state = WP_ROW_NOTICE,
        .quiet = !call->wakes};
    if (!packed || !row.sender) {
        return WP_E_NOMEM;
    }
    if (call->copy.is_hand_over) {
        row.subject = WP__PUSH_SUBJECT__PUSH_HAND_OVER;
    } else if (call->copy.is_stat) {
        row.subject = WP_ROW_SUBJECT_STAT;
    } else if (call->copy.correction_ring) {
        row.subject = WP_ROW_SUBJECT_CORRECTION;
    }
    int refusal = WP_E_NO_DEVICE;
    if (release.count > 0) {
        refusal = wp_mailbox_room(machine, mailbox, message.lane, size + release.size);
    }
    if (!refusal) {
        size = (size_t)(release_append(&release, packed + size) - packed);
        machine->traces.released_bytes += release.size;
    }
    *ret_refusal = WP_OK;
    if (call->copy.has_receipts || (call->copy.is_enclosure && release.count > 0)) {
        *ret_refusal = refusal;
    }
    if ((refusal && call->copy.is_enclosure) || wp_mailbox_room(machine, mailbox, message.lane, size)) {
        return WP_OK;
    }
    Wp__Sealing sealing = WP__SEALING__PLAIN;
    if (!refusal && call->copy.has_receipts) { /* As in wp_notice_promote. It also wakes somebody off duty. */
        row.receipt_state = 0;
        row.for_role = true;
        sealing = WP__SEALING__DEVICE;
    }
    row.size = (uint32_t)size;
    memcpy(row.id, link->id.data, WP_UUID_SIZE);
    WP_TRY(wp_mailbox_queue(
        machine, mailbox, message.lane, &row, machine->time_ms, wp_slice(packed, size), sealing));
    return wp_mailbox_trim(machine, mailbox);
}

/* Removes the quiet status that this one replaces, or else the oldest of too many. Those in a history leave
 * by age, because their pages would come back as open without them. */
[[nodiscard]] static int status_room_make(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const uint8_t *id)
{
    const struct wp_lane *rows = &mailbox->lanes[WP__LANE__ROUTINE];
    uint32_t count = 0;
    wp_mailbox_touch(machine, mailbox);
    for (uint32_t index = rows->count; index-- > 0;) {
        const struct wp_row *row = wp_lane_row(rows, index);
        if (!wp_row_is_status(machine, row) || !row->quiet) {
            continue;
        }
        count += !(row->acknowledged && mailbox->history);
        if (count == QUIET_STATUSES_MAX ||
            memcmp(row->id + WP_UUID_SIZE - TAG_SIZE, id + WP_UUID_SIZE - TAG_SIZE, TAG_SIZE) == 0) {
            return wp_mailbox_remove(machine, mailbox, WP__LANE__ROUTINE, index);
        }
    }
    return WP_OK;
}

int wp_notice_status(struct wp_machine *machine, const struct wp_page_head *page, struct wp_slice status,
    const Wp__StatusReader *reader, bool is_for_history, struct wp_mailbox *mailbox)
{
    if ((is_for_history || wp_mailbox_lacks_devices(machine, mailbox)) &&
        !wp_history_is_on(machine, mailbox)) {
        return WP_OK; /* No later device could read the page. */
    }
    char page_id[WP_UUID_TEXT_SIZE], subject[WP_UUID_TEXT_SIZE + 2 * WP_ADDRESS_SIZE];
    wp_uuid_format(page->id, page_id);
    snprintf(subject, sizeof subject, "%s %s %s", page_id, page->sender, page->address);
    struct own_message message = {.to = mailbox->user, .status = status, .is_quiet = !reader->wakes};
    if (reader->is_urgent) {
        message.lane = WP__LANE__URGENT;
    }
    if (reader->came_back) {
        message.subject = WP__PUSH_SUBJECT__PUSH_CAME_BACK;
    } else if (reader->is_urgent) {
        message.subject = WP__PUSH_SUBJECT__PUSH_UNANSWERED;
    }
    property_add(&message, "wp-notice", "status");
    property_add(&message, "wp-notice-id", page_id);
    property_add(&message, "wp-notice-sender", page->sender);
    wp_notice_id_make(machine, status, mailbox->lanes[message.lane].tail, message.id);
    id_tag(subject, message.id);
    WP_TRY(status_room_make(machine, mailbox, message.id));
    const struct wp_lane *rows = &mailbox->lanes[message.lane];
    uint64_t sequence = rows->tail + 1;
    WP_TRY(message_queue(machine, mailbox, &message, machine->time_ms + machine->limits.ttl_max_ms, false));
    if (!is_for_history || rows->tail != sequence) {
        return WP_OK;
    }
    return wp_history_row_shelve(
        machine, mailbox, message.lane, wp_lane_row(rows, wp_lane_find(rows, sequence)));
}

int wp_notice_inform(struct wp_machine *machine, const struct wp_page_head *page,
    const struct wp_page_call *call, struct wp_mailbox *mailbox)
{
    struct own_message message = {.to = mailbox->user, .lane = WP__LANE__URGENT};
    char clock[CLOCK_SIZE];
    clock_format(page->time_ms, clock);
    if (call->reason == WP_CALL_OWNER_MISSED) {
        missed_describe(page, call->missed, &message);
    } else if (call->reason == WP_CALL_SENDER_GONE && call->missed[0]) {
        snprintf(message.text, sizeof message.text,
            "Automatic notice: %s has not opened a follow-up to a page from %s, sent at %s. Its sender has "
            "signed out or has no usable device, and so cannot be warned. Call %s.",
            call->missed, page->sender, clock, call->missed);
    } else if (call->reason == WP_CALL_SENDER_GONE) {
        snprintf(message.text, sizeof message.text,
            "Automatic notice: an urgent page from %s to %s, sent at %s, has not been %s. Its sender has "
            "signed out or has no usable device, and so cannot be warned. Call %s.",
            page->sender, addressee_describe(page), clock, page->climbs ? "taken" : "opened",
            addressee_describe(page));
    } else if (call->reason == WP_CALL_TAKEN_BACK) {
        snprintf(message.text, sizeof message.text,
            "Automatic notice: a STAT from %s to %s, sent at %s, was forwarded and then withdrawn from the "
            "colleague who had taken it. Nobody has taken it since. Call %s.",
            page->sender, addressee_describe(page), clock, addressee_describe(page));
    } else if (call->reason == WP_CALL_STRANDED) {
        snprintf(message.text, sizeof message.text,
            "Automatic notice: %s has no usable device now, and never opened one or more urgent pages from "
            "%s, "
            "sent in the last three days, the newest at %s. Ask %s what they were, and who should get them.",
            call->missed, page->sender, clock, page->sender);
    } else {
        snprintf(message.text, sizeof message.text,
            "Automatic notice: a page from %s to %s, sent at %s, was forwarded to %s, who has not taken it. "
            "Whoever forwarded it has no device now. Call %s or %s.",
            page->sender, addressee_describe(page), clock, call->missed, call->missed, page->sender);
    }
    wp_notice_id_make(machine, wp_text_slice(message.text), mailbox->lanes[message.lane].tail, message.id);
    return message_queue(machine, mailbox, &message, machine->time_ms + WP_NOTICE_LIFE_MS, false);
}

int wp_notice_lost_device(struct wp_machine *machine, struct wp_mailbox *mailbox, const char *senders)
{
    struct own_message message = {.to = mailbox->user, .lane = WP__LANE__URGENT};
    snprintf(message.text, sizeof message.text,
        "Automatic notice: recent urgent messages from %s are on a device that you no longer have. Not all "
        "can be resent. Ask the senders whether you have missed any.",
        senders);
    wp_notice_id_make(machine, wp_text_slice(message.text), mailbox->lanes[message.lane].tail, message.id);
    return message_queue(machine, mailbox, &message, machine->time_ms + machine->limits.ttl_max_ms, false);
}

int wp_notice_new_device(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *device, bool is_shift)
{
    struct own_message message = {.to = mailbox->user, .lane = WP__LANE__ROUTINE};
    uint64_t span_ms = machine->time_ms - wp_history_horizon_ms(machine, mailbox);
    /* A change of shared phones usually means a flat battery. A push would wait, and ring in the charger. */
    message.is_quiet = is_shift && machine->level >= 6;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        message.is_quiet = message.is_quiet && wp_device_is_shift(mailbox->devices[i]);
    }
    snprintf(message.text, sizeof message.text,
        "Automatic notice: %s (%s). It can read your messages of the last %u hours. If that was not you, "
        "call "
        "the help desk now.",
        is_shift ? "you have signed in on a shared device" : "a new device was set up for you", device,
        machine->level < 6 ? machine->limits.history_hours : (unsigned)((span_ms + 1800000) / 3600000));
    wp_notice_id_make(machine, wp_text_slice(message.text), mailbox->lanes[message.lane].tail, message.id);
    return message_queue(machine, mailbox, &message, machine->time_ms + machine->limits.ttl_max_ms, false);
}

/* It says only what stays true, because a former holder does not hear of later changes. */
static void holding_end_describe(const struct wp_machine *machine, const Wp__RecordHolding *holding,
    const char *role, struct own_message *message)
{
    char sequel[WP_ADDRESS_SIZE + 32] = "Nobody took it over.";
    const char *successor = holding->successor;
    message->lane = WP__LANE__URGENT;
    if (machine->level < 4) {
        snprintf(sequel, sizeof sequel, "%.64s holds it now.", successor[0] ? successor : "Nobody");
    } else if (successor[0]) {
        snprintf(sequel, sizeof sequel, "It passed to %.64s.", successor);
    }
    if (machine->level < 4 || WP_BUG_IS(ROLE_NOTICES_IN_TWO_LANES)) {
        message->lane = WP__LANE__ROUTINE;
    }
    property_add(message, "wp-notice", "role-ended");
    property_add(message, "wp-notice-role", holding->role);
    snprintf(message->text, sizeof message->text, "Automatic notice: you no longer hold the role %s. %s",
        role, sequel);
}

static void role_describe(const Wp__RecordHolding *holding, char ret_role[ROLE_SIZE])
{
    if (holding->name[0]) {
        snprintf(ret_role, ROLE_SIZE, "%s (%%%s)", holding->name, holding->role);
    } else {
        snprintf(ret_role, ROLE_SIZE, "%%%s", holding->role);
    }
}

int wp_notice_unattended_role(
    struct wp_machine *machine, const Wp__RecordHolding *holding, struct wp_mailbox *mailbox)
{
    struct own_message message = {.to = mailbox->user, .lane = WP__LANE__ROUTINE};
    char role[ROLE_SIZE];
    role_describe(holding, role);
    snprintf(message.text, sizeof message.text,
        "Automatic notice: %s has signed out, but still holds the role %s. Take the role, or find somebody who can.",
        holding->holder->address, role);
    wp_notice_id_make(machine, wp_text_slice(message.text), mailbox->lanes[message.lane].tail, message.id);
    return message_queue(machine, mailbox, &message, machine->time_ms + WP_NOTICE_LIFE_MS, false);
}

/* The message borrows `until_ms`, which is the end of the shift as text. */
static void holding_describe(const struct wp_machine *machine, const Wp__RecordHolding *holding,
    const char *until_ms, struct own_message *message)
{
    char role[ROLE_SIZE];
    role_describe(holding, role);
    if (holding->ended) {
        holding_end_describe(machine, holding, role, message);
        return;
    }
    const struct tm end = utc_of(holding->holder->until_ms);
    char until[32];
    strftime(until, sizeof until, "%Y-%m-%d %H:%M UTC", &end);
    message->lane = WP__LANE__URGENT;
    property_add(message, "wp-notice", "role");
    property_add(message, "wp-notice-role", holding->role);
    property_add(message, "wp-notice-until", until_ms);
    snprintf(message->text, sizeof message->text, "Automatic notice: you now hold the role %s, until %s.",
        role, until);
}

/* The index in the urgent lane of the notice about this subject, or WP_ROW_NONE. */
static uint32_t tagged_row_find(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, const char *subject)
{
    const struct wp_lane *rows = &mailbox->lanes[WP__LANE__URGENT];
    for (uint32_t index = 0; index < rows->count; index++) {
        const struct wp_row *row = wp_lane_row(rows, index);
        if (row->receipt_state != WP_ROW_NOTICE ||
            !wp_slice_equal(wp_intern_name(&machine->intern, row->sender), wp_text_slice(WP_NOTICE_SENDER))) {
            continue;
        }
        uint8_t id[WP_UUID_SIZE];
        memcpy(id, row->id, sizeof id);
        id_tag(subject, id);
        if (memcmp(id, row->id, sizeof id) == 0) {
            return index;
        }
    }
    return WP_ROW_NONE;
}

uint64_t wp_notice_holding_expiry_ms(const struct wp_machine *machine, const Wp__RecordHolding *holding)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(holding->holder->address));
    uint32_t index = mailbox ? tagged_row_find(machine, mailbox, holding->role) : WP_ROW_NONE;
    if (index == WP_ROW_NONE) {
        return 0;
    }
    return wp_lane_row(&mailbox->lanes[WP__LANE__URGENT], index)->expires_ms;
}

[[nodiscard]] static int tagged_row_remove(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *subject)
{
    wp_mailbox_touch(machine, mailbox);
    uint32_t index = tagged_row_find(machine, mailbox, subject);
    if (index == WP_ROW_NONE) {
        return WP_OK;
    }
    return wp_mailbox_remove(machine, mailbox, WP__LANE__URGENT, index);
}

int wp_notice_holding(struct wp_machine *machine, const Wp__RecordHolding *holding, uint64_t expires_ms)
{
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(holding->holder->address));
    if (!mailbox || mailbox->kind != WP_USER_PERSON || expires_ms <= machine->time_ms ||
        wp_mailbox_holder_check(mailbox, holding->holder->named_ms)) {
        return WP_OK;
    }
    char until[24];
    snprintf(until, sizeof until, "%" PRIu64, holding->holder->until_ms);
    struct own_message message = {.to = mailbox->user, .is_quiet = holding->is_own_doing};
    if (machine->level >= 6) {
        message.subject = WP__PUSH_SUBJECT__PUSH_ROLE;
    }
    holding_describe(machine, holding, until, &message);
    wp_notice_id_make(machine, wp_text_slice(message.text), mailbox->lanes[message.lane].tail, message.id);
    bool replaces = machine->level >= 4;
    if (replaces) {
        id_tag(holding->role, message.id);
        WP_TRY(tagged_row_remove(machine, mailbox, holding->role));
    }
    uint64_t life_ms = replaces ? HOLDING_LIFE_MAX_MS : machine->limits.ttl_max_ms;
    return message_queue(machine, mailbox, &message, MIN(expires_ms, machine->time_ms + life_ms), !replaces);
}

/* No role has such a name. */
static void session_subject_format(const struct wp_device *device, char ret_subject[CLOCK_SIZE])
{
    (void)snprintf(ret_subject, CLOCK_SIZE, "session %" PRIu32, device->number);
}

int wp_notice_session_ending(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device)
{
    struct own_message message = {.to = mailbox->user, .lane = WP__LANE__URGENT};
    const struct wp_lane *rows = &mailbox->lanes[message.lane];
    uint64_t tail = rows->tail;
    char clock[CLOCK_SIZE];
    char subject[CLOCK_SIZE];
    clock_format(device->enrolled->until_ms, clock);
    session_subject_format(device, subject);
    message.subject = WP__PUSH_SUBJECT__PUSH_SESSION;
    property_add(&message, "wp-notice", "session-ending");
    (void)snprintf(message.text, sizeof message.text,
        "Automatic notice: your session on a shared device (%s) ends at %s. To keep working, sign in again.",
        device->name, clock);
    wp_notice_id_make(machine, wp_text_slice(message.text), tail, message.id);
    id_tag(subject, message.id);
    WP_TRY(message_queue(machine, mailbox, &message, device->enrolled->until_ms, false));
    for (uint32_t i = 0; rows->tail > tail && i < mailbox->device_count; i++) {
        if (mailbox->devices[i] != device) {
            WP_TRY(wp_device_row_settle(machine, mailbox, mailbox->devices[i], message.lane, rows->tail));
        }
    }
    return WP_OK;
}

int wp_notice_session_withdraw(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device)
{
    if (!device->enrolled || device->enrolled->warnings == 0) {
        return WP_OK;
    }
    char subject[CLOCK_SIZE];
    session_subject_format(device, subject);
    return tagged_row_remove(machine, mailbox, subject);
}
