/* Why: a message that the cluster keeps back leaves a hole that its recipient can see: each message names the
 * one that left before it to the same person or team in the same lane.
 *
 * Invariants:
 *   1. Only what the cluster accepted is named, so whoever does not have it was to get it.
 *   2. To a team, whoever was not in every list of its members since that one left is named as well: they
 * miss nothing. So is who gets something alone that still waits here; that stands in the order of what goes
 * to this person.
 *   3. What was sent before this device was enrolled is not missed: it was not for this device. Neither is
 * what is older than all that the device remembers.
 *   4. A replay (epoch.c) fills the place of its original, so it names nothing and is not named. Neither does
 * a message to a role, whose holder changes. */
#include "client/core/history/order.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/state/questions.h"
#include "proto/address.h"

#define WITHOUT_MAX 64u /* when there are more, nothing is named */

/* Where the id of the last message to somebody stands; behind it the list of the team that it was for, or
 * for a person the id that it named, if any. */
static void last_name(const Wp__HomeOutgoing *outgoing, char ret_name[WP_NAME_SIZE_MAX + 16])
{
    snprintf(ret_name, WP_NAME_SIZE_MAX + 16, "last/%d/%s%s", (int)outgoing->lane,
        wp_address_prefix(outgoing->to_team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER), outgoing->to);
}

static bool is_chained(const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    return letter->kind == WP__LETTER__KIND__TEXT && !outgoing->replay && !letter->welcome &&
           wp_address_parse(outgoing->to).kind != WP_ADDRESS_ROLE;
}

static void without_add(Wp__Letter *letter, char *name, bool *fits)
{
    *fits = *fits && letter->n_without < WITHOUT_MAX;
    if (*fits) {
        letter->without[letter->n_without++] = name;
    }
}

/* `list`: the one that the message before was for. False: they are too many. */
static bool without_set(
    struct wp_core *core, const Wp__HomeContact *team, uint64_t list, Wp__Lane lane, Wp__Letter *letter)
{
    letter->without = wp_arena_alloc(&core->arena, WITHOUT_MAX * sizeof *letter->without);
    bool fits = letter->without != NULL;
    for (size_t i = 0; i < team->n_members && fits; i++) {
        if (i >= team->n_since || team->since[i] > list) {
            without_add(letter, team->members[i], &fits);
        }
    }
    for (size_t i = 0; i < core->outgoing_count && fits; i++) {
        const struct wp_outgoing *entry = &core->outgoing[i];
        for (size_t j = 0; j < team->n_members && entry->alone && entry->lane == lane; j++) {
            if (strcmp(entry->to, team->members[j]) == 0) {
                without_add(letter, team->members[j], &fits);
            }
        }
    }
    letter->n_without = fits ? letter->n_without : 0;
    return fits;
}

int wp_order_name(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__HomeContact *team, Wp__Letter *letter)
{
    char name[WP_NAME_SIZE_MAX + 16];
    struct wp_slice last;
    if (!is_chained(outgoing, letter)) {
        return WP_OK;
    }
    last_name(outgoing, name);
    int error = wp_store_value_read(core->store, name, &last);
    if (error) {
        return error == WP_E_NOT_FOUND ? WP_OK : wp_core_fail(core, error);
    }
    uint8_t *id = wp_arena_alloc(&core->arena, last.size);
    if (!id) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    memcpy(id, last.data, last.size);
    if (outgoing->alone && wp_slice_equal(wp_binary_slice(letter->id), wp_slice(id, WP_UUID_SIZE))) {
        /* A resent message replaces its first copy, so it names what that copy named. */
        letter->before = wp_binary(wp_slice(id + WP_UUID_SIZE, last.size - WP_UUID_SIZE));
        return WP_OK;
    }
    if (!team || without_set(core, team, wp_get_u64le(id + WP_UUID_SIZE), outgoing->lane, letter)) {
        letter->before = wp_binary(wp_slice(id, WP_UUID_SIZE));
    }
    return WP_OK;
}

int wp_order_sent(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    char name[WP_NAME_SIZE_MAX + 16];
    uint8_t last[2 * WP_UUID_SIZE];
    size_t size = WP_UUID_SIZE;
    if (!is_chained(outgoing, letter)) {
        return WP_OK;
    }
    last_name(outgoing, name);
    memcpy(last, outgoing->id.data, WP_UUID_SIZE);
    if (outgoing->to_team) {
        wp_put_u64le(last + size, outgoing->list);
        size += sizeof(uint64_t);
        (void)wp_question_team(core, outgoing->to); /* who left a moment ago did not get it */
    } else {
        Wp__Letter named = *letter; /* The stored letter lacks `before`. */
        if (wp_order_name(core, outgoing, NULL, &named) == WP_OK && named.before.len == WP_UUID_SIZE) {
            memcpy(last + size, named.before.data, WP_UUID_SIZE);
            size += WP_UUID_SIZE;
        }
    }
    return wp_core_fail(core, wp_store_value_save(core->store, name, wp_slice(last, size)));
}

