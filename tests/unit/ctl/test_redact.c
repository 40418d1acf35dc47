/* What remains of sentences, log lines and a status in a support bundle. */
#include <stdint.h>

#include <stdio.h>
#include <stdlib.h>

#include "ctl/support/redact.h"
#include "tests/support/test.h"

#define BEGIN "2026-01-02T03:04:05.678Z level=warn program=b "

static void check(void (*redact)(FILE *, const char *), const char *text, const char *expected)
{
    char result[1024] = "";
    FILE *out = fmemopen(result, sizeof result, "w");
    redact(out, text);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(result, expected);
}

TEST(names_addresses_and_paths_are_plain)
{
    static const char *const plain[] = {"kim/phone", "#icu", "10.120.130.140:8883", "tcp://[fd00::1]:7401",
        "/etc/wardpost/tls.pem", "2026-03-01", "ORU^R01", "1234567890123456"};
    static const char *const others[] = {"https://rota.example/x", "kim@ward.example", "+4420", "555-0100",
        "07700900123/phone", "a?key=b", "0123456789abcdef0123456789abcdef", "\033[2J", "Zo\xc3\xab"};
    for (size_t i = 0; i < sizeof plain / sizeof plain[0]; i++) {
        assert_true(ctl_redact_is_plain(plain[i]));
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_false(ctl_redact_is_plain(others[i]));
    }
}

TEST(a_sentence_ends_at_a_quoted_value)
{
    check(ctl_redact_sentence, "\"push.proxy\" is \"a\" secret \"b\", sorry", "\"push.proxy\" is [withheld]");
    check(ctl_redact_sentence, "the sender's body is wrong near 'Doe, J",
        "the sender's body is wrong near [withheld]");
    check(ctl_redact_sentence, "cannot read \"secret\": Permission denied",
        "cannot read [withheld]: Permission denied");
    check(ctl_redact_sentence, "cannot read \"/etc/a\": why", "cannot read \"/etc/a\": why");
    check(ctl_redact_sentence, "bad \"/hook/secret\": Doe", "bad [withheld]");
    check(ctl_redact_sentence, "see https://a/b or a@b now", "see [withheld] or [withheld] now");
}

TEST(a_log_line_keeps_only_listed_fields)
{
    static const char *const rows[][2] = {
        {BEGIN "event=e bytes=12345678 user=kim new=1",
            BEGIN "event=e bytes=12345678 user=kim new=[withheld]\n"},
        {BEGIN "event=e count=doe user=\"doe\"", BEGIN "event=e count=[withheld] user=[withheld]\n"},
        {BEGIN "event=e id=\"a\\\" user=doe\" shard=1", BEGIN "event=e id=[withheld] shard=1\n"},
        {BEGIN "event=e id=\"cut user=doe", BEGIN "event=e [withheld]\n"},
        {BEGIN "event=e id=jane doe user=x", BEGIN "event=e id=[withheld] [withheld]\n"},
        {BEGIN "event=page_refused reason=\"too long\"", BEGIN "event=page_refused reason=\"too long\"\n"},
        {BEGIN "event=admin_request path=\"/v1/aliases/doe\"",
            BEGIN "event=admin_request path=\"/v1/aliases/[withheld]\"\n"},
        {BEGIN "event=admin_request path=\"/v1/users?search=doe\"",
            BEGIN "event=admin_request path=\"/v1/users/[withheld]\"\n"},
        {"level=fatal event=assertion_failed condition=\"a->b < 2\" file=a.c line=7",
            "level=fatal event=assertion_failed condition=\"[withheld] [withheld] 2\" file=a.c line=7\n"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check(ctl_redact_log_line, rows[i][0], rows[i][1]);
    }
    assert_false(ctl_redact_is_log_line("skipped Jane Doe level=warn"));
}

TEST(only_a_servers_configuration_error_is_a_sentence)
{
    assert_true(ctl_redact_is_config_error("wardpost-router: /etc/wardpost/router.yaml:3: unknown key"));
    assert_true(ctl_redact_is_config_error("cannot read configuration \"/etc/wardpost/bridge.yaml\": why"));
    assert_false(ctl_redact_is_config_error("/etc/wardpost/schedules/cardio.yaml:1: Doe"));
    assert_false(ctl_redact_is_config_error("Doe router.yaml:1: x"));
}

TEST(a_new_member_of_a_status_loses_its_text)
{
    json_t *status = json_pack("{s:[{s:s, s:[s], s:i}]}", "nodes", "node", "r1", "new", "doe", "lag", 3);
    json_t *redacted = ctl_redact_status(status);
    char *text = json_dumps(redacted, JSON_COMPACT);
    assert_string_equal(text, "{\"nodes\":[{\"node\":\"r1\",\"new\":[\"[withheld]\"],\"lag\":3}]}");
    free(text);
    json_decref(redacted);
    json_decref(status);
}
