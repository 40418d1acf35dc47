/* 1. Posts go one at a time while the receiver answers at its usual pace. One that takes longer is overtaken.
 * 2. First attempts go before retries. A post that is given up stays with the cluster, which offers it again.
 * 3. `added` belongs to the loop, and `active` to the thread. They exchange posts under the lock.
 * 4. An HTTP client has either a sender and its callbacks, or single requests. Those have no subject and no
 * retry.
 * 5. A response with a final status is judged by what has arrived, however its transfer ends.
 */
#include "bridge/net/http_client.h"

#include <curl/curl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/ca_bundle.h"
#include "base/clock.h"
#include "base/metric.h"
#include "bridge/core/report.h"
#include "bridge/core/senders.h"
#include "node/waker.h"

#define TIMEOUT_MS 5000L
#define REQUEST_TIMEOUT_MS 15000L /* A modem or paging terminal may answer only after it has transmitted. */
#define ATTEMPTS_MAX 4U
#define FIRST_PAUSE_MS 250u /* Each later pause is four times as long. */
/* A post is overtaken after twice the time that the last success took, within these bounds. */
#define PATIENCE_MIN_MS 100U
#define PATIENCE_MAX_MS 1000U
#define RESPONSE_SIZE_MAX 65536u
#define TICK_MS 20
#define IDLE_MS 60000
#define PROBLEM_SIZE 1024U

struct post {
    TAILQ_ENTRY(post) next;
    char subject[WP_UUID_TEXT_SIZE];
    json_int_t sequence;
    struct wp_buffer body;
    bool is_blocked; /* By an earlier post with its subject. */
    unsigned attempts;
    uint64_t due_ms, end_ms;
    struct wp_http_client_request *request; /* NULL for a callback. */
    char problem[128];                      /* Of a request; empty if it succeeded. */
    /* These are set during an attempt. */
    CURL *handle;
    struct curl_slist *headers;
    struct wp_input_copy authority;
    struct wp_buffer response;
    uint64_t started_ms;
};

TAILQ_HEAD(posts, post);

struct wp_http_client {
    const struct wp_bridge_config *config;
    const struct wp_bridge_sender_config *sender;
    const struct wp_adapter *adapter;
    void (*done)(void *context);
    void *context;
    struct wp_waker waker;
    CURL *model; /* Each attempt has a copy. */
    CURLM *multi;
    pthread_t thread;
    struct posts added, active;
    const struct post *latest; /* The attempt that began last, while it lasts. */
    uint64_t patience_ms;
    uv_mutex_t lock; /* For the rest. */
    struct posts flushed, finished;
    bool stopping, owes_done, is_done;
    char problem[PROBLEM_SIZE];
};

/* Reads the token again for each attempt, so that a new one needs no reload. */
[[nodiscard]] static int headers_make(const struct wp_bridge_config *config,
    const struct wp_bridge_sender_config *sender, const char *type, struct curl_slist **headers,
    char *ret_text, size_t text_size)
{
    struct wp_input token = {0};
    int error = wp_bridge_secret_read(config, sender->name, ".callback", &token, ret_text, text_size);
    if (error && error != WP_E_NOT_FOUND) {
        return error;
    }
    char content_type[128], authorization[4200] = "";
    snprintf(content_type, sizeof content_type, "Content-Type: %s", type);
    if (!error) {
        const char *text = token.text + strspn(token.text, " \t\n");
        snprintf(authorization, sizeof authorization, "Authorization: Bearer %.*s", (int)strcspn(text, "\n"),
            text);
    }
    const char *const lines[] = {content_type, "Expect:", authorization};
    bool whole = true;
    for (size_t i = 0; whole && i < (error ? 2u : 3u); i++) {
        struct curl_slist *longer = curl_slist_append(*headers, lines[i]);
        whole = longer != NULL;
        *headers = whole ? longer : *headers;
    }
    explicit_bzero(authorization, sizeof authorization);
    wp_input_free(&token);
    snprintf(ret_text, text_size, "%s", whole ? "" : "out of memory");
    return whole ? WP_OK : WP_E_NOMEM;
}

