/* 1. A result is essential if it is critical, corrected, has an unknown or misplaced flag, or is made STAT
 *    by a rule. These come first, and whole up to ESSENTIAL_SIZE.
 * 2. The others follow by their rank while the page is short. The page says how many it leaves out.
 *    The results of the page's first rank have raised it. Their notes and the order's may hold the finding,
 * so these are whole up to REPORT_SIZE. A long note follows the last result, and displaces none. If only
 * their order groups the results, ranks choose what is shown, but move nothing.
 * 3. The alert key covers all essential results, so a page replaces only one whose every such value it
 *    restates. A page without them has no key, and cannot displace a critical one. Nor has an addendum.
 *    A finding in words may add to the earlier one, so only a correction replaces a page with other words.
 * 4. Every page has the order's link key, and so also reaches the readers of the order's earlier pages. A
 *    correction or cancellation is marked as such, so that it is owed to a STAT's taker whatever its alert
 * key.
 * 5. The bridge does not know which value was critical before. The results that a rule silences or a page
 *    leaves out therefore make one more page, which is sent only if the order has an earlier page. A test
 *    that a rule silences by name stays out, because some laboratories give several orders one number.
 * 6. Links last a day, so every correction warns that it may miss its readers.
 * 7. A note or a finding elsewhere in the order may explain an essential result, so its page ends with copies
 *    of those that it would lack. Copies change no route or key, and use only the room that is left.
 *
 * The page of rule 5 is called conditional. The bridge asks the RPC "previous" whether to send it, and
 * acknowledges the message only after that answer. A conditional page that is not sent uses none of the
 * sender's rate. */
#include "bridge/hl7/result.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/metric.h"
#include "bridge/hl7/display.h"
#include "bridge/hl7/narrative.h"
#include "bridge/hl7/range.h"
#include "bridge/hl7/report_key.h"
#include "bridge/hl7/revision.h"

#define USUAL_TO "{ordering}, {attending}, {copies}, {bed}, {room}, {unit}"
#define CORRECTIONS "C M A W D"
#define PRELIMINARY "P R S"
#define NO_RESULTS "O I S N X Y Z W D" /* Of an order. */
#define CONTROL_ROLES "Q E C V F O"    /* HL7 table 0369: controls, calibrators and proficiency tests. */
#define SUSCEPTIBILITIES "S I R MS VS NS SDD SYN-R SYN-S"
#define COMMENTS "comment comments note notes remark remarks interpretation 48767-8 8251-1"
#define GAP_MARK "[results left out here]"
#define COMPARISONS_MAX 500000u /* For one message. Beyond it, a result has only its isolate's number. */
#define GROUP_RESULTS_MAX 64u
#define SHORT_SIZE 600u /* About one screen of a phone. */
#define FLAGGED_SIZE 1500u
#define SECTION_SIZE 4000u
#define REPORT_SIZE 10000u
#define NOTE_TITLE_SIZE 100u
#define PART_VALUES 20u /* More essential values than these, with their notes, may need a second page. */
#define ESSENTIAL_SIZE 24000u
#define CORRECTION_NOTE "[if others had the earlier result, check that they have this correction]"

enum rank { ESSENTIAL, IMPRESSION, FLAGGED, NARRATIVE, PLAIN };

/* A result is shown if the page then has at most this size. Every text has the room of a report. */
static const size_t rank_sizes[] = {[ESSENTIAL] = SIZE_MAX,
    [IMPRESSION] = REPORT_SIZE,
    [FLAGGED] = FLAGGED_SIZE,
    [NARRATIVE] = REPORT_SIZE,
    [PLAIN] = SHORT_SIZE};

/* An OBX with its notes, and with the following OBX if they are further lines of one text. */
struct result {
    uint32_t begin, end;
    struct wp_slice time;       /* OBX-14 of its device's header, for lack of its own. */
    struct wp_slice shown;      /* Its text, if its page has room for it. */
    struct wp_slice long_notes; /* Those that `shown` leaves for the end of the results. */
    struct wp_slice copy;       /* Its text, if the page that is being written has it only by rule 7. */
    struct wp_hl7_route route;
    enum rank rank;
    bool critical, corrected, flagged, has_unclear_flag, placed;
    bool is_text, is_number, is_addendum;
};

struct results {
    struct wp_hl7_order *order;
    struct wp_slice status; /* OBR-25. */
    struct wp_slice time;   /* The one that all values have, as it is shown. Empty if they differ. */
    struct wp_slice report; /* The notes of an order that has its report in them. */
    bool amended;           /* The order or one of its results says that it has changed. */
    bool is_cancelled;      /* The order says so, or all of its results do. */
    bool keeps_order;
    struct wp_bridge_link link;
    uint32_t count, capacity;
    struct result *items __attribute__((counted_by(capacity)));
};

/* HL7 tables 0085 and 0123, with the words that some senders write instead. */
static const struct {
    const char *codes, *words;
} statuses[] = {{PRELIMINARY " preliminary prelim", "preliminary"}, {"F final", ""},
    {"C corrected correction edited modified revised", "CORRECTED"}, {"M", "CORRECTED, not final"},
    {"A amended", "AMENDED"}, {"B appended addendum addended", "addendum"},
    {"W wrong withdrawn", "WITHDRAWN as wrong"}, {"D deleted", "DELETED"},
    {"X cancelled canceled", "cancelled or not obtainable"}, {"I pending", "pending"}};

static struct wp_slice field(const struct wp_hl7_order *order, struct wp_slice segment, unsigned number)
{
    return wp_hl7_trim(wp_hl7_field(&order->message->delimiters, segment, number));
}

