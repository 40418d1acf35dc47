/* Identifies the sender of an operation and answers it. A WCTP failure travels in HTTP 200. */
#include "bridge/wctp/wctp.h"

#include <stdio.h>
#include <strings.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/metric.h"
#include "bridge/wctp/payload.h"
#include "bridge/wctp/poll.h"
#include "bridge/wctp/status.h"
#include "bridge/wctp/submission.h"

#define CONTENT_TYPE "text/xml; charset=utf-8"
#define VERSION_UNKNOWN "wctpVersion must be wctp-dtd-v1r1, wctp-dtd-v1r2 or wctp-dtd-v1r3"
#define POLL_QUESTIONS_MAX 4u
#define REPAIRED_SIZE_MAX 65536u
#define HEADER_SIZE_MAX 8192u /* How much of an unreadable request is searched for its originator. */

struct wctp_state {
    const struct wctp_operation *operation; /* NULL until it is known. */
    unsigned version;
    bool unreported, unanswerable, is_repaired;
    struct wp_wctp_poll poll;
    unsigned questions;
    struct wp_buffer out;
    struct wp_wctp_writer writer;
};

struct wctp_operation {
    const char *name, *response;
    void (*request)(struct wp_exchange *exchange, const struct wp_xml_element *operation);
    void (*accepted)(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcome);
};

static struct wp_wctp_writer *response_begin(struct wp_exchange *exchange)
{
    struct wctp_state *state = wp_exchange_state(exchange);
    wp_wctp_begin(&state->writer, &state->out, state->version ? state->version : 1);
    wp_wctp_open(&state->writer, state->operation ? state->operation->response : "wctp-Confirmation");
    return &state->writer;
}

static void response_send(struct wp_exchange *exchange, unsigned status)
{
    struct wctp_state *state = wp_exchange_state(exchange);
    const struct wp_bridge_response response = {status, CONTENT_TYPE, "Allow", status == 405 ? "POST" : NULL};
    if (wp_wctp_end(&state->writer) == WP_OK) {
        wp_exchange_respond(exchange, response, wp_slice(state->out.data, state->out.size));
    } else {
        wp_exchange_close(exchange);
    }
}

static void fail(struct wp_exchange *exchange, unsigned code, const char *text)
{
    wp_wctp_failure(response_begin(exchange), code, text);
    response_send(exchange, 200);
}

static void refuse(struct wp_exchange *exchange, unsigned code, const char *text)
{
    wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, text);
    fail(exchange, code, text);
}

static const char *secret_of(const struct wp_xml_element *holder)
{
    const char *secret = wp_xml_attribute(holder, "securityCode");
    return secret[0] ? secret : wp_xml_attribute(holder, "miscInfo");
}

static bool identify(struct wp_exchange *exchange, const struct wp_xml_element *holder, const char *key)
{
    return wp_exchange_sender(exchange) ||
           wp_exchange_login(
               exchange, wp_text_slice(wp_xml_attribute(holder, key)), wp_text_slice(secret_of(holder)));
}

/* If `originator` is NULL, only a bearer token or the address can identify the sender. */
static void page_drop(struct wp_exchange *exchange, const struct wp_xml_element *originator)
{
    if (identify(exchange, originator, "senderID")) {
        wp_exchange_page_lost(exchange);
    }
}

/* The originator precedes the text, which is what usually makes a request malformed or too large. */
static void unreadable_drop(struct wp_exchange *exchange, struct wp_slice start)
{
    struct wp_xml_document document;
    if (start.size > HEADER_SIZE_MAX) {
        start.size = HEADER_SIZE_MAX;
    }
    (void)wp_xml_read(start, wp_slice(NULL, 0), &document);
    page_drop(exchange, wp_wctp_originator(document.partial));
    wp_xml_free(&document);
}

/* Answers the request unless it has a sender. `code` is 0 to choose between 401 and 402. */
static bool login(
    struct wp_exchange *exchange, const struct wp_xml_element *holder, const char *key, unsigned code)
{
    static const char denied[] =
        "the sender or its security code is unknown, or is not valid from this address "
        "or without TLS";
    if (identify(exchange, holder, key)) {
        return true;
    }
    wp_exchange_note(exchange, WP_BRIDGE_DENIED, denied);
    fail(exchange, code ? code : secret_of(holder)[0] ? 402 : 401, denied);
    return false;
}