bool wp_http_client_url_valid(const char *url)
{
    CURLU *parsed = curl_url();
    bool valid = parsed && curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK;
    curl_url_cleanup(parsed);
    return valid;
}

int wp_http_client_check(const struct wp_bridge_config *config, const struct wp_bridge_sender_config *sender,
    char *ret_text, size_t text_size)
{
    bool valid = wp_http_client_url_valid(sender->callback_url);
    if (!valid || (sender->callback_ca[0] && access(sender->callback_ca, R_OK) != 0)) {
        snprintf(ret_text, text_size, "sender \"%s\": %s", sender->name,
            valid ? "the file in callback_ca cannot be read" : "callback_url is not a valid URL");
        return WP_E_CONFIG;
    }
    struct curl_slist *headers = NULL;
    int error = headers_make(config, sender, "", &headers, ret_text, text_size);
    curl_slist_free_all(headers);
    return error;
}

/* What exceeds the limit is not needed to judge a response. */
static size_t on_data(const char *data, size_t size, size_t count, void *context)
{
    struct wp_buffer *response = context;
    return response->size >= RESPONSE_SIZE_MAX || wp_buffer_append(response, data, size * count) == WP_OK
               ? size * count
               : 0;
}

/* Ends the transfer after the headers if the body has no length, as the receiver may never close. */
static size_t on_header(const char *line, size_t size, size_t count, void *handle)
{
    long status = 0;
    struct curl_header *header;
    curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
    bool body_follows = count > 0 && (line[0] == '\r' || line[0] == '\n') && status >= 200 && status != 204;
    if (body_follows && curl_easy_header(handle, "Content-Length", 0, CURLH_HEADER, -1, &header) &&
        curl_easy_header(handle, "Transfer-Encoding", 0, CURLH_HEADER, -1, &header)) {
        return 0;
    }
    return size * count;
}

/* Only a status that blames this request is final. Others may be the receiver's outage or set-up. */
static enum wp_bridge_verdict response_judge(
    const struct wp_http_client *client, long status, struct wp_slice body)
{
    if (status / 100 == 2) {
        return client->adapter->callback_judge ? client->adapter->callback_judge(body) : WP_BRIDGE_ACCEPTED;
    }
    return status == 400 || status == 410 || status == 422 ? WP_BRIDGE_REFUSED : WP_BRIDGE_DEFERRED;
}

static uint64_t now_ms(void)
{
    return wp_clock_mono_us() / 1000;
}

static void attempt_release(struct wp_http_client *client, struct post *post)
{
    if (post->handle) {
        curl_multi_remove_handle(client->multi, post->handle);
        curl_easy_cleanup(post->handle);
    }
    curl_slist_free_all(post->headers);
    wp_input_copy_close(&post->authority);
    wp_buffer_free(&post->response);
    post->handle = NULL;
    post->headers = NULL;
    post->authority.fd = -1;
    if (client->latest == post) {
        client->latest = NULL;
    }
}

static void post_free(struct posts *posts, struct post *post)
{
    TAILQ_REMOVE(posts, post, next);
    wp_buffer_free(&post->body);
    free(post);
}

static struct post *successor_of(const struct post *post)
{
    struct post *later = TAILQ_NEXT(post, next);
    while (later && strcmp(later->subject, post->subject) != 0) {
        later = TAILQ_NEXT(later, next);
    }
    return later;
}

/* Confirming a later event of the page would also confirm this one, so those are given up too. */
static void post_give_up(struct wp_http_client *client, struct post *post)
{
    while (post) {
        struct post *later = successor_of(post);
        post_free(&client->active, post);
        post = later;
    }
}

