/* Only a person's acknowledgement becomes Accept. An event without a row, such as `settled` or `overdue`,
 * is not reported, so the sender's own escalation goes on. Nor is one member's decline or failure, while the
 * rest of the team may answer. */
#include "bridge/wctp/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "base/json.h"
#include "bridge/core/page.h"

#define FORMAT "{s:i, s:i, s:s, s:s, s:s, s:[s,s,s,s]}"
#define NOTIFICATIONS (WP_WCTP_QUEUED | WP_WCTP_DELIVERED | WP_WCTP_READ)

static const struct status_row {
    const char *state;
    enum { NOTIFICATION, ACCEPT, REJECT, FAILURE } kind;
    int wish; /* Failures are always reported. */
    unsigned code;
    const char *text;
} rows[] = {
    {"accepted", NOTIFICATION, WP_WCTP_QUEUED, 0, "QUEUED"},
    {"delivered", NOTIFICATION, WP_WCTP_DELIVERED, 0, "DELIVERED"},
    {"read", NOTIFICATION, WP_WCTP_READ, 0, "READ"},
    {"acknowledged", ACCEPT, WP_WCTP_REPLIES, 0, NULL},
    {"declined", REJECT, WP_WCTP_REPLIES, 0, NULL},
    {"expired", FAILURE, 0, 501, "the page expired before it was delivered"},
    {"refused", FAILURE, 0, 403, "the page cannot be delivered to this recipient"},
    {"closed", FAILURE, 0, 502, "an operator closed the page, and nobody had acknowledged it"},
};

int wp_wctp_reference_pack(const struct wp_wctp_reference *reference, struct wp_buffer *out)
{
    json_t *value = json_pack(FORMAT, "wctp", reference->version, "wishes", reference->wishes, "id",
        reference->message_id, "accept", reference->accept, "reject", reference->reject, "echo",
        reference->transaction_id, reference->sender_id, reference->recipient_id, reference->submitted);
    char *room = (char *)wp_buffer_reserve(out, WP_BRIDGE_CONTEXT_SIZE_MAX);
    int error = value && room ? WP_E_TOO_LARGE : WP_E_NOMEM;
    json_t *echo = json_object_get(value, "echo");
    for (size_t kept = json_array_size(echo); error == WP_E_TOO_LARGE; kept--) {
        size_t size = json_dumpb(value, room, WP_BRIDGE_CONTEXT_SIZE_MAX, JSON_COMPACT | JSON_ENSURE_ASCII);
        if (size <= WP_BRIDGE_CONTEXT_SIZE_MAX) {
            out->size += size;
            error = size > 0 ? WP_OK : WP_E_NOMEM;
        } else if (kept == 0) {
            break;
        } else {
            json_array_set_new(echo, kept - 1, json_string(""));
        }
    }
    json_decref(value);
    return error;
}

/* Returns what owns the strings. A page that came by another protocol gets a reference without wishes. */
static json_t *reference_unpack(const json_t *page, struct wp_wctp_reference *ret_reference)
{
    json_t *value = json_loads(wp_json_text(page, "context"), 0, NULL);
    struct wp_wctp_reference read;
    bool valid = json_unpack(value, FORMAT, "wctp", &read.version, "wishes", &read.wishes, "id",
                     &read.message_id, "accept", &read.accept, "reject", &read.reject, "echo",
                     &read.transaction_id, &read.sender_id, &read.recipient_id, &read.submitted) == 0 &&
                 read.version >= 1 && read.version <= 3;
    *ret_reference = valid ? read : (struct wp_wctp_reference){1, 0, "", "", "", "", "", "", ""};
    return value;
}

static const char *reply_of(const struct status_row *row, const struct wp_wctp_reference *reference)
{
    return row->kind == ACCEPT ? reference->accept : row->kind == REJECT ? reference->reject : NULL;
}

/* NULL if the event is not to be reported. */
static const struct status_row *row_find(const json_t *event, const struct wp_wctp_reference *reference)
{
    if (wp_json_true(event, "partial")) {
        return NULL;
    }
    for (const struct status_row *row = rows; row < rows + sizeof rows / sizeof rows[0]; row++) {
        if (strcmp(row->state, wp_json_text(event, "state")) == 0) {
            const char *reply = reply_of(row, reference);
            return (reference->wishes & row->wish) == row->wish && (!reply || reply[0]) ? row : NULL;
        }
    }
    return NULL;
}

