/* Released routers must read what this router stores and sends, so the bytes of a page are fixed, even where
 * one field serves several purposes. The codec hides that reuse from the rules. For example, when Omar
 * forwards a result to Dee, the rules see `forwarder`, but the stored Step has "omar" in `device`.
 *
 * 1. The meaning of `value` depends on the kind of step, as the table `kinds` says.
 * 2. `device` also carries a forwarder, a ring's cause, an act's target, and a call's `missed`.
 * 3. `round` also carries `inherits_alarm`. For a STAT, `as_notice` carries `unreached`. `seen` also
 *    carries `recall_s`.
 * 4. A signal is a stored Step too. In a signal, COVER and the kinds of `people_signals` stand for calls, and
 *    HELD only brings the text. */
#include "router/page/codec.h"

#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/ring.h"

#define STORED(kind) WP__STEP__KIND__##kind
#define DESK_BIT 8 /* Of a cover's `value`. */

/* The member of a step that `value` holds. */
enum value {
    NONE,
    ONE,
    REFUSAL,
    FORWARD,
    RING,
    JOIN,
    EXPECTED,
    REPORT,
    NEXT,
    PLAN,
    COVER,
    START,
    INHERIT,
    OWNER,
    ACK,
    RECALL,
    OPENING,
    LISTED,
    FORWARD_END,
    LINK,
    ROLE,
    READER,
    PRESENCE,
    CORRECTION,
    ACT
};

