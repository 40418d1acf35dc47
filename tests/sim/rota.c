/* Every replica takes each step of a message, so only the first to do so is checked. Sets of users have a bit
 * for each place in the ward. */
#include "tests/sim/rota.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/error.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/paging/notice.h"
#include "router/state/traces/held.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/entries.h"
#include "tests/sim/namings.h"
#include "tests/sim/narrator.h"
#include "tests/sim/openings.h"
#include "tests/sim/orders.h"
#include "tests/sim/pages.h"
#include "tests/sim/ports.h"
#include "tests/sim/screens.h"
#include "tests/sim/staff.h"
#include "tests/sim/stat.h"
#include "tests/sim/ward.h"

#define ACTION(name) WP__COMMAND_ROLE__ACTION__##name
#define ROLES 2U
#define TARGETS 4U /* The roles, then the ward's teams. */
#define MESSAGES_MAX 1024U
#define REROUTES_MAX 4U /* A choice, the fallback, the last resort, and the fallback in its place. */
#define KEYS_MAX 512U
#define REPLACEMENT_HELD_MS 60000U /* It keeps its text for the readers of the pages before it. */
#define FOLLOW_MS (12 * UINT64_C(3600000))
#define SHIFTS 4U
#define LONG_SHIFT_MS 3600000U

SIM_CHECK(i40_order, "I40-order", "a step of a role fires, and must be the next one");
SIM_CHECK(i40_not_early, "I40-not-early", "a step fires while somebody could have answered");
SIM_CHECK(i40_holder, "I40-holder",
    "a STAT finds its role vacant, although it has a holder, who must then be unable to answer");
SIM_CHECK(i41_step, "I41-step",
    "a key part of a page to a role is released, while somebody has not had their turn");
SIM_CHECK(
    i41_device, "I41-device", "a key part is released, and must be for the present device of that name");
SIM_CHECK(i41_deleted, "I41-deleted", "a page ends on a shard that has its held parts");
SIM_CHECK(i42_no_step, "I42-no-step", "a STAT to a role is answered while it has a step left");
SIM_CHECK(
    i43_told, "I43-told", "the sender of a message below STAT hears whether anybody at the role got it");
SIM_CHECK(i43_routed, "I43-routed", "a message below STAT to a role is queued for somebody or returned");
SIM_CHECK(i43_holder, "I43-holder",
    "an open STAT has reached the present holder of its role, who is not the first");
SIM_HAZARD(step_early_after_clock_step, "step-early-after-clock-step",
    "a role's step fires early, because the cluster cannot tell how much time has passed");
SIM_HAZARD(holder_passed_over, "holder-passed-over",
    "a STAT with a time to live, or where mailboxes are small, passes over a holder who has a phone");
SIM_HAZARD(holder_lacks_open_stat, "holder-lacks-open-stat",
    "an open STAT has not passed to its role's present holder, where mailboxes are small");

struct sent {
    uint8_t id[WP_UUID_SIZE];
    uint32_t role, home, step_count, fired, seen;
    struct {
        char address[WP_ADDRESS_SIZE];
        uint64_t delay_ms;
        bool is_optional;
    } steps[WP_ROLE_STEPS_MAX + REROUTES_MAX];
    uint64_t accepted_us, accepted_ms, round_ms, created_ms;
    uint32_t generation; /* Of its role, when it was accepted. */
    uint32_t rounds;
    uint64_t since_ms, delays_ms; /* When a page that it replaces began (0: none), and the delays so far. */
    uint32_t reached, targets;    /* Users and TARGETS whose turn has come. */
    uint32_t given, declined, former_holders;
    uint32_t added, overtaken; /* Who got a turn while it was open; who of them had nothing when it ended. */
    bool stat, expires, vacant, routed;
    bool began_vacant;
    bool awaits_delivery; /* Below STAT, it goes on until a device has it, and I45 checks who is shown it. */
    bool is_urgent;
};

