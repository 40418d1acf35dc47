/* The choices of a run (machine_run.h), and the commands that follow from them, each told to the model too.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "proto/address.h"
#include "proto/frame.h"
#include "router/state/traces/traces.h"
#include "tests/unit/router/machine_run.h"

static const char *const device_names[] = {"a", "b", "c", "d"};
static const char *const team_names[MODEL_TEAMS] = {"t0", "t1", "t2"};
/* Two senders are users of the shard and hear how their messages end, the others are told through the outbox.
 */
static const uint32_t sender_people[SENDER_USERS] = {0, 1, 6, 7, 8};

/* The cluster queues notices of its own for the persons of a STAT or of a sealed urgent message, and the
 * model has none. So only these users become persons, and such messages go only to other users, or to team 0,
 * which these never join. */
#define MAY_BE_PERSONS 0x2Eu

uint64_t run_below(struct run *run, uint64_t bound)
{
    if (!run->scripted) {
        return wp_prng_below(&run->prng, bound);
    }
    uint64_t number = 0;
    size_t size = bound <= 256 ? 1 : bound <= 65536 ? 2 : 4;
    size = size < run->script.size ? size : run->script.size;
    if (size > 0) {
        memcpy(&number, run->script.data, size);
        run->script.data += size;
        run->script.size -= size;
    }
    return number % bound;
}

bool run_chance(struct run *run, uint64_t percent)
{
    return run_below(run, 100) < percent;
}

/* Low numbers more often, so that some mailboxes see much. */
static uint32_t skewed(struct run *run, uint32_t bound)
{
    return (uint32_t)run_below(run, 1 + run_below(run, bound));
}

static uint32_t members_allowed(uint32_t team)
{
    return team == 0 ? ~MAY_BE_PERSONS : UINT32_MAX;
}

/* For a message that can reach `users`. */
static Wp__Lane lane_choose(struct run *run, uint32_t users, bool sealed)
{
    if (!(users & MAY_BE_PERSONS)) {
        return (Wp__Lane)run_below(run, WP_LANE_COUNT);
    }
    return sealed || run_chance(run, 50) ? WP__LANE__ROUTINE : WP__LANE__URGENT;
}

static void id_choose(struct run *run, uint32_t stream, uint8_t id[16])
{
    uint32_t known = run->history_count[stream] < HISTORY ? run->history_count[stream] : HISTORY;
    if (known > 0 && run_chance(run, 20)) {
        memcpy(id, run->history[stream][run_below(run, known)], 16);
        return;
    }
    uint64_t made_ms = run->f.time_ms;
    if (run_chance(run, 8)) {
        static const int64_t offsets[] = {
            -25 * (int64_t)HOUR_MS, -HOUR_MS * 3, 9 * MINUTE_MS, 11 * MINUTE_MS};
        made_ms += (uint64_t)offsets[run_below(run, 4)];
    }
    fixture_id(&run->f, made_ms, id);
    memcpy(run->history[stream][run->history_count[stream]++ % HISTORY], id, 16);
}

/* Seals for the persons among `users`, mostly for all their devices as they are. `names` holds what the
 * message points to. */
static void seal(struct run *run, uint32_t users, struct model_sealed *sealed, struct message *message,
    char names[MODEL_PARTS][80])
{
    bool persons = false;
    for (uint32_t user = 0; user < MODEL_USERS; user++) {
        const struct model_user *found = &run->model.users[user];
        persons = persons || (users >> user & 1 && found->kind != WP_USER_INTEGRATION);
        for (uint32_t d = 1; d < found->next_device && users >> user & 1; d++) {
            const struct model_device *device = &found->devices[d];
            if (!device->exists || !device->keys || sealed->count == MODEL_PARTS || run_chance(run, 2)) {
                continue;
            }
            uint64_t keys = device->keys + run_chance(run, 2);
            snprintf(names[sealed->count], sizeof names[0], "%s/%s", people[user], device->name);
            message->parts[sealed->count] = (struct sealed_for){names[sealed->count], keys};
            sealed->parts[sealed->count].person = user;
            strcpy(sealed->parts[sealed->count].device, device->name);
            sealed->parts[sealed->count++].keys = keys;
        }
    }
    if (!run_chance(run, persons ? 92 : 3)) {
        *sealed = (struct model_sealed){0};
        memset(message->parts, 0, sizeof message->parts);
        return;
    }
    message->sealing = WP__SEALING__DEVICE;
    sealed->sealing = WP__SEALING__DEVICE;
}