/* `problem` is empty for a post that was accepted. */
static void attempt_end(
    struct wp_http_client *client, struct post *post, enum wp_bridge_verdict verdict, const char *problem)
{
    static const enum wp_metric counters[] = {[WP_BRIDGE_ACCEPTED] = WP_M_BRIDGE_CALLBACKS,
        [WP_BRIDGE_REFUSED] = WP_M_BRIDGE_CALLBACKS_DROPPED,
        [WP_BRIDGE_DEFERRED] = WP_M_BRIDGE_CALLBACKS_FAILED};
    wp_metric_add(counters[verdict], post->body.size > 0);
    attempt_release(client, post);
    uv_mutex_lock(&client->lock);
    if (problem[0]) {
        (void)snprintf(client->problem, sizeof client->problem, "%s", problem);
    }
    if (verdict != WP_BRIDGE_DEFERRED) {
        struct post *later = successor_of(post);
        if (later) {
            later->is_blocked = false;
        }
        TAILQ_REMOVE(&client->active, post, next);
        TAILQ_INSERT_TAIL(&client->finished, post, next);
    } else if (post->attempts < ATTEMPTS_MAX) {
        post->due_ms = now_ms() + (FIRST_PAUSE_MS << 2 * (post->attempts - 1));
    } else {
        post_give_up(client, post);
    }
    uv_mutex_unlock(&client->lock);
}

static bool authority_set(struct post *post, const char *path)
{
    if (!path[0]) {
        return true;
    }
    curl_easy_setopt(post->handle, CURLOPT_CAPATH, NULL);
    return !curl_easy_setopt(post->handle, CURLOPT_CAINFO, wp_input_copy_open(path, &post->authority));
}

/* Returns false when out of memory. The post's handle must have its URL and body. */
static bool transfer_start(struct wp_http_client *client, struct post *post, const char *ca)
{
    CURL *handle = post->handle;
    bool needs_body =
        post->request ? post->request->expect[0] != '\0' : client->adapter->callback_judge != NULL;
    if (!needs_body) {
        curl_easy_setopt(handle, CURLOPT_HEADERFUNCTION, on_header);
        curl_easy_setopt(handle, CURLOPT_HEADERDATA, handle);
    }
    if (!authority_set(post, ca) || curl_easy_setopt(handle, CURLOPT_HTTPHEADER, post->headers) ||
        curl_easy_setopt(handle, CURLOPT_WRITEDATA, &post->response) ||
        curl_easy_setopt(handle, CURLOPT_PRIVATE, post) || curl_multi_add_handle(client->multi, handle)) {
        return false;
    }
    post->started_ms = now_ms();
    client->latest = post;
    return true;
}

static void request_end(struct wp_http_client *client, struct post *post, const char *problem)
{
    (void)snprintf(post->problem, sizeof post->problem, "%s", problem);
    attempt_release(client, post);
    TAILQ_REMOVE(&client->active, post, next);
    uv_mutex_lock(&client->lock);
    TAILQ_INSERT_TAIL(&client->finished, post, next);
    uv_mutex_unlock(&client->lock);
    wp_waker_wake(&client->waker);
}

static bool request_headers_make(const char *lines, struct curl_slist **headers)
{
    *headers = curl_slist_append(NULL, "Expect:");
    bool is_whole = *headers != NULL;
    for (const char *end; is_whole && (end = strchr(lines, '\n')); lines = end + 1) {
        char *line = strndup(lines, (size_t)(end - lines));
        is_whole = line && curl_slist_append(*headers, line);
        free(line);
    }
    return is_whole;
}

/* libcurl would repeat a request whose reused connection closes, so each has its own. */
static void request_start(struct wp_http_client *client, struct post *post)
{
    const struct wp_http_client_request *request = post->request;
    bool has_body = strcmp(request->method, "GET") != 0;
    CURL *handle = post->handle = curl_easy_duphandle(client->model);
    if (!handle || !request_headers_make(request->headers, &post->headers) ||
        curl_easy_setopt(handle, CURLOPT_URL, request->url) ||
        curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, request->method) ||
        curl_easy_setopt(handle, CURLOPT_FORBID_REUSE, 1L) ||
        curl_easy_setopt(handle, CURLOPT_CONNECTTIMEOUT_MS, TIMEOUT_MS) ||
        curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, REQUEST_TIMEOUT_MS) ||
        (has_body && curl_easy_setopt(handle, CURLOPT_POSTFIELDS, request->body)) ||
        !transfer_start(client, post, request->ca)) {
        request_end(client, post, "out of memory");
    }
}

