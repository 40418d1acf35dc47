/* A naming says that one address stands in some relation to another. Each has one record, which remembers
 * when the naming last held. */
#include "tests/sim/namings.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/assert.h"
#include "proto/frame.h"
#include "proto/intake.h"
#include "router/state/directory/roles.h"
#include "router/state/machine_inner.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/cluster.h"

#define ACTION(name) WP__COMMAND_ROLE__ACTION__##name
#define NAMINGS_MAX 1024U
#define TERMS_MAX 4096U
#define CHAIN_MAX 64U
#define TAKE_MS_MAX UINT64_C(86400000) /* If a take names no end. */
#define STILL UINT64_MAX

enum relation { MEMBER, HOLDER, STANDING_COVER, CHOSEN_COVER, STEP, FALLBACK, LAST_RESORT };

struct naming {
    enum relation relation;
    char from[WP_ADDRESS_SIZE]; /* Empty for the fallback and the last resort. */
    char to[WP_ADDRESS_SIZE];
    uint64_t until_us;
};

/* A shift, an override or a take, in the time of the role's shard. */
struct term {
    char role[WP_ADDRESS_SIZE], user[WP_ADDRESS_SIZE];
    uint64_t from_ms, until_ms;
};

/* A role that has been added at some time. */
struct role {
    char address[WP_ADDRESS_SIZE];
    char holder[WP_ADDRESS_SIZE]; /* At the last look. */
    uint32_t shard;
};

static struct {
    struct naming namings[NAMINGS_MAX];
    struct term terms[TERMS_MAX];
    struct role roles[CHAIN_MAX];
    uint32_t naming_count, term_count, role_count;
    /* Whom the rota has shown as holders during the present entry. */
    struct term seen[CHAIN_MAX];
    uint32_t seen_count;
} all;

static void naming_set(enum relation relation, const char *from, const char *to, uint64_t until_us)
{
    struct naming *naming = all.namings, *end = all.namings + all.naming_count;
    while (naming < end &&
           (naming->relation != relation || strcmp(naming->from, from) != 0 || strcmp(naming->to, to) != 0)) {
        naming++;
    }
    if (naming == end) {
        WP_ASSERT(all.naming_count < NAMINGS_MAX);
        all.naming_count++;
        naming->relation = relation;
        snprintf(naming->from, sizeof naming->from, "%s", from);
        snprintf(naming->to, sizeof naming->to, "%s", to);
    }
    naming->until_us = until_us;
}

static void naming_begin(enum relation relation, const char *from, const char *to)
{
    if (to[0]) {
        naming_set(relation, from, to, STILL);
    }
}

/* With `to` NULL, ends all namings of this relation. */
static void naming_end(enum relation relation, const char *from, const char *to)
{
    for (struct naming *naming = all.namings; naming < all.namings + all.naming_count; naming++) {
        if (naming->relation == relation && strcmp(naming->from, from) == 0 &&
            (!to || strcmp(naming->to, to) == 0)) {
            naming->until_us = MIN(naming->until_us, sim_now_us());
        }
    }
}

static void members_follow(const char *team, char *const *users, size_t count, bool join)
{
    char address[WP_ADDRESS_SIZE];
    wp_address_format(WP_ADDRESS_TEAM, team, address);
    for (size_t i = 0; i < count; i++) {
        if (join) {
            sim_chronicle_name(address, "gets the member %s", users[i]);
            naming_begin(MEMBER, address, users[i]);
        } else {
            sim_chronicle_name(address, "loses the member %s", users[i]);
            naming_end(MEMBER, address, users[i]);
        }
    }
}

static void cover_follow(const Wp__CommandCover *command)
{
    sim_chronicle_name(command->address, "gets the standing cover \"%s\"", command->cover);
    naming_end(STANDING_COVER, command->address, NULL);
    naming_begin(STANDING_COVER, command->address, command->cover);
}

static void duty_follow(const Wp__CommandDuty *command)
{
    naming_end(CHOSEN_COVER, command->user, NULL);
    if (command->duty && command->duty->off_duty) {
        sim_chronicle_name(command->user, "goes off duty, with the cover \"%s\"", command->duty->cover);
        naming_begin(CHOSEN_COVER, command->user, command->duty->cover);
    } else {
        sim_chronicle_name(command->user, "is on duty");
    }
}