static struct wp_slice code(const struct wp_hl7_order *order, struct wp_slice segment, unsigned number)
{
    return wp_hl7_code(&order->message->delimiters, field(order, segment, number), 1);
}

/* OBX-11 or OBR-25 as a letter. An order's A means that some results are available, which changes none. */
static struct wp_slice status_of(const struct wp_hl7_order *order, struct wp_slice segment)
{
    bool of_order = wp_hl7_is_named(segment, "OBR");
    struct wp_slice status = wp_hl7_part(code(order, segment, of_order ? 25 : 11), ' ', 1);
    if (of_order && wp_hl7_is_any(status, "A")) {
        return wp_text_slice("");
    }
    for (size_t i = 0; i < sizeof statuses / sizeof statuses[0] && status.size > 1; i++) {
        if (wp_hl7_is_any(status, statuses[i].codes)) {
            return wp_slice(statuses[i].codes, 1);
        }
    }
    return status;
}

static struct wp_slice status_show(struct wp_slice status)
{
    for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
        if (wp_hl7_is_any(status, statuses[i].codes)) {
            return wp_text_slice(statuses[i].words);
        }
    }
    return wp_text_slice("");
}

static bool continues(const struct wp_hl7_order *order, struct wp_slice earlier, struct wp_slice obx)
{
    return wp_hl7_is_any(code(order, obx, 2), "TX FT") && wp_hl7_is_any(code(order, earlier, 2), "TX FT") &&
           wp_slice_equal(field(order, earlier, 3), field(order, obx, 3));
}

static void result_add(struct results *results, uint32_t begin, struct wp_slice time)
{
    if (WP_ARRAY_RESERVE(results->items, results->count, results->capacity, 16) != WP_OK) {
        results->order->message->exhausted = true;
        return;
    }
    results->items[results->count++] = (struct result){.begin = begin, .end = begin, .time = time};
}

/* OBX-14 as it is shown, or else `inherited`. */
static struct wp_slice time_of(
    const struct wp_hl7_order *order, struct wp_slice obx, struct wp_slice inherited)
{
    if (code(order, obx, 14).size == 0) {
        return inherited;
    }
    return wp_hl7_show_time(order->message, field(order, obx, 14));
}

/* Returns whether an OBX says that it is a correction. */
static bool results_find(struct results *results)
{
    const struct wp_hl7_order *order = results->order;
    struct wp_slice earlier = wp_text_slice(""), inherited = earlier;
    bool corrected = false, times_differ = false;
    for (uint32_t i = order->begin; i < order->end; i++) {
        struct wp_slice segment = order->message->segments[i];
        if (i == order->obr_index) {
            earlier = wp_text_slice("");
        }
        if (wp_hl7_is_named(segment, "OBX") && wp_hl7_is_device_header(order->message, segment)) {
            inherited = time_of(order, segment, inherited);
        } else if (wp_hl7_is_named(segment, "OBX")) {
            if (!continues(order, earlier, segment)) {
                result_add(results, i, inherited);
            }
            struct wp_slice time = time_of(order, segment, inherited);
            times_differ = times_differ || (results->count > 1 && !wp_slice_equal(time, results->time)) ||
                           (time.size > 0 && results->time.size > 0 && !wp_slice_equal(time, results->time));
            if (time.size > 0) {
                results->time = time;
            }
            earlier = segment;
            struct wp_slice status = status_of(order, segment);
            if (status.size > 0 && !wp_hl7_is_any(status, CORRECTIONS " " PRELIMINARY " B F I N O U V X")) {
                order->message->warnings[WP_HL7_WARN_STATUS] = true;
            }
            corrected = corrected || wp_hl7_is_any(status, CORRECTIONS);
            results->amended = results->amended || wp_hl7_is_any(status, CORRECTIONS " B");
        }
        if (results->count > 0 && earlier.size > 0) {
            results->items[results->count - 1].end = i + 1;
        }
    }
    if (times_differ) {
        results->time = wp_text_slice("");
    }
    return corrected;
}

static bool is_value(const struct wp_hl7_order *order, struct wp_slice segment)
{
    return wp_hl7_is_named(segment, "OBX") && !wp_hl7_is_device_header(order->message, segment);
}

