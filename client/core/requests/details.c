/* The sentences are chosen from the message's JSON (docs/reference/agent-messages.md), so that each fact
 * which a program can see is one row here. */
#include "client/core/requests/details.h"
#include "client/core/history/lists.h"
#include "client/core/requests/named_message.h"
#include "client/core/status/home_status.h"

#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/pages/page_people.h"
#include "client/core/people/names.h"
#include "client/core/status/link_status.h"
#include "client/core/status/proof.h"
#include "client/core/status/role_status.h"
#include "client/core/status/status.h"
#include "proto/page/codec.h"

/* A row applies to the object at `path`, or to each object of a list there, that has `member`; with `value`,
 * only if the member is that text. "%" stands for the object's name. */
static const struct fact {
    const char *path, *member, *value, *text;
} reasons[] =
    {
        {"", "state", "waiting", "It has not been sent yet. Keep Wardpost open. If it is urgent, call."},
        {"", "state", "expired", "It was not collected in time, and will not arrive."},
        {"", "state", "unreadable", "This phone cannot open it. If it does not come again, ask its sender."},
        {"signed_out", "person", NULL, "% has signed out, and can read it only after signing in again."},
        {"", "warning", "locked", "%'s phone is locked."},
        {"", "warning", "unreachable", "%'s phone is offline and cannot be woken."},
        {"people", "warning", "locked", "%'s phone is locked."},
        {"people", "warning", "unreachable", "%'s phone is offline and cannot be woken."},
        {"people", "state", "expired", "% did not collect it in time."},
        {"", "delayed", NULL, "It has not reached anybody's phone in time."},
        {"unopened", "!follow_up", NULL, "% has not opened it in time."},
        {"unopened", "follow_up", NULL, "% has not opened or answered your Urgent text in time."},
        {"returned", "time", NULL, "% has not taken over in time, but still can."},
        {"", "overdue", NULL, "Nobody has taken it."},
        {"overdue", "restored", NULL, "After an outage, it may no longer go on to a cover."},
        {"told", "chat", NULL, "The cover % was told."},
        {"rings", "call", "ring-started", "Calling the telephone of %."},
        {"rings", "call", "ring-confirmed", "Somebody took the call to %, but has not heard your text."},
        {"rings", "call", "ring-unconfirmed", "% was not reached by telephone."},
        {"rings", "call", "ring-unanswered", "% was not reached by telephone."},
        {"rings", "call", "ring-busy", "% was not reached by telephone."},
        {"rings", "call", "ring-failed", "% was not reached by telephone."},
        {"rings", "call", "ring-unavailable", "% could not be called."},
        {"rings", "call", "ring-lost", "% could not be called."},
        {"rings", "text", "text-accepted", "A pager or SMS notice was sent to %, without your text."},
        {"rings", "text", "text-failed", "A pager or SMS notice could not be sent to %."},
        {"rings", "text", "text-unavailable", "A pager or SMS notice could not be sent to %."},
        {"acknowledged", "notice_only", NULL,
            "% saw only a notice, not the text. The STAT goes on to the next cover."},
        {"acknowledged", "by", "delivery",
            "It reached a system or an old app, where nobody can take a page."},
        {"acknowledged", "unsent", "queued",
            "Your Take has not been sent yet, so the STAT still goes to covers."},
        {"acknowledged", "unsent", "refused", "Its sender has not heard that you took it. Reply or call."},
        {"declined_here", "unsent", NULL,
            "Its sender has not heard that you can't take it. If that lasts, call."},
        {"closing", "unsent", NULL,
            "It is not closed yet, and still goes to covers. If that lasts, call the help desk."},
        {"recalled", "outcome", "cancelled", "It was never sent."},
        {"recalled.people", "outcome", "read", "% had already read it. If it matters, call."},
        {"recalled.people", "outcome", "unconfirmed",
            "The recall is not confirmed for %, who may still read it."},
        {"recalled.people", "outcome", "removed", "It was removed before % read it."},
        {"recalled.people", "outcome", "undelivered", "It was never delivered to %."},
        {"recalled", "partial", NULL, "For anybody else, the recall is not confirmed."},
        {"recalled", "copies", NULL, "Somebody has forwarded or quoted it, so others may still read it."},
        {"withdrawn", "reason", "replaced",
            "Its sender has corrected it. If you do not have the correction, call."},
        {"contradicted_by", "person", NULL,
            "% passed on a different text for it. Call before you act on it."},
        {"", "announced", NULL, "Its sender did send a page, but this text has come through a colleague."},
        {"", "replaced", NULL, "It replaces a forged message. Tell your administrator."},
        {"", "damaged", NULL, "It is damaged on this phone. Tell the help desk."},
        {"", "missing", NULL, "An earlier message from this sender is missing."},
        {"", "notice", "lost", "Its text went to a phone that you no longer have."},
        {"", "notice", "link", "Its text is not on this phone yet. It may still come."},
        {"link", "state", "queued", "The others on this page do not have it yet. Keep Wardpost open."},
        {"link", "state", "full",
            "This page has too many messages, so its other people may not get this one. Call, or send a new "
            "page."},
        {"link", "state", "refused", "The others on this page will not get it. If it matters, call."},
        {"link.read_by", "person", NULL, "% has this page, and has read it."},
        {"cover.sender", "chat", NULL, "This is only a notice. Call % for the text."},
        {"service.sender", "chat", NULL, "This is only a notice. Call % for the text."},
        {"", "late", NULL, "It arrived late. Check that it still applies."},
        {"", "claimed", NULL, "It may have been written a while ago. Check that it still applies."},
        {"", "recovered", NULL, "It first went to your old phone. A later correction may be missing."},
        {"", "overtaken", NULL, "A newer message arrived before it."},
        {"", "changed", NULL, "Its sender may have a new phone: their safety number has changed."},
        {"", "unreached", NULL, "It reached nobody, so it was passed on to you."},
        {"addressed", "chat", NULL, "It was written to %."},
        {"as_role", "chat", NULL, "It answers for %."},
        {"passed_by", "person", NULL, "% passed it on to you."},
        {"passed_to", "person", NULL, "% got it from your phone."},
        {"to", "person", NULL, "It was written to %."},
        {"people", "outsider", NULL, "% is not in the team, and gets it too."},
        {"", "non_member", NULL, "Its sender is not a member."},
        {"", "direct", NULL, "It went directly from phone to phone."},
},
  milestones[] = {
      {"declined", "verified", NULL, "% can't take it"},
      {"declined", "!verified", NULL, "% can't take it (not confirmed by their phone)"},
      {"declined_here", "time", NULL, "You can't take it"},
      {"takers", "verified", NULL, "% took it"},
      {"takers", "!verified", NULL, "% took it (not confirmed by their phone)"},
      {"withdrawn", "reason", "cancelled", "Its sender cancelled it"},
      {"withdrawn", "reason", "replaced", "Its sender corrected it"},
      {"recalled", "time", NULL, "It was recalled"},
};

