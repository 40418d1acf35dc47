#include "tests/unit/client/agent_rig.h"

#include <dirent.h>
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/error.h"
#include "proto/frame.h"
#include "proto/mqtt/mqtt.h"
#include "tests/unit/client/rig_home.h"

#define CLUSTER 77u

struct rig *rig_create(void)
{
    struct rig *rig = calloc(1, sizeof *rig);
    assert_non_null(rig);
    assert_true(sodium_init() >= 0);
    rig->now_ms = 1800000000000;
    rig->folders = "/tmp";
    for (unsigned i = 0; i < RIG_NOBODIES_MAX; i++) {
        snprintf(rig->nobody[i], sizeof rig->nobody[i], "x%03u", i);
    }
    wp_arena_init(&rig->arena, 64u << 20);
    wp_sign_key_make(&rig->root);
    wp_sign_key_make(&rig->issuer);
    assert_int_equal(
        wp_issuer_sign(&rig->root, CLUSTER, rig->issuer.public_key, rig->now_ms, &rig->issuer_packed), WP_OK);
    return rig;
}

static void event_free(struct rig_event *event)
{
    free(event->bytes);
    free(event);
}

static void events_drop(struct rig_device *device)
{
    while (device->first) {
        struct rig_event *event = device->first;
        device->first = event->next;
        event_free(event);
    }
    device->last = &device->first;
}

void rig_folder_remove(const char *path)
{
    DIR *folder = opendir(path);
    for (struct dirent *entry; folder && (entry = readdir(folder));) {
        if (entry->d_name[0] != '.') {
            unlinkat(dirfd(folder), entry->d_name, 0);
        }
    }
    closedir(folder);
    rmdir(path);
}

void rig_destroy(struct rig *rig)
{
    for (unsigned i = 0; i < rig->count; i++) {
        struct rig_device *device = &rig->devices[i];
        wp_core_close(&device->core);
        events_drop(device);
        for (size_t j = 0; j < device->box_size; j++) {
            event_free(device->box[j].event);
        }
        free(device->box);
        wp__chain__free_unpacked(device->chain, NULL);
        wp_buffer_free(&device->prekey);
        json_decref(device->events);
        rig_folder_remove(device->folder);
    }
    rig_home_free(rig);
    wp_buffer_free(&rig->issuer_packed);
    wp_arena_fini(&rig->arena);
    free(rig);
}

static struct rig_event *event_make(const struct wp_connection_event *event, const void *bytes, size_t size)
{
    struct rig_event *out = calloc(1, sizeof *out);
    out->event = *event;
    out->bytes = malloc(size + 1);
    memcpy(out->bytes, bytes ? bytes : "", size);
    return out;
}

static void event_queue(struct rig_device *device, struct rig_event *event)
{
    *device->last = event;
    device->last = &event->next;
}

/* A delivery stays until it is acknowledged. Its packet identifier is its place. */
static void box_add(
    struct rig_device *device, struct wp_connection_event *event, const void *bytes, size_t size)
{
    if (event->kind == WP_CONNECTION_MESSAGE) {
        rig_home_delivery(device, &event->message);
    }
    uint16_t place = (uint16_t)(device->box_size + 1);
    event->message.packet_id = event->receipt.packet_id = place;
    device->box = realloc(device->box, (device->box_size + 1) * sizeof *device->box);
    device->box[device->box_size++] = (struct rig_delivery){.event = event_make(event, bytes, size)};
}

static void slices_set(struct rig_event *event)
{
    if (event->event.kind == WP_CONNECTION_MESSAGE) {
        event->event.message.body.data = event->bytes;
    } else if (event->event.kind == WP_CONNECTION_ANSWER) {
        event->event.answer.payload.data = event->bytes;
    }
}

static void box_send(struct rig_device *device, size_t place)
{
    struct rig_event *from = device->box[place].event;
    device->box[place].sent = true;
    size_t size = from->event.kind == WP_CONNECTION_MESSAGE ? from->event.message.body.size : 0;
    event_queue(device, event_make(&from->event, from->bytes, size));
}

void rig_queue(struct rig_device *device, struct wp_connection_event *event)
{
    struct wp_slice body = event->kind == WP_CONNECTION_MESSAGE ? event->message.body : wp_slice(NULL, 0);
    box_add(device, event, body.data, body.size);
    if (device->up) {
        box_send(device, device->box_size - 1);
    }
}