/* `subject` has what the order's results have in common. */
static void result_route(struct wp_hl7_order *order, struct wp_hl7_subject subject, struct result *result)
{
    const struct wp_hl7_delimiters *delimiters = &order->message->delimiters;
    bool is_impression = result->begin == result->end, amended = false;
    for (uint32_t i = result->begin; i < result->end; i++) {
        struct wp_slice segment = order->message->segments[i];
        if (is_value(order, segment)) {
            enum wp_hl7_narrative kind = wp_hl7_narrative_of(delimiters, segment);
            is_impression = is_impression || kind == WP_HL7_IMPRESSION;
            amended = amended || wp_hl7_is_any(status_of(order, segment), "A");
            result->is_text = kind != WP_HL7_NO_TEXT;
            result->is_number = wp_hl7_is_any(code(order, segment, 2), "NM SN");
            result->is_addendum = result->is_addendum || kind == WP_HL7_ADDENDUM ||
                                  (!result->is_number && wp_hl7_is_any(status_of(order, segment), "B"));
            subject.codes[1] = code(order, segment, 3);
            subject.codes[2] = wp_hl7_code(delimiters, field(order, segment, 3), 4);
            subject.corrected = subject.corrected || wp_hl7_is_any(status_of(order, segment), CORRECTIONS);
            subject.excused_flag = wp_hl7_excused_flag(delimiters, segment);
            wp_hl7_flags_add(&subject, delimiters, field(order, segment, 8));
            subject.has_misplaced_flag |= wp_hl7_misplaced_flag(delimiters, segment).size > 0;
        }
    }
    subject.stage = wp_text_slice(subject.corrected ? "corrected" : "");
    result->critical = subject.critical.size > 0;
    result->corrected = subject.corrected;
    /* An amended text without the critical flag may have only what was added. */
    result->is_addendum = result->is_addendum || (amended && result->is_text && !result->critical);
    Wp__Lane lane = result->critical                     ? WP__LANE__STAT
                    : result->corrected || order->urgent ? WP__LANE__URGENT
                                                         : WP__LANE__ROUTINE;
    result->route = wp_hl7_route(
        order->config, &subject, (struct wp_hl7_route){.pages = true, .lane = lane, .to = USUAL_TO});
    bool unknown = result->route.unknown_flag.size > 0;
    if (unknown) {
        order->unknown_flag = result->route.unknown_flag;
    }
    order->message->warnings[WP_HL7_WARN_MISPLACED] |= subject.has_misplaced_flag;
    result->has_unclear_flag = unknown || subject.has_misplaced_flag;
    result->rank = PLAIN;
    if (result->critical || result->corrected || result->has_unclear_flag ||
        result->route.lane == WP__LANE__STAT) {
        result->rank = ESSENTIAL;
    } else if (subject.flag_count > wp_hl7_has_flag(&subject, "N")) {
        result->rank = FLAGGED;
    }
    result->flagged = result->rank != PLAIN;
    if (is_impression && result->rank != ESSENTIAL) {
        result->rank = IMPRESSION;
    }
}

/* A flag on a category or on one section stands for the whole report, so the other texts go with it. */
static void narrative_attach(struct results *results)
{
    const struct result *finding = NULL;
    for (uint32_t i = 0; i < results->count && !finding; i++) {
        const struct result *at = &results->items[i];
        if (at->rank == ESSENTIAL && at->route.pages && !at->is_number) {
            finding = at;
        }
    }
    for (uint32_t i = 0; i < results->count && finding; i++) {
        struct result *at = &results->items[i];
        if (!at->is_text || at->rank == ESSENTIAL) {
            continue;
        }
        if (!at->route.pages || strcmp(at->route.to, USUAL_TO) == 0) {
            at->route.pages = true;
            at->route.to = finding->route.to;
        }
        if (at->rank != IMPRESSION) {
            at->rank = NARRATIVE;
        }
    }
}

/* The 2 of "2", "2.1" and, since HL7 2.8, "^2^1" in OBX-4. Four parts are a place in a device. */
static struct wp_slice isolate_of(const struct wp_hl7_order *order, struct wp_slice obx)
{
    struct wp_slice id = code(order, obx, 4);
    if (id.size == 0) {
        return wp_hl7_code(&order->message->delimiters, field(order, obx, 4), 2);
    }
    return wp_hl7_part(id, '.', 4).size > 0 ? wp_text_slice("") : wp_hl7_part(id, '.', 1);
}

/* Such as "#2, Organism: E. coli", because a page reorders results and leaves some out. Empty if OBX-4 is the
 * same throughout, or only counts values or lines. */
static struct wp_slice isolate_show(const struct wp_hl7_order *order, struct wp_slice obx)
{
    struct wp_hl7_message *message = order->message;
    const struct wp_slice none = wp_text_slice(""), id = isolate_of(order, obx), test = field(order, obx, 3);
    if (wp_hl7_narrative_of(&message->delimiters, obx) >= WP_HL7_FINDINGS) {
        return none;
    }
    struct wp_slice organism = none;
    bool is_text = wp_hl7_is_any(code(order, obx, 2), "TX FT"), several = !wp_hl7_is_any(id, "0 1");
    bool is_long = (order->end - order->begin) * message->count > COMPARISONS_MAX,
         grouped = is_long && !is_text;
    for (uint32_t i = order->begin; i < order->end && id.size > 0 && !is_long; i++) {
        struct wp_slice other = message->segments[i];
        if (!wp_hl7_is_named(other, "OBX") || isolate_of(order, other).size == 0) {
            continue;
        }
        bool same_id = wp_slice_equal(isolate_of(order, other), id);
        bool same_test = wp_slice_equal(field(order, other, 3), test);
        several = several || !same_id;
        grouped = grouped || (same_id && !same_test) || (same_test && !same_id && !is_text);
        if (same_id && !same_test && organism.size == 0 && other.data < obx.data &&
            other.size < FLAGGED_SIZE && !wp_hl7_is_any(code(order, other, 2), "NM SN") &&
            !wp_hl7_is_any(code(order, other, 8), SUSCEPTIBILITIES) &&
            wp_hl7_narrative_of(&message->delimiters, other) < WP_HL7_FINDINGS &&
            (!is_text || wp_hl7_names_subject(&message->delimiters, other))) {
            organism = wp_hl7_join(message, wp_hl7_show_name(message, field(order, other, 3)), ": ",
                wp_hl7_show_reading(message, other, none), "");
        }
    }
    struct wp_slice number = wp_hl7_join(message, none, "#", wp_hl7_label(message, id), "");
    return several && grouped ? wp_hl7_join(message, number, ", ", organism, "") : none;
}

/* Whether a test or an organism recurs, and OBX-4 does not tell the groups apart. A series of numbers and the
 * lines of a report are no groups. */
