/* Questions between sessions and shards: who knows the answer, and how it comes back. */
#include "gateway/relay/gateway_internal.h"

#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "base/try.h"
#include "gateway/relay/intake.h"
#include "gateway/relay/previous.h"
#include "gateway/relay/search.h"
#include "gateway/relay/team_lookup.h"
#include "proto/address.h"
#include "proto/direct.pb-c.h"
#include "proto/intake.h"
#include "proto/ring.h"

#define ASKS_OF_CLIENT_MAX 32u
#define PLAN_ASKS_MAX 128u /* of one client, beside its own */
#define METHOD_REFUSALS "refusals"
#define METHOD_ALERT "alert"
#define CANCEL_BIT 0x80000000u /* of a correlation; the others are those of its PUBLISH number */

/* Whom a question is about; NULL: the asker. */
static const char *devices_subject(const ProtobufCMessage *question)
{
    return ((const Wp__DevicesAsk *)question)->user;
}

static const char *direct_subject(const ProtobufCMessage *question)
{
    return ((const Wp__DirectAsk *)question)->user;
}

static const char *team_subject(const ProtobufCMessage *question)
{
    return ((const Wp__TeamAsk *)question)->team;
}

static const char *plan_subject(const ProtobufCMessage *question)
{
    return wp_address_parse(((const Wp__PlanAsk *)question)->address).name;
}

static const char *recall_subject(const ProtobufCMessage *question)
{
    return wp_address_parse(((const Wp__RecallAsk *)question)->address).name;
}

/* Without the page's address, the asker's own shard is asked. */
static const char *home_subject(const char *address)
{
    if (!address[0]) {
        return NULL;
    }
    return wp_address_parse(address).name;
}

static const char *forward_subject(const ProtobufCMessage *question)
{
    return home_subject(((const Wp__ForwardAsk *)question)->address);
}

static const char *page_subject(const ProtobufCMessage *question)
{
    return home_subject(((const Wp__PageAsk *)question)->address);
}

static const char *link_subject(const ProtobufCMessage *question)
{
    const Wp__PageAsk *page = ((const Wp__LinkAsk *)question)->page;
    if (!page) {
        return NULL;
    }
    return home_subject(page->address);
}

static const char *act_subject(const ProtobufCMessage *question)
{
    const Wp__PageAsk *page = ((const Wp__ActAsk *)question)->page;
    if (!page) {
        return NULL;
    }
    return home_subject(page->address);
}

static const char *role_subject(const ProtobufCMessage *question)
{
    return ((const Wp__RoleAsk *)question)->role;
}

static const char *group_subject(const ProtobufCMessage *question)
{
    const Wp__GroupAsk *ask = (const Wp__GroupAsk *)question;
    return ask->kind == WP__GROUP_CHANGE__KIND__CREATE ? NULL : ask->group;
}

static const char *ring_subject(const ProtobufCMessage *question)
{
    const Wp__RingAsk *ask = (const Wp__RingAsk *)question;
    if (ask->action != WP__RING_ASK__ACTION__NUMBER) {
        return NULL;
    }
    return ask->user;
}

/* Only the asker's own shard can tell an integration from a person, so the gateway does it for all. */
static int ring_route(const struct wp_client *client, const Wp__RingAsk *ask, uint32_t *shard)
{
    if (client->session.person) {
        return WP_E_DENIED;
    }
    if (ask->action == WP__RING_ASK__ACTION__NUMBER) {
        return WP_OK;
    }
    if (ask->shard < 1 || ask->shard > wp_routing_shard_count(client->gateway->routing)) {
        return WP_E_INVALID;
    }
    *shard = ask->shard;
    return WP_OK;
}

/* Without a subject the asker's own shard knows. */
static const struct method {
    const char *name;
    const ProtobufCMessageDescriptor *question;
    const char *(*subject)(const ProtobufCMessage *question);
} methods[] = {
    {"devices", &wp__devices_ask__descriptor, devices_subject},
    {"direct", &wp__direct_ask__descriptor, direct_subject},
    {"team", &wp__team_ask__descriptor, team_subject},
    {"group", &wp__group_ask__descriptor, group_subject},
    {"plan", &wp__plan_ask__descriptor, plan_subject},
    {"role", &wp__role_ask__descriptor, role_subject},
    {WP_PUSH_METHOD, &wp__push_ask__descriptor, NULL},
    {WP_RING_METHOD, &wp__ring_ask__descriptor, ring_subject},
    {"acknowledge", &wp__acknowledge_ask__descriptor, NULL},
    {"decline", &wp__acknowledge_ask__descriptor, NULL},
    {"unopened", &wp__acknowledge_ask__descriptor, NULL},
    {"forward", &wp__forward_ask__descriptor, forward_subject},
    {"page", &wp__page_ask__descriptor, page_subject},
    {"link", &wp__link_ask__descriptor, link_subject},
    {"act", &wp__act_ask__descriptor, act_subject},
    {"recall", &wp__recall_ask__descriptor, recall_subject},
    {"close", &wp__recall_ask__descriptor, recall_subject},
    {"duty", &wp__duty_ask__descriptor, NULL},
    {"history", &wp__history_ask__descriptor, NULL},
    {"end-session", &wp__end_session_ask__descriptor, NULL},
    {"extend", &wp__extend_ask__descriptor, NULL},
    {"prekeys", &wp__prekeys_put__descriptor, NULL},
    {"read", &wp__read_ask__descriptor, NULL},
    {"share", &wp__share_ask__descriptor, NULL},
};

