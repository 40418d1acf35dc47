/* The fixture of the bridge's tests. */
#include "tests/unit/bridge/bridge_rig.h"

#include <arpa/inet.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/assert.h"

static json_t *string_of(struct wp_slice bytes)
{
    return json_stringn(bytes.size > 0 ? (const char *)bytes.data : "", bytes.size);
}

static void page_record(struct bridge_rig *rig, const struct wp_bridge_page *page)
{
    static const char *const actions[] = {"send", "cancel", "resolve", "ask"};
    json_t *to = json_array();
    for (unsigned i = 0; i < page->to_count; i++) {
        json_array_append_new(to, string_of(page->to[i]));
    }
    json_t *record =
        json_pack("{s:s, s:s, s:I, s:o, s:o*, s:o*, s:o*, s:o*, s:I, s:o*, s:b, s:o*, s:i, s:o*}", "action",
            actions[page->action], "lane", wp_bridge_lane_name(page->lane), "ttl_s", (json_int_t)page->ttl_s,
            "to", to, "text", string_of(page->text), "repeat_key", string_of(page->repeat_key),
            "repeat_content", string_of(page->repeat_content), "alert_key", string_of(page->alert_key),
            "alert_time_s", (json_int_t)page->alert_time_s, "context", string_of(page->context),
            "is_follow_up", page->is_follow_up, "condition", string_of(page->condition), "severity",
            page->severity, "continues", string_of(page->continues));
    json_object_update_new(record,
        json_pack("{s:o*, s:b, s:o*, s:o*, s:I, s:s}", "former_alert_key", string_of(page->former_alert_key),
            "is_update", page->is_update, "link_key", string_of(page->link.key), "link_report",
            string_of(page->link.report), "link_time_s", (json_int_t)page->link.time_s, "earlier_lane",
            wp_bridge_lane_name(page->link.earlier_lane)));
    json_object_set_new(record, "link_corrects", json_boolean(page->link.corrects));
    json_array_append_new(page->link.is_conditional ? rig->conditional_pages : rig->pages, record);
}

static void batch_complete(struct wp_bridge_batch *batch, int error)
{
    for (struct wp_bridge_outcome *at = batch->outcomes; at < batch->outcomes + batch->count; at++) {
        if (at->verdict == WP_BRIDGE_PENDING) {
            *at = error ? wp_bridge_failure(error, NULL)
                        : (struct wp_bridge_outcome){.verdict = WP_BRIDGE_ACCEPTED,
                              .id = BRIDGE_RIG_ID,
                              .to = "alice",
                              .cancelled = at->cancelled,
                              .reply = json_object()};
        }
    }
    batch->done(batch);
}

static void on_submit(void *context, struct wp_bridge_sender *sender, const struct wp_bridge_page *pages,
    struct wp_bridge_batch *batch)
{
    struct bridge_rig *rig = context;
    (void)sender;
    for (size_t i = 0; i < batch->count; i++) {
        if (batch->outcomes[i].verdict == WP_BRIDGE_PENDING) {
            page_record(rig, &pages[i]);
            batch->outcomes[i].cancelled = pages[i].action == WP_BRIDGE_CANCEL;
        }
    }
    if (rig->holds) {
        WP_ASSERT(rig->held_count < BRIDGE_RIG_HELD_MAX);
        rig->held[rig->held_count++] = batch;
    } else {
        batch_complete(batch, rig->error);
    }
}

static void on_note(void *context, struct wp_bridge_sender *sender, const struct wp_bridge_peer *peer,
    enum wp_bridge_note note, const char *cause)
{
    struct bridge_rig *rig = context;
    (void)sender;
    (void)peer;
    rig->notes[note]++;
    snprintf(rig->cause, sizeof rig->cause, "%s", cause);
}

static void on_page_lost(void *context, struct wp_bridge_sender *sender)
{
    WP_ASSERT(sender);
    ((struct bridge_rig *)context)->lost++;
}

