/* Programs know only the released codes, so a new headline takes the nearest code and has its own text. */
#include "client/core/status/home_caption.h"

#include <string.h>

#include "client/core/people/names.h"
#include "client/core/status/home_status.h"
#include "client/core/status/page_facts.h"
#include "client/core/status/role_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/page/query.h"

#define COVER_WAIT_MS 120000U /* The default deadline. No notice says that the last cover is silent. */

static const struct {
    enum wp_status_code code;
    const char *before, *after; /* Around the name, if the text differs from the code's. */
    const char *returned;       /* Why the page has come back to this user. */
} headlines[] = {
    [WP_HEADLINE_WAITING] = {WP_CODE_WAITING, NULL, NULL, NULL},
    [WP_HEADLINE_TAKEN] = {WP_CODE_TAKEN, NULL, NULL, NULL},
    [WP_HEADLINE_ANSWERED] = {WP_CODE_WAITING, "Answered by ", "", NULL},
    [WP_HEADLINE_DONE] = {WP_CODE_DONE, NULL, NULL, NULL},
    [WP_HEADLINE_CLOSED] = {WP_CODE_CLOSED, "Closed, no reply from ", "", NULL},
    [WP_HEADLINE_CORRECTION] = {WP_CODE_WAITING, "", " has not seen the correction", NULL},
    [WP_HEADLINE_OVERDUE] = {WP_CODE_UNANSWERED, NULL, NULL, NULL},
    [WP_HEADLINE_DECLINED] = {WP_CODE_UNANSWERED, "", " can't take it: ask somebody else", "declined"},
    [WP_HEADLINE_GONE] = {WP_CODE_UNANSWERED, "", " has gone: choose somebody", "gone"},
    [WP_HEADLINE_NOT_TAKEN_OVER] = {WP_CODE_UNANSWERED, "", " has not taken over", "not_taken_over"},
};

static bool has_declined(const Wp__HomeStat *stat, const char *person)
{
    for (size_t i = 0; i < stat->n_declines; i++) {
        if (strcmp(stat->declines[i]->name, person) == 0) {
            return true;
        }
    }
    return false;
}

/* The cluster calls a STAT overdue at the first Can't, although a cover's time has only just begun. */
static struct wp_caption overdue_caption(const struct wp_core *core, const Wp__HomeMessage *page)
{
    const Wp__HomeStat *stat = page->stat;
    if (stat->n_covers == 0 || stat->n_covers > stat->n_declines || stat->lapsed || stat->answer) {
        return (struct wp_caption){WP_CODE_UNANSWERED, NULL};
    }
    const char *cover = stat->covers[stat->n_covers - 1];
    bool is_silent = page->n_people == 0 && !has_declined(stat, wp_address_of_chat(page->chat));
    for (size_t i = 0; i < page->n_people; i++) {
        const Wp__HomePerson *person = page->people[i];
        is_silent = is_silent ||
                    (person->state < WP__HOME_STATE__HOME_EXPIRED && !has_declined(stat, person->person));
    }
    uint64_t waited_ms = wp_time_distance_ms(core->now_ms, stat->declines[stat->n_declines - 1]->time_ms);
    if (is_silent || has_declined(stat, cover) || waited_ms >= COVER_WAIT_MS) {
        return (struct wp_caption){WP_CODE_UNANSWERED, NULL};
    }
    return (struct wp_caption){WP_CODE_WAITING, cover};
}

/* The notices of a STAT's escalation say more than its status does. WP_CODE_NONE if they do not. */
static struct wp_caption escalation_caption(
    const struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work)
{
    const Wp__HomeStat *stat = wp_stat_of(page);
    bool is_ringing = wp_work_is_ringing(page, work);
    if (stat->answer && stat->answer->notice_only && !is_ringing && (page->mine || !page->status)) {
        return (struct wp_caption){WP_CODE_UNANSWERED, stat->answer->name};
    }
    if (page->mine && wp_stat_is_overdue(stat)) {
        return overdue_caption(core, page);
    }
    if (page->mine && work->home.summary.headline == WP_HEADLINE_DECLINED) {
        return (struct wp_caption){WP_CODE_UNANSWERED, NULL};
    }
    bool has_returned = work->home.summary.headline == WP_HEADLINE_NOT_TAKEN_OVER;
    if (!is_ringing || has_returned || work->home.summary.keeper ||
        wp_message_address(page).kind == WP_ADDRESS_TEAM) {
        return (struct wp_caption){WP_CODE_NONE, NULL};
    }
    if (work->home.part.is_holder && work->home.part.state == WP_PART_RELIEVED) {
        return (struct wp_caption){WP_CODE_WAITING, work->home.address};
    }
    return (struct wp_caption){WP_CODE_WAITING, core->identity.user};
}

