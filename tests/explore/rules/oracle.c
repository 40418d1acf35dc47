/* The requirements on every page, by subject.
 *
 * Work:
 *
 * - Unfinished work and unseen texts are on the list of somebody who is present, or alert the other side.
 * - Nobody is relieved before the new person has the page. Opening a person's page finishes nothing.
 *
 * Texts:
 *
 * - A text rings everybody else with an open part. A quiet text changes no part and rings nobody.
 * - An Urgent text that is not seen in time alerts its side.
 * - From level 7, an asker's Urgent text keeps its deadline through a glance.
 *
 * Corrections:
 *
 * - A correction asks anew, and leaves the page its takers and its deadlines.
 * - It rings each taker, who has to open it. Until then no asker reads that the page is taken or done.
 *
 * Time:
 *
 * - A settled page leaves every list after 12 hours, and no other page does. No deadline is due twice.
 *
 * Acts:
 *
 * - An act that the screen offers is not overtaken. A STAT's repeated Take or Can't changes no part.
 *
 * Status:
 *
 * - Every status decodes to what was encoded. */
#include "tests/explore/rules/oracle.h"

#include <string.h>

#include "proto/page/correction.h"
#include "proto/page/summary.h"
#include "tests/explore/rules/hash.h"

#define DEADLINES_MAX 16U

const char *const people[PEOPLE] = {"ana", "marta", "ben", "cal"};

/* What the people of one side have, taken together. */
struct side_view {
    bool has_part, is_open, is_present, is_listed, is_hidden;
    bool lists_as_asker; /* Somebody who has taken over an asker's part too has the page listed. */
    uint32_t alerts;
};

/* A successor may be off duty until the deadline of the hand-over. */
static bool is_expected(const struct wp_page_part *part)
{
    return wp_part_is_pending(part) && part->is_hand_over && part->due_ms != 0 && !part->is_late;
}

static struct side_view side_view(const struct wp_page_status *status, enum wp_side side)
{
    struct side_view view = {0};
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side != side) {
            continue;
        }
        const struct wp_page_summary summary = wp_page_summary_get(status, part->name);
        view.has_part = true;
        view.is_open = view.is_open || wp_part_is_open(part);
        view.is_present = view.is_present || (wp_part_is_open(part) && !part->has_gone) || is_expected(part);
        view.is_listed = view.is_listed || summary.is_open;
        view.lists_as_asker = view.lists_as_asker || (part->asks_too && summary.is_open);
        view.is_hidden = view.is_hidden || part->is_hidden;
        if (summary.is_open && summary.needs_person) {
            view.alerts |= part->alerts;
        }
    }
    return view;
}

static const char *work_check(const struct wp_page_status *status, const struct side_view views[WP_SIDES])
{
    const struct side_view *askers = &views[WP_SIDE_ASKER], *answerers = &views[WP_SIDE_ANSWERER];
    bool is_escalating = status->lane == WP__LANE__STAT && !status->was_taken && !status->was_ended;
    bool is_taken = wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_TAKEN) != NULL;
    if (status->is_ended && (askers->is_listed || answerers->is_listed)) {
        return "a page that has ended is on a list";
    }
    if (status->is_ended || (status->has_answer && !is_taken)) {
        return NULL;
    }
    if (!status->from_system && !status->has_answer && !askers->is_listed && !answerers->lists_as_asker) {
        return "an unanswered page is on no asker's list";
    }
    if (is_escalating) {
        return NULL; /* The cluster looks for a taker. */
    }
    /* A system has no list. Its refused page goes on by the rules of router/page. */
    bool is_refused = !askers->is_open && wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_DECLINED);
    if (!answerers->is_listed && !askers->alerts && !is_refused) {
        return "unfinished work is on no answerer's list, and alerts nobody";
    }
    if (askers->is_open && !answerers->is_present && !askers->alerts) {
        return "unfinished work rests with somebody who has gone";
    }
    return NULL;
}

static const char *text_check(
    const struct page_home *home, const struct wp_page_text *text, const struct side_view views[WP_SIDES])
{
    const struct side_view *writers = &views[text->side], *readers = &views[wp_side_other(text->side)];
    bool is_urgent_due = text->manner == WP_MANNER_URGENT && text->is_late;
    bool is_escalating = wp_page_status_is_escalating(&home->buffer.status);
    if (text->is_seen) {
        return NULL;
    }
    if (text->manner == WP_MANNER_URGENT && !text->is_late &&
        wp_page_status_due_ms(&home->buffer.status) > text->time_ms + PAGE_HOME_URGENT_S * UINT64_C(1000)) {
        return "an Urgent text has no deadline";
    }
    if (is_escalating && text->side == WP_SIDE_ASKER) {
        return NULL;
    }
    if (!readers->is_listed && !writers->alerts && !writers->is_hidden) {
        return "an unseen text is on no reader's list, and alerts nobody";
    }
    if (writers->is_hidden) {
        return NULL; /* The writer has chosen not to wait. */
    }
    if (!readers->is_present && !writers->alerts) {
        return "an unseen text rests with somebody who has gone";
    }
    if (is_urgent_due && !(writers->alerts & WP_PAGE_ALERT_UNSEEN)) {
        return "a late Urgent text alerts nobody";
    }
    return NULL;
}

