#include "ctl/access/poll.h"

#include "base/clock.h"
#include "base/error.h"

#define PAUSE_MS 250U
#define FIRST_TIMEOUT_MS 3000L /* Short, so that a hung router does not hold up the others' answers. */
#define RETRY_TIMEOUT_MS 15000L

/* Whether to try again after `error`; pauses if so. */
static bool retry(struct ctl_poll *poll, int error)
{
    if (error != WP_E_CLOSED) {
        poll->connected = true;
    }
    bool transient = ctl_exit_of(error) == CTL_TEMPORARY || error == WP_E_CLOSED;
    if (!transient || !poll->connected || wp_clock_mono_us() >= poll->end_us) {
        return false;
    }
    wp_clock_sleep_ms(PAUSE_MS);
    return true;
}

int ctl_poll_get(struct ctl_poll *poll, const char *path, json_t **ret_answer)
{
    struct ctl_access *access = poll->access;
    int error;
    do {
        error =
            wp_operator_call(access->op, "GET", path, NULL, ret_answer, access->text, sizeof access->text);
    } while (retry(poll, error));
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", access->text);
    }
    return CTL_OK;
}

int ctl_poll_all(struct ctl_poll *poll, const char *path, json_t **ret_answers)
{
    struct ctl_access *access = poll->access;
    json_t *answers = json_array();
    long timeout_ms = FIRST_TIMEOUT_MS;
    int error = WP_E_CLOSED;
    do {
        for (unsigned i = 0; i < wp_operator_router_count(access->op); i++) {
            json_t *answer = NULL;
            error = wp_operator_call_router(
                access->op, i, timeout_ms, "GET", path, NULL, &answer, access->text, sizeof access->text);
            poll->connected |= error != WP_E_CLOSED;
            if (!error && json_array_append_new(answers, answer) != 0) {
                error = WP_E_NOMEM;
            }
        }
        if (json_array_size(answers) > 0) {
            *ret_answers = answers;
            return CTL_OK;
        }
        timeout_ms = RETRY_TIMEOUT_MS;
    } while (retry(poll, error));
    json_decref(answers);
    return ctl_fail(ctl_exit_of(error), "%s", access->text);
}
