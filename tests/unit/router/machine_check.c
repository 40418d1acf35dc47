/* Everything that can be seen of the machine, compared with the model (machine_run.h). */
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
#include "router/state/tables/keys.h"
#include "tests/unit/router/machine_run.h"

void run_expect(const struct run *run, const char *what, uint64_t actual, uint64_t expected)
{
    if (actual != expected) {
        fail_msg("WP_SEED=%lu entry %u command %u: %s is %lld, the model says %lld", run->seed, run->entry,
            run->command, what, (long long)actual, (long long)expected);
    }
}

static void check_submit(const struct run *run, const struct wp_result *result)
{
    const struct model_submit_result *expected = &run->expected[run->command].submit;
    run_expect(run, "duplicate", result->submit.duplicate, expected->duplicate);
    run_expect(run, "resend_from", result->submit.resend_from, expected->resend_from);
    if (result->error) {
        return;
    }
    run_expect(run, "accepted_ms", result->submit.accepted_ms, expected->accepted_ms);
    const struct model_submit *asked = &run->expected[run->command].asked;
    if (!expected->duplicate && asked->to_team) {
        run_expect(run, "mailbox of a team", result->submit.mailbox, 0);
    } else if (!expected->duplicate) {
        run_expect(run, "sequence", result->submit.sequence, expected->sequence);
        run_expect(run, "expires_ms", result->submit.expires_ms, expected->expires_ms);
        run_expect(run, "mailbox", result->submit.mailbox, run->model.users[asked->recipient].mailbox);
        run_expect(run, "lane", result->submit.lane, asked->lane);
        run_expect(run, "envelope size", result->submit.envelope.size, asked->envelope_size);
    }
}

static void check_attach(struct run *run, const struct wp_result *result)
{
    const struct model_attach_result *expected = &run->expected[run->command].attach;
    if (!result->error) {
        run_expect(run, "device", result->attach.device, expected->device);
        run_expect(run, "epoch", result->attach.epoch, expected->epoch);
        run_expect(run, "session_present", result->attach.session_present, expected->session_present);
        run_expect(run, "set_aside", result->attach.set_aside, expected->set_aside);
        run->set_aside += expected->set_aside;
    }
}

static void check_prekeys(const struct run *run, const struct wp_result *result)
{
    if (!result->error) {
        run_expect(
            run, "keys left", result->prekeys.one_time_left, run->expected[run->command].one_time_left);
        run_expect(run, "last key", result->prekeys.one_time_last, run->expected[run->command].one_time_last);
    }
}

static void check_taken(const struct run *run, const struct wp_result *result)
{
    run_expect(run, "keys taken", result->taken.count, run->expected[run->command].taken_count);
    for (uint32_t i = 0; i < result->taken.count; i++) {
        const struct wp_taken_key *key = &wp_machine_keys_given(run->f.machine)[result->taken.first + i];
        run_expect(run, "key taken", key->id, run->expected[run->command].taken[i]);
    }
}

void run_check_results(struct run *run, const struct wp_applied *applied, uint32_t count)
{
    run_expect(run, "result count", applied->result_count, count);
    for (run->command = 0; run->command < count; run->command++) {
        const struct wp_result *result = &applied->results[run->command];
        run_expect(run, "command", result->command, run->expected[run->command].type);
        run_expect(run, "error", (uint64_t)result->error, (uint64_t)run->expected[run->command].error);
        run->seen_errors |= 1ull << -result->error;
        switch (result->command) {
        case WP_COMMAND_SUBMIT:
            check_submit(run, result);
            break;
        case WP_COMMAND_ATTACH:
        case WP_COMMAND_DEVICE_ENROL:
            check_attach(run, result);
            break;
        case WP_COMMAND_PREKEYS_PUT:
            check_prekeys(run, result);
            break;
        case WP_COMMAND_PREKEY_TAKE:
            check_taken(run, result);
            break;
        case WP_COMMAND_DEVICE_ADD:
        case WP_COMMAND_DEVICE_REMOVE:
            run_expect(run, "admin.device", result->admin.device, run->expected[run->command].admin_device);
            break;
        case WP_COMMAND_EXPIRE:
            run_expect(run, "expired", result->expire.expired, run->expected[run->command].expired);
            run_expect(run, "more", result->expire.more, run->expected[run->command].more);
            break;
        case WP_COMMAND_TRANSFER_IN:
            run_expect(run, "watermark", result->transfer.watermark, run->expected[run->command].watermark);
            break;
        case WP_COMMAND_TEAM_MEMBER_ADD:
        case WP_COMMAND_TEAM_MEMBER_REMOVE:
            run_expect(run, "members changed", result->team.changed, run->expected[run->command].changed);
            run_expect(run, "epoch of the team", result->team.epoch, run->expected[run->command].epoch);
            break;
        default:
            break;
        }
    }
    run_expect(run, "removal count", applied->removal_count, run->model.removal_count);
    for (uint32_t i = 0; i < run->model.removal_count; i++) {
        const struct wp_removal *removal = &run->model.removals[i];
        run_expect(run, "removal mailbox", applied->removals[i].mailbox, removal->mailbox);
        run_expect(run, "removal lane", applied->removals[i].lane, removal->lane);
        run_expect(run, "removal sequence", applied->removals[i].sequence, removal->sequence);
    }
    run_expect(run, "appended count", applied->appended_count, run->model.appended_count);
    for (uint32_t i = 0; i < run->model.appended_count; i++) {
        const struct model_appended *appended = &run->model.appended[i];
        run_expect(
            run, "appended mailbox", applied->appended[i].mailbox, run->model.users[appended->user].mailbox);
        run_expect(run, "appended lane", applied->appended[i].lane, appended->lane);
        run_expect(run, "appended sequence", applied->appended[i].sequence, appended->sequence);
        run->receipts += appended->lane == WP__LANE__RECEIPT;
    }
    run_expect(run, "idle count", applied->idle_count, run->model.idle_count);
    run->copies += run->model.copy_count;
    run->idle += applied->idle_count;
}

