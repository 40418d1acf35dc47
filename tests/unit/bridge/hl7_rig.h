/* The fixture of the HL7 tests: a connection of the sender "lab", and parts of messages. */
#ifndef WP_TESTS_HL7_RIG_H
#define WP_TESTS_HL7_RIG_H

#include <stdio.h>
#include <stdlib.h>

#include "bridge/hl7/mllp.h"
#include "tests/support/test.h"
#include "tests/unit/bridge/bridge_rig.h"

/* `rest` begins with MSH-11. */
#define MSH(type, id, rest) "MSH|^~\\&|LAB|NORTH|PAGER|SOUTH|20260301081500||" type "|" id "|" rest "\r"
#define R01(id) MSH("ORU^R01", id, "P|2.5")
#define DOE "PID|1||4711^^^H^MR||Doe^Jane||19700102\rPV1|1|I|4W^412^A||||77^Ray\r"
#define OBR(filler, provider) "OBR|1||" filler "|CHEM^Chemistry|||202603010800|||||||||" provider "\r"
#define OBX(name, value, flag, status) "OBX|1|NM|" name "||" value "|mmol/L||" flag "|||" status "\r"
#define POTASSIUM DOE OBR("F1", "12^Lee^Kim") OBX("K^Potassium", "6.8", "HH", "F")
#define FRAME(message) "\v" message "\x1c\r"

static struct bridge_rig rig;

/* `settings` are more members of the sender, each after a comma. */
static inline void rig_start(const char *settings, const char *rules)
{
    char yaml[2048];
    snprintf(yaml, sizeof yaml, "[{name: lab, protocols: hl7, addresses: 127.0.0.1%s}]\nhl7_rules: [%s]",
        settings, rules);
    if (rig.config) {
        bridge_rig_fini(&rig);
    }
    bridge_rig_init(&rig, yaml);
    bridge_rig_connect(&rig, &wp_hl7_adapter);
}

static inline int set_up(void **state)
{
    (void)state;
    rig_start("", "");
    return 0;
}

static inline int tear_down(void **state)
{
    (void)state;
    bridge_rig_fini(&rig);
    rig.config = NULL;
    return 0;
}

static inline void feed(const char *bytes)
{
    wp_exchange_input(rig.exchange, wp_text_slice(bytes));
}

/* Forgets the earlier pages, sends a frame, and returns the answer. */
static inline const char *transmit(const char *message)
{
    json_array_clear(rig.pages);
    json_array_clear(rig.conditional_pages);
    feed("\v");
    feed(message);
    feed("\x1c\r");
    return bridge_rig_output(&rig);
}

/* The same for `head`, `count` lines that may have their number as %u, and `tail`. */
static inline const char *transmit_many(const char *head, const char *line, unsigned count, const char *tail)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    const char *place = strstr(line, "%u");
    fputs(head, out);
    for (unsigned i = 0; i < count; i++) {
        if (place) {
            fprintf(out, "%.*s%u", (int)(place - line), line, i);
        }
        fputs(place ? place + 2 : line, out);
    }
    fputs(tail, out);
    fclose(out);
    const char *answer = transmit(text);
    free(text);
    return answer;
}

static inline size_t page_count(void)
{
    return json_array_size(rig.pages);
}

static inline const char *page(size_t index, const char *member)
{
    return bridge_rig_page(&rig, index, member);
}

#define assert_has(text, part)                                                                               \
    do {                                                                                                     \
        const char *whole_ = (text);                                                                         \
        if (!strstr(whole_, part)) {                                                                         \
            fail_msg("\"%s\" is not in \"%s\"", part, whole_);                                               \
        }                                                                                                    \
    } while (0)

#endif
