/* `wardpost chat` as a story: what the agent says goes in, the whole screen comes out as text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "base/error.h"
#include "client/cli/chat.h"
#include "client/cli/show_stat.h"
#include "client/cli/show_thread.h"
#include "client/cli/text.h"

#define MINUTE_MS 60000ull
#define NOW_MS (1797775200000ull) /* Sunday 2026-12-20 14:00 UTC */

static struct wp_chat *chat;
static struct wp_canvas canvas;
static char asked[64][256]; /* requests since the last `serve`, as JSON */
static unsigned asked_count;
static json_t *store; /* messages of the agent, oldest first */
static bool online;
static const char *thread; /* The agent's answer to `thread`. */

static json_t *story(const char *text)
{
    json_error_t error;
    json_t *value = json_loads(text, 0, &error);
    if (!value) {
        fail_msg("%s in %s", error.text, text);
    }
    return value;
}

/* A message `minutes` before now; `more` has further members. */
static json_t *message(int key, const char *from, const char *text, int minutes, const char *more)
{
    json_t *row = story(more);
    bool mine = strcmp(from, "alice") == 0;
    json_t *rest =
        json_pack("{s:i, s:s, s:s, s:b, s:s, s:I, s:s, s:s, s:s}", "key", key, "chat", "@bob", "from", from,
            "mine", mine, "text", text, "time", (json_int_t)(NOW_MS - (uint64_t)minutes * MINUTE_MS), "lane",
            "routine", "sealing", "device", "state", mine ? "sent" : "read");
    json_object_update_missing(row, rest);
    json_decref(rest);
    return row;
}

static void has(json_t *row)
{
    json_array_append_new(store, row);
}

static bool is(const json_t *row, const char *name, const char *value)
{
    const char *text = json_string_value(json_object_get(row, name));
    return text && strcmp(text, value) == 0;
}

/* How many messages the agent has as new; in `lane`, or NULL: in all. */
static int unread(const char *lane)
{
    int count = 0;
    const json_t *row;
    size_t i;
    json_array_foreach(store, i, row)
    {
        count += is(row, "state", "new") && (!lane || is(row, "lane", lane));
    }
    return count;
}

static void was_read(const json_t *request)
{
    json_int_t from = json_integer_value(json_object_get(request, "from")),
               until = json_integer_value(json_object_get(request, "until"));
    json_t *row;
    size_t i;
    json_array_foreach(store, i, row)
    {
        json_int_t key = json_integer_value(json_object_get(row, "key"));
        if (is(row, "state", "new") && key >= from && key <= until) {
            json_object_set_new(row, "state", json_string("read"));
        }
    }
}

static json_t *answer_of(const json_t *request)
{
    const char *verb = json_string_value(json_object_get(request, "do"));
    if (strcmp(verb, "read") == 0) {
        was_read(request);
        return json_object();
    }
    if (strcmp(verb, "state") == 0) {
        return json_pack("{s:s, s:b, s:s, s:I, s:i}", "user", "alice", "online", online, "why",
            "no gateway answers", "since", (json_int_t)(NOW_MS - 30 * MINUTE_MS), "waiting", online ? 0 : 2);
    }
    if (strcmp(verb, "chats") == 0) {
        return json_pack("{s:[{s:s, s:i, s:b, s:O}, {s:s, s:i, s:o}]}", "chats", "chat", "@bob", "unread",
            unread(NULL), "stat", unread("stat") > 0, "last",
            json_array_get(store, json_array_size(store) - 1), "chat", "#icu", "unread", 3, "last",
            message(900, "dora", "late", 24 * 60, "{}"));
    }
    if (strcmp(verb, "directory") == 0 && is(request, "text", "night")) {
        return story("{\"people\": [{\"user\": \"knight\", \"similar\": true}],"
                     "\"teams\": [{\"team\": \"night\"}]}");
    }
    if (strcmp(verb, "directory") == 0 && is(request, "text", "Karl")) {
        return story("{\"people\": [{\"user\": \"carl\", \"similar\": true}]}");
    }
    if (strcmp(verb, "directory") == 0) {
        return story(!is(request, "text", "Car")
                         ? "{}"
                         : "{\"people\": [{\"user\": \"carl\", \"name\": \"Carl\\u001b[2J\\u202e Roy\"},"
                           "{\"user\": \"carla\", \"name\": \"Carla Díaz\", \"title\": \"Nurse\", "
                           "\"reachable\": true}]}");
    }
    if (strcmp(verb, "thread") == 0) {
        return story(thread);
    }
    if (strcmp(verb, "role") == 0) {
        return story("{\"role\": \"cardio\", \"chat\": \"%cardio\", \"holder\": {\"person\": \"dee\"}}");
    }
    if (strcmp(verb, "contacts") == 0) {
        return story("{\"contacts\": [{\"user\": \"bob\", \"verified\": true}, {\"user\": \"carla\"}]}");
    }
    json_t *messages = json_array(), *row;
    const char *sought = json_string_value(json_object_get(request, "text"));
    json_int_t before = json_integer_value(json_object_get(request, "before"));
    size_t i;
    json_array_foreach(store, i, row)
    {
        if (strcmp(verb, "messages") == 0 &&
            (!before || json_integer_value(json_object_get(row, "key")) < before)) {
            json_array_append_new(messages, json_deep_copy(row));
        }
    }
    for (size_t k = json_array_size(store); strcmp(verb, "search") == 0 && k > 0; k--) {
        row = json_array_get(store, k - 1);
        if (strstr(json_string_value(json_object_get(row, "text")), sought)) {
            json_array_append(messages, row);
        }
    }
    while (json_array_size(messages) > (size_t)json_integer_value(json_object_get(request, "count"))) {
        json_array_remove(messages, 0);
    }
    return json_pack("{s:o}", "messages", messages);
}

/* Answers everything that is asked, except messages to be sent. */
static void serve(void)
{
    asked_count = 0;
    for (json_t *request; (request = wp_chat_request(chat)); json_decref(request)) {
        char *text = json_dumps(request, JSON_COMPACT);
        assert_true(asked_count < 64);
        snprintf(asked[asked_count++], sizeof asked[0], "%s", text);
        free(text);
        if (strcmp(json_string_value(json_object_get(request, "do")), "send") != 0) {
            json_t *answer = answer_of(request);
            wp_chat_answer(chat, request, WP_OK, "", answer);
            json_decref(answer);
        }
    }
}

/* The agent has another message and tells so. */
static void arrives(json_t *row)
{
    json_t *event = json_pack("{s:s, s:o}", "event", "message", "message", json_deep_copy(row));
    has(row);
    wp_chat_event(chat, event);
    json_decref(event);
}

static bool was_asked(const char *text)
{
    for (unsigned i = 0; i < asked_count; i++) {
        if (strcmp(asked[i], text) == 0) {
            return true;
        }
    }
    return false;
}

/* Serves the requests, and returns whether one of them is a `send` with this part. */
static bool sends(const char *part)
{
    bool found = false;
    serve();
    for (unsigned i = 0; i < asked_count; i++) {
        found = found || (strstr(asked[i], "\"do\":\"send\"") && strstr(asked[i], part));
    }
    return found;
}

static void screen_is(unsigned rows, unsigned columns, const char *wanted)
{
    assert_int_equal(wp_canvas_reset(&canvas, rows, columns), WP_OK);
    wp_chat_draw(chat, &canvas, NOW_MS);
    char *text = wp_canvas_text(&canvas);
    assert_string_equal(text, wanted);
    free(text);
}

static bool shows(unsigned rows, unsigned columns, const char *part)
{
    assert_int_equal(wp_canvas_reset(&canvas, rows, columns), WP_OK);
    wp_chat_draw(chat, &canvas, NOW_MS);
    char *text = wp_canvas_text(&canvas);
    bool found = strstr(text, part) != NULL;
    free(text);
    return found;
}

static void type(const char *text)
{
    for (; *text; text++) {
        wp_chat_key(chat, (uint32_t)(uint8_t)*text);
    }
}

static void begin(const char *open)
{
    assert_int_equal(wp_chat_create(open, &chat), WP_OK);
    serve();
}

static void a_conversation_shows_days_lanes_ticks_and_marks(void **state)
{
    (void)state;
    has(message(1, "bob", "Can you take the night shift?", 25 * 60, "{}"));
    has(message(2, "alice", "Yes.", 24 * 60 + 55, "{\"state\": \"read\"}"));
    has(message(3, "bob", "bed 4: heart rate 38", 9, "{\"lane\": \"stat\"}"));
    has(message(4, "alice", "coming", 8, "{\"state\": \"delivered\", \"lane\": \"urgent\"}"));
    has(message(5, "bob", "from the pager", 7, "{\"sealing\": \"gateway\"}"));
    has(message(6, "bob", "from the old system", 6, "{\"sealing\": \"plain\"}"));
    has(message(7, "alice", "and now", 5,
        "{\"state\": \"refused\", \"error\": \"mailbox-full\", \"reason\": \"the mailbox is full\"}"));
    has(message(8, "bob", "", 4, "{\"state\": \"unreadable\"}"));
    begin("@bob");
    screen_is(20, 72,
        " bob  ✓ verified                     3 unread elsewhere  you are online\n"
        "\n"
        "\n"
        "\n"
        "\n"
        " ──────────────────────── Saturday 2026-12-19 ─────────────────────────\n"
        " 13:00 bob Can you take the night shift?\n"
        " 13:05 you Yes.  ✓✓ read\n"
        " ───────────────────────── Sunday 2026-12-20 ──────────────────────────\n"
        " 13:51 bob  STAT  bed 4: heart rate 38\n"
        " 13:52 you urgent coming  ✓✓ delivered\n"
        " 13:53 bob from the pager  automated message\n"
        " 13:54 bob from the old system  not encrypted\n"
        " 13:55 you and now\n"
        "           ✗ not delivered: the mailbox is full; try again later, or\n"
        "           call\n"
        " 13:56 bob (this message could not be decrypted; ask the sender to send\n"
        "           it again)\n"
        " to bob routine>\n"
        " Enter send  Tab urgent  Ctrl-Q quote  Esc chats  Ctrl-C quit\n");
}