static bool has_unnumbered_groups(const struct results *results)
{
    const struct wp_hl7_order *order = results->order;
    struct wp_slice tests[GROUP_RESULTS_MAX], isolates[GROUP_RESULTS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < results->count; i++) {
        struct wp_slice obx = order->message->segments[results->items[i].begin];
        struct wp_slice test = field(order, obx, 3), isolate = isolate_of(order, obx);
        if (wp_hl7_mentions(test, wp_text_slice("organism")) ||
            wp_hl7_mentions(test, wp_text_slice("isolate"))) {
            test = wp_text_slice("organism");
        }
        if (wp_hl7_narrative_of(&order->message->delimiters, obx) >= WP_HL7_FINDINGS ||
            (count > 0 && wp_hl7_is_any(code(order, obx, 2), "NM SN") &&
                wp_slice_equal(test, tests[(count - 1) % GROUP_RESULTS_MAX]))) {
            continue;
        }
        for (uint32_t k = 0; k < count && k < GROUP_RESULTS_MAX; k++) {
            if (wp_slice_equal(test, tests[k]) && wp_slice_equal(isolate, isolates[k])) {
                return true;
            }
        }
        tests[count % GROUP_RESULTS_MAX] = test;
        isolates[count++ % GROUP_RESULTS_MAX] = isolate;
    }
    return false;
}

static struct wp_slice result_show(const struct results *results, struct result *result, bool raises_page)
{
    const struct wp_hl7_order *order = results->order;
    struct wp_hl7_message *message = order->message;
    struct wp_slice name = {0}, previous = {0}, status = {0}, dated = results->time;
    struct wp_buffer readings = WP_BUFFER_INIT, out = WP_BUFFER_INIT;
    wp_hl7_put(message, &readings, "", results->report);
    for (uint32_t i = result->begin; i < result->end; i++) {
        struct wp_slice segment = message->segments[i];
        if (is_value(order, segment)) {
            struct wp_slice own = status_of(order, segment);
            status = status.size == 0 || wp_hl7_is_any(own, CORRECTIONS) ? own : status;
            struct wp_slice reading = wp_hl7_show_reading(message, segment, wp_text_slice(""));
            if (reading.size > 0) {
                reading = wp_hl7_join(message, reading, " (", isolate_show(order, segment), ")");
            }
            reading = wp_hl7_join(message, reading, " [possibly critical: the flag ",
                wp_hl7_misplaced_flag(&message->delimiters, segment), " is out of place; look it up]");
            struct wp_slice test = wp_hl7_show_test(message, segment);
            if (i == result->begin) {
                name = test;
            } else if (test.size > 0 && !wp_slice_equal(test, previous)) {
                reading = wp_hl7_join(message, test, ": ", reading, "");
            }
            previous = test;
            struct wp_slice time = time_of(order, segment, result->time);
            wp_hl7_put(message, &readings, "\n", wp_hl7_show_dated(message, reading, time, dated));
            if (reading.size > 0 && time.size > 0) {
                dated = time;
            }
        }
    }
    /* The order's own status is for results without one. A correction of the order is in the title. */
    if (status.size == 0 && (result->begin == result->end || !wp_hl7_is_any(results->status, "C"))) {
        status = results->status;
    }
    if (wp_hl7_is_any(results->status, "X W D") && !wp_hl7_is_any(status, "W D")) {
        status = results->status;
    }
    bool doubtful = wp_hl7_is_any(status, CORRECTIONS);
    struct wp_slice reading = wp_hl7_keep(message, &readings);
    wp_hl7_put(message, &out, "", doubtful ? status_show(status) : wp_text_slice(""));
    wp_hl7_put(message, &out, ": ", name);
    wp_hl7_put(message, &out, ": ", reading.size > 0 ? reading : wp_text_slice("no value"));
    wp_hl7_put(message, &out, ", ", doubtful ? wp_text_slice("") : status_show(status));
    struct wp_slice notes = wp_hl7_notes_text(message, result->begin, result->end);
    result->long_notes = wp_text_slice("");
    if (raises_page && notes.size > WP_HL7_NOTES_SIZE_MAX) {
        result->long_notes = notes;
    } else {
        notes = wp_hl7_shorten(message, notes, WP_HL7_NOTES_SIZE_MAX);
        wp_hl7_put(message, &out, "\n", wp_hl7_join(message, wp_text_slice(""), "Note: ", notes, ""));
    }
    return wp_hl7_keep(message, &out);
}

/* Its number is shown only for lack of a patient, and its time unless the order has the same. */
static struct wp_slice specimen_show(
    const struct wp_hl7_order *order, struct wp_slice spm, struct wp_slice order_time)
{
    struct wp_hl7_message *message = order->message;
    struct wp_buffer out = WP_BUFFER_INIT;
    const uint8_t subcomponent = message->delimiters.subcomponent;
    struct wp_slice time = wp_hl7_show_time(message, wp_hl7_part(code(order, spm, 17), subcomponent, 1));
    wp_hl7_put(message, &out, "", wp_hl7_show_name(message, field(order, spm, 4)));
    wp_hl7_put(message, &out, ", ", wp_hl7_show_names(message, spm, 8, 9));
    if (!order->has_patient) {
        wp_hl7_put(message, &out, ", ", wp_hl7_label(message, field(order, spm, 2)));
    }
    if (!wp_slice_equal(time, order_time)) {
        wp_hl7_put(message, &out, ", ", wp_hl7_join(message, wp_text_slice(""), "collected ", time, ""));
    }
    static const char *const remarks[] = {"REJECTED: ", "quality: ", "appropriateness: ", "condition: "};
    for (unsigned i = 0; i < sizeof remarks / sizeof remarks[0]; i++) {
        for (struct wp_slice rest = field(order, spm, 21 + i); rest.size > 0 && out.size < FLAGGED_SIZE;) {
            struct wp_slice name =
                wp_hl7_show_name(message, wp_hl7_take(&rest, message->delimiters.repetition));
            wp_hl7_put(message, &out, "; ", wp_hl7_join(message, wp_text_slice(""), remarks[i], name, ""));
        }
    }
    return wp_hl7_join(message, wp_text_slice(""), "Specimen: ", wp_hl7_keep(message, &out), "");
}