static void do_submit(struct run *run)
{
    struct model_submit asked = {
        .stream = (uint32_t)run_below(run, STREAMS), .recipient = skewed(run, MODEL_USERS)};
    asked.sender_user = asked.stream / 2;
    asked.sender = sender_people[asked.sender_user];
    asked.to_team = run_chance(run, 20);
    asked.recipient = asked.to_team ? (uint32_t)run_below(run, MODEL_TEAMS) : asked.recipient;
    const struct model_stream *stream = &run->model.streams[asked.stream];
    asked.epoch = stream->epoch ? stream->epoch : 1;
    asked.sequence = stream->epoch ? stream->sequence + 1 : 1;
    if (run_chance(run, 15)) {
        asked.epoch += run_below(run, 3);
        asked.epoch -= asked.epoch > 1 ? run_below(run, 2) : 0;
        asked.sequence = run_chance(run, 50) ? 1 : run_below(run, asked.sequence + 3);
    }
    struct message message = {
        .recipient = asked.to_team ? team_names[asked.recipient] : people[asked.recipient],
        .to_team = asked.to_team,
        .passed_on = true,
        .ttl_ms = run_chance(run, 70)   ? run_below(run, 90 * MINUTE_MS)
                  : run_chance(run, 80) ? 0
                                        : 3ull * HOUR_MS,
        .body_size = run_chance(run, 95) ? run_below(run, 300) : 301,
    };
    id_choose(run, asked.stream, message.id);
    bool part = asked.to_team && run_chance(run, 40);
    asked.after = part ? (uint32_t)run_below(run, MODEL_PEOPLE + 1) : MODEL_PEOPLE;
    asked.until = part ? (uint32_t)run_below(run, MODEL_PEOPLE + 1) : MODEL_PEOPLE;
    asked.known_as = asked.stream + STREAMS * asked.until;
    message.after = asked.after < MODEL_PEOPLE ? people[asked.after] : NULL;
    message.until = asked.until < MODEL_PEOPLE ? people[asked.until] : NULL;
    char names[MODEL_PARTS][80];
    uint32_t members = asked.to_team ? run->model.teams[asked.recipient].members : 1u << asked.recipient;
    seal(run, members, &asked.sealed, &message, names);
    uint32_t reachable = asked.to_team ? members_allowed(asked.recipient) : members;
    message.lane = lane_choose(run, reachable, message.sealing);
    struct sender sender = {.user = people[asked.sender], .device = asked.stream % 2 ? "d1" : "d0"};
    struct wp_buffer envelope = WP_BUFFER_INIT;
    fixture_envelope(&run->f, &sender, &message, &envelope);
    asked.lane = message.lane;
    asked.ttl_ms = message.ttl_ms;
    asked.body_size = message.body_size;
    asked.envelope_size = envelope.size;
    asked.id = message.id;
    wp_buffer_free(&envelope);
    fixture_submit_at(&run->f, &sender, asked.epoch, asked.sequence, &message);

    uint32_t ids_before = run->model.id_count;
    uint32_t removals_before = run->model.removal_count;
    run->expected[run->command].submit = model_submit(&run->model, &asked);
    const struct model_submit_result *result = &run->expected[run->command].submit;
    run->expected[run->command].error = result->error;
    run->sealed += !result->error && !asked.to_team && asked.sealed.count > 0;
    run->trimmed += run->model.removal_count - removals_before;
    run->expected[run->command].asked = asked;
    if (run->model.id_count > ids_before) { /* accepted: then never before, however long ago */
        for (uint32_t i = 0; i < ids_before; i++) {
            bool same =
                run->model.ids[i].sender == asked.known_as && memcmp(run->model.ids[i].id, asked.id, 16) == 0;
            run_expect(run, "accepted twice", same, 0);
        }
    }
}

