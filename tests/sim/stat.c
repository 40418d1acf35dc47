/* The checks see what enters the state machine and which notices leave it, never its traces. Every replica
 * applies each command, so a notice is identified by its place in the log. */
#include "tests/sim/stat.h"

#include <stdio.h>

#include "base/error.h"
#include "router/state/users.h"
#include "tests/sim/cluster.h"
#include "tests/sim/history.h"
#include "tests/sim/orders.h"
#include "tests/sim/quiet.h"
#include "tests/sim/recall.h"
#include "tests/sim/salvage.h"
#include "tests/sim/ward.h"
#include "tests/sim/world.h"

#define PAGES_MAX 2048U
#define ANSWERS_MAX 48U
#define DEADLINE_MS 1000U
#define MAILBOXES_MAX 32U
#define RECENT_PAGES 64U

struct page {
    uint8_t id[WP_UUID_SIZE];
    char sender[WP_ADDRESS_SIZE], person[WP_ADDRESS_SIZE];
    char to[WP_ADDRESS_SIZE]; /* The user, team or role. */
    bool has_deadline, by_recipient;
    bool level_3;    /* A shard took it at feature level 3, */
    bool guaranteed; /* and all were there, as was the last resort. */
    bool to_team, of_ward, for_nurse, may_close;
    bool declined, refused;
    bool has_alert;   /* It may be replaced, and may inherit the wait of an earlier page. */
    uint32_t readers; /* A bit for each place that was given its text. */
    uint64_t accepted_index;
    uint64_t ttl_ms;                 /* 0: it outlives the run. */
    uint64_t phones[SIM_WARD_USERS]; /* A bit for the number of each device that has it or its notice. */
    uint64_t accepted_ms;
    uint64_t overdue_at, acknowledged_at; /* Places in the log; 0: not yet. Any other end counts too. */
    Wp__AcknowledgeAsk ask;
    Wp__CommandAcknowledge command;
    struct sim_order *order;
};

static struct page pages[PAGES_MAX];
static uint32_t page_count, answer_count;

/* Each shard after its newest entry. */
static struct {
    uint64_t epoch, index;
    uint32_t level, overdue, deadline_s;
    uint64_t unusable[MAILBOXES_MAX]; /* The last entry after which the mailbox had no usable device. */
} shards[SIM_SHARDS + 1];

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
    shards[machine->shard].level = machine->level;
    shards[machine->shard].deadline_s = machine->limits.stat_deadline_s;
    shards[machine->shard].overdue = wp_machine_stat_totals(machine, machine->time_ms).overdue;
    for (uint32_t i = 0; i < machine->mailbox_count && i < MAILBOXES_MAX; i++) {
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

static bool all_upgraded(void)
{
    bool upgraded = true;
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        upgraded = upgraded && shards[shard].level >= 3;
    }
    return upgraded;
}

void sim_stat_begin(void)
{
    memset(shards, 0, sizeof shards);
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
    page->ask.opened = true;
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

/* The home's policy counts, and a new policy may reach the shard of a team's member first. */
static bool has_deadline(const struct wp_machine *machine, const Wp__Header *header)
{
    const char *team = header->to_team ? header->recipient : header->team;
    uint32_t home = team[0] ? wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, team) : machine->shard;
    return (home == machine->shard ? machine->limits.stat_deadline_s : shards[home].deadline_s) > 0;
}

