/* The requests `link` and `enrol`: from an enrolment link to a device with an open store.
 *
 *     hash the PIN -> write the keys -> show the link and check the chain -> publish prekeys and hear the
 *     policy -> with a PIN, fetch the share -> write the identity as enrolled
 *
 * Invariants:
 *   1. The keys are on disk before the link is shown, because only the same keys may show it again.
 *   2. Every step before the last write can be repeated, so an interrupted enrolment resumes from the start.
 *   3. A home is enrolled only if the cluster's chain for this device leads to the root key of the link.
 *   4. A home is enrolled only after the cluster has its prekeys, so that others can write to it. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "client/core/keys/prekeys.h"
#include "client/core/receiving/replay.h"
#include "client/core/state/questions.h"
#include "client/device/service_internal.h"
#include "client/device/shift.h"

#define SHOW_MS 30000u
#define AGAIN_MS 5000u
#define PREKEYS_MS 30000u
#define NAMES_MAX 17u             /* A person has at most 16 devices. */
#define CHAIN_NUMBER (1ull << 40) /* Of the question for the chain; the core counts from 1. */

enum step { HASHING, SHOWING, PUBLISHING, SHARING };

struct wp_enrolment { /* From sodium_malloc. */
    struct wp_running running;
    enum step step;
    struct wp_enrol_link link;
    bool resumes; /* The home already has keys for this link. */
    struct wp_unlock unlock;
    uint8_t hash[WP_PIN_HASH_SIZE];
    uint8_t store_key[WP_STORE_KEY_SIZE];
    struct wp_device_keys keys;
    struct wp_store *store; /* Until the core takes over. */
    char first_name[WP_NAME_SIZE_MAX + 1];
    unsigned names; /* Tried so far. */
    bool dialed, retrying;
    int error; /* Of the last attempt to connect; its sentence is in the request. */
    uint64_t ask_ms, end_ms;
};

static bool is_shared(const struct wp_request *request)
{
    return json_is_true(json_object_get(request->in, "shared"));
}

[[nodiscard]] static int link_read(struct wp_request *request, struct wp_enrol_link *ret_link)
{
    const char *text = wp_request_text(request, "link");
    if (!text || wp_enrol_link_read(text, ret_link) != WP_OK) {
        return wp_request_refuse(
            request, WP_E_MALFORMED, "the enrolment link is invalid or incomplete; copy the whole link");
    }
    return WP_OK;
}

int wp_enrol_link(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)service;
    (void)program;
    struct wp_enrol_link link;
    int error = link_read(request, &link);
    if (!error) {
        json_object_set_new(request->out, "user", json_string(link.user));
        error = wp_link_cancel_packet_add(&link, request->out);
    }
    sodium_memzero(&link, sizeof link);
    return error;
}

void wp_enrol_free(struct wp_service *service)
{
    struct wp_enrolment *enrolment = service->enrolment;
    service->enrolment = NULL;
    if (enrolment) {
        wp_store_close(&enrolment->store);
        wp_running_end(&enrolment->running);
        sodium_free(enrolment);
    }
}

static void hang_up(struct wp_service *service)
{
    if (service->dialer) {
        wp_dialer_stop(service->dialer);
    }
    if (service->core) {
        wp_core_down(service->core, true);
    }
    service->enrolment->dialed = false;
}

static void enrol_end(struct wp_service *service, int error)
{
    struct wp_running *running = &service->enrolment->running;
    hang_up(service);
    if (!service->identity->enrolled) {
        wp_service_close(service);
    }
    wp_service_answer(service, running->program, &running->request, error);
    wp_enrol_free(service);
    service->since_ms = wp_service_now_ms(service);
    wp_service_connect(service);
}

/* Ends the enrolment after an error of the store or a file. */
static void storage_fail(struct wp_service *service, int error)
{
    struct wp_request *request = &service->enrolment->running.request;
    if (error == WP_E_VERSION) {
        wp_request_refuse(request, error, "%s", wp_store_error_text(error));
    } else if (error == WP_E_CORRUPT) {
        wp_request_refuse(request, error, "the data folder is damaged; ask for a new enrolment link");
    } else {
        wp_request_refuse(request, error, "cannot write to the data folder: %s", wp_error_text(error));
    }
    enrol_end(service, error);
}