static void do_user_add(struct run *run)
{
    uint32_t user = skewed(run, MODEL_USERS);
    fixture_user_add(&run->f, people[user]);
    run->expected[run->command].error = model_user_add(&run->model, user);
}

static void do_device_add(struct run *run)
{
    uint32_t user = skewed(run, MODEL_USERS);
    const char *device = device_names[skewed(run, 4)];
    if (run->model.users[user].next_device >= MODEL_DEVICES - 1) {
        user = MODEL_USERS; /* numbers of the model used up */
    }
    bool from_oldest = run_chance(run, 40);
    fixture_device_add_from(&run->f, user < MODEL_USERS ? people[user] : "nobody", device, from_oldest);
    uint32_t number = 0;
    run->expected[run->command].error =
        user < MODEL_USERS ? model_device_add(&run->model, user, device, from_oldest, &number)
                           : WP_E_NOT_FOUND;
    run->expected[run->command].admin_device = run->expected[run->command].error ? 0 : number;
}

static void do_device_remove(struct run *run)
{
    uint32_t user = skewed(run, MODEL_USERS);
    const char *device = device_names[skewed(run, 4)];
    fixture_device_remove(&run->f, people[user], device);
    uint32_t number = 0;
    model_device(&run->model, user, device, &number);
    run->expected[run->command].error = model_device_remove(&run->model, user, device);
    run->expected[run->command].admin_device = number;
}

static void attach_add(struct run *run, uint32_t user, const char *device)
{
    uint32_t number;
    const struct model_device *found = model_device(&run->model, user, device, &number);
    bool token = found && found->keys;
    uint64_t token_ms =
        token ? found->token_ms + !run_chance(run, 15) : 0; /* now and then one that was used */
    uint64_t connection = token ? run_below(run, 2) : 0;
    bool clean_start = !token && run_chance(run, 20);
    if (token) {
        fixture_attach_token(&run->f, people[user], device, 0, token_ms, connection);
    } else {
        fixture_attach(&run->f, people[user], device, clean_start);
    }
    run->expected[run->command].attach =
        model_attach(&run->model, user, device, clean_start, token_ms, connection);
    run->expected[run->command].error = run->expected[run->command].attach.error;
}

static void do_attach(struct run *run)
{
    attach_add(run, skewed(run, MODEL_USERS), device_names[skewed(run, 4)]);
}

static void do_grant(struct run *run)
{
    static const uint64_t lives_ms[] = {
        0, 10 * MINUTE_MS, 10 * MINUTE_MS, 5 * HOUR_MS, 5 * HOUR_MS, 32ull * DAY_MS};
    uint32_t user = skewed(run, MODEL_USERS);
    user |= !(MAY_BE_PERSONS >> user & 1);
    uint8_t number = run_chance(run, 10) ? run->grants : ++run->grants;
    uint64_t life_ms = lives_ms[run_below(run, 6)];
    fixture_grant_add(&run->f, people[user], number, life_ms);
    run->expected[run->command].error = model_grant_add(&run->model, user, number, run->f.time_ms + life_ms);
}

