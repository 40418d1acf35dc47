/* Programs know only the released codes, so a new headline takes the nearest code and has its own text. */
#include "client/core/status/home_caption.h"

#include <string.h>

#include "client/core/people/names.h"
#include "client/core/status/home_status.h"
#include "client/core/status/homeless/work.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"
#include "proto/page/query.h"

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

/* The notices of a STAT's escalation say more than its status does. */
static bool shows_escalation(const Wp__HomeMessage *page, const struct wp_work *work)
{
    return work->is_escalating && (page->mine || wp_stat_can_acknowledge(page)) &&
           !(work->home.summary.headline == WP_HEADLINE_WAITING && work->home.summary.keeper);
}

struct wp_caption wp_home_caption(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *page, const struct wp_work *work, enum wp_status_code delivery)
{
    const struct wp_page_summary *summary = &work->home.summary;
    bool is_overdue_stat = page->mine && work->is_escalating && wp_stat_is_overdue(wp_stat_of(page));
    if (shows_escalation(page, work) || is_overdue_stat) {
        struct wp_caption escalation = wp_homeless_caption(core, row, page, work, delivery);
        /* An unseen text keeps the page on the list of somebody who has declined it. */
        if (work->home.part.state == WP_PART_DECLINED && escalation.address &&
            strcmp(escalation.address, core->identity.user) == 0) {
            escalation.address = NULL;
        }
        /* The notice that a role has gone can overtake its STAT, so the status says that it has moved on. */
        if (work->home.part.is_holder && work->home.part.state == WP_PART_RELIEVED &&
            escalation.address == core->identity.user) {
            escalation.address = page->status->address;
        }
        return escalation;
    }
    struct wp_caption caption = {headlines[summary->headline].code, summary->about};
    bool awaits_addressee =
        summary->headline == WP_HEADLINE_WAITING || summary->headline == WP_HEADLINE_OVERDUE;
    if (awaits_addressee && delivery == WP_CODE_UNDELIVERED && !page->status->was_taken &&
        !page->status->has_answer && (!summary->about || wp_message_had(page, summary->about))) {
        return (struct wp_caption){WP_CODE_UNDELIVERED, NULL};
    }
    if (summary->headline == WP_HEADLINE_WAITING && !caption.address) {
        caption.address = page->status->address;
    }
    if (summary->headline == WP_HEADLINE_DECLINED && work->home.part.side != WP_SIDE_ASKER) {
        return (struct wp_caption){WP_CODE_WAITING, NULL};
    }
    return caption;
}

static const char *name_of(struct wp_core *core, const char *address)
{
    if (strcmp(address, core->identity.user) == 0) {
        return "you";
    }
    if (wp_group_id_of_chat(address)) {
        return "the group";
    }
    return wp_display_name(core, address);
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

json_t *wp_void_act_note(struct wp_core *core, const Wp__HomeMessage *page, struct wp_caption caption)
{
    const Wp__Act *act = page->overtaken_act;
    if (act->kind == WP__ACT__KIND__FORWARD && act->side == WP__PAGE_PART__SIDE__ASKER && caption.address &&
        strcmp(caption.address, act->target) == 0) {
        return json_sprintf("not forwarded: %s has to answer it", name_of(core, act->target));
    }
    return json_string(overtaken_of(page).note);
}

static json_t *note_json(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, struct wp_caption caption)
{
    const struct wp_page_summary *summary = &work->home.summary;
    if (work->warning.kind == WP_WARNING_FOLLOW_UP || (work->home.part.alerts & WP_PAGE_ALERT_UNSEEN)) {
        if (!summary->unseen_by) {
            return json_string("Not seen: call");
        }
        return json_sprintf("Not seen by %s: call", name_of(core, summary->unseen_by));
    }
    if (page->overtaken_act && !work->is_finished) {
        return wp_void_act_note(core, page, caption);
    }
    if (caption.code == WP_CODE_UNANSWERED && summary->headline == WP_HEADLINE_OVERDUE && summary->about) {
        return json_sprintf("waiting for %s", name_of(core, summary->about));
    }
    if (summary->headline == WP_HEADLINE_NOT_TAKEN_OVER && work->home.needs_call) {
        return json_string("call");
    }
    if (summary->keeper && strcmp(summary->keeper, core->identity.user) == 0) {
        return json_string("still yours");
    }
    if (summary->keeper) {
        return json_sprintf("still with %s", name_of(core, summary->keeper));
    }
    if (work->home.unseen.writer && work->is_open) {
        return json_string("Not seen yet");
    }
    return NULL;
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
        const char *name = name_of(core, summary->about);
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

static void flag_add(json_t *out, const char *name, bool is_set)
{
    if (is_set) {
        json_object_set_new(out, name, json_true());
    }
}

static bool is_take_optional(const Wp__HomeMessage *page)
{
    struct wp_page_status status = {.lane = page->lane, .address = wp_address_of_chat(page->chat)};
    if (page->status) {
        status.address = page->status->address; /* A forwarded page is in its sender's chat. */
    }
    return wp_page_has_home(page) && wp_take_is_optional(&status);
}

void wp_home_work_json_add(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, json_t *out)
{
    bool is_asker = wp_page_side(core, page) == WP_SIDE_ASKER;
    json_object_set_new(out, "side", json_string(is_asker ? "asker" : "answerer"));
    flag_add(out, "starts_urgent", wp_work_manner(core, page, work) == WP_MANNER_URGENT);
    flag_add(
        out, "take_optional", work->can_take && is_take_optional(page) && !work->home.summary.is_pressed);
    if (page->overtaken_act) {
        json_object_set_new(out, "too_late", json_string(overtaken_of(page).request));
    }
    if (!work->home.is_set) {
        return;
    }
    const struct wp_page_summary *summary = &work->home.summary;
    flag_add(out, "answered", summary->headline == WP_HEADLINE_ANSWERED);
    flag_add(out, "settled", summary->is_settled && work->is_open && !summary->owes_reply);
    flag_add(out, "pressed", summary->is_pressed && page->lane == WP__LANE__ROUTINE);
    flag_add(out, "can_thank", summary->can_thank);
    flag_add(out, "handed_over", wp_part_is_pending(&work->home.part) && work->home.part.is_hand_over);
    if (work->home.part.alerts != 0 && headlines[summary->headline].returned) {
        json_object_set_new(out, "came_back", json_string(headlines[summary->headline].returned));
    }
    if (work->home.unseen.writer) {
        json_object_set_new(out, "not_seen", not_seen_json(core, work));
    }
}