/* A receipt that is kept says what the model says. */
static void check_receipt(struct run *run, uint32_t user, const struct model_message *row)
{
    struct wp_receipt_view view;
    const struct model_user *found = &run->model.users[user];
    int error = wp_machine_receipt(run->f.machine, found->mailbox, row->sequence, &view);
    run_expect(run, "receipt found", (uint64_t)error, WP_OK);
    bool idle = row->state == WP__RECEIPT_STATE__IDLE;
    const char *person = idle ? found->devices[row->idle_device].name : people[row->told];
    run_expect(run, "receipt person", (uint64_t)strcmp(view.person, person), 0);
    run_expect(run, "receipt state", view.state, row->state);
    run_expect(run, "receipt error", (uint64_t)view.error, (uint64_t)row->error);
    run_expect(run, "receipt time", view.time_ms + WP_RECEIPT_LIFE_MS, row->expires_ms);
    run_expect(run, "receipt id", (uint64_t)memcmp(view.id, row->id, 16), 0);
}

/* Notices do not count. */
static uint32_t ends_count(const Wp__OutboxReceipts *receipts)
{
    uint32_t count = 0;
    for (size_t i = 0; receipts && i < receipts->n_receipts; i++) {
        count += !wp_receipt_is_notice(receipts->receipts[i]->receipt->state);
    }
    return count;
}

void run_outbox_number(struct run *run)
{
    for (uint32_t shard = 1; shard <= MODEL_SHARDS; shard++) {
        struct model_peer *peer = &run->model.peers[shard];
        uint32_t next = 0, receipts;
        while (next < peer->item_count && peer->items[next].sequence) {
            next++;
        }
        while (peer->last < fixture_outbox_last(&run->f, shard)) {
            struct wp_slice packed = wp_machine_outbox_item(run->f.machine, shard, ++peer->last, &receipts);
            Wp__OutboxItem *item = wp__outbox_item__unpack(NULL, packed.size, packed.data);
            bool modelled = item->team || ends_count(item->receipts) > 0;
            wp__outbox_item__free_unpacked(item, NULL);
            if (modelled) {
                run_expect(run, "one item more", 1, next < peer->item_count);
                peer->items[next++].sequence = peer->last;
            }
        }
        run_expect(run, "items", next, peer->item_count);
    }
}

static void check_ends(struct run *run, const Wp__OutboxReceipts *receipts, const struct model_item *item)
{
    run_expect(run, "receipts in an item", ends_count(receipts), item->end_count);
    const struct model_end *next = item->ends;
    for (size_t i = 0; i < receipts->n_receipts; i++) {
        const Wp__OutboxReceipt *told = receipts->receipts[i];
        if (wp_receipt_is_notice(told->receipt->state)) {
            continue;
        }
        const struct model_end *end = next++;
        run_expect(run, "told", (uint64_t)strcmp(told->sender, people[end->sender]), 0);
        run_expect(run, "person", (uint64_t)strcmp(told->receipt->person, people[end->person]), 0);
        run_expect(run, "state", told->receipt->state, end->state);
        run_expect(run, "why", (uint64_t)told->receipt->error, (uint64_t)end->error);
        run_expect(run, "when", told->receipt->time_ms, end->time_ms);
        run_expect(run, "id", (uint64_t)memcmp(told->receipt->message_id.data, end->id, 16), 0);
    }
}

