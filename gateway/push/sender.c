/* The loop allocates and frees every job and lists it in `open`. From `queued` until `done` it belongs to the
 * thread, and the loop reads only its endpoint. */
#include "gateway/push/sender.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "base/error.h"
#include "base/input.h"
#include "base/log.h"
#include "base/metric.h"
#include "gateway/push/encrypt.h"
#include "gateway/push/request.h"
#include "node/fabric/zloop.h"

#define OPEN_MAX 512U
#define OPEN_PER_ORIGIN_MAX 128U
#define LOG_GAP_MS 1000U

struct job {
    LIST_ENTRY(job) open;
    STAILQ_ENTRY(job) next;
    struct wp_gateway *gateway;
    struct wp_push_request request;
    Wp__PushReply reply;
    const char *reason;
};
STAILQ_HEAD(push_jobs, job);

struct wp_push_sender {
    const struct wp_gateway_config *config;
    struct wp_vapid *vapid;
    struct wp_input authorities;
    CURLM *multi;
    struct wp_push_sockets sockets; /* Belongs to the thread. */
    uv_async_t *async;
    LIST_HEAD(, job) open;
    uint32_t open_count;
    uint64_t log_at_ms;
    pthread_t thread;
    bool running;         /* Atomic. */
    pthread_mutex_t lock; /* For the two queues. */
    struct push_jobs queued, done;
};

static void job_put(struct wp_push_sender *sender, struct push_jobs *queue, struct job *job)
{
    pthread_mutex_lock(&sender->lock);
    STAILQ_INSERT_TAIL(queue, job, next);
    pthread_mutex_unlock(&sender->lock);
}

static struct job *job_take(struct wp_push_sender *sender, struct push_jobs *queue)
{
    pthread_mutex_lock(&sender->lock);
    struct job *job = STAILQ_FIRST(queue);
    if (job) {
        STAILQ_REMOVE_HEAD(queue, next);
    }
    pthread_mutex_unlock(&sender->lock);
    return job;
}

static void job_end(struct wp_push_sender *sender, struct job *job, CURLcode code)
{
    if (job->request.handle) {
        curl_multi_remove_handle(sender->multi, job->request.handle);
    }
    job->reason = wp_push_request_end(&job->request, code, &job->reply);
}

static void job_return(struct wp_push_sender *sender, struct job *job, CURLcode code)
{
    job_end(sender, job, code);
    job_put(sender, &sender->done, job);
    uv_async_send(sender->async);
}

static void *thread_run(void *context)
{
    struct wp_push_sender *sender = context;
    const struct curl_blob authorities = {
        sender->authorities.text, sender->authorities.size, CURL_BLOB_NOCOPY};
    while (__atomic_load_n(&sender->running, __ATOMIC_ACQUIRE)) {
        for (struct job *job; (job = job_take(sender, &sender->queued));) {
            if (!wp_push_request_begin(
                    &job->request, sender->config->push.proxy, authorities, sender->vapid) ||
                curl_easy_setopt(job->request.handle, CURLOPT_PRIVATE, job) ||
                curl_multi_add_handle(sender->multi, job->request.handle)) {
                job_return(sender, job, CURLE_FAILED_INIT);
            }
        }
        int count = 0;
        curl_multi_perform(sender->multi, &count);
        for (const CURLMsg *message; (message = curl_multi_info_read(sender->multi, &count));) {
            void *job = NULL;
            curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &job);
            job_return(sender, job, message->data.result);
        }
        curl_multi_poll(sender->multi, NULL, 0, 1000, NULL);
    }
    return NULL;
}

static void job_free(struct wp_push_sender *sender, struct job *job)
{
    LIST_REMOVE(job, open);
    wp_metric_set(WP_M_PUSH_OPEN, --sender->open_count);
    wp__push__free_unpacked(job->request.push, NULL);
    free(job);
}

