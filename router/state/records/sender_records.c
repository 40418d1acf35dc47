/* The records that a shard keeps about senders: their streams, the deduplication window and rate limits. */
#include "base/error.h"
#include "router/state/machine_inner.h"

[[nodiscard]] static int load_stream(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordStream *record = value;
    struct wp_slice user, device;
    if (wp_key_parse_names(key, &user, &device)) {
        return WP_E_CORRUPT;
    }
    struct wp_stream *stream = wp_streams_add(&machine->streams, user, device);
    if (!stream) {
        return WP_E_NOMEM;
    }
    stream->epoch = record->epoch;
    stream->sequence = record->sequence;
    return WP_OK;
}

[[nodiscard]] static int load_seen(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordSeen *record = value;
    uint64_t bucket, accepted_by;
    if (wp_key_parse_pair(key, &bucket, &accepted_by) || record->ids.len % (8 + WP_UUID_SIZE) != 0) {
        return WP_E_CORRUPT;
    }
    for (size_t i = 0; i < record->ids.len; i += 8 + WP_UUID_SIZE) {
        const uint8_t *row = record->ids.data + i;
        int error = wp_seen_load(machine->seen, bucket, wp_get_u64be(row), row + 8, record->accepted_ms);
        if (error) {
            return error;
        }
    }
    return WP_OK;
}

[[nodiscard]] static int load_rate(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordRate *record = value;
    struct wp_slice user;
    if (wp_key_parse_name(key, &user) || record->n_counted > WP_RATE_COUNTED_MAX) {
        return WP_E_CORRUPT;
    }
    struct wp_rate *rate = wp_rates_add(&machine->rates, user);
    if (!rate) {
        return WP_E_NOMEM;
    }
    rate->tokens = record->tokens;
    rate->time_ms = record->time_ms;
    for (size_t i = 0; i < record->n_counted; i++) {
        rate->counted[i] = record->counted[i];
    }
    return WP_OK;
}

/* Sums of the tables, whose order is not replicated. */
static uint64_t streams_sum(const struct wp_names *streams)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < streams->capacity; i++) {
        const struct wp_stream *stream = streams->slots[i].object;
        if (stream) {
            const uint64_t row[] = {stream->hash, stream->epoch, stream->sequence};
            sum += XXH3_64bits(row, sizeof row);
        }
    }
    return sum;
}

static uint64_t rates_sum(const struct wp_names *rates)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < rates->capacity; i++) {
        const struct wp_rate *rate = rates->slots[i].object;
        if (rate) {
            const uint64_t row[] = {rates->slots[i].hash, rate->tokens, rate->time_ms};
            sum += XXH3_64bits_withSeed(rate->counted, sizeof rate->counted, XXH3_64bits(row, sizeof row));
        }
    }
    return sum;
}

static void hash_senders(const struct wp_machine *machine, XXH3_state_t *state)
{
    wp_hash_u64(state, streams_sum(&machine->streams));
    wp_hash_u64(state, rates_sum(&machine->rates));
    wp_hash_u64(state, wp_seen_hash(machine->seen));
}

const struct wp_record_kind wp_stream_records = {
    WP_KEY_STREAM, 1, &wp__record_stream__descriptor, load_stream, .hash = hash_senders};
const struct wp_record_kind wp_seen_records = {
    WP_KEY_SEEN, 1, &wp__record_seen__descriptor, load_seen, NULL, NULL};
const struct wp_record_kind wp_rate_records = {
    WP_KEY_RATE, 1, &wp__record_rate__descriptor, load_rate, NULL, NULL};
