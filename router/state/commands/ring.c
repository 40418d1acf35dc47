/* The commands of rings: an operator sets and tests targets, a bridge claims a ring, and its result ends the
 * claim.
 *
 * 1. A claim decides again what is due, so none succeeds for a STAT that has ended.
 * 2. A target has at most one claim.
 * 3. A ring only adds steps to traces, and notices for senders. It changes no page's state or timer.
 * 4. From feature level 5, a ring succeeds only for the senders whom it has announced. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/ring/due.h"

#define CLAIM_PAGES_MAX 1000U /* Further ones get the next ring. */
/* A phone can admit a repeated caller through Do Not Disturb. */
#define RETRY_MS 10000U
#define CALL_BACK_MS 60000U /* The person needs the telephone to call back. */
#define REST_MS 30000U
#define UNAVAILABLE_MS 45000U
#define REPEAT_MS 120000U
#define NOT_ANNOUNCED "not-announced"

[[nodiscard]] static int address_check(const struct wp_machine *machine, const char *text)
{
    struct wp_address address = wp_address_parse(text);
    if (!wp_address_well_formed(text)) {
        return WP_E_INVALID;
    }
    if ((address.kind == WP_ADDRESS_USER && !wp_machine_user_active(machine, address.name)) ||
        (address.kind == WP_ADDRESS_TEAM && !wp_machine_team(machine, wp_text_slice(address.name))) ||
        (address.kind == WP_ADDRESS_ROLE && !wp_machine_role(machine, address.name))) {
        return WP_E_NOT_FOUND;
    }
    return WP_OK;
}

[[nodiscard]] static int change_check(const struct wp_machine *machine, const Wp__RingTarget *change)
{
    if ((unsigned)change->channel >= WP_RING_CHANNELS ||
        (change->target[0] && wp_ring_target_problem(change->channel, change->target))) {
        return WP_E_INVALID;
    }
    return address_check(machine, change->address);
}

