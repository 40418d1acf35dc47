/* The table of traces and its records. Record 0 of a trace is its head; the steps follow.
 * Receipts and mailboxes give events to pages through this file, so it must not call them itself. */
#include "router/state/traces/trace.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/load_test.h"
#include "router/page/codec.h"
#include "router/page/decision.h"
#include "router/state/directory/presence_changes.h"
#include "router/state/machine_inner.h"
#include "router/state/store/outbox.h"
#include "router/state/traces/act_store.h"
#include "router/state/traces/held.h"
#include "router/state/traces/link_store.h"

static struct wp_slice trace_key(const void *trace)
{
    return wp_slice(((const struct wp_trace *)trace)->page.head.id, WP_UUID_SIZE);
}

void wp_traces_init(struct wp_traces *traces)
{
    wp_names_init(&traces->by_id, trace_key);
    TAILQ_INIT(&traces->all);
    TAILQ_INIT(&traces->active);
}

static void trace_free(struct wp_trace *trace)
{
    wp_page_fini(&trace->page);
    wp_links_free(trace);
    wp_acts_free(trace);
    free(trace->held);
    free(trace->steps);
    free(trace);
}

void wp_traces_fini(struct wp_traces *traces)
{
    for (struct wp_trace *trace = TAILQ_FIRST(&traces->all), *next; trace; trace = next) {
        next = TAILQ_NEXT(trace, all);
        trace_free(trace);
    }
    wp_names_fini(&traces->by_id);
    wp_buffer_free(&traces->publications);
    wp_buffer_free(&traces->recipients);
    wp_buffer_free(&traces->reviews);
    wp_buffer_free(&traces->presence_changes);
    wp_buffer_free(&traces->hand_overs);
    wp_buffer_free(&traces->deferred_starts);
    wp_buffer_free(&traces->untraced_losses);
    wp_buffer_free(&traces->deferred_records);
    wp_buffer_free(&traces->fresh_envelopes);
    wp_buffer_free(&traces->responses);
    free(traces->effects.items);
}

const struct wp_traces *wp_machine_traces(const struct wp_machine *machine)
{
    return &machine->traces;
}

bool wp_trace_lane_shown(const struct wp_machine *machine, uint32_t lane)
{
    static const uint32_t lowest[] = {[WP_TRACE_URGENT] = WP__LANE__URGENT,
        [WP_TRACE_STAT] = WP__LANE__STAT,
        [WP_TRACE_ROUTINE] = WP__LANE__ROUTINE};
    return machine->limits.trace_lanes < WP_TRACE_OFF && lane >= lowest[machine->limits.trace_lanes];
}

struct wp_trace *wp_trace_newest(const struct wp_machine *machine, const uint8_t id[WP_UUID_SIZE])
{
    struct wp_slice key = wp_slice(id, WP_UUID_SIZE);
    return wp_names_find(&machine->traces.by_id, key, wp_names_hash(key));
}

struct wp_trace *wp_trace_find(const struct wp_machine *machine, const struct wp_page_head *head)
{
    for (struct wp_trace *trace = wp_trace_newest(machine, head->id); trace; trace = trace->same_id) {
        const struct wp_page_head *known = &trace->page.head;
        if (known->lane == head->lane && strcmp(known->sender, head->sender) == 0 &&
            strcmp(known->address, head->address) == 0) {
            return trace;
        }
    }
    return NULL;
}

struct wp_trace *wp_trace_of(const struct wp_machine *machine, const uint8_t *id, struct wp_slice sender,
    const char *person, enum wp_party_contact_kind contact)
{
    for (struct wp_trace *trace = wp_trace_newest(machine, id); trace; trace = trace->same_id) {
        if (wp_slice_equal(wp_text_slice(trace->page.head.sender), sender) &&
            wp_party_contact_find(&trace->page.parties, person, contact)) {
            return trace;
        }
    }
    return NULL;
}

struct wp_trace *wp_trace_meant_for(
    const struct wp_machine *machine, const uint8_t *id, const char *sender, const char *person)
{
    struct wp_trace *trace = wp_trace_of(machine, id, wp_text_slice(sender), person, WP_CONTACT_RECIPIENT);
    if (trace) {
        return trace;
    }
    return wp_trace_of(machine, id, wp_text_slice(sender), person, WP_CONTACT_ADDED);
}

