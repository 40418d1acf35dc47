/* Why: a PIN costs a slow hash, and up to 15 s for an answer of the cluster. Both happen beside the loop,
 * which goes on serving.
 *
 * Invariants:
 *   1. One PIN is at work at a time, with an identity of its own; the service's changes on the loop alone.
 *   2. The cluster is asked on a connection of its own, and a device has one: the service has none meanwhile.
 */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "client/agent/service.h"
#include "client/agent/share.h"

#define WRONG_ALONE 3u    /* PINs that may be wrong before the cluster counts them */
#define WRONG_FREE 5u     /* PINs that may be wrong before waiting begins */
#define WRONG_WAIT_S 300u /* the longest */

struct wp_pin_work { /* sodium_malloc */
    uv_work_t work;
    struct wp_service *service;
    struct wp_pin_work *next;
    uint64_t program;
    struct wp_request request;
    bool change;  /* to the new one */
    bool checked; /* the old one is right */
    char old_pin[WP_PIN_SIZE_MAX + 1], new_pin[WP_PIN_SIZE_MAX + 1];
    uint8_t key[WP_STORE_KEY_SIZE];
    struct wp_identity identity;
    atomic_bool stop;
    int error;
};

/* Each wrong PIN after the first few costs twice the time of the one before. */
static int pin_try(struct wp_service *service, int error, struct wp_request *request)
{
    if (error != WP_E_PIN) {
        service->wrong = error ? service->wrong : 0;
        return error;
    }
    unsigned over = ++service->wrong > WRONG_FREE ? service->wrong - WRONG_FREE : 0;
    if (service->wrong >= WRONG_ALONE && !service->core) {
        wp_service_share_forget(service);
    }
    unsigned wait_s = over == 0 ? 0 : over > 8 ? WRONG_WAIT_S : 1u << over;
    service->try_ms = wp_clock_boot_ms() + wait_s * 1000ull;
    if (wait_s > 0) {
        snprintf(request->text, sizeof request->text, "wrong PIN; try again in %u seconds", wait_s);
    }
    return error;
}

static int pin_wait(const struct wp_service *service, struct wp_request *request)
{
    uint64_t now_ms = wp_clock_boot_ms();
    if (now_ms >= service->try_ms) {
        return WP_OK;
    }
    unsigned wait_s = (unsigned)((service->try_ms - now_ms) / 1000 + 1);
    snprintf(request->text, sizeof request->text, "too many wrong PINs; try again in %u second%s", wait_s,
        wait_s == 1 ? "" : "s");
    return WP_E_RATE;
}

/* Beside the loop. */
static void work_run(uv_work_t *work)
{
    struct wp_pin_work *pin = work->data;
    const struct wp_homedir *home = &pin->service->home;
    char *text = pin->request.text;
    size_t size = sizeof pin->request.text;
    if (pin->checked) {
        pin->error =
            wp_share_pin(home, &pin->identity, pin->old_pin, pin->new_pin, pin->key, &pin->stop, text, size);
        return;
    }
    pin->error = wp_share_unlock(home, &pin->identity, pin->old_pin, pin->key, &pin->stop, text, size);
}

/* The store opens, and the connection begins. */
static int store_open(struct wp_service *service, struct wp_pin_work *pin)
{
    int error = service->core ? WP_OK : wp_service_open_with(service, pin->key);
    if (error) {
        snprintf(pin->request.text, sizeof pin->request.text, "%s", wp_store_error_text(error));
    } else if (!service->online) {
        service->since_ms = wp_service_now_ms(service); /* programs wait for a connection that just begins */
        service->why[0] = '\0';
    }
    return error;
}

static void work_done(uv_work_t *work, int status);

/* The first one that is not over. */
static void work_begin(struct wp_service *service)
{
    struct wp_pin_work *pin = service->pins;
    int error = service->stopping ? WP_E_UNAVAILABLE : pin_wait(service, &pin->request);
    pin->identity = *service->identity;
    pin->error = error;
    if (error || uv_queue_work(&service->loop, &pin->work, work_run, work_done) != 0) {
        work_done(&pin->work, UV_ECANCELED);
    }
}

static void work_end(struct wp_pin_work *pin, int error)
{
    struct wp_service *service = pin->service;
    if (!service->stopping) {
        wp_service_answer(service, pin->program, &pin->request, error);
    }
    json_decref(pin->request.in);
    json_decref(pin->request.out);
    service->pins = pin->next;
    sodium_free(pin);
    if (service->pins) {
        work_begin(service);
    } else {
        wp_service_connect(service);
    }
}