static char targets[TARGETS][16] = {"%cardio", "%consultant", "#ward-0", "#ward-1"};

static struct {
    bool present;
    struct sim_order *order;
    struct {
        uint64_t index, created_ms; /* 0: there is no such role. */
        uint32_t generation;
        bool planned;
        int holder;
    } roles[ROLES];
    uint32_t ever[TARGETS];               /* Who has held it, or been a member. */
    uint64_t troubled_us[SIM_WARD_USERS]; /* When the user last had no usable phone. */
    uint64_t first_orders[KEYS_MAX]
                         [SIM_WARD_USERS]; /* Of each alert key's first page that had the user's turn. */
    uint32_t count;
    struct sent messages[MESSAGES_MAX];
} rota;

void sim_rota_begin(bool present)
{
    memset(&rota, 0, sizeof rota);
    rota.present = present;
}

bool sim_rota_present(void)
{
    return rota.present;
}

char *sim_rota_choose(void)
{
    return targets[sim_random(ROLES)] + 1;
}

static char *nurse_choose(void)
{
    return sim_ward_user((int)sim_random(SIM_WARD_NURSES));
}

static Wp__RoleEntry *entry_add(Wp__CommandRole *command, char *address)
{
    Wp__RoleEntry *entry = command->entries[command->n_entries++];
    wp__role_entry__init(entry);
    entry->address = address;
    return entry;
}

static void steps_choose(Wp__CommandRole *command, uint32_t role)
{
    uint32_t first = (uint32_t)sim_random(SIM_WARD_DISPLAY + 1);
    command->action = ACTION(STEPS);
    for (uint32_t i = 0; i < WP_ROLE_STEPS_MAX; i++) {
        char *address = i == 0   ? sim_ward_user((int)first)
                        : i == 1 ? targets[1 - role]
                        : i < 4  ? targets[i]
                                 : sim_ward_user((int)(first + 1) % SIM_WARD_NURSES);
        if (sim_chance(600)) {
            entry_add(command, address)->delay_s = (uint32_t)sim_random(3);
        }
    }
}

/* Short shifts with gaps, and mostly a long one after them. */
static void shifts_choose(Wp__CommandRole *command)
{
    uint64_t time_ms = command->from_ms = sim_wall_ms();
    command->action = ACTION(SHIFTS);
    command->until_ms = time_ms + 2 * (uint64_t)LONG_SHIFT_MS;
    for (uint32_t i = 0; i < SHIFTS; i++) {
        Wp__RoleEntry *shift = entry_add(command, nurse_choose());
        shift->from_ms = time_ms + (sim_chance(150) ? sim_random(1000) : 0);
        shift->until_ms = time_ms =
            shift->from_ms + 1 + (i == SHIFTS - 1 && sim_chance(800) ? LONG_SHIFT_MS : sim_random(2000));
    }
}

static bool change_choose(Wp__CommandRole *command, uint32_t role)
{
    if (!rota.roles[role].created_ms) {
        command->action = ACTION(ADD);
    } else if (!rota.roles[role].planned || sim_chance(15)) {
        shifts_choose(command);
    } else if (sim_chance(40)) {
        steps_choose(command, role);
    } else if (sim_chance(15)) {
        command->action = ACTION(ELIGIBLE);
        for (int place = 1; place < SIM_WARD_NURSES; place++) {
            entry_add(command, sim_ward_user(place));
        }
    } else if (sim_chance(30)) {
        command->action = ACTION(TAKE);
        command->user = command->device = nurse_choose();
        entry_add(command, sim_chance(700) ? command->user : nurse_choose());
    } else if (sim_chance(30)) {
        command->action = ACTION(OVERRIDE_ADD);
        entry_add(command, nurse_choose())->until_ms = sim_wall_ms() + sim_random(3000);
    } else if (sim_chance(20)) {
        command->action = ACTION(OVERRIDE_REMOVE);
        command->id = sim_random(8);
    } else {
        command->action = ACTION(REMOVE);
        return sim_chance(2);
    }
    return true;
}