static void offline_says_since_when_and_how_many_wait(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    online = false;
    begin("@bob");
    assert_true(shows(
        24, 80, "offline since 13:30, 2 messages queued\n No gateway answers. If it is urgent, call.\n"));
    assert_false(shows(24, 80, "you are online"));
    json_t *event = story("{\"event\": \"state\", \"online\": true}");
    wp_chat_event(chat, event);
    json_decref(event);
    assert_false(shows(24, 80, "offline"));
}

static void what_is_new_stands_below_a_line_and_is_read(void **state)
{
    (void)state;
    has(message(1, "bob", "old", 60, "{}"));
    has(message(2, "bob", "first new", 50, "{\"state\": \"new\"}"));
    has(message(3, "bob", "second new", 40, "{\"state\": \"new\"}"));
    begin("@bob");
    assert_int_equal(unread(NULL), 2);
    screen_is(9, 60,
        " bob  ✓ verified         3 unread elsewhere  you are online\n"
        "\n"
        " ─────────────────── Sunday 2026-12-20 ────────────────────\n"
        " 13:00 bob old\n"
        " ────────────────────────── new ───────────────────────────\n"
        " 13:10 bob first new\n"
        " 13:20 bob second new\n"
        " to bob routine>\n"
        " Tab urgent  Esc chats  Ctrl-C quit\n");
    serve(); /* now it was on the screen */
    assert_true(was_asked("{\"do\":\"read\",\"chat\":\"@bob\",\"from\":2,\"until\":3}"));
}

static void many_new_messages_begin_with_the_first_of_them(void **state)
{
    (void)state;
    char text[32];
    for (int i = 1; i <= 50; i++) {
        snprintf(text, sizeof text, "number %d", i);
        has(message(i, "bob", text, 0, i > 10 ? "{\"state\": \"new\"}" : "{}"));
    }
    begin("@bob");
    screen_is(8, 60,
        " bob  ✓ verified         3 unread elsewhere  you are online\n"
        " ────────────────────────── new ───────────────────────────\n"
        " 14:00 bob number 11\n"
        " 14:00 bob number 12\n"
        " 14:00 bob number 13\n"
        " 14:00 bob number 14\n"
        " to bob routine>\n"
        " 36 new below: PgDn\n");
    serve();
    assert_true(was_asked("{\"do\":\"read\",\"chat\":\"@bob\",\"from\":11,\"until\":14}"));
    type("yes"); /* an answer shows the end, and what was jumped over stays new */
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(8, 60, "number 50\n to bob routine>\n 31 new above: PgUp\n"));
    serve();
    assert_true(was_asked("{\"do\":\"read\",\"chat\":\"@bob\",\"from\":46,\"until\":50}"));
    assert_int_equal(unread(NULL), 31);
    for (int i = 0; i < 12; i++) {
        wp_chat_key(chat, WP_KEY_PAGE_UP);
        shows(8, 60, "");
    }
    serve();
    assert_int_equal(unread(NULL), 0);
}

static void a_conversation_opens_with_the_first_new_message_each_time(void **state)
{
    (void)state;
    char text[32];
    has(message(1, "bob", "old", 60, "{}"));
    begin("@bob");
    assert_true(shows(24, 80, "old\n"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    for (int i = 2; i <= 41; i++) {
        snprintf(text, sizeof text, "number %d", i);
        arrives(message(i, "bob", text, 0, "{\"state\": \"new\"}"));
    }
    serve();
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(24, 80, " new ─"));
    assert_true(shows(24, 80, "number 2\n"));
    serve();
    assert_int_equal(unread(NULL), 40 - 20);
}

static void has_new(int first, int last)
{
    char text[32];
    for (int i = first; i <= last; i++) {
        snprintf(text, sizeof text, "number %d", i);
        has(message(i, "bob", text, 0, "{\"state\": \"new\"}"));
    }
}

static void draw_and_serve(void)
{
    for (int i = 0; i < 3; i++) {
        shows(24, 80, "");
        serve();
    }
}

/* Also when the oldest message that is asked for is the person's own, or was read. */
static void more_new_messages_than_are_asked_for_are_shown_from_the_first_on(void **state)
{
    (void)state;
    has_new(1, 140);
    has(message(141, "alice", "an answer", 0, "{}"));
    has_new(142, 200);
    begin("@bob");
    draw_and_serve();
    assert_true(shows(24, 80, "number 1\n"));
    assert_int_equal(unread(NULL), 199 - 19);
}

static void what_came_while_the_agent_was_away_is_shown_from_the_first_on(void **state)
{
    (void)state;
    has(message(1, "bob", "old", 60, "{}"));
    begin("@bob");
    assert_true(shows(24, 80, "old\n"));
    has_new(2, 200);
    wp_chat_refresh(chat);
    serve();
    draw_and_serve();
    assert_true(shows(24, 80, "number 2\n"));
    assert_int_equal(unread(NULL), 199 - 20);
}

/* So many that the first of them are not kept here. */
static void a_stat_message_before_a_flood_is_told(void **state)
{
    (void)state;
    has(message(1, "bob", "old", 60, "{}"));
    begin("@bob");
    assert_true(shows(24, 80, "old\n"));
    arrives(message(2, "bob", "come now", 0, "{\"state\": \"new\", \"lane\": \"stat\"}"));
    for (int i = 3; i <= 600; i++) {
        arrives(message(i, "bob", "something else", 0, "{\"state\": \"new\"}"));
    }
    serve();
    assert_true(shows(24, 80, "\n  STAT  unread above: PgUp\n"));
    serve();
    assert_int_equal(unread("stat"), 1);
    wp_chat_key(chat, WP_KEY_ESCAPE);
    wp_chat_key(chat, WP_KEY_ENTER);
    draw_and_serve();
    assert_true(shows(24, 80, "come now\n"));
    assert_int_equal(unread("stat"), 0);
}

/* As when the connection comes back: all of them between two looks at the screen. */
static void a_stat_message_that_others_moved_off_the_screen_stays_new(void **state)
{
    (void)state;
    has(message(1, "bob", "old", 60, "{}"));
    begin("@bob");
    assert_true(shows(24, 80, "old\n"));
    arrives(message(2, "bob", "come now", 0, "{\"state\": \"new\", \"lane\": \"stat\"}"));
    for (int i = 3; i <= 40; i++) {
        arrives(message(i, "bob", "something else", 0, "{\"state\": \"new\"}"));
    }
    assert_true(shows(24, 80, "\n  STAT  unread above: PgUp\n"));
    serve();
    assert_int_equal(unread("stat"), 1);
    assert_int_equal(unread(NULL), 39 - 21);
    wp_chat_key(chat, WP_KEY_PAGE_UP);
    assert_true(shows(24, 80, "come now\n"));
    assert_false(shows(24, 80, "unread above"));
    serve();
    assert_int_equal(unread(NULL), 0);
    arrives(message(41, "bob", "where are you", 0, "{\"state\": \"new\", \"lane\": \"stat\"}"));
    assert_true(shows(24, 80, "\n  STAT  unread below: PgDn\n"));
    wp_chat_key(chat, WP_KEY_PAGE_DOWN);
    assert_true(shows(24, 80, "where are you\n"));
    assert_false(shows(24, 80, "unread below"));
}

static void a_long_message_does_not_hide_where_a_stat_message_stands(void **state)
{
    (void)state;
    has(message(1, "bob", "old", 60, "{}"));
    begin("@bob");
    assert_true(shows(24, 80, "old\n"));
    arrives(message(2, "bob", "come now", 0, "{\"state\": \"new\", \"lane\": \"stat\"}"));
    char lines[200];
    memset(lines, '\n', sizeof lines - 1);
    lines[sizeof lines - 1] = '\0';
    arrives(message(3, "bob", lines, 0, "{\"state\": \"new\"}"));
    assert_true(shows(24, 80, "\n  STAT  unread above: PgUp\n"));
    wp_chat_key(chat, WP_KEY_PAGE_UP);
    assert_true(shows(24, 80, "\n  STAT  unread above: PgUp\n"));
}

/* Nothing else says how it leaves. */
static void a_message_that_was_kept_back_names_its_key_before_others_are_counted(void **state)
{
    (void)state;
    has_new(1, 100);
    begin("@bob");
    draw_and_serve();
    type("slower");
    wp_chat_key(chat, WP_KEY_ENTER);
    arrives(message(101, "alice", "slower", 0, "{\"state\": \"refused\", \"error\": \"not-encrypted\"}"));
    assert_true(shows(24, 80, "\n Ctrl-Y send unencrypted from now on\n"));
    wp_chat_key(chat, WP_KEY_PAGE_UP);
    assert_true(shows(24, 80, " new above: PgUp\n"));
}

static void a_message_that_can_be_opened_later_is_read_then(void **state)
{
    (void)state;
    has(message(1, "bob", "old", 60, "{}"));
    begin("@bob");
    arrives(message(2, "bob", "", 0, "{\"state\": \"unreadable\", \"new\": true}"));
    for (int i = 0; i < 2; i++) {
        shows(24, 80, "");
        serve();
        assert_true(was_asked("{\"do\":\"read\",\"chat\":\"@bob\",\"from\":2,\"until\":2}"));
        arrives(message(2, "bob", "sent again", 0, "{\"state\": \"new\"}"));
    }
}

static void a_message_is_sent_with_its_urgency_once(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    wp_chat_key(chat, WP_KEY_TAB);
    wp_chat_key(chat, WP_KEY_TAB);
    type("come now");
    assert_true(shows(24, 80, " to bob  STAT > come now"));
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked("{\"do\":\"send\",\"to\":\"bob\",\"text\":\"come now\",\"lane\":\"stat\"}"));
    assert_true(shows(24, 80, "\n to bob routine>\n"));
    type("  ");
    wp_chat_key(chat, WP_KEY_ENTER); /* nothing but spaces */
    serve();
    assert_int_equal(asked_count, 0);
}