typedef int accepted_fn(struct wp_machine *, const Wp__Header *, uint64_t, struct wp_slice);
accepted_fn __real_wp_stat_accepted, __wrap_wp_stat_accepted;
int __wrap_wp_stat_accepted(
    struct wp_machine *machine, const Wp__Header *header, uint64_t accepted_ms, struct wp_slice person)
{
    /* A refused one is only escalated. */
    bool refused = !person.size && !header->to_team && !header->team[0] && !header->to_role;
    if (!refused && sim_current() && sim_effective() && !sim_router_outdated(sim_router_of(sim_current()))) {
        sim_salvage_accepted(machine, header->message_id.data, person);
        sim_quiet_accepted(machine, header);
    } else if (!refused && !sim_current()) {
        /* A recovery applies a survivor's whole log, including entries that no router had applied. */
        sim_quiet_accepted(machine, header);
    }
    /* A recovery may lose any step of an earlier STAT. */
    const struct sim_message *message = sim_history_find(header->message_id.data);
    bool at_risk = sim_cluster.disaster && (sim_cluster.epoch == 0 || (message && message->before_recovery));
    bool watched = !at_risk && sim_effective() && header->lane == WP__LANE__STAT && machine->level >= 2 &&
                   strcmp(header->sender, header->recipient) != 0 && !sim_recall_sends(header->sender);
    struct page *page = watched ? page_find(header->message_id.data) : NULL;
    if (watched && !page && page_count < PAGES_MAX) {
        page = &pages[page_count++];
        *page = (struct page){.accepted_ms = accepted_ms, .has_deadline = has_deadline(machine, header)};
        memcpy(page->id, header->message_id.data, WP_UUID_SIZE);
        snprintf(page->sender, sizeof page->sender, "%s", header->sender);
        snprintf(page->to, sizeof page->to, "%s", header->team[0] ? header->team : header->recipient);
        page->to_team = header->to_team || header->team[0] || header->to_role;
        page->of_ward = strcmp(header->sender, SIM_WARD_SENDER) == 0;
        page->guaranteed = page->has_deadline && all_upgraded() && sim_ward_ready();
        page->ttl_ms = header->ttl_ms;
        page->has_alert = header->alert.len > 0;
        page->accepted_index = machine->entry_index;
    }
    if (page) {
        const struct wp_mailbox *mailbox = wp_machine_user(machine, person);
        page->level_3 = page->level_3 || machine->level >= 3;
        page->refused = page->refused || refused; /* Its sender is told at once, and gets no receipt. */
        page->for_nurse = page->for_nurse || (page->of_ward && mailbox && mailbox->kind == WP_USER_PERSON);
    }
    if (page && accepted_ms < page->accepted_ms) {
        page->accepted_ms = accepted_ms;
    }
    if (page && !page->of_ward && person.size && !page->order && (page - pages) % 3 == 0 &&
        answer_count < ANSWERS_MAX) {
        answer_plan(page, person);
    }
    return __real_wp_stat_accepted(machine, header, accepted_ms, person);
}

typedef int delivered_fn(struct wp_machine *, const struct wp_mailbox *, const struct wp_device *, uint32_t,
    const struct wp_row *);
delivered_fn __real_wp_stat_delivered, __wrap_wp_stat_delivered;
int __wrap_wp_stat_delivered(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, uint32_t lane, const struct wp_row *row)
{
    int place = sim_effective() ? sim_ward_place(wp_mailbox_key(mailbox)) : -1;
    /* A row that was refused for this person only says that a message is lost. */
    struct page *page =
        place >= 0 && row->receipt_state != WP__RECEIPT_STATE__REFUSED ? page_find(row->id) : NULL;
    if (page) {
        page->phones[place] |= UINT64_C(1) << device->number % 64;
        page->readers |= (uint32_t)!row->receipt_state << place;
    }
    return __real_wp_stat_delivered(machine, mailbox, device, lane, row);
}

void sim_stat_released(const uint8_t *id, int place)
{
    struct page *page = place >= 0 ? page_find(id) : NULL;
    if (page) {
        page->readers |= 1U << place;
    }
}

/* Whether the STAT may have had nobody who could answer it. `machine` is its home. */
static bool may_be_vacant(const struct wp_machine *machine, const struct page *page)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(page->to));
    bool expired = page->ttl_ms && machine->time_ms >= page->accepted_ms + page->ttl_ms;
    return page->level_3 && (page->to_team || page->declined || page->refused || expired || !mailbox ||
                                mailbox->number > MAILBOXES_MAX ||
                                shards[machine->shard].unusable[mailbox->number - 1] >= page->accepted_index);
}

static void end_check(const struct page *page, struct wp_slice person, Wp__ReceiptState state)
{
    int place = sim_ward_place(person);
    if (state == WP__RECEIPT_STATE__CLOSED || state == WP__RECEIPT_STATE__CLOSED_TEAM ||
        state == WP__RECEIPT_STATE__CLOSED_ROLE) {
        if (!page->may_close) {
            sim_breach("I18", "STAT %td is closed, and no operator has asked", page - pages);
        }
    } else if (place < 0 || !page->phones[place]) {
        sim_breach("I18", "STAT %td counts as answered by somebody who never got it", page - pages);
    } else if (!(page->readers >> place & 1)) {
        sim_breach("I18", "STAT %td is ended by somebody who got only a notice", page - pages);
    } else if (state == WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY && place != SIM_WARD_LEGACY &&
               page->for_nurse) {
        sim_breach("I18", "delivery to %.*s settles STAT %td, which is for people", (int)person.size,
            (const char *)person.data, page - pages);
    }
}

