/* The moves. Each changes the model, and gives the page the events that the shard's state machine would.
 * Nothing prevents a move from being repeated. */
#include "tests/explore/moves.h"

#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "router/page/decision.h"
#include "tests/explore/moves_acts.h"
#include "tests/explore/moves_people.h"
#include "tests/explore/oracle.h"
#include "tests/explore/pages.h"

static uint64_t due_ms(const struct world *world, uint32_t shard)
{
    if (!world->pages[shard]) {
        return UINT64_MAX;
    }
    return wp_page_due_ms(world->pages[shard]);
}

static uint32_t at_home(const struct world *world, uint32_t subject)
{
    (void)world;
    (void)subject;
    return HOME;
}

static void submit(struct world *world, uint32_t subject)
{
    (void)subject;
    if (!world->pages[HOME]) {
        world->history.round_ms = world->now_ms;
    }
    entry_submit();
}

static uint32_t signal_where(const struct world *world, uint32_t shard)
{
    return shard_if(world->inbox[shard].count > 0, shard);
}

static void signal_arrive(struct world *world, uint32_t shard)
{
    (void)world;
    (void)shard;
    entry_receive();
}

static void transfer_arrive(struct world *world, uint32_t shard)
{
    (void)world;
    (void)shard;
    while (entry_receive()) {
    }
}

/* Timers that are due may fire in any order, but time does not pass one. Signals may take any time. */
static uint32_t timer_where(const struct world *world, uint32_t shard)
{
    uint64_t own_ms = due_ms(world, shard), other_ms = due_ms(world, 1 - shard);
    if (own_ms > world->now_ms && !is_at_rest(world) && !(scenario->events & WITH_DELAYS)) {
        return NOWHERE;
    }
    return shard_if(own_ms != UINT64_MAX && own_ms <= MAX(other_ms, world->now_ms), shard);
}

static void timer_fire(struct world *world, uint32_t shard)
{
    uint64_t time_ms = due_ms(world, shard);
    if (time_ms > world->now_ms && is_at_rest(world)) {
        ORACLES_CALL(idle, world);
    }
    if (time_ms > world->now_ms && !is_at_rest(world) && !is_stat()) {
        world->history.had_outage = true;
    }
    world->now_ms = MAX(world->now_ms, time_ms);
    uint32_t step_count = world->pages[shard]->step_count;
    require(wp_page_is_live(world->pages[shard]), "a timer is set, and the shard would not fire it");
    entry_apply(&(struct wp_page_event){.kind = WP_ON_TIME});
    require(world->pages[shard]->step_count > step_count, "a timer fires, and stays due");
}

static uint32_t any_shard(const struct world *world, uint32_t shard)
{
    (void)world;
    return shard;
}

static void timer_repeat(struct world *world, uint32_t shard)
{
    (void)world;
    (void)shard;
    entry_apply(&(struct wp_page_event){.kind = WP_ON_TIME});
}

static uint32_t fetch_where(const struct world *world, uint32_t person)
{
    return shard_if(world->queued[person], person_shard(person));
}

void phone_store(struct world *world, uint32_t person)
{
    unsigned queued = world->queued[person];
    world->stored[person] |= queued;
    world->queued[person] = 0;
    ORACLES_CALL(observe, world);
    if (queued & HAS_MESSAGE) {
        entry_apply(
            &(struct wp_page_event){WP_ON_DELIVERED, .delivered = {person_name(person), "phone", false}});
    }
    if (queued & HAS_NOTICE) {
        entry_apply(
            &(struct wp_page_event){WP_ON_DELIVERED, .delivered = {person_name(person), "phone", true}});
    }
}

static bool answers_by_act(void)
{
    return !is_stat() && scenario->head.rules->keeps_status;
}

/* Below STAT, only a forward or a page that climbs can be declined. */
static uint32_t acknowledge_where(const struct world *world, uint32_t person)
{
    unsigned has = world->queued[person] | world->stored[person];
    bool is_forwarded = world->forwarded & BIT(person);
    if (is_stat()) {
        return shard_if(has || is_forwarded, person_shard(person));
    }
    if (answers_by_act()) {
        return has_takers() ? act_where(world, person) : NOWHERE;
    }
    return shard_if(has_takers() && (has & HAS_ANY_TEXT || is_forwarded), person_shard(person));
}

