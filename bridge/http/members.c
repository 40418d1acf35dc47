/* The members of POST /v1/messages. Every value is read as text, so 60 and "60" are the same.
 *
 * An unknown member may be the bed, or a misspelt "lane" or "cancel". So it is shown below the text, and a
 * page that names no lane is then urgent. A page that may be a cancellation loses its alert key, because it
 * would otherwise take the place of the alarm. */
#include "bridge/http/members.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/try.h"
#include "bridge/core/credentials.h"
#include "bridge/core/local_time.h"
#include "bridge/http/reply.h"
#include "proto/value.h"

#define LANE_UNKNOWN "\"lane\" must be routine, urgent or stat, so the page is at least urgent"
#define PRIORITY_UNKNOWN "an unknown priority makes the page at least urgent; use routine, urgent or stat"

enum member {
    TO,
    TEXT,
    MESSAGE,
    BODY,
    TITLE,
    SUBJECT,
    LANE,
    TTL,
    ALERT,
    LINK,
    UPDATE,
    CANCEL,
    CONTEXT,
    UNKNOWN
};

static const char *const names[] = {[TO] = "to",
    [TEXT] = "text",
    [MESSAGE] = "message",
    [BODY] = "body",
    [TITLE] = "title",
    [SUBJECT] = "subject",
    [LANE] = "lane",
    [TTL] = "ttl_s",
    [ALERT] = "alert_key",
    [LINK] = "link_key",
    [UPDATE] = "is_update",
    [CANCEL] = "cancel",
    [CONTEXT] = "context",
    [UNKNOWN] = NULL};
static const char *const priorities[] = {"wardpost_lane", "wp-priority", "priority", "prio", "urgency",
    "severity", "importance", "stat", "urgent", NULL};
/* "0" is missing on purpose: as a priority, it may be the highest. */
static const char *const default_priorities[] = {"", "normal", "low", "false", "no", NULL};
#define ARGUMENTS_MAX 64U

struct members_reader {
    struct wp_exchange *exchange;
    struct wp_json_pages *members;
    struct wp_slice values[UNKNOWN]; /* The data of an absent member is NULL. */
    const json_t *recipients;        /* "to", if it is a list. */
    Wp__Lane lane;                   /* The highest that has been named. */
    bool has_lane, has_unknown;
    bool is_plain; /* See wp_request_body. */
    bool is_cancel_unclear;
};

/* Returns the index of the final NULL if no word matches. */
static size_t word_find(struct wp_slice text, const char *const *words)
{
    size_t i = 0;
    while (words[i] && !wp_value_is(text, words[i])) {
        i++;
    }
    return i;
}

/* The text is terminated. */
[[nodiscard]] static int text_of(
    struct wp_json_pages *members, const json_t *value, struct wp_slice *ret_text)
{
    if (json_array_size(value) == 1) {
        value = json_array_get(value, 0);
    }
    if (!json_is_string(value)) {
        char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
        json_t *string = json_string(text);
        free(text);
        if (json_array_append_new(members->strings, string) != 0) {
            return WP_E_NOMEM;
        }
        value = string;
    }
    *ret_text = wp_json_slice(value);
    return WP_OK;
}

/* Whether a member holds a credential or a file. */
static bool is_withheld(const char *name, struct wp_slice value)
{
    const struct wp_slice text = wp_value_trim(wp_text_slice(name));
    const size_t size = MIN(text.size, strlen("base64"));
    return wp_credential_is(text, value) ||
           wp_value_is(wp_slice(text.data + text.size - size, size), "base64");
}

/* Replaces the withheld members at any depth, which Jansson limits. */
[[nodiscard]] static int nested_withhold(json_t *value)
{
    for (size_t i = 0; i < json_array_size(value); i++) {
        WP_TRY(nested_withhold(json_array_get(value, i)));
    }
    for (void *at = json_object_iter(value); at; at = json_object_iter_next(value, at)) {
        const json_t *member = json_object_iter_value(at);
        struct wp_slice text = wp_json_slice(member);
        if (!json_is_string(member) && !json_is_boolean(member) && !json_is_null(member)) {
            text = wp_text_slice("a number, a list or an object");
        }
        if (is_withheld(json_object_iter_key(at), text) &&
            json_object_iter_set_new(value, at, json_string(WP_CREDENTIAL_MARK))) {
            return WP_E_NOMEM;
        }
        WP_TRY(nested_withhold(json_object_iter_value(at)));
    }
    return WP_OK;
}