static void times_write(
    struct wp_wctp_writer *writer, const json_t *event, const struct wp_wctp_reference *reference)
{
    time_t seconds = wp_json_number(event, "time") / 1000;
    struct tm parts;
    char text[32];
    if (gmtime_r(&seconds, &parts) && strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts) > 0) {
        wp_wctp_attribute(writer, "responseTimestamp", text);
    }
    wp_wctp_attribute(writer, "respondingToTimestamp", reference->submitted);
}

/* A status travels the other way: the page's recipient is its originator. */
static void header_write(struct wp_wctp_writer *writer, bool client, const json_t *page, const json_t *event,
    const struct wp_wctp_reference *reference)
{
    const char *recipient = reference->recipient_id[0] ? reference->recipient_id : wp_json_text(page, "to");
    wp_wctp_open(writer, client ? "wctp-ClientResponseHeader" : "wctp-ResponseHeader");
    wp_wctp_attribute(writer, "responseToMessageID", client ? "" : reference->message_id);
    times_write(writer, event, reference);
    wp_wctp_attribute(writer, "onBehalfOfRecipientID", client ? "" : recipient);
    wp_wctp_open(writer, "wctp-Originator");
    wp_wctp_attribute(writer, "senderID", recipient);
    wp_wctp_attribute(writer, "miscInfo", wp_json_text(event, "name"));
    wp_wctp_close(writer);
    if (!client) {
        wp_wctp_open(writer, "wctp-MessageControl");
        wp_wctp_attribute(writer, "messageID", reference->message_id);
        wp_wctp_attribute(writer, "transactionID", reference->transaction_id);
        wp_wctp_close(writer);
    }
    wp_wctp_open(writer, "wctp-Recipient");
    wp_wctp_attribute(writer, "recipientID", reference->sender_id[0] ? reference->sender_id : "unknown");
    wp_wctp_close(writer);
    wp_wctp_close(writer);
}

static void event_write(struct wp_wctp_writer *writer, bool client, const json_t *page, const json_t *event,
    const struct wp_wctp_reference *reference)
{
    static const char *const names[2][2] = {
        {"wctp-StatusInfo", "wctp-MessageReply"}, {"wctp-ClientStatusInfo", "wctp-ClientMessageReply"}};
    const struct status_row *row = row_find(event, reference);
    WP_ASSERT(row != NULL);
    const char *reply = reply_of(row, reference);
    wp_wctp_open(writer, names[client][reply != NULL]);
    if (reply && (reference->wishes & WP_WCTP_CHOICES) && reference->version >= 2) {
        wp_wctp_attribute(writer, "MCRMessageReply", "true");
    }
    header_write(writer, client, page, event, reference);
    if (reply) {
        wp_wctp_open(writer, "wctp-Payload");
        wp_wctp_open(writer, "wctp-Alphanumeric");
        wp_wctp_text(writer, reply);
        wp_wctp_close(writer);
        wp_wctp_close(writer);
    } else if (row->kind == FAILURE) {
        wp_wctp_failure(writer, row->code, row->text);
    } else {
        wp_wctp_open(writer, "wctp-Notification");
        wp_wctp_attribute(writer, "type", row->text);
        wp_wctp_close(writer);
    }
    wp_wctp_close(writer);
}

unsigned wp_wctp_change_version(const json_t *change)
{
    struct wp_wctp_reference reference;
    json_t *owner = reference_unpack(change, &reference);
    bool wanted = reference.message_id[0] && row_find(change, &reference);
    json_decref(owner);
    return wanted ? (unsigned)reference.version : 0;
}

void wp_wctp_change_write(struct wp_wctp_writer *writer, const json_t *change)
{
    struct wp_wctp_reference reference;
    json_t *owner = reference_unpack(change, &reference);
    if (owner) {
        event_write(writer, false, change, change, &reference);
    } else {
        writer->error = WP_E_NOMEM;
    }
    json_decref(owner);
}

void wp_wctp_history_write(struct wp_wctp_writer *writer, const json_t *page)
{
    struct wp_wctp_reference reference;
    json_t *owner = reference_unpack(page, &reference);
    reference.wishes |= NOTIFICATIONS; /* The query itself asks for them. */
    const json_t *events = json_object_get(page, "events");
    bool any = false;
    for (size_t i = 0; i < json_array_size(events); i++) {
        if (row_find(json_array_get(events, i), &reference)) {
            wp_wctp_open(writer, "wctp-ClientMessage");
            event_write(writer, true, page, json_array_get(events, i), &reference);
            wp_wctp_close(writer);
            any = true;
        }
    }
    if (!any) {
        wp_wctp_open(writer, "wctp-NoMessages");
        wp_wctp_close(writer);
    }
    json_decref(owner);
}
