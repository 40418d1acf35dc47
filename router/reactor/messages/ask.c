/* Questions of devices. Those that change nothing are answered at once, the others by the apply of their
 * command.
 *
 * Who asks is known to the gateway by its session. The asker's own shard looks once more: a device that is
 * locked, removed or connected elsewhere gets no answer from there, so that no gateway speaks for devices of
 * others. */
#include "router/reactor/messages/ask.h"

#include <stdio.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/frame.h"
#include "proto/intake.h"
#include "router/reactor/devices/push.h"
#include "router/reactor/devices/ring.h"
#include "router/reactor/devices/vault_sync.h"
#include "router/reactor/messages/direct.h"
#include "router/reactor/messages/directory.h"
#include "router/reactor/messages/page.h"
#include "router/reactor/messages/shift.h"
#include "router/reactor/policy.h"
#include "router/reactor/reactor_state.h"
#include "router/state/membership/groups.h"
#include "router/state/paging/paging.h"
#include "router/state/ring/table.h"
#include "router/state/directory/roles.h"

/* --- methods: WP_OK with the answer in `out`, WP_OK with *waits, or the refusal
 * ------------------------------
 */

static int devices_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    wp_metric_add(WP_M_ONE_TIME_LACKING, result->taken.lacking);
    return wp_machine_devices_pack(shard->machine, wait->user,
        wp_machine_keys_given(shard->machine) + result->taken.first, result->taken.count, out);
}

static int ask_devices(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    const Wp__DevicesAsk *ask = (const Wp__DevicesAsk *)question;
    if (!wp_address_valid(ask->user) || !wp_machine_user_active(shard->machine, ask->user)) {
        return WP_E_UNKNOWN_RECIPIENT;
    }
    if (!ask->start) {
        WP_TRY(wp_machine_devices_pack(shard->machine, ask->user, NULL, 0, out));
        if (!asker->own || strcmp(asker->user, ask->user) != 0) {
            return WP_OK;
        }
        return wp_machine_secrets_pack(shard->machine, asker->view.mailbox, asker->view.device, out);
    }
    Wp__CommandPrekeyTake command = WP__COMMAND_PREKEY_TAKE__INIT;
    command.user = ask->user;
    command.except = asker->own && !strcmp(asker->user, ask->user) ? asker->view.device : 0;
    wait->answer = devices_answer;
    strcpy(wait->user, ask->user); /* a valid name */
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_PREKEY_TAKE, &command.base, wait);
}

static int ask_history(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)question, (void)wait, (void)waits;
    if (!asker->own || !asker->view.sign_key) {
        return WP_E_DENIED;
    }
    Wp__HistoryState state = wp_machine_history_state(shard->machine, asker->view.mailbox, asker->view.device);
    return wp_ask_pack(&state.base, out);
}

static int ask_team(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)wait;
    (void)waits;
    const Wp__TeamAsk *ask = (const Wp__TeamAsk *)question;
    struct wp_team_view view;
    if (!wp_address_valid(ask->team) || wp_machine_team_find(shard->machine, ask->team, &view)) {
        return wp_machine_group_pack(
            shard->machine, ask->team, asker->user, &shard->reactor->frame_arena, out);
    }
    return wp_machine_may_send(shard->machine, ask->team, asker->user)
               ? wp_team_pack(shard, ask->team, true, 0, out)
               : WP_E_DENIED;
}

static int group_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)shard, (void)wait;
    Wp__TeamAsk answer = WP__TEAM_ASK__INIT;
    answer.team = wp_lend_text(result->group);
    return wp_ask_pack(&answer.base, out);
}

static int ask_group(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__GroupAsk ask = *(const Wp__GroupAsk *)question;
    if (asker->own ? !asker->view.sign_key : ask.kind == WP_GROUP_CHANGE(CREATE)) {
        return WP_E_DENIED;
    }
    Wp__CommandGroup command = WP__COMMAND_GROUP__INIT;
    command.user = wp_lend_text(asker->user);
    command.device = wp_lend_text(asker->device);
    command.ask = &ask;
    command.groups_max = (uint32_t)wp_policy_number(shard->reactor->roster, WP_POLICY_GROUPS_PER_PERSON);
    command.members_max = (uint32_t)wp_policy_number(shard->reactor->roster, WP_POLICY_GROUP_MEMBERS_MAX);
    wait->answer = group_answer;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_GROUP, &command.base, wait);
}

