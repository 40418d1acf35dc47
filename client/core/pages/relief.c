/* Marta hands a page over to Ben and goes home. The nurse and Ben go on writing, and each text also reaches
 * Marta's phone, quietly, because she is on the page's list. None of them asks anything of her.
 *
 * 1. A text that is written after this user was relieved is set aside, unless this user has written again.
 * 2. If the page has followed its role to the next holder, the page and all its texts are.
 * 3. Nothing else is: an earlier text may be news, and a text that has come as a letter has rung.
 * 4. Neither is a correction, if this user has written an answer: it may be an order for the wrong patient.
 */
#include "client/core/pages/relief.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/heading.h"
#include "client/core/history/messages.h"
#include "client/core/history/replies.h"
#include "client/core/status/thread_status.h"
#include "proto/page/codec.h"
#include "proto/page/correction.h"
#include "proto/page/query.h"

/* What the page's status says about this user. The page may be freed afterwards. */
struct relief {
    bool is_relieved;
    bool has_followed_role;
    bool hears_correction;
    uint32_t earlier_count;
    uint32_t earlier[WP_PAGE_TEXTS_MAX]; /* The tags of the texts from before. */
};

static bool has_later_holder(const struct wp_page_status *status, const struct wp_page_part *own)
{
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (part->is_holder && (part->state != WP_PART_RELIEVED || part->ended_at > own->ended_at)) {
            return true;
        }
    }
    return false;
}

static struct relief relief_get(struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    struct relief relief = {0};
    if (!page->status || !wp_page_status_decode(page->status, &buffer)) {
        return relief;
    }
    const struct wp_page_status *status = &buffer.status;
    const struct wp_page_part *own = wp_part_of(status, core->identity.user);
    if (!own || own->state != WP_PART_RELIEVED || wp_page_status_is_escalating(status)) {
        return relief;
    }
    for (const struct wp_page_text *text = status->texts; text < status->texts + status->text_count; text++) {
        if (text->number < own->ended_at) {
            relief.earlier[relief.earlier_count++] = text->tag;
        } else if (strcmp(text->writer, core->identity.user) == 0 && wp_manner_asks(text->manner)) {
            return (struct relief){0};
        }
    }
    relief.is_relieved = true;
    relief.hears_correction = wp_correction_ring_get(status, core->identity.user) != WP_CORRECTION_SILENT;
    relief.has_followed_role = own->is_holder && own->relieved_by == 0 && has_later_holder(status, own);
    return relief;
}

static bool covers(const struct wp_core *core, const struct relief *relief, const Wp__HomeMessage *reply)
{
    if (!relief->is_relieved || !reply->linked || wp_message_introduces(reply, core->identity.user)) {
        return false;
    }
    if (relief->hears_correction && wp_message_is_correction(reply)) {
        return false;
    }
    for (uint32_t i = 0; i < relief->earlier_count && !relief->has_followed_role; i++) {
        if (relief->earlier[i] == wp_text_tag(reply->id.data)) {
            return false;
        }
    }
    return true;
}

bool wp_relief_covers(struct wp_core *core, const Wp__HomeMessage *reply)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    struct relief relief = {0};
    const struct wp_arena outer = wp_scope_begin(core);
    if (reply->linked && reply->page_key != 0 &&
        wp_message_get(core, reply->page_key, &row, &page) == WP_OK) {
        relief = relief_get(core, page);
    }
    wp_scope_end(core, outer);
    return covers(core, &relief, reply);
}

static void message_review(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, bool is_covered)
{
    if (is_covered && row->state == WP__HOME_STATE__HOME_NEW) {
        row->state = WP__HOME_STATE__HOME_SEEN;
        message->is_set_aside = true;
        wp_message_change_quietly(core, row, message);
    } else if (!is_covered && message->is_set_aside && !message->recall) {
        row->state = WP__HOME_STATE__HOME_NEW;
        message->is_set_aside = false;
        wp_message_change(core, row, message, wp_slice(NULL, 0));
    }
}

void wp_relief_review(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    struct wp_replies replies;
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_get(core, key, &row, &message) == WP_OK) {
        const struct relief relief = relief_get(core, message);
        message_review(core, &row, message, relief.has_followed_role);
        wp_replies_load(core, key, &replies);
        while (wp_reply_next(core, &replies, &row, &message)) {
            message_review(core, &row, message, covers(core, &relief, message));
        }
    }
    wp_scope_end(core, outer);
}