static uint32_t decline_where(const struct world *world, uint32_t person)
{
    if (scenario->head.climbs || answers_by_act()) {
        return acknowledge_where(world, person);
    }
    bool has_stat = is_stat() && (world->queued[person] || world->stored[person]);
    return shard_if(has_stat || world->forwarded & BIT(person), person_shard(person));
}

/* `opens`: the person looks at the text first, if the phone has it. */
static void answer(struct world *world, uint32_t person, enum wp_page_answer_kind kind, bool opens)
{
    struct history *history = &world->history;
    phone_store(world, person);
    bool has_read = opens && (world->stored[person] & HAS_ANY_TEXT || world->forwarded & BIT(person));
    const struct wp_page_event event = {WP_ON_ANSWER,
        .answer = {kind, person_name(person), "phone", world->phone_ms[person], .opened = has_read}};
    if (world->forwarded & BIT(person) && !answer_is_found(world, &event)) {
        return;
    }
    bool takes = kind == WP_ANSWER_ACKNOWLEDGE && has_read;
    if (is_stat() && takes) {
        history->readers |= BIT(person);
    } else if ((is_stat() && history->rung & BIT(person)) || (scenario->head.climbs && !takes)) {
        history->passed |= BIT(person);
    }
    answer_note(world, person, takes);
    ORACLES_CALL(observe, world);
    entry_apply(&event);
}

static void acknowledge(struct world *world, uint32_t person)
{
    if (answers_by_act()) {
        answer_note(world, person, true);
        ORACLES_CALL(observe, world);
        act_take(world, person);
        return;
    }
    answer(world, person, WP_ANSWER_ACKNOWLEDGE, true);
}

static uint32_t unopened_where(const struct world *world, uint32_t person)
{
    return shard_if((world->queued[person] | world->stored[person]) & HAS_TEXT, person_shard(person));
}

static void unopened_acknowledge(struct world *world, uint32_t person)
{
    world->history.unopened |= BIT(person);
    answer(world, person, WP_ANSWER_ACKNOWLEDGE, false);
}

/* A phone repeats the acknowledgement that a restore has lost, once it has the page again. */
static void phone_fetch(struct world *world, uint32_t person)
{
    phone_store(world, person);
    if (world->history.earlier_readers & BIT(person) && world->stored[person] & HAS_TEXT) {
        acknowledge(world, person);
    }
}

static void decline(struct world *world, uint32_t person)
{
    if (answers_by_act()) {
        world->history.passed |= BIT(person);
        ORACLES_CALL(observe, world);
        act_decline(world, person);
        return;
    }
    answer(world, person, WP_ANSWER_DECLINE, true);
}

static void recall(struct world *world, uint32_t subject)
{
    (void)subject;
    world->history.recalled = true;
    struct wp_page_event event = {WP_ON_RECALL, .recall.reason = WP_RECALL_PERSON};
    if (scenario->head.from_system) {
        event.recall.reason = WP_RECALL_CANCELLED;
    }
    entry_apply(&event);
}

static uint32_t close_where(const struct world *world, uint32_t subject)
{
    (void)world;
    (void)subject;
    return shard_if(is_stat(), HOME);
}

static void sender_close(struct world *world, uint32_t subject)
{
    (void)subject;
    world->history.closed_by_sender = true;
    entry_apply(&(struct wp_page_event){WP_ON_CLOSE, .close = {scenario->head.sender, "phone"}});
}

static uint32_t restore_where(const struct world *world, uint32_t subject)
{
    const struct history *history = &world->history;
    if (history->sender_saw_end || history->recalled || history->closed_by_sender) {
        return NOWHERE;
    }
    return at_home(world, subject);
}

/* The cluster forgets the page, and the sender's phone raises it again under a new id. */
static void restore(struct world *world, uint32_t subject)
{
    page_free(world->pages[HOME]);
    const struct history history = {.sent_ms = world->now_ms,
        .steady = UINT8_MAX,
        .earlier_readers = world->history.readers | world->history.earlier_readers};
    world->history = history;
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        world->pages[shard] = NULL;
        world->page_hashes[shard] = world->has_text[shard] = 0;
    }
    memset(world->inbox, 0, sizeof world->inbox);
    memset(world->queued, 0, sizeof world->queued);
    memset(world->stored, 0, sizeof world->stored);
    ORACLES_CALL(observe, world);
    submit(world, subject);
}

