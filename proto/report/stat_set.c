/* Makes records from summaries, and merges the records of one page. */
#include "proto/report/stat_set.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/buffer.h"
#include "base/try.h"
#include "proto/group_id.h"
#include "proto/uuid.h"

static const enum wp_stat_kind kinds[] = {[WP__STAT_SUMMARY__KIND__PAGE] = WP_STAT_PAGE,
    [WP__STAT_SUMMARY__KIND__RING] = WP_STAT_RING,
    [WP__STAT_SUMMARY__KIND__REFUSED] = WP_STAT_REFUSED,
    [WP__STAT_SUMMARY__KIND__LOAD_TEST] = WP_STAT_LOAD_TEST};

static const enum wp_stat_ending ends[] = {[WP__STAT_SUMMARY__END__NONE] = WP_END_NONE,
    [WP__STAT_SUMMARY__END__CLOSED] = WP_END_CLOSED,
    [WP__STAT_SUMMARY__END__RECALLED] = WP_END_RECALLED,
    [WP__STAT_SUMMARY__END__REPLACED] = WP_END_REPLACED,
    [WP__STAT_SUMMARY__END__SETTLED] = WP_END_DELIVERED};

void wp_stat_set_free(struct wp_stat_set *set)
{
    free(set->records);
    free(set->periods);
    *set = (struct wp_stat_set){0};
}

int wp_stat_set_add(struct wp_stat_set *set, const struct wp_stat_record *record)
{
    if (set->count == WP_STAT_SET_MAX) {
        return WP_E_TOO_LARGE;
    }
    WP_TRY(WP_ARRAY_RESERVE(set->records, set->count, set->capacity, 64));
    set->records[set->count++] = *record;
    return WP_OK;
}

int wp_stat_set_cover(struct wp_stat_set *set, uint64_t since_ms, uint64_t until_ms)
{
    if (since_ms < until_ms) {
        WP_TRY(WP_ARRAY_RESERVE(set->periods, set->period_count, set->period_capacity, 4));
        set->periods[set->period_count++] = (struct wp_period){since_ms, until_ms};
    }
    return WP_OK;
}

struct wp_period wp_stat_set_extent(const struct wp_stat_set *set)
{
    if (set->period_count == 0) {
        return (struct wp_period){0};
    }
    struct wp_period extent = set->periods[0];
    for (uint32_t i = 1; i < set->period_count; i++) {
        extent.since_ms = MIN(extent.since_ms, set->periods[i].since_ms);
        extent.until_ms = MAX(extent.until_ms, set->periods[i].until_ms);
    }
    return extent;
}

/* Archives store these hashes, so a change here would count pages twice. */
static void key_hash(
    const char *sender, const char *address, ProtobufCBinaryData bytes, uint8_t ret_key[WP_STAT_KEY_SIZE])
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, sizeof hash);
    crypto_generichash_update(&state, (const uint8_t *)sender, strlen(sender) + 1);
    crypto_generichash_update(&state, (const uint8_t *)address, strlen(address) + 1);
    crypto_generichash_update(&state, bytes.data, bytes.len);
    crypto_generichash_final(&state, hash, sizeof hash);
    memcpy(ret_key, hash, WP_STAT_KEY_SIZE);
}

/* A STAT that a device sends again after a restore has a new id. Its trace keeps only the time of the first
 * id, so that time is what the two have in common. */
static void series_hash(const Wp__StatSummary *stat, uint8_t ret_series[WP_STAT_KEY_SIZE])
{
    if (stat->alert_order) {
        key_hash(stat->sender, "", stat->alert, ret_series);
        return;
    }
    uint64_t sent_ms = wp_uuid7_time_ms(stat->id.data);
    if (stat->prior_wait_ms) {
        sent_ms = stat->accepted_ms - stat->prior_wait_ms;
    }
    uint8_t bytes[sizeof sent_ms];
    wp_put_u64be(bytes, sent_ms);
    key_hash(stat->sender, stat->address, (ProtobufCBinaryData){sizeof bytes, bytes}, ret_series);
}