static void notice_check(
    const struct wp_machine *machine, struct page *page, struct wp_slice person, Wp__ReceiptState state)
{
    uint64_t at = machine->entry_index << 20 | machine->ordinal;
    page->declined = page->declined || state == WP__RECEIPT_STATE__DECLINED;
    page->refused = page->refused || state == WP__RECEIPT_STATE__REFUSED;
    if (state == WP__RECEIPT_STATE__ACKNOWLEDGED || state == WP__RECEIPT_STATE__ACKNOWLEDGED_COVER ||
        state == WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY || state == WP__RECEIPT_STATE__CLOSED ||
        state == WP__RECEIPT_STATE__CLOSED_TEAM || state == WP__RECEIPT_STATE__CLOSED_ROLE) {
        page->acknowledged_at = page->acknowledged_at ? page->acknowledged_at : at;
        page->by_recipient = page->by_recipient || state == WP__RECEIPT_STATE__ACKNOWLEDGED;
        if (page->of_ward && page->guaranteed) {
            end_check(page, person, state);
        }
    }
    if (state == WP__RECEIPT_STATE__RECALLED || state == WP__RECEIPT_STATE__REPLACED) {
        page->acknowledged_at = page->acknowledged_at ? page->acknowledged_at : at;
        if (!(state == WP__RECEIPT_STATE__RECALLED ? page->may_close : page->has_alert)) {
            sim_breach("I18", "STAT %td is taken back, and its sender has not asked", page - pages);
        }
    }
    if (state != WP__RECEIPT_STATE__OVERDUE && state != WP__RECEIPT_STATE__OVERDUE_TEAM &&
        state != WP__RECEIPT_STATE__OVERDUE_ROLE) {
        return;
    }
    if (machine->time_ms < page->accepted_ms + DEADLINE_MS && !page->has_alert &&
        !may_be_vacant(machine, page)) {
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
    struct page *page = sim_effective() && id ? page_find(id) : NULL;
    if (page && error == WP_E_UNREADABLE) { /* Acknowledging a notice ends only that person's turn. */
        page->declined = true;
    } else if (page && wp_slice_equal(sender, wp_text_slice(page->sender))) {
        notice_check(machine, page, person, state);
    }
    return __real_wp_machine_ended(machine, sender, id, person, state, error);
}

bool sim_stat_answered(const uint8_t *id)
{
    const struct page *page = page_find(id);
    return page && page->acknowledged_at;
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

const char *sim_stat_unanswered(void)
{
    uint32_t alarms = 0, open = 0;
    for (uint32_t i = 0; i < page_count; i++) {
        const struct page *page = &pages[i];
        if (!page->guaranteed || page->acknowledged_at) {
            continue;
        }
        /* A full mailbox takes no notice. */
        bool told =
            page->phones[SIM_WARD_LAST_RESORT] || sim_cluster.mailbox_messages_max < SIM_MAILBOX_ROOMY;
        if (!page->overdue_at || !told) {
            return sim_text("STAT %u for %s is unanswered, and %s", i, page->to,
                page->overdue_at ? "the last resort is not told" : "not overdue");
        }
        open++;
    }
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        alarms += shards[shard].overdue;
    }
    return alarms < open ? sim_text("%u STAT messages are unanswered, and the alarm counts %u", open, alarms)
                         : NULL;
}

const char *sim_stat_stranded(void)
{
    for (uint32_t i = 0; i < page_count && sim_cluster.mailbox_messages_max >= SIM_MAILBOX_ROOMY; i++) {
        const struct page *page = &pages[i];
        bool follows = page->guaranteed && page->for_nurse && !page->to_team && !page->acknowledged_at &&
                       !page->declined && !page->ttl_ms;
        int place = follows ? sim_ward_place(wp_text_slice(page->to)) : -1;
        uint64_t usable = place >= 0 ? sim_ward_phones(place) : 0;
        if (usable && !(page->phones[place] >> (63 - __builtin_clzll(usable)) & 1)) {
            return sim_text("STAT %u is open, and not on the newest usable phone of %s", i, page->to);
        }
    }
    return NULL;
}

/* Any of the newest that the ward has sent, and that `place` has unless that is negative. A run that stays
 * below feature level 3 has no guaranteed ones, and takes the others. */
static struct page *recent_choose(int place)
{
    uint32_t start = (uint32_t)sim_random(RECENT_PAGES);
    for (uint32_t i = 0; i < RECENT_PAGES; i++) {
        uint32_t back = (start + i) % RECENT_PAGES;
        struct page *page = back < page_count ? &pages[page_count - 1 - back] : NULL;
        bool eligible = page && page->of_ward && (page->guaranteed || sim_cluster.last_level < 3);
        if (eligible && (place < 0 || page->phones[place])) {
            return page;
        }
    }
    return NULL;
}

const uint8_t *sim_stat_shown_to(int place, bool *ret_has_text)
{
    const struct page *page = recent_choose(place);
    *ret_has_text = page && page->readers >> place & 1;
    return page ? page->id : NULL;
}

const uint8_t *sim_stat_to_close(const char **ret_name)
{
    struct page *page = recent_choose(-1);
    if (!page) {
        return NULL;
    }
    page->may_close = true;
    *ret_name = page->to;
    return page->id;
}
