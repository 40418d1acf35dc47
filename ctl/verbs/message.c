/* The verbs `message list`, `message trace` and `message close`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/json.h"
#include "base/try.h"
#include "ctl/access/access.h"
#include "ctl/access/filter.h"
#include "ctl/cluster/goal.h"
#include "ctl/verbs/references.h"
#include "proto/uuid.h"

#define ROWS_MAX 1000 /* Of one request. */

static const struct ctl_column message_columns[] = {{"time_ms", "TIME"}, {"id", "ID"}, {"sender", "FROM"},
    {"to_text", "TO"}, {"lane", "LANE"}, {"state_text", "STATE"}, {"resends", "RESEND OF"}, {NULL, NULL}};

/* Text that is not UTF-8 becomes a name that the router refuses. */
static json_t *filter_pack(const char *text)
{
    json_t *value = text ? json_string(text) : NULL;
    return value || !text ? value : json_string("?");
}

/* The address in a row's member `key`, in words. With "unknown_address", that member names the sender. */
static const char *address_text(const json_t *row, const char *key)
{
    if (wp_json_true(row, "unknown_address")) {
        return "unknown address";
    }
    return wp_json_text(row, key);
}

static void messages_print(const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        const char *to = address_text(row, "to"), *meant_for = wp_json_string(row, "meant_for");
        if (meant_for) {
            json_object_set_new(row, "to_text", json_sprintf("%s (meant for %s)", to, meant_for));
        } else {
            json_object_set_new(row, "to_text", json_string(to));
        }
    }
    ctl_print_table(rows, message_columns);
}

/* Says what the answer lacks, and takes it. */
[[nodiscard]] static int answer_end(json_t *answer, const char *if_more)
{
    size_t missing = wp_json_count(answer, "missing_shards");
    fflush(stdout);
    if (wp_json_true(answer, "more")) {
        fprintf(stderr, "wardpostctl: %s\n", if_more);
    }
    json_decref(answer);
    return missing ? ctl_fail(
                         CTL_TEMPORARY, "the result is incomplete: %zu of the shards did not answer", missing)
                   : CTL_OK;
}

/* Makes the body of a search from the filters. */
[[nodiscard]] static int query_make(
    const struct ctl_arguments *arguments, bool includes_day, json_int_t limit, json_t **ret_query)
{
    json_int_t since;
    json_int_t until;
    WP_TRY(ctl_period_read(arguments, includes_day, &since, &until));
    const char *team = arguments->team;
    if (team) {
        team = wp_address_skip_sigil(team, WP_ADDRESS_TEAM);
    }
    *ret_query = json_pack("{s:o*, s:o*, s:o*, s:o*, s:o*, s:I}", "user", filter_pack(arguments->user),
        "team", filter_pack(team), "to", filter_pack(arguments->to), "sender", filter_pack(arguments->sender),
        "state", filter_pack(arguments->state), "limit", limit);
    if (since) {
        json_object_set_new(*ret_query, "since_ms", json_integer(since));
    }
    if (until) {
        json_object_set_new(*ret_query, "until_ms", json_integer(until));
    }
    return CTL_OK;
}

/* A misspelt name must not look like a person who got no pages. */
static void names_check(struct ctl_access *access, const struct ctl_arguments *arguments)
{
    char team[WP_ADDRESS_SIZE];
    if (arguments->team) {
        wp_address_format(WP_ADDRESS_TEAM, wp_address_skip_sigil(arguments->team, WP_ADDRESS_TEAM), team);
    }
    const char *addresses[] = {
        arguments->user, arguments->sender, arguments->to, arguments->team ? team : NULL};
    json_t *warnings = json_array();
    for (size_t i = 0; i < sizeof addresses / sizeof addresses[0]; i++) {
        if (addresses[i]) {
            ctl_references_check_exists(access, addresses[i], warnings);
        }
    }
    ctl_warnings_report(warnings, NULL);
}

