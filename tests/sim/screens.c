/* Envelopes are read when they enter a mailbox, because the ward's phones have no connections. Every replica
 * appends the same ones at the same positions. */
#include "tests/sim/screens.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/names.h"
#include "base/try.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/counters.h"
#include "tests/sim/entries.h"
#include "tests/sim/keys.h"
#include "tests/sim/staff.h"
#include "tests/sim/stat.h"
#include "tests/sim/world.h"

#define POSITIONS_MAX 4096U
#define ITEMS_MAX 4096U
#define KEYS_MAX 8U
#define RECENT_ITEMS 32U
#define REPLACEMENT_HELD_MS 60000U
#define OVERLOOKED_PER_MILLE 250U

SIM_CHECK(late_text_owed, "I45-late-text",
    "a notice comes before the text has reached the home, so the text must follow");
SIM_CHECK(
    i45_text, "I45-text", "a phone that had a held key part stores a notice, which must bring the text");
SIM_HAZARD(late_reader_without_text, "late-reader-without-text",
    "a correction comes without its text, which the cluster keeps for only a minute");
SIM_HAZARD(member_without_text, "member-without-text",
    "a member's outdated copy is replaced by a notice without the text, because held parts stay on the team's shard");

/* An envelope in a mailbox. */
struct content {
    struct sim_sight *sight; /* Of the page that it is, or that it is a notice of. */
    bool is_notice, is_plain;
    bool is_status;  /* A status only updates a page that the phone has, so it is not shown as a notice. */
    bool is_call;    /* It is for a cover, or for a reader of an earlier page. */
    uint32_t missed; /* Whom it names for not having opened a correction. */
    bool is_for_reader, is_for_holder; /* Of a replaced page, and of a role or its step. */
    bool replaces_copy;                /* It tells a recipient that their own copy cannot be shown. */
    bool is_late; /* It is for a reader, and comes after the minute for which a replacement keeps its text. */
    bool is_early; /* It is of a round that could not wait for the text, which this shard still lacks. */
    uint32_t key_count;
    uint64_t key_ids[KEYS_MAX]; /* Of the owner's phones that can decrypt the page's text. */
};

/* An envelope on a phone. */
struct item {
    struct content *content;
    uint32_t phone;
    bool has_text, shown, is_overlooked;
};

struct owner {
    struct content mailbox[WP_LANE_COUNT][POSITIONS_MAX];
    struct item items[ITEMS_MAX];
    uint32_t item_count;
};

static struct owner *owners[SIM_WARD_USERS];
static struct wp_names sights;

static struct wp_slice sight_key(const void *sight)
{
    return wp_slice(((const struct sim_sight *)sight)->id, WP_UUID_SIZE);
}

static struct sim_sight *sight_get(const uint8_t *id)
{
    if (!sights.count) {
        wp_names_init(&sights, sight_key);
    }
    uint64_t hash = wp_names_hash(wp_slice(id, WP_UUID_SIZE));
    struct sim_sight *sight = wp_names_find(&sights, wp_slice(id, WP_UUID_SIZE), hash);
    if (sight) {
        return sight;
    }
    sight = calloc(1, sizeof *sight);
    WP_ASSERT(sight);
    memcpy(sight->id, id, WP_UUID_SIZE);
    int error = wp_names_insert(&sights, sight, hash);
    WP_ASSERT(!error);
    return sight;
}

static struct owner *owner_get(int place)
{
    if (!owners[place]) {
        owners[place] = calloc(1, sizeof *owners[place]);
        WP_ASSERT(owners[place]);
    }
    return owners[place];
}

static uint32_t missed_read(const Wp__Envelope *envelope)
{
    static const char before[] = "corrected a page that ";
    char text[256];
    snprintf(text, sizeof text, "%.*s", (int)envelope->body.len, (const char *)envelope->body.data);
    const char *name = strstr(text, before);
    if (!name) {
        return 0;
    }
    name += strlen(before);
    int place = sim_ward_place(wp_slice(name, strcspn(name, " ")));
    WP_ASSERT(place >= 0);
    return 1U << place;
}