void sim_rota_step(bool calm)
{
    if (!rota.present || (rota.order && !sim_order_pursue(rota.order))) {
        return;
    }
    Wp__RoleEntry entries[WP_ROLE_STEPS_MAX], *list[WP_ROLE_STEPS_MAX];
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    for (uint32_t i = 0; i < WP_ROLE_STEPS_MAX; i++) {
        list[i] = &entries[i];
    }
    uint32_t role = (uint32_t)sim_random(ROLES);
    command.role = targets[role] + 1;
    command.entries = list;
    rota.order = !calm && change_choose(&command, role)
                     ? sim_ward_order(command.role, WP_COMMAND_ROLE, &command.base)
                     : NULL;
}

static struct sent *sent_find(const uint8_t *id)
{
    for (uint32_t i = sim_effective() ? rota.count : 0; i-- > 0;) {
        if (memcmp(rota.messages[i].id, id, WP_UUID_SIZE) == 0) {
            return &rota.messages[i];
        }
    }
    return NULL;
}

/* It also runs within an entry, whose changes the checks must know of. */
static void targets_look(const struct wp_machine *machine)
{
    for (uint32_t i = 0; i < TARGETS; i++) {
        const struct wp_rota *role = i < ROLES ? wp_machine_role(machine, targets[i] + 1) : NULL;
        const struct wp_team *team =
            i < ROLES ? NULL : wp_machine_team(machine, wp_text_slice(targets[i] + 1));
        const Wp__RoleEntry *holder = role ? wp_rota_span(role, machine->time_ms)->holder : NULL;
        rota.ever[i] |= holder ? sim_ward_bit(holder->address) : 0;
        for (uint32_t k = 0; team && k < team->member_count; k++) {
            rota.ever[i] |= sim_ward_bit((const char *)wp_team_member(machine, team, k).data);
        }
    }
}

/* Somebody's time as a holder or a member can begin and end within one entry. */
typedef int hand_over_fn(struct wp_machine *);
hand_over_fn __real_wp_roles_hand_over, __wrap_wp_roles_hand_over;
int __wrap_wp_roles_hand_over(struct wp_machine *machine)
{
    if (rota.present && sim_effective()) {
        targets_look(machine);
        sim_staff_look(machine, machine->entry_index);
    }
    if (sim_entry_is_new(machine)) {
        sim_namings_look(machine);
    }
    return __real_wp_roles_hand_over(machine);
}

typedef int team_changed_fn(struct wp_machine *, const struct wp_team *, char *const *, size_t, bool);
team_changed_fn __real_wp_stat_team_changed, __wrap_wp_stat_team_changed;
int __wrap_wp_stat_team_changed(
    struct wp_machine *machine, const struct wp_team *team, char *const *users, size_t count, bool joined)
{
    if (rota.present && sim_effective()) {
        targets_look(machine);
    }
    if (sim_effective()) {
        sim_staff_look(machine, machine->entry_index);
    }
    return __real_wp_stat_team_changed(machine, team, users, count, joined);
}

/* A correction of the time may give a role that stays the same another time of creation. */
static void created_note(uint32_t role, uint64_t created_ms, uint32_t generation)
{
    uint64_t before_ms = rota.roles[role].created_ms;
    rota.roles[role].generation = generation;
    for (uint32_t i = 0; before_ms && created_ms && created_ms != before_ms && i < rota.count; i++) {
        if (rota.messages[i].role == role && rota.messages[i].created_ms == before_ms) {
            rota.messages[i].created_ms = created_ms;
        }
    }
    rota.roles[role].created_ms = created_ms;
}

/* Whether the home may keep the text of this queued page for the role's next holder. It does so for a
 * person's page below STAT, until the asker has finished, which the ward's never do. Only devices pass on the
 * text of a homeless page. */