static void not_taken(const char *text, const char *lane)
{
    json_t *request =
        json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", text, "lane", lane);
    wp_chat_answer(chat, request, WP_E_FULL, "too many wait", NULL);
    json_decref(request);
}

static void a_text_that_was_not_taken_comes_back(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    not_taken("long typed", "stat");
    assert_true(shows(24, 80, " to bob  STAT > long typed\n not sent: too many wait\n"));
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked("{\"do\":\"send\",\"to\":\"bob\",\"text\":\"long typed\",\"lane\":\"stat\"}"));
    type("the next");
    not_taken("long typed", "urgent");
    assert_true(shows(24, 80, " to bob urgent> long typed\n                the next\n not sent: too many wait\n"));
}

/* Those behind it are not tried: they would pass it. */
static void texts_that_were_not_taken_come_back_in_order(void **state)
{
    (void)state;
    static const char *const texts[] = {"first", "second", "third"};
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    for (size_t i = 0; i < 3; i++) {
        type(texts[i]);
        wp_chat_key(chat, WP_KEY_ENTER);
    }
    type("typed");
    json_t *request = wp_chat_request(chat);
    wp_chat_answer(chat, request, WP_E_FULL, "too many wait", NULL);
    json_decref(request);
    assert_false(sends(""));
    assert_true(shows(24, 80, " to bob routine> first\n                 second\n                 third\n                 typed\n"));
}

static int refused(void)
{
    return (int)json_integer_value(json_object_get(json_object_get(wp_chat_drafts(chat), "@bob"), "error"));
}

static void a_text_that_was_not_taken_is_known_until_it_is_sent_or_erased(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    type("only typed");
    assert_int_equal(refused(), WP_OK);
    not_taken("first", "stat");
    assert_int_equal(refused(), WP_E_FULL);
    wp_chat_key(chat, WP_KEY_ESCAPE);
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_int_equal(refused(), WP_E_FULL);
    wp_chat_key(chat, WP_KEY_ENTER);
    type("the next");
    assert_int_equal(refused(), WP_OK);
    not_taken("first", "stat");
    wp_chat_key(chat, WP_KEY_CUT_LEFT);
    type("another");
    assert_int_equal(refused(), WP_OK);
}

static void a_text_that_was_not_taken_waits_in_its_conversation(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    wp_chat_key(chat, WP_KEY_ESCAPE);
    wp_chat_key(chat, WP_KEY_DOWN);
    wp_chat_key(chat, WP_KEY_ENTER);
    type("for the team");
    not_taken("long typed", "stat");
    assert_true(shows(24, 80, " to #icu routine> for the team\n not sent to bob: too many wait\n"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(24, 80, " to bob  STAT > long typed\n"));
}

static void the_same_words_leave_twice(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    for (int i = 0; i < 2; i++) {
        type("yes");
        wp_chat_key(chat, WP_KEY_ENTER);
    }
    serve();
    assert_int_equal(asked_count, 3);
    assert_string_equal(asked[1], "{\"do\":\"thread\",\"chat\":\"@bob\"}");
    assert_string_equal(asked[0], asked[2]);
}

static void a_draft_stays_with_its_conversation(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    type("for bob only");
    wp_chat_key(chat, WP_KEY_ESCAPE);
    wp_chat_key(chat, WP_KEY_DOWN);
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(24, 80, " #icu"));
    assert_false(shows(24, 80, "for bob only"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(24, 80, " to bob routine> for bob only"));
}

static void what_was_written_to_one_is_not_offered_to_another(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    type("for bob only");
    wp_chat_key(chat, WP_KEY_ENTER);
    wp_chat_key(chat, WP_KEY_UP);
    assert_true(shows(24, 80, " to bob routine> for bob only"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    wp_chat_key(chat, WP_KEY_DOWN);
    wp_chat_key(chat, WP_KEY_ENTER);
    wp_chat_key(chat, WP_KEY_UP);
    assert_true(shows(24, 80, " to #icu routine>\n"));
}

static void the_list_shows_unread_times_and_the_last_words(void **state)
{
    (void)state;
    has(message(1, "alice", "on my way", 60, "{}"));
    begin(NULL);
    screen_is(7, 70,
        " wardpost  alice                                       you are online\n"
        "     bob             13:00      you: on my way\n"
        "   3 #icu            yesterday  dora: late\n"
        "\n"
        "\n"
        "\n"
        " Enter open  n new  / search  d delete  q quit\n");
    assert_true(shows(7, 40, "\n n new  / search  d delete  q quit\n"));
    has(message(2, "alice", "and now", 60, "{\"state\": \"refused\"}"));
    json_t *event = json_pack(
        "{s:s, s:O}", "event", "message", "message", json_array_get(store, json_array_size(store) - 1));
    wp_chat_event(chat, event);
    json_decref(event);
    serve();
    assert_true(shows(7, 70, "     bob             13:00      ✗ you: and now"));
    wp_chat_key(chat, 'x');
    assert_true(shows(7, 70, " use the arrow keys and Enter"));
    wp_chat_key(chat, 'q');
    const char *why;
    assert_true(wp_chat_over(chat, &why));
    assert_string_equal(why, "");
}

static void the_agent_hears_of_a_preview_once(void **state)
{
    (void)state;
    has(message(1, "bob", "bed 4", 60, "{\"state\": \"new\"}"));
    begin(NULL);
    for (int drawn = 0; drawn < 2; drawn++) {
        assert_true(shows(7, 70, "bed 4"));
        serve();
        assert_int_equal(was_asked("{\"do\":\"previewed\",\"key\":1}"), drawn == 0);
    }
    assert_int_equal(unread(NULL), 1);
}

static void words_typed_in_the_list_delete_nothing(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin(NULL);
    type("ready");
    serve();
    assert_int_equal(asked_count, 0);
    type("d");
    assert_true(shows(24, 80, "Ctrl-Y delete chat with bob  Esc cancel\n"));
    wp_chat_key(chat, WP_KEY_AGREE);
    serve();
    assert_true(was_asked("{\"do\":\"delete\",\"chat\":\"@bob\",\"keep_open\":true}"));
}

static void a_new_conversation_begins_with_a_name(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin(NULL);
    wp_chat_key(chat, 'n');
    type("nobody");
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(24, 80, "No people or teams found."));
    wp_chat_key(chat, WP_KEY_CUT_LEFT);
    type("Car");
    wp_chat_key(chat, WP_KEY_ENTER); /* Too early: a guess opens nothing. */
    serve();
    assert_true(shows(24, 80, " carl (Carl␛[2J Roy)  [no device]\n  carla (Carla Díaz, Nurse)\n"));
    wp_chat_key(chat, WP_KEY_DOWN);
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked("{\"do\":\"messages\",\"chat\":\"@carla\",\"count\":60}"));
    assert_true(shows(24, 80, " carla  "));
}

static void enter_opens_a_similar_spelling_only_once_it_is_chosen(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin(NULL);
    type("nKarl");
    serve();
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_int_equal(asked_count, 0);
    assert_true(shows(24, 80, " carl  [similar spelling]"));
    wp_chat_key(chat, WP_KEY_DOWN);
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked("{\"do\":\"messages\",\"chat\":\"@carl\",\"count\":60}"));

    wp_chat_key(chat, WP_KEY_ESCAPE);
    type("nnight");
    serve();
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked("{\"do\":\"messages\",\"chat\":\"#night\",\"count\":60}"));
}