/* The endpoint's path is a secret, so only its origin is logged. */
static void job_report(struct wp_push_sender *sender, const struct job *job)
{
    static const enum wp_metric counters[] = {[WP__PUSH_STATE__PUSH_OFF] = WP_M_PUSH_DEFERRED,
        [WP__PUSH_STATE__PUSH_ON] = WP_M_PUSH_TAKEN,
        [WP__PUSH_STATE__PUSH_GONE] = WP_M_PUSH_GONE,
        [WP__PUSH_STATE__PUSH_REFUSED] = WP_M_PUSH_REFUSED,
        [WP__PUSH_STATE__PUSH_UNREACHABLE] = WP_M_PUSH_FAILED};
    uint64_t now_ms = uv_now(sender->async->loop);
    wp_metric_add(counters[job->reply.outcome], 1);
    if (job->reply.outcome >= WP__PUSH_STATE__PUSH_REFUSED && now_ms >= sender->log_at_ms) {
        char quoted[2 * WP_PUSH_REASON_SIZE];
        sender->log_at_ms = now_ms + LOG_GAP_MS;
        wp_log(WP_LOG_WARN, "push_failed", "service=%s status=%u reason=%s", job->request.endpoint.origin,
            job->reply.http_status, wp_log_quote(job->reason, quoted, sizeof quoted));
    }
    wp_gateway_push_done(job->gateway, &job->reply);
}

static void on_done(uv_async_t *async)
{
    struct wp_push_sender *sender = async->data;
    for (struct job *job; (job = job_take(sender, &sender->done));) {
        job_report(sender, job);
        job_free(sender, job);
    }
}

/* Routine wake-ups may use half of each limit, and the last quarter is kept for STAT. */
static bool has_room(const struct wp_push_sender *sender, const char *origin, Wp__PushKind kind)
{
    uint32_t quarters = kind == WP__PUSH_KIND__PUSH_STAT ? 4 : 3;
    quarters -= kind == WP__PUSH_KIND__PUSH_ROUTINE;
    uint32_t same = 0;
    for (const struct job *job = LIST_FIRST(&sender->open); job; job = LIST_NEXT(job, open)) {
        same += strcmp(job->request.endpoint.origin, origin) == 0;
    }
    return sender->open_count < OPEN_MAX / 4 * quarters && same < OPEN_PER_ORIGIN_MAX / 4 * quarters;
}

static bool job_start(struct wp_push_sender *sender, const struct job *draft, const Wp__Push *push)
{
    uint8_t *packed = malloc(wp__push__get_packed_size(push));
    Wp__Push *copy = packed ? wp__push__unpack(NULL, wp__push__pack(push, packed), packed) : NULL;
    struct job *job = copy ? malloc(sizeof *job) : NULL;
    free(packed);
    if (!job) {
        wp__push__free_unpacked(copy, NULL);
        return false;
    }
    *job = *draft;
    job->request.push = copy;
    job->request.sockets = &sender->sockets;
    job->reply.ticket = copy->ticket;
    LIST_INSERT_HEAD(&sender->open, job, open);
    wp_metric_set(WP_M_PUSH_OPEN, ++sender->open_count);
    job_put(sender, &sender->queued, job);
    curl_multi_wakeup(sender->multi);
    return true;
}

/* The host is checked again, because the list may have changed since the device subscribed. */
static void port_send(void *context, struct wp_gateway *gateway, const Wp__Push *push)
{
    struct wp_push_sender *sender = context;
    struct job job = {.gateway = gateway, .reply = WP__PUSH_REPLY__INIT, .request.endpoint.origin = "-"};
    job.reply.ticket = push->ticket;
    if ((unsigned)push->kind > WP__PUSH_KIND__PUSH_STAT || !wp_push_subscription_valid(push->subscription) ||
        !wp_push_endpoint_allowed(
            push->subscription->endpoint, sender->config->push.hosts, &job.request.endpoint)) {
        job.reply.outcome = WP__PUSH_STATE__PUSH_REFUSED;
        job.reason = "the host is not in push.hosts";
    } else if (has_room(sender, job.request.endpoint.origin, push->kind) && job_start(sender, &job, push)) {
        return;
    }
    job_report(sender, &job);
}

[[nodiscard]] static int port_check(void *context, const Wp__PushSubscription *subscription)
{
    const struct wp_push_sender *sender = context;
    struct wp_push_endpoint endpoint;
    if (!wp_push_subscription_valid(subscription) || !wp_push_key_valid(subscription->key.data)) {
        return WP_E_INVALID;
    }
    return wp_push_endpoint_allowed(subscription->endpoint, sender->config->push.hosts, &endpoint)
               ? WP_OK
               : WP_E_DENIED;
}

