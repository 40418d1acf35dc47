/* Only a message's writer gets its receipts. Any other asker learns from the page's status that it was
 * opened, and is told nothing before that, because "sent" would say that it has not arrived. */
#include "client/core/status/progress.h"

#include <stdio.h>

#include "client/core/people/names.h"
#include "client/core/status/home_status.h"
#include "proto/address.h"

/* Of two reports of one stage, the earlier counts. */
static void stage_reach(struct wp_progress *progress, enum wp_stage stage, uint64_t time_ms)
{
    if (stage > progress->stage || (stage == progress->stage && time_ms < progress->time_ms)) {
        progress->stage = stage;
        progress->time_ms = time_ms;
    }
}

/* Earlier releases stored no time for a receipt. */
static void receipt_add(struct wp_progress *progress, int64_t state, uint64_t time_ms, uint64_t sent_ms)
{
    if (time_ms < sent_ms) {
        time_ms = sent_ms;
    }
    if (state == WP__HOME_STATE__HOME_READ) {
        stage_reach(progress, WP_STAGE_SEEN, time_ms);
    } else if (state == WP__HOME_STATE__HOME_DELIVERED) {
        stage_reach(progress, WP_STAGE_DELIVERED, time_ms);
    } else if (state == WP__HOME_STATE__HOME_SENT) {
        stage_reach(progress, WP_STAGE_SENT, sent_ms);
    }
}

void wp_progress_advance(
    struct wp_progress *progress, const struct wp_row *row, const Wp__HomeMessage *carrier)
{
    if (!carrier->mine) {
        return;
    }
    if (carrier->n_people == 0 && (!progress->person[0] || wp_message_had(carrier, progress->person))) {
        receipt_add(progress, row->state, carrier->outcome_ms, carrier->time_ms);
    }
    for (size_t i = 0; i < carrier->n_people; i++) {
        const Wp__HomePerson *person = carrier->people[i];
        bool is_later_holder = i > 0 && wp_message_address(carrier).kind == WP_ADDRESS_ROLE;
        if (is_later_holder && person->state == WP__HOME_STATE__HOME_SENT) {
            continue; /* No receipt says that this copy has arrived. */
        }
        if (strcmp(person->person, progress->person) == 0 || (!progress->person[0] && !person->outsider)) {
            receipt_add(progress, person->state, person->time_ms, carrier->time_ms);
        }
    }
}

static const char *awaited_of(const struct wp_work *work)
{
    const struct wp_page_summary *summary = &work->home.summary;
    if (work->home.has_answer ||
        (summary->headline != WP_HEADLINE_WAITING && summary->headline != WP_HEADLINE_OVERDUE)) {
        return NULL;
    }
    if (summary->about) {
        return summary->about;
    }
    return work->home.address;
}

struct wp_progress wp_progress_get(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *page, const struct wp_work *work)
{
    struct wp_progress progress = {0};
    const char *awaited = awaited_of(work);
    if (!awaited || !work->is_open || work->is_withdrawn || work->was_taken ||
        wp_page_side(core, page) != WP_SIDE_ASKER) {
        return progress;
    }
    progress.applies = true;
    if (wp_address_valid(awaited)) {
        (void)snprintf(progress.person, sizeof progress.person, "%s", awaited);
    }
    wp_progress_advance(&progress, row, page);
    for (size_t i = 0; page->status && i < page->status->n_parts; i++) {
        const Wp__PagePart *part = page->status->parts[i];
        if (strcmp(part->name, awaited) == 0 && part->opened_ms != 0) {
            stage_reach(&progress, WP_STAGE_SEEN, part->opened_ms);
        }
    }
    return progress;
}

json_t *wp_progress_json(struct wp_core *core, const struct wp_progress *progress)
{
    static const char *const stages[] = {
        [WP_STAGE_SENT] = "sent", [WP_STAGE_DELIVERED] = "delivered", [WP_STAGE_SEEN] = "seen"};
    if (!progress->applies || progress->stage == WP_STAGE_UNKNOWN) {
        return NULL;
    }
    json_t *out =
        json_pack("{s:s, s:I}", "stage", stages[progress->stage], "time", (json_int_t)progress->time_ms);
    if (progress->person[0]) {
        json_object_set_new(out, "by", wp_peer_json(core, progress->person));
    }
    return out;
}
