/* Fuzz target for proto/page. The input is a PageStatus. A status comes from the
 * network, so every summary must be safe on any status that decodes. The signed acts in the status are then
 * judged and applied without their signatures, and every other text is recalled. No invariant may fail, and
 * each result must decode again. */
#include "base/assert.h"
#include "base/error.h"
#include "proto/page/correction.h"
#include "proto/page/summary.h"
#include "tests/support/page_home.h"

#define INPUT_BYTES_MAX ((size_t)1 << 16)
#define ARENA_BYTES_MAX (256 * INPUT_BYTES_MAX)
#define DEADLINES_MAX (WP_PAGE_PARTS_MAX + WP_PAGE_TEXTS_MAX + 2)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void status_check(const struct wp_page_status *status)
{
    static const uint8_t id[WP_UUID_SIZE];
    static struct wp_page_status_message encoded;
    static struct wp_page_status_buffer decoded;
    WP_ASSERT(wp_page_summary_get(status, "stranger").part);
    for (uint32_t i = 0; i < status->part_count; i++) {
        WP_ASSERT(wp_page_summary_get(status, status->parts[i].name).part);
        (void)wp_text_rings(status, status->parts[i].name);
        (void)wp_correction_ring_get(status, status->parts[i].name);
    }
    (void)wp_page_status_follows_role(status);
    wp_page_status_encode(status, id, &encoded);
    WP_ASSERT(wp_page_status_decode(&encoded.message, &decoded));
}

static void act_play(struct page_home *home, const Wp__SignedAct *signed_act, struct wp_arena *arena)
{
    ProtobufCMessage *message = NULL;
    if (!signed_act->act ||
        wp_schema_decode(&wp__act__descriptor,
            wp_slice(signed_act->act->body.data, signed_act->act->body.len), arena, &message) != WP_OK) {
        return;
    }
    const Wp__Act *act = (const Wp__Act *)message;
    if (wp_act_is_valid(act)) {
        struct wp_page_act decoded = wp_act_decode(&home->buffer.status, act);
        decoded.is_last = act->cluster_id & 1;
        (void)page_home_act(home, decoded, act->basis);
        status_check(&home->buffer.status);
    }
}

static void status_play(const Wp__PageStatus *message, struct wp_arena *arena)
{
    static struct page_home home;
    if (!wp_page_status_decode(message, &home.buffer)) {
        return;
    }
    home.holder = "holder";
    home.now_ms = 1;
    status_check(&home.buffer.status);
    for (size_t i = 0; i < message->n_acts; i++) {
        act_play(&home, message->acts[i], arena);
    }
    for (uint32_t i = 0; i < home.buffer.status.text_count; i += 2) {
        page_home_apply(&home, (struct wp_page_act){WP_ACT_RECALL, .tag = home.buffer.texts[i].tag});
    }
    for (uint32_t count = 0; page_home_deadline_pass(&home, UINT64_MAX); count++) {
        WP_ASSERT(count < DEADLINES_MAX);
    }
    status_check(&home.buffer.status);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wp_arena arena;
    ProtobufCMessage *message = NULL;
    wp_arena_init(&arena, ARENA_BYTES_MAX);
    if (size <= INPUT_BYTES_MAX &&
        wp_schema_decode(&wp__page_status__descriptor, wp_slice(data, size), &arena, &message) == WP_OK) {
        status_play((const Wp__PageStatus *)message, &arena);
    }
    wp_arena_fini(&arena);
    return 0;
}
