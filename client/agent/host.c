/* Serves the host interface of a device with libuv. A turn runs before and after each wait for I/O. */
#include "client/agent/host.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "client/agent/server.h"

struct wp_hash_job { /* From sodium_malloc. */
    uv_work_t work;
    char pin[WP_PIN_SIZE_MAX + 1];
    uint8_t salt[WP_PIN_SALT_SIZE];
    uint8_t hash[WP_PIN_HASH_SIZE];
    bool hashed;
};

/* Without the kernel's boot id (random(4)), the start of this process counts as the boot. */
static void boot_identify(struct wp_agent_host *host)
{
    uint8_t id[64];
    uint8_t hash[crypto_generichash_BYTES_MIN];
    ssize_t size = 0;
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        size = read(fd, id, sizeof id);
        close(fd);
    }
    if (size > 0) {
        crypto_generichash(hash, sizeof hash, id, (size_t)size, NULL, 0);
    } else {
        randombytes_buf(hash, sizeof hash);
        host->boot_start_ms = wp_clock_boot_ms() - 1;
    }
    host->boot_id = wp_get_u64le(hash);
}

static struct wp_clocks host_clocks(void *context)
{
    const struct wp_agent_host *host = context;
    return (struct wp_clocks){.boot_id = host->boot_id,
        .boot_ms = wp_clock_boot_ms() - host->boot_start_ms,
        .awake_ms = wp_clock_mono_us() / 1000,
        .wall_ms = wp_clock_wall_ms()};
}

static void hash_run(uv_work_t *work)
{
    const struct wp_agent_host *host = work->data;
    struct wp_hash_job *job = host->hash_job;
    job->hashed = wp_pin_hash(job->pin, job->salt, job->hash) == WP_OK;
}

/* The job is allocated once, so that starting a hash cannot fail. */
static void hash_done(uv_work_t *work, int status)
{
    struct wp_agent_host *host = work->data;
    struct wp_hash_job *job = host->hash_job;
    host->hashing = false;
    sodium_memzero(job->pin, sizeof job->pin);
    uint8_t hash[WP_PIN_HASH_SIZE];
    memcpy(hash, job->hash, sizeof hash);
    sodium_memzero(job->hash, sizeof job->hash);
    wp_service_hashed(host->service, status == 0 && job->hashed ? hash : NULL);
    sodium_memzero(hash, sizeof hash);
}

static void host_hash(void *context, const char *pin, const uint8_t salt[WP_PIN_SALT_SIZE])
{
    struct wp_agent_host *host = context;
    struct wp_hash_job *job = host->hash_job;
    snprintf(job->pin, sizeof job->pin, "%s", pin);
    memcpy(job->salt, salt, sizeof job->salt);
    job->work.data = host;
    host->hashing = true;
    uv_queue_work(&host->loop, &job->work, hash_run, hash_done);
}

static void host_tell(void *context, uint64_t program, json_t *line)
{
    struct wp_agent_host *host = context;
    if (program == WP_PROGRAM_HOST) {
        host->reply = json_incref(line);
        uv_stop(&host->loop); /* Otherwise the loop would go on to wait for I/O. */
    } else {
        host->tell(host->context, program, line);
    }
}

static void host_watch(void *context, uint64_t program)
{
    const struct wp_agent_host *host = context;
    host->watch(host->context, program);
}

static json_t *host_warnings(void *context)
{
    const struct wp_agent_host *host = context;
    return host->warnings(host->context);
}

static void stream_ready(void *context)
{
    const struct wp_agent_host *host = context;
    wp_service_stream_ready(host->service);
}

static void stream_data(void *context, struct wp_slice bytes)
{
    const struct wp_agent_host *host = context;
    wp_service_stream_data(host->service, bytes);
}

static void stream_end(void *context, const struct wp_stream_end *end)
{
    const struct wp_agent_host *host = context;
    wp_service_stream_end(host->service, end);
}

static void timer_due(uv_timer_t *timer)
{
    (void)timer; /* It only ends the wait. */
}

