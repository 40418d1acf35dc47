/* The parts of wardpost-call that need no network: its order, its events and its notice. */
#include <stdio.h>
#include <stdlib.h>

#include "bridge/call/event.h"
#include "bridge/call/notice.h"
#include "tests/support/test.h"
#include "tests/unit/bridge/ring_rig.h"

TEST(the_longest_order_is_read_as_it_was_written)
{
    struct wp_call_order order = ring_rig_order(), parsed;
    char text[WP_CALL_ORDER_SIZE_MAX];
    memset(order.password, ' ', sizeof order.password - 1);
    memset(order.username, 'u', sizeof order.username - 1);
    memset(order.realm, 'r', sizeof order.realm - 1);
    memset(order.domain, 'd', sizeof order.domain - 1);
    memset(order.audio, '/', sizeof order.audio - 1);
    memset(order.senders.numbers[2], '9', WP_RING_NUMBER_SIZE - 1);
    size_t size = wp_call_order_format(&order, text);
    assert_int_equal(wp_call_order_parse(wp_slice(text, size), &parsed), WP_OK);
    assert_string_equal(parsed.password, order.password);
    assert_string_equal(parsed.audio, order.audio);
    assert_memory_equal(&parsed.senders, &order.senders, sizeof order.senders);
    assert_int_equal(parsed.notice_ms, 30000);
    while (size-- > 0) {
        assert_int_equal(wp_call_order_parse(wp_slice(text, size), &parsed), WP_E_MALFORMED);
    }
}

TEST(an_order_with_one_bad_line_is_refused)
{
    static const char *const changes[][2] = {{"to 4711", "to 4711@other.test"}, {"to 4711", "to "},
        {"to 4711", "to +"}, {"to 4711", "to 47\r11"}, {"to 4711", "to 4711\ntext hello"},
        {"to 4711", "to 12345678901234567890123456789012345678901"}, {"sender1 4100", "sender1 Jane Doe"},
        {"kind 0", "kind 3"}, {"kind 0", "kind 4"}, {"kind 0", "kind 0x"}, {"kind 0", "kind "},
        {"pbx 127.0.0.1", "pbx pbx.test"}, {"pbx_port 5060", "pbx_port 4294972356"},
        {"local_address ", "local_address ::1"}, {"domain ", "domain a>;b"}, {"realm pbx.test", "realm "},
        {"username wardpost", "username a\"b"}, {"rtp_port_max 32767", "rtp_port_max 16384"},
        {"ring_ms 25000", "ring_ms 0"}, {"notice_ms 30000", "notice_ms 30000\n"}};
    struct wp_call_order order = ring_rig_order();
    char text[WP_CALL_ORDER_SIZE_MAX] = "", changed[2 * WP_CALL_ORDER_SIZE_MAX];
    wp_call_order_format(&order, text);
    for (size_t i = 0; i < RING_RIG_COUNT(changes); i++) {
        const char *line = strstr(text, changes[i][0]);
        assert_non_null(line);
        snprintf(changed, sizeof changed, "%.*s%s%s", (int)(line - text), text, changes[i][1],
            line + strlen(changes[i][0]));
        if (wp_call_order_parse(wp_text_slice(changed), &order) != WP_E_MALFORMED) {
            fail_msg("accepted: %s", changes[i][1]);
        }
    }
}

TEST(directory_numbers_become_speakable)
{
    static const char *const numbers[][2] = {{"+44 (0)20 7946 0100", "+44 20 7946 0100"}, {"4100", "4100"},
        {"+44 20 7946 0958", "+44 20 7946 0958"}, {"(555) 010-4477 X12", "555 010 4477 x12"},
        {"030/1234 ext. 5", "030 1234 x 5"}, {"*81#", "*81#"}, {"4100.", "4100"}, {"", "?"}, {"text", "?"},
        {"Bed 4", "?"}, {"0044 (0)20 7946", "0044 20 7946"}, {"(+44) (0)20", "+44 20"}, {"4001.0", "4001"},
        {"4100 / 4101", "?"}};
    for (size_t i = 0; i < RING_RIG_COUNT(numbers); i++) {
        struct wp_call_senders senders = {0};
        wp_call_senders_add(&senders, numbers[i][0]);
        assert_string_equal(senders.numbers[0], numbers[i][1]);
    }
}