/* A child order names the isolate and the organism whose susceptibilities it has. */
static struct wp_slice parent_show(struct wp_hl7_message *message, struct wp_slice parent)
{
    struct wp_slice id = wp_hl7_label(message, wp_hl7_component(&message->delimiters, parent, 2));
    struct wp_slice name = wp_hl7_label(message, wp_hl7_component(&message->delimiters, parent, 3));
    struct wp_slice text = wp_hl7_join(message, wp_text_slice(""), "For result #", id, "");
    return wp_hl7_join(message, text, id.size > 0 ? ": " : "For result: ", name, "");
}

/* The room for a long note on a page of `size` bytes. It does not make a second page, because the
 * correction of a number would not cancel that. */
static size_t notes_room(size_t size)
{
    if (size + WP_HL7_NOTES_SIZE_MAX > REPORT_SIZE) {
        return WP_HL7_NOTES_SIZE_MAX;
    }
    return REPORT_SIZE - size;
}

/* With `revisable`, the page may stay beside another report of its results, and says when it was issued. It
 * has `size` bytes so far. */
static struct wp_slice footer_show(const struct results *results, bool revisable, size_t size)
{
    const struct wp_hl7_order *order = results->order;
    struct wp_hl7_message *message = order->message;
    struct wp_buffer out = WP_BUFFER_INIT;
    const struct wp_slice none = wp_text_slice("");
    struct wp_slice time = wp_hl7_show_time(message, field(order, order->obr, 7));
    struct wp_slice provider = wp_hl7_show_provider(message, order->provider);
    for (unsigned i = 0; i < order->request_count; i++) {
        struct wp_slice obr = order->requests[i].obr, line = wp_hl7_show_service(message, obr);
        line = wp_hl7_join(
            message, line, line.size > 0 ? ", " : "", wp_hl7_show_time(message, field(order, obr, 7)), "");
        bool marked = order->request_count > 1 && wp_hl7_is_any(status_of(order, obr), "X");
        wp_hl7_put(
            message, &out, "\n", wp_hl7_join(message, none, "Order: ", line, marked ? ", cancelled" : ""));
    }
    wp_hl7_put(message, &out, "\n", parent_show(message, field(order, order->obr, 26)));
    if (!wp_slice_equal(results->time, time)) {
        wp_hl7_put(message, &out, "\n", wp_hl7_join(message, none, "Observed ", results->time, ""));
    }
    uint32_t first = order->obr_index;
    while (first < order->end && !is_value(order, message->segments[first])) {
        first++;
    }
    bool undated = time.size == 0 && first < order->end &&
                   time_of(order, message->segments[first], results->time).size == 0;
    if (undated || revisable) {
        struct wp_slice issued = field(order, order->obr, 22);
        if (issued.size == 0 && undated) { /* The time of the analysis. */
            issued = field(order, message->segments[first], 19);
        }
        wp_hl7_put(message, &out, "\n",
            wp_hl7_join(message, none, "Reported ", wp_hl7_show_time(message, issued), ""));
    }
    wp_hl7_put(message, &out, "\n", specimen_show(order, order->spm, time));
    for (uint32_t i = order->begin; i < order->end && out.size < ESSENTIAL_SIZE; i++) {
        if (wp_hl7_is_named(message->segments[i], "SPM") && message->segments[i].data != order->spm.data) {
            wp_hl7_put(message, &out, "\n", specimen_show(order, message->segments[i], time));
        }
    }
    wp_hl7_put(message, &out, "\n", order->specimen_notes);
    wp_hl7_put(message, &out, "\n", wp_hl7_join(message, none, "Ordered by ", provider, ""));
    if (results->report.size == 0) {
        struct wp_slice notes = wp_hl7_notes_text(message, order->obr_index, first);
        notes = wp_hl7_shorten_middle(message, notes, notes_room(size + out.size));
        wp_hl7_put(message, &out, "\n", wp_hl7_join(message, none, "Note: ", notes, ""));
    }
    return wp_hl7_keep(message, &out);
}

static bool belongs(const struct result *result, const char *to)
{
    return result->route.pages && strcmp(result->route.to, to) == 0;
}

static bool is_shown(const struct result *result, const char *to)
{
    return result->shown.size > 0 && belongs(result, to);
}

/* Writes the shown results again in the sender's order. A gap is marked, because a group may begin in it. */
static void order_restore(const struct results *results, const char *to, struct wp_buffer *out)
{
    struct wp_hl7_message *message = results->order->message;
    bool after_gap = false;
    out->size = 0;
    for (const struct result *at = results->items; at < results->items + results->count; at++) {
        struct wp_slice text = at->copy;
        if (is_shown(at, to)) {
            text = at->shown;
        }
        if (text.size == 0) {
            after_gap = out->size > 0;
            continue;
        }
        if (after_gap) {
            wp_hl7_put(message, out, "\n", wp_text_slice(GAP_MARK));
        }
        wp_hl7_put(message, out, "\n", text);
        after_gap = false;
    }
}

