/* Converts a page's status and acts to and from their messages (page.proto). Nothing here allocates. */
#ifndef WP_PROTO_PAGE_CODEC_H
#define WP_PROTO_PAGE_CODEC_H

#include "proto/page/status.h"
#include "proto/uuid.h"

/* A status with room for the most parts and texts. It must not be moved, because it points into itself. */
struct wp_page_status_buffer {
    struct wp_page_status status;
    struct wp_page_part parts[WP_PAGE_PARTS_MAX];
    struct wp_page_text texts[WP_PAGE_TEXTS_MAX];
};

/* The same for its message. */
struct wp_page_status_message {
    Wp__PageStatus message;
    Wp__Reference page;
    Wp__PagePart parts[WP_PAGE_PARTS_MAX], *part_list[WP_PAGE_PARTS_MAX];
    Wp__PageText texts[WP_PAGE_TEXTS_MAX], *text_list[WP_PAGE_TEXTS_MAX];
};

/* How a status and an act name the text with this ID. */
uint32_t wp_text_tag(const uint8_t id[WP_UUID_SIZE]);

/* From level 7, an act names the recall of a text by this tag. Having opened the text says nothing of it. */
static inline uint32_t wp_recall_tag(uint32_t tag)
{
    return ~tag;
}
/* Empties the buffer's status, and gives it the buffer's arrays. */
struct wp_page_status *wp_page_status_buffer_init(struct wp_page_status_buffer *buffer);
/* The result borrows from `status` and `id`. The caller adds `epoch` and `acts`. */
void wp_page_status_encode(const struct wp_page_status *status, const uint8_t id[WP_UUID_SIZE],
    struct wp_page_status_message *ret_encoded);
/* Returns false if the message is malformed. The result borrows from it. */
bool wp_page_status_decode(const Wp__PageStatus *message, struct wp_page_status_buffer *ret_buffer);

/* Whether the part is an answerer's who is said to have taken or finished the page by an act of their own. */
static inline bool wp_page_part_needs_proof(const Wp__PagePart *part)
{
    return part->side == WP__PAGE_PART__SIDE__ANSWERER && part->has_taken &&
           (part->state == WP__PAGE_PART__STATE__TAKEN ||
               (part->state == WP__PAGE_PART__STATE__DONE && part->ended_at == 0));
}

/* Whether the act is one that a person can do, with the text and the target that its kind needs. */
bool wp_act_is_valid(const Wp__Act *act);
/* Reads a valid act against the status. The result borrows from it, and lacks what the home adds: the time,
 * the deadline, `is_last`, and the role's holder. */
struct wp_page_act wp_act_decode(const struct wp_page_status *status, const Wp__Act *act);

#endif
