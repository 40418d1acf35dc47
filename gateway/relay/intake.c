/* A page is looked up in its sender's ledger while its route is being chosen, and is then submitted like any
 * other message of an integration.
 *
 * The path of a page:
 *
 * a. The gateway gives the page an id: the time, and a 74-bit digest of the user, the repeat key and the
 *    content. The digest is BLAKE2b under a key derived from the cluster's, so only servers can test a guess
 *    at the text. Every release must compute the same digest. Each epoch has its own
 *    key.
 * b. The gateway asks the ledger (router/state/intake/ledger.c) for the digest, and meanwhile resolves the
 *    recipients one by one. These are reads. If the ledger has the page, the gateway answers from there. The
 *    recipients after the chosen one become Header.reroutes. Their lookups are given up after 250 to 450 ms.
 * c. A page to a user is submitted with Header.keyed. That shard's deduplication window then ignores the
 *    device and the id's time, so concurrent attempts to the same address become one message with the first
 *    id. The shard tells the ledger through its outbox, before any receipt. This takes one commit before the
 *    PUBACK.
 * d. A page to a team or a role, or to a user who will refuse it, is first claimed in the ledger. Every
 *    attempt then uses the winning claim's id and address, and completes a fan-out that was interrupted. This
 *    takes two commits.
 *
 * Submit numbers are assigned only after step b, so a repeat that the ledger answers leaves no gap in a
 * stream. The repeat of a lost page gets a later time. The deduplication window and the claim both include
 * Header.lost_ms, so concurrent repeats still become one page.
 *
 * Rules:
 *
 * 1. Nothing is decided before the ledger has answered, because a repeat gets its first answer whatever has
 *    become of the recipient.
 * 2. All attempts of a page have one id on all shards.
 * 3. Pages with the same candidates and lane, or the same alert key, are submitted in their order.
 * 4. If the repeat key is the alert key, the digest includes that key's last cancel, which is asked for
 *    first.
 * 5. A repeat of a lost page is a new page with the same digest, and Header.lost_ms tells the two apart.
 * 6. The further choices never refuse a page, and delay it by little more than REROUTE_WAIT_MS. */
#include "gateway/relay/intake.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/metric.h"
#include "base/names.h"
#include "base/try.h"
#include "gateway/mqtt/refused.h"
#include "gateway/relay/gateway_internal.h"
#include "gateway/relay/page_json.h"
#include "gateway/relay/recent_links.h"
#include "gateway/relay/reroute.h"

#define WAITING_BYTES_MAX ((size_t)4 << 20) /* Of one connection; a single page may be larger. */
#define QUESTIONS_MAX 32U
#define REROUTE_WAIT_MS 250U

/* A page, or the question "resolve", which has no envelope. */
struct page {
    TAILQ_ENTRY(page) next;
    uint64_t publish; /* 0: it is a question. */
    uint64_t line;    /* A hash of the candidates and the lane. */
    uint64_t alert;   /* A hash of the alert key; 0: none. */
    uint64_t repeat_key;
    uint64_t chosen_ms;             /* When its address was chosen; 0: not yet. */
    uint64_t lost_ms;               /* As in Header, like `passed_on`. */
    uint32_t route_ask, ledger_ask; /* The numbers of its open questions; 0: none. */
    int error;                      /* Of the ledger's shard, or of the gateway. */
    uint8_t id[WP_UUID_SIZE];
    uint8_t alert_key[WP_ALERT_SIZE]; /* Only with `awaits_cancel`. */
    Wp__Lane lane;
    bool report, passed_on;
    bool awaits_cancel; /* Its digest still lacks the last cancel. */
    bool looked_up;
    bool repeat;                   /* An earlier attempt is in the ledger. */
    bool complete;                 /* That attempt was accepted, and `route.choice` is where. */
    char claimed[WP_ADDRESS_SIZE]; /* What the ledger has for `id`. */
    struct wp_page_route route;
    const char *context; /* In `data`. */
    size_t size;
    uint8_t data[]; /* `size` bytes of the packed envelope, or of the question's Correlation Data. */
};

struct wp_intake {
    TAILQ_HEAD(, page) pages;
    size_t bytes;
    uint32_t last_ask;
    uint32_t questions; /* Of the device, without an answer. */
};

