/* The part of the store's key that the cluster keeps for a device with a PIN (docs/developer/device.md, "Lock
 * and wipe"): how it is fetched, and how long the device may hold it.
 *
 * It is fetched while the store is closed, so before there is a core or a connection for messages. */
#include <sodium.h>
#include <string.h>

#include "base/log.h"
#include "client/device/service_internal.h"

#define AGAIN_MS 3000u
#define WAIT_MS 15000u
#define QUESTION_NUMBER 1u

static void fetch_end(struct wp_service *service, int error, const char *why, const uint8_t *share)
{
    wp_share_done *done = service->fetch.done;
    if (service->fetch.dialed && service->dialer) {
        wp_dialer_stop(service->dialer);
    }
    sodium_memzero(&service->fetch, sizeof service->fetch);
    done(service, error, why, share);
}

static void share_ask(struct wp_service *service)
{
    struct wp_share_fetch *fetch = &service->fetch;
    fetch->ask_ms = wp_service_boot_ms(service) + AGAIN_MS;
    wp_connection_ask(wp_dialer_connection(service->dialer), "share", QUESTION_NUMBER,
        wp_slice(fetch->question, fetch->question_size));
}

static void answer_handle(struct wp_service *service, const struct wp_connection_event *event)
{
    if (event->error) { /* After a temporary error the question is repeated. */
        if (event->error == WP_E_PIN || event->error == WP_E_LOCKED || event->error == WP_E_WIPED ||
            event->error == WP_E_SHARE_LOST) {
            fetch_end(service, event->error, wp_error_text(event->error), NULL);
        }
        return;
    }
    struct wp_arena arena;
    Wp__Share *share = NULL;
    wp_arena_init(&arena, 4096);
    int error =
        wp_schema_decode(&wp__share__descriptor, event->answer.payload, &arena, (ProtobufCMessage **)&share);
    if (!error && share->share.len == WP_SHARE_SIZE) {
        wp_lease_heard(&service->lease, wp_service_boot_ms(service));
        fetch_end(service, WP_OK, "", share->share.data);
        sodium_memzero(share->share.data, share->share.len);
    }
    wp_arena_fini(&arena);
}

static void fetch_event(void *context, const struct wp_connection_event *event)
{
    struct wp_service *service = context;
    if (event->kind == WP_CONNECTION_UP) {
        service->fetched_ms = service->fetched_ms ? service->fetched_ms : event->time_ms;
        share_ask(service);
    } else if (event->kind == WP_CONNECTION_ANSWER) {
        answer_handle(service, event);
    } else if (event->kind == WP_CONNECTION_REFUSED) {
        int error = event->error ? event->error : WP_E_DENIED;
        fetch_end(service, error, wp_refusal_text(error), NULL);
    }
}

static void fetch_offline(void *context, const char *why)
{
    (void)context; /* The dialer retries until wp_share_turn gives up. */
    (void)why;
}

[[nodiscard]] static int fetch_password(void *context, uint64_t time_ms, struct wp_buffer *out)
{
    const struct wp_service *service = context;
    wp_token_time_write(&service->host.files, time_ms);
    return wp_identity_password(service->identity, true, WP_OK, time_ms, out);
}

void wp_share_fetch(struct wp_service *service, const uint8_t proof[WP_PROOF_SIZE], const uint8_t *new_proof,
    wp_share_done *done)
{
    Wp__ShareAsk ask = WP__SHARE_ASK__INIT;
    ask.proof = wp_lend_bytes(proof, WP_PROOF_SIZE);
    ask.new_proof = new_proof ? wp_lend_bytes(new_proof, WP_PROOF_SIZE) : wp_lend_bytes("", 0);
    ask.proved_ms = service->identity->unlock.proved_ms;
    service->fetched_ms = 0;
    service->fetch = (struct wp_share_fetch){
        .done = done, .ask_ms = WP_NEVER, .end_ms = wp_service_boot_ms(service) + WAIT_MS};
    service->fetch.question_size = wp__share_ask__pack(&ask, service->fetch.question);
}