static const json_t *json_at(const json_t *value, const char *path)
{
    while (path[0]) {
        size_t size = strcspn(path, ".");
        value = json_object_getn(value, path, size);
        path += size + (path[size] == '.');
    }
    return value;
}

static const char *text_at(const json_t *value, const char *path)
{
    const char *text = json_string_value(json_at(value, path));
    return text ? text : "";
}

/* Takes the sentence. */
static void history_add(json_t *history, json_t *sentence, uint64_t time_ms)
{
    size_t at = json_array_size(history);
    while (
        at > 0 && (uint64_t)json_integer_value(json_at(json_array_get(history, at - 1), "time")) > time_ms) {
        at--;
    }
    json_array_insert_new(
        history, at, json_pack("{s:o, s:I}", "text", sentence, "time", (json_int_t)time_ms));
}

/* The cluster says "locked" also of somebody whose shift on a shared phone has ended. */
static bool has_signed_out(struct wp_core *core, const char *person)
{
    Wp__HomeContact *contact;
    const struct wp_arena outer = wp_scope_begin(core);
    bool has_none = core->policy.shift_hours > 0 && wp_contact_load(core, person, &contact) == WP_OK;
    for (size_t i = 0; has_none && i < contact->n_devices; i++) {
        has_none = contact->devices[i]->gone || contact->devices[i]->until_ms != 0;
    }
    wp_scope_end(core, outer);
    return has_none;
}

