#include "router/state/reads/listing.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/bridge.h"
#include "router/state/directory/clients.h"
#include "router/state/directory/cover.h"
#include "router/state/directory/profiles.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/users.h"

static bool device_held(const struct wp_device *device)
{
    return device->held;
}

static uint32_t devices_count(const struct wp_mailbox *mailbox, bool (*is)(const struct wp_device *device))
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        count += is(mailbox->devices[i]);
    }
    return count;
}

static struct wp_user_view user_view(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    struct wp_user_view view = {
        .user = mailbox->user,
        .mailbox = mailbox->number,
        .created_ms = mailbox->created_ms,
        .queued_bytes = mailbox->bytes,
        .profile = mailbox->profile,
        .devices = mailbox->device_count,
        .deactivated_ms = mailbox->deactivated_ms,
        .cover = wp_cover_in_effect(wp_machine_covers(machine, mailbox->user))->address,
        .former_cover = wp_cover_former(wp_machine_covers(machine, mailbox->user)),
        .off_duty = wp_machine_duty(machine, mailbox->user).off_duty,
        .signed_out = wp_mailbox_is_signed_out(machine, mailbox),
        .integration = mailbox->kind == WP_USER_INTEGRATION && mailbox->device_count > 0,
        .directory_key = mailbox->directory_key.set ? mailbox->directory_key.bytes : NULL,
        .left_ms = mailbox->left_ms,
        .usable = devices_count(mailbox, wp_device_usable),
        .held = devices_count(mailbox, device_held),
        .shares_lost = devices_count(mailbox, wp_device_share_lost),
        .barred_ms = wp_mailbox_barred_ms(mailbox),
    };
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        view.queued[lane] = mailbox->lanes[lane].count;
        for (uint32_t index = 0; mailbox->history && index < mailbox->lanes[lane].count; index++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (wp_mailbox_row_is_free(mailbox, lane, row)) { /* It is only history. */
                view.queued[lane]--;
                view.queued_bytes -= row->size;
            }
        }
    }
    return view;
}

int wp_machine_user_find(const struct wp_machine *machine, const char *user, struct wp_user_view *ret_view)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user));
    if (mailbox) {
        *ret_view = user_view(machine, mailbox);
    }
    return mailbox ? WP_OK : WP_E_NOT_FOUND;
}

void wp_machine_users_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_user_view *view), void *context)
{
    uint32_t count;
    void **users = wp_names_sorted(&machine->users, &count);
    for (uint32_t i = 0; i < count; i++) {
        const struct wp_user_view view = user_view(machine, users[i]);
        each(context, &view);
    }
    free((void *)users);
}

static bool filter_passes(const struct wp_mailbox *mailbox, enum wp_user_filter filter)
{
    switch (filter) {
    case WP_USERS_HELD:
        return devices_count(mailbox, device_held) > 0;
    case WP_USERS_SHARE_LOST:
        return devices_count(mailbox, wp_device_share_lost) > 0;
    case WP_USERS_NO_DEVICE:
        return !mailbox->deactivated_ms && devices_count(mailbox, wp_device_usable) == 0;
    case WP_USERS_HISTORY:
        return mailbox->history != NULL;
    case WP_USERS_NO_HISTORY:
        return mailbox->kind == WP_USER_PERSON && !mailbox->deactivated_ms && !mailbox->history;
    case WP_USERS_DEACTIVATED:
        return mailbox->deactivated_ms != 0;
    default:
        return true;
    }
}

struct candidate {
    const struct wp_mailbox *mailbox;
};

static int candidate_compare(const void *a, const void *b)
{
    return strcmp(((const struct candidate *)a)->mailbox->user, ((const struct candidate *)b)->mailbox->user);
}

int wp_machine_users_page(const struct wp_machine *machine, const struct wp_user_page *page,
    void (*each)(void *context, const struct wp_user_view *view), void *context,
    struct wp_user_counts *ret_counts)
{
    WP_ASSERT(page->limit > 0);
    size_t room = 2 * (size_t)page->limit;
    struct candidate *best = malloc(room * sizeof *best);
    if (!best) {
        return WP_E_NOMEM;
    }
    size_t count = 0;
    const char *last = NULL; /* A full page has been seen that ends with this name. */
    *ret_counts = (struct wp_user_counts){0};
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        const struct wp_mailbox *mailbox = machine->mailboxes[i];
        if (!filter_passes(mailbox, page->filter) ||
            (!page->query.empty && !wp_profile_matches(mailbox->profile, mailbox->user, &page->query))) {
            continue;
        }
        if (page->hides_deactivated && mailbox->deactivated_ms) {
            ret_counts->hidden++;
            continue;
        }
        ret_counts->listed++;
        if (strcmp(mailbox->user, page->after) > 0 && (!last || strcmp(mailbox->user, last) < 0)) {
            best[count++].mailbox = mailbox;
        }
        if (count == room) {
            qsort(best, count, sizeof *best, candidate_compare);
            count = page->limit;
            last = best[count - 1].mailbox->user;
        }
    }
    qsort(best, count, sizeof *best, candidate_compare);
    for (size_t i = 0; i < count && i < page->limit; i++) {
        const struct wp_user_view view = user_view(machine, best[i].mailbox);
        each(context, &view);
    }
    free(best);
    return WP_OK;
}

void wp_machine_bridge_devices_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_bridge_device *device), void *context)
{
    for (uint32_t i = 0; i < machine->bridge_users.capacity; i++) {
        const struct wp_mailbox *mailbox = machine->bridge_users.slots[i].object;
        if (!mailbox || mailbox->kind != WP_USER_INTEGRATION || mailbox->deactivated_ms) {
            continue;
        }
        for (uint32_t k = 0; k < mailbox->device_count; k++) {
            const struct wp_device *device = mailbox->devices[k];
            if (!wp_device_is_bridge(mailbox, device)) {
                continue;
            }
            char bridge[WP_NAME_SIZE_MAX + 1];
            (void)snprintf(
                bridge, sizeof bridge, "%.*s", (int)wp_bridge_stem_size(device->name), device->name);
            each(context, &(struct wp_bridge_device){bridge, mailbox->user, mailbox->number, device->number,
                              wp_device_bridge_peer(mailbox, device) != NULL});
        }
    }
}

void wp_machine_outdated_devices_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_outdated_device *device), void *context)
{
    for (uint32_t i = 0; i < machine->users.capacity; i++) {
        const struct wp_mailbox *mailbox = machine->users.slots[i].object;
        for (uint32_t k = 0; mailbox && k < mailbox->device_count; k++) {
            const struct wp_device *device = mailbox->devices[k];
            const struct wp_client_release release = wp_device_release(device);
            if (wp_release_is_outdated(&release) && wp_device_usable(device)) {
                each(context, &(struct wp_outdated_device){mailbox->user, device->name, mailbox->number,
                                  device->number, MAX(device->active_ms, device->seen_ms), release,
                                  wp_device_is_refused(machine, device)});
            }
        }
    }
}

bool wp_release_is_outdated(const struct wp_client_release *release)
{
    return release->level > 0 && release->level < WP_FEATURE_LEVEL_MAX;
}
