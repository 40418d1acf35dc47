/* Devices display a page's status and do not work it out, so the home sends it to everybody who has the page.
 * For example, Omar takes Ann's STAT to #icu. At the end of that entry, the home signals the status to the
 * shards of Ann and of the team's members, which queue it as a quiet message.
 *
 * 1. An untouched page has no status to publish, and so an ordinary result costs nothing more.
 * 2. An older client would show the status as text, and sends no acts. The shard of its user therefore queues
 *    nothing, and has the home make the page homeless. The others then get one last status.
 * 3. With shared phones, if a member's opening finishes a team's result, that status goes only into the
 * members' histories. The result would otherwise wait for everybody who signs in later. */
#include "router/state/paging/status.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/try.h"
#include "router/page/codec.h"
#include "router/page/decision.h"
#include "router/page/people.h"
#include "router/page/presence.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/history_replay.h"
#include "router/state/paging/apply.h"
#include "router/state/paging/notice.h"
#include "router/state/paging/presence.h"
#include "router/state/paging/view.h"
#include "router/state/store/outbox.h"
#include "router/state/traces/act_store.h"

#define PROOFS_SIZE_MAX 65536U
#define CAME_BACK (WP_PAGE_ALERT_DECLINED | WP_PAGE_ALERT_GONE | WP_PAGE_ALERT_NOT_TAKEN_OVER)

Wp__PageStatus *wp_status_encode(
    const struct wp_machine *machine, const struct wp_trace *trace, struct wp_status_message *room)
{
    const struct wp_page_status *status = &trace->page.status;
    Wp__PageStatus *message = &room->encoded.message;
    wp_page_status_encode(status, trace->page.head.id, &room->encoded);
    message->epoch = machine->epoch.number;
    message->acts = room->proofs;
    size_t size = 0;
    for (uint32_t i = 0; i < status->part_count && size < PROOFS_SIZE_MAX; i++) {
        const struct wp_page_part *part = &status->parts[i];
        Wp__SignedAct *proof = wp_act_proof_find(trace, part->name);
        if (proof && part->side == WP_SIDE_ANSWERER &&
            (part->state == WP_PART_TAKEN || part->state == WP_PART_DONE)) {
            message->acts[message->n_acts++] = proof;
            size += wp__signed_act__get_packed_size(proof);
        }
    }
    return message;
}

/* Queues the status for the people of this shard. Sets *older to one who has an older device, if any has. */
[[nodiscard]] static int people_queue(struct wp_machine *machine, const struct wp_page_head *head,
    const Wp__StatusSignal *signal, const char **older)
{
    const struct wp_slice packed = wp_slice(signal->status.data, signal->status.len);
    for (size_t i = 0; i < signal->n_people; i++) {
        const Wp__StatusReader *person = signal->people[i];
        struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(person->name));
        if (!mailbox || mailbox->kind != WP_USER_PERSON || mailbox->deactivated_ms ||
            wp_mailbox_holder_check(mailbox, person->named_ms)) {
            continue;
        }
        if (wp_paging_has_older_device(machine, mailbox) && !signal->is_for_history &&
            !head->rules->keeps_status) {
            *older = mailbox->user;
            continue;
        }
        WP_TRY(wp_notice_status(machine, head, packed, person, signal->is_for_history, mailbox));
        for (uint32_t k = 0; k < mailbox->device_count; k++) {
            WP_TRY(wp_statuses_withhold(machine, mailbox, mailbox->devices[k]));
        }
    }
    return WP_OK;
}

static struct wp_page_event leave_event(const char *person)
{
    return (struct wp_page_event){
        WP_ON_STEP, .step = {WP_STEP_ACT, .name = person, .act.kind = WP_ACT_LEAVE}};
}

int wp_status_signal_handle(struct wp_machine *machine, const Wp__TraceSignal *signal)
{
    struct wp_page_head head;
    const char *older = NULL;
    if (!wp_page_head_decode(signal->head, &head)) {
        return WP_OK;
    }
    WP_TRY(people_queue(machine, &head, signal->status, &older));
    for (size_t i = 0; i < signal->status->n_people; i++) {
        const Wp__StatusReader *person = signal->status->people[i];
        if (wp_address_valid(person->name) && person->work > WP_WORK_UNKNOWN &&
            person->work < WP_WORK_KINDS) {
            WP_TRY(wp_presence_status_note(machine, &head, person->name, person->work));
        }
    }
    uint32_t home = wp_machine_home_of(machine, wp_address_parse(head.address));
    if (!older || signal->status->is_last || home == machine->shard) {
        return WP_OK;
    }
    const struct wp_page_event event = leave_event(older);
    struct wp_page_signal reply;
    wp_page_signal_encode(&head, &event, &reply);
    return wp_machine_outbox_signal(machine, home, wp_machine_signal_field(machine), &reply.message.base);
}

struct publishing {
    struct wp_publication publication;
    ProtobufCBinaryData packed;
    const char **older;
};

static uint64_t named_ms(const struct wp_machine *machine, const struct wp_page *page, const char *person)
{
    const struct wp_listed *listed = wp_page_list_find(&page->list, person);
    if (listed->name) {
        return listed->since_ms;
    }
    if (strcmp(person, page->head.sender) == 0) {
        return page->head.time_ms;
    }
    return machine->time_ms;
}