/* NULL if the row does not apply to the object. A member that begins with "!" must be absent. */
static json_t *sentence_of(struct wp_core *core, const struct fact *fact, const json_t *object)
{
    bool is_negated = fact->member[0] == '!';
    if (!object || (json_at(object, fact->member + is_negated) != NULL) == is_negated ||
        (fact->value && strcmp(text_at(object, fact->member), fact->value) != 0)) {
        return NULL;
    }
    if (json_at(object, "signed_out") && fact->value && strcmp(fact->value, "locked") == 0) {
        return NULL; /* The released warning also stands for that. */
    }
    const char *gap = strchr(fact->text, '%'), *address = text_at(object, "person");
    if (!gap) {
        return json_string(fact->text);
    }
    if (!address[0]) {
        address = wp_address_of_chat(text_at(object, "chat"));
    }
    if (fact->value && strcmp(fact->value, "locked") == 0 && has_signed_out(core, address)) {
        return json_sprintf("%s has signed out.", wp_display_name(core, address));
    }
    return json_sprintf(
        "%.*s%s%s", (int)(gap - fact->text), fact->text, wp_display_name(core, address), gap + 1);
}

static void fact_add(
    struct wp_core *core, const struct fact *fact, const json_t *shown, bool is_dated, json_t *out)
{
    const json_t *found = json_at(shown, fact->path);
    size_t count = json_is_array(found) ? json_array_size(found) : 1;
    for (size_t i = 0; i < count; i++) {
        const json_t *object = json_is_array(found) ? json_array_get(found, i) : found;
        json_t *sentence = sentence_of(core, fact, object);
        if (sentence && is_dated) {
            history_add(out, sentence, (uint64_t)json_integer_value(json_at(object, "time")));
        } else if (sentence) {
            json_array_append_new(out, sentence);
        }
    }
}

static const char *refusal_text(int error, const char *otherwise)
{
    switch (error) {
    case WP_E_UNKNOWN_RECIPIENT:
        return "this recipient does not exist or has left";
    case WP_E_NO_DEVICE:
        return "this person has no phone with Wardpost";
    case WP_E_VACANT:
        return "nobody holds this role, and nobody could take it instead";
    case WP_E_PLAIN:
        return "this recipient cannot read encrypted messages. If it is a person, tell your administrator";
    default:
        return otherwise[0] ? otherwise : wp_error_text(error);
    }
}

static void refusals_add(
    struct wp_core *core, const Wp__HomeMessage *message, const json_t *shown, json_t *out)
{
    if (wp_reply_is_to_system(message)) {
        json_array_append_new(out, json_sprintf("%s is automated, and cannot read encrypted replies.",
                                       wp_display_name(core, message->thread->page->sender)));
    } else if (message->error) { /* For a group, one error has several causes, and the stored reason says
                                    which. */
        const char *reason = text_at(shown, "reason");
        json_array_append_new(
            out, json_sprintf("It was refused: %s.",
                     json_at(shown, "group") ? reason : refusal_text(message->error, reason)));
    }
    for (size_t i = 0; i < message->n_people && json_array_size(out) < WP_PEOPLE_SHOWN; i++) {
        const Wp__HomePerson *person = message->people[i];
        if (person->error) {
            json_array_append_new(
                out, json_sprintf("It did not reach %s: %s.", wp_display_name(core, person->person),
                         refusal_text(person->error, "")));
        }
    }
}

/* The one person for whose phone this user's message waits, or NULL. With several, `people` says it of each.
 */
static const char *awaited_phone(const json_t *shown)
{
    const json_t *people = json_at(shown, "people"), *entry = shown;
    const char *person = wp_address_of_chat(text_at(shown, "chat"));
    if (people) {
        entry = json_array_get(people, 0);
        person = text_at(entry, "person");
    }
    if (json_array_size(people) > 1 || strcmp(text_at(entry, "state"), "sent") != 0 ||
        json_at(entry, "warning") || json_at(shown, "direct") || !wp_address_valid(person)) {
        return NULL;
    }
    return person;
}

