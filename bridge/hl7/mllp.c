/* Frames and their answers. A frame is 0x0B, one message or a batch, and 0x1C 0x0D.
 *
 * 1. A frame gets at most one frame as its answer, once all its pages have their outcomes.
 * 2. If any page has to be repeated, the connection closes without an answer. Interface engines take AE as
 * final and differ on AR, but all queue a message again after silence.
 * 3. A message that asks for no yes is never repeated, so its page is refused instead. */
#include "bridge/hl7/mllp.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/metric.h"
#include "bridge/core/report.h"
#include "bridge/hl7/excerpt.h"
#include "bridge/hl7/triage.h"
#include "bridge/hl7/wide.h"

#define START 0x0b
#define END 0x1c
#define HEADER_START_SIZE 16u /* Enough for a byte order mark, a name and the delimiters. */
#define SLOW_FRAME_SIZE 16384u
#define TOO_LARGE "the message exceeds the size limit"
#define MESSAGES_MAX 1000u
#define DROPPED_UNITS_MAX 10000u
#define ARENA_SIZE_MIN (8u << 20)
#define ARENA_SIZE_PER_BYTE 24u

struct connection {
    size_t searched; /* The frame does not end before this. */
    /* The start of a frame that has reached the size limit. Its last byte then stands in for 0x0B. */
    struct wp_hl7_excerpt excerpt;
    enum wp_hl7_framing framing; /* Of the latest frame. Answers have the same. */
};

/* The memo is a series of these, each followed by a header segment as it arrived, and by a byte for each page
 * with its lane. */
struct entry {
    enum { MESSAGE, FILE_HEADER, BATCH_HEADER } kind;
    struct wp_hl7_verdict verdict;
    size_t page_count, header_size;
    const uint8_t *lanes; /* Set by entry_parse. */
};

struct answer {
    struct wp_buffer direct, aside;
    struct wp_slice headers[BATCH_HEADER + 1];
    unsigned message_count, ack_count;
    bool good;
};

static bool entry_add(struct wp_buffer *memo, struct entry entry, struct wp_slice unit)
{
    entry.header_size = wp_hl7_first_line(unit).size;
    return wp_buffer_append(memo, &entry, sizeof entry) == WP_OK &&
           (entry.header_size == 0 || wp_buffer_append(memo, unit.data, entry.header_size) == WP_OK);
}

static struct entry entry_parse(struct wp_slice *memo, struct wp_slice *ret_header)
{
    struct entry entry;
    WP_ASSERT(memo->size >= sizeof entry);
    memcpy(&entry, memo->data, sizeof entry);
    *ret_header = wp_slice(memo->data + sizeof entry, entry.header_size);
    entry.lanes = ret_header->data + ret_header->size;
    *memo = wp_slice(
        entry.lanes + entry.page_count, memo->size - sizeof entry - ret_header->size - entry.page_count);
    return entry;
}

static void bytes_add(struct answer *answer, struct wp_buffer *out, const void *bytes, size_t size)
{
    answer->good = answer->good && (size == 0 || wp_buffer_append(out, bytes, size) == WP_OK);
}

static void message_acknowledge(const struct wp_bridge_sender_config *sender, struct wp_slice header,
    struct wp_hl7_verdict verdict, struct answer *answer)
{
    struct wp_hl7_wanted wanted = wp_hl7_ack_wanted(header, !verdict.condition, sender->hl7_original_mode);
    answer->message_count++;
    if (wp_hl7_is_ack(header) || (!wanted.commit && !wanted.application)) {
        return;
    }
    answer->ack_count++;
    answer->good = answer->good && wp_hl7_ack_write(&answer->direct, header, verdict, wanted.commit);
    if (wanted.commit && wanted.application && sender->hl7_ack_address[0]) {
        bytes_add(answer, &answer->aside, "\v", 1);
        answer->good = answer->good && wp_hl7_ack_write(&answer->aside, header, verdict, false);
        bytes_add(answer, &answer->aside, "\x1c\r", 2);
    }
}

