/* A page's state is the word of its event with the highest rank, so it does not depend on the order in which
 * the shards' news arrived. */
#include "gateway/relay/page_json.h"

#include <jansson.h>
#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "gateway/mqtt/take_back.h"
#include "gateway/mqtt/topic.h"
#include "gateway/upstream/asks.h"
#include "proto/schema.h"
#include "proto/uuid.h"

#define CHANGES_DEFAULT 16
#define REFUSED_MAX 1000000

#define STATE(name) WP__RECEIPT_STATE__##name

/* When an event speaks for the whole page. */
enum scope { ALWAYS, IF_ALL_FAILED, IF_ALONE, NEVER };

/* In ascending rank. */
static const struct word {
    Wp__ReceiptState state;
    enum scope scope;
    const char *word;
    const char *by;
} words[] = {
    {STATE(PAGE_ACCEPTED), ALWAYS, "accepted", NULL},
    {STATE(ROUTED), NEVER, "routed", NULL},
    {STATE(DELAYED), NEVER, "delayed", NULL},
    {STATE(COVERED), NEVER, "covered", NULL},
    {STATE(COVERED_TEAM), NEVER, "covered", NULL},
    {STATE(EXPIRED), IF_ALL_FAILED, "expired", NULL},
    {STATE(REFUSED), IF_ALL_FAILED, "refused", NULL},
    {STATE(DELIVERED), ALWAYS, "delivered", NULL},
    {STATE(PAGE_READ), ALWAYS, "read", NULL},
    {STATE(DECLINED), IF_ALONE, "declined", NULL},
    {STATE(OVERDUE), ALWAYS, "overdue", NULL},
    {STATE(OVERDUE_TEAM), ALWAYS, "overdue", NULL},
    {STATE(OVERDUE_ROLE), ALWAYS, "overdue", NULL},
    {STATE(ACKNOWLEDGED_DELIVERY), ALWAYS, "settled", NULL},
    {STATE(CLOSED), ALWAYS, "closed", NULL},
    {STATE(CLOSED_TEAM), ALWAYS, "closed", NULL},
    {STATE(CLOSED_ROLE), ALWAYS, "closed", NULL},
    {STATE(REPLACED), ALWAYS, "replaced", NULL},
    {STATE(CANCELLED), ALWAYS, "cancelled", NULL},
    {STATE(ACKNOWLEDGED_COVER), ALWAYS, "acknowledged", "cover"},
    {STATE(ACKNOWLEDGED), ALWAYS, "acknowledged", "recipient"},
};

/* NULL for a state of a later release. */
static const struct word *word_of(const Wp__LedgerEvent *event)
{
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (words[i].state == event->state) {
            return &words[i];
        }
    }
    return NULL;
}

/* An empty payload is an empty object. Returns NULL if it is not JSON. */
static json_t *question_load(struct wp_slice json)
{
    if (json.size > (size_t)WP_ASK_QUESTION_MAX) {
        return NULL;
    }
    return json.size ? json_loadb((const char *)json.data, json.size, JSON_REJECT_DUPLICATES, NULL)
                     : json_object();
}

/* Takes `answer`. */
[[nodiscard]] static int answer_dump(json_t *answer, struct wp_arena *arena, struct wp_slice *ret_json)
{
    size_t size = answer ? json_dumpb(answer, NULL, 0, JSON_COMPACT) : 0;
    char *text = size ? wp_arena_alloc(arena, size) : NULL;
    if (text) {
        *ret_json = wp_slice(text, json_dumpb(answer, text, size, JSON_COMPACT));
    }
    json_decref(answer);
    return text ? WP_OK : WP_E_NOMEM;
}

[[nodiscard]] static int string_copy(const json_t *string, struct wp_arena *arena, struct wp_slice *ret_text)
{
    if (!json_is_string(string)) {
        return WP_E_INVALID;
    }
    size_t size = json_string_length(string);
    void *copy = wp_arena_alloc(arena, size + 1);
    if (!copy) {
        return WP_E_NOMEM;
    }
    *ret_text = wp_slice(memcpy(copy, json_string_value(string), size), size);
    return WP_OK;
}

