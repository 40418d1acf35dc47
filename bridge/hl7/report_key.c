/* A report has two keys, because adding readers is harmless and replacing is not. For example, an order has a
 * critical sodium, and ten minutes later a critical potassium. Both pages have one link key, so the sodium's
 * readers get the potassium. With one alert key, the potassium would erase the sodium.
 *
 * 1. The link key stands for the sender, the patient and the order, whatever the report says.
 * 2. The alert key also stands for the specimens and the set of essential results.
 * 3. Neither depends on the order of the OBX or OBR segments, on a value, or on a status.
 * 4. Release 0.4.0 made the alert key in the sender's order, which gives the former key.
 *
 * Where the former key differs, the bridge first asks the RPC "previous". It keeps the former key if the
 * cluster has a page with it. */
#include "bridge/hl7/report_key.h"

#include <stdlib.h>
#include <sys/param.h>

#include "bridge/hl7/revision.h"

static struct wp_slice field(const struct wp_hl7_order *order, struct wp_slice segment, unsigned number)
{
    return wp_hl7_trim(wp_hl7_field(&order->message->delimiters, segment, number));
}

static struct wp_slice code(const struct wp_hl7_order *order, struct wp_slice segment, unsigned number)
{
    return wp_hl7_code(&order->message->delimiters, field(order, segment, number), 1);
}

/* Keys outlast an upgrade, so they have a field as it was sent, apart from blanks at the end of the line. */
static struct wp_slice key_field(const struct wp_hl7_order *order, struct wp_slice segment, unsigned number)
{
    return wp_hl7_field(&order->message->delimiters, wp_hl7_trim(segment), number);
}

/* Observations of a series share order and code, and differ in OBX-4 or in their times. */
static struct wp_slice key_extend(const struct wp_hl7_order *order, struct wp_slice key, struct wp_slice obx)
{
    const struct wp_slice parts[] = {
        key, key_field(order, obx, 3), key_field(order, obx, 4), key_field(order, obx, 14)};
    return wp_hl7_digest(order->message, parts, sizeof parts / sizeof parts[0]);
}

static struct wp_slice identifier(const struct wp_hl7_order *order, struct wp_slice value, unsigned component)
{
    const struct wp_hl7_delimiters *delimiters = &order->message->delimiters;
    return wp_hl7_part(wp_hl7_code(delimiters, value, component), delimiters->subcomponent, 1);
}

/* Adds the specimen and the isolate, by their numbers or else their names. Without either, the key stays. */
static struct wp_slice key_add_specimen(
    const struct wp_hl7_order *order, struct wp_slice key, struct wp_slice obr, struct wp_slice spm)
{
    const struct wp_slice id = field(order, spm, 2), parent = field(order, obr, 26);
    struct wp_slice parts[9] = {identifier(order, id, 1), identifier(order, id, 2),
        identifier(order, parent, 1), wp_hl7_code(&order->message->delimiters, parent, 2)};
    size_t count = 4, size = 0;
    if (parts[3].size == 0) {
        parts[3] = identifier(order, parent, 3);
    }
    if (parts[0].size == 0 && parts[1].size == 0) {
        parts[count++] = field(order, obr, 15);
        parts[count++] = field(order, spm, 4);
        parts[count++] = field(order, spm, 8);
        parts[count++] = field(order, spm, 9);
    }
    for (size_t i = 0; i < count; i++) {
        size += parts[i].size;
    }
    parts[count++] = key;
    return size > 0 ? wp_hl7_digest(order->message, parts, count) : key;
}

/* One order may have several specimens. The cluster keeps one page for each key, so each needs its own. */
static struct wp_slice order_key(const struct wp_hl7_order *order, struct wp_slice obr)
{
    const struct wp_slice matter[] = {order->origin, order->patient_key, key_field(order, obr, 3),
        code(order, obr, 4), key_field(order, obr, 7)};
    struct wp_slice key = wp_hl7_digest(order->message, matter, sizeof matter / sizeof matter[0]);
    if (wp_hl7_is_any(order->type, "OUL^R22")) {
        const struct wp_slice parts[] = {key, field(order, order->spm, 2), field(order, order->spm, 17)};
        key = wp_hl7_digest(order->message, parts, sizeof parts / sizeof parts[0]);
    }
    key = key_add_specimen(order, key, obr, order->spm);
    for (uint32_t i = order->begin; i < order->end; i++) {
        struct wp_slice segment = order->message->segments[i];
        if (wp_hl7_is_named(segment, "SPM") && segment.data != order->spm.data) {
            key = key_add_specimen(order, key, wp_text_slice(""), segment);
        }
    }
    return key;
}

static int slice_compare(struct wp_slice one, struct wp_slice other)
{
    int difference = 0;
    if (one.size > 0 && other.size > 0) {
        difference = memcmp(one.data, other.data, MIN(one.size, other.size));
    }
    if (difference != 0) {
        return difference;
    }
    return (one.size > other.size) - (one.size < other.size);
}