/* The last write. `share` is the cluster's, or without a PIN the home's own. */
static void enrol_finish(struct wp_service *service, const uint8_t *share, bool pin_dropped)
{
    struct wp_enrolment *enrolment = service->enrolment;
    struct wp_identity *identity = service->identity;
    struct wp_request *request = &enrolment->running.request;
    identity->enrolled = true;
    int error = wp_identity_reseal(
        &service->host.files, identity, &enrolment->unlock, enrolment->hash, share, enrolment->store_key);
    if (error) {
        identity->enrolled = false;
        storage_fail(service, error);
        return;
    }
    sodium_memzero(identity->link.code, sizeof identity->link.code);
    if (pin_dropped) {
        error = wp_request_refuse(request, WP_E_INVALID,
            "this device is registered as %s/%s, but has no PIN: the PIN must have at least %u characters%s",
            identity->user, identity->device, wp_service_pin_length_min(service),
            service->options.pin_advice);
    }
    json_object_update_new(
        request->out, json_pack("{s:s, s:s, s:b}", "user", identity->user, "device", identity->device,
                          "pin_required", wp_service_pin_required(service)));
    enrol_end(service, error);
}

static void share_fetched(struct wp_service *service, int error, const char *why, const uint8_t *share)
{
    (void)why;
    if (error) {
        wp_request_refuse(&service->enrolment->running.request, error,
            "PIN setup did not finish (%s); try the same link and PIN again", wp_error_text(error));
        enrol_end(service, error);
        return;
    }
    service->enrolment->unlock.proved = true;
    enrol_finish(service, share, false);
}

/* The cluster tells its policy only to its devices, so a PIN may turn out to be too short. */
static void pin_settle(struct wp_service *service)
{
    struct wp_enrolment *enrolment = service->enrolment;
    const char *pin = wp_request_text(&enrolment->running.request, "pin");
    bool too_short = pin && wp_pin_check(pin, wp_service_pin_length_min(service)) != WP_OK;
    hang_up(service);
    enrolment->step = SHARING;
    if (too_short) {
        wp_unlock_begin(&enrolment->unlock, NULL);
    }
    if (!enrolment->unlock.pin) {
        enrol_finish(service, service->identity->share, too_short);
        return;
    }
    uint8_t proof[WP_PROOF_SIZE];
    wp_unlock_prove(&enrolment->unlock, enrolment->hash, proof);
    wp_share_fetch(service, proof, NULL, share_fetched);
    sodium_memzero(proof, sizeof proof);
}

/* Returns the chain that certifies this device's keys and leads to the root of the link, or NULL. */
static const Wp__Chain *chain_find(const struct wp_service *service, const Wp__Devices *devices,
    struct wp_arena *arena, uint64_t *ret_until_ms)
{
    const struct wp_identity *identity = service->identity;
    const struct wp_device_keys *keys = &service->enrolment->keys;
    for (size_t i = 0; i < devices->n_devices; i++) {
        const Wp__Chain *chain = devices->devices[i]->chain;
        Wp__DeviceCertificate *certificate;
        if (chain &&
            wp_chain_check(chain, identity->link.root_key, identity->link.cluster_id, identity->user,
                identity->device, arena, &certificate) == WP_OK &&
            memcmp(certificate->sign_key.data, keys->sign.public_key, WP_KEY_SIZE) == 0 &&
            memcmp(certificate->agree_key.data, keys->agree_public, WP_KEY_SIZE) == 0) {
            *ret_until_ms = wp_shift_end_ms(wp_chain_grant(chain, arena), certificate);
            return chain;
        }
    }
    return NULL;
}

