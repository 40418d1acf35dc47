/* The requests `unlock`, `pin` and `biometric`. Each takes a slow hash and perhaps an answer of the cluster,
 * while other requests are served:
 *
 *     hash the PIN -> fetch the share, unless it is known -> unseal the store's key
 *       unlock:    open the store
 *       pin:       hash the new PIN -> give the cluster its proof -> seal the key again, write the identity
 *       biometric: seal the hash, write the identity
 *
 * An unlock with an authenticator's secret unseals the hash in place of the first step.
 *
 * Invariants:
 *   1. One PIN is tried at a time, and each is one attempt, since the cluster counts wrong ones.
 *   2. After an error the old PIN holds.
 *   3. A wrong secret says nothing about the PIN, so it is no attempt. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/input.h"
#include "client/device/service_internal.h"

#define WRONG_FREE 5u     /* Wrong PINs before waiting begins. */
#define WRONG_WAIT_S 300u /* The longest wait. */
#define QUEUE_MAX 64u

enum purpose { UNLOCK, UNLOCK_BY_SECRET, CHANGE, BIOMETRIC_ON };

struct wp_pin_work { /* From sodium_malloc. */
    struct wp_pin_work *next;
    struct wp_running running;
    enum purpose purpose;
    uint8_t secret[WP_BIOMETRIC_SECRET_SIZE];
    char old_pin[WP_PIN_SIZE_MAX + 1], new_pin[WP_PIN_SIZE_MAX + 1];
    uint8_t old_hash[WP_PIN_HASH_SIZE], new_hash[WP_PIN_HASH_SIZE];
    uint8_t key[WP_STORE_KEY_SIZE];
    struct wp_unlock unlock; /* For the new PIN. */
};

static void work_free(struct wp_service *service)
{
    struct wp_pin_work *work = service->pins;
    service->pins = work->next;
    service->attempting = false;
    wp_running_end(&work->running);
    sodium_free(work);
}

static void work_begin(struct wp_service *service);

/* `why` may be NULL. */
static void work_end(struct wp_service *service, int error, const char *why)
{
    struct wp_running *running = &service->pins->running;
    if (error && why) {
        wp_request_refuse(&running->request, error, "%s", why);
    }
    if (!service->core && !service->refused && wp_refusal_bars(error)) {
        wp_service_bar(service, error); /* With the store closed, nothing else asks the cluster. */
    }
    wp_service_answer(service, running->program, &running->request, error);
    work_free(service);
    if (service->pins) {
        work_begin(service);
    } else {
        wp_service_connect(service);
    }
}

/* Ends the work if the hash has failed, or if the administrator has barred the device meanwhile. */
static bool hash_handle(struct wp_service *service, const uint8_t *hash, uint8_t ret_hash[WP_PIN_HASH_SIZE])
{
    if (!hash || service->refused) {
        work_end(service, service->refused ? service->refused : WP_E_NOMEM, NULL);
        return false;
    }
    memcpy(ret_hash, hash, WP_PIN_HASH_SIZE);
    return true;
}

static void change_save(struct wp_service *service, int error, const char *why, const uint8_t *share)
{
    struct wp_pin_work *work = service->pins;
    struct wp_identity *identity = service->identity;
    if (!error) {
        work->unlock.proved_ms = work->unlock.proved ? service->fetched_ms : 0;
        if (work->unlock.pin) {
            work->unlock.biometric = identity->unlock.biometric;
            wp_biometric_seal(&work->unlock.biometric, work->new_hash);
        }
        error = wp_identity_reseal(
            &service->host.files, identity, &work->unlock, work->new_hash, share, work->key);
        why = NULL;
    }
    work_end(service, error, why);
}

static void change_hashed(struct wp_service *service, const uint8_t *hash)
{
    struct wp_pin_work *work = service->pins;
    const struct wp_identity *identity = service->identity;
    if (!hash_handle(service, hash, work->new_hash)) {
        return;
    }
    if (!work->unlock.pin && !identity->unlock.proved) {
        change_save(service, WP_OK, NULL, identity->share);
        return;
    }
    /* The old proof goes along even the first time: if the answer is lost, the home knows only that one. */
    uint8_t proofs[2][WP_PROOF_SIZE];
    wp_unlock_prove(&identity->unlock, work->old_hash, proofs[0]);
    wp_unlock_prove(&work->unlock, work->new_hash, proofs[1]);
    work->unlock.proved = true;
    wp_service_disconnect(service, "the PIN is being changed");
    wp_share_fetch(service, proofs[0], proofs[1], change_save);
    sodium_memzero(proofs, sizeof proofs);
}

