/* A page names the bed and its answer names the drug, so "bed 12 warfarin" is in neither. A page is therefore
 * also found by the words of all its texts together, unless one of those is a hit by itself. */
#include "client/core/requests/message_search.h"

#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/heading.h"
#include "client/core/history/match.h"
#include "client/core/history/messages.h"
#include "client/core/history/replies.h"
#include "client/core/state/fold.h"
#include "client/core/status/thread_status.h"

#define COUNT_STANDARD 50
#define COUNT_MAX 1000
#define SLICE_ROWS 2000U
#define JOINED_SIZE_MAX (1U << 20) /* Older replies of a page beyond this are found only by themselves. */

struct search {
    struct wp_buffer query, texts; /* Both are folded. */
    bool has_several_words;
    unsigned rows; /* That this slice has read. */
    json_t *hits;
};

static bool matches(const struct search *search, size_t from)
{
    return from < search->texts.size &&
           wp_text_matches(wp_slice(search->texts.data + from, search->texts.size - from),
               wp_slice(search->query.data, search->query.size));
}

[[nodiscard]] static int hit_add(struct wp_core *core, struct search *search, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    wp_arena_reset(&core->arena);
    WP_TRY(wp_message_get(core, key, &row, &message));
    json_t *hit = wp_message_json(core, &row, message);
    if (message->page_key != 0) {
        json_object_set_new(hit, "page_text", wp_heading_excerpt_json(core, key, message));
    }
    json_array_append_new(search->hits, hit);
    return core->failed;
}

/* `search->texts` has the page's own text, which is no hit. */
[[nodiscard]] static int page_search(struct wp_core *core, struct search *search, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *reply;
    struct wp_replies replies;
    wp_replies_load(core, key, &replies);
    while (search->texts.size < JOINED_SIZE_MAX && wp_reply_next(core, &replies, &row, &reply)) {
        WP_TRY(wp_buffer_append(&search->texts, "\n", 1));
        size_t from = search->texts.size;
        WP_TRY(wp_text_fold(row.body, &search->texts));
        search->rows++;
        if (matches(search, from)) {
            return WP_OK;
        }
    }
    if (!matches(search, 0)) {
        return WP_OK;
    }
    return hit_add(core, search, key);
}

[[nodiscard]] static int row_search(struct wp_core *core, struct search *search, struct wp_scan *scan)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    search->rows++;
    search->texts.size = 0;
    WP_TRY(wp_store_next(core->store, scan, &row));
    WP_TRY(wp_text_fold(row.body, &search->texts));
    if (matches(search, 0)) {
        return hit_add(core, search, row.key);
    }
    if (!search->has_several_words) {
        return WP_OK;
    }
    wp_arena_reset(&core->arena);
    WP_TRY(wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&message));
    if (!wp_message_is_page(message)) {
        return WP_OK;
    }
    return page_search(core, search, row.key);
}

int wp_search_request(struct wp_core *core, struct wp_request *request)
{
    const json_t *text = json_object_get(request->in, "text");
    const struct wp_slice query = wp_slice(json_string_value(text), json_string_length(text));
    if (query.size == 0) {
        return WP_REFUSE(request, WP_E_INVALID, "\"text\" must contain the text to search for");
    }
    json_int_t wanted = COUNT_STANDARD;
    if (json_is_integer(json_object_get(request->in, "count"))) {
        wanted = MIN(wp_json_number(request->in, "count"), COUNT_MAX);
    }
    if (!json_object_get(request->out, "messages")) {
        json_object_set_new(request->out, "messages", json_array());
        request->scan = (struct wp_scan){
            .table = WP_TABLE_MESSAGES, .down = true, .from = MAX(wp_json_number(request->in, "before"), 0)};
    }
    struct search search = {.has_several_words = memchr(query.data, ' ', query.size) != NULL,
        .hits = json_object_get(request->out, "messages")};
    int error = wp_text_fold(query, &search.query);
    while (!error && (json_int_t)json_array_size(search.hits) < wanted) {
        error = WP_E_BUSY;
        if (search.rows < SLICE_ROWS) {
            error = row_search(core, &search, &request->scan);
        }
    }
    if (search.texts.data) {
        explicit_bzero(search.texts.data, search.texts.capacity);
    }
    wp_buffer_free(&search.texts);
    wp_buffer_free(&search.query);
    if (error == WP_E_NOT_FOUND) {
        return WP_OK;
    }
    return error;
}