struct wp_caption wp_home_caption(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *page, const struct wp_work *work, enum wp_status_code delivery)
{
    const struct wp_page_summary *summary = &work->home.summary;
    if (wp_page_ends_by_delivery(row, page) && !work->was_taken) {
        return (struct wp_caption){WP_CODE_DELIVERED, NULL};
    }
    if (wp_page_has_moved_on(page) && summary->headline == WP_HEADLINE_WAITING) {
        return (struct wp_caption){WP_CODE_WAITING, work->home.address};
    }
    if (work->is_escalating) {
        const struct wp_caption escalation = escalation_caption(core, page, work);
        if (escalation.code != WP_CODE_NONE) {
            return escalation;
        }
    }
    struct wp_caption caption = {headlines[summary->headline].code, summary->about};
    bool awaits_addressee =
        (summary->headline == WP_HEADLINE_WAITING || summary->headline == WP_HEADLINE_OVERDUE) &&
        !work->was_taken && !work->home.has_answer;
    bool is_addressee = !page->status || !summary->about || wp_message_had(page, summary->about);
    bool is_unsent = row->state == WP__HOME_STATE__HOME_WAITING && delivery == WP_CODE_SENDING;
    if (awaits_addressee && is_addressee && (delivery == WP_CODE_UNDELIVERED || is_unsent)) {
        return (struct wp_caption){delivery, NULL};
    }
    if (awaits_addressee && page->is_put_away && !work->is_open) {
        return (struct wp_caption){page->mine ? delivery : WP_CODE_READ, NULL};
    }
    if (summary->headline == WP_HEADLINE_WAITING && !caption.address) {
        caption.address = work->home.address;
    }
    if (summary->headline == WP_HEADLINE_DECLINED && work->home.part.side != WP_SIDE_ASKER) {
        return (struct wp_caption){WP_CODE_WAITING, NULL};
    }
    return caption;
}

struct overtaken {
    const char *request, *note; /* Both are NULL if the user need not know. */
};

static struct overtaken overtaken_of(const Wp__HomeMessage *page)
{
    switch (page->overtaken_act->kind) {
    case WP__ACT__KIND__TAKE:
        return (struct overtaken){"take", "your Take came too late"};
    case WP__ACT__KIND__DONE:
        return (struct overtaken){"finish", "not finished: read what is new"};
    case WP__ACT__KIND__FORWARD:
        return (struct overtaken){"forward", "not forwarded: the page has changed"};
    case WP__ACT__KIND__DECLINE:
        return (struct overtaken){"cant", "your Can't came too late"};
    default:
        return (struct overtaken){NULL, NULL};
    }
}

static json_t *void_act_note(struct wp_core *core, const Wp__HomeMessage *page, struct wp_caption caption)
{
    const Wp__Act *act = page->overtaken_act;
    if (act->kind == WP__ACT__KIND__FORWARD && act->side == WP__PAGE_PART__SIDE__ASKER && caption.address &&
        strcmp(caption.address, act->target) == 0) {
        return json_sprintf("not forwarded: %s has to answer it", wp_name_in_sentence(core, act->target));
    }
    return json_string(overtaken_of(page).note);
}

static json_t *late_note(struct wp_core *core, const struct wp_work *work)
{
    const char *what = "Not seen", *link = "by";
    if (work->home.unseen.is_recalled) {
        what = "Recall not seen";
    } else if (work->home.unseen.is_seen) {
        what = "No answer";
        link = "from";
    }
    if (!work->home.summary.unseen_by) {
        return json_sprintf("%s: call", what);
    }
    return json_sprintf(
        "%s %s %s: call", what, link, wp_name_in_sentence(core, work->home.summary.unseen_by));
}

/* Who stays responsible for a forward, and whether the person who is awaited has gone. */
static json_t *waiting_note(struct wp_core *core, const struct wp_page_summary *summary)
{
    const char *absence = NULL, *keeping = "still with ", *keeper = "";
    bool is_other = summary->about && strcmp(summary->about, core->identity.user) != 0;
    if (is_other && (summary->has_gone || summary->keeper) && wp_name_is_signed_out(core, summary->about)) {
        absence = "has signed out";
    } else if (is_other && summary->has_gone && !summary->keeper) { /* A successor's shift is yet to begin. */
        absence = "has gone";
    }
    if (summary->keeper && strcmp(summary->keeper, core->identity.user) == 0) {
        keeping = "still yours";
    } else if (summary->keeper) {
        keeper = wp_name_in_sentence(core, summary->keeper);
    }
    if (absence && summary->keeper) {
        return json_sprintf(
            "%s %s; %s%s", wp_name_in_sentence(core, summary->about), absence, keeping, keeper);
    }
    if (absence) {
        return json_sprintf("%s %s", wp_name_in_sentence(core, summary->about), absence);
    }
    if (summary->keeper) {
        return json_sprintf("%s%s", keeping, keeper);
    }
    return NULL;
}

