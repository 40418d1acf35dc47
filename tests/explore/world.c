/* The view and the effects of router/page, for the small world. Every signal and every stored step passes
 * through the product's codec. */
#include "tests/explore/world.h"

#include <string.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/error.h"
#include "router/page/codec.h"
#include "router/page/decision.h"
#include "tests/explore/moves_acts.h"
#include "tests/explore/oracle.h"
#include "tests/explore/pages.h"

#define FIRST_PHONE_MS 1U
#define SIGNAL_KINDS_MAX 32768U /* Different signals in one search. */
#define SENT_WITH_NEXT 0x8000U  /* A flag in a signal's id. */
#define REVIEWS_MAX 16U

const char *const round_addresses[ROUNDS] = {ROLE, TEAM, "bob", "desk"};

const struct scenario *scenario;

/* Each different signal is kept once, at the place of its hash. */
static struct {
    uint64_t hash;
    Wp__TraceSignal *message;
} signals[SIGNAL_KINDS_MAX];

static uint32_t viewer; /* The shard of the last view. */
static struct wp_intern names;
static struct wp_page_effects effects;

static struct {
    struct world *world;
    uint32_t shard;
    bool notice_has_text, notice_is_reroute, notice_corrects, in_review, has_sent;
    uint32_t review_count;
    const char *reviews[REVIEWS_MAX];
    bool is_earlier; /* The two pages have changed places in the world. */
    bool confirmed;
} entry;

/* Effects of the earlier page that wait for the end of its event. */
static struct {
    bool hands_over;
    unsigned readers, takers, openers;
} handed;

/* The replacement has the next id. */
static struct wp_page_head head_of(const struct world *world, bool is_earlier)
{
    struct wp_page_head head = scenario->head;
    head.id[0] = world->history.was_replaced && !is_earlier;
    if (head.id[0]) {
        head.time_ms = world->history.sent_ms;
    }
    return head;
}

uint32_t round_wait_s(uint32_t round)
{
    static const uint32_t stat_waits_s[ROUNDS] = {60, 90, 120, 120};
    if (!is_stat()) {
        return URGENT_WAIT_S;
    }
    return stat_waits_s[round];
}

/* With one step, Bob is the fallback. */
static size_t role_step_count(void)
{
    if (scenario->head.from_system && !is_stat()) {
        return 1;
    }
    return 2;
}

unsigned having(const uint8_t contents[PEOPLE], unsigned content)
{
    unsigned people = 0;
    for (enum person person = 0; person < PEOPLE; person++) {
        people |= (unsigned)((contents[person] & content) != 0) << person;
    }
    return people;
}

const char *person_name(enum person person)
{
    static const char *const person_names[] = {"ann", "bob", "cal", "dee", "desk", "nobody"};
    if (person == SENDER) {
        return scenario->head.sender;
    }
    return person_names[person];
}

uint32_t person_shard(enum person person)
{
    return person == BOB || person == DEE;
}

enum person person_named(const char *name)
{
    for (enum person person = 0; person < USERS; person++) {
        const char *known = person_name(person);
        if (known[0] == name[0] && strcmp(known, name) == 0) {
            return person;
        }
    }
    return NOBODY;
}

bool has_key_part(const struct world *world, enum person person)
{
    return person < PEOPLE && world->phone_ms[person] == FIRST_PHONE_MS && !(world->left & BIT(person));
}

static uint32_t view_shard_of(void *context, const char *name)
{
    (void)context;
    if (strcmp(name, &ROLE[1]) == 0) {
        return HOME + 1;
    }
    if (strcmp(name, &TEAM[1]) == 0) {
        return TEAM_SHARD + 1;
    }
    return person_shard(person_named(name)) + 1;
}

static struct wp_page_user view_user(void *context, const char *name)
{
    const struct world *world = context;
    enum person person = person_named(name);
    WP_ASSERT(person != NOBODY && person_shard(person) == entry.shard);
    if (person == SENDER) {
        WP_ASSERT(!scenario->head.from_system);
        return (struct wp_page_user){WP_PAGE_USER_PERSON, .device = "phone"};
    }
    if (world->left & BIT(person)) {
        return (struct wp_page_user){WP_PAGE_USER_PERSON, .deactivated = true};
    }
    return (struct wp_page_user){WP_PAGE_USER_PERSON, .can_acknowledge = true, .has_prekey = true,
        .reports_pages = true, .device_has_prekey = true, .device = "phone",
        .device_created_ms = world->phone_ms[person]};
}