static bool awaits_yes(const struct wp_bridge_sender_config *sender, struct wp_slice header)
{
    struct wp_hl7_wanted yes = wp_hl7_ack_wanted(header, true, sender->hl7_original_mode);
    return yes.commit || yes.application;
}

/* A message that is answered will not be repeated, so its deferred pages count as refused. */
static void deferrals_refuse(const struct wp_bridge_sender_config *sender, struct wp_slice header,
    const struct wp_bridge_outcome *outcomes, size_t count)
{
    struct wp_hl7_delimiters delimiters;
    for (size_t i = 0; i < count; i++) {
        if (outcomes[i].verdict == WP_BRIDGE_DEFERRED) {
            wp_metric_add(WP_M_BRIDGE_REFUSED, 1);
            wp_bridge_report_page(WP_REPORT_REFUSED, sender->name,
                wp_hl7_delimiters_read(header, &delimiters) ? wp_hl7_field(&delimiters, header, 10)
                                                            : wp_slice(NULL, 0),
                awaits_yes(sender, header)
                    ? outcomes[i].reason
                    : "a page was not taken, and MSH-15 and MSH-16 say that it will not be repeated");
        }
    }
}

/* Acknowledges either the messages that were taken, or the others. */
static void messages_acknowledge(const struct wp_bridge_sender_config *sender, struct wp_slice memo,
    const struct wp_bridge_outcome *outcomes, bool taken, struct answer *answer)
{
    for (size_t first = 0; memo.size > 0;) {
        struct wp_slice header;
        struct entry entry = entry_parse(&memo, &header);
        if (entry.page_count > 0) {
            WP_ASSERT(outcomes);
            const struct wp_bridge_outcome *worst = wp_bridge_worst(outcomes + first, entry.page_count);
            if (!taken) {
                deferrals_refuse(sender, header, outcomes + first, entry.page_count);
            }
            first += entry.page_count;
            if (worst->verdict != WP_BRIDGE_ACCEPTED) {
                entry.verdict = (struct wp_hl7_verdict){WP_HL7_FAILED, worst->reason};
            }
        }
        if (entry.kind != MESSAGE) {
            answer->headers[entry.kind] = header;
        } else if (taken == !entry.verdict.condition) {
            message_acknowledge(sender, header, entry.verdict, answer);
        }
    }
}

/* A sender's queue stands still while it repeats a message, and one mailbox may stay full for days. So a page
 * is refused for that, and critical results for other people get through. Only a STAT that is not passed on
 * is repeated. The answer is AE, because some engines repeat without limit after AR.
 */
static bool must_repeat(const struct wp_bridge_sender_config *sender, struct wp_slice memo,
    const struct wp_bridge_outcome *outcomes)
{
    for (size_t at = 0; memo.size > 0;) {
        struct wp_slice header;
        struct entry entry = entry_parse(&memo, &header);
        for (size_t i = 0; i < entry.page_count; i++, at++) {
            if (outcomes[at].verdict == WP_BRIDGE_DEFERRED && !outcomes[at].passed_on &&
                awaits_yes(sender, header) &&
                (entry.lanes[i] == WP__LANE__STAT || outcomes[at].error != WP_E_MAILBOX_FULL)) {
                return true;
            }
        }
    }
    return false;
}