static const struct {
    Wp__Step__Kind stored;
    enum value value;
} kinds[WP_STEP_KINDS] = {
    [WP_STEP_REJECTED] = {STORED(REJECTED), REFUSAL},
    [WP_STEP_ACCEPTED] = {STORED(ACCEPTED), NONE},
    [WP_STEP_REFUSED] = {STORED(REFUSED), REFUSAL},
    [WP_STEP_EXPIRED] = {STORED(EXPIRED), NONE},
    [WP_STEP_PUSHED] = {STORED(PUSHED), NONE},
    [WP_STEP_RELEASED] = {STORED(RELEASED), NONE},
    [WP_STEP_DELIVERED] = {STORED(DELIVERED), NONE},
    [WP_STEP_UNDELIVERED] = {STORED(UNDELIVERED), NONE},
    [WP_STEP_DEVICE_LOST] = {STORED(DEVICE_LOST), NONE},
    [WP_STEP_ADDED] = {STORED(ADDED), NONE},
    [WP_STEP_REMOVED] = {STORED(REMOVED), NONE},
    [WP_STEP_DECLINED] = {STORED(DECLINED), NONE},
    [WP_STEP_NOTICE_ACKNOWLEDGED] = {STORED(DECLINED), NONE}, /* With `unread`. */
    [WP_STEP_RESEND_ASKED] = {STORED(RESEND_ASKED), NONE},
    [WP_STEP_RESEND_DUE] = {STORED(RESEND_DUE), NONE},
    [WP_STEP_NOTICE_QUEUED] = {STORED(NOTICE_QUEUED), NONE},
    [WP_STEP_NOTICE_DELIVERED] = {STORED(NOTICE_DELIVERED), NONE},
    [WP_STEP_COVER_NOTIFIED] = {STORED(COVER_NOTIFIED), NONE},
    [WP_STEP_COVER_DELIVERED] = {STORED(COVER_DELIVERED), NONE},
    [WP_STEP_COVER_REFUSED] = {STORED(COVER_REFUSED), REFUSAL},
    [WP_STEP_CALLED] = {STORED(CALLED), NONE},
    [WP_STEP_JOINED] = {STORED(JOINED), JOIN},
    [WP_STEP_COVER_JOINED] = {STORED(COVER_JOINED), JOIN},
    [WP_STEP_EXPECTED] = {STORED(EXPECTED), EXPECTED},
    [WP_STEP_REPORT] = {STORED(REPORT), REPORT},
    [WP_STEP_CAPABLE] = {STORED(CAPABLE), NONE},
    [WP_STEP_FOR_PEOPLE] = {STORED(FOR_PEOPLE), NONE},
    [WP_STEP_REACHED] = {STORED(REACHED), NONE},
    [WP_STEP_REACHED_PERSON] = {STORED(REACHED_PERSON), NONE},
    [WP_STEP_HOLDER_REACHED] = {STORED(HOLDER), ONE},
    [WP_STEP_NEXT] = {STORED(NEXT), NEXT},
    [WP_STEP_NEXT_NOW] = {STORED(NEXT_NOW), NEXT},
    [WP_STEP_PLANNED] = {STORED(PLANNED), PLAN},
    [WP_STEP_STARTED] = {STORED(STARTED), START},
    [WP_STEP_HOLDER] = {STORED(HOLDER), NONE},
    [WP_STEP_VACANT] = {STORED(VACANT), NONE},
    [WP_STEP_CHOICE] = {STORED(CHOICE), NONE},
    [WP_STEP_COVER] = {STORED(COVER), COVER},
    [WP_STEP_DELAYED] = {STORED(DELAYED), NONE},
    [WP_STEP_MERGED] = {STORED(MERGED), NONE},
    [WP_STEP_ENDED] = {STORED(ENDED), NONE},
    [WP_STEP_ALERT] = {STORED(ALERT), NONE},
    [WP_STEP_INHERITED] = {STORED(INHERITED), INHERIT},
    [WP_STEP_DEADLINE] = {STORED(DEADLINE), START},
    [WP_STEP_SUPERSEDED] = {STORED(SUPERSEDED), NONE},
    [WP_STEP_READER] = {STORED(READER), READER},
    [WP_STEP_FORWARDED] = {STORED(FORWARDED), FORWARD},
    [WP_STEP_WANTED] = {STORED(WANTED), NONE},
    [WP_STEP_RING] = {STORED(RING), RING},
    [WP_STEP_OWNER] = {STORED(OWNER), OWNER},
    [WP_STEP_OWNER_REACHED] = {STORED(OWNER_REACHED), NONE},
    [WP_STEP_OPENED] = {STORED(OPENED), OPENING},
    [WP_STEP_LISTED] = {STORED(LISTED), LISTED},
    [WP_STEP_FORWARD_OWED] = {STORED(FORWARD_OWED), START},
    [WP_STEP_FORWARD_ENDED] = {STORED(FORWARD_ENDED), FORWARD_END},
    [WP_STEP_FORWARD_RETURNED] = {STORED(FORWARD_RETURNED), NONE},
    [WP_STEP_LINKED] = {STORED(LINKED), LINK},
    [WP_STEP_FOLLOW_UP] = {STORED(FOLLOW_UP), START},
    [WP_STEP_FOLLOW_UP_DUE] = {STORED(FOLLOW_UP_DUE), LINK},
    [WP_STEP_LINK_OPENED] = {STORED(LINK_OPENED), LINK},
    [WP_STEP_LINK_RECALLED] = {STORED(LINK_RECALLED), LINK},
    [WP_STEP_LINK_WANTED] = {STORED(LINK_WANTED), NONE},
    [WP_STEP_STORED] = {STORED(STORED), NONE},
    [WP_STEP_UNOPENED] = {STORED(UNOPENED), NONE},
    [WP_STEP_OWNER_MISSED] = {STORED(OWNER_MISSED), NONE},
    [WP_STEP_TEXT_KEPT] = {STORED(TEXT_KEPT), NONE},
    [WP_STEP_ROLE_BOUND] = {STORED(ROLE_BOUND), ROLE},
    [WP_STEP_EXHAUSTED] = {STORED(EXHAUSTED), NONE},
    [WP_STEP_TEXT_MISSING] = {STORED(TEXT_MISSING), JOIN},
    [WP_STEP_KEPT_FOR_HOLDER] = {STORED(KEPT_FOR_HOLDER), NONE},
    [WP_STEP_CORRECTION_OWED] = {STORED(CORRECTION_OWED), CORRECTION},
    [WP_STEP_ACT] = {STORED(ACT), ACT},
    [WP_STEP_PRESENCE] = {STORED(PRESENCE), PRESENCE},
    [WP_STEP_FOLLOW_ENDED] = {STORED(FOLLOW_ENDED), NONE},
    [WP_STEP_OVERDUE] = {STORED(OVERDUE), NONE},
    [WP_STEP_ACKNOWLEDGED] = {STORED(ACKNOWLEDGED), ACK},
    [WP_STEP_CLOSED] = {STORED(CLOSED), NONE},
    [WP_STEP_RECALLED] = {STORED(RECALLED), RECALL},
    [WP_STEP_ROUTED] = {STORED(ROUTED), NONE},
    [WP_STEP_RETURNED] = {STORED(ROUTED), REFUSAL},
};

