/* The checks know what entered the state machine, what people were shown (screens.h) and did, and what
 * senders and operators are told. Every replica applies each command, so a notice is identified by its place
 * in the log. */
#include "tests/sim/stat.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/names.h"
#include "router/state/directory/users.h"
#include "router/state/paging/paging.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/entries.h"
#include "tests/sim/history.h"
#include "tests/sim/holder.h"
#include "tests/sim/people.h"
#include "tests/sim/quiet.h"
#include "tests/sim/recall.h"
#include "tests/sim/rings.h"
#include "tests/sim/rota.h"
#include "tests/sim/salvage.h"
#include "tests/sim/screens.h"
#include "tests/sim/world.h"

#define PAGES_MAX 2048U
#define ANSWERS_MAX 48U
#define MAILBOXES_MAX 128U
#define RECENT_PAGES 64U

SIM_CHECK(i13_fires, "I13-fires", "a STAT with a deadline has become overdue or has ended");
SIM_CHECK(i13_once, "I13-once", "a deadline fires, and must not have fired before or after the STAT's end");
SIM_CHECK(i14_not_early, "I14-not-early", "a deadline fires while somebody could have answered");
SIM_CHECK(i18_taken, "I18-taken", "a STAT ends with a person's acknowledgement");
SIM_CHECK(i18_delivery, "I18-delivery", "a STAT ends with a delivery");
SIM_CHECK(i18_asked, "I18-asked", "a STAT ends as closed or recalled");
SIM_CHECK(i18_continued, "I18-continued",
    "a STAT was replaced without an answer, and a later page has the answer or the alarm");
SIM_CHECK(i18_alarm, "I18-alarm", "an unanswered STAT has its alarm on");
SIM_CHECK(i18_last_resort, "I18-last-resort",
    "an unanswered STAT is shown to the last resort or the fallback, who could be reached");
SIM_CHECK(i19_on_phone, "I19-on-phone", "an open STAT is on the newest usable phone of its recipient");
SIM_HAZARD(overdue_early_after_clock_step, "overdue-early-after-clock-step",
    "a STAT is overdue early, because the cluster cannot tell how much time has passed");
SIM_HAZARD(stat_without_last_resort, "stat-without-last-resort",
    "an unanswered STAT is shown to no last resort or fallback, because none can be reached");
SIM_HAZARD(last_resort_without_text, "last-resort-without-text",
    "the last resort is shown only a notice of an unanswered STAT");
SIM_HAZARD(open_stat_expired, "open-stat-expired",
    "an open STAT with a time to live is not on its recipient's phone");
SIM_HAZARD(open_stat_mailbox_full, "open-stat-mailbox-full",
    "an open STAT is not on its recipient's phone, where mailboxes are small");

struct page {
    struct wp_address to;
    uint64_t alert_order; /* 0: it has no alert key. */
    uint64_t ttl_ms;      /* 0: it outlives the run. */
    uint64_t accepted_index, accepted_us;
    uint64_t accepted_ms, correction; /* The elapsed time (clocks.h), and the shard's correction then. */
    uint64_t overdue_at, ended_at;    /* The places in the log at which its sender was told; 0: not yet. */
    uint64_t listed_index;            /* The last entry after which operators found it overdue. */
    const struct sim_order *ending;   /* The last request that must end it. */

    /* Outside the ward: the one answer that it may get, from `person`. */
    Wp__AcknowledgeAsk ask;
    Wp__CommandAcknowledge command;
    struct sim_order *order;

