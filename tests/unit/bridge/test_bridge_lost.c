/* The fallback hears of what a bridge drops only if it may have been a page of a known sender. */
#include "bridge/http/api.h"
#include "bridge/smtp/smtp.h"
#include "bridge/wctp/wctp.h"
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

static void dialogues(void **state)
{
    static const struct {
        const struct wp_adapter *adapter;
        const char *input;
        enum { CLOSE, RESET, OVERFLOW } end;
        unsigned lost;
    } cases[] = {{&wp_hl7_adapter, FRAME(R01("1") POTASSIUM), RESET, 0},
        {&wp_hl7_adapter, FRAME(R01("1") DOE R01("2") POTASSIUM R01("3") DOE), CLOSE, 2},
        {&wp_hl7_adapter, FRAME(MSH("ORU^R03", "1", "P|2.5") POTASSIUM), CLOSE, 1},
        {&wp_hl7_adapter, FRAME(MSH("ORM^O01", "1", "P|2.5") POTASSIUM), CLOSE, 0},
        {&wp_hl7_adapter, FRAME(MSH("ORU^R01", "1", "T|3.0") POTASSIUM), CLOSE, 0},
        {&wp_hl7_adapter, FRAME("") FRAME("PING") "\v", CLOSE, 0},
        {&wp_hl7_adapter, R01("1") POTASSIUM, CLOSE, 1},
        {&wp_hl7_adapter, "\v" R01("1") "\v" R01("2"), CLOSE, 2}, {&wp_hl7_adapter, "\v" R01("1"), RESET, 1},
        {&wp_hl7_adapter, "\v" R01("1"), OVERFLOW, 1},
        {&wp_hl7_adapter, "\v" MSH("ADT^A01", "1", "P|2.5"), OVERFLOW, 0},
        {&wp_smtp_adapter, MAIL " SIZE=99999999\r\n", CLOSE, 1},
        {&wp_smtp_adapter, MAIL "\r\nRCPT TO:<alice+stta@c>\r\nDATA\r\n", CLOSE, 1},
        {&wp_smtp_adapter, MAIL "\r\nRCPT TO:<alice@c>\r\nDATA\r\n", OVERFLOW, 1},
        {&wp_smtp_adapter, "NOOP", OVERFLOW, 0}, {&wp_smtp_adapter, "GET / HTTP/1.1\r\n", CLOSE, 0}};
    (void)state;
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

static void requests(void **state)
{
    static const struct {
        const char *path, *body; /* NULL is a body that is too large. */
        unsigned lost;
    } cases[] = {{"/v1/messages", "{\"to\":\"a\",\"text\":\"b\",\"room\":4}", 1}, {"/v1/messages", "{", 1},
        {"/v1/messages", NULL, 1}, {"/v1/message", "{\"to\":\"a\"}", 1}, {"/v1/messages", "", 0},
        {"/v1/messages", "{}", 0}, {"/v1/messages", "{\"cancel\":true,\"room\":4}", 0},
        {"/v1/alertmanager", "{\"alerts\":[{},{x}]}", 2}, {"/v1/alertmanager", "{\"alerts\":[", 1},
        {"/v1/alertmanager", "{\"text\":\"b\"}", 1}, {"/v1/alertmanager", "{\"alerts\":[]}", 0},
        {"/wctp", "<wctp-", 1}, {"/wctp", NULL, 1}, {"/wctp", "", 0},
        {"/wctp", WCTP("<wctp-SubmitRequest/>"), 1},
        {"/wctp", WCTP("<wctp-SendMsgMulti><wctp-Payload/></wctp-SendMsgMulti>"), 1},
        {"/wctp", WCTP("<wctp-ClientQuery/>"), 0}, {"/wctp", WCTP("<wctp-LookupSubscriber/>"), 0}};
    (void)state;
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(dialogues), cmocka_unit_test(requests)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
