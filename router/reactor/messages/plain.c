/* Plain text that must not get into the log: the submit is answered with what its gateway needs to seal it
 * (docs/developer/device.md, "Sealing").
 *
 * 1. Such an answer comes before the log and consumes no number of the stream.
 * 2. It is never held back: a submit whose answer finds no room in the link comes again.
 * 3. What was accepted before and comes again, plain this time, goes into the log without its text: apply
 *    knows it by its id, and counts its number. So does a message for a name that does not exist, and a STAT
 *    for a team without members or for a user who cannot get it, which has to be escalated.
 * 4. An integration's are answered before the log instead. Its gateway then submits
 * them with the text, encrypted for those to whom they go onward. */
#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "proto/frame.h"
#include "proto/wire.h"
#include "router/reactor/messages/ask.h"
#include "router/reactor/policy.h"
#include "router/reactor/reactor_state.h"
#include "router/state/reads/member_keys.h"

void wp_plain_policies(struct wp_reactor *reactor, const struct wp_roster *roster)
{
    reactor->plain_refused =
        wp_policy_get(roster, WP_POLICY_PLAIN_INTEGRATIONS) == WP_PLAIN_INTEGRATIONS_REFUSE;
    reactor->plain_to_teams =
        wp_policy_get(roster, WP_POLICY_INTEGRATIONS_TO_TEAMS) == WP_INTEGRATIONS_TO_TEAMS_PLAIN;
}

/* What one integration writes to another is counted, so that it can be seen who needs it before it is
 * refused. Teams are not meant. */
static int integrations_check(
    const struct shard *shard, const struct wp_submit_view *view, const Wp__Header *header)
{
    if (!view->integration || header->to_team || header->team[0] ||
        !wp_machine_user_exists(shard->machine, header->recipient)) {
        return WP_OK;
    }
    wp_metric_add(WP_M_PLAIN_INTEGRATIONS, 1);
    return shard->reactor->plain_refused ? WP_E_PLAIN_REFUSED : WP_OK;
}

/* The header's field alone, which is an envelope too. */
static struct wp_slice header_only(struct wp_slice envelope)
{
    struct wp_wire_field field;
    struct wp_slice rest = envelope;
    for (const uint8_t *from = rest.data; wp_wire_next(&rest, &field) == 1; from = rest.data) {
        if (field.number == 1) {
            return wp_slice(from, (size_t)(rest.data - from));
        }
    }
    return wp_slice(NULL, 0);
}

/* The header alone, marked as sealed: should the recipient be added before it is applied, it is refused as
 * stale rather than delivered empty. */
static int text_withhold(struct wp_arena *arena, struct wp_submit_view *view, const Wp__Header *header)
{
    Wp__Header sealed = *header;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    sealed.sealing = WP__SEALING__GATEWAY;
    sealed.n_properties = 0; /* They may say as much as the text. */
    envelope.header = &sealed;
    uint8_t *packed = wp_arena_alloc(arena, wp__envelope__get_packed_size(&envelope));
    if (!packed) {
        return WP_E_UNAVAILABLE;
    }
    view->envelope = wp_slice(packed, wp__envelope__pack(&envelope, packed));
    return WP_OK;
}

/* Counts the members of a plain batch who are not integrations, and lists them unless `list` is NULL. */
static uint32_t persons_list(
    const struct shard *shard, struct wp_slice members, const Wp__Header *header, struct wp_slice *list)
{
    struct wp_copy_header copy;
    struct wp_slice member;
    uint32_t count = 0;
    while (wp_members_next(&members, &member)) {
        wp_copy_address(&copy, header, member);
        if (!wp_machine_is_integration(shard->machine, copy.member)) {
            if (list) {
                list[count] = member;
            }
            count++;
        }
    }
    return count;
}

/* Where integrations may write to each other, an unknown name may be a misspelling of one. */
static bool may_be_for_integration(const struct shard *shard, const Wp__Header *header)
{
    return !shard->reactor->plain_refused && !header->keyed && !header->to_team && !header->to_role &&
           !wp_machine_user_exists(shard->machine, header->recipient);
}