/* After the first few, each wrong PIN costs twice the wait of the one before. */
static void wrong_count(struct wp_service *service)
{
    unsigned over = ++service->wrong > WRONG_FREE ? service->wrong - WRONG_FREE : 0;
    unsigned wait_s = WRONG_WAIT_S;
    if (over <= 8) {
        wait_s = over == 0 ? 0 : 1u << over;
    }
    service->attempting = false;
    service->try_ms = wp_service_boot_ms(service) + wait_s * 1000ull;
    if (service->wrong >= WP_WRONG_PINS_OFFLINE && service->core && service->pins->purpose == UNLOCK) {
        /* A lock screen over an open store allows no more guesses than a closed store. */
        wp_service_close(service);
        wp_service_disconnect(service, "enter your PIN to reconnect");
    }
    if (service->wrong >= WP_WRONG_PINS_OFFLINE && !service->core) {
        wp_share_forget(service);
    }
    if (wait_s > 0) {
        wp_request_refuse(
            &service->pins->running.request, WP_E_PIN, "wrong PIN; try again in %u seconds", wait_s);
    }
    work_end(service, WP_E_PIN, NULL);
}

static void store_open(struct wp_service *service)
{
    int error = service->core ? WP_OK : wp_service_open_with(service, service->pins->key);
    if (!error && !service->online) {
        service->since_ms = wp_service_now_ms(service); /* Programs wait for a connection that just begins. */
        service->why[0] = '\0';
    }
    work_end(service, error, wp_store_error_text(error));
}

static void biometric_save(struct wp_service *service)
{
    const struct wp_pin_work *work = service->pins;
    if (!service->identity->unlock.pin) {
        work_end(service, WP_E_INVALID, "set a PIN first");
        return;
    }
    struct wp_biometric biometric;
    wp_biometric_begin(&biometric, wp_request_text(&work->running.request, "credential"), work->secret);
    wp_biometric_seal(&biometric, work->old_hash);
    work_end(service, wp_identity_biometric_set(&service->host.files, service->identity, &biometric), NULL);
}

static void key_unseal(struct wp_service *service)
{
    struct wp_pin_work *work = service->pins;
    const struct wp_identity *identity = service->identity;
    if (wp_unlock_open(&identity->unlock, work->old_hash, identity->share, work->key) != WP_OK) {
        wrong_count(service);
        return;
    }
    service->wrong = 0;
    service->attempting = false;
    wp_identity_prove(service->identity, work->old_hash);
    if (work->purpose == BIOMETRIC_ON) {
        biometric_save(service);
    } else if (work->purpose == CHANGE) {
        wp_unlock_begin(&work->unlock, work->new_pin);
        wp_service_hash(service, &work->unlock, work->new_pin, change_hashed);
    } else {
        store_open(service);
    }
}

static void share_fetched(struct wp_service *service, int error, const char *why, const uint8_t *share)
{
    if (service->obstacle || wp_refusal_hinders(error)) {
        service->obstacle = wp_refusal_hinders(error) ? error : WP_OK;
        snprintf(service->why, sizeof service->why, "%s", service->obstacle ? why : "");
    }
    if (error == WP_E_PIN) {
        wrong_count(service);
    } else if (error) {
        work_end(service, error, why);
    } else {
        memcpy(service->identity->share, share, WP_SHARE_SIZE);
        service->identity->share_known = true;
        key_unseal(service);
    }
}

static void old_hashed(struct wp_service *service, const uint8_t *hash)
{
    struct wp_pin_work *work = service->pins;
    if (!hash_handle(service, hash, work->old_hash)) {
        return;
    }
    if (service->identity->share_known) {
        key_unseal(service);
        return;
    }
    uint8_t proof[WP_PROOF_SIZE];
    wp_unlock_prove(&service->identity->unlock, work->old_hash, proof);
    if (service->doubts && !service->core) { /* The fetch asks the same, and needs the dialer. */
        wp_service_disconnect(service, "the PIN is being checked");
    }
    wp_share_fetch(service, proof, NULL, share_fetched);
    sodium_memzero(proof, sizeof proof);
}

static void hash_unseal(struct wp_service *service)
{
    uint8_t hash[WP_PIN_HASH_SIZE];
    if (wp_biometric_open(&service->identity->unlock.biometric, service->pins->secret, hash)) {
        old_hashed(service, hash);
    } else {
        work_end(service, WP_E_DENIED, "this secret does not unlock the device; enter your PIN");
    }
    sodium_memzero(hash, sizeof hash);
}

static void work_begin(struct wp_service *service)
{
    struct wp_pin_work *work = service->pins;
    const struct wp_unlock *unlock = &service->identity->unlock;
    uint64_t now_ms = wp_service_boot_ms(service);
    if (now_ms < service->try_ms) {
        unsigned wait_s = (unsigned)((service->try_ms - now_ms) / 1000 + 1);
        wp_request_refuse(&work->running.request, WP_E_RATE, "too many wrong PINs; try again in %u second%s",
            wait_s, wait_s == 1 ? "" : "s");
        work_end(service, WP_E_RATE, NULL);
        return;
    }
    if (work->purpose == UNLOCK_BY_SECRET) {
        hash_unseal(service);
        return;
    }
    if (unlock->tidy) { /* What an editor adds to a file is removed, unless the real PIN may contain it. */
        wp_input_tidy(work->old_pin, strlen(work->old_pin));
    }
    service->attempting = true;
    wp_share_keep(service); /* Ending the process before the result must not give a free attempt. */
    wp_service_hash(service, unlock, work->old_pin, old_hashed);
}

