/* A set of STAT records, with the periods for which it has every STAT. Pure.
 *
 * Sets are merged by appending and normalising. The result depends neither on the order nor on repeats, so
 * the live traces and any number of archives can be combined, and each page still has one record. */
#ifndef WP_PROTO_REPORT_STAT_SET_H
#define WP_PROTO_REPORT_STAT_SET_H

#include "proto/address.h"
#include "proto/report.pb-c.h"

#define WP_STAT_KEY_SIZE 12U
#define WP_STAT_SET_MAX 2000000U

/* When two records of one page differ in kind, the later kind in this list holds. */
enum wp_stat_kind { WP_STAT_RING, WP_STAT_REFUSED, WP_STAT_LOAD_TEST, WP_STAT_PAGE, WP_STAT_KINDS };

enum wp_stat_ending {
    WP_END_NONE,
    WP_END_CLOSED,
    WP_END_CLOSED_BY_SENDER,
    WP_END_RECALLED,
    WP_END_REPLACED,
    WP_END_DELIVERED,
    WP_END_COUNT
};

/* A StatSummary (proto/report.proto) without the names of people and private groups. Times are Unix
 * milliseconds, or 0. */
struct wp_stat_record {
    uint8_t key[WP_STAT_KEY_SIZE];    /* A hash of id, sender and address. */
    uint8_t series[WP_STAT_KEY_SIZE]; /* Shared with the corrections or resends of this STAT. */
    uint64_t alert_order, accepted_ms, prior_wait_ms, acknowledged_ms, ended_ms;
    enum wp_stat_kind kind;
    enum wp_stat_ending end;
    bool overdue, rerouted, rung;
    bool is_live;                      /* The cluster still has its trace. Never stored. */
    char system[WP_NAME_SIZE_MAX + 1]; /* The sender, unless that is a person. */
    char to[WP_ADDRESS_SIZE];          /* A role or team with its sigil, or empty. */
};

struct wp_period {
    uint64_t since_ms, until_ms; /* It excludes its end. */
};

/* Zero-initialise it. */
struct wp_stat_set {
    struct wp_stat_record *records;
    struct wp_period *periods;
    uint32_t count, capacity, period_count, period_capacity;
};

void wp_stat_set_free(struct wp_stat_set *set);

/* WP_OK, WP_E_NOMEM, or WP_E_TOO_LARGE beyond WP_STAT_SET_MAX records. */
[[nodiscard]] int wp_stat_set_add(struct wp_stat_set *set, const struct wp_stat_record *record);
/* Adds a shard's live traces. Also WP_E_MALFORMED. */
[[nodiscard]] int wp_stat_set_add_batch(struct wp_stat_set *set, const Wp__StatBatch *batch);
/* Ignores an empty period. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_stat_set_cover(struct wp_stat_set *set, uint64_t since_ms, uint64_t until_ms);

/* From the start of the first period to the end of the last; zeroes if there is none. */
struct wp_period wp_stat_set_extent(const struct wp_stat_set *set);

/* Leaves one record for each key, in the order of keys, and sorted periods that do not touch. */
void wp_stat_set_normalise(struct wp_stat_set *set);

/* Combines two records of one page: whatever either has seen did happen, at the earlier of their times. */
void wp_stat_record_merge(struct wp_stat_record *record, const struct wp_stat_record *other);

[[nodiscard]] static inline int wp_number_compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

#endif
