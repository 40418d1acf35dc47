/* A headline has few words, so it must never sound safer than the truth. The worst case is tested first. */
#include "proto/page/summary.h"

#include <string.h>

#include "proto/page/correction.h"

static bool is_forwarding(const struct wp_page_status *status, const char *person)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (wp_part_is_pending(part) && part->passing == WP_PASS_OWN_PART && !part->is_late &&
            strcmp(part->forwarder, person) == 0) {
            return true;
        }
    }
    return false;
}

/* Of the answerers in this state: the viewer, or else whoever came to it last. Somebody whose part another
 * person ended must not be named as having finished. */
static const struct wp_page_part *answerer_find(
    const struct wp_page_status *status, enum wp_part_state state, const struct wp_page_part *viewer)
{
    const struct wp_page_part *found = NULL;
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side != WP_SIDE_ANSWERER || part->state != state || part->ended_at != 0) {
            continue;
        }
        if (part == viewer) {
            return part;
        }
        if (!found || part->time_ms >= found->time_ms) {
            found = part;
        }
    }
    return found;
}

/* The newest forward that the viewer is waiting for: any to an answerer, or one of the viewer's own part. */
static const struct wp_page_part *pending_find(
    const struct wp_page_status *status, const struct wp_page_part *viewer)
{
    const struct wp_page_part *found = NULL;
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (!wp_part_is_pending(part) || part->side != WP_SIDE_ANSWERER ||
            (part->is_late && part != viewer)) {
            continue;
        }
        if (!found || part->turn > found->turn) {
            found = part;
        }
    }
    return found;
}

static void headline_set(
    struct wp_page_summary *summary, enum wp_headline headline, const struct wp_page_part *about)
{
    summary->headline = headline;
    if (about) {
        summary->about = about->name;
        summary->has_gone = headline == WP_HEADLINE_WAITING && about->has_gone;
    }
}

static const char *last_answerer(const struct wp_page_status *status)
{
    for (uint32_t i = status->text_count; status->has_answer && i-- > 0;) {
        if (wp_text_answers(&status->texts[i])) {
            return status->texts[i].writer;
        }
    }
    return NULL;
}

static uint64_t takers_find(const struct wp_page_status *status)
{
    uint64_t takers = 0;
    for (uint32_t i = 0; i < status->part_count; i++) {
        if (status->parts[i].side == WP_SIDE_ANSWERER && status->parts[i].state == WP_PART_TAKEN) {
            takers |= UINT64_C(1) << i;
        }
    }
    return takers;
}

static bool alert_choose(const struct wp_page_status *status, struct wp_page_summary *summary)
{
    const struct wp_page_part *own = summary->part;
    if (own->alerts & WP_PAGE_ALERT_DECLINED) {
        headline_set(summary, WP_HEADLINE_DECLINED, answerer_find(status, WP_PART_DECLINED, NULL));
    } else if (own->alerts & WP_PAGE_ALERT_OVERDUE) {
        headline_set(summary, WP_HEADLINE_OVERDUE, answerer_find(status, WP_PART_ASKED, NULL));
        summary->answerer = last_answerer(status);
    } else if (own->alerts & WP_PAGE_ALERT_NOT_TAKEN_OVER) {
        headline_set(summary, WP_HEADLINE_NOT_TAKEN_OVER, wp_forward_late_for(status, own));
    } else if (own->alerts & WP_PAGE_ALERT_GONE) {
        headline_set(summary, WP_HEADLINE_GONE, wp_side_left_by(status, wp_side_other(own->side)));
    } else {
        return false;
    }
    return true;
}

static void forward_describe(
    const struct wp_page_status *status, const struct wp_page_part *reader, struct wp_page_summary *summary)
{
    const struct wp_page_part *taker = answerer_find(status, WP_PART_TAKEN, summary->part);
    headline_set(summary, WP_HEADLINE_WAITING, reader);
    if (reader->passing == WP_PASS_OWN_PART) {
        summary->keeper = reader->forwarder;
    } else if (taker) {
        summary->keeper = taker->name;
    }
}

/* The answerer who was still asked when the page ended, 12 hours or more after an asker's last word; or NULL.
 * That word may be a typed "Thanks", but it may also be a question, so the page must not read "Done". */
static const struct wp_page_part *silent_find(const struct wp_page_status *status)
{
    const struct wp_page_text *last = wp_text_last(status);
    if (!status->is_ended || !last || last->side != WP_SIDE_ASKER) {
        return NULL;
    }
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side == WP_SIDE_ANSWERER && part->state == WP_PART_DONE && !part->has_taken &&
            part->ended_at == status->finished_at && part->time_ms >= last->time_ms + WP_PAGE_SETTLE_MS) {
            return part;
        }
    }
    return NULL;
}