static int prekeys_pack(
    const struct shard *shard, const char *user, uint32_t left, uint32_t last, struct wp_buffer *out)
{
    const Wp__RecordRing *ring = wp_machine_ring(shard->machine, user, WP_RING_CALL);
    char *callers[WP_RING_BRIDGES_MAX];
    Wp__PrekeysState state = WP__PREKEYS_STATE__INIT;
    wp_policy_for_device(shard->reactor->roster, &state);
    state.feature_level = wp_machine_level(shard->machine);
    state.has_ring_number = ring && ring->target[0];
    state.ring_callers = callers;
    state.n_ring_callers = wp_ring_callers(shard, callers);
    state.one_time_left = left;
    state.one_time_last = last;
    return wp_ask_pack(&state.base, out);
}

static int prekeys_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    /* A new device that names no release shows only with its first prekey that it is too old. */
    struct wp_device_view view;
    if (!wp_machine_device_find(shard->machine, wait->user, wait->device, &view) && view.has_older_prekey) {
        wp_dispatch_kick(shard->dispatch, view.mailbox, view.device, WP_E_VERSION);
    }
    return prekeys_pack(shard, wait->user, result->prekeys.one_time_left, result->prekeys.one_time_last, out);
}

static int ask_prekeys(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    const Wp__PrekeysPut *ask = (const Wp__PrekeysPut *)question;
    if (!asker->own || !asker->view.sign_key) {
        return WP_E_DENIED;
    }
    if (!ask->prekey && ask->n_one_time == 0) {
        return prekeys_pack(shard, asker->user, asker->view.one_time_left, asker->view.one_time_last, out);
    }
    Wp__CommandPrekeysPut command = WP__COMMAND_PREKEYS_PUT__INIT;
    memcpy(&command.user, &asker->user, sizeof(command.user)); /* only read */
    memcpy(&command.device, &asker->device, sizeof(command.device));
    command.number = asker->view.device;
    command.one_time = ask->one_time;
    command.n_one_time = ask->n_one_time;
    if (ask->prekey) {
        int error = wp_ask_pack(&ask->prekey->base, out);
        if (error) {
            return error;
        }
        command.prekey = (ProtobufCBinaryData){out->size, out->data};
    }
    snprintf(wait->user, sizeof wait->user, "%s", asker->user);
    snprintf(wait->device, sizeof wait->device, "%s", asker->device);
    wait->answer = prekeys_answer;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_PREKEYS_PUT, &command.base, wait);
}

static int ask_share(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    *waits = true;
    return wp_share_asked(shard, asker, (const Wp__ShareAsk *)question, wait);
}

static int ask_directory(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)wait;
    (void)waits;
    return wp_directory_asked(shard, asker, (const Wp__DirectoryAsk *)question, out);
}

static int ask_refusals(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    const Wp__RefusedPublishes *ask = (const Wp__RefusedPublishes *)question;
    if (!asker->own) {
        return WP_E_DENIED;
    }
    Wp__CommandRefusals command = WP__COMMAND_REFUSALS__INIT;
    memcpy(&command.user, &asker->user, sizeof(command.user)); /* only read */
    command.publishes = ask->publishes;
    command.n_publishes = ask->n_publishes;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_REFUSALS, &command.base, wait);
}

static int ask_acknowledge(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__AcknowledgeAsk ask = *(const Wp__AcknowledgeAsk *)question;
    if (!asker->own || !asker->view.sign_key) {
        return WP_E_DENIED;
    }
    Wp__CommandAcknowledge command = WP__COMMAND_ACKNOWLEDGE__INIT;
    command.user = wp_lend_text(asker->user);
    command.device = wp_lend_text(asker->device);
    command.message = &ask;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_ACKNOWLEDGE, &command.base, wait);
}

static int ask_decline(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__AcknowledgeAsk ask = *(const Wp__AcknowledgeAsk *)question;
    if (!asker->own || !asker->view.sign_key) {
        return WP_E_DENIED;
    }
    Wp__CommandDecline command = WP__COMMAND_DECLINE__INIT;
    command.user = wp_lend_text(asker->user);
    command.device = wp_lend_text(asker->device);
    command.message = &ask;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_DECLINE, &command.base, wait);
}

static int ask_unopened(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__AcknowledgeAsk ask = *(const Wp__AcknowledgeAsk *)question;
    if (!asker->own || !asker->view.sign_key) {
        return WP_E_DENIED;
    }
    Wp__CommandUnopened command = WP__COMMAND_UNOPENED__INIT;
    command.user = wp_lend_text(asker->user);
    command.device = wp_lend_text(asker->device);
    command.message = &ask;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_UNOPENED, &command.base, wait);
}

static int ask_forward(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__ForwardAsk ask = *(const Wp__ForwardAsk *)question;
    if (asker->own ? !asker->view.sign_key : !ask.address[0]) {
        return WP_E_DENIED;
    }
    Wp__CommandForward command = WP__COMMAND_FORWARD__INIT;
    command.user = wp_lend_text(asker->user);
    command.message = &ask;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_FORWARD, &command.base, wait);
}

