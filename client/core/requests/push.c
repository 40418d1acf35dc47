#include "client/core/requests/push.h"

#include <sodium.h>
#include <stdio.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/directory/directory.h"
#include "client/core/history/preferences.h"
#include "proto/address.h"
#include "proto/push.h"

#define BASE64URL sodium_base64_VARIANT_URLSAFE_NO_PADDING

static char *text_of(const json_t *object, const char *name)
{
    return wp_lend_text(wp_json_text(object, name));
}

/* Empty if `text` is not base64url or does not fit. */
static ProtobufCBinaryData key_decode(const char *text, uint8_t *bytes, size_t size_max)
{
    size_t size = 0;
    int failed = sodium_base642bin(bytes, size_max, text, strlen(text), "=", &size, NULL, BASE64URL);
    return (ProtobufCBinaryData){failed ? 0 : size, bytes};
}

[[nodiscard]] static int reply_fill(struct wp_core *core, struct wp_slice payload, json_t *out)
{
    Wp__PushStatus *status;
    char key[sodium_base64_ENCODED_LEN(WP_PUSH_KEY_SIZE, BASE64URL)];
    if (wp_schema_decode(&wp__push_status__descriptor, payload, &core->arena, (ProtobufCMessage **)&status) ||
        status->server_key.len != WP_PUSH_KEY_SIZE) {
        return WP_E_MALFORMED;
    }
    sodium_bin2base64(key, sizeof key, status->server_key.data, WP_PUSH_KEY_SIZE, BASE64URL);
    json_t *reply = json_pack("{s:s, s:I, s:b, s:s}", "state", wp_push_state_name(status->state),
        "http_status", (json_int_t)status->http_status, "testing", status->testing, "server_key", key);
    return json_object_update_new(out, reply) ? WP_E_NOMEM : WP_OK;
}

struct mutes {
    Wp__PushMute items[WP_PUSH_MUTES_MAX];
    Wp__PushMute *list[WP_PUSH_MUTES_MAX];
};

static void mutes_add(struct wp_core *core, struct mutes *room, Wp__PushChoice *choice)
{
    const Wp__HomePreferences all = wp_preferences_load(core);
    choice->mutes = room->list;
    for (size_t i = 0; i < all.n_chats && choice->n_mutes < WP_PUSH_MUTES_MAX; i++) {
        if (all.chats[i]->muted_until_ms > core->now_ms) {
            Wp__PushMute *mute = &room->items[choice->n_mutes];
            wp__push_mute__init(mute);
            mute->address = wp_lend_text(wp_address_of_chat(all.chats[i]->chat));
            mute->until_ms = all.chats[i]->muted_until_ms;
            room->list[choice->n_mutes++] = mute;
        }
    }
}

int wp_push_request(struct wp_core *core, struct wp_request *request)
{
    const json_t *given = json_object_get(request->in, "subscription");
    const json_t *keys = json_object_get(given, "keys");
    uint8_t key[WP_PUSH_KEY_SIZE];
    uint8_t auth[WP_PUSH_AUTH_SIZE];
    Wp__PushSubscription subscription = WP__PUSH_SUBSCRIPTION__INIT;
    subscription.endpoint = text_of(given, "endpoint");
    subscription.key = key_decode(text_of(keys, "p256dh"), key, sizeof key);
    subscription.auth = key_decode(text_of(keys, "auth"), auth, sizeof auth);
    subscription.app = text_of(request->in, "app");
    Wp__PushChoice choice = WP__PUSH_CHOICE__INIT;
    choice.subscription = given && !json_is_null(given) ? &subscription : NULL;
    choice.denied = wp_json_true(request->in, "denied");
    if (choice.subscription && !wp_push_subscription_valid(&subscription)) {
        return WP_REFUSE(request, WP_E_INVALID,
            "a subscription needs a valid \"endpoint\", \"keys.p256dh\", \"keys.auth\" and \"app\"");
    }
    json_int_t delay_s = wp_json_number(request->in, "delay");
    if (delay_s < 0 || delay_s > WP_PUSH_TEST_DELAY_S_MAX) {
        return WP_REFUSE(
            request, WP_E_INVALID, "\"delay\" must be 0 to %u seconds", WP_PUSH_TEST_DELAY_S_MAX);
    }
    struct mutes mutes;
    if (choice.subscription) {
        mutes_add(core, &mutes, &choice);
    }
    Wp__PushAsk ask = WP__PUSH_ASK__INIT;
    ask.test_delay_s = (uint32_t)delay_s;
    ask.set = given ? &choice : NULL;
    ask.test = wp_json_true(request->in, "test");
    struct wp_slice payload;
    int error = wp_directory_call(core, request, WP_PUSH_METHOD, &ask.base, &payload);
    if (error == WP_E_NOT_FOUND) { /* The gateway has no push settings. */
        return json_object_set_new(request->out, "state", json_string("unconfigured")) ? WP_E_NOMEM : WP_OK;
    }
    if (error == WP_E_DENIED) {
        (void)snprintf(
            request->text, sizeof request->text, "this push service is not allowed; see push.hosts");
    }
    return error ? error : reply_fill(core, payload, request->out);
}