void rig_deliver(struct rig_device *device, struct wp_connection_event *event)
{
    rig_queue(device, event);
    rig_run(device->rig);
}

static struct rig_device *device_find(struct rig *rig, const char *user, const char *name)
{
    for (unsigned i = 0; i < rig->count; i++) {
        struct rig_device *device = &rig->devices[i];
        if (!device->gone && strcmp(device->identity.user, user) == 0 &&
            (!name || strcmp(device->identity.device, name) == 0)) {
            return device;
        }
    }
    return NULL;
}

void rig_receipt(struct rig *rig, const char *sender, const uint8_t *id, const char *state,
    const char *person, const char *error)
{
    for (unsigned i = 0; i < rig->count; i++) {
        struct rig_device *device = &rig->devices[i];
        if (device->gone || strcmp(device->identity.user, sender) != 0) {
            continue;
        }
        struct wp_connection_event event = {.kind = WP_CONNECTION_RECEIPT};
        event.receipt.has_id = true;
        memcpy(event.receipt.id, id, WP_UUID_SIZE);
        event.receipt.state = wp_slice(state, strlen(state));
        event.receipt.person = wp_slice(person, strlen(person));
        event.receipt.error = wp_slice(error, strlen(error));
        event.receipt.time_ms = rig->now_ms;
        rig_queue(device, &event);
    }
}

static const Wp__KeyPart *part_find(const Wp__Sealed *sealed, const struct rig_device *device)
{
    char peer[2 * WP_NAME_SIZE_MAX + 2];
    snprintf(peer, sizeof peer, "%s/%s", device->identity.user, device->identity.device);
    for (size_t i = 0; i < sealed->n_parts; i++) {
        if (strcmp(sealed->parts[i]->device, peer) == 0 && sealed->parts[i]->key_id == device->key_id) {
            return sealed->parts[i];
        }
    }
    return NULL;
}

static bool part_known(const struct rig *rig, const Wp__KeyPart *part)
{
    const Wp__Sealed one = {.n_parts = 1, .parts = (Wp__KeyPart *[]){(Wp__KeyPart *)(uintptr_t)part}};
    bool found = false;
    for (unsigned i = 0; i < rig->count && !found; i++) {
        found = !rig->devices[i].gone && part_find(&one, &rig->devices[i]);
    }
    return found;
}

/* Whether every device of the person has a part, and nobody else under that name; the sending device itself
 * needs none. */
static bool parts_whole(struct rig_device *from, const char *user, const Wp__Sealed *sealed)
{
    struct rig *rig = from->rig;
    for (size_t i = 0; i < sealed->n_parts; i++) {
        size_t size = strlen(user);
        const char *device = sealed->parts[i]->device;
        if (strncmp(device, user, size) == 0 && device[size] == '/' && !part_known(rig, sealed->parts[i])) {
            return false;
        }
    }
    for (unsigned i = 0; i < rig->count; i++) {
        struct rig_device *device = &rig->devices[i];
        if (!device->gone && device != from && strcmp(device->identity.user, user) == 0 &&
            !part_find(sealed, device)) {
            return false;
        }
    }
    return true;
}

/* Takes a recalled message out of a person's mailbox. The recall, which was queued last, takes its place. */
static void message_recall(struct rig_device *from, const char *user, const uint8_t *id)
{
    struct rig *rig = from->rig;
    bool queued = false, sent = rig->leader_changed;
    for (struct rig_device *device = rig->devices; device < rig->devices + rig->count; device++) {
        for (size_t i = 0; strcmp(device->identity.user, user) == 0 && i < device->box_size; i++) {
            struct rig_delivery *delivery = &device->box[i], *recall = &device->box[device->box_size - 1];
            struct wp_connection_event *event = &delivery->event->event;
            if (event->kind != WP_CONNECTION_MESSAGE || memcmp(event->message.id, id, WP_UUID_SIZE) != 0) {
                continue;
            }
            queued = true;
            sent = sent || delivery->sent;
            if (!delivery->done && !device->up && !device->gone) {
                struct rig_event *message = delivery->event;
                delivery->event = recall->event;
                delivery->event->event.message.packet_id = (uint16_t)(i + 1);
                *recall = (struct rig_delivery){.event = message, .done = true};
            }
        }
    }
    for (struct rig_device *device = rig->devices; queued && !sent && device < rig->devices + rig->count;
        device++) {
        struct wp_connection_event event = {.kind = WP_CONNECTION_RECEIPT,
            .receipt = {.has_id = true,
                .notice = true,
                .state = wp_text_slice("undelivered"),
                .person = wp_text_slice(user)}};
        memcpy(event.receipt.id, id, WP_UUID_SIZE);
        if (!device->gone && strcmp(device->identity.user, from->identity.user) == 0) {
            rig_queue(device, &event);
        }
    }
}

