#include "client/core/receiving/role_messages.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/pages/outcome.h"
#include "client/core/state/effects.h"
#include "client/core/status/role_status.h"
#include "client/core/status/stat_status.h"

#define NOTICES_COMPARED 100U
#define CONFIRMATION_MS 30000U /* A later notice may be about somebody else's change. */

static bool has_reached(const Wp__HomeMessage *page, const char *person)
{
    const Wp__HomeStat *stat = page->stat;
    return wp_message_had(page, person) || wp_message_plans_for(page, person) ||
           (stat && stat->answer && strcmp(stat->answer->name, person) == 0);
}

void wp_role_reply_take(struct wp_core *core, Wp__RoleReply *reply, Wp__HomeMessage *message)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    char alone[WP_NAME_SIZE_MAX + 1];
    if (!reply || message->sealing != WP__SEALING__DEVICE ||
        wp_address_parse(reply->role).kind != WP_ADDRESS_ROLE ||
        wp_message_find(core, core->identity.user, wp_binary_slice(reply->id), &row, &page, alone) != WP_OK ||
        strcmp(page->chat, reply->role) != 0 || !has_reached(page, message->from)) {
        return;
    }
    message->reply = reply;
}

static bool service_add(struct wp_core *core, Wp__HomeMessage *message)
{
    message->service = wp_arena_alloc(&core->arena, sizeof *message->service);
    if (!message->service) {
        wp_core_fail(core, WP_E_NOMEM);
        return false;
    }
    wp__home_service__init(message->service);
    return true;
}

void wp_role_service_take(
    struct wp_core *core, const struct wp_connection_service *said, Wp__HomeMessage *message)
{
    static const struct {
        const char *word;
        Wp__HomeService__Kind kind;
    } kinds[] = {{"role", WP__HOME_SERVICE__KIND__ROLE}, {"role-ended", WP__HOME_SERVICE__KIND__ROLE_ENDED},
        {"message", WP__HOME_SERVICE__KIND__MESSAGE}};
    char *role = wp_address_copy(core, WP_ADDRESS_ROLE, said->role);
    for (size_t i = 0; role && i < sizeof kinds / sizeof kinds[0]; i++) {
        if (!wp_slice_equal(said->kind, wp_text_slice(kinds[i].word))) {
            continue;
        }
        char *sender = wp_address_copy(core, WP_ADDRESS_USER, said->sender);
        if (!service_add(core, message)) {
            return;
        }
        message->service->kind = kinds[i].kind;
        message->service->role = role;
        message->service->until_ms = said->until_ms;
        message->service->sender = sender ? sender : message->service->sender;
    }
}

void wp_unreached_service_take(
    struct wp_core *core, const struct wp_connection_message *delivery, Wp__HomeMessage *message)
{
    bool flood = wp_slice_equal(delivery->service.kind, wp_text_slice("flood"));
    if (!flood && !wp_slice_equal(delivery->service.kind, wp_text_slice("unreached"))) {
        return;
    }
    const struct wp_connection_cover *page = &delivery->cover;
    char *sender = wp_address_copy(core, WP_ADDRESS_USER, delivery->service.sender);
    char *to = wp_address_copy(core, WP_ADDRESS_USER, page->missed);
    if (!to) {
        to = wp_address_copy(core, WP_ADDRESS_ROLE, delivery->service.role);
    }
    if (!to) {
        to = wp_address_copy(core, page->to_team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER, page->to);
    }
    if (!sender || !service_add(core, message)) {
        return;
    }
    message->service->kind = flood ? WP__HOME_SERVICE__KIND__FLOOD : WP__HOME_SERVICE__KIND__UNREACHED;
    message->service->sender = sender;
    message->service->time_ms = page->time_ms;
    if (to && strcmp(to, sender) != 0) { /* Otherwise it was for a name that does not exist. */
        message->service->to = to;
    }
}

void wp_unreached_take(struct wp_core *core, const struct wp_connection_cover *cover, Wp__HomeMessage *page)
{
    char *missed = wp_address_copy(core, WP_ADDRESS_USER, cover->missed);
    page->unreached = page->unreached || cover->unreached;
    if (missed &&
        page->sealing != WP__SEALING__DEVICE) { /* A person's message says to whom it was written. */
        page->addressed = missed;
    }
}

bool wp_unreached_mark(struct wp_core *core, const struct wp_connection_message *delivery)
{
    const struct wp_connection_cover *cover = &delivery->cover;
    if (!cover->present || !cover->unreached || delivery->lane == WP__LANE__STAT) {
        return false;
    }
    struct wp_row row;
    Wp__HomeMessage *page;
    char alone[WP_NAME_SIZE_MAX + 1];
    const char *sender = wp_address_copy(core, WP_ADDRESS_USER, cover->sender);
    if (!sender || wp_message_find(core, sender, wp_slice(cover->id, WP_UUID_SIZE), &row, &page, alone) ||
        page->lost || page->passed_by[0] ||
        (row.state != WP__HOME_STATE__HOME_NEW && row.state != WP__HOME_STATE__HOME_SEEN)) {
        return false;
    }
    if (!page->recall && !wp_stat_is_set_aside(page->stat)) {
        wp_unreached_take(core, cover, page);
        row.state = WP__HOME_STATE__HOME_NEW;
        wp_message_replace(core, &row, page->chat, page, wp_slice(NULL, 0));
    }
    return true;
}

bool wp_role_service_confirms(struct wp_core *core, const Wp__HomeMessage *message)
{
    struct wp_role_change *change = &core->role_change;
    if (!message->service || message->service->kind > WP__HOME_SERVICE__KIND__ROLE_ENDED ||
        strcmp(message->service->role, change->role) != 0) {
        return false;
    }
    change->role[0] = '\0';
    return change->is_taken == (message->service->kind == WP__HOME_SERVICE__KIND__ROLE) &&
           wp_time_distance_ms(change->asked_ms, core->now_ms) < CONFIRMATION_MS;
}

bool wp_role_service_superseded(struct wp_core *core, const Wp__HomeMessage *message)
{
    if (!message->service || message->service->kind != WP__HOME_SERVICE__KIND__ROLE_ENDED ||
        message->lane != WP__LANE__ROUTINE) {
        return false;
    }
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .down = true,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, message->chat)};
    struct wp_row row;
    for (unsigned i = 0; i < NOTICES_COMPARED && wp_store_next(core->store, &scan, &row) == WP_OK; i++) {
        Wp__HomeMessage *other;
        if (row.time_ms > message->time_ms &&
            wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&other) == WP_OK &&
            other->service && other->service->kind == WP__HOME_SERVICE__KIND__ROLE &&
            strcmp(other->service->role, message->service->role) == 0) {
            return true;
        }
    }
    return false;
}

void wp_role_service_tell(struct wp_core *core, const Wp__HomeMessage *message)
{
    if (message->service && message->service->role[0] &&
        message->service->kind != WP__HOME_SERVICE__KIND__MESSAGE) {
        json_t *event = wp_service_json(core, message->service);
        json_object_set_new(event, "event", json_string("role"));
        wp_effect_tell(core, 0, event);
    }
}
