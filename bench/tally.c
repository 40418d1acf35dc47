/* Why: see load.c, invariant 1. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "bench/load_inner.h"
#include "bench/witness.h"

static void error_count(struct wp_load_result *result, struct wp_slice slug)
{
    char name[48];
    snprintf(name, sizeof name, "%.*s", (int)slug.size, slug.size ? (const char *)slug.data : "");
    if (name[0] == '\0') {
        snprintf(name, sizeof name, "no-reason");
    }
    for (uint32_t i = 0; i < result->error_count; i++) {
        if (strcmp(result->errors[i].slug, name) == 0) {
            result->errors[i].count++;
            return;
        }
    }
    if (result->error_count < WP_BENCH_ERRORS_MAX) {
        snprintf(result->errors[result->error_count].slug, sizeof name, "%s", name);
        result->errors[result->error_count++].count = 1;
    }
}

/* True when the message of this number is delivered for the first time. */
static bool delivered_first(struct load *load, uint64_t number)
{
    size_t byte = (size_t)(number / 8);
    if (byte >= load->delivered_capacity) {
        size_t capacity = load->delivered_capacity ? load->delivered_capacity * 2 : 65536;
        while (capacity <= byte) {
            capacity *= 2;
        }
        uint8_t *bits = realloc(load->delivered_bits, capacity);
        if (!bits) {
            wp_load_fail(load, WP_E_NOMEM, "out of memory");
            return false;
        }
        memset(bits + load->delivered_capacity, 0, capacity - load->delivered_capacity);
        load->delivered_bits = bits;
        load->delivered_capacity = capacity;
    }
    uint8_t mask = (uint8_t)(1u << (number % 8));
    bool first = !(load->delivered_bits[byte] & mask);
    load->delivered_bits[byte] |= mask;
    return first;
}

/* True when this was the last receiver of a message to the team. */
static bool copy_was_last(struct load *load, uint64_t number)
{
    if (number >= load->copies_capacity) {
        size_t capacity = load->copies_capacity ? load->copies_capacity * 2 : 1024;
        capacity = capacity <= number ? (size_t)number + 1 : capacity;
        uint32_t *copies = realloc(load->copies, capacity * sizeof *copies);
        if (!copies) {
            wp_load_fail(load, WP_E_NOMEM, "out of memory");
            return false;
        }
        memset(copies + load->copies_capacity, 0, (capacity - load->copies_capacity) * sizeof *copies);
        load->copies = copies;
        load->copies_capacity = capacity;
    }
    return ++load->copies[number] == load->config->receiver_count;
}

void wp_tally_answer(struct client *client, const struct wp_connection_event *event)
{
    struct load *load = client->load;
    struct flight flight = wp_load_flight_end(load, event->user);
    if (load->config->witness) {
        wp_witness_answered(load->config->witness, (uint32_t)(client - load->clients), flight.message, event);
    }
    uint64_t now_us = wp_clock_mono_us();
    load->in_flight--;
    struct wp_bench_lap *lap = load->measuring ? wp_bench_laps_now(&load->result->laps) : NULL;
    if (event->code != 0) {
        if (lap) {
            lap->refused++;
            load->result->refused++;
            error_count(load->result, event->slug);
        }
        return;
    }
    load->accepted_all++;
    load->tick_accepted++;
    uint64_t latency_us = now_us - flight.due_us;
    if (!load->config->receivers_online) {
        wp_histogram_record(&load->tick_latency, latency_us);
    }
    if (lap) {
        lap->accepted++;
        load->result->accepted++;
        wp_histogram_record(&load->result->ack_us, latency_us);
        wp_histogram_record(&lap->ack_us, latency_us);
    }
}

void wp_tally_delivery(struct client *client, const struct wp_connection_message *message, uint64_t came_us)
{
    struct load *load = client->load;
    load->config->dialect->acknowledge(client->device, message->packet_id);
    wp_client_mark_dirty(client);
    load->delivery_us = came_us;
    struct wp_slice body = message->body;
    bool stamped = body.size >= WP_LOAD_STAMP_SIZE && wp_get_u32le(body.data) == STAMP_MAGIC;
    if (stamped && wp_get_u32le(body.data + 20) != (uint32_t)load->config->seed) {
        return; /* left from an earlier run */
    }
    uint64_t number = stamped ? wp_get_u64le(body.data + 4) : WP_HISTORY_NO_MESSAGE;
    if (load->config->witness) {
        wp_witness_delivered(load->config->witness, (uint32_t)(client - load->clients), number, message);
    }
    if (number >= load->published) {
        return; /* none of ours */
    }
    uint64_t receiver = (uint64_t)(client - load->clients) - load->config->sender_count;
    const uint64_t receivers = load->config->receiver_count;
    if (!delivered_first(load, load->config->team ? number * receivers + receiver : number)) {
        load->result->repeated++;
        return;
    }
    if (load->config->team && !copy_was_last(load, number)) {
        return;
    }
    load->delivered_all++;
    load->tick_delivered++;
    struct wp_bench_lap *lap = load->measuring ? wp_bench_laps_now(&load->result->laps) : NULL;
    uint64_t latency_us =
        load->delivery_us - (load->config->queued ? load->start_us : wp_get_u64le(body.data + 12));
    wp_histogram_record(&load->tick_latency, latency_us);
    if (lap) {
        lap->delivered++;
        load->result->delivered++;
        wp_histogram_record(&load->result->end_to_end_us, latency_us);
        wp_histogram_record(&lap->end_to_end_us, latency_us);
    }
}