static struct wp_intake *intake_get(struct wp_client *client)
{
    if (!client->intake && (client->intake = calloc(1, sizeof *client->intake))) {
        TAILQ_INIT(&client->intake->pages);
    }
    return client->intake;
}

static void page_free(struct wp_intake *intake, struct page *page)
{
    TAILQ_REMOVE(&intake->pages, page, next);
    intake->bytes -= page->size;
    free(page);
}

void wp_intake_free(struct wp_client *client)
{
    struct page *page = client->intake ? TAILQ_FIRST(&client->intake->pages) : NULL;
    while (page) {
        struct page *next = TAILQ_NEXT(page, next);
        free(page);
        page = next;
    }
    free(client->intake);
    client->intake = NULL;
}

void wp_intake_attached(struct wp_client *client, const Wp__AttachReply *reply)
{
    client->silence_max_s = reply->silence_max_s;
    client->heard_due_ms = 0;
    client->has_digest_key = reply->fingerprint_key.len == sizeof client->digest_key;
    if (client->has_digest_key) {
        memcpy(client->digest_key, reply->fingerprint_key.data, sizeof client->digest_key);
    }
}

/* Asks the shard of `name`. */
[[nodiscard]] static int ask(struct wp_client *client, const char *name, const char *method,
    const ProtobufCMessage *question, struct wp_slice correlation, uint64_t now_ms)
{
    uint8_t packed[WP_ASK_QUESTION_MAX];
    WP_ASSERT(protobuf_c_message_get_packed_size(question) <= sizeof packed);
    const struct wp_question asked = {.owner = client->number,
        .shard = wp_routing_shard_of(client->gateway->routing, name),
        .user = client->session.user,
        .device = client->session.device,
        .method = method,
        .question = wp_slice(packed, protobuf_c_message_pack(question, packed)),
        .correlation = correlation};
    int error = wp_asks_add(client->gateway->asks, &asked, now_ms);
    client->ask_count += error == WP_OK;
    return error;
}

/* Returns the question's number, or 0 with the page's error set. */
static uint32_t page_ask(struct wp_client *client, struct page *page, const char *name, const char *method,
    const ProtobufCMessage *question, uint64_t now_ms)
{
    struct wp_intake *intake = client->intake;
    intake->last_ask += intake->last_ask == UINT32_MAX ? 2 : 1;
    int error =
        ask(client, name, method, question, wp_slice(&intake->last_ask, sizeof intake->last_ask), now_ms);
    page->error = page->error ? page->error : error;
    return error ? 0 : intake->last_ask;
}

bool wp_intake_heard(struct wp_client *client, uint64_t now_ms)
{
    const Wp__CommandWatch question = WP__COMMAND_WATCH__INIT;
    if (client->silence_max_s == 0 || now_ms < client->heard_due_ms ||
        ask(client, client->session.user, "heard", &question.base, wp_slice(NULL, 0), now_ms)) {
        return false;
    }
    client->heard_due_ms = now_ms + wp_heard_interval_ms(client->silence_max_s);
    return true;
}

static Wp__LedgerEntry entry_of(const struct page *page)
{
    Wp__LedgerEntry entry = WP__LEDGER_ENTRY__INIT;
    entry.address = wp_lend_text(page->route.choice.address);
    entry.lane = page->lane;
    entry.repeat_key = page->repeat_key;
    entry.context = wp_lend_text(page->context);
    entry.recipients = page->route.choice.recipients;
    entry.fallback = page->route.choice.fallback;
    entry.report = page->report;
    entry.lost_ms = page->lost_ms;
    entry.passed_on = page->passed_on;
    return entry;
}

static bool needs_claim(const struct page *page)
{
    const struct wp_page_choice *choice = &page->route.choice;
    return page->publish && !page->route.error && strcmp(page->claimed, choice->address) != 0 &&
           (choice->unusable || wp_address_parse(choice->address).kind != WP_ADDRESS_USER);
}

static bool has_route(const struct page *page)
{
    return page->route.chosen || !page->route.question[0];
}

static bool question_is_answerable(const struct wp_client *client, const struct wp_page_route *route)
{
    const struct wp_routing *routing = client->gateway->routing;
    const char *name = wp_address_parse_chat(route->question).name;
    return wp_routing_shard_up(routing, wp_routing_shard_of(routing, name));
}