struct wp_trace *wp_trace_original(const struct wp_machine *machine, struct wp_trace *trace)
{
    const struct wp_page_head *head = &trace->page.head;
    if (!head->is_resend) {
        return trace;
    }
    struct wp_trace *original = wp_trace_meant_for(machine, head->resends, head->sender, head->address);
    if (!original) {
        return trace;
    }
    return original;
}

const struct wp_step *wp_trace_step(
    const struct wp_trace *trace, enum wp_page_step_kind kind, const char *name)
{
    if (!wp_page_has(&trace->page, kind)) {
        return NULL;
    }
    for (uint32_t i = trace->step_count; i-- > 0;) {
        if (trace->steps[i].kind == kind && (!name || strcmp(trace->steps[i].name, name) == 0)) {
            return &trace->steps[i];
        }
    }
    return NULL;
}

/* Adds a trace without steps to memory. */
[[nodiscard]] static int trace_insert(
    struct wp_machine *machine, struct wp_page_head head, uint64_t number, struct wp_trace **ret_trace)
{
    struct wp_traces *traces = &machine->traces;
    head.sender = wp_page_intern(&machine->intern, head.sender);
    if (!head.sender) {
        return WP_E_NOMEM;
    }
    if (head.meant_for) {
        head.meant_for = wp_page_intern(&machine->intern, head.meant_for);
        if (!head.meant_for) {
            return WP_E_NOMEM;
        }
    }
    size_t address_size = strlen(head.address) + 1;
    struct wp_trace *trace = calloc(1, sizeof *trace + address_size);
    if (!trace) {
        return WP_E_NOMEM;
    }
    trace->number = number;
    head.address = memcpy(trace->address, head.address, address_size);
    bool is_home = wp_machine_home_of(machine, wp_address_parse(head.address)) == machine->shard;
    wp_page_init(&trace->page, &head, is_home);
    TAILQ_INSERT_TAIL(&traces->all, trace, all);
    traces->records++;
    traces->in_lane[head.lane]++;
    uint64_t hash = wp_names_hash(trace_key(trace));
    trace->same_id = wp_trace_newest(machine, head.id);
    if (trace->same_id) {
        wp_names_remove(&traces->by_id, trace->same_id, hash);
    }
    WP_TRY(wp_names_insert(&traces->by_id, trace, hash));
    *ret_trace = trace;
    return WP_OK;
}

[[nodiscard]] static int head_store(
    struct wp_machine *machine, const struct wp_page_head *head, uint64_t number)
{
    const Wp__TraceHead stored = wp_page_head_encode(head);
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_TRACE, number, 0);
    return wp_machine_put_packed(machine, &key, &stored.base);
}

/* A closing that overtakes its STAT creates the trace, but does not say whether a system sent the STAT. */
[[nodiscard]] static int head_complete(
    struct wp_machine *machine, struct wp_trace *trace, const struct wp_page_head *head)
{
    struct wp_page *page = &trace->page;
    bool began_closed = trace->step_count > 0 && trace->steps[0].kind == WP_STEP_CLOSED;
    if (!began_closed || !page->head.rules->lists_people || page->head.from_system || !head->from_system) {
        return WP_OK;
    }
    page->head.from_system = true;
    return head_store(machine, &page->head, trace->number);
}

int wp_trace_get(struct wp_machine *machine, const struct wp_page_head *head, struct wp_trace **ret_trace)
{
    struct wp_trace *known = wp_trace_find(machine, head);
    if (known) {
        *ret_trace = known;
        return head_complete(machine, known, head);
    }
    const struct wp_trace *last = TAILQ_LAST(&machine->traces.all, wp_trace_list);
    uint64_t number = 1;
    if (last) {
        number = last->number + 1;
    }
    WP_TRY(head_store(machine, head, number));
    return trace_insert(machine, *head, number, ret_trace);
}