static void ask(struct wp_exchange *exchange, const char *method, const char *json)
{
    const struct wp_bridge_page page = {
        .action = WP_BRIDGE_ASK, .method = method, .text = wp_text_slice(json)};
    wp_exchange_submit(exchange, &page, 1, wp_slice(NULL, 0));
}

/* The submissions differ only in their recipients. */
static void submissions_send(
    struct wp_exchange *exchange, const struct wp_wctp_submission *submissions, size_t count)
{
    struct wctp_state *state = wp_exchange_state(exchange);
    const struct wp_bridge_sender_config *sender = wp_exchange_sender(exchange);
    state->unreported = submissions->wants_status && !sender->callback_url[0] && !sender->wctp_polling;
    state->unanswerable = submissions->unanswerable;
    if (state->is_repaired) {
        wp_exchange_warn(
            exchange, "the text or an attribute must be escaped for XML, and is taken as it was sent");
    }
    for (unsigned i = 0; i < submissions->warning_count; i++) {
        wp_exchange_warn(exchange, submissions->warnings[i]);
    }
    struct wp_bridge_page pages[WP_BRIDGE_RECIPIENTS_MAX];
    for (size_t i = 0; i < count; i++) {
        pages[i] = submissions[i].page;
    }
    wp_exchange_submit(exchange, pages, count, wp_slice(NULL, 0));
}

static void submit_request(struct wp_exchange *exchange, const struct wp_xml_element *operation)
{
    struct wctp_state *state = wp_exchange_state(exchange);
    if (!login(exchange, wp_wctp_originator(operation), "senderID", 0)) {
        return;
    }
    if (!state->version) {
        wp_exchange_warn(exchange, VERSION_UNKNOWN);
        state->version = 1;
    }
    struct wp_wctp_submission submissions[WP_BRIDGE_RECIPIENTS_MAX];
    const struct wp_xml_element *recipient = wp_xml_find(operation, "wctp-Recipient");
    struct wp_wctp_refusal refusal;
    size_t count = 0;
    do {
        refusal = wp_wctp_submission_read(
            operation, recipient, state->version, wp_clock_wall_ms(), &submissions[count++]);
        recipient = wp_xml_next(operation, recipient, "wctp-Recipient");
    } while (recipient && !refusal.code && count < WP_BRIDGE_RECIPIENTS_MAX);
    if (recipient && !refusal.code) {
        refusal = (struct wp_wctp_refusal){302, "the submission has more than 16 recipients; use a team"};
    }
    if (refusal.code) {
        wp_exchange_page_lost(exchange);
        refuse(exchange, refusal.code, refusal.text);
    } else {
        submissions_send(exchange, submissions, count);
    }
    for (size_t i = 0; i < count; i++) {
        wp_wctp_submission_free(&submissions[i]);
    }
}

/* A page is not refused for what it cannot have, so the sender is told here. */
static struct wp_wctp_writer *success_begin(
    struct wp_exchange *exchange, const char *name, const struct wp_bridge_outcome *outcome)
{
    const struct wctp_state *state = wp_exchange_state(exchange);
    struct wp_wctp_writer *writer = response_begin(exchange);
    char text[1024];
    snprintf(text, sizeof text, "Accepted%s%s%s%s%s", outcome->fallback ? " for the fallback recipient" : "",
        outcome->warning[0] ? "; warning: " : "", outcome->warning,
        state->unanswerable ? "; its choices cannot be answered" : "",
        state->unreported ? "; no status will follow, because neither callbacks nor polling are configured"
                          : "");
    for (const char *const *warning = wp_exchange_warnings(exchange); *warning; warning++) {
        size_t size = strlen(text);
        snprintf(text + size, sizeof text - size, "; warning: %s", *warning);
    }
    wp_wctp_open(writer, name);
    wp_wctp_attribute(writer, "successCode", "200");
    wp_wctp_attribute(writer, "successText", text);
    return writer;
}

