#include "client/core/history/quotation.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/people/names.h"
#include "client/core/status/assignment.h"
#include "client/core/status/thread_status.h"
#include "proto/group_id.h"

#define LEAD_SIZE 800U

static struct wp_slice joined(struct wp_core *core, const char *lead, struct wp_slice text)
{
    size_t size = strlen(lead);
    uint8_t *whole = wp_arena_copy(core, lead, size, text.size);
    if (!whole) {
        return wp_slice("", 0);
    }
    if (text.size > 0) {
        memcpy(whole + size, text.data, text.size);
    }
    return wp_slice(whole, size + text.size);
}

/* What was written to a team may have been meant only for its members. */
static bool may_quote(const Wp__HomeMessage *quoted, const Wp__HomeOutgoing *outgoing)
{
    return outgoing->to_team || wp_message_address(quoted).kind != WP_ADDRESS_TEAM ||
           strcmp(quoted->from, outgoing->to) == 0 || (quoted->mine && wp_message_had(quoted, outgoing->to));
}

void wp_quotation_fill(struct wp_core *core, const Wp__HomeOutgoing *outgoing, Wp__Letter *letter)
{
    const Wp__Thread *thread = letter->thread;
    if (!thread || letter->kind != WP__LETTER__KIND__TEXT || letter->photo) {
        return;
    }
    if (wp_names_have(thread->newcomers, thread->n_newcomers, outgoing->to)) {
        return; /* The whole thread precedes it. */
    }
    const Wp__Reference *about = thread->quote;
    if (!about && thread->n_people > 0) { /* It may arrive in another conversation than its page. */
        about = thread->page;
    }
    struct wp_row row;
    Wp__HomeMessage *quoted;
    if (!about || wp_reference_find(core, about, &row, &quoted) != WP_OK || quoted->recall) {
        return;
    }
    if (about != thread->page && !may_quote(quoted, outgoing)) {
        return;
    }
    char lead[LEAD_SIZE];
    struct wp_slice excerpt = row.body.size > 0 ? wp_excerpt(row.body) : wp_text_slice("(photo)");
    (void)snprintf(lead, sizeof lead, "> %s: %.*s%s\n", wp_display_name(core, quoted->from),
        (int)excerpt.size, (const char *)excerpt.data, excerpt.size < row.body.size ? "..." : "");
    for (char *at = strchr(lead, '\n'); at && at[1]; at = strchr(at, '\n')) {
        *at = ' ';
    }
    letter->text = wp_binary(joined(core, lead, wp_binary_slice(letter->text)));
    letter->quotation_size = (uint32_t)strlen(lead);
    if (!quoted->exposed) {
        quoted->exposed = true;
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &quoted->base, wp_slice(NULL, 0));
    }
}

struct wp_slice wp_forward_text(
    struct wp_core *core, const Wp__HomeMessage *message, const char *address, struct wp_slice text)
{
    static const char *const kinds[] = {"message", "urgent message", "STAT"};
    char lead[LEAD_SIZE];
    bool has_address = !wp_message_is_listed(message);
    (void)snprintf(lead, sizeof lead, "Forwarded %s from %s%s%s%s:\n",
        kinds[message->lane <= WP__LANE__STAT ? message->lane : 0], wp_display_name(core, message->from),
        has_address ? " to " : "", has_address ? wp_display_name(core, address) : "",
        message->photo ? ", with a photo that cannot be displayed here" : "");
    return joined(core, lead, text);
}
