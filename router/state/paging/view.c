/* Answers a page's questions from the shard's tables. Nothing here changes them. */
#include "router/state/paging/view.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "router/state/directory/clients.h"
#include "router/state/directory/cover.h"
#include "router/state/directory/history.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/paging/flood.h"
#include "router/state/store/outbox.h"
#include "router/state/traces/held.h"

static uint32_t shard_of(void *context, const char *name)
{
    const struct wp_paging_view *view = context;
    return wp_machine_shard_of(view->machine, wp_text_slice(name));
}

/* Returns NULL if none is usable. */
static const struct wp_device *newest_device(const struct wp_mailbox *mailbox)
{
    for (uint32_t i = mailbox->device_count; i-- > 0;) { /* They ascend by number. */
        if (wp_device_usable(mailbox->devices[i])) {
            return mailbox->devices[i];
        }
    }
    return NULL;
}

static uint32_t usable_count(const struct wp_mailbox *mailbox)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        count += wp_device_usable(mailbox->devices[i]);
    }
    return count;
}

/* From level 7, an old client is served only after its update, and can acknowledge then. */
static bool can_acknowledge(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        bool awaits_update = machine->level >= 7 && wp_device_has_older_prekey(device);
        if ((device->acknowledges || awaits_update) && wp_device_usable(device)) {
            return true;
        }
    }
    return false;
}

static bool reports_pages(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        if (wp_device_reports_pages(machine, device) && wp_device_usable(device)) {
            return true;
        }
    }
    return false;
}

/* Without a usable device, a locked one counts, because it gets what was queued once it is unlocked. */
bool wp_paging_has_older_device(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    bool has_usable = newest_device(mailbox) != NULL;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        bool counts = !has_usable || wp_device_usable(mailbox->devices[i]);
        if (counts && wp_device_is_older(machine, mailbox->devices[i])) {
            return true;
        }
    }
    return false;
}

static enum wp_page_user_kind kind_of(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    if (mailbox->kind == WP_USER_PERSON) {
        return WP_PAGE_USER_PERSON;
    }
    if (mailbox->kind == WP_USER_AWAITED || wp_mailbox_undecided(machine, mailbox)) {
        return WP_PAGE_USER_UNDECIDED;
    }
    return WP_PAGE_USER_INTEGRATION;
}

static struct wp_page_user user_find(void *context, const char *name)
{
    const struct wp_paging_view *view = context;
    const struct wp_mailbox *mailbox = wp_machine_user(view->machine, wp_text_slice(name));
    if (!mailbox) {
        return (struct wp_page_user){.kind = WP_PAGE_USER_UNKNOWN};
    }
    struct wp_page_user user = {.kind = kind_of(view->machine, mailbox),
        .deactivated = mailbox->deactivated_ms != 0,
        .can_acknowledge = can_acknowledge(view->machine, mailbox),
        .reports_pages = reports_pages(view->machine, mailbox),
        .has_older_device = wp_paging_has_older_device(view->machine, mailbox),
        .has_other_device = usable_count(mailbox) > 1,
        .awaits_device = wp_history_awaits_device(view->machine, mailbox),
        .has_prekey = wp_mailbox_has_prekey(mailbox),
        .reused_ms = mailbox->reused_ms};
    const struct wp_device *device = newest_device(mailbox);
    if (device) {
        user.device = device->name;
        user.device_created_ms = device->created_ms;
        user.is_on_shift = wp_device_is_shift(device);
        user.device_has_prekey = device->enrolled && device->enrolled->prekey;
    }
    return user;
}

[[nodiscard]] static int team_find(void *context, const char *name, struct wp_page_team *ret_team)
{
    struct wp_paging_view *view = context;
    const struct wp_team *team = wp_machine_team_or_group(view->machine, wp_text_slice(name));
    if (!team) {
        *ret_team = (struct wp_page_team){.exists = false};
        return WP_OK;
    }
    free((void *)view->members);
    view->members = wp_team_names(view->machine, team);
    if (!view->members) {
        return WP_E_NOMEM;
    }
    *ret_team = (struct wp_page_team){.exists = true,
        .is_group = team->group != NULL,
        .had_person = team->had_person,
        .members = {.count = team->member_count, .many = view->members}};
    return WP_OK;
}

static bool is_member(void *context, const char *name, const char *person)
{
    const struct wp_paging_view *view = context;
    const struct wp_team *team = wp_machine_team_or_group(view->machine, wp_text_slice(name));
    return team && wp_team_has(view->machine, team, wp_text_slice(person));
}

