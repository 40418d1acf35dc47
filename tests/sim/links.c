/* A writer's phone fetches the page's list, encrypts for it and deposits the message, as the device core
 * does. Only that encryption uses the cluster's list. The checks work out who has a page from what people
 * got and did. Sets of users have a bit for each place in the ward. */
#include "tests/sim/links.h"

#include <sys/param.h>

#include "base/error.h"
#include "router/state/paging/paging.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/forwards.h"
#include "tests/sim/ports.h"
#include "tests/sim/rota.h"
#include "tests/sim/screens.h"
#include "tests/sim/staff.h"
#include "tests/sim/stat.h"
#include "tests/sim/world.h"

#define LINKS_MAX 256U
#define RECENT_PAGES 12U
#define BY_SENDER (-1)

SIM_HAZARD(follow_up_is_crossed, "follow-up-is-crossed",
    "below level 6, a hand-over or a reply crosses a follow-up, and a role's holder lacks a message");

struct link {
    uint8_t id[WP_UUID_SIZE];
    struct sim_page *page;
    int writer; /* A place, or BY_SENDER. */
    enum { NEEDS_LIST, HAS_LIST, SENT, DONE } stage;
    uint32_t version, listed; /* Of the page's list, as last fetched. */
    struct sim_order *order;
    struct sim_act first, last; /* Attempts. */
    uint64_t sent_ms;           /* Before the first, in the elapsed time of the page's home. */
    const char *sent_to;        /* NULL, or the address to which its writer has sent it directly. */
    uint32_t direct;            /* Who has it from the phone of its writer, a forwarder or the sender. */
    uint32_t new_holder;        /* Whom this follow-up brings into the page. */
    uint32_t awaited;           /* That holder, if the sender says that the earlier takers have finished. */
    bool was_awaited_holder;    /* They held the role until the link was answered. */
    uint64_t fetched_us, answered_us; /* Its last list, and its last attempt. */
    uint32_t crossed;       /* Who gained or lost the role from then until this follow-up was answered. */
    bool has_missed_holder; /* It was counted as a hazard. */
    bool is_follow_up, is_warned;
    bool is_open; /* The page was open when its list was last fetched. */
    struct sim_act opened[SIM_WARD_USERS];
};

static struct link links[LINKS_MAX];
static uint32_t link_count;
static uint64_t looked_indexes[SIM_SHARDS + 1];

void sim_links_begin(void)
{
    link_count = 0;
    memset(looked_indexes, 0, sizeof looked_indexes);
}

static struct link *link_find(const uint8_t *id)
{
    for (struct link *link = links; link < links + link_count; link++) {
        if (memcmp(link->id, id, WP_UUID_SIZE) == 0) {
            return link;
        }
    }
    return NULL;
}

static char *writer_of(const struct link *link)
{
    if (link->writer == BY_SENDER) {
        return link->page->sender;
    }
    return sim_ward_user(link->writer);
}

void sim_links_write(struct sim_page *page, int place)
{
    if (link_count == LINKS_MAX) {
        return;
    }
    uint8_t random[WP_UUID_SIZE];
    struct link *link = &links[link_count++];
    *link = (struct link){.page = page, .writer = place, .sent_ms = sim_page_home_ms(page)};
    link->is_follow_up = place == BY_SENDER && sim_chance(700);
    sim_random_bytes(random, sizeof random);
    wp_uuid7_make(sim_wall_ms(), random, link->id);
    if (sim_chance(150)) {
        link->sent_to = page->address;
    } else if (sim_chance(150)) {
        link->sent_to = sim_ward_user((int)sim_random(SIM_WARD_NURSES));
    }
    sim_trace("%s writes link %td to page %td, follow-up %d", writer_of(link), link - links, page - sim_pages,
        link->is_follow_up);
}

static Wp__PageAsk page_ask(struct sim_page *page)
{
    Wp__PageAsk ask = WP__PAGE_ASK__INIT;
    ask.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    ask.sender = page->sender;
    ask.address = page->address;
    return ask;
}