    uint32_t listed_shard;
    uint32_t takers;  /* A bit for each place that acknowledged it after reading its text. */
    uint32_t passers; /* Likewise, of those who declined it or acknowledged only a notice. */
    uint8_t id[WP_UUID_SIZE], alert[WP_ALERT_SIZE];
    char sender[WP_ADDRESS_SIZE], address[WP_ADDRESS_SIZE], person[WP_ADDRESS_SIZE];
    bool is_stat;       /* Below STAT, only a page that may replace another is watched. */
    bool is_superseded; /* A later page with its key was accepted before it had an answer. */
    bool is_answered;   /* Its sender was told of another end than a replacement. */
    bool has_deadline, skips_fallback, of_ward;
    bool has_copy, for_nurse;
    bool may_close, may_recall;
    bool by_recipient, refused;
};

static struct page pages[PAGES_MAX];
static struct wp_names pages_by_id;
static uint32_t page_count, answer_count;

/* The last STAT that its sender asked to close before any shard had it. */
static struct early_close {
    uint8_t id[WP_UUID_SIZE];
    const struct sim_order *order;
    uint64_t ended_at;
} early;

/* Each shard after its newest entry. */
static struct {
    uint64_t epoch, index;
    uint32_t deadline_s;
    uint32_t alarms, listed;          /* What the alarm counts, and how many the list of overdue pages has. */
    uint64_t unusable[MAILBOXES_MAX]; /* The last entry after which the mailbox had no usable device. */
} shards[SIM_SHARDS + 1];

static struct wp_slice page_key(const void *page)
{
    return wp_slice(((const struct page *)page)->id, WP_UUID_SIZE);
}

static struct page *page_find(const uint8_t *id)
{
    struct wp_slice key = wp_slice(id, WP_UUID_SIZE);
    return wp_names_find(&pages_by_id, key, wp_names_hash(key));
}

/* What `cluster status` and `message list --state overdue` show. */
static void alarms_look(const struct wp_machine *machine)
{
    shards[machine->shard].alarms = wp_machine_stat_totals(machine, machine->time_ms).overdue;
    shards[machine->shard].listed = 0;
    for (const struct wp_trace *trace = TAILQ_FIRST(&wp_machine_traces(machine)->active); trace;
        trace = TAILQ_NEXT(trace, active)) {
        if (!trace->page.is_home) {
            continue;
        }
        struct page *page = page_find(trace->page.head.id);
        if (page) { /* A team's home may be behind the time of the shard that accepted a copy. */
            page->accepted_ms = MIN(page->accepted_ms, sim_elapsed_ms(machine, machine->time_ms));
        }
        if (!wp_page_overdue(trace->page.state)) {
            continue;
        }
        shards[machine->shard].listed++;
        if (page) {
            page->listed_shard = machine->shard;
            page->listed_index = machine->applied_index;
        }
    }
}

static bool is_listed(const struct page *page)
{
    return page->listed_index && page->listed_index == shards[page->listed_shard].index;
}

void sim_stat_look(const struct wp_machine *machine)
{
    if (machine->epoch.number > shards[machine->shard].epoch) { /* Its log begins again. */
        memset(&shards[machine->shard], 0, sizeof shards[0]);
        shards[machine->shard].epoch = machine->epoch.number;
    }
    if (machine->epoch.number < shards[machine->shard].epoch ||
        machine->applied_index <= shards[machine->shard].index) {
        return;
    }
    shards[machine->shard].index = machine->applied_index;
    shards[machine->shard].deadline_s = machine->limits.stat_deadline_s;
    alarms_look(machine);
    WP_ASSERT(machine->mailbox_count <= MAILBOXES_MAX);
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        const struct wp_mailbox *mailbox = machine->mailboxes[i];
        bool usable = false;
        for (uint32_t k = 0; k < mailbox->device_count; k++) {
            const struct wp_device *device = mailbox->devices[k];
            usable = usable || (!device->locked_ms && !(device->enrolled && device->enrolled->share.loss));
        }
        if (!usable) {
            shards[machine->shard].unusable[i] = machine->applied_index;
        }
    }
}

void sim_stat_begin(void)
{
    memset(shards, 0, sizeof shards);
    wp_names_init(&pages_by_id, page_key);
    page_count = answer_count = 0;
    early = (struct early_close){0};
}

