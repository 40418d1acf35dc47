/* The configuration of wardpost-bridge (docs/operator/bridge.md). bridge.c explains each key.
 *
 * No text is NULL, also in the items of lists. Lists in a text are read with wp_origin_list_next, but
 * those of a rule with wp_bridge_list_next. */
#ifndef WP_NODE_CONFIG_BRIDGE_H
#define WP_NODE_CONFIG_BRIDGE_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "node/config/mail_rule.h"
#include "node/config/ring.h"
#include "proto/bridge.h"

enum wp_bridge_protocol { WP_BRIDGE_JSON, WP_BRIDGE_WCTP, WP_BRIDGE_HL7, WP_BRIDGE_SMTP };

struct wp_bridge_sender_config {
    char *name, *protocols, *addresses, *certificate_name, *fallback;
    uint32_t message_bytes_max, per_minute_max, pending_max;
    char *callback_url, *callback_format, *callback_ca;
    char *mllp, *hl7_charset, *hl7_ack_address;
    bool hl7_local_times, hl7_original_mode, hl7_test_data, wctp_polling;
    char *wctp_sender_id;
    unsigned protocol_set; /* `protocols`, with bit n for enum wp_bridge_protocol n. */
};

struct wp_bridge_hl7_rule {
    char *sender, *type, *code, *flags, *place, *lane, *to;
};

#define WP_BRIDGE_HL7_RECIPIENTS_MAX 8u
/* The message types that can page, separated by blanks. */
#define WP_BRIDGE_HL7_RESULT_TYPES "ORU^R01 ORU^R30 ORU^R31 ORU^R32 OUL^R22"
#define WP_BRIDGE_HL7_ALARM_TYPE "ORU^R40"
#define WP_BRIDGE_HL7_PAGING_TYPES WP_BRIDGE_HL7_RESULT_TYPES " " WP_BRIDGE_HL7_ALARM_TYPE

/* The placeholders in a rule's `to`. */
enum wp_bridge_hl7_party {
    WP_BRIDGE_HL7_ORDERING,
    WP_BRIDGE_HL7_ATTENDING,
    WP_BRIDGE_HL7_COPIES,
    WP_BRIDGE_HL7_PARTICIPANT,
    WP_BRIDGE_HL7_BED,
    WP_BRIDGE_HL7_ROOM,
    WP_BRIDGE_HL7_UNIT,
    WP_BRIDGE_HL7_PARTY_COUNT
};

/* An entry of `to`, such as "provider:{ordering}". Without a placeholder, `party` is the count. */
struct wp_bridge_hl7_recipient {
    struct wp_slice before, after;
    enum wp_bridge_hl7_party party;
};

/* Returns the next entry, which may contain blanks, and advances the list; empty at its end. */
struct wp_slice wp_bridge_list_next(const char **list);
bool wp_bridge_hl7_recipient_parse(struct wp_slice entry, struct wp_bridge_hl7_recipient *ret_recipient);

struct wp_bridge_config {
    char *node, *log_level, *time_zone, *credentials;
    struct {
        char *addresses, *ca;
        bool tls;
    } gateways;
    struct {
        char *http, *https, *mllp, *mllps, *smtp;
    } listen;
    struct {
        char *certificate, *key, *client_ca, *version_min;
    } tls;
    struct {
        char *hostname, *domains;
        uint32_t recipients_max;
    } smtp;
    struct {
        char *address;
        bool allow_remote;
        char *socket;
    } management;
    struct {
        uint32_t connections_max, connections_per_address_max, idle_s, message_s, answer_ms;
    } limits;
    struct wp_ring_config ring;
    struct wp_bridge_sender_config *senders;
    uint32_t senders_count;
    struct wp_bridge_hl7_rule *hl7_rules;
    uint32_t hl7_rules_count;
    struct wp_mail_rule *mail_rules;
    uint32_t mail_rules_count;
};

/* Load and check. WP_E_NOT_FOUND or WP_E_CONFIG, with a sentence that names the file and line. */
[[nodiscard]] int wp_bridge_config_load(
    const char *path, struct wp_bridge_config **ret_config, char *ret_text, size_t text_size);
[[nodiscard]] int wp_bridge_config_parse(
    const char *content, struct wp_bridge_config **ret_config, char *ret_text, size_t text_size);
void wp_bridge_config_free(struct wp_bridge_config **config);

#endif
