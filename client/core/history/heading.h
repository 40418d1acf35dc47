/* The headings of a page: its own text, and then each correction (docs/developer/recall.md, "Corrections").
 * A heading is named by the key of its message. Each function here overwrites the text of a loaded row. */
#ifndef WP_CORE_HEADING_H
#define WP_CORE_HEADING_H

#include "client/core/state/core.h"

/* Whether the message says that it corrects its page. Only the page's sender is believed. */
static inline bool wp_message_is_correction(const Wp__HomeMessage *message)
{
    return message->page_key != 0 && message->thread && message->thread->is_correction;
}

/* Lists the stored correction `key` with its page. Idempotent. */
void wp_heading_file(struct wp_core *core, int64_t key, const Wp__HomeMessage *correction);
/* The newest heading of the page `key` that is on this device. */
int64_t wp_heading_present(struct wp_core *core, int64_t key, const Wp__HomeMessage *page);
/* The heading that the request at hand states, or else the newest that the user has opened or been shown. */
int64_t wp_heading_seen(struct wp_core *core, int64_t key, const Wp__HomeMessage *page);
/* The ID of that heading, in the arena; empty for the page's own text. */
ProtobufCBinaryData wp_heading_seen_id(struct wp_core *core, int64_t key, const Wp__HomeMessage *page);
/* Names the present heading in a letter that sends the page `key` again, if that was corrected. */
void wp_heading_letter_fill(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *page, Wp__Letter *letter);
/* Whether `heading` is one of the headings of the page `key`. */
bool wp_page_has_heading(struct wp_core *core, int64_t key, const Wp__HomeMessage *page, int64_t heading);

/* Gives a page's JSON its present heading, and that of a text the heading under which it was written. */
void wp_heading_json_add(struct wp_core *core, int64_t key, const Wp__HomeMessage *message, json_t *out);
/* The start of the heading that the text on a page was written under. */
json_t *wp_heading_excerpt_json(struct wp_core *core, int64_t key, const Wp__HomeMessage *text);

#endif