static struct term term_make(const char *role, const char *user, uint64_t from_ms, uint64_t until_ms)
{
    struct term term = {.from_ms = from_ms, .until_ms = until_ms};
    snprintf(term.role, sizeof term.role, "%s", role);
    snprintf(term.user, sizeof term.user, "%s", user);
    return term;
}

static void terms_follow(const char *role, const Wp__CommandRole *command, uint64_t now_ms)
{
    for (size_t i = 0; i < command->n_entries; i++) {
        const Wp__RoleEntry *entry = command->entries[i];
        WP_ASSERT(all.term_count < TERMS_MAX);
        struct term *term = &all.terms[all.term_count++];
        *term = term_make(role, entry->address, entry->from_ms, entry->until_ms);
        if (!term->until_ms) {
            term->until_ms = now_ms + TAKE_MS_MAX;
        }
    }
}

static void steps_follow(const char *role, const Wp__CommandRole *command)
{
    char list[128] = "";
    naming_end(STEP, role, NULL);
    for (size_t i = 0; i < command->n_entries; i++) {
        const Wp__RoleEntry *step = command->entries[i];
        size_t used = strlen(list);
        snprintf(list + used, sizeof list - used, " %s (%u s)", step->address, step->delay_s);
        naming_begin(STEP, role, step->address);
    }
    sim_chronicle_name(role, "gets the steps:%s", list);
}

static void role_add(const struct wp_machine *machine, const char *address)
{
    sim_chronicle_name(address, "is added");
    for (uint32_t i = 0; i < all.role_count; i++) {
        if (strcmp(all.roles[i].address, address) == 0) {
            return;
        }
    }
    WP_ASSERT(all.role_count < CHAIN_MAX);
    struct role *role = &all.roles[all.role_count++];
    snprintf(role->address, sizeof role->address, "%s", address);
    role->shard = machine->shard;
}

static void role_follow(const struct wp_machine *machine, const Wp__CommandRole *command)
{
    char role[WP_ADDRESS_SIZE];
    wp_address_format(WP_ADDRESS_ROLE, command->role, role);
    switch (command->action) {
    case ACTION(ADD):
        role_add(machine, role);
        break;
    case ACTION(REMOVE):
        sim_chronicle_name(role, "is removed");
        naming_end(STEP, role, NULL);
        break;
    case ACTION(STEPS):
        steps_follow(role, command);
        break;
    case ACTION(SHIFTS):
    case ACTION(OVERRIDE_ADD):
    case ACTION(TAKE):
        terms_follow(role, command, machine->time_ms);
        break;
    default:
        break;
    }
}

/* Shards hear of a new fallback or last resort late, so an earlier one stays named. */
static void aliases_follow(const Wp__CommandAliases *command)
{
    for (size_t i = 0; i < command->n_changes; i++) {
        if (strcmp(command->changes[i]->alias, WP_ALIAS_FALLBACK) == 0) {
            sim_chronicle_all("the fallback is \"%s\"", command->changes[i]->target);
            naming_begin(FALLBACK, "", command->changes[i]->target);
        }
    }
}

void sim_namings_follow(const struct wp_machine *machine, const struct sim_command *command)
{
    if (command->error || !command->message) {
        return;
    }
    if (command->type == WP_COMMAND_TEAM_MEMBER_ADD) {
        const Wp__CommandTeamMemberAdd *add = command->message;
        members_follow(add->team, add->users, add->n_users, true);
    } else if (command->type == WP_COMMAND_TEAM_MEMBER_REMOVE) {
        const Wp__CommandTeamMemberRemove *remove = command->message;
        members_follow(remove->team, remove->users, remove->n_users, false);
    } else if (command->type == WP_COMMAND_COVER) {
        cover_follow(command->message);
    } else if (command->type == WP_COMMAND_DUTY) {
        duty_follow(command->message);
    } else if (command->type == WP_COMMAND_ROLE) {
        role_follow(machine, command->message);
    } else if (command->type == WP_COMMAND_ALIASES) {
        aliases_follow(command->message);
    } else if (command->type == WP_COMMAND_LIMITS) {
        naming_begin(LAST_RESORT, "", ((const Wp__CommandLimits *)command->message)->default_cover);
    }
}