/* What becomes of this user's page if nobody takes it. NULL if there is nothing to say. */
static json_t *outlook_sentence(struct wp_core *core, const Wp__HomeMessage *page, const json_t *shown)
{
    if (!page->mine || !json_at(shown, "work.open") || !json_at(shown, "work.untaken") ||
        json_at(shown, "work.answered") || json_at(shown, "overdue.restored") || page->error) {
        return NULL;
    }
    const Wp__HomeStat *stat = wp_stat_of(page);
    json_t *names = NULL;
    for (size_t i = 0; i < page->n_next_covers; i++) {
        const char *cover = page->next_covers[i];
        if (wp_page_lists(page, cover) || wp_names_have(stat->covers, stat->n_covers, cover)) {
            continue;
        }
        json_t *longer = json_sprintf("%s%s%s", names ? json_string_value(names) : "", names ? ", then " : "",
            wp_display_name(core, cover));
        json_decref(names);
        names = longer;
    }
    bool escalates =
        page->lane == WP__LANE__STAT || (page->lane == WP__LANE__URGENT && core->policy.urgent_climbs);
    json_t *sentence = NULL;
    if (names) {
        sentence = json_sprintf("If nobody answers, it goes to %s.", json_string_value(names));
    } else if (!escalates && strcmp(text_at(shown, "status.code"), "waiting") == 0) {
        sentence =
            json_string("If nobody answers, it goes to nobody else. If it cannot wait, send it as a STAT.");
    }
    json_decref(names);
    return sentence;
}

static json_t *reasons_json(struct wp_core *core, const Wp__HomeMessage *message, const json_t *shown)
{
    bool is_unproven = wp_copy_is_unproven(message);
    bool is_automated = !message->mine && message->sealing == WP__SEALING__GATEWAY && !message->unverified;
    const struct {
        bool applies;
        const char *text;
    } rows[] = {
        {message->is_ambiguous,
            "The sender's older app chose the page for this reply. It may be about another patient."},
        {wp_reply_is_orphan(message, shown), "It is about a page that is not on this phone."},
        {message->mine && json_at(shown, "caution"),
            "Their phone has not confirmed that they took it. If it matters, call."},
        {wp_message_is_covered_here(message), "Nobody had taken it, and you are the cover."},
        {message->stat && message->stat->had_earlier, "You got it because you have an earlier report."},
        {message->report && message->report->has_later, "Its sender has issued a later report."},
        {message->was_escalating, "Nobody had taken it when it was forwarded, so it may also go to covers."},
        {message->has_moved_on,
            "You had not opened it when your role ended, so it goes to the next holder, if there is one."},
        {wp_message_claims_person(core, message),
            "Nothing proves that the named sender wrote it. Call before you act on it."},
        {is_automated && !is_unproven, "It is an automated message."},
        {is_unproven, "You have only the word of the person who passed it on."},
        {wp_copy_is_withdrawn_by_carrier(message), "Its sender has not confirmed that it is withdrawn."},
    };
    json_t *out = json_array();
    refusals_add(core, message, shown, out);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].applies) {
            json_array_append_new(out, json_string(rows[i].text));
        }
    }
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        bool is_said =
            json_at(shown, "signed_out") && reasons[i].value && strcmp(reasons[i].value, "locked") == 0;
        if (!is_said && (!message->recall || strncmp(reasons[i].path, "recalled", strlen("recalled")) == 0)) {
            fact_add(core, &reasons[i], shown, false, out);
        }
    }
    if (!message->recall && awaited_phone(shown)) {
        json_array_append_new(
            out, json_sprintf("Not on %s's phone yet.", wp_display_name(core, awaited_phone(shown))));
    }
    json_array_append_new(out, outlook_sentence(core, message, shown));
    return out;
}

/* Names those on a page's list who still have to see it, or the others. */
static void list_describe(struct wp_core *core, const json_t *list, bool is_awaited, json_t *out)
{
    const json_t *people = json_at(list, "people");
    json_t *sentence = NULL;
    for (size_t i = 0; i < json_array_size(people); i++) {
        const json_t *person = json_array_get(people, i);
        if (json_is_true(json_at(person, "awaited")) != is_awaited) {
            continue;
        }
        const char *name = json_at(person, "mine") ? "you" : wp_display_name(core, text_at(person, "person"));
        const char *lead = is_awaited ? "Still to open or take this page:" : "Who has this page:";
        json_t *longer = sentence ? json_sprintf("%s, %s", json_string_value(sentence), name)
                                  : json_sprintf("%s %s", lead, name);
        json_decref(sentence);
        sentence = longer;
    }
    if (sentence) {
        json_array_append_new(out, json_sprintf("%s.", json_string_value(sentence)));
        json_decref(sentence);
    }
}