static void submit_accepted(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcome)
{
    wp_wctp_text(success_begin(exchange, "wctp-Success", outcome), outcome->id);
    response_send(exchange, 200);
}

/* A wctp-ClientQuery has no place for a password, so the tracking number is the page's ID and a ticket. */
static void client_accepted(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcome)
{
    char ticket[WP_BRIDGE_TICKET_SIZE], number[WP_UUID_TEXT_SIZE + WP_BRIDGE_TICKET_SIZE];
    wp_exchange_ticket(exchange, wp_text_slice(outcome->id), ticket);
    snprintf(number, sizeof number, "%s%s%s", outcome->id, ticket[0] ? "." : "", ticket);
    wp_wctp_attribute(success_begin(exchange, "wctp-ClientSuccess", outcome), "trackingNumber", number);
    response_send(exchange, 200);
}

static void query_request(struct wp_exchange *exchange, const struct wp_xml_element *operation)
{
    const char *number = wp_xml_attribute(operation, "trackingNumber");
    struct wp_slice id = wp_slice(number, strcspn(number, "."));
    uint8_t bytes[WP_UUID_SIZE];
    if (wp_uuid_parse(id, bytes) != WP_OK || !wp_uuid7_valid(bytes)) {
        refuse(exchange, 504, "trackingNumber is missing, or was not issued by Wardpost");
        return;
    }
    if (!wp_exchange_sender(exchange) && number[id.size]) {
        wp_exchange_login_ticket(exchange, id, wp_text_slice(number + id.size + 1));
    }
    if (login(exchange, operation, "senderID", 0)) {
        char question[64];
        snprintf(question, sizeof question, "{\"id\":\"%.*s\"}", (int)id.size, number);
        ask(exchange, "state", question);
    }
}

static void query_accepted(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcome)
{
    wp_wctp_history_write(response_begin(exchange), outcome->reply);
    response_send(exchange, 200);
}

static void poll_ask(struct wp_exchange *exchange)
{
    struct wctp_state *state = wp_exchange_state(exchange);
    char question[WP_WCTP_QUESTION_SIZE];
    wp_wctp_poll_question(&state->poll, question);
    state->questions++;
    ask(exchange, "changes", question);
}

static void poll_request(struct wp_exchange *exchange, const struct wp_xml_element *operation)
{
    struct wctp_state *state = wp_exchange_state(exchange);
    if (!login(exchange, operation, "pollerID", 432)) {
        return;
    }
    struct wp_wctp_refusal refusal = wp_wctp_poll_read(operation, &state->poll);
    if (refusal.code) {
        refuse(exchange, refusal.code, refusal.text);
    } else if (!wp_exchange_sender(exchange)->wctp_polling) {
        refuse(exchange, 400, "wctp_polling is not set for this sender");
    } else {
        poll_ask(exchange);
    }
}

static void poll_accepted(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcome)
{
    struct wctp_state *state = wp_exchange_state(exchange);
    wp_wctp_poll_skip(&state->poll, outcome->reply);
    if (state->poll.confirm_count > 0 && state->questions < POLL_QUESTIONS_MAX) {
        poll_ask(exchange);
        return;
    }
    struct wp_wctp_writer *writer = response_begin(exchange);
    wp_wctp_attribute(writer, "minNextPollInterval", "1");
    wp_wctp_poll_write(writer, &state->poll, outcome->reply);
    response_send(exchange, 200);
}

/* It has no credentials, and its answer is no secret. */
static void version_request(struct wp_exchange *exchange, const struct wp_xml_element *operation)
{
    wp_exchange_note(exchange, WP_BRIDGE_IGNORED, "it asks which versions are supported");
    struct wp_wctp_writer *writer = response_begin(exchange);
    wp_wctp_attribute(writer, "responder", "Wardpost");
    wp_wctp_attribute(writer, "inquirer", wp_xml_attribute(operation, "inquirer"));
    wp_wctp_attribute(writer, "dateTimeOfReq", wp_xml_attribute(operation, "dateTime"));
    for (unsigned version = 3; version >= 1; version--) {
        wp_wctp_open(writer, "wctp-DTDSupport");
        wp_wctp_attribute(writer, "dtdName", wp_wctp_version_name(version));
        wp_wctp_attribute(writer, "supportType", "Supported");
        wp_wctp_close(writer);
    }
    response_send(exchange, 200);
}