/* The signals that name people. */
static const struct {
    enum wp_page_event_kind event;
    Wp__Step__Kind stored;
} people_signals[] = {
    {WP_ON_CALL_PEOPLE, STORED(COVER_NOTIFIED)},
    {WP_ON_ADD_PEOPLE, STORED(ADDED)},
    {WP_ON_REMOVE_PEOPLE, STORED(REMOVED)},
    {WP_ON_ADD_READERS, STORED(READER)},
    {WP_ON_LINK_COPY, STORED(LINK_COPY)},
    {WP_ON_LATER_READERS, STORED(LATER_READERS)},
    {WP_ON_INFORM, STORED(INFORM)},
};

#define PEOPLE_SIGNALS (sizeof people_signals / sizeof people_signals[0])

Wp__TraceHead wp_page_head_encode(const struct wp_page_head *head)
{
    Wp__TraceHead stored = WP__TRACE_HEAD__INIT;
    stored.id = wp_lend_bytes(head->id, WP_UUID_SIZE);
    stored.sender = wp_lend_text(head->sender);
    stored.address = wp_lend_text(head->address);
    stored.lane = head->lane;
    stored.time_ms = head->time_ms;
    stored.level_3_rules = head->rules == &wp_page_rules_level_3;
    stored.level_7_rules = head->rules == &wp_page_rules_level_7;
    stored.level_6_rules = head->rules == &wp_page_rules_level_6 || stored.level_7_rules;
    stored.level_5_rules = head->rules == &wp_page_rules_level_5 || stored.level_6_rules;
    stored.level_4_rules = head->rules == &wp_page_rules_level_4 || stored.level_5_rules;
    stored.awaits_opening = head->awaits_opening;
    stored.warns_sender = head->warns_sender;
    stored.climbs = head->climbs;
    stored.is_update = head->is_update;
    stored.link_corrects = head->link_corrects;
    stored.team_epoch = head->team_epoch;
    if (head->has_link_key) {
        stored.link_key = wp_lend_bytes(head->link_key, WP_ALERT_SIZE);
    }
    stored.resendable = head->resendable;
    stored.from_system = head->from_system;
    stored.skips_fallback = head->skips_fallback;
    stored.unrouted = head->is_unrouted;
    stored.merged = head->merged;
    stored.first_sent_ms = head->first_sent_ms;
    if (head->meant_for) {
        stored.meant_for = wp_lend_text(head->meant_for);
    }
    if (head->alert_order) {
        stored.alert = wp_lend_bytes(head->alert, WP_ALERT_SIZE);
        stored.alert_order = head->alert_order;
    }
    if (head->is_resend) {
        stored.resends = wp_lend_bytes(head->resends, WP_UUID_SIZE);
    }
    return stored;
}