static void request_judge(struct wp_http_client *client, struct post *post, CURLcode code, long status)
{
    const char *expect = post->request->expect;
    char problem[sizeof post->problem] = "";
    long sent_size = 0;
    curl_easy_getinfo(post->handle, CURLINFO_REQUEST_SIZE, &sent_size);
    post->request->status = (unsigned)status;
    post->request->is_deferred =
        (code && sent_size == 0) || status == 408 || status == 429 || status / 100 == 5;
    if (code) {
        (void)snprintf(problem, sizeof problem, "%s", curl_easy_strerror(code));
    } else if (status / 100 != 2) {
        (void)snprintf(problem, sizeof problem, "HTTP status %ld", status);
    } else if (expect[0] && (post->response.size == 0 ||
                                !memmem(post->response.data, post->response.size, expect, strlen(expect)))) {
        (void)snprintf(problem, sizeof problem, "HTTP status %ld without the expected text", status);
    }
    if (problem[0] && post->request->is_temporary(wp_slice(post->response.data, post->response.size))) {
        post->request->is_deferred = true;
    }
    request_end(client, post, problem);
}

static void attempt_start(struct wp_http_client *client, struct post *post)
{
    char problem[PROBLEM_SIZE];
    post->attempts++;
    if (post->body.size == 0) {
        attempt_end(client, post, WP_BRIDGE_ACCEPTED, "");
        return;
    }
    if (headers_make(client->config, client->sender, client->adapter->callback_type, &post->headers, problem,
            sizeof problem) != WP_OK) {
        attempt_end(client, post, WP_BRIDGE_DEFERRED, problem);
        return;
    }
    CURL *handle = post->handle = curl_easy_duphandle(client->model);
    if (!handle || curl_easy_setopt(handle, CURLOPT_URL, client->sender->callback_url) ||
        curl_easy_setopt(handle, CURLOPT_POSTFIELDS, post->body.data) ||
        curl_easy_setopt(handle, CURLOPT_POSTFIELDSIZE, (long)post->body.size) ||
        !transfer_start(client, post, client->sender->callback_ca)) {
        attempt_end(client, post, WP_BRIDGE_DEFERRED, "out of memory");
    }
}

static void response_handle(struct wp_http_client *client, CURL *handle, CURLcode code)
{
    char *private;
    long status = 0;
    curl_easy_getinfo(handle, CURLINFO_PRIVATE, &private);
    curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
    struct post *post = (void *)private;
    if (status >= 200) {
        code = CURLE_OK;
    }
    if (post->request) {
        request_judge(client, post, code, status);
        return;
    }
    if (code) {
        attempt_end(client, post, WP_BRIDGE_DEFERRED, curl_easy_strerror(code));
        return;
    }
    char problem[64] = "";
    enum wp_bridge_verdict verdict =
        response_judge(client, status, wp_slice(post->response.data, post->response.size));
    if (verdict == WP_BRIDGE_ACCEPTED) {
        client->patience_ms = MIN(MAX(2 * (now_ms() - post->started_ms), PATIENCE_MIN_MS), PATIENCE_MAX_MS);
    } else {
        (void)snprintf(problem, sizeof problem, "not confirmed, with HTTP status %ld", status);
    }
    attempt_end(client, post, verdict, problem);
}

/* Returns the first post that can be tried now, or NULL. */
static struct post *due_find(const struct wp_http_client *client, bool is_retry)
{
    uint64_t time_ms = now_ms();
    struct post *post = TAILQ_FIRST(&client->active);
    while (post &&
           (post->is_blocked || post->handle || post->due_ms > time_ms || (post->attempts > 0) != is_retry)) {
        post = TAILQ_NEXT(post, next);
    }
    return post;
}