static const struct wctp_operation operations[] = {
    {"wctp-SubmitRequest", "wctp-Confirmation", submit_request, submit_accepted},
    {"wctp-SubmitClientMessage", "wctp-SubmitClientResponse", submit_request, client_accepted},
    {"wctp-ClientQuery", "wctp-ClientQueryResponse", query_request, query_accepted},
    {"wctp-PollForMessages", "wctp-PollResponse", poll_request, poll_accepted},
    {"wctp-VersionQuery", "wctp-VersionResponse", version_request, NULL},
};

/* 1 to 3, or 0. IHE's own versions extend 1.3. */
static unsigned version_parse(const char *text)
{
    const char *release = strcasestr(text, "v1r");
    const char *digit = strcasestr(text, "ihepcd")    ? "3"
                        : release                     ? release + strlen("v1r")
                        : strncmp(text, "1.", 2) == 0 ? text + 2
                        : text[0]                     ? "0"
                                                      : "1";
    return strspn(digit, "0123456789") == 1 && digit[0] <= '3' ? (unsigned)(digit[0] - '0') : 0;
}

static void operation_refuse(
    struct wp_exchange *exchange, const struct wp_xml_element *root, unsigned code, const char *text)
{
    if (wp_xml_find(root, "wctp-Payload")) {
        page_drop(exchange, wp_wctp_originator(root));
    }
    refuse(exchange, code, text);
}

static void operation_run(struct wp_exchange *exchange, const struct wp_xml_element *root)
{
    struct wctp_state *state = wp_exchange_state(exchange);
    if (strcasecmp(root->name, "wctp-Operation") != 0 || root->descendants == 0 ||
        root->descendants != root[1].descendants + 1) {
        operation_refuse(exchange, root, 302, "the root must be a wctp-Operation with exactly one operation");
        return;
    }
    const struct wctp_operation *found = NULL;
    for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++) {
        found = strcasecmp(operations[i].name, root[1].name) == 0 ? &operations[i] : found;
    }
    state->operation = found;
    state->version = version_parse(wp_xml_attribute(root, "wctpVersion"));
    if (!found) {
        operation_refuse(exchange, root, 300,
            "the operation is not SubmitRequest, SubmitClientMessage, ClientQuery, PollForMessages or "
            "VersionQuery");
    } else if (!state->version && found->request != version_request && found->request != submit_request) {
        refuse(exchange, 303, VERSION_UNKNOWN);
    } else {
        found->request(exchange, &root[1]);
    }
}

static void on_head(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    struct wp_slice token = wp_bridge_bearer(request);
    if (strcmp(request->method, "POST") != 0) {
        wp_wctp_failure(response_begin(exchange), 300, "WCTP operations are sent with POST");
        response_send(exchange, 405);
    } else if (token.size > 0) {
        wp_exchange_login(exchange, wp_slice(NULL, 0), token);
    }
}

/* Reads the request again with its ampersands and then its text escaped, if that makes it well-formed or
 * keeps tags as text. */
[[nodiscard]] static int document_read(
    struct wctp_state *state, struct wp_slice body, struct wp_slice type, struct wp_xml_document *document)
{
    struct wp_buffer ampersands = WP_BUFFER_INIT, escaped = WP_BUFFER_INIT;
    int error = wp_xml_read(body, type, document);
    if (error == WP_E_MALFORMED && body.size > 0 && body.size <= REPAIRED_SIZE_MAX &&
        wp_wctp_ampersands_escape(body, &ampersands) == WP_OK && ampersands.size > body.size) {
        body = wp_slice(ampersands.data, ampersands.size);
        wp_xml_free(document);
        error = wp_xml_read(body, type, document);
        state->is_repaired = true;
    }
    const struct wp_xml_element *text = wp_wctp_payload_text(document->partial);
    if (text && (error == WP_E_MALFORMED || text->descendants > 0) &&
        wp_wctp_payload_escape(body, &escaped) == WP_OK) {
        wp_xml_free(document);
        error = wp_xml_read(wp_slice(escaped.data, escaped.size), type, document);
        state->is_repaired = true;
    }
    wp_buffer_free(&ampersands);
    wp_buffer_free(&escaped);
    return error;
}