bool wp_page_head_decode(const Wp__TraceHead *stored, struct wp_page_head *ret_head)
{
    if (!stored || stored->id.len != WP_UUID_SIZE || !wp_address_valid(stored->sender) ||
        !wp_address_well_formed(stored->address) || (uint32_t)stored->lane > WP__LANE__STAT) {
        return false;
    }
    *ret_head = (struct wp_page_head){.sender = stored->sender,
        .address = stored->address,
        .rules = &wp_page_rules_level_2,
        .time_ms = stored->time_ms,
        .lane = stored->lane,
        .is_resend = stored->resends.len == WP_UUID_SIZE,
        .resendable = stored->resendable};
    if (stored->level_3_rules) {
        ret_head->rules = &wp_page_rules_level_3;
    }
    if (stored->level_4_rules) {
        ret_head->rules = &wp_page_rules_level_4;
        ret_head->from_system = stored->from_system;
        ret_head->skips_fallback = stored->skips_fallback;
        ret_head->is_unrouted = stored->unrouted;
        ret_head->merged = stored->merged;
        ret_head->first_sent_ms = stored->first_sent_ms;
        if (wp_address_well_formed(stored->meant_for)) {
            ret_head->meant_for = stored->meant_for;
        }
    }
    if (stored->level_4_rules && stored->level_5_rules) {
        ret_head->rules = &wp_page_rules_level_5;
        ret_head->awaits_opening = stored->awaits_opening && stored->lane != WP__LANE__STAT;
        ret_head->warns_sender = stored->warns_sender && ret_head->awaits_opening;
        ret_head->is_update = stored->is_update;
        ret_head->team_epoch = stored->team_epoch;
        ret_head->has_link_key = stored->link_key.len == WP_ALERT_SIZE;
        if (stored->level_6_rules) {
            ret_head->rules = &wp_page_rules_level_6;
            ret_head->climbs = stored->climbs && ret_head->warns_sender;
            ret_head->link_corrects = stored->link_corrects && ret_head->has_link_key;
        }
        if (stored->level_6_rules && stored->level_7_rules) {
            ret_head->rules = &wp_page_rules_level_7;
        }
    }
    if (ret_head->has_link_key) {
        memcpy(ret_head->link_key, stored->link_key.data, WP_ALERT_SIZE);
    }
    memcpy(ret_head->id, stored->id.data, WP_UUID_SIZE);
    if (stored->alert.len == WP_ALERT_SIZE) {
        memcpy(ret_head->alert, stored->alert.data, WP_ALERT_SIZE);
        ret_head->alert_order = stored->alert_order;
    }
    if (ret_head->is_resend) {
        memcpy(ret_head->resends, stored->resends.data, WP_UUID_SIZE);
    }
    return true;
}

/* Where each member of an act begins in `value`. The kind is in the lowest bits. */
enum { MANNER_BIT = 5, PASSING_BIT = 8, HAND_OVER_BIT = 10, LAST_BIT = 11, DEADLINE_BIT = 12 };

static uint32_t act_encode(const struct wp_step *step)
{
    return (uint32_t)step->act.kind | (uint32_t)step->act.manner << MANNER_BIT |
           (uint32_t)step->act.passing << PASSING_BIT | (uint32_t)step->act.is_hand_over << HAND_OVER_BIT |
           (uint32_t)step->act.is_last << LAST_BIT | (uint32_t)step->act.deadline_s << DEADLINE_BIT;
}

