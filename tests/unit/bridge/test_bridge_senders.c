/* Who a peer is taken for, and the configurations that would leave that open. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/support/test.h"
#include "tests/unit/bridge/bridge_rig.h"

#define LISTED_TOKEN "fedcba9876543210"

TEST(each_protocol_needs_its_proof)
{
    static const struct {
        enum wp_bridge_protocol protocol;
        bool tls;
        const char *address, *certificate, *name, *secret, *sender;
    } rows[] = {
        {WP_BRIDGE_JSON, true, "192.0.2.1", "", "", BRIDGE_RIG_TOKEN, "roaming"},
        {WP_BRIDGE_JSON, false, "192.0.2.1", "", "", BRIDGE_RIG_TOKEN, "nobody"},
        {WP_BRIDGE_JSON, true, "192.0.2.1", "", "", "", "nobody"},
        {WP_BRIDGE_WCTP, true, "192.0.2.1", "", "", BRIDGE_RIG_TOKEN, "nobody"},
        {WP_BRIDGE_SMTP, true, "192.0.2.1", "", "roaming", BRIDGE_RIG_TOKEN, "roaming"},
        {WP_BRIDGE_SMTP, true, "192.0.2.1", "", "roaming", "", "nobody"},
        {WP_BRIDGE_JSON, false, "10.0.0.7", "", "", LISTED_TOKEN, "listed"},
        {WP_BRIDGE_JSON, true, "10.0.1.7", "", "", LISTED_TOKEN, "nobody"},
        {WP_BRIDGE_JSON, false, "10.0.0.7", "", "", "", "nobody"},
        {WP_BRIDGE_WCTP, false, "10.0.0.7", "", "listed", "", "nobody"},
        {WP_BRIDGE_SMTP, false, "10.0.0.7", "", "", "", "listed"},
        {WP_BRIDGE_SMTP, false, "10.0.0.7", "", "listed", "wrong", "nobody"},
        {WP_BRIDGE_HL7, false, "10.0.0.7", "", "", "", "listed"},
        {WP_BRIDGE_HL7, true, "10.0.0.7", "engine", "", "", "certified"},
        {WP_BRIDGE_HL7, true, "192.0.2.1", "other", "", "", "nobody"},
        {WP_BRIDGE_HL7, true, "192.0.2.1", "", "", "", "nobody"},
        {WP_BRIDGE_WCTP, false, "10.0.2.1", "", "http://calls", "anything", "calls"},
        {WP_BRIDGE_WCTP, false, "10.0.2.1", "", "other", "", "nobody"},
        {WP_BRIDGE_HL7, false, "10.0.2.1", "", "", "", "nobody"},
    };
    struct bridge_rig rig;
    bridge_rig_init(&rig, "\n- {name: roaming, protocols: [json, smtp]}"
                          "\n- {name: listed, protocols: [json, wctp, hl7, smtp], addresses: 10.0.0.0/24}"
                          "\n- {name: certified, protocols: hl7, certificate_name: engine}"
                          "\n- {name: calls, protocols: [wctp, hl7], addresses: [10.0.0.7, 10.0.2.1], "
                          "wctp_sender_id: 'http://calls', mllp: '0.0.0.0:2576'}");
    wp_bridge_sender_token_add(&rig.host.senders->items[1], wp_text_slice(LISTED_TOKEN));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct wp_bridge_peer peer = bridge_rig_peer(rows[i].address, rows[i].tls);
        snprintf(peer.certificate_name, sizeof peer.certificate_name, "%s", rows[i].certificate);
        const struct wp_bridge_sender *sender = wp_bridge_senders_identify(rig.host.senders, rows[i].protocol,
            &peer, wp_text_slice(rows[i].name), wp_text_slice(rows[i].secret));
        if (strcmp(sender ? sender->config->name : "nobody", rows[i].sender) != 0) {
            fail_msg("row %zu is not taken for %s", i, rows[i].sender);
        }
    }
    struct wp_bridge_peer peer = bridge_rig_peer("10.0.0.7", false);
    peer.only = &rig.config->senders[3];
    assert_ptr_equal(wp_bridge_senders_identify(
                         rig.host.senders, WP_BRIDGE_HL7, &peer, wp_slice(NULL, 0), wp_slice(NULL, 0)),
        &rig.host.senders->items[3]);
    bridge_rig_fini(&rig);
}

TEST(an_unsafe_or_mistaken_configuration_is_refused)
{
    static const char *const rows[][2] = {
        {"listen: {https: '0.0.0.0:443'}", "needs tls.certificate"},
        {"listen: {http: here}", "must be HOST:PORT"},
        {"listen: {smtp: '127.0.0.1:25'}", "needs smtp.domains"},
        {"senders: [{name: lab, protocols: ftp}]", "must list json, wctp, hl7 or smtp"},
        {"senders: [{name: lab, protocols: hl7}]", "needs \"addresses\" or \"certificate_name\""},
        {"senders: [{name: lab, protocols: hl7, certificate_name: x}]", "needs tls.client_ca"},
        {"senders: [{name: lab, protocols: json, addresses: 0.0.0.0/0}]", "must list addresses or networks"},
        {"senders: [{name: lab, protocols: json, callback_url: 'http://lab'}]", "must use https"},
        {"senders: [{name: lab, protocols: json, callback_url: 'ftp://lab'}]", "https:// or http:// URL"},
        {"senders: [{name: lab, protocols: json, hl7_charset: klingon}]", "not a character set"},
        {"senders: [{name: lab, protocols: json}, {name: lab, protocols: smtp}]", "listed twice"},
        {"senders: [{name: a, protocols: hl7, addresses: 10.0.0.0/8}, {name: b, protocols: hl7, addresses: "
         "10.1.2.3}]",
            "cannot be told apart"},
        {"hl7_rules: [{lane: fast}]", "routine, urgent, stat or none"},
        {"hl7_rules: [{lane: stat, sender: lba}]", "not one of the senders"},
        {"hl7_rules: [{lane: stat, type: ADT^A01}]", "OUL^R22 and ORU^R40 can page"},
        {"hl7_rules: [{lane: stat, to: '{doctor}'}]", "at most one of {ordering}"},
        {"hl7_rules: [{lane: stat, to: '{unit} {bed}'}]", "at most one of {ordering}"},
        {"hl7_rules: [{lane: stat, to: 'a,b,c,d,e,f,g,h,i'}]", "at most 8 recipients"},
    };
    char yaml[512], text[512];
    struct wp_bridge_config *config;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(yaml, sizeof yaml, "node: b\ngateways: {addresses: 'ward.example:8883'}\n%s\n", rows[i][0]);
        assert_int_equal(wp_bridge_config_parse(yaml, &config, text, sizeof text), WP_E_CONFIG);
        if (!strstr(text, "bridge.yaml:3: ") || !strstr(text, rows[i][1])) {
            fail_msg("%s: %s", rows[i][0], text);
        }
    }
    assert_int_equal(wp_bridge_config_parse("node: b\ngateways: {addresses: 'ward.example:1883', tls: no}",
                         &config, text, sizeof text),
        WP_E_CONFIG);
    assert_non_null(strstr(text, "needs TLS"));
}

TEST(a_team_is_not_mistaken_for_a_comment)
{
    static const char *const rows[][2] = {{"hl7_rules:\n- lane: stat\n  to: #icu", ":5: # begins a comment"},
        {"hl7_rules:\n- lane: stat\n  to: ann, #icu", ":5: # begins a comment"},
        {"hl7_rules:\n- lane: stat\n  to:\n  - ann\n  - #icu", ":7: # begins a comment"},
        {"senders:\n- name: lab\n  protocols: json\n  fallback: #desk", ":6: # begins a comment"},
        {"hl7_rules:\n- lane: stat\n  to: [ann, #icu]\n", "# begins a comment"},
        {"hl7_rules:\n- {lane: stat, to: #icu}\n", "# begins a comment"},
        {"hl7_rules:\n- lane: stat\n  to: '#icu' #why", NULL},
        {"hl7_rules:\n- lane: stat\n  to: ann #why", NULL},
        {"hl7_rules:\n- lane: stat\n  to: # the default", NULL}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char yaml[256], text[256] = "";
        struct wp_bridge_config *config = NULL;
        snprintf(yaml, sizeof yaml, "node: b\ngateways: {addresses: 'ward.example:8883'}\n%s\n", rows[i][0]);
        int error = wp_bridge_config_parse(yaml, &config, text, sizeof text);
        if (rows[i][1] ? !strstr(text, rows[i][1]) : error != WP_OK) {
            fail_msg("%s: %s", rows[i][0], text);
        }
        wp_bridge_config_free(&config);
    }
}

TEST(no_listener_is_on_by_default)
{
    struct bridge_rig rig;
    bridge_rig_init(&rig, NULL);
    const struct wp_bridge_config *config = rig.config;
    assert_false(config->listen.http[0] || config->listen.https[0] || config->listen.mllp[0] ||
                 config->listen.mllps[0] || config->listen.smtp[0] || config->senders[0].mllp[0]);
    assert_int_equal(config->senders[0].message_bytes_max, 1 << 20);
    bridge_rig_fini(&rig);
}