/* Key parts for users of other shards do not travel to this one. */
static uint64_t foreign_parts_size(
    const struct run *run, uint32_t destination, const struct model_sealed *sealed)
{
    uint64_t size = 0;
    for (uint32_t i = 0; i < sealed->count; i++) {
        char name[80];
        Wp__KeyPart part = WP__KEY_PART__INIT;
        snprintf(name, sizeof name, "%s/%s", people[sealed->parts[i].person], sealed->parts[i].device);
        part.device = name;
        part.key_id = sealed->parts[i].keys;
        part.part.len = 4; /* as fixture_envelope has it */
        bool there = fixture_shard_of(&run->f, people[sealed->parts[i].person]) == destination;
        size += there ? 0 : 2 + wp__key_part__get_packed_size(&part);
    }
    return size;
}

static void check_item(struct run *run, uint32_t destination, const struct model_item *item)
{
    struct wp_arena arena;
    wp_arena_init(&arena, 1u << 20);
    uint32_t receipts;
    struct wp_slice packed = wp_machine_outbox_item(run->f.machine, destination, item->sequence, &receipts);
    Wp__OutboxItem *owed;
    int error = wp_schema_decode(&wp__outbox_item__descriptor, packed, &arena, (ProtobufCMessage **)&owed);
    run_expect(run, "item decodes", (uint64_t)error, WP_OK);
    run_expect(run, "kind of an item", owed->team != NULL, item->team);
    run_expect(run, "count of receipts", receipts, owed->receipts ? owed->receipts->n_receipts : 0);
    if (!item->team) {
        check_ends(run, owed->receipts, item);
        wp_arena_fini(&arena);
        return;
    }
    run_expect(run, "expiry", owed->team->expires_ms, item->fan.expires_ms);
    run_expect(run, "acceptance", owed->team->accepted_ms, item->fan.accepted_ms);
    run_expect(run, "size", owed->team->envelope.len,
        item->fan.envelope_size - foreign_parts_size(run, destination, &item->fan.sealed));
    uint32_t recipients = 0;
    for (size_t i = 0; i < owed->team->n_recipients; i++) {
        for (uint32_t person = 0; person < MODEL_PEOPLE; person++) {
            recipients |= strcmp(owed->team->recipients[i], people[person]) ? 0 : 1u << person;
        }
    }
    run_expect(run, "recipients", recipients, item->fan.recipients);
    wp_arena_fini(&arena);
}

static void check_outbox(struct run *run)
{
    for (uint32_t shard = 1; shard <= MODEL_SHARDS; shard++) {
        struct wp_outbox_view view;
        const struct model_peer *peer = &run->model.peers[shard];
        if (!wp_machine_outbox(run->f.machine, shard, &view)) {
            run_expect(run, "own shard", shard, MODEL_SHARD);
            continue;
        }
        run_expect(run, "last given out", view.last, peer->last);
        run_expect(run, "first pending", view.first, peer->watermark + 1);
        run_expect(run, "taken", wp_machine_taken(run->f.machine, shard), peer->taken);
        for (uint32_t i = 0; i < peer->item_count; i++) {
            check_item(run, shard, &peer->items[i]);
        }
        run->owed += peer->item_count;
    }
}

struct team_check {
    struct run *run;
    uint32_t members;
    uint32_t teams;
};

static void check_member(void *context, const char *user)
{
    struct team_check *check = context;
    for (uint32_t person = 0; person < MODEL_PEOPLE; person++) {
        check->members |= strcmp(user, people[person]) ? 0 : 1u << person;
    }
}

static void check_team(void *context, const struct wp_team_view *view)
{
    struct team_check *check = context;
    struct run *run = check->run;
    const struct model_team *team = &run->model.teams[view->team[1] - '0'];
    run_expect(run, "team exists", team->exists, 1);
    run_expect(run, "epoch of a team", view->epoch, team->epoch);
    check->members = 0;
    wp_machine_members_each(run->f.machine, view->team, check_member, check);
    run_expect(run, "members", check->members, team->members);
    check->teams++;
}

static void check_teams(struct run *run)
{
    struct team_check check = {.run = run};
    uint32_t teams = 0;
    for (uint32_t team = 0; team < MODEL_TEAMS; team++) {
        teams += run->model.teams[team].exists;
    }
    wp_machine_teams_each(run->f.machine, check_team, &check);
    run_expect(run, "teams", check.teams, teams);
}

/* What would be delivered is the message, also when its body is shared. */
static void check_record(
    struct run *run, uint32_t user, const struct model_message *message, const struct wp_pending *pending)
{
    uint8_t id[16] = {0};
    uint64_t mailbox = run->model.users[user].mailbox;
    run_expect(run, "has a shared body", pending->body != 0, message->body != 0);
    run_expect(
        run, "record there", fixture_record_id(&run->f, mailbox, (Wp__Lane)message->lane, pending, id), 1);
    run_expect(run, "record of the message", (uint64_t)memcmp(id, message->id, 16), 0);
}

