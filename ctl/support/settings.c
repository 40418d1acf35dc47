/* The allow-lists for configuration files and policies. See settings.h. */
#include "ctl/support/settings.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "ctl/support/redact.h"
#include "node/config/partial.h"
#include "proto/policy.h"

/* The keys of each section, or of the items of each list, for all three servers. Never add a URL, a template,
 * a mail address, a telephone number or a key. The names of key files are missing too, because people paste
 * the key in their place. */
static const struct allowed {
    const char *place, *keys;
} allow_list[] = {
    {"", "cluster_id data log_level node reactors state_dir time_zone"},
    {"allow", "node role"},
    {"audit", "heads_every_s heads_file heads_syslog"},
    {"cluster", "direct_path id join plain_integrations replication shards"},
    {"fabric", "host port"},
    {"gateways", "addresses ca tls"},
    {"hl7_rules", "code flags lane sender type"},
    {"limits", "answer_ms body_bytes_max body_cache_bytes connect_timeout_ms connections_max "
               "connections_per_address_max delivery_timeout_ms idle_s keep_alive_max_s mailbox_bytes_max "
               "mailbox_messages_max message_s publish_per_second_max queue_memory_bytes receive_maximum "
               "seen_ids_max stat_per_minute_max ttl_default_s ttl_max_s window"},
    {"listen", "http https mllp mllps mqtt mqtts proxy_from smtp ws wss"},
    {"mail_rules", "sender"},
    {"management", "address admin_group allow_remote console_group helpdesk_group helpdesk_powers socket "
                   "viewer_group"},
    {"push", "ca_file"},
    {"ring", "account lines local_address pbx probe rtp_port_max rtp_port_min transport"},
    {"routers", "endpoint node reactors"},
    {"routes", "content_type method name"},
    {"senders",
        "addresses callback_format hl7_ack_address hl7_charset hl7_local_times hl7_original_mode "
        "hl7_test_data message_bytes_max mllp name pending_max per_minute_max protocols wctp_polling"},
    {"smtp", "domains hostname recipients_max"},
    {"storage",
        "allow_volatile background_bytes_per_s compaction_bytes_max disk_reserve_bytes log_keep_bytes "
        "wal_bytes_max write_buffer_bytes"},
    {"tls", "certificate client_ca version_min"},
    {"web", "connections_max http https root"},
};

static const char *value_filter(
    const struct wp_config_row *list, const struct wp_config_row *row, const char *value)
{
    const char *place = list ? list->name : row->section;
    if (!value[0]) {
        return nullptr;
    }
    if (row->type == WP_CONFIG_TEXT && !ctl_redact_is_plain(value)) {
        return CTL_WITHHELD;
    }
    for (size_t i = 0; i < sizeof allow_list / sizeof allow_list[0]; i++) {
        if (strcmp(allow_list[i].place, place) == 0 && ctl_redact_is_listed(allow_list[i].keys, row->name)) {
            return nullptr;
        }
    }
    return CTL_WITHHELD;
}

/* A plain value needs no escapes, so it is all that stands between its quotes. */
static void management_find(
    const struct wp_config_values *values, const char *key, char *ret_value, size_t size)
{
    ret_value[0] = '\0';
    for (size_t i = 0; i < values->row_count; i++) {
        const char *text = values->texts[i];
        if (text && text[0] == '"' && strcmp(values->rows[i].section, "management") == 0 &&
            strcmp(values->rows[i].name, key) == 0) {
            (void)snprintf(ret_value, size, "%.*s", (int)strlen(text) - 2, text + 1);
        }
    }
}

int ctl_support_settings_write(FILE *out, const char *role, const char *path,
    struct ctl_management *ret_management, char *ret_text, size_t text_size)
{
    struct wp_config_values values;
    WP_TRY(wp_config_values_load_filtered(role, path, value_filter, &values, ret_text, text_size));
    management_find(&values, "address", ret_management->address, sizeof ret_management->address);
    management_find(&values, "socket", ret_management->socket, sizeof ret_management->socket);
    char *text = wp_config_values_format(&values, "");
    wp_config_values_free(&values);
    if (!text) {
        (void)snprintf(ret_text, text_size, "out of memory");
        return WP_E_NOMEM;
    }
    (void)fputs(text, out);
    free(text);
    return WP_OK;
}

/* A policy of a newer router is unknown here, and one of a new type needs a decision. */
static bool is_policy_shown(const char *name, const char *value)
{
    const struct wp_policy_row *row = wp_policy_find(name);
    if (!row) {
        return false;
    }
    switch (row->type) {
    case WP_POLICY_TYPE_NUMBER:
        return value[strspn(value, "0123456789")] == '\0';
    case WP_POLICY_TYPE_CHOICE:
    case WP_POLICY_TYPE_NUMBER_CHOICE:
    case WP_POLICY_TYPE_USER:
    case WP_POLICY_TYPE_ADDRESS:
        return ctl_redact_is_plain(value);
    }
    return false;
}

void ctl_support_policies_write(FILE *out, const json_t *answer)
{
    const json_t *policies = json_object_get(answer, "policies");
    for (size_t i = 0; i < json_array_size(policies); i++) {
        const char *name = wp_json_text(json_array_get(policies, i), "policy");
        const char *value = wp_json_text(json_array_get(policies, i), "value");
        ctl_redact_sentence(out, name);
        (void)fprintf(out, ": %s\n", is_policy_shown(name, value) ? value : CTL_WITHHELD);
    }
}