int wp_plain_check(const struct shard *shard, struct wp_submit_view *view, const Wp__Header *header)
{
    if (header->refusal && may_be_for_integration(shard, header)) {
        (void)wp_envelope_held_cut(&view->envelope);
    }
    if (header->sealing != WP__SEALING__PLAIN) {
        return WP_OK;
    }
    if (view->members.size > 0) {
        return persons_list(shard, view->members, header, NULL) > 0 ? WP_E_NOT_SEALED : WP_OK;
    }
    bool free = header->to_team && shard->reactor->plain_to_teams;
    int error = free ? WP_OK : wp_machine_plain_check(shard->machine, header, view->envelope.size);
    bool escalates = (error == WP_E_NO_DEVICE || error == WP_E_UNKNOWN_RECIPIENT) && header->lane == WP__LANE__STAT;
    if ((error == WP_E_NOT_FOUND || escalates) && !view->integration) {
        return text_withhold(&shard->reactor->frame_arena, view, header);
    }
    if (error == WP_E_NOT_FOUND) { /* A deposed leader may have missed that the name was added. */
        error = wp_shard_confirmed(shard, wp_clock_boot_ms()) ? WP_E_UNKNOWN_RECIPIENT : WP_E_UNAVAILABLE;
    }
    if (error == WP_E_NOT_SEALED && view->team_stamp &&
        view->team_stamp == wp_machine_team_stamp(shard->machine, header->recipient, view->envelope.size)) {
        return WP_OK;
    }
    /* Apply refuses it if somebody has joined meanwhile. */
    view->team_stamp = 0;
    if (error == WP_E_NOT_SEALED && !view->integration) {
        view->team_stamp = wp_machine_empty_team_stamp(shard->machine, header);
    }
    if (view->team_stamp) {
        return text_withhold(&shard->reactor->frame_arena, view, header);
    }
    error = error ? error : integrations_check(shard, view, header);
    if (error && wp_machine_accepted(shard->machine, view->user, view->device, header)) {
        view->envelope = header_only(view->envelope);
        return WP_OK;
    }
    /* No log checks the list of members, and a deposed leader may have missed that one was removed. */
    if (error == WP_E_NOT_SEALED && header->to_team && !wp_shard_confirmed(shard, wp_clock_boot_ms())) {
        return WP_E_UNAVAILABLE;
    }
    return error;
}

struct members {
    Wp__Team *team;
    size_t capacity;
};

static void member_add(void *context, const char *user)
{
    struct members *members = context;
    if (members->team->n_members < members->capacity) {
        memcpy(&members->team->members[members->team->n_members++], &user, sizeof(user)); /* only read */
    }
}

int wp_team_pack(
    const struct shard *shard, const char *name, bool members, uint64_t stamp, struct wp_buffer *out)
{
    struct wp_team_view view;
    if (wp_machine_team_find(shard->machine, name, &view)) {
        return WP_E_UNKNOWN_RECIPIENT;
    }
    Wp__Team team = WP__TEAM__INIT;
    struct members list = {&team, members ? view.members : 0};
    team.epoch = view.epoch;
    team.stamp = stamp;
    team.members = wp_arena_alloc(&shard->reactor->frame_arena, (view.members + 1) * sizeof(*team.members));
    if (!team.members) {
        return WP_E_UNAVAILABLE;
    }
    (void)wp_machine_members_each(shard->machine, name, member_add, &list);
    return wp_ask_pack(&team.base, out);
}

/* Also for a name that is no user: nobody can read what is sealed for it. */
static int devices_pack(const struct shard *shard, const char *user, struct wp_buffer *out)
{
    int error = wp_machine_devices_pack(shard->machine, user, NULL, 0, out);
    Wp__Devices nobody = WP__DEVICES__INIT;
    nobody.person = true;
    return error == WP_E_NOT_FOUND ? wp_ask_pack(&nobody.base, out) : error;
}