static void time_lose(struct world *world, uint32_t subject)
{
    (void)subject;
    struct history *history = &world->history;
    uint8_t rounds = history->rounds;
    bool was_open = !history->sender_saw_end;
    history->steady = 0; /* In doubt, it may escalate early. */
    entry_apply(&(struct wp_page_event){WP_ON_TIME_LOST, .time_lost.before_ms = world->now_ms});
    require(!was_open || rounds + 1U == ROUNDS || history->rounds > rounds,
        "an unknown time has passed, and it does not escalate");
}

static uint32_t correction_where(const struct world *world, uint32_t subject)
{
    (void)subject;
    const struct history *history = &world->history;
    return shard_if(!history->was_replaced && !history->recalled, HOME);
}

/* The new page is judged as the old one was, and must take over its place. */
static void correct(struct world *world, uint32_t subject)
{
    (void)subject;
    const struct history before = world->history;
    world->history = (struct history){.sent_ms = world->now_ms,
        .round_ms = world->now_ms,
        .was_replaced = true,
        .turn_came = before.turn_came | before.entitled,
        .steady = UINT8_MAX};
    if (!is_stat()) {
        world->history.owner = before.opened;
        entry_replace();
        return;
    }
    if (scenario->head.rules->lists_people) {
        world->history.owner = before.readers;
    }
    if (!before.sender_saw_end) {
        world->history.earlier_rounds = before.rounds;
        world->history.earlier_round_ms = before.round_ms;
    }
    if (!before.sender_saw_end && before.rounds == 0) {
        world->history.round_ms = before.round_ms;
    }
    ORACLES_CALL(observe, world);
    entry_replace();
    require(!before.sender_saw_overdue || before.sender_saw_end || wp_page_overdue(world->pages[HOME]->state),
        "a replacement switches the alarm off");
}

/* A round that was over while nothing was owed follows at once. */
static void owner_note(struct world *world, uint32_t person)
{
    struct history *history = &world->history;
    history->owner |= BIT(person);
    if (!is_stat()) {
        history->reached_at_rest = false;
        history->had_outage |= world->now_ms > history->round_ms + UINT64_C(1000) * URGENT_WAIT_S;
    }
}

static uint32_t owner_where(const struct world *world, uint32_t person)
{
    return shard_if(!world->history.owner && person == BOB, HOME);
}

/* Bob is on the other shard, and can also be the holder or the fallback. This can come at any time, even
 * after the page has ended. */
static void owner_learn(struct world *world, uint32_t person)
{
    struct wp_page_event event = {WP_ON_READERS,
        .people = {.call.named_ms = world->history.sent_ms, .list = wp_page_people_one(person_name(person))}};
    owner_note(world, person);
    entry_apply(&event);
    event.kind = WP_ON_OWNERS;
    entry_apply(&event);
}

static uint32_t stale_where(const struct world *world, uint32_t person)
{
    return shard_if(world->earlier.stored[person] & HAS_TEXT, person_shard(person));
}

/* That is no answer to the new text. */
static void stale_acknowledge(struct world *world, uint32_t person)
{
    if (scenario->head.rules->lists_people) {
        owner_note(world, person);
    }
    entry_apply_earlier(
        &(struct wp_page_event){WP_ON_ANSWER, .answer = {WP_ANSWER_ACKNOWLEDGE, person_name(person), "phone",
                                                  world->phone_ms[person], .opened = true}});
}

static uint32_t expiry_where(const struct world *world, uint32_t person)
{
    return shard_if(!is_stat() && world->queued[person] & HAS_MESSAGE, person_shard(person));
}

static void copy_expire(struct world *world, uint32_t person)
{
    world->queued[person] &= ~HAS_MESSAGE;
    entry_lose(person, WP_OK);
}

static void operator_close(struct world *world, uint32_t subject)
{
    (void)subject;
    world->history.closed = true;
    entry_apply(&(struct wp_page_event){.kind = WP_ON_CLOSE});
}

/* A shard gives changes of people only to its active pages, and to those that may follow their role. */
static void change_apply(const struct world *world, uint32_t shard, const struct wp_page_event *event)
{
    const struct wp_page *page = world->pages[shard];
    if (page && (wp_page_is_active(page) || wp_page_follow_end_ms(page))) {
        entry_apply(event);
    }
}

static uint32_t hand_over_where(const struct world *world, uint32_t person)
{
    return shard_if(person != world->holder && (person == ANN || person == BOB || person == NOBODY), HOME);
}