struct wp_push_port wp_push_sender_port(struct wp_push_sender *sender)
{
    if (!sender) {
        return (struct wp_push_port){0};
    }
    struct wp_push_port port = {.context = sender, .check = port_check, .send = port_send};
    memcpy(port.server_key, wp_vapid_public_key(sender->vapid), sizeof port.server_key);
    return port;
}

[[nodiscard]] static int files_load(struct wp_push_sender *sender, char *ret_text, size_t text_size)
{
    const char *path = sender->config->push.ca_file;
    if (path[0] && (wp_input_read(path, WP_INPUT_SIZE_MAX, &sender->authorities) ||
                       !strstr(sender->authorities.text, "-----BEGIN CERTIFICATE-----"))) {
        (void)snprintf(ret_text, text_size, "push.ca_file \"%s\": %s", path,
            sender->authorities.text ? "no PEM certificate found" : strerror(errno));
        return WP_E_CONFIG;
    }
    return wp_vapid_create(
        sender->config->push.key_file, sender->config->push.contact, &sender->vapid, ret_text, text_size);
}

[[nodiscard]] static int thread_start(struct wp_push_sender *sender, uv_loop_t *loop)
{
    sender->multi = curl_global_init(CURL_GLOBAL_DEFAULT) ? NULL : curl_multi_init();
    uv_async_t *async = sender->multi ? malloc(sizeof *async) : NULL;
    if (!async || uv_async_init(loop, async, on_done)) {
        free(async);
        return WP_E_NOMEM;
    }
    async->data = sender;
    sender->async = async;
    sender->running = true;
    if (pthread_create(&sender->thread, NULL, thread_run, sender)) {
        sender->running = false;
        return WP_E_NOMEM;
    }
    return WP_OK;
}

/* A start only warns: the gateway is needed for messages, and other push services accept such a contact. */
[[nodiscard]] static int contact_check(const char *contact, bool starting, char *ret_text, size_t text_size)
{
    if (wp_push_contact_valid(contact)) {
        return WP_OK;
    }
    if (starting) {
        wp_log(WP_LOG_WARN, "push_contact_warning", "reason=\"push.contact " WP_PUSH_CONTACT_RULE "\"");
        return WP_OK;
    }
    (void)snprintf(ret_text, text_size, "push.contact " WP_PUSH_CONTACT_RULE);
    return WP_E_CONFIG;
}

int wp_push_sender_create(const struct wp_gateway_config *config, uv_loop_t *loop,
    struct wp_push_sender **ret_sender, char *ret_text, size_t text_size)
{
    if (!config->push.key_file[0]) {
        return WP_OK;
    }
    struct wp_push_sender *sender = calloc(1, sizeof *sender);
    if (!sender) {
        return WP_E_NOMEM;
    }
    sender->config = config;
    pthread_mutex_init(&sender->lock, NULL);
    STAILQ_INIT(&sender->queued);
    STAILQ_INIT(&sender->done);
    int error = files_load(sender, ret_text, text_size);
    error = error ? error : contact_check(config->push.contact, loop != NULL, ret_text, text_size);
    error = error || !loop ? error : thread_start(sender, loop);
    if (error || !loop) {
        wp_push_sender_destroy(&sender);
        return error;
    }
    *ret_sender = sender;
    return WP_OK;
}

void wp_push_sender_destroy(struct wp_push_sender **sender)
{
    struct wp_push_sender *taken = *sender;
    if (!taken) {
        return;
    }
    if (__atomic_exchange_n(&taken->running, false, __ATOMIC_ACQ_REL)) {
        curl_multi_wakeup(taken->multi);
        pthread_join(taken->thread, NULL);
    }
    for (struct job *job = LIST_FIRST(&taken->open), *next; job; job = next) {
        next = LIST_NEXT(job, open);
        job_end(taken, job, CURLE_ABORTED_BY_CALLBACK);
        job_free(taken, job);
    }
    if (taken->multi) {
        curl_multi_cleanup(taken->multi);
        curl_global_cleanup();
    }
    if (taken->async) {
        uv_close((uv_handle_t *)taken->async, wp_handle_free);
    }
    wp_push_sockets_fini(&taken->sockets);
    wp_vapid_destroy(&taken->vapid);
    wp_input_free(&taken->authorities);
    pthread_mutex_destroy(&taken->lock);
    free(taken);
    *sender = NULL;
}