static int ask_recall(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__RecallAsk ask = *(const Wp__RecallAsk *)question;
    Wp__CommandRecall command = WP__COMMAND_RECALL__INIT;
    command.user = wp_lend_text(asker->user);
    command.message = &ask;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_RECALL, &command.base, wait);
}

static int ask_close(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__RecallAsk ask = *(const Wp__RecallAsk *)question;
    Wp__CommandSenderClose command = WP__COMMAND_SENDER_CLOSE__INIT;
    command.user = wp_lend_text(asker->user);
    command.device = wp_lend_text(asker->device);
    command.message = &ask;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_SENDER_CLOSE, &command.base, wait);
}

static int ask_alert(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__AlertAsk ask = *(const Wp__AlertAsk *)question;
    if (!asker->own || asker->view.sign_key) {
        return WP_E_DENIED;
    }
    Wp__CommandAlert command = WP__COMMAND_ALERT__INIT;
    command.user = wp_lend_text(asker->user);
    command.alert = &ask;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_ALERT, &command.base, wait);
}

static int duty_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)result;
    Wp__Duty duty = wp_machine_duty(shard->machine, wait->user);
    return wp_ask_pack(&duty.base, out);
}

static int ask_duty(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    if (!asker->own || !asker->view.sign_key) {
        return WP_E_DENIED;
    }
    Wp__CommandDuty command = WP__COMMAND_DUTY__INIT;
    command.user = strcpy(wait->user, asker->user); /* a valid name */
    command.duty = ((const Wp__DutyAsk *)question)->set;
    wait->answer = duty_answer;
    *waits = command.duty != NULL;
    return *waits ? wp_ask_propose(shard, WP_COMMAND_DUTY, &command.base, wait)
                  : duty_answer(shard, wait, NULL, out);
}

static int ask_plan(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)asker, (void)wait;
    struct wp_plan_part plan;
    *waits = false;
    int error =
        wp_machine_plan(shard->machine, (const Wp__PlanAsk *)question, shard->reactor->leader_ms, &plan);
    return error ? error : wp_ask_pack(&plan.plan.base, out);
}

static int role_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)result;
    const struct wp_rota *rota = wp_machine_role(shard->machine, wait->role);
    if (!rota) {
        return WP_E_UNKNOWN_RECIPIENT;
    }
    char *eligible[WP_ROLE_ELIGIBLE_MAX];
    Wp__DirectoryEntry entry = wp_rota_describe(shard->machine, rota, wait->user);
    Wp__RoleState state = WP__ROLE_STATE__INIT;
    state.role = &entry;
    state.eligible = eligible;
    for (size_t i = 0; i < rota->role->n_eligible && i < WP_ROLE_ELIGIBLE_MAX; i++) {
        if (!rota->role->eligible[i]->left) {
            eligible[state.n_eligible++] = rota->role->eligible[i]->address;
        }
    }
    const Wp__RoleEntry *next =
        entry.holder_until_ms ? wp_rota_span(rota, entry.holder_until_ms)->holder : NULL;
    state.next_holder = wp_lend_text(next ? next->address : "");
    return wp_ask_pack(&state.base, out);
}

/* The gateway vouches for an asker of another shard. */
static int ask_role(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    const Wp__RoleAsk *ask = (const Wp__RoleAsk *)question;
    if (!wp_address_valid(ask->role)) {
        return WP_E_INVALID;
    }
    snprintf(wait->role, sizeof wait->role, "%s", ask->role);
    snprintf(wait->user, sizeof wait->user, "%s", asker->user);
    wait->answer = role_answer;
    *waits = ask->holder[0] != '\0';
    if (!*waits) {
        return role_answer(shard, wait, NULL, out);
    }
    Wp__RoleEntry entry = WP__ROLE_ENTRY__INIT, *entries = &entry;
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    entry.address = ask->holder;
    entry.until_ms = ask->until_ms;
    command.action = WP__COMMAND_ROLE__ACTION__TAKE;
    command.role = ask->role;
    command.entries = &entries;
    command.n_entries = 1;
    command.user = wp_lend_text(asker->user);
    command.device = wp_lend_text(asker->device);
    return wp_ask_propose(shard, WP_COMMAND_ROLE, &command.base, wait);
}