/* Asks what the page needs to know next. */
static void page_advance(struct wp_client *client, struct page *page, uint64_t now_ms)
{
    struct wp_page_route *route = &page->route;
    if (page->error || page->complete) {
        return;
    }
    if (route->chosen && !page->chosen_ms) {
        page->chosen_ms = now_ms;
    }
    while (
        route->chosen && route->question[0] && !page->route_ask && !question_is_answerable(client, route)) {
        wp_page_route_answer(route, &(Wp__Target)WP__TARGET__INIT, false);
    }
    if (route->question[0] && !page->route_ask) {
        Wp__TargetAsk question = WP__TARGET_ASK__INIT;
        question.name = route->question;
        question.named_ms = route->named_ms;
        page->route_ask = page_ask(
            client, page, wp_address_parse_chat(route->question).name, "target", &question.base, now_ms);
        if (route->chosen) {
            page->error = WP_OK;
        }
    }
    if (!page->ledger_ask && page->awaits_cancel) {
        Wp__AlertAsk question = WP__ALERT_ASK__INIT;
        question.key = wp_lend_bytes(page->alert_key, sizeof page->alert_key);
        page->ledger_ask = page_ask(client, page, client->session.user, "cancelled", &question.base, now_ms);
    } else if (!page->ledger_ask && (!page->looked_up || (has_route(page) && needs_claim(page)))) {
        Wp__LedgerEntry question = WP__LEDGER_ENTRY__INIT;
        question = page->looked_up ? entry_of(page) : question;
        question.id = wp_lend_bytes(page->id, sizeof page->id);
        question.repeat_key = page->repeat_key;
        page->ledger_ask = page_ask(
            client, page, client->session.user, page->looked_up ? "claim" : "lookup", &question.base, now_ms);
    }
}

[[nodiscard]] static int sender_check(const struct wp_client *client)
{
    return client->session.person ? WP_E_DENIED : WP_OK;
}

/* Returns NULL when out of memory. */
static struct page *page_add(
    struct wp_intake *intake, const struct wp_page_request *request, Wp__Lane lane, size_t size)
{
    struct page *page = malloc(sizeof *page + size + request->context.size + 1);
    if (!page) {
        return NULL;
    }
    char *context = (char *)page->data + size;
    *page = (struct page){.lane = lane, .report = request->report, .context = context, .size = size};
    if (request->context.size > 0) {
        memcpy(context, request->context.data, request->context.size);
    }
    context[request->context.size] = '\0';
    wp_page_route_begin(&page->route, request, lane == WP__LANE__STAT);
    TAILQ_INSERT_TAIL(&intake->pages, page, next);
    intake->bytes += size;
    return page;
}

static void hash_add(crypto_generichash_state *state, struct wp_slice field)
{
    uint8_t size[sizeof(uint64_t)];
    wp_put_u64le(size, field.size);
    crypto_generichash_update(state, size, sizeof size);
    crypto_generichash_update(state, field.data, field.size);
}

/* Gives the page the digest that its repeats will have, at any gateway. Every release must compute the same.
 */
static void digest_set(const struct wp_client *client, const struct wp_page_request *request,
    const Wp__Envelope *envelope, struct page *page)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    crypto_generichash_state state;
    crypto_generichash_init(&state, client->digest_key, sizeof client->digest_key, sizeof hash);
    hash_add(&state, wp_text_slice(WP_BUG_IS(REPEAT_PER_DEVICE_AT_GATEWAY) ? client->session.device : ""));
    hash_add(&state, wp_text_slice(client->session.user));
    hash_add(&state, request->repeat_key);
    crypto_generichash_state of_key = state;
    crypto_generichash_final(&of_key, hash, sizeof hash);
    page->repeat_key = wp_get_u64le(hash) | 1;
    if (!WP_BUG_IS(OTHER_CONTENT_IS_REPEAT)) {
        hash_add(&state, request->repeat_content);
    }
    if (request->repeat_content.size == 0 && !WP_BUG_IS(OTHER_CONTENT_IS_REPEAT)) {
        const uint8_t lane = (uint8_t)(page->lane - envelope->header->lanes_raised);
        hash_add(&state, wp_slice(&lane, sizeof lane));
        hash_add(&state, wp_slice(envelope->body.data, envelope->body.len));
        for (uint32_t i = 0; i < request->name_count; i++) {
            hash_add(&state, request->names[i]);
        }
    }
    crypto_generichash_final(&state, hash, sizeof hash);
    wp_uuid7_make(wp_uuid7_time_ms(page->id), hash, page->id);
}