static void id_unlink(struct wp_machine *machine, struct wp_trace *trace)
{
    struct wp_trace *newer = wp_trace_newest(machine, trace->page.head.id);
    if (newer != trace) {
        while (newer->same_id != trace) {
            newer = newer->same_id;
        }
        newer->same_id = trace->same_id;
        return;
    }
    uint64_t hash = wp_names_hash(trace_key(trace));
    wp_names_remove(&machine->traces.by_id, trace, hash);
    if (trace->same_id) { /* It takes the slot that was just freed, which cannot fail. */
        (void)wp_names_insert(&machine->traces.by_id, trace->same_id, hash);
    }
}

/* The trace is removed, or can age out from now on. */
static void pin_release(struct wp_traces *traces, const struct wp_trace *trace)
{
    if (traces->pinned && trace->number <= traces->pinned->number) {
        traces->pinned = NULL;
    }
}

void wp_trace_remove(struct wp_machine *machine, struct wp_trace *trace)
{
    struct wp_traces *traces = &machine->traces;
    wp_held_drop(machine, trace);
    wp_link_records_delete(machine, trace);
    wp_act_records_delete(machine, trace);
    id_unlink(machine, trace);
    if (wp_page_is_live(&trace->page)) {
        TAILQ_REMOVE(&traces->active, trace, active);
    }
    pin_release(traces, trace);
    TAILQ_REMOVE(&traces->all, trace, all);
    traces->records -= trace->step_count + 1;
    traces->in_lane[trace->page.head.lane]--;
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_TRACE, trace->number, 0);
    wp_state_delete_run(machine->batch, wp_key_slice(&key), trace->step_count + 1);
    trace_free(trace);
}

/* The list is ordered by number, so that it is the same after a restart. */
static void active_insert(struct wp_traces *traces, struct wp_trace *trace)
{
    struct wp_trace *before = TAILQ_LAST(&traces->active, wp_trace_list);
    while (before && before->number > trace->number) {
        before = TAILQ_PREV(before, wp_trace_list, active);
    }
    if (before) {
        TAILQ_INSERT_AFTER(&traces->active, before, trace, active);
    } else {
        TAILQ_INSERT_HEAD(&traces->active, trace, active);
    }
}

/* What the indexes knew of a page before it changed. */
struct indexed {
    bool active, pinned, has_open_part;
};

static struct indexed indexed_of(const struct wp_trace *trace)
{
    const struct wp_page *page = &trace->page;
    return (struct indexed){wp_page_is_live(page), wp_page_is_pinned(page), wp_page_has_open_part(page)};
}

static void indexes_update(struct wp_traces *traces, struct wp_trace *trace, struct indexed before)
{
    struct indexed now = indexed_of(trace);
    if (now.active && !before.active) {
        active_insert(traces, trace);
    } else if (before.active && !now.active) {
        TAILQ_REMOVE(&traces->active, trace, active);
    }
    if ((before.pinned && !now.pinned) || (before.has_open_part && !now.has_open_part)) {
        pin_release(traces, trace);
    }
    wp_held_review(traces, trace);
    if (now.active) {
        uint64_t due_ms = wp_page_due_ms(&trace->page);
        traces->due_ms = MIN(traces->due_ms, due_ms);
    }
}

/* The page has just had its first acknowledgement by a reader. A replacement adds the wait that it inherited.
 */
[[nodiscard]] static int response_note(struct wp_traces *traces, const struct wp_page *page)
{
    if (!page->is_home || page->head.is_resend || page->head.merged ||
        wp_load_test_same_run(page->head.sender, page->head.address)) {
        return WP_OK;
    }
    uint64_t since_ms = wp_page_accepted_ms(page) - wp_page_prior_wait_ms(page);
    if (page->timer.since_ms) {
        since_ms = MIN(since_ms, page->timer.since_ms);
    }
    uint64_t wait_ms = page->outcome.time_ms - MIN(since_ms, page->outcome.time_ms);
    return wp_buffer_append(&traces->responses, &wait_ms, sizeof wait_ms);
}

/* Whether a member's opening has finished a team's page, which leaves it untouched. */
static bool is_done_by_team(const struct wp_page *page)
{
    if (!wp_page_is_decided(page)) {
        return false;
    }
    const struct wp_page_part *team = wp_part_of_team(&page->status);
    return team && team->state == WP_PART_DONE && wp_opening_finishes(&page->status, team);
}