static bool follows_role(const struct wp_machine *machine, const struct wp_page *page)
{
    const struct sim_page *sent = sim_page_find(page->head.id);
    if (!sent || !sent->to_role || !sent->from_person || !sim_page_awaits_opening(sent)) {
        return false;
    }
    return machine->shard == sent->home && page->state == WP_PAGE_ROUTED && !page->status.is_homeless &&
           machine->time_ms < page->head.time_ms + FOLLOW_MS;
}

/* The shard has the page's held parts. */
static void held_check(const struct wp_machine *machine, const struct wp_page *page)
{
    bool may_replace = page->head.alert_order && page->state != WP_PAGE_RECALLED &&
                       machine->time_ms < page->head.time_ms + REPLACEMENT_HELD_MS;
    if (!wp_page_open(page->state) && !may_replace && !follows_role(machine, page)) {
        sim_breach("I41", "shard %u keeps the held parts of page %s, which has ended", machine->shard,
            sim_id_text(page->head.id));
    }
}

void sim_rota_look(const struct wp_machine *machine)
{
    if (!rota.present) {
        return;
    }
    targets_look(machine);
    for (uint32_t i = 0; i < ROLES; i++) {
        const struct wp_rota *role = wp_machine_role(machine, targets[i] + 1);
        if (wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, targets[i] + 1) == machine->shard &&
            machine->applied_index > rota.roles[i].index) {
            const Wp__RoleEntry *holder = role ? wp_rota_span(role, machine->time_ms)->holder : NULL;
            rota.roles[i].index = machine->applied_index;
            created_note(i, role ? role->role->created_ms : 0, role ? role->role->generation : 0);
            rota.roles[i].planned = role && role->role->n_shifts > 0;
            rota.roles[i].holder = holder ? sim_ward_place(wp_text_slice(holder->address)) : -1;
        }
    }
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        rota.troubled_us[place] = sim_ward_phones(place) ? rota.troubled_us[place] : sim_now_us();
    }
    for (const struct wp_held_text *held = LIST_FIRST(&machine->traces.held); held;
        held = LIST_NEXT(held, link)) {
        held_check(machine, &held->trace->page);
    }
}

static void step_add(struct sent *sent, const char *address, uint32_t delay_s, bool is_optional)
{
    snprintf(sent->steps[sent->step_count].address, WP_ADDRESS_SIZE, "%s", address);
    sent->steps[sent->step_count].delay_ms = UINT64_C(1000) * delay_s;
    sent->steps[sent->step_count++].is_optional = is_optional;
}

/* I18 and I45 say which of the steps after the role's own are needed. */
static void steps_expect(const struct wp_machine *machine, struct sent *sent, const Wp__Header *header)
{
    const Wp__RecordRole *role = wp_machine_role(machine, header->recipient)->role;
    uint32_t deadline_s = machine->limits.stat_deadline_s;
    for (size_t i = 0; i < role->n_steps; i++) {
        const Wp__RoleEntry *step = role->steps[i];
        step_add(sent, step->address, step->delay_s ? step->delay_s : deadline_s, false);
    }
    bool has_fallback = !header->skips_fallback;
    if (header->n_reroutes > 0) {
        step_add(sent, header->reroutes[0]->address, deadline_s, true);
    }
    if (has_fallback) {
        step_add(sent, sim_ward_fallback(), deadline_s, true);
    }
    if (sim_cluster.has_last_resort) {
        step_add(sent, SIM_WARD_DESK, deadline_s, false);
    } else if (header->n_reroutes >
               0) { /* A STAT may have skipped it for a fallback where nobody can answer. */
        step_add(sent, header->reroutes[0]->address, deadline_s, true);
    }
    if (has_fallback) {
        step_add(sent, sim_ward_fallback(), deadline_s, true);
    }
}