static bool act_decode(const Wp__Step *stored, struct wp_step *step)
{
    uint32_t value = (uint32_t)stored->value, kind = value & 31, manner = value >> MANNER_BIT & 7;
    bool may_have_text = kind > WP_ACT_OPEN && kind < WP_ACT_HIDE;
    if (kind >= WP_ACT_KINDS || manner >= WP_MANNERS || (manner != WP_MANNER_NO_TEXT && !may_have_text) ||
        (kind != WP_ACT_TIME && !wp_address_valid(stored->name)) ||
        (kind == WP_ACT_FORWARD && (!stored->device[0] || manner == WP_MANNER_NO_TEXT))) {
        return false;
    }
    step->crossing.crossed = MIN(stored->crossed, WP_PAGE_TEXTS_MAX) & 0x7fU;
    step->crossing.lost_race = stored->lost_race;
    step->is_outdated = stored->is_outdated;
    step->act.kind = (enum wp_act_kind)kind;
    step->act.manner = (enum wp_manner)manner;
    step->act.passing = value >> PASSING_BIT & 3;
    step->act.is_hand_over = value >> HAND_OVER_BIT & 1;
    step->act.is_last = value >> LAST_BIT & 1;
    step->act.deadline_s = value >> DEADLINE_BIT & ((1U << WP_STEP_DEADLINE_BITS) - 1);
    step->seen = stored->seen;
    return true;
}

static int32_t value_encode(const struct wp_step *step)
{
    switch (kinds[step->kind].value) {
    case ONE:
        return 1;
    case REFUSAL:
        return step->refusal.error;
    case FORWARD:
        return step->forward.undone;
    case RING:
        return step->ring.outcome;
    case JOIN:
        return (int32_t)step->join.shard;
    case EXPECTED:
        return step->expected.shards;
    case REPORT:
        return (int32_t)step->report.ability;
    case NEXT:
        return step->next.number;
    case PLAN:
        return (int32_t)step->plan.delay_s;
    case COVER:
        return (int32_t)step->cover.kind | step->cover.is_desk << DESK_BIT;
    case START:
        return (int32_t)step->start.deadline_s;
    case INHERIT:
        return (int32_t)step->inherit.waited_ms;
    case OWNER:
        return (int32_t)step->owner.kind;
    case ACK:
        return (int32_t)step->ack.rank;
    case RECALL:
        return (int32_t)step->recall.reason;
    case OPENING:
        return step->opening.by_delivery | step->opening.in_turn << 1;
    case LISTED:
        return (int32_t)step->listed.reason;
    case FORWARD_END:
        return (int32_t)step->forward_end.reason;
    case LINK:
        return (int32_t)step->link.tag;
    case ROLE:
        return (int32_t)step->role.generation;
    case READER:
        return step->reader.of_earlier_report;
    case PRESENCE:
        return (int32_t)step->presence.kind << 1 | step->presence.has_work;
    case CORRECTION:
        return step->correction.is_owed;
    case ACT:
        return (int32_t)act_encode(step);
    default:
        return 0;
    }
}

