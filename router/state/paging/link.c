/* The command LINK, later reports, the RPC "page", and reports that a page or a link was opened.
 *
 * A device gives the page's home a message that is encrypted like one to the page's address. The home adds
 * the header, from the names that the gateway has authenticated. */
#include "router/state/paging/link.h"

#include "base/error.h"
#include "base/try.h"
#include "proto/page/codec.h"
#include "router/page/codec.h"
#include "router/page/decision.h"
#include "router/page/link.h"
#include "router/page/people.h"
#include "router/state/directory/users.h"
#include "router/state/paging/apply.h"
#include "router/state/paging/view.h"
#include "router/state/store/outbox.h"
#include "router/state/traces/link_store.h"

bool wp_page_ask_is_valid(const Wp__PageAsk *ask)
{
    return ask && ask->id.len == WP_UUID_SIZE && wp_address_valid(ask->sender) &&
           (!ask->address[0] || wp_address_well_formed(ask->address));
}

/* Of a team's page with attempts in two lanes, the higher stands for the page. Returns NULL unless the page
 * is known here, and the user is one of its people. */
static struct wp_trace *page_find(struct wp_machine *machine, const Wp__PageAsk *ask, const char *user)
{
    struct wp_paging_view view = {.machine = machine};
    const struct wp_page_world world = wp_paging_world(&view);
    struct wp_trace *found = NULL;
    for (struct wp_trace *trace = wp_trace_newest(machine, ask->id.data); trace; trace = trace->same_id) {
        const struct wp_page *page = &trace->page;
        if (!(wp_page_has_list(page) || (page->head.rules->decides && wp_page_stays_in_group(page))) ||
            strcmp(page->head.sender, ask->sender) != 0 ||
            (ask->address[0] && strcmp(page->head.address, ask->address) != 0)) {
            continue;
        }
        bool is_known = wp_page_admits(page, &world, user) ||
                        (!page->is_home && wp_party_find(&page->parties, user)->last_contact);
        if (is_known && (!found || page->head.lane > found->page.head.lane)) {
            found = trace;
        }
    }
    return found;
}

struct wp_trace *wp_page_find_at_home(struct wp_machine *machine, const Wp__PageAsk *ask, const char *person)
{
    struct wp_trace *trace = page_find(machine, ask, person);
    if (!trace || !trace->page.is_home ||
        (trace->page.head.from_system && strcmp(person, ask->sender) == 0)) {
        return NULL;
    }
    return trace;
}

/* Adds what a device needs for an act. */
static void state_extend(
    const struct wp_page *page, const struct wp_page_world *world, struct wp_page_state_reply *reply)
{
    Wp__PageState *state = &reply->state;
    const Wp__RoleEntry *holder = wp_page_holder_find(page, world);
    state->level = page->status.level;
    state->is_broadcast = wp_page_is_broadcast(page);
    if (holder) {
        state->role_holder = holder->address;
    }
    state->links = reply->links;
    for (uint32_t i = 0; i < page->list.link_count; i++) {
        if (!page->list.links[i].is_recalled) {
            state->links[state->n_links++] = page->list.links[i].tag;
        }
    }
}

int wp_machine_page(struct wp_machine *machine, const char *user, const Wp__PageAsk *ask,
    struct wp_page_state_reply *ret_state)
{
    if (machine->level < 5) {
        return WP_E_FEATURE_LEVEL;
    }
    if (!wp_page_ask_is_valid(ask)) {
        return WP_E_INVALID;
    }
    struct wp_trace *trace = page_find(machine, ask, user);
    if (!trace) {
        return WP_E_NOT_FOUND;
    }
    const struct wp_page *page = &trace->page;
    Wp__PageState *state = &ret_state->state;
    wp__page_state__init(state);
    state->address = trace->address;
    if (!page->is_home) {
        return WP_OK;
    }
    struct wp_paging_view view = {.machine = machine, .trace = trace};
    const struct wp_page_world world = wp_paging_world(&view);
    const Wp__RoleEntry *holder = wp_page_new_holder(page, &world);
    state->is_complete = true;
    state->is_open = wp_page_open(page->state) || wp_page_follows_by_status(page);
    state->version = wp_page_people_version(page, &world);
    state->people = ret_state->list;
    if (holder) {
        state->holder = holder->address;
    }
    if (machine->level >= 6) {
        state_extend(page, &world, ret_state);
    }
    for (uint32_t i = 0;
        wp_page_has_list(page) && i < page->list.count && state->n_people < WP_PAGE_PEOPLE_SHOWN_MAX; i++) {
        const struct wp_listed *listed = &page->list.people[i];
        if (wp_page_is_listed(page, &world, listed)) {
            Wp__PagePerson *person = &ret_state->people[state->n_people];
            wp__page_person__init(person);
            person->name = wp_lend_text(listed->name);
            person->is_awaited = wp_page_awaits(page, &world, listed);
            state->people[state->n_people++] = person;
        }
    }
    return WP_OK;
}