static void cancel_handle(struct page *page, const Wp__AlertAsk *last)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    page->awaits_cancel = false;
    if (last->cancel.len == WP_UUID_SIZE) {
        crypto_generichash(hash, sizeof hash, page->id + WP_PAGE_DIGEST_AT, WP_PAGE_DIGEST_SIZE,
            last->cancel.data, last->cancel.len);
        wp_uuid7_make(wp_uuid7_time_ms(page->id), hash, page->id);
        page->repeat_key = (page->repeat_key ^ wp_get_u64le(last->cancel.data)) | 1;
    }
}

int wp_intake_page(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    const Wp__Envelope *envelope = effect->submit.envelope;
    const Wp__Header *header = envelope->header;
    const struct wp_page_request *request = effect->submit.page;
    int error = sender_check(client);
    if (error || !client->has_digest_key) {
        return error ? error : WP_E_UNAVAILABLE;
    }
    struct wp_intake *intake = intake_get(client);
    size_t size = wp__envelope__get_packed_size(envelope);
    if (intake && intake->bytes > 0 && intake->bytes + size > WAITING_BYTES_MAX) {
        return WP_E_FULL;
    }
    struct page *page = intake ? page_add(intake, request, header->lane, size) : NULL;
    if (!page) {
        return WP_E_NOMEM;
    }
    wp__envelope__pack(envelope, page->data);
    page->publish = effect->submit.publish;
    page->route.lists_reroutes = client->session.passes_on;
    page->alert = header->alert.len ? wp_names_hash(wp_slice(header->alert.data, header->alert.len)) | 1 : 0;
    page->line = header->lane;
    for (uint32_t i = 0; i < page->route.name_count; i++) {
        page->line = page->line * 31 + wp_names_hash(wp_text_slice(page->route.names[i]));
    }
    memcpy(page->id, header->message_id.data, sizeof page->id);
    if (request->repeat_key.size > 0) {
        digest_set(client, request, envelope, page);
    }
    if (request->until_cancel && header->alert.len == sizeof page->alert_key) {
        page->awaits_cancel = true;
        memcpy(page->alert_key, header->alert.data, sizeof page->alert_key);
    }
    page_advance(client, page, turn->now_ms);
    error = page->error;
    if (error) { /* An answer to its other question finds no page. */
        page_free(intake, page);
    }
    return error;
}

static void resolve_answer(struct wp_client *client, struct wp_session_turn *turn, const struct page *page)
{
    struct wp_slice json = {0};
    int error = page->error ? page->error : page->route.error;
    error = error ? error : wp_resolve_answer_write(&page->route.choice, turn->arena, &json);
    wp_session_answer(&client->session, turn, "resolve", wp_slice(page->data, page->size), error, json);
    client->intake->questions--;
}

[[nodiscard]] static int resolve_handle(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    struct wp_page_request request;
    struct wp_slice correlation = effect->ask.correlation;
    bool stat;
    int error = wp_resolve_question_read(effect->ask.question, turn->arena, &request, &stat);
    if (error || correlation.size > WP_ASK_CORRELATION_MAX) {
        return error ? error : WP_E_TOO_LARGE;
    }
    struct page *page =
        page_add(client->intake, &request, stat ? WP__LANE__STAT : WP__LANE__ROUTINE, correlation.size);
    if (!page) {
        return WP_E_NOMEM;
    }
    memcpy(page->data, correlation.data, correlation.size);
    page_advance(client, page, turn->now_ms);
    error = page->error;
    if (error) {
        page_free(client->intake, page);
    }
    return error;
}

[[nodiscard]] static int previous_handle(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    Wp__PreviousAsk question;
    WP_TRY(wp_previous_question_read(effect->ask.question, client->session.user, turn->arena, &question));
    uint32_t cursor = 0;
    const char *address =
        wp_recent_links_next(client->gateway->recent_links, &question, turn->now_ms, &cursor);
    if (!address) {
        return ask(
            client, client->session.user, "previous", &question.base, effect->ask.correlation, turn->now_ms);
    }
    struct wp_slice json;
    WP_TRY(wp_previous_address_write(address, turn->arena, &json));
    wp_session_answer(&client->session, turn, "previous", effect->ask.correlation, WP_OK, json);
    client->intake->questions--;
    return WP_OK;
}