static void what_is_found_opens_where_it_stands(void **state)
{
    (void)state;
    char text[32];
    for (int i = 0; i < 300; i++) {
        snprintf(text, sizeof text, "number %d", i);
        has(message(i + 1, "bob", text, 600 - i, "{}"));
    }
    begin(NULL);
    wp_chat_key(chat, '/');
    type("number 20");
    assert_true(shows(24, 80, " search> number 20"));
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked("{\"do\":\"search\",\"text\":\"number 20\",\"count\":100}"));
    assert_true(shows(24, 80, " 11 found"));
    for (int i = 0; i < 10; i++) { /* the oldest of them */
        wp_chat_key(chat, WP_KEY_DOWN);
    }
    wp_chat_key(chat, WP_KEY_ENTER);
    for (int i = 0; i < 5; i++) {
        serve();
        shows(24, 80, "");
    }
    assert_true(shows(24, 80, "number 20\n"));
    assert_false(shows(24, 80, "number 19\n"));
    assert_true(shows(24, 80, "number 30\n"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    assert_true(shows(24, 80, " 11 found")); /* to look at another one */
    wp_chat_key(chat, WP_KEY_ESCAPE);
    assert_true(shows(24, 80, " wardpost  alice"));
    wp_chat_key(chat, '/');
    type("nowhere");
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(shows(24, 80, "no messages found"));
}

static void scrolling_up_loads_older_messages_and_stays_where_it_is(void **state)
{
    (void)state;
    char text[32];
    for (int i = 1; i <= 200; i++) {
        snprintf(text, sizeof text, "number %d", i);
        has(message(i, "bob", text, 0, "{}"));
    }
    begin("@bob");
    assert_true(shows(24, 80, "number 200\n"));
    for (int i = 0; i < 8; i++) {
        wp_chat_key(chat, WP_KEY_PAGE_UP);
        shows(24, 80, "");
        serve();
    }
    assert_true(shows(24, 80, "number 40\n"));
    json_t *event = json_pack("{s:s, s:o}", "event", "message", "message",
        message(201, "bob", "the newest", 0, "{\"state\": \"new\"}"));
    wp_chat_event(chat, event);
    json_decref(event);
    serve();
    assert_true(shows(24, 80, "number 40\n"));
    assert_true(shows(24, 80, "1 new below"));
    for (int i = 0; i < 200; i++) {
        wp_chat_key(chat, WP_KEY_PAGE_UP);
        shows(24, 80, "");
        serve();
    }
    assert_true(shows(24, 80, "number 1\n"));
    for (int i = 0; i < 20; i++) {
        wp_chat_key(chat, WP_KEY_PAGE_DOWN);
    }
    assert_true(shows(24, 80, "the newest\n"));
}

/* Goes up to the first of 1000 messages: most of them were not here any more. */
static void was_small(void)
{
    unsigned older = 0;
    for (int i = 0; i < 100 && !shows(24, 80, "the first"); i++) {
        wp_chat_key(chat, WP_KEY_PAGE_UP);
        shows(24, 80, "");
        serve();
        older += asked_count;
    }
    assert_true(shows(24, 80, "the first"));
    assert_true(older >= (1000 - 480) / 60);
}

/* However long it is open: what is far above is let go, and comes again to who scrolls there. */
static void a_long_conversation_stays_small(void **state)
{
    (void)state;
    char text[32];
    has(message(1, "bob", "the first", 60, "{}"));
    begin("@bob");
    for (int i = 2; i <= 1000; i++) {
        snprintf(text, sizeof text, "number %d", i);
        has(message(i, "bob", text, 0, "{}"));
        json_t *event = json_pack("{s:s, s:O}", "event", "message", "message", json_array_get(store, i - 1));
        wp_chat_event(chat, event);
        json_decref(event);
        assert_true(shows(24, 80, text));
    }
    serve();
    was_small();
}

static void a_conversation_behind_the_list_stays_small(void **state)
{
    (void)state;
    has(message(1, "bob", "the first", 60, "{}"));
    for (int i = 2; i <= 50; i++) {
        has(message(i, "bob", "old", 60, "{}"));
    }
    begin("@bob");
    assert_false(shows(24, 80, "the first"));
    wp_chat_key(chat, WP_KEY_PAGE_UP); /* where it was left */
    wp_chat_key(chat, WP_KEY_ESCAPE);
    for (int i = 51; i <= 1000; i++) {
        arrives(message(i, "bob", "another", 0, "{}"));
    }
    serve();
    wp_chat_key(chat, WP_KEY_ENTER);
    was_small();
}

/* While the agent was away more came than it tells at a time, and then somebody reads an old one. */
static void a_new_agent_and_old_receipts_leave_no_gap(void **state)
{
    (void)state;
    char text[32];
    for (int i = 1; i <= 200; i++) {
        snprintf(text, sizeof text, "number %d", i);
        has(message(i, "bob", text, 0, "{}"));
        if (i == 20) {
            begin("@bob");
        }
    }
    wp_chat_refresh(chat);
    for (int i = 0; i < 2; i++, serve()) { /* before and after the newest are here */
        json_t *event = json_pack("{s:s, s:O}", "event", "message", "message", json_array_get(store, 30));
        wp_chat_event(chat, event);
        json_decref(event);
    }
    assert_true(shows(24, 80, "number 200\n"));
    bool found = false;
    for (int i = 0; i < 12 && !found; i++) {
        wp_chat_key(chat, WP_KEY_PAGE_UP);
        found = shows(24, 80, "number 100\n");
        serve();
    }
    assert_true(found);
}

static void chats_are_now(const char *text)
{
    json_t *answer = story(text), *request = story("{\"do\": \"chats\"}");
    wp_chat_answer(chat, request, WP_OK, "", answer);
    json_decref(request);
    json_decref(answer);
}

static void a_stat_message_elsewhere_is_told_until_it_is_read(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    chats_are_now("{\"chats\": [{\"chat\": \"#icu\", \"unread\": 2, \"stat\": true, \"last\": {\"lane\": "
                  "\"routine\"}}, {\"chat\": \"@bob\", \"unread\": 0}]}");
    assert_true(shows(24, 80, "\n  STAT  unread from #icu (press Esc)\n"));
    /* The last one is STAT, and it is one's own. */
    chats_are_now("{\"chats\": [{\"chat\": \"#icu\", \"unread\": 1, \"stat\": false, \"last\": {\"lane\": "
                  "\"stat\", \"mine\": true}}, {\"chat\": \"@bob\", \"unread\": 0}]}");
    assert_false(shows(24, 80, "STAT"));
}

static void an_unread_stat_message_stands_out_in_the_list(void **state)
{
    (void)state;
    static const char rows[] = "{\"chats\": [{\"chat\": \"#icu\", \"unread\": 2, \"stat\": true, \"last\": "
                               "{\"lane\": \"routine\", \"text\": \"late\"}}]}";
    has(message(1, "bob", "hello", 60, "{}"));
    begin(NULL);
    chats_are_now(rows);
    assert_true(shows(24, 80, "   2 #icu "));
    assert_true(shows(24, 80, "  STAT  unread; late\n"));
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    chats_are_now(rows);
    assert_true(shows(24, 120, "   2 #icu             STAT  │")); /* beside a conversation */
}

static void enter_opens_what_was_chosen_before_another_one_moved_up(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin(NULL);
    assert_true(shows(24, 80, " bob "));
    chats_are_now("{\"chats\": [{\"chat\": \"#icu\", \"unread\": 4}, {\"chat\": \"@bob\", \"unread\": 0}]}");
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(24, 80, " bob "));
    assert_true(shows(24, 80, " routine>"));
}

/* `count` conversations, "@c1" first, and then "@bob". */
static void chats_before_bob(unsigned count)
{
    char text[4096];
    int size = snprintf(text, sizeof text, "{\"chats\": [");
    for (unsigned i = 1; i <= count; i++) {
        size += snprintf(text + size, sizeof text - (size_t)size, "{\"chat\": \"@c%u\", \"unread\": 1}, ", i);
    }
    snprintf(text + size, sizeof text - (size_t)size, "{\"chat\": \"@bob\", \"unread\": 0}]}");
    chats_are_now(text);
}

static void the_newest_conversations_stay_on_the_screen(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin(NULL);
    for (unsigned count = 0; count < 40; count++) {
        chats_before_bob(count);
        assert_true(shows(24, 80, count ? " c1 " : " bob "));
    }
    wp_chat_key(chat, WP_KEY_END); /* a person went there */
    assert_false(shows(24, 80, " c1 "));
    chats_before_bob(41);
    assert_true(shows(24, 80, " bob "));
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(24, 80, " routine>"));
}

/* The last one on the screen was chosen, and one that was below it moves to the top. */
static void who_was_chosen_stays_chosen_beyond_the_screen(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin(NULL);
    chats_before_bob(21);
    assert_true(shows(24, 80, " bob "));
    for (int i = 0; i < 21; i++) {
        wp_chat_key(chat, WP_KEY_DOWN);
    }
    chats_before_bob(22);
    assert_true(shows(24, 80, " bob "));
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(24, 80, " bob "));
    assert_true(shows(24, 80, " routine>"));
}

static void received_text_does_not_steer_the_terminal(void **state)
{
    (void)state;
    has(message(1, "bob", "x\\u001b[2Jy", 60, "{\"text\": \"a\\u001b[2J\\u009b31mb\\u202ec\"}"));
    has(message(2, "alice", "z", 59,
        "{\"state\": \"refused\", \"error\": \"denied\", \"reason\": \"\\u001b]0;title\\u0007\"}"));
    begin("@bob");
    assert_true(shows(24, 80, "a␛[2J�31mbc\n"));
    assert_false(shows(24, 80, "\x1b"));
    assert_false(shows(24, 80, "\x07"));
}

static void new_keys_are_told_with_what_to_do(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{\"changed\": true}"));
    begin("@bob");
    assert_true(
        shows(24, 120, "Safety number changed: bob has a new device. To check it, run: wardpost verify bob"));
}

static void a_message_that_did_not_come_is_missed(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{\"missing\": true}"));
    begin("@bob");
    assert_true(shows(24, 120, "An earlier message is missing. Ask bob to resend it."));
}

