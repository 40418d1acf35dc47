/* A lookup is one question for each shard and NAMES_MAX members. If any fails, the team counts as mixed. */
#include "gateway/relay/team_lookup.h"

#include "base/error.h"
#include "gateway/relay/gateway_internal.h"

#define NAMES_MAX (WP_ASK_QUESTION_MAX / (WP_NAME_SIZE_MAX + 2))

/* Asks about the members on one shard, and returns the number of questions. Lookup 0 only counts them. */
static uint32_t shard_ask(
    struct wp_client *client, uint32_t lookup, uint32_t shard, const struct wp_copy_members *members)
{
    char *names[NAMES_MAX];
    Wp__Team question = WP__TEAM__INIT;
    uint32_t count = 0;
    question.members = names;
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->shards[i] == shard) {
            names[question.n_members++] = members->names[i];
        }
        if (question.n_members == NAMES_MAX || (question.n_members > 0 && i + 1 == members->count)) {
            if (lookup && wp_client_ask_own(client, shard, WP_METHOD_INTEGRATIONS, &question.base, lookup)) {
                wp_team_kinds_answer(&client->team_kinds, lookup, false, wp_gateway_now_ms());
            }
            question.n_members = 0;
            count++;
        }
    }
    return count;
}

static void lookup_begin(
    struct wp_client *client, uint32_t line, uint64_t stamp, const struct wp_copy_members *members)
{
    uint32_t questions = 0;
    for (uint32_t shard = 1; shard <= members->shard_count; shard++) {
        questions += shard_ask(client, 0, shard, members);
    }
    uint32_t lookup = wp_team_kinds_begin(&client->team_kinds, line, stamp, questions);
    for (uint32_t shard = 1; lookup && shard <= members->shard_count; shard++) {
        shard_ask(client, lookup, shard, members);
    }
    wp_gateway_asks_pump(client->gateway);
}

bool wp_team_lookup(
    struct wp_client *client, uint32_t line, uint64_t stamp, const struct wp_copy_members *members)
{
    uint64_t known = 0;
    enum wp_team_kind kind = wp_team_kinds_get(&client->team_kinds, line, wp_gateway_now_ms(), &known);
    if (kind == WP_TEAM_PENDING) {
        return true;
    }
    if (stamp == 0 || members->count == 0) {
        /* This message is copied, so the next ones have to wait for it. */
        wp_team_kinds_forget(&client->team_kinds, line);
        return false;
    }
    if (known != stamp) {
        lookup_begin(client, line, stamp, members);
        kind = wp_team_kinds_get(&client->team_kinds, line, wp_gateway_now_ms(), &known);
    }
    return kind == WP_TEAM_PENDING || kind == WP_TEAM_INTEGRATIONS;
}

void wp_team_lookup_answered(struct wp_client *client, uint32_t correlation, int error)
{
    wp_team_kinds_answer(&client->team_kinds, correlation, error == WP_OK, wp_gateway_now_ms());
    wp_client_teams_release(client);
}

void wp_team_lookups_expire(struct wp_gateway *gateway, uint64_t converted_ms)
{
    if (converted_ms <= gateway->converted_ms) {
        return;
    }
    gateway->converted_ms = converted_ms;
    for (uint32_t i = 0; i < gateway->slot_count; i++) {
        if (gateway->slots[i].client) {
            wp_team_kinds_clear(&gateway->slots[i].client->team_kinds);
        }
    }
}