static void hand_over(struct world *world, uint32_t person)
{
    Wp__RoleEntry holder = WP__ROLE_ENTRY__INIT;
    Wp__RecordRole role = WP__RECORD_ROLE__INIT;
    struct wp_page_event event = {WP_ON_HOLDER_CHANGED, .hand_over = {ROLE, &role, .former = ""}};
    if (world->holder != NOBODY) {
        event.hand_over.former = person_name(world->holder);
    }
    if (person != NOBODY) {
        holder.address = wp_lend_text(person_name(person));
        role.holder = &holder;
    }
    world->holder = (uint8_t)person;
    ORACLES_CALL(observe, world);
    change_apply(world, HOME, &event);
}

static uint32_t membership_where(const struct world *world, uint32_t person)
{
    (void)world;
    return shard_if(person == CAL || person == DEE, TEAM_SHARD);
}

static void membership_change(struct world *world, uint32_t person)
{
    world->members ^= BIT(person);
    ORACLES_CALL(observe, world);
    const struct wp_page_event event = {WP_ON_TEAM_CHANGED,
        .team = {TEAM, 0, wp_page_people_one(person_name(person)), .joined = world->members & BIT(person)}};
    change_apply(world, TEAM_SHARD, &event);
}

static uint32_t staff_where(const struct world *world, uint32_t person)
{
    return shard_if(!(world->left & BIT(person)), person_shard(person));
}

/* The message itself comes back with `error`. A notice passes to the next phone, without the text. */
static void phone_remove(struct world *world, uint32_t person, int error)
{
    change_apply(world, person_shard(person),
        &(struct wp_page_event){WP_ON_DEVICES_CHANGED, .party.person = person_name(person)});
    if (world->queued[person] & HAS_MESSAGE) {
        entry_lose(person, error);
        if (error == WP_E_STALE_DEVICES && scenario->head.resendable) {
            ORACLES_CALL(
                receipt, world, scenario->head.sender, WP__RECEIPT_STATE__RESEND, person_name(person), WP_OK);
        }
    }
    world->queued[person] &= HAS_NOTICE | HAS_REROUTE;
    world->stored[person] = world->earlier.stored[person] = world->earlier.queued[person] = 0;
    world->forwarded &= ~BIT(person);
    world->earlier.forwarded &= ~BIT(person);
    for (uint32_t i = 0; i < LINKS && !world->queued[person]; i++) {
        world->history.links[i].has &= ~BIT(person);
    }
}

static void leave(struct world *world, uint32_t person)
{
    world->left |= BIT(person);
    ORACLES_CALL(observe, world);
    phone_remove(world, person, WP_E_UNKNOWN_RECIPIENT);
    world->queued[person] = 0;
}

static uint32_t replace_where(const struct world *world, uint32_t person)
{
    return shard_if(has_key_part(world, person), person_shard(person));
}

/* The new phone has the old one's name. It is younger than all that went before, and older than what follows.
 */
static void phone_replace(struct world *world, uint32_t person)
{
    if (scenario->head.awaits_opening) {
        world->now_ms++; /* The cluster takes a key part of the same millisecond for the new phone's. */
    }
    world->phone_ms[person] = world->now_ms++;
    phone_remove(world, person, WP_E_STALE_DEVICES);
}