int wp_resolve_question_read(
    struct wp_slice json, struct wp_arena *arena, struct wp_page_request *ret_request, bool *ret_stat)
{
    json_t *question = question_load(json);
    json_t *names = NULL;
    json_t *fallback = NULL;
    struct wp_page_request request = {0};
    int stat = 0;
    bool valid =
        json_unpack(question, "{s:o, s?o, s?b !}", "to", &names, "fallback", &fallback, "stat", &stat) == 0 &&
        json_is_array(names) && json_array_size(names) <= WP_PAGE_NAMES_MAX;
    int error = !valid ? WP_E_INVALID : fallback ? string_copy(fallback, arena, &request.fallback) : WP_OK;
    for (; !error && request.name_count < json_array_size(names); request.name_count++) {
        error =
            string_copy(json_array_get(names, request.name_count), arena, &request.names[request.name_count]);
    }
    json_decref(question);
    if (!error) {
        *ret_request = request;
        *ret_stat = stat;
    }
    return error;
}

int wp_resolve_answer_write(
    const struct wp_page_choice *choice, struct wp_arena *arena, struct wp_slice *ret_json)
{
    return answer_dump(
        json_pack("{s:s, s:b}", "to", choice->address, "fallback", choice->fallback), arena, ret_json);
}

[[nodiscard]] static int previous_question_take(
    json_t *question, const char *sender, struct wp_arena *arena, Wp__PreviousAsk *ask)
{
    const char *key = "", *report = "", *lane = "routine";
    if (json_unpack(question, "{s:s !}", "alert", &key) == 0) {
        ask->alert = wp_arena_alloc(arena, sizeof *ask->alert);
        if (!ask->alert) {
            return WP_E_NOMEM;
        }
        wp__alert_ask__init(ask->alert);
        return wp_page_key_hash(arena, sender, wp_text_slice(key), &ask->alert->key);
    }
    if (json_unpack(question, "{s:s, s?s, s?s !}", "link", &key, "report", &report, "lane", &lane) != 0 ||
        wp_lane_parse(wp_text_slice(lane), &ask->lane_min) != WP_OK) {
        return WP_E_INVALID;
    }
    if (report[0]) {
        WP_TRY(wp_link_report_hash(arena, sender, wp_text_slice(report), &ask->link_report));
    }
    return wp_page_key_hash(arena, sender, wp_text_slice(key), &ask->link_key);
}

int wp_previous_question_read(
    struct wp_slice json, const char *sender, struct wp_arena *arena, Wp__PreviousAsk *ret_ask)
{
    json_t *question = question_load(json);
    Wp__PreviousAsk ask = WP__PREVIOUS_ASK__INIT;
    int error = previous_question_take(question, sender, arena, &ask);
    json_decref(question);
    if (!error) {
        *ret_ask = ask;
    }
    return error;
}

int wp_previous_address_write(const char *address, struct wp_arena *arena, struct wp_slice *ret_json)
{
    const char *prefix = "";
    if (wp_address_parse(address).kind == WP_ADDRESS_USER) {
        prefix = "@"; /* Otherwise wp-to would first try it as an alias. */
    }
    return answer_dump(json_pack("{s:s+}", "to", prefix, address), arena, ret_json);
}

int wp_previous_answer_write(struct wp_slice packed, struct wp_arena *arena, struct wp_slice *ret_json)
{
    Wp__Previous *previous;
    if (wp_schema_decode(&wp__previous__descriptor, packed, arena, (ProtobufCMessage **)&previous)) {
        return WP_E_INVALID;
    }
    const Wp__TraceHead *page = NULL;
    if (previous->n_pages > 0) {
        page = previous->pages[0];
    }
    for (size_t i = 0; i < previous->n_earlier; i++) {
        if (!page || previous->earlier[i]->lane > page->lane) {
            page = previous->earlier[i];
        }
    }
    if (!page) {
        return answer_dump(json_object(), arena, ret_json);
    }
    return wp_previous_address_write(page->address, arena, ret_json);
}

