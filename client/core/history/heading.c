/* Ana pages "Bed 4 needs insulin" and corrects that to bed 14, while Marta writes "Give 40" in the lift.
 * Marta's text names the heading that she saw, so every screen shows it with bed 4.
 *
 * Invariants:
 *   1. The stored page keeps its own text. Only its JSON has that of the present heading.
 *   2. A heading is a verified text of the page's sender.
 *   3. Headings are in the order of the page's status. Those that it does not list yet follow.
 *   4. While the newest correction of the status is not on this device, no heading is the present one.
 *      A page that is sent again names that correction too, because it may arrive without a status. */
#include "client/core/history/heading.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/people/names.h"
#include "client/core/state/fold.h"
#include "client/core/status/thread_status.h"
#include "proto/page/codec.h"

#define HEADINGS_MAX (1 + WP_PAGE_TEXTS_MAX)
#define UNLISTED WP_PAGE_TEXTS_MAX
#define NOT_ARRIVED "(a correction that has not arrived)"

struct heading {
    int64_t key;
    uint32_t index; /* Among the texts of the status, or UNLISTED. */
    uint64_t order;
    uint8_t id[WP_UUID_SIZE]; /* IDs grow with time. It is zero for the page. */
    bool was_shown;
};

/* The first is the page itself. */
struct headings {
    size_t count;
    struct heading list[HEADINGS_MAX];
    bool lacks_newest;
};

void wp_heading_file(struct wp_core *core, int64_t key, const Wp__HomeMessage *correction)
{
    wp_list_set(core, WP_LIST_CORRECTIONS + correction->page_key, key, true);
}

static bool is_senders(const Wp__HomeMessage *page, const Wp__HomeMessage *text)
{
    return strcmp(text->from, page->from) == 0 && text->sealing == WP__SEALING__DEVICE && !text->lost &&
           !text->recall;
}

static uint32_t status_index(const Wp__PageStatus *status, const Wp__HomeMessage *text)
{
    uint32_t tag = wp_text_tag(wp_message_reference(text).id.data);
    for (uint32_t i = 0; status && i < status->n_texts; i++) {
        if (status->texts[i]->tag == tag) {
            return i;
        }
    }
    return UNLISTED;
}

/* Returns false if the message heading->key is no heading of the page. */
static bool heading_read(struct wp_core *core, const Wp__HomeMessage *page, struct heading *heading)
{
    struct wp_row row;
    Wp__HomeMessage *text;
    if (wp_message_get(core, heading->key, &row, &text) != WP_OK || row.is_damaged ||
        !wp_message_is_correction(text) || !is_senders(page, text)) {
        return false;
    }
    heading->index = status_index(page->status, text);
    memcpy(heading->id, wp_message_reference(text).id.data, WP_UUID_SIZE);
    heading->order = wp_message_order(text);
    heading->was_shown = text->mine || text->offered || wp_row_was_opened(&row, text);
    if (heading->index == UNLISTED) {
        return row.state != WP__HOME_STATE__HOME_REFUSED;
    }
    return page->status->texts[heading->index]->manner == WP__ACT__MANNER__CORRECTION;
}

static bool precedes(const struct heading *first, const struct heading *second)
{
    if (first->index != second->index) {
        return first->index < second->index;
    }
    return first->order < second->order;
}

static void headings_load(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *page, struct headings *ret_headings)
{
    struct headings *headings = ret_headings;
    struct wp_scan scan = wp_list_scan(WP_LIST_CORRECTIONS + key);
    *headings = (struct headings){.count = 1, .list[0] = {.key = key, .was_shown = true}};
    if (page->recall) {
        return;
    }
    for (struct heading next; headings->count < HEADINGS_MAX && (next.key = wp_list_next(core, &scan));) {
        const struct wp_arena outer = wp_scope_begin(core);
        if (heading_read(core, page, &next)) {
            size_t at = headings->count++;
            for (; at > 1 && precedes(&next, &headings->list[at - 1]); at--) {
                headings->list[at] = headings->list[at - 1];
            }
            headings->list[at] = next;
        }
        wp_scope_end(core, outer);
    }
    const struct heading *newest = &headings->list[headings->count - 1];
    if (page->thread && page->thread->heading.len == WP_UUID_SIZE) {
        headings->lacks_newest = memcmp(newest->id, page->thread->heading.data, WP_UUID_SIZE) < 0;
    }
    for (uint32_t i = 0; page->status && i < page->status->n_texts; i++) {
        if (page->status->texts[i]->manner == WP__ACT__MANNER__CORRECTION) {
            headings->lacks_newest = headings->count == 1 || newest->index < i;
        }
    }
}