TEST(the_first_three_different_senders_are_kept)
{
    static const char *const numbers[] = {"1", "", "(1)", "2", "1", "3", "4"};
    struct wp_call_senders senders = {0};
    const struct wp_call_senders expected = {{"1", "?", "2"}};
    for (size_t i = 0; i < RING_RIG_COUNT(numbers); i++) {
        wp_call_senders_add(&senders, numbers[i]);
    }
    assert_memory_equal(&senders, &expected, sizeof expected);
}

TEST(events_have_only_known_words)
{
    static const char *const others[] = {"", "busy", "busy status", "busy status -1", "busy status 486 Jane",
        "engaged status 486", "busy here 486"};
    struct wp_call_event event;
    assert_true(wp_call_event_parse("available hung 486", &event));
    assert_int_equal(event.type, WP_CALL_AVAILABLE);
    assert_int_equal(event.cause, WP_CALL_CAUSE_HUNG);
    assert_int_equal(event.status, 486);
    for (size_t i = 0; i < RING_RIG_COUNT(others); i++) {
        assert_false(wp_call_event_parse(others[i], &event));
    }
}

/* Each recording holds its own name. The result is that text, with _ for each stretch of silence, and |
 * where a sender has been announced. */
static int notice_read(struct ring_rig *rig, enum wp_call_kind kind, const struct wp_call_senders *senders)
{
    struct wp_call_notice notice = {0};
    int error = wp_call_notice_make(rig->folder, WP_CALL_MU_LAW, kind, senders, &notice);
    struct wp_buffer samples = notice.samples;
    char *end = rig->text;
    for (size_t i = 0; i < samples.size; i++) {
        for (unsigned k = 0; k < notice.sender_count; k++) {
            if (notice.sender_ends[k] == i) {
                *end++ = '|';
            }
        }
        if (samples.data[i] != 0xff) {
            *end++ = (char)samples.data[i];
        } else if (i == 0 || samples.data[i - 1] != 0xff) {
            *end++ = '_';
        }
    }
    *end = '\0';
    wp_buffer_free(&samples);
    return error;
}

TEST_WITH(the_notice_is_joined_from_recordings, ring_rig_setup, ring_rig_teardown)
{
    static const char *const names[] = {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "plus", "star",
        "hash", "extension", "waiting", "unanswered", "test", "call", "another", "unlisted", "press"};
    struct ring_rig *rig = *state;
    const struct wp_call_senders none = {0}, three = {{"+4 0", "*9#x6", "?"}};
    for (size_t i = 0; i < RING_RIG_COUNT(names); i++) {
        char file[32], content[32];
        assert_int_equal(notice_read(rig, WP_CALL_KIND_PROBE, &none), WP_E_NOT_FOUND);
        snprintf(file, sizeof file, "%s.ul", names[i]);
        snprintf(content, sizeof content, "<%s> ", names[i]);
        ring_rig_write(rig, file, 0644, content);
    }
    assert_int_equal(notice_read(rig, WP_CALL_KIND_WAITING, &none), WP_OK);
    assert_string_equal(rig->text, "_<waiting> _<press> _");
    assert_int_equal(notice_read(rig, WP_CALL_KIND_UNANSWERED, &three), WP_OK);
    assert_string_equal(rig->text,
        "_<unanswered> _<call> <plus> <4> _<0> |_<another> _<call> <star> <9> <hash> "
        "<extension> <6> |_<another> _<unlisted> |_<press> _");

    /* A WAV file would be played as noise. */
    ring_rig_write(rig, "7.ul", 0644, "RIFF....WAVE");
    assert_int_equal(notice_read(rig, WP_CALL_KIND_PROBE, &none), WP_E_NOT_FOUND);
}