static void message_give(struct rig_device *from, const char *user,
    const struct wp_connection_publish *publish, Wp__Sealed *sealed)
{
    struct rig *rig = from->rig;
    for (unsigned i = 0; i < rig->count; i++) {
        struct rig_device *device = &rig->devices[i];
        if (device->gone || strcmp(device->identity.user, user) != 0) {
            continue;
        }
        const Wp__KeyPart *part = part_find(sealed, device);
        Wp__Sealed own = *sealed;
        Wp__KeyPart *parts[1] = {(Wp__KeyPart *)(uintptr_t)part};
        own.n_held = 0;
        own.parts = parts;
        own.n_parts = part ? 1 : 0;
        struct wp_buffer packed = WP_BUFFER_INIT;
        assert_int_equal(wp_pack(&own.base, &packed), WP_OK);
        struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE};
        struct wp_connection_message *message = &event.message;
        message->has_id = true;
        memcpy(message->id, publish->id, WP_UUID_SIZE);
        message->lane = publish->lane;
        message->sender = wp_slice(from->identity.user, strlen(from->identity.user));
        message->sender_device = wp_slice(from->identity.device, strlen(from->identity.device));
        message->accepted_ms = rig->now_ms;
        message->sealing = WP__SEALING__DEVICE;
        message->body = wp_slice(NULL, packed.size);
        message->team = wp_text_slice(publish->to_team ? publish->recipient : "");
        box_add(device, &event, packed.data, packed.size);
        struct rig_event *kept = device->box[device->box_size - 1].event;
        snprintf(kept->team, sizeof kept->team, "%s", publish->to_team ? publish->recipient : "");
        kept->event.message.team = wp_slice(kept->team, strlen(kept->team));
        wp_buffer_free(&packed);
        if (device->up) {
            box_send(device, device->box_size - 1);
        }
    }
    uint8_t id[WP_UUID_SIZE];
    if (publish->property_count > 0) { /* It is `wp-recalls`. Only the first id is looked for. */
        assert_int_equal(
            wp_uuid_parse(wp_slice(publish->properties->value.data, WP_UUID_TEXT_SIZE - 1), id), WP_OK);
        message_recall(from, device_find(rig, user, NULL)->identity.user, id);
    }
}

static bool is_for(const Wp__Sealed *sealed, const char *member)
{
    return strcmp(member, sealed->after) > 0 && (!sealed->until[0] || strcmp(member, sealed->until) <= 0);
}