/* Mostly with the last grant of the user; the same device comes again, or another one. */
static void do_enrol(struct run *run)
{
    uint32_t user = skewed(run, MODEL_USERS);
    const struct model_user *found = &run->model.users[user];
    if (found->next_device >= MODEL_DEVICES - 1) {
        do_grant(run);
        run->expected[run->command].type = WP_COMMAND_GRANT_ADD;
        return;
    }
    uint32_t number;
    const char *name = device_names[skewed(run, 4)];
    const struct model_device *device = model_device(&run->model, user, name, &number);
    uint8_t keys = device && run_chance(run, 50) ? (uint8_t)device->keys : 0;
    if (keys == 0) {
        keys = run->keys = run->keys == UINT8_MAX - 1 ? 1 : run->keys + 1;
    }
    uint8_t grant = found->grant_count ? (uint8_t)found->grants[found->grant_count - 1].number : run->grants;
    uint64_t token_ms = device ? device->token_ms + 1 : run->f.time_ms;
    fixture_enrol(&run->f, people[user], name, grant, keys, token_ms);
    run->expected[run->command].attach = model_enrol(&run->model, user, name, grant, keys, token_ms);
    run->expected[run->command].error = run->expected[run->command].attach.error;
}

static void do_lock(struct run *run)
{
    uint32_t user = skewed(run, MODEL_USERS);
    const char *device = device_names[skewed(run, 4)];
    bool locked = run_chance(run, 40);
    fixture_lock(&run->f, people[user], device, locked);
    run->expected[run->command].error = model_lock(&run->model, user, device, locked);
}

/* Mostly a person, when there is one. */
static uint32_t person_choose(struct run *run)
{
    uint32_t user = skewed(run, MODEL_USERS);
    for (uint32_t i = 0; i < MODEL_USERS && run->model.users[user].kind != WP_USER_PERSON; i++) {
        user = run_chance(run, 95) ? (user + 1) % MODEL_USERS : user;
    }
    return user;
}

static void do_prekeys(struct run *run)
{
    uint32_t user = person_choose(run);
    const char *name = device_names[skewed(run, 4)];
    uint32_t number = 0;
    const struct model_device *device = model_device(&run->model, user, name, &number);
    uint32_t last = device ? device->one_time_last : 0;
    uint32_t from = last + 1 - (uint32_t)run_below(run, last < 3 ? last + 1 : 4); /* some come again */
    uint32_t to = from + (uint32_t)run_below(run, 8);
    number += run_chance(run, 5);
    fixture_prekeys_put(&run->f, people[user], name, number, PREKEY_CURRENT, from, to);
    run->expected[run->command].error = model_prekeys_put(&run->model, user, name, number, from, to);
    run->expected[run->command].one_time_left = device ? device->one_time_count : 0;
    run->expected[run->command].one_time_last = device ? device->one_time_last : 0;
}

static void do_take(struct run *run)
{
    uint32_t user = person_choose(run);
    const struct model_user *found = &run->model.users[user];
    uint32_t except = (uint32_t)run_below(run, 3);
    fixture_prekey_take(&run->f, people[user], except);
    run->expected[run->command].error = found->exists ? WP_OK : WP_E_NOT_FOUND;
    for (uint32_t d = 1; d < found->next_device; d++) {
        uint32_t id = found->devices[d].exists && d != except ? model_prekey_take(&run->model, user, d) : 0;
        if (id) {
            run->expected[run->command].taken[run->expected[run->command].taken_count++] = id;
        }
    }
    run->given += run->expected[run->command].taken_count;
}

static void do_subscribe(struct run *run)
{
    uint32_t user = skewed(run, MODEL_USERS);
    const char *device = device_names[skewed(run, 4)];
    uint32_t number;
    const struct model_device *found = model_device(&run->model, user, device, &number);
    uint64_t epoch = found ? found->epoch + (run_chance(run, 20) ? 1 : 0) : 1;
    bool receipts = run_chance(run, 75);
    fixture_subscribe_receipts(&run->f, people[user], device, epoch, true, receipts);
    run->expected[run->command].error = model_subscribe(&run->model, user, device, epoch, true, receipts);
}

static uint32_t crowd(struct run *run)
{
    return (uint32_t)(run_below(run, 1u << MODEL_PEOPLE) & run_below(run, 1u << MODEL_PEOPLE));
}