static const struct method *method_find(struct wp_slice name)
{
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        if (wp_slice_equal(name, wp_slice(methods[i].name, strlen(methods[i].name)))) {
            return &methods[i];
        }
    }
    return NULL;
}

/* The RPC "gateways", which needs no shard. */
static int gateways_answer(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    const struct wp_published_list *published = wp_routing_published(client->gateway->routing);
    Wp__GatewaysAsk *ask;
    if (wp_schema_decode(&wp__gateways_ask__descriptor, effect->ask.question, turn->arena,
            (ProtobufCMessage **)&ask) != WP_OK) {
        return WP_E_INVALID;
    }
    wp_session_answer(&client->session, turn, "gateways", effect->ask.correlation, WP_OK,
        wp_slice(published->packed, ask->serial == published->list.serial ? 0 : published->size));
    return WP_OK;
}

/* The RPC "health", which needs no shard either. A bridge's device has the bridge's name. */
static int health_answer(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    ProtobufCMessage *health;
    if (client->session.person) {
        return WP_E_DENIED;
    }
    if (wp_schema_decode(&wp__health__descriptor, effect->ask.question, turn->arena, &health) != WP_OK) {
        return WP_E_INVALID;
    }
    wp_health_reports_put(
        &client->gateway->bridges, client->session.device, (const Wp__Health *)health, turn->now_ms);
    wp_session_answer(
        &client->session, turn, WP_HEALTH_METHOD, effect->ask.correlation, WP_OK, wp_text_slice(""));
    return WP_OK;
}

static int question_take(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    struct wp_gateway *gateway = client->gateway;
    const struct method *method = method_find(effect->ask.method);
    ProtobufCMessage *question;
    if (wp_slice_equal(effect->ask.method, wp_text_slice(WP_SEARCH_METHOD))) {
        return wp_search_begin(client, effect->ask.question, effect->ask.correlation);
    }
    if (wp_slice_equal(effect->ask.method, wp_text_slice("gateways"))) {
        return gateways_answer(client, turn, effect);
    }
    if (wp_slice_equal(effect->ask.method, wp_text_slice(WP_HEALTH_METHOD))) {
        return health_answer(client, turn, effect);
    }
    if (!method) {
        return wp_intake_question(client, turn, effect);
    }
    if (client->ask_count >= ASKS_OF_CLIENT_MAX + client->plan_asks) {
        return WP_E_FULL;
    }
    if (wp_schema_decode(method->question, effect->ask.question, turn->arena, &question) != WP_OK) {
        return WP_E_INVALID;
    }
    int refusal = method->question == &wp__push_ask__descriptor
                      ? wp_gateway_push_check(gateway, (const Wp__PushAsk *)question)
                      : WP_OK;
    if (refusal) {
        return refusal;
    }
    bool has_message = method->subject == link_subject || method->subject == act_subject;
    bool is_for_people = method->subject == forward_subject || method->subject == page_subject || has_message;
    if (is_for_people && !client->session.person) {
        return WP_E_DENIED;
    }
    const char *subject = method->subject ? method->subject(question) : NULL;
    subject = subject ? subject : client->session.user;
    if (!wp_address_valid(subject)) {
        return WP_E_INVALID;
    }
    uint32_t shard = wp_routing_shard_of(gateway->routing, subject);
    if (method->subject == ring_subject) {
        WP_TRY(ring_route(client, (const Wp__RingAsk *)question, &shard));
    }
    client->takes_signals |= method->subject == direct_subject;
    const struct wp_question asked = {.owner = client->number,
        .shard = shard,
        .user = client->session.user,
        .device = client->session.device,
        .method = method->name,
        .question = effect->ask.question,
        .is_large = has_message,
        .correlation = effect->ask.correlation};
    int error = wp_asks_add(gateway->asks, &asked, turn->now_ms);
    client->ask_count += error == WP_OK;
    return error;
}