/* Saves the chain and starts the core, which publishes the first prekeys. */
static void chain_handle(struct wp_service *service, const Wp__Chain *chain, const Wp__Devices *devices)
{
    struct wp_enrolment *enrolment = service->enrolment;
    struct wp_buffer packed = WP_BUFFER_INIT;
    int error = wp_pack(&chain->base, &packed);
    error =
        error ? error : wp_store_value_save(enrolment->store, "chain", wp_slice(packed.data, packed.size));
    if (!error) {
        error = wp_replay_prepare(enrolment->store, &service->identity->link, devices);
    }
    error = error ? error : wp_store_commit(enrolment->store);
    wp_buffer_free(&packed);
    wp_store_close(&enrolment->store);
    wp_timekeeper_sync(&service->timekeeper, wp_dialer_cluster_ms(service->dialer));
    error = error ? error : wp_service_open_with(service, enrolment->store_key);
    if (error) {
        storage_fail(service, error);
        return;
    }
    enrolment->step = PUBLISHING;
    enrolment->ask_ms = WP_NEVER;
    enrolment->end_ms = wp_service_boot_ms(service) + PREKEYS_MS;
    wp_core_event(
        service->core, &(struct wp_connection_event){.kind = WP_CONNECTION_UP}, wp_service_now_ms(service));
}

static void devices_handle(struct wp_service *service, struct wp_slice answer)
{
    struct wp_arena arena;
    Wp__Devices *devices;
    wp_arena_init(&arena, 8u << 20);
    if (wp_schema_decode(&wp__devices__descriptor, answer, &arena, (ProtobufCMessage **)&devices) == WP_OK) {
        const Wp__Chain *chain = chain_find(service, devices, &arena, &service->identity->until_ms);
        if (chain) {
            chain_handle(service, chain, devices);
        } else {
            wp_request_refuse(&service->enrolment->running.request, WP_E_UNTRUSTED,
                "the certificate issued for this device does not match the enrolment link; ask your "
                "administrator to investigate before giving you a new link");
            enrol_end(service, WP_E_UNTRUSTED);
        }
    }
    wp_arena_fini(&arena);
}

static void chain_ask(struct wp_service *service)
{
    Wp__DevicesAsk ask = WP__DEVICES_ASK__INIT;
    uint8_t packed[128];
    ask.user = service->identity->user;
    size_t size = wp__devices_ask__pack(&ask, packed);
    service->enrolment->ask_ms = wp_service_boot_ms(service) + AGAIN_MS;
    wp_connection_ask(wp_dialer_connection(service->dialer), "devices", CHAIN_NUMBER, wp_slice(packed, size));
}

/* Writes the identity with the name that it has now; the next turn then shows the link. */
static void show_begin(struct wp_service *service)
{
    struct wp_enrolment *enrolment = service->enrolment;
    struct wp_identity *identity = service->identity;
    int error = wp_identity_reseal(&service->host.files, identity, &enrolment->unlock, enrolment->hash,
        identity->share, enrolment->store_key);
    if (error) {
        storage_fail(service, error);
        return;
    }
    enrolment->step = SHOWING;
    enrolment->names++;
    enrolment->error = WP_OK;
    enrolment->ask_ms = WP_NEVER;
    enrolment->end_ms = wp_service_boot_ms(service) + SHOW_MS;
}

[[nodiscard]] static int refusal_explain(
    const struct wp_identity *identity, struct wp_request *request, int error)
{
    if (error == WP_E_DENIED && is_shared(request)) { /* The link has not been used up. */
        return wp_request_refuse(request, error,
            "this link is for a personal device and cannot be used on a shared one; sign in, or ask for a "
            "shift card");
    }
    switch (error) {
    case WP_E_EXISTS:
        return wp_request_refuse(request, error, "%s already has a device named \"%s\"; choose another name",
            identity->user, identity->device);
    case WP_E_UNKNOWN_DEVICE:
    case WP_E_REMOVED: /* The cluster knows neither the link nor the device. */
        return wp_request_refuse(request, WP_E_REMOVED,
            "this enrolment link is not recognized; ask your administrator for a new one");
    case WP_E_UNTRUSTED: /* The link has not been used up. */
        return wp_request_refuse(request, error,
            "this link is from a different authority than the one that certifies %s; ask your administrator "
            "for a new link",
            identity->user);
    case WP_E_FULL:
        return wp_request_refuse(request, error,
            "%s has the maximum number of devices; ask your administrator to remove one", identity->user);
    default:
        return wp_request_refuse(request, error, "enrolment was rejected: %s", wp_refusal_text(error));
    }
}

