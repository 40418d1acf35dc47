/* Runs the file through the real adapter, with a host that prints each page and accepts it. */
#include "bridge/explain.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

#include "bridge/adapters.h"
#include "bridge/core/exchange.h"
#include "bridge/core/local_time.h"
#include "bridge/hl7/excerpt.h"
#include "bridge/hl7/rule_check.h"

static const char default_config[] =
    "node: bridge\n"
    "gateways: {addresses: 'localhost:8883'}\n"
    "senders: [{name: sender, protocols: 'json, wctp, hl7, smtp', addresses: '::1'}]\n";

struct findings {
    bool taken, refused;
};

/* A sender's bytes never reach the terminal as control characters. */
static void text_print(const char *label, struct wp_slice bytes)
{
    struct wp_buffer text = WP_BUFFER_INIT;
    if (wp_buffer_append(&text, bytes.data, bytes.size) == WP_OK && text.size > 0) {
        wp_bridge_text_finish(&text);
        printf("%-11s", label);
        for (size_t i = 0; i < text.size; i++) {
            printf(text.data[i] == '\n' ? "%c           " : "%c", text.data[i]);
        }
        putchar('\n');
    }
    wp_buffer_free(&text);
}

static void page_print(const struct wp_bridge_page *page)
{
    bool sends = page->action == WP_BRIDGE_SEND;
    text_print("action:", wp_text_slice(sends ? "page" : "cancel the open page with this alert key"));
    for (unsigned i = 0; sends && i < page->to_count; i++) {
        text_print(i == 0 ? "to:" : "else to:", page->to[i]);
    }
    if (sends && page->to_count == 0) {
        text_print("to:", wp_text_slice("the fallback, because the message names nobody"));
    }
    text_print("lane:", wp_text_slice(sends ? wp_bridge_lane_name(page->lane) : ""));
    if (page->link.is_conditional) {
        const char *condition = "the order has an earlier page, whose recipient then comes first";
        if (page->link.earlier_lane != WP__LANE__ROUTINE) {
            condition = "the order has an earlier urgent or STAT page, whose recipient then comes first";
        }
        text_print("only if:", wp_text_slice(condition));
    }
    text_print("alert key:", page->alert_key);
    text_print("link key:", page->link.key);
    text_print("text:", sends ? page->text : wp_slice(NULL, 0));
}

static void on_submit(void *context, struct wp_bridge_sender *sender, const struct wp_bridge_page *pages,
    struct wp_bridge_batch *batch)
{
    struct findings *findings = context;
    (void)sender;
    for (size_t i = 0; i < batch->count; i++) {
        const struct wp_bridge_page *page = &pages[i];
        struct wp_bridge_outcome *outcome = &batch->outcomes[i];
        if (outcome->verdict != WP_BRIDGE_PENDING) {
            findings->refused = true;
            text_print("refused:", wp_text_slice(outcome->reason));
        } else if (page->action == WP_BRIDGE_ASK) {
            findings->taken = true;
            text_print("no page:", wp_text_slice("it is a question, which only a cluster can answer"));
            *outcome = wp_bridge_failure(WP_E_UNAVAILABLE, NULL);
        } else {
            *outcome = (struct wp_bridge_outcome){.verdict = WP_BRIDGE_ACCEPTED,
                .cancelled = page->action == WP_BRIDGE_CANCEL,
                .id = "00000000-0000-7000-8000-000000000000",
                .to = "recipient"};
            if (page->action != WP_BRIDGE_RESOLVE) {
                findings->taken = true;
                page_print(page);
            }
        }
    }
    batch->done(batch);
}

static void on_note(void *context, struct wp_bridge_sender *sender, const struct wp_bridge_peer *peer,
    enum wp_bridge_note note, const char *cause)
{
    struct findings *findings = context;
    (void)sender;
    (void)peer;
    if (note == WP_BRIDGE_UNKNOWN_FLAG || note == WP_BRIDGE_WARNING) {
        text_print("warning:", wp_text_slice(cause));
        return;
    }
    *(note == WP_BRIDGE_IGNORED ? &findings->taken : &findings->refused) = true;
    text_print(note == WP_BRIDGE_IGNORED ? "no page:" : "refused:", wp_text_slice(cause));
}

static const char *no_value(void *context, const char *name)
{
    (void)context;
    (void)name;
    return NULL;
}

static void exchange_run(
    struct wp_exchange *exchange, const struct wp_adapter *adapter, struct wp_slice bytes)
{
    const struct wp_bridge_request request = {.method = "POST",
        .path = adapter->explain_path ? adapter->explain_path : adapter->path,
        .header = no_value,
        .argument = no_value};
    if (adapter->input) {
        wp_exchange_open(exchange);
        wp_exchange_input(exchange, bytes);
        wp_exchange_input_end(exchange);
    } else {
        wp_exchange_head(exchange, &request, bytes.size);
        wp_exchange_input(exchange, bytes);
        wp_exchange_request(exchange, &request);
        printf("status:    %u\n", wp_exchange_response(exchange).status);
    }
    struct wp_buffer *answer = wp_exchange_output(exchange);
    size_t size = 0;
    for (size_t i = 0; i < answer->size; i++) { /* An answer in UTF-16 is legible without its zero bytes. */
        answer->data[size] = answer->data[i];
        size += answer->data[i] != 0;
    }
    answer->size = size;
    text_print("answer:", answer->size > 0 ? wp_slice(answer->data, answer->size) : wp_text_slice("none"));
}