/* What the shards do with a submit. */
static int submit(struct rig_device *from, const struct wp_connection_publish *publish)
{
    struct rig *rig = from->rig;
    Wp__Sealed none = WP__SEALED__INIT, *sealed = &none;
    char sender[sizeof rig->accepted[0].sender];
    wp_arena_reset(&rig->arena);
    if (publish->content_type) {
        assert_int_equal(wp_schema_decode(&wp__sealed__descriptor, publish->body, &rig->arena,
                             (ProtobufCMessage **)&sealed),
            WP_OK);
    }
    /* The parts of a message to a team have one id, and are known by where they end. */
    snprintf(sender, sizeof sender, "%s/%s", from->identity.user, sealed->until);
    for (size_t i = 0; i < rig->accepted_count; i++) {
        if (memcmp(rig->accepted[i].id, publish->id, WP_UUID_SIZE) == 0 &&
            strcmp(rig->accepted[i].sender, sender) == 0) {
            return WP_OK;
        }
    }
    int error = rig->refuse_after > 0 ? WP_OK : rig->refuse_with;
    rig->refuse_with = error ? WP_OK : rig->refuse_with;
    rig->refuse_after -= rig->refuse_after > 0;
    if (error) {
        return error;
    }
    if (!publish->content_type) {
        snprintf(
            rig->plain, sizeof rig->plain, "%.*s", (int)publish->body.size, (const char *)publish->body.data);
        return rig->integration && strcmp(publish->recipient, rig->integration) == 0 ? WP_OK
                                                                                     : WP_E_NOT_SEALED;
    }
    for (size_t i = 0; i < sealed->n_parts && sealed->n_parts > from->core->parts_max; i++) {
        size_t user = strcspn(sealed->parts[0]->device, "/") + 1; /* more than may be are of one person */
        assert_memory_equal(sealed->parts[i]->device, sealed->parts[0]->device, user);
    }
    bool role = wp_address_parse(publish->recipient).kind == WP_ADDRESS_ROLE;
    if (!publish->to_team && !role &&
        (!device_find(rig, publish->recipient, NULL) || !parts_whole(from, publish->recipient, sealed))) {
        return device_find(rig, publish->recipient, NULL) ? WP_E_STALE_DEVICES : WP_E_UNKNOWN_RECIPIENT;
    }
    assert_true(rig->accepted_count < sizeof rig->accepted / sizeof rig->accepted[0]);
    memcpy(rig->accepted[rig->accepted_count].sender, sender, sizeof sender);
    memcpy(rig->accepted[rig->accepted_count++].id, publish->id, WP_UUID_SIZE);
    rig_home_accept(from, publish, sealed);
    if (rig->accept) {
        rig->accept(from, publish, sealed);
    }
    if (!publish->to_team) {
        message_give(from, publish->recipient, publish, sealed);
        return WP_OK;
    }
    for (unsigned i = 0; i < rig->count; i++) {
        const char *user = rig->devices[i].identity.user;
        if (rig->devices[i].gone || strcmp(user, from->identity.user) == 0 ||
            device_find(rig, user, NULL) != &rig->devices[i] || !is_for(sealed, user) ||
            (rig->outsider && strcmp(user, rig->outsider) == 0) ||
            (rig->is_member && !rig->is_member(user))) {
            continue; /* once for each member that it is for */
        }
        if (parts_whole(from, user, sealed)) {
            message_give(from, user, publish, sealed);
        } else {
            rig_receipt(rig, from->identity.user, publish->id, "refused", user, "stale-devices");
        }
    }
    for (unsigned i = 0; i < rig->nobodies; i++) {
        if (is_for(sealed, rig->nobody[i])) {
            rig_receipt(
                rig, from->identity.user, publish->id, "refused", rig->nobody[i], "unknown-recipient");
        }
    }
    return WP_OK;
}

/* False: the process was killed before this. */
static bool may_say(struct rig_device *device)
{
    if (device->say_left == 0) {
        return false;
    }
    device->say_left -= device->say_left > 0;
    return true;
}

static int port_publish(void *context, const struct wp_connection_publish *publish)
{
    struct rig_device *device = context;
    if (!may_say(device) || !device->up) {
        return device->up ? WP_OK : WP_E_UNAVAILABLE;
    }
    device->publishes++;
    if (publish->resends) {
        memcpy(device->rig->resends, publish->resends, WP_UUID_SIZE);
    }
    int error = submit(device, publish);
    struct wp_connection_event event = {
        .kind = WP_CONNECTION_PUBLISHED, .code = error ? 0x83 : 0, .error = error, .user = publish->user};
    event.unreachable = device->rig->unreachable;
    memcpy(event.id, publish->id, WP_UUID_SIZE);
    event_queue(device, event_make(&event, NULL, 0));
    return WP_OK;
}

static Wp__DeviceKeys *keys_answer(struct rig_device *device, bool start)
{
    Wp__DeviceKeys *keys = wp_arena_alloc(&device->rig->arena, sizeof *keys);
    wp__device_keys__init(keys);
    keys->chain = device->chain;
    keys->locked = device->locked;
    if (device->prekey.size > 0) {
        wp_schema_decode(&wp__signed__descriptor, wp_slice(device->prekey.data, device->prekey.size),
            &device->rig->arena, (ProtobufCMessage **)&keys->prekey);
    }
    if (start && device->one_time_next < device->one_time_count) {
        keys->one_time = &device->one_time[device->one_time_next++];
    }
    return keys;
}