[[nodiscard]] static int apply_targets(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandRingTargets *command = message;
    for (size_t i = 0; i < command->n_changes && !result->error; i++) {
        result->error = change_check(machine, command->changes[i]);
    }
    for (size_t i = 0; i < command->n_changes && !result->error; i++) {
        const Wp__RingTarget *change = command->changes[i];
        WP_TRY(wp_ring_target_set(machine, change->address, change->channel, change->target));
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_ring_targets = {
    &wp__command_ring_targets__descriptor, apply_targets, 4, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

[[nodiscard]] static int apply_test(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandRingTest *command = message;
    result->error = WP_E_NOT_FOUND;
    for (uint32_t channel = 0; channel < WP_RING_CHANNELS; channel++) {
        const Wp__RecordRing *known = wp_machine_ring(machine, command->address, (Wp__RingChannel)channel);
        if (known && known->target[0]) {
            Wp__RecordRing ring = *known;
            ring.test_ms = machine->time_ms;
            result->error = WP_OK;
            WP_TRY(wp_ring_store(machine, &ring));
        }
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_ring_test = {
    &wp__command_ring_test__descriptor, apply_test, 4, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

/* Returns NULL if the trace has been dropped. */
static struct wp_trace *trace_find(const struct wp_machine *machine, const uint8_t *id, uint64_t number)
{
    struct wp_trace *trace = wp_trace_newest(machine, id);
    while (trace && trace->number != number) {
        trace = trace->same_id;
    }
    return trace;
}

[[nodiscard]] static int step_add(struct wp_machine *machine, struct wp_trace *trace, const char *address,
    Wp__RingOutcome outcome, const char *cause)
{
    static const Wp__ReceiptState states[] = {[WP_ADDRESS_USER] = WP__RECEIPT_STATE__RING,
        [WP_ADDRESS_TEAM] = WP__RECEIPT_STATE__RING_TEAM,
        [WP_ADDRESS_ROLE] = WP__RECEIPT_STATE__RING_ROLE};
    const struct wp_page_head *head = &trace->page.head;
    WP_TRY(wp_trace_note(machine, trace,
        (struct wp_step){WP_STEP_RING, .name = address, .ring_cause = cause, .ring.outcome = (int)outcome}));
    if (!wp_page_open(trace->page.state)) {
        return WP_OK;
    }
    /* A receipt borrows its names until the entry ends, and the step's are interned. */
    struct wp_address rung = wp_address_parse(trace->steps[trace->step_count - 1].name);
    return wp_machine_ended(machine, wp_text_slice(head->sender), head->id, wp_text_slice(rung.name),
        states[rung.kind], (int)outcome);
}

static bool flag_read(const void *flag, const char *person)
{
    (void)person;
    return *(const bool *)flag;
}

/* Keeps only those of the one target. */
[[nodiscard]] static int dues_find(
    const struct wp_machine *machine, const Wp__RecordRing *ring, bool unreachable, struct wp_ring_dues *dues)
{
    const struct wp_ring_query query = {ring->address, machine->time_ms, flag_read, &unreachable};
    WP_TRY(wp_ring_dues_find(machine, &query, dues));
    uint32_t kept = 0;
    for (uint32_t i = 0; i < dues->count; i++) {
        if (dues->items[i].ring == ring) {
            dues->items[kept++] = dues->items[i];
        }
    }
    dues->count = kept;
    return WP_OK;
}

static bool is_listed(char *const *names, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether a ring uses an attempt of this STAT even without announcing its sender. That limits the calls of a
 * storm for somebody who finds the other STATs in the app. Anybody else learns only what is announced. */
static bool shares_attempt(
    const struct wp_machine *machine, const Wp__CommandRingClaim *command, const struct wp_ring_due *due)
{
    if (machine->level < 5) {
        return !due->is_vacant;
    }
    return due->ring->channel == WP_RING_CALL && !due->is_vacant && !command->unreachable &&
           !due->is_last_resort;
}

[[nodiscard]] static int claim_fill(struct wp_machine *machine, const Wp__CommandRingClaim *command,
    const struct wp_ring_dues *dues, Wp__RingClaim *claim)
{
    Wp__RingPage *pages = wp_arena_alloc(&machine->arena, dues->count * sizeof *pages);
    claim->pages = (Wp__RingPage **)wp_arena_alloc(&machine->arena, dues->count * sizeof(Wp__RingPage *));
    if (!pages || !claim->pages) {
        return WP_E_NOMEM;
    }
    for (const struct wp_ring_due *due = dues->items; due < dues->items + dues->count; due++) {
        const struct wp_page_head *head = &due->trace->page.head;
        bool is_announced = is_listed(command->senders, command->n_senders, head->sender);
        if ((!is_announced && !shares_attempt(machine, command, due)) || claim->n_pages == CLAIM_PAGES_MAX) {
            continue;
        }
        if (is_announced && !is_listed(claim->senders, claim->n_senders, head->sender)) {
            WP_ASSERT(claim->n_senders < WP_RING_SENDERS_MAX);
            claim->senders[claim->n_senders++] = wp_lend_text(head->sender);
        }
        if (claim->n_pages == 0 && due->is_cover) {
            claim->notice = WP__RING_NOTICE__NOTICE_UNANSWERED;
        }
        Wp__RingPage *page = claim->pages[claim->n_pages] = &pages[claim->n_pages];
        claim->n_pages++;
        wp__ring_page__init(page);
        page->id = wp_lend_bytes(head->id, WP_UUID_SIZE);
        page->trace = due->trace->number;
        page->is_repeat = due->is_repeat;
    }
    return WP_OK;
}

[[nodiscard]] static int starts_add(struct wp_machine *machine, const Wp__RecordRing *ring)
{
    for (size_t i = 0; ring->channel == WP_RING_CALL && i < ring->claim->n_pages; i++) {
        const Wp__RingPage *page = ring->claim->pages[i];
        struct wp_trace *trace = trace_find(machine, page->id.data, page->trace);
        WP_ASSERT(trace);
        if (wp_ring_history_read(trace, ring, 0).steps < WP_RING_STEPS_MAX) {
            WP_TRY(step_add(machine, trace, ring->address, WP_RING(RING_STARTED), ""));
        }
    }
    return WP_OK;
}

/* If not, the STAT whose second attempt was due has ended, and this ring is a first attempt. */
static bool has_been_tried(const struct wp_ring_dues *dues)
{
    for (uint32_t i = 0; i < dues->count; i++) {
        if (wp_ring_history_read(dues->items[i].trace, dues->items[i].ring, 0).attempts > 0) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int claim_begin(struct wp_machine *machine, const Wp__CommandRingClaim *command,
    const Wp__RecordRing *known, const struct wp_ring_dues *dues, struct wp_result *result)
{
    char *senders[WP_RING_SENDERS_MAX];
    Wp__RingClaim claim = WP__RING_CLAIM__INIT;
    Wp__RecordRing ring = *known;
    claim.id = command->ring->claim;
    claim.senders = senders;
    ring.claim = &claim;
    ring.outcome = WP_RING(RING_STARTED);
    ring.cause = wp_lend_text("");
    ring.outcome_ms = machine->time_ms;
    if (command->n_senders == 0 && wp_ring_test_is_due(known, machine->time_ms)) {
        claim.notice = WP__RING_NOTICE__NOTICE_TEST;
        ring.test_ms = 0;
        return wp_ring_store(machine, &ring);
    }
    if (dues->count > 0 && wp_ring_can_begin(dues->items, machine->time_ms)) {
        WP_TRY(claim_fill(machine, command, dues, &claim));
    }
    if (claim.n_senders == 0) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    ring.retries = known->retries && has_been_tried(dues);
    WP_TRY(starts_add(machine, &ring));
    return wp_ring_store(machine, &ring);
}

static const Wp__RecordRing *ring_find(const struct wp_machine *machine, const Wp__RingKey *key)
{
    if (!key) {
        return NULL;
    }
    return wp_machine_ring(machine, key->address, key->channel);
}

[[nodiscard]] static int apply_claim(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandRingClaim *command = message;
    const Wp__RecordRing *ring = ring_find(machine, command->ring);
    if (ring && ring->claim && (ring->claim->id == command->ring->claim || WP_BUG_IS(RING_CLAIMED_TWICE))) {
        return WP_OK; /* The bridge has asked again. */
    }
    if (!ring || !command->ring->claim || ring->ended_claim == command->ring->claim ||
        command->n_senders > WP_RING_SENDERS_MAX) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    struct wp_ring_dues dues = {0};
    int error = dues_find(machine, ring, command->unreachable, &dues);
    if (!error) {
        error = claim_begin(machine, command, ring, &dues, result);
    }
    free(dues.items);
    return error;
}

/* A delivery that counts as the acknowledgement must enter the log first. */
const struct wp_command_kind wp_command_ring_claim = {
    &wp__command_ring_claim__descriptor, apply_claim, 4, WP_CMD_AFTER_CURSORS | WP_CMD_WHEN_FULL};

/* A trace that shows the start of a call also shows its end. */
static bool is_recorded(const struct wp_trace *trace, const Wp__RecordRing *ring, const Wp__RingPage *page,
    const struct wp_ring_outcome *outcome)
{
    struct wp_ring_history history = wp_ring_history_read(trace, ring, 0);
    return history.steps < WP_RING_STEPS_MAX || history.last == WP_RING(RING_STARTED) ||
           (outcome->is_attempt && !page->is_repeat) ||
           (ring->outcome == WP_RING(RING_CONFIRMED) && strcmp(ring->cause, WP_RING_INCOMPLETE) != 0);
}

static void rest_begin(
    const struct wp_machine *machine, Wp__RecordRing *ring, const struct wp_ring_outcome *outcome)
{
    uint64_t now_ms = machine->time_ms;
    ring->retries = !ring->retries && !outcome->is_success;
    ring->next_ms = ring->repeat_ms = now_ms + RETRY_MS;
    if (ring->retries) {
        return;
    }
    if (ring->outcome != WP_RING(RING_CONFIRMED) || strcmp(ring->cause, WP_RING_INCOMPLETE) == 0) {
        ring->repeat_ms = now_ms + REPEAT_MS;
    }
    if (strcmp(ring->address, machine->limits.default_cover) == 0) {
        return; /* Nobody follows it, so a new STAT must not wait. */
    }
    if (ring->outcome == WP_RING(RING_CONFIRMED)) {
        ring->next_ms = now_ms + CALL_BACK_MS;
    } else {
        ring->next_ms = now_ms + REST_MS;
    }
}

/* A failure stands until a later ring works. A ring that is unavailable is tried again, so that lapses. */
static void failure_note(const struct wp_machine *machine, Wp__RecordRing *ring)
{
    if (ring->outcome == WP_RING(RING_FAILED) || ring->outcome == WP_RING(TEXT_FAILED)) {
        ring->failing_until_ms = UINT64_MAX;
    } else if (wp_ring_outcome_find(ring->outcome)->is_attempt) {
        ring->failing_until_ms = 0;
    } else if (ring->outcome == WP_RING(RING_UNAVAILABLE)) {
        ring->failing_until_ms = MAX(ring->failing_until_ms, machine->time_ms + UNAVAILABLE_MS);
    }
}

/* Records what the outcome, which `ring` has, means for one STAT of the claim. */
[[nodiscard]] static int page_result_add(struct wp_machine *machine, const Wp__CommandRingResult *command,
    Wp__RecordRing ring, const Wp__RingPage *page)
{
    struct wp_trace *trace = trace_find(machine, page->id.data, page->trace);
    if (!trace) {
        return WP_OK;
    }
    const char *sender = trace->page.head.sender;
    bool is_by_sender = machine->level >= 5 && !WP_BUG_IS(UNANNOUNCED_RING_COUNTS);
    if (is_by_sender && is_listed(command->unannounced, command->n_unannounced, sender)) {
        if (ring.channel == WP_RING_TEXT) {
            return WP_OK; /* The trace shows no start of a text, so it needs no end. */
        }
        ring.outcome = WP_RING(RING_STOPPED);
        ring.cause = wp_lend_text(NOT_ANNOUNCED);
    } else if (is_by_sender && ring.outcome == WP_RING(RING_CONFIRMED) &&
               !is_listed(ring.claim->senders, ring.claim->n_senders, sender)) {
        ring.outcome = WP_RING(RING_UNCONFIRMED);
        ring.cause = wp_lend_text(NOT_ANNOUNCED);
    }
    if (!is_recorded(trace, &ring, page, wp_ring_outcome_find(ring.outcome))) {
        return WP_OK;
    }
    return step_add(machine, trace, ring.address, ring.outcome, ring.cause);
}

/* `ring` has the outcome. */
[[nodiscard]] static int claim_end(
    struct wp_machine *machine, const Wp__CommandRingResult *command, Wp__RecordRing ring)
{
    const Wp__RingClaim *claim = ring.claim;
    if (claim->is_void && ring.channel == WP_RING_CALL) { /* It must not count for the new target. */
        ring.outcome = WP_RING(RING_STOPPED);
    }
    const struct wp_ring_outcome *outcome = wp_ring_outcome_find(ring.outcome);
    bool counts = outcome->is_attempt && !claim->is_void;
    for (size_t i = 0; (counts || !outcome->is_attempt) && i < claim->n_pages; i++) {
        WP_TRY(page_result_add(machine, command, ring, claim->pages[i]));
    }
    if (counts && claim->notice != WP__RING_NOTICE__NOTICE_TEST) {
        rest_begin(machine, &ring, outcome);
    }
    if (claim->is_void) {
        ring.outcome = WP_RING(RING_NONE);
    } else {
        failure_note(machine, &ring);
    }
    ring.ended_claim = claim->id;
    ring.claim = NULL;
    return wp_ring_store(machine, &ring);
}

[[nodiscard]] static int unserved_report(
    struct wp_machine *machine, const Wp__CommandRingResult *command, const Wp__RecordRing *known)
{
    struct wp_ring_dues dues = {0};
    int error = dues_find(machine, known, command->unreachable, &dues);
    for (uint32_t i = 0; i < dues.count && i < CLAIM_PAGES_MAX && !error; i++) {
        const struct wp_trace *due = dues.items[i].trace;
        if (wp_ring_is_unreported(&dues.items[i], machine->time_ms)) {
            error = step_add(machine, trace_find(machine, due->page.head.id, due->number), known->address,
                command->outcome, command->cause);
        }
    }
    free(dues.items);
    return error;
}

[[nodiscard]] static int apply_result(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandRingResult *command = message;
    const Wp__RecordRing *known = ring_find(machine, command->ring);
    const struct wp_ring_outcome *outcome = wp_ring_outcome_find(command->outcome);
    uint64_t claim_id = 0;
    if (known && known->claim) {
        claim_id = known->claim->id;
    }
    if (!known || claim_id != command->ring->claim) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    if (!outcome || outcome->channel != known->channel || command->outcome == WP_RING(RING_STARTED) ||
        (outcome->is_attempt && !known->claim) || !wp_ring_cause_valid(command->cause)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    Wp__RecordRing ring = *known;
    ring.outcome = command->outcome;
    ring.cause = command->cause;
    ring.outcome_ms = machine->time_ms;
    if (known->claim) {
        return claim_end(machine, command, ring);
    }
    if (command->ends_test) {
        ring.test_ms = 0;
    }
    WP_TRY(unserved_report(machine, command, known));
    return wp_ring_store(machine, &ring);
}

const struct wp_command_kind wp_command_ring_result = {
    &wp__command_ring_result__descriptor, apply_result, 4, WP_CMD_WHEN_FULL};
