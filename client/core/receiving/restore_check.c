/* The stored state is {"held", "due", "duty"}. `held` has the end of each role that the user was told to
 * hold, by address; the notices themselves can be deleted. The keys of `due` are still to be looked up:
 * roles, and the user's own name, for which `duty` says what this device believed.
 *
 * A notice of the present epoch settles its role, so an answer that it overtook cannot contradict it. */
#include "client/core/receiving/restore_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "client/core/people/names.h"
#include "client/core/receiving/role_messages.h"
#include "client/core/state/effects.h"
#include "client/core/state/questions.h"
#include "proto/search.h"

#define TEXT_SIZE 320U

static const char value_name[] = "restore-check";
static const char question_name[] = "="; /* No user or group has it. */

/* Returns NULL after a failure. */
static json_t *state_load(struct wp_core *core)
{
    struct wp_slice value;
    json_t *state = NULL;
    int error = wp_store_value_read(core->store, value_name, &value);
    if (!error) {
        state = json_loadb((const char *)value.data, value.size, 0, NULL);
    } else if (error == WP_E_NOT_FOUND) {
        state = json_pack("{s:{}, s:{}, s:s}", "held", "due", "duty", "");
    } else {
        wp_core_fail(core, error);
    }
    if (!state) {
        wp_core_fail(core, WP_E_NOMEM);
    }
    return state;
}

/* Takes `state`. */
static void state_save(struct wp_core *core, json_t *state)
{
    char *text = json_dumps(state, JSON_COMPACT);
    wp_core_fail(core, text ? wp_store_value_save(core->store, value_name, wp_text_slice(text)) : WP_E_NOMEM);
    free(text);
    json_decref(state);
    core->restore_checked = false;
}

void wp_restore_check_note(struct wp_core *core, const Wp__HomeMessage *message)
{
    const Wp__HomeService *service = message->service;
    bool changes = service && (service->kind == WP__HOME_SERVICE__KIND__ROLE ||
                                  service->kind == WP__HOME_SERVICE__KIND__ROLE_ENDED);
    json_t *state = changes ? state_load(core) : NULL;
    if (!state) {
        return;
    }
    json_t *held = json_object_get(state, "held"), *due = json_object_get(state, "due");
    json_object_del(held, service->role);
    json_object_del(due, service->role);
    if (service->kind == WP__HOME_SERVICE__KIND__ROLE) {
        json_object_set_new(held, service->role, json_integer((json_int_t)service->until_ms));
        if (wp_core_predates_epoch(core, message->time_ms)) { /* It survived, but its cause may not have. */
            json_object_set_new(due, service->role, json_true());
        }
    }
    state_save(core, state);
}

/* The user's duty status by the cache of names. */
static void duty_describe(struct wp_core *core, char ret_text[TEXT_SIZE])
{
    json_t *profile = json_object();
    wp_name_add_profile(core, profile, core->identity.user);
    const char *cover = wp_json_string(profile, "cover");
    const time_t until_s = (time_t)(wp_json_number(profile, "off_duty_until") / 1000);
    char until[40] = "";
    struct tm end;
    if (until_s > 0 && gmtime_r(&until_s, &end)) {
        (void)strftime(until, sizeof until, " until %Y-%m-%d %H:%M UTC", &end);
    }
    if (!json_object_get(profile, "off_duty")) {
        (void)snprintf(ret_text, TEXT_SIZE, "You are now on duty.");
    } else if (cover) {
        (void)snprintf(ret_text, TEXT_SIZE, "You are now off duty%s, covered by %s.", until, cover);
    } else {
        (void)snprintf(ret_text, TEXT_SIZE, "You are now off duty%s, with no cover named.", until);
    }
    json_decref(profile);
}

void wp_restore_check_begin(struct wp_core *core)
{
    json_t *state = state_load(core);
    if (!state) {
        return;
    }
    json_t *due = json_object_get(state, "due");
    /* A new device believes nothing. While a check is due, the cache may be ahead of the user. */
    if (wp_name_peek(core, core->identity.user) && !json_object_get(due, core->identity.user)) {
        char duty[TEXT_SIZE];
        duty_describe(core, duty);
        json_object_set_new(state, "duty", json_string(duty));
        json_object_set_new(due, core->identity.user, json_true());
    }
    json_object_update(due, json_object_get(state, "held"));
    state_save(core, state);
}

