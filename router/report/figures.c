/* Joins the summaries of all shards into pages, and counts them.
 *
 * 1. A STAT and the replacements that continue it are one page, with the time and address of the first.
 * 2. A page that was never answered ranks as slower than every other, also after it is closed. */
#include "router/report/figures.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/metric.h"
#include "proto/address.h"
#include "proto/group_id.h"

#define KIND(kind) WP__STAT_SUMMARY__KIND__##kind
#define END(end) WP__STAT_SUMMARY__END__##end
#define NEVER UINT64_MAX

struct sample {
    const char *kind, *name; /* Of its row. */
    uint64_t wait_ms;        /* Or NEVER. */
    const Wp__StatSummary *stat;
};

static int number_compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

/* Ids and alert keys are unique only for one sender. */
static int key_compare(
    ProtobufCBinaryData a, const char *a_sender, ProtobufCBinaryData b, const char *b_sender)
{
    int order = wp_slice_compare(wp_slice(a.data, a.len), wp_slice(b.data, b.len));
    return order ? order : strcmp(a_sender, b_sender);
}

static int by_message(const void *left, const void *right)
{
    const Wp__StatSummary *a = *(Wp__StatSummary *const *)left, *b = *(Wp__StatSummary *const *)right;
    int order = key_compare(a->id, a->sender, b->id, b->sender);
    return order ? order : strcmp(a->address, b->address);
}

static int by_alert(const void *left, const void *right)
{
    const Wp__StatSummary *a = *(Wp__StatSummary *const *)left, *b = *(Wp__StatSummary *const *)right;
    int order = key_compare(a->alert, a->sender, b->alert, b->sender);
    return order ? order : number_compare(a->alert_order, b->alert_order);
}

static int by_wait(const void *left, const void *right)
{
    return number_compare(((const struct sample *)left)->wait_ms, ((const struct sample *)right)->wait_ms);
}

/* The row without a name comes last. */
static int by_row(const void *left, const void *right)
{
    const struct sample *a = left, *b = right;
    if (!a->name[0] || !b->name[0]) {
        return !a->name[0] - !b->name[0];
    }
    int order = strcmp(a->kind, b->kind);
    return order ? order : strcmp(a->name, b->name);
}

static bool is_ring(const Wp__StatSummary *stat)
{
    return stat->kind == KIND(RING) && stat->rung;
}

static bool has_alert(const Wp__StatSummary *stat)
{
    return stat->kind == KIND(PAGE) && stat->alert_order && stat->end != END(SETTLED);
}

/* Moves the matching summaries to the front, and returns their number. */
static size_t partition(Wp__StatSummary **stats, size_t count, bool (*matches)(const Wp__StatSummary *))
{
    size_t front = 0;
    for (size_t i = 0; i < count; i++) {
        Wp__StatSummary *stat = stats[i];
        if (matches(stat)) {
            stats[i] = stats[front];
            stats[front++] = stat;
        }
    }
    return front;
}

static void rings_join(Wp__StatSummary **stats, size_t count)
{
    size_t rings = partition(stats, count, is_ring);
    qsort((void *)stats, rings, sizeof(void *), by_message);
    for (size_t i = rings; i < count; i++) {
        if (bsearch((void *)&stats[i], (void *)stats, rings, sizeof(void *), by_message)) {
            stats[i]->rung = true;
        }
    }
}

/* Folds each STAT that was replaced while it was open into the next of its key, and leaves NULL for it. */
static void replacements_join(Wp__StatSummary **stats, size_t count)
{
    size_t keyed = partition(stats, count, has_alert);
    qsort((void *)stats, keyed, sizeof(void *), by_alert);
    for (size_t i = 1; i < keyed; i++) {
        Wp__StatSummary *earlier = stats[i - 1], *later = stats[i];
        if (earlier->end != END(REPLACED) || earlier->acknowledged_ms ||
            key_compare(earlier->alert, earlier->sender, later->alert, later->sender) != 0) {
            continue;
        }
        earlier->accepted_ms = MIN(earlier->accepted_ms, later->accepted_ms);
        earlier->acknowledged_ms = later->acknowledged_ms;
        earlier->end = later->end;
        earlier->overdue |= later->overdue;
        earlier->rung |= later->rung;
        stats[i] = earlier;
        stats[i - 1] = NULL;
    }
}

/* No row names a person or a private group. */
static struct sample sample_of(const Wp__StatSummary *stat, enum wp_report_by by)
{
    uint64_t wait_ms = NEVER;
    if (stat->acknowledged_ms) {
        wait_ms = stat->acknowledged_ms - MIN(stat->accepted_ms, stat->acknowledged_ms) + stat->prior_wait_ms;
    }
    struct wp_address to = wp_address_parse(stat->meant_for[0] ? stat->meant_for : stat->address);
    if (by == WP_REPORT_SENDER && stat->from_system) {
        return (struct sample){"system", stat->sender, wait_ms, stat};
    }
    if ((by == WP_REPORT_RECIPIENT || by == WP_REPORT_ROLE) && to.kind == WP_ADDRESS_ROLE) {
        return (struct sample){"role", to.name, wait_ms, stat};
    }
    if ((by == WP_REPORT_RECIPIENT || by == WP_REPORT_TEAM) && to.kind == WP_ADDRESS_TEAM &&
        !wp_group_id_valid(to.name)) {
        return (struct sample){"team", to.name, wait_ms, stat};
    }
    if (by == WP_REPORT_ROLE || by == WP_REPORT_TEAM) {
        return (struct sample){"others", "", wait_ms, stat};
    }
    return (struct sample){"people", "", wait_ms, stat};
}