static void do_team(struct run *run)
{
    uint32_t team = (uint32_t)run_below(run, MODEL_TEAMS);
    if (run_chance(run, 10) && run->model.teams[team].exists) {
        fixture_team_remove(&run->f, team_names[team]);
        run->expected[run->command].type = WP_COMMAND_TEAM_REMOVE;
        run->expected[run->command].error = model_team_remove(&run->model, team);
        return;
    }
    fixture_team_add(&run->f, team_names[team]);
    run->expected[run->command].error = model_team_add(&run->model, team);
}

static void do_members(struct run *run)
{
    uint32_t team = (uint32_t)run_below(run, MODEL_TEAMS);
    bool add = run_chance(run, 65);
    uint32_t bits = crowd(run) & members_allowed(team);
    const char *names[MODEL_PEOPLE];
    size_t count = 0;
    for (uint32_t person = 0; person < MODEL_PEOPLE; person++) {
        if (bits >> person & 1) {
            names[count++] = people[person];
        }
    }
    if (add) {
        fixture_members_add(&run->f, team_names[team], names, count);
    } else {
        fixture_members_remove(&run->f, team_names[team], names, count);
    }
    run->expected[run->command].type = add ? WP_COMMAND_TEAM_MEMBER_ADD : WP_COMMAND_TEAM_MEMBER_REMOVE;
    run->expected[run->command].error =
        model_team_members(&run->model, team, bits, add, &run->expected[run->command].changed);
    run->expected[run->command].epoch = run->model.teams[team].exists ? run->model.teams[team].epoch : 0;
}

/* Generated structs want char * where they only read. */
static char *text(const char *constant)
{
    union {
        const char *in;
        char *out;
    } cast = {.in = constant};
    return cast.out;
}

static void item_pack(struct wp_buffer *out, const Wp__OutboxItem *item)
{
    out->size = 0;
    uint8_t *p = wp_buffer_reserve(out, wp__outbox_item__get_packed_size(item) + 1);
    assert_non_null(p);
    out->size = wp__outbox_item__pack(item, p);
}

/* A team message of somebody elsewhere for some of our users. */
static void source_team(struct run *run, struct model_item *item, struct wp_buffer *packed)
{
    item->team = true;
    item->fan = (struct model_fan){
        .sender = (uint32_t)run_below(run, MODEL_PEOPLE),
        .accepted_ms = run->f.time_ms - run_below(run, MINUTE_MS),
        .expires_ms = run->f.time_ms - MINUTE_MS + run_below(run, HOUR_MS),
        .recipients = (uint32_t)run_below(run, 1u << MODEL_USERS),
    };
    fixture_id(&run->f, run->f.time_ms, item->fan.id);
    struct message message = {.recipient = "far", .to_team = true, .passed_on = true};
    message.body_size = run_below(run, 200);
    memcpy(message.id, item->fan.id, sizeof message.id);
    char names[MODEL_PARTS][80];
    item->fan.sealed = (struct model_sealed){0};
    seal(run, item->fan.recipients, &item->fan.sealed, &message, names);
    item->fan.lane = message.lane = lane_choose(run, item->fan.recipients, message.sealing);
    struct sender sender = {.user = people[item->fan.sender], .device = "d"};
    struct wp_buffer envelope = WP_BUFFER_INIT;
    fixture_envelope(&run->f, &sender, &message, &envelope);
    item->fan.envelope_size = envelope.size;
    Wp__OutboxTeam team = WP__OUTBOX_TEAM__INIT;
    char *recipients[MODEL_USERS];
    for (uint32_t user = 0; user < MODEL_USERS; user++) {
        if (item->fan.recipients >> user & 1) {
            recipients[team.n_recipients++] = text(people[user]);
        }
    }
    team.recipients = recipients;
    team.accepted_ms = item->fan.accepted_ms;
    team.expires_ms = item->fan.expires_ms;
    team.envelope = (ProtobufCBinaryData){.len = envelope.size, .data = envelope.data};
    Wp__OutboxItem message_item = WP__OUTBOX_ITEM__INIT;
    message_item.team = &team;
    item_pack(packed, &message_item);
    wp_buffer_free(&envelope);
}