static void prekeys_take(struct rig_device *device, const Wp__PrekeysPut *put, Wp__PrekeysState *state)
{
    if (put->prekey) {
        device->prekey.size = 0;
        assert_int_equal(wp_pack(&put->prekey->base, &device->prekey), WP_OK);
    }
    for (size_t i = 0; i < put->n_one_time; i++) {
        uint32_t last = device->one_time_count ? device->one_time[device->one_time_count - 1].id : 0;
        if (put->one_time[i]->id > last) {
            Wp__OneTimeKey *key = &device->one_time[device->one_time_count];
            uint8_t *bytes = device->one_time_keys[device->one_time_count++];
            memcpy(bytes, put->one_time[i]->key.data, WP_KEY_SIZE);
            *key = *put->one_time[i];
            key->key.data = bytes;
        }
    }
    state->one_time_left = (uint32_t)(device->one_time_count - device->one_time_next);
    state->one_time_last = device->one_time_count ? device->one_time[device->one_time_count - 1].id : 0;
}

static int port_ask(void *context, const char *method, uint64_t number, struct wp_slice question)
{
    struct rig_device *device = context;
    struct rig *rig = device->rig;
    struct wp_buffer packed = WP_BUFFER_INIT;
    struct wp_connection_event event = {.kind = WP_CONNECTION_ANSWER};
    event.answer.number = number;
    if (!may_say(device) || !device->up) {
        return WP_OK;
    }
    if (rig->asks_refused > 0) {
        rig->asks_refused--;
        return WP_E_FULL;
    }
    wp_arena_reset(&rig->arena);
    int verdict = rig->answer ? rig->answer(rig, method, question, &packed) : RIG_PASS;
    if (verdict == RIG_SILENT) {
        wp_buffer_free(&packed);
        return WP_OK;
    }
    if (!rig->ask_error && verdict == RIG_PASS) {
        verdict = rig_home_answer(device, method, question, &packed);
    }
    if (rig->ask_error || verdict != RIG_PASS) {
        event.error = rig->ask_error ? rig->ask_error : verdict;
    } else if (strcmp(method, "plan") == 0) {
        event.error = WP_OK; /* An empty plan: nobody has a cover. */
    } else if (rig->group_answer &&
               (!strcmp(method, "group") || !strcmp(method, "team") || !strcmp(method, "directory"))) {
        event.error = rig->group_answer(device, method, question, &packed);
    } else if (strcmp(method, "devices") == 0) {
        Wp__DevicesAsk *ask;
        Wp__Devices answer = WP__DEVICES__INIT;
        Wp__DeviceKeys *list[RIG_DEVICES_MAX];
        wp_schema_decode(&wp__devices_ask__descriptor, question, &rig->arena, (ProtobufCMessage **)&ask);
        if (rig->nobodies_silent && ask->user[0] == 'x') {
            return WP_OK;
        }
        for (unsigned i = 0; i < rig->count; i++) {
            if (!rig->devices[i].gone && strcmp(rig->devices[i].identity.user, ask->user) == 0) {
                list[answer.n_devices++] =
                    keys_answer(&rig->devices[i], ask->start && &rig->devices[i] != device);
            }
        }
        bool integration = rig->integration && strcmp(ask->user, rig->integration) == 0;
        answer.devices = list;
        answer.n_devices = integration ? 0 : answer.n_devices;
        answer.person = !integration;
        answer.reused_ms = rig->reused && strcmp(ask->user, rig->reused) == 0 ? rig->reused_ms : 0;
        event.error = answer.n_devices || integration ? WP_OK : WP_E_UNKNOWN_RECIPIENT;
        wp_pack(&answer.base, &packed);
    } else if (strcmp(method, "direct") == 0) {
        Wp__DirectAsk *ask;
        Wp__DirectPass pass = WP__DIRECT_PASS__INIT;
        wp_schema_decode(&wp__direct_ask__descriptor, question, &rig->arena, (ProtobufCMessage **)&ask);
        event.error = device_find(rig, ask->user, ask->device) ? WP_OK : WP_E_DENIED;
        pass.grace_s = 900;
        wp_pack(&pass.base, &packed);
    } else if (strcmp(method, "directory") == 0) {
        event.error = rig->directory ? WP_OK : WP_E_NOT_FOUND;
        if (rig->directory) {
            wp_pack(&rig->directory->base, &packed);
        }
    } else if (strcmp(method, "acknowledge") == 0) {
        Wp__AcknowledgeAsk *ask;
        wp_schema_decode(&wp__acknowledge_ask__descriptor, question, &rig->arena, (ProtobufCMessage **)&ask);
        event.error = rig->acknowledge_error;
        rig->acknowledged_count += !event.error;
        memcpy(rig->acknowledged_id, ask->id.data, WP_UUID_SIZE);
        snprintf(rig->acknowledged_sender, sizeof rig->acknowledged_sender, "%s", ask->sender);
    } else if (strcmp(method, "decline") == 0) {
        event.error = rig->decline_error;
        rig->declined_count += !event.error;
    } else if (strcmp(method, "recall") == 0) {
        rig->recalled_count++;
    } else if (strcmp(method, "team") == 0) {
        Wp__Team team = WP__TEAM__INIT;
        char *members[RIG_DEVICES_MAX + RIG_NOBODIES_MAX];
        for (unsigned i = 0; i < rig->nobodies; i++) {
            members[team.n_members++] = rig->nobody[i];
        }
        for (unsigned i = 0; i < rig->count; i++) {
            char *user = rig->devices[i].identity.user;
            if (device_find(rig, user, NULL) == &rig->devices[i] &&
                !(rig->outsider && strcmp(user, rig->outsider) == 0)) {
                members[team.n_members++] = user;
            }
        }
        team.members = members;
        event.error = rig->team_error;
        wp_pack(&team.base, &packed);
    } else if (strcmp(method, "prekeys") == 0) {
        Wp__PrekeysPut *put;
        Wp__PrekeysState state = WP__PREKEYS_STATE__INIT;
        assert_int_equal(
            wp_schema_decode(&wp__prekeys_put__descriptor, question, &rig->arena, (ProtobufCMessage **)&put),
            WP_OK);
        prekeys_take(device, put, &state);
        state.feature_level = WP_FEATURE_LEVEL_MAX;
        state.keep_days = rig->keep_days;
        wp_pack(&state.base, &packed);
    }
    event.answer.payload = wp_slice(NULL, event.error ? 0 : packed.size);
    event_queue(device, event_make(&event, packed.data, packed.size));
    wp_buffer_free(&packed);
    return WP_OK;
}