static bool secret_read(const struct wp_request *request, uint8_t ret_secret[WP_BIOMETRIC_SECRET_SIZE])
{
    const char *hex = wp_request_text(request, "secret");
    size_t size = 0;
    return hex &&
           sodium_hex2bin(ret_secret, WP_BIOMETRIC_SECRET_SIZE, hex, strlen(hex), NULL, &size, NULL) == 0 &&
           size == WP_BIOMETRIC_SECRET_SIZE;
}

[[nodiscard]] static int work_add(
    struct wp_service *service, uint64_t program, struct wp_request *request, enum purpose purpose)
{
    const char *old_pin = wp_request_text(request, purpose == CHANGE ? "old" : "pin");
    const char *new_pin = purpose == CHANGE ? wp_request_text(request, "new") : NULL;
    if (old_pin && strlen(old_pin) > WP_PIN_SIZE_MAX) {
        return WP_E_PIN;
    }
    struct wp_pin_work **last = &service->pins;
    unsigned count = 0;
    for (; *last; last = &(*last)->next) {
        count++;
    }
    if (count >= QUEUE_MAX) {
        return WP_E_FULL;
    }
    struct wp_pin_work *work = sodium_malloc(sizeof *work);
    if (!work) {
        return WP_E_NOMEM;
    }
    *work = (struct wp_pin_work){.purpose = purpose};
    if ((purpose == UNLOCK_BY_SECRET || purpose == BIOMETRIC_ON) && !secret_read(request, work->secret)) {
        sodium_free(work);
        return wp_request_refuse(request, WP_E_INVALID, "\"secret\" must be 64 hexadecimal digits");
    }
    work->running = wp_running_begin(program, request);
    snprintf(work->old_pin, sizeof work->old_pin, "%s", old_pin ? old_pin : "");
    snprintf(work->new_pin, sizeof work->new_pin, "%s", new_pin ? new_pin : "");
    *last = work;
    if (service->pins == work) {
        work_begin(service);
    }
    return WP_REPLY_LATER;
}

int wp_pin_unlock(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    bool check = service->identity->unlock.pin && json_is_true(json_object_get(request->in, "check"));
    if (service->core && !check) {
        return WP_OK;
    }
    if (service->refused) {
        wp_service_retry(service);
        return service->refused;
    }
    return work_add(
        service, program, request, json_object_get(request->in, "secret") ? UNLOCK_BY_SECRET : UNLOCK);
}

int wp_pin_change(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    const char *old_pin = wp_request_text(request, "old");
    const char *new_pin = wp_request_text(request, "new");
    uint32_t least = wp_service_pin_length_min(service);
    if (new_pin && strlen(new_pin) > WP_PIN_SIZE_MAX) {
        return wp_request_refuse(request, WP_E_INVALID, "the new PIN is too long; nothing was changed");
    }
    if (!new_pin || (!old_pin && json_object_get(request->in, "old")) || wp_pin_check(new_pin, least)) {
        return wp_request_refuse(request, WP_E_INVALID,
            "the new PIN must have at least %u characters; nothing was changed", least);
    }
    if (!service->core) {
        return wp_request_refuse(request, WP_E_PIN, "unlock the device first, then change its PIN");
    }
    if (!new_pin[0] && wp_service_pin_required(service)) {
        return wp_request_refuse(
            request, WP_E_PIN_REQUIRED, "%s; nothing was changed", wp_error_text(WP_E_PIN_REQUIRED));
    }
    return work_add(service, program, request, CHANGE);
}

int wp_pin_biometric(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    static const struct wp_biometric off;
    const json_t *credential = json_object_get(request->in, "credential");
    if (!service->core) {
        return wp_request_refuse(request, WP_E_PIN, "unlock the device first");
    }
    if (!credential) {
        return wp_identity_biometric_set(&service->host.files, service->identity, &off);
    }
    if (service->identity->until_ms != 0) {
        return wp_request_refuse(request, WP_E_DENIED, "a shared device unlocks only with its PIN");
    }
    if (json_string_length(credential) == 0 || json_string_length(credential) > WP_BIOMETRIC_CREDENTIAL_MAX) {
        return wp_request_refuse(request, WP_E_INVALID, "\"credential\" must be a text of 1 to %u bytes",
            WP_BIOMETRIC_CREDENTIAL_MAX);
    }
    return work_add(service, program, request, BIOMETRIC_ON);
}

void wp_pins_free(struct wp_service *service)
{
    while (service->pins) {
        work_free(service);
    }
}
