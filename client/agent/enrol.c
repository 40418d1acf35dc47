/* Why: `wardpost enrol`: from a link to a home that an agent can work with.
 *
 * Invariants:
 *   1. The keys are on disk before the link is shown to anybody: it works once, and the same keys may show it
 * again.
 *   2. A home counts as enrolled only when the cluster's own chain for this device leads to the root key of
 * the link. */
#include <ctype.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "client/agent/agent.h"
#include "client/agent/share.h"
#include "client/agent/timekeeper.h"
#include "client/core/questions.h"
#include "client/mqtt/device.h"
#include "proto/schema.h"

#define ENROL_MS 30000u
#define AGAIN_MS 5000u
#define NAMES_MAX 17u /* a person has at most 16 devices */
#define TAKEN                                                                                                \
    "\"%s\" is already used by %s. To enrol another person, use --home DIR. To start over, run wardpost "    \
    "stop and delete that folder."
#define CHAIN_NUMBER (1ull << 40) /* of the question for our chain; the core counts from 1 */

struct enrolment {
    struct wp_homedir home;
    struct wp_identity identity;
    struct wp_device_keys keys;
    struct wp_sign_key grant;
    uint8_t store_key[WP_STORE_KEY_SIZE];
    struct wp_store *store;
    struct wp_core *core; /* once enrolled: it gives the cluster the first prekeys */
    struct wp_device *device;
    uv_timer_t timer;
    unsigned waited_ms;
    bool over;
    int error;
    char *text;
    size_t text_size;
};