static int port_acknowledge(void *context, uint16_t packet_id)
{
    struct rig_device *device = context;
    if (!may_say(device) || !device->up) {
        return WP_OK;
    }
    struct rig_delivery *delivery = &device->box[packet_id - 1];
    const struct wp_connection_message *message = &delivery->event->event.message;
    bool first = !delivery->done && delivery->event->event.kind == WP_CONNECTION_MESSAGE;
    delivery->done = true;
    for (unsigned i = 0; i < device->rig->count && first; i++) {
        const struct rig_device *other = &device->rig->devices[i];
        for (size_t j = 0; j < other->box_size && other != device && first; j++) {
            const struct rig_event *event = other->box[j].event;
            first = !(other->box[j].done && event->event.kind == WP_CONNECTION_MESSAGE &&
                      strcmp(other->identity.user, device->identity.user) == 0 &&
                      memcmp(event->event.message.id, message->id, WP_UUID_SIZE) == 0);
        }
    }
    if (first && delivery->has_link_receipt) {
        const char *writer = (const char *)message->link.writer.data;
        rig_receipt(device->rig, writer, message->link.id, "delivered", device->identity.user, "");
    } else if (first) {
        char sender[WP_NAME_SIZE_MAX + 1];
        snprintf(
            sender, sizeof sender, "%.*s", (int)message->sender.size, (const char *)message->sender.data);
        rig_receipt(device->rig, sender, message->id, "delivered", device->identity.user, "");
    }
    return WP_OK;
}

static void port_tell(void *context, uint64_t program, json_t *line)
{
    struct rig_device *device = context;
    if (program == 0 && may_say(device)) {
        json_array_append(device->events, line);
    }
}

static void core_open(struct rig_device *device)
{
    struct wp_core_config config = {.identity = wp_identity_core(&device->identity),
        .folder = device->folder,
        .store_key = device->store_key,
        .settings = {.keep_days = 90, .keep_messages = 200000, .keep_mib = 1024},
        .port = {device, port_publish, port_ask, port_acknowledge, port_tell, NULL},
        .now_ms = device->rig->now_ms - device->lag_ms};
    assert_int_equal(wp_core_open(&config, &device->core), WP_OK);
    device->core->parts_max = device->rig->parts_max ? device->rig->parts_max : device->core->parts_max;
}

void rig_up(struct rig_device *device)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_UP, .epoch = device->rig->epoch};
    device->up = true;
    event_queue(device, event_make(&event, NULL, 0));
    for (size_t i = 0; i < device->box_size; i++) {
        if (!device->box[i].done) {
            box_send(device, i);
        }
    }
}

