/* Runs a device (client/device/service.h) on a libuv loop, with the files of a home directory. The agent and
 * `wardpost enrol` both use it. The loop's thread only. */
#ifndef WP_AGENT_HOST_H
#define WP_AGENT_HOST_H

#include "client/agent/home.h"
#include "client/device/service.h"
#include "client/mqtt/uplink.h"

#define WP_PIN_ADVICE ". To set one, run: wardpost pin"

/* The owner zeroes it, opens `home`, and sets the members up to `stopping`. Callbacks get `context`. */
struct wp_agent_host {
    struct wp_homedir home;
    void *context;
    void (*tell)(void *context, uint64_t program, json_t *line);
    void (*watch)(void *context, uint64_t program); /* Optional, like the next two. */
    json_t *(*warnings)(void *context);
    void (*stopping)(void *context); /* The owner must close its handles. Called once. */

    struct wp_service *service;
    uv_loop_t loop;
    struct wp_uplink uplink;
    uv_timer_t timer;
    uv_prepare_t prepare;
    uv_check_t check;
    struct wp_hash_job *hash_job;
    bool hashing;
    uint64_t boot_id;
    uint64_t boot_start_ms;
    json_t *reply; /* To wp_agent_host_ask. */
    bool stopping_told;
};

/* Creates the service and the loop. The errors of wp_service_create. */
[[nodiscard]] int wp_agent_host_start(
    struct wp_agent_host *host, struct wp_service_options options, char *ret_text, size_t text_size);

/* Sends `request` (taken) as WP_PROGRAM_HOST and runs the loop until the reply comes. WP_OK with a new
 * reference in ret_reply, unless that is NULL; the reply's error with its sentence; WP_E_CLOSED if the
 * service has stopped; or WP_E_INVALID if `request` is NULL. */
[[nodiscard]] int wp_agent_host_ask(
    struct wp_agent_host *host, json_t *request, json_t **ret_reply, char *ret_text, size_t text_size);

/* Runs the loop until the service has stopped and all handles are closed, then destroys the service. The
 * owner closes the loop, which is still alive if a name lookup has not returned. */
void wp_agent_host_run(struct wp_agent_host *host);

#endif