static void source_receipts(struct run *run, struct model_item *item, struct wp_buffer *packed)
{
    enum { MANY = 6 };
    Wp__OutboxReceipt told[MANY];
    Wp__Receipt receipts[MANY];
    Wp__OutboxReceipt *pointers[MANY];
    item->team = false;
    item->end_count = 1 + (uint32_t)run_below(run, MANY);
    item->ends = realloc(item->ends, MANY * sizeof *item->ends);
    assert_non_null(item->ends);
    for (uint32_t i = 0; i < item->end_count; i++) {
        struct model_end *end = &item->ends[i];
        *end = (struct model_end){.sender = skewed(run, MODEL_USERS),
            .person = (uint32_t)run_below(run, MODEL_PEOPLE),
            .state = 1 + (uint32_t)run_below(run, 3),
            .time_ms = run->f.time_ms - run_below(run, MINUTE_MS)};
        end->error = end->state == WP__RECEIPT_STATE__REFUSED ? WP_E_MAILBOX_FULL : WP_OK;
        fixture_id(&run->f, run->f.time_ms, end->id);
        wp__receipt__init(&receipts[i]);
        receipts[i].message_id = (ProtobufCBinaryData){.len = 16, .data = end->id};
        receipts[i].person = text(people[end->person]);
        receipts[i].state = (Wp__ReceiptState)end->state;
        receipts[i].error = end->error;
        receipts[i].time_ms = end->time_ms;
        wp__outbox_receipt__init(&told[i]);
        told[i].sender = text(people[end->sender]);
        told[i].receipt = &receipts[i];
        pointers[i] = &told[i];
    }
    Wp__OutboxReceipts list = WP__OUTBOX_RECEIPTS__INIT;
    list.receipts = pointers;
    list.n_receipts = item->end_count;
    Wp__OutboxItem message_item = WP__OUTBOX_ITEM__INIT;
    message_item.receipts = &list;
    item_pack(packed, &message_item);
}

/* Items of another shard: mostly what comes next, now and then what came before, and ahead of a gap. */
static void do_transfer(struct run *run)
{
    static const uint32_t others[] = {1, 2, 4};
    uint32_t number = others[run_below(run, 3)];
    struct source *source = &run->sources[number];
    uint64_t taken = run->model.peers[number].taken;
    while (source->last < taken + 4) {
        source->last++;
        struct model_item *item = &source->items[source->last % SOURCE_ITEMS];
        struct wp_buffer *packed = &source->packed[source->last % SOURCE_ITEMS];
        item->sequence = source->last;
        item->end_count = 0;
        if (run_chance(run, 40)) {
            source_team(run, item, packed);
        } else {
            source_receipts(run, item, packed);
        }
    }
    uint64_t back = run_below(run, taken < 3 ? taken + 1 : 4);
    uint64_t first = run_chance(run, 8) ? taken + 2 : taken + 1 - (run_chance(run, 50) ? back : 0);
    size_t count = 1 + run_below(run, source->last - first + 1);
    struct wp_slice items[SOURCE_ITEMS];
    assert_true(count <= SOURCE_ITEMS);
    for (size_t i = 0; i < count; i++) {
        const struct wp_buffer *packed = &source->packed[(first + i) % SOURCE_ITEMS];
        items[i] = wp_slice(packed->data, packed->size);
        model_take(&run->model, number, first + i, &source->items[(first + i) % SOURCE_ITEMS]);
    }
    fixture_transfer(&run->f, number, first, items, count);
    run->expected[run->command].watermark = run->model.peers[number].taken;
    run->taken += run->model.peers[number].taken > taken;
}