void sim_stat_free(void)
{
    wp_names_fini(&pages_by_id);
}

/* Whether a device of this user of people.h has shown the page. */
static bool is_shown_outside(const struct page *page, const char *person)
{
    static const char prefix[] = "user-";
    const struct sim_message *message = sim_history_find(page->id);
    if (message && strcmp(person, SIM_HOLDER_NAME) == 0) {
        return message->is_on_holder_phone;
    }
    return message && strncmp(person, prefix, strlen(prefix)) == 0 &&
           message->surfaced & sim_people_devices(1U << strtoul(person + strlen(prefix), NULL, 10));
}

static void answer_pursue(void *context, uint64_t argument)
{
    struct page *page = context;
    if (!page->order && is_shown_outside(page, page->person)) {
        page->order = sim_order_create();
        page->order->name = page->person;
        page->order->command = WP_COMMAND_ACKNOWLEDGE;
        page->order->message = &page->command.base;
    }
    if (!page->order || !sim_order_pursue(page->order)) {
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
    page->ask.opened = true;
    wp__command_acknowledge__init(&page->command);
    page->command.user = page->person;
    page->command.device = wp_lend_text("phone");
    page->command.message = &page->ask;
    answer_count++;
    sim_after(sim_random(UINT64_C(2000) * SIM_STAT_DEADLINE_MS), NULL, answer_pursue, page, 0);
}

/* The home's policy counts, and a new policy may reach the shard of a team's member first. */
static bool has_deadline(const struct wp_machine *machine, const Wp__Header *header)
{
    const char *team = header->to_team ? header->recipient : header->team;
    uint32_t home = team[0] ? wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, team) : machine->shard;
    return (home == machine->shard ? machine->limits.stat_deadline_s : shards[home].deadline_s) > 0;
}

static bool has_same_key(const struct page *page, const struct page *other)
{
    return page != other && page->alert_order && other->alert_order &&
           memcmp(page->alert, other->alert, WP_ALERT_SIZE) == 0 && strcmp(page->sender, other->sender) == 0;
}

static void superseded_mark(struct page *page)
{
    for (struct page *other = pages; other < pages + page_count; other++) {
        struct page *earlier = other->alert_order < page->alert_order ? other : page;
        if (has_same_key(page, other) && !earlier->is_answered) {
            earlier->is_superseded = true;
        }
    }
}

static struct page *page_add(const struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms)
{
    struct page *page = &pages[page_count++];
    *page = (struct page){.is_stat = header->lane == WP__LANE__STAT,
        .has_deadline = has_deadline(machine, header),
        .skips_fallback = header->skips_fallback,
        .of_ward = strcmp(header->sender, SIM_WARD_SENDER) == 0,
        .ttl_ms = header->ttl_ms,
        .accepted_index = machine->entry_index,
        .accepted_ms = sim_elapsed_ms(machine, accepted_ms),
        .correction = machine->correction.number,
        .accepted_us = sim_now_us()};
    memcpy(page->id, header->message_id.data, WP_UUID_SIZE);
    snprintf(page->sender, sizeof page->sender, "%s", header->sender);
    sim_header_address(header, page->address);
    page->to = wp_address_parse(page->address);
    if (header->alert.len == WP_ALERT_SIZE) {
        memcpy(page->alert, header->alert.data, WP_ALERT_SIZE);
        page->alert_order = header->alert_order;
        superseded_mark(page);
    }
    if (early.order && memcmp(early.id, page->id, WP_UUID_SIZE) == 0) {
        page->may_close = true;
        page->ending = early.order;
        page->ended_at = early.ended_at;
        page->is_answered = early.ended_at > 0;
    }
    int error = wp_names_insert(&pages_by_id, page, wp_names_hash(page_key(page)));
    WP_ASSERT(!error);
    return page;
}

