/* The traffic of each scenario. The hospital's mix is an assumption, which README.md describes. */
#include "bench/traffic.h"

#include <stdio.h>
#include <stdlib.h>

#include "bench/load.h"

#define TEAM_PERCENT 15u
#define PHOTO_PERCENT 3u
#define URGENT_PERCENT 10u
#define STAT_PERCENT 2u

const struct wp_bench_identity *wp_traffic_device(const struct wp_load_config *config, uint32_t index)
{
    return index < config->receiver_count ? &config->receivers[index]
                                          : &config->senders[index - config->receiver_count];
}

struct wp_traffic_range wp_traffic_team(uint32_t receiver_count, uint32_t receiver)
{
    uint32_t first = receiver - receiver % WP_HOSPITAL_TEAM_DEVICES, rest = receiver_count - first;
    return (struct wp_traffic_range){
        first, rest < WP_HOSPITAL_TEAM_DEVICES ? rest : WP_HOSPITAL_TEAM_DEVICES};
}

void wp_traffic_team_name(const char *prefix, uint32_t receiver, char ret_name[WP_NAME_SIZE_MAX + 1])
{
    snprintf(ret_name, WP_NAME_SIZE_MAX + 1, "%.54s-%04u", prefix, receiver / WP_HOSPITAL_TEAM_DEVICES);
}

/* A team's message skips all devices of its author, so the team has an address for each author. */
static uint32_t team_address(const struct wp_load_config *config, uint32_t sender)
{
    return (config->receiver_count + sender) / WP_HOSPITAL_DEVICES;
}

struct wp_traffic_message wp_traffic_to_person(enum wp_traffic_kind kind, uint32_t person)
{
    return (struct wp_traffic_message){.kind = kind,
        .photo = kind == WP_TRAFFIC_PHOTO,
        .address = person,
        .to = {person * WP_HOSPITAL_DEVICES, WP_HOSPITAL_DEVICES}};
}

static struct wp_traffic_message hospital_draw(
    const struct wp_load_config *config, struct wp_prng *prng, uint32_t sender)
{
    uint64_t kind = wp_prng_below(prng, 100), lane = wp_prng_below(prng, 100);
    struct wp_traffic_message message = {.kind = WP_TRAFFIC_TEAM,
        .address = team_address(config, sender),
        .to = wp_traffic_team(config->receiver_count, sender)};
    if (kind >= TEAM_PERCENT || message.to.count == WP_HOSPITAL_DEVICES) {
        uint32_t other = (uint32_t)wp_prng_below(prng, config->receiver_count / WP_HOSPITAL_DEVICES - 1);
        other += other >= sender / WP_HOSPITAL_DEVICES;
        message =
            wp_traffic_to_person(kind >= 100 - PHOTO_PERCENT ? WP_TRAFFIC_PHOTO : WP_TRAFFIC_DIRECT, other);
    }
    message.lane = lane < STAT_PERCENT                    ? WP__LANE__STAT
                   : lane < STAT_PERCENT + URGENT_PERCENT ? WP__LANE__URGENT
                                                          : WP__LANE__ROUTINE;
    return message;
}

struct wp_traffic_message wp_traffic_draw(
    const struct wp_load_config *config, struct wp_prng *prng, uint32_t sender)
{
    if (config->hospital) {
        return hospital_draw(config, prng, sender);
    }
    if (config->team) {
        return (struct wp_traffic_message){.kind = WP_TRAFFIC_TEAM,
            .lane = config->lane,
            .to = {0, config->receiver_count + config->sender_count}};
    }
    uint32_t receiver = (uint32_t)wp_prng_below(prng, config->receiver_count);
    return (struct wp_traffic_message){.lane = config->lane, .address = receiver, .to = {receiver, 1}};
}

static int user_compare(const void *key, const void *item)
{
    const struct wp_slice *user = key;
    return strncmp((const char *)user->data, ((const struct wp_bench_identity *)item)->username, user->size);
}

bool wp_traffic_person_find(const struct wp_load_config *config, struct wp_slice user, uint32_t *ret_person)
{
    const struct wp_bench_identity *found =
        user.size ? bsearch(&user, config->receivers, config->receiver_count, sizeof *found, user_compare)
                  : NULL;
    if (found) {
        *ret_person = (uint32_t)(found - config->receivers) / WP_HOSPITAL_DEVICES;
    }
    return found != NULL;
}

void wp_traffic_recipient(const struct wp_load_config *config, const struct wp_traffic_message *message,
    char ret_name[WP_NAME_SIZE_MAX + 1])
{
    if (message->kind != WP_TRAFFIC_TEAM) {
        const struct wp_bench_name name = wp_bench_name_of(&config->receivers[message->to.first]);
        memcpy(ret_name, name.user, sizeof name.user);
    } else if (config->hospital) {
        wp_traffic_team_name(config->hospital, message->to.first, ret_name);
    } else {
        snprintf(ret_name, WP_NAME_SIZE_MAX + 1, "%s", config->team);
    }
}

void wp_traffic_members(const struct wp_load_config *config,
    void (*member)(void *context, uint32_t address, uint32_t receiver), void *context)
{
    for (uint32_t i = 0; i < config->receiver_count; i++) {
        if (!config->hospital) {
            member(context, config->team ? 0 : i, i);
            continue;
        }
        member(context, i / WP_HOSPITAL_DEVICES, i);
        struct wp_traffic_range team = wp_traffic_team(config->receiver_count, i);
        for (uint32_t phone = team.first; phone < team.first + team.count; phone += WP_HOSPITAL_DEVICES) {
            if (phone / WP_HOSPITAL_DEVICES != i / WP_HOSPITAL_DEVICES) {
                member(context, team_address(config, phone), i);
            }
        }
    }
}