static void on_answer(struct wp_exchange *exchange, struct wp_slice memo,
    const struct wp_bridge_outcome *outcomes, size_t count)
{
    if (count > 0 && must_repeat(wp_exchange_sender(exchange), memo, outcomes)) {
        wp_exchange_close(exchange);
        return;
    }
    for (size_t i = 0; i < count; i++) { /* The cluster hears of a rate limit or a full mailbox anyway. */
        if (outcomes[i].verdict == WP_BRIDGE_DEFERRED && outcomes[i].error != WP_E_RATE &&
            outcomes[i].error != WP_E_MAILBOX_FULL && !wp_exchange_is_unattended(exchange)) {
            wp_exchange_page_lost(exchange);
        }
    }
    /* Refusals come first, because some senders look only at the first MSA. */
    struct answer answer = {.good = true};
    messages_acknowledge(wp_exchange_sender(exchange), memo, outcomes, false, &answer);
    messages_acknowledge(wp_exchange_sender(exchange), memo, outcomes, true, &answer);
    const struct wp_slice file = answer.headers[FILE_HEADER], batch = answer.headers[BATCH_HEADER];
    struct wp_buffer frame = WP_BUFFER_INIT;
    bytes_add(&answer, &frame, "\v", 1);
    answer.good = answer.good && (file.size == 0 || wp_hl7_batch_open(&frame, file)) &&
                  (batch.size == 0 || wp_hl7_batch_open(&frame, batch));
    bytes_add(&answer, &frame, answer.direct.data, answer.direct.size);
    answer.good = answer.good && (batch.size == 0 || wp_hl7_batch_close(&frame, batch, answer.ack_count)) &&
                  (file.size == 0 || wp_hl7_batch_close(&frame, file, 1));
    bytes_add(&answer, &frame, "\x1c\r", 2);
    const struct connection *connection = wp_exchange_state(exchange);
    if (!answer.good || !wp_hl7_wide_encode(connection->framing, &frame)) {
        wp_exchange_close(exchange);
    } else if (answer.ack_count > 0 || answer.message_count == 0) {
        wp_exchange_say(exchange, wp_slice(frame.data, frame.size));
        wp_exchange_say_aside(exchange, wp_slice(answer.aside.data, answer.aside.size));
    }
    wp_buffer_free(&frame);
    wp_buffer_free(&answer.direct);
    wp_buffer_free(&answer.aside);
}

static bool is_batch_header(struct wp_slice unit)
{
    return wp_hl7_is_header(unit) && !wp_hl7_is_named(unit, "MSH");
}

static bool is_message(struct wp_slice unit)
{
    return !is_batch_header(unit) && !wp_hl7_is_named(unit, "BTS") && !wp_hl7_is_named(unit, "FTS");
}

/* Reports the possible pages in bytes that will not be read. The limit bounds the time that this takes. */
static void frame_drop(struct wp_exchange *exchange, struct wp_slice frame)
{
    if (wp_hl7_is_wide(frame)) {
        wp_exchange_page_lost(exchange);
        return;
    }
    struct wp_slice unit;
    for (unsigned i = 0; i < DROPPED_UNITS_MAX && (unit = wp_hl7_unit_next(&frame)).size > 0; i++) {
        if (is_message(unit) && wp_hl7_may_page(wp_exchange_sender(exchange), unit)) {
            wp_exchange_page_lost(exchange);
        }
    }
}

/* Answers in the name of the first message, and takes none. */
static void frame_refuse(struct wp_exchange *exchange, struct wp_slice frame, struct wp_hl7_verdict verdict)
{
    frame_drop(exchange, frame);
    struct wp_slice unit;
    do {
        unit = wp_hl7_unit_next(&frame);
    } while (unit.size > 0 && !is_message(unit));
    struct wp_buffer memo = WP_BUFFER_INIT;
    if (entry_add(&memo, (struct entry){.verdict = verdict}, unit)) {
        on_answer(exchange, wp_slice(memo.data, memo.size), NULL, 0);
    } else {
        wp_exchange_close(exchange);
    }
    wp_buffer_free(&memo);
}

/* Returns the refusal of the whole frame, if there is one. */
static struct wp_hl7_verdict frame_check(struct wp_exchange *exchange, struct wp_slice frame)
{
    unsigned messages = 0, headers = 0;
    for (struct wp_slice unit; messages <= MESSAGES_MAX && (unit = wp_hl7_unit_next(&frame)).size > 0;) {
        messages += is_message(unit);
        headers += is_batch_header(unit);
    }
    if (messages > MESSAGES_MAX || headers > MESSAGES_MAX + 1) {
        return (struct wp_hl7_verdict){WP_HL7_FAILED, "one frame may have at most 1000 messages or batches"};
    }
    if (messages == 0 && headers == 0) {
        return (struct wp_hl7_verdict){WP_HL7_BAD_STRUCTURE, "the frame has no message"};
    }
    if (messages == 0) {
        wp_exchange_note(exchange, WP_BRIDGE_IGNORED, "the batch is empty");
    }
    return (struct wp_hl7_verdict){WP_HL7_TAKEN, NULL};
}