static int view_team(void *context, const char *name, struct wp_page_team *ret_team)
{
    static char *members[PEOPLE];
    const struct world *world = context;
    WP_ASSERT(strcmp(name, &TEAM[1]) == 0 && entry.shard == TEAM_SHARD);
    *ret_team = (struct wp_page_team){.exists = true, .had_person = true, .members.many = members};
    for (enum person person = 0; person < PEOPLE; person++) {
        if (world->members & BIT(person)) {
            members[ret_team->members.count++] = wp_lend_text(person_name(person));
        }
    }
    return WP_OK;
}

static bool view_is_member(void *context, const char *team, const char *person)
{
    const struct world *world = context;
    WP_ASSERT(strcmp(team, &TEAM[1]) == 0);
    return world->members & BIT(person_named(person));
}

static const Wp__RecordRole *view_role(void *context, const char *name)
{
    static Wp__RoleEntry entries[3], *steps[] = {&entries[1], &entries[2]};
    static Wp__RecordRole role;
    const struct world *world = context;
    WP_ASSERT(strcmp(name, &ROLE[1]) == 0 && viewer == HOME);
    for (uint32_t i = 0; i < 2; i++) {
        steps[i]->address = wp_lend_text(round_addresses[i + 1]);
        steps[i]->delay_s = round_wait_s(i);
    }
    role = (Wp__RecordRole){.steps = steps, .n_steps = role_step_count()};
    if (world->holder != NOBODY) {
        role.holder = &entries[0];
        role.holder->address = wp_lend_text(person_name(world->holder));
    }
    return &role;
}

static struct wp_page_covers view_covers(void *context, const char *address)
{
    (void)context;
    (void)address;
    return (struct wp_page_covers){{"", 0}, {"", 0}, {"", 0}};
}

static bool view_has_key_part(void *context, const char *person)
{
    const struct world *world = context;
    return world->has_text[entry.shard] && has_key_part(world, person_named(person));
}

static bool view_is_queued(void *context, const char *person)
{
    const struct world *world = context;
    return world->queued[person_named(person)];
}

/* In the model, the sender never resends. */
static bool view_is_resend_queued(void *context, const char *person)
{
    (void)context;
    (void)person;
    return false;
}

/* In the model, a link's envelope is the set of people who have a key part for their first phone. */
static bool view_opens(void *context, const Wp__RecordLink *message, const char *name)
{
    enum person person = person_named(name);
    return message->envelope.len > 0 && message->envelope.data[0] & BIT(person) &&
           (person == SENDER || has_key_part(context, person));
}

static bool view_is_flooded(void *context, const char *sender, bool is_backlog)
{
    (void)context;
    (void)sender;
    (void)is_backlog;
    return false;
}

static enum wp_presence view_presence(void *context, const char *person)
{
    const struct world *world = context;
    return world->left & BIT(person_named(person)) ? WP_ABSENT : WP_PRESENT;
}

struct wp_page_world world_view(const struct world *world, uint32_t shard)
{
    /* No page here has a team's epoch, so none asks for newcomers. */
    static const struct wp_page_view view = {view_shard_of, view_user, view_team, view_is_member, NULL,
        view_role, view_covers, view_has_key_part, view_is_queued, view_is_resend_queued, view_opens,
        view_is_flooded, view_presence};
    viewer = shard;
    return (struct wp_page_world){.now_ms = world->now_ms,
        .shard = shard + 1,
        .shard_count = SHARDS,
        .deadline_s = round_wait_s(ROUNDS - 1),
        .urgent_deadline_s = URGENT_WAIT_S,
        .fallback = {round_addresses[role_step_count() + 1], 0},
        .last_resort = round_addresses[ROUNDS - 1],
        .holds_text = world->has_text[shard],
        .names = &names,
        .view = &view,
        .context = (void *)(uintptr_t)world};
}

struct world world_make(void)
{
    static bool has_names;
    if (!has_names) {
        wp_intern_init(&names);
        has_names = true;
    }
    for (uint32_t id = 0; id < SIGNAL_KINDS_MAX; id++) {
        if (signals[id].message) {
            wp__trace_signal__free_unpacked(signals[id].message, NULL);
            signals[id].message = NULL;
        }
    }
    struct world world;
    memset(&world, 0, sizeof world);
    world.now_ms = world.history.sent_ms = SENT_MS;
    world.holder = (uint8_t)scenario->first_holder;
    world.members = BIT(CAL) | BIT(DEE);
    for (enum person person = 0; person < PEOPLE; person++) {
        world.phone_ms[person] = FIRST_PHONE_MS;
    }
    world.history.steady = UINT8_MAX;
    ORACLES_CALL(observe, &world);
    return world;
}