[[nodiscard]] static int message_list(const struct ctl_arguments *arguments)
{
    char *end;
    long limit = strtol(arguments->limit ? arguments->limit : "100", &end, 10);
    json_t *query;
    WP_TRY(query_make(arguments, true, *end ? 0 : limit, &query));
    struct ctl_access *access;
    int status = ctl_access_open(arguments, &access);
    if (status) {
        json_decref(query);
        return status;
    }
    json_t *answer = NULL;
    status = ctl_call(access, "POST", "/v1/messages", query, &answer);
    if (!status && wp_json_count(answer, "messages") == 0 && wp_json_count(answer, "missing_shards") == 0) {
        names_check(access, arguments);
    }
    ctl_access_close(&access);
    if (status) {
        json_decref(answer);
        return status;
    }
    if (arguments->json) {
        ctl_print_json(json_object_get(answer, "messages"));
    } else {
        messages_print(json_object_get(answer, "messages"));
    }
    return answer_end(answer, "older messages are not shown; use --limit or --until");
}

/* Fills the column of names. The cause of a ring's outcome shares the column of errors. */
static void steps_describe(const json_t *steps)
{
    for (size_t i = 0; i < json_array_size(steps); i++) {
        json_t *step = json_array_get(steps, i);
        json_object_set_new(step, "name", json_string(address_text(step, "name")));
        if (json_object_get(step, "cause")) {
            json_object_set(step, "error", json_object_get(step, "cause"));
        }
    }
}

[[nodiscard]] static int message_trace(const struct ctl_arguments *arguments)
{
    static const struct ctl_column columns[] = {{"time_ms", "TIME"}, {"text", "STEP"}, {"name", "WHO"},
        {"device", "DEVICE"}, {"by", "AS"}, {"error", "REASON"}, {NULL, NULL}};
    json_t *answer = NULL;
    wp_address_lower(arguments->all_words[0]); /* The audit log records only lower case. */
    int status = ctl_call_once(
        arguments, "POST", "/v1/messages", json_pack("{s:o}", "id", filter_pack(arguments->name)), &answer);
    if (status) {
        json_decref(answer);
        return status;
    }
    const json_t *messages = json_object_get(answer, "messages"), *steps = json_object_get(answer, "steps");
    bool found = json_array_size(messages) + json_array_size(steps) > 0;
    if (found && arguments->json) {
        ctl_print_json(answer);
    } else if (found) {
        messages_print(messages);
        printf("\n");
        steps_describe(steps);
        ctl_print_table(steps, columns);
    }
    status = answer_end(answer, "the message has more steps than can be shown");
    return status || found
               ? status
               : ctl_fail(CTL_NOT_FOUND, "no trace of this message: it never reached a shard's log, or the "
                                         "policies trace_lanes and trace_keep_days exclude it");
}

[[nodiscard]] static int one_close(const struct ctl_arguments *arguments)
{
    char path[128];
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/messages/%.36s/close", arguments->name);
    int status =
        ctl_call_once(arguments, "POST", path, json_pack("{s:s}", "reason", arguments->reason), &answer);
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status) {
        printf("STAT %s closed; its sender is told\n", arguments->name);
    }
    json_decref(answer);
    return status;
}

/* The open STAT messages that one `message close` has selected. */
struct selection {
    struct ctl_access *access;
    json_t *rows; /* As a search returns them. */
    json_t *keys; /* An object with a member for each row, since searches overlap. */
};

/* Adds the open messages of a search, whose complete answer the caller then owns. Takes `query`. A page that
 * was only passed on to --user, or that skipped the address in a filter, is somebody else's and is left out.
 */
[[nodiscard]] static int selection_search(struct selection *selection, json_t *query, json_t **ret_answer)
{
    int status = ctl_call(selection->access, "POST", "/v1/messages", query, ret_answer);
    if (!status && wp_json_count(*ret_answer, "missing_shards")) {
        status = ctl_fail(CTL_TEMPORARY, "nothing was closed: some shards did not answer");
    }
    if (status) {
        json_decref(*ret_answer);
        return status;
    }
    const json_t *rows = json_object_get(*ret_answer, "messages");
    for (size_t i = json_array_size(rows); i-- > 0;) {
        json_t *row = json_array_get(rows, i);
        char key[WP_UUID_TEXT_SIZE + WP_ADDRESS_SIZE];
        snprintf(key, sizeof key, "%s%s", wp_json_text(row, "id"), wp_json_text(row, "to"));
        if (json_object_get(row, "open") && wp_json_is(row, "lane", "stat") &&
            !json_object_get(row, "passed_on") && !json_object_get(selection->keys, key)) {
            json_object_set(selection->keys, key, json_true());
            json_array_append(selection->rows, row);
        }
    }
    return CTL_OK;
}