/* Returns NULL if the page is not watched. */
static struct page *page_watch(
    const struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms, struct wp_slice person)
{
    if (sim_cluster.has_real_phones) {
        return NULL;
    }
    /* A recovery may lose any step of an earlier STAT. */
    const struct sim_message *message = sim_history_find(header->message_id.data);
    bool at_risk = sim_cluster.disaster && (sim_cluster.epoch == 0 || (message && message->before_recovery));
    at_risk =
        at_risk || (message && message->raises && !message->team); /* It may share that one's deadline. */
    bool watched = !at_risk && sim_effective() && (header->lane == WP__LANE__STAT || header->alert.len > 0) &&
                   strcmp(header->sender, header->recipient) != 0 && !sim_recall_sends(header->sender) &&
                   !sim_rings_sender_bit(header->sender);
    struct page *page = watched ? page_find(header->message_id.data) : NULL;
    if (watched && !page && page_count < PAGES_MAX) {
        page = page_add(machine, header, accepted_ms);
    }
    if (page) {
        const struct wp_mailbox *mailbox = wp_machine_user(machine, person);
        page->has_copy = page->has_copy || person.size;
        page->for_nurse = page->for_nurse || (page->of_ward && mailbox && mailbox->kind == WP_USER_PERSON);
    }
    if (page && page->correction == machine->correction.number) {
        page->accepted_ms = MIN(page->accepted_ms, sim_elapsed_ms(machine, accepted_ms));
    }
    if (page && !page->of_ward && page->is_stat && person.size && !page->person[0] &&
        (page - pages) % 3 == 0 && answer_count < ANSWERS_MAX) {
        answer_plan(page, person);
    }
    return page;
}

/* Its sender is refused at once, and gets no receipt. */
typedef int pass_on_fn(struct wp_machine *, const Wp__Header *, int, struct wp_slice, struct wp_slice);
pass_on_fn __real_wp_stat_pass_on, __wrap_wp_stat_pass_on;
int __wrap_wp_stat_pass_on(struct wp_machine *machine, const Wp__Header *header, int refusal,
    struct wp_slice envelope, struct wp_slice parts)
{
    struct page *page = page_watch(machine, header, machine->time_ms, wp_text_slice(""));
    if (page) {
        page->refused = true;
    }
    return __real_wp_stat_pass_on(machine, header, refusal, envelope, parts);
}

static void acceptance_watch(
    struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms, struct wp_slice person)
{
    if (sim_current() && sim_effective() && !sim_router_outdated(sim_router_of(sim_current()))) {
        sim_salvage_accepted(machine, header->message_id.data, person);
        sim_quiet_accepted(machine, header);
    } else if (!sim_current()) {
        /* A recovery applies a survivor's whole log, including entries that no router had applied. */
        sim_quiet_accepted(machine, header);
    }
    struct sim_message *message = sim_history_find(header->message_id.data);
    if (message && !message->accepted_ms && sim_effective()) {
        message->accepted_ms = sim_elapsed_ms(machine, accepted_ms);
    }
    page_watch(machine, header, accepted_ms, person);
}

typedef int accepted_fn(struct wp_machine *, const Wp__Header *, uint64_t, struct wp_slice);
accepted_fn __real_wp_stat_accepted, __wrap_wp_stat_accepted;
int __wrap_wp_stat_accepted(
    struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms, struct wp_slice person)
{
    acceptance_watch(machine, header, accepted_ms, person);
    return __real_wp_stat_accepted(machine, header, accepted_ms, person);
}

typedef int defer_fn(struct wp_machine *, const Wp__Header *, const struct wp_mailbox *, struct wp_slice,
    struct wp_slice, struct wp_row *);
