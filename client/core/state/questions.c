/* Why: a question may be lost with its connection, and its answer too; asking again is always allowed.
 *
 * Invariant: one question for each method and name is open at a time. */
#include "client/core/state/questions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/core/state/effects.h"

#define AGAIN_MS 5000u
#define SLOW_BYTES_PER_MS 4u /* A large question gets the time that a weak connection needs for it. */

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

struct wp_question *wp_question_get(struct wp_core *core, uint64_t number)
{
    for (unsigned i = 0; i < WP_QUESTIONS_MAX && number != 0; i++) {
        if (core->questions[i].number == number) {
            return &core->questions[i];
        }
    }
    return NULL;
}

void wp_question_close(struct wp_core *core, struct wp_question *question)
{
    WP_ASSERT(question->number != 0);
    core->answer_count++;
    question_free(question);
}

void wp_questions_send(struct wp_core *core)
{
    for (unsigned i = 0; i < WP_QUESTIONS_MAX; i++) {
        struct wp_question *question = &core->questions[i];
        uint64_t again_ms = MAX(AGAIN_MS, question->payload_size / SLOW_BYTES_PER_MS);
        if (question->number && (question->asked_ms == 0 || core->now_ms - question->asked_ms >= again_ms) &&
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
    core->wanted_served = false;
    core->prekeys_due_ms = 0;
    core->own_due_ms = 0;
    core->groups = (struct wp_groups){0};
}
