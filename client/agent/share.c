/* Why: with a PIN, a copy of the home opens nothing without the cluster, which counts wrong PINs and can
 * destroy its part. It is asked while the store is closed, so before there is a core or a connection for it.
 */
#include "client/agent/share.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "base/error.h"
#include "base/input.h"
#include "client/mqtt/device.h"
#include "proto/schema.h"

#define LOOK_MS 300u
#define AGAIN_MS 3000u
#define WAIT_MS 15000u
#define NUMBER 1u /* of the question */

struct fetch {
    const struct wp_homedir *home;
    struct wp_identity *identity;
    struct wp_device *device; /* NULL: it ended */
    uv_timer_t timer;
    uint8_t question[80]; /* packed ShareAsk */
    size_t question_size;
    const atomic_bool *stop; /* NULL: nobody ends it early */
    unsigned waited_ms;
    bool over;
    int error;
    char *text;
    size_t text_size;
};

static void fetch_end(struct fetch *fetch, int error, const char *why)
{
    if (fetch->over) {
        return;
    }
    fetch->over = true;
    fetch->error = error;
    snprintf(fetch->text, fetch->text_size, "%s", error ? why : "");
    uv_close((uv_handle_t *)&fetch->timer, NULL);
    if (fetch->device) {
        wp_device_stop(fetch->device);
    }
}

static void share_ask(struct fetch *fetch)
{
    wp_connection_ask(wp_device_connection(fetch->device), "share", NUMBER,
        wp_slice(fetch->question, fetch->question_size));
    wp_device_flush(fetch->device);
}

static void timer_due(uv_timer_t *timer)
{
    struct fetch *fetch = timer->data;
    fetch->waited_ms += LOOK_MS;
    if (fetch->stop && *fetch->stop) {
        fetch_end(fetch, WP_E_UNAVAILABLE, "the background agent is stopping");
    } else if (fetch->waited_ms >= WAIT_MS) {
        fetch_end(fetch, WP_E_UNAVAILABLE,
            "cannot reach the server, which is needed to check or change your PIN; check your network and "
            "try again");
    } else if (fetch->waited_ms % AGAIN_MS == 0 && fetch->device &&
               wp_connection_is_up(wp_device_connection(fetch->device))) {
        share_ask(fetch);
    }
}

static void answer_take(struct fetch *fetch, const struct wp_connection_event *event)
{
    struct wp_arena arena;
    Wp__Share *share = NULL;
    if (event->error) {
        if (event->error == WP_E_PIN || event->error == WP_E_LOCKED || event->error == WP_E_WIPED) {
            fetch_end(fetch, event->error, wp_error_text(event->error));
        }
        return; /* others pass: it is asked again */
    }
    wp_arena_init(&arena, 4096);
    if (wp_schema_decode(
            &wp__share__descriptor, event->answer.payload, &arena, (ProtobufCMessage **)&share) == WP_OK &&
        share->share.len == WP_SHARE_SIZE) {
        memcpy(fetch->identity->share, share->share.data, WP_SHARE_SIZE);
        sodium_memzero(share->share.data, share->share.len);
        fetch->identity->share_known = true;
        fetch_end(fetch, WP_OK, "");
    }
    wp_arena_fini(&arena);
}

static void device_event(void *context, const struct wp_connection_event *event)
{
    struct fetch *fetch = context;
    if (event->kind == WP_CONNECTION_UP) {
        share_ask(fetch);
    } else if (event->kind == WP_CONNECTION_ANSWER && !fetch->over) {
        answer_take(fetch, event);
    } else if (event->kind == WP_CONNECTION_REFUSED) {
        int error = event->error ? event->error : WP_E_DENIED;
        fetch_end(fetch, error, wp_error_text(error));
    }
}

static void device_offline(void *context, const char *why)
{
    (void)context; /* it tries again until timer_due gives up */
    (void)why;
}

static void device_ended(void *context)
{
    struct fetch *fetch = context;
    fetch->device = NULL;
    fetch_end(fetch, WP_E_UNAVAILABLE, "the connection to the server was lost");
}

static int device_password(void *context, uint64_t time_ms, struct wp_buffer *out)
{
    const struct fetch *fetch = context;
    return wp_identity_password(fetch->home, fetch->identity, true, WP_OK, time_ms, out);
}

/* Asks for the share on a connection and a loop of its own. `new_proof` (NULL: none) takes the place of
 * `proof`. */