static void do_advance(struct run *run)
{
    static const uint32_t others[] = {1, 2, 4};
    uint32_t number = others[run_below(run, 3)];
    const struct model_peer *peer = &run->model.peers[number];
    uint64_t watermark = peer->watermark + run_below(run, peer->last - peer->watermark + 1);
    watermark -= watermark > 0 && run_chance(run, 10);
    if (run->command == 0 && watermark == peer->last && run_chance(run, 8)) {
        watermark += 2; /* this shard forgot some */
    }
    fixture_advance(&run->f, number, watermark);
    model_advance(&run->model, number, watermark);
}

static void do_idle_check(struct run *run)
{
    fixture_idle_check(&run->f);
    model_idle_check(&run->model);
}

/* An entry's second delivery of a team's message joins the receipt of its first, unless a notice has come
 * between them. The model cannot know that, so there is no second (test_machine_shared_index.c has it). */
static bool delivery_admit(struct run *run, uint32_t user, uint32_t lane, uint64_t position)
{
    for (uint32_t i = run->model.message_first; i < run->model.message_count; i++) {
        const struct model_message *copy = &run->model.messages[i];
        if (!copy->kept || !copy->body || copy->user != user || copy->lane != lane ||
            copy->sequence != position) {
            continue;
        }
        for (uint32_t k = 0; k < run->delivered_count; k++) {
            if (memcmp(run->delivered[k], copy->id, 16) == 0) {
                return false;
            }
        }
        memcpy(run->delivered[run->delivered_count++], copy->id, 16);
    }
    return true;
}

static void do_cursors(struct run *run)
{
    uint32_t user = skewed(run, MODEL_USERS);
    const struct model_user *found = &run->model.users[user];
    uint32_t devices = found->next_device > 1 ? found->next_device - 1 : 1;
    uint32_t device =
        devices - skewed(run, devices); /* the latest most often: one phone in use, others in drawers */
    uint32_t lane = (uint32_t)run_below(run, WP_SEQUENCE_COUNT);
    uint64_t tail = found->tail[lane];
    if (run_chance(run, 40)) {
        uint64_t sent = run_below(run, tail + 3);
        bool overdue = run_chance(run, 60);
        fixture_sent(&run->f, found->mailbox, device, (Wp__Lane)lane, sent, overdue);
        model_cursor(&run->model, found->mailbox, device, lane, NULL, 0, sent, overdue);
        return;
    }
    uint64_t positions[POSITIONS_MAX];
    uint32_t count = 0;
    uint64_t after = 0;
    for (uint32_t i = (uint32_t)run_below(run, POSITIONS_MAX); i > 0; i--) {
        const struct model_message *next = found->devices[device].exists
                                               ? model_next_pending(&run->model, user, device, lane, after, 0)
                                               : NULL;
        bool wild = !next || run_chance(run, 10);
        positions[count] = wild ? run_below(run, tail + 3) : next->sequence;
        count += delivery_admit(run, user, lane, positions[count]);
        after = next ? next->sequence + run_below(run, 2) : after;
    }
    fixture_acknowledge(&run->f, found->mailbox, device, (Wp__Lane)lane, positions, count);
    model_cursor(&run->model, found->mailbox, device, lane, positions, count, 0, false);
}

static void do_expire(struct run *run)
{
    uint32_t limit = (uint32_t)run_below(run, 30);
    fixture_expire(&run->f, limit);
    model_expire(&run->model, limit, &run->expected[run->command].expired, &run->expected[run->command].more);
}

struct wp_machine_limits run_limits(uint64_t number)
{
    return (struct wp_machine_limits){
        .mailbox_messages_max = 1 + number % 4 * 12,
        .mailbox_bytes_max = number % 2 ? 3000 : 100000,
        .body_bytes_max = 300,
        .ttl_default_ms = HOUR_MS,
        .ttl_max_ms = 2u * HOUR_MS,
        .seen_ids_max = number % 4 ? 40 + number % 5 * 60 : 100000,
        .stat_per_minute_max = number % 3,
        .inactive_ms = 3u * HOUR_MS,
        .shard_count = MODEL_SHARDS,
        .trace_lanes = WP_TRACE_OFF,
    };
}

