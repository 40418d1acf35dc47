/* The fallback hears of what a bridge drops only if it may have been a page of a known sender. */
#include "bridge/cluster/submitter.h"
#include "bridge/http/api.h"
#include "bridge/smtp/smtp.h"
#include "bridge/wctp/wctp.h"
#include "tests/support/capture.h"
#include "tests/support/test.h"
#include "tests/unit/bridge/hl7_rig.h"

#define MAIL "HELO a\r\nMAIL FROM:<a@b>"
#define WCTP(body) "<wctp-Operation>" body "</wctp-Operation>"

static const uint8_t excess[(1U << 20) + 1];

static void expect_lost(const char *input, unsigned count)
{
    unsigned lost = rig.lost;
    bridge_rig_fini(&rig);
    if (lost != count) {
        fail_msg("%u lost instead of %u: %s", lost, count, input);
    }
}

TEST(dialogues)
{
    static const struct {
        const struct wp_adapter *adapter;
        const char *input;
        enum { CLOSE, RESET, OVERFLOW } end;
        unsigned lost;
    } cases[] = {{&wp_hl7_adapter, FRAME(R01("1") POTASSIUM), RESET, 0},
        {&wp_hl7_adapter, FRAME(R01("1") DOE R01("2") POTASSIUM R01("3") DOE), CLOSE, 2},
        {&wp_hl7_adapter, FRAME(MSH("ORU^R03", "1", "P|2.5") DOE), CLOSE, 1},
        {&wp_hl7_adapter, FRAME(MSH("ORM^O01", "1", "P|2.5") POTASSIUM), CLOSE, 0},
        {&wp_hl7_adapter, FRAME(MSH("ORU^R01", "1", "T|3.0") POTASSIUM), CLOSE, 0},
        {&wp_hl7_adapter, FRAME("") FRAME("PING") "\v", CLOSE, 0},
        {&wp_hl7_adapter, R01("1") POTASSIUM, CLOSE, 1},
        {&wp_hl7_adapter, "\v" R01("1") "\v" R01("2"), CLOSE, 2}, {&wp_hl7_adapter, "\v" R01("1"), RESET, 1},
        {&wp_hl7_adapter, "\v" R01("1"), OVERFLOW, 1},
        {&wp_hl7_adapter, "\v" MSH("ADT^A01", "1", "P|2.5"), OVERFLOW, 0},
        {&wp_smtp_adapter, MAIL " SIZE=99999999\r\n", CLOSE, 1},
        {&wp_smtp_adapter, MAIL "\r\nRCPT TO:<alice@c@d>\r\nDATA\r\n", CLOSE, 1},
        {&wp_smtp_adapter, MAIL "\r\nRCPT TO:<alice@c>\r\nDATA\r\n", OVERFLOW, 1},
        {&wp_smtp_adapter, "NOOP", OVERFLOW, 0}, {&wp_smtp_adapter, "GET / HTTP/1.1\r\n", CLOSE, 0}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (unsigned known = 0; known < 2; known++) {
            bridge_rig_init(&rig, known ? "[{name: lab, protocols: [hl7, smtp], addresses: 127.0.0.1}]"
                                        : "[{name: lab, protocols: [hl7, smtp], addresses: 127.0.0.2}]");
            bridge_rig_connect(&rig, cases[i].adapter);
            feed(cases[i].input);
            if (cases[i].end == OVERFLOW) {
                wp_exchange_input(rig.exchange, wp_slice(excess, sizeof excess));
            } else if (cases[i].end == CLOSE) {
                wp_exchange_input_end(rig.exchange);
            }
            wp_exchange_abort(rig.exchange);
            expect_lost(cases[i].input, known * cases[i].lost);
        }
    }
}