static void content_read(
    struct content *content, const Wp__Envelope *envelope, const char *user, uint64_t now_ms)
{
    const Wp__Header *header = envelope->header;
    const char *notice = sim_header_property(header, "wp-notice");
    uint8_t id[WP_UUID_SIZE];
    const char *reason = sim_header_property(header, "wp-notice-reason");
    const char *about = sim_header_property(header, "wp-notice-id");
    if (wp_uuid_parse(wp_text_slice(about), id)) {
        memcpy(id, header->message_id.data, WP_UUID_SIZE);
    }
    content->sight = sight_get(id);
    content->is_notice = notice[0];
    content->is_status = strcmp(notice, "status") == 0;
    content->is_plain = !content->is_notice && header->sealing == WP__SEALING__PLAIN;
    content->is_for_reader = strcmp(notice, "replacement") == 0;
    content->is_for_holder = strcmp(notice, "message") == 0;
    content->replaces_copy = strcmp(reason, "device") == 0;
    content->is_call = strcmp(reason, "overdue") == 0 || strcmp(reason, "replaced") == 0;
    if (content->is_plain) {
        content->missed = missed_read(envelope);
    }
    content->is_late = strcmp(reason, "replaced") == 0 && content->sight->began_ms &&
                       now_ms >= content->sight->began_ms + REPLACEMENT_HELD_MS;
    if (strcmp(notice, "flood") == 0) {
        char text[64]; /* The first number in it is the count. */
        snprintf(text, sizeof text, "%.*s", (int)envelope->body.len, (const char *)envelope->body.data);
        content->sight->count = (uint32_t)strtoul(text + strcspn(text, "0123456789"), NULL, 10);
        snprintf(
            content->sight->sender, WP_ADDRESS_SIZE, "%s", sim_header_property(header, "wp-notice-sender"));
    }
    size_t size = strlen(user);
    for (size_t i = 0; i < envelope->n_key_parts; i++) {
        const Wp__KeyPart *part = envelope->key_parts[i];
        if (strncmp(part->device, user, size) == 0 && part->device[size] == '/') {
            WP_ASSERT(content->key_count < KEYS_MAX);
            content->key_ids[content->key_count++] = part->key_id;
        }
    }
}

static void keys_give(const struct content *content, int place)
{
    uint64_t *given = &content->sight->given[place];
    if (content->is_plain) {
        *given |= sim_ward_keys(place);
    }
    for (uint32_t i = 0; i < content->key_count; i++) {
        if (content->key_ids[i] < 64) {
            *given |= UINT64_C(1) << content->key_ids[i];
        }
    }
}

typedef int append_fn(
    struct wp_machine *, struct wp_mailbox *, uint32_t, struct wp_row *, uint64_t, struct wp_slice);
append_fn __real_wp_mailbox_append, __wrap_wp_mailbox_append;
int __wrap_wp_mailbox_append(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane,
    struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope)
{
    WP_TRY(__real_wp_mailbox_append(machine, mailbox, lane, row, accepted_ms, envelope));
    if (lane < WP_LANE_COUNT && sim_entry_is_new(machine)) {
        sim_keys_queued(row->id, mailbox->user, envelope);
    }
    int place = sim_ward_place(wp_mailbox_key(mailbox));
    if (place < 0 || lane >= WP_LANE_COUNT || !sim_effective()) {
        return WP_OK;
    }
    WP_ASSERT(row->sequence < POSITIONS_MAX);
    struct content *content = &owner_get(place)->mailbox[lane][row->sequence];
    if (!content->sight) {
        Wp__Envelope *unpacked = wp__envelope__unpack(NULL, envelope.size, envelope.data);
        WP_ASSERT(unpacked && unpacked->header);
        /* The page's home may have caught up with the clocks before this shard. */
        uint64_t own_ms = sim_elapsed_ms(machine, machine->time_ms);
        content_read(content, unpacked, mailbox->user, MAX(sim_elapsed_max_ms(), own_ms));
        const struct wp_trace *trace = wp_trace_newest(machine, content->sight->id);
        content->is_early = content->sight->has_early_round && trace && !trace->held;
        if (content->is_late && content->key_count == 0 && content->sight->held[place]) {
            content->sight->lost_text = true;
        }
        /* An owner who arrives that late opens the page again, and its covers cannot have the text either. */
        content->is_late = content->is_late || (content->is_call && content->sight->lost_text);
        wp__envelope__free_unpacked(unpacked, NULL);
        keys_give(content, place);
        content->sight->called |= (uint32_t)content->is_call << place;
        if (!content->sight->queued_us[place] && !content->is_status) {
            content->sight->queued_us[place] = sim_now_us();
        }
    }
    return WP_OK;
}