static void list_fetch(const struct wp_machine *machine, struct link *link)
{
    static struct wp_page_state_reply reply;
    const Wp__PageAsk ask = page_ask(link->page);
    struct wp_machine *unchanged = (struct wp_machine *)(uintptr_t)machine;
    if (wp_machine_page(unchanged, writer_of(link), &ask, &reply)) {
        link->stage = DONE; /* The home has yet to hear of the writer, or has taken them off the list. */
        return;
    }
    link->stage = HAS_LIST;
    link->version = reply.state.version;
    link->fetched_us = sim_now_us();
    link->is_open = reply.state.is_open;
    if (link->is_follow_up) { /* Nothing else puts a new holder on the list. */
        link->new_holder = sim_ward_bit(reply.state.holder);
    }
    link->awaited = link->id[WP_UUID_SIZE - 1] & 1 ? link->new_holder : 0;
    link->listed = link->new_holder;
    for (size_t i = 0; i < reply.state.n_people; i++) {
        link->listed |= sim_ward_bit(reply.state.people[i]->name);
    }
}

void sim_links_look(const struct wp_machine *machine)
{
    if (machine->applied_index <= looked_indexes[machine->shard]) {
        return;
    }
    looked_indexes[machine->shard] = machine->applied_index;
    for (struct link *link = links; link < links + link_count; link++) {
        if (link->stage == NEEDS_LIST && link->page->home == machine->shard) {
            list_fetch(machine, link);
        }
    }
}

/* Before a follow-up, the sender's phone passes the page's earlier messages on to the role's new holder. */
static void holder_supply(const struct link *follow_up)
{
    for (struct link *link = links; link < links + link_count; link++) {
        if (link != follow_up && link->page == follow_up->page && link->first.order) {
            link->direct |= follow_up->new_holder;
        }
    }
}

static void link_send(struct link *link)
{
    holder_supply(link);
    struct sim_parts parts;
    char *sent_to = wp_lend_text(link->sent_to);
    Wp__PageAsk named = page_ask(link->page);
    Wp__Sealed sealed = WP__SEALED__INIT;
    Wp__LinkAsk ask = WP__LINK_ASK__INIT;
    Wp__CommandLink command = WP__COMMAND_LINK__INIT;
    uint32_t readers = link->listed;
    if (link->is_open) {
        readers |= link->page->planned;
    }
    sealed.body = wp_lend_bytes(link->id, WP_UUID_SIZE);
    sealed.held = parts.list;
    sealed.n_held = sim_ward_parts_make(readers & ~(1U << SIM_WARD_DISPLAY), &parts);
    ask.page = &named;
    ask.id = wp_lend_bytes(link->id, WP_UUID_SIZE);
    ask.lane = WP__LANE__URGENT;
    ask.sealed = &sealed;
    ask.sent_to = &sent_to;
    ask.n_sent_to = link->sent_to != NULL;
    ask.version = link->version;
    ask.is_follow_up = link->is_follow_up;
    if (link->awaited) {
        ask.awaited = sim_ward_user(__builtin_ctz(link->awaited));
    }
    command.user = writer_of(link);
    command.device = wp_lend_text("phone");
    command.message = &ask;
    link->order = sim_ward_order(link->page->to, WP_COMMAND_LINK, &command.base);
    link->last = sim_act_make(link->order);
    if (!link->first.order) {
        link->first = link->last;
    }
    link->stage = SENT;
}

static void answer_take(struct link *link)
{
    int error = link->order->error;
    sim_trace("link %td is answered %s", link - links, wp_error_slug(error));
    if (error == WP_E_INVALID) {
        sim_breach("I48", "link %td is refused as invalid", link - links);
    }
    if (link->sent_to) {
        link->direct |= sim_staff_ever(link->sent_to, link->first.sent_us);
    }
    link->was_awaited_holder =
        link->awaited && sim_staff_throughout(link->page->address, link->first.sent_us) & link->awaited;
    if (link->is_follow_up && link->page->to_role && !error) {
        const char *role = link->page->address;
        link->crossed =
            sim_staff_ever(role, link->fetched_us) & ~sim_staff_throughout(role, link->fetched_us);
    }
    link->answered_us = sim_now_us();
    link->stage = error == WP_E_STALE_DEVICES ? NEEDS_LIST : DONE;
}

void sim_links_step(bool calm)
{
    for (struct link *link = links; link < links + link_count; link++) {
        if (link->stage == HAS_LIST) {
            link_send(link);
        }
        if (link->stage == SENT && sim_order_pursue(link->order)) {
            answer_take(link);
        }
    }
    if (calm || sim_page_count == 0 || sim_stat_level() < 5 || !sim_chance(120)) {
        return;
    }
    struct sim_page *page = &sim_pages[sim_page_count - 1 - sim_random(MIN(sim_page_count, RECENT_PAGES))];
    if (page->from_person && sim_page_has_list(page)) {
        sim_links_write(page, BY_SENDER);
    }
}