TEST(requests)
{
    static const struct {
        const char *path, *body; /* NULL is a body that is too large. */
        unsigned lost;
    } cases[] = {{"/v1/messages", "{\"text\":\"b\",\"room\":4}", 1}, {"/v1/messages", "{", 1},
        {"/v1/messages", NULL, 1}, {"/v1/message", "{\"to\":\"a\"}", 1}, {"/v1/messages", "", 0},
        {"/v1/messages", "{}", 0}, {"/v1/messages", "{\"cancel\":true,\"room\":4}", 0},
        {"/v1/alertmanager", "{\"alerts\":[{},{x}]}", 2}, {"/v1/alertmanager", "{\"alerts\":[", 1},
        {"/v1/alertmanager", "{\"text\":\"b\"}", 1}, {"/v1/alertmanager", "{\"alerts\":[]}", 0},
        {"/wctp", "<wctp-", 1}, {"/wctp", NULL, 1}, {"/wctp", "", 0},
        {"/wctp", WCTP("<wctp-SubmitRequest/>"), 1},
        {"/wctp", WCTP("<wctp-SendMsgMulti><wctp-Payload/></wctp-SendMsgMulti>"), 1},
        {"/wctp", WCTP("<wctp-ClientQuery/>"), 0}, {"/wctp", WCTP("<wctp-LookupSubscriber/>"), 0}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *path = cases[i].path;
        const char *body = cases[i].body;
        for (unsigned known = 0; known < 2; known++) {
            const char *const fields[] = {
                "Authorization", known ? "Bearer " BRIDGE_RIG_TOKEN : "Bearer wrong", NULL};
            bridge_rig_init(&rig, NULL);
            bridge_rig_request(&rig, strcmp(path, "/wctp") == 0 ? &wp_wctp_adapter : &wp_json_adapter, "POST",
                path, fields, body ? wp_text_slice(body) : wp_slice(excess, sizeof excess));
            expect_lost(body ? body : path, known * cases[i].lost);
        }
    }
}

static const char *no_header(void *context, const char *name)
{
    (void)context;
    (void)name;
    return NULL;
}

TEST(unreadable_wctp_with_the_token_in_its_body)
{
    static char body[70000];
    static const struct {
        const char *text;
        char padding;
        size_t size, announced;
        const char *code;
    } cases[] = {{"SpO2 < 85", ' ', 500, 500, "\"301\""}, {"L&D room 2", ' ', 500, 500, "\"301\""},
        {"&nbsp;", ' ', 500, 500, "\"301\""}, {"signs", '=', 30000, 30000, "\"301\""},
        {"announced", 'x', sizeof body, sizeof body, "\"411\""}, {"chunked", 'x', sizeof body, 0, "\"411\""}};
    const struct wp_bridge_request request = {.method = "POST", .path = "/wctp", .header = no_header};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (unsigned known = 0; known < 2; known++) {
            size_t used = (size_t)snprintf(body, sizeof body,
                "<wctp-Operation><wctp-SubmitRequest><wctp-Originator securityCode='%s'/><wctp-Payload>%s",
                known ? BRIDGE_RIG_TOKEN : "wrong", cases[i].text);
            memset(body + used, cases[i].padding, sizeof body - used);
            bridge_rig_init(&rig, NULL);
            bridge_rig_connect(&rig, &wp_wctp_adapter);
            wp_exchange_head(rig.exchange, &request, cases[i].announced);
            wp_exchange_input(rig.exchange, wp_slice(body, cases[i].size));
            wp_exchange_request(rig.exchange, &request);
            assert_non_null(strstr(bridge_rig_output(&rig), cases[i].code));
            assert_int_equal(json_array_size(rig.pages), 0);
            expect_lost(cases[i].text, known);
        }
    }
}

/* The sender has no credentials, so the submitter connects to nothing. */
TEST(a_count_that_is_unreported_at_the_stop_is_logged)
{
    static struct capture capture;
    uv_loop_t loop;
    bridge_rig_init(
        &rig, "[{name: lab, protocols: [json]}, {name: ward, protocols: [json]}]\ncredentials: /dev/null");
    uv_loop_init(&loop);
    struct wp_submitter *submitter = wp_submitter_create(&loop, rig.host.senders);
    const struct wp_bridge_host *host = wp_submitter_host(submitter);
    capture_begin(&capture, STDERR_FILENO);
    host->page_lost(host->context, &host->senders->items[0]);
    wp_submitter_stop(submitter);
    host->page_lost(host->context, &host->senders->items[0]); /* The listeners close later. */
    uv_run(&loop, UV_RUN_DEFAULT);
    wp_submitter_destroy(&submitter);
    const char *log = capture_end(&capture);
    assert_int_equal(uv_loop_close(&loop), 0);
    bridge_rig_fini(&rig);
    assert_non_null(strstr(log, "level=error"));
    assert_non_null(strstr(log, "event=lost_pages_unreported sender=lab count=2"));
    assert_null(strstr(log, "sender=ward"));
}