/* The connection object of this rig repeats nothing, so its device begins anew. */
void rig_down(struct rig_device *device)
{
    device->up = false;
    events_drop(device);
    wp_core_down(device->core, true);
}

void rig_kill(struct rig_device *device)
{
    wp_core_close(&device->core);
    device->say_left = -1;
    events_drop(device);
    core_open(device);
    rig_up(device);
}

struct rig_device *rig_add(struct rig *rig, const char *user, const char *name)
{
    struct rig_device *device = &rig->devices[rig->count++];
    struct wp_sign_key grant;
    struct wp_buffer parts[2] = {WP_BUFFER_INIT, WP_BUFFER_INIT}, chain = WP_BUFFER_INIT;
    struct wp_store *store;
    struct wp_arena arena;
    Wp__Chain whole = WP__CHAIN__INIT;
    *device = (struct rig_device){.rig = rig, .say_left = -1, .events = json_array()};
    device->last = &device->first;
    snprintf(device->folder, sizeof device->folder, "%s/wp-core-XXXXXX", rig->folders);
    assert_non_null(mkdtemp(device->folder));
    wp_device_keys_make(&device->keys);
    wp_sign_key_make(&grant);
    snprintf(device->identity.user, sizeof device->identity.user, "%s", user);
    snprintf(device->identity.device, sizeof device->identity.device, "%s", name);
    device->identity.link.cluster_id = CLUSTER;
    memcpy(device->identity.link.root_key, rig->root.public_key, WP_KEY_SIZE);
    device->identity.sign = device->keys.sign;
    assert_int_equal(
        wp_grant_sign(&rig->issuer, CLUSTER, user, grant.public_key, rig->now_ms, &parts[0]), WP_OK);
    assert_int_equal(
        wp_device_sign(&grant, CLUSTER, user, name, &device->keys, rig->now_ms, &parts[1]), WP_OK);
    wp_arena_init(&arena, 1u << 20);
    const struct wp_buffer *const packed[] = {&rig->issuer_packed, &parts[0], &parts[1]};
    Wp__Signed **const places[] = {&whole.issuer, &whole.grant, &whole.device};
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(wp_schema_decode(&wp__signed__descriptor, wp_slice(packed[i]->data, packed[i]->size),
                             &arena, (ProtobufCMessage **)places[i]),
            WP_OK);
    }
    assert_int_equal(wp_pack(&whole.base, &chain), WP_OK);
    device->chain = wp__chain__unpack(NULL, chain.size, chain.data);
    device->key_id = wp_certificate_key_id(wp_binary_slice(whole.device->body));
    randombytes_buf(device->store_key, sizeof device->store_key);
    assert_int_equal(wp_store_open(device->folder, device->store_key, &store), WP_OK);
    assert_int_equal(wp_store_value_save(store, "keys", wp_slice(&device->keys, sizeof device->keys)), WP_OK);
    assert_int_equal(wp_store_value_save(store, "chain", wp_slice(chain.data, chain.size)), WP_OK);
    assert_int_equal(wp_store_commit(store), WP_OK);
    wp_store_close(&store);
    wp_buffer_free(&parts[0]);
    wp_buffer_free(&parts[1]);
    wp_buffer_free(&chain);
    wp_arena_fini(&arena);
    core_open(device);
    rig_up(device);
    rig_run(rig);
    return device;
}

void rig_remove(struct rig_device *device)
{
    device->gone = true;
    rig_down(device);
}

void rig_take(struct rig_device *device)
{
    struct rig_event *event = device->first;
    if (event) {
        device->first = event->next;
        device->last = device->first ? device->last : &device->first;
        slices_set(event);
        wp_core_event(device->core, &event->event, device->rig->now_ms - device->lag_ms);
        event_free(event);
    }
}

bool rig_step(struct rig_device *device)
{
    bool had = device->first != NULL;
    wp_core_tick(device->core, device->rig->now_ms - device->lag_ms);
    rig_take(device);
    assert_int_equal(wp_core_turn(device->core), WP_OK);
    if (device->say_left == 0) {
        rig_kill(device);
        return true;
    }
    return had || device->first != NULL;
}