int wp_trace_handle(struct wp_machine *machine, struct wp_trace *trace, const struct wp_page_world *world,
    const struct wp_page_event *event)
{
    WP_ASSERT(trace->step_count == trace->page.step_count);
    struct indexed before = indexed_of(trace);
    const char *last_resort = machine->limits.default_cover;
    trace->noted |= (uint8_t)wp_incident_kinds(&trace->page, last_resort); /* It may have been loaded so. */
    bool was_acknowledged = trace->page.rank > WP_BY_DELIVERY;
    const struct wp_publication publication = {trace, trace->page.status.number};
    uint32_t revision = trace->page.status_revision;
    bool may_be_history = machine->limits.shift_hours > 0 && !is_done_by_team(&trace->page);
    WP_TRY(wp_page_handle(&trace->page, world, event, &machine->traces.effects));
    bool has_news = trace->page.status.is_touched || (may_be_history && is_done_by_team(&trace->page));
    if (trace->page.status_revision != revision && has_news && !trace->is_unpublished) {
        trace->is_unpublished = true;
        WP_TRY(wp_buffer_append(&machine->traces.publications, &publication, sizeof publication));
    }
    indexes_update(&machine->traces, trace, before);
    unsigned incidents = wp_incident_kinds(&trace->page, last_resort) & ~(unsigned)trace->noted;
    wp_incidents_add(machine->traces.incidents, &trace->page, incidents);
    if (!was_acknowledged && trace->page.rank > WP_BY_DELIVERY) {
        return response_note(&machine->traces, &trace->page);
    }
    return WP_OK;
}

[[nodiscard]] static int step_append(
    struct wp_traces *traces, struct wp_trace *trace, const struct wp_step *step)
{
    WP_TRY(WP_ARRAY_RESERVE(trace->steps, trace->step_count, trace->step_capacity, 2));
    trace->steps[trace->step_count++] = *step;
    traces->records++;
    return WP_OK;
}

int wp_trace_store(struct wp_machine *machine, struct wp_trace *trace, const struct wp_step *step)
{
    WP_ASSERT(trace->step_count < trace->page.step_count);
    const Wp__Step stored = wp_step_encode(step);
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_TRACE, trace->number, trace->step_count + 1);
    WP_TRY(wp_machine_put_packed(machine, &key, &stored.base));
    return step_append(&machine->traces, trace, step);
}

int wp_trace_review(struct wp_machine *machine, struct wp_trace *trace, const char *person)
{
    if (trace->in_review && !person) {
        return WP_OK;
    }
    const struct wp_review review = {trace, person};
    trace->in_review = true;
    return wp_buffer_append(&machine->traces.reviews, &review, sizeof review);
}

/* Applies one of the events that need no view of the world, and whose effects stay in this file. */
[[nodiscard]] static int local_apply(
    struct wp_machine *machine, struct wp_trace *trace, const struct wp_page_event *event)
{
    const struct wp_page_world world = {
        .now_ms = machine->time_ms, .shard = machine->shard, .names = &machine->intern};
    struct wp_page_effects *effects = &machine->traces.effects;
    uint32_t first = effects->count;
    WP_TRY(wp_trace_handle(machine, trace, &world, event));
    for (uint32_t i = first; i < effects->count; i++) {
        const struct wp_page_effect *effect = &effects->items[i];
        if (effect->kind == WP_DO_STORE) {
            WP_TRY(wp_trace_store(machine, trace, &effect->step));
        } else {
            WP_ASSERT(effect->kind == WP_DO_REVIEW);
            WP_TRY(wp_trace_review(machine, trace, effect->review.person));
        }
    }
    effects->count = first;
    return WP_OK;
}

int wp_trace_note(struct wp_machine *machine, struct wp_trace *trace, struct wp_step step)
{
    return local_apply(machine, trace, &(struct wp_page_event){WP_ON_NOTE, .step = step});
}

int wp_stat_devices_changed(struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    const struct wp_page_event event = {WP_ON_DEVICES_CHANGED, .party.person = mailbox->user};
    for (struct wp_trace *trace = TAILQ_FIRST(&machine->traces.active); trace;
        trace = TAILQ_NEXT(trace, active)) {
        WP_TRY(local_apply(machine, trace, &event));
    }
    return wp_presence_changed(machine, mailbox->user);
}