[[nodiscard]] static int file_explain(
    struct wp_bridge_senders *senders, struct wp_bridge_sender *sender, struct wp_slice file)
{
    const struct wp_adapter *const *adapter = wp_bridge_adapters;
    while (*adapter && !(*adapter)->recognise(file)) {
        adapter++;
    }
    if (!*adapter) {
        text_print("refused:",
            wp_text_slice(file.size ? "the file is in none of the bridge's formats" : "the file is empty"));
        return EX_DATAERR;
    }
    if (!(sender->config->protocol_set & 1u << (*adapter)->protocol)) {
        text_print("format:", wp_text_slice((*adapter)->name));
        text_print("refused:", wp_text_slice("this format is not among the sender's protocols"));
        return EX_DATAERR;
    }
    struct findings findings = {0};
    const struct wp_bridge_host host = {
        .senders = senders, .assumed = sender, .context = &findings, .submit = on_submit, .note = on_note};
    struct wp_buffer wrapped = WP_BUFFER_INIT;
    struct wp_exchange *exchange =
        wp_exchange_create(&host, *adapter, &(struct wp_bridge_peer){.tls = true}, NULL, NULL);
    int status =
        exchange && (!(*adapter)->wrap || (*adapter)->wrap(file, &wrapped) == WP_OK) ? EX_OK : EX_SOFTWARE;
    if (!status) {
        text_print("format:", wp_text_slice((*adapter)->name));
        exchange_run(exchange, *adapter, (*adapter)->wrap ? wp_slice(wrapped.data, wrapped.size) : file);
        if (!findings.taken && !findings.refused) {
            text_print("refused:", wp_text_slice("the file has no complete message"));
        }
        status = findings.taken && !findings.refused ? EX_OK : EX_DATAERR;
    }
    wp_exchange_destroy(&exchange);
    wp_buffer_free(&wrapped);
    return status;
}

/* The bytes as they are, because line ends and character sets are what is to be explained. It reads
 * slightly more than the sender may send, which the adapter then refuses. */
[[nodiscard]] static int path_explain(
    struct wp_bridge_senders *senders, struct wp_bridge_sender *sender, const char *path)
{
    size_t size = (size_t)sender->config->message_bytes_max * WP_HL7_EXCERPT_FACTOR + 2;
    uint8_t *bytes = malloc(size);
    FILE *file = !bytes ? NULL : strcmp(path, "-") == 0 ? stdin : fopen(path, "rbe");
    size = file ? fread(bytes, 1, size, file) : 0;
    int status = EX_NOINPUT;
    if (file && !ferror(file)) {
        status = file_explain(senders, sender, wp_slice(bytes, size));
    } else {
        fprintf(stderr, "wardpost-bridge: cannot read \"%s\": %s\n", path, strerror(errno));
    }
    if (file) {
        fclose(file);
    }
    free(bytes);
    return status;
}

[[nodiscard]] static int sender_explain(
    const struct wp_bridge_config *config, const char *name, const char *path)
{
    unsigned index = 0;
    while (name && index < config->senders_count && strcmp(config->senders[index].name, name) != 0) {
        index++;
    }
    if (index == config->senders_count || (!name && config->senders_count > 1)) {
        fprintf(stderr, "wardpost-bridge: --sender must name one of the senders in the file of --config\n");
        return EX_USAGE;
    }
    struct wp_bridge_senders *senders = wp_bridge_senders_create(config);
    int status = senders ? path_explain(senders, &senders->items[index], path) : EX_SOFTWARE;
    free(senders);
    return status;
}

void wp_bridge_warning_print(const char *text)
{
    fprintf(stderr, "wardpost-bridge: warning: %s\n", text);
}

int wp_bridge_explain(int argc, char **argv)
{
    const char *path = NULL, *config_path = NULL, *name = NULL;
    bool valid = true;
    for (int i = 0; valid && i < argc; i++) {
        const char **option = strcmp(argv[i], "--config") == 0   ? &config_path
                              : strcmp(argv[i], "--sender") == 0 ? &name
                                                                 : NULL;
        valid = option ? ++i < argc : !path && strncmp(argv[i], "--", 2) != 0;
        *(option ? option : &path) = argv[i];
    }
    if (!valid || !path) {
        fprintf(stderr, "Usage: wardpost-bridge explain FILE [--config FILE] [--sender NAME]\n");
        return EX_USAGE;
    }
    char text[1024] = "out of memory";
    struct wp_bridge_config *config = NULL;
    if ((config_path ? wp_bridge_config_load(config_path, &config, text, sizeof text)
                     : wp_bridge_config_parse(default_config, &config, text, sizeof text)) != WP_OK) {
        fprintf(stderr, "%s\n", text);
        return EX_CONFIG;
    }
    wp_bridge_time_zone_set(config->time_zone);
    wp_hl7_rules_check(config, wp_bridge_warning_print);
    int status = sender_explain(config, name, path);
    wp_bridge_config_free(&config);
    return status;
}