static int share_fetch(const struct wp_homedir *home, struct wp_identity *identity, const uint8_t proof[32],
    const uint8_t *new_proof, const atomic_bool *stop, char *ret_text, size_t text_size)
{
    struct fetch fetch = {
        .home = home, .identity = identity, .stop = stop, .text = ret_text, .text_size = text_size};
    struct wp_device_callbacks callbacks = {
        &fetch, device_event, device_offline, device_ended, device_password};
    struct wp_profile profile;
    uint8_t proofs[2][32];
    Wp__ShareAsk ask = WP__SHARE_ASK__INIT;
    uv_loop_t loop;
    memcpy(proofs[0], proof, 32);
    memcpy(proofs[1], new_proof ? new_proof : proof, 32);
    ask.proof = (ProtobufCBinaryData){32, proofs[0]};
    ask.new_proof = (ProtobufCBinaryData){new_proof ? 32 : 0, proofs[1]};
    fetch.question_size = wp__share_ask__pack(&ask, fetch.question);
    wp_identity_profile(identity, &profile);
    profile.token_ms = wp_homedir_clock_read(home);
    uv_loop_init(&loop);
    uv_timer_init(&loop, &fetch.timer);
    fetch.timer.data = &fetch;
    uv_timer_start(&fetch.timer, timer_due, LOOK_MS, LOOK_MS);
    int error = wp_device_start(&loop, &profile, &callbacks, &fetch.device, ret_text, text_size);
    if (error) {
        fetch.device = NULL;
        fetch_end(&fetch, error, wp_error_text(error));
    }
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    error = fetch.error;
    sodium_memzero(proofs, sizeof proofs);
    sodium_memzero(&fetch, sizeof fetch);
    return error;
}

/* Gets the share when it is not known. */
static int share_need(const struct wp_homedir *home, struct wp_identity *identity, const char *pin,
    const atomic_bool *stop, char *ret_text, size_t text_size)
{
    uint8_t proof[32];
    if (identity->share_known) {
        return WP_OK;
    }
    int error = wp_unlock_prove(&identity->unlock, pin, proof);
    error = error ? error : share_fetch(home, identity, proof, NULL, stop, ret_text, text_size);
    sodium_memzero(proof, sizeof proof);
    return error;
}

int wp_share_unlock(const struct wp_homedir *home, struct wp_identity *identity,
    char pin[WP_PIN_SIZE_MAX + 1], uint8_t ret_key[WP_STORE_KEY_SIZE], const atomic_bool *stop,
    char *ret_text, size_t text_size)
{
    if (identity->unlock.tidy) {
        wp_input_tidy(pin, strlen(pin));
    }
    int error = share_need(home, identity, pin, stop, ret_text, text_size);
    return error ? error : wp_unlock_open(&identity->unlock, pin, identity->share, ret_key);
}

int wp_share_pin(const struct wp_homedir *home, struct wp_identity *identity, const char *old_pin,
    const char *new_pin, const uint8_t key[WP_STORE_KEY_SIZE], const atomic_bool *stop, char *ret_text,
    size_t text_size)
{
    struct wp_unlock before = identity->unlock, unlock;
    uint8_t old_proof[32], proof[32], old_share[WP_SHARE_SIZE];
    int error = WP_OK;
    memcpy(old_share, identity->share, sizeof old_share);
    ret_text[0] = '\0';
    wp_unlock_begin(&unlock, new_pin);
    if (unlock.pin || before.proved) {
        error = wp_unlock_prove(&unlock, new_pin, proof);
        /* Also the first time: when the answer is lost, the home knows only what the old one proves. */
        error = error ? error : wp_unlock_prove(&before, old_pin, old_proof);
        error = error ? error : share_fetch(home, identity, old_proof, proof, stop, ret_text, text_size);
        unlock.proved = true;
    }
    error = error ? error : wp_unlock_close(&unlock, new_pin, identity->share, key);
    if (!error) {
        identity->unlock = unlock;
        error = wp_homedir_identity_write(home, identity);
        identity->unlock = error ? before : unlock;
    }
    if (error) {
        memcpy(identity->share, old_share, sizeof old_share);
    }
    sodium_memzero(old_share, sizeof old_share);
    sodium_memzero(&before, sizeof before);
    sodium_memzero(&unlock, sizeof unlock);
    sodium_memzero(old_proof, sizeof old_proof);
    sodium_memzero(proof, sizeof proof);
    return error;
}
