/* The checks see what enters the state machine and which notices leave it, never its traces. Every replica
 * applies each command, so a notice is identified by its place in the log. */
#include "tests/sim/stat.h"

#include <stdio.h>

#include "base/error.h"
#include "router/state/machine_inner.h"
#include "tests/sim/history.h"
#include "tests/sim/orders.h"
#include "tests/sim/salvage.h"
#include "tests/sim/world.h"

#define PAGES_MAX 2048U
#define ANSWERS_MAX 48U
#define DEADLINE_MS 1000U

struct page {
    uint8_t id[WP_UUID_SIZE];
    char sender[WP_ADDRESS_SIZE], person[WP_ADDRESS_SIZE];
    bool has_deadline, by_recipient;
    uint64_t accepted_ms;
    uint64_t overdue_at, acknowledged_at; /* Places in the log; 0: not yet. */
    Wp__AcknowledgeAsk ask;
    Wp__CommandAcknowledge command;
    struct sim_order *order;
};

static struct page pages[PAGES_MAX];
static uint32_t page_count, answer_count;

void sim_stat_begin(void)
{
    page_count = answer_count = 0;
}

static struct page *page_find(const uint8_t *id)
{
    for (uint32_t i = page_count; i-- > 0;) {
        if (memcmp(pages[i].id, id, WP_UUID_SIZE) == 0) {
            return &pages[i];
        }
    }
    return NULL;
}

static void answer_pursue(void *context, uint64_t argument)
{
    struct sim_order *order = context;
    if (order->error ==
        WP_E_FEATURE_LEVEL) { /* The router that was asked has not heard of the upgrade yet. */
        order->answered = false;
    }
    if (!sim_order_pursue(order)) {
        sim_after(50000, NULL, answer_pursue, context, argument);
    }
}

/* The answer comes at any time up to twice the deadline. */
static void answer_plan(struct page *page, struct wp_slice person)
{
    snprintf(page->person, sizeof page->person, "%.*s", (int)person.size, (const char *)person.data);
    wp__acknowledge_ask__init(&page->ask);
    page->ask.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    page->ask.sender = page->sender;
    wp__command_acknowledge__init(&page->command);
    page->command.user = page->person;
    page->command.device = wp_lend_text("phone");
    page->command.message = &page->ask;
    page->order = sim_order_create();
    page->order->name = page->person;
    page->order->command = WP_COMMAND_ACKNOWLEDGE;
    page->order->message = &page->command.base;
    answer_count++;
    sim_after(sim_random(UINT64_C(2000) * DEADLINE_MS), NULL, answer_pursue, page->order, 0);
}

typedef int accepted_fn(struct wp_machine *, const Wp__Header *, uint64_t, struct wp_slice);
accepted_fn __real_wp_stat_accepted, __wrap_wp_stat_accepted;
int __wrap_wp_stat_accepted(
    struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms, struct wp_slice person)
{
    if (sim_current() && sim_effective() && !sim_router_outdated(sim_router_of(sim_current()))) {
        sim_salvage_accepted(machine, header->message_id.data, person);
    }
    /* A recovery may lose any step of an earlier STAT. */
    const struct sim_message *message = sim_history_find(header->message_id.data);
    bool at_risk = sim_cluster.disaster && (sim_cluster.epoch == 0 || (message && message->before_recovery));
    bool watched = !at_risk && sim_effective() && header->lane == WP__LANE__STAT && machine->level >= 2 &&
                   strcmp(header->sender, header->recipient) != 0;
    struct page *page = watched ? page_find(header->message_id.data) : NULL;
    if (watched && !page && page_count < PAGES_MAX) {
        page = &pages[page_count++];
        *page =
            (struct page){.accepted_ms = accepted_ms, .has_deadline = machine->limits.stat_deadline_s > 0};
        memcpy(page->id, header->message_id.data, WP_UUID_SIZE);
        snprintf(page->sender, sizeof page->sender, "%s", header->sender);
    }
    if (page && accepted_ms < page->accepted_ms) {
        page->accepted_ms = accepted_ms;
    }
    if (page && person.size && !page->order && (page - pages) % 3 == 0 && answer_count < ANSWERS_MAX) {
        answer_plan(page, person);
    }
    return __real_wp_stat_accepted(machine, header, accepted_ms, person);
}

static void notice_check(const struct wp_machine *machine, struct page *page, Wp__ReceiptState state)
{
    uint64_t at = machine->entry_index << 20 | machine->ordinal;
    if (state == WP__RECEIPT_STATE__ACKNOWLEDGED || state == WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY) {
        page->acknowledged_at = page->acknowledged_at ? page->acknowledged_at : at;
        page->by_recipient = page->by_recipient || state == WP__RECEIPT_STATE__ACKNOWLEDGED;
    }
    if (state != WP__RECEIPT_STATE__OVERDUE && state != WP__RECEIPT_STATE__OVERDUE_TEAM) {
        return;
    }
    if (machine->time_ms < page->accepted_ms + DEADLINE_MS) {
        sim_breach("I14", "the deadline of STAT %td fires early", page - pages);
    } else if (page->overdue_at && page->overdue_at != at) {
        sim_breach("I13", "the deadline of STAT %td fires twice", page - pages);
    } else if (page->acknowledged_at && page->acknowledged_at < at) {
        sim_breach("I13", "the deadline of STAT %td fires after its acknowledgement", page - pages);
    }
    page->overdue_at = at;
}

typedef int ended_fn(
    struct wp_machine *, struct wp_slice, const uint8_t *, struct wp_slice, Wp__ReceiptState, int);
ended_fn __real_wp_machine_ended, __wrap_wp_machine_ended;
int __wrap_wp_machine_ended(struct wp_machine *machine, struct wp_slice sender, const uint8_t *id,
    struct wp_slice person, Wp__ReceiptState state, int error)
{
    struct page *page = sim_effective() && wp_receipt_is_notice(state) ? page_find(id) : NULL;
    if (page && wp_slice_equal(sender, wp_text_slice(page->sender))) {
        notice_check(machine, page, state);
    }
    return __real_wp_machine_ended(machine, sender, id, person, state, error);
}

const char *sim_stat_unfinished(void)
{
    for (uint32_t i = 0; i < page_count; i++) {
        const struct page *page = &pages[i];
        if (page->has_deadline && !page->overdue_at && !page->acknowledged_at) {
            return sim_text("STAT %u is neither acknowledged nor overdue", i);
        }
        /* The recipient may have left meanwhile. */
        if (page->order &&
            !(page->order->answered && (page->by_recipient || page->order->error == WP_E_NOT_FOUND))) {
            return sim_text("the sender of STAT %u is not told of its acknowledgement (%s)", i,
                wp_error_slug(page->order->error));
        }
    }
    return NULL;
}