void sim_screens_seal(const uint8_t *id, const uint64_t held[SIM_WARD_USERS], uint32_t fanned_out)
{
    struct sim_sight *sight = sight_get(id);
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        sight->held[place] = sight->is_sealed ? sight->held[place] & held[place] : held[place];
    }
    sight->is_sealed = true;
    sight->fanned_out = fanned_out;
}

bool sim_screens_is_unreadable(const uint8_t *id, int place)
{
    const struct sim_sight *sight = sight_get(id);
    return place >= 0 && sight->queued_us[place] && !(sight->given[place] & sim_ward_keys(place));
}

void sim_screens_hold(const uint8_t *id, uint32_t shard)
{
    sight_get(id)->text_shards |= 1U << shard;
}

void sim_screens_start(const uint8_t *id, uint64_t elapsed_ms)
{
    sight_get(id)->began_ms = elapsed_ms;
}

void sim_screens_round(const uint8_t *id, uint32_t shards)
{
    struct sim_sight *sight = sight_get(id);
    sight->has_early_round = sight->has_early_round || !(sight->text_shards & shards);
}

static bool has_stored_text(const struct owner *owner, const struct item *item)
{
    for (const struct item *other = owner->items; other < owner->items + owner->item_count; other++) {
        if (other->content->sight == item->content->sight && other->phone == item->phone && other->has_text) {
            return true;
        }
    }
    return false;
}

static void item_narrate(int place, const struct item *item, const char *verb)
{
    const char *what = "a notice";
    if (item->has_text) {
        what = "the text";
    }
    const char *remark = "";
    if (item->is_overlooked) {
        remark = ", which its owner overlooks";
    }
    sim_chronicle_page(item->content->sight->id, "phone %u of %s %s %s%s", item->phone, sim_ward_user(place),
        verb, what, remark);
}

static bool is_overlooked(int place)
{
    return place < SIM_WARD_NURSES && sim_chance(OVERLOOKED_PER_MILLE);
}

static void textless_count(const struct content *content, int place)
{
    if (content->is_late) {
        sim_count_page(&late_reader_without_text, content->sight->id);
    } else if (content->replaces_copy && content->sight->fanned_out >> place & 1) {
        sim_count_page(&member_without_text, content->sight->id);
    }
}