static void a_forged_message_is_marked_and_then_replaced(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    has(message(2, "bob", "give 10 mg", 5, "{\"sealing\": \"gateway\", \"unauthenticated\": true}"));
    begin("@bob");
    assert_true(shows(24, 80, "! This message may not be from bob. Call before you act on it."));
    assert_false(shows(24, 80, "automated"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    assert_true(shows(24, 80, "(sender not verified) give 10 mg"));
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(shows(24, 80, "give 10 mg  sender not verified"));
    arrives(message(2, "bob", "give 1 mg", 5, "{\"replaced\": true, \"chat\": \"#icu\"}"));
    assert_false(shows(24, 80, "mg"));
    arrives(message(3, "bob", "give 2 mg", 5, "{\"replaced\": true}"));
    assert_true(shows(24, 80, "! This message replaces a forged one."));
}

static void a_late_message_shows_when_it_was_written(void **state)
{
    (void)state;
    json_t *row = message(1, "bob", "give it now", 0, "{\"late\": true}");
    json_object_set_new(row, "written", json_integer((json_int_t)(NOW_MS - 15 * 60 * MINUTE_MS)));
    json_object_set_new(row, "received", json_integer((json_int_t)NOW_MS));
    has(row);
    begin("@bob");
    assert_true(shows(24, 80, "Saturday 2026-12-19"));
    assert_true(shows(24, 80, "! This message is late: arrived 15 hours after it was written.\n 23:00 bob"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    assert_true(shows(24, 80, "yesterday  (late) give it now"));
}

static void an_overtaken_message_is_not_the_last_word(void **state)
{
    (void)state;
    has(message(1, "bob", "give 10", 0, "{\"overtaken\": \"stat\"}"));
    begin("@bob");
    assert_true(shows(24, 80, "! This message is out of order: written before a STAT above.\n"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    assert_true(shows(24, 80, "(out of order) give 10"));
    chats_are_now("{\"chats\": [{\"chat\": \"@bob\", \"last\": {}, \"preview\": {\"text\": \"give 4\"}}]}");
    assert_true(shows(24, 80, "give 4"));
}

static void an_unverified_time_of_writing_is_only_a_note(void **state)
{
    (void)state;
    json_t *row = message(1, "bob", "give it now", 0, "{}");
    json_object_set_new(row, "claimed", json_integer((json_int_t)(NOW_MS - 3 * 60 * MINUTE_MS)));
    has(row);
    begin("@bob");
    assert_true(shows(24, 80, "! This message was written 11:00 by the sender's clock.\n 14:00 bob"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    assert_true(shows(24, 80, "(may be old) give it now"));
}

static void a_team_message_counts_its_people(void **state)
{
    (void)state;
    has(message(1, "alice", "handover", 60,
        "{\"state\": \"delivered\", \"people\": [{\"person\": \"bob\", \"state\": \"read\"}, {\"person\": "
        "\"carla\", \"state\": \"delivered\"},"
        " {\"person\": \"dora\", \"state\": \"sent\"}, {\"person\": \"emil\", \"state\": \"refused\","
        " \"error\": \"unknown-recipient\"}]}"));
    begin("@bob");
    assert_true(shows(24, 80, "handover  ✓✓ read by 1 of 4\n"));
    assert_true(shows(24, 80, "✗ not delivered to emil (unknown recipient)\n"));
}

/* Of very many people the agent lists those whom a message did not reach, and counts the others. */
static void a_message_to_very_many_people_has_their_numbers(void **state)
{
    (void)state;
    has(message(1, "alice", "fire drill", 60,
        "{\"state\": \"delivered\", \"people\": [{\"person\": \"emil\", \"state\": \"expired\"}],"
        " \"reach\": {\"all\": 5000, \"delivered\": 4100, \"read\": 320, \"failed\": 3}}"));
    begin("@bob");
    assert_true(shows(24, 80, "fire drill  ✓✓ read by 320 of 5000\n"));
    assert_true(shows(24, 80, "✗ not delivered to emil (expired) and 2 more\n"));
}

static void any_size_of_terminal_can_be_drawn(void **state)
{
    (void)state;
    has(message(1, "bob", "日本語 and a rather long text with\nlines", 60,
        "{\"changed\": true, \"lane\": \"stat\"}"));
    online = false;
    begin("@bob");
    type("typed text that is longer than a narrow terminal is wide");
    for (unsigned rows = 1; rows < 30; rows++) {
        for (unsigned columns = 1; columns < 130; columns += 3) {
            assert_int_equal(wp_canvas_reset(&canvas, rows, columns), WP_OK);
            wp_chat_draw(chat, &canvas, NOW_MS);
            assert_true(!canvas.cursor || (canvas.cursor_row < rows));
        }
    }
    screen_is(8, 30,
        " bob  ✓ verified      offline\n"
        " offline since 13:30, 2\n"
        "          with\n"
        "          lines\n"
        " to bob\n"
        " routine> longer than a narro\n"
        "          w terminal is wide\n"
        " Tab urgent  Esc chats  Ctrl-C\n");
}

static void a_locked_device_ends_the_conversation(void **state)
{
    (void)state;
    static const char *const rows[][2] = {{"", "this device is locked; to unlock it, run: wardpost chat"},
        {"locked", "your administrator locked this device; ask them to unlock it"},
        {"wiped", "your administrator wiped this device; ask them for a new enrolment link"}};
    const char *why;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *event = json_pack(
            "{s:s, s:b, s:b, s:s}", "event", "state", "online", 1, "locked", 1, "refused", rows[i][0]);
        wp_chat_event(chat, event);
        json_decref(event);
        assert_true(wp_chat_over(chat, &why));
        assert_string_equal(why, rows[i][1]);
    }
}

static int group_setup(void **state)
{
    (void)state;
    setenv("TZ", "UTC", 1);
    tzset();
    return wp_text_init();
}

static int setup(void **state)
{
    (void)state;
    store = json_array();
    online = true;
    thread = "{}";
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    wp_chat_destroy(&chat);
    json_decref(store);
    wp_canvas_free(&canvas);
    return 0;
}

static void unanswered_stat_messages_have_banners_and_keys(void **state)
{
    (void)state;
    has(message(1, "alice", "bed 2", 9, "{\"notified\": true}"));
    has(message(2, "alice", "bed 3", 8,
        "{\"acknowledged\": {\"person\": \"cem\", \"by\": \"cover\", \"verified\": true}}"));
    begin("@bob");
    chats_are_now(
        "{\"unacknowledged\": [{\"key\": 7, \"chat\": \"#icu\", \"from\": \"dora\", \"text\": \"bay 1\"}],"
        "\"overdue\": [{\"key\": 5, \"chat\": \"@eve\", \"overdue\": {\"told\": [{\"chat\": \"#icu\"}]}}]}");
    json_t *request = story("{\"do\": \"profile\", \"user\": \"bob\"}");
    json_t *profile = story("{\"off_duty\": true, \"cover\": \"cem\"}");
    wp_chat_answer(chat, request, WP_OK, "", profile);
    json_decref(request);
    json_decref(profile);
    assert_true(shows(24, 80,
        "\n  STAT  Ctrl-G acknowledge  dora: bay 1\n"
        "  STAT  Not acknowledged: call eve now. Cover told: #icu.  Ctrl-X dismiss\n"
        " bob is off duty, covered by cem\n"));
    assert_true(shows(24, 80, "bed 2  ✓ sent, phone notified\n"));
    assert_true(shows(24, 80, "✓ acknowledged by cem (cover)\n"));
    wp_chat_key(chat, WP_KEY_DISMISS);
    wp_chat_key(chat, WP_KEY_ACKNOWLEDGE);
    serve();
    assert_true(was_asked("{\"do\":\"dismiss\",\"key\":5}"));
    assert_true(was_asked("{\"do\":\"acknowledge\",\"key\":7}"));
    assert_false(shows(24, 80, "off duty"));
}

static void stat_arrives(int key, const char *text)
{
    arrives(message(key, "bob", text, 0,
        "{\"lane\": \"stat\", \"state\": \"new\", \"acknowledgeable\": true, \"declinable\": true}"));
    serve();
}

static void banner_is(int key, const char *text)
{
    char answer[600];
    snprintf(answer, sizeof answer,
        "{\"unacknowledged\": [{\"key\": %d, \"chat\": \"@bob\", \"from\": \"bob\", \"text\": \"%s\", "
        "\"declinable\": true}]}",
        key, text);
    chats_are_now(answer);
}

/* Presses a key at this time, and returns whether that answered the STAT with `verb`. */
static bool answers(uint64_t mono_ms, uint32_t pressed, const char *verb, int key)
{
    char request[64];
    wp_chat_clock(chat, mono_ms);
    wp_chat_key(chat, pressed);
    serve();
    snprintf(request, sizeof request, "{\"do\":\"%s\",\"key\":%d}", verb, key);
    return was_asked(request);
}

/* Sends the typed text, and returns whether that asked, and then took the STAT. */
static bool takes(int key)
{
    assert_false(answers(0, WP_KEY_ENTER, "acknowledge", key));
    return shows(24, 80, "Ctrl-G send and take it") && answers(0, WP_KEY_ACKNOWLEDGE, "acknowledge", key);
}

static void a_repeated_or_held_key_answers_one_stat(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 9, "{}"));
    begin(NULL);
    banner_is(8, "bay 2");
    assert_false(answers(0, WP_KEY_ACKNOWLEDGE, "acknowledge", 8)); /* It has not been drawn. */
    assert_true(shows(24, 80, "  STAT  Ctrl-G acknowledge  bob: bay 2\n        Ctrl-R decline\n"));
    assert_true(answers(1000, WP_KEY_ACKNOWLEDGE, "acknowledge", 8));
    for (uint64_t ms = 1200; ms < 4000; ms += 400) {
        banner_is(7, "bay 1");
        assert_true(shows(24, 80, "bob: bay 1"));
        assert_false(answers(ms, WP_KEY_ACKNOWLEDGE, "acknowledge", 7));
    }
    assert_true(shows(24, 80, "key ignored"));
    banner_is(7, "bay 1");
    assert_true(shows(24, 80, "bob: bay 1"));
    assert_true(answers(6000, WP_KEY_DECLINE, "decline", 7));
}

static void a_key_for_one_stat_does_not_answer_the_next_that_arrives(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 9, "{}"));
    begin(NULL);
    banner_is(7, "bay 1");
    assert_true(shows(24, 80, "bob: bay 1"));
    wp_chat_clock(chat, 5000);
    banner_is(8, "bay 2");
    assert_true(shows(24, 80, "bob: bay 2"));
    assert_false(answers(5200, WP_KEY_ACKNOWLEDGE, "acknowledge", 8));
    assert_false(was_asked("{\"do\":\"acknowledge\",\"key\":7}"));
}

static void a_stat_that_does_not_fit_the_banner_is_shown_first(void **state)
{
    (void)state;
    static const char text[] = "bed 4 has a heart rate of 38 and is not responding to atropine";
    has(message(1, "bob", "hello", 9, "{}"));
    begin(NULL);
    stat_arrives(7, text);
    banner_is(7, text);
    assert_true(shows(14, 60, " STAT  Ctrl-G show  bob: bed 4"));
    assert_false(answers(1000, WP_KEY_ACKNOWLEDGE, "acknowledge", 7));
    banner_is(7, text);
    assert_true(shows(14, 60, "atropine"));
    assert_false(answers(1100, WP_KEY_ACKNOWLEDGE, "acknowledge", 7));
    banner_is(7, text);
    assert_true(shows(14, 60, "Ctrl-G acknowledge"));
    assert_true(answers(3000, WP_KEY_ACKNOWLEDGE, "acknowledge", 7));
    banner_is(7, text);
    wp_chat_key(chat, WP_KEY_ESCAPE);
    assert_true(shows(14, 60, "\n Ctrl-R decline  ")); /* The banner has no room for it. */
}

static void a_reply_acknowledges_only_what_was_shown_before_it(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 9, "{}"));
    begin("@bob");
    stat_arrives(7, "bay 1");
    assert_true(shows(24, 80, "bay 1"));
    type("On my");
    stat_arrives(8, "bay 2");
    assert_true(shows(24, 80, "bay 2\n to bob routine> On my\n"));
    type(" way");
    assert_true(takes(7));
    assert_false(was_asked("{\"do\":\"acknowledge\",\"key\":8}"));
}

static void a_reply_acknowledges_the_stat_messages_of_one_sender(void **state)
{
    (void)state;
    has(message(6, "dora", "bay 3", 1, "{\"lane\": \"stat\", \"acknowledgeable\": true}"));
    begin("@bob");
    stat_arrives(7, "bay 1");
    assert_true(shows(24, 80, "bay 3"));
    type("On my way");
    assert_true(takes(7));
    assert_false(was_asked("{\"do\":\"acknowledge\",\"key\":6}"));
}

static void a_key_and_not_a_word_passes_a_stat_on(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 9, "{}"));
    begin("@bob");
    stat_arrives(7, "bay 1");
    assert_true(shows(24, 80, "bay 1"));
    type("Busy, in theatre");
    for (int i = 0; i < 2; i++) {
        wp_chat_key(chat, WP_KEY_ENTER);
        assert_false(sends("Busy"));
        assert_false(was_asked("{\"do\":\"decline\",\"key\":7}"));
    }
    assert_true(shows(24, 80, " Not sent yet: this answers the STAT from bob.\n Ctrl-G send and take it  Ctrl-R send and pass it on  Esc back\n"));
    wp_chat_key(chat, WP_KEY_ESCAPE);
    assert_true(shows(24, 80, "> Busy, in theatre\n Enter send"));
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(answers(0, WP_KEY_DECLINE, "decline", 7));
    assert_false(was_asked("{\"do\":\"acknowledge\",\"key\":7}"));
    arrives(message(7, "bob", "bay 1", 0,
        "{\"lane\": \"stat\", \"acknowledgeable\": true, \"declined_here\": {\"unsent\": \"unavailable\"}}"));
    assert_true(shows(24, 80, "not declined: declining is not available on this service"));
    type("ask cem");
    assert_false(takes(7));
}