static void headline_choose(const struct wp_page_status *status, struct wp_page_summary *summary)
{
    const struct wp_page_part *pending = pending_find(status, summary->part);
    const struct wp_page_part *taker = answerer_find(status, WP_PART_TAKEN, summary->part);
    const struct wp_page_part *asked = answerer_find(status, WP_PART_ASKED, summary->part);
    const struct wp_page_part *silent = silent_find(status);
    const struct wp_page_text *last = wp_text_last(status);
    if (alert_choose(status, summary)) {
        return;
    }
    if (summary->part->side == WP_SIDE_ASKER && wp_correction_awaited(status)) {
        headline_set(summary, WP_HEADLINE_CORRECTION, wp_correction_awaited(status));
        return;
    }
    if (asked && wp_opening_finishes(status, asked) && summary->part->state == WP_PART_DONE &&
        wp_opening_finishes(status, summary->part)) {
        asked = NULL; /* Whoever has opened a system's page waits for no other reader. */
    }
    if (asked && last && last->is_answer && !wp_side_owes(status, WP_SIDE_ANSWERER)) {
        summary->headline = WP_HEADLINE_ANSWERED;
        summary->about = last->writer;
    } else if (pending) {
        forward_describe(status, pending, summary);
    } else if (taker) {
        headline_set(summary, WP_HEADLINE_TAKEN, taker);
        summary->takers = takers_find(status);
    } else if (asked) {
        const struct wp_page_part *team = wp_part_of_team(status);
        if (team && team->state == WP_PART_ASKED) {
            asked = team;
        }
        headline_set(summary, WP_HEADLINE_WAITING, asked);
    } else if (silent) {
        headline_set(summary, WP_HEADLINE_CLOSED, silent);
    } else if (status->has_answer || (status->is_ended && status->was_taken)) {
        headline_set(summary, WP_HEADLINE_DONE, answerer_find(status, WP_PART_DONE, summary->part));
    } else if (status->is_ended) {
        headline_set(summary, WP_HEADLINE_CLOSED, NULL);
    } else if (wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_DECLINED)) {
        headline_set(summary, WP_HEADLINE_DECLINED, answerer_find(status, WP_PART_DECLINED, summary->part));
    }
}

static void unseen_choose(const struct wp_page_status *status, struct wp_page_summary *summary)
{
    summary->unseen = wp_text_unseen_for(status, summary->part);
    if (summary->part->alerts & WP_PAGE_ALERT_UNSEEN) {
        summary->unseen = wp_text_late_for(status, summary->part);
    }
    if (!summary->unseen) {
        return;
    }
    const struct wp_page_part *reader = wp_text_awaited(status, (uint32_t)(summary->unseen - status->texts));
    if (reader) {
        summary->unseen_by = reader->name;
    }
}

static void answerer_actions(const struct wp_page_status *status, struct wp_page_summary *summary)
{
    const struct wp_page_part *own = summary->part;
    bool is_over = summary->headline == WP_HEADLINE_DONE || summary->headline == WP_HEADLINE_CLOSED;
    summary->can_take = !own->has_taken && (!is_over || wp_opening_finishes(status, own));
    summary->can_decline =
        own->state == WP_PART_ASKED && summary->is_open && !wp_opening_finishes(status, own);
    summary->can_finish = wp_part_is_open(own) && summary->is_open;
    summary->can_hide = summary->is_open &&
                        (!wp_part_is_open(own) || (summary->can_decline && wp_part_is_shared(status, own)));
    summary->needs_person = summary->can_finish;
    summary->owes_reply = summary->can_finish && wp_page_status_awaits_reply(status);
    summary->is_pressed = summary->can_finish && wp_page_status_is_pressed(status);
}

static void asker_actions(const struct wp_page_status *status, struct wp_page_summary *summary)
{
    const struct wp_page_part *own = summary->part;
    summary->can_take = summary->can_decline = wp_part_is_pending(own);
    summary->can_finish = wp_part_is_open(own);
    summary->can_thank = wp_part_is_open(own) && (own->owes_thanks || status->was_taken);
    summary->can_hide = summary->is_open && !wp_part_is_open(own);
    summary->needs_person = wp_part_is_pending(own) || (wp_part_is_open(own) && own->owes_thanks);
    if (status->lane == WP__LANE__ROUTINE) {
        return;
    }
    /* Once somebody has responded, the next text may be "Thanks" or "BP now 70". Only its writer knows. */
    summary->chooses_manner = status->was_taken || status->has_answer || status->is_ended;
    if (!summary->chooses_manner) {
        summary->manner = WP_MANNER_URGENT;
    }
}

struct wp_page_summary wp_page_summary_get(const struct wp_page_status *status, const char *person)
{
    static const struct wp_page_part reader = {.name = "", .side = WP_SIDE_READER};
    struct wp_page_summary summary = {.part = wp_part_of(status, person), .manner = WP_MANNER_NORMAL};
    if (!summary.part) {
        summary.part = &reader;
    }
    const struct wp_page_part *own = summary.part;
    headline_choose(status, &summary);
    unseen_choose(status, &summary);
    summary.is_open = !own->is_hidden && (wp_part_is_open(own) || summary.unseen);
    summary.is_settled = wp_page_status_is_settled(status);
    summary.is_forwarding = is_forwarding(status, person);
    summary.is_finished =
        !summary.is_open && (summary.headline == WP_HEADLINE_DONE || summary.headline == WP_HEADLINE_CLOSED);
    if (own->side == WP_SIDE_ASKER) {
        asker_actions(status, &summary);
    } else {
        answerer_actions(status, &summary);
    }
    if (summary.is_forwarding && own->side == WP_SIDE_ANSWERER) {
        summary.can_take = summary.can_decline = summary.can_finish = summary.can_hide = false;
    }
    summary.needs_person = (summary.needs_person && !summary.is_forwarding) || own->alerts != 0;
    return summary;
}