size_t sim_links_bring(const struct sim_page *page, int forwarder, int reader,
    ProtobufCBinaryData ret_ids[SIM_LINKS_BROUGHT_MAX])
{
    size_t count = 0;
    for (struct link *link = links; link < links + link_count && count < SIM_LINKS_BROUGHT_MAX; link++) {
        if (link->page == page && sim_screens_sight(link->id)->holders >> forwarder & 1) {
            ret_ids[count++] = wp_lend_bytes(link->id, WP_UUID_SIZE);
            link->direct |= 1U << reader;
        }
    }
    return count;
}

struct sim_act *sim_links_opening(const uint8_t *id, int place, const struct sim_page **ret_page)
{
    struct link *link = link_find(id);
    if (!link || !link->is_follow_up) {
        return NULL;
    }
    *ret_page = link->page;
    return &link->opened[place];
}

/* Whether the person may have been on the page's list at any time since the message was sent. */
static bool may_be_listed(const struct link *link, int place)
{
    const struct sim_page *page = link->page;
    const struct sim_sight *sight = sim_screens_sight(page->id);
    const struct sim_forward *forward = sim_forwards_find(page, place);
    if (sight->called >> place & 1 || page->taken[place].order) {
        return true;
    }
    if (forward &&
        (forward->sent.order->doubtful || !sim_act_done_by(&forward->undone, link->first.settled_us))) {
        return true;
    }
    if (page->to_team) {
        return sim_staff_ever(page->address, link->first.sent_us) >> place & 1;
    }
    /* A role's turn lists a person even if their mailbox refuses the page. */
    return sight->queued_us[place] ||
           (sim_staff_ever(page->address, page->sent_us) | sim_rota_turns(page->id)) >> place & 1;
}

void sim_links_queued(const uint8_t *id, int place)
{
    const struct link *link = link_find(id);
    if (!link || !may_be_listed(link, place)) {
        sim_breach("I48", "%s gets link %td without being one of the page's people", sim_ward_user(place),
            link ? link - links : -1);
    }
}

/* Whether the page is certainly the person's, and has been since they got it or the message was sent. */
static bool has_page(const struct link *link, int place)
{
    const struct sim_page *page = link->page;
    const struct sim_sight *sight = sim_screens_sight(page->id);
    const struct sim_forward *forward = sim_forwards_find(page, place);
    if (sight->called >> place & 1 ||
        (forward && !forward->undo && sim_act_done_by(&forward->sent, UINT64_MAX))) {
        return true;
    }
    if (!sight->queued_us[place]) {
        return false;
    }
    uint64_t since_us = MAX(sight->queued_us[place], link->first.sent_us);
    return !page->to_team || sim_staff_throughout(page->address, since_us + 1) >> place & 1;
}

/* Returns NULL, or what somebody lacks. Whoever was on the writer's list had a key part. */
static const char *reader_fault(const struct link *link, int place)
{
    const struct sim_sight *sight = sim_screens_sight(link->id);
    if (place == link->writer || link->direct >> place & 1 || !has_page(link, place) ||
        !sim_ward_is_steady(place, link->first.sent_us)) {
        return NULL;
    }
    if (!sight->phones[place]) {
        return "nothing of";
    }
    bool was_listed = link->listed >> place & 1 && link->first.order == link->last.order &&
                      !(link->page->to_team &&
                          !(sim_staff_throughout(link->page->address, link->page->sent_us) >> place & 1));
    if (was_listed && !(sight->holders >> place & 1)) {
        return "only a notice of";
    }
    return NULL;
}

/* Whether the person gained or lost the page's role while a follow-up was on its way, or was brought in by a
 * follow-up that this message crossed. */
static bool has_crossed_follow_up(const struct link *message, int place)
{
    for (const struct link *link = links; link < links + link_count; link++) {
        if (link->page != message->page) {
            continue;
        }
        bool is_crossed =
            message->first.sent_us >= link->last.sent_us && message->first.sent_us < link->answered_us;
        if (link->crossed >> place & 1 || (link != message && is_crossed && link->new_holder >> place & 1)) {
            return true;
        }
    }
    return false;
}

/* Whether the person's opening of the follow-up certainly counts: they have taken the page and kept it, or
 * nobody can have taken it. */