typedef int hold_fn(struct wp_machine *, const Wp__Header *, struct wp_slice, struct wp_slice);
hold_fn __real_wp_stat_hold, __wrap_wp_stat_hold;
int __wrap_wp_stat_hold(
    struct wp_machine *machine, const Wp__Header *header, struct wp_slice envelope, struct wp_slice parts)
{
    if (rota.present && header->to_role && sim_effective() && !sent_find(header->message_id.data) &&
        wp_machine_role(machine, header->recipient) && rota.count < MESSAGES_MAX) {
        const Wp__RecordRole *role = wp_machine_role(machine, header->recipient)->role;
        struct sent *sent = &rota.messages[rota.count++];
        memcpy(sent->id, header->message_id.data, WP_UUID_SIZE);
        sent->role = strcmp(role->role, targets[0] + 1) != 0;
        sent->home = machine->shard;
        sent->stat = header->lane == WP__LANE__STAT;
        sent->expires = header->ttl_ms != 0;
        sent->accepted_us = sim_now_us();
        sent->accepted_ms = sent->round_ms = sim_elapsed_ms(machine, machine->time_ms);
        sent->created_ms = role->created_ms;
        sent->generation = role->generation;
        sent->is_urgent = header->lane == WP__LANE__URGENT;
        sent->awaits_delivery = !sent->stat && header->sealing == WP__SEALING__GATEWAY;
        steps_expect(machine, sent, header);
    }
    if (rota.present && parts.size > 0) {
        sim_screens_hold(header->message_id.data, machine->shard);
    }
    return __real_wp_stat_hold(machine, header, envelope, parts);
}

/* Whether the user has had a phone ever since the message was accepted, and has not declined it. */
static bool is_able(const struct sent *sent, int place)
{
    return place >= 0 && rota.troubled_us[place] < sent->accepted_us && !(sent->declined >> place & 1);
}

/* When the round began that the next step ends. A replacement may take over one that had begun before it. */
static uint64_t round_began_ms(const struct sent *sent)
{
    if (!sent->since_ms) {
        return sent->round_ms;
    }
    if (!sent->stat) {
        return MIN(sent->round_ms, sent->since_ms + (uint64_t)sent->rounds * SIM_URGENT_DEADLINE_MS);
    }
    return MIN(sent->round_ms, sent->since_ms + sent->delays_ms);
}

static void step_check(const struct wp_machine *machine, struct sent *sent, const char *address)
{
    sim_count(&i40_order);
    while (sent->fired < sent->step_count && sent->steps[sent->fired].is_optional &&
           strcmp(address, sent->steps[sent->fired].address) != 0) {
        sent->fired++;
    }
    if (sent->fired == sent->step_count || strcmp(address, sent->steps[sent->fired].address) != 0) {
        sim_breach("I40", "step %u of page %s goes to %s, whose turn it is not", sent->fired + 1,
            sim_id_text(sent->id), address);
        return;
    }
    bool is_lost = sim_clocks_round_lost(machine, round_began_ms(sent));
    sent->rounds++;
    sent->delays_ms += sent->steps[sent->fired].delay_ms;
    uint64_t now_ms = sim_elapsed_ms(machine, machine->time_ms);
    bool due = now_ms >= sent->round_ms + sent->steps[sent->fired].delay_ms ||
               (sent->since_ms && now_ms >= sent->since_ms + sent->delays_ms);
    if (!sent->stat) {
        due = ((sent->is_urgent || sent->since_ms) && now_ms >= sent->round_ms + SIM_URGENT_DEADLINE_MS) ||
              (sent->since_ms && now_ms >= sent->since_ms + (uint64_t)sent->rounds * SIM_URGENT_DEADLINE_MS);
    }
    if (!sent->vacant && !is_lost) {
        sim_count(&i40_not_early);
    } else if (!sent->vacant && !due) {
        sim_count_page(&step_early_after_clock_step, sent->id);
    }
    if (!sent->vacant && !due && !is_lost) {
        sim_breach("I40", "step %u of page %s fires early", sent->fired + 1, sim_id_text(sent->id));
    } else if (sim_stat_answered(sent->id)) {
        sim_breach("I42", "step %u of page %s fires after its acknowledgement", sent->fired + 1,
            sim_id_text(sent->id));
    }
    sent->fired++;
    sent->vacant = false;
    sent->round_ms = now_ms;
    sent->reached |= sim_ward_bit(address);
    for (uint32_t i = 0; i < TARGETS; i++) {
        sent->targets |= (uint32_t)(strcmp(address, targets[i]) == 0) << i;
    }
}

