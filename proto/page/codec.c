#include "proto/page/codec.h"

#include <string.h>

#include "base/bytes.h"
#include "proto/address.h"
#include "proto/page/correction.h"
#include "proto/page/query.h"

static_assert((int)WP_ACT_LEAVE == (int)WP__ACT__KIND__LEAVE &&
                  (int)WP_MANNER_CORRECTION == (int)WP__ACT__MANNER__CORRECTION &&
                  (int)WP_PASS_FOR_ASKER == (int)WP__ACT__PASSING__FOR_ASKER &&
                  (int)WP_PART_RELIEVED == (int)WP__PAGE_PART__STATE__RELIEVED &&
                  (int)WP_SIDE_ANSWERER == (int)WP__PAGE_PART__SIDE__ANSWERER,
    "The enums must have the numbers of page.proto.");

uint32_t wp_text_tag(const uint8_t id[WP_UUID_SIZE])
{
    return wp_get_u32le(id + WP_UUID_SIZE - sizeof(uint32_t));
}

struct wp_page_status *wp_page_status_buffer_init(struct wp_page_status_buffer *buffer)
{
    buffer->status = (struct wp_page_status){.parts = buffer->parts,
        .texts = buffer->texts,
        .part_capacity = WP_PAGE_PARTS_MAX,
        .text_capacity = WP_PAGE_TEXTS_MAX};
    return &buffer->status;
}

/* The members that have the same name and type in a struct and in its message. */
/* clang-format off */
#define STATUS_MEMBERS(X) \
    X(number) X(lane) X(from_system) X(climbs) X(was_taken) X(has_answer) X(is_overdue) X(is_ended) \
    X(is_homeless) X(due_ms) X(changed_ms) X(was_ended) X(finished_at) X(level)
#define PART_MEMBERS(X) \
    X(time_ms) X(turn) X(ended_at) X(relieved_by) X(due_ms) X(seen) X(alerts) X(alerted_at) X(is_hand_over) \
    X(is_late) X(is_holder) X(is_hidden) X(has_opened) X(has_taken) X(has_gone) X(owes_thanks) \
    X(opened_ms) X(asks_too) X(is_desk) X(owes_correction)
#define TEXT_MEMBERS(X) \
    X(tag) X(number) X(time_ms) X(due_ms) X(is_answer) X(is_seen) X(is_late) X(is_recalled) \
    X(lost_race) X(is_outdated) X(awaits_answer)
/* clang-format on */
#define COPY(member) to->member = from->member;

static void part_encode(const struct wp_page_part *from, Wp__PagePart *to)
{
    wp__page_part__init(to);
    PART_MEMBERS(COPY)
    to->name = wp_lend_text(from->name);
    to->side = (Wp__PagePart__Side)from->side;
    to->state = (Wp__PagePart__State)from->state;
    to->prior_state = (Wp__PagePart__State)from->prior_state;
    to->passing = (Wp__Act__Passing)from->passing;
    if (from->forwarder) {
        to->forwarder = wp_lend_text(from->forwarder);
    }
}

static void text_encode(const struct wp_page_text *from, Wp__PageText *to)
{
    wp__page_text__init(to);
    TEXT_MEMBERS(COPY)
    to->writer = wp_lend_text(from->writer);
    to->side = (Wp__PagePart__Side)from->side;
    to->manner = (Wp__Act__Manner)from->manner;
    to->crossed = from->crossed;
    if (from->reader) {
        to->reader = wp_lend_text(from->reader);
    }
}

void wp_page_status_encode(const struct wp_page_status *status, const uint8_t id[WP_UUID_SIZE],
    struct wp_page_status_message *ret_encoded)
{
    const struct wp_page_status *from = status;
    Wp__PageStatus *to = &ret_encoded->message;
    wp__page_status__init(to);
    STATUS_MEMBERS(COPY)
    wp__reference__init(&ret_encoded->page);
    ret_encoded->page.sender = wp_lend_text(status->sender);
    ret_encoded->page.id = wp_lend_bytes(id, WP_UUID_SIZE);
    to->page = &ret_encoded->page;
    to->address = wp_lend_text(status->address);
    to->parts = ret_encoded->part_list;
    to->texts = ret_encoded->text_list;
    for (; to->n_parts < status->part_count; to->n_parts++) {
        to->parts[to->n_parts] = &ret_encoded->parts[to->n_parts];
        part_encode(&status->parts[to->n_parts], to->parts[to->n_parts]);
    }
    for (; to->n_texts < status->text_count; to->n_texts++) {
        to->texts[to->n_texts] = &ret_encoded->texts[to->n_texts];
        text_encode(&status->texts[to->n_texts], to->texts[to->n_texts]);
    }
}

static bool side_is_valid(Wp__PagePart__Side side)
{
    return side == WP__PAGE_PART__SIDE__ASKER || side == WP__PAGE_PART__SIDE__ANSWERER;
}

static bool part_decode(const Wp__PagePart *from, struct wp_page_part *to)
{
    if (!wp_address_well_formed(from->name) || !side_is_valid(from->side) ||
        (uint32_t)from->state >= WP_PART_STATES || (uint32_t)from->prior_state >= WP_PART_STATES ||
        (uint32_t)from->passing >= WP_PASSINGS) {
        return false;
    }
    *to = (struct wp_page_part){.name = from->name,
        .side = (enum wp_side)from->side,
        .state = (enum wp_part_state)from->state,
        .prior_state = (enum wp_part_state)from->prior_state,
        .passing = (enum wp_passing)from->passing};
    PART_MEMBERS(COPY)
    if (from->forwarder[0]) {
        to->forwarder = from->forwarder;
    }
    return true;
}

