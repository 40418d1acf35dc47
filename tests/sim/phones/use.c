#include "tests/sim/phones/use.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "tests/sim/phones/oracles.h"
#include "tests/sim/phones/transcript.h"
#include "tests/sim/phones/views.h"
#include "tests/sim/world.h"

#define RING_US 500000U /* Equal pushes within this time are heard as one. */

static json_t *ringing;     /* For each phone and title, when its last ring ends. */
static json_t *group_chats; /* By their names in the story. */
static json_t *announced;   /* A member for each phone and message that has asked for a sound. */

/* The app decides the tone, and combines sounds. This shows when the device asks it for one. */
static void sound_note(const struct sim_phone *phone, const json_t *event)
{
    const json_t *message = json_object_get(event, "message");
    if (wp_json_is(event, "event", "remind")) {
        sim_transcript_ring("%s's open app reminds of a STAT", phone->name);
    }
    if (sim_work_is(message, "refused") && !wp_json_true(event, "quiet")) {
        sim_transcript_ring("%s's open app announces a refusal", phone->name);
    }
    if (!wp_json_is(message, "state", "new") || wp_json_true(event, "quiet") ||
        wp_json_true(event, "muted")) {
        return;
    }
    char key[96];
    (void)snprintf(key, sizeof key, "%s %s", phone->name, wp_json_text(message, "id"));
    if (!json_object_get(announced, key)) {
        json_object_set_new(announced, key, json_true());
        sim_transcript_ring(
            "%s's open app announces a message: %s", phone->name, wp_json_text(message, "lane"));
    }
}

static void on_event(struct sim_phone *phone, const json_t *event)
{
    if (wp_json_is(event, "event", "message")) {
        sim_oracles_message(phone, json_object_get(event, "message"));
    }
    if (phone->stays_open) {
        sound_note(phone, event);
    }
}

static void on_push(struct sim_phone *phone, const char *title)
{
    char key[96];
    (void)snprintf(key, sizeof key, "%s %s", phone->name, title);
    if (sim_now_us() >= (uint64_t)wp_json_number(ringing, key)) {
        sim_transcript_ring("%s's phone rings: \"%s\"", phone->name, title);
        json_object_set_new(ringing, key, json_integer((json_int_t)sim_now_us() + RING_US));
    }
    sim_oracles_push(phone, title);
}

void sim_use_init(void)
{
    group_chats = json_object();
    announced = json_object();
    ringing = json_object();
    sim_phone_hooks.event = on_event;
    sim_phone_hooks.push = on_push;
}

void sim_use_begin(struct sim_phone *phone)
{
    if (!phone->is_awake) {
        sim_phone_wake(phone);
        sim_phones_settle();
        sim_oracles_woken(phone);
    }
}

void sim_use_end(struct sim_phone *phone)
{
    sim_phones_settle();
    if (phone->stays_open) {
        return;
    }
    /* The app warns as it is left (Announcer.tsx). */
    if (phone->service && sim_phone_has_power(phone) &&
        wp_json_number(sim_phone_ask(phone, "state", "{}"), "waiting_pages") > 0) {
        sim_transcript_ring("%s's app warns: not sent yet", phone->name);
    }
    sim_phone_sleep(phone);
}

bool sim_use_succeeded(const struct sim_phone *phone, const json_t *reply)
{
    if (json_object_get(reply, "error")) {
        sim_transcript_print(
            "%s: error %s: %s", phone->name, wp_json_text(reply, "error"), wp_json_text(reply, "message"));
        return false;
    }
    return true;
}

const json_t *sim_use_ask_online(struct sim_phone *phone, const char *request, json_t *members)
{
    const json_t *reply = sim_phone_ask(phone, request, "o", json_deep_copy(members));
    if (wp_json_is(reply, "error", "unavailable")) {
        sim_phones_settle();
        reply = sim_phone_ask(phone, request, "o", json_deep_copy(members));
    }
    json_decref(members);
    return reply;
}

const char *sim_use_address(const char *word)
{
    static char address[64];
    const char *group = wp_json_string(group_chats, word);
    (void)snprintf(
        address, sizeof address, "%s%s", group || strchr("@#%", word[0]) ? "" : "@", group ? group : word);
    return address;
}

void sim_use_group_name(const char *word, const char *chat)
{
    json_object_set_new(group_chats, word, json_string(chat));
}
