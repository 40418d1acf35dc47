#include "gateway/mqtt/rules.h"

#include <stdlib.h>

#include "base/error.h"
#include "proto/address.h"

#define MINUTE_MS 60000u

struct wp_rules {
    Wp__Rules *said;
    uint64_t credit; /* in 1 / MINUTE_MS of a message: full at first, and again a minute after the last */
    uint64_t credit_ms;
};

static uint64_t credit_at(const struct wp_rules *rules, uint64_t now_ms)
{
    uint64_t full = (uint64_t)rules->said->per_minute * MINUTE_MS;
    uint64_t credit = rules->credit + (now_ms - rules->credit_ms) * rules->said->per_minute;
    return credit < full ? credit : full;
}

int wp_rules_take(struct wp_rules **rules, struct wp_slice packed, uint64_t now_ms)
{
    if (packed.size == 0) {
        wp_rules_free(rules);
        return WP_OK;
    }
    Wp__Rules *said = wp__rules__unpack(NULL, packed.size, packed.data);
    struct wp_rules *taken = said ? calloc(1, sizeof *taken) : NULL;
    if (!taken) {
        wp__rules__free_unpacked(said, NULL);
        return said ? WP_E_NOMEM : WP_E_MALFORMED;
    }
    *taken = (struct wp_rules){said, (uint64_t)said->per_minute * MINUTE_MS, now_ms};
    if (*rules && (*rules)->said->per_minute) {
        uint64_t left = credit_at(*rules, now_ms);
        taken->credit = left < taken->credit ? left : taken->credit;
    }
    wp_rules_free(rules);
    *rules = taken;
    return WP_OK;
}

void wp_rules_free(struct wp_rules **rules)
{
    if (*rules) {
        wp__rules__free_unpacked((*rules)->said, NULL);
        free(*rules);
    }
    *rules = NULL;
}

bool wp_rules_allow(const struct wp_rules *rules, struct wp_address to)
{
    bool found = !rules || rules->said->n_to == 0;
    for (size_t i = 0; !found && i < rules->said->n_to; i++) {
        struct wp_address allowed = wp_address_parse(rules->said->to[i]);
        found = allowed.kind == to.kind && strcmp(allowed.name, to.name) == 0;
    }
    return found;
}

bool wp_rules_allow_lane(const struct wp_rules *rules, Wp__Lane lane)
{
    return !rules || !rules->said->lanes || (rules->said->lanes & 1U << lane);
}

int wp_rules_check(
    struct wp_rules *rules, struct wp_address to, Wp__Lane lane, uint64_t now_ms, const char **ret_detail)
{
    if (!rules) {
        return WP_OK;
    }
    if (to.name && !wp_rules_allow(rules, to)) {
        *ret_detail = "the rules of this integration do not allow the recipient";
        return WP_E_DENIED;
    }
    if (!wp_rules_allow_lane(rules, lane)) {
        *ret_detail = "the rules of this integration do not allow the lane";
        return WP_E_DENIED;
    }
    if (rules->said->per_minute) {
        uint64_t credit = credit_at(rules, now_ms);
        if (credit < MINUTE_MS) {
            *ret_detail = "more messages a minute than the rules of this integration allow";
            return WP_E_RATE;
        }
        rules->credit = credit - MINUTE_MS;
        rules->credit_ms = now_ms;
    }
    return WP_OK;
}