[[nodiscard]] static int line_add(struct wp_buffer *text, struct wp_slice line)
{
    if (line.size == 0) {
        return WP_OK;
    }
    if (text->size > 0) {
        WP_TRY(wp_buffer_append(text, "\n", 1));
    }
    return wp_buffer_append(text, line.data, line.size);
}

static bool priority_read(
    struct wp_exchange *exchange, struct wp_slice name, struct wp_slice value, Wp__Lane *lane)
{
    if (default_priorities[word_find(value, default_priorities)]) {
        return false;
    }
    bool is_set = false;
    if (wp_value_boolean(value, &is_set) && is_set &&
        (wp_value_is(name, "stat") || wp_value_is(name, "urgent"))) {
        value = name;
    }
    if (!wp_value_lane_raise(value, lane)) {
        wp_exchange_warn(exchange, PRIORITY_UNKNOWN);
    }
    return true;
}

bool wp_priority_arguments_read(
    struct wp_exchange *exchange, const struct wp_bridge_request *request, Wp__Lane *lane)
{
    bool counts = false;
    for (const char *const *name = priorities; *name; name++) {
        const char *value = request->argument(request->context, *name);
        if (value && priority_read(exchange, wp_text_slice(*name), wp_text_slice(value), lane)) {
            counts = true;
        }
    }
    return counts;
}

/* Whether the member is empty, or is one that Apprise adds to every message. */
static bool says_nothing(const char *name, struct wp_slice text)
{
    return wp_value_is(text, "") || wp_value_is(text, "[]") || wp_value_is(text, "{}") ||
           (strcmp(name, "version") == 0 && wp_value_is(text, "1.0")) ||
           (strcmp(name, "type") == 0 && wp_value_is(text, "info"));
}

[[nodiscard]] static int extra_add(struct members_reader *reader, const char *name, struct wp_slice text)
{
    if (says_nothing(name, text)) {
        return WP_OK;
    }
    const struct wp_slice label = wp_value_trim(wp_text_slice(name));
    if (priorities[word_find(label, priorities)] || wp_value_is(label, "lane")) {
        reader->has_lane |= priority_read(reader->exchange, label, text, &reader->lane);
    } else {
        if (wp_value_is(text, "stat")) {
            reader->lane = WP__LANE__STAT;
        }
        reader->has_unknown = true;
        wp_exchange_warn(reader->exchange, "an unknown member is shown below the text");
    }
    if (is_withheld(name, text)) {
        text = wp_text_slice(WP_CREDENTIAL_MARK);
    }
    bool is_true = true;
    (void)wp_value_boolean(text, &is_true);
    reader->is_cancel_unclear |= is_true && strcasestr(name, "cancel");
    char time[WP_BRIDGE_TIME_TEXT_SIZE];
    text = wp_bridge_value_show(text, time);
    WP_TRY(line_add(&reader->members->extras, label));
    WP_TRY(wp_buffer_append(&reader->members->extras, ": ", 2));
    return wp_buffer_append(&reader->members->extras, text.data, text.size);
}

[[nodiscard]] static int refuse(struct wp_json_pages *members, const char *problem)
{
    members->problem = problem;
    return WP_E_INVALID;
}

[[nodiscard]] static int member_take(struct members_reader *reader, const char *name, const json_t *value)
{
    struct wp_slice text;
    WP_TRY(text_of(reader->members, value, &text));
    size_t member = word_find(wp_text_slice(name), names);
    bool is_key = json_is_string(value) || json_is_number(value);
    if (member == UNKNOWN || ((member == ALERT || member == LINK) && !is_key)) {
        return extra_add(reader, name, text);
    }
    if (!reader->values[member].data) {
        reader->values[member] = text;
        if (member == TO && json_is_array(value)) {
            reader->recipients = value;
        }
        return WP_OK;
    }
    if (wp_slice_equal(reader->values[member], text)) {
        return WP_OK;
    }
    if (member == TO) {
        return refuse(reader->members, "the body has \"to\" twice");
    }
    reader->is_cancel_unclear |= member == ALERT || member == CANCEL;
    return extra_add(reader, name, text);
}

/* Whether an argument has no words, or is an option. Only the first value under an option's name is read. */
static bool is_argument_understood(
    const struct wp_bridge_request *request, struct wp_bridge_argument argument)
{
    const struct wp_slice name = wp_text_slice(argument.name);
    if (!argument.value) {
        return name.size == 0;
    }
    if (!names[word_find(name, names)] && !priorities[word_find(name, priorities)]) {
        return name.size == 0 && !argument.value[0];
    }
    const char *first = request->argument(request->context, argument.name);
    return !argument.value[0] || (first && strcmp(first, argument.value) == 0);
}

