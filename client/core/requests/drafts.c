/* A draft is a row of the table VALUES in a group of its own. Its head is the chat, a NUL and the draft's
 * JSON. Its body is the photos in base64, so that typing a caption does not seal them again.
 * A page's draft has the page's key in place of a chat, and a group that release 0.4.0 does not list. */
#include "client/core/requests/drafts.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/photos.h"
#include "client/core/history/retention.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)
#define PHOTO_TEXT_MAX (WP_DRAFT_PHOTOS_MAX * (((size_t)WP_PHOTO_SIZE_MAX + 2) / 3 * 4 + 1))

static int64_t drafts_group(const struct wp_core *core, bool of_pages)
{
    return wp_store_group(core->store, WP_TABLE_VALUES, of_pages ? "page-drafts" : "drafts");
}

/* If the chat has no draft, the row is a new one with the key 0. */
[[nodiscard]] static int draft_find(struct wp_core *core, const char *chat, struct wp_row *ret_row)
{
    struct wp_row fresh = {
        .group = drafts_group(core, wp_address_parse_chat(chat).kind == WP_ADDRESS_NONE), .has_mark = true};
    wp_store_mark(core->store, WP_TABLE_VALUES, wp_slice("draft", strlen("draft")),
        wp_slice(chat, strlen(chat)), fresh.mark);
    int error = wp_store_find(core->store, WP_TABLE_VALUES, fresh.mark, ret_row);
    if (error == WP_E_NOT_FOUND) {
        *ret_row = fresh;
        return WP_OK;
    }
    return wp_core_fail(core, error);
}

static size_t chat_size(const struct wp_row *row)
{
    return strnlen((const char *)row->head.data, row->head.size);
}

const char *wp_page_draft_name(struct wp_core *core, int64_t page)
{
    char name[24];
    (void)snprintf(name, sizeof name, "%lld", (long long)page);
    return wp_text_copy(core, name);
}

bool wp_page_has_draft(struct wp_core *core, int64_t page)
{
    struct wp_row row;
    return draft_find(core, wp_page_draft_name(core, page), &row) == WP_OK && row.key != 0;
}

int wp_draft_delete(struct wp_core *core, const char *chat)
{
    struct wp_row row;
    int error = draft_find(core, chat, &row);
    return error || !row.key ? error
                             : wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_VALUES, row.key));
}

[[nodiscard]] static int draft_read(struct wp_core *core, const char *chat, json_t *out)
{
    struct wp_row row;
    int error = draft_find(core, chat, &row);
    if (error || !row.key) {
        return error;
    }
    size_t at = chat_size(&row) + 1;
    json_t *draft =
        at < row.head.size ? json_loadb((const char *)row.head.data + at, row.head.size - at, 0, NULL) : NULL;
    bool failed = json_object_set_new(out, "draft", draft) != 0 ||
                  (row.body.size > 0 && json_object_set_new(out, "photo",
                                            json_stringn((const char *)row.body.data, row.body.size)) != 0);
    return failed ? WP_E_NOMEM : WP_OK;
}

[[nodiscard]] static int draft_save(
    struct wp_core *core, struct wp_request *request, const char *chat, const json_t *draft)
{
    const json_t *photo = json_object_get(request->in, "photo");
    if (!json_is_object(draft) || (photo && !json_is_string(photo))) {
        return WP_REFUSE(
            request, WP_E_INVALID, "\"draft\" must be an object or null, and \"photo\" a string");
    }
    size_t size = json_dumpb(draft, NULL, 0, JSON_COMPACT);
    if (size > WP_DRAFT_SIZE_MAX || json_string_length(photo) > PHOTO_TEXT_MAX) {
        return WP_REFUSE(request, WP_E_TOO_LARGE, "the draft or its photo is too large");
    }
    struct wp_row row;
    int error = draft_find(core, chat, &row);
    if (error) {
        return error;
    }
    if (!row.key && wp_store_count(core->store, WP_TABLE_VALUES, 0, &row.group) >= WP_DRAFTS_MAX) {
        return WP_REFUSE(request, WP_E_FULL, "there are too many drafts; send or delete some");
    }
    size_t at = strlen(chat) + 1;
    char *head = wp_arena_alloc(&core->arena, at + size);
    if (!head || size == 0 || json_dumpb(draft, head + at, size, JSON_COMPACT) != size) {
        return WP_E_NOMEM;
    }
    memcpy(head, chat, at);
    row.head = wp_slice(head, at + size);
    row.body = wp_slice(json_string_value(photo), json_string_length(photo));
    row.time_ms = core->now_ms;
    error = wp_store_save(core->store, WP_TABLE_VALUES, &row);
    sodium_memzero(head, at + size);
    return wp_core_fail(core, error);
}

int wp_draft_request(struct wp_core *core, struct wp_request *request, const char *chat)
{
    const json_t *draft = json_object_get(request->in, "draft");
    if (!draft) {
        return draft_read(core, chat, request->out);
    }
    return json_is_null(draft) ? wp_draft_delete(core, chat) : draft_save(core, request, chat, draft);
}

/* Also deletes the drafts that are too old, or whose page is gone. */
static json_t *drafts_list(struct wp_core *core, bool of_pages)
{
    json_t *list = json_array();
    struct wp_scan scan = {.table = WP_TABLE_VALUES, .by_group = true, .group = drafts_group(core, of_pages)};
    struct wp_row row, page;
    uint32_t days = of_pages ? wp_keep_days_max(core) : wp_keep_days(core);
    int error;
    while ((error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        const char *name = (const char *)row.head.data;
        json_t *entry =
            of_pages ? json_integer(strtoll(name, NULL, 10)) : json_stringn(name, chat_size(&row));
        if ((core->time_known && row.time_ms + days * DAY_MS < core->now_ms) ||
            (of_pages && wp_store_get(core->store, WP_TABLE_MESSAGES, json_integer_value(entry), &page) ==
                             WP_E_NOT_FOUND)) {
            wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_VALUES, row.key));
        } else {
            json_array_append(list, entry);
        }
        json_decref(entry);
    }
    wp_core_fail(core, error == WP_E_NOT_FOUND ? WP_OK : error);
    return list;
}

void wp_page_drafts_tidy(struct wp_core *core)
{
    json_decref(drafts_list(core, true));
}

int wp_drafts_request(struct wp_core *core, struct wp_request *request)
{
    if (json_object_set_new(request->out, "chats", drafts_list(core, false)) ||
        json_object_set_new(request->out, "pages", drafts_list(core, true))) {
        return WP_E_NOMEM;
    }
    return core->failed;
}
