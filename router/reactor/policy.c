/* Why this file exists: one table says which policies there are, and what each reader asks is a number. */
#include "router/reactor/policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/address.h"

#define NUMBER_SIZE_MAX 19u /* digits that surely fit into 64 bits */

#define NAME_FITS(symbol, name, ...) _Static_assert(sizeof(#name) <= WP_POLICY_KEY_SIZE, #name " is too long");
WP_POLICY_TABLE(NAME_FITS, , , , , , )

const char *wp_policy_name(enum wp_policy policy)
{
    return wp_policies[policy].name;
}

const char *wp_policy_meaning(enum wp_policy policy)
{
    return wp_policies[policy].help;
}

void wp_policy_values(enum wp_policy policy, char ret_text[WP_POLICY_VALUE_SIZE])
{
    if (wp_policies[policy].type != WP_POLICY_TYPE_NUMBER) {
        snprintf(ret_text, WP_POLICY_VALUE_SIZE, "%s", wp_policies[policy].words);
    } else {
        snprintf(ret_text, WP_POLICY_VALUE_SIZE, "%llu to %llu", (unsigned long long)wp_policies[policy].min,
            (unsigned long long)wp_policies[policy].max);
    }
}

/* --- words and numbers
 * ------------------------------------------------------------------------------------------
 */

/* Moves *at to the next word; its size, 0 at the end. */
static size_t word_next(const char **at)
{
    *at += strspn(*at, " ");
    return strcspn(*at, " ");
}

static int place_find(enum wp_policy policy, const char *value, uint32_t *ret_place)
{
    const char *at = wp_policies[policy].words;
    uint32_t place = 0;
    for (size_t size = word_next(&at); size > 0; at += size, size = word_next(&at), place++) {
        if (strlen(value) == size && memcmp(at, value, size) == 0) {
            *ret_place = place;
            return WP_OK;
        }
    }
    return WP_E_INVALID;
}

static int number_read(enum wp_policy policy, const char *value, uint64_t *ret_number)
{
    size_t size = strlen(value);
    if (size < 1 || size > NUMBER_SIZE_MAX || strspn(value, "0123456789") != size) {
        return WP_E_INVALID;
    }
    uint64_t number = strtoull(value, NULL, 10);
    if (number < wp_policies[policy].min || number > wp_policies[policy].max) {
        return WP_E_INVALID;
    }
    *ret_number = number;
    return WP_OK;
}

static int value_check(enum wp_policy policy, const char *value)
{
    uint32_t place;
    uint64_t number;
    switch (wp_policies[policy].type) {
    case WP_POLICY_TYPE_NUMBER:
        return number_read(policy, value, &number);
    case WP_POLICY_TYPE_USER:
        return wp_address_valid(value) ? WP_OK : WP_E_INVALID;
    case WP_POLICY_TYPE_ADDRESS:
        return wp_address_well_formed(value) ? WP_OK : WP_E_INVALID;
    default:
        return place_find(policy, value, &place);
    }
}

int wp_policy_check(const char *name, const char *value, enum wp_policy *ret_policy)
{
    const struct wp_policy_row *row = wp_policy_find(name);
    if (!row) {
        return WP_E_NOT_FOUND;
    }
    *ret_policy = (enum wp_policy)(row - wp_policies);
    return value_check(*ret_policy, value);
}

/* --- what holds
 * -------------------------------------------------------------------------------------------------
 */

void wp_policy_text(
    const struct wp_roster *roster, enum wp_policy policy, char ret_text[WP_POLICY_VALUE_SIZE])
{
    const char *value = roster ? wp_roster_policy(roster, wp_policies[policy].name) : NULL;
    const char *otherwise = wp_policies[policy].words;
    if (value && value_check(policy, value) == WP_OK) {
        snprintf(ret_text, WP_POLICY_VALUE_SIZE, "%s", value);
    } else {
        size_t size = word_next(&otherwise);
        snprintf(ret_text, WP_POLICY_VALUE_SIZE, "%.*s", (int)size, otherwise);
    }
}

uint32_t wp_policy_get(const struct wp_roster *roster, enum wp_policy policy)
{
    const char *value = roster ? wp_roster_policy(roster, wp_policies[policy].name) : NULL;
    uint32_t place = 0;
    return value && place_find(policy, value, &place) == WP_OK ? place : 0;
}