/* A default name that is taken becomes "ward-2", "ward-3" and so on. */
static void refusal_handle(struct wp_service *service, int error)
{
    struct wp_enrolment *enrolment = service->enrolment;
    struct wp_identity *identity = service->identity;
    struct wp_request *request = &enrolment->running.request;
    if (error == WP_E_EXISTS && !wp_request_text(request, "device") && enrolment->names < NAMES_MAX) {
        hang_up(service);
        snprintf(identity->device, sizeof identity->device, "%.*s-%u", (int)WP_NAME_SIZE_MAX - 3,
            enrolment->first_name, (enrolment->names + 1) % 100);
        show_begin(service);
        return;
    }
    enrolment->error = refusal_explain(identity, request, error);
    if (error == WP_E_EXISTS || error == WP_E_FULL) {
        enrol_end(service, error); /* The dialer would try again. */
    }
}

static void show_event(void *context, const struct wp_connection_event *event)
{
    struct wp_service *service = context;
    if (service->core) {
        wp_core_event(service->core, event, wp_service_now_ms(service));
    } else if (event->kind == WP_CONNECTION_UP) {
        chain_ask(service);
    } else if (event->kind == WP_CONNECTION_ANSWER && !event->error) {
        devices_handle(service, event->answer.payload);
    } else if (event->kind == WP_CONNECTION_REFUSED) {
        service->obstacle =
            event->error == WP_E_VERSION ? WP_E_VERSION : WP_OK; /* The app then updates itself. */
        refusal_handle(service, event->error ? event->error : WP_E_DENIED);
    }
}

static void show_offline(void *context, const char *why)
{
    struct wp_service *service = context;
    struct wp_enrolment *enrolment = service->enrolment;
    if (service->core) {
        wp_core_down(service->core, false);
        return;
    }
    enrolment->error = wp_request_refuse(&enrolment->running.request, WP_E_UNAVAILABLE,
        "cannot reach the server (%s); check your network, then try the same link again", why);
    json_t *event = enrolment->retrying ? NULL : json_pack("{s:s}", "event", "retrying");
    enrolment->retrying = true;
    if (event) {
        service->host.tell(service->host.context, 0, event);
        json_decref(event);
    }
}

[[nodiscard]] static int show_password(void *context, uint64_t time_ms, struct wp_buffer *out)
{
    const struct wp_service *service = context;
    const struct wp_identity *identity = service->identity;
    struct wp_sign_key grant;
    wp_token_time_write(&service->host.files, time_ms);
    wp_grant_key_derive(identity->link.code, &grant);
    int error = wp_enrol_write_for(&service->enrolment->keys, &grant, identity->link.root_key,
        identity->link.cluster_id, identity->user, identity->device, time_ms,
        is_shared(&service->enrolment->running.request), out);
    sodium_memzero(&grant, sizeof grant);
    return error;
}

static void show_turn(struct wp_service *service)
{
    struct wp_enrolment *enrolment = service->enrolment;
    uint64_t now_ms = wp_service_boot_ms(service);
    if (now_ms >= enrolment->end_ms || (enrolment->dialed && !service->dialer)) {
        if (!enrolment->error) {
            enrolment->error = wp_request_refuse(&enrolment->running.request, WP_E_UNAVAILABLE,
                "the server is not responding; try the same link again in a minute");
        }
        enrol_end(service, enrolment->error);
    } else if (!service->dialer) {
        enrolment->dialed = true;
        int error = wp_service_dial(service, WP_DIAL_ENROL,
            (struct wp_dialer_config){
                .event = show_event, .offline = show_offline, .password = show_password});
        if (error) {
            enrol_end(service, error);
        }
    } else if (now_ms >= enrolment->ask_ms) {
        chain_ask(service);
    }
}

