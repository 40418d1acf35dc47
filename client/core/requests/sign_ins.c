/* The list is the cluster's word. It lets a user notice that somebody else has signed in under their name. */
#include "client/core/requests/sign_ins.h"

#include "base/error.h"
#include "base/try.h"
#include "client/core/directory/directory.h"
#include "proto/address.h"

static json_t *sign_in_json(const Wp__SignIn *sign_in, uint64_t own_id)
{
    json_t *out = json_pack("{s:s, s:I, s:b, s:b}", "device", sign_in->device, "began",
        (json_int_t)sign_in->began_ms, "shared", sign_in->is_shift, "current", sign_in->key_id == own_id);
    if (sign_in->ended_ms != 0) {
        json_object_set_new(out, "ended", json_integer((json_int_t)sign_in->ended_ms));
    }
    return out;
}

int wp_sign_ins_request(struct wp_core *core, struct wp_request *request)
{
    Wp__HistoryAsk ask = WP__HISTORY_ASK__INIT;
    struct wp_slice payload;
    WP_TRY(wp_directory_call(core, request, "history", &ask.base, &payload));
    const Wp__HistoryState *state = wp_decoded(core, &wp__history_state__descriptor, payload);
    const Wp__Chain *chain = wp_own_chain(core);
    if (!state || !chain || !chain->device) {
        return WP_E_MALFORMED;
    }
    uint64_t own_id = wp_certificate_key_id(wp_binary_slice(chain->device->body));
    json_t *list = json_array();
    for (size_t i = 0; i < state->n_sign_ins; i++) {
        if (wp_address_valid(state->sign_ins[i]->device)) {
            json_array_append_new(list, sign_in_json(state->sign_ins[i], own_id));
        }
    }
    json_object_set_new(request->out, "sign_ins", list);
    return WP_OK;
}