/* Each begins with its result's first line. Several share the room equally, and pass on what they do not use.
 * The page has `size` bytes before `out`. */
static void long_notes_put(const struct results *results, const char *to, size_t size, struct wp_buffer *out)
{
    struct wp_hl7_message *message = results->order->message;
    const struct result *end = results->items + results->count;
    size_t left = 0, needed = 0;
    for (const struct result *at = results->items; at < end; at++) {
        if (belongs(at, to) && at->shown.size > 0 && at->long_notes.size > 0) {
            needed += at->long_notes.size;
            left++;
        }
    }
    for (const struct result *at = results->items; at < end; at++) {
        if (!belongs(at, to) || at->shown.size == 0 || at->long_notes.size == 0) {
            continue;
        }
        WP_ASSERT(left > 0);
        size_t room = notes_room(size + out->size);
        if (needed > room) {
            room = MAX(room / left, WP_HL7_NOTES_SIZE_MAX);
        }
        if (at->rank == ESSENTIAL && at->is_text) { /* A correction of a text cancels further pages. */
            room = MAX(room, SECTION_SIZE);
        }
        struct wp_slice line = wp_hl7_shorten(message, wp_hl7_first_line(at->shown), NOTE_TITLE_SIZE);
        wp_hl7_put(message, out, "\n", wp_hl7_join(message, wp_text_slice(""), "Note on \"", line, "\":"));
        wp_hl7_put(message, out, " ", wp_hl7_shorten_middle(message, at->long_notes, room));
        needed -= at->long_notes.size;
        left--;
    }
}

/* Whether the result has a note, or is itself a comment. */
static bool has_comment(const struct wp_hl7_order *order, const struct result *result)
{
    if (result->is_text) {
        return true;
    }
    for (uint32_t i = result->begin; i < result->end; i++) {
        struct wp_slice segment = order->message->segments[i];
        if (wp_hl7_is_named(segment, "NTE") && field(order, segment, 3).size > 0) {
            return true;
        }
    }
    if (result->is_number || result->begin == result->end) {
        return false;
    }
    struct wp_slice test = field(order, order->message->segments[result->begin], 3);
    for (struct wp_slice rest = wp_text_slice(COMMENTS); rest.size > 0;) {
        if (wp_hl7_mentions(test, wp_hl7_take(&rest, ' '))) {
            return true;
        }
    }
    return false;
}

/* Whether rule 7 copies the result to the page for `to`. With `has_finding`, that page has an essential
 * result in words, such as "Positive", whose organism need not have a flag. */
static bool explains(
    const struct wp_hl7_order *order, const struct result *result, const char *to, bool has_finding)
{
    bool is_kept_away = result->route.is_named && !belongs(result, to) && !belongs(result, USUAL_TO);
    if (result->rank == ESSENTIAL || is_kept_away || is_shown(result, to)) {
        return false;
    }
    if (has_comment(order, result)) {
        return true;
    }
    if (result->is_number || result->begin == result->end) {
        return false;
    }
    struct wp_slice obx = order->message->segments[result->begin];
    return result->flagged || (has_finding && wp_hl7_names_subject(&order->message->delimiters, obx));
}

/* Adds the copies of rule 7 to the results in `out`, which `size` more bytes will follow. A note stays under
 * the result that it was sent with, because nothing says whether it is about that result or the whole order.
 */
static void copies_put(struct results *results, const char *to, size_t size, struct wp_buffer *out)
{
    struct wp_hl7_message *message = results->order->message;
    const struct result *end = results->items + results->count;
    bool has_finding = false;
    for (const struct result *at = results->items; at < end; at++) {
        has_finding = has_finding || (at->rank == ESSENTIAL && belongs(at, to) && !at->is_number);
    }
    size += out->size;
    for (struct result *at = results->items; at < end; at++) {
        if (!explains(results->order, at, to, has_finding)) {
            continue;
        }
        struct wp_slice text = wp_hl7_shorten_middle(message, result_show(results, at, false), SECTION_SIZE);
        size += text.size + sizeof GAP_MARK;
        if (size > REPORT_SIZE) {
            break;
        }
        at->copy = text;
        wp_hl7_put(message, out, "\n", text);
    }
    if (results->keeps_order) {
        order_restore(results, to, out);
    }
}

/* Counts the results that the page for `to` lacks. */
static void omissions_put(
    const struct results *results, const char *to, bool counts_comments, struct wp_buffer *out)
{
    unsigned omitted = 0, flagged = 0, comments = 0;
    for (const struct result *at = results->items; at < results->items + results->count; at++) {
        if (!is_shown(at, to) && at->copy.size == 0) {
            omitted++;
            flagged += at->flagged;
            comments += counts_comments && has_comment(results->order, at);
        }
    }
    if (omitted == 0) {
        return;
    }
    const char *noun = "results";
    if (omitted == 1) {
        noun = "result";
    }
    char mark[100], commented[40] = "";
    if (comments > 0) {
        snprintf(commented, sizeof commented, ", %u with a note or text", comments);
    }
    snprintf(mark, sizeof mark, "[%u more %s not shown, %u flagged%s]", omitted, noun, flagged, commented);
    wp_hl7_put(results->order->message, out, "\n", wp_text_slice(mark));
}

