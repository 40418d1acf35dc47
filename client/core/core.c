/* Why: one rule, that nothing leaves before it is safe, kept in one place.
 *
 * Invariants:
 *   1. Effects happen in the order in which they were made, after the commit of their turn or not at all.
 *      Only wp_effect_tell_early departs from that order.
 *   2. A turn that failed leaves memory as the store has it: the outbox is read again. */
#include "client/core/core.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "client/core/channel.h"
#include "client/core/direct.h"
#include "client/core/directory.h"
#include "client/core/epoch.h"
#include "client/core/inbox.h"
#include "client/core/messages.h"
#include "client/core/names.h"
#include "client/core/outbox.h"
#include "client/core/outcome.h"
#include "client/core/prekeys.h"
#include "client/core/questions.h"
#include "client/core/stat.h"

#define ARENA_SIZE (12u << 20)
#define TIDY_MS (10u * 60 * 1000)
#define EFFECTS_KEPT 1024u

enum effect_kind { TELL_EARLY, TELL, ACKNOWLEDGE, PUBLISH, ASK };

struct wp_effect {
    enum effect_kind kind;
    uint64_t number; /* TELL: program; ACKNOWLEDGE: packet; ASK: question */
    json_t *line;
    struct wp_connection_publish publish; /* its body, recipient and id are in `bytes` */
    char recipient[WP_NAME_SIZE_MAX + 1]; /* ASK: method */
    uint8_t id[WP_UUID_SIZE];
    uint8_t resends[WP_UUID_SIZE];
    uint8_t *bytes;
    size_t size;
};

int wp_core_fail(struct wp_core *core, int error)
{
    if (error && !core->failed) {
        core->failed = error;
    }
    return error;
}

static struct wp_effect *effect_add(struct wp_core *core, enum effect_kind kind, struct wp_slice bytes)
{
    if (WP_ARRAY_RESERVE(core->effects, core->effect_count, core->effect_capacity, 64)) {
        wp_core_fail(core, WP_E_NOMEM);
        return NULL;
    }
    struct wp_effect *effect = &core->effects[core->effect_count];
    *effect = (struct wp_effect){.kind = kind, .size = bytes.size};
    if (bytes.size > 0) {
        effect->bytes = malloc(bytes.size);
        if (!effect->bytes) {
            wp_core_fail(core, WP_E_NOMEM);
            return NULL;
        }
        memcpy(effect->bytes, bytes.data, bytes.size);
    }
    core->effect_count++;
    return effect;
}

int wp_effect_tell(struct wp_core *core, uint64_t program, json_t *line)
{
    struct wp_effect *effect = line ? effect_add(core, TELL, wp_slice(NULL, 0)) : NULL;
    if (!effect) {
        json_decref(line);
        return wp_core_fail(core, WP_E_NOMEM);
    }
    effect->number = program;
    effect->line = line;
    return WP_OK;
}

int wp_effect_tell_early(struct wp_core *core, json_t *line)
{
    int error = wp_effect_tell(core, 0, line);
    if (error) {
        return error;
    }
    size_t place = core->effect_count - 1;
    for (; place > 0 && core->effects[place - 1].kind != TELL_EARLY; place--) {
        core->effects[place] = core->effects[place - 1];
    }
    core->effects[place] = (struct wp_effect){.kind = TELL_EARLY, .line = line};
    return WP_OK;
}

int wp_effect_acknowledge(struct wp_core *core, uint16_t packet_id)
{
    struct wp_effect *effect = effect_add(core, ACKNOWLEDGE, wp_slice(NULL, 0));
    if (effect) {
        effect->number = packet_id;
    }
    return effect ? WP_OK : WP_E_NOMEM;
}

int wp_effect_publish(struct wp_core *core, const struct wp_connection_publish *publish)
{
    struct wp_effect *effect = effect_add(core, PUBLISH, publish->body);
    if (effect) {
        effect->publish = *publish;
        memcpy(effect->id, publish->id, WP_UUID_SIZE);
        if (publish->resends) {
            memcpy(effect->resends, publish->resends, WP_UUID_SIZE);
        }
        memcpy(effect->recipient, publish->recipient, strlen(publish->recipient) + 1);
    }
    return effect ? WP_OK : WP_E_NOMEM;
}

int wp_effect_ask(struct wp_core *core, const struct wp_question *question)
{
    struct wp_effect *effect = effect_add(core, ASK, wp_slice(question->payload, question->payload_size));
    if (effect) {
        effect->number = question->number;
        memcpy(effect->recipient, question->method, sizeof question->method);
    }
    return effect ? WP_OK : WP_E_NOMEM;
}

/* A letter that the connection does not take now waits. */
static void publish_refused(struct wp_core *core, const struct wp_effect *effect, int error)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_PUBLISHED, .code = 0x83, .error = error};
    event.user = effect->publish.user;
    memcpy(event.id, effect->id, WP_UUID_SIZE);
    wp_outbox_published(core, &event);
}