/* The nearest rank among the first `count` sorted samples; null if there is none, or it has no answer. */
static json_t *percentile_pack(const struct sample *samples, size_t count, size_t percent)
{
    size_t rank = (count * percent + 99) / 100;
    if (rank == 0 || samples[rank - 1].wait_ms == NEVER) {
        return json_null();
    }
    return json_integer((json_int_t)samples[rank - 1].wait_ms);
}

/* Leaves the samples sorted by their wait. */
static json_t *row_pack(const char *kind, const char *name, struct sample *samples, size_t count)
{
    json_int_t acknowledged = 0, unanswered = 0, withdrawn = 0, waiting = 0, escalated = 0, rung = 0,
               closed = 0;
    for (size_t i = 0; i < count; i++) {
        const Wp__StatSummary *stat = samples[i].stat;
        if (stat->acknowledged_ms) {
            acknowledged++;
        } else if (stat->overdue) {
            unanswered++;
        } else if (stat->end) {
            withdrawn++;
        } else {
            waiting++;
        }
        escalated += stat->overdue || stat->meant_for[0];
        rung += stat->rung;
        closed += stat->end == END(CLOSED);
    }
    qsort(samples, count, sizeof *samples, by_wait);
    size_t ranked = (size_t)(acknowledged + unanswered);
    WP_ASSERT(ranked <= count);
    return json_pack("{s:s, s:s, s:I, s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "kind", kind, "name",
        name, "stats", (json_int_t)count, "median_ms", percentile_pack(samples, ranked, 50), "p90_ms",
        percentile_pack(samples, ranked, 90), "acknowledged", acknowledged, "never_answered", unanswered,
        "withdrawn", withdrawn, "waiting", waiting, "escalated", escalated, "rung", rung, "closed", closed);
}

static json_t *rows_pack(struct sample *samples, size_t count)
{
    json_t *rows = json_array();
    qsort(samples, count, sizeof *samples, by_row);
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && by_row(&samples[first], &samples[end]) == 0) {
            end++;
        }
        if (json_array_append_new(
                rows, row_pack(samples[first].kind, samples[first].name, samples + first, end - first))) {
            json_decref(rows);
            return NULL;
        }
    }
    return rows;
}

/* The samples are sorted by their wait. The buckets are those of the metric. */
static json_t *histogram_pack(const struct sample *samples, size_t count)
{
    json_t *buckets = json_array();
    uint64_t bound_us = 0;
    size_t end = 0;
    for (unsigned i = 0; bound_us != UINT64_MAX; i++) {
        size_t first = end;
        wp_metric_bucket(WP_H_STAT_RESPONSE, i, &bound_us);
        while (end < count && samples[end].wait_ms <= bound_us / 1000) {
            end++;
        }
        json_t *bound = bound_us == UINT64_MAX ? json_null() : json_integer((json_int_t)bound_us);
        json_array_append_new(
            buckets, json_pack("{s:o, s:I}", "up_to_us", bound, "count", (json_int_t)(end - first)));
    }
    return buckets;
}

json_t *wp_report_figures(Wp__StatSummary **stats, size_t count, const struct wp_report_query *query)
{
    struct sample *samples = calloc(count + 1, sizeof *samples);
    if (!samples) {
        return NULL;
    }
    if (count > 0) {
        rings_join(stats, count);
        replacements_join(stats, count);
    }
    size_t used = 0;
    json_int_t refused = 0, load_test = 0, settled = 0;
    for (size_t i = 0; i < count; i++) {
        const Wp__StatSummary *stat = stats[i];
        if (!stat || stat->kind == KIND(RING) || stat->accepted_ms < query->since_ms ||
            stat->accepted_ms >= query->until_ms) {
            continue;
        }
        if (stat->kind == KIND(REFUSED)) {
            refused++;
        } else if (stat->kind == KIND(LOAD_TEST)) {
            load_test++;
        } else if (stat->end == END(SETTLED) && !stat->acknowledged_ms && !stat->overdue) {
            settled++;
        } else {
            samples[used++] = sample_of(stat, query->by);
        }
    }
    json_t *rows = rows_pack(samples, used);
    json_t *total = row_pack("all", "", samples, used);
    json_t *histogram = histogram_pack(samples, used);
    free(samples);
    return json_pack("{s:o, s:o, s:o, s:{s:I, s:I, s:I}}", "total", total, "rows", rows, "histogram",
        histogram, "excluded", "refused", refused, "settled", settled, "load_test", load_test);
}