[[nodiscard]] static int newcomers_find(
    void *context, const char *name, uint64_t epoch, struct wp_page_people *ret_people)
{
    struct wp_paging_view *view = context;
    const struct wp_team *team = wp_machine_team(view->machine, wp_text_slice(name));
    *ret_people = (struct wp_page_people){0};
    if (!team || team->epoch <= epoch) {
        return WP_OK;
    }
    free((void *)view->members);
    view->members = wp_team_names(view->machine, team);
    if (!view->members) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < team->member_count; i++) {
        if (team->members[i].joined > epoch) {
            view->members[ret_people->count++] = view->members[i];
        }
    }
    ret_people->many = view->members;
    return WP_OK;
}

static const Wp__RecordRole *role_find(void *context, const char *name)
{
    const struct wp_paging_view *view = context;
    const struct wp_rota *rota = wp_machine_role(view->machine, name);
    if (!rota) {
        return NULL;
    }
    return rota->role;
}

static struct wp_page_target target_of(const struct wp_cover *cover)
{
    return (struct wp_page_target){cover->address, cover->named_ms};
}

static bool has_key_part(void *context, const char *person)
{
    const struct wp_paging_view *view = context;
    const struct wp_mailbox *mailbox = wp_machine_user(view->machine, wp_text_slice(person));
    WP_ASSERT(mailbox);
    const struct wp_device *device = newest_device(mailbox);
    struct wp_key_parts parts;
    if (!wp_held_read(view->machine, view->trace, &parts)) {
        return false;
    }
    if (device) {
        return wp_held_part(&parts, mailbox, device) != NULL;
    }
    return view->trace->page.head.rules->waits_for_holder &&
           wp_history_awaits_device(view->machine, mailbox) && wp_history_part(&parts, mailbox);
}

/* Only for the seeded bug: somebody else on this shard who has a held key part. */
static struct wp_page_target stranger_find(void *context, const char *address)
{
    const struct wp_paging_view *view = context;
    for (uint32_t i = 0; i < view->machine->mailbox_count; i++) {
        const char *user = view->machine->mailboxes[i]->user;
        if (strcmp(user, address) != 0 && has_key_part(context, user)) {
            return (struct wp_page_target){user, view->machine->time_ms};
        }
    }
    return (struct wp_page_target){NULL, 0};
}

static struct wp_page_covers covers_find(void *context, const char *address)
{
    const struct wp_paging_view *view = context;
    const struct wp_covers *covers = wp_machine_covers(view->machine, address);
    if (WP_BUG_IS(UNNAMED_COVER_CALLED) && wp_machine_user_active(view->machine, address) &&
        !wp_cover_in_effect(covers)->address[0]) {
        return (struct wp_page_covers){.standing = stranger_find(context, address)};
    }
    return (struct wp_page_covers){.chosen = target_of(&covers->chosen),
        .standing = target_of(&covers->standing),
        .in_effect = target_of(wp_cover_in_effect(covers))};
}

static bool opens(void *context, const Wp__RecordLink *message, const char *person)
{
    const struct wp_paging_view *view = context;
    const struct wp_mailbox *mailbox = wp_machine_user(view->machine, wp_text_slice(person));
    WP_ASSERT(mailbox && newest_device(mailbox));
    struct wp_key_parts parts;
    return wp_key_parts_read(&parts, wp_slice(message->envelope.data, message->envelope.len)) == WP_OK &&
           wp_held_part(&parts, mailbox, newest_device(mailbox));
}

/* Whether the row is the page, a resend of it or its notice. */
static bool row_carries(
    const struct wp_machine *machine, const struct wp_page *page, const struct wp_row *row)
{
    if (!wp_slice_equal(wp_intern_name(&machine->intern, row->sender), wp_text_slice(page->head.sender))) {
        return false;
    }
    if (memcmp(row->id, page->head.id, WP_UUID_SIZE) == 0) {
        return !row->receipt_state || row->receipt_state == WP_ROW_NOTICE;
    }
    if (row->receipt_state || !wp_page_has(page, WP_STEP_RESEND_ASKED)) {
        return false;
    }
    const struct wp_trace *resend = wp_trace_newest(machine, row->id);
    return resend && resend->page.head.is_resend &&
           memcmp(resend->page.head.resends, page->head.id, WP_UUID_SIZE) == 0;
}