[[nodiscard]] static int ids_select(struct selection *selection, const struct ctl_arguments *arguments)
{
    for (unsigned i = 0; i < arguments->word_count; i++) {
        const char *id = arguments->all_words[i];
        json_t *answer = NULL;
        WP_TRY(selection_search(selection, json_pack("{s:s}", "id", id), &answer));
        const json_t *row = json_array_get(json_object_get(answer, "messages"), 0);
        bool known = row != NULL;
        if (known && !json_object_get(row, "open")) {
            fprintf(stderr, "wardpostctl: skipping %s, which is not an open STAT\n", id);
        }
        json_decref(answer);
        if (!known) {
            return ctl_fail(
                CTL_NOT_FOUND, "nothing was closed: message %s not found; see wardpostctl message list", id);
        }
    }
    return CTL_OK;
}

/* Searches back in time, from the oldest row of each answer. */
[[nodiscard]] static int filters_select(struct selection *selection, const struct ctl_arguments *arguments)
{
    json_t *query;
    /* Closing cannot be undone, so a date alone selects only what was sent before that day. */
    WP_TRY(query_make(arguments, false, ROWS_MAX, &query));
    if (!arguments->state) {
        json_object_set_new(query, "state", json_string("overdue"));
    }
    int status = CTL_OK;
    for (bool more = true; more;) {
        json_t *answer = NULL;
        status = selection_search(selection, json_copy(query), &answer);
        if (status) {
            break;
        }
        const json_t *oldest = json_array_get(json_object_get(answer, "messages"), 0);
        json_int_t until_ms = wp_json_number(oldest, "time_ms");
        if (until_ms == wp_json_number(query, "until_ms")) {
            until_ms--; /* A whole answer is from one millisecond. The rest of it needs another run. */
        }
        more = wp_json_true(answer, "more") && until_ms > 0;
        json_object_set_new(query, "until_ms", json_integer(until_ms));
        json_decref(answer);
    }
    json_decref(query);
    return status;
}

/* Closes the rows from `first` on that fit into a request, and gives each its "result". */
[[nodiscard]] static int batch_close(struct selection *selection, size_t first, const char *reason)
{
    json_t *batch = json_array();
    for (size_t i = first; i < first + ROWS_MAX && i < json_array_size(selection->rows); i++) {
        const json_t *row = json_array_get(selection->rows, i);
        json_array_append_new(
            batch, json_pack("{s:s, s:s}", "id", wp_json_text(row, "id"), "to", wp_json_text(row, "to")));
    }
    json_t *answer = NULL;
    int status = ctl_call(selection->access, "POST", "/v1/messages/close",
        json_pack("{s:s, s:o}", "reason", reason, "messages", batch), &answer);
    const json_t *results = json_object_get(answer, "results");
    for (size_t i = 0; i < json_array_size(results); i++) {
        json_object_set(json_array_get(selection->rows, first + i), "result", json_array_get(results, i));
    }
    json_decref(answer);
    return status;
}

[[nodiscard]] static int selection_close(struct selection *selection, const struct ctl_arguments *arguments)
{
    size_t count = json_array_size(selection->rows);
    int status = CTL_OK;
    for (size_t first = 0; first < count && !status; first += ROWS_MAX) {
        status = batch_close(selection, first, arguments->reason);
    }
    size_t closed = 0;
    size_t ended = 0;
    for (size_t i = 0; i < count; i++) {
        const json_t *row = json_array_get(selection->rows, i);
        closed += wp_json_is(row, "result", "ok");
        ended += wp_json_is(row, "result", "exists") || wp_json_is(row, "result", "not-found");
    }
    if (arguments->json) {
        ctl_print_json_new(
            json_pack("{s:I, s:O}", "closed", (json_int_t)closed, "messages", selection->rows));
    } else if (closed) {
        printf("Closed %zu of %zu STAT messages; their senders are told\n", closed, count);
    } else if (count == 0) {
        printf("No open STAT is selected\n");
    }
    fflush(stdout);
    if (ended) {
        fprintf(stderr, "wardpostctl: %zu had ended in the meantime\n", ended);
    }
    if (!status && closed + ended < count) {
        return ctl_fail(CTL_TEMPORARY,
            "%zu may still be open, because their shards did not answer; try again", count - closed - ended);
    }
    return status;
}

