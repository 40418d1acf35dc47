#include "client/core/receiving/answers.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "client/core/directory/group_sync.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/keys/extensions.h"
#include "client/core/keys/prekeys.h"
#include "client/core/pages/passed.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/wanted.h"
#include "client/core/people/own_teams.h"
#include "client/core/people/ring_callers.h"
#include "client/core/receiving/replay.h"
#include "client/core/receiving/restore_check.h"
#include "client/core/sending/act_pump.h"
#include "client/core/sending/held_parts.h"
#include "client/core/sending/outbox_pump.h"
#include "client/core/state/questions.h"
#include "proto/address.h"

static int name_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Sets, for each member, the number of the first list since which it has been a member without a break. The
 * members of both contacts are sorted by name. */
[[nodiscard]] static int since_set(struct wp_core *core, Wp__HomeContact *contact, const Wp__HomeContact *old)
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

static void team_handle(struct wp_core *core, const char *name, const Wp__Team *team)
{
    char chat[WP_NAME_SIZE_MAX + 2];
    Wp__HomeContact *old = NULL;
    Wp__HomeContact contact = WP__HOME_CONTACT__INIT;
    wp_address_format(WP_ADDRESS_TEAM, name, chat);
    contact.name = chat;
    contact.members = team->members;
    contact.n_members = team->n_members;
    if (team->n_members > 0) {
        /* A letter to a large team is split into parts by name. */
        qsort((void *)team->members, team->n_members, sizeof *team->members, name_compare);
    }
    contact.listed_ms = core->now_ms;
    (void)wp_contact_load(core, chat, &old);
    if (!core->failed && since_set(core, &contact, old) == WP_OK) {
        wp_contact_save(core, &contact);
    }
    wp_own_team_note(core, name, team);
    wp_groups_answer(core, name, team);
    wp_wanted_list_arrived(core);
}

static void devices_handle(
    struct wp_core *core, const char *user, const Wp__Devices *devices, const char *renew)
{
    if (strcmp(user, core->identity.user) == 0) {
        wp_extension_adopt(core, devices);
    }
    if (wp_contact_listed(core, user, devices, renew) == WP_E_UNTRUSTED) {
        /* The cluster accepts only what is encrypted for that device too, so the sender must be told why. */
        wp_outbox_unknown(core, user, false, WP_E_UNTRUSTED);
    }
    wp_passed_check(core, user);
    wp_wanted_listed(core, user);
}

/* A refusal of this device says nothing about the subject, and an unlock or restore may end it. */
static bool refusal_is_temporary(int error)
{
    return error == WP_E_AUTH || error == WP_E_LOCKED || wp_error_class(error) == WP_CLASS_RETRY;
}

/* The cluster does not know the user or team, or does not let this device look it up. */
static void refusal_handle(struct wp_core *core, const struct wp_question *question, int error)
{
    wp_log(WP_LOG_WARN, "question_refused", "method=%s name=%s reason=%s", question->method, question->name,
        wp_error_slug(error));
    if (strcmp(question->method, "devices") == 0) {
        /* A team member who is not a user becomes a contact without devices. */
        Wp__Devices nobody = WP__DEVICES__INIT;
        devices_handle(core, question->name, &nobody, "");
        wp_outbox_unknown(core, question->name, false, error);
    } else if (strcmp(question->method, "team") == 0) {
        if (error == WP_E_UNKNOWN_RECIPIENT) {
            wp_groups_answer(core, question->name, NULL);
        }
        wp_outbox_unknown(core, question->name, true, error);
    }
}

/* Returns the answer if the question has this method and the payload is well-formed, and otherwise NULL. */
static const void *decoded(struct wp_core *core, const struct wp_question *question, const char *method,
    const ProtobufCMessageDescriptor *descriptor, struct wp_slice payload)
{
    ProtobufCMessage *answer;
    if (strcmp(question->method, method) != 0) {
        return NULL;
    }
    if (wp_schema_decode(descriptor, payload, &core->arena, &answer) != WP_OK) {
        wp_log(WP_LOG_WARN, "answer_malformed", "method=%s", method);
        return NULL;
    }
    return answer;
}

static void payload_handle(struct wp_core *core, const struct wp_question *question, struct wp_slice payload)
{
    const Wp__Devices *devices = decoded(core, question, "devices", &wp__devices__descriptor, payload);
    const Wp__Team *team = decoded(core, question, "team", &wp__team__descriptor, payload);
    const Wp__PrekeysState *prekeys =
        decoded(core, question, "prekeys", &wp__prekeys_state__descriptor, payload);
    const Wp__Directory *listed = decoded(core, question, "directory", &wp__directory__descriptor, payload);
    if (devices) {
        devices_handle(core, question->name, devices, question->start ? question->renew : NULL);
    } else if (team) {
        team_handle(core, question->name, team);
    } else if (listed && strcmp(question->name, WP_TEAMS_QUESTION) == 0) {
        wp_own_teams_listed(core, listed);
    } else if (listed) {
        wp_groups_listed(core, listed);
    } else if (prekeys) {
        (void)wp_prekeys_answer(core, prekeys);
        wp_ring_callers_update(core, prekeys);
    }
}

void wp_answer_take(struct wp_core *core, const struct wp_connection_event *event)
{
    struct wp_question *question = wp_question_get(core, event->answer.number);
    if (!question) {
        return; /* The RPC was sent twice, and this is the second answer. */
    }
    if (wp_held_parts_answer(core, question, event) || wp_restore_check_answer(core, question, event) ||
        wp_acts_answer(core, question, event) || wp_replay_answer(core, question, event)) {
        return;
    }
    if (strcmp(question->method, "acknowledge") == 0 || strcmp(question->method, "decline") == 0 ||
        strcmp(question->method, "recall") == 0 || strcmp(question->method, "close") == 0 ||
        strcmp(question->method, "unopened") == 0 || strcmp(question->method, "read") == 0) {
        if (wp_stat_answer(core, question->name, event->error)) {
            wp_question_close(core, question);
        }
        return;
    }
    if (event->error && refusal_is_temporary(event->error)) {
        question->asked_ms = core->now_ms;
        return;
    }
    /* The RPC is closed first, because its answer may open another with the same method and name. */
    struct wp_question closed = *question;
    closed.payload = NULL;
    wp_question_close(core, question);
    if (event->error) {
        refusal_handle(core, &closed, event->error);
    } else {
        payload_handle(core, &closed, event->answer.payload);
    }
}