defer_fn __real_wp_page_defer, __wrap_wp_page_defer;
int __wrap_wp_page_defer(struct wp_machine *machine, const Wp__Header *header,
    const struct wp_mailbox *mailbox, struct wp_slice envelope, struct wp_slice parts, struct wp_row *row)
{
    acceptance_watch(machine, header, machine->time_ms, wp_text_slice(mailbox->user));
    if (sim_rota_present() && parts.size > 0) {
        sim_screens_hold(header->message_id.data, machine->shard);
    }
    return __real_wp_page_defer(machine, header, mailbox, envelope, parts, row);
}

static bool has_waited(const struct wp_machine *machine, const struct page *page, uint64_t wait_ms)
{
    return sim_elapsed_ms(machine, machine->time_ms) >= page->accepted_ms + wait_ms;
}

/* Whether the STAT may have had nobody who could answer it. `machine` is its home. */
static bool may_be_vacant(const struct wp_machine *machine, const struct page *page)
{
    if (page->to.kind == WP_ADDRESS_ROLE) {
        return true; /* I40 checks it, and knows the holder. */
    }
    if (page->to.kind == WP_ADDRESS_TEAM) { /* Its copies get 2 seconds, which is longer than the deadline. */
        return !page->has_copy;
    }
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(page->to.name));
    int place = sim_ward_place(wp_text_slice(page->to.name));
    if (sim_screens_is_unreadable(page->id, place)) {
        return true;
    }
    bool expired = page->ttl_ms && has_waited(machine, page, page->ttl_ms);
    return (place >= 0 && page->passers >> place & 1) || page->refused || expired || !mailbox ||
           shards[machine->shard].unusable[mailbox->number - 1] >= page->accepted_index;
}

/* Whether it may continue an earlier page that nobody had answered, and whose time is up. */
static bool may_inherit(const struct wp_machine *machine, const struct page *page)
{
    for (const struct page *earlier = pages; earlier < pages + page_count; earlier++) {
        if (has_same_key(page, earlier) && earlier->alert_order < page->alert_order &&
            earlier->is_superseded &&
            (earlier->overdue_at || has_waited(machine, earlier, SIM_STAT_DEADLINE_MS) ||
                sim_clocks_round_lost(machine, earlier->accepted_ms))) {
            return true;
        }
    }
    return false;
}

static void early_check(const struct wp_machine *machine, const struct page *page)
{
    if (may_be_vacant(machine, page) || may_inherit(machine, page)) {
        return;
    }
    sim_entry_count(&i14_not_early, page->id);
    if (has_waited(machine, page, SIM_STAT_DEADLINE_MS)) {
        return;
    }
    if (sim_clocks_round_lost(machine, page->accepted_ms)) {
        sim_entry_count(&overdue_early_after_clock_step, page->id);
    } else {
        sim_breach("I14", "the deadline of STAT %s fires early", sim_id_text(page->id));
    }
}

static void overdue_check(const struct wp_machine *machine, struct page *page, uint64_t at)
{
    early_check(machine, page);
    sim_entry_count(&i13_once, page->id);
    if (page->overdue_at && page->overdue_at != at) {
        sim_breach("I13", "the deadline of STAT %s fires twice", sim_id_text(page->id));
    } else if (page->ended_at && page->ended_at < at) {
        sim_breach("I13", "the deadline of STAT %s fires after its acknowledgement", sim_id_text(page->id));
    }
    page->overdue_at = at;
}

static void ending_count(const struct page *page, bool by_delivery)
{
    if (by_delivery) {
        sim_entry_count(&i18_delivery, page->id);
    } else {
        sim_entry_count(&i18_taken, page->id);
    }
}

/* The sender is told that the person has acknowledged it, or that a delivery to them counts. */
static void answer_check(const struct page *page, const char *person, bool by_delivery)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    const char *id = sim_id_text(page->id);
    int place = sim_ward_place(wp_text_slice(person));
    ending_count(page, by_delivery);
    if (place < 0 || !sight->phones[place]) {
        sim_breach("I18", "STAT %s counts as answered by somebody who never got it", id);
    } else if (!(sight->holders >> place & 1)) {
        sim_breach("I18", "STAT %s is ended by somebody who got only a notice", id);
    } else if (by_delivery && page->for_nurse) {
        sim_breach("I18", "delivery to %s settles STAT %s, which is for people", person, id);
    } else if (!by_delivery && !(page->takers >> place & 1)) {
        sim_breach("I18", "STAT %s is ended by %s, who has not read and acknowledged it", id, person);
    }
}