static bool has_opened(const struct link *link, int place)
{
    const struct sim_page *page = link->page;
    uint64_t settled_us = sim_pages_settled_us(), queued_us = sim_screens_sight(page->id)->queued_us[place];
    if (!sim_act_done_by(&link->opened[place], settled_us) || sim_ward_has_left(place) || !queued_us ||
        queued_us >= link->opened[place].sent_us) {
        return false;
    }
    if (link->awaited && link->awaited != 1U << place) {
        return false;
    }
    bool may_be_taken = page->to_role; /* A follow-up makes a new holder responsible. */
    for (int other = 0; other < SIM_WARD_USERS; other++) {
        const struct sim_forward *forward = sim_forwards_find(page, other);
        if (forward && forward->forwarder == place) {
            return false;
        }
        may_be_taken = may_be_taken || page->taken[other].order;
    }
    return !may_be_taken || sim_act_done_by(&page->taken[place], settled_us);
}

void sim_links_warned(const uint8_t *id, uint64_t now_ms)
{
    struct link *link = link_find(id);
    if (!link) {
        return;
    }
    if (!link->is_follow_up || link->is_warned || now_ms < link->sent_ms + SIM_URGENT_DEADLINE_MS) {
        sim_breach("I48", "link %td is called unopened early, twice or without being owed", link - links);
    }
    link->is_warned = true;
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        if (has_opened(link, place)) {
            sim_breach("I48", "follow-up %td is called unopened, and %s has opened it", link - links,
                sim_ward_user(place));
        }
    }
}

/* Whether the follow-up has certainly made the holder whom it awaits responsible, and nobody has relieved
 * them. */
static bool has_sole_opener(const struct link *link)
{
    const struct sim_page *page = link->page;
    if (!link->was_awaited_holder) {
        return false;
    }
    int place = __builtin_ctz(link->awaited);
    for (int other = 0; other < SIM_WARD_USERS; other++) {
        const struct sim_forward *forward = sim_forwards_find(page, other);
        if (forward && (other == place || forward->forwarder == place)) {
            return false;
        }
    }
    return !sim_screens_sight(page->id)->queued_us[place] && !(sim_rota_turns(page->id) & link->awaited);
}

/* Whether the follow-up is owed, and nobody whose opening may count has opened it. Once a page is taken, only
 * its takers and its role's holders count. */
static bool is_unopened(const struct link *link)
{
    const struct sim_page *page = link->page;
    const struct sim_sight *sight = sim_screens_sight(page->id);
    uint32_t takers = 0, openers = sight->bare_deputies;
    bool is_taken = false;
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        bool has_part = sight->queued_us[place] || page->taken[place].order;
        is_taken = is_taken || sim_act_done_by(&page->taken[place], link->first.settled_us);
        takers |= (uint32_t)(page->taken[place].order != NULL) << place;
        if (link->opened[place].order || (has_part && sim_ward_was_silent(place, page->sent_us))) {
            openers |= 1U << place;
        }
    }
    if (is_taken && !page->to_role) {
        openers &= takers;
    }
    if (has_sole_opener(link)) {
        openers &= link->awaited;
    }
    bool is_owed = link->is_follow_up && page->has_deadline && !page->is_recalled &&
                   (is_taken || page->lane != WP__LANE__STAT);
    return is_owed && !(openers & ~(1U << SIM_WARD_DISPLAY));
}

const char *sim_links_unfinished(void)
{
    for (struct link *link = links; link < links + link_count; link++) {
        ptrdiff_t number = link - links, page = link->page - sim_pages;
        if (link->stage == HAS_LIST || link->stage == SENT) {
            return sim_text("link %td gets no answer", number);
        }
        if (!sim_act_done_by(&link->last, UINT64_MAX)) {
            continue;
        }
        for (int place = 0; place < SIM_WARD_USERS; place++) {
            const char *fault = place == SIM_WARD_DISPLAY ? NULL : reader_fault(link, place);
            if (fault && link->page->level < 6 && has_crossed_follow_up(link, place)) {
                sim_count_once(&follow_up_is_crossed, &link->has_missed_holder);
            } else if (fault) {
                return sim_text(
                    "%s has page %td, and gets %s link %td", sim_ward_user(place), page, fault, number);
            }
        }
        if (!link->is_warned && is_unopened(link)) {
            return sim_text(
                "follow-up %td to page %td is unopened, and its writer is not warned", number, page);
        }
    }
    return NULL;
}