static void publish_turn(struct wp_service *service)
{
    struct wp_enrolment *enrolment = service->enrolment;
    const struct wp_core *core = service->core;
    bool refused = core->prekeys_due_ms != 0 && !wp_question_open(core, "prekeys", "");
    if (wp_prekeys_published(core)) {
        pin_settle(service);
    } else if (refused || !service->dialer || wp_service_boot_ms(service) >= enrolment->end_ms) {
        enrol_end(service,
            wp_request_refuse(&enrolment->running.request, WP_E_UNAVAILABLE,
                "setup did not finish, so nobody can write to this device yet; check your network, then try "
                "again with the same link%s",
                enrolment->unlock.pin ? " and PIN" : ""));
    }
}

uint64_t wp_enrol_turn(struct wp_service *service)
{
    const struct wp_enrolment *enrolment = service->enrolment;
    if (enrolment && enrolment->step == SHOWING) {
        show_turn(service);
    } else if (enrolment && enrolment->step == PUBLISHING) {
        publish_turn(service);
    }
    enrolment = service->enrolment;
    bool waits = enrolment && (enrolment->step == SHOWING || enrolment->step == PUBLISHING);
    return waits ? wp_sooner_ms(enrolment->ask_ms, enrolment->end_ms) : WP_NEVER;
}

/* Makes new keys and an empty store, in place of any that an abandoned enrolment has left. */
[[nodiscard]] static int home_fill(struct wp_service *service)
{
    static const char *const leftovers[] = {
        WP_FILE_IDENTITY, WP_FILE_REFUSED, "store.db", "store.db-wal", "store.db-shm"};
    struct wp_enrolment *enrolment = service->enrolment;
    struct wp_identity *identity = service->identity;
    const char *name = is_shared(&enrolment->running.request) ? "shared" : service->options.device_name;
    randombytes_buf(enrolment->store_key, sizeof enrolment->store_key);
    /* Opening a store with any key reveals whether it is newer, and must therefore be kept. */
    int error = wp_store_open(service->options.folder, enrolment->store_key, &enrolment->store);
    if (error == WP_E_VERSION) {
        return error;
    }
    if (error) {
        for (size_t i = 0; i < sizeof leftovers / sizeof leftovers[0]; i++) {
            service->host.files.remove(service->host.files.context, leftovers[i]);
        }
        error = wp_store_open(service->options.folder, enrolment->store_key, &enrolment->store);
    }
    *identity = (struct wp_identity){.link = enrolment->link, .share_known = true};
    snprintf(identity->user, sizeof identity->user, "%s", enrolment->link.user);
    snprintf(identity->device, sizeof identity->device, "%s", name ? name : "device");
    wp_device_keys_make(&enrolment->keys);
    identity->sign = enrolment->keys.sign;
    randombytes_buf(identity->share, sizeof identity->share);
    struct wp_slice keys = wp_slice(&enrolment->keys, sizeof enrolment->keys);
    error = error ? error : wp_store_value_save(enrolment->store, "keys", keys);
    return error ? error : wp_store_commit(enrolment->store);
}

/* The link may have been shown already. Only the same keys may show it again, under any name. */
[[nodiscard]] static int home_resume(struct wp_service *service)
{
    struct wp_enrolment *enrolment = service->enrolment;
    const struct wp_identity *identity = service->identity;
    struct wp_slice keys;
    int error = wp_unlock_open(&identity->unlock, enrolment->hash, identity->share, enrolment->store_key);
    error = error ? error : wp_store_open(service->options.folder, enrolment->store_key, &enrolment->store);
    error = error ? error : wp_store_value_read(enrolment->store, "keys", &keys);
    if (error) {
        return error == WP_E_NOT_FOUND ? WP_E_CORRUPT : error;
    }
    if (keys.size != sizeof enrolment->keys) {
        return WP_E_CORRUPT;
    }
    memcpy(&enrolment->keys, keys.data, sizeof enrolment->keys);
    return WP_OK;
}