static bool headings_have(const struct headings *headings, int64_t key)
{
    for (size_t i = 0; i < headings->count; i++) {
        if (headings->list[i].key == key) {
            return true;
        }
    }
    return false;
}

bool wp_page_has_heading(struct wp_core *core, int64_t key, const Wp__HomeMessage *page, int64_t heading)
{
    struct headings headings;
    headings_load(core, key, page, &headings);
    return headings_have(&headings, heading);
}

int64_t wp_heading_present(struct wp_core *core, int64_t key, const Wp__HomeMessage *page)
{
    struct headings headings;
    headings_load(core, key, page, &headings);
    return headings.list[headings.count - 1].key;
}

int64_t wp_heading_seen(struct wp_core *core, int64_t key, const Wp__HomeMessage *page)
{
    struct headings headings;
    headings_load(core, key, page, &headings);
    if (headings_have(&headings, core->request_heading)) {
        return core->request_heading;
    }
    size_t at = headings.count - 1;
    while (!headings.list[at].was_shown) {
        at--;
    }
    return headings.list[at].key;
}

ProtobufCBinaryData wp_heading_seen_id(struct wp_core *core, int64_t key, const Wp__HomeMessage *page)
{
    struct wp_row row;
    Wp__HomeMessage *correction;
    int64_t heading = wp_heading_seen(core, key, page);
    if (heading == key || wp_message_get(core, heading, &row, &correction) != WP_OK) {
        return (ProtobufCBinaryData){0};
    }
    return wp_message_reference(correction).id;
}

void wp_heading_letter_fill(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *page, Wp__Letter *letter)
{
    struct headings headings;
    Wp__Thread thread = WP__THREAD__INIT;
    headings_load(core, key, page, &headings);
    if (headings.count == 1) {
        return;
    }
    if (letter->thread) {
        thread = *letter->thread;
    }
    thread.heading = wp_lend_bytes(
        wp_arena_copy(core, headings.list[headings.count - 1].id, WP_UUID_SIZE, 0), WP_UUID_SIZE);
    if (thread.heading.data) {
        letter->thread = wp_arena_copy(core, &thread, sizeof thread, 0);
    }
}

/* With the key 0, it stands for a correction that is not on this device. */
static json_t *heading_json(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (key == 0 || wp_message_get(core, key, &row, &message) != WP_OK) {
        return json_pack("{s:s}", "text", NOT_ARRIVED);
    }
    return json_pack("{s:I, s:o, s:I, s:o*}", "key", (json_int_t)key, "text", wp_text_json(row.body), "time",
        (json_int_t)wp_message_written_ms(message), "photo", wp_photo_json(message));
}

static void member_copy(json_t *to, const json_t *from, const char *name)
{
    json_object_del(to, name);
    json_object_set(to, name, json_object_get(from, name));
}

static void page_json_add(struct wp_core *core, int64_t key, const Wp__HomeMessage *page, json_t *out)
{
    struct headings headings;
    headings_load(core, key, page, &headings);
    int64_t newest = headings.list[headings.count - 1].key;
    json_object_set_new(json_object_get(out, "work"), "heading", json_integer(newest));
    if (headings.count == 1 && !headings.lacks_newest) {
        return;
    }
    json_t *earlier = json_array(), *present;
    for (size_t i = 0; i < headings.count - !headings.lacks_newest; i++) {
        json_array_append_new(earlier, heading_json(core, headings.list[i].key));
    }
    json_object_set_new(out, "headings", earlier);
    if (!headings.lacks_newest) {
        present = heading_json(core, newest);
    } else if (page->mine) {
        present =
            json_pack("{s:s}", "text", "(Corrected on another device. The correction has not arrived.)");
    } else {
        present = json_pack("{s:s++}", "text", "(Corrected, but the correction has not arrived. Call ",
            wp_display_name(core, page->from), ".)");
    }
    member_copy(out, present, "text");
    member_copy(out, present, "photo");
    wp_flag_add(out, "lacks_correction", headings.lacks_newest);
    json_decref(present);
}