struct frame_work {
    struct wp_hl7_frame frame;
    struct wp_buffer memo;
    unsigned lost; /* Refused messages that may have been pages. */
};

static void frame_parse(void *context, struct wp_slice bytes)
{
    struct frame_work *work = context;
    struct wp_hl7_frame *frame = &work->frame;
    bool good = true;
    for (struct wp_slice unit; good && (unit = wp_hl7_unit_next(&bytes)).size > 0;) {
        if (is_batch_header(unit)) {
            good = entry_add(
                &work->memo, (struct entry){.kind = unit.data[0] == 'F' ? FILE_HEADER : BATCH_HEADER}, unit);
        } else if (is_message(unit)) {
            size_t earlier = frame->pages.count;
            struct entry entry = {.verdict = wp_hl7_triage(frame, unit)};
            entry.page_count = frame->pages.count - earlier;
            if (entry.verdict.condition && wp_hl7_may_page(frame->sender, unit)) {
                work->lost++;
            }
            wp_metric_add(WP_M_BRIDGE_HL7, 1);
            good = entry_add(&work->memo, entry, unit);
            for (size_t i = earlier; i < frame->pages.count && good; i++) {
                good = wp_buffer_append(&work->memo, &(uint8_t){(uint8_t)frame->pages.items[i].lane}, 1) ==
                       WP_OK;
            }
        }
    }
    frame->exhausted = frame->exhausted || !good;
}

static void frame_finish(struct wp_exchange *exchange, void *context)
{
    const struct frame_work *work = context;
    const struct wp_hl7_frame *frame = &work->frame;
    const struct wp_slice memo = wp_slice(work->memo.data, work->memo.size);
    for (size_t at = 0; at < frame->notes.size; at += sizeof(struct wp_hl7_note)) {
        struct wp_hl7_note note;
        memcpy(&note, frame->notes.data + at, sizeof note);
        wp_exchange_note(exchange, note.kind, note.cause);
    }
    for (unsigned i = 0; i < work->lost; i++) {
        wp_exchange_page_lost(exchange);
    }
    if (frame->exhausted) {
        wp_exchange_close(exchange);
    } else if (frame->pages.count > 0) {
        wp_exchange_submit(exchange, frame->pages.items, frame->pages.count, memo);
    } else {
        on_answer(exchange, memo, NULL, 0);
    }
}

static void frame_release(void *context)
{
    struct frame_work *work = context;
    wp_buffer_free(&work->memo);
    wp_buffer_free(&work->frame.notes);
    free(work->frame.pages.items);
    wp_arena_fini(&work->frame.arena);
    free(work);
}

static void frame_handle(struct wp_exchange *exchange, struct wp_slice bytes)
{
    static const struct wp_bridge_parser parser = {frame_parse, frame_finish, frame_release, SLOW_FRAME_SIZE};
    struct wp_hl7_verdict refusal = frame_check(exchange, bytes);
    if (refusal.condition) {
        wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, refusal.reason);
        frame_refuse(exchange, bytes, refusal);
        return;
    }
    struct frame_work *work = calloc(1, sizeof *work);
    if (!work) {
        wp_exchange_close(exchange);
        return;
    }
    work->frame.config = wp_exchange_config(exchange);
    work->frame.sender = wp_exchange_sender(exchange);
    work->frame.marked = wp_hl7_is_named(bytes, "\xef\xbb\xbf");
    wp_arena_init(&work->frame.arena, ARENA_SIZE_MIN + ARENA_SIZE_PER_BYTE * bytes.size);
    wp_exchange_parse(exchange, &parser, work, bytes);
}

