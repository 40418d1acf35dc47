/* A page that has ended has no rounds, but may still owe somebody something. For example, Dee treats a
 * potassium of 6.9, and Omar takes the correction to 2.4 while Dee's phone is off. At the deadline, Omar and
 * the last resort get a message from the cluster that Dee has to be told.
 *
 * Such a message has no text of the page, needs no answer, and puts nobody on the list. */
#include "router/page/inform.h"

#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"

int wp_page_inform(
    struct wp_page_run *run, const char *address, enum wp_call_reason reason, const char *about)
{
    struct wp_page_target target = {address, run->world->now_ms};
    if (!target.address[0]) {
        target.address = run->world->last_resort;
    }
    if (!target.address[0]) {
        target = run->world->fallback;
    }
    if (!target.address || !target.address[0]) {
        return WP_OK;
    }
    const struct wp_page_call call = {
        .address = target.address, .named_ms = target.named_ms, .missed = about, .reason = (uint8_t)reason};
    return wp_page_send(run, call.address, (struct wp_page_event){WP_ON_INFORM, .people.call = call}, false);
}

/* A forwarder who has gone often leaves the addressed role vacant, or holds it without a device. */
[[nodiscard]] static int unreached_pass_on(struct wp_page_run *run, const struct wp_page_call *call)
{
    const char *fallback = run->world->fallback.address;
    bool is_last = strcmp(call->address, run->world->last_resort) == 0 ||
                   (!run->world->last_resort[0] && fallback && strcmp(call->address, fallback) == 0);
    if (call->reason != WP_CALL_FORWARD_STRANDED || is_last ||
        strcmp(call->address, run->page->head.address) != 0) {
        return WP_OK;
    }
    return wp_page_inform(run, "", WP_CALL_FORWARD_STRANDED, call->missed);
}

/* Whether the status warns a colleague who waits in the sender's place or beside her, and who is present. */
static bool has_other_asker(const struct wp_page *page)
{
    for (uint32_t i = 0; wp_page_is_decided(page) && i < page->status.part_count; i++) {
        const struct wp_page_part *part = &page->status.parts[i];
        if (part->side == WP_SIDE_ASKER && part->state == WP_PART_TAKEN && !part->has_gone &&
            !wp_page_is_sender(page, part->name)) {
            return true;
        }
    }
    return false;
}

int wp_page_sender_check(struct wp_page_run *run, const char *awaited)
{
    if (has_other_asker(run->page)) {
        return WP_OK;
    }
    const struct wp_page_head *head = &run->page->head;
    const struct wp_page_call call = {.address = head->sender,
        .named_ms = head->time_ms,
        .missed = awaited,
        .reason = WP_CALL_SENDER_CHECK};
    return wp_page_send_people(run, WP_ON_INFORM, call, wp_page_people_one(head->sender));
}

[[nodiscard]] static int sender_check(struct wp_page_run *run, const char *awaited, bool has_device)
{
    if (has_device) {
        return WP_OK;
    }
    return wp_page_inform(run, "", WP_CALL_SENDER_GONE, awaited);
}

/* The event comes first to the shard of the address, without people, and then to the people's shards. */
int wp_page_on_inform(struct wp_page_run *run, const struct wp_page_event *event)
{
    struct wp_page_call call = event->people.call;
    if (event->people.list.count == 0) {
        struct wp_page_resolved resolved;
        const char *name = wp_address_parse(call.address).name;
        WP_TRY(wp_page_addressing_of(call.address)->resolve(run->world, name, call.named_ms, &resolved));
        if (resolved.people.count == 0) {
            return unreached_pass_on(run, &call);
        }
        call.named_ms = resolved.named_ms;
        return wp_page_send_people(run, WP_ON_INFORM, call, resolved.people);
    }
    for (size_t i = 0; i < event->people.list.count; i++) {
        const char *person = wp_page_people_names(&event->people.list)[i];
        const struct wp_page_user user = wp_page_user_find(run, person);
        bool is_person = !wp_page_user_check(&user, call.named_ms) && user.kind == WP_PAGE_USER_PERSON;
        if (call.reason == WP_CALL_SENDER_CHECK) {
            return sender_check(run, call.missed, is_person && user.device);
        }
        if (!(is_person && user.device) && !wp_page_addressing_of(call.address)->has_members) {
            WP_TRY(unreached_pass_on(run, &call));
        }
        if (is_person) {
            WP_TRY(wp_page_emit(run, (struct wp_page_effect){WP_DO_INFORM, .inform = {person, call}}));
        }
    }
    return WP_OK;
}

int wp_page_on_stranded(struct wp_page_run *run, const struct wp_page_event *event)
{
    const char *desk = run->world->last_resort;
    if (!desk[0]) {
        desk = run->world->fallback.address;
    }
    if (!desk || !desk[0] || wp_page_has(run->page, WP_STEP_DEVICE_LOST)) {
        return WP_OK;
    }
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_DEVICE_LOST, .name = desk}));
    return wp_page_inform(run, "", WP_CALL_STRANDED, event->party.person);
}

int wp_page_owners_review(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    if (wp_page_owners_due_ms(page) > run->world->now_ms) {
        return WP_OK;
    }
    const char *owner = wp_party_owner_awaited(&page->parties);
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_OWNER_MISSED, .name = owner}));
    for (uint32_t i = 0; i < page->list.count; i++) {
        if (wp_page_is_responsible(page, page->list.people[i].name)) {
            WP_TRY(wp_page_inform(run, page->list.people[i].name, WP_CALL_OWNER_MISSED, owner));
        }
    }
    WP_TRY(wp_page_inform(run, "", WP_CALL_OWNER_MISSED, owner));
    return wp_page_raise(run, (struct wp_page_event){.kind = WP_ON_TIME}); /* There may be further owners. */
}
