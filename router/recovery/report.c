/* The plan, and later the result, as JSON: what survives, what may be lost and who is affected. */
#include "router/reactor/devices/vault.h"
#include "router/recovery/job.h"

struct people {
    const struct wp_rebuild_job *job;
    const struct wp_rebuild_group *group;
    const struct wp_user_view *user;
    json_t *invited, *without_share, *skipped;
};

static void device_add(void *context, const struct wp_device_detail *device)
{
    const struct people *people = context;
    const struct wp_vault *vault = people->job->vault;
    struct wp_share_view share;
    if (wp_machine_share_find(people->group->machine, people->user->mailbox, device->number, &share) ==
            WP_OK &&
        share.id && !share.wiped_ms && !(vault && wp_vault_state(vault, share.id) == WP_SHARE_KEPT)) {
        json_array_append_new(
            people->without_share, json_sprintf("%s/%s", people->user->user, device->device));
    }
}

static void user_add(void *context, const struct wp_user_view *user)
{
    struct people *people = context;
    people->user = user;
    (void)wp_machine_devices_each(people->group->machine, user->user, device_add, people);
    const struct wp_machine *machine = people->group->machine;
    if (wp_machine_links_open(machine, user->user, wp_machine_time_ms(machine)) > 0) {
        json_array_append_new(people->invited, json_string(user->user));
    }
    if (people->group->skipped > 0 && !user->deactivated_ms) {
        json_array_append_new(people->skipped, json_string(user->user));
    }
}

static json_t *shard_json(const struct wp_rebuild_job *job, uint32_t shard)
{
    const struct wp_rebuild_group *group = &job->rebuild->groups[shard];
    const struct wp_roster_node *node = wp_roster_node(job->roster, job->source_nodes[group->survivor]);
    const char *source = group->origin == WP_REBUILD_BACKUP ? "backup" : node ? node->name : "?";
    struct wp_machine_totals totals;
    wp_machine_totals(group->machine, &totals);
    return json_pack("{s:i, s:s, s:I, s:I, s:I, s:I, s:I, s:I}", "shard", (int)shard, "source", source,
        "last_change_ms", (json_int_t)wp_machine_epoch(group->machine).state_ms, "users",
        (json_int_t)totals.users, "devices", (json_int_t)totals.devices, "teams", (json_int_t)totals.teams,
        "messages", (json_int_t)totals.messages, "transfers_lost", (json_int_t)group->skipped);
}

static json_t *routers_json(const struct wp_rebuild_job *job)
{
    json_t *rows = json_array();
    for (uint32_t i = 0; i < job->roster->node_count; i++) {
        const struct wp_roster_node *node = &job->roster->nodes[i];
        bool self = node->number == job->self;
        const char *found = wp_job_is_source(job, node->number) ? "data"
                            : self || job->answers[i].answered  ? "empty"
                                                                : "no answer";
        const char *outcome = self ? "serves" : node->lost ? "removed" : "rejoins";
        if (node->state != WP_NODE_REMOVED) {
            json_array_append_new(
                rows, json_pack("{s:s, s:s, s:s}", "node", node->name, "found", found, "outcome", outcome));
        }
    }
    return rows;
}

static json_t *gateways_json(const struct wp_roster *roster)
{
    json_t *names = json_array();
    for (uint32_t i = 0; i < roster->gateway_count; i++) {
        if (!roster->gateways[i].revoked) {
            json_array_append_new(names, json_string(roster->gateways[i].name));
        }
    }
    return names;
}

static json_t *journal_json(const struct wp_journal_report *journal)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:s?}", "replayed",
        (json_int_t)journal->replayed + (json_int_t)journal->wiped, "held", (json_int_t)journal->held,
        "forged", (json_int_t)journal->forged, "current_ms", (json_int_t)journal->current_ms, "problem",
        journal->incomplete ? journal->reason : NULL);
}

json_t *wp_job_report(const struct wp_rebuild_job *job)
{
    struct people people = {
        .job = job, .invited = json_array(), .without_share = json_array(), .skipped = json_array()};
    json_t *shards = json_array();
    for (uint32_t shard = 1; shard <= job->roster->shard_count; shard++) {
        people.group = &job->rebuild->groups[shard];
        wp_machine_users_each(people.group->machine, user_add, &people);
        json_array_append_new(shards, shard_json(job, shard));
    }
    return json_pack("{s:s, s:b, s:I, s:I, s:o?, s:i, s:o?, s:b, s:o, s:o, s:o, s:o, s:{s:o, s:o, s:o}}",
        "node", job->router->name, "applied", job->request->apply != NULL, "time_ms",
        (json_int_t)wp_machine_epoch(job->rebuild->groups[1].machine).began_ms, "epoch",
        (json_int_t)job->rebuild->epoch.number, "backup_ms",
        job->backup_ms ? json_integer((json_int_t)job->backup_ms) : NULL, "replication",
        (int)job->roster->replication, "backup_replication",
        job->backup_replication ? json_integer(job->backup_replication) : NULL, "raises_level",
        job->roster->feature_level <
            MAX(wp_meta_roster(job->rebuild->meta)->feature_level, WP_FEATURE_LEVEL_FLOOR),
        "routers", routers_json(job), "gateways", gateways_json(job->roster), "shards", shards, "journal",
        journal_json(&job->replayed), "affected", "links_void", people.invited, "without_share",
        people.without_share, "transfers_lost", people.skipped);
}