/* Sets the members that depend on the kind. Returns false if the value is out of range. */
static bool value_decode(const Wp__Step *stored, struct wp_step *step)
{
    int32_t value = stored->value;
    switch (kinds[step->kind].value) {
    case REFUSAL:
        step->refusal.error = value;
        return true;
    case FORWARD:
        step->forward.undone = value != 0;
        return value == 0 || value == 1;
    case RING:
        step->ring.outcome = value;
        step->ring_cause = stored->device;
        step->device = "";
        return wp_ring_outcome_find(value) != NULL;
    case JOIN:
        step->join.shard = (uint32_t)value;
        return true;
    case EXPECTED:
        step->expected.shards = value;
        return true;
    case REPORT:
        step->report.shard = (uint16_t)stored->shard;
        step->report.ability = (enum wp_ability)value;
        return value >= WP_CAN_NOTHING && value < WP_ABILITY_COUNT;
    case NEXT:
        step->next.number = value;
        return true;
    case PLAN:
        step->plan.delay_s = (uint32_t)value;
        return true;
    case COVER:
        step->cover.kind = (enum wp_cover_kind)(value & UINT8_MAX);
        step->cover.is_desk = value >> DESK_BIT & 1;
        return ((uint32_t)value & ~(1U << DESK_BIT)) < WP_COVER_KINDS;
    case START:
        step->start.deadline_s = (uint32_t)value;
        return true;
    case INHERIT:
        step->inherit.waited_ms = (uint32_t)value;
        step->inherits_alarm = stored->round > 0;
        step->round = 0;
        return true;
    case OWNER:
        step->owner.kind = (enum wp_owner_kind)value;
        return value >= WP_OWNER_EARLIER && value < WP_OWNER_KINDS;
    case ACK:
        step->ack.rank = (enum wp_answer_rank)value;
        return value >= WP_BY_DELIVERY && value <= WP_BY_RECIPIENT;
    case RECALL:
        step->recall.reason = (enum wp_recall_reason)value;
        return value >= WP_RECALL_PERSON && value < WP_RECALL_REASONS;
    case OPENING:
        step->opening.by_delivery = value & 1;
        step->opening.in_turn = value & 2;
        return value >= 0 && value <= 3;
    case LISTED:
        step->listed.reason = (enum wp_listed_reason)value;
        return value >= WP_LISTED_GIVEN && value < WP_LISTED_REASONS;
    case FORWARD_END:
        step->forward_end.reason = (enum wp_forward_end)value;
        return value >= WP_FORWARD_TAKEN && value < WP_FORWARD_ENDS;
    case LINK:
        step->link.tag = (uint32_t)value;
        step->recall_s = (uint32_t)stored->seen;
        return true;
    case ROLE:
        step->role.generation = (uint32_t)value;
        return true;
    case READER:
        step->reader.of_earlier_report = value != 0;
        return true;
    case PRESENCE:
        step->presence.kind = (enum wp_presence)(value >> 1 & 3);
        step->presence.has_work = value & 1;
        return value >= 0 && value >> 1 < WP_PRESENCES;
    case CORRECTION:
        step->correction.is_owed = value != 0;
        return true;
    case ACT:
        return act_decode(stored, step);
    default:
        return true;
    }
}

Wp__Step wp_step_encode(const struct wp_step *step)
{
    WP_ASSERT(step->kind < WP_STEP_KINDS);
    Wp__Step stored = WP__STEP__INIT;
    stored.kind = kinds[step->kind].stored;
    stored.time_ms = step->time_ms;
    stored.name = wp_lend_text(step->name);
    stored.device = wp_lend_text(step->device);
    stored.value = value_encode(step);
    stored.round = step->round;
    stored.unread = step->kind == WP_STEP_NOTICE_ACKNOWLEDGED;
    stored.as_notice = step->kind == WP_STEP_CALLED && step->call.unreached;
    if (step->kind == WP_STEP_REPORT) {
        stored.shard = step->report.shard;
    } else if (wp_step_has_forwarder(step)) {
        stored.device = wp_lend_text(step->forwarder);
    } else if (step->kind == WP_STEP_RING) {
        stored.device = wp_lend_text(step->ring_cause);
    } else if (step->kind == WP_STEP_INHERITED) {
        stored.round = step->inherits_alarm;
    } else if (step->kind == WP_STEP_LINK_RECALLED) {
        stored.seen = step->recall_s;
    } else if (step->kind == WP_STEP_ACT) {
        stored.seen = step->seen;
        stored.crossed = step->crossing.crossed;
        stored.is_outdated = step->is_outdated;
        stored.lost_race = step->crossing.lost_race;
    }
    return stored;
}

/* Returns WP_STEP_KINDS if there is none. */
static enum wp_page_step_kind kind_decode(const Wp__Step *stored)
{
    if (stored->kind == STORED(DECLINED) && stored->unread) {
        return WP_STEP_NOTICE_ACKNOWLEDGED;
    }
    if (stored->kind == STORED(HOLDER) && stored->value == 0) {
        return WP_STEP_HOLDER;
    }
    if (stored->kind == STORED(ROUTED) && stored->value != 0) {
        return WP_STEP_RETURNED;
    }
    enum wp_page_step_kind kind = 0;
    while (kind < WP_STEP_KINDS && kinds[kind].stored != stored->kind) {
        kind++;
    }
    return kind;
}