static void work_done(uv_work_t *work, int status)
{
    struct wp_pin_work *pin = work->data;
    struct wp_service *service = pin->service;
    int error = status ? (pin->error ? pin->error : WP_E_NOMEM) : pin->error;
    if (service->refused && !error) { /* the administrator was faster */
        snprintf(pin->request.text, sizeof pin->request.text, "%s", wp_error_text(service->refused));
        error = service->refused;
    } else if (!status && !service->refused) {
        if (!error && (pin->checked || !service->identity->share_known)) {
            wp_lease_heard(&service->lease, wp_clock_boot_ms()); /* the cluster gave the share */
        }
        service->identity->unlock = pin->identity.unlock;
        service->identity->share_known = pin->identity.share_known;
        memcpy(service->identity->share, pin->identity.share, WP_SHARE_SIZE);
    }
    if (!service->core && !service->refused && wp_refusal_bars(error)) {
        wp_service_bar(service, error); /* with the store closed, nothing else asks the cluster */
    }
    if (!status && !pin->checked) {
        error = pin_try(service, error, &pin->request);
    }
    if (!error && pin->change && !pin->checked && !service->stopping) {
        pin->checked = true;
        wp_service_disconnect(service, "the PIN is being changed");
        error = uv_queue_work(&service->loop, &pin->work, work_run, work_done) == 0 ? WP_OK : WP_E_NOMEM;
        if (!error) {
            return;
        }
    } else if (!error && !pin->change && !service->stopping) {
        error = store_open(service, pin);
    }
    work_end(pin, error);
}

static int work_add(struct wp_service *service, uint64_t program, struct wp_request *request,
    const char *old_pin, const char *new_pin)
{
    struct wp_pin_work *pin = sodium_malloc(sizeof *pin), **last = &service->pins;
    if (!pin) {
        return WP_E_NOMEM;
    }
    sodium_memzero(pin, sizeof *pin);
    pin->service = service;
    pin->work.data = pin;
    pin->program = program;
    pin->request = *request;
    json_incref(request->in);
    json_incref(request->out);
    pin->change = new_pin != NULL;
    snprintf(pin->old_pin, sizeof pin->old_pin, "%s", old_pin ? old_pin : "");
    snprintf(pin->new_pin, sizeof pin->new_pin, "%s", new_pin ? new_pin : "");
    while (*last) {
        last = &(*last)->next;
    }
    *last = pin;
    if (service->pins == pin) {
        work_begin(service);
    }
    return WP_PIN_LATER;
}

static const char *member(const struct wp_request *request, const char *name)
{
    const char *text = json_string_value(json_object_get(request->in, name));
    return text ? text : "";
}

int wp_pin_unlock(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    const char *pin = member(request, "pin");
    if (service->core) {
        return WP_OK;
    }
    if (service->refused) {
        wp_service_retry(service);
        snprintf(request->text, sizeof request->text, "%s", wp_error_text(service->refused));
        return service->refused;
    }
    return strlen(pin) > WP_PIN_SIZE_MAX ? WP_E_PIN : work_add(service, program, request, pin, NULL);
}

int wp_pin_change(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    const char *old_pin = member(request, "old"), *new_pin = member(request, "new");
    uint32_t least = service->core ? service->core->pin_length_min : 0;
    json_t *old = json_object_get(request->in, "old");
    if (!json_is_string(json_object_get(request->in, "new")) || (old && !json_is_string(old)) ||
        wp_pin_check(new_pin, least)) {
        snprintf(request->text, sizeof request->text,
            new_pin && strlen(new_pin) > WP_PIN_SIZE_MAX
                ? "the new PIN is too long; nothing was changed"
                : "the new PIN must have at least %u characters; nothing was changed",
            least > WP_PIN_LENGTH_MIN ? least : WP_PIN_LENGTH_MIN);
        return WP_E_INVALID;
    }
    if (!service->core) {
        snprintf(request->text, sizeof request->text, "%s", "unlock the device first, then change its PIN");
        return WP_E_PIN;
    }
    return strlen(old_pin) > WP_PIN_SIZE_MAX ? WP_E_PIN
                                             : work_add(service, program, request, old_pin, new_pin);
}

void wp_pins_stop(struct wp_service *service)
{
    for (struct wp_pin_work *pin = service->pins; pin; pin = pin->next) {
        pin->stop = true;
    }
}