/* Takes the flushed posts, and asks for more once all have been tried. Returns false to end the thread. */
static bool posts_exchange(struct wp_http_client *client)
{
    uv_mutex_lock(&client->lock);
    for (struct post *post; (post = TAILQ_FIRST(&client->flushed));) {
        TAILQ_REMOVE(&client->flushed, post, next);
        for (const struct post *at = TAILQ_FIRST(&client->active); at && !post->request;
            at = TAILQ_NEXT(at, next)) {
            post->is_blocked = post->is_blocked || strcmp(at->subject, post->subject) == 0;
        }
        TAILQ_INSERT_TAIL(&client->active, post, next);
    }
    if (client->owes_done && !due_find(client, false)) {
        client->owes_done = false;
        client->is_done = true;
        wp_waker_wake(&client->waker);
    }
    bool running = !client->stopping;
    uv_mutex_unlock(&client->lock);
    return running;
}

/* Starts or gives up the next post. Returns whether there was one. */
static bool next_start(struct wp_http_client *client)
{
    struct post *post = due_find(client, false);
    if (!post) {
        post = due_find(client, true);
    }
    if (!post) {
        return false;
    }
    bool is_late = now_ms() >= post->end_ms;
    if (post->request && is_late) {
        post->request->is_deferred = true;
        request_end(client, post, "not sent, because earlier requests took too long");
    } else if (post->request) {
        request_start(client, post);
    } else if (is_late) {
        post_give_up(client, post);
    } else {
        attempt_start(client, post);
    }
    return true;
}

static void *thread_run(void *context)
{
    struct wp_http_client *client = context;
    for (;;) {
        int count;
        curl_multi_perform(client->multi, &count);
        for (const CURLMsg *message; (message = curl_multi_info_read(client->multi, &count));) {
            response_handle(client, message->easy_handle, message->data.result);
        }
        bool has_room = !client->latest || now_ms() >= client->latest->started_ms + client->patience_ms;
        if (has_room && !posts_exchange(client)) {
            return NULL;
        }
        if (!has_room || !next_start(client)) {
            curl_multi_poll(client->multi, NULL, 0, TAILQ_EMPTY(&client->active) ? IDLE_MS : TICK_MS, NULL);
        }
    }
}

static void on_woken(void *context)
{
    struct wp_http_client *client = context;
    struct posts requests = TAILQ_HEAD_INITIALIZER(requests);
    uv_mutex_lock(&client->lock);
    bool is_done = client->is_done;
    client->is_done = false;
    if (!client->sender) {
        TAILQ_CONCAT(&requests, &client->finished, next);
    }
    uv_mutex_unlock(&client->lock);
    for (struct post *post = TAILQ_FIRST(&requests), *later; post; post = later) {
        later = TAILQ_NEXT(post, next);
        post->request->done(post->request, post->problem[0] ? post->problem : NULL);
        free(post);
    }
    if (is_done) {
        client->done(client->context);
    }
}

static bool handle_prepare(struct wp_http_client *client)
{
    CURL *handle = client->model = curl_easy_init();
    /* An empty proxy overrides the environment. Redirects are off by default. */
    return handle && !curl_easy_setopt(handle, CURLOPT_PROXY, "") &&
           !curl_easy_setopt(handle, CURLOPT_PROTOCOLS_STR, "http,https") &&
           !curl_easy_setopt(handle, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
           !curl_easy_setopt(handle, CURLOPT_CAINFO, wp_ca_bundle_path()) &&
           !curl_easy_setopt(handle, CURLOPT_USERAGENT, "wardpost-bridge/" WP_VERSION) &&
           !curl_easy_setopt(handle, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) &&
           !curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, TIMEOUT_MS) &&
           !curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L) &&
           !curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, on_data);
}

static void client_free(struct wp_http_client *client)
{
    TAILQ_CONCAT(&client->active, &client->added, next);
    TAILQ_CONCAT(&client->active, &client->flushed, next);
    TAILQ_CONCAT(&client->active, &client->finished, next);
    for (struct post *post = TAILQ_FIRST(&client->active), *later; post; post = later) {
        later = TAILQ_NEXT(post, next);
        attempt_release(client, post);
        post_free(&client->active, post);
    }
    curl_multi_cleanup(client->multi);
    curl_easy_cleanup(client->model);
    uv_mutex_destroy(&client->lock);
    free(client);
    curl_global_cleanup();
}