void bridge_rig_init(struct bridge_rig *rig, const char *senders)
{
    char yaml[4096], text[512];
    snprintf(yaml, sizeof yaml,
        "node: bridge-1\ngateways: {addresses: 'localhost:8883'}\n"
        "tls: {certificate: tls.pem, key: tls.key, client_ca: ca.pem}\nsenders: %s\n",
        senders ? senders : "[{name: lab, protocols: [json, wctp, hl7, smtp], addresses: 127.0.0.1}]");
    *rig = (struct bridge_rig){
        .host = {.context = rig, .submit = on_submit, .note = on_note, .page_lost = on_page_lost},
        .pages = json_array(),
        .conditional_pages = json_array()};
    if (sodium_init() < 0 || wp_bridge_config_parse(yaml, &rig->config, text, sizeof text) != WP_OK) {
        fprintf(stderr, "%s\n", text);
        abort();
    }
    rig->host.senders = wp_bridge_senders_create(rig->config);
    wp_bridge_sender_token_add(&rig->host.senders->items[0], wp_text_slice(BRIDGE_RIG_TOKEN));
}

void bridge_rig_fini(struct bridge_rig *rig)
{
    wp_exchange_destroy(&rig->exchange);
    for (unsigned i = 0; i < rig->held_count; i++) {
        if (rig->held[i]) {
            bridge_rig_answer(rig, i, WP_E_UNAVAILABLE);
        }
    }
    free(rig->host.senders);
    wp_bridge_config_free(&rig->config);
    json_decref(rig->pages);
    json_decref(rig->conditional_pages);
    wp_buffer_free(&rig->taken);
}

struct wp_bridge_peer bridge_rig_peer(const char *ipv4, bool tls)
{
    struct wp_bridge_peer peer = {.address.ss_family = AF_INET, .tls = tls};
    inet_pton(AF_INET, ipv4, &((struct sockaddr_in *)&peer.address)->sin_addr);
    return peer;
}

void bridge_rig_connect(struct bridge_rig *rig, const struct wp_adapter *adapter)
{
    struct wp_bridge_peer peer = bridge_rig_peer("127.0.0.1", false);
    wp_exchange_destroy(&rig->exchange);
    rig->exchange = wp_exchange_create(&rig->host, adapter, &peer, NULL, NULL);
    if (adapter->input) {
        wp_exchange_open(rig->exchange);
    }
}

static const char *field_find(void *context, const char *name)
{
    for (const char *const *field = *(const char *const **)context; field && *field; field += 2) {
        if (strcasecmp(*field, name) == 0) {
            return field[1];
        }
    }
    return NULL;
}

/* Names in lower case are those of arguments. */
static struct wp_bridge_argument argument_at(void *context, unsigned index)
{
    for (const char *const *field = *(const char *const **)context; field && *field; field += 2) {
        if ((**field < 'A' || **field > 'Z') && index-- == 0) {
            return (struct wp_bridge_argument){field[0], field[1]};
        }
    }
    return (struct wp_bridge_argument){};
}

unsigned bridge_rig_request(struct bridge_rig *rig, const struct wp_adapter *adapter, const char *method,
    const char *path, const char *const *fields, struct wp_slice body)
{
    const struct wp_bridge_request request = {.method = method,
        .path = path,
        .context = (void *)&fields,
        .header = field_find,
        .argument = field_find,
        .argument_at = argument_at};
    bridge_rig_connect(rig, adapter);
    wp_exchange_head(rig->exchange, &request, 0);
    wp_exchange_input(rig->exchange, body);
    wp_exchange_request(rig->exchange, &request);
    return wp_exchange_response(rig->exchange).status;
}

void bridge_rig_answer(struct bridge_rig *rig, unsigned number, int error)
{
    WP_ASSERT(number < rig->held_count && rig->held[number]);
    struct wp_bridge_batch *batch = rig->held[number];
    rig->held[number] = NULL;
    batch_complete(batch, error);
}

const char *bridge_rig_output(struct bridge_rig *rig)
{
    struct wp_buffer *output = wp_exchange_output(rig->exchange);
    wp_buffer_free(&rig->taken);
    rig->taken = *output;
    *output = (struct wp_buffer)WP_BUFFER_INIT;
    wp_buffer_append(&rig->taken, "", 1);
    return (const char *)rig->taken.data;
}

const char *bridge_rig_page(const struct bridge_rig *rig, size_t index, const char *member)
{
    const json_t *value = json_object_get(json_array_get(rig->pages, index), member);
    const char *text = json_string_value(json_is_array(value) ? json_array_get(value, 0) : value);
    return text ? text : "(none)";
}