void sim_screens_store(int place, uint32_t phone, uint64_t key_id, Wp__Lane lane, uint64_t sequence)
{
    struct owner *owner = owner_get(place);
    struct item item = {.content = &owner->mailbox[lane][sequence], .phone = phone};
    struct sim_sight *sight = item.content->sight;
    WP_ASSERT(sight && owner->item_count < ITEMS_MAX);
    if (item.content->is_status) {
        return;
    }
    item.has_text = item.content->is_plain;
    for (uint32_t i = 0; i < item.content->key_count; i++) {
        item.has_text = item.has_text || item.content->key_ids[i] == key_id;
    }
    if (!item.has_text && !item.content->is_notice) {
        return; /* It was encrypted for other phones. */
    }
    item.is_overlooked = is_overlooked(place);
    item_narrate(place, &item, "stores");
    owner->items[owner->item_count++] = item;
    sight->phones[place] |= UINT64_C(1) << phone % 64;
    sight->holders |= (uint32_t)item.has_text << place;
    if (!item.content->is_notice || (item.content->is_for_holder && item.has_text)) {
        sight->addressees |= 1U << place;
    } else if (!item.content->is_for_reader && (!item.content->is_for_holder || place >= SIM_WARD_NURSES)) {
        sight->deputies |= 1U << place;
    }
    if (!item.has_text && item.content->is_call && !item.content->is_for_reader) {
        sight->bare_deputies |= 1U << place;
    }
    bool may_lack_text =
        item.content->is_late || (item.content->replaces_copy && sight->fanned_out >> place & 1);
    bool has_part = sight->held[place] >> key_id % 64 & 1;
    sight->keyed |= (uint32_t)has_part << place;
    if (has_part && item.content->is_notice && !may_lack_text && !item.content->is_early) {
        sim_count(&i45_text);
    }
    if (has_part && may_lack_text && !has_stored_text(owner, &item)) {
        textless_count(item.content, place);
    }
    bool lacks_text = has_part && !may_lack_text && !has_stored_text(owner, &item);
    if (lacks_text && item.content->is_early) {
        sight->early |= 1U << place;
        sim_count(&late_text_owed);
    } else if (lacks_text) {
        sim_breach("I45", "%s gets only a notice of page %s, on a phone that had a key part",
            sim_ward_user(place), sim_id_text(sight->id));
    }
}

static struct sim_screen screen_of(const struct owner *owner, const struct item *item)
{
    struct sim_screen screen = {.id = item->content->sight->id, .phone = item->phone};
    for (const struct item *other = owner->items; other < owner->items + owner->item_count; other++) {
        bool same = other->content->sight == item->content->sight && other->phone == item->phone;
        screen.opened = screen.opened || (same && other->shown && other->has_text);
    }
    return screen;
}

/* The newest comes first, so a notice is often shown while the text that it is about is still unread. */
struct sim_screen sim_screens_show(int place, uint64_t phones)
{
    struct owner *owner = owner_get(place);
    for (uint32_t i = owner->item_count; i-- > 0;) {
        struct item *item = &owner->items[i];
        if (item->shown || item->is_overlooked || !(phones >> item->phone % 64 & 1)) {
            continue;
        }
        item->shown = true;
        item_narrate(place, item, "shows");
        item->content->sight->viewers |= 1U << place;
        item->content->sight->readers |= (uint32_t)item->has_text << place;
        return screen_of(owner, item);
    }
    return (struct sim_screen){0};
}

struct sim_screen sim_screens_revisit(int place, uint64_t phones)
{
    const struct owner *owner = owner_get(place);
    uint32_t recent = MIN(owner->item_count, RECENT_ITEMS), start = (uint32_t)sim_random(RECENT_ITEMS);
    for (uint32_t i = 0; i < recent; i++) {
        const struct item *item = &owner->items[owner->item_count - 1 - (start + i) % recent];
        if (item->shown && phones >> item->phone % 64 & 1) {
            return screen_of(owner, item);
        }
    }
    return (struct sim_screen){0};
}

const struct sim_sight *sim_screens_sight(const uint8_t *id)
{
    return sight_get(id);
}

uint32_t sim_screens_counted(const char *sender)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < sights.capacity; i++) {
        const struct sim_sight *sight = sights.slots[i].object;
        if (sight && sight->viewers && strcmp(sight->sender, sender) == 0) {
            count += sight->count;
        }
    }
    return count;
}

uint32_t sim_screens_missed_count(int place, int owner)
{
    const struct owner *reader = owner_get(place);
    uint32_t count = 0;
    for (const struct item *item = reader->items; item < reader->items + reader->item_count; item++) {
        count += item->shown && item->content->missed >> owner & 1;
    }
    return count;
}

void sim_screens_free(void)
{
    for (uint32_t i = 0; i < sights.capacity; i++) {
        free(sights.slots[i].object);
    }
    wp_names_fini(&sights);
    memset(&sights, 0, sizeof sights);
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        free(owners[place]);
        owners[place] = NULL;
    }
}