/* If a part of the text is in the URL, an unescaped "&" turns its rest into further arguments. So those are
 * shown then. Otherwise an unknown argument may be meant for a proxy. */
[[nodiscard]] static int arguments_check(
    struct members_reader *reader, const struct wp_bridge_request *request, bool has_text)
{
    struct wp_buffer *extras = &reader->members->extras;
    struct wp_bridge_argument argument;
    for (unsigned i = 0; (argument = request->argument_at(request->context, i)).name; i++) {
        if (is_argument_understood(request, argument)) {
            continue;
        }
        if (argument.value && strcasecmp(argument.name, names[TO]) == 0) {
            return refuse(reader->members, "the URL has \"to\" twice");
        }
        if (!has_text) {
            continue;
        }
        if (i >= ARGUMENTS_MAX) {
            return line_add(extras, wp_text_slice("[further arguments are not shown]"));
        }
        wp_exchange_warn(reader->exchange, "an unknown argument is shown below the text; write & as %26");
        WP_TRY(line_add(extras, wp_text_slice(argument.name[0] ? argument.name : "&")));
        if (argument.value && argument.value[0]) {
            const char *value = argument.value;
            if (is_withheld(argument.name, wp_text_slice(value))) {
                value = WP_CREDENTIAL_MARK;
            }
            WP_TRY(wp_buffer_append(extras, ": ", 2));
            WP_TRY(wp_buffer_append(extras, value, strlen(value)));
        }
    }
    return WP_OK;
}

/* An argument of the URL stands for a member that the body lacks. */
[[nodiscard]] static int values_collect(
    struct members_reader *reader, const struct wp_bridge_request *request, json_t *object)
{
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        if (!json_is_null(value)) {
            WP_TRY(nested_withhold(value));
            WP_TRY(member_take(reader, name, value));
        }
    }
    bool has_text_argument = false;
    for (size_t i = 0; i < UNKNOWN; i++) {
        const char *argument = request->argument(request->context, names[i]);
        bool is_given = reader->values[i].size > 0 || (i == ALERT && reader->values[i].data);
        if (!is_given && argument && argument[0]) {
            reader->values[i] = wp_text_slice(argument);
            has_text_argument |= i == TEXT || i == MESSAGE || i == BODY || i == TITLE || i == SUBJECT;
        }
    }
    if (request->argument_at) {
        return arguments_check(reader, request, has_text_argument);
    }
    return WP_OK;
}

static Wp__Lane lane_choose(
    struct members_reader *reader, const struct wp_bridge_request *request, Wp__Lane usual)
{
    const struct wp_slice named = reader->values[LANE];
    if (named.data && wp_value_lane_raise(named, &reader->lane)) {
        return reader->lane;
    }
    if (named.data) {
        wp_exchange_warn(reader->exchange, LANE_UNKNOWN);
        const char *argument = request->argument(request->context, "lane");
        (void)wp_value_lane_raise(wp_text_slice(argument ? argument : ""), &reader->lane);
    }
    if (wp_priority_arguments_read(reader->exchange, request, &reader->lane) || named.data ||
        reader->has_lane) {
        return reader->lane;
    }
    if (reader->has_unknown) {
        wp_exchange_warn(reader->exchange, "without \"lane\", such a page is at least urgent");
        return MAX(reader->lane, WP__LANE__URGENT);
    }
    return usual;
}

static void options_read(const struct members_reader *reader, struct wp_bridge_page *page)
{
    const struct wp_slice *values = reader->values;
    uint64_t ttl_s = 0;
    if (values[TTL].size > 0 && (!wp_value_number(values[TTL], UINT32_MAX, &ttl_s) || ttl_s == 0)) {
        wp_exchange_warn(reader->exchange, "\"ttl_s\" must be a positive number of seconds, and was ignored");
    }
    page->ttl_s = (uint32_t)ttl_s;
    if (values[UPDATE].size > 0 && !wp_value_boolean(values[UPDATE], &page->is_update)) {
        wp_exchange_warn(reader->exchange, "\"is_update\" must be true or false, and was ignored");
    }
    if (wp_bridge_context_is_valid(values[CONTEXT])) {
        page->context = values[CONTEXT];
    } else {
        wp_exchange_warn(
            reader->exchange, "\"context\" must be one line of at most 512 bytes, and was ignored");
    }
    page->link.key = values[LINK];
}