[[nodiscard]] static int summary_add(struct wp_stat_set *set, const Wp__StatSummary *stat)
{
    const char *address = stat->meant_for[0] ? stat->meant_for : stat->address;
    if (!wp_address_valid(stat->sender) || !wp_address_well_formed(address) || stat->id.len != WP_UUID_SIZE ||
        (size_t)stat->kind >= sizeof kinds / sizeof *kinds ||
        (size_t)stat->end >= sizeof ends / sizeof *ends) {
        return WP_E_MALFORMED;
    }
    struct wp_stat_record record = {.alert_order = stat->alert_order,
        .accepted_ms = stat->accepted_ms,
        .prior_wait_ms = stat->prior_wait_ms,
        .acknowledged_ms = stat->acknowledged_ms,
        .ended_ms = stat->ended_ms,
        .kind = kinds[stat->kind],
        .end = stat->closed_by_sender ? WP_END_CLOSED_BY_SENDER : ends[stat->end],
        .overdue = stat->overdue,
        .rerouted = stat->meant_for[0] != '\0',
        .rung = stat->rung,
        .is_live = true};
    key_hash(stat->sender, stat->address, stat->id, record.key);
    series_hash(stat, record.series);
    if (stat->from_system) {
        snprintf(record.system, sizeof record.system, "%s", stat->sender);
    }
    struct wp_address to = wp_address_parse(address);
    if (to.kind == WP_ADDRESS_ROLE || (to.kind == WP_ADDRESS_TEAM && !wp_group_id_valid(to.name))) {
        snprintf(record.to, sizeof record.to, "%s", address);
    }
    return wp_stat_set_add(set, &record);
}

int wp_stat_set_add_batch(struct wp_stat_set *set, const Wp__StatBatch *batch)
{
    for (size_t i = 0; i < batch->n_stats; i++) {
        WP_TRY(summary_add(set, batch->stats[i]));
    }
    return WP_OK;
}

/* A time of 0 is unknown, and is before no other. */
static bool is_before(uint64_t time_ms, uint64_t other_ms)
{
    return time_ms && (!other_ms || time_ms < other_ms);
}

void wp_stat_record_merge(struct wp_stat_record *record, const struct wp_stat_record *other)
{
    struct wp_stat_record second = *other;
    if (other->kind > record->kind ||
        (other->kind == record->kind && other->accepted_ms < record->accepted_ms)) {
        second = *record;
        *record = *other;
    }
    record->rung |= second.rung;
    if (second.kind != record->kind) {
        return;
    }
    record->overdue |= second.overdue;
    record->is_live |= second.is_live;
    if (is_before(second.acknowledged_ms, record->acknowledged_ms)) {
        record->acknowledged_ms = second.acknowledged_ms;
    }
    if (!record->end || is_before(second.ended_ms, record->ended_ms)) {
        record->end = second.end;
        record->ended_ms = second.ended_ms;
    }
}

static int by_key(const void *left, const void *right)
{
    const struct wp_stat_record *a = left, *b = right;
    return memcmp(a->key, b->key, WP_STAT_KEY_SIZE);
}

static void records_normalise(struct wp_stat_set *set)
{
    qsort(set->records, set->count, sizeof *set->records, by_key);
    uint32_t last = 0;
    for (uint32_t i = 1; i < set->count; i++) {
        if (by_key(&set->records[last], &set->records[i]) == 0) {
            wp_stat_record_merge(&set->records[last], &set->records[i]);
        } else if (++last != i) {
            set->records[last] = set->records[i];
        }
    }
    set->count = last + 1;
}

[[nodiscard]] static int by_start(const void *left, const void *right)
{
    const struct wp_period *a = left, *b = right;
    return wp_number_compare(a->since_ms, b->since_ms);
}

static void periods_normalise(struct wp_stat_set *set)
{
    struct wp_period *periods = set->periods;
    qsort(periods, set->period_count, sizeof *periods, by_start);
    uint32_t last = 0;
    for (uint32_t i = 1; i < set->period_count; i++) {
        if (periods[i].since_ms <= periods[last].until_ms) {
            periods[last].until_ms = MAX(periods[last].until_ms, periods[i].until_ms);
        } else {
            periods[++last] = periods[i];
        }
    }
    set->period_count = last + 1;
}

void wp_stat_set_normalise(struct wp_stat_set *set)
{
    if (set->count > 0) {
        records_normalise(set);
    }
    if (set->period_count > 0) {
        periods_normalise(set);
    }
}
