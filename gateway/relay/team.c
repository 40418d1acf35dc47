/* What an integration writes to a team: the team's shard does not take it but tells who the members are, and
 * each gets a copy that goes the way of a message to one person (docs/device.md, "Sealing"). */
#include "gateway/relay/gateway_internal.h"

#include <string.h>

#include "base/error.h"

/* Both live in the frame's arena. False: malformed, or no memory. */
static bool told_read(struct wp_gateway *gateway, const Wp__SubmitReply *reply, Wp__Envelope **ret_envelope,
    Wp__Team **ret_team)
{
    struct wp_slice packed = wp_submits_envelope(gateway->submits, reply->ticket);
    ProtobufCMessage *envelope, *team;
    if (wp_schema_decode(&wp__envelope__descriptor, packed, &gateway->frame_arena, &envelope) != WP_OK ||
        wp_schema_decode(&wp__team__descriptor, wp_slice(reply->team.data, reply->team.len),
            &gateway->frame_arena, &team) != WP_OK) {
        return false;
    }
    *ret_envelope = (Wp__Envelope *)envelope;
    *ret_team = (Wp__Team *)team;
    return (*ret_envelope)->header && (*ret_envelope)->header->to_team;
}

/* Members but the sender, who gets no copy; they come first in the list afterwards. */
static uint32_t others_count(Wp__Team *team, const char *sender)
{
    uint32_t count = 0;
    for (size_t i = 0; i < team->n_members; i++) {
        if (strcmp(team->members[i], sender) != 0) {
            team->members[count++] = team->members[i];
        }
    }
    return count;
}

static void copies_push(
    struct wp_client *client, struct wp_submit_answer *answer, Wp__Envelope *envelope, Wp__Team *team)
{
    Wp__Header *header = envelope->header;
    uint32_t count = others_count(team, header->sender);
    answer->error =
        count > 0 ? wp_copies_begin(&client->copies, answer->publish, count, 0, wp_gateway_now_ms()) : WP_OK;
    if (answer->error || count == 0) {
        wp_gateway_answer(client->gateway, answer);
        return;
    }
    header->team = header->recipient;
    header->to_team = false;
    for (uint32_t i = 0; i < count && client->session.state == WP_SESSION_LIVE; i++) {
        header->recipient = team->members[i];
        answer->error = wp_client_push(client, answer->publish, envelope, wp_gateway_now_ms());
        if (answer->error) {
            wp_gateway_answer(client->gateway, answer);
        }
    }
}

/* Whether this message of an integration has to wait for the answer to an earlier one, which may have been
 * taken by the team's shard itself. */
static bool must_wait(struct wp_gateway *gateway, uint64_t ticket)
{
    struct wp_client *client = wp_gateway_client_find(gateway, wp_submits_owner(gateway->submits, ticket));
    uint32_t line;
    uint64_t before = wp_submits_team_before(gateway->submits, ticket, &line);
    if (!client) {
        return false;
    }
    client->copies.apart = true;
    if (before) {
        (void)wp_copies_begin(&client->copies, before, 1, line, wp_gateway_now_ms());
    }
    return wp_submits_hold(gateway->submits, ticket);
}

bool wp_gateway_team_may_go(void *context, uint64_t owner, uint64_t publish, uint32_t line)
{
    struct wp_client *client = wp_gateway_client_find(context, owner);
    return !client || !client->copies.apart ||
           wp_copies_may_go(&client->copies, publish, line, wp_gateway_now_ms());
}

void wp_client_teams_release(struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    if (!client->copies.apart || !client->streams) {
        return;
    }
    for (uint32_t i = 0; i < wp_routing_shard_count(gateway->routing); i++) {
        if (client->streams[i]) {
            wp_stream_release(gateway->submits, client->streams[i], wp_gateway_now_ms());
        }
    }
}

void wp_gateway_on_members(struct wp_gateway *gateway, const Wp__SubmitReply *reply)
{
    Wp__Envelope *envelope;
    Wp__Team *team;
    struct wp_submit_answer answer;
    if (reply->error == WP_E_NOT_SEALED && must_wait(gateway, reply->ticket)) {
        return;
    }
    bool read = told_read(gateway, reply, &envelope, &team);
    if (!wp_submits_reply(gateway->submits, reply, wp_gateway_now_ms(), &answer)) {
        return;
    }
    struct wp_client *client = wp_gateway_client_find(gateway, answer.owner);
    if (client && read && reply->error == WP_E_NOT_SEALED) {
        copies_push(client, &answer, envelope, team);
    } else {
        answer.error = read ? answer.error : WP_E_UNAVAILABLE;
        wp_gateway_answer(gateway, &answer);
    }
}