uint64_t wp_order_enrolled_ms(struct wp_core *core)
{
    const Wp__HomeExtensions *extensions = wp_own_extensions(core);
    if (extensions) {
        return extensions->enrolled_ms;
    }
    const Wp__Chain *chain = wp_own_chain(core);
    const Wp__DeviceCertificate *own = NULL;
    if (chain && chain->device) {
        own = wp_decoded(core, &wp__device_certificate__descriptor, wp_binary_slice(chain->device->body));
    }
    return own ? own->created_ms : UINT64_MAX;
}

/* What came before this is not known: it was not for this device, or what it took then is forgotten. */
static uint64_t known_ms(struct wp_core *core)
{
    struct wp_scan scan = {.table = WP_TABLE_SEEN};
    struct wp_row oldest;
    uint64_t since_ms = wp_order_enrolled_ms(core);
    bool forgotten = wp_store_next(core->store, &scan, &oldest) == WP_OK && oldest.key > 1;
    return forgotten && oldest.time_ms > since_ms ? oldest.time_ms : since_ms;
}

static struct wp_row seen_make(struct wp_core *core, const char *sender, struct wp_slice id)
{
    struct wp_row row = {.state = WP_ARRIVAL_NONE, .time_ms = core->now_ms, .has_mark = true};
    wp_store_mark(core->store, WP_TABLE_SEEN, wp_slice(sender, strlen(sender)), id, row.mark);
    return row;
}

/* Without a row for the id, returns a new one in the state WP_ARRIVAL_NONE. */
static struct wp_row seen_find(struct wp_core *core, const char *sender, struct wp_slice id)
{
    struct wp_row fresh = seen_make(core, sender, id), row;
    int error = wp_store_find(core->store, WP_TABLE_SEEN, fresh.mark, &row);
    wp_core_fail(core, error == WP_E_NOT_FOUND ? WP_OK : error);
    return error ? fresh : row;
}

enum wp_arrival wp_order_arrival(struct wp_core *core, const char *sender, struct wp_slice id)
{
    return (enum wp_arrival)seen_find(core, sender, id).state;
}

int wp_order_arrived(struct wp_core *core, const char *sender, struct wp_slice id, Wp__Sealing sealing)
{
    enum wp_arrival arrival = sealing == WP__SEALING__DEVICE ? WP_ARRIVAL_AUTHENTICATED : WP_ARRIVAL_UNAUTHENTICATED;
    struct wp_row row = seen_make(core, sender, id);
    row.state = arrival;
    int error = wp_store_save(core->store, WP_TABLE_SEEN, &row); /* Nearly every id is new. */
    if (error != WP_E_EXISTS) {
        return wp_core_fail(core, error);
    }
    row = seen_find(core, sender, id);
    if (core->failed || row.state == WP_ARRIVAL_AUTHENTICATED) {
        return core->failed;
    }
    row.state = arrival;
    return wp_core_fail(core, wp_store_save(core->store, WP_TABLE_SEEN, &row));
}

bool wp_order_misses(struct wp_core *core, const Wp__HomeMessage *message)
{
    if (message->before.len != WP_UUID_SIZE) {
        return false;
    }
    enum wp_arrival arrival = wp_order_arrival(core, message->from, wp_binary_slice(message->before));
    bool arrived = message->sealing == WP__SEALING__DEVICE ? arrival == WP_ARRIVAL_AUTHENTICATED
                                                           : arrival != WP_ARRIVAL_NONE;
    return !arrived && wp_uuid7_time_ms(message->before.data) > known_ms(core);
}

bool wp_order_remembers(struct wp_core *core, struct wp_slice id)
{
    struct wp_scan scan = {.table = WP_TABLE_SEEN};
    struct wp_row oldest;
    return wp_store_next(core->store, &scan, &oldest) != WP_OK || oldest.key == 1 ||
           wp_uuid7_time_ms(id.data) > oldest.time_ms;
}

bool wp_order_expects(const struct wp_core *core, const Wp__Letter *letter)
{
    bool meant = true;
    for (size_t i = 0; i < letter->n_without && meant; i++) {
        meant = strcmp(letter->without[i], core->identity.user) != 0;
    }
    return meant;
}