static void a_new_banner_ends_the_question(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 9, "{}"));
    begin("@bob");
    stat_arrives(7, "bay 1");
    banner_is(7, "bay 1");
    assert_true(shows(24, 80, "bay 1"));
    type("coming");
    wp_chat_key(chat, WP_KEY_ENTER);
    banner_is(8, "bay 2");
    assert_false(shows(24, 80, "send and take it"));
    assert_false(answers(0, WP_KEY_ACKNOWLEDGE, "acknowledge", 7));
}

#define THREAD(people) \
    "{\"thread\": {\"page\": {\"key\": 1, \"addressed\": {\"chat\": \"%cardio\"}}, \"reply_to\": 2, " \
    "\"to_people\": true, \"people\": [{\"person\": \"cem\"}, " people "]}}"

static void thread_begin(void)
{
    has(message(1, "bob", "bed 4", 9, "{}"));
    has(message(2, "cem", "Any bleeding?", 8, "{}"));
    thread = THREAD("{\"person\": \"bob\"}");
    begin("@bob");
}

static void a_reply_goes_to_those_who_were_named_when_it_was_begun(void **state)
{
    (void)state;
    thread_begin();
    type("Yes");
    thread = THREAD("{\"person\": \"eve\"}");
    arrives(message(3, "eve", "another patient", 0, "{}"));
    serve();
    assert_true(shows(24, 80, " to cem, bob routine> Yes\n"));
    assert_true(shows(8, 24, " to cem, bob\n routine> Yes\n"));
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(24, 80, " to cem, bob routine>\n"));
    assert_true(sends("\"people\":[\"cem\",\"bob\"],\"text\":\"Yes\""));
    assert_true(shows(24, 80, " to cem, eve routine>\n"));
}

static void a_thread_can_be_left_or_given_to_the_holder(void **state)
{
    (void)state;
    thread_begin();
    assert_true(shows(24, 80, " Ctrl-S also send to dee, who holds %cardio now\n Ctrl-O leave the thread and write to bob\n"));
    wp_chat_key(chat, WP_KEY_ADD_HOLDER);
    type("a");
    assert_true(shows(24, 80, " to cem, bob, dee routine> a\n"));
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(sends("\"people\":[\"cem\",\"bob\",\"dee\"]"));

    type("b");
    wp_chat_key(chat, WP_KEY_TAB);
    wp_chat_key(chat, WP_KEY_TAB);
    assert_true(shows(24, 80, "?\n to bob  STAT > b\n"));
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(sends("\"to\":\"bob\",\"text\":\"b\",\"lane\":\"stat\""));

    wp_chat_key(chat, WP_KEY_TEAM_ONLY);
    type("c");
    assert_true(shows(24, 80, " Ctrl-O return to the thread\n to bob routine> c\n"));
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(sends("\"to\":\"bob\",\"text\":\"c\",\"lane\":\"routine\",\"personal\":true}"));
}

static void a_refused_reply_keeps_its_recipients_and_its_quotation(void **state)
{
    (void)state;
    thread_begin();
    wp_chat_key(chat, WP_KEY_QUOTE);
    type("Yes");
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_false(sends("Yes")); /* Its recipients were not known. */
    assert_true(was_asked("{\"do\":\"thread\",\"key\":2}"));
    wp_chat_key(chat, WP_KEY_ENTER);
    json_t *request = wp_chat_request(chat);
    thread = "{}";
    wp_chat_answer(chat, request, WP_E_FULL, "too many wait", NULL);
    json_decref(request);
    serve();
    assert_true(shows(24, 80, " ┌ cem: Any bleeding?\n Ctrl-Q quote an older one"));
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(sends("[\"cem\",\"bob\"],\"text\":\"Yes\",\"lane\":\"routine\",\"chat\":\"@bob\",\"reply_to\":2,\"quote\":true"));
}

static void messages_show_their_place_in_a_thread(void **state)
{
    (void)state;
    has(message(1, "lab", "K 6.8", 9,
        "{\"passed_by\": {\"person\": \"cem\"}, \"addressed\": {\"chat\": \"%cardio\"}, \"taken\": true,"
        "\"passed_to\": [{\"person\": \"dee\"}], \"acknowledged\": {\"person\": \"cem\", \"verified\": true},"
        "\"takers\": [{\"person\": \"cem\"}, {\"person\": \"bob\"}]}"));
    has(message(2, "bob", "one", 8, "{\"quote\": {\"from\": \"lab\", \"key\": 1, \"text\": \"K\\n\\u001b\", \"unauthenticated\": true}}"));
    has(message(3, "bob", "two", 7, "{\"quote\": {\"from\": \"eve\"}, \"to\": [{\"person\": \"alice\"}, {\"person\": \"cem\"}]}"));
    has(message(4, "alice", "", 6, "{\"recalled\": {\"outcome\": \"removed\", \"copies\": true}}"));
    begin("@bob");
    assert_true(shows(24, 80,
        " ! Only cem, who passed it on, vouches that lab wrote this.\n"
        " 13:51 lab K 6.8\n"
        "           to %cardio, passed on by cem\n"
        "           ✓ acknowledged by cem; the server reports: acknowledged by bob\n"
        "           passed on to dee; not done\n"
        "       ┌ lab: (sender not verified) K ␛\n"
        " 13:52 bob one\n"
        "       ┌ eve: (the quoted message is not on this device)\n"
        " 13:53 bob two\n"
        "           to alice, cem\n"
        " 13:54 you (message recalled)\n"
        "           removed unread; it was passed on or quoted, so copies may remain\n"));
    arrives(message(1, "lab", "", 9, "{\"recalled\": {\"time\": 1}}"));
    assert_true(shows(24, 80, "┌ lab: (message recalled)\n"));
    json_t *event = story("{\"event\": \"remove\", \"chat\": \"@bob\", \"key\": 3}");
    wp_chat_event(chat, event);
    json_decref(event);
    assert_false(shows(24, 80, "bob two"));
}