[[nodiscard]] static int state_handle(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    Wp__LedgerEntry question;
    int error = wp_state_question_read(effect->ask.question, turn->arena, &question);
    return error ? error
                 : ask(client, client->session.user, "state", &question.base, effect->ask.correlation,
                       turn->now_ms);
}

[[nodiscard]] static int changes_handle(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    Wp__ChangesAsk question;
    int error = wp_changes_question_read(effect->ask.question, turn->arena, &question);
    return error ? error
                 : ask(client, client->session.user, "changes", &question.base, effect->ask.correlation,
                       turn->now_ms);
}

/* The device has itself refused pages of the system behind it. */
[[nodiscard]] static int refused_handle(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    uint32_t count;
    WP_TRY(sender_check(client));
    WP_TRY(wp_refused_question_read(effect->ask.question, &count));
    wp_reroute_count(client, "", count);
    wp_session_answer(
        &client->session, turn, WP_METHOD_REFUSED, effect->ask.correlation, WP_OK, wp_text_slice("{}"));
    return WP_OK;
}

static const struct rpc {
    const char *method;
    int (*take)(
        struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect);
    /* For a question that goes to a shard under the same name. */
    int (*answer_write)(struct wp_slice packed, struct wp_arena *arena, struct wp_slice *ret_json);
} rpcs[] = {
    {"resolve", resolve_handle, NULL},
    {"previous", previous_handle, wp_previous_answer_write},
    {"state", state_handle, wp_state_answer_write},
    {"changes", changes_handle, wp_changes_answer_write},
};

static const struct rpc *rpc_find(struct wp_slice method)
{
    for (size_t i = 0; i < sizeof rpcs / sizeof rpcs[0]; i++) {
        if (wp_slice_equal(method, wp_text_slice(rpcs[i].method))) {
            return &rpcs[i];
        }
    }
    return NULL;
}

int wp_intake_question(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    const struct rpc *rpc = rpc_find(effect->ask.method);
    if (effect->ask.correlation.size == 0) { /* Only `wp/v1/heard` has none. */
        (void)wp_intake_heard(client, turn->now_ms);
        return sender_check(client);
    }
    if (wp_slice_equal(effect->ask.method, wp_text_slice(WP_METHOD_REFUSED))) {
        return refused_handle(client, turn, effect);
    }
    int error = rpc ? sender_check(client) : WP_E_NOT_FOUND;
    if (error) {
        return error;
    }
    struct wp_intake *intake = intake_get(client);
    if (!intake) {
        return WP_E_NOMEM;
    }
    if (intake->questions == QUESTIONS_MAX) {
        return WP_E_FULL;
    }
    intake->questions++;
    error = rpc->take(client, turn, effect);
    if (error) {
        intake->questions--;
    }
    return error;
}

static void target_handle(struct wp_client *client, struct page *page, const Wp__Target *target)
{
    wp_page_route_answer(
        &page->route, target, wp_rules_allow(client->session.rules, wp_address_parse(target->address)));
}

static void earlier_handle(struct page *page, const Wp__LedgerEntry *earlier)
{
    bool is_claim = page->looked_up;
    page->looked_up = true;
    if (!earlier || earlier->id.len != WP_UUID_SIZE || !wp_address_well_formed(earlier->address)) {
        page->error = earlier || is_claim ? WP_E_UNAVAILABLE : WP_OK;
        return;
    }
    if (earlier->lost && !is_claim) {
        page->lost_ms = wp_uuid7_time_ms(earlier->id.data);
        page->passed_on = earlier->passed_on;
        uint64_t made_ms = MAX(wp_uuid7_time_ms(page->id), page->lost_ms + 1);
        wp_uuid7_make(made_ms, earlier->id.data + WP_PAGE_DIGEST_AT, page->id);
        return;
    }
    page->lost_ms = earlier->lost_ms;
    page->passed_on = earlier->lost_ms && earlier->passed_on;
    bool ours = is_claim && memcmp(page->id, earlier->id.data, WP_UUID_SIZE) == 0;
    memcpy(page->id, earlier->id.data, WP_UUID_SIZE);
    (void)snprintf(page->claimed, sizeof page->claimed, "%s", earlier->address);
    page->complete = earlier->complete;
    if (earlier->complete) {
        page->repeat = true;
        page->route.choice = (struct wp_page_choice){.fallback = earlier->fallback};
        memcpy(page->route.choice.address, page->claimed, sizeof page->claimed);
    } else if (!ours && wp_address_parse(earlier->address).kind != WP_ADDRESS_USER) {
        /* Some members may have it, so the others are to get it too. A user's shard would have told. */
        page->repeat = true;
        page->route_ask = 0;
        page->chosen_ms = 0;
        wp_page_route_pin(&page->route, earlier);
    }
}

