/* Why: a question may be lost with its connection, and its answer too; asking again is always allowed.
 *
 * Invariant: one question for each method and name is open at a time. */
#include "client/core/questions.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "client/core/contacts.h"
#include "client/core/messages.h"
#include "client/core/outbox.h"
#include "client/core/prekeys.h"
#include "client/core/stat.h"

#define AGAIN_MS 5000u

static struct wp_question *question_find(const struct wp_core *core, const char *method, const char *name)
{
    for (unsigned i = 0; i < WP_QUESTIONS_MAX; i++) {
        const struct wp_question *question = &core->questions[i];
        if (question->number && strcmp(question->method, method) == 0 && strcmp(question->name, name) == 0) {
            return (struct wp_question *)(uintptr_t)question;
        }
    }
    return NULL;
}

bool wp_question_open(const struct wp_core *core, const char *method, const char *name)
{
    return question_find(core, method, name) != NULL;
}

unsigned wp_questions_count(const struct wp_core *core)
{
    unsigned open = 0;
    for (unsigned i = 0; i < WP_QUESTIONS_MAX; i++) {
        open += core->questions[i].number != 0;
    }
    return open;
}

int wp_question_ask(struct wp_core *core, const char *method, const char *name, const char *renew,
    const ProtobufCMessage *message)
{
    struct wp_question *free_one = NULL;
    if (question_find(core, method, name)) {
        return WP_OK;
    }
    for (unsigned i = 0; i < WP_QUESTIONS_MAX && !free_one; i++) {
        free_one = core->questions[i].number ? NULL : &core->questions[i];
    }
    if (!free_one) {
        return WP_E_FULL;
    }
    struct wp_buffer packed = WP_BUFFER_INIT;
    if (wp_pack(message, &packed) != WP_OK) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    *free_one = (struct wp_question){
        .number = ++core->question_number, .payload = packed.data, .payload_size = packed.size};
    snprintf(free_one->method, sizeof free_one->method, "%s", method);
    snprintf(free_one->name, sizeof free_one->name, "%s", name);
    free_one->start = renew != NULL;
    snprintf(free_one->renew, sizeof free_one->renew, "%s", renew ? renew : "");
    return WP_OK;
}

int wp_question_devices(struct wp_core *core, const char *user, const char *renew)
{
    Wp__DevicesAsk ask = WP__DEVICES_ASK__INIT;
    ask.user = wp_text_copy(core, user);
    ask.start = renew != NULL;
    return wp_question_ask(core, "devices", user, renew, &ask.base);
}

int wp_question_team(struct wp_core *core, const char *team)
{
    Wp__TeamAsk ask = WP__TEAM_ASK__INIT;
    ask.team = wp_text_copy(core, team);
    return wp_question_ask(core, "team", team, "", &ask.base);
}

static void question_free(struct wp_question *question)
{
    free(question->payload);
    *question = (struct wp_question){0};
}

static int name_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Since which list each member is in all of them. Both lists are in the order of the names. */
static int since_set(struct wp_core *core, Wp__HomeContact *contact, const Wp__HomeContact *old)
{
    contact->list = old ? old->list + 1 : 1;
    contact->since = wp_arena_alloc(&core->arena, (contact->n_members + 1) * sizeof *contact->since);
    if (!contact->since) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    size_t place = 0, known = old ? old->n_since : 0;
    for (size_t i = 0; i < contact->n_members; i++) {
        const char *name = contact->members[i];
        while (place < known && strcmp(old->members[place], name) < 0) {
            place++;
        }
        bool stays = place < known && strcmp(old->members[place], name) == 0;
        contact->since[contact->n_since++] = stays ? old->since[place] : contact->list;
    }
    return WP_OK;
}

static void team_take(struct wp_core *core, const char *name, const Wp__Team *team)
{
    char chat[WP_NAME_SIZE_MAX + 2];
    Wp__HomeContact *old = NULL;
    Wp__HomeContact contact = WP__HOME_CONTACT__INIT;
    wp_message_chat(name, true, chat);
    contact.name = chat;
    contact.members = team->members;
    contact.n_members = team->n_members;
    if (team->n_members > 0) {
        qsort(team->members, team->n_members, sizeof *team->members, name_compare); /* parts go by name */
    }
    contact.listed_ms = core->now_ms;
    wp_contact_load(core, chat, &old);
    if (!core->failed && since_set(core, &contact, old) == WP_OK) {
        wp_contact_save(core, &contact);
    }
}