static const char *heading_check(const struct wp_page_status *status)
{
    const struct wp_page_text *heading = wp_correction_newest(status);
    for (uint32_t i = 0; i < status->part_count; i++) {
        if (!status->parts[i].owes_correction) {
            continue;
        }
        if (heading->is_seen || heading->due_ms == 0) {
            return "a correction that is owed has no deadline";
        }
        const struct wp_page_summary summary = wp_page_summary_get(status, status->sender);
        if (summary.part->side == WP_SIDE_ASKER && summary.headline < WP_HEADLINE_CORRECTION) {
            return "the headline hides that a correction is not seen";
        }
    }
    return NULL;
}

static const char *time_check(const struct page_home *home)
{
    static struct page_home later;
    const struct wp_page_status *status = &later.buffer.status;
    page_home_copy(&later, home);
    bool is_settled = wp_page_summary_get(status, people[0]).is_settled && status->is_touched;
    for (uint32_t count = 0; page_home_deadline_pass(&later, home->now_ms + WP_PAGE_SETTLE_MS); count++) {
        if (wp_page_status_due_ms(status) <= later.now_ms || count == DEADLINES_MAX) {
            return "a deadline is due again at once";
        }
    }
    for (size_t i = 0; i < PEOPLE; i++) {
        bool is_listed = wp_page_summary_get(status, people[i]).is_open;
        if (is_settled && is_listed) {
            return "a settled page is on a list after 12 hours";
        }
        if (!is_settled && !is_listed && wp_page_summary_get(&home->buffer.status, people[i]).is_open) {
            return "time takes an unsettled page off a list";
        }
    }
    return NULL;
}

static bool names_equal(const char *a, const char *b)
{
    return a == b || (a && b && strcmp(a, b) == 0);
}

static const char *codec_check(const struct wp_page_status *status)
{
    static const uint8_t id[WP_UUID_SIZE];
    static struct wp_page_status_message encoded;
    static struct wp_page_status_buffer decoded;
    wp_page_status_encode(status, id, &encoded);
    if (!wp_page_status_decode(&encoded.message, &decoded)) {
        return "the status does not decode";
    }
    decoded.status.is_touched = status->is_touched;
    if (page_status_hash(status) != page_status_hash(&decoded.status) ||
        status->number != decoded.status.number || !names_equal(status->sender, decoded.status.sender) ||
        !names_equal(status->address, decoded.status.address)) {
        return "the status decodes differently";
    }
    return NULL;
}

const char *oracle_state_check(const struct page_home *home)
{
    const struct wp_page_status *status = &home->buffer.status;
    const struct side_view views[WP_SIDES] = {[WP_SIDE_ASKER] = side_view(status, WP_SIDE_ASKER),
        [WP_SIDE_ANSWERER] = side_view(status, WP_SIDE_ANSWERER)};
    const char *breach = work_check(status, views);
    for (uint32_t i = 0; !breach && i < status->text_count; i++) {
        breach = text_check(home, &status->texts[i], views);
    }
    if (!breach) {
        breach = heading_check(status);
    }
    if (!breach) {
        breach = time_check(home);
    }
    if (!breach) {
        breach = codec_check(status);
    }
    return breach;
}

/* Whether every part that was open still is. With `is_exact`, no state has changed at all. */
static bool parts_are_kept(
    const struct wp_page_status *before, const struct wp_page_status *after, bool is_exact)
{
    for (uint32_t i = 0; i < before->part_count; i++) {
        const struct wp_page_part *was = &before->parts[i], *is = &after->parts[i];
        bool has_joined = was->forwarder && was->passing == WP_PASS_ADD && is->state == WP_PART_TAKEN;
        if ((wp_part_is_open(was) && !wp_part_is_open(is)) ||
            (is_exact && !has_joined && (was->state != is->state || was->side != is->side))) {
            return false;
        }
    }
    return true;
}

static const char *quiet_check(const struct wp_page_status *before, const struct wp_page_status *after)
{
    if (!parts_are_kept(before, after, true)) {
        return "a quiet text changes a part";
    }
    for (size_t i = 0; i < PEOPLE; i++) {
        if (wp_text_rings(after, people[i])) {
            return "a quiet text rings";
        }
    }
    return NULL;
}

/* A forward may end parts only if its target already has the page or is being given it back. */
static const char *forward_check(
    const struct wp_page_status *before, const struct wp_page_act *act, const struct wp_page_status *after)
{
    const struct wp_page_part *was = wp_part_find(before, act->target),
                              *is = wp_part_find(after, act->target);
    if (!wp_part_is_open(is)) {
        return "a forward's reader has no part";
    }
    if (was && wp_part_is_open(was)) {
        return NULL;
    }
    if (!parts_are_kept(before, after, false)) {
        return "somebody is relieved before the new person has the page";
    }
    if (!wp_text_rings(after, act->target)) {
        return "a forward does not ring its reader";
    }
    return NULL;
}