void wp_restore_check_turn(struct wp_core *core)
{
    json_t *state = core->up && !core->restore_checked && !core->failed ? state_load(core) : NULL;
    if (!state) {
        return;
    }
    json_t *due = json_object_get(state, "due");
    char *names[WP_SEARCH_HITS_MAX];
    Wp__DirectoryAsk ask = WP__DIRECTORY_ASK__INIT;
    ask.users = names;
    ask.count = WP_SEARCH_HITS_MAX;
    for (void *at = json_object_iter(due); at && ask.n_users < WP_SEARCH_HITS_MAX;
        at = json_object_iter_next(due, at)) {
        names[ask.n_users++] = wp_lend_text(json_object_iter_key(at));
    }
    core->restore_checked =
        ask.n_users == 0 || wp_question_ask(core, "directory", question_name, NULL, &ask.base) == WP_OK;
    json_decref(state);
}

/* Adds an urgent message to the conversation that has the cluster's notices. */
static void notice_add(struct wp_core *core, Wp__HomeService *service, const char *change)
{
    char text[2 * TEXT_SIZE];
    uint8_t id[WP_UUID_SIZE];
    int64_t key;
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    (void)snprintf(
        text, sizeof text, "Automatic notice: the service was restored, and lost recent changes. %s", change);
    wp_id_make(core, id);
    service->restored = true;
    message.id = wp_lend_bytes(id, sizeof id);
    message.chat = wp_lend_text("@wardpost");
    message.from = wp_lend_text(WP_SERVICE_NAME);
    message.from_device = wp_lend_text("cluster");
    message.time_ms = message.received_ms = core->now_ms;
    message.lane = WP__LANE__URGENT;
    message.service = service;
    (void)wp_message_add(core, &message, WP__HOME_STATE__HOME_NEW, wp_text_slice(text), &key);
    wp_role_service_tell(core, &message);
}

static void duty_check(struct wp_core *core, const json_t *state, const Wp__Directory *found)
{
    char duty[TEXT_SIZE];
    if (found->n_people != 1 || strcmp(found->people[0]->id, core->identity.user) != 0) {
        return;
    }
    if (wp_name_learn(core, found->people[0])) {
        wp_effect_tell(core, 0, json_pack("{s:s}", "event", "names"));
    }
    duty_describe(core, duty);
    if (strcmp(duty, wp_json_string(state, "duty")) != 0) {
        Wp__HomeService service = WP__HOME_SERVICE__INIT;
        service.kind = WP__HOME_SERVICE__KIND__DUTY;
        notice_add(core, &service, duty);
    }
}

static void role_check(struct wp_core *core, json_t *held, char *role, const Wp__Directory *found)
{
    const char *holder = "";
    for (size_t i = 0; i < found->n_roles; i++) {
        if (strcmp(found->roles[i]->id, wp_address_parse(role).name) == 0 &&
            wp_address_valid(found->roles[i]->holder)) {
            holder = found->roles[i]->holder;
        }
    }
    if (strcmp(holder, core->identity.user) == 0) {
        return;
    }
    if ((uint64_t)wp_json_number(held, role) > core->now_ms) {
        char change[TEXT_SIZE];
        Wp__HomeService service = WP__HOME_SERVICE__INIT;
        service.kind = WP__HOME_SERVICE__KIND__ROLE_ENDED;
        service.role = role;
        (void)snprintf(change, sizeof change, "You no longer hold the role %s. %s%s.", role,
            holder[0] ? "It passed to " : "Nobody took it over", holder);
        notice_add(core, &service, change);
    }
    json_object_del(held, role);
}

bool wp_restore_check_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event)
{
    Wp__DirectoryAsk *ask;
    Wp__Directory *found;
    if (strcmp(question->name, question_name) != 0) {
        return false;
    }
    if (event->error && wp_error_class(event->error) != WP_CLASS_RETRY) {
        wp_question_close(core, question); /* The next connection tries again. */
        return true;
    }
    if (event->error ||
        wp_schema_decode(
            &wp__directory__descriptor, event->answer.payload, &core->arena, (ProtobufCMessage **)&found) ||
        found->partial ||
        wp_schema_decode(&wp__directory_ask__descriptor, wp_slice(question->payload, question->payload_size),
            &core->arena, (ProtobufCMessage **)&ask)) {
        return true; /* The RPC stays open, and is repeated. */
    }
    json_t *state = state_load(core);
    if (!state) {
        return true;
    }
    for (size_t i = 0; i < ask->n_users; i++) {
        if (json_object_del(json_object_get(state, "due"), ask->users[i]) != 0) {
            continue;
        }
        if (strcmp(ask->users[i], core->identity.user) == 0) {
            duty_check(core, state, found);
        } else {
            role_check(core, json_object_get(state, "held"), ask->users[i], found);
        }
    }
    wp_question_close(core, question);
    state_save(core, state);
    return true;
}