void wp_client_ask(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    int error = question_take(client, turn, effect);
    if (!error) {
        wp_gateway_asks_pump(client->gateway);
    }
    wp_session_submitted(&client->session, turn, effect->ask.publish, error, 0);
}

int wp_client_ask_own(struct wp_client *client, uint32_t shard, const char *method,
    const ProtobufCMessage *question, uint32_t correlation)
{
    uint8_t packed[WP_ASK_QUESTION_MAX];
    if (protobuf_c_message_get_packed_size(question) > sizeof packed) {
        return WP_E_TOO_LARGE;
    }
    const struct wp_question asked = {.owner = client->number,
        .shard = shard,
        .user = client->session.user,
        .device = client->session.device,
        .method = method,
        .question = wp_slice(packed, protobuf_c_message_pack(question, packed)),
        .correlation = wp_slice(&correlation, sizeof correlation)};
    int error = wp_asks_add(client->gateway->asks, &asked, wp_gateway_now_ms());
    client->ask_count += error == WP_OK;
    return error;
}

/* The gateway's own questions have these very strings, which tells their answers from those for the device.
 */
static const char own_plan[] = "plan";
static const char own_devices[] = "devices";

int wp_gateway_plan_ask(void *context, uint64_t owner, const struct wp_plan_question *question)
{
    struct wp_gateway *gateway = context;
    struct wp_client *client = wp_gateway_client_find(gateway, owner);
    if (!client) {
        return WP_E_UNAVAILABLE;
    }
    const char *subject = question->query == WP_PLAN_REROUTE ? client->session.user : question->subject;
    uint32_t shard = wp_routing_shard_of(gateway->routing, wp_address_parse(subject).name);
    if (question->hurries && !wp_routing_shard_up(gateway->routing, shard)) {
        return WP_E_UNAVAILABLE;
    }
    if (client->plan_asks >= PLAN_ASKS_MAX) {
        return WP_E_FULL;
    }
    Wp__PlanAsk plan = WP__PLAN_ASK__INIT;
    Wp__DevicesAsk devices = WP__DEVICES_ASK__INIT;
    plan.address = devices.user = wp_lend_text(subject);
    plan.below_stat = question->query == WP_PLAN_REROUTE;
    plan.step = question->query == WP_PLAN_STEP;
    int error = question->query == WP_PLAN_KEYS
                    ? wp_client_ask_own(client, shard, own_devices, &devices.base, question->number)
                    : wp_client_ask_own(client, shard, own_plan, &plan.base, question->number);
    client->plan_asks += error == WP_OK;
    wp_gateway_asks_pump(gateway);
    return error;
}

void wp_client_refusals_record(struct wp_client *client, struct wp_session_turn *turn)
{
    struct wp_session *session = &client->session;
    Wp__RefusedPublishes question = WP__REFUSED_PUBLISHES__INIT;
    if (!wp_session_refusals_due(session, turn, &question)) {
        return;
    }
    int error = wp_client_ask_own(client, client->shard, METHOD_REFUSALS, &question.base, 0);
    if (error) {
        wp_session_refusals_recorded(session, turn, error);
    }
    wp_gateway_asks_pump(client->gateway);
}

static void refusals_answered(struct wp_client *client, struct wp_session_turn *turn, int error)
{
    struct wp_session *session = &client->session;
    int dropped = wp_session_refusals_recorded(session, turn, error);
    if (dropped) {
        wp_log(WP_LOG_WARN, "publish_dropped", "device=%s/%s protocol=3.1.1 reason=%s", session->user,
            session->device, wp_error_slug(dropped));
        wp_penalty_clear(&client->gateway->penalties, session->user, session->device);
    }
}

void wp_client_alert_announce(struct wp_client *client, const Wp__Header *header)
{
    Wp__AlertAsk ask = WP__ALERT_ASK__INIT;
    ask.key = header->alert;
    ask.order = header->alert_order;
    ask.time_s = header->alert_time_s;
    if (ask.key.len > 0 && client->ask_count < ASKS_OF_CLIENT_MAX / 2 &&
        wp_client_ask_own(client, client->shard, METHOD_ALERT, &ask.base, 0) == WP_OK) {
        wp_gateway_asks_pump(client->gateway);
    }
}

void wp_client_cancel(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    uint32_t correlation = (uint32_t)effect->cancel.publish | CANCEL_BIT;
    if (wp_client_ask_own(client, client->shard, METHOD_ALERT, &effect->cancel.ask->base, correlation)) {
        wp_session_submitted(&client->session, turn, effect->cancel.publish, WP_E_UNAVAILABLE, 0);
    }
    wp_gateway_asks_pump(client->gateway);
}

