#include "client/core/history/crossing.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/people/names.h"
#include "client/core/state/fold.h"
#include "client/core/status/home_status.h"
#include "client/core/status/proof.h"
#include "client/core/status/thread_status.h"
#include "proto/page/query.h"

static uint32_t tag_of(const Wp__HomeMessage *text)
{
    return wp_text_tag(wp_message_reference(text).id.data);
}

void wp_crossing_shown_fill(struct wp_core *core, int64_t key, Wp__Act *act)
{
    struct wp_scan scan = wp_list_scan(-key);
    act->shown = wp_arena_copy(core, NULL, 0, WP_PAGE_TEXTS_MAX * sizeof act->shown[0]);
    for (int64_t next;
        act->shown && act->n_shown < WP_PAGE_TEXTS_MAX && (next = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *text;
        const struct wp_arena outer = wp_scope_begin(core);
        /* A text that is set aside never counts as opened, but the page on which its reader writes shows it.
         */
        if (wp_message_get(core, next, &row, &text) == WP_OK && !text->mine && !text->lost &&
            (text->offered || row.state == WP__HOME_STATE__HOME_SEEN)) {
            act->shown[act->n_shown++] = tag_of(text);
        }
        wp_scope_end(core, outer);
    }
}

bool wp_crossing_text_find(struct wp_core *core, int64_t key, const char *writer, uint32_t tag,
    struct wp_row *ret_row, Wp__HomeMessage **ret_text)
{
    struct wp_scan scan = wp_list_scan(-key);
    for (int64_t next; (next = wp_list_next(core, &scan));) {
        const struct wp_arena outer = wp_scope_begin(core);
        bool is_found = wp_message_get(core, next, ret_row, ret_text) == WP_OK && tag_of(*ret_text) == tag &&
                        strcmp((*ret_text)->from, writer) == 0;
        wp_scope_end(core, outer);
        if (is_found) {
            return wp_message_get(core, next, ret_row, ret_text) == WP_OK;
        }
    }
    return false;
}

/* What follows "Written before Marta saw". Sets the member `key` of `out`. */
static json_t *missed_json(struct wp_core *core, int64_t page, const struct wp_page_text *missed, json_t *out)
{
    struct wp_row row;
    Wp__HomeMessage *text;
    bool is_stored = wp_crossing_text_find(core, page, missed->writer, missed->tag, &row, &text);
    if (is_stored) {
        json_object_set_new(out, "key", json_integer(row.key));
    }
    if (missed->manner == WP_MANNER_CORRECTION) {
        return json_string(" the correction");
    }
    if (missed->is_recalled || (is_stored && text->recall)) {
        return json_string(" a message that was withdrawn");
    }
    if (!is_stored || text->lost || row.is_damaged || wp_copy_is_unproven(text)) {
        return json_sprintf(" a message from %s", wp_name_in_sentence(core, missed->writer));
    }
    if (row.body.size == 0) {
        return json_sprintf(" a photo from %s", wp_name_in_sentence(core, missed->writer));
    }
    const struct wp_slice excerpt = wp_excerpt(row.body);
    json_t *words = wp_text_json(excerpt);
    json_t *quoted =
        json_pack("s++", ": ", json_string_value(words), excerpt.size < row.body.size ? "…" : "");
    json_decref(words);
    return quoted;
}

static const char *winner_name(struct wp_core *core, const struct wp_page_status *status, const char *loser)
{
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (part->side == WP_SIDE_ANSWERER && part->has_taken && strcmp(part->name, loser) != 0) {
            return wp_name_in_sentence(core, part->name);
        }
    }
    return "a colleague";
}

static json_t *crossed_json(struct wp_core *core, const Wp__HomeMessage *message)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    struct wp_page_status_buffer buffer;
    if (wp_message_get(core, message->page_key, &row, &page) != WP_OK || !page->status) {
        return NULL;
    }
    uint32_t index = wp_text_index(wp_home_status_get(core, page, &buffer), tag_of(message));
    const struct wp_page_text *text = buffer.texts + index;
    if (index == buffer.status.text_count || (text->crossed == 0 && !text->lost_race)) {
        return NULL;
    }
    json_t *out = json_object(), *missed = NULL, *note;
    const char *writer = wp_name_in_sentence(core, text->writer),
               *winner = winner_name(core, &buffer.status, text->writer);
    if (text->crossed != 0) {
        missed = missed_json(core, message->page_key, &buffer.texts[text->crossed - 1], out);
    }
    if (!missed) {
        note = json_sprintf("Written before %s saw that %s had taken the page", writer, winner);
    } else if (text->lost_race) {
        note = json_sprintf(
            "Written before %s saw%s (%s had taken the page)", writer, json_string_value(missed), winner);
    } else {
        note = json_sprintf("Written before %s saw%s", writer, json_string_value(missed));
    }
    json_object_set_new(out, "note", note);
    json_decref(missed);
    return out;
}

void wp_crossing_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    if (message->page_key == 0 || message->recall) {
        return;
    }
    const struct wp_arena outer = wp_scope_begin(core);
    json_object_set_new(out, "crossed", crossed_json(core, message));
    wp_scope_end(core, outer);
}