static bool is_same_role(const struct sent *sent, uint64_t created_ms, uint32_t generation)
{
    return created_ms == sent->created_ms && generation == sent->generation;
}

static void pass_over_check(const struct sent *sent, const char *holder)
{
    sim_count(&i40_holder);
    int place = sim_ward_place(wp_text_slice(holder));
    if (!is_able(sent, place) || sim_screens_is_unreadable(sent->id, place)) {
        return;
    }
    if (sent->expires || sim_cluster.mailbox_messages_max < SIM_MAILBOX_ROOMY) {
        sim_count_page(&holder_passed_over, sent->id);
    } else {
        sim_breach("I40", "page %s passes over %s, who holds the role", sim_id_text(sent->id), holder);
    }
}

static void home_step_check(const struct wp_machine *machine, struct sent *sent, const struct wp_step *step)
{
    const struct wp_rota *role = wp_machine_role(machine, targets[sent->role] + 1);
    const Wp__RoleEntry *holder = NULL;
    if (role && is_same_role(sent, role->role->created_ms, role->role->generation)) {
        holder = wp_rota_span(role, machine->time_ms)->holder;
    }
    if (step->kind == WP_STEP_COVER) {
        step_check(machine, sent, step->name);
    } else if (step->kind == WP_STEP_VACANT) {
        sent->vacant = true;
        /* The phones have not been looked at since a lock, or the acceptance, in this very entry. */
        const struct wp_mailbox *local =
            holder ? wp_machine_user(machine, wp_text_slice(holder->address)) : NULL;
        bool lacks_phone =
            local && (local->deactivated_ms || local->device_count == 0 || wp_mailbox_unreachable(local));
        if (sent->stat && sent->fired == 0 && holder && !lacks_phone) {
            pass_over_check(sent, holder->address);
        }
    } else if (step->kind == WP_STEP_HOLDER && holder) {
        sent->reached |= sim_ward_bit(holder->address);
    } else if (step->kind == WP_STEP_HOLDER && !sent->reached) {
        sent->began_vacant = true;
    } else if (step->kind == WP_STEP_INHERITED) {
        sent->since_ms = sim_elapsed_ms(machine, machine->time_ms) - step->inherit.waited_ms;
        sent->vacant = sent->vacant || step->inherits_alarm; /* I14 checks the alarm. */
    } else if (step->kind == WP_STEP_RECALLED) {
        sent->routed = true;
    } else if (step->kind == WP_STEP_ROUTED || step->kind == WP_STEP_STORED ||
               step->kind == WP_STEP_EXHAUSTED || step->kind == WP_STEP_RETURNED) {
        sent->routed = true;
        if (!sent->awaits_delivery) {
            sim_count(&i43_told);
        }
        if (!sent->awaits_delivery && (step->kind != WP_STEP_RETURNED) != (sent->given != 0)) {
            sim_breach(
                "I43", "the sender of page %s is told wrongly whether anybody got it", sim_id_text(sent->id));
        }
    }
}

/* The ward's alert keys differ in their first two bytes. */
static uint64_t *first_order_of(const struct wp_page_head *head, int place)
{
    return &rota.first_orders[(head->alert[0] << 8 | head->alert[1]) % KEYS_MAX][place];
}

static void turn_note(const struct wp_page_head *head, const char *user)
{
    int place = sim_ward_place(wp_text_slice(user));
    if (place < 0 || !head->alert_order) {
        return;
    }
    uint64_t *first = first_order_of(head, place);
    if (!*first || head->alert_order < *first) {
        *first = head->alert_order;
    }
}