uint64_t wp_share_turn(struct wp_service *service)
{
    struct wp_share_fetch *fetch = &service->fetch;
    uint64_t now_ms = wp_service_boot_ms(service);
    if (!fetch->done) {
        return WP_NEVER;
    }
    if (now_ms >= fetch->end_ms || (fetch->dialed && !service->dialer)) {
        fetch_end(service, WP_E_UNAVAILABLE,
            "cannot reach the server, which is needed to check or change your PIN; check your network and "
            "try again",
            NULL);
        return 0;
    }
    if (!service->dialer) {
        fetch->dialed = true;
        int error = wp_service_dial(service, WP_DIAL_SHARE,
            (struct wp_dialer_config){
                .event = fetch_event, .offline = fetch_offline, .password = fetch_password});
        if (error) {
            fetch_end(service, error, wp_error_text(error), NULL);
            return 0;
        }
    } else if (now_ms >= fetch->ask_ms) {
        share_ask(service);
    }
    return wp_sooner_ms(fetch->ask_ms, fetch->end_ms);
}

/* Whether the device holds a share that the identity file does not contain. */
static bool share_lent(const struct wp_service *service)
{
    const struct wp_identity *identity = service->identity;
    return identity->unlock.pin && identity->unlock.proved && identity->share_known;
}

static uint64_t lease_ms(const struct wp_service *service)
{
    return service->options.settings.lease_s * 1000ull;
}

uint64_t wp_share_end_ms(const struct wp_service *service)
{
    return share_lent(service) ? service->lease.heard_ms + lease_ms(service) : 0;
}

void wp_share_forget(struct wp_service *service)
{
    if (share_lent(service)) {
        sodium_memzero(service->identity->share, sizeof service->identity->share);
        service->identity->share_known = false;
    }
    wp_share_keep(service);
}

void wp_share_lease(struct wp_service *service)
{
    struct wp_clocks clocks = service->host.clocks(service->host.context);
    if (wp_lease_tick(&service->lease, clocks.boot_ms, clocks.awake_ms, service->online)) {
        wp_service_hurry(service);
    }
    uint64_t end_ms = wp_share_end_ms(service);
    if (end_ms && clocks.boot_ms >= end_ms && !service->pins) {
        wp_log(WP_LOG_INFO, "lease_ended", "offline_s=%u", service->options.settings.lease_s);
        wp_service_close(service);
        wp_share_forget(service);
        wp_service_disconnect(
            service, "locked after too long offline; connect to the network and enter your PIN");
    }
}

void wp_share_restore(struct wp_service *service)
{
    struct wp_identity *identity = service->identity;
    struct wp_share_terms terms;
    if (!service->options.keep_share) {
        return;
    }
    if (!identity->unlock.pin || !identity->unlock.proved) {
        service->host.files.remove(service->host.files.context, WP_FILE_SHARE);
    } else if (wp_kept_share_load(&service->kept, &service->host, identity->share, &terms)) {
        identity->share_known = true;
        service->policy.offline_unlock = true; /* Otherwise it would not have been kept. */
        service->wrong = terms.wrong;
        /* Unsigned arithmetic gives the right end even if the lease began before this boot. */
        service->lease.heard_ms =
            wp_sooner_ms(terms.end_ms, wp_service_boot_ms(service) + lease_ms(service)) - lease_ms(service);
    }
}

void wp_share_keep(struct wp_service *service)
{
    bool wanted = service->options.keep_share && service->policy.offline_unlock && share_lent(service) &&
                  service->identity->until_ms == 0 && service->wrong < WP_WRONG_PINS_OFFLINE;
    struct wp_share_terms terms = {wp_share_end_ms(service), service->wrong + service->attempting};
    if (wanted) {
        wp_kept_share_save(&service->kept, &service->host, service->identity->share, &terms);
    } else {
        wp_kept_share_remove(&service->kept, &service->host);
    }
}