/* Whether the person has taken nothing on, and a colleague who is present has the page. */
static bool is_dispensable(const struct wp_page_status *status, const struct wp_page_part *part)
{
    bool has_colleague = false;
    for (const struct wp_page_part *other = status->parts; other < status->parts + status->part_count;
        other++) {
        if (other->side == part->side && wp_part_is_open(other) && !wp_part_is_pending(other) &&
            !other->has_gone) {
            has_colleague = true;
        }
    }
    return has_colleague && part->state == WP_PART_ASKED && !wp_part_is_pending(part);
}

static const char *ring_check(const struct wp_page_act *act, const struct wp_page_status *after)
{
    for (size_t i = 0; i < PEOPLE; i++) {
        const struct wp_page_part *part = wp_part_of(after, people[i]);
        if (!part || !wp_part_is_open(part)) {
            continue;
        }
        bool is_routine = after->lane == WP__LANE__ROUTINE && act->manner != WP_MANNER_URGENT;
        bool is_left_alone =
            people[i] == act->person || (part->has_gone && (is_routine || is_dispensable(after, part)));
        if (wp_text_rings(after, people[i]) == is_left_alone) {
            return "a text does not ring everybody else with an open part";
        }
    }
    return NULL;
}

static const char *correction_check(const struct wp_page_status *before, const struct wp_page_status *after)
{
    for (uint32_t i = 0; i < before->text_count; i++) {
        const struct wp_page_text *was = &before->texts[i], *is = &after->texts[i];
        if (was->side == WP_SIDE_ASKER && was->manner == WP_MANNER_URGENT && was->awaits_answer &&
            (!is->awaits_answer || is->due_ms != was->due_ms)) {
            return "a correction ends the deadline of a text";
        }
    }
    for (uint32_t i = 0; i < before->part_count; i++) {
        const struct wp_page_part *was = &before->parts[i], *is = &after->parts[i];
        if (was->state == WP_PART_TAKEN && is->state != WP_PART_TAKEN) {
            return "a correction takes the page from somebody";
        }
        if (was->side == WP_SIDE_ANSWERER && was->state == WP_PART_TAKEN &&
            wp_correction_ring_get(after, was->name) < WP_CORRECTION_URGENT) {
            return "a correction does not ring a taker";
        }
    }
    if (wp_page_summary_get(after, after->sender).is_settled || after->due_ms != before->due_ms) {
        return "a corrected page counts as answered, or has another deadline";
    }
    return NULL;
}

/* The Take or Can't of a STAT arrives once more. */
static const char *repeat_check(const struct wp_page_act *act, const struct page_home *home)
{
    static struct page_home again;
    const struct wp_page_part *part = wp_part_find(&home->buffer.status, act->person);
    bool has_counted = part->has_taken;
    if (act->kind == WP_ACT_DECLINE) {
        has_counted = part->state == WP_PART_DECLINED;
    }
    page_home_copy(&again, home);
    const struct wp_page_act repeat = {act->kind, .person = act->person};
    if (has_counted && page_home_act(&again, repeat, 0) != WP_ACT_APPLIES) {
        return "a repeated answer is overtaken";
    }
    if (!parts_are_kept(&home->buffer.status, &again.buffer.status, true)) {
        return "a repeated answer changes a part";
    }
    return NULL;
}

const char *oracle_act_check(
    const struct page_home *before_home, const struct wp_page_act *act, const struct page_home *after_home)
{
    const struct wp_page_status *before = &before_home->buffer.status, *after = &after_home->buffer.status;
    for (uint32_t i = 0; i < before->text_count; i++) {
        const struct wp_page_text *was = &before->texts[i], *is = &after->texts[i];
        bool may_return = wp_page_has_level_7(before) &&
                          (was->manner == WP_MANNER_CORRECTION || was->is_recalled != is->is_recalled);
        if (was->is_seen && !is->is_seen && !may_return) {
            return "a seen text is owed again";
        }
        if (act->kind == WP_ACT_OPEN && was->awaits_answer && !is->awaits_answer) {
            return "a glance answers an Urgent text";
        }
    }
    if (act->manner == WP_MANNER_CORRECTION) {
        return correction_check(before, after);
    }
    if (act->kind == WP_ACT_OPEN && (!before->from_system || before->lane == WP__LANE__STAT) &&
        (!parts_are_kept(before, after, true) || wp_page_status_due_ms(after) < after_home->now_ms)) {
        return "a glance finishes work";
    }
    if (act->kind == WP_ACT_WRITE && act->manner == WP_MANNER_QUIET) {
        return quiet_check(before, after);
    }
    if (act->kind == WP_ACT_FORWARD) {
        return forward_check(before, act, after);
    }
    if (wp_manner_asks(act->manner)) {
        return ring_check(act, after);
    }
    if (before->lane == WP__LANE__STAT && (act->kind == WP_ACT_TAKE || act->kind == WP_ACT_DECLINE)) {
        return repeat_check(act, after_home);
    }
    return NULL;
}