uint64_t world_hash(const struct world *world)
{
    return XXH3_64bits(world, offsetof(struct world, pages));
}

static void signal_send(uint32_t shard, const struct wp_page_event *event, bool with_text)
{
    static Wp__RecordHeld text = WP__RECORD_HELD__INIT;
    struct world *world = entry.world;
    struct wp_page_signal signal;
    uint8_t packed[512];
    const struct wp_page_head head = head_of(world, entry.is_earlier);
    wp_page_signal_encode(&head, event, &signal);
    if (with_text && world->has_text[entry.shard]) {
        signal.message.held = &text;
    }
    size_t size = wp__trace_signal__pack(&signal.message, packed);
    WP_ASSERT(size <= sizeof packed);
    uint64_t hash = XXH3_64bits(packed, size);
    uint32_t id = hash % SIGNAL_KINDS_MAX;
    for (uint32_t tries = 0; signals[id].message && signals[id].hash != hash; tries++) {
        WP_ASSERT(tries < SIGNAL_KINDS_MAX);
        id = (id + 1) % SIGNAL_KINDS_MAX;
    }
    if (!signals[id].message) {
        signals[id].hash = hash;
        signals[id].message = wp__trace_signal__unpack(NULL, size, packed);
    }
    WP_ASSERT(shard != entry.shard && world->inbox[shard].count < SIGNALS_MAX);
    if (entry.has_sent) {
        world->inbox[shard].ids[world->inbox[shard].count - 1] |= SENT_WITH_NEXT;
    }
    world->inbox[shard].ids[world->inbox[shard].count++] = (uint16_t)id;
    entry.has_sent = true;
}

static void people_send(const struct wp_page_effect *effect)
{
    const struct wp_page_people *all = &effect->send.event.people.list;
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        char *here[PEOPLE];
        struct wp_page_event event = effect->send.event;
        event.people.list = (struct wp_page_people){.many = here};
        for (size_t i = 0; i < all->count; i++) {
            char *name = wp_page_people_names(all)[i];
            if (person_shard(person_named(name)) == shard) {
                here[event.people.list.count++] = name;
            }
        }
        if (event.people.list.count > 0 && shard == entry.shard) {
            entry_apply(&event);
        } else if (event.people.list.count > 0) {
            signal_send(shard, &event, effect->send.with_text);
        }
    }
}

static void step_store(const struct wp_step *step)
{
    const Wp__Step stored = wp_step_encode(step);
    struct wp_step loaded;
    WP_ASSERT(wp_step_decode(&stored, &loaded) && loaded.kind == step->kind && loaded.round == step->round);
    if (step->kind == WP_STEP_COVER && !entry.is_earlier) {
        ORACLES_CALL(round, entry.world, step->name);
    }
}

static void notice_queue(enum person person, bool as_message)
{
    struct world *world = entry.world;
    bool with_text = entry.notice_has_text && has_key_part(world, person);
    if (with_text) {
        const struct wp_step released = {WP_STEP_RELEASED, .name = person_name(person), .device = "phone"};
        entry_apply(&(struct wp_page_event){WP_ON_NOTE, .step = released});
    }
    unsigned content = HAS_NOTICE;
    if (as_message) {
        WP_ASSERT(with_text);
        content = HAS_MESSAGE;
    } else if (with_text && entry.notice_corrects) {
        content |= HAS_CORRECTION;
    } else if (with_text) {
        content |= HAS_NOTICE_TEXT;
    }
    if (entry.notice_is_reroute) {
        content |= HAS_REROUTE;
    }
    world->queued[person] |= content;
    if (entry.is_earlier) {
        world->history.turn_came |= BIT(person);
        return;
    }
    ORACLES_CALL(queued, world, person, content);
    if (scenario->events & (WITH_OPENING | WITH_LINKS)) {
        world->history.given |= BIT(person);
    }
}

static void notice_open(const struct wp_page_people *people, enum wp_notice_reason reason)
{
    entry.notice_is_reroute = reason == WP_NOTICE_OVERDUE && scenario->head.lane != WP__LANE__STAT;
    entry.notice_corrects = reason == WP_NOTICE_REPLACED && scenario->head.lane != WP__LANE__STAT;
    entry.notice_has_text = false;
    for (size_t i = 0; i < people->count; i++) {
        entry.notice_has_text |= view_has_key_part(entry.world, wp_page_people_names(people)[i]);
    }
}

