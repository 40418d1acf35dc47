/* The steps of a page's life on the rig of page_rig.h. Messages are named by their text. Dan is a doctor whom
 * no page reaches by itself. */
#ifndef WP_TESTS_PAGE_STEPS_H
#define WP_TESTS_PAGE_STEPS_H

#include <stdint.h>
#include <stdio.h>

#include "client/core/outbox/outbox.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_rig.h"

static struct rig_device *dan;
static char page_id[WP_UUID_TEXT_SIZE];

static inline int setup(void **state)
{
    page_setup(state);
    dan = rig_add(rig, "dan", "phone");
    return 0;
}

/* For tests of the rules of pages without a home. */
static inline int homeless_setup(void **state)
{
    setup(state);
    rig->keeps_no_pages = true;
    return 0;
}

/* Takes the request. */
static inline const json_t *ask(struct rig_device *device, json_t *request)
{
    rig->now_ms++;
    const json_t *reply = rig_ask(device, request, NULL);
    rig_run(rig);
    return reply;
}

static inline int refusal(struct rig_device *device, json_t *request)
{
    int error;
    rig_ask(device, request, &error);
    return error;
}

static inline const json_t *search(struct rig_device *device, const char *text)
{
    return at(
        rig_ask(device, json_pack("{s:s, s:s, s:i}", "do", "search", "text", text, "count", 1000), NULL),
        "messages");
}

/* The message whose text contains `text`, or NULL. */
static inline const json_t *found(struct rig_device *device, const char *text)
{
    const json_t *messages = search(device, text);
    assert_true(json_array_size(messages) <= 1);
    return json_array_get(messages, 0);
}

static inline json_int_t key_of(struct rig_device *device, const char *text)
{
    const json_t *message = found(device, text);
    assert_non_null(message);
    return json_integer_value(at(message, "key"));
}

static inline void act(struct rig_device *device, const char *verb, const char *text)
{
    ask(device, json_pack("{s:s, s:I}", "do", verb, "key", key_of(device, text)));
}

static inline void forward(struct rig_device *device, const char *text, const char *to)
{
    ask(device, json_pack("{s:s, s:I, s:s}", "do", "forward", "key", key_of(device, text), "to", to));
}

/* The values at `path` of a list's members, with spaces between. */
static inline const char *joined(const json_t *list, const char *path)
{
    static char text[2000];
    text[0] = '\0';
    for (size_t i = 0, used = 0; i < json_array_size(list); i++) {
        used += (size_t)snprintf(
            text + used, sizeof text - used, "%s%s", i ? " " : "", text_at(json_array_get(list, i), path));
    }
    return text;
}

static inline void notify(struct rig_device *device, const char *state, const char *person, const char *by)
{
    char topic[100], time[24];
    (void)snprintf(topic, sizeof topic, "wp/v1/notices/%s/%s", state, person);
    (void)snprintf(time, sizeof time, "%llu", (unsigned long long)rig->now_ms);
    page_publish(device, topic, (const char *[]){"wp-id", page_id, "wp-by", by, "wp-time", time, NULL},
        wp_text_slice(""), "");
}

/* Ann pages the role, and Bob gets it as its holder. */
static inline void page(const char *lane, const char *text)
{
    rig->accept = page_accept;
    rig_write(ann, "%cardio", lane, text);
    rig->accept = NULL; /* Later notices are about this message. */
    wp_uuid_format(cluster.id, page_id);
    notify(ann, "routed", "bob", "");
    page_release(bob, 0, "role");
}

static inline void cover_takes(const char *text)
{
    page_release(cat, 1, "overdue");
    act(cat, "acknowledge", text);
    notify(ann, "acknowledged", "cat", "cover");
    notify(bob, "acknowledged", "cat", "cover");
}

static inline void system_send(const char *topic, const char *text)
{
    uint8_t id[WP_UUID_SIZE];
    wp_id_make(bob->core, id);
    wp_uuid_format(id, page_id);
    rig->integration = "lab";
    page_publish(
        bob, topic, (const char *[]){"wp-id", page_id, "wp-from", "lis", NULL}, wp_text_slice(text), "");
}

static inline void system_page(const char *text)
{
    system_send("wp/v1/inbox/stat/lab", text);
}

/* Writes on a page's screen. */
static inline void type(struct rig_device *device, const char *about, const char *text)
{
    ask(device, json_pack("{s:s, s:I, s:s}", "do", "send", "page", key_of(device, about), "text", text));
}

static inline const json_t *screen(struct rig_device *device, const char *about)
{
    return rig_ask(device, json_pack("{s:s, s:I}", "do", "page", "key", key_of(device, about)), NULL);
}

#endif