static void effect_do(struct wp_core *core, struct wp_effect *effect)
{
    const struct wp_port *port = &core->port;
    int error = WP_OK;
    switch (effect->kind) {
    case TELL_EARLY:
    case TELL:
        port->tell(port->context, effect->number, effect->line);
        break;
    case ACKNOWLEDGE:
        port->acknowledge(port->context, (uint16_t)effect->number); /* not up: it comes again, and is known */
        break;
    case PUBLISH:
        effect->publish.body = wp_slice(effect->bytes, effect->size);
        effect->publish.recipient = effect->recipient;
        effect->publish.id = effect->id;
        effect->publish.resends = effect->publish.resends ? effect->resends : NULL;
        error = port->publish(port->context, &effect->publish);
        if (error) {
            publish_refused(core, effect, error);
        }
        break;
    case ASK:
        error = port->ask(
            port->context, effect->recipient, effect->number, wp_slice(effect->bytes, effect->size));
        if (error) {
            wp_question_refused(core, effect->number);
        }
        break;
    }
}

static void effect_free(struct wp_effect *effect)
{
    if (effect->bytes) {
        sodium_memzero(effect->bytes, effect->size);
        free(effect->bytes);
    }
    json_decref(effect->line);
}

/* Answers to programs become refusals; everything else did not happen. */
static void effect_drop(struct wp_core *core, struct wp_effect *effect, int error)
{
    if (effect->kind == TELL && effect->number != 0) {
        json_t *line = json_pack("{s:O?, s:s, s:s}", "n", json_object_get(effect->line, "n"), "error",
            wp_error_slug(error), "message", wp_error_text(error));
        if (line) {
            core->port.tell(core->port.context, effect->number, line);
            json_decref(line);
        }
    }
}

int wp_core_turn(struct wp_core *core)
{
    wp_outcomes_take(core);
    wp_stat_turn(core);
    wp_questions_tick(core);
    wp_outbox_pump(core);
    wp_direct_turn(core);
    wp_directory_turn(core);
    int error = core->failed ? core->failed : wp_store_commit(core->store);
    /* What a refused publish changes is committed with the next turn. */
    struct wp_effect *effects = core->effects;
    size_t count = core->effect_count, capacity = core->effect_capacity;
    core->effects = NULL;
    core->effect_count = core->effect_capacity = 0;
    if (error) {
        wp_log(WP_LOG_ERROR, "store_failed", "reason=%s", wp_error_slug(error));
        wp_store_rollback(core->store);
        core->failed = 0;
        memset(core->mended, 0, sizeof core->mended); /* Requests for new sessions were rolled back too. */
        core->channel.ends_ms = 0; /* Otherwise its writes could fail every turn. */
        wp_outbox_free(core);
        wp_questions_free(core);
        wp_directory_down(core);
    }
    for (size_t i = 0; i < count; i++) {
        if (error) {
            effect_drop(core, &effects[i], error);
        } else {
            effect_do(core, &effects[i]);
        }
        effect_free(&effects[i]);
    }
    if (core->effects || capacity > EFFECTS_KEPT) {
        free(effects);
    } else {
        core->effects = effects;
        core->effect_capacity = capacity;
    }
    if (error) {
        int loaded = wp_outbox_load(core);
        loaded = loaded ? loaded : wp_device_epoch_load(core);
        loaded = loaded ? loaded : wp_name_cache_load(core);
        return loaded ? loaded : error;
    }
    return WP_OK;
}

static int keys_read(struct wp_core *core)
{
    struct wp_slice value;
    int error = wp_store_value_read(core->store, "keys", &value);
    if (!error && value.size != sizeof *core->keys) {
        error = WP_E_CORRUPT;
    }
    if (!error) {
        memcpy(core->keys, value.data, sizeof *core->keys);
    }
    return error == WP_E_NOT_FOUND ? WP_E_CORRUPT : error;
}

int wp_core_open(const struct wp_core_config *config, struct wp_core **ret_core)
{
    struct wp_core *core = calloc(1, sizeof *core);
    if (!core) {
        return WP_E_NOMEM;
    }
    core->identity = config->identity;
    core->settings = config->settings;
    core->port = config->port;
    core->now_ms = config->now_ms;
    core->sample = config->sample;
    core->parts_max = WP_KEY_PARTS_MAX;
    wp_arena_init(&core->arena, ARENA_SIZE);
    core->keys = sodium_malloc(sizeof *core->keys);
    int error = core->keys ? wp_store_open(config->folder, config->store_key, &core->store) : WP_E_NOMEM;
    error = error ? error : keys_read(core);
    error = error ? error : wp_message_keys_load(core);
    error = error ? error : wp_device_policy_load(core);
    error = error ? error : wp_device_epoch_load(core);
    error = error ? error : wp_outbox_load(core);
    error = error ? error : wp_name_cache_load(core);
    if (error) {
        wp_core_close(&core);
        return error;
    }
    *ret_core = core;
    return WP_OK;
}