void wp_policy_put(struct wp_roster *roster, enum wp_policy policy, const char *value)
{
    struct wp_roster_policy *row = NULL;
    for (uint32_t i = 0; i < roster->policy_count; i++) {
        row = strcmp(roster->policies[i].key, wp_policies[policy].name) == 0 ? &roster->policies[i] : row;
    }
    row = row ? row : &roster->policies[roster->policy_count++];
    *row = (struct wp_roster_policy){0};
    snprintf(row->key, sizeof(row->key), "%s", wp_policies[policy].name);
    snprintf(row->value, sizeof(row->value), "%s", value);
}

/* --- limits
 * ------------------------------------------------------------------------------------------------------
 */

uint64_t wp_policy_number(const struct wp_roster *roster, enum wp_policy policy)
{
    char text[WP_POLICY_VALUE_SIZE];
    WP_ASSERT(wp_policies[policy].type < WP_POLICY_TYPE_USER);
    if (wp_policies[policy].type == WP_POLICY_TYPE_CHOICE) {
        return wp_policy_get(roster, policy);
    }
    wp_policy_text(roster, policy, text);
    return strtoull(text, NULL, 10);
}

static bool level_reached(const struct wp_roster *roster, enum wp_policy policy)
{
    return wp_policies[policy].level <= (roster ? wp_roster_level(roster) : WP_FEATURE_LEVEL_MIN);
}

static void shard_address(const struct wp_roster *roster, enum wp_policy policy, char ret_text[WP_ADDRESS_SIZE])
{
    char text[WP_POLICY_VALUE_SIZE];
    wp_policy_text(roster, policy, text);
    bool named = level_reached(roster, policy) && strcmp(text, WP_POLICY_NOBODY) != 0;
    snprintf(ret_text, WP_ADDRESS_SIZE, "%.65s", named ? text : "");
}

/* Below a policy's level its field stays 0 and is not encoded, because an older replica would ignore it. */
#define SHARD(field) ret_limits->field = level_reached(roster, policy) ? wp_policy_number(roster, policy) : 0;
#define SHARD_MS(field) SHARD(field) ret_limits->field *= 1000;
#define SHARD_TEXT(field) shard_address(roster, policy, ret_limits->field);
#define MESSAGE(field) message->field = wp_policy_number(roster, policy);

void wp_policy_limits(const struct wp_roster *roster, struct wp_machine_limits *ret_limits)
{
    WP_POLICY_TO_SHARDS(WP_POLICY_BLOCK, SHARD, SHARD_MS, SHARD_TEXT)
}

void wp_policy_for_gateway(const struct wp_roster *roster, Wp__AttachReply *message)
{
    WP_POLICY_TO_GATEWAYS(WP_POLICY_BLOCK, MESSAGE)
}

void wp_policy_for_device(const struct wp_roster *roster, Wp__PrekeysState *message)
{
    WP_POLICY_TO_DEVICES(WP_POLICY_BLOCK, MESSAGE)
}

#define INACTIVE_MS (UINT64_C(7) * 24 * 3600 * 1000)

struct wp_machine_limits wp_policy_first_limits(uint32_t shard_count, const uint8_t hash_key[16])
{
    struct wp_machine_limits limits = {.inactive_ms = INACTIVE_MS, .shard_count = shard_count};
    wp_policy_limits(NULL, &limits);
    memcpy(limits.hash_key, hash_key, sizeof(limits.hash_key));
    return limits;
}

const char *wp_policy_clash(const struct wp_roster *roster, enum wp_policy policy, const char *value)
{
    static const struct {
        enum wp_policy less, more;
        const char *sentence;
    } pairs[] = {
        {WP_POLICY_ttl_default_s, WP_POLICY_ttl_max_s, "ttl_default_s must not exceed ttl_max_s"},
        {WP_POLICY_body_bytes_max, WP_POLICY_mailbox_bytes_max,
            "mailbox_bytes_max must be at least body_bytes_max"},
    };
    for (size_t i = 0; i < sizeof(pairs) / sizeof(*pairs); i++) {
        uint64_t less = wp_policy_number(roster, pairs[i].less);
        uint64_t more = wp_policy_number(roster, pairs[i].more);
        less = policy == pairs[i].less ? strtoull(value, NULL, 10) : less;
        more = policy == pairs[i].more ? strtoull(value, NULL, 10) : more;
        if ((policy == pairs[i].less || policy == pairs[i].more) && less > more) {
            return pairs[i].sentence;
        }
    }
    return NULL;
}
