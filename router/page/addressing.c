/* Users, teams and roles are paged by the same rules, but lead to people in different ways. This table holds
 * the differences. For example, a STAT that escalates to #icu calls every member, and a STAT that escalates
 * to %cardio calls only today's holder.
 *
 * 1. A team or role is resolved when called, so a cover means the people of that moment.
 * 2. A group is never a cover, and so resolves to nobody. */
#include "router/page/addressing.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"

[[nodiscard]] static int user_resolve(const struct wp_page_world *world, const char *name, uint64_t named_ms,
    struct wp_page_resolved *ret_resolved)
{
    (void)world;
    *ret_resolved = (struct wp_page_resolved){wp_page_people_one(name), named_ms};
    return WP_OK;
}

/* A group is never a cover. */
[[nodiscard]] static int team_resolve(const struct wp_page_world *world, const char *name, uint64_t named_ms,
    struct wp_page_resolved *ret_resolved)
{
    (void)named_ms;
    struct wp_page_team team;
    WP_TRY(world->view->team(world->context, name, &team));
    *ret_resolved = (struct wp_page_resolved){.named_ms = world->now_ms};
    if (team.exists && !team.is_group) {
        ret_resolved->people = team.members;
    }
    return WP_OK;
}

[[nodiscard]] static int role_resolve(const struct wp_page_world *world, const char *name, uint64_t named_ms,
    struct wp_page_resolved *ret_resolved)
{
    (void)named_ms;
    const Wp__RecordRole *role = world->view->role(world->context, name);
    *ret_resolved = (struct wp_page_resolved){0};
    if (role && role->holder) {
        ret_resolved->people = wp_page_people_one(role->holder->address);
        ret_resolved->named_ms = role->holder->named_ms;
    }
    return WP_OK;
}

static const struct wp_page_addressing by_kind[] = {
    [WP_ADDRESS_USER] =
        {
            .resolve = user_resolve,
            .overdue = WP__RECEIPT_STATE__OVERDUE,
            .closed = WP__RECEIPT_STATE__CLOSED,
            .covered = WP__RECEIPT_STATE__COVERED,
            .settles_at_once = true,
        },
    [WP_ADDRESS_TEAM] =
        {
            .resolve = team_resolve,
            .vacancy = WP_E_UNKNOWN_RECIPIENT,
            .overdue = WP__RECEIPT_STATE__OVERDUE_TEAM,
            .closed = WP__RECEIPT_STATE__CLOSED_TEAM,
            .covered = WP__RECEIPT_STATE__COVERED_TEAM,
            .has_members = true,
            .gather_ms = 2000,
        },
    [WP_ADDRESS_ROLE] =
        {
            .resolve = role_resolve,
            .vacancy = WP_E_VACANT,
            .overdue = WP__RECEIPT_STATE__OVERDUE_ROLE,
            .closed = WP__RECEIPT_STATE__CLOSED_ROLE,
            .covered = WP__RECEIPT_STATE__COVERED,
            .has_holder = true,
        },
};
static_assert(sizeof by_kind / sizeof by_kind[0] == WP_ADDRESS_NONE, "Each kind of address needs a row.");

const struct wp_page_addressing *wp_page_addressing_of(const char *address)
{
    enum wp_address_kind kind = wp_address_parse(address).kind;
    WP_ASSERT(kind < WP_ADDRESS_NONE);
    return &by_kind[kind];
}
