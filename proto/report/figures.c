/* Joins records into pages, and counts them.
 *
 * 1. A STAT and the replacements or resends that continue it are one page, with the time and address of the
 * first.
 * 2. A page that was never answered ranks as slower than every other, also after an operator closes it. */
#include "proto/report/figures.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/metric.h"

#define SHARD_SKEW_MS 600000U /* Far more than the times of two shards differ. */
#define NEVER UINT64_MAX

struct sample {
    const char *kind, *name; /* Of its row. */
    uint64_t wait_ms;        /* Or NEVER. */
    const struct wp_stat_record *stat;
};

bool wp_report_query_read(const json_t *body, struct wp_report_query *ret_query)
{
    static const char *const words[WP_REPORT_BY_COUNT] = {"recipient", "role", "team", "sender"};
    const char *word = words[0];
    json_int_t since = 0, until = 0;
    json_t *copy = body ? json_deep_copy(body) : json_object();
    int failed = json_unpack(copy, "{s?s, s?I, s?I!}", "by", &word, "since_ms", &since, "until_ms", &until);
    enum wp_report_by by = WP_REPORT_RECIPIENT;
    while (by < WP_REPORT_BY_COUNT && strcmp(word, words[by]) != 0) {
        by++;
    }
    json_decref(copy);
    *ret_query = (struct wp_report_query){(uint64_t)since, (uint64_t)until, by};
    return !failed && by < WP_REPORT_BY_COUNT && since >= 0 && (until == 0 || until > since);
}

static int by_series(const void *left, const void *right)
{
    const struct wp_stat_record *a = left, *b = right;
    int order = memcmp(a->series, b->series, WP_STAT_KEY_SIZE);
    if (order == 0) {
        order = wp_number_compare(a->alert_order, b->alert_order);
    }
    if (order == 0) {
        order = wp_number_compare(a->accepted_ms, b->accepted_ms);
    }
    return order;
}

[[nodiscard]] static int by_wait(const void *left, const void *right)
{
    return wp_number_compare(((const struct sample *)left)->wait_ms, ((const struct sample *)right)->wait_ms);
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

/* A replacement is accepted before it ends the earlier STAT. One that came long after is a new page. */
static bool is_replacement(const struct wp_stat_record *earlier, const struct wp_stat_record *later)
{
    return earlier->alert_order && earlier->end == WP_END_REPLACED && !earlier->acknowledged_ms &&
           (!earlier->ended_ms || later->accepted_ms <= earlier->ended_ms + SHARD_SKEW_MS);
}

/* Folds `later` into `earlier` if it continues that STAT. */
static bool series_join(struct wp_stat_record *earlier, const struct wp_stat_record *later)
{
    if (memcmp(earlier->series, later->series, WP_STAT_KEY_SIZE) != 0) {
        return false;
    }
    if (is_replacement(earlier, later)) {
        earlier->accepted_ms = MIN(earlier->accepted_ms, later->accepted_ms);
        earlier->acknowledged_ms = later->acknowledged_ms;
        earlier->end = later->end;
        earlier->ended_ms = later->ended_ms;
        earlier->is_live = later->is_live;
        earlier->overdue |= later->overdue;
        earlier->rung |= later->rung;
        return true;
    }
    bool is_resend = !later->system[0] && later->prior_wait_ms && !earlier->prior_wait_ms;
    if (is_resend) {
        wp_stat_record_merge(earlier, later);
    }
    return is_resend;
}

/* Leaves one record for each page. */
static void pages_join(struct wp_stat_set *set)
{
    if (set->count == 0) {
        return;
    }
    qsort(set->records, set->count, sizeof *set->records, by_series);
    struct wp_stat_record *earlier = NULL;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < set->count; i++) {
        const struct wp_stat_record stat = set->records[i];
        if (stat.kind == WP_STAT_PAGE && stat.end != WP_END_DELIVERED) {
            if (earlier && series_join(earlier, &stat)) {
                continue;
            }
            earlier = &set->records[kept];
        }
        set->records[kept++] = stat;
    }
    set->count = kept;
}

/* A reader may still acknowledge a STAT hours after its sender has settled it by telephone. */
static bool is_settled_by_sender(const struct wp_stat_record *stat)
{
    return stat->end == WP_END_CLOSED_BY_SENDER &&
           (!stat->acknowledged_ms || stat->ended_ms < stat->acknowledged_ms);
}