int wp_state_question_read(struct wp_slice json, struct wp_arena *arena, Wp__LedgerEntry *ret_page)
{
    uint8_t *id = wp_arena_alloc(arena, WP_UUID_SIZE);
    if (!id) {
        return WP_E_NOMEM;
    }
    json_t *question = question_load(json);
    const char *text = NULL;
    int error =
        json_unpack(question, "{s:s !}", "id", &text) ? WP_E_INVALID : wp_uuid_parse(wp_text_slice(text), id);
    json_decref(question);
    if (!error) {
        wp__ledger_entry__init(ret_page);
        ret_page->id = wp_lend_bytes(id, WP_UUID_SIZE);
    }
    return error;
}

int wp_changes_question_read(struct wp_slice json, struct wp_arena *arena, Wp__ChangesAsk *ret_ask)
{
    Wp__ChangesAsk ask = WP__CHANGES_ASK__INIT;
    ask.confirm = wp_arena_alloc(arena, WP_CHANGES_MAX * sizeof *ask.confirm);
    if (!ask.confirm) {
        return WP_E_NOMEM;
    }
    json_t *question = question_load(json);
    json_t *confirm = NULL;
    json_int_t count = CHANGES_DEFAULT;
    json_int_t hold_s = 0;
    bool valid = json_unpack(question, "{s?o, s?I, s?I !}", "confirm", &confirm, "count", &count, "hold_s",
                     &hold_s) == 0 &&
                 (!confirm || json_is_array(confirm)) && json_array_size(confirm) <= WP_CHANGES_MAX &&
                 count >= 0 && count <= WP_CHANGES_MAX && hold_s >= 0 && hold_s <= WP_CHANGES_HOLD_S_MAX;
    for (; valid && ask.n_confirm < json_array_size(confirm); ask.n_confirm++) {
        const json_t *sequence = json_array_get(confirm, ask.n_confirm);
        valid = json_is_integer(sequence) && json_integer_value(sequence) >= 0;
        ask.confirm[ask.n_confirm] = (uint64_t)json_integer_value(sequence);
    }
    json_decref(question);
    if (!valid) {
        return WP_E_INVALID;
    }
    ask.count = (uint32_t)count;
    ask.hold_s = (uint32_t)hold_s;
    *ret_ask = ask;
    return WP_OK;
}

int wp_refused_question_read(struct wp_slice json, uint32_t *ret_count)
{
    json_t *question = question_load(json);
    json_int_t count = 0;
    bool valid = json_unpack(question, "{s:I !}", "count", &count) == 0 && count > 0 && count <= REFUSED_MAX;
    json_decref(question);
    if (!valid) {
        return WP_E_INVALID;
    }
    *ret_count = (uint32_t)count;
    return WP_OK;
}

static const char *error_of(const Wp__LedgerEvent *event)
{
    return event->state == STATE(REFUSED) ? wp_error_slug(event->error) : NULL;
}

/* True if whoever acknowledged saw only a notice, and otherwise NULL. */
static json_t *unread_of(const Wp__LedgerEvent *event)
{
    return event->error == WP_E_UNREADABLE && event->state != STATE(REFUSED) ? json_true() : NULL;
}

static bool speaks_for(const Wp__LedgerEvent *event, const struct word *word, const Wp__LedgerEntry *page)
{
    const bool counts[] = {[ALWAYS] = true,
        [IF_ALL_FAILED] = page->failed >= page->recipients,
        [IF_ALONE] = page->recipients == 1,
        [NEVER] = false};
    return counts[word->scope] && !unread_of(event);
}