/* The newest row that carries the page, and that the person's newest device has yet to fetch; or NULL. */
static const struct wp_row *queued_find(const struct wp_paging_view *view, const char *person)
{
    const struct wp_mailbox *mailbox = wp_machine_user(view->machine, wp_text_slice(person));
    WP_ASSERT(mailbox);
    const struct wp_device *device = newest_device(mailbox);
    uint32_t lane = view->trace->page.head.lane;
    const struct wp_lane *rows = &mailbox->lanes[lane];
    for (uint32_t index = rows->count; device && index-- > 0;) {
        const struct wp_row *row = wp_lane_row(rows, index);
        bool is_placeholder =
            row->acknowledged && wp_device_replays(device, lane, row) && !wp_row_outlives_devices(lane, row);
        if (!is_placeholder && row_carries(view->machine, &view->trace->page, row) &&
            wp_cursor_owing(&device->cursors[lane], row->sequence) != WP_SETTLED) {
            return row;
        }
    }
    return NULL;
}

static bool is_queued(void *context, const char *person)
{
    return queued_find(context, person) != NULL;
}

/* A resend has an ID of its own, and follows the notice that it makes up for. */
static bool is_resend_queued(void *context, const char *person)
{
    const struct wp_paging_view *view = context;
    const struct wp_row *row = queued_find(view, person);
    return row && memcmp(row->id, view->trace->page.head.id, WP_UUID_SIZE) != 0;
}

static bool is_flooded(void *context, const char *sender, bool is_backlog)
{
    const struct wp_paging_view *view = context;
    return wp_flood_is_on(view->machine, sender, is_backlog);
}

/* Whether somebody who had gone is back only on devices that lack the page, because it has left their
 * history. A shift that ends after the page's last report counts as such, since nobody would hear of that
 * end. */
static bool has_aged_out(const struct wp_paging_view *view, const struct wp_mailbox *mailbox)
{
    const struct wp_page *page = &view->trace->page;
    const struct wp_party *party = wp_party_find(&page->parties, mailbox->user);
    if (party->presence != WP_ABSENT || !wp_history_is_on(view->machine, mailbox)) {
        return false;
    }
    bool is_kept = page->head.time_ms > wp_history_horizon_ms(view->machine, mailbox);
    uint64_t given_ms = page->head.time_ms;
    if (party->last_contact > 0) {
        given_ms = page->parties.contacts[party->last_contact - 1].time_ms;
    }
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        bool is_watched = !wp_device_is_shift(device) ||
                          device->enrolled->until_ms < page->head.time_ms + WP_PRESENCE_AGE_MAX_MS;
        if (wp_device_usable(device) && (device->created_ms <= given_ms || (is_kept && is_watched))) {
            return false;
        }
    }
    return true;
}

static enum wp_presence presence_of(void *context, const char *person)
{
    const struct wp_paging_view *view = context;
    const struct wp_mailbox *mailbox = wp_machine_user(view->machine, wp_text_slice(person));
    if (!mailbox || mailbox->deactivated_ms || !newest_device(mailbox) || has_aged_out(view, mailbox)) {
        return WP_ABSENT;
    }
    if (!wp_machine_duty(view->machine, person).off_duty) {
        return WP_PRESENT;
    }
    const struct wp_page *page = &view->trace->page;
    uint64_t off_duty_ms = wp_machine_covers(view->machine, person)->chosen.named_ms;
    if (strcmp(page->head.sender, person) == 0 && off_duty_ms < page->head.time_ms) {
        return WP_PRESENT; /* Whoever sends a page while off duty is waiting for its answer. */
    }
    const struct wp_address to = wp_address_parse(view->trace->address);
    const Wp__RecordHolding *holding = wp_machine_holding(view->machine, to.name);
    if (to.kind == WP_ADDRESS_ROLE && holding && strcmp(holding->holder->address, person) == 0) {
        return WP_PRESENT;
    }
    return WP_OFF_DUTY;
}

struct wp_page_world wp_paging_world(struct wp_paging_view *view)
{
    static const struct wp_page_view answers = {.shard_of = shard_of,
        .user = user_find,
        .team = team_find,
        .is_member = is_member,
        .newcomers = newcomers_find,
        .role = role_find,
        .covers = covers_find,
        .has_key_part = has_key_part,
        .is_queued = is_queued,
        .is_resend_queued = is_resend_queued,
        .opens = opens,
        .is_flooded = is_flooded,
        .presence = presence_of};
    struct wp_machine *machine = view->machine;
    return (struct wp_page_world){.now_ms = machine->time_ms,
        .shard = machine->shard,
        .shard_count = machine->outbox.peer_count,
        .deadline_s = machine->limits.stat_deadline_s,
        .last_resort = machine->limits.default_cover,
        .fallback = target_of(&machine->fallback),
        .urgent_deadline_s = machine->limits.urgent_deadline_s,
        .ring_ms = machine->limits.stat_ring_hours * UINT64_C(3600000),
        .reroutes_unopened = machine->limits.reroute_unopened != 0,
        .names = &machine->intern,
        .view = &answers,
        .context = view};
}