static void on_request(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    const char *type = request->header(request->context, "Content-Type");
    struct wp_xml_document document;
    wp_metric_add(WP_M_BRIDGE_WCTP, 1);
    int error =
        document_read(wp_exchange_state(exchange), request->body, wp_text_slice(type ? type : ""), &document);
    if (error == WP_E_NOMEM) {
        fail(exchange, 604, wp_error_text(error));
    } else if (error) {
        if (request->body.size > 0) {
            unreadable_drop(exchange, request->body);
        }
        refuse(exchange, 301, document.problem);
    } else {
        operation_run(exchange, document.root);
    }
    wp_xml_free(&document);
}

static unsigned code_of(const struct wp_bridge_outcome *outcome)
{
    switch (outcome->error) {
    case WP_E_INVALID:
        return 302;
    case WP_E_DENIED:
    case WP_E_PLAIN_REFUSED:
        return 404;
    case WP_E_EXPIRY_TOO_LONG:
        return 407;
    case WP_E_EXPIRED:
        return 408;
    case WP_E_BODY_TOO_LARGE:
        return 411;
    case WP_E_NOT_TEXT:
        return 430;
    case WP_E_NOT_FOUND:
        return 504;
    case WP_E_RATE:
        return 602;
    default:
        return outcome->verdict == WP_BRIDGE_DEFERRED ? 605 : 403;
    }
}

static void on_answer(struct wp_exchange *exchange, struct wp_slice memo,
    const struct wp_bridge_outcome *outcomes, size_t count)
{
    const struct wctp_state *state = wp_exchange_state(exchange);
    const struct wp_bridge_outcome *outcome = wp_bridge_worst(outcomes, count);
    (void)memo;
    if (outcome->verdict == WP_BRIDGE_ACCEPTED) {
        WP_ASSERT(state->operation && state->operation->accepted);
        state->operation->accepted(exchange, outcome);
    } else {
        fail(exchange, code_of(outcome), outcome->reason);
    }
}

static void on_overflow(struct wp_exchange *exchange, int error, struct wp_slice start)
{
    if (error == WP_E_TOO_LARGE) {
        unreadable_drop(exchange, start);
        fail(exchange, 411, "the request exceeds the size limit");
    } else {
        fail(exchange, 605, "too many large requests of the sender are in progress");
    }
}

static void on_release(void *state)
{
    wp_buffer_free(&((struct wctp_state *)state)->out);
}

/* Byte order marks and the zero bytes of UTF-16 are skipped like white space. */
static bool recognise(struct wp_slice file)
{
    size_t at = 0;
    while (at < file.size && (file.data[at] <= ' ' || file.data[at] >= 0x80)) {
        at++;
    }
    return at < file.size && file.data[at] == '<';
}

[[nodiscard]] static int callback_make(
    const struct wp_bridge_sender_config *sender, json_t *change, struct wp_buffer *out)
{
    unsigned version = wp_wctp_change_version(change);
    struct wp_wctp_writer writer;
    (void)sender;
    if (!version) {
        return WP_OK;
    }
    wp_wctp_begin(&writer, out, version);
    wp_wctp_change_write(&writer, change);
    return wp_wctp_end(&writer);
}

static enum wp_bridge_verdict callback_judge(struct wp_slice response)
{
    struct wp_xml_document document;
    (void)wp_xml_read(response, wp_slice(NULL, 0), &document);
    enum wp_bridge_verdict verdict = wp_wctp_confirmation_judge(document.root);
    wp_xml_free(&document);
    return verdict;
}

const struct wp_adapter wp_wctp_adapter = {.name = "WCTP",
    .protocol = WP_BRIDGE_WCTP,
    .state_size = sizeof(struct wctp_state),
    .answer = on_answer,
    .overflow = on_overflow,
    .release = on_release,
    .path = "/wctp",
    .head = on_head,
    .request = on_request,
    .recognise = recognise,
    .callback_type = CONTENT_TYPE,
    .callback = callback_make,
    .callback_judge = callback_judge};