static void pin_hashed(struct wp_service *service, const uint8_t *hash)
{
    struct wp_enrolment *enrolment = service->enrolment;
    struct wp_identity *identity = service->identity;
    struct wp_request *request = &enrolment->running.request;
    if (!hash) {
        enrol_end(service, WP_E_NOMEM);
        return;
    }
    memcpy(enrolment->hash, hash, sizeof enrolment->hash);
    int error = enrolment->resumes ? home_resume(service) : home_fill(service);
    if (error == WP_E_PIN) {
        wp_request_refuse(
            request, error, "wrong PIN: enter the PIN that you chose when you started this enrolment");
        enrol_end(service, error);
    } else if (error) {
        storage_fail(service, error);
    } else {
        const char *name = wp_request_text(request, "device");
        if (name) {
            snprintf(identity->device, sizeof identity->device, "%s", name);
        }
        memcpy(enrolment->first_name, identity->device, sizeof enrolment->first_name);
        show_begin(service);
    }
}

/* Checks everything that can be checked before the link is used up. */
[[nodiscard]] static int request_check(const struct wp_service *service, struct wp_request *request)
{
    const struct wp_identity *identity = service->identity;
    const char *name = wp_request_text(request, "device");
    const char *pin = wp_request_text(request, "pin");
    uint32_t least = wp_service_pin_length_min(service);
    if (identity->enrolled) {
        return wp_request_refuse(request, WP_E_EXISTS, "this device is already enrolled as %s/%s",
            identity->user, identity->device);
    }
    if (service->enrolment) {
        return wp_request_refuse(request, WP_E_BUSY, "an enrolment is already in progress");
    }
    if (json_object_get(request->in, "device") && !(name && wp_address_valid(name))) {
        return wp_request_refuse(request, WP_E_INVALID,
            "the device name is not valid: use up to 64 characters from a-z, 0-9 and . _ -");
    }
    if (json_object_get(request->in, "pin") && !(pin && wp_pin_check(pin, least) == WP_OK)) {
        return wp_request_refuse(request, WP_E_INVALID,
            "the PIN must have at least %u characters and at most %u bytes", least, WP_PIN_SIZE_MAX);
    }
    if (is_shared(request) && !(pin && pin[0])) {
        return wp_request_refuse(request, WP_E_PIN_REQUIRED, "a shared device needs a PIN");
    }
    return WP_OK;
}

int wp_enrol_begin(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    struct wp_identity *identity = service->identity;
    if (!identity->enrolled && !service->enrolment) {
        service->policy = (struct wp_device_policy){0}; /* It may be that of another cluster. */
    }
    int error = request_check(service, request);
    if (error) {
        return error;
    }
    struct wp_enrolment *enrolment = sodium_malloc(sizeof *enrolment);
    if (!enrolment) {
        return WP_E_NOMEM;
    }
    sodium_memzero(enrolment, sizeof *enrolment);
    /* After a failed write, only the file says what a restart would find. */
    bool begun = wp_identity_read(&service->host.files, identity) == WP_OK;
    if (!begun) {
        sodium_memzero(identity, sizeof *identity);
    }
    enrolment->link = identity->link;
    error = begun && !json_object_get(request->in, "link") ? WP_OK : link_read(request, &enrolment->link);
    if (error || identity->enrolled) {
        sodium_free(enrolment);
        return error ? error : WP_E_EXISTS;
    }
    const char *pin = wp_request_text(request, "pin");
    enrolment->running = wp_running_begin(program, request);
    enrolment->resumes =
        begun && sodium_memcmp(identity->link.code, enrolment->link.code, sizeof identity->link.code) == 0;
    if (enrolment->resumes && identity->unlock.pin) {
        enrolment->unlock = identity->unlock; /* The cluster may already know the proof for this salt. */
    } else {
        wp_unlock_begin(&enrolment->unlock, pin);
    }
    service->enrolment = enrolment;
    wp_service_hash(service, &enrolment->unlock, pin ? pin : "", pin_hashed);
    return WP_REPLY_LATER;
}