/* In a call, `device` holds the list of the owners who were missed, or the address that a notice is about. */
static bool device_valid(const Wp__Step *stored)
{
    if (stored->kind == STORED(INFORM)) {
        return wp_address_well_formed(stored->device);
    }
    if (stored->kind != STORED(COVER) && stored->kind != STORED(COVER_NOTIFIED)) {
        return wp_address_valid(stored->device);
    }
    for (const char *name = stored->device;; name++) {
        size_t size = strcspn(name, ",");
        if (!wp_address_valid_n(name, size) && (size > 0 || name != stored->device)) {
            return false;
        }
        name += size;
        if (!*name) {
            return true;
        }
    }
}

static bool fields_valid(const Wp__Step *stored)
{
    return stored && stored->round <= UINT8_MAX && stored->shard <= UINT16_MAX &&
           stored->reason < WP_CALL_REASONS && (uint32_t)stored->copy_lane < WP__LANE__STAT &&
           (!stored->name[0] || wp_address_well_formed(stored->name)) &&
           (!stored->device[0] || device_valid(stored));
}

bool wp_step_decode(const Wp__Step *stored, struct wp_step *ret_step)
{
    if (!fields_valid(stored)) {
        return false;
    }
    struct wp_step step = {kind_decode(stored), .round = (uint8_t)stored->round, .time_ms = stored->time_ms,
        .name = stored->name, .device = stored->device};
    if (step.kind == WP_STEP_KINDS || !value_decode(stored, &step)) {
        return false;
    }
    if (wp_step_has_forwarder(&step)) {
        step.forwarder = stored->device;
        step.device = "";
    }
    if (step.kind == WP_STEP_CALLED) {
        step.call.unreached = stored->as_notice;
    }
    *ret_step = step;
    return true;
}

int wp_step_error(const struct wp_step *step)
{
    if (kinds[step->kind].value != REFUSAL) {
        return WP_OK;
    }
    return step->refusal.error;
}

uint64_t wp_page_stored_kinds(const struct wp_page *page)
{
    uint64_t bits = 0;
    for (unsigned word = 0; word < WP_PAGE_KIND_WORDS; word++) {
        for (uint32_t rest = page->kinds[word]; rest; rest &= rest - 1) {
            bits |= UINT64_C(1) << kinds[word * 32 + (unsigned)__builtin_ctz(rest)].stored % 64;
        }
    }
    return bits;
}

static Wp__Step call_encode(Wp__Step__Kind kind, const struct wp_page_call *call)
{
    Wp__Step stored = WP__STEP__INIT;
    stored.kind = kind;
    stored.time_ms = call->named_ms;
    stored.name = wp_lend_text(call->address);
    stored.round = call->round;
    stored.as_notice = call->as_notice || call->unreached;
    stored.device = wp_lend_text(call->missed);
    stored.reason = call->reason;
    stored.wakes = call->wakes;
    stored.keeps_text = call->keeps_text;
    stored.copy_lane = (Wp__Lane)call->copy.lane;
    stored.has_receipts = call->copy.has_receipts;
    stored.is_enclosure = call->copy.is_enclosure;
    stored.is_hand_over = call->copy.is_hand_over;
    stored.wake_condition = (uint32_t)call->copy.correction_ring << 1 | call->copy.is_stat;
    return stored;
}

static void people_encode(const struct wp_page_event *event, struct wp_page_signal *signal)
{
    size_t row = 0;
    while (people_signals[row].event != event->kind) {
        row++;
        WP_ASSERT(row < PEOPLE_SIGNALS);
    }
    signal->step = call_encode(people_signals[row].stored, &event->people.call);
    signal->message.members = (char **)(uintptr_t)wp_page_people_names(&event->people.list);
    signal->message.n_members = event->people.list.count;
    signal->message.link = (Wp__RecordLink *)(uintptr_t)event->message;
}