[[nodiscard]] static int shard_publish(
    struct wp_machine *machine, const void *context, uint32_t shard, char **people, size_t count)
{
    const struct publishing *publishing = context;
    const struct wp_page *page = &publishing->publication.trace->page;
    Wp__StatusSignal status = WP__STATUS_SIGNAL__INIT;
    Wp__StatusReader *readers = calloc(count, sizeof *readers);
    status.people = (Wp__StatusReader **)calloc(count, sizeof(Wp__StatusReader *));
    status.status = publishing->packed;
    status.is_last = page->status.is_homeless;
    status.is_for_history = !page->status.is_touched;
    for (size_t i = 0; readers && status.people && i < count; i++) {
        wp__status_reader__init(&readers[i]);
        readers[i].name = people[i];
        readers[i].named_ms = named_ms(machine, page, people[i]);
        readers[i].wakes = wp_page_status_wakes(page, people[i], publishing->publication.previous);
        if (readers[i].wakes) {
            const struct wp_page_part *part = wp_part_find(&page->status, people[i]);
            readers[i].is_urgent = wp_part_needs_call(&page->status, part);
            readers[i].came_back = (part->alerts & CAME_BACK) != 0;
        }
        readers[i].work = wp_page_work_of(page, people[i]);
        status.people[status.n_people++] = &readers[i];
    }
    Wp__TraceHead head = wp_page_head_encode(&page->head);
    Wp__TraceSignal signal = WP__TRACE_SIGNAL__INIT;
    signal.head = &head;
    signal.status = &status;
    int error;
    if (status.n_people < count) {
        error = WP_E_NOMEM;
    } else if (shard == machine->shard) {
        error = people_queue(machine, &page->head, &status, publishing->older);
    } else {
        error = wp_machine_outbox_signal(machine, shard, wp_machine_signal_field(machine), &signal.base);
    }
    free(readers);
    free((void *)status.people);
    return error;
}

/* Appends a name, unless it is among the members, who have been appended already. */
[[nodiscard]] static int person_add(
    struct wp_buffer *people, const struct wp_page *page, const struct wp_page_world *world, const char *name)
{
    if (page->addressing->has_members && !wp_page_has_fixed_members(page) &&
        wp_page_is_at_address(page, world, name)) {
        return WP_OK;
    }
    return wp_buffer_append(people, (const void *)&name, sizeof name);
}

/* A new holder has a part before their shard has reported to the list. */
[[nodiscard]] static int people_find(
    const struct wp_page *page, const struct wp_page_world *world, struct wp_buffer *people)
{
    struct wp_page_team team = {0};
    if (page->addressing->has_members && !page->head.is_unrouted && !wp_page_has_fixed_members(page)) {
        WP_TRY(world->view->team(world->context, wp_address_parse(page->head.address).name, &team));
    }
    if (team.members.count > 0) {
        WP_TRY(
            wp_buffer_append(people, (const void *)team.members.many, team.members.count * sizeof(char *)));
    }
    if (!wp_page_has_list(page)) {
        return WP_OK;
    }
    for (uint32_t i = 0; i < page->status.part_count; i++) {
        if (wp_address_valid(page->status.parts[i].name)) {
            WP_TRY(person_add(people, page, world, page->status.parts[i].name));
        }
    }
    for (uint32_t i = 0; i < page->list.count; i++) {
        const struct wp_listed *listed = &page->list.people[i];
        if (wp_page_is_listed(page, world, listed) && !wp_part_find(&page->status, listed->name)) {
            WP_TRY(person_add(people, page, world, listed->name));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int status_publish(struct wp_machine *machine, struct wp_publication publication)
{
    struct wp_trace *trace = publication.trace;
    struct wp_status_message room;
    const Wp__PageStatus *message = wp_status_encode(machine, trace, &room);
    uint8_t *packed = malloc(wp__page_status__get_packed_size(message));
    if (!packed) {
        return WP_E_NOMEM;
    }
    const char *older = NULL;
    const struct publishing publishing = {
        publication, wp_lend_bytes(packed, wp__page_status__pack(message, packed)), &older};
    struct wp_paging_view view = {.machine = machine, .trace = trace};
    const struct wp_page_world world = wp_paging_world(&view);
    struct wp_buffer people = {0};
    int error = people_find(&trace->page, &world, &people);
    if (!error) {
        error = wp_machine_by_shard(
            machine, (char **)(void *)people.data, people.size / sizeof(char *), shard_publish, &publishing);
    }
    wp_buffer_free(&people);
    free((void *)view.members);
    free(packed);
    if (error || !older) {
        return error;
    }
    const struct wp_page_event event = leave_event(older);
    return wp_paging_apply(machine, trace, &event);
}

int wp_statuses_publish(struct wp_machine *machine)
{
    struct wp_buffer *list = &machine->traces.publications;
    for (size_t i = 0; i < list->size / sizeof(struct wp_publication); i++) {
        const struct wp_publication publication = ((const struct wp_publication *)(void *)list->data)[i];
        publication.trace->is_unpublished = false;
        WP_TRY(status_publish(machine, publication));
        WP_TRY(wp_presence_parts_note(machine, publication.trace));
    }
    list->size = 0;
    return WP_OK;
}
