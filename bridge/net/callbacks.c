/* One cycle: ask for changes, give them to the HTTP client, and wait until it has room for more. Each
 * question confirms what has been posted by then. At any time, exactly one of the timer, the question and the
 * HTTP client is awaited. */
#include "bridge/net/callbacks.h"

#include <stdlib.h>

#include "bridge/net/http_client.h"

#define POLL_MS 500u
#define CHANGES_MAX 16U
#define CONFIRMED_MAX 64U /* In one question. */
#define HOLD_S (WP_HTTP_CLIENT_BUDGET_S + 10u)

struct wp_callbacks {
    struct wp_bridge_batch batch; /* First, so that the batch leads back here. */
    struct wp_bridge_outcome outcome;
    const struct wp_bridge_host *host;
    struct wp_bridge_sender *sender;
    const struct wp_adapter *adapter;
    struct wp_http_client *client;
    uv_timer_t timer;
    json_t *confirmed; /* Sequence numbers that the cluster has yet to hear of. */
};

static void on_timer(uv_timer_t *timer);

static void on_posted(void *context)
{
    struct wp_callbacks *callbacks = context;
    bool has_failed = wp_http_client_collect(callbacks->client, callbacks->confirmed, CONFIRMED_MAX);
    uv_timer_start(&callbacks->timer, on_timer, has_failed ? POLL_MS : 0, 0);
}

static bool change_add(struct wp_callbacks *callbacks, json_t *change)
{
    const char *id = json_string_value(json_object_get(change, "id"));
    struct wp_buffer body = WP_BUFFER_INIT;
    if (!id || callbacks->adapter->callback(callbacks->sender->config, change, &body) != WP_OK) {
        wp_buffer_free(&body);
        return false;
    }
    json_int_t sequence = json_integer_value(json_object_get(change, "sequence"));
    return wp_http_client_add(callbacks->client, id, sequence, &body) == WP_OK;
}

static void on_answer(struct wp_bridge_batch *batch)
{
    struct wp_callbacks *callbacks = (struct wp_callbacks *)batch;
    size_t count = 0;
    if (callbacks->outcome.verdict == WP_BRIDGE_ACCEPTED) {
        json_array_clear(callbacks->confirmed);
        const json_t *changes = json_object_get(callbacks->outcome.reply, "changes");
        while (count < json_array_size(changes) && change_add(callbacks, json_array_get(changes, count))) {
            count++;
        }
        json_decref(callbacks->outcome.reply);
    }
    if (count > 0) {
        wp_http_client_flush(callbacks->client);
    } else {
        uv_timer_start(&callbacks->timer, on_timer, POLL_MS, 0);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct wp_callbacks *callbacks = timer->data;
    wp_http_client_collect(callbacks->client, callbacks->confirmed, CONFIRMED_MAX);
    json_t *question = json_pack(
        "{s:O, s:i, s:i}", "confirm", callbacks->confirmed, "count", (int)CHANGES_MAX, "hold_s", (int)HOLD_S);
    char *text = json_dumps(question, JSON_COMPACT);
    json_decref(question);
    if (!text) {
        uv_timer_start(timer, on_timer, POLL_MS, 0);
        return;
    }
    const struct wp_bridge_page page = {
        .action = WP_BRIDGE_ASK, .method = "changes", .text = wp_text_slice(text)};
    callbacks->outcome = (struct wp_bridge_outcome){.verdict = WP_BRIDGE_PENDING};
    callbacks->batch =
        (struct wp_bridge_batch){.done = on_answer, .outcomes = &callbacks->outcome, .count = 1};
    callbacks->host->submit(callbacks->host->context, callbacks->sender, &page, &callbacks->batch);
    free(text);
}

struct wp_callbacks *wp_callbacks_create(uv_loop_t *loop, const struct wp_bridge_host *host,
    struct wp_bridge_sender *sender, const struct wp_adapter *adapter)
{
    struct wp_callbacks *callbacks = malloc(sizeof *callbacks);
    if (!callbacks) {
        return NULL;
    }
    *callbacks =
        (struct wp_callbacks){.host = host, .sender = sender, .adapter = adapter, .confirmed = json_array()};
    if (callbacks->confirmed) {
        callbacks->client =
            wp_http_client_create(loop, host->senders->config, sender->config, adapter, on_posted, callbacks);
    }
    if (!callbacks->client) {
        wp_callbacks_destroy(&callbacks);
        return NULL;
    }
    uv_timer_init(loop, &callbacks->timer);
    callbacks->timer.data = callbacks;
    uv_timer_start(&callbacks->timer, on_timer, POLL_MS, 0);
    return callbacks;
}

void wp_callbacks_stop(struct wp_callbacks *callbacks)
{
    wp_http_client_stop(callbacks->client);
    uv_close((uv_handle_t *)&callbacks->timer, NULL);
}

void wp_callbacks_destroy(struct wp_callbacks **callbacks)
{
    struct wp_callbacks *taken = *callbacks;
    *callbacks = NULL;
    if (taken) {
        wp_http_client_destroy(&taken->client);
        json_decref(taken->confirmed);
        free(taken);
    }
}