static void notice_offer(struct wp_page_event event)
{
    event.turn.has_text = entry.notice_has_text;
    entry_apply(&event);
}

static void receipt_give(const struct wp_page_effect *effect)
{
    if (!entry.is_earlier) {
        ORACLES_CALL(receipt, entry.world, effect->receipt.user, effect->receipt.state, effect->receipt.name,
            effect->receipt.error);
    }
    if (effect->receipt.state == WP__RECEIPT_STATE__REFUSED && person_named(effect->receipt.name) < PEOPLE) {
        entry_lose(person_named(effect->receipt.name), effect->receipt.error);
    }
}

static void readers_note(uint32_t first, uint32_t end)
{
    const struct wp_page *page = entry.world->pages[entry.shard];
    for (const struct wp_party_contact *contact = page->parties.contacts + first;
        contact < page->parties.contacts + end; contact++) {
        if (wp_page_reader_since(page, contact, entry.world->now_ms)) {
            handed.readers |= BIT(person_named(wp_party_of(&page->parties, contact)->name));
        }
    }
    for (uint32_t i = 0; page->head.rules->lists_people && i < page->parties.count; i++) {
        const struct wp_party *party = &page->parties.items[i];
        if (!wp_page_owner_since(page, party, entry.world->now_ms)) {
            continue;
        }
        if (wp_page_owner_only_opened(party)) {
            handed.openers |= BIT(person_named(party->name));
        } else {
            handed.takers |= BIT(person_named(party->name));
        }
    }
}

static void link_send(const struct wp_page_effect *effect)
{
    uint32_t number = effect->link.number;
    const struct link *link = &entry.world->history.links[number];
    uint8_t id[WP_UUID_SIZE] = {(uint8_t)number}, parts = entry.world->link_parts[number];
    Wp__RecordLink message = WP__RECORD_LINK__INIT;
    message.id = wp_lend_bytes(id, sizeof id);
    message.writer = wp_lend_text(person_name(link->writer));
    message.recalled = link->is_recalled;
    message.envelope = wp_lend_bytes(&parts, parts != 0);
    struct wp_page_event event = effect->link.event;
    event.message = &message;
    uint32_t shard = person_shard(person_named(event.people.list.one));
    if (shard == entry.shard) {
        entry_apply(&event);
    } else {
        signal_send(shard, &event, false);
    }
}

static void link_queue(const struct wp_page_event *event)
{
    const Wp__RecordLink *message = event->message;
    const char *name = wp_page_people_names(&event->people.list)[0];
    if (scenario->events & WITH_ACTS) {
        act_copy_note(entry.world, event, person_named(name));
    } else if (message->recalled) {
        link_oracle_recalled(entry.world, message->id.data[0], person_named(name));
    } else {
        link_oracle_queued(
            entry.world, message->id.data[0], person_named(name), view_opens(entry.world, message, name));
    }
}

static void inform(const struct wp_page_effect *effect)
{
    if (entry.is_earlier || effect->inform.call.reason == WP_CALL_SENDER_GONE) {
        return; /* The sender's own warning is checked. */
    }
    if (effect->inform.call.reason == WP_CALL_FORWARD_STRANDED) {
        forward_oracle_informed(entry.world, person_named(effect->inform.call.missed));
    } else {
        owner_oracle_informed(
            entry.world, person_named(effect->inform.person), person_named(effect->inform.call.missed));
    }
}