static struct wp_time_sample clocks_read(void *context)
{
    const struct rig_device *device = context;
    uint64_t now_ms = device->rig->now_ms;
    return (struct wp_time_sample){1, now_ms, now_ms, now_ms - device->lag_ms};
}

void rig_restart_offline(struct rig_device *device)
{
    rig_kill(device);
    rig_down(device);
    device->core->sample = clocks_read;
}

void rig_reconnect(struct rig_device *device, uint64_t lag_ms)
{
    rig_down(device);
    device->lag_ms = lag_ms;
    rig_up(device);
    rig_step(device);
}

void rig_run(struct rig *rig)
{
    bool busy = true;
    for (unsigned rounds = 0; busy; rounds++) {
        assert_true(rounds < 200000); /* somebody talks for ever */
        busy = false;
        for (unsigned i = 0; i < rig->count; i++) {
            busy = (!rig->devices[i].gone && rig_step(&rig->devices[i])) || busy;
        }
    }
}

json_t *rig_ask(struct rig_device *device, json_t *request, int *ret_error)
{
    static struct wp_request kept;
    json_decref(kept.in);
    json_decref(kept.out);
    kept = (struct wp_request){.in = request, .out = json_object()};
    device->core->now_ms = device->rig->now_ms - device->lag_ms;
    int error;
    while ((error = wp_request_do(device->core, &kept)) == WP_E_BUSY) {
        assert_int_equal(wp_core_turn(device->core), WP_OK);
    }
    assert_int_equal(wp_core_turn(device->core), WP_OK);
    if (ret_error) {
        *ret_error = error;
    } else {
        assert_int_equal(error, WP_OK);
    }
    return kept.out;
}

void rig_send(struct rig_device *device, const char *to, const char *text)
{
    bool team = to[0] == '#';
    rig_ask(device,
        json_pack("{s:s, s:s, s:s}", "do", "send", team ? "team" : "to", team ? to + 1 : to, "text", text),
        NULL);
}

const char *rig_chat(struct rig_device *device, const char *chat)
{
    static char text[1 << 16];
    json_t *answer =
        rig_ask(device, json_pack("{s:s, s:s, s:i}", "do", "messages", "chat", chat, "count", 1000), NULL);
    size_t index, size = 0;
    json_t *message;
    text[0] = '\0';
    json_array_foreach(json_object_get(answer, "messages"), index, message)
    {
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%s %s", index ? "|" : "",
            json_string_value(json_object_get(message, "state")),
            json_string_value(json_object_get(message, "text")));
        assert_true(size < sizeof text);
    }
    return text;
}

bool rig_missed(const struct rig_device *device)
{
    size_t index;
    json_t *event;
    json_array_foreach(device->events, index, event)
    {
        if (json_is_true(json_object_get(json_object_get(event, "message"), "missing"))) {
            return true;
        }
    }
    return false;
}

bool rig_home_has(const struct rig_device *device, const char *bytes)
{
    DIR *folder = opendir(device->folder);
    bool found = false;
    assert_non_null(folder);
    for (struct dirent *entry; (entry = readdir(folder));) {
        char path[400];
        snprintf(path, sizeof path, "%s/%s", device->folder, entry->d_name);
        FILE *file = entry->d_name[0] == '.' ? NULL : fopen(path, "r");
        char *data = malloc(8 << 20);
        size_t size = file ? fread(data, 1, 8 << 20, file) : 0;
        found = found || (size > 0 && memmem(data, size, bytes, strlen(bytes)));
        free(data);
        if (file) {
            fclose(file);
        }
    }
    closedir(folder);
    return found;
}

void rig_seal(struct wp_identity *identity, const char *pin, const uint8_t key[WP_STORE_KEY_SIZE])
{
    uint8_t hash[WP_PIN_HASH_SIZE] = {0};
    wp_unlock_begin(&identity->unlock, pin);
    assert_int_equal(pin ? wp_pin_hash(pin, identity->unlock.salt, hash) : WP_OK, WP_OK);
    wp_unlock_close(&identity->unlock, hash, identity->share, key);
}

int rig_unseal(const struct wp_identity *identity, const char *pin, uint8_t ret_key[WP_STORE_KEY_SIZE])
{
    uint8_t hash[WP_PIN_HASH_SIZE] = {0};
    assert_int_equal(pin ? wp_pin_hash(pin, identity->unlock.salt, hash) : WP_OK, WP_OK);
    return wp_unlock_open(&identity->unlock, hash, identity->share, ret_key);
}