void wp_page_signal_encode(
    const struct wp_page_head *head, const struct wp_page_event *event, struct wp_page_signal *ret_signal)
{
    wp__trace_signal__init(&ret_signal->message);
    ret_signal->message.head = &ret_signal->head;
    ret_signal->message.step = &ret_signal->step;
    ret_signal->head = wp_page_head_encode(head);
    ret_signal->head.resends = wp_lend_bytes(NULL, 0); /* The original is known only to this shard. */
    switch (event->kind) {
    case WP_ON_STEP:
        ret_signal->step = wp_step_encode(&event->step);
        break;
    case WP_ON_TEXT:
        wp__step__init(&ret_signal->step);
        ret_signal->step.kind = STORED(HELD);
        break;
    case WP_ON_CALL_COVER:
        ret_signal->step = call_encode(STORED(COVER), &event->cover.call);
        ret_signal->step.value = event->cover.number;
        break;
    default:
        people_encode(event, ret_signal);
        break;
    }
}

static bool event_decode(const Wp__TraceSignal *signal, Wp__Lane lane, struct wp_page_event *event)
{
    const Wp__Step *stored = signal->step;
    const struct wp_page_call call = {.address = stored->name,
        .named_ms = stored->time_ms,
        .round = (uint8_t)stored->round,
        .as_notice = stored->as_notice && lane != WP__LANE__STAT,
        .unreached = stored->as_notice && lane == WP__LANE__STAT,
        .missed = stored->device,
        .reason = (uint8_t)stored->reason,
        .wakes = stored->wakes,
        .keeps_text = stored->keeps_text,
        .copy = {(uint8_t)stored->copy_lane, stored->has_receipts, stored->is_enclosure, stored->is_hand_over,
            (uint8_t)(stored->wake_condition >> 1), stored->wake_condition & 1}};
    if (stored->kind == STORED(HELD)) {
        event->kind = WP_ON_TEXT;
        return true;
    }
    if (stored->kind == STORED(COVER)) {
        event->kind = WP_ON_CALL_COVER;
        event->cover.call = call;
        event->cover.number = stored->value;
        return call.address[0];
    }
    for (size_t row = 0; row < PEOPLE_SIGNALS; row++) {
        if (stored->kind == people_signals[row].stored) {
            event->kind = people_signals[row].event;
            event->people.call = call;
            event->people.list = (struct wp_page_people){.count = signal->n_members, .many = signal->members};
            return call.address[0];
        }
    }
    event->kind = WP_ON_STEP;
    bool needs_name = stored->kind == STORED(ACKNOWLEDGED) || stored->kind == STORED(REACHED) ||
                      stored->kind == STORED(REACHED_PERSON) || stored->kind == STORED(CHOICE) ||
                      stored->kind == STORED(OWNER) || stored->kind == STORED(WANTED) ||
                      stored->kind == STORED(FORWARDED) || stored->kind >= STORED(LISTED);
    if ((needs_name && !stored->name[0]) || !wp_step_decode(stored, &event->step)) {
        return false;
    }
    return stored->kind < STORED(LISTED) || !wp_step_has_forwarder(&event->step) || event->step.forwarder[0];
}

bool wp_page_signal_decode(
    const Wp__TraceSignal *signal, struct wp_page_head *ret_head, struct wp_page_event *ret_event)
{
    struct wp_page_event event;
    memset(&event, 0, sizeof event);
    event.from_peer = true;
    event.text = signal->held;
    const Wp__RecordLink *link = signal->link;
    if (link && link->id.len == WP_UUID_SIZE && wp_address_valid(link->writer) &&
        (uint32_t)link->lane < WP__LANE__STAT) {
        event.message = link;
    }
    if (!fields_valid(signal->step) || !signal->head || !event_decode(signal, signal->head->lane, &event) ||
        !wp_page_head_decode(signal->head, ret_head)) {
        return false;
    }
    *ret_event = event;
    return true;
}