static void effect_apply(const struct wp_page_effect *effect)
{
    switch (effect->kind) {
    case WP_DO_STORE:
        step_store(&effect->step);
        break;
    case WP_DO_RECEIPT:
        receipt_give(effect);
        break;
    case WP_DO_REVIEW:
        entry.in_review = true;
        if (effect->review.person) {
            WP_ASSERT(entry.review_count < REVIEWS_MAX);
            entry.reviews[entry.review_count++] = effect->review.person;
        }
        break;
    case WP_DO_RAISE:
        entry_apply(&effect->event);
        break;
    case WP_DO_SEND:
        signal_send(effect->send.shard - 1, &effect->send.event, effect->send.with_text);
        break;
    case WP_DO_SEND_PEOPLE:
        people_send(effect);
        break;
    case WP_DO_KEEP_TEXT:
        entry.world->has_text[entry.shard] = true;
        break;
    case WP_DO_WITHDRAW:
        /* A person's recall follows, and takes the message's place. */
        entry.world->queued[person_named(effect->withdraw.person)] &=
            HAS_MESSAGE * effect->withdraw.spare_text;
        break;
    case WP_DO_NOTICE_OPEN:
        notice_open(&effect->notice.people, effect->notice.reason);
        break;
    case WP_DO_NOTICE_OFFER:
        notice_offer(effect->event);
        break;
    case WP_DO_NOTICE_QUEUE:
        notice_queue(person_named(effect->queue.person), effect->queue.as_message);
        break;
    case WP_DO_HAND_OVER:
        handed.hands_over = true;
        break;
    case WP_DO_PASS_READERS:
        readers_note(effect->readers.first, effect->readers.end);
        break;
    case WP_DO_CONFIRM:
        entry.confirmed = true;
        break;
    case WP_DO_LINK_SEND:
        link_send(effect);
        break;
    case WP_DO_LINK_QUEUE:
        link_queue(&effect->link.event);
        break;
    case WP_DO_LINK_WARN:
        require(!wp_page_is_decided(entry.world->pages[HOME]), "a receipt repeats the status's warning");
        if (!(scenario->events & WITH_ACTS)) {
            link_oracle_warned(entry.world, effect->link.number);
        }
        break;
    case WP_DO_INFORM:
        inform(effect);
        break;
    default:
        WP_ASSERT(effect->kind == WP_DO_COUNT || effect->kind == WP_DO_LINK_KEEP ||
                  effect->kind == WP_DO_NOTICE_CLOSE || effect->kind == WP_DO_RECIPIENT);
        break;
    }
}

void entry_begin(struct world *world, uint32_t shard)
{
    entry.world = world;
    entry.shard = shard;
    entry.in_review = entry.has_sent = false;
    entry.review_count = 0;
    if (world->pages[shard]) {
        world->pages[shard] = page_copy(world->pages[shard]);
    }
    if (world->earlier_pages[shard]) {
        world->earlier_pages[shard] = page_copy(world->earlier_pages[shard]);
    }
}

void entry_apply(const struct wp_page_event *event)
{
    struct wp_page *page = entry.world->pages[entry.shard];
    if (!page) {
        return;
    }
    const struct wp_page_world world = world_view(entry.world, entry.shard);
    uint32_t first = effects.count;
    WP_ASSERT(wp_page_handle(page, &world, event, &effects) == WP_OK);
    for (uint32_t i = first; i < effects.count; i++) {
        const struct wp_page_effect effect = effects.items[i];
        effect_apply(&effect);
    }
    effects.count = first;
}

bool entry_ask(const struct wp_page_event *event)
{
    entry.confirmed = false;
    entry_apply(event);
    return entry.confirmed;
}

static void page_begin(void)
{
    if (!entry.world->pages[entry.shard]) {
        const struct wp_page_head head = head_of(entry.world, entry.is_earlier);
        entry.world->pages[entry.shard] = page_make(&head, entry.shard == HOME);
    }
}

void entry_submit(void)
{
    page_begin();
    entry_apply(&(struct wp_page_event){WP_ON_ACCEPTED, .accepted = {.time_ms = entry.world->now_ms}});
    if (wp_page_open(entry.world->pages[HOME]->state)) {
        entry.world->has_text[HOME] = true;
        entry_apply(&(struct wp_page_event){.kind = WP_ON_TEXT_HELD});
    }
}

static void bytes_swap(void *a, void *b, size_t size)
{
    uint8_t spare[16];
    WP_ASSERT(size <= sizeof spare);
    memcpy(spare, a, size);
    memcpy(a, b, size);
    memcpy(b, spare, size);
}

static void pages_swap(void)
{
    struct world *world = entry.world;
    bytes_swap(world->page_hashes, world->earlier.page_hashes, sizeof world->page_hashes);
    bytes_swap(world->queued, world->earlier.queued, sizeof world->queued);
    bytes_swap(world->stored, world->earlier.stored, sizeof world->stored);
    bytes_swap(world->has_text, world->earlier.has_text, sizeof world->has_text);
    bytes_swap(&world->forwarded, &world->earlier.forwarded, sizeof world->forwarded);
    bytes_swap((void *)world->pages, (void *)world->earlier_pages, sizeof world->pages);
}