static void page_answered(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_answer *answer)
{
    uint32_t number = 0;
    if (!client->intake || answer->correlation.size != sizeof number) {
        return;
    }
    memcpy(&number, answer->correlation.data, sizeof number);
    struct page *page = TAILQ_FIRST(&client->intake->pages);
    while (page && page->route_ask != number && page->ledger_ask != number) {
        page = TAILQ_NEXT(page, next);
    }
    if (!page || page->complete || page->error) {
        return;
    }
    bool is_target = page->route_ask == number;
    ProtobufCMessage *message = NULL;
    const ProtobufCMessageDescriptor *kind = is_target             ? &wp__target__descriptor
                                             : page->awaits_cancel ? &wp__alert_ask__descriptor
                                                                   : &wp__lookup__descriptor;
    int error =
        answer->error ? answer->error : wp_schema_decode(kind, answer->payload, turn->arena, &message);
    *(is_target ? &page->route_ask : &page->ledger_ask) = 0;
    if (error && is_target && page->route.chosen) {
        wp_page_route_answer(&page->route, &(Wp__Target)WP__TARGET__INIT, false);
    } else if (error && is_target) { /* It does not matter if the page is a repeat. */
        page->route.question[0] = '\0';
        page->route.error = error;
        page->route.detail = NULL;
    } else if (error) {
        page->error = error;
    } else if (is_target) {
        target_handle(client, page, (const Wp__Target *)message);
    } else if (page->awaits_cancel) {
        cancel_handle(page, (const Wp__AlertAsk *)message);
    } else {
        earlier_handle(page, ((const Wp__Lookup *)message)->earlier);
    }
    page_advance(client, page, turn->now_ms);
}

bool wp_intake_answer(struct wp_client *client, struct wp_session_turn *turn, const struct wp_answer *answer)
{
    const char *method = answer->method;
    const struct rpc *rpc = rpc_find(wp_text_slice(method));
    if (rpc) {
        struct wp_slice json = {0};
        int error = answer->error ? answer->error : rpc->answer_write(answer->payload, turn->arena, &json);
        wp_session_answer(&client->session, turn, method, answer->correlation, error, json);
        client->intake->questions--;
    } else if (strcmp(method, "heard") == 0) {
        client->heard_due_ms = answer->error ? 0 : client->heard_due_ms;
    } else if (strcmp(method, "target") == 0 || strcmp(method, "lookup") == 0 ||
               strcmp(method, "claim") == 0 || strcmp(method, "cancelled") == 0) {
        page_answered(client, turn, answer);
    } else {
        return false;
    }
    return true;
}

static bool must_follow(const struct wp_intake *intake, const struct page *page)
{
    const struct page *before = TAILQ_FIRST(&intake->pages);
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): page_free unlinks what it frees. */
    while (before != page && (!before->publish || (before->line != page->line &&
                                                      (!page->alert || before->alert != page->alert)))) {
        before = TAILQ_NEXT(before, next);
    }
    return before != page;
}

static bool is_decided(const struct wp_intake *intake, const struct page *page, uint64_t now_ms)
{
    if (page->error || page->complete) {
        return true;
    }
    bool waited = page->route.chosen && now_ms - page->chosen_ms >= REROUTE_WAIT_MS;
    return !page->ledger_ask && (!page->route.question[0] || waited) &&
           (page->route.error || !page->publish || !must_follow(intake, page));
}

