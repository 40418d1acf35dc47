/* A message that is taken has added a page or cancellation, or was noted as ignored, for each of its orders.
 */
#include "bridge/hl7/triage.h"

#include <ctype.h>
#include <stdio.h>

#include "base/metric.h"
#include "bridge/hl7/alarm.h"
#include "bridge/hl7/result.h"

#define CAUSE_SIZE 128u
#define LOGGED_FLAG_SIZE_MAX 8u

static const struct wp_hl7_verdict taken = {WP_HL7_TAKEN, NULL};
static const struct wp_hl7_verdict too_complex = {WP_HL7_FAILED, "the message needs too much memory"};

static struct wp_slice header_code(const struct wp_hl7_message *message, unsigned field, unsigned component)
{
    const struct wp_hl7_delimiters *delimiters = &message->delimiters;
    return wp_hl7_code(delimiters, wp_hl7_field(delimiters, message->segments[0], field), component);
}

bool wp_hl7_is_ack(struct wp_slice header)
{
    struct wp_hl7_delimiters delimiters;
    return wp_hl7_is_named(header, "MSH") && wp_hl7_delimiters_read(header, &delimiters) &&
           wp_hl7_is_any(wp_hl7_code(&delimiters, wp_hl7_field(&delimiters, header, 9), 1), "ACK");
}

bool wp_hl7_may_page(const struct wp_bridge_sender_config *sender, struct wp_slice bytes)
{
    struct wp_slice header = wp_hl7_first_line(bytes);
    struct wp_hl7_delimiters delimiters;
    if (!wp_hl7_is_named(header, "MSH") || !wp_hl7_delimiters_read(header, &delimiters)) {
        return memmem(bytes.data, bytes.size, "MSH", 3) || memmem(bytes.data, bytes.size, "OBX", 3);
    }
    struct wp_slice kind = wp_hl7_code(&delimiters, wp_hl7_field(&delimiters, header, 9), 1);
    struct wp_slice processing = wp_hl7_code(&delimiters, wp_hl7_field(&delimiters, header, 11), 1);
    if (wp_hl7_is_any(processing, "T D") && !sender->hl7_test_data) {
        return false;
    }
    bool is_type = kind.size == 3 && isalpha(kind.data[0]);
    return !is_type || wp_hl7_is_any(kind, "ORU OUL");
}

static void note_add(struct wp_hl7_frame *frame, enum wp_bridge_note kind, const char *cause)
{
    const struct wp_hl7_note note = {kind, cause};
    if (wp_buffer_append(&frame->notes, &note, sizeof note) != WP_OK) {
        frame->exhausted = true;
    }
}

static struct wp_hl7_verdict ignore(struct wp_hl7_frame *frame, const char *cause)
{
    note_add(frame, WP_BRIDGE_IGNORED, cause);
    return taken;
}

static bool has_segment(const struct wp_hl7_message *message, const char *name)
{
    uint32_t at = 0;
    while (at < message->count && !wp_hl7_is_named(message->segments[at], name)) {
        at++;
    }
    return at < message->count;
}

/* A long flag may be a patient's data that has slipped into OBX-8, so it is not logged. */
static void unknown_flag_note(struct wp_hl7_frame *frame, struct wp_slice flag)
{
    char *cause = wp_arena_alloc(&frame->arena, CAUSE_SIZE);
    if (flag.size > LOGGED_FLAG_SIZE_MAX) {
        flag = wp_text_slice("(long text)");
    }
    if (cause) {
        snprintf(cause, CAUSE_SIZE,
            "the flag %.*s is unknown and pages at least as urgent; list it in hl7_rules", (int)flag.size,
            (const char *)flag.data);
        note_add(frame, WP_BRIDGE_UNKNOWN_FLAG, cause);
    }
}

static struct wp_hl7_verdict orders_page(struct wp_hl7_frame *frame, struct wp_hl7_order *order, bool alarms)
{
    const struct wp_hl7_message *message = order->message;
    if (has_segment(message, "ADD")) {
        return (struct wp_hl7_verdict){
            WP_HL7_BAD_STRUCTURE, "segments that continue in ADD are not supported"};
    }
    if (!has_segment(message, "OBX") && (alarms || !has_segment(message, "OBR"))) {
        return (struct wp_hl7_verdict){WP_HL7_BAD_STRUCTURE, "the message has no OBX segment"};
    }
    /* A sender that leaves out a field has MSH-15 in the place of the continuation pointer. */
    struct wp_slice pointer = header_code(message, 14, 1);
    bool is_fragment = pointer.size > 0 && !wp_hl7_is_any(pointer, "AL NE ER SU");
    while (wp_hl7_order_next(order)) {
        if (is_fragment && !order->has_patient && !(alarms && order->place.size > 0)) {
            return (struct wp_hl7_verdict){WP_HL7_BAD_STRUCTURE,
                "the message continues another and has no patient; repeat PID in each part"};
        }
        const char *cause = alarms ? wp_hl7_alarm_page(order) : wp_hl7_results_page(order);
        if (cause) {
            ignore(frame, cause);
        }
    }
    if (order->unknown_flag.size > 0) {
        unknown_flag_note(frame, order->unknown_flag);
    }
    if (order->pages->overflowed) {
        return (struct wp_hl7_verdict){WP_HL7_FAILED, "one frame may make at most 1000 pages"};
    }
    return message->exhausted ? too_complex : taken;
}