/* A refusal of this device says nothing about the subject, and an unlock or a restore may end it. */
static bool refusal_is_temporary(int error)
{
    return error == WP_E_AUTH || error == WP_E_LOCKED || wp_error_class(error) == WP_CLASS_RETRY;
}

/* Somebody that the cluster does not know, or who may not be asked about. */
static void refusal_take(struct wp_core *core, const struct wp_question *question, int error)
{
    bool team = strcmp(question->method, "team") == 0;
    wp_log(WP_LOG_WARN, "question_refused", "method=%s name=%s reason=%s", question->method, question->name,
        wp_error_slug(error));
    if (strcmp(question->method, "devices") == 0) {
        /* A member of a team that is no user: known, and without devices. */
        Wp__Devices nobody = WP__DEVICES__INIT;
        wp_contact_listed(core, question->name, &nobody, "");
    }
    if (team || strcmp(question->method, "devices") == 0) {
        wp_outbox_unknown(core, question->name, team, error);
    }
}

void wp_questions_answer(struct wp_core *core, const struct wp_connection_event *event)
{
    static const struct {
        const char *method;
        const ProtobufCMessageDescriptor *descriptor;
    } methods[] = {{"devices", &wp__devices__descriptor}, {"team", &wp__team__descriptor},
        {"prekeys", &wp__prekeys_state__descriptor}};
    struct wp_question *question = NULL;
    for (unsigned i = 0; i < WP_QUESTIONS_MAX && !question; i++) {
        question = core->questions[i].number == event->answer.number ? &core->questions[i] : NULL;
    }
    if (!question || event->answer.number == 0) {
        return; /* it was asked twice */
    }
    if (strcmp(question->method, "acknowledge") == 0) {
        if (wp_stat_answer(core, question->name, event->error)) {
            core->answer_count++;
            question_free(question);
        }
        return;
    }
    if (event->error && refusal_is_temporary(event->error)) {
        question->asked_ms = core->now_ms;
        return;
    }
    struct wp_question taken = *question;
    core->answer_count++;
    question->payload = NULL;
    question_free(question);
    free(taken.payload);
    if (event->error) {
        refusal_take(core, &taken, event->error);
        return;
    }
    for (unsigned i = 0; i < 3; i++) {
        ProtobufCMessage *answer;
        if (strcmp(methods[i].method, taken.method) != 0) {
            continue;
        }
        if (wp_schema_decode(methods[i].descriptor, event->answer.payload, &core->arena, &answer) != WP_OK) {
            wp_log(WP_LOG_WARN, "answer_malformed", "method=%s", taken.method);
        } else if (i == 0) {
            wp_contact_listed(
                core, taken.name, (const Wp__Devices *)answer, taken.start ? taken.renew : NULL);
        } else if (i == 1) {
            team_take(core, taken.name, (const Wp__Team *)answer);
        } else {
            wp_prekeys_answer(core, (const Wp__PrekeysState *)answer);
        }
    }
}

void wp_questions_tick(struct wp_core *core)
{
    if (!core->up || core->failed) {
        return;
    }
    if (core->now_ms >= core->prekeys_due_ms || core->one_time_used >= WP_ONE_TIME_LOW) {
        wp_arena_reset(&core->arena);
        wp_prekeys_tell(core, 0);
    }
    if (core->now_ms >= core->own_due_ms && wp_question_devices(core, core->identity.user, NULL) == WP_OK) {
        core->own_due_ms = core->now_ms + WP_OWN_DEVICES_MS;
    }
    for (unsigned i = 0; i < WP_QUESTIONS_MAX; i++) {
        struct wp_question *question = &core->questions[i];
        if (question->number && (question->asked_ms == 0 || core->now_ms - question->asked_ms >= AGAIN_MS) &&
            wp_effect_ask(core, question) == WP_OK) {
            question->asked_ms = core->now_ms;
        }
    }
}

void wp_question_refused(struct wp_core *core, uint64_t number)
{
    for (unsigned i = 0; i < WP_QUESTIONS_MAX; i++) {
        struct wp_question *question = &core->questions[i];
        question->asked_ms = question->number == number ? 0 : question->asked_ms;
    }
}

void wp_questions_down(struct wp_core *core)
{
    for (unsigned i = 0; i < WP_QUESTIONS_MAX; i++) {
        core->questions[i].asked_ms = 0;
    }
}

void wp_questions_free(struct wp_core *core)
{
    for (unsigned i = 0; i < WP_QUESTIONS_MAX; i++) {
        question_free(&core->questions[i]);
    }
    core->acknowledgements_asked = false;
    core->prekeys_due_ms = 0;
    core->own_due_ms = 0;
}
