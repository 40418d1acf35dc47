/* A page's names are interned, so copies share them and hashes take their addresses.
 *
 * A hash leaves out the times of contacts, calls and outcomes. A page compares them only with the time at
 * which a name was reused, which never happens in the small world. Only links also depend on the times
 * of contacts, and on the order of the list. The one role never changes its generation. */
#include "tests/explore/pages.h"

#include <stdlib.h>
#include <string.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/assert.h"
#include "router/page/decision.h"

/* A new member must be copied and hashed here. This misses one that fits into padding. */
static_assert(
    sizeof(void *) != 8 || (sizeof(struct wp_page) == 696 && sizeof(struct wp_party) == 72 &&
                               sizeof(struct wp_party_contact) == 32 &&
                               sizeof(struct wp_party_device) == 48 && sizeof(struct wp_listed) == 40 &&
                               sizeof(struct wp_forward) == 40 && sizeof(struct wp_link) == 32),
    "The page has changed.");

static void *bytes_copy(const void *bytes, size_t size)
{
    if (size == 0) {
        return NULL;
    }
    void *copy = malloc(size);
    WP_ASSERT(copy);
    return memcpy(copy, bytes, size);
}

#define ARRAY_COPY(items, count, capacity)                                                                   \
    ((items) = bytes_copy((const void *)(items), (count) * sizeof *(items)), (capacity) = (count))

struct wp_page *page_make(const struct wp_page_head *head, bool is_home)
{
    struct wp_page page;
    wp_page_init(&page, head, is_home);
    return bytes_copy(&page, sizeof page);
}

struct wp_page *page_copy(const struct wp_page *page)
{
    struct wp_page *copy = bytes_copy(page, sizeof *page);
    struct wp_parties *parties = &copy->parties;
    struct wp_page_chain *chain = &copy->chain;
    ARRAY_COPY(parties->items, parties->count, parties->capacity);
    ARRAY_COPY(parties->contacts, parties->contact_count, parties->contact_capacity);
    ARRAY_COPY(parties->devices, parties->device_count, parties->device_capacity);
    ARRAY_COPY(chain->plan, chain->plan_count, chain->plan_capacity);
    ARRAY_COPY(chain->choices, chain->choice_count, chain->choice_capacity);
    ARRAY_COPY(chain->covers, chain->cover_count, chain->cover_capacity);
    ARRAY_COPY(chain->reports, chain->report_count, chain->report_capacity);
    ARRAY_COPY(copy->list.people, copy->list.count, copy->list.capacity);
    ARRAY_COPY(copy->list.forwards, copy->list.forward_count, copy->list.forward_capacity);
    ARRAY_COPY(copy->list.links, copy->list.link_count, copy->list.link_capacity);
    ARRAY_COPY(copy->status.parts, copy->status.part_count, copy->status.part_capacity);
    ARRAY_COPY(copy->status.texts, copy->status.text_count, copy->status.text_capacity);
    ARRAY_COPY(copy->peers, copy->peer_count, copy->peer_capacity);
    ARRAY_COPY(copy->calls, copy->call_count, copy->call_capacity);
    ARRAY_COPY(copy->roles, copy->role_count, copy->role_capacity);
    return copy;
}

void page_free(struct wp_page *page)
{
    if (page) {
        wp_page_fini(page);
        free(page);
    }
}

#define WORDS(...)                                                                                           \
    (const uint64_t[])                                                                                       \
    {                                                                                                        \
        __VA_ARGS__                                                                                          \
    }
#define HASH(seed, ...) XXH3_64bits_withSeed(WORDS(__VA_ARGS__), sizeof(WORDS(__VA_ARGS__)), seed)
#define NAME(name) ((uintptr_t)(name))

/* The order of parties and devices means nothing, so their hashes are added. */
static uint64_t parties_hash(const struct wp_parties *parties, bool has_links)
{
    uint64_t hash = parties->resends_from;
    for (uint32_t i = 0; i < parties->contact_count; i++) {
        const struct wp_party_contact *contact = &parties->contacts[i];
        hash = HASH(hash, NAME(wp_party_of(parties, contact)->name), contact->kind, contact->standing,
            contact->round, NAME(contact->by), contact->time_ms * has_links);
    }
    for (uint32_t i = 0; i < parties->count; i++) {
        const struct wp_party *party = &parties->items[i];
        hash += HASH(1, NAME(party->name), party->refused_ms, (uint64_t)party->refusal, party->removed,
            party->expired, party->declined, party->acknowledged_notice, party->acknowledged,
            party->is_awaited, party->owner_ms, party->wanted_ms, party->wanted_round, party->is_opener,
            party->has_opened, party->is_assumed_open, party->has_opened_in_turn, party->has_earlier_report,
            party->presence, party->work, party->correction_ms);
    }
    for (uint32_t i = 0; i < parties->device_count; i++) {
        const struct wp_party_device *device = &parties->devices[i];
        hash += HASH(2, NAME(device->person), NAME(device->name), device->text_ms, device->notice_ms,
            device->cover_notice_ms, device->released_ms != 0);
    }
    return hash;
}