/* Also of leaders whose roster is older than what was told before. */
static void do_limits(struct run *run)
{
    struct wp_machine_limits limits = run_limits(run_below(run, 60));
    uint64_t version = run->model.limits_version + 2 - run_below(run, 3);
    fixture_limits(&run->f, version, &limits);
    run->expected[run->command].error = model_limits(&run->model, version, &limits);
}

static void command_add(struct run *run)
{
    static const struct {
        uint8_t type;
        uint8_t weight;
        void (*add)(struct run *run);
    } kinds[] = {
        {WP_COMMAND_SUBMIT, 36, do_submit},
        {WP_COMMAND_CURSORS, 22, do_cursors},
        {WP_COMMAND_GRANT_ADD, 1, do_grant},
        {WP_COMMAND_DEVICE_ENROL, 1, do_enrol},
        {WP_COMMAND_DEVICE_LOCK, 1, do_lock},
        {WP_COMMAND_PREKEYS_PUT, 1, do_prekeys},
        {WP_COMMAND_PREKEY_TAKE, 1, do_take},
        {WP_COMMAND_ATTACH, 8, do_attach},
        {WP_COMMAND_SUBSCRIBE, 4, do_subscribe},
        {WP_COMMAND_TRANSFER_IN, 5, do_transfer},
        {WP_COMMAND_OUTBOX_ADVANCE, 5, do_advance},
        {WP_COMMAND_TEAM_ADD, 1, do_team},
        {WP_COMMAND_TEAM_MEMBER_ADD, 2, do_members},
        {WP_COMMAND_IDLE_CHECK, 1, do_idle_check},
        {WP_COMMAND_EXPIRE, 5, do_expire},
        {WP_COMMAND_DEVICE_ADD, 3, do_device_add},
        {WP_COMMAND_DEVICE_REMOVE, 1, do_device_remove},
        {WP_COMMAND_USER_ADD, 1, do_user_add},
        {WP_COMMAND_LIMITS, 1, do_limits},
    };
    uint64_t draw = run_below(run, 100);
    uint32_t kind = 0;
    while (draw >= kinds[kind].weight) {
        draw -= kinds[kind++].weight;
    }
    memset(&run->expected[run->command], 0, sizeof run->expected[0]);
    run->expected[run->command].type = kinds[kind].type;
    kinds[kind].add(run);
}

/* A device that takes everything, acknowledges nothing and comes back: two commands for each round. */
static uint32_t storm_add(struct run *run)
{
    uint32_t user = skewed(run, MODEL_USERS);
    const char *device = device_names[skewed(run, 4)];
    uint32_t number = 0;
    model_device(&run->model, user, device, &number);
    for (run->command = 0; run->command < COMMANDS_MAX; run->command += 2) {
        memset(&run->expected[run->command], 0, 2 * sizeof run->expected[0]);
        run->expected[run->command].type = WP_COMMAND_ATTACH;
        attach_add(run, user, device);
        run->expected[run->command + 1].type = WP_COMMAND_CURSORS;
        uint32_t lane = (uint32_t)run_below(run, WP_LANE_COUNT - 1);
        const struct model_user *found = &run->model.users[user];
        fixture_sent(&run->f, found->mailbox, number, (Wp__Lane)lane, found->tail[lane], true);
        model_cursor(&run->model, found->mailbox, number, lane, NULL, 0, found->tail[lane], true);
    }
    return COMMANDS_MAX;
}

uint32_t run_commands_add(struct run *run)
{
    run->delivered_count = 0;
    if (run_chance(run, 8)) {
        return storm_add(run);
    }
    uint32_t count = 1 + (uint32_t)run_below(run, COMMANDS_MAX);
    for (run->command = 0; run->command < count; run->command++) {
        command_add(run);
    }
    return count;
}