const struct move moves[] = {
    {"the sender submits it", ONCE, WITH_REPEATS, false, at_home, submit},
    {"the signals of one entry arrive at shard", FOR_SHARDS, 0, true, signal_where, transfer_arrive},
    {"a timer fires at shard", FOR_SHARDS, 0, true, timer_where, timer_fire},
    {"a transfer is split, and one signal arrives at shard", FOR_SHARDS, WITH_REPEATS, false, signal_where,
        signal_arrive},
    {"the command for timers is repeated at shard", FOR_SHARDS, WITH_REPEATS, false, any_shard, timer_repeat},
    {"it is fetched by the phone of", FOR_PEOPLE, 0, false, fetch_where, phone_fetch},
    {"it is opened by", FOR_PEOPLE, WITH_OPENING, false, open_where, page_open},
    {"it is acknowledged by", FOR_PEOPLE, 0, false, acknowledge_where, acknowledge},
    {"it is declined by", FOR_PEOPLE, 0, false, decline_where, decline},
    {"the sender takes it back", ONCE, WITH_ENDS, false, at_home, recall},
    {"an operator closes it", ONCE, WITH_ENDS, false, close_where, operator_close},
    {"its notice is acknowledged, with the text unopened, by", FOR_PEOPLE, WITH_UPHEAVALS, false,
        unopened_where, unopened_acknowledge},
    {"the sender closes it", ONCE, WITH_UPHEAVALS, false, at_home, sender_close},
    {"a backup is restored", ONCE, WITH_UPHEAVALS, false, restore_where, restore},
    {"the clocks step, and an unknown time has passed", ONCE, WITH_UPHEAVALS, false, at_home, time_lose},
    {"the laboratory corrects it", ONCE, WITH_CORRECTION, false, correction_where, correct},
    {"the earlier text is acknowledged by", FOR_PEOPLE, WITH_CORRECTION, false, stale_where,
        stale_acknowledge},
    {"the home learns that the corrected STAT was acknowledged by", FOR_PEOPLE, WITH_OWNER, true, owner_where,
        owner_learn},
    {"the copy expires for", FOR_PEOPLE, WITH_EXPIRY, false, expiry_where, copy_expire},
    {"the role passes to", FOR_PEOPLE_OR_NOBODY, 0, false, hand_over_where, hand_over},
    {"the team is left or joined by", FOR_PEOPLE, WITH_TEAM, false, membership_where, membership_change},
    {"the hospital is left by", FOR_PEOPLE, WITH_LEAVERS, false, staff_where, leave},
    {"a new phone is given to", FOR_PEOPLE, WITH_NEW_PHONES, false, replace_where, phone_replace},
    {"it is forwarded to bob by", FOR_USERS, WITH_FORWARDS, false, to_bob_where, to_bob_forward},
    {"it is forwarded to cal by", FOR_USERS, WITH_FORWARDS, false, to_cal_where, to_cal_forward},
    {"the forward is undone that went to", FOR_PEOPLE, WITH_FORWARDS, false, undo_where, forward_undo},
    {"a message is linked by", FOR_USERS, WITH_LINKS, false, link_where, link_write},
    {"its writer recalls message", FOR_LINKS, WITH_LINKS, false, link_recall_where, link_recall},
    {"the follow-ups are opened by", FOR_PEOPLE, WITH_LINKS, false, follow_ups_where, follow_ups_open},
    {"an act opens it, by", FOR_USERS, WITH_ACTS, false, act_where, act_open},
    {"an act takes it, by", FOR_USERS, WITH_ACTS, false, act_where, act_take},
    {"an act declines it, by", FOR_USERS, WITH_ACTS, false, act_where, act_decline},
    {"an act finishes it, by", FOR_USERS, WITH_ACTS, false, act_where, act_finish},
    {"an act writes an Urgent text, by", FOR_USERS, WITH_ACTS, false, text_where, act_write},
    {"an act corrects it", ONCE, WITH_ACTS, false, heading_where, act_correct},
    {"an act forwards it to bob, by", FOR_USERS, WITH_ACTS, false, text_where, act_forward_to_bob},
    {"an act forwards it to cal, by", FOR_USERS, WITH_ACTS, false, text_where, act_forward_to_cal},
    {0},
};

uint32_t move_subject_count(const struct move *move)
{
    static const uint32_t counts[] = {[ONCE] = 1,
        [FOR_SHARDS] = SHARDS,
        [FOR_PEOPLE] = PEOPLE,
        [FOR_PEOPLE_OR_NOBODY] = PEOPLE + 1,
        [FOR_USERS] = USERS,
        [FOR_LINKS] = LINKS};
    return counts[move->subjects];
}

void move_play(struct world *world, const struct move *move, uint32_t subject, uint32_t shard)
{
    entry_begin(world, shard);
    move->play(world, subject);
    ORACLES_CALL(observe, world);
    entry_end();
    const struct wp_page *page = world->pages[HOME];
    require(
        !page->head.rules->keeps_status || !page->status.is_homeless, "a page of level 7 loses its status");
    if (!is_at_rest(world)) {
        return;
    }
    uint64_t next_ms = MIN(due_ms(world, 0), due_ms(world, 1));
    struct rest rest = {.waits = next_ms != UINT64_MAX, .is_due = next_ms <= world->now_ms};
    if (scenario->head.awaits_opening && next_ms == world->history.sent_ms + WP_PAGE_FOLLOW_MS &&
        !rest.is_due) {
        rest.waits = false;
    }
    for (uint32_t i = 0; i < SHARDS; i++) {
        rest.resends = rest.resends || (world->pages[i] && world->pages[i]->timer.resend_ms);
    }
    ORACLES_CALL(at_rest, world, rest);
}