static int fail(struct enrolment *enrolment, int error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static int fail(struct enrolment *enrolment, int error, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    vsnprintf(enrolment->text, enrolment->text_size, format, list);
    va_end(list);
    enrolment->error = error;
    return error;
}

/* The name of the machine, as far as it is one here. */
static void name_make(char name[WP_NAME_SIZE_MAX + 1])
{
    char host[WP_NAME_SIZE_MAX + 1] = "";
    size_t size = 0;
    gethostname(host, sizeof host - 1);
    for (const char *p = host; *p && *p != '.'; p++) {
        char small = (char)tolower((unsigned char)*p);
        name[size++] = strchr("abcdefghijklmnopqrstuvwxyz0123456789-_", small) ? small : '-';
    }
    name[size] = '\0';
    if (size == 0) {
        snprintf(name, WP_NAME_SIZE_MAX + 1, "device");
    }
}

/* New keys and an empty store for them. */
static int home_fill(
    struct enrolment *enrolment, const struct wp_enrol_link *link, const char *device, const char *pin)
{
    struct wp_identity *identity = &enrolment->identity;
    uint8_t *key = enrolment->store_key;
    static const char *const old[] = {"store.db", "store.db-wal", "store.db-shm"};
    /* Opening a leftover store with any key reveals whether it is newer, and must therefore be kept. */
    if (faccessat(enrolment->home.folder, old[0], F_OK, 0) == 0 &&
        wp_store_open(enrolment->home.path, key, &enrolment->store) == WP_E_VERSION) {
        return fail(enrolment, WP_E_VERSION, "%s", wp_store_error_text(WP_E_VERSION));
    }
    wp_store_close(&enrolment->store);
    for (unsigned i = 0; i < 3; i++) {
        unlinkat(enrolment->home.folder, old[i], 0); /* of an enrolment that came to nothing */
    }
    *identity = (struct wp_identity){.link = *link};
    snprintf(identity->user, sizeof identity->user, "%s", link->user);
    snprintf(identity->device, sizeof identity->device, "%s", device);
    wp_device_keys_make(&enrolment->keys);
    identity->sign = enrolment->keys.sign;
    randombytes_buf(identity->share, sizeof identity->share);
    identity->share_known = true;
    randombytes_buf(key, WP_STORE_KEY_SIZE);
    int error = wp_unlock_seal(&identity->unlock, pin, identity->share, key);
    error = error ? error : wp_store_open(enrolment->home.path, key, &enrolment->store);
    error = error ? error
                  : wp_store_value_save(
                        enrolment->store, "keys", wp_slice(&enrolment->keys, sizeof enrolment->keys));
    error = error ? error : wp_store_commit(enrolment->store);
    error = error ? error : wp_homedir_identity_write(&enrolment->home, identity);
    return error ? fail(enrolment, error, "cannot write to the data folder: %s", wp_error_text(error))
                 : WP_OK;
}

static int name_set(struct enrolment *enrolment, const char *device)
{
    struct wp_identity *identity = &enrolment->identity;
    snprintf(identity->device, sizeof identity->device, "%s", device);
    int error = wp_homedir_identity_write(&enrolment->home, identity);
    return error ? fail(enrolment, error, "cannot write to the data folder: %s", wp_error_text(error))
                 : WP_OK;
}

/* The link was shown already, maybe: only the same keys may show it again, also under another name. */
static int home_resume(struct enrolment *enrolment, const char *pin, const char *device)
{
    uint8_t *key = enrolment->store_key;
    struct wp_slice value;
    int error = wp_unlock_open(&enrolment->identity.unlock, pin, enrolment->identity.share, key);
    if (error) {
        return fail(enrolment, error, "%s: enter the PIN that you chose when you started this enrolment",
            wp_error_text(error));
    }
    error = wp_store_open(enrolment->home.path, key, &enrolment->store);
    if (error == WP_E_VERSION) {
        return fail(enrolment, error, "%s", wp_store_error_text(error));
    }
    error = error ? error : wp_store_value_read(enrolment->store, "keys", &value);
    if (error || value.size != sizeof enrolment->keys) {
        return fail(enrolment, error ? error : WP_E_CORRUPT,
            "the data folder \"%s\" is damaged; choose another with --home DIR", enrolment->home.path);
    }
    memcpy(&enrolment->keys, value.data, sizeof enrolment->keys);
    return device ? name_set(enrolment, device) : WP_OK;
}

static int home_prepare(struct enrolment *enrolment, const struct wp_agent_enrolment *wanted)
{
    struct wp_enrol_link link;
    char device[WP_NAME_SIZE_MAX + 1];
    if (wp_enrol_link_read(wanted->link, &link) != WP_OK) {
        return fail(enrolment, WP_E_MALFORMED, "%s",
            "the enrolment link is invalid or incomplete; copy the whole link, starting with "
            "wardpost://enrol/");
    }
    name_make(device);
    if (wanted->device && !wp_address_valid(wanted->device)) {
        return fail(enrolment, WP_E_INVALID,
            "\"%s\" is not a valid device name: use up to 64 characters from a-z, 0-9 and . _ -",
            wanted->device);
    }
    if (wanted->pin && wp_pin_check(wanted->pin, 0)) {
        return fail(
            enrolment, WP_E_INVALID, "%s", "the PIN must have at least 4 characters and at most 128 bytes");
    }
    if (wanted->device) {
        snprintf(device, sizeof device, "%s", wanted->device);
    }
    int error = wp_homedir_open(wanted->home, true, &enrolment->home, enrolment->text, enrolment->text_size);
    if (error == WP_E_BUSY) {
        return fail(enrolment, error, TAKEN, wanted->home, "a device");
    }
    if (error) {
        return enrolment->error = error;
    }
    error = wp_homedir_identity_read(&enrolment->home, &enrolment->identity);
    if (!error && enrolment->identity.enrolled) {
        char owner[2 * WP_NAME_SIZE_MAX + 2];
        snprintf(owner, sizeof owner, "%s/%s", enrolment->identity.user, enrolment->identity.device);
        return fail(enrolment, WP_E_EXISTS, TAKEN, wanted->home, owner);
    }
    bool same = !error && sodium_memcmp(enrolment->identity.link.code, link.code, sizeof link.code) == 0;
    error = same ? home_resume(enrolment, wanted->pin, wanted->device)
                 : home_fill(enrolment, &link, device, wanted->pin);
    wp_grant_key_derive(link.code, &enrolment->grant);
    sodium_memzero(&link, sizeof link);
    return error;
}

static void enrol_end(struct enrolment *enrolment)
{
    if (!enrolment->over) {
        enrolment->over = true;
        uv_close((uv_handle_t *)&enrolment->timer, NULL);
        if (enrolment->device) {
            wp_device_stop(enrolment->device);
        }
    }
}

static void chain_ask(struct enrolment *enrolment)
{
    Wp__DevicesAsk ask = WP__DEVICES_ASK__INIT;
    uint8_t packed[128];
    ask.user = enrolment->identity.user;
    size_t size = wp__devices_ask__pack(&ask, packed);
    wp_connection_ask(
        wp_device_connection(enrolment->device), "devices", CHAIN_NUMBER, wp_slice(packed, size));
}

static void timer_due(uv_timer_t *timer)
{
    struct enrolment *enrolment = timer->data;
    enrolment->waited_ms += AGAIN_MS;
    if (enrolment->core) {
        enrol_end(enrolment); /* enough waited for prekeys */
    } else if (enrolment->waited_ms >= ENROL_MS) {
        if (!enrolment->text[0]) {
            fail(enrolment, WP_E_UNAVAILABLE, "%s",
                "the server is not responding; try the same link again in a minute");
        }
        enrolment->error = WP_E_UNAVAILABLE;
        enrol_end(enrolment);
    } else if (enrolment->device && wp_connection_is_up(wp_device_connection(enrolment->device))) {
        chain_ask(enrolment);
        wp_device_flush(enrolment->device);
    }
}

/* The chain with our keys, checked up to the root of the link. */
static int chain_take(struct enrolment *enrolment, const Wp__Devices *devices, struct wp_arena *arena)
{
    struct wp_identity *identity = &enrolment->identity;
    struct wp_buffer packed = WP_BUFFER_INIT;
    for (size_t i = 0; i < devices->n_devices; i++) {
        const Wp__Chain *chain = devices->devices[i]->chain;
        Wp__DeviceCertificate *certificate;
        if (!chain ||
            wp_chain_check(chain, identity->link.root_key, identity->link.cluster_id, identity->user,
                identity->device, arena, &certificate) != WP_OK ||
            memcmp(certificate->sign_key.data, enrolment->keys.sign.public_key, WP_KEY_SIZE) != 0 ||
            memcmp(certificate->agree_key.data, enrolment->keys.agree_public, WP_KEY_SIZE) != 0) {
            continue;
        }
        uint8_t *to = wp_buffer_reserve(&packed, wp__chain__get_packed_size(chain));
        packed.size = to ? wp__chain__pack(chain, to) : 0;
        int error = to ? wp_store_value_save(enrolment->store, "chain", wp_slice(packed.data, packed.size))
                       : WP_E_NOMEM;
        error = error ? error : wp_store_commit(enrolment->store);
        wp_buffer_free(&packed);
        identity->enrolled = !error;
        sodium_memzero(identity->link.code, sizeof identity->link.code);
        error = error ? error : wp_homedir_identity_write(&enrolment->home, identity);
        return error ? fail(enrolment, error, "cannot write to the data folder: %s", wp_error_text(error))
                     : WP_OK;
    }
    return fail(enrolment, WP_E_UNTRUSTED, "%s",
        "the certificate issued for this device does not match the enrolment link; ask your administrator to "
        "investigate before giving you a new link");
}

static int port_publish(void *context, const struct wp_connection_publish *publish)
{
    (void)context;
    (void)publish;
    return WP_E_UNAVAILABLE;
}

static int port_ask(void *context, const char *method, uint64_t number, struct wp_slice question)
{
    struct enrolment *enrolment = context;
    return wp_connection_ask(wp_device_connection(enrolment->device), method, number, question);
}

static int port_acknowledge(void *context, uint16_t packet_id)
{
    (void)context;
    (void)packet_id;
    return WP_E_UNAVAILABLE;
}

static void port_tell(void *context, uint64_t program, json_t *line)
{
    (void)context;
    (void)program;
    (void)line;
}

/* Whatever comes of it, the device is enrolled: an agent does the same. */
static void prekeys_begin(struct enrolment *enrolment)
{
    struct wp_connection_event up = {.kind = WP_CONNECTION_UP};
    struct wp_core_config config = {.identity = wp_identity_core(&enrolment->identity),
        .folder = enrolment->home.path,
        .store_key = enrolment->store_key,
        .port = {enrolment, port_publish, port_ask, port_acknowledge, port_tell},
        .now_ms = wp_device_cluster_ms(enrolment->device)};
    struct wp_timekeeper timekeeper;
    wp_timekeeper_open(enrolment->home.folder, &timekeeper);
    wp_timekeeper_sync(&timekeeper, config.now_ms);
    wp_store_close(&enrolment->store);
    if (wp_core_open(&config, &enrolment->core) != WP_OK) {
        enrol_end(enrolment);
        return;
    }
    wp_core_event(enrolment->core, &up, config.now_ms);
    wp_core_turn(enrolment->core);
}

static void prekeys_go(struct enrolment *enrolment, const struct wp_connection_event *event)
{
    wp_core_event(enrolment->core, event, wp_device_cluster_ms(enrolment->device));
    if (wp_core_turn(enrolment->core) != WP_OK || !wp_question_open(enrolment->core, "prekeys", "")) {
        enrol_end(enrolment);
    }
}

static void answer_take(struct enrolment *enrolment, const struct wp_connection_event *event)
{
    struct wp_arena arena;
    Wp__Devices *devices;
    if (enrolment->core) {
        prekeys_go(enrolment, event);
        return;
    }
    if (event->error) {
        return; /* asked again */
    }
    wp_arena_init(&arena, 8u << 20);
    if (wp_schema_decode(&wp__devices__descriptor, event->answer.payload, &arena,
            (ProtobufCMessage **)&devices) == WP_OK) {
        enrolment->text[0] = '\0';
        enrolment->error = chain_take(enrolment, devices, &arena);
        if (enrolment->error) {
            enrol_end(enrolment);
        } else {
            prekeys_begin(enrolment);
        }
    }
    wp_arena_fini(&arena);
}

static void refusal_take(struct enrolment *enrolment, int error)
{
    const struct wp_identity *identity = &enrolment->identity;
    switch (error) {
    case WP_E_EXISTS:
        fail(enrolment, error, "%s already has a device named \"%s\"; choose another name with --device",
            identity->user, identity->device);
        break;
    case WP_E_REMOVED: /* neither the link nor the device */
        fail(enrolment, error, "this enrolment link is not recognized; ask your administrator for a new one");
        break;
    case WP_E_UNTRUSTED: /* the link is as good as before */
        fail(enrolment, error,
            "this link is from a different authority than the one that certifies %s; ask your administrator "
            "for a new link",
            identity->user);
        break;
    case WP_E_FULL:
        fail(enrolment, error, "%s has the maximum number of devices; ask your administrator to remove one",
            identity->user);
        break;
    default:
        fail(enrolment, error, "enrolment was rejected: %s", wp_error_text(error));
    }
}

static void device_event(void *context, const struct wp_connection_event *event)
{
    struct enrolment *enrolment = context;
    if (event->kind == WP_CONNECTION_UP && enrolment->core) {
        prekeys_go(enrolment, event);
    } else if (event->kind == WP_CONNECTION_UP) {
        chain_ask(enrolment);
        wp_device_flush(enrolment->device);
    } else if (event->kind == WP_CONNECTION_ANSWER && !enrolment->over) {
        answer_take(enrolment, event);
    } else if (event->kind == WP_CONNECTION_REFUSED && !enrolment->core) {
        refusal_take(enrolment, event->error ? event->error : WP_E_DENIED);
        if (event->error == WP_E_EXISTS || event->error == WP_E_FULL) {
            enrol_end(enrolment); /* the connection would try again */
        }
    }
}

static void device_offline(void *context, const char *why)
{
    struct enrolment *enrolment = context;
    if (!enrolment->core && !enrolment->over) {
        if (!enrolment->text[0]) {
            fprintf(stderr, "wardpost: cannot reach the server; retrying for up to 30 seconds\n");
        }
        fail(enrolment, WP_E_UNAVAILABLE,
            "cannot reach the server (%s); check your network, then try the same link again", why);
    }
}

static void device_ended(void *context)
{
    struct enrolment *enrolment = context;
    enrolment->device = NULL;
    enrol_end(enrolment);
}

static int device_password(void *context, uint64_t time_ms, struct wp_buffer *out)
{
    const struct enrolment *enrolment = context;
    const struct wp_identity *identity = &enrolment->identity;
    wp_homedir_clock_write(&enrolment->home, time_ms);
    return wp_enrol_write(&enrolment->keys, &enrolment->grant, identity->link.root_key,
        identity->link.cluster_id, identity->user, identity->device, time_ms, out);
}

static void link_show(struct enrolment *enrolment)
{
    uv_loop_t loop;
    struct wp_profile profile;
    struct wp_device_callbacks callbacks = {
        enrolment, device_event, device_offline, device_ended, device_password};
    wp_identity_profile(&enrolment->identity, &profile);
    profile.token_ms = wp_homedir_clock_read(&enrolment->home);
    uv_loop_init(&loop);
    uv_timer_init(&loop, &enrolment->timer);
    enrolment->timer.data = enrolment;
    uv_timer_start(&enrolment->timer, timer_due, AGAIN_MS, AGAIN_MS);
    int error = wp_device_start(
        &loop, &profile, &callbacks, &enrolment->device, enrolment->text, enrolment->text_size);
    if (error) {
        enrolment->device = NULL;
        enrolment->error = error;
        enrol_end(enrolment);
    }
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
}

/* The cluster gets its part of the key. */
static void pin_share(struct enrolment *enrolment, const char *pin)
{
    struct wp_identity *identity = &enrolment->identity;
    char why[256];
    uint32_t least = enrolment->core ? enrolment->core->pin_length_min : 0;
    if (wp_pin_check(pin, least)) { /* what the cluster wants it says to its devices alone */
        wp_share_pin(&enrolment->home, identity, pin, NULL, enrolment->store_key, NULL, why, sizeof why);
        fail(enrolment, WP_E_INVALID,
            "this device is registered as %s/%s, but has no PIN: the PIN must have at least %u characters. "
            "To set one, run: wardpost pin",
            identity->user, identity->device, least);
        return;
    }
    int error =
        wp_share_pin(&enrolment->home, identity, pin, pin, enrolment->store_key, NULL, why, sizeof why);
    if (error) {
        fail(enrolment, error,
            "this device is registered as %s/%s, but PIN setup did not finish (%s), so a copy of its data is "
            "not protected. To finish, run: wardpost pin",
            identity->user, identity->device, why[0] ? why : wp_error_text(error));
    }
}

/* Machines may be called the same: then this one is "ward-2", "ward-3", and so on. */
static void name_search(struct enrolment *enrolment)
{
    char first[WP_NAME_SIZE_MAX + 1], name[WP_NAME_SIZE_MAX + 1];
    memcpy(first, enrolment->identity.device, sizeof first);
    for (unsigned i = 2; enrolment->error == WP_E_EXISTS && i <= NAMES_MAX; i++) {
        snprintf(name, sizeof name, "%.*s-%u", (int)WP_NAME_SIZE_MAX - 3, first, i);
        enrolment->over = false;
        enrolment->waited_ms = 0;
        enrolment->error = WP_OK;
        enrolment->text[0] = '\0';
        if (name_set(enrolment, name) == WP_OK) {
            link_show(enrolment);
        }
    }
}

int wp_agent_enrol(const struct wp_agent_enrolment *wanted, char *ret_text, size_t text_size)
{
    ret_text[0] = '\0';
    struct enrolment *enrolment = sodium_init() < 0 ? NULL : sodium_malloc(sizeof *enrolment);
    if (!enrolment) {
        snprintf(ret_text, text_size, "%s", wp_error_text(WP_E_NOMEM));
        return WP_E_NOMEM;
    }
    mode_t before = umask(0077);
    signal(SIGPIPE, SIG_IGN); /* the gateway may be gone */
    memset(enrolment, 0, sizeof *enrolment);
    enrolment->home.folder = enrolment->home.lock = -1;
    enrolment->text = ret_text;
    enrolment->text_size = text_size;
    if (home_prepare(enrolment, wanted) == WP_OK) {
        link_show(enrolment);
        if (!wanted->device) {
            name_search(enrolment);
        }
    }
    if (!enrolment->error && wanted->pin && wanted->pin[0]) {
        pin_share(enrolment, wanted->pin);
    }
    int error = enrolment->error;
    if (!error) {
        snprintf(ret_text, text_size, "%s/%s", enrolment->identity.user, enrolment->identity.device);
    }
    wp_core_close(&enrolment->core);
    wp_store_close(&enrolment->store);
    wp_homedir_close(&enrolment->home);
    sodium_free(enrolment);
    umask(before);
    return error;
}