/* The heading under which the text `key` was written, or 0 if that is not on this device. A correction
 * belongs to itself. */
static int64_t heading_of(struct wp_core *core, const Wp__HomeMessage *page, const struct headings *headings,
    int64_t key, const Wp__HomeMessage *text)
{
    struct wp_row row;
    Wp__HomeMessage *correction;
    Wp__Reference reference = WP__REFERENCE__INIT;
    if (headings_have(headings, key)) {
        return key;
    }
    if (!text->thread || text->thread->heading.len == 0) {
        return text->page_key;
    }
    reference.sender = page->from;
    reference.id = text->thread->heading;
    if (wp_reference_find(core, &reference, &row, &correction) != WP_OK || !is_senders(page, correction) ||
        correction->page_key != text->page_key) {
        return 0;
    }
    return row.key;
}

/* Returns the heading of the text `key`, unless it is the present one. *ret_is_heading says whether the text
 * is a correction. */
static json_t *earlier_heading_json(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *text, bool *ret_is_heading)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    struct headings headings;
    *ret_is_heading = false;
    if (text->page_key == 0 || text->lost || text->recall ||
        wp_message_get(core, text->page_key, &row, &page) != WP_OK || page->recall) {
        return NULL;
    }
    headings_load(core, text->page_key, page, &headings);
    *ret_is_heading = headings_have(&headings, key);
    int64_t heading = heading_of(core, page, &headings, key, text);
    if (heading == headings.list[headings.count - 1].key && !headings.lacks_newest) {
        return NULL;
    }
    return heading_json(core, heading);
}

json_t *wp_heading_excerpt_json(struct wp_core *core, int64_t key, const Wp__HomeMessage *text)
{
    struct wp_row row;
    Wp__HomeMessage *page, *heading;
    struct headings headings;
    if (wp_message_get(core, text->page_key, &row, &page) != WP_OK) {
        return NULL;
    }
    headings_load(core, text->page_key, page, &headings);
    if (wp_message_get(core, heading_of(core, page, &headings, key, text), &row, &heading) != WP_OK) {
        return json_string(NOT_ARRIVED);
    }
    return wp_text_json(wp_excerpt(row.body));
}

/* A quotation of the page shows the heading that the writer saw. One of a text shows that text's heading. */
static void quote_complete(struct wp_core *core, int64_t key, const Wp__HomeMessage *text, json_t *quote)
{
    struct wp_row row;
    Wp__HomeMessage *quoted;
    bool is_heading;
    int64_t quoted_key = wp_json_number(quote, "key");
    if (quoted_key != text->page_key && wp_message_get(core, quoted_key, &row, &quoted) == WP_OK) {
        json_object_set_new(quote, "heading", earlier_heading_json(core, quoted_key, quoted, &is_heading));
    } else if (quoted_key == text->page_key &&
               (text->thread->heading.len > 0 || text->thread->is_correction)) {
        json_object_set_new(quote, "text", wp_heading_excerpt_json(core, key, text));
    }
}

void wp_heading_json_add(struct wp_core *core, int64_t key, const Wp__HomeMessage *message, json_t *out)
{
    bool is_heading;
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_is_page(message)) {
        page_json_add(core, key, message, out);
    } else if (message->page_key != 0) {
        json_object_set_new(out, "heading", earlier_heading_json(core, key, message, &is_heading));
        wp_flag_add(out, "correction", is_heading);
        if (json_object_get(json_object_get(out, "quote"), "key")) {
            quote_complete(core, key, message, json_object_get(out, "quote"));
        }
    }
    wp_scope_end(core, outer);
}
