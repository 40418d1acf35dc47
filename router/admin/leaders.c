/* Explains why this router cannot serve a request: another one leads the shard, or the shard has no quorum.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "router/admin/admin_state.h"

struct admin_answer admin_not_leader(struct wp_admin *admin, uint32_t shard)
{
    struct wp_overview *overview;
    int error = admin_overview(admin, &overview);
    if (error) {
        return admin_failure(error);
    }
    uint64_t leader = overview->groups[shard].leader;
    struct admin_answer answer;
    if (leader) {
        answer = admin_refusal(WP_E_NOT_LEADER, "shard %u is led by %s; send the request to that router",
            shard, wp_overview_name(overview, leader));
        json_object_set_new(answer.body, "leader", json_string(wp_overview_name(overview, leader)));
    } else {
        answer = admin_refusal(WP_E_NOT_LEADER, "shard %u currently has no leader; try again", shard);
        json_object_set_new(answer.body, "leader", json_null());
    }
    json_object_set_new(answer.body, "shard", json_integer(shard));
    free(overview);
    return answer;
}

void admin_majority_explain(
    struct wp_admin *admin, uint32_t group, const char *then, struct admin_answer *answer)
{
    struct wp_overview *overview;
    if (admin_overview(admin, &overview)) {
        return;
    }
    const struct wp_overview_group *asked = &overview->groups[group];
    char missing[512] = "", what[32] = "the cluster";
    uint32_t voters = 0, absent = 0;
    size_t used = 0;
    for (uint32_t i = 0; i < asked->member_count; i++) {
        const struct wp_overview_member *member = &asked->members[i];
        const struct wp_overview_node *node = wp_overview_node(overview, wp_raft_id_node(member->replica));
        bool counts = asked->leader ? member->voter : member->wanted;
        bool there = node && (node->self || node->reachable);
        voters += counts;
        if (counts && !there && used < sizeof(missing)) {
            used += (size_t)snprintf(
                missing + used, sizeof(missing) - used, "%s%s", absent ? ", " : "", node ? node->name : "?");
            absent++;
        }
    }
    if (group != WP_META_GROUP) {
        (void)snprintf(what, sizeof(what), "shard %u", group);
    }
    if (absent > 0 && 2 * (voters - absent) <= voters) {
        char text[768];
        (void)snprintf(text, sizeof(text),
            "%s has no quorum: of its %u routers, these are unreachable: %s. Restore them, then %s", what,
            voters, missing, then);
        json_object_set_new(answer->body, "message", json_string(text));
    }
    free(overview);
}