/* Whether the user had a page that this one replaces. */
static bool is_earlier_reader(const struct wp_page_head *head, int place)
{
    return *first_order_of(head, place) && *first_order_of(head, place) < head->alert_order;
}

static void team_round_note(const struct wp_machine *machine, const struct wp_page *page)
{
    uint32_t shards = 1U << machine->shard;
    for (uint32_t i = 0; i < page->peer_count; i++) {
        shards |= (uint32_t)!page->peers[i].for_covers << page->peers[i].shard;
    }
    sim_screens_round(page->head.id, shards);
}

/* A shard serves a new holder at the end of the entry, or after it has waited for a resend. */
static void holders_note(const struct wp_machine *machine, struct sent *sent, const struct wp_page *page,
    const struct wp_step *step)
{
    if (step->kind == WP_STEP_ADDED && wp_page_open(page->state)) {
        sent->added |= sim_ward_bit(step->name);
    }
    for (int place = 0; step->kind == WP_STEP_ROUTED && place < SIM_WARD_NURSES; place++) {
        if (wp_machine_user(machine, wp_text_slice(sim_ward_user(place)))) {
            sent->overtaken |= sent->added & ~sent->given & 1U << place;
        }
    }
}

typedef int trace_store_fn(struct wp_machine *, struct wp_trace *, const struct wp_step *);
trace_store_fn __real_wp_trace_store, __wrap_wp_trace_store;
int __wrap_wp_trace_store(struct wp_machine *machine, struct wp_trace *trace, const struct wp_step *step)
{
    struct sent *sent = sent_find(trace->page.head.id);
    if (sim_entry_is_new(machine)) {
        sim_namings_look(machine);
        sim_pages_step(&trace->page);
        sim_openings_step(machine, trace->page.head.id, step);
    }
    sim_narrate_step(machine, trace->page.head.id, step);
    if (rota.present && trace->held && wp_step_is_outcome(step) && step->kind != WP_STEP_OVERDUE) {
        sim_entry_count(&i41_deleted, trace->page.head.id);
    }
    if (step->kind == WP_STEP_ACCEPTED || step->kind == WP_STEP_ADDED || step->kind == WP_STEP_FORWARDED) {
        turn_note(&trace->page.head, step->name);
    }
    if (rota.present && step->kind == WP_STEP_COVER && trace->page.addressing->has_members) {
        team_round_note(machine, &trace->page);
    }
    if (sent && (step->kind == WP_STEP_DECLINED || step->kind == WP_STEP_NOTICE_ACKNOWLEDGED)) {
        sent->declined |= sim_ward_bit(step->name);
    }
    if (rota.present && step->kind == WP_STEP_STARTED && trace->page.head.alert_order) {
        sim_screens_start(trace->page.head.id, sim_elapsed_ms(machine, trace->page.head.time_ms));
    }
    if (sent && sim_entry_is_new(machine)) {
        holders_note(machine, sent, &trace->page, step);
    }
    if (sent && step->kind == WP_STEP_REMOVED && step->round == 0) {
        sent->former_holders |= sim_ward_bit(step->name);
    }
    if (sent && machine->shard == sent->home && trace->step_count >= sent->seen) {
        sent->seen = trace->step_count + 1;
        home_step_check(machine, sent, step);
    }
    return __real_wp_trace_store(machine, trace, step);
}

bool sim_rota_end_overtook(const uint8_t *id, int place)
{
    const struct sent *sent = sent_find(id);
    return sent && sent->overtaken >> place & 1;
}

bool sim_rota_reached_team(const uint8_t *id)
{
    const struct sent *sent = sent_find(id);
    return sent && sent->targets >> ROLES;
}

bool sim_rota_began_vacant(const uint8_t *id)
{
    const struct sent *sent = sent_find(id);
    return sent && sent->began_vacant;
}