static void thread_end(struct wp_http_client *client)
{
    uv_mutex_lock(&client->lock);
    client->stopping = true;
    uv_mutex_unlock(&client->lock);
    curl_multi_wakeup(client->multi);
    pthread_join(client->thread, NULL);
}

struct wp_http_client *wp_http_client_create(uv_loop_t *loop, const struct wp_bridge_config *config,
    const struct wp_bridge_sender_config *sender, const struct wp_adapter *adapter,
    void (*done)(void *context), void *context)
{
    struct wp_http_client *client = malloc(sizeof *client);
    if (!client || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(client);
        return NULL;
    }
    *client = (struct wp_http_client){.config = config,
        .sender = sender,
        .adapter = adapter,
        .done = done,
        .context = context,
        .multi = curl_multi_init(),
        .patience_ms = PATIENCE_MIN_MS};
    TAILQ_INIT(&client->added);
    TAILQ_INIT(&client->flushed);
    TAILQ_INIT(&client->active);
    TAILQ_INIT(&client->finished);
    uv_mutex_init(&client->lock);
    if (client->multi && handle_prepare(client) &&
        pthread_create(&client->thread, NULL, thread_run, client) == 0) {
        if (wp_waker_init(&client->waker, loop, on_woken, client) == WP_OK) {
            return client;
        }
        thread_end(client);
    }
    client_free(client);
    return NULL;
}

int wp_http_client_add(
    struct wp_http_client *client, const char *subject, json_int_t sequence, struct wp_buffer *body)
{
    struct post *post = malloc(sizeof *post);
    if (!post) {
        wp_buffer_free(body);
        return WP_E_NOMEM;
    }
    *post = (struct post){.sequence = sequence,
        .body = *body,
        .end_ms = now_ms() + (uint64_t)WP_HTTP_CLIENT_BUDGET_S * 1000,
        .authority.fd = -1};
    *body = (struct wp_buffer)WP_BUFFER_INIT;
    (void)snprintf(post->subject, sizeof post->subject, "%s", subject);
    TAILQ_INSERT_TAIL(&client->added, post, next);
    return WP_OK;
}

void wp_http_client_flush(struct wp_http_client *client)
{
    uv_mutex_lock(&client->lock);
    TAILQ_CONCAT(&client->flushed, &client->added, next);
    client->owes_done = true;
    uv_mutex_unlock(&client->lock);
    curl_multi_wakeup(client->multi);
}

bool wp_http_client_collect(struct wp_http_client *client, json_t *sequences, size_t max)
{
    uv_mutex_lock(&client->lock);
    for (struct post *post = TAILQ_FIRST(&client->finished), *later; post && json_array_size(sequences) < max;
        post = later) {
        later = TAILQ_NEXT(post, next);
        json_array_append_new(sequences, json_integer(post->sequence));
        post_free(&client->finished, post);
    }
    bool has_failed = client->problem[0];
    if (has_failed) {
        wp_bridge_report(WP_REPORT_CALLBACK, client->sender->name, NULL, client->problem);
        client->problem[0] = '\0';
    }
    uv_mutex_unlock(&client->lock);
    return has_failed;
}

int wp_http_client_send(struct wp_http_client *client, struct wp_http_client_request *request)
{
    WP_ASSERT(!client->sender);
    struct post *post = malloc(sizeof *post);
    if (!post) {
        return WP_E_NOMEM;
    }
    *post = (struct post){.request = request,
        .end_ms = now_ms() + (uint64_t)WP_HTTP_CLIENT_BUDGET_S * 1000,
        .authority.fd = -1};
    uv_mutex_lock(&client->lock);
    TAILQ_INSERT_TAIL(&client->flushed, post, next);
    uv_mutex_unlock(&client->lock);
    curl_multi_wakeup(client->multi);
    return WP_OK;
}

void wp_http_client_stop(struct wp_http_client *client)
{
    thread_end(client);
    wp_waker_close(&client->waker);
}

void wp_http_client_destroy(struct wp_http_client **client)
{
    if (*client) {
        wp_waker_fini(&(*client)->waker);
        client_free(*client);
        *client = NULL;
    }
}