static bool has_same_providers(
    const struct wp_hl7_order *order, const struct wp_hl7_request *one, const struct wp_hl7_request *other)
{
    return wp_slice_equal(code(order, one->obr, 16), code(order, other->obr, 16)) &&
           wp_slice_equal(code(order, one->orc, 12), code(order, other->orc, 12)) &&
           wp_slice_equal(code(order, one->obr, 28), code(order, other->obr, 28));
}

/* A combined report makes one page for all orders of a provider. The lowest filler number stands for them. */
static const struct wp_hl7_request *leading_request(const struct wp_hl7_order *order)
{
    const struct wp_hl7_request *leading = &order->requests[order->request_index];
    for (const struct wp_hl7_request *at = order->requests; at < order->requests + order->request_count;
        at++) {
        int rank = slice_compare(code(order, at->obr, 3), code(order, leading->obr, 3));
        if (rank == 0) {
            rank = slice_compare(code(order, at->obr, 4), code(order, leading->obr, 4));
        }
        if (rank < 0 && code(order, at->obr, 3).size > 0 && has_same_providers(order, at, leading)) {
            leading = at;
        }
    }
    return leading;
}

/* The filler's or else the placer's number. Without both, a patient's service and time stand for it. */
static struct wp_slice order_number(const struct wp_hl7_order *order, const struct wp_hl7_request *request)
{
    const struct wp_slice numbers[] = {code(order, request->obr, 3), code(order, request->orc, 3),
        code(order, request->obr, 2), code(order, request->orc, 2)};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (numbers[i].size > 0) {
            return numbers[i];
        }
    }
    const struct wp_slice parts[] = {code(order, request->obr, 4), code(order, request->obr, 7)};
    if (!order->has_patient || parts[0].size == 0 || parts[1].size == 0) {
        return wp_text_slice("");
    }
    return wp_hl7_digest(order->message, parts, sizeof parts / sizeof parts[0]);
}

struct wp_bridge_link wp_hl7_link_of(const struct wp_hl7_order *order)
{
    const struct wp_slice number = order_number(order, leading_request(order));
    if (number.size == 0) {
        return (struct wp_bridge_link){0};
    }
    const struct wp_slice key[] = {order->origin, order->patient_number, number};
    return (struct wp_bridge_link){.key = wp_hl7_digest(order->message, key, sizeof key / sizeof key[0]),
        .report = order->contents,
        .time_s = wp_hl7_report_time_s(code(order, order->obr, 22))};
}

static int observation_compare(const void *one, const void *other, void *context)
{
    static const unsigned numbers[] = {3, 4, 14};
    const struct wp_hl7_order *order = *(const struct wp_hl7_order **)context;
    int difference = 0;
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0] && difference == 0; i++) {
        difference = slice_compare(key_field(order, *(const struct wp_slice *)one, numbers[i]),
            key_field(order, *(const struct wp_slice *)other, numbers[i]));
    }
    return difference;
}

static struct wp_slice alert_key(
    const struct wp_hl7_order *order, struct wp_slice obr, const struct wp_slice *essentials, size_t count)
{
    struct wp_slice key = order_key(order, obr);
    for (size_t i = 0; i < count; i++) {
        key = key_extend(order, key, essentials[i]);
    }
    return key;
}

void wp_hl7_alert_key_set(
    const struct wp_hl7_order *order, struct wp_slice *essentials, size_t count, struct wp_hl7_draft *draft)
{
    if (count == 0 || code(order, order->obr, 3).size == 0) {
        return;
    }
    const struct wp_slice former = alert_key(order, order->obr, essentials, count);
    qsort_r(essentials, count, sizeof *essentials, observation_compare, (void *)&order);
    draft->alert_key = alert_key(order, leading_request(order)->obr, essentials, count);
    if (!wp_slice_equal(former, draft->alert_key)) {
        draft->former_alert_key = former;
    }
}

struct wp_slice wp_hl7_wording_digest(const struct wp_hl7_order *order)
{
    struct wp_slice digest = wp_text_slice("words");
    for (uint32_t i = order->begin; i < order->end; i++) {
        const struct wp_slice segment = order->message->segments[i];
        struct wp_slice parts[] = {digest, wp_text_slice("")};
        if (wp_hl7_is_named(segment, "NTE")) {
            parts[1] = field(order, segment, 3);
        } else if (wp_hl7_is_named(segment, "OBX") && !wp_hl7_is_any(code(order, segment, 2), "NM SN")) {
            parts[1] = field(order, segment, 5);
        }
        if (parts[1].size > 0) {
            digest = wp_hl7_digest(order->message, parts, sizeof parts / sizeof parts[0]);
        }
    }
    return digest;
}
