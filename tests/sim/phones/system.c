#include "tests/sim/phones/system.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/json.h"
#include "client/mqtt/connection.h"
#include "proto/mqtt/mqtt.h"
#include "tests/sim/cluster.h"
#include "tests/sim/edge.h"
#include "tests/sim/phones/admin.h"

#define ATTEMPT_US_MAX 8000000U
#define ATTEMPTS_MAX 100U

static json_t *secrets;  /* By the system's name. */
static json_t *receipts; /* By the system's name and a page's ID: whose receipts were final. */

struct attempt {
    struct wp_connection *connection;
    struct sim_wire *wire;
    struct wp_connection_publish publish; /* Without a topic, the attempt subscribes to receipts. */
    json_t *receipts; /* Takes the receipts, which are otherwise left in the mailbox; or NULL. */
    bool is_answered;
    int error;
    char id[WP_UUID_TEXT_SIZE];
};

static void attempt_run(struct attempt *attempt, const char *name, struct sim_gateway *gateway);

const char *sim_system_add(const char *name)
{
    const json_t *answer = sim_admin("POST", json_pack("{s:s}", "user", name), "/v1/users");
    if (!json_object_get(answer, "error")) {
        answer = sim_admin("POST", json_pack("{s:s}", "device", "feed"), "/v1/users/%s/devices", name);
    }
    if (json_object_get(answer, "error")) {
        return wp_json_text(answer, "message");
    }
    if (!secrets) {
        secrets = json_object();
    }
    json_object_set_new(secrets, name, json_string(wp_json_text(answer, "secret")));
    attempt_run(&(struct attempt){0}, name, &sim_cluster.gateways[0]);
    return NULL;
}

bool sim_system_exists(const char *name)
{
    return json_object_get(secrets, name) != NULL;
}

static void receipt_take(struct attempt *attempt, const struct wp_connection_receipt *receipt)
{
    char id[WP_UUID_TEXT_SIZE];
    wp_uuid_format(receipt->id, id);
    if (receipt->has_id && !receipt->notice && !wp_slice_equal(receipt->state, wp_text_slice("queued"))) {
        if (!json_object_get(attempt->receipts, id)) {
            json_object_set_new(attempt->receipts, id, json_array());
        }
        json_array_append_new(json_object_get(attempt->receipts, id),
            json_stringn((const char *)receipt->person.data, receipt->person.size));
    }
    int error = wp_connection_acknowledge(attempt->connection, receipt->packet_id);
    WP_ASSERT(!error);
    sim_wire_write(attempt->wire, wp_connection_output(attempt->connection));
}

static void on_data(void *context, struct wp_slice bytes)
{
    struct attempt *attempt = context;
    struct wp_connection_event event;
    int error = wp_connection_receive(attempt->connection, bytes, sim_now_us() / 1000);
    WP_ASSERT(!error);
    while (attempt->wire && wp_connection_event(attempt->connection, &event)) {
        if (event.kind == WP_CONNECTION_RECEIPT && attempt->receipts) {
            receipt_take(attempt, &event.receipt);
        }
        if (event.kind == WP_CONNECTION_RECEIPT || attempt->receipts) {
            continue;
        }
        if (event.kind == WP_CONNECTION_UP) {
            if (attempt->publish.topic) {
                error = wp_connection_publish(attempt->connection, &attempt->publish);
            } else {
                error = wp_connection_subscribe_receipts(attempt->connection);
            }
            WP_ASSERT(!error);
            sim_wire_write(attempt->wire, wp_connection_output(attempt->connection));
            continue;
        }
        if (event.kind == WP_CONNECTION_PUBLISHED) {
            struct wp_slice id = wp_connection_property(&event, "wp-id");
            (void)snprintf(
                attempt->id, sizeof attempt->id, "%.*s", (int)id.size, id.data ? (const char *)id.data : "");
            attempt->error = event.error;
            attempt->is_answered = !event.error || wp_error_class(event.error) != WP_CLASS_RETRY;
        }
        sim_wire_end(&attempt->wire, true);
    }
}

static void on_lost(void *context)
{
    struct attempt *attempt = context;
    attempt->wire = NULL;
}

static void attempt_run(struct attempt *attempt, const char *name, struct sim_gateway *gateway)
{
    char username[64];
    (void)snprintf(username, sizeof username, "%s/feed", name);
    const struct wp_connection_config config = {.username = username, .secret = wp_json_text(secrets, name)};
    int error = wp_connection_create(&config, &attempt->connection);
    WP_ASSERT(!error);
    attempt->wire = sim_wire_connect(gateway, &(struct sim_wire_owner){attempt, on_data, on_lost});
    wp_connection_open(attempt->connection, sim_now_us() / 1000);
    sim_wire_write(attempt->wire, wp_connection_output(attempt->connection));
    uint64_t end_us = sim_now_us() + ATTEMPT_US_MAX;
    while (attempt->wire && sim_now_us() < end_us) {
        if (!sim_run_until(sim_now_us() + 10000)) {
            break;
        }
    }
    sim_wire_end(&attempt->wire, true);
    wp_connection_destroy(&attempt->connection);
}

const char *sim_system_send(
    const char *name, const struct sim_system_page *page, char ret_id[WP_UUID_TEXT_SIZE])
{
    static uint32_t page_count;
    char repeat_key[16];
    (void)snprintf(repeat_key, sizeof repeat_key, "page-%u", ++page_count);
    const char *given[][2] = {{"wp-to", page->to}, {"wp-repeat-key", page->to ? repeat_key : NULL},
        {"wp-alert", page->alert_key}, {"wp-link", page->link_key},
        {"wp-link-corrects", page->link_corrects}};
    struct wp_mqtt_user_property properties[sizeof given / sizeof given[0]];
    struct attempt attempt = {.error = WP_E_UNAVAILABLE,
        .publish = {.topic = page->topic, .body = wp_text_slice(page->text), .properties = properties}};
    for (size_t i = 0; i < sizeof given / sizeof given[0]; i++) {
        if (given[i][1]) {
            properties[attempt.publish.property_count++] =
                (struct wp_mqtt_user_property){wp_text_slice(given[i][0]), wp_text_slice(given[i][1])};
        }
    }
    for (uint32_t i = 0; i < ATTEMPTS_MAX && !attempt.is_answered; i++) {
        if (i > 0 && !sim_run_until(sim_now_us() + 500000)) {
            break;
        }
        attempt_run(&attempt, name, &sim_cluster.gateways[i % sim_cluster.gateway_count]);
    }
    memcpy(ret_id, attempt.id, sizeof attempt.id);
    return attempt.error ? wp_error_slug(attempt.error) : NULL;
}

const json_t *sim_system_receipts(const char *name, const char *id)
{
    if (!receipts) {
        receipts = json_object();
    }
    if (!json_object_get(receipts, name)) {
        struct attempt attempt = {.receipts = json_object()};
        json_object_set_new(receipts, name, attempt.receipts);
        attempt_run(&attempt, name, &sim_cluster.gateways[0]);
    }
    return json_object_get(json_object_get(receipts, name), id);
}