static void outside_answer_check(const struct page *page, const char *person, bool by_delivery)
{
    ending_count(page, by_delivery);
    if (sim_history_find(page->id) && !is_shown_outside(page, person)) {
        sim_breach(
            "I18", "STAT %s counts as answered by %s, who was never shown it", sim_id_text(page->id), person);
    } else if (!by_delivery && !(page->order && strcmp(page->person, person) == 0)) {
        sim_breach(
            "I18", "STAT %s is ended by %s, who has not acknowledged it", sim_id_text(page->id), person);
    }
}

/* Returns whether the receipt says that the page has ended. */
static bool end_check(const struct page *page, struct wp_slice name, Wp__ReceiptState state)
{
    char person[WP_ADDRESS_SIZE];
    snprintf(person, sizeof person, "%.*s", (int)name.size, (const char *)name.data);
    bool is_asked = true;
    switch (state) {
    case WP__RECEIPT_STATE__ACKNOWLEDGED:
    case WP__RECEIPT_STATE__ACKNOWLEDGED_COVER:
    case WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY:
        if (page->of_ward) {
            answer_check(page, person, state == WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY);
        } else {
            outside_answer_check(page, person, state == WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY);
        }
        break;
    case WP__RECEIPT_STATE__CLOSED:
    case WP__RECEIPT_STATE__CLOSED_TEAM:
    case WP__RECEIPT_STATE__CLOSED_ROLE:
        sim_entry_count(&i18_asked, page->id);
        is_asked = page->may_close;
        break;
    case WP__RECEIPT_STATE__RECALLED:
        sim_entry_count(&i18_asked, page->id);
        is_asked = page->may_recall;
        break;
    case WP__RECEIPT_STATE__REPLACED:
        is_asked = page->alert_order;
        break;
    default:
        return false;
    }
    if (!is_asked) {
        sim_breach("I18", "STAT %s is closed or taken back, and nobody has asked", sim_id_text(page->id));
    }
    return true;
}

static uint64_t log_place(const struct wp_machine *machine)
{
    return machine->entry_index << 20 | machine->ordinal;
}

static void notice_check(
    const struct wp_machine *machine, struct page *page, struct wp_slice person, Wp__ReceiptState state)
{
    uint64_t at = log_place(machine);
    page->refused = page->refused || state == WP__RECEIPT_STATE__REFUSED;
    page->by_recipient = page->by_recipient || state == WP__RECEIPT_STATE__ACKNOWLEDGED;
    if (state == WP__RECEIPT_STATE__OVERDUE || state == WP__RECEIPT_STATE__OVERDUE_TEAM ||
        state == WP__RECEIPT_STATE__OVERDUE_ROLE) {
        overdue_check(machine, page, at);
    } else if (end_check(page, person, state)) {
        page->is_answered = page->is_answered || state != WP__RECEIPT_STATE__REPLACED;
        if (!page->ended_at) {
            page->ended_at = at;
        }
    }
}

typedef int ended_fn(
    struct wp_machine *, struct wp_slice, const uint8_t *, struct wp_slice, Wp__ReceiptState, int);