static void check_device(struct run *run, uint32_t user, uint32_t device)
{
    uint64_t mailbox = run->model.users[user].mailbox;
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        uint64_t after = 0;
        for (;;) {
            struct wp_pending pending = {0};
            const struct model_message *next =
                model_next_pending(&run->model, user, device, lane, after, run->model.time_ms);
            bool found = wp_machine_next_pending(
                run->f.machine, mailbox, device, (Wp__Lane)lane, after, run->model.time_ms, &pending);
            run_expect(run, "pending found", found, next != NULL);
            if (!next) {
                break;
            }
            run_expect(run, "pending sequence", pending.sequence, next->sequence);
            run_expect(run, "pending size", pending.size, next->size);
            if (lane == WP__LANE__RECEIPT) {
                check_receipt(run, user, next);
            } else {
                check_record(run, user, next, &pending);
            }
            run_expect(run, "pending expiry", pending.expires_ms, next->expires_ms);
            run_expect(run, "pending sent before", pending.sent_before,
                next->sequence <= run->model.users[user].devices[device].sent[lane]);
            after = next->sequence;
        }
    }
}

struct device_check {
    struct run *run;
    uint32_t user;
    uint32_t count;
};

static void check_detail(void *context, const struct wp_device_detail *detail)
{
    struct device_check *check = context;
    struct run *run = check->run;
    const struct model_device *device = &run->model.users[check->user].devices[detail->number];
    run_expect(run, "device exists", device->exists, 1);
    run_expect(run, "device name", strcmp(detail->device, device->name) == 0, 1);
    run_expect(run, "device epoch", detail->epoch, device->epoch);
    run_expect(run, "receipts subscribed", detail->receipts_subscribed, device->receipts);
    run_expect(run, "last seen", detail->active_ms, device->active_ms);
    run_expect(run, "has keys", detail->enrolled, device->keys > 0);
    run_expect(run, "locked", detail->locked_ms > 0, device->locked);
    run_expect(run, "one-time keys", detail->one_time_left, device->one_time_count);
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        run_expect(run, "pending count", detail->pending[lane],
            model_pending_count(&run->model, check->user, detail->number, lane));
    }
    check_device(run, check->user, detail->number);
    run->inactive += device->inactive;
    check->count++;
}

void run_check_state(struct run *run)
{
    struct wp_machine_totals totals;
    wp_machine_totals(run->f.machine, &totals);
    uint64_t bytes, receipts;
    uint64_t kept = model_kept(&run->model, &bytes, &receipts);
    run_expect(run, "messages", totals.messages, kept);
    run_expect(run, "bytes", totals.bytes, bytes);
    run_expect(run, "users", totals.users, run->model.mailboxes);
    uint64_t copies;
    uint64_t bodies = model_bodies(&run->model, &copies);
    /* A pack or a shared index stands for one row or more. */
    uint64_t records = fixture_rows(&run->f, WP_KEY_MESSAGE) + fixture_rows(&run->f, WP_KEY_PACK);
    run_expect(run, "too many message rows", records > kept - copies, 0);
    run_expect(run, "bodies", totals.bodies, bodies);
    run_expect(run, "body rows", fixture_rows(&run->f, WP_KEY_BODY), bodies);
    run->shared += copies - bodies;
    run_expect(run, "receipts", totals.receipts, receipts);
    uint64_t indexes = fixture_rows(&run->f, WP_KEY_INDEX) + fixture_rows(&run->f, WP_KEY_SHARED_INDEX) +
                       fixture_rows(&run->f, WP_KEY_PACK_INDEX);
    run_expect(run, "too many index rows", indexes > kept + receipts, 0);
    uint64_t due_ms = UINT64_MAX;
    for (uint32_t i = run->model.message_first; i < run->model.message_count; i++) {
        const struct model_message *message = &run->model.messages[i];
        due_ms = message->kept && message->expires_ms < due_ms ? message->expires_ms : due_ms;
    }
    run_expect(run, "expiry due too late", wp_machine_expiry_due_ms(run->f.machine) <= due_ms, 1);
    uint32_t devices = 0;
    for (uint32_t user = 0; user < MODEL_USERS; user++) {
        if (run->model.users[user].exists) {
            struct device_check check = {.run = run, .user = user};
            wp_machine_devices_each(run->f.machine, people[user], check_detail, &check);
            run_expect(run, "person", wp_machine_is_person(run->f.machine, people[user]),
                run->model.users[user].kind != WP_USER_INTEGRATION);
            devices += check.count;
        }
    }
    run_expect(run, "devices", totals.devices, devices);
    check_outbox(run);
    check_teams(run);
    run_expect(run, "hash of the twin", fixture_hash(&run->f), fixture_hash(&run->twin));
}