void wp_core_close(struct wp_core **core)
{
    struct wp_core *taken = *core;
    *core = NULL;
    if (!taken) {
        return;
    }
    for (size_t i = 0; i < taken->effect_count; i++) {
        effect_free(&taken->effects[i]);
    }
    free(taken->effects);
    wp_direct_close(taken);
    wp_outbox_free(taken);
    wp_questions_free(taken);
    wp_directory_down(taken);
    wp_name_cache_free(taken);
    free(taken->outcomes);
    wp_store_close(&taken->store);
    wp_arena_fini(&taken->arena);
    sodium_free(taken->keys);
    free(taken);
}

void wp_core_event(struct wp_core *core, const struct wp_connection_event *event, uint64_t now_ms)
{
    core->now_ms = now_ms;
    wp_arena_reset(&core->arena);
    switch (event->kind) {
    case WP_CONNECTION_UP:
        core->up = true;
        core->tidy_due_ms = core->time_known ? core->tidy_due_ms : 0;
        core->time_known = true;
        core->prekeys_due_ms = 0;
        core->own_due_ms = 0;
        wp_device_epoch_take(core, event);
        wp_outbox_down(core, false); /* times may have changed: what waits may try now */
        break;
    case WP_CONNECTION_PUBLISHED:
        wp_outbox_published(core, event);
        break;
    case WP_CONNECTION_MESSAGE:
        wp_inbox_take(core, &event->message);
        break;
    case WP_CONNECTION_RECEIPT:
        if (event->receipt.notice) {
            wp_stat_notice(core, &event->receipt);
        } else {
            wp_receipt_take(core, &event->receipt);
        }
        break;
    case WP_CONNECTION_ANSWER:
        if (!wp_channel_answer(core, event) && !wp_directory_answer(core, event)) {
            wp_questions_answer(core, event);
        }
        break;
    default:
        break;
    }
}

void wp_core_down(struct wp_core *core, bool anew)
{
    core->up = false;
    wp_questions_down(core);
    wp_directory_down(core);
    wp_outbox_down(core, anew);
}

/* Something may have to be tried again, or to go on. */
bool wp_core_busy(const struct wp_core *core)
{
    bool busy = core->channel.open || core->now_ms >= core->tidy_due_ms;
    for (unsigned i = 0; i < WP_QUESTIONS_MAX && !busy && core->up; i++) {
        busy = core->questions[i].number != 0;
    }
    return busy || (core->up && core->outgoing_count > 0);
}

void wp_core_tick(struct wp_core *core, uint64_t now_ms)
{
    core->now_ms = now_ms;
    wp_arena_reset(&core->arena);
    wp_stat_tick(core);
    if (now_ms >= core->tidy_due_ms) {
        int more = wp_messages_tidy(core);
        core->tidy_due_ms = more > 0 ? now_ms : now_ms + TIDY_MS;
    }
}

int wp_pack(const ProtobufCMessage *message, struct wp_buffer *out)
{
    size_t size = protobuf_c_message_get_packed_size(message);
    uint8_t *to = wp_buffer_reserve(out, size ? size : 1);
    if (!to) {
        return WP_E_NOMEM;
    }
    protobuf_c_message_pack(message, to);
    out->size += size;
    return WP_OK;
}

int wp_row_save(struct wp_core *core, enum wp_table table, struct wp_row *row, const ProtobufCMessage *head,
    struct wp_slice body)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    int error = wp_pack(head, &packed);
    if (!error) {
        row->head = wp_slice(packed.data, packed.size);
        row->body = body;
        error = wp_store_save(core->store, table, row);
    }
    if (packed.data) {
        sodium_memzero(packed.data, packed.size);
    }
    wp_buffer_free(&packed);
    row->head = row->body = wp_slice(NULL, 0);
    return wp_core_fail(core, error);
}

int wp_row_head(struct wp_core *core, const struct wp_row *row, const ProtobufCMessageDescriptor *descriptor,
    ProtobufCMessage **ret_head)
{
    int error = wp_schema_decode(descriptor, row->head, &core->arena, ret_head);
    return error ? wp_core_fail(core, WP_E_CORRUPT) : WP_OK;
}

char *wp_text_copy(struct wp_core *core, const char *text)
{
    static char empty[1];
    size_t size = strlen(text) + 1;
    char *copy = wp_arena_alloc(&core->arena, size);
    if (!copy) {
        wp_core_fail(core, WP_E_NOMEM);
        return empty;
    }
    memcpy(copy, text, size);
    return copy;
}