static void turn(struct wp_agent_host *host)
{
    uint64_t delay_ms = wp_service_turn(host->service);
    if (wp_service_stopping(host->service) && !host->stopping_told) {
        host->stopping_told = true;
        if (host->stopping) {
            host->stopping(host->context);
        }
    }
    if (wp_service_stopped(host->service)) {
        uv_close((uv_handle_t *)&host->timer, NULL);
        uv_close((uv_handle_t *)&host->prepare, NULL);
        uv_close((uv_handle_t *)&host->check, NULL);
    } else {
        uv_update_time(&host->loop);
        uv_timer_start(&host->timer, timer_due, delay_ms, 0);
    }
}

static void prepare_due(uv_prepare_t *prepare)
{
    turn(prepare->data);
}

static void check_due(uv_check_t *check)
{
    turn(check->data);
}

int wp_agent_host_start(
    struct wp_agent_host *host, struct wp_service_options options, char *ret_text, size_t text_size)
{
    host->uplink = (struct wp_uplink){
        .loop = &host->loop, .context = host, .ready = stream_ready, .data = stream_data, .end = stream_end};
    const struct wp_host port = {.transport = wp_uplink_transport(&host->uplink),
        .files = wp_homedir_files(&host->home),
        .context = host,
        .clocks = host_clocks,
        .hash = host_hash,
        .tell = host_tell,
        .watch = host->watch ? host_watch : NULL,
        .warnings = host->warnings ? host_warnings : NULL};
    options.folder = host->home.path;
    options.pin_advice = WP_PIN_ADVICE;
    boot_identify(host);
    int error = wp_service_create(&port, &options, &host->service, ret_text, text_size);
    if (error) {
        return error;
    }
    host->hash_job = sodium_malloc(sizeof *host->hash_job);
    if (!host->hash_job || uv_loop_init(&host->loop) != 0) {
        sodium_free(host->hash_job);
        wp_service_destroy(&host->service);
        snprintf(ret_text, text_size, "%s", wp_error_text(WP_E_NOMEM));
        return WP_E_NOMEM;
    }
    uv_timer_init(&host->loop, &host->timer);
    uv_prepare_init(&host->loop, &host->prepare);
    uv_check_init(&host->loop, &host->check);
    host->prepare.data = host;
    host->check.data = host;
    uv_prepare_start(&host->prepare, prepare_due);
    uv_check_start(&host->check, check_due);
    return WP_OK;
}

int wp_agent_host_ask(
    struct wp_agent_host *host, json_t *request, json_t **ret_reply, char *ret_text, size_t text_size)
{
    if (!request) {
        return WP_E_INVALID;
    }
    wp_service_request(host->service, WP_PROGRAM_HOST, request);
    json_decref(request);
    while (!host->reply && !wp_service_stopping(host->service)) {
        uv_run(&host->loop, UV_RUN_ONCE);
    }
    json_t *reply = host->reply;
    host->reply = NULL;
    const char *slug = wp_json_string(reply, "error");
    const char *message = wp_json_string(reply, "message");
    int error = reply ? WP_OK : WP_E_CLOSED;
    if (slug) {
        error = wp_error_find(slug, strlen(slug));
        snprintf(ret_text, text_size, "%s", message ? message : wp_error_text(error));
    }
    if (!error && ret_reply) {
        *ret_reply = reply;
    } else {
        json_decref(reply);
    }
    return error;
}

static void handle_see(uv_handle_t *handle, void *context)
{
    (void)handle;
    *(bool *)context = true;
}

static bool handles_left(uv_loop_t *loop)
{
    bool any = false;
    uv_walk(loop, handle_see, &any);
    return any;
}

void wp_agent_host_run(struct wp_agent_host *host)
{
    while (host->hashing || handles_left(&host->loop)) {
        uv_run(&host->loop, UV_RUN_ONCE);
    }
    wp_service_destroy(&host->service);
    wp_uplink_fini(&host->uplink);
    sodium_free(host->hash_job);
    host->hash_job = NULL;
}