static void the_list_begins_with_what_is_open(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 9, "{}"));
    begin(NULL);
    static const char *const names[] = {"@a", "@b", "@c", "@d", "@e"};
    json_t *answer = story("{\"chats\": [], \"awaiting\": [{\"chat\": \"@b\"}], \"unacknowledged\": [{\"chat\": \"@e\"}],"
                           "\"taken\": [{\"chat\": \"@c\"}, {\"chat\": \"@e\"}]}");
    json_t *rows = json_object_get(answer, "chats");
    for (size_t i = 0; i < 5; i++) {
        json_array_append_new(rows, json_pack("{s:s, s:b}", "chat", names[i], "urgent", i == 3));
    }
    wp_show_open_first(answer);
    for (size_t i = 0; i < 5; i++) {
        assert_true(is(json_array_get(rows, i), "chat", names[4 - i]));
    }
    json_decref(answer);
    chats_are_now("{\"chats\": [{\"chat\": \"@a\"}, {\"chat\": \"@bob\", \"last\": {\"from\": \"cem\", \"text\": \"ok\"}}],"
                  "\"taken\": [{\"chat\": \"@bob\", \"key\": 1, \"text\": \"bed 4\"}]}");
    wp_chat_key(chat, WP_KEY_HOME);
    assert_true(shows(24, 80, "not done; cem: ok\n     a "));
    wp_chat_key(chat, WP_KEY_ENTER);
    wp_chat_key(chat, WP_KEY_CLOSE);
    assert_true(shows(24, 80, "Ctrl-Y mark as done \"bed 4\" from bob"));
    assert_true(answers(0, WP_KEY_AGREE, "done", 1));
}

static void the_sender_sees_a_decline_and_a_close(void **state)
{
    (void)state;
    has(message(1, "alice", "bed 2", 9,
        "{\"declined\": [{\"person\": \"bob\", \"verified\": true}], \"overdue\": {\"told\": [{\"chat\": \"@cem\"}]}}"));
    has(message(4, "alice", "bed 4", 8, "{\"acknowledged\": {\"person\": \"cem\", \"by\": \"recipient\"}}"));
    has(message(2, "alice", "bed 3", 8, "{\"closed\": {\"time\": 1}}"));
    has(message(3, "alice", "bed 5", 7, "{\"warning\": \"unreachable\"}"));
    begin("@bob");
    assert_true(shows(24, 90, "Declined by bob. Not acknowledged: call for help now. Cover told: cem.\n"));
    assert_true(shows(24, 90, "the server reports: acknowledged by cem\n"));
    assert_true(shows(24, 90, "closed by an administrator without an acknowledgement\n"));
    assert_true(shows(24, 90, "! no device of bob is connected or can be woken; if it is urgent, call\n"));
}

static void rings_stand_below_the_warning_that_a_stat_is_overdue(void **state)
{
    (void)state;
    has(message(1, "alice", "bed 2", 9,
        "{\"overdue\": {\"told\": []}, \"rings\": [{\"chat\": \"@bob\", \"call\": \"ring-confirmed\"},"
        "{\"chat\": \"@cem\", \"call\": \"ring-teleported\"},"
        "{\"chat\": \"#desk\", \"name\": \"Switchboard\", \"call\": \"ring-started\"}]}"));
    begin("@bob");
    assert_true(shows(24, 90,
        "Not acknowledged: call bob now. No cover was told in the app.\n"
        "           Somebody took the call. Not acknowledged yet\n"
        "           #desk (Switchboard): Calling their telephone\n"));
}

static void closing_names_the_stat_and_needs_a_second_key(void **state)
{
    (void)state;
    has(message(1, "bob", "bed 2", 9, "{\"closed\": {\"time\": 1, \"by\": \"sender\"}}"));
    has(message(2, "alice", "bed 3", 8, "{\"lane\": \"stat\", \"closable\": true}"));
    has(message(3, "alice", "bed 5", 7, "{\"lane\": \"urgent\", \"delayed\": {\"dismissed\": false}}"));
    begin("@bob");
    assert_true(shows(24, 90, "closed by its sender; it needs no answer\n"));
    assert_true(shows(24, 90, "Not delivered to bob yet: call instead.\n"));
    assert_true(shows(24, 90, "Ctrl-T close STAT  Enter send"));
    assert_false(answers(0, WP_KEY_CLOSE, "close", 2));
    assert_false(answers(0, WP_KEY_ESCAPE, "close", 2));
    assert_false(answers(0, WP_KEY_CLOSE, "close", 2));
    assert_true(shows(24, 90, "Ctrl-Y stop escalating \"bed 3\" to bob  Esc cancel"));
    assert_true(answers(0, WP_KEY_AGREE, "close", 2));
}

static void a_recalled_message_is_a_marker_with_its_outcomes(void **state)
{
    (void)state;
    has(message(1, "bob", "", 9, "{\"recalled\": {\"time\": 1}}"));
    has(message(2, "alice", "", 8, "{\"state\": \"refused\", \"recalled\": {\"outcome\": \"undelivered\"}}"));
    has(message(3, "alice", "", 7,
        "{\"recalled\": {\"outcome\": \"read\", \"people\": [{}, {}], \"counts\": {\"read\": 1, "
        "\"unconfirmed\": 2}}}"));
    has(message(4, "bob", "bed 4", 6, "{\"closed\": {}, \"withdrawn\": {\"reason\": \"cancelled\"}}"));
    begin("@bob");
    assert_true(shows(24, 90, "(message recalled)\n"));
    assert_true(shows(24, 90, " never delivered\n"));
    assert_true(shows(24, 90, " ! 1 already read, 2 not confirmed\n"));
    assert_true(shows(24, 90, " cancelled by its sender\n"));
}

static void a_reply_to_a_team_names_the_pagers_that_were_shown(void **state)
{
    (void)state;
    static const char paged[] = "{\"chats\": [{\"chat\": \"#icu\", \"pagers\": [{\"chat\": \"@noor\"},"
                                "{\"chat\": \"@lab\", \"automated\": true}]}]}";
    has(message(1, "bob", "hello", 9, "{}"));
    begin("#icu");
    chats_are_now(paged);
    assert_true(shows(24, 80,
        " Your reply also goes to noor (not in this team).\n Your reply does not go to lab (automated "
        "sender).\n"));
    type("a");
    chats_are_now("{\"chats\": [{\"chat\": \"#icu\", \"pagers\": [{\"chat\": \"@pat\"}]}]}");
    wp_chat_key(chat, WP_KEY_ENTER);
    type("b");
    wp_chat_key(chat, WP_KEY_TEAM_ONLY);
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked(
        "{\"do\":\"send\",\"team\":\"icu\",\"text\":\"a\",\"lane\":\"routine\",\"also\":[\"noor\"]}"));
    assert_true(
        was_asked("{\"do\":\"send\",\"team\":\"icu\",\"text\":\"b\",\"lane\":\"routine\",\"also\":[]}"));
}

static void a_reply_that_answers_a_stat_goes_to_no_other_pager(void **state)
{
    (void)state;
    static const char stat[] = "{\"chat\": \"#icu\", \"lane\": \"stat\", \"acknowledgeable\": true}";
    has(message(1, "noor", "bed 2", 2, stat));
    has(message(2, "omar", "bed 9", 1, stat));
    begin("#icu");
    chats_are_now(
        "{\"chats\": [{\"chat\": \"#icu\", \"pagers\": [{\"chat\": \"@omar\"}, {\"chat\": \"@noor\"}]}]}");
    assert_true(shows(24, 80, "bed 9"));
    type("a");
    assert_true(shows(24, 80, "Your reply also goes to omar (not in this team)."));
    assert_true(takes(2));
    assert_true(was_asked(
        "{\"do\":\"send\",\"team\":\"icu\",\"text\":\"a\",\"lane\":\"routine\",\"also\":[\"omar\"]}"));
}

static void a_team_reply_continues_one_page(void **state)
{
    (void)state;
    has(message(1, "noor", "bed 2", 2, "{\"chat\": \"#icu\"}"));
    thread = "{\"thread\": {\"page\": {\"key\": 1}, \"reply_to\": 1, \"pagers\": [{\"chat\": \"@noor\"}]}}";
    begin("#icu");
    chats_are_now(
        "{\"chats\": [{\"chat\": \"#icu\", \"pagers\": [{\"chat\": \"@omar\"}, {\"chat\": \"@noor\"}]}]}");
    assert_true(shows(24, 80, "also goes to noor (not in this team).\n Your reply does not go to omar."));
    type("a");
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(sends("\"also\":[\"noor\"],\"reply_to\":1,\"quote\":false}"));
    type("b");
    wp_chat_key(chat, WP_KEY_TEAM_ONLY);
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(sends("\"also\":[]}"));
}

static void a_team_only_message_answers_no_stat_from_outside(void **state)
{
    (void)state;
    static const char stat[] = "{\"chat\": \"#icu\", \"lane\": \"stat\", \"acknowledgeable\": true}";
    static const char paged[] = "{\"chats\": [{\"chat\": \"#icu\", \"pagers\": [{\"chat\": \"@noor\"}]}]}";
    has(message(1, "noor", "bed 2", 2, stat));
    begin("#icu");
    chats_are_now(paged);
    assert_true(shows(24, 80, "bed 2"));
    type("who can take this?");
    wp_chat_key(chat, WP_KEY_TEAM_ONLY);
    assert_true(shows(24, 80, "Team only: this does not answer the STAT from noor.\n"));
    assert_false(takes(1));

    arrives(message(200, "bob", "bed 9", 0, stat)); /* A member gets the text. */
    chats_are_now(paged);
    assert_true(shows(24, 80, "bed 9"));
    type("coming");
    wp_chat_key(chat, WP_KEY_TEAM_ONLY);
    assert_true(takes(200));
}