[[nodiscard]] static int text_make(struct members_reader *reader, struct wp_bridge_page *page)
{
    static const enum member parts[] = {TITLE, SUBJECT, TEXT, MESSAGE, BODY};
    struct wp_buffer *text = &reader->members->text;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        WP_TRY(line_add(text, reader->values[parts[i]]));
    }
    reader->is_cancel_unclear |= text->size == 0 && page->alert_key.size > 0;
    if (reader->is_plain) {
        wp_credentials_mask_in_data(text);
    }
    wp_credentials_mask_in_data(&reader->members->extras);
    WP_TRY(line_add(text, wp_slice(reader->members->extras.data, reader->members->extras.size)));
    if (text->size > reader->values[TEXT].size) {
        wp_bridge_text_finish(text);
    } else { /* A lone "text" keeps its form, and has its own limit. */
        wp_credentials_mask_in_text(text);
    }
    page->text = wp_slice(text->data, text->size);
    return WP_OK;
}

[[nodiscard]] static int pages_make(const struct members_reader *reader, struct wp_bridge_page page)
{
    struct wp_json_pages *members = reader->members;
    size_t listed = json_array_size(reader->recipients);
    if (listed > WP_BRIDGE_RECIPIENTS_MAX) {
        return refuse(members, "\"to\" has more than 16 recipients; use a team");
    }
    if (listed > 1 && page.alert_key.size > 0) {
        wp_exchange_warn(reader->exchange, "\"alert_key\" needs a single recipient, and was ignored");
        page.alert_key = wp_slice(NULL, 0);
    }
    page.to_count = 1;
    for (size_t i = 0; i < MAX(listed, 1); i++) {
        page.to[0] = reader->values[TO];
        if (listed > 0) {
            WP_TRY(text_of(members, json_array_get(reader->recipients, i), &page.to[0]));
        }
        const struct wp_slice trimmed = wp_value_trim(page.to[0]);
        if (trimmed.size > 0) { /* A blank recipient goes to the fallback. */
            page.to[0] = trimmed;
        }
        if (page.to[0].size > 0) {
            members->pages[members->count++] = page;
        }
    }
    if (members->count == 0) {
        return refuse(members, "\"to\" is missing");
    }
    return WP_OK;
}

int wp_json_pages_read(struct wp_exchange *exchange, const struct wp_bridge_request *request,
    const struct wp_request_body *body, Wp__Lane lane, struct wp_json_pages *members)
{
    struct members_reader reader = {
        .exchange = exchange, .members = members, .has_unknown = body->is_plain, .is_plain = body->is_plain};
    members->strings = json_array();
    WP_TRY(values_collect(&reader, request, body->object));
    const char *key = request->header(request->context, "Idempotency-Key");
    struct wp_bridge_page page = {
        .repeat_key = wp_text_slice(key ? key : ""), .alert_key = reader.values[ALERT]};
    bool cancels = false;
    if (reader.values[CANCEL].size > 0 && !wp_value_boolean(reader.values[CANCEL], &cancels)) {
        reader.is_cancel_unclear = true;
    }
    if (cancels && !reader.is_cancel_unclear && page.alert_key.size > 0) {
        page.action = WP_BRIDGE_CANCEL;
        page.lane = WP__LANE__STAT;      /* The end of an alert is as pressing as its start. */
        page.text = reader.values[TEXT]; /* These two only tell a repeat from a new cancellation. */
        page.to[0] = reader.values[TO];
        page.to_count = page.to[0].data != NULL;
        members->pages[members->count++] = page;
        return WP_OK;
    }
    WP_TRY(text_make(&reader, &page));
    members->may_page = page.text.size > 0 && !cancels;
    if (reader.values[CANCEL].size > 0 && (cancels || reader.is_cancel_unclear) && page.text.size == 0) {
        return refuse(members, "a cancellation needs an alert key, and \"cancel\" must be true or false");
    }
    if (cancels || reader.is_cancel_unclear) {
        wp_exchange_warn(
            exchange, "nothing was cancelled or replaced; check \"cancel\", \"alert_key\" and \"text\"");
        page.alert_key = wp_slice(NULL, 0);
    }
    page.lane = lane_choose(&reader, request, lane);
    options_read(&reader, &page);
    return pages_make(&reader, page);
}

void wp_json_pages_free(struct wp_json_pages *members)
{
    wp_buffer_free(&members->text);
    wp_buffer_free(&members->extras);
    json_decref(members->strings);
}