/* Whether a new frame begins at this 0x0B. Word processors also use that byte, as a line break. */
static bool restarts(struct wp_slice bytes, size_t at)
{
    size_t left = bytes.size - at - 1;
    struct wp_slice ahead =
        wp_slice(bytes.data + at + 1, left < HEADER_START_SIZE ? left : HEADER_START_SIZE);
    struct wp_slice header = wp_hl7_skip_blanks(wp_hl7_take(&ahead, END)); /* Not that of the next frame. */
    /* Until MSH-2 is complete, the next byte may still make it invalid. */
    struct wp_hl7_delimiters delimiters;
    return wp_hl7_is_header(header) && memchr(header.data + 4, header.data[3], header.size - 4) &&
           wp_hl7_delimiters_read(header, &delimiters) && !delimiters.are_assumed;
}

/* As much of the current frame's start as there is. */
static struct wp_slice frame_start(struct wp_exchange *exchange, struct wp_slice input)
{
    const struct connection *connection = wp_exchange_state(exchange);
    const struct wp_buffer *kept = &connection->excerpt.kept;
    return kept->size > 0 ? wp_slice(kept->data, kept->size) : input;
}

static void frame_forget(void *state)
{
    struct connection *connection = state;
    wp_buffer_free(&connection->excerpt.kept);
    *connection = (struct connection){.framing = connection->framing};
}

/* Adds `size` bytes after the input's first to the excerpt, or refuses the frame and closes. */
static bool excerpt_extend(struct wp_exchange *exchange, struct wp_slice input, size_t size)
{
    struct connection *connection = wp_exchange_state(exchange);
    const bool is_first = connection->excerpt.seen == 0;
    if (wp_hl7_excerpt_add(&connection->excerpt, wp_slice(input.data + 1, size),
            wp_exchange_sender(exchange)->message_bytes_max)) {
        return true;
    }
    frame_refuse(exchange, is_first ? input : frame_start(exchange, input),
        (struct wp_hl7_verdict){WP_HL7_FAILED, TOO_LARGE});
    wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, TOO_LARGE);
    wp_exchange_close(exchange);
    return false;
}

static size_t wide_input(struct wp_exchange *exchange, struct wp_slice bytes)
{
    struct connection *connection = wp_exchange_state(exchange);
    struct wp_buffer text = WP_BUFFER_INIT;
    size_t size = bytes.size;
    int error = wp_hl7_wide_take(bytes, &connection->searched, &connection->framing, &size, &text);
    if (error == WP_E_NOT_FOUND) {
        return 0;
    }
    if (!error) {
        frame_handle(exchange, wp_slice(text.data, text.size));
    } else if (error == WP_E_NOT_TEXT) { /* Where such a frame ends cannot be known. */
        const struct wp_hl7_verdict refusal = {
            WP_HL7_BAD_DATA, "UTF-32 and big-endian UTF-16 are not supported; use UTF-8"};
        wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, refusal.reason);
        wp_exchange_page_lost(exchange);
        frame_refuse(exchange, wp_text_slice(""), refusal);
    }
    if (error) {
        wp_exchange_close(exchange);
    }
    frame_forget(connection);
    wp_buffer_free(&text);
    return size;
}