uint32_t sim_rota_turns(const uint8_t *id)
{
    const struct sent *sent = sent_find(id);
    if (!sent) {
        return 0;
    }
    uint32_t reached = sent->reached;
    for (uint32_t i = 0; i < TARGETS; i++) {
        reached |= sent->targets >> i & 1 ? rota.ever[i] : 0;
    }
    return reached;
}

static void part_check(
    const struct wp_machine *machine, const struct wp_page_head *head, const struct wp_key_part *part)
{
    struct sent *sent = sent_find(head->id);
    int place = sim_ward_place(part->user);
    const struct wp_mailbox *owner = wp_machine_user(machine, part->user);
    char name[WP_ADDRESS_SIZE];
    snprintf(name, sizeof name, "%.*s", (int)part->device.size, (const char *)part->device.data);
    const struct wp_device *device = owner ? wp_mailbox_device_named(owner, name) : NULL;
    uint32_t reached = sent ? sim_rota_turns(head->id) : UINT32_MAX;
    if ((reached & SIM_NURSES) != SIM_NURSES) {
        sim_entry_count(&i41_step, head->id);
    }
    sim_entry_count(&i41_device, head->id);
    bool is_early = sent && !(reached >> place & 1) && !is_earlier_reader(head, place);
    if (is_early) {
        sim_breach("I41", "page %s releases a key part of %.*s before their step", sim_id_text(head->id),
            (int)part->user.size, (const char *)part->user.data);
    } else if (!device || device->enrolled->key_id != part->key_id) {
        sim_breach("I41", "page %s releases a key part to %.*s/%s, for which it was not made",
            sim_id_text(head->id), (int)part->user.size, (const char *)part->user.data, name);
    }
}

typedef int queue_fn(struct wp_machine *, const struct wp_notice *, struct wp_mailbox *);
queue_fn __real_wp_notice_queue, __wrap_wp_notice_queue;
int __wrap_wp_notice_queue(
    struct wp_machine *machine, const struct wp_notice *notice, struct wp_mailbox *mailbox)
{
    struct wp_key_parts parts;
    struct sent *sent = sent_find(notice->row.id);
    if (rota.present && sim_effective() && wp_key_parts_read(&parts, notice->envelope) == WP_OK) {
        targets_look(machine);
        for (uint32_t i = 0; i < parts.count; i++) {
            part_check(machine, &notice->trace->page.head, &parts.items[i]);
        }
    }
    if (sent) {
        sent->given |= sim_ward_bit(mailbox->user);
    }
    return __real_wp_notice_queue(machine, notice, mailbox);
}

const char *sim_rota_unfinished(void)
{
    for (uint32_t i = 0; i < rota.count; i++) {
        const struct sent *sent = &rota.messages[i];
        int holder = -1;
        if (is_same_role(sent, rota.roles[sent->role].created_ms, rota.roles[sent->role].generation)) {
            holder = rota.roles[sent->role].holder;
        }
        if (!sent->stat && !sent->routed) {
            return sim_text(
                "page %s to a role is neither queued for anybody nor returned", sim_id_text(sent->id));
        }
        if (!sent->stat) {
            sim_tally(&i43_routed, sent->id);
        } else if (sim_stat_answered(sent->id) && sent->fired < sent->step_count) {
            sim_tally(&i42_no_step, sent->id);
        }
        if (!sent->stat || sim_stat_answered(sent->id) || !is_able(sent, holder)) {
            continue;
        }
        bool is_roomy = sim_cluster.mailbox_messages_max >= SIM_MAILBOX_ROOMY;
        if (is_roomy && (sent->former_holders || sent->began_vacant)) {
            sim_tally(&i43_holder, sent->id);
        }
        if (sent->given >> holder & 1) {
            continue;
        }
        if (is_roomy) {
            return sim_text(
                "page %s is open, and has not passed to the role's holder", sim_id_text(sent->id));
        }
        sim_tally(&holder_lacks_open_stat, sent->id);
    }
    return NULL;
}