static json_t *note_json(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, struct wp_caption caption)
{
    const struct wp_page_summary *summary = &work->home.summary;
    if (wp_page_is_untracked(page)) {
        return json_string(work->home.needs_call ? "No longer tracked: call" : "No longer tracked");
    }
    if (work->home.part.alerts & WP_PAGE_ALERT_UNSEEN) {
        return late_note(core, work);
    }
    if (page->overtaken_act && (!work->is_finished || page->awaits_look)) {
        return void_act_note(core, page, caption);
    }
    if (caption.code == WP_CODE_UNANSWERED && summary->headline == WP_HEADLINE_OVERDUE && summary->about &&
        !summary->answerer) {
        return json_sprintf("waiting for %s", wp_name_in_sentence(core, summary->about));
    }
    if (summary->headline == WP_HEADLINE_NOT_TAKEN_OVER && work->home.needs_call) {
        return json_string("call");
    }
    json_t *note = waiting_note(core, summary);
    if (note || !work->home.unseen.writer || !work->is_open ||
        work->home.summary.headline == WP_HEADLINE_CORRECTION) {
        return note;
    }
    return json_string(work->home.unseen.is_recalled ? "Recall not seen yet" : "Not seen yet");
}

/* Such as "Marta, Ben and you". */
static json_t *takers_json(struct wp_core *core, const Wp__HomeMessage *page, uint64_t takers)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    json_t *names = json_string("");
    for (uint32_t i = 0; names && i < status->part_count; i++) {
        if (!(takers >> i & 1)) {
            continue;
        }
        const char *separator = ", ";
        if (json_string_length(names) == 0) {
            separator = "";
        } else if (takers >> i == 1) {
            separator = " and ";
        }
        json_t *longer = json_sprintf(
            "%s%s%s", json_string_value(names), separator, wp_name_in_sentence(core, status->parts[i].name));
        json_decref(names);
        names = longer;
    }
    return names;
}

void wp_home_status_complete(struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work,
    struct wp_caption caption, json_t *out)
{
    const struct wp_page_summary *summary = &work->home.summary;
    if (caption.code == WP_CODE_SENDING) {
        return;
    }
    bool is_headline = caption.code == headlines[summary->headline].code && caption.address == summary->about;
    if (is_headline && headlines[summary->headline].before && summary->about) {
        const char *name = wp_name_in_sentence(core, summary->about);
        json_object_del(out, "name"); /* It is the end of the text, or absent. */
        if (!headlines[summary->headline].after[0]) {
            json_object_set_new(out, "name", json_string(name));
        }
        const char *after = headlines[summary->headline].after;
        if (summary->headline == WP_HEADLINE_GONE && wp_name_is_signed_out(core, summary->about)) {
            after = " has signed out: choose somebody";
        }
        json_object_set_new(
            out, "text", json_sprintf("%s%s%s", headlines[summary->headline].before, name, after));
        json_object_del(out, "failed");
    }
    if (is_headline && (summary->takers & (summary->takers - 1)) != 0) {
        json_t *names = takers_json(core, page, summary->takers);
        json_object_set_new(out, "text", json_sprintf("Taken by %s", names ? json_string_value(names) : ""));
        json_object_set_new(out, "name", names);
    }
    if (caption.code == WP_CODE_UNANSWERED && summary->answerer) {
        json_object_set_new(out, "text",
            json_sprintf("Answered by %s, not taken: call", wp_name_in_sentence(core, summary->answerer)));
    }
    if (work->home.needs_call) {
        json_object_set_new(out, "failed", json_true());
    }
    json_object_set_new(out, "note", note_json(core, page, work, caption));
}

static json_t *not_seen_json(struct wp_core *core, const struct wp_work *work)
{
    const struct wp_page_text *text = &work->home.unseen;
    json_t *out = json_pack("{s:I, s:b, s:b}", "time", (json_int_t)text->time_ms, "urgent",
        text->manner == WP_MANNER_URGENT, "late", text->is_late);
    if (work->home.summary.unseen_by) {
        json_object_set_new(out, "by", wp_peer_json(core, work->home.summary.unseen_by));
    }
    return out;
}