int wp_link_envelope_make(struct wp_machine *machine, const char *device, const char *address,
    const Wp__Sealed *sealed, Wp__RecordLink *message)
{
    const struct wp_address to = wp_address_parse(address);
    if (!sealed || sealed->n_held == 0) {
        return WP_OK;
    }
    Wp__Header header = WP__HEADER__INIT;
    header.version = 1;
    header.message_id = message->id;
    header.sender = message->writer;
    header.sender_device = wp_lend_text(device);
    header.recipient = wp_lend_text(to.name);
    header.to_team = to.kind == WP_ADDRESS_TEAM;
    header.to_role = to.kind == WP_ADDRESS_ROLE;
    header.lane = message->lane;
    header.sealing = WP__SEALING__DEVICE;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    envelope.header = &header;
    envelope.body = sealed->body;
    envelope.key_parts = sealed->held;
    envelope.n_key_parts = sealed->n_held;
    if (sealed->sender) {
        uint8_t *chain = wp_arena_alloc(&machine->arena, wp__chain__get_packed_size(sealed->sender) + 1);
        if (!chain) {
            return WP_E_NOMEM;
        }
        envelope.sender_chain = wp_lend_bytes(chain, wp__chain__pack(sealed->sender, chain));
    }
    if (wp_envelope_check(&envelope)) {
        return WP_E_INVALID;
    }
    uint8_t *packed = wp_arena_alloc(&machine->arena, wp__envelope__get_packed_size(&envelope));
    if (!packed) {
        return WP_E_NOMEM;
    }
    message->envelope = wp_lend_bytes(packed, wp__envelope__pack(&envelope, packed));
    return WP_OK;
}

[[nodiscard]] static int link_recall(
    struct wp_machine *machine, struct wp_trace *trace, uint32_t number, struct wp_result *result)
{
    const struct wp_page_status *status = &trace->page.status;
    const struct wp_page_text *text = wp_page_link_text(&trace->page, number);
    if (text && wp_page_has_level_7(status) &&
        !wp_text_can_be_recalled(status, (uint32_t)(text - status->texts))) {
        result->error = WP_E_DENIED;
        return WP_OK;
    }
    Wp__RecordLink recalled = *trace->links[number];
    recalled.recalled = true;
    recalled.envelope = wp_lend_bytes(NULL, 0);
    recalled.detached_size = 0;
    WP_TRY(wp_link_store(machine, trace, number, &recalled));
    const struct wp_link *link = &trace->page.list.links[number];
    return wp_paging_apply(machine, trace,
        &(struct wp_page_event){WP_ON_LINK_RECALLED, .link = {link->writer, .tag = link->tag}});
}

[[nodiscard]] static int link_add(struct wp_machine *machine, struct wp_trace *trace,
    const Wp__CommandLink *command, struct wp_result *result)
{
    const Wp__LinkAsk *ask = command->message;
    Wp__RecordLink message = WP__RECORD_LINK__INIT;
    message.id = ask->id;
    message.writer = command->user;
    message.time_ms = machine->time_ms;
    message.lane = ask->lane;
    const struct wp_page_event event = {WP_ON_LINK, .message = &message,
        .link = {.writer = command->user,
            .sent_to = {.count = ask->n_sent_to, .many = ask->sent_to},
            .tag = wp_text_tag(ask->id.data),
            .version = ask->version,
            .is_follow_up = ask->is_follow_up,
            .awaited = ask->awaited}};
    struct wp_paging_view view = {.machine = machine, .trace = trace};
    const struct wp_page_world world = wp_paging_world(&view);
    result->error = wp_page_link_refusal(&trace->page, &world, &event);
    if (!result->error) {
        result->error =
            wp_link_envelope_make(machine, command->device, ask->page->address, ask->sealed, &message);
    }
    if (result->error == WP_E_NOMEM) {
        return WP_E_NOMEM;
    }
    if (!result->error && !wp_link_fits(machine, trace, message.envelope.len)) {
        result->error = WP_E_FULL;
    }
    if (result->error) {
        return WP_OK;
    }
    return wp_paging_apply(machine, trace, &event);
}