/* The sender's shard is the home. A signal to it stands for the one that brings the readers. */
static void readers_pass(unsigned readers)
{
    char *people[PEOPLE];
    struct wp_page_event event = {
        WP_ON_ADD_READERS, .people = {.call = {.address = ROLE, .named_ms = SENT_MS}, .list.many = people}};
    for (enum person person = 0; person < PEOPLE; person++) {
        if (readers & BIT(person)) {
            people[event.people.list.count++] = wp_lend_text(person_name(person));
        }
    }
    if (entry.shard != HOME) {
        signal_send(HOME, &event, false);
        return;
    }
    event.kind = WP_ON_READERS;
    entry_apply(&event);
}

/* Only the home knows the owners. */
static void owners_pass(unsigned owners, bool only_opened)
{
    for (enum person person = 0; person < PEOPLE; person++) {
        if (owners & BIT(person)) {
            entry_apply(
                &(struct wp_page_event){WP_ON_OWNERS, .people = {.call.named_ms = SENT_MS,
                                                          .list = wp_page_people_one(person_name(person)),
                                                          .only_opened = only_opened}});
        }
    }
}

static void hand_over(void)
{
    const struct wp_page *earlier = entry.world->earlier_pages[HOME];
    struct wp_page_event event = {WP_ON_TAKE_OVER, .inherit.overdue = wp_page_overdue(earlier->state)};
    WP_ASSERT(wp_page_unanswered_since(earlier, entry.world->now_ms, 0, &event.inherit.since_ms));
    bool is_confirmed = entry_ask(&event);
    WP_ASSERT(is_confirmed);
    event.kind = WP_ON_TAKEN_OVER;
    entry_apply_earlier(&event);
}

void entry_apply_earlier(const struct wp_page_event *event)
{
    entry_end();
    pages_swap();
    entry.is_earlier = true;
    if (event->from_peer && wp_page_begins_with(event)) {
        page_begin();
    }
    entry_apply(event);
    entry_end();
    entry.is_earlier = false;
    pages_swap();
    unsigned readers = handed.readers, takers = handed.takers, only_opened = handed.openers;
    bool hands_over = handed.hands_over;
    memset(&handed, 0, sizeof handed);
    if (hands_over) {
        hand_over();
    }
    if (readers) {
        readers_pass(readers);
    }
    owners_pass(takers, false);
    owners_pass(only_opened, true);
}

void entry_replace(void)
{
    WP_ASSERT(entry.world->history.was_replaced && !entry.world->earlier_pages[HOME]);
    pages_swap();
    entry_submit();
    entry_apply_earlier(&(struct wp_page_event){.kind = WP_ON_SUPERSEDED});
}

bool entry_receive(void)
{
    uint16_t *ids = entry.world->inbox[entry.shard].ids, *count = &entry.world->inbox[entry.shard].count;
    struct wp_page_head decoded;
    struct wp_page_event event;
    uint16_t id = ids[0];
    WP_ASSERT(*count > 0 && wp_page_signal_decode(signals[id & ~SENT_WITH_NEXT].message, &decoded, &event));
    memmove(ids, ids + 1, --*count * sizeof *ids);
    ids[*count] = 0;
    if (decoded.id[0] != entry.world->history.was_replaced) {
        entry_apply_earlier(&event);
        return id & SENT_WITH_NEXT;
    }
    if (event.kind == WP_ON_ADD_READERS && entry.shard == HOME) {
        event.kind = WP_ON_READERS;
    }
    if (wp_page_begins_with(&event)) {
        page_begin();
    }
    entry_apply(&event);
    return id & SENT_WITH_NEXT;
}

void entry_lose(enum person person, int error)
{
    entry_apply(&(struct wp_page_event){WP_ON_LOST, .lost = {person_name(person), error}});
}

void entry_end(void)
{
    for (uint32_t next = 0; entry.in_review;) { /* A report can ask for further reviews. */
        for (; next < entry.review_count; next++) {
            entry_apply(&(struct wp_page_event){WP_ON_REVIEW_PARTY, .party.person = entry.reviews[next]});
        }
        entry.in_review = false;
        entry_apply(&(struct wp_page_event){.kind = WP_ON_REVIEW});
    }
    entry.review_count = 0;
    const struct wp_page *page = entry.world->pages[entry.shard];
    if (page) {
        entry.world->has_text[entry.shard] &= wp_page_text_needed_ms(page) > entry.world->now_ms;
        entry.world->page_hashes[entry.shard] =
            page_hash(page, scenario->events & WITH_LINKS, scenario->events & WITH_ACTS);
    }
    if (page && page->is_home && !wp_page_open(page->state) && !wp_page_follow_end_ms(page) &&
        !entry.is_earlier) {
        memset(entry.world->link_parts, 0, sizeof entry.world->link_parts);
    }
}