[[nodiscard]] static int reroute_fill(
    const struct wp_page_route *route, struct wp_arena *arena, Wp__Header *header)
{
    header->skips_fallback = route->own_fallback || route->choice.fallback;
    if (route->reroute_count == 0) {
        return WP_OK;
    }
    struct listed {
        Wp__Choice choice;
        char address[WP_ADDRESS_SIZE];
    } *listed = wp_arena_alloc(arena, route->reroute_count * sizeof *listed);
    header->reroutes = (Wp__Choice **)wp_arena_alloc(arena, route->reroute_count * sizeof(Wp__Choice *));
    if (!listed || !header->reroutes) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < route->reroute_count; i++) {
        Wp__Choice *choice = &listed[i].choice;
        wp__choice__init(choice);
        choice->address = memcpy(listed[i].address, route->reroutes[i].address, WP_ADDRESS_SIZE);
        choice->named_ms = route->reroutes[i].named_ms ? route->reroutes[i].named_ms : header->received_ms;
        header->reroutes[header->n_reroutes++] = choice;
    }
    return WP_OK;
}

/* Makes the page's envelope for `to`. `is_diverted`: it goes to somebody whom the sender did not mean. */
[[nodiscard]] static int envelope_open(const struct page *page, struct wp_address to, bool is_diverted,
    struct wp_arena *arena, Wp__Envelope **ret_envelope)
{
    char *name = wp_arena_alloc(arena, strlen(to.name) + 1);
    Wp__Envelope *envelope;
    if (!name || wp_schema_decode(&wp__envelope__descriptor, wp_slice(page->data, page->size), arena,
                     (ProtobufCMessage **)&envelope)) {
        return WP_E_NOMEM;
    }
    if (is_diverted && page->route.candidate_count > 0) {
        WP_TRY(wp_intended_append(wp_text_slice(page->route.names[0]), arena, envelope));
    }
    Wp__Header *header = envelope->header;
    memcpy(header->message_id.data, page->id, WP_UUID_SIZE);
    header->recipient = memcpy(name, to.name, strlen(to.name) + 1);
    header->to_team = to.kind == WP_ADDRESS_TEAM;
    header->to_role = to.kind == WP_ADDRESS_ROLE;
    header->keyed = true;
    header->lost_ms = page->lost_ms;
    header->passed_on = page->passed_on;
    if (page->route.lists_reroutes && page->route.meant_for[0]) {
        char *meant_for = wp_arena_alloc(arena, WP_ADDRESS_SIZE);
        if (!meant_for) {
            return WP_E_NOMEM;
        }
        header->meant_for = memcpy(meant_for, page->route.meant_for, WP_ADDRESS_SIZE);
    }
    *ret_envelope = envelope;
    return WP_OK;
}

[[nodiscard]] static int envelope_address(
    const struct page *page, struct wp_arena *arena, Wp__Envelope **ret_envelope)
{
    const struct wp_address to = wp_address_parse(page->route.choice.address);
    const Wp__LedgerEntry entry = entry_of(page);
    uint8_t *packed = wp_arena_alloc(arena, wp__ledger_entry__get_packed_size(&entry));
    uint8_t *lost_id = wp_arena_alloc(arena, WP_UUID_SIZE);
    Wp__Envelope *envelope;
    if (!packed || !lost_id) {
        return WP_E_NOMEM;
    }
    WP_TRY(envelope_open(page, to, page->route.choice.fallback, arena, &envelope));
    Wp__Header *header = envelope->header;
    if (to.kind == WP_ADDRESS_USER) {
        header->ledger_entry = wp_lend_bytes(packed, wp__ledger_entry__pack(&entry, packed));
    }
    if (page->route.lists_reroutes) {
        WP_TRY(reroute_fill(&page->route, arena, header));
    }
    /* The lost STAT is still open, and an answer to this one is to end it. An alert key does that itself. */
    if (page->lost_ms && page->lane == WP__LANE__STAT && !page->alert && to.kind == WP_ADDRESS_USER) {
        wp_uuid7_make(page->lost_ms, page->id + WP_PAGE_DIGEST_AT, lost_id);
        header->resends = wp_lend_bytes(lost_id, WP_UUID_SIZE);
    }
    *ret_envelope = envelope;
    return WP_OK;
}

/* The envelope of a page that nobody can take, for the last resort. NULL when out of memory. */
static Wp__Envelope *unrouted_open(
    const struct wp_client *client, const struct page *page, struct wp_arena *arena)
{
    const struct wp_page_route *route = &page->route;
    struct wp_address to = wp_address_parse_chat(route->names[0]);
    if (route->candidate_count == 0 || !wp_address_valid(to.name) || route->error == WP_E_PLAIN_REFUSED) {
        to = (struct wp_address){WP_ADDRESS_USER, client->session.user};
    } else if (to.kind == WP_ADDRESS_NONE) {
        to.kind = WP_ADDRESS_USER;
    }
    Wp__Envelope *envelope;
    if (envelope_open(page, to, true, arena, &envelope)) {
        return NULL;
    }
    envelope->header->skips_fallback = true; /* It has been tried. */
    return envelope;
}