ended_fn __real_wp_machine_ended, __wrap_wp_machine_ended;
int __wrap_wp_machine_ended(struct wp_machine *machine, struct wp_slice sender, const uint8_t *id,
    struct wp_slice person, Wp__ReceiptState state, int error)
{
    /* With WP_E_UNREADABLE, it says that somebody has acknowledged only a notice. */
    struct page *page = sim_effective() && id && error != WP_E_UNREADABLE ? page_find(id) : NULL;
    if (page && wp_slice_equal(sender, wp_text_slice(page->sender))) {
        notice_check(machine, page, person, state);
    } else if (state == WP__RECEIPT_STATE__CLOSED_TEAM && sim_effective() && id &&
               memcmp(early.id, id, WP_UUID_SIZE) == 0) {
        early.ended_at = log_place(machine);
    }
    sim_salvage_notice(machine, id, state);
    return __real_wp_machine_ended(machine, sender, id, person, state, error);
}

bool sim_stat_answered(const uint8_t *id)
{
    const struct page *page = page_find(id);
    return page && page->ended_at;
}

const char *sim_stat_unfinished(void)
{
    for (uint32_t i = 0; i < page_count; i++) {
        const struct page *page = &pages[i];
        if (page->is_stat && page->has_deadline && !page->overdue_at && !page->ended_at) {
            return sim_text("STAT %s is neither acknowledged nor overdue", sim_id_text(page->id));
        }
        if (page->is_stat && page->has_deadline) {
            sim_tally(&i13_fires, page->id);
        }
        /* The recipient may have left meanwhile. */
        if (page->order &&
            !(page->order->answered && (page->by_recipient || page->order->error == WP_E_NOT_FOUND))) {
            return sim_text("the sender of STAT %s is not told of its acknowledgement (%s)",
                sim_id_text(page->id), wp_error_slug(page->order->error));
        }
    }
    return NULL;
}

/* Whether the last resort has been shown it, or in its absence the fallback, if either can be reached. A
 * notice without the text counts only for somebody who had no key part. */
static bool has_reached_end(const struct page *page)
{
    const struct sim_sight *sight = sim_screens_sight(page->id);
    uint32_t viewers = sight->viewers & (sight->readers | ~sight->keyed);
    bool has_last_resort = sim_ward_on_duty(SIM_WARD_LAST_RESORT, page->accepted_us);
    bool has_fallback = !page->skips_fallback && sim_ward_on_duty(SIM_WARD_FALLBACK, page->accepted_us);
    if (has_last_resort || has_fallback) {
        sim_tally(&i18_last_resort, page->id);
    }
    if (viewers >> SIM_WARD_LAST_RESORT & 1) {
        if (page->of_ward && sim_rota_present() && !(sight->readers >> SIM_WARD_LAST_RESORT & 1)) {
            sim_tally(&last_resort_without_text, page->id); /* Other pages have no held parts. */
        }
        return true;
    }
    if (has_last_resort) {
        return false;
    }
    if (viewers >> SIM_WARD_FALLBACK & 1) {
        return true;
    }
    if (page->of_ward) { /* A run without a ward has nobody to name. */
        sim_tally(&stat_without_last_resort, page->id);
    }
    return !has_fallback;
}

/* A replacement ends nothing: a later page with the same key must have been answered, or raise the alarm. */
static bool is_continued(const struct page *page)
{
    for (const struct page *later = pages; later < pages + page_count; later++) {
        if (has_same_key(page, later) && later->alert_order > page->alert_order &&
            (later->is_answered || is_listed(later))) {
            return true;
        }
    }
    return false;
}

/* What is wrong with a STAT that was replaced without an answer, or NULL. */
static const char *replacement_fault(const struct page *page)
{
    sim_tally(&i18_continued, page->id);
    if (is_continued(page)) {
        return NULL;
    }
    return "was replaced without an answer, and no later page has an answer or an alarm";
}

