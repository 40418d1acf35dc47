/* A candidate is never an error, because senders copy it from fields that may hold anything. */
#include "gateway/mqtt/page.h"

#include <stddef.h>

#include "proto/intake.h"
#include "proto/value.h"

#define KEY_SIZE_MAX 256U

/* The properties that may come once. */
static const struct single {
    const char *name;
    size_t offset; /* Of its slice in the request. */
    size_t size_max;
    const char *problem;
} singles[] = {
    {"wp-fallback", offsetof(struct wp_page_request, fallback), WP_ALIAS_SIZE_MAX,
        "wp-fallback must come once, with 1 to 128 bytes"},
    {"wp-repeat-key", offsetof(struct wp_page_request, repeat_key), KEY_SIZE_MAX,
        "wp-repeat-key must come once, with 1 to 256 bytes"},
    {"wp-repeat-content", offsetof(struct wp_page_request, repeat_content), KEY_SIZE_MAX,
        "wp-repeat-content must come once, with 1 to 256 bytes"},
    {"wp-context", offsetof(struct wp_page_request, context), WP_PAGE_CONTEXT_MAX,
        "wp-context must come once, with 1 to 512 bytes"},
};

static bool is_text(struct wp_slice slice, const char *text)
{
    return wp_slice_equal(slice, wp_text_slice(text));
}

/* Returns NULL, or what is wrong. */
static const char *property_parse(
    const struct wp_mqtt_user_property *property, struct wp_page_request *request)
{
    if (is_text(property->name, "wp-to")) {
        if (request->name_count == WP_PAGE_NAMES_MAX) {
            return "a page can have at most 8 wp-to";
        }
        request->names[request->name_count++] = property->value;
        return NULL;
    }
    if (is_text(property->name, "wp-report")) {
        request->report = true;
        if (!wp_value_boolean(property->value, &request->report)) {
            return "wp-report must be 0 or 1";
        }
    }
    if (is_text(property->name, "wp-id")) {
        return "a page has wp-repeat-key in place of wp-id";
    }
    for (const struct single *single = singles; single < singles + sizeof singles / sizeof *singles;
        single++) {
        if (is_text(property->name, single->name)) {
            struct wp_slice *value = (void *)((char *)request + single->offset);
            if (value->size > 0 || property->value.size == 0 || property->value.size > single->size_max) {
                return single->problem;
            }
            *value = property->value;
        }
    }
    return NULL;
}

void wp_page_request_read(
    const struct wp_mqtt_properties *properties, struct wp_page_request *ret_request, const char **ret_detail)
{
    struct wp_page_request request = {0};
    for (uint32_t i = 0; i < properties->user_count; i++) {
        const char *problem = property_parse(&properties->user[i], &request);
        if (problem) {
            *ret_detail = problem;
        }
    }
    if (request.repeat_content.size > 0 && request.repeat_key.size == 0) {
        *ret_detail = "wp-repeat-content needs wp-repeat-key";
        request.repeat_content = wp_slice(NULL, 0);
    }
    for (uint32_t i = 0; i < properties->user_count; i++) {
        request.until_cancel |= is_text(properties->user[i].name, "wp-alert") &&
                                wp_slice_equal(properties->user[i].value, request.repeat_key);
    }
    *ret_request = request;
}

static size_t slice_move(struct wp_slice *slice, uint8_t *bytes, size_t offset)
{
    if (bytes && slice->size > 0) {
        slice->data = memcpy(bytes + offset, slice->data, slice->size);
    }
    return offset + slice->size;
}

size_t wp_page_request_move(struct wp_page_request *request, uint8_t *bytes)
{
    size_t size = 0;
    for (uint32_t i = 0; i < request->name_count; i++) {
        size = slice_move(&request->names[i], bytes, size);
    }
    for (size_t i = 0; i < sizeof singles / sizeof *singles; i++) {
        size = slice_move((void *)((char *)request + singles[i].offset), bytes, size);
    }
    return size;
}