static void alert_answered(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_answer *answer)
{
    struct wp_session *session = &client->session;
    uint32_t correlation;
    memcpy(&correlation, answer->correlation.data, sizeof correlation);
    if (!(correlation & CANCEL_BIT)) {
        return;
    }
    uint64_t publish = session->publish_number - ((session->publish_number - correlation) & (CANCEL_BIT - 1));
    int error = answer->error;
    if (error == WP_E_UNKNOWN_RECIPIENT) {
        wp_session_warn(session, publish, WP_WARN_UNKNOWN_ALERT);
        error = WP_OK;
    }
    wp_session_submitted(session, turn, publish, wp_client_error_relayed(client, error), 0);
}

static int ask_send(void *context, const Wp__Ask *ask)
{
    struct wp_gateway *gateway = context;
    return wp_routing_send(gateway->routing, ask->shard, WP_LINK_CONTROL, WP_FRAME_ASK, &ask->base);
}

void wp_gateway_asks_pump(struct wp_gateway *gateway)
{
    wp_asks_pump(gateway->asks, wp_gateway_now_ms(), ask_send, gateway);
}

void wp_client_pages_submit(struct wp_client *client, struct wp_session_turn *turn)
{
    for (struct wp_session_effect submit; wp_intake_next(client, turn, &submit);) {
        wp_client_submit(client, turn, &submit);
    }
}

/* Returns false if the answer is not about a page. */
static bool page_answer_bring(struct wp_client *client, struct wp_session_turn *turn, struct wp_answer answer)
{
    answer.error = wp_client_error_relayed(client, answer.error);
    if (!wp_intake_answer(client, turn, &answer)) {
        return false;
    }
    wp_client_pages_submit(client, turn);
    wp_gateway_asks_pump(client->gateway);
    return true;
}

static void answer_bring(struct wp_gateway *gateway, const struct wp_answer *answer)
{
    if (strcmp(answer->method, WP_SEARCH_METHOD) == 0) {
        wp_search_answered(gateway, answer);
        return;
    }
    if (strcmp(answer->method, WP_METHOD_REFUSED) == 0) {
        wp_refusal_limit_reported(
            gateway->refusal_limit, answer->correlation, answer->error, wp_gateway_now_ms());
        return;
    }
    struct wp_client *client = wp_gateway_client_find(gateway, answer->owner);
    if (!client) {
        return;
    }
    struct wp_session_turn turn;
    client->ask_count--;
    if (answer->method == own_plan || answer->method == own_devices) {
        uint32_t number;
        memcpy(&number, answer->correlation.data, sizeof number);
        client->plan_asks--;
        wp_planning_answered(gateway->planning, number, answer->error, answer->payload, wp_gateway_now_ms());
        return;
    }
    wp_client_turn_begin(client, &turn);
    if (wp_previous_answer(client, &turn, answer)) {
        wp_previous_release(client, &turn, wp_client_submit);
        wp_gateway_asks_pump(gateway);
        wp_client_turn_end(client, &turn);
        return;
    }
    if (strcmp(answer->method, METHOD_REFUSALS) == 0) {
        refusals_answered(client, &turn, answer->error);
    } else if (strcmp(answer->method, METHOD_ALERT) == 0) {
        alert_answered(client, &turn, answer);
    } else if (strcmp(answer->method, WP_PUSH_METHOD) == 0 && !answer->error) {
        struct wp_slice status = answer->payload;
        int error = wp_gateway_push_status(gateway, turn.arena, &status);
        wp_session_answer(&client->session, &turn, answer->method, answer->correlation, error, status);
    } else if (strcmp(answer->method, WP_METHOD_INTEGRATIONS) == 0) {
        uint32_t correlation;
        memcpy(&correlation, answer->correlation.data, sizeof correlation);
        wp_team_lookup_answered(client, correlation, answer->error);
    } else if (!page_answer_bring(client, &turn, *answer)) {
        wp_session_answer(&client->session, &turn, answer->method, answer->correlation,
            wp_client_error_relayed(client, answer->error), answer->payload);
    }
    wp_client_turn_end(client, &turn);
}

void wp_gateway_on_ask_reply(struct wp_gateway *gateway, const Wp__AskReply *reply)
{
    struct wp_answer answer;
    if (wp_asks_reply(gateway->asks, reply, wp_gateway_now_ms(), &answer)) {
        answer_bring(gateway, &answer);
    }
}

void wp_gateway_asks_give_up(struct wp_gateway *gateway)
{
    struct wp_answer answer;
    wp_searches_tick(gateway);
    while (wp_asks_give_up(gateway->asks, wp_gateway_now_ms(), &answer)) {
        answer_bring(gateway, &answer);
    }
}

void wp_client_asks_forget(struct wp_client *client)
{
    if (client->ask_count > 0) {
        wp_asks_forget(client->gateway->asks, client->number);
        client->ask_count = client->plan_asks = 0;
    }
}