static struct wp_slice body_show(struct results *results, const char *to)
{
    struct wp_hl7_message *message = results->order->message;
    struct wp_buffer out = WP_BUFFER_INIT;
    size_t reserved = 0; /* For the essential results that are still to come. */
    for (uint32_t i = 0; i < results->count; i++) {
        results->items[i].copy = wp_text_slice("");
        reserved += results->items[i].rank == ESSENTIAL && belongs(&results->items[i], to) ? FLAGGED_SIZE : 0;
    }
    bool shortened = false, has_impression = false, has_essential = reserved > 0;
    const bool is_remainder = results->link.is_conditional;
    for (enum rank rank = ESSENTIAL; rank <= PLAIN; rank++) {
        bool full = shortened && rank == PLAIN;
        const bool is_first_rank = out.size == 0;
        for (struct result *at = results->items; at < results->items + results->count && !full; at++) {
            if (at->rank != rank || !belongs(at, to)) {
                continue;
            }
            struct wp_slice text = result_show(results, at, is_first_rank);
            if (rank == ESSENTIAL) {
                size_t used = out.size + reserved;
                text = wp_hl7_shorten_middle(
                    message, text, FLAGGED_SIZE + (used < ESSENTIAL_SIZE ? ESSENTIAL_SIZE - used : 0));
                reserved -= FLAGGED_SIZE;
            } else if (rank == IMPRESSION || rank == NARRATIVE || (at->is_text && !is_remainder)) {
                text = wp_hl7_shorten_middle(message, text, SECTION_SIZE);
            }
            size_t limit = rank_sizes[rank];
            if ((is_remainder || at->is_text) && limit < REPORT_SIZE) {
                limit = REPORT_SIZE;
            }
            /* A report's first impression is shown however long its critical text is. */
            full = out.size + text.size > limit && (rank != IMPRESSION || has_impression);
            has_impression = has_impression || rank == IMPRESSION;
            shortened = shortened || full;
            if (!full || out.size == 0) {
                at->shown = full ? wp_hl7_shorten_middle(message, text, limit) : text;
                wp_hl7_put(message, &out, "\n", at->shown);
            }
        }
    }
    WP_ASSERT(reserved == 0);
    if (results->keeps_order) {
        order_restore(results, to, &out);
    }
    struct wp_buffer tail = WP_BUFFER_INIT;
    long_notes_put(results, to, out.size, &tail);
    wp_hl7_put(
        message, &tail, "\n", footer_show(results, has_essential || is_remainder, out.size + tail.size));
    const bool needs_copies = has_essential && !is_remainder;
    if (needs_copies) {
        copies_put(results, to, tail.size, &out);
    }
    omissions_put(results, to, needs_copies, &out);
    wp_hl7_put(message, &out, "\n", wp_hl7_keep(message, &tail));
    wp_metric_add(WP_M_BRIDGE_SHORTENED, shortened && !is_remainder);
    return wp_hl7_keep(message, &out);
}

/* Of the page for `to`. It is preliminary while one of its essential results is. */
static enum wp_hl7_stage stage_of(const struct results *results, const char *to)
{
    const struct wp_hl7_order *order = results->order;
    if (results->amended || results->is_cancelled || wp_hl7_is_any(results->status, CORRECTIONS " B")) {
        return WP_HL7_CORRECTED;
    }
    for (const struct result *at = results->items; at < results->items + results->count; at++) {
        if (at->rank != ESSENTIAL || !belongs(at, to) || at->begin == at->end) {
            continue;
        }
        struct wp_slice status = status_of(order, order->message->segments[at->begin]);
        if (wp_hl7_is_any(status.size > 0 ? status : results->status, PRELIMINARY)) {
            return WP_HL7_PRELIMINARY;
        }
    }
    return WP_HL7_FINAL;
}

/* Sets the alert key of the draft's essential results, if it has any. */
static void draft_key_set(const struct results *results, struct wp_hl7_draft *draft)
{
    const struct wp_hl7_order *order = results->order;
    struct wp_slice *essentials = calloc(results->count, sizeof *essentials);
    if (!essentials) {
        order->message->exhausted = true;
        return;
    }
    size_t count = 0;
    bool has_text = false, has_words = false, appends = wp_hl7_is_any(results->status, "B");
    for (const struct result *at = results->items; at < results->items + results->count; at++) {
        if (!belongs(at, draft->route.to)) {
            continue;
        }
        appends = appends || at->is_addendum;
        if (at->rank == ESSENTIAL && at->begin < at->end) {
            has_words = has_words || !at->is_number;
            has_text = has_text || at->is_text;
            essentials[count++] = order->message->segments[at->begin];
        }
    }
    if (!appends) {
        wp_hl7_alert_key_set(order, essentials, count, draft);
    }
    free(essentials);
    enum wp_hl7_stage stage = stage_of(results, draft->route.to);
    bool supersedes = stage == WP_HL7_CORRECTED || (!has_words && wp_hl7_is_any(results->status, "F"));
    draft->cancels_parts = supersedes && (has_text || count > PART_VALUES);
    draft->is_follow_up = true;
    draft->is_update = stage != WP_HL7_CORRECTED;
    /* A page replaces only one with the same condition. A correction names none, and so replaces any. */
    if (draft->alert_key.size > 0 && draft->is_update) {
        draft->condition = wp_text_slice("result");
        if (has_words) {
            draft->condition = wp_hl7_wording_digest(order);
        }
    }
    draft->alert_time_s = wp_hl7_revision(stage, code(order, order->obr, 7), code(order, order->obr, 22));
}

