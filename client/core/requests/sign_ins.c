/* The list is the cluster's word. It lets a user notice that somebody else has signed in under their name. */
#include "client/core/requests/sign_ins.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "client/core/directory/directory.h"
#include "client/core/keys/extensions.h"
#include "proto/address.h"

#define KEY_ID_DIGITS 16U

static json_t *sign_in_json(const Wp__SignIn *sign_in, uint64_t own_id)
{
    json_t *out = json_pack("{s:s, s:I, s:b, s:b}", "device", sign_in->device, "began",
        (json_int_t)sign_in->began_ms, "shared", sign_in->is_shift, "current", sign_in->key_id == own_id);
    json_object_set_new(out, "id", json_sprintf("%016" PRIx64, sign_in->key_id));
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

[[nodiscard]] static int refuse(struct wp_request *request, int error, const char *text)
{
    (void)snprintf(request->text, sizeof request->text, "%s", text);
    return error;
}

int wp_end_session_request(struct wp_core *core, struct wp_request *request)
{
    const char *device = json_string_value(json_object_get(request->in, "device"));
    const char *id = json_string_value(json_object_get(request->in, "id"));
    if (!device || !wp_address_valid(device) || !id || strlen(id) != KEY_ID_DIGITS ||
        strspn(id, "0123456789abcdef") != KEY_ID_DIGITS) {
        return refuse(request, WP_E_INVALID, "\"device\" and \"id\" must be those of a sign-in");
    }
    Wp__EndSessionAsk ask = WP__END_SESSION_ASK__INIT;
    struct wp_slice payload;
    ask.device = wp_lend_text(device);
    ask.key_id = strtoull(id, NULL, 16);
    ask.is_missing = json_is_true(json_object_get(request->in, "missing"));
    int error = wp_directory_call(core, request, "end-session", &ask.base, &payload);
    if (error == WP_E_NOT_FOUND) {
        return refuse(request, error, "that session has already ended");
    }
    if (error == WP_E_DENIED) {
        return refuse(request, error, "only a session on another shared device can be ended");
    }
    if (!error) {
        core->own_due_ms = 0;
    }
    return error;
}

/* Returns the key of the link's grant, if the link is for this device's user and cluster. */
[[nodiscard]] static int grant_key_read(
    const struct wp_core *core, struct wp_request *request, struct wp_sign_key *ret_key)
{
    const char *text = json_string_value(json_object_get(request->in, "link"));
    const struct wp_enrol_link *own = core->identity.link;
    struct wp_enrol_link link;
    int error = WP_OK;
    if (!text || wp_enrol_link_read(text, &link) != WP_OK) {
        error = refuse(request, WP_E_MALFORMED, "the link is invalid or incomplete; copy the whole link");
    } else if (strcmp(link.user, core->identity.user) != 0 || link.cluster_id != own->cluster_id ||
               memcmp(link.root_key, own->root_key, WP_KEY_SIZE) != 0) {
        error = refuse(request, WP_E_DENIED, "this sign-in is somebody else's; sign out first");
    } else {
        wp_grant_key_derive(link.code, ret_key);
    }
    sodium_memzero(&link, sizeof link);
    return error;
}

[[nodiscard]] static int extend_call(
    struct wp_core *core, struct wp_request *request, const struct wp_sign_key *grant)
{
    const struct wp_core_identity *own = &core->identity;
    struct wp_buffer certificate = WP_BUFFER_INIT;
    Wp__ExtendAsk ask = WP__EXTEND_ASK__INIT;
    int error = wp_device_sign(
        grant, own->link->cluster_id, own->user, own->device, core->keys, core->now_ms, &certificate);
    if (!error) {
        ask.device = wp_decoded(core, &wp__signed__descriptor, wp_slice(certificate.data, certificate.size));
    }
    wp_buffer_free(&certificate);
    WP_TRY(error);
    ask.grant_key = wp_lend_bytes(grant->public_key, WP_KEY_SIZE);
    ask.root_key = wp_lend_bytes(own->link->root_key, WP_KEY_SIZE);
    struct wp_slice payload;
    error = wp_directory_call(core, request, "extend", &ask.base, &payload);
    if (error != WP_E_BUSY) {
        core->own_due_ms =
            0; /* The list has the new mailbox key, and the certificate if the answer was lost. */
    }
    if (error == WP_E_DENIED) {
        return refuse(
            request, error, "this link does not give a later end; sign in again, or ask for a shift card");
    }
    if (error == WP_E_FULL) {
        return refuse(request, error, "this session cannot be extended again; sign out, then sign in");
    }
    WP_TRY(error);
    const Wp__Devices *devices = wp_decoded(core, &wp__devices__descriptor, payload);
    if (!devices) {
        return WP_E_MALFORMED;
    }
    wp_extension_adopt(core, devices);
    return core->failed;
}

/* The grant of the device's present certificate, or NULL. */
static const Wp__Grant *own_grant(struct wp_core *core)
{
    const Wp__Chain *chain = wp_own_chain(core);
    if (!chain || !chain->grant) {
        return NULL;
    }
    return wp_chain_grant(chain, &core->arena);
}

static bool is_certified_by(struct wp_core *core, const struct wp_sign_key *key)
{
    const Wp__Grant *grant = own_grant(core);
    return grant && wp_slice_equal(wp_binary_slice(grant->key), wp_slice(key->public_key, WP_KEY_SIZE));
}

int wp_extend_request(struct wp_core *core, struct wp_request *request)
{
    const Wp__Grant *grant = own_grant(core);
    if (!grant || grant->shift_ms == 0) {
        return refuse(request, WP_E_INVALID, "this is a personal device, which does not end");
    }
    struct wp_sign_key key;
    int error = grant_key_read(core, request, &key);
    if (!error && !is_certified_by(core, &key)) {
        error = extend_call(core, request, &key);
    }
    if (!error && !is_certified_by(core, &key)) {
        error = WP_E_UNTRUSTED;
    }
    sodium_memzero(&key, sizeof key);
    return error;
}