/* Only a rule that names another type can have it acknowledged. */
static bool is_unwanted(const struct wp_hl7_order *order, struct wp_slice type)
{
    const struct wp_hl7_subject subject = {
        .sender = order->sender, .type = type, .parties = &order->parties, .foreign = true};
    return !wp_hl7_route(order->config, &subject, (struct wp_hl7_route){.pages = true}).pages;
}

static struct wp_hl7_verdict message_triage(struct wp_hl7_frame *frame, struct wp_hl7_message *message)
{
    const struct wp_bridge_sender_config *sender = frame->sender;
    struct wp_slice kind = header_code(message, 9, 1), version = header_code(message, 12, 1);
    struct wp_slice type = wp_hl7_join(message, kind, "^", header_code(message, 9, 2), "");
    if (wp_hl7_is_any(type, "ORU")) { /* Version 2.1 has no event. */
        type = wp_text_slice("ORU^R01");
    }
    struct wp_slice processing = header_code(message, 11, 1);
    struct wp_hl7_order order = {.message = message,
        .config = frame->config,
        .sender = sender->name,
        .pages = &frame->pages,
        .type = type,
        .test_data = wp_hl7_is_any(processing, "T D")};
    bool alarms = wp_hl7_is_any(type, WP_BRIDGE_HL7_ALARM_TYPE);
    if (wp_hl7_is_any(kind, "ACK")) {
        return ignore(frame, "it is an acknowledgement");
    }
    if (version.size > 0 && (version.size < 2 || memcmp(version.data, "2.", 2) != 0)) {
        return (struct wp_hl7_verdict){WP_HL7_BAD_VERSION, "the version in MSH-12 is not 2.x"};
    }
    if (processing.size > 0 && !order.test_data && !wp_hl7_is_any(processing, "P")) {
        return (struct wp_hl7_verdict){
            WP_HL7_BAD_PROCESSING_ID, "the processing ID in MSH-11 is not P, T or D"};
    }
    if (wp_hl7_is_any(kind, "ADT")) {
        return ignore(frame, "ADT messages page nobody");
    }
    if (!wp_hl7_is_any(type, WP_BRIDGE_HL7_PAGING_TYPES)) {
        return is_unwanted(&order, type)
                   ? ignore(frame, "a rule says that this message type pages nobody")
                   : (struct wp_hl7_verdict){WP_HL7_BAD_TYPE,
                         "the message type in MSH-9 is not ORU R01, R30-R32, R40, OUL R22 or ADT"};
    }
    if (order.test_data && !sender->hl7_test_data) {
        wp_metric_add(WP_M_BRIDGE_TEST_DATA, 1);
        return ignore(frame, "MSH-11 marks it as test data, and the sender's hl7_test_data is off");
    }
    return orders_page(frame, &order, alarms);
}

static struct wp_hl7_verdict bytes_triage(struct wp_hl7_frame *frame, struct wp_slice bytes)
{
    if (!wp_hl7_is_named(bytes, "MSH")) {
        return (struct wp_hl7_verdict){WP_HL7_BAD_STRUCTURE, "the message does not begin with MSH"};
    }
    if (!wp_hl7_is_header(bytes)) {
        return (struct wp_hl7_verdict){
            WP_HL7_BAD_DATA, "the delimiters in MSH-1 and MSH-2 are not distinct punctuation marks"};
    }
    struct wp_hl7_message message;
    struct wp_hl7_pages *pages = &frame->pages;
    uint32_t earlier = pages->count;
    int error =
        wp_hl7_message_init(&message, bytes, frame->sender->hl7_charset, frame->marked, &frame->arena);
    struct wp_hl7_verdict verdict = too_complex;
    if (!error) {
        verdict = message_triage(frame, &message);
    } else if (error == WP_E_NOT_TEXT) {
        verdict = (struct wp_hl7_verdict){WP_HL7_BAD_DATA, "the message is not text in its character set"};
    } else if (error == WP_E_TOO_LARGE) {
        verdict = (struct wp_hl7_verdict){WP_HL7_FAILED, "the message has more than 20000 segments"};
    }
    wp_hl7_message_fini(&message);
    pages->count = verdict.condition ? earlier : pages->count;
    pages->overflowed = false;
    return verdict;
}

struct wp_hl7_verdict wp_hl7_triage(struct wp_hl7_frame *frame, struct wp_slice bytes)
{
    struct wp_hl7_verdict verdict = bytes_triage(frame, bytes);
    if (verdict.condition) {
        note_add(frame, WP_BRIDGE_MALFORMED, verdict.reason);
    }
    return verdict;
}