static size_t on_input(struct wp_exchange *exchange, struct wp_slice bytes)
{
    struct connection *connection = wp_exchange_state(exchange);
    const bool has_excerpt = connection->excerpt.seen > 0;
    if (!has_excerpt && bytes.data[0] != START) {
        struct wp_slice rest = bytes, skipped = wp_hl7_take(&rest, START);
        if (memmem(skipped.data, skipped.size, "MSH", 3)) {
            wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, "a message came without MLLP's start byte 0x0B");
            frame_drop(exchange, skipped);
        }
        return skipped.size;
    }
    if (!has_excerpt && wp_hl7_is_wide(bytes)) {
        return wide_input(exchange, bytes);
    }
    for (size_t at = connection->searched + 1; at + 1 < bytes.size; at++) {
        if (bytes.data[at] == END && (bytes.data[at + 1] == '\r' || bytes.data[at + 1] == '\n')) {
            connection->framing = WP_HL7_NARROW;
            if (!has_excerpt || excerpt_extend(exchange, bytes, at - 1)) {
                frame_handle(exchange, frame_start(exchange, wp_slice(bytes.data + 1, at - 1)));
            }
            frame_forget(connection);
            return at + 2;
        }
        if (bytes.data[at] == START && restarts(bytes, at)) {
            const struct wp_slice start = frame_start(exchange, wp_slice(bytes.data, at));
            if (wp_hl7_skip_blanks(start).size > 0) {
                wp_exchange_note(
                    exchange, WP_BRIDGE_MALFORMED, "a frame began before the previous one had ended");
                frame_drop(exchange, start);
            }
            frame_forget(connection);
            return at;
        }
    }
    connection->searched = bytes.size > HEADER_START_SIZE + 2 ? bytes.size - HEADER_START_SIZE - 2 : 0;
    if (bytes.size < wp_exchange_sender(exchange)->message_bytes_max) {
        return 0;
    }
    const size_t size = connection->searched;
    connection->searched = 0;
    return excerpt_extend(exchange, bytes, size) ? size : bytes.size;
}

static void on_open(struct wp_exchange *exchange)
{
    if (!wp_exchange_login(exchange, wp_slice(NULL, 0), wp_slice(NULL, 0))) {
        wp_exchange_note(exchange, WP_BRIDGE_DENIED, "no HL7 sender has this address or client certificate");
        wp_exchange_close(exchange);
    }
}

static void on_overflow(struct wp_exchange *exchange, int error, struct wp_slice start)
{
    start = frame_start(exchange, start);
    if (error == WP_E_TOO_LARGE) {
        frame_refuse(exchange, start, (struct wp_hl7_verdict){WP_HL7_FAILED, TOO_LARGE});
    } else if (!awaits_yes(wp_exchange_sender(exchange), wp_hl7_first_line(wp_hl7_skip_blanks(start)))) {
        frame_drop(exchange, start);
    }
}

static void on_truncated(struct wp_exchange *exchange, struct wp_slice bytes)
{
    bytes = frame_start(exchange, bytes);
    if (wp_hl7_skip_blanks(bytes).size > 0) {
        wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, "the connection ended before a frame was read");
        frame_drop(exchange, bytes);
    }
}

/* A capture has its framing, and a damaged file may have something before its first segment. */
static bool recognise(struct wp_slice file)
{
    struct wp_slice start = wp_hl7_skip_blanks(file);
    if (wp_hl7_is_wide(file) || wp_hl7_is_header(start) || wp_hl7_is_named(start, "MSH")) {
        return true;
    }
    struct wp_slice line = wp_hl7_first_line(start);
    bool other_format =
        line.size > 0 && (strchr("<{[", line.data[0]) || memmem(line.data, line.size, ": ", 2));
    return !other_format && start.size > 0 && memmem(start.data, start.size, "|^~\\", 4);
}

[[nodiscard]] static int wrap(struct wp_slice file, struct wp_buffer *out)
{
    size_t lead = file.size - wp_hl7_skip_blanks(file).size;
    bool started = memchr(file.data, START, lead) != NULL;
    struct wp_slice content = file;
    while (
        content.size > 0 && content.data[content.size - 1] <= ' ' && content.data[content.size - 1] != END) {
        content.size--;
    }
    bool ended = content.size > 0 && content.data[content.size - 1] == END;
    int error = started ? WP_OK : wp_buffer_append(out, "\v", 1);
    error = error ? error : wp_buffer_append(out, file.data, ended ? content.size - 1 : file.size);
    return error ? error : wp_buffer_append(out, "\x1c\r", 2);
}

const struct wp_adapter wp_hl7_adapter = {.name = "HL7",
    .protocol = WP_BRIDGE_HL7,
    .state_size = sizeof(struct connection),
    .answer = on_answer,
    .overflow = on_overflow,
    .release = frame_forget,
    .open = on_open,
    .input = on_input,
    .truncated = on_truncated,
    .stays_open = true,
    .recognise = recognise,
    .wrap = wrap};
