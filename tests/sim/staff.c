/* An address is read from the newest state of its own shard, which is also the home of its pages. */
#include "tests/sim/staff.h"

#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/machine_inner.h"
#include "tests/sim/cluster.h"
#include "tests/sim/ward.h"

#define POSTS 5U

static const char *const addresses[POSTS] = {"%cardio", "%consultant", "#ward-0", "#ward-1", "#annex"};

/* A team or a role. */
static struct post {
    uint64_t index;
    uint64_t created_us; /* 0: it does not exist. */
    uint32_t people;
    uint64_t changed_us[SIM_WARD_USERS]; /* When each last came or went. */
} posts[POSTS];

void sim_staff_begin(void)
{
    memset(posts, 0, sizeof posts);
}

/* Returns false if there is no such team or role. */
static bool people_read(const struct wp_machine *machine, const char *address, uint32_t *ret_people)
{
    const struct wp_address to = wp_address_parse(address);
    *ret_people = 0;
    if (to.kind == WP_ADDRESS_ROLE) {
        const struct wp_rota *role = wp_machine_role(machine, to.name);
        if (role && role->role->holder) {
            *ret_people = sim_ward_bit(role->role->holder->address);
        }
        return role != NULL;
    }
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(to.name));
    for (int place = 0; team && place < SIM_WARD_USERS; place++) {
        *ret_people |= (uint32_t)wp_team_has(machine, team, wp_text_slice(sim_ward_user(place))) << place;
    }
    return team != NULL;
}

/* The place of whoever should hold the role now, or -1. */
static int holder_due(const struct wp_machine *machine, const char *address)
{
    const struct wp_address to = wp_address_parse(address);
    const struct wp_rota *role = wp_machine_role(machine, to.name);
    if (to.kind != WP_ADDRESS_ROLE || !role || !wp_rota_span(role, machine->time_ms)->holder) {
        return -1;
    }
    return sim_ward_place(wp_text_slice(wp_rota_span(role, machine->time_ms)->holder->address));
}

void sim_staff_look(const struct wp_machine *machine, uint64_t index)
{
    bool is_applied = index == machine->applied_index;
    for (uint32_t i = 0; i < POSTS; i++) {
        struct post *post = &posts[i];
        if (index <= post->index ||
            wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, addresses[i] + 1) != machine->shard) {
            continue;
        }
        uint32_t people;
        if (!people_read(machine, addresses[i], &people)) {
            post->created_us = 0;
        } else if (!post->created_us) {
            post->created_us = sim_now_us();
        }
        for (int place = 0; place < SIM_WARD_USERS; place++) {
            if ((people ^ post->people) >> place & 1) {
                post->changed_us[place] = sim_now_us();
            }
        }
        post->people = people;
        /* Within an entry, pages pass to the next holder before the role records the hand-over. */
        int next = holder_due(machine, addresses[i]);
        if (next >= 0 && !(people >> next & 1)) {
            post->changed_us[next] = sim_now_us();
        }
        if (is_applied) {
            post->index = index;
        }
    }
}

/* Returns NULL for a user's address. */
static const struct post *post_find(const char *address)
{
    for (uint32_t i = 0; i < POSTS; i++) {
        if (strcmp(addresses[i], address) == 0) {
            return &posts[i];
        }
    }
    return NULL;
}

static uint32_t changed_since(const struct post *post, uint64_t since_us)
{
    uint32_t changed = 0;
    for (int place = 0; place < SIM_WARD_USERS; place++) {
        changed |= (uint32_t)(post->changed_us[place] >= since_us) << place;
    }
    return changed;
}

uint32_t sim_staff_throughout(const char *address, uint64_t since_us)
{
    const struct post *post = post_find(address);
    if (!post) {
        return sim_ward_bit(address);
    }
    return post->people & ~changed_since(post, since_us);
}

uint32_t sim_staff_ever(const char *address, uint64_t since_us)
{
    const struct post *post = post_find(address);
    if (!post) {
        return sim_ward_bit(address);
    }
    return post->people | changed_since(post, since_us);
}

uint32_t sim_staff_present(const char *address, uint64_t existed_us)
{
    const struct post *post = post_find(address);
    if (!post) {
        return sim_ward_bit(address);
    }
    if (post->created_us >= existed_us) {
        return 0;
    }
    return post->people;
}
