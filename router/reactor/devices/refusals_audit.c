/* Why: who tried a stolen link or token is to be seen by who reads the audit chain, and refusing stays free
 * of the log: records of it leave together with other commands, and as many as refusals.h allows. */
#include <stdio.h>

#include "proto/frame.h"
#include "router/reactor/devices/devices.h"
#include "router/reactor/devices/refusals.h"

static int refusal_record(struct shard *shard, struct wp_refusal *refusal)
{
    static const struct waiter nobody = {.patient = true};
    char object[2 * WP_NAME_SIZE_MAX + 2], outcome[64], action[16];
    snprintf(object, sizeof object, "%s%s%s", refusal->user[0] ? refusal->user : "(others)",
        refusal->device[0] ? "/" : "", refusal->device);
    snprintf(action, sizeof action, "%s", refusal->action);
    snprintf(outcome, sizeof outcome, refusal->times > 1 ? "%s (%llu times)" : "%s", refusal->outcome,
        (unsigned long long)refusal->times);
    Wp__CommandAudit command = WP__COMMAND_AUDIT__INIT;
    command.actor = refusal->gateway;
    command.action = action;
    command.object = object;
    command.outcome = outcome;
    return wp_shard_command(shard, WP_COMMAND_AUDIT, &command.base, &nobody);
}

static void refusals_close(struct shard *shard)
{
    struct wp_refusals *refusals = shard->services[WP_SERVICE_refusals];
    wp_refusals_destroy(&refusals);
    shard->services[WP_SERVICE_refusals] = NULL;
}

static void wp_refusals_tick(struct shard *shard)
{
    struct wp_refusals *refusals = shard->services[WP_SERVICE_refusals];
    struct wp_refusal refusal;
    if (refusals && !wp_group_leading(shard->group)) {
        refusals_close(shard); /* the next leader begins anew */
        return;
    }
    while (refusals && wp_refusals_next(refusals, shard->reactor->mono_ms, &refusal)) {
        if (refusal_record(shard, &refusal)) {
            return; /* out of memory: this one is lost */
        }
    }
}

const struct wp_reactor_service wp_refusals_service = {
    .shard_tick = wp_refusals_tick, .close = refusals_close};

void wp_refusal_note(struct shard *shard, const struct peer *peer, const Wp__Attach *attach,
    const char *action, const char *outcome, bool proved)
{
    struct wp_refusal refusal = {.action = action, .outcome = outcome, .proved = proved};
    void **refusals = &shard->services[WP_SERVICE_refusals];
    *refusals = *refusals ? *refusals : wp_refusals_create();
    if (!*refusals) {
        return; /* the gateway's log has it, and the metrics */
    }
    snprintf(refusal.gateway, sizeof refusal.gateway, "%s", wp_link_node(peer->link));
    if (wp_machine_user_exists(shard->machine, attach->user)) {
        snprintf(refusal.user, sizeof refusal.user, "%s", attach->user);
        snprintf(refusal.device, sizeof refusal.device, "%s",
            wp_address_valid(attach->device) ? attach->device : "");
    }
    wp_refusals_note(*refusals, shard->reactor->mono_ms, &refusal);
    wp_refusals_tick(shard); /* a first one does not wait */
}