static void holder_note(const char *role, const char *user)
{
    for (uint32_t i = 0; i < all.seen_count; i++) {
        if (strcmp(all.seen[i].role, role) == 0 && strcmp(all.seen[i].user, user) == 0) {
            return;
        }
    }
    WP_ASSERT(all.seen_count < CHAIN_MAX);
    all.seen[all.seen_count++] = term_make(role, user, 0, 0);
}

void sim_namings_look(const struct wp_machine *machine)
{
    for (struct role *role = all.roles; role < all.roles + all.role_count; role++) {
        if (role->shard != machine->shard) {
            continue;
        }
        const struct wp_rota *rota = wp_machine_role(machine, role->address + 1);
        const char *holder = "";
        if (rota && wp_rota_span(rota, machine->time_ms)->holder) {
            holder = wp_rota_span(rota, machine->time_ms)->holder->address;
            holder_note(role->address, holder);
        }
        if (strcmp(role->holder, holder) != 0) {
            sim_chronicle_name(role->address, "passes from \"%s\" to \"%s\"", role->holder, holder);
            snprintf(role->holder, sizeof role->holder, "%s", holder);
        }
    }
}

static bool has_term(const struct term *seen, uint64_t now_ms)
{
    for (uint32_t i = all.term_count; i-- > 0;) {
        const struct term *term = &all.terms[i];
        if (term->from_ms <= now_ms && now_ms < term->until_ms && strcmp(term->user, seen->user) == 0 &&
            strcmp(term->role, seen->role) == 0) {
            return true;
        }
    }
    return false;
}

void sim_namings_entry_end(const struct wp_machine *machine)
{
    sim_namings_look(machine);
    for (const struct term *seen = all.seen; seen < all.seen + all.seen_count; seen++) {
        if (has_term(seen, machine->time_ms)) {
            naming_set(HOLDER, seen->role, seen->user, sim_now_us());
        }
    }
    all.seen_count = 0;
}

static bool holds(const struct naming *naming, const char *from, uint64_t since_us)
{
    return naming->until_us >= since_us && strcmp(naming->from, from) == 0;
}

bool sim_named_at(const char *address, const char *user, uint64_t since_us)
{
    if (wp_address_parse(address).kind == WP_ADDRESS_USER) {
        return strcmp(address, user) == 0;
    }
    for (const struct naming *naming = all.namings; naming < all.namings + all.naming_count; naming++) {
        if ((naming->relation == MEMBER || naming->relation == HOLDER) && holds(naming, address, since_us) &&
            strcmp(naming->to, user) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether the user is at an address that `from` has in this relation. */
static bool is_named_as(enum relation relation, const char *from, const char *user, uint64_t since_us)
{
    for (const struct naming *naming = all.namings; naming < all.namings + all.naming_count; naming++) {
        if (naming->relation == relation && holds(naming, from, since_us) &&
            sim_named_at(naming->to, user, since_us)) {
            return true;
        }
    }
    return false;
}

static bool chain_has(const char *const *chain, uint32_t count, const char *address)
{
    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(chain[i], address) == 0) {
            return true;
        }
    }
    return false;
}

bool sim_named_as_cover(const char *address, const char *user, uint64_t since_us)
{
    const char *chain[CHAIN_MAX] = {address};
    uint32_t count = 1;
    for (uint32_t i = 0; i < count; i++) {
        for (const struct naming *naming = all.namings; naming < all.namings + all.naming_count; naming++) {
            bool is_cover = naming->relation == STANDING_COVER || naming->relation == CHOSEN_COVER;
            if (!is_cover || !holds(naming, chain[i], since_us) || chain_has(chain, count, naming->to)) {
                continue;
            }
            if (sim_named_at(naming->to, user, since_us)) {
                return true;
            }
            WP_ASSERT(count < CHAIN_MAX);
            chain[count++] = naming->to;
        }
    }
    return false;
}

bool sim_named_as_step(const char *role, const char *user, uint64_t since_us)
{
    return is_named_as(STEP, role, user, since_us);
}

bool sim_named_as_fallback(const char *user, uint64_t since_us)
{
    return is_named_as(FALLBACK, "", user, since_us);
}

bool sim_named_as_last_resort(const char *user, uint64_t since_us)
{
    return is_named_as(LAST_RESORT, "", user, since_us);
}