static void a_verb_tells_each_change_of_an_overdue_stat_once(void **state)
{
    (void)state;
    static const char *const steps[][2] = {
        {"{\"told\": []}",
            "! your STAT to bob is overdue (7). Not acknowledged: call bob now. No cover was told."},
        {"{\"told\": []}", ""},
        {"{\"told\": [{\"chat\": \"@cem\"}]}",
            "! your STAT to bob is overdue (7). Not acknowledged: call bob now. Cover told: cem."},
        {"{\"told\": [], \"dismissed\": true}", ""}};
    json_t *told = json_object();
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        char text[WP_STAT_TEXT_SIZE];
        json_t *stat = json_pack("{s:s, s:s, s:o}", "id", "7", "chat", "@bob", "overdue", story(steps[i][0]));
        wp_show_overdue(told, stat, text);
        json_decref(stat);
        assert_string_equal(text, steps[i][1]);
    }
    assert_int_equal(json_object_size(told), 0);
    json_decref(told);
}

static void the_banner_says_that_a_cover_has_taken_the_stat(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 9, "{}"));
    begin("@bob");
    chats_are_now("{\"unacknowledged\": [{\"key\": 7, \"chat\": \"@dora\", \"from\": \"dora\", \"text\": \"bay 1\","
                  "\"acknowledged\": {\"person\": \"cem\", \"by\": \"cover\"}}]}");
    assert_true(shows(24, 80, "dora (server: acknowledged by cem): bay 1\n"));
}

static void the_list_marks_a_refused_stat_only_until_it_is_dealt_with(void **state)
{
    (void)state;
    static const struct {
        const char *more;
        bool is_marked;
    } cases[] = {{"{}", true}, {"{\"acknowledged\": {\"person\": \"cem\", \"by\": \"cover\"}}", false},
        {"{\"acknowledged\": {\"person\": \"cem\", \"by\": \"cover\", \"notice_only\": true}}", true},
        {"{\"closed\": {\"by\": \"sender\"}}", false}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *stat = message(1, "alice", "bed 2", 9, cases[i].more);
        json_object_set_new(stat, "state", json_string("refused"));
        assert_int_equal(wp_show_list_failure(stat), cases[i].is_marked);
        json_decref(stat);
    }
}

static void notes_name_an_outdated_text_a_page_that_reached_nobody_and_a_leaver(void **state)
{
    (void)state;
    has(message(1, "bob", "K 7.2", 9, "{\"withdrawn\": {\"reason\": \"replaced\"}}"));
    has(message(2, "bob", "K 3.6", 8, "{}"));
    has(message(3, "alice", "bed 2", 7, "{\"delayed\": {}, \"error\": \"unknown-recipient\"}"));
    begin("@bob");
    assert_true(shows(24, 80, "! This message is outdated. Do not rely on it.\n"));
    assert_true(shows(24, 80, "Not delivered to bob, who has left or is unknown: call for help.\n"));
    arrives(message(2, "bob", "K 3.6", 8, "{\"unreached\": true, \"state\": \"new\"}"));
    assert_true(shows(24, 80, "it reached nobody, so it was passed on to you\n"));
}

static void a_reply_to_a_cover_notice_names_whom_to_write_to(void **state)
{
    (void)state;
    has(message(1, "wardpost", "overdue", 2,
        "{\"chat\": \"@wardpost\", \"acknowledgeable\": true, \"cover\": {\"sender\": {\"chat\": "
        "\"@noor\"}}}"));
    begin("@wardpost");
    assert_true(shows(24, 80, "overdue"));
    type("On my way");
    assert_false(takes(1));
    assert_true(shows(
        24, 80, "> On my way\n not sent: the Wardpost service takes no replies; write to noor or call them"));
}

static void the_list_marks_an_unread_urgent_message(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 9, "{}"));
    begin(NULL);
    chats_are_now("{\"chats\": [{\"chat\": \"@cem\", \"unread\": 2, \"urgent\": true,"
                  "\"last\": {\"lane\": \"routine\", \"text\": \"thanks\"}}]}");
    assert_true(shows(24, 80, "urgent unread; thanks\n"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        TEST(a_conversation_shows_days_lanes_ticks_and_marks),
        TEST(offline_says_since_when_and_how_many_wait),
        TEST(a_repeated_or_held_key_answers_one_stat),
        TEST(a_key_for_one_stat_does_not_answer_the_next_that_arrives),
        TEST(a_stat_that_does_not_fit_the_banner_is_shown_first),
        TEST(a_reply_acknowledges_only_what_was_shown_before_it),
        TEST(a_reply_acknowledges_the_stat_messages_of_one_sender),
        TEST(a_key_and_not_a_word_passes_a_stat_on),
        TEST(a_new_banner_ends_the_question),
        TEST(a_reply_goes_to_those_who_were_named_when_it_was_begun),
        TEST(a_thread_can_be_left_or_given_to_the_holder),
        TEST(a_refused_reply_keeps_its_recipients_and_its_quotation),
        TEST(messages_show_their_place_in_a_thread),
        TEST(the_list_begins_with_what_is_open),
        TEST(the_sender_sees_a_decline_and_a_close),
        TEST(rings_stand_below_the_warning_that_a_stat_is_overdue),
        TEST(closing_names_the_stat_and_needs_a_second_key),
        TEST(a_recalled_message_is_a_marker_with_its_outcomes),
        TEST(a_reply_to_a_team_names_the_pagers_that_were_shown),
        TEST(a_reply_that_answers_a_stat_goes_to_no_other_pager),
        TEST(a_team_reply_continues_one_page),
        TEST(a_team_only_message_answers_no_stat_from_outside),
        TEST(the_banner_says_that_a_cover_has_taken_the_stat),
        TEST(the_list_marks_a_refused_stat_only_until_it_is_dealt_with),
        TEST(notes_name_an_outdated_text_a_page_that_reached_nobody_and_a_leaver),
        TEST(a_verb_tells_each_change_of_an_overdue_stat_once),
        TEST(a_reply_to_a_cover_notice_names_whom_to_write_to),
        TEST(the_list_marks_an_unread_urgent_message),
        TEST(what_is_new_stands_below_a_line_and_is_read),
        TEST(many_new_messages_begin_with_the_first_of_them),
        TEST(a_conversation_opens_with_the_first_new_message_each_time),
        TEST(more_new_messages_than_are_asked_for_are_shown_from_the_first_on),
        TEST(what_came_while_the_agent_was_away_is_shown_from_the_first_on),
        TEST(a_stat_message_before_a_flood_is_told),
        TEST(a_stat_message_that_others_moved_off_the_screen_stays_new),
        TEST(a_long_message_does_not_hide_where_a_stat_message_stands),
        TEST(a_message_that_was_kept_back_names_its_key_before_others_are_counted),
        TEST(a_message_that_can_be_opened_later_is_read_then),
        TEST(a_message_is_sent_with_its_urgency_once),
        TEST(a_text_that_was_not_taken_comes_back),
        TEST(texts_that_were_not_taken_come_back_in_order),
        TEST(a_text_that_was_not_taken_is_known_until_it_is_sent_or_erased),
        TEST(a_text_that_was_not_taken_waits_in_its_conversation),
        TEST(the_same_words_leave_twice),
        TEST(a_draft_stays_with_its_conversation),
        TEST(what_was_written_to_one_is_not_offered_to_another),
        TEST(the_list_shows_unread_times_and_the_last_words),
        TEST(the_agent_hears_of_a_preview_once),
        TEST(words_typed_in_the_list_delete_nothing),
        TEST(a_new_conversation_begins_with_a_name),
        TEST(enter_opens_a_similar_spelling_only_once_it_is_chosen),
        TEST(what_is_found_opens_where_it_stands),
        TEST(scrolling_up_loads_older_messages_and_stays_where_it_is),
        TEST(a_long_conversation_stays_small),
        TEST(a_conversation_behind_the_list_stays_small),
        TEST(a_new_agent_and_old_receipts_leave_no_gap),
        TEST(a_stat_message_elsewhere_is_told_until_it_is_read),
        TEST(unanswered_stat_messages_have_banners_and_keys),
        TEST(an_unread_stat_message_stands_out_in_the_list),
        TEST(enter_opens_what_was_chosen_before_another_one_moved_up),
        TEST(the_newest_conversations_stay_on_the_screen),
        TEST(who_was_chosen_stays_chosen_beyond_the_screen),
        TEST(received_text_does_not_steer_the_terminal),
        TEST(new_keys_are_told_with_what_to_do),
        TEST(a_message_that_did_not_come_is_missed),
        TEST(a_forged_message_is_marked_and_then_replaced),
        TEST(a_late_message_shows_when_it_was_written),
        TEST(an_overtaken_message_is_not_the_last_word),
        TEST(an_unverified_time_of_writing_is_only_a_note),
        TEST(a_team_message_counts_its_people),
        TEST(a_message_to_very_many_people_has_their_numbers),
        TEST(any_size_of_terminal_can_be_drawn),
        TEST(a_locked_device_ends_the_conversation),
#undef TEST
    };
    return cmocka_run_group_tests(tests, group_setup, NULL);
}
