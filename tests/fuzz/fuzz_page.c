/* Reads arbitrary bytes as each question and answer about pages, and their lines as a page's user properties,
 * NAME=VALUE. A route whose names match nothing ends in a refusal. */
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "gateway/relay/page_json.h"

#define PROPERTIES_MAX 24U

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void route_check(const struct wp_page_request *request)
{
    const Wp__Target nothing = WP__TARGET__INIT;
    struct wp_page_route route;
    wp_page_route_begin(&route, request, false);
    for (uint32_t asked = 0; route.question[0]; asked++) {
        WP_ASSERT(asked <= WP_PAGE_NAMES_MAX);
        wp_page_route_answer(&route, &nothing, true);
    }
    WP_ASSERT(route.error == WP_E_UNKNOWN_RECIPIENT && route.detail);
}

static void properties_check(const uint8_t *at, const uint8_t *end)
{
    struct wp_mqtt_user_property user[PROPERTIES_MAX];
    struct wp_mqtt_properties properties = {.user = user};
    for (const uint8_t *equals; at < end && properties.user_count < PROPERTIES_MAX &&
                                (equals = memchr(at, '=', (size_t)(end - at)));) {
        const uint8_t *stop = memchr(equals, '\n', (size_t)(end - equals));
        stop = stop ? stop : end;
        user[properties.user_count++] = (struct wp_mqtt_user_property){
            wp_slice(at, (size_t)(equals - at)), wp_slice(equals + 1, (size_t)(stop - equals - 1))};
        at = stop + (stop < end);
    }
    struct wp_page_request request;
    const char *detail = NULL;
    wp_page_request_read(&properties, &request, &detail);
    WP_ASSERT(request.context.size <= WP_PAGE_CONTEXT_MAX);
    route_check(&request);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct wp_slice bytes = wp_slice(data, size);
    struct wp_arena arena;
    struct wp_page_request request;
    struct wp_slice json;
    Wp__LedgerEntry page;
    Wp__ChangesAsk ask;
    wp_arena_init(&arena, (size_t)8 << 20);
    if (wp_resolve_question_read(bytes, &arena, &request, &(bool){false}) == WP_OK) {
        route_check(&request);
    }
    if (wp_changes_question_read(bytes, &arena, &ask) == WP_OK) {
        WP_ASSERT(ask.n_confirm <= WP_CHANGES_MAX && ask.count <= WP_CHANGES_MAX);
    }
    (void)wp_state_question_read(bytes, &arena, &page);
    (void)wp_refused_question_read(bytes, &(uint32_t){0});
    (void)wp_state_answer_write(bytes, &arena, &json);
    (void)wp_changes_answer_write(bytes, &arena, &json);
    wp_arena_fini(&arena);
    if (size > 0) {
        properties_check(data, data + size);
    }
    return 0;
}