int wp_page_start_later(struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_row *row)
{
    WP_ASSERT(row->deferred_ms);
    const struct wp_deferred_start start = {mailbox, *row};
    row->deferred_ms = 0;
    row->has_deferred_record = false;
    return wp_buffer_append(&machine->traces.deferred_starts, &start, sizeof start);
}

int wp_stat_undelivered(struct wp_machine *machine, struct wp_slice sender, const uint8_t *id,
    struct wp_slice person, int refusal)
{
    char name[WP_ADDRESS_SIZE];
    snprintf(name, sizeof name, "%.*s", (int)person.size, (const char *)person.data);
    struct wp_trace *trace = wp_trace_of(machine, id, sender, name, WP_CONTACT_RECIPIENT);
    if (!trace) {
        struct wp_untraced_loss loss = {.sender = sender, .person = person, .refusal = refusal};
        memcpy(loss.id, id, WP_UUID_SIZE);
        return wp_buffer_append(&machine->traces.untraced_losses, &loss, sizeof loss);
    }
    return local_apply(machine, trace, &(struct wp_page_event){WP_ON_LOST, .lost = {name, refusal}});
}

[[nodiscard]] static int head_load(struct wp_machine *machine, uint64_t number, struct wp_slice value)
{
    ProtobufCMessage *record;
    struct wp_page_head head;
    if (wp_schema_decode(&wp__trace_head__descriptor, value, &machine->arena, &record) ||
        !wp_page_head_decode((const Wp__TraceHead *)record, &head)) {
        return WP_E_CORRUPT;
    }
    struct wp_trace *trace;
    return trace_insert(machine, head, number, &trace);
}

[[nodiscard]] static int step_load(struct wp_machine *machine, struct wp_trace *trace, struct wp_slice value)
{
    ProtobufCMessage *record;
    struct wp_step step;
    if (wp_schema_decode(&wp__step__descriptor, value, &machine->arena, &record) ||
        !wp_step_decode((const Wp__Step *)record, &step)) {
        return WP_E_CORRUPT;
    }
    struct indexed before = indexed_of(trace);
    WP_TRY(wp_page_replay(&trace->page, machine->shard, &machine->intern, &step));
    indexes_update(&machine->traces, trace, before);
    return step_append(&machine->traces, trace, &step);
}

[[nodiscard]] static int load_trace(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    uint64_t number, index;
    if (wp_key_parse_pair(key, &number, &index)) {
        return WP_E_CORRUPT;
    }
    if (index == 0) {
        return head_load(machine, number, *(const struct wp_slice *)value);
    }
    struct wp_trace *trace = TAILQ_LAST(&machine->traces.all, wp_trace_list);
    if (!trace || trace->number != number || index != trace->step_count + 1) {
        return WP_E_CORRUPT;
    }
    return step_load(machine, trace, *(const struct wp_slice *)value);
}

static void hash_traces(const struct wp_machine *machine, XXH3_state_t *state)
{
    for (const struct wp_trace *trace = TAILQ_FIRST(&machine->traces.all); trace;
        trace = TAILQ_NEXT(trace, all)) {
        const struct wp_page *page = &trace->page;
        const uint64_t row[] = {
            trace->number, trace->step_count, wp_page_stored_kinds(page), page->rank, wp_page_due_ms(page)};
        wp_hash_bytes(state, wp_slice(row, sizeof row));
    }
}

const struct wp_record_kind wp_trace_records = {WP_KEY_TRACE, 2, NULL, load_trace, .hash = hash_traces};

struct wp_trace *wp_trace_of_submit(const struct wp_machine *machine, const Wp__Header *header)
{
    const char *name = header->recipient;
    if (header->team[0]) {
        name = header->team;
    }
    for (struct wp_trace *trace = wp_trace_newest(machine, header->message_id.data); trace;
        trace = trace->same_id) {
        const struct wp_page_head *head = &trace->page.head;
        if (head->lane == header->lane && strcmp(head->sender, header->sender) == 0 &&
            strcmp(wp_address_parse(head->address).name, name) == 0) {
            return trace;
        }
    }
    return NULL;
}