void wp_home_work_json_add(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, json_t *out)
{
    const struct wp_page_summary *summary = &work->home.summary;
    json_object_set_new(
        out, "side", json_string(work->home.part.side == WP_SIDE_ASKER ? "asker" : "answerer"));
    wp_flag_add(out, "untracked", wp_page_is_untracked(page));
    wp_flag_add(out, "starts_urgent", summary->manner == WP_MANNER_URGENT);
    wp_flag_add(out, "chooses_manner", summary->chooses_manner);
    wp_flag_add(out, "take_optional", work->can_take && work->home.is_take_optional && !summary->is_pressed);
    if (page->overtaken_act) {
        json_object_set_new(out, "too_late", json_string(overtaken_of(page).request));
    }
    wp_flag_add(out, "answered", summary->headline == WP_HEADLINE_ANSWERED);
    wp_flag_add(out, "settled", summary->is_settled && work->is_open && !summary->owes_reply);
    wp_flag_add(out, "pressed", summary->is_pressed && page->lane == WP__LANE__ROUTINE);
    wp_flag_add(out, "can_thank", summary->can_thank);
    wp_flag_add(out, "handed_over", wp_part_is_pending(&work->home.part) && work->home.part.is_hand_over);
    if (work->home.part.alerts != 0 && headlines[summary->headline].returned) {
        json_object_set_new(out, "came_back", json_string(headlines[summary->headline].returned));
    }
    if (work->home.unseen.writer && !work->home.unseen.is_seen) {
        json_object_set_new(out, "not_seen", not_seen_json(core, work));
    }
}

/* It names this user from the moment of their own Done. */
static json_t *done_json(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_page_status *status)
{
    const struct wp_page_summary summary = wp_page_summary_get(status, core->identity.user);
    const struct wp_page_part *finisher = summary.part;
    if (summary.headline == WP_HEADLINE_DONE) {
        finisher = wp_part_find(status, summary.about);
    }
    if (!finisher || finisher->state != WP_PART_DONE || !finisher->has_taken) {
        return NULL;
    }
    json_t *out = wp_person_json(core, finisher->name);
    json_object_set_new(out, "time", json_integer((json_int_t)finisher->time_ms));
    wp_flag_add(out, "verified", !wp_home_claim_is_unproven(core, page, finisher->name));
    return out;
}

/* Whether a forward of this user's stands, and they have not been asked since. */
static bool is_handed_on(const struct wp_page_status *status, const struct wp_page_part *own)
{
    for (const struct wp_page_text *text = status->texts; text < status->texts + status->text_count; text++) {
        if (text->is_recalled || text->number < own->turn || strcmp(text->writer, own->name) != 0) {
            continue;
        }
        for (uint32_t i = 0; i < status->part_count; i++) {
            if (text->reader || (status->parts[i].due_ms != 0 && status->parts[i].turn == text->number)) {
                return true;
            }
        }
    }
    return false;
}

static void forwards_add(struct wp_core *core, const struct wp_page_status *status, json_t *out)
{
    json_t *list = json_array();
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        bool has_lapsed = part->state == WP_PART_RELIEVED && part->opened_ms == 0;
        if (part->due_ms != 0 && !has_lapsed && strcmp(part->name, status->sender) != 0) {
            json_t *reader = wp_person_json(core, part->name);
            json_object_set_new(reader, "read", json_boolean(part->opened_ms != 0));
            json_array_append_new(list, reader);
        }
    }
    if (json_array_size(list) > 0) {
        json_object_set(out, "forwards", list);
    }
    json_decref(list);
}

void wp_page_parts_json_add(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, json_t *out)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    wp_flag_add(out, "taken", work->is_own && !wp_stat_of(page)->cover_sender[0]);
    wp_flag_add(out, "handed_on", is_handed_on(status, &work->home.part));
    json_object_set_new(out, "done", done_json(core, page, status));
    if (page->mine) {
        forwards_add(core, status, out);
    }
    if (work->warning.kind == WP_WARNING_NONE) {
        return;
    }
    json_t *shown = wp_peer_json(core, work->warning.awaited);
    json_object_set_new(shown, "time", json_integer((json_int_t)work->warning.time_ms));
    if (work->warning.kind == WP_WARNING_FOLLOW_UP) {
        json_object_set_new(shown, "follow_up", json_integer(work->home.unseen.tag));
        wp_flag_add(shown, "opened", work->home.unseen.is_seen);
    }
    json_object_set_new(out, work->warning.kind == WP_WARNING_FORWARD ? "returned" : "unopened", shown);
}
