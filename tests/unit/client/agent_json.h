/* Shorthand for tests that read the replies of a rig's devices. */
#ifndef WP_TESTS_AGENT_JSON_H
#define WP_TESTS_AGENT_JSON_H

#include <string.h>

#include "tests/support/test.h"
#include "tests/unit/client/agent_rig.h"

/* Follows members that are separated by dots; a digit is an index. */
static inline const json_t *at(const json_t *value, const char *path)
{
    for (size_t size; *path; path += size + (path[size] == '.')) {
        size = strcspn(path, ".");
        value = json_is_array(value) ? json_array_get(value, (size_t)(path[0] - '0'))
                                     : json_object_getn(value, path, size);
    }
    return value;
}

/* "" if there is no such text. */
static inline const char *text_at(const json_t *value, const char *path)
{
    const char *text = json_string_value(at(value, path));
    return text ? text : "";
}

/* The device's newest message. Like any reply, it lives until the next request. */
static inline const json_t *rig_last(struct rig_device *device)
{
    return at(rig_ask(device, json_pack("{s:s}", "do", "chats"), NULL), "chats.0.last");
}

/* The newest message of a chat, which must have one. */
static inline json_t *rig_last_in(struct rig_device *device, const char *chat)
{
    json_t *answer =
        rig_ask(device, json_pack("{s:s, s:s, s:i}", "do", "messages", "chat", chat, "count", 1), NULL);
    json_t *last = json_array_get(json_object_get(answer, "messages"), 0);
    assert_non_null(last);
    return last;
}

/* A member of the reply to the request `chats`. */
static inline json_t *rig_listed(struct rig_device *device, const char *list)
{
    return json_object_get(rig_ask(device, json_pack("{s:s}", "do", "chats"), NULL), list);
}

/* Sends a message a moment later, and runs. */
static inline void rig_write(struct rig_device *device, const char *to, const char *lane, const char *text)
{
    bool team = to[0] == '#';
    device->rig->now_ms++;
    rig_ask(device,
        json_pack("{s:s, s:s, s:s, s:s}", "do", "send", team ? "team" : "to", to + team, "lane", lane, "text",
            text),
        NULL);
    rig_run(device->rig);
}

/* Makes a request about the device's newest message, and runs. */
static inline void rig_act(struct rig_device *device, const char *verb)
{
    json_int_t key = json_integer_value(at(rig_last(device), "key"));
    rig_ask(device, json_pack("{s:s, s:I}", "do", verb, "key", key), NULL);
    rig_run(device->rig);
}

#endif