/* The reply borrows its lists, so it cannot be held back. */
static void lists_reply(
    struct wp_reactor *reactor, uint32_t number, const Wp__SubmitReply *reply, bool complete, uint32_t credit)
{
    struct peer *peer = wp_peer_find(reactor, number);
    if (peer && complete &&
        wp_link_send(peer->link, WP_LINK_CONTROL, WP_FRAME_SUBMIT_REPLY, &reply->base) == WP_OK) {
        wp_link_credit_return(peer->link, credit);
        return;
    }
    Wp__SubmitReply again = WP__SUBMIT_REPLY__INIT;
    again.ticket = reply->ticket;
    again.error = WP_E_UNAVAILABLE;
    wp_peer_reply(reactor, number, WP_FRAME_SUBMIT_REPLY, &again.base, credit);
}

void wp_stale_reply(struct shard *shard, uint32_t peer, Wp__SubmitReply reply, const struct wp_slice *members,
    uint32_t count, uint32_t credit)
{
    Wp__MemberKeys *stale[WP_BATCH_MEMBERS_MAX];
    struct wp_arena arena;
    WP_ASSERT(count > 0 && count <= WP_BATCH_MEMBERS_MAX);
    wp_arena_init(&arena, WP_FRAME_SIZE_MAX);
    reply.stale = stale;
    while (reply.n_stale < count &&
           (stale[reply.n_stale] = wp_machine_member_keys(shard->machine, members[reply.n_stale], &arena))) {
        reply.n_stale++;
    }
    lists_reply(shard->reactor, peer, &reply, reply.n_stale == count, credit);
    wp_arena_fini(&arena);
}

/* How many of the messages that wait behind this one may be copied to the same members: those before the
 * first that this shard has fanned out itself. */
static uint32_t followers_count(
    const struct shard *shard, const struct wp_submit_view *view, const Wp__Header *header)
{
    Wp__Header follower = *header;
    uint32_t count = 0;
    for (; count < view->followers.size / WP_UUID_SIZE; count++) {
        follower.message_id =
            wp_lend_bytes(view->followers.data + (size_t)count * WP_UUID_SIZE, WP_UUID_SIZE);
        if (wp_machine_accepted(shard->machine, view->user, view->device, &follower)) {
            break;
        }
    }
    return count;
}

static bool is_team_for_people(const struct shard *shard, const char *name)
{
    struct wp_team_view team;
    return wp_machine_team_find(shard->machine, name, &team) == WP_OK && team.had_person;
}

void wp_plain_refuse(struct shard *shard, struct peer *peer, const struct wp_submit_view *view,
    const Wp__Header *header, int error, uint32_t credit)
{
    struct wp_reactor *reactor = shard->reactor;
    struct wp_buffer *out = &reactor->scratch;
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    out->size = 0;
    reply.ticket = view->ticket;
    reply.error = error;
    if (view->members.size > 0) {
        struct wp_slice persons[WP_BATCH_MEMBERS_MAX];
        uint32_t count = persons_list(shard, view->members, header, persons);
        wp_stale_reply(shard, peer->number, reply, persons, count, credit);
        return;
    }
    reply.recipient = header->recipient;
    reply.batches = header->to_team && error == WP_E_NOT_SEALED;
    reply.for_people = reply.batches && is_team_for_people(shard, header->recipient);
    reply.followers = reply.batches ? followers_count(shard, view, header) : 0;
    wp_metric_add(WP_M_REFUSED, error != WP_E_NOT_SEALED); /* of which the sender never hears */
    uint64_t stamp = wp_machine_team_stamp(shard->machine, header->recipient, view->envelope.size);
    int packed = WP_OK;
    if (header->to_team && error != WP_E_UNKNOWN_RECIPIENT) {
        packed = wp_team_pack(shard, header->recipient, error == WP_E_NOT_SEALED, stamp, out);
        reply.team = wp_lend_bytes(out->data, out->size);
    } else if (!header->to_role) { /* Also for an unknown team: a list marks a refusal before the log. */
        packed = devices_pack(shard, header->recipient, out);
        reply.devices = wp_lend_bytes(out->data, out->size);
    }
    lists_reply(reactor, peer->number, &reply, packed == WP_OK, credit);
}

int wp_integrations_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)asker, (void)wait, (void)waits, (void)out;
    const Wp__Team *team = (const Wp__Team *)question;
    for (size_t i = 0; i < team->n_members; i++) {
        if (!wp_machine_is_integration(shard->machine, team->members[i])) {
            return WP_E_NOT_SEALED;
        }
    }
    return WP_OK;
}