[[nodiscard]] static int apply_link(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandLink *command = message;
    const Wp__LinkAsk *ask = command->message;
    if (!ask || !wp_page_ask_is_valid(ask->page) || !ask->page->address[0] || ask->id.len != WP_UUID_SIZE ||
        (uint32_t)ask->lane >= WP__LANE__STAT || ask->n_sent_to > WP_LINK_SENT_TO_MAX ||
        !wp_address_valid(command->user) || !wp_address_valid(command->device)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    struct wp_trace *trace = wp_page_find_at_home(machine, ask->page, command->user);
    if (!trace) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    uint32_t number = wp_link_number(trace, wp_slice(ask->id.data, ask->id.len));
    bool is_known = number < trace->link_count;
    if ((is_known && strcmp(trace->links[number]->writer, command->user) != 0) ||
        (!is_known && ask->recalled)) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    if (!is_known) {
        WP_TRY(link_add(machine, trace, command, result));
    } else if (ask->recalled && !trace->links[number]->recalled) {
        WP_TRY(link_recall(machine, trace, number, result));
    }
    result->link.was_released = number < trace->link_count && trace->links[number]->was_released;
    return WP_OK;
}

const struct wp_command_kind wp_command_link = {&wp__command_link__descriptor, apply_link, 5, 0};

int wp_link_report(
    struct wp_machine *machine, const struct wp_page_head *earlier, const struct wp_page_head *later)
{
    Wp__TraceHead report = wp_page_head_encode(later);
    uint32_t home = wp_machine_home_of(machine, wp_address_parse(earlier->address));
    if (home != machine->shard) {
        Wp__TraceHead head = wp_page_head_encode(earlier);
        Wp__TraceSignal signal = WP__TRACE_SIGNAL__INIT;
        signal.head = &head;
        signal.report = &report;
        return wp_machine_outbox_signal(machine, home, wp_machine_signal_field(machine), &signal.base);
    }
    struct wp_trace *trace = wp_trace_find(machine, earlier);
    if (!trace || !trace->page.head.from_system || strcmp(earlier->sender, later->sender) != 0 ||
        memcmp(earlier->id, later->id, WP_UUID_SIZE) == 0 ||
        wp_link_number(trace, wp_slice(later->id, WP_UUID_SIZE)) < trace->link_count) {
        return WP_OK;
    }
    Wp__RecordLink message = WP__RECORD_LINK__INIT;
    message.id = report.id;
    message.writer = report.sender;
    message.time_ms = machine->time_ms;
    message.report = &report;
    const struct wp_page_event event = {
        WP_ON_LINK, .message = &message, .link = {.writer = later->sender, .tag = wp_text_tag(later->id)}};
    return wp_paging_apply(machine, trace, &event);
}

uint64_t wp_link_bits(const struct wp_trace *trace, const ProtobufCBinaryData *ids, size_t count)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < count; i++) {
        uint32_t number = wp_link_number(trace, wp_slice(ids[i].data, ids[i].len));
        if (number < trace->link_count) {
            bits |= UINT64_C(1) << number;
        }
    }
    return bits;
}

int wp_stat_opened(struct wp_machine *machine, const char *person, const char *sender, const uint8_t *page,
    const uint8_t *link)
{
    struct wp_page_event event = {WP_ON_OPENED, .opened = {person, .is_link = link != NULL}};
    if (link) {
        event.opened.tag = wp_text_tag(link);
    }
    for (struct wp_trace *trace = wp_trace_newest(machine, page); trace; trace = trace->same_id) {
        if (trace->page.head.rules->lists_people && strcmp(trace->page.head.sender, sender) == 0) {
            WP_TRY(wp_paging_apply(machine, trace, &event));
        }
    }
    return WP_OK;
}