/* A STAT's notices have named its takers and decliners already. */
static void parts_describe(struct wp_core *core, const Wp__HomeMessage *page, json_t *out)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        const char *deed = NULL;
        if (part->state == WP_PART_DONE && part->has_taken && part->ended_at == 0) {
            deed = "finished";
        } else if (part->state == WP_PART_TAKEN && part->has_taken &&
                   !wp_stat_has_taker(page->stat, part->name)) {
            deed = "took it";
        }
        if (deed && part->side == WP_SIDE_ANSWERER) {
            history_add(out, json_sprintf("%s %s", wp_display_name(core, part->name), deed), part->time_ms);
        }
    }
}

static void reply_describe(struct wp_core *core, const Wp__HomeMessage *reply, json_t *out)
{
    const char *deed = NULL, *reader = "";
    if (!reply->thread || reply->recall || reply->sealing != WP__SEALING__DEVICE) {
        return;
    }
    if (reply->thread->n_newcomers > 0 && !wp_forward_is_void(reply, NULL)) {
        deed = "forwarded it to ";
        reader = wp_display_name(core, reply->thread->newcomers[0]);
    } else if (reply->thread->effect == WP__THREAD__EFFECT__DECLINES) {
        deed = "can't take it";
    } else if (wp_message_is_follow_up(reply)) {
        deed = "followed up";
    }
    if (deed) {
        history_add(out, json_sprintf("%s %s%s", wp_display_name(core, reply->from), deed, reader),
            wp_message_written_ms(reply));
    }
}

static json_t *history_json(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *message, const json_t *shown)
{
    json_t *out = json_array();
    history_add(out, json_string("Written"), (uint64_t)json_integer_value(json_at(shown, "written")));
    if (json_at(shown, "received")) {
        history_add(out, json_string("Reached this phone"), message->received_ms);
    }
    for (size_t i = 0; i < sizeof milestones / sizeof milestones[0]; i++) {
        fact_add(core, &milestones[i], shown, true, out);
    }
    if (message->stat && message->stat->closed && !message->stat->withdrawn) {
        const Wp__HomeNotice *closed = message->stat->closed;
        history_add(out, json_sprintf("%s closed it", closed->by_sender ? "Its sender" : "An administrator"),
            closed->time_ms);
    }
    struct wp_scan scan = wp_list_scan(-key);
    scan.down = false;
    for (int64_t next; wp_message_is_page(message) && (next = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, next, &row, &reply) == WP_OK) {
            reply_describe(core, reply, out);
        }
        wp_scope_end(core, outer);
    }
    parts_describe(core, message, out);
    return out;
}

int wp_details_request(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    WP_TRY(wp_named_message_get(core, request, NULL, &row, &message));
    json_t *shown = wp_message_json(core, &row, message);
    json_t *sentences = reasons_json(core, message, shown);
    json_t *page_list = wp_page_people_json(core, row.key, message);
    list_describe(core, page_list, false, sentences);
    list_describe(core, page_list, true, sentences);
    json_object_set_new(request->out, "list", page_list);
    json_object_set_new(request->out, "reasons", sentences);
    json_object_set_new(request->out, "history", history_json(core, row.key, message, shown));
    Wp__HomePerson only = WP__HOME_PERSON__INIT, *list = &only;
    Wp__HomeMessage listed = *message;
    if (message->mine && wp_message_address(message).kind == WP_ADDRESS_USER) {
        only.person = wp_lend_text(wp_message_address(message).name);
        only.state = (Wp__HomeState)row.state;
        only.locked = message->locked;
        only.unreachable = message->unreachable;
        listed.people = &list;
        listed.n_people = 1;
    }
    if (message->recall) { /* The reasons say what became of it for each person. */
        listed.n_people = 0;
    }
    json_t *people = wp_people_json(core, &listed, false);
    for (size_t i = 0; i < listed.n_people; i++) {
        json_object_set_new(
            json_array_get(people, i), "status", wp_recipient_status_json(core, listed.people[i]));
    }
    json_object_set_new(shown, "people", people);
    return json_object_set_new(request->out, "message", shown) ? WP_E_NOMEM : WP_OK;
}