[[nodiscard]] static int selection_show(
    const struct selection *selection, const struct ctl_arguments *arguments)
{
    size_t count = json_array_size(selection->rows);
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:i, s:O}", "closed", 0, "messages", selection->rows));
    } else if (count) {
        messages_print(selection->rows);
    }
    fflush(stdout);
    if (!arguments->dry_run && count == 0) {
        return ctl_fail(CTL_REFUSED, "nothing was closed: the filters select no open STAT, not --count %u",
            arguments->count);
    }
    if (!arguments->dry_run) {
        return ctl_fail(
            CTL_REFUSED, "nothing was closed: to close the %zu selected, give --count %zu", count, count);
    }
    if (!arguments->json) {
        printf("Dry run: %zu would be closed\n", count);
    }
    return CTL_OK;
}

[[nodiscard]] static int many_close(struct selection *selection, const struct ctl_arguments *arguments)
{
    if (arguments->word_count) {
        WP_TRY(ids_select(selection, arguments));
    } else {
        WP_TRY(filters_select(selection, arguments));
    }
    size_t count = json_array_size(selection->rows);
    bool confirmed = arguments->word_count || count == arguments->count;
    if (arguments->dry_run || !confirmed) {
        return selection_show(selection, arguments);
    }
    return selection_close(selection, arguments);
}

[[nodiscard]] static int close_check(const struct ctl_arguments *arguments)
{
    for (unsigned i = 0; i < arguments->word_count; i++) {
        uint8_t id[WP_UUID_SIZE];
        wp_address_lower(arguments->all_words[i]);
        if (wp_uuid_parse(wp_text_slice(arguments->all_words[i]), id)) {
            return ctl_fail(
                CTL_USAGE, "invalid message ID: expected a UUID, as shown by wardpostctl message list");
        }
    }
    const char *state = arguments->state;
    bool filtered = arguments->user || arguments->team || arguments->to || arguments->sender || state ||
                    arguments->since || arguments->until || arguments->count;
    if (arguments->word_count && filtered) {
        return ctl_fail(CTL_USAGE, "message close takes either IDs, or filters and --count");
    }
    if (state && strcmp(state, "overdue") != 0 && strcmp(state, "unacknowledged") != 0) {
        return ctl_fail(CTL_USAGE, "invalid --state \"%s\": expected overdue or unacknowledged", state);
    }
    json_t *reason = json_string(arguments->reason); /* NULL for none, and for what is not UTF-8. */
    bool has_reason = reason != NULL;
    json_decref(reason);
    if (!has_reason && !arguments->dry_run) {
        return ctl_fail(CTL_USAGE, "message close requires --reason with UTF-8 text, for example "
                                   "--reason \"reached by telephone\"");
    }
    return CTL_OK;
}

[[nodiscard]] static int message_close(const struct ctl_arguments *arguments)
{
    WP_TRY(close_check(arguments));
    if (arguments->word_count == 1 && !arguments->dry_run) {
        return one_close(arguments);
    }
    struct ctl_access *access;
    WP_TRY(ctl_access_open(arguments, &access));
    struct selection selection = {access, json_array(), json_object()};
    int status = many_close(&selection, arguments);
    json_decref(selection.rows);
    json_decref(selection.keys);
    ctl_access_close(&access);
    return status;
}

const struct ctl_verb ctl_message_verbs[] = {
    {"message list", NULL, "list recent STAT and urgent messages with their state",
        "wardpostctl message list --user alice --since 2h", FOR_CLUSTER | FOR_MESSAGES, .run = message_list,
        .console = true, .audit = {{"POST /v1/messages", "message search "}}},
    {"message trace", "ID", "show each step of a message with its time",
        "wardpostctl message trace 019b6200-5c1e-7a40-8f21-3c9d0e7b1a55", FOR_CLUSTER, .run = message_trace,
        .console = true},
    {"message close", "[ID]...",
        "end open STAT messages, by ID or by filters, and their alarm; needs --reason",
        "wardpostctl message close 019b6200-5c1e-7a40-8f21-3c9d0e7b1a55 --reason phoned",
        FOR_CLUSTER | FOR_CLOSE, .run = message_close, .console = true,
        .audit = {{"POST /v1/messages/*/close", "message close"},
            {"POST /v1/messages/close", "message close"}}},
    {0},
};