static json_t *event_pack(const Wp__LedgerEntry *page, const Wp__LedgerEvent *event)
{
    const struct word *word = word_of(event);
    const char *by = word ? word->by : NULL;
    bool partial = word && word->scope != NEVER && !speaks_for(event, word, page);
    return json_pack("{s:s, s:s, s:I, s:s*, s:s*, s:o*, s:o*}", "state", word ? word->word : "unknown",
        "name", event->name, "time", (json_int_t)event->time_ms, "by", by, "error", error_of(event), "unread",
        unread_of(event), "partial", partial ? json_true() : NULL);
}

static json_t *page_pack(const Wp__LedgerEntry *page)
{
    char id[WP_UUID_TEXT_SIZE];
    if (page->id.len != WP_UUID_SIZE) {
        return NULL;
    }
    wp_uuid_format(page->id.data, id);
    return json_pack("{s:s, s:s, s:s*}", "id", id, "to", page->address, "context",
        page->context[0] ? page->context : NULL);
}

/* NULL if nothing has happened to the page. */
static const Wp__LedgerEvent *decisive_event(const Wp__LedgerEntry *page)
{
    const Wp__LedgerEvent *decisive = NULL;
    for (size_t i = 0; i < page->n_events; i++) {
        const struct word *word = word_of(page->events[i]);
        if (word && speaks_for(page->events[i], word, page) && (!decisive || word > word_of(decisive))) {
            decisive = page->events[i];
        }
    }
    return decisive;
}

int wp_state_answer_write(struct wp_slice packed, struct wp_arena *arena, struct wp_slice *ret_json)
{
    static const char *const lanes[] = {
        [WP__LANE__ROUTINE] = "routine", [WP__LANE__URGENT] = "urgent", [WP__LANE__STAT] = "stat"};
    Wp__LedgerEntry *page;
    if (wp_schema_decode(&wp__ledger_entry__descriptor, packed, arena, (ProtobufCMessage **)&page) ||
        (uint32_t)page->lane > WP__LANE__STAT) {
        return WP_E_INVALID;
    }
    json_t *events = json_array();
    for (size_t i = 0; i < page->n_events; i++) {
        json_array_append_new(events, event_pack(page, page->events[i]));
    }
    const Wp__LedgerEvent *decisive = decisive_event(page);
    const struct word *word = decisive ? word_of(decisive) : &words[0];
    json_t *answer = page_pack(page);
    if (json_object_update_new(answer,
            json_pack("{s:s, s:b, s:I, s:s, s:s*, s:s*, s:I, s:I, s:I, s:o}", "lane", lanes[page->lane],
                "fallback", page->fallback, "time", (json_int_t)page->time_ms, "state", word->word,
                "acknowledged_by", decisive && word->by ? decisive->name : NULL, "error",
                decisive ? error_of(decisive) : NULL, "recipients", (json_int_t)page->recipients, "delivered",
                (json_int_t)page->delivered, "failed", (json_int_t)page->failed, "events", events))) {
        json_decref(answer);
        return WP_E_NOMEM;
    }
    return answer_dump(answer, arena, ret_json);
}

int wp_changes_answer_write(struct wp_slice packed, struct wp_arena *arena, struct wp_slice *ret_json)
{
    Wp__Changes *changes;
    if (wp_schema_decode(&wp__changes__descriptor, packed, arena, (ProtobufCMessage **)&changes)) {
        return WP_E_INVALID;
    }
    json_t *rows = json_array();
    bool failed = false;
    for (size_t i = 0; i < changes->n_entries; i++) {
        const Wp__LedgerEntry *page = changes->entries[i];
        for (size_t k = 0; k < page->n_events; k++) {
            json_t *row = json_pack("{s:I}", "sequence", (json_int_t)page->sequence + (json_int_t)k);
            failed |= json_object_update_new(row, page_pack(page)) != 0;
            failed |= json_object_update_new(row, event_pack(page, page->events[k])) != 0;
            failed |= json_array_append_new(rows, row) != 0;
        }
    }
    /* With a row missing, confirming a later one would confirm that one too. */
    int error = answer_dump(json_pack("{s:o}", "changes", rows), arena, ret_json);
    return failed ? WP_E_NOMEM : error;
}
