/* Until the route is decided, `choice` is the first last resort, and `error` the first obstacle. */
#include "gateway/relay/page_route.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"

static const struct obstacle {
    int obstacle;
    int refusal;
    const char *detail;
} obstacles[] = {
    {WP_E_NO_DEVICE, WP_E_NO_DEVICE, "the recipient has no device, and no fallback can take the page"},
    {WP_E_DENIED, WP_E_DENIED,
        "this integration may not write to the recipient, and no fallback can take the page"},
    {WP_E_PLAIN_REFUSED, WP_E_PLAIN_REFUSED,
        "the recipient is another integration, and no fallback can take the page"},
    {WP_E_VACANT, WP_E_UNKNOWN_RECIPIENT,
        "the team or role has nobody in it, and no fallback can take the page"},
    {0, WP_E_UNKNOWN_RECIPIENT, "the recipient has left or was removed, and no fallback can take the page"},
};

static void name_next(struct wp_page_route *route)
{
    route->named_ms = 0;
    uint32_t end = route->name_count;
    if (route->chosen && !route->lists_reroutes) {
        end = 0;
    } else if (route->chosen && !route->own_fallback) {
        end = route->candidate_count; /* The shards know the operator's fallback. */
    }
    if (route->next < end) {
        route->asks_fallback = route->next >= route->candidate_count;
        memcpy(route->question, route->names[route->next++], WP_ALIAS_SIZE);
        return;
    }
    route->question[0] = '\0';
    if (route->choice.address[0]) {
        route->error = WP_OK;
    } else if (!route->error) {
        route->error = WP_E_UNKNOWN_RECIPIENT;
        route->detail = "no alias, user, team or role has this name, and no fallback can take the page";
    }
}

void wp_page_route_begin(struct wp_page_route *route, const struct wp_page_request *request, bool stat)
{
    *route = (struct wp_page_route){.stat = stat};
    for (uint32_t i = 0; i < request->name_count; i++) {
        char *name = route->names[route->name_count];
        /* The fallback is reached only as such, so that it is counted and can be refused. */
        route->name_count +=
            wp_alias_canonical(request->names[i], name) && strcmp(name, WP_ALIAS_FALLBACK) != 0;
    }
    route->candidate_count = route->name_count;
    char *fallback = route->names[route->name_count];
    route->name_count +=
        wp_alias_canonical(
            request->fallback.size ? request->fallback : wp_text_slice(WP_ALIAS_FALLBACK), fallback) &&
        strcmp(fallback, "none") != 0;
    route->own_fallback =
        route->name_count == route->candidate_count || strcmp(fallback, WP_ALIAS_FALLBACK) != 0;
    name_next(route);
}

static void address_ask(struct wp_page_route *route, const char *address, uint64_t named_ms)
{
    struct wp_address parsed = wp_address_parse(address);
    wp_address_format_chat(parsed.kind, parsed.name, route->question);
    route->named_ms = named_ms;
}

void wp_page_route_pin(struct wp_page_route *route, const Wp__LedgerEntry *earlier)
{
    route->choice = (struct wp_page_choice){0};
    route->error = WP_OK;
    route->next = route->reroute_count = 0;
    route->chosen = false;
    route->asks_fallback = earlier->fallback;
    address_ask(route, earlier->address, earlier->time_ms);
}

static void obstacle_note(struct wp_page_route *route, int error)
{
    const struct obstacle *row = obstacles;
    while (row->obstacle && row->obstacle != error) {
        row++;
    }
    if (!route->error) {
        route->error = row->refusal;
        route->detail = row->detail;
    }
}

static void reroute_add(struct wp_page_route *route, const Wp__Target *target)
{
    bool known = strcmp(target->address, route->choice.address) == 0;
    for (uint32_t i = 0; i < route->reroute_count && !known; i++) {
        known = strcmp(target->address, route->reroutes[i].address) == 0;
    }
    if (!known && route->reroute_count < WP_PAGE_NAMES_MAX) {
        (void)snprintf(route->reroutes[route->reroute_count].address, WP_ADDRESS_SIZE, "%s", target->address);
        route->reroutes[route->reroute_count++].named_ms = target->named_ms;
    }
}

void wp_page_route_answer(struct wp_page_route *route, const Wp__Target *target, bool allowed)
{
    WP_ASSERT(route->question[0]);
    bool asked_address = wp_address_parse_chat(route->question).kind != WP_ADDRESS_NONE;
    bool found = wp_address_well_formed(target->address);
    if (found && target->alias && !asked_address) {
        address_ask(route, target->address, target->named_ms);
        return;
    }
    int obstacle = !found ? WP_E_UNKNOWN_RECIPIENT : !allowed ? WP_E_DENIED : target->obstacle;
    bool is_absent = obstacle == WP_E_LOCKED || obstacle == WP_E_NO_DEVICE || obstacle == WP_E_VACANT;
    if (route->chosen) {
        /* Somebody without a usable device may have one when their turn comes. */
        if (!obstacle || is_absent) {
            reroute_add(route, target);
        }
        name_next(route);
        return;
    }
    if (is_absent && !route->asks_fallback && !route->meant_for[0]) {
        (void)snprintf(route->meant_for, sizeof route->meant_for, "%s", target->address);
    }
    /* Below STAT, only a page that waits for a locked device is better than a refusal. */
    bool last_resort = found && allowed && target->last_resort && (route->stat || obstacle == WP_E_LOCKED);
    if (!obstacle || (last_resort && !route->choice.address[0])) {
        route->choice = (struct wp_page_choice){.recipients = target->recipients,
            .fallback = route->asks_fallback,
            .unusable = obstacle != WP_OK};
        (void)snprintf(route->choice.address, sizeof route->choice.address, "%s", target->address);
    }
    if (!obstacle) {
        route->chosen = true;
        route->error = WP_OK;
    } else if (found || route->named_ms) {
        obstacle_note(route, obstacle);
    }
    name_next(route);
}
