#include "client/core/state/effects.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/mqtt/mqtt.h"

static struct wp_core_effect *effect_add(
    struct wp_core *core, enum wp_core_effect_kind kind, struct wp_slice bytes)
{
    if (WP_ARRAY_RESERVE(core->effects, core->effect_count, core->effect_capacity, 64)) {
        wp_core_fail(core, WP_E_NOMEM);
        return NULL;
    }
    struct wp_core_effect *effect = &core->effects[core->effect_count];
    *effect = (struct wp_core_effect){.kind = kind, .size = bytes.size};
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
    if (core->is_replaying) {
        json_decref(line);
        return WP_OK;
    }
    struct wp_core_effect *effect = line ? effect_add(core, WP_CORE_EFFECT_TELL, wp_slice(NULL, 0)) : NULL;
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
    for (; place > 0 && core->effects[place - 1].kind != WP_CORE_EFFECT_TELL_EARLY; place--) {
        core->effects[place] = core->effects[place - 1];
    }
    core->effects[place] = (struct wp_core_effect){.kind = WP_CORE_EFFECT_TELL_EARLY, .line = line};
    return WP_OK;
}

int wp_effect_acknowledge(struct wp_core *core, uint16_t packet_id)
{
    if (packet_id == 0) { /* It was acknowledged when it was staged, or is with the last of its batch. */
        return WP_OK;
    }
    struct wp_core_effect *effect = effect_add(core, WP_CORE_EFFECT_ACKNOWLEDGE, wp_slice(NULL, 0));
    if (effect) {
        effect->number = packet_id;
    }
    return effect ? WP_OK : WP_E_NOMEM;
}

int wp_effect_publish(struct wp_core *core, const struct wp_connection_publish *publish)
{
    struct wp_core_effect *effect = effect_add(core, WP_CORE_EFFECT_PUBLISH, publish->body);
    if (effect) {
        effect->publish = *publish;
        memcpy(effect->id, publish->id, WP_UUID_SIZE);
        if (publish->resends) {
            memcpy(effect->resends, publish->resends, WP_UUID_SIZE);
        }
        memcpy(effect->recipient, publish->recipient, strlen(publish->recipient) + 1);
    }
    if (effect && publish->property_count > 0) {
        WP_ASSERT(publish->property_count == 1);
        struct wp_slice value = publish->properties->value;
        effect->publish.properties = effect->property = malloc(sizeof *effect->property + value.size);
        if (!effect->property) {
            return wp_core_fail(core, WP_E_NOMEM);
        }
        effect->property->name = publish->properties->name;
        effect->property->value = wp_slice(memcpy(effect->property + 1, value.data, value.size), value.size);
    }
    return effect ? WP_OK : WP_E_NOMEM;
}

int wp_effect_ask(struct wp_core *core, const struct wp_question *question)
{
    struct wp_core_effect *effect =
        effect_add(core, WP_CORE_EFFECT_ASK, wp_slice(question->payload, question->payload_size));
    if (effect) {
        effect->number = question->number;
        memcpy(effect->recipient, question->method, sizeof question->method);
    }
    return effect ? WP_OK : WP_E_NOMEM;
}

int wp_effect_run(struct wp_core *core, struct wp_core_effect *effect)
{
    const struct wp_port *port = &core->port;
    struct wp_slice bytes = wp_slice(effect->bytes, effect->size);
    switch (effect->kind) {
    case WP_CORE_EFFECT_TELL_EARLY:
    case WP_CORE_EFFECT_TELL:
        port->tell(port->context, effect->number, effect->line);
        break;
    case WP_CORE_EFFECT_ACKNOWLEDGE:
        /* If this fails, the message is delivered again and recognised as a duplicate. */
        port->acknowledge(port->context, (uint16_t)effect->number);
        break;
    case WP_CORE_EFFECT_PUBLISH:
        effect->publish.body = bytes;
        effect->publish.recipient = effect->recipient;
        effect->publish.id = effect->id;
        effect->publish.resends = effect->publish.resends ? effect->resends : NULL;
        return port->publish(port->context, &effect->publish);
    case WP_CORE_EFFECT_ASK:
        return port->ask(port->context, effect->recipient, effect->number, bytes);
    }
    return WP_OK;
}

void wp_effect_drop(struct wp_core *core, const struct wp_core_effect *effect, int error)
{
    if (effect->kind == WP_CORE_EFFECT_TELL && effect->number != 0) {
        json_t *line = json_pack("{s:O?, s:s, s:s}", "n", json_object_get(effect->line, "n"), "error",
            wp_error_slug(error), "message", wp_error_text(error));
        if (line) {
            core->port.tell(core->port.context, effect->number, line);
            json_decref(line);
        }
    }
}

void wp_effect_free(struct wp_core_effect *effect)
{
    if (effect->bytes) {
        sodium_memzero(effect->bytes, effect->size);
        free(effect->bytes);
    }
    free(effect->property);
    json_decref(effect->line);
}