/* Pages all results that go where `first` does. */
static void group_page(struct results *results, struct result *first)
{
    struct wp_hl7_order *order = results->order;
    struct wp_hl7_draft draft = {.route = first->route, .segment = first->begin, .link = results->link};
    bool critical = false, corrected = false, unknown = false;
    for (struct result *at = first; at < results->items + results->count; at++) {
        if (!belongs(at, draft.route.to)) {
            continue;
        }
        at->placed = true;
        critical = critical || at->critical;
        corrected = corrected || at->corrected;
        unknown = unknown || at->has_unclear_flag;
        draft.route.lane = at->route.lane > draft.route.lane ? at->route.lane : draft.route.lane;
    }
    WP_ASSERT(first->placed);
    draft.link.corrects = corrected || results->is_cancelled;
    draft.title = critical ? (corrected ? "CRITICAL RESULT, CORRECTED" : "CRITICAL RESULT")
                           : (corrected ? "CORRECTED RESULT" : "Result");
    if (unknown && !critical && !corrected) {
        draft.title = "Result with an unknown flag";
    }
    if (wp_hl7_is_any(results->status, "X")) {
        draft.title = critical ? "CRITICAL RESULT, CANCELLED" : "CANCELLED RESULT";
    }
    if (!draft.link.is_conditional) {
        draft_key_set(results, &draft);
    }
    draft.body = body_show(results, draft.route.to);
    if (corrected) {
        draft.body = wp_hl7_join(order->message, draft.body, "\n", wp_text_slice(CORRECTION_NOTE), "");
    }
    wp_hl7_order_page(order, &draft);
}

/* Makes a conditional page of the results that no other page shows. */
static void remainder_page(struct results *results)
{
    struct result *first = NULL;
    results->link.is_conditional = true;
    results->link.earlier_lane = WP__LANE__URGENT;
    for (uint32_t i = 0; i < results->count; i++) {
        struct result *at = &results->items[i];
        bool remains = at->shown.size == 0 && !at->route.is_withheld;
        if (remains && !at->route.pages) {
            results->link.earlier_lane = WP__LANE__ROUTINE;
        }
        at->route = (struct wp_hl7_route){.pages = remains, .lane = WP__LANE__ROUTINE, .to = USUAL_TO};
        if (at->route.pages && !first) {
            first = at;
        }
    }
    if (first && results->link.key.size > 0 && !results->order->pages->overflowed) {
        group_page(results, first);
    }
}

/* By the role in SPM-11, or else in OBR-15. One specimen that may be a patient's is enough to page. */
static bool is_control(const struct wp_hl7_order *order)
{
    const struct wp_hl7_delimiters *delimiters = &order->message->delimiters;
    struct wp_slice role = wp_hl7_code(delimiters, field(order, order->obr, 15), 7);
    role = order->spm.size > 0 ? code(order, order->spm, 11) : wp_hl7_take(&role, delimiters->subcomponent);
    for (uint32_t i = order->begin; i < order->end && wp_hl7_is_any(role, CONTROL_ROLES); i++) {
        if (wp_hl7_is_named(order->message->segments[i], "SPM")) {
            role = code(order, order->message->segments[i], 11);
        }
    }
    return wp_hl7_is_any(role, CONTROL_ROLES);
}

/* One X among other results is usually a test that could not be done, in an otherwise normal report. */
static bool is_cancelled(const struct results *results)
{
    if (wp_hl7_is_any(results->status, "X")) {
        return true;
    }
    for (uint32_t i = 0; i < results->count; i++) {
        const struct result *at = &results->items[i];
        if (at->begin == at->end ||
            !wp_hl7_is_any(status_of(results->order, results->order->message->segments[at->begin]), "X")) {
            return false;
        }
    }
    return results->count > 0;
}

const char *wp_hl7_results_page(struct wp_hl7_order *order)
{
    if (is_control(order)) {
        return "the specimen is a quality control or a calibrator";
    }
    struct results results = {
        .order = order, .status = status_of(order, order->obr), .link = wp_hl7_link_of(order)};
    bool itemised = results_find(&results);
    results.keeps_order = has_unnumbered_groups(&results);
    if (results.count > 0 && order->cancelled && !wp_hl7_is_any(results.status, CORRECTIONS)) {
        results.status = wp_text_slice("X");
    }
    if (results.count == 0 && !order->cancelled && !wp_hl7_is_any(results.status, NO_RESULTS)) {
        results.report = wp_hl7_notes_text(order->message, order->obr_index, order->end);
    }
    const struct wp_hl7_subject common = {.sender = order->sender,
        .type = order->type,
        .parties = &order->parties,
        .codes = {code(order, order->obr, 4)},
        .corrected = !itemised && wp_hl7_is_any(results.status, CORRECTIONS)};
    if (results.count == 0 && (results.report.size > 0 || wp_hl7_is_any(results.status, CORRECTIONS " X"))) {
        result_add(&results, order->end, wp_text_slice(""));
    }
    for (uint32_t i = 0; i < results.count; i++) {
        result_route(order, common, &results.items[i]);
    }
    narrative_attach(&results);
    const char *cause =
        results.count > 0 ? "a rule says that these results page nobody" : "the order has no result";
    if (results.count == 0 && order->cancelled) { /* This matters only to those who have a result. */
        results.status = wp_text_slice("X");
        result_add(&results, order->end, wp_text_slice(""));
    }
    results.is_cancelled = is_cancelled(&results);
    for (uint32_t i = 0; i < results.count && !order->pages->overflowed; i++) {
        if (results.items[i].route.pages && !results.items[i].placed) {
            group_page(&results, &results.items[i]);
            cause = NULL;
        }
    }
    remainder_page(&results);
    free(results.items);
    return cause;
}