/* The plan is the same in every world. */
static uint64_t chain_hash(const struct wp_page_chain *chain)
{
    uint64_t hash = HASH(3, NAME(chain->next.address), chain->awaited, (uint64_t)chain->shards_missing,
        chain->best, chain->skipped, chain->stage, chain->is_vacant, chain->choice_count, chain->was_queued,
        NAME(chain->holder), chain->desk_rounds);
    for (uint32_t i = 0; i < chain->cover_count; i++) {
        hash = HASH(hash, NAME(chain->covers[i]));
    }
    for (uint32_t i = 0; i < chain->report_count; i++) {
        hash += HASH(4, chain->reports[i].shard, chain->reports[i].ability);
    }
    return hash;
}

static uint64_t list_hash(const struct wp_page_list *list, bool has_links)
{
    uint64_t hash = HASH(6, list->is_opened, list->is_opened_later, list->has_older_reader);
    for (uint32_t i = 0; i < list->count; i++) {
        const struct wp_listed *listed = &list->people[i];
        hash += HASH(7, (uint64_t)i * has_links, NAME(listed->name), listed->opened_links, listed->is_given,
            listed->has_taken, listed->is_member, listed->is_responsible, listed->cannot_report,
            listed->is_excused, listed->has_left, listed->has_acted);
    }
    for (uint32_t i = 0; i < list->forward_count; i++) {
        const struct wp_forward *forward = &list->forwards[i];
        hash = HASH(hash, NAME(forward->reader), NAME(forward->forwarder), forward->due_ms, forward->is_owed,
            forward->is_undone, forward->is_taken, forward->was_escalating, forward->is_silent);
    }
    for (uint32_t i = 0; i < list->link_count; i++) {
        const struct wp_link *link = &list->links[i];
        hash = HASH(hash, NAME(link->writer), NAME(link->awaited), link->due_ms, link->is_recalled);
    }
    return hash;
}

/* A status's numbers and times count only with acts. Without them, only its deadline affects the page. */
static uint64_t status_hash(const struct wp_page *page, bool has_acts)
{
    const struct wp_page_status *status = &page->status;
    uint64_t hash = HASH(8, wp_page_is_decided(page), wp_page_decision_due_ms(page));
    if (!has_acts) {
        return hash;
    }
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        hash += HASH(9, NAME(part->name), NAME(part->forwarder), part->due_ms, part->seen, part->turn,
            part->ended_at != 0, part->alerts, part->side, part->state, part->passing, part->is_late,
            part->is_holder, part->has_opened, part->has_taken, part->owes_thanks, part->asks_too,
            part->is_desk, part->owes_correction);
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        const struct wp_page_text *text = &status->texts[i];
        hash = HASH(hash, NAME(text->writer), text->due_ms, text->manner, text->is_seen, text->is_late,
            text->awaits_answer);
    }
    return HASH(hash, status->is_touched, status->was_taken, status->has_answer, status->is_overdue,
        status->is_ended, status->was_ended);
}

/* The number of steps is left out. It limits only the refused submits that are recorded. */
uint64_t page_hash(const struct wp_page *page, bool has_links, bool has_acts)
{
    const struct wp_page_timer *timer = &page->timer;
    uint64_t hash = HASH(5, page->state, page->rank, XXH3_64bits(page->kinds, sizeof page->kinds),
        page->has_outcome, page->was_passed_on, page->outcome.kind, NAME(page->outcome.name),
        timer->started_ms, timer->escalate_ms, timer->resend_ms, timer->planned_ms, timer->since_ms,
        NAME(page->first_reached), NAME(page->first_person_reached), page->called_round, page->has_reported,
        page->reported_round, page->reported, timer->reached_ms * page->head.warns_sender,
        list_hash(&page->list, has_links), parties_hash(&page->parties, has_links), chain_hash(&page->chain));
    for (uint32_t i = 0; i < page->peer_count; i++) {
        hash = HASH(hash, page->peers[i].shard, page->peers[i].for_covers, page->peers[i].lacks_text);
    }
    for (uint32_t i = 0; i < page->call_count; i++) {
        hash = HASH(hash, NAME(page->calls[i].address), page->calls[i].round);
    }
    return HASH(hash, status_hash(page, has_acts));
}