static bool text_decode(const Wp__PageText *from, uint32_t index, struct wp_page_text *to)
{
    if (!wp_address_valid(from->writer) || !side_is_valid(from->side) ||
        (uint32_t)from->manner >= WP_MANNERS || from->crossed > index) {
        return false;
    }
    *to = (struct wp_page_text){.writer = from->writer,
        .side = (enum wp_side)from->side,
        .manner = (enum wp_manner)from->manner,
        .crossed = (uint8_t)from->crossed};
    TEXT_MEMBERS(COPY)
    if (wp_address_valid(from->reader)) {
        to->reader = from->reader;
    }
    return true;
}

static bool reference_is_valid(const Wp__Reference *page)
{
    return page && page->id.len == WP_UUID_SIZE && wp_address_valid(page->sender);
}

bool wp_page_status_decode(const Wp__PageStatus *message, struct wp_page_status_buffer *ret_buffer)
{
    const Wp__PageStatus *from = message;
    if (!reference_is_valid(from->page) || !wp_address_well_formed(from->address) ||
        (uint32_t)from->lane > WP__LANE__STAT || from->n_parts > WP_PAGE_PARTS_MAX ||
        from->n_texts > WP_PAGE_TEXTS_MAX) {
        return false;
    }
    struct wp_page_status *to = wp_page_status_buffer_init(ret_buffer);
    STATUS_MEMBERS(COPY)
    to->sender = from->page->sender;
    to->address = from->address;
    to->is_touched = true;
    for (; to->part_count < from->n_parts; to->part_count++) {
        if (!part_decode(from->parts[to->part_count], &to->parts[to->part_count])) {
            return false;
        }
    }
    for (; to->text_count < from->n_texts; to->text_count++) {
        if (!text_decode(from->texts[to->text_count], to->text_count, &to->texts[to->text_count])) {
            return false;
        }
    }
    for (uint32_t i = 0; i < to->part_count; i++) {
        const struct wp_page_part *part = &to->parts[i];
        if (part->forwarder && (part->state != WP_PART_ASKED || !wp_part_find(to, part->forwarder))) {
            return false;
        }
    }
    return true;
}

bool wp_act_is_valid(const Wp__Act *act)
{
    if (!reference_is_valid(act->page) || act->id.len != WP_UUID_SIZE || !wp_address_valid(act->person) ||
        (uint32_t)act->kind > WP_ACT_LEAVE || (uint32_t)act->manner >= WP_MANNERS ||
        (uint32_t)act->passing >= WP_PASSINGS || act->n_seen > WP_PAGE_TEXTS_MAX) {
        return false;
    }
    enum wp_manner manner = (enum wp_manner)act->manner;
    if (manner == WP_MANNER_CORRECTION &&
        (act->kind != WP__ACT__KIND__WRITE || strcmp(act->person, act->page->sender) != 0)) {
        return false;
    }
    if (act->kind == WP__ACT__KIND__FORWARD) {
        return wp_address_valid(act->target) && (manner == WP_MANNER_QUIET || manner == WP_MANNER_NOTE);
    }
    if (act->target[0]) {
        return false;
    }
    switch (act->kind) {
    case WP__ACT__KIND__WRITE:
        return manner != WP_MANNER_NO_TEXT;
    case WP__ACT__KIND__TAKE:
    case WP__ACT__KIND__DONE:
        return true;
    case WP__ACT__KIND__DECLINE:
    case WP__ACT__KIND__THANK:
        return !wp_manner_asks(manner);
    default:
        return manner == WP_MANNER_NO_TEXT;
    }
}

/* A bit for each text that one of the tags stands for. */
static uint64_t texts_decode(const struct wp_page_status *status, const uint32_t *tags, size_t count)
{
    uint64_t bits = 0;
    for (uint32_t index = 0; index < status->text_count; index++) {
        uint32_t tag = status->texts[index].tag;
        if (status->texts[index].is_recalled && wp_page_has_level_7(status)) {
            tag = wp_recall_tag(tag);
        }
        for (size_t i = 0; i < count; i++) {
            bits |= (uint64_t)(tags[i] == tag) << index;
        }
    }
    return bits;
}

struct wp_page_act wp_act_decode(const struct wp_page_status *status, const Wp__Act *act)
{
    struct wp_page_act decoded = {.kind = (enum wp_act_kind)act->kind,
        .manner = (enum wp_manner)act->manner,
        .passing = (enum wp_passing)act->passing,
        .is_hand_over = act->is_hand_over,
        .person = act->person,
        .seen = texts_decode(status, act->seen, act->n_seen),
        .tag = wp_text_tag(act->id.data)};
    if (act->target[0]) {
        decoded.target = act->target;
    }
    if (decoded.manner == WP_MANNER_CORRECTION && (!wp_page_has_level_7(status) || status->from_system)) {
        decoded.manner = WP_MANNER_NORMAL; /* The page's heading cannot change. */
    }
    if (!wp_page_has_level_7(status)) {
        return decoded;
    }
    const struct wp_page_text *heading = wp_correction_newest(status);
    decoded.is_outdated = heading && heading->tag != act->heading && decoded.manner != WP_MANNER_CORRECTION;
    wp_act_crossing_find(status, &decoded, texts_decode(status, act->shown, act->n_shown), act->basis);
    return decoded;
}
