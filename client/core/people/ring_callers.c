/* Two stored JSON objects whose keys are numbers: the present callers, and those that the user has dismissed.
 *
 * Invariant: only valid numbers are stored, so they need no escaping in a contact card. */
#include "client/core/people/ring_callers.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/state/effects.h"
#include "proto/ring.h"

#define CALLERS_MAX 16U

static const char callers_value[] = "ring_callers";
static const char dismissed_value[] = "ring_callers_dismissed";

/* Returns NULL after a failure. */
static json_t *numbers_load(struct wp_core *core, const char *name)
{
    struct wp_slice value;
    int error = wp_store_value_read(core->store, name, &value);
    if (error == WP_E_NOT_FOUND) {
        value = wp_text_slice("{}");
    } else if (wp_core_fail(core, error)) {
        return NULL;
    }
    json_t *numbers = json_loadb((const char *)value.data, value.size, 0, NULL);
    if (!numbers) {
        wp_core_fail(core, WP_E_NOMEM);
    }
    return numbers;
}

static void numbers_save(struct wp_core *core, const char *name, const json_t *numbers)
{
    json_t *known = numbers_load(core, name);
    char *text = json_dumps(numbers, JSON_COMPACT);
    if (!text) {
        wp_core_fail(core, WP_E_NOMEM);
    } else if (!json_equal(known, numbers)) {
        wp_core_fail(core, wp_store_value_save(core->store, name, wp_text_slice(text)));
        wp_effect_tell(core, 0, json_pack("{s:s}", "event", "callers"));
    }
    free(text);
    json_decref(known);
}

void wp_ring_callers_update(struct wp_core *core, const Wp__PrekeysState *state)
{
    if (state->has_ring_number && state->n_ring_callers == 0) {
        return; /* The leader is new, or the bridges are down. */
    }
    json_t *callers = json_object();
    for (size_t i = 0; i < state->n_ring_callers && i < CALLERS_MAX; i++) {
        if (state->has_ring_number && wp_ring_number_valid(state->ring_callers[i])) {
            json_object_set_new(callers, state->ring_callers[i], json_true());
        }
    }
    numbers_save(core, callers_value, callers);
    json_decref(callers);
}

int wp_ring_callers_request(struct wp_core *core, struct wp_request *request)
{
    json_t *callers = numbers_load(core, callers_value);
    if (wp_json_true(request->in, "dismiss")) {
        numbers_save(core, dismissed_value, callers);
    }
    if (wp_json_true(request->in, "refresh")) {
        core->prekeys_due_ms = 0;
    }
    json_t *dismissed = numbers_load(core, dismissed_value), *numbers = json_array();
    bool is_new = false;
    for (void *at = json_object_iter(callers); at; at = json_object_iter_next(callers, at)) {
        json_array_append_new(numbers, json_string(json_object_iter_key(at)));
        is_new = is_new || !json_object_get(dismissed, json_object_iter_key(at));
    }
    json_object_set_new(request->out, "numbers", numbers);
    json_object_set_new(request->out, "new", json_boolean(is_new));
    json_decref(dismissed);
    json_decref(callers);
    return core->failed;
}