/* What is wrong with a STAT that has come to rest, or NULL. */
static const char *rest_fault(const struct page *page)
{
    if (page->ended_at && is_listed(page)) {
        return "has ended, and its alarm stays on";
    }
    if (page->ended_at && !page->is_answered) {
        return replacement_fault(page);
    }
    if (page->ended_at) {
        return NULL;
    }
    if (page->ending && page->ending->answered && !page->ending->error) {
        return "was acknowledged, closed or recalled, and its sender is not told";
    }
    sim_tally(&i18_alarm, page->id);
    if (!page->overdue_at || !is_listed(page)) {
        return "is unanswered, and not overdue";
    }
    if (!has_reached_end(page)) {
        return "is unanswered, and neither the last resort nor the fallback in its place is shown it";
    }
    return NULL;
}

const char *sim_stat_unanswered(void)
{
    uint32_t alarms = 0, listed = 0, open = 0;
    for (const struct page *page = pages; page < pages + page_count; page++) {
        if (!page->is_stat || !page->has_deadline) {
            continue;
        }
        const char *fault = rest_fault(page);
        if (fault) {
            return sim_text("STAT %s for %s %s", sim_id_text(page->id), page->address, fault);
        }
        open += !page->ended_at;
    }
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        alarms += shards[shard].alarms;
        listed += shards[shard].listed;
    }
    if (alarms < open || alarms > listed) { /* The list also has pages that are not watched here. */
        return sim_text("the alarm counts %u, with %u unanswered and %u listed", alarms, open, listed);
    }
    return NULL;
}

const char *sim_stat_stranded(void)
{
    for (const struct page *page = pages; page < pages + page_count; page++) {
        if (!page->is_stat || !page->for_nurse || page->to.kind != WP_ADDRESS_USER || page->ended_at) {
            continue;
        }
        int place = sim_ward_place(wp_text_slice(page->to.name));
        uint64_t usable = sim_ward_phones(place);
        if (!usable || page->passers >> place & 1) {
            continue;
        }
        bool is_roomy = sim_cluster.mailbox_messages_max >= SIM_MAILBOX_ROOMY;
        if (is_roomy && !page->ttl_ms) {
            sim_tally(&i19_on_phone, page->id);
        }
        if (sim_screens_sight(page->id)->phones[place] >> (63 - __builtin_clzll(usable)) & 1) {
            continue;
        }
        if (page->ttl_ms) {
            sim_tally(&open_stat_expired, page->id);
        } else if (!is_roomy) {
            sim_tally(&open_stat_mailbox_full, page->id);
        } else {
            return sim_text("STAT %s is open, and not on the newest usable phone of %s",
                sim_id_text(page->id), page->address);
        }
    }
    return NULL;
}

static bool is_answerable(const struct page *page)
{
    return page && page->of_ward && page->is_stat;
}

bool sim_stat_answerable(const uint8_t *id)
{
    return is_answerable(page_find(id));
}

void sim_stat_answer(const uint8_t *id, int place, bool takes_on, const struct sim_order *order)
{
    struct page *page = page_find(id);
    if (takes_on) {
        page->takers |= 1U << place;
        page->ending = order;
    } else {
        page->passers |= 1U << place;
    }
}

const uint8_t *sim_stat_recent(const char **ret_address)
{
    uint32_t recent = MIN(page_count, RECENT_PAGES), start = (uint32_t)sim_random(RECENT_PAGES);
    for (uint32_t i = 0; i < recent; i++) {
        const struct page *page = &pages[page_count - 1 - (start + i) % recent];
        if (is_answerable(page)) {
            *ret_address = page->address;
            return page->id;
        }
    }
    return NULL;
}

void sim_stat_end(const uint8_t *id, Wp__ReceiptState state, const struct sim_order *order)
{
    struct page *page = page_find(id);
    if (!page) {
        WP_ASSERT(state == WP__RECEIPT_STATE__CLOSED);
        early = (struct early_close){.order = order};
        memcpy(early.id, id, WP_UUID_SIZE);
        return;
    }
    page->may_close = page->may_close || state == WP__RECEIPT_STATE__CLOSED;
    page->may_recall = page->may_recall || state == WP__RECEIPT_STATE__RECALLED;
    page->ending = order;
}