static struct sample sample_of(const struct wp_stat_record *stat, enum wp_report_by by)
{
    uint64_t answered_ms = is_settled_by_sender(stat) ? stat->ended_ms : stat->acknowledged_ms;
    uint64_t wait_ms = NEVER;
    if (answered_ms) {
        wait_ms = answered_ms - MIN(stat->accepted_ms, answered_ms) + stat->prior_wait_ms;
    }
    struct wp_address to = wp_address_parse(stat->to);
    if (by == WP_REPORT_SENDER && stat->system[0]) {
        return (struct sample){"system", stat->system, wait_ms, stat};
    }
    if ((by == WP_REPORT_RECIPIENT || by == WP_REPORT_ROLE) && to.kind == WP_ADDRESS_ROLE) {
        return (struct sample){"role", to.name, wait_ms, stat};
    }
    if ((by == WP_REPORT_RECIPIENT || by == WP_REPORT_TEAM) && to.kind == WP_ADDRESS_TEAM) {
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
               closed = 0, settled = 0;
    for (size_t i = 0; i < count; i++) {
        const struct wp_stat_record *stat = samples[i].stat;
        if (is_settled_by_sender(stat)) {
            settled++;
        } else if (stat->acknowledged_ms) {
            acknowledged++;
        } else if (stat->overdue) {
            unanswered++;
        } else if (stat->end) {
            withdrawn++;
        } else {
            waiting++;
        }
        escalated += stat->overdue || stat->rerouted;
        rung += stat->rung;
        closed += stat->end == WP_END_CLOSED || stat->end == WP_END_CLOSED_BY_SENDER;
    }
    qsort(samples, count, sizeof *samples, by_wait);
    size_t ranked = (size_t)(acknowledged + settled + unanswered);
    WP_ASSERT(ranked <= count);
    return json_pack("{s:s, s:s, s:I, s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "kind", kind,
        "name", name, "stats", (json_int_t)count, "median_ms", percentile_pack(samples, ranked, 50), "p90_ms",
        percentile_pack(samples, ranked, 90), "acknowledged", acknowledged, "never_answered", unanswered,
        "withdrawn", withdrawn, "waiting", waiting, "escalated", escalated, "rung", rung, "closed", closed,
        "settled_by_sender", settled);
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

/* The parts of the query's period that the normalised set does not cover. */
static json_t *gaps_pack(const struct wp_stat_set *set, const struct wp_report_query *query)
{
    json_t *gaps = json_array();
    uint64_t since_ms = query->since_ms;
    for (uint32_t i = 0; since_ms < query->until_ms; i++) {
        struct wp_period next = {UINT64_MAX, UINT64_MAX};
        if (i < set->period_count) {
            next = set->periods[i];
        }
        if (next.since_ms > since_ms) {
            json_t *gap = json_pack("{s:I, s:I}", "since_ms", (json_int_t)since_ms, "until_ms",
                (json_int_t)MIN(next.since_ms, query->until_ms));
            if (json_array_append_new(gaps, gap)) {
                json_decref(gaps);
                return NULL;
            }
        }
        since_ms = MAX(since_ms, next.until_ms);
    }
    return gaps;
}

json_t *wp_report_figures(struct wp_stat_set *set, const struct wp_report_query *query)
{
    wp_stat_set_normalise(set);
    pages_join(set);
    struct sample *samples = calloc(set->count + 1, sizeof *samples);
    if (!samples) {
        return NULL;
    }
    size_t used = 0;
    json_int_t refused = 0, load_test = 0, settled = 0, unfinished = 0;
    for (uint32_t i = 0; i < set->count; i++) {
        const struct wp_stat_record *stat = &set->records[i];
        if (stat->kind == WP_STAT_RING || stat->accepted_ms < query->since_ms ||
            stat->accepted_ms >= query->until_ms) {
            continue;
        }
        if (stat->kind == WP_STAT_REFUSED) {
            refused++;
        } else if (stat->kind == WP_STAT_LOAD_TEST) {
            load_test++;
        } else if (stat->end == WP_END_DELIVERED && !stat->acknowledged_ms && !stat->overdue) {
            settled++;
        } else {
            samples[used++] = sample_of(stat, query->by);
            unfinished += !stat->is_live && !stat->acknowledged_ms && !stat->end;
        }
    }
    json_t *rows = rows_pack(samples, used);
    json_t *total = row_pack("all", "", samples, used);
    json_t *histogram = histogram_pack(samples, used);
    free(samples);
    return json_pack("{s:I, s:I, s:o, s:o, s:o, s:{s:I, s:I, s:I}, s:I, s:o}", "since_ms",
        (json_int_t)query->since_ms, "until_ms", (json_int_t)query->until_ms, "total", total, "rows", rows,
        "histogram", histogram, "excluded", "refused", refused, "settled", settled, "load_test", load_test,
        "unfinished", unfinished, "gaps", gaps_pack(set, query));
}