/* Returns the envelope to submit, or NULL if the page has been answered. A refusal goes into `submit`. */
static Wp__Envelope *page_release(struct wp_client *client, struct wp_session_turn *turn,
    const struct page *page, struct wp_session_effect *submit)
{
    struct wp_session_publish *publish = wp_session_publish_find(&client->session, page->publish);
    Wp__Envelope *envelope = NULL;
    if (!publish) {
        return NULL;
    }
    int error = page->complete ? WP_OK : page->error ? page->error : page->route.error;
    if (error && !page->error && page->route.detail) {
        wp_metric_add(WP_M_PAGES_UNROUTED, 1);
        submit->submit.refusal = error;
        submit->submit.detail = page->route.detail;
        envelope = unrouted_open(client, page, turn->arena);
        if (!envelope) {
            wp_session_refuse(&client->session, turn, page->publish, error, page->route.detail);
        }
        return envelope;
    }
    error = error || page->complete ? error : envelope_address(page, turn->arena, &envelope);
    if (!error) {
        const struct wp_address to = wp_address_parse(page->route.choice.address);
        memcpy(publish->id, page->id, sizeof publish->id);
        (void)snprintf(publish->recipient, sizeof publish->recipient, "%.64s", to.name);
        publish->copied = to.kind == WP_ADDRESS_TEAM;
        publish->page =
            (struct wp_session_page){true, page->route.choice.fallback, page->repeat, (uint8_t)to.kind};
        wp_metric_add(WP_M_PAGES_REPEATED, page->complete);
    }
    if (!envelope) {
        wp_session_submitted(&client->session, turn, page->publish, error, 0);
    }
    return envelope;
}

bool wp_intake_next(
    struct wp_client *client, struct wp_session_turn *turn, struct wp_session_effect *ret_submit)
{
    struct wp_intake *intake = client->intake;
    for (struct page *page = intake ? TAILQ_FIRST(&intake->pages) : NULL, *next; page; page = next) {
        next = TAILQ_NEXT(page, next);
        if (!is_decided(intake, page, turn->now_ms)) {
            continue;
        }
        struct wp_session_effect submit = {.kind = WP_SESSION_SUBMIT, .submit.publish = page->publish};
        if (page->publish) {
            submit.submit.envelope = page_release(client, turn, page, &submit);
        } else {
            resolve_answer(client, turn, page);
        }
        page_free(intake, page);
        if (submit.submit.envelope) {
            *ret_submit = submit;
            return true;
        }
    }
    return false;
}

bool wp_intake_accepted(struct wp_client *client, const struct wp_submit_answer *answer, uint64_t now_ms)
{
    struct wp_session_publish *publish = wp_session_publish_find(&client->session, answer->publish);
    if (!publish || !publish->page.routed) {
        return false;
    }
    if (answer->first_ms && publish->page.kind == WP_ADDRESS_USER) {
        uint8_t digest[WP_PAGE_DIGEST_SIZE];
        /* The gateway's own second sending of one attempt is not the sender's repeat. */
        publish->page.repeat |= !answer->resent || answer->first_ms != wp_uuid7_time_ms(publish->id);
        memcpy(digest, publish->id + WP_PAGE_DIGEST_AT, sizeof digest);
        wp_uuid7_make(answer->first_ms, digest, publish->id);
    }
    wp_metric_add(publish->page.repeat ? WP_M_PAGES_REPEATED : WP_M_PAGES, 1);
    wp_metric_add(WP_M_PAGES_FALLBACK, publish->page.fallback && !publish->page.repeat);
    Wp__LedgerEntry complete = WP__LEDGER_ENTRY__INIT;
    complete.id = wp_lend_bytes(publish->id, sizeof publish->id);
    return publish->page.kind != WP_ADDRESS_USER &&
           ask(client, client->session.user, "claim", &complete.base, wp_slice(NULL, 0), now_ms) == WP_OK;
}
