/* Fuzz target for the page's codec. The bytes are a signal from another shard. Whatever is read must be
 * written and read again as the same, and a page must be able to replay its step as a stored one. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "router/page/codec.h"

/* Returns the packed signal, which the caller frees, or NULL if it is malformed. */
static uint8_t *signal_recode(const Wp__TraceSignal *message, size_t *ret_size)
{
    struct wp_page_head head;
    struct wp_page_event event;
    struct wp_page_signal signal;
    if (!wp_page_signal_decode(message, &head, &event)) {
        return NULL;
    }
    wp_page_signal_encode(&head, &event, &signal);
    uint8_t *packed = malloc(wp__trace_signal__get_packed_size(&signal.message));
    WP_ASSERT(packed);
    *ret_size = wp__trace_signal__pack(&signal.message, packed);
    return packed;
}

static void round_trip_check(const Wp__TraceSignal *message)
{
    size_t size, second_size;
    uint8_t *packed = signal_recode(message, &size);
    if (!packed) {
        return;
    }
    Wp__TraceSignal *again = wp__trace_signal__unpack(NULL, size, packed);
    WP_ASSERT(
        again && again->step->kind == message->step->kind && again->step->round <= message->step->round);
    uint8_t *second = signal_recode(again, &second_size);
    WP_ASSERT(second && second_size == size && memcmp(packed, second, size) == 0);
    free(second);
    wp__trace_signal__free_unpacked(again, NULL);
    free(packed);
}

static void replay_check(const Wp__TraceSignal *message)
{
    struct wp_page_head head;
    struct wp_step step;
    if (!wp_page_head_decode(message->head, &head) || !wp_step_decode(message->step, &step)) {
        return;
    }
    struct wp_intern names;
    struct wp_page page;
    wp_intern_init(&names);
    wp_page_init(&page, &head, true);
    WP_ASSERT(wp_page_replay(&page, 1, &names, &step) == WP_OK);
    WP_ASSERT(wp_page_stored_kinds(&page) == UINT64_C(1) << message->step->kind % 64);
    wp_page_due_ms(&page);
    wp_page_fini(&page);
    wp_intern_fini(&names);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    Wp__TraceSignal *message = wp__trace_signal__unpack(NULL, size, data);
    if (message) {
        round_trip_check(message);
        replay_check(message);
        wp__trace_signal__free_unpacked(message, NULL);
    }
    return 0;
}