static const struct ask_method methods[] = {
    {"devices", &wp__devices_ask__descriptor, ask_devices},
    {"direct", &wp__direct_ask__descriptor, wp_direct_asked},
    {"team", &wp__team_ask__descriptor, ask_team},
    {"plan", &wp__plan_ask__descriptor, ask_plan},
    {"role", &wp__role_ask__descriptor, ask_role},
    {"group", &wp__group_ask__descriptor, ask_group},
    {"acknowledge", &wp__acknowledge_ask__descriptor, ask_acknowledge},
    {"decline", &wp__acknowledge_ask__descriptor, ask_decline},
    {"unopened", &wp__acknowledge_ask__descriptor, ask_unopened},
    {"forward", &wp__forward_ask__descriptor, ask_forward},
    {"page", &wp__page_ask__descriptor, wp_page_asked},
    {"link", &wp__link_ask__descriptor, wp_link_asked},
    {"act", &wp__act_ask__descriptor, wp_act_asked},
    {"recall", &wp__recall_ask__descriptor, ask_recall},
    {"close", &wp__recall_ask__descriptor, ask_close},
    {"alert", &wp__alert_ask__descriptor, ask_alert},
    {"duty", &wp__duty_ask__descriptor, ask_duty},
    {"history", &wp__history_ask__descriptor, ask_history},
    {"end-session", &wp__end_session_ask__descriptor, wp_end_session_asked},
    {"extend", &wp__extend_ask__descriptor, wp_extend_asked},
    {"prekeys", &wp__prekeys_put__descriptor, ask_prekeys},
    {"push", &wp__push_ask__descriptor, wp_push_asked},
    {WP_RING_METHOD, &wp__ring_ask__descriptor, wp_ring_asked},
    {"share", &wp__share_ask__descriptor, ask_share},
    {"directory", &wp__directory_ask__descriptor, ask_directory},
    {"integrations", &wp__team__descriptor, wp_integrations_asked},
    {"refusals", &wp__refused_publishes__descriptor, ask_refusals},
};

/* --- frames ------------------------------------------------------------------------------------------------
 */

/* Not so for a moment when the link was renewed: the gateway asks again. */
static bool attached_at(const struct shard *shard, const struct peer *peer, const struct wp_device_view *view)
{
    uint32_t link;
    uint64_t session;
    return wp_dispatch_device_session(shard->dispatch, view->mailbox, view->device, &link, &session) &&
           link == peer->number;
}

static int asker_find(
    const struct shard *shard, const struct peer *peer, const Wp__Ask *ask, struct asker *ret_asker)
{
    const struct wp_reactor_config *config = &shard->reactor->config;
    *ret_asker = (struct asker){.user = ask->user, .device = ask->device};
    if (!wp_address_valid(ask->user) || !wp_address_valid(ask->device)) {
        return WP_E_MALFORMED;
    }
    ret_asker->own = wp_shard_of(config->hash_key, config->shard_count, ask->user) == shard->number;
    if (strcmp(ask->method, WP_METHOD_REFUSED) == 0) {
        ret_asker->own = false; /* The gateway asks by itself, and the device may have left. */
    }
    if (ret_asker->own && wp_machine_device_find(shard->machine, ask->user, ask->device, &ret_asker->view)) {
        return WP_E_AUTH;
    }
    if (ret_asker->own && ret_asker->view.barred) {
        return ret_asker->view.barred;
    }
    return !ret_asker->own || attached_at(shard, peer, &ret_asker->view) ? WP_OK : WP_E_UNAVAILABLE;
}

static const struct ask_method *method_find(const char *name)
{
    for (const struct ask_method *method = wp_intake_methods; method->name; method++) {
        if (strcmp(name, method->name) == 0) {
            return method;
        }
    }
    for (size_t i = 0; i < sizeof(methods) / sizeof(*methods); i++) {
        if (strcmp(name, methods[i].name) == 0) {
            return &methods[i];
        }
    }
    return NULL;
}

static int ask_take(struct wp_reactor *reactor, const struct peer *peer, const Wp__Ask *ask, bool *waits,
    struct wp_buffer *out)
{
    struct shard *shard = wp_reactor_shard(reactor, ask->shard);
    struct asker asker;
    int error = wp_shard_serves(shard);
    error = error ? error : asker_find(shard, peer, ask, &asker);
    if (error) {
        return error;
    }
    const struct ask_method *method = method_find(ask->method);
    if (!method) {
        return WP_E_NOT_FOUND;
    }
    ProtobufCMessage *question;
    struct ask_wait wait = {.peer = peer->number, .ticket = ask->ticket};
    error = wp_schema_decode(
        method->question, wp_slice(ask->question.data, ask->question.len), &reactor->frame_arena, &question);
    return error ? error : method->take(shard, &asker, question, &wait, waits, out);
}

void wp_frame_ask(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message)
{
    const Wp__Ask *ask = (const Wp__Ask *)message;
    struct wp_buffer *out = &reactor->scratch;
    bool waits = false;
    out->size = 0;
    int error = ask_take(reactor, peer, ask, &waits, out);
    if (error || !waits) {
        wp_ask_reply(reactor, peer->number, ask->ticket, error, out);
    }
}
