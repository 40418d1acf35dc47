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
#include "client/cli/show.h"
#include "client/cli/show_page.h"
#include "client/cli/text.h"

#define MINUTE_MS 60000ull
#define NOW_MS (1797775200000ull) /* Sunday 2026-12-20 14:00 UTC */

static struct wp_chat *chat;
static struct wp_canvas canvas;
static char asked[64][512]; /* requests since the last `serve`, as JSON */
static unsigned asked_count;
static json_t *store; /* messages of the agent, oldest first */
static bool online;
static uint64_t mono_ms;

/* JSON in which ' may stand for a quotation mark. */
static json_t *story(const char *written)
{
    char text[4096];
    json_error_t error;
    snprintf(text, sizeof text, "%s", written);
    for (char *at = text; (at = strchr(at, '\''));) {
        *at = '"';
    }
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
    json_object_set_new(rest, "order", json_integer(10 * key));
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

static json_t *stored(json_int_t key)
{
    for (size_t i = json_array_size(store); i-- > 0;) {
        if (wp_json_number(json_array_get(store, i), "key") == key) {
            return json_array_get(store, i);
        }
    }
    return NULL;
}

static void was_read(const json_t *request)
{
    json_t *key;
    size_t i;
    json_array_foreach(json_object_get(request, "keys"), i, key)
    {
        json_object_set_new(stored(json_integer_value(key)), "state", json_string("read"));
    }
}

static json_t *pages_that_are(bool open)
{
    json_t *pages = json_array(), *row;
    size_t i;
    json_array_foreach(store, i, row)
    {
        if (wp_show_work(row) &&
            (wp_json_true(wp_show_work(row), "open") || wp_json_true(wp_show_work(row), "unseen")) == open) {
            json_array_insert(pages, 0, row);
        }
    }
    return pages;
}

static json_t *overview(void)
{
    json_t *last = NULL, *row;
    int count = 0;
    size_t i;
    json_array_foreach(store, i, row)
    {
        if (!wp_show_work(row) && !json_object_get(row, "page_key")) {
            last = row;
            count += is(row, "state", "new");
        }
    }
    return json_pack("{s:o, s:[o*, {s:s, s:i, s:o}]}", "pages", pages_that_are(true), "chats",
        json_pack("{s:s, s:i, s:O}", "chat", "@bob", "unread", count, "last", last), "chat", "#icu", "unread",
        3, "last", message(900, "dora", "late", 24 * 60, "{}"));
}

static json_t *page_of(json_int_t key)
{
    json_t *replies = json_array(), *row;
    size_t i;
    if (json_object_get(stored(key), "page_key")) {
        key = wp_json_number(stored(key), "page_key");
    }
    json_array_foreach(store, i, row)
    {
        if (wp_json_number(row, "page_key") == key) {
            json_array_append(replies, row);
        }
    }
    return json_pack("{s:O, s:o, s:o}", "page", stored(key), "replies", replies, "to",
        story(json_object_get(stored(key), "cover") ? "[]" : "[{'chat': '@bob'}]"));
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
    if (strcmp(verb, "overview") == 0) {
        return overview();
    }
    if (strcmp(verb, "page") == 0) {
        json_t *page = page_of(wp_json_number(request, "key"));
        if (wp_json_true(json_object_get(page, "page"), "has_later_report")) { /* The next message is that. */
            json_object_set_new(
                page, "later_reports", json_pack("[O]", stored(wp_json_number(request, "key") + 1)));
        }
        return page;
    }
    if (strcmp(verb, "pages") == 0) {
        return json_pack("{s:o}", "pages", pages_that_are(false));
    }
    if (strcmp(verb, "photo") == 0) {
        return story("{'data': 'AAAA'}");
    }
    if (strcmp(verb, "details") == 0) {
        return json_pack("{s:O, s:[s], s:[{s:s, s:I}]}", "message", stored(wp_json_number(request, "key")),
            "reasons", "The cover Cem\033 was told.", "history", "text", "Written", "time",
            (json_int_t)NOW_MS);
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
        if (strcmp(verb, "messages") == 0 && !json_object_get(row, "page_key") &&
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
        json_t *sent = json_copy(request);
        json_object_del(sent, "context");
        char *text = json_dumps(sent, JSON_COMPACT);
        json_decref(sent);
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
    json_t *wanted = story(text);
    bool found = false;
    for (unsigned i = 0; i < asked_count && !found; i++) {
        json_t *request = json_loads(asked[i], 0, NULL);
        found = json_equal(request, wanted);
        json_decref(request);
    }
    json_decref(wanted);
    return found;
}

static bool was_sent(const char *part)
{
    bool found = false;
    for (unsigned i = 0; i < asked_count; i++) {
        found = found || (strstr(asked[i], "\"do\":\"send\"") && strstr(asked[i], part));
    }
    return found;
}

/* Serves the requests, and returns whether one of them is a `send` with this part. */
static bool sends(const char *part)
{
    serve();
    return was_sent(part);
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
    has(message(2, "alice", "Yes.", 24 * 60 + 55, "{'status': {'code': 'read', 'text': 'Read'}}"));
    has(message(
        3, "bob", "bed 4: heart rate 38", 9, "{'lane': 'stat', 'work': {}, 'status': {'text': 'Done'}}"));
    has(message(4, "alice", "coming", 8, "{'page_key': 3}"));
    has(message(5, "bob", "from the pager", 7, "{\"sealing\": \"gateway\"}"));
    has(message(6, "bob", "from the old system", 6, "{\"sealing\": \"plain\"}"));
    has(message(7, "alice", "and now", 5, "{'status': {'text': 'Not delivered: call', 'failed': true}}"));
    has(message(8, "bob", "", 4, "{\"state\": \"unreadable\"}"));
    begin("@bob");
    screen_is(18, 72,
        " bob  ✓ verified                     3 unread elsewhere  you are online\n"
        "\n"
        "\n"
        "\n"
        "\n"
        " ──────────────────────── Saturday 2026-12-19 ─────────────────────────\n"
        " 13:00 bob Can you take the night shift?\n"
        " 13:05 you Yes.  ✓✓ Read\n"
        " ───────────────────────── Sunday 2026-12-20 ──────────────────────────\n"
        " 13:51 bob  STAT  bed 4: heart rate 38\n"
        " ┗━━━━     Done\n"
        " 13:53 bob from the pager  automated message\n"
        " 13:54 bob from the old system  not encrypted\n"
        " 13:55 you and now  ✗ Not delivered: call\n"
        " 13:56 bob (this message could not be decrypted; ask the sender to send\n"
        "           it again)\n"
        " to bob routine>\n"
        " Enter send  Tab urgent  Ctrl-Q select  Ctrl-D details  Esc list\n");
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
        " Tab urgent  Ctrl-Q select  Ctrl-D details  Esc list\n");
    serve(); /* now it was on the screen */
    assert_true(was_asked("{\"do\":\"read\",\"chat\":\"@bob\",\"keys\":[2,3]}"));
}

static void an_unattended_screen_reads_nothing_until_a_key_is_pressed(void **state)
{
    (void)state;
    has(message(1, "bob", "old", 60, "{}"));
    begin("@bob");
    wp_chat_clock(chat, 1000);
    wp_chat_clock(chat, 7000);
    arrives(message(2, "bob", "pressing", 1, "{\"state\": \"new\", \"lane\": \"urgent\"}"));
    arrives(message(3, "bob", "chat", 1, "{\"state\": \"new\"}"));
    assert_true(shows(24, 80, "pressing"));
    serve();
    assert_true(was_asked("{\"do\":\"read\",\"chat\":\"@bob\",\"keys\":[3]}"));
    wp_chat_clock(chat, 62000);
    arrives(message(4, "bob", "later chat", 0, "{\"state\": \"new\"}"));
    assert_true(shows(24, 80, "later chat"));
    serve();
    assert_int_equal(unread(NULL), 2);
    type("o");
    assert_true(shows(24, 80, "later chat"));
    serve();
    assert_int_equal(unread(NULL), 0);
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
    assert_true(was_asked("{\"do\":\"read\",\"chat\":\"@bob\",\"keys\":[11,12,13,14]}"));
    type("yes"); /* an answer shows the end, and what was jumped over stays new */
    wp_chat_key(chat, WP_KEY_ENTER);
    assert_true(shows(8, 60, "number 50\n to bob routine>\n 31 new above: PgUp\n"));
    serve();
    assert_true(was_asked("{\"do\":\"read\",\"chat\":\"@bob\",\"keys\":[46,47,48,49,50]}"));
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
    serve();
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
static void a_message_before_a_flood_is_told(void **state)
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
    assert_true(shows(24, 80, " new above: PgUp\n"));
    serve();
    assert_int_equal(unread("stat"), 1);
    wp_chat_key(chat, WP_KEY_ESCAPE);
    wp_chat_key(chat, WP_KEY_ENTER);
    draw_and_serve();
    assert_true(shows(24, 80, "come now\n"));
    assert_int_equal(unread("stat"), 0);
}

/* As when the connection comes back: all of them between two looks at the screen. */
static void a_message_that_others_moved_off_the_screen_stays_new(void **state)
{
    (void)state;
    has(message(1, "bob", "old", 60, "{}"));
    begin("@bob");
    assert_true(shows(24, 80, "old\n"));
    arrives(message(2, "bob", "come now", 0, "{\"state\": \"new\", \"lane\": \"stat\"}"));
    for (int i = 3; i <= 40; i++) {
        arrives(message(i, "bob", "something else", 0, "{\"state\": \"new\"}"));
    }
    assert_true(shows(24, 80, " new above: PgUp\n"));
    serve();
    assert_int_equal(unread("stat"), 1);
    assert_int_equal(unread(NULL), 39 - 21);
    wp_chat_key(chat, WP_KEY_PAGE_UP);
    assert_true(shows(24, 80, "come now\n"));
    assert_false(shows(24, 80, "new above"));
    serve();
    assert_int_equal(unread(NULL), 0);
    arrives(message(41, "bob", "where are you", 0, "{\"state\": \"new\", \"lane\": \"stat\"}"));
    assert_true(shows(24, 80, " new below: PgDn\n"));
    wp_chat_key(chat, WP_KEY_PAGE_DOWN);
    assert_true(shows(24, 80, "where are you\n"));
    assert_false(shows(24, 80, "new below"));
}

static void a_long_message_does_not_hide_where_a_new_message_stands(void **state)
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
    assert_true(shows(24, 80, " new above: PgUp\n"));
    wp_chat_key(chat, WP_KEY_PAGE_UP);
    assert_true(shows(24, 80, " new above: PgUp\n"));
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
    assert_true(shows(24, 80, "\n Ctrl-Y send unencrypted from now on"));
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
        assert_true(was_asked("{\"do\":\"read\",\"chat\":\"@bob\",\"keys\":[2]}"));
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
    json_t *request = json_pack("{s:s, s:s, s:{s:s, s:s, s:i}}", "do", "send", "text", text, "context",
        "name", "@bob", "to", "to bob", "lane", strcmp(lane, "stat") == 0 ? 2 : 1);
    wp_chat_answer(chat, request, WP_E_FULL, "too many wait", NULL);
    json_decref(request);
}

static void a_text_that_was_not_taken_comes_back(void **state)
{
    (void)state;
    has(message(1, "bob", "hello", 60, "{}"));
    begin("@bob");
    not_taken("long typed", "stat");
    assert_true(shows(24, 80, " to bob  STAT > long typed\n not sent to bob: too many wait\n"));
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked("{\"do\":\"send\",\"to\":\"bob\",\"text\":\"long typed\",\"lane\":\"stat\"}"));
    type("the next");
    not_taken("long typed", "urgent");
    assert_true(shows(
        24, 80, " to bob urgent> long typed\n                the next\n not sent to bob: too many wait\n"));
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
    assert_true(shows(24, 80,
        " to bob routine> first\n                 second\n                 third\n                 typed\n"));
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
    assert_int_equal(asked_count, 2);
    assert_string_equal(asked[0], asked[1]);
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
        " wardpost  alice                    3 unread in chats  you are online\n"
        " Chats\n"
        "     bob             13:00      you: on my way\n"
        "   3 #icu            yesterday  dora: late\n"
        "\n"
        "\n"
        " Enter open  n new  f finished pages  / search  d delete  q quit\n");
    assert_true(shows(8, 40, "f finished pages\n/ search  d delete  q quit\n"));
    has(message(2, "alice", "and now", 60, "{'status': {'failed': true}}"));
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
    assert_true(shows(24, 80, " carl (Carl␛[2J Roy)  [not signed in]\n  carla (Carla Díaz, Nurse)\n"));
    wp_chat_key(chat, WP_KEY_DOWN);
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked("{\"do\":\"messages\",\"chat\":\"@carla\",\"count\":60,\"replies\":false}"));
    assert_true(shows(24, 80, " Carla Díaz  "));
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
    assert_true(was_asked("{\"do\":\"messages\",\"chat\":\"@carl\",\"count\":60,\"replies\":false}"));

    wp_chat_key(chat, WP_KEY_ESCAPE);
    type("nnight");
    serve();
    wp_chat_key(chat, WP_KEY_ENTER);
    serve();
    assert_true(was_asked("{\"do\":\"messages\",\"chat\":\"#night\",\"count\":60,\"replies\":false}"));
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
    serve();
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
    json_t *answer = story(text), *request = story("{\"do\": \"overview\"}");
    wp_chat_answer(chat, request, WP_OK, "", answer);
    json_decref(request);
    json_decref(answer);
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
    chats_before_bob(20);
    assert_true(shows(24, 80, " bob "));
    for (int i = 0; i < 20; i++) {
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
    has(message(2, "alice", "z", 59, "{'status': {'text': '\\u001b]0;title\\u0007'}}"));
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
    assert_true(shows(24, 120, "Safety number changed. To check it, run: wardpost verify bob"));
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
        "          lines\n"
        " to bob\n"
        " routine> longer than a narro\n"
        "          w terminal is wide\n"
        "Tab urgent  Ctrl-Q select\n"
        "Ctrl-D details  Esc list\n");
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
    mono_ms = 0;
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

#define RINGING                                                                                              \
    "{'lane': 'stat', 'state': 'new', 'status': {'text': 'Waiting for you'}, 'work': {'open': true, "        \
    "'needs_me': true, 'untaken': true, 'alert': 'answer', 'actions': ['take', 'cant', 'finish'], 'version': 0}}"
#define TAKEN                                                                                                \
    "{'lane': 'stat', 'status': {'text': 'Taken by you'}, "                                                  \
    "'work': {'open': true, 'actions': ['forward', 'finish'], 'version': 2}}"
#define SHOWS(part) assert_true(shows(24, 80, part))
#define LACKS(part) assert_false(shows(24, 80, part))

/* Looks at the screen, and presses a key `after_ms` later. */
static void press_after(unsigned after_ms, uint32_t key)
{
    shows(24, 80, "");
    wp_chat_clock(chat, mono_ms += after_ms);
    wp_chat_key(chat, key);
    serve();
}

static void press(uint32_t key)
{
    press_after(1000, key);
}

static void changes(int key, const char *members)
{
    json_object_update_new(stored(key), story(members));
    json_t *event = json_pack("{s:s, s:o}", "event", "message", "message", json_deep_copy(stored(key)));
    wp_chat_event(chat, event);
    json_decref(event);
    serve();
}

/* Answers the next request, with an error or with `answer` (taken). */
static void next_gets(int error, json_t *answer)
{
    json_t *request = wp_chat_request(chat);
    wp_chat_answer(chat, request, error, "it has changed", answer);
    json_decref(request);
    json_decref(answer);
    serve();
}

/* Opens the only page. */
static void page_begin(const char *from, const char *members)
{
    has(message(1, from, "Bed 15: pulse 38", 2, members));
    begin("@bob");
    press(WP_KEY_SELECT);
    press(WP_KEY_ENTER);
}

static void a_page_stays_in_view_and_no_other_patient_is_named(void **state)
{
    (void)state;
    page_begin("bob", TAKEN);
    arrives(message(2, "bob", "Bed 14: pulse 150", 1, RINGING));
    for (int key = 3; key < 40; key++) {
        arrives(message(key, "bob", "BP 85/50", 0, "{'page_key': 1}"));
    }
    arrives(message(40, "bob", "give adenosine?", 0, "{'page_key': 2}"));
    serve();
    screen_is(9, 40,
        " ANOTHER PAGE: STAT  Ctrl-O open\n"
        " From bob, 13:58\n"
        "┃  STAT  Bed 15: pulse 38\n"
        "Taken by you\n"
        "14:00 bob BP 85/50\n"
        "14:00 bob BP 85/50\n"
        "Ctrl-F forward  Ctrl-T done\n"
        " to bob reply>\n"
        "Ctrl-D details, more keys  Esc list\n");
    for (unsigned size = 0; size < 30 * 44; size++) {
        assert_false(shows(1 + size % 30, 1 + size / 30 * 3, "adenosine"));
    }
    press(WP_KEY_TAKE);
    assert_false(was_asked("{'do': 'take', 'key': 2}"));
    press(WP_KEY_OPEN);
    SHOWS("┃  STAT  Bed 14: pulse 150\n");
    LACKS("85/50");
}

/* Each screen has its own letter. The user wanders between them, and the agent refuses some texts. */
static void a_text_is_sent_only_from_the_screen_on_which_it_was_typed(void **state)
{
    (void)state;
    has(message(1, "bob", "Bed 1", 2, TAKEN));
    has(message(2, "bob", "Bed 2", 2, TAKEN));
    has(message(3, "bob", "hello", 2, "{}"));
    begin(NULL);
    unsigned seed = 1, sent = 0;
    for (int step = 0; step < 500; step++) {
        int row = rand_r(&seed) % 3;
        const char letter[] = {(char)('a' + row), '\0'};
        for (int i = 0; i < row; i++) {
            press(WP_KEY_DOWN);
        }
        press(WP_KEY_ENTER);
        press(rand_r(&seed) % 4 ? (uint32_t)letter[0] : WP_KEY_UP);
        wp_chat_key(chat, rand_r(&seed) % 2 ? WP_KEY_ENTER : WP_KEY_NONE);
        wp_chat_key(chat, WP_KEY_ESCAPE);
        json_t *request = wp_chat_request(chat);
        if (request) {
            const char *text = wp_json_text(request, "text");
            assert_int_equal(strspn(text, letter), strlen(text));
            assert_int_equal(wp_json_number(request, "page"), 2 - row);
            assert_null(json_object_get(request, "reply_to"));
            wp_chat_answer(chat, request, ++sent % 3 ? WP_OK : WP_E_FULL, "", NULL);
        }
        json_decref(request);
    }
    assert_true(sent > 100);
}

static void a_page_is_read_on_its_screen_and_not_as_a_row_or_card(void **state)
{
    (void)state;
    has(message(1, "bob", "Bed 15", 2, RINGING));
    begin("@bob");
    SHOWS(" 13:58 bob  STAT  Bed 15\n ┗━━━━     Waiting for you\n Text here is not a reply");
    press(WP_KEY_SELECT);
    LACKS("routine>"); /* It would look like a reply to the card. */
    press(WP_KEY_ESCAPE);
    press(WP_KEY_ESCAPE);
    SHOWS(" Needs me\n      STAT  Bed 15\n     Waiting for you · 2 min · bob\n Chats\n");
    press(WP_KEY_ENTER);
    assert_int_equal(unread(NULL), 1);
    draw_and_serve();
    assert_int_equal(unread(NULL), 0);
}

static void a_pages_row_shows_its_follow_up(void **state)
{
    (void)state;
    has(message(1, "bob", "Bed 15", 2, RINGING));
    json_object_set_new(stored(1), "follow_up", json_pack("{s:s}", "text", "Moved to bed 9"));
    begin(NULL);
    SHOWS("     Waiting for you · 2 min · bob\n     └ Moved to bed 9\n Chats\n");
}

static void a_banner_is_taken_with_one_key_unless_it_has_just_changed(void **state)
{
    (void)state;
    has(message(1, "bob", "Bed 15", 2, RINGING));
    begin(NULL);
    wp_chat_key(chat, WP_KEY_TAKE); /* It has not been drawn. */
    assert_false(wp_chat_wants(chat));
    SHOWS("  STAT  bob: Bed 15\n        Ctrl-G take  Ctrl-R can't  Ctrl-O open\n wardpost");
    arrives(message(2, "bob", "Bed 14", 0, RINGING));
    serve();
    for (int i = 0; i < 5; i++) {
        press_after(300, WP_KEY_TAKE);
        assert_false(was_asked("{'do': 'take', 'key': 1}") || was_asked("{'do': 'take', 'key': 2}"));
    }
    press(WP_KEY_TAKE);
    assert_true(was_asked("{'do': 'take', 'key': 2}"));
    SHOWS("┃  STAT  Bed 14\n");
}

static void a_long_page_is_answered_only_after_all_of_it_was_shown(void **state)
{
    (void)state;
    char text[2400] = "";
    memset(text, 'x', sizeof text - 1);
    has(message(1, "bob", text, 2, RINGING));
    begin(NULL);
    SHOWS("Ctrl-O read it");
    for (int i = 0; i < 6; i++) {
        press(i % 2 ? WP_KEY_DONE : WP_KEY_TAKE);
        assert_false(was_asked("{'do': 'take', 'key': 1}"));
        LACKS("undo");
    }
    assert_int_equal(unread(NULL), 1);
    press(WP_KEY_PAGE_DOWN);
    press(WP_KEY_TAKE);
    assert_true(was_asked("{'do': 'take', 'key': 1}"));
    SHOWS("… Ctrl-D whole text");
}

static void a_key_and_not_a_word_decides_whether_a_reply_takes_the_page(void **state)
{
    (void)state;
    page_begin("bob", RINGING);
    SHOWS("Ctrl-G take  Ctrl-R can't  Ctrl-T take and done\n");
    for (int takes = 0; takes < 2; takes++) {
        type("On my way");
        for (int i = 0; i < 2; i++) {
            press(WP_KEY_ENTER);
            SHOWS("> On my way\n Not sent yet.  Ctrl-G send and take it  Ctrl-Y send without taking");
        }
        press(takes ? WP_KEY_TAKE : WP_KEY_AGREE);
        assert_true(was_asked("{'do': 'send', 'page': 1, 'text': 'On my way', 'manner': 'normal'}"));
        assert_int_equal(was_asked("{'do': 'take', 'key': 1}"), takes);
    }
    press(WP_KEY_CANT);
    assert_true(was_asked("{'do': 'cant', 'key': 1}"));
}

static void done_waits_for_undo_and_names_the_version_that_was_shown(void **state)
{
    (void)state;
    static const char finish[] = "{'do': 'finish', 'key': 1, 'version': 2}";
    page_begin("bob", TAKEN);
    press(WP_KEY_DONE);
    SHOWS("Ctrl-Y undo  Done: Bed 15");
    assert_true(shows(24, 35, "Done: Bed 15: pulse …\n")); /* Not "pulse 3". */
    press_after(4900, WP_KEY_AGREE);
    assert_false(was_asked(finish));
    press_after(9000, WP_KEY_NONE);
    assert_false(was_asked(finish));
    changes(1, "{'work': {'open': true, 'actions': ['finish'], 'version': 4}}");
    wp_chat_key(chat, WP_KEY_DONE); /* The follow-up has not been drawn. */
    press_after(5000, WP_KEY_NONE);
    assert_true(was_asked(finish));
    press(WP_KEY_HOME);
    press(WP_KEY_ENTER);
    press(WP_KEY_DONE);
    wp_chat_commit(chat);
    next_gets(WP_E_EXISTS, NULL);
    press(WP_KEY_DOWN);
    SHOWS("Not done: \"Bed 15: pulse 38\": it has changed");
    press(WP_KEY_ESCAPE);
    LACKS("Not done");
}

static void its_sender_confirms_before_ending_an_untaken_stat(void **state)
{
    (void)state;
    page_begin("alice",
        "{'lane': 'stat', 'status': {'text': 'No answer: call', 'failed': true}, 'work': {'open': true, "
        "'untaken': true, 'alert': 'call', 'actions': ['finish'], 'call': {'chat': '@bob', 'phone': '4711'}}}");
    SHOWS("✗ No answer: call  bob: tel. 4711\n");
    for (int agrees = 0; agrees < 2; agrees++) {
        press(WP_KEY_DONE);
        SHOWS("Nobody has taken this STAT.  Ctrl-Y end it");
        press(agrees ? WP_KEY_AGREE : WP_KEY_DONE);
        assert_int_equal(was_asked("{'do': 'finish', 'key': 1}"), agrees);
    }
    press(WP_KEY_DETAILS);
    SHOWS(" The cover Cem␛ was told.\n 2026-12-20 14:00  Written\n");
    press(WP_KEY_NEW);
    SHOWS("✗ No answer: call  Bed 15: pulse 38  Ctrl-O open  Ctrl-X dismiss\n");
    press(WP_KEY_DISMISS);
    assert_true(was_asked("{'do': 'dismiss', 'key': 1}"));
}

static void the_senders_successor_confirms_too(void **state)
{
    (void)state;
    page_begin("bob",
        "{'lane': 'stat', 'work': {'open': true, 'untaken': true, 'side': 'asker', 'actions': ['finish']}}");
    press(WP_KEY_DONE);
    SHOWS("Nobody has taken this STAT.  Ctrl-Y end it");
    assert_false(was_asked("{'do': 'finish', 'key': 1}"));
}

static void the_next_patient_gets_a_new_page_and_its_screen(void **state)
{
    (void)state;
    page_begin("alice", TAKEN);
    press(WP_KEY_NEW);
    type("Bed 14");
    draw_and_serve();
    SHOWS("to bob urgent> Bed 14\n Enter send as a new urgent page");
    wp_chat_key(chat, WP_KEY_ENTER);
    has(message(2, "alice", "Bed 14", 0, TAKEN));
    next_gets(WP_OK, json_pack("{s:O}", "message", stored(2)));
    SHOWS("┃  STAT  Bed 14");
}

#define ASKED                                                                                                \
    "{'status': {'text': 'Waiting for you'}, 'work': {'open': true, 'side': 'answerer', 'needs_me': true, "  \
    "'actions': ['take', 'cant', 'forward', 'finish'], 'version': 0}}"
#define ASKING                                                                                               \
    "{'lane': 'urgent', 'correctable': true, 'status': {'code': 'waiting', 'text': 'Waiting for bob'}, "     \
    "'work': {'open': true, 'side': 'asker', 'starts_urgent': true, 'can_thank': true, 'actions': ['forward']}}"

static void state_is(const char *text)
{
    json_t *event = story(text);
    json_object_set_new(event, "event", json_string("state"));
    json_object_set_new(event, "online", json_true());
    wp_chat_event(chat, event);
    json_decref(event);
    serve();
}

static void work_gains(int key, const char *members)
{
    json_object_update_new(json_object_get(stored(key), "work"), story(members));
    changes(key, "{}");
}

static bool has_look(enum wp_look look)
{
    shows(24, 80, "");
    for (unsigned i = 0; i < canvas.rows * canvas.columns; i++) {
        if (canvas.cells[i].look == look) {
            return true;
        }
    }
    return false;
}

static void the_list_has_what_needs_me_above_what_waits(void **state)
{
    (void)state;
    has(message(1, "bob", "Bed 1", 6, ASKED));
    has(message(2, "alice", "Bed 2", 70, ASKING));
    begin(NULL);
    state_is("{'user': 'alice', 'name': 'Alice Ng'}");
    work_gains(2, "{'progress': {'stage': 'sent', 'by': {'chat': '@bob', 'name': 'Bob Roy'}}}");
    screen_is(10, 70,
        " wardpost  Alice Ng                 3 unread in chats  you are online\n"
        " Needs me\n"
        "     Bed 1\n"
        "     Waiting for you · 6 min · Bob Roy\n"
        " Waiting for others\n"
        "     urgent Bed 2\n"
        "     Not on Bob Roy's phone yet · 12:50 · you to Bob Roy\n"
        " Chats\n"
        "   3 #icu            yesterday  dora: late\n"
        " Enter open  n new  f finished pages  / search  d delete  q quit\n");
    work_gains(2, "{'progress': {'stage': 'delivered'}}");
    SHOWS("     Delivered · 12:50");
    work_gains(2, "{'progress': {'stage': 'seen', 'time': 1797775080000}}");
    SHOWS("     Seen 13:58 · 12:50");
    assert_false(has_look(WP_LOOK_FAILED));
    changes(2, "{'status': {'text': 'No answer: call', 'failed': true}}");
    SHOWS("✗ No answer: call · Seen 13:58");
    assert_true(has_look(WP_LOOK_FAILED));
    changes(2,
        "{'status': {'text': 'Declined'}, 'work': {'open': true, 'needs_me': true, 'reason': 'in\\u001btheatre'}}");
    SHOWS(" Needs me\n     urgent Bed 2\n     Can't: in␛theatre · 12:50");
    changes(
        2, "{'work': {'open': true, 'needs_me': true}, 'last_reply': {'text': 'give 40', 'state': 'new'}}");
    SHOWS("Bob Roy\n     └ give 40\n");
    LACKS("Waiting for others");
}

static void a_username_is_shown_only_if_two_people_share_a_name(void **state)
{
    (void)state;
    page_begin("bob", ASKED);
    changes(1, "{'from_name': 'Jo Li'}");
    SHOWS(" From Jo Li, 13:58");
    arrives(message(2, "cem", "hello", 0, "{'chat': '@cem', 'from_name': 'Jo li'}"));
    SHOWS(" From bob (Jo Li), 13:58");
}

static void no_other_patient_is_selected_when_the_chosen_one_leaves(void **state)
{
    (void)state;
    has(message(1, "bob", "Bed 1", 2, ASKED));
    has(message(2, "bob", "Bed 2", 2, ASKED));
    begin(NULL);
    assert_true(has_look(WP_LOOK_CHOSEN));
    changes(2, "{'work': {'finished': true}}");
    assert_false(has_look(WP_LOOK_CHOSEN));
    press(WP_KEY_ENTER);
    SHOWS("Enter open");
    assert_true(has_look(WP_LOOK_CHOSEN));
    press(WP_KEY_ENTER);
    SHOWS("┃ Bed 1");
}

static void send_and_finish_holds_its_text_back_for_undo(void **state)
{
    (void)state;
    page_begin("bob", ASKED);
    type("ordered");
    press(WP_KEY_TAB);
    SHOWS("Ctrl-T send and finish");
    press(WP_KEY_DONE);
    LACKS("Needs me");
    press(WP_KEY_AGREE);
    SHOWS("to bob urgent> ordered\n");
    press(WP_KEY_DONE);
    wp_chat_commit(chat);
    next_gets(WP_E_EXISTS, NULL);
    SHOWS("Not done: \"Bed 15: pulse 38\"");
    press(WP_KEY_HOME);
    press(WP_KEY_ENTER);
    SHOWS("to bob urgent> ordered\n");
    press(WP_KEY_DONE);
    press_after(4900, WP_KEY_NONE);
    SHOWS("Ctrl-Y undo");
    press_after(100, WP_KEY_NONE);
    assert_true(was_asked("{'do': 'finish', 'key': 1, 'version': 0, 'text': 'ordered', 'manner': 'urgent'}"));
    SHOWS("your text is still on its page"); /* The answer had no `reply`. */
}

static void only_a_text_typed_on_its_page_is_the_reason_for_a_cant(void **state)
{
    (void)state;
    has(message(1, "bob", "Bed 15", 2, RINGING));
    begin("@bob");
    type("lunch?");
    press(WP_KEY_CANT);
    assert_true(was_asked("{'do': 'cant', 'key': 1}"));
    type("in theatre");
    SHOWS("Ctrl-R can't, for this reason");
    press(WP_KEY_CANT);
    assert_true(was_asked("{'do': 'cant', 'key': 1, 'text': 'in theatre'}"));
}

static void a_reply_needs_no_choice_where_take_is_optional(void **state)
{
    (void)state;
    page_begin("bob", ASKED);
    json_object_set_new(json_object_get(stored(1), "work"), "take_optional", json_true());
    changes(1, "{}");
    type("ok");
    LACKS("quietly");
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': 'ok', 'manner': 'normal'}"));
    type("busy");
    changes(1, ASKED);
    press(WP_KEY_ENTER);
    SHOWS("Ctrl-G send and take it");
}

static void an_asker_writes_urgently_or_quietly_nudges_and_thanks(void **state)
{
    (void)state;
    page_begin("alice", ASKING);
    type("worse");
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': 'worse', 'manner': 'urgent'}"));
    for (int i = 0; i < 2; i++) {
        press(WP_KEY_ENTER);
        assert_false(was_sent(""));
    }
    press(WP_KEY_AGREE);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': '', 'manner': 'urgent'}"));
    press(WP_KEY_ENTER);
    type("10 mg"); /* The question about a nudge swallows no key. */
    press(WP_KEY_TAB);
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': '10 mg', 'manner': 'normal'}"));
    type("fyi");
    press(WP_KEY_TAKE);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': 'fyi', 'manner': 'quiet'}"));
    press_after(300, WP_KEY_TAKE);
    assert_false(was_asked("{'do': 'thank', 'key': 1}"));
    press(WP_KEY_TAKE);
    assert_true(was_asked("{'do': 'thank', 'key': 1}"));
}

static void a_correction_has_a_draft_of_its_own(void **state)
{
    (void)state;
    page_begin("alice", ASKING);
    changes(1, "{'photo': {}}");
    type("a reply");
    press(WP_KEY_CANT);
    type("0");
    SHOWS("This recalls the page");
    SHOWS("same photo");
    wp_chat_key(chat, WP_KEY_ENTER);
    next_gets(WP_E_FULL, NULL);
    press(WP_KEY_ESCAPE);
    SHOWS("urgent> a reply\n");
    press(WP_KEY_STAT);
    press(WP_KEY_ENTER);
    LACKS("380");
    press(WP_KEY_ESCAPE);
    press(WP_KEY_CANT);
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'correct', 'key': 1, 'text': 'Bed 15: pulse 380', 'photo': 'AAAA'}"));
}

static void a_reply_stays_with_the_heading_under_which_it_was_begun(void **state)
{
    (void)state;
    page_begin("bob", "{'work': {'open': true, 'side': 'answerer', 'heading': 1}}");
    SHOWS("Bed 15");
    type("give 40");
    changes(1, "{'text': 'Bed 14', 'headings': [{'key': 1, 'text': 'Bed 15'}],"
               " 'work': {'open': true, 'side': 'answerer', 'heading': 2}}");
    SHOWS("Corrected. It was: Bed 15");
    SHOWS("The page was corrected");
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': 'give 40', 'manner': 'normal', 'heading': 1}"));
    has(message(3, "alice", "give 40", 0,
        "{'page_key': 1, 'heading': {'text': 'Bed 15'}, 'crossed': {'note': 'Written before you saw: RR 8'}}"));
    changes(1, "{}");
    SHOWS("About the earlier text: Bed 15");
    SHOWS("Written before you saw: RR 8");
    type("give 4");
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': 'give 4', 'manner': 'normal', 'heading': 2}"));
}

static void enter_asks_whether_a_reply_to_a_taken_page_is_urgent(void **state)
{
    (void)state;
    page_begin("alice", "{'work': {'open': true, 'side': 'asker', 'chooses_manner': true}}");
    type("thanks");
    press(WP_KEY_ENTER);
    assert_false(was_sent("thanks"));
    press(WP_KEY_AGREE);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': 'thanks', 'manner': 'normal'}"));
    type("worse");
    press(WP_KEY_ENTER);
    press(WP_KEY_TAB);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': 'worse', 'manner': 'urgent'}"));
}

static void a_found_reply_names_its_page(void **state)
{
    (void)state;
    has(message(2, "bob", "give 40", 2, "{'page_key': 1, 'page_text': 'Bed 15'}"));
    begin(NULL);
    type("/give");
    press(WP_KEY_ENTER);
    SHOWS("Bed 15 └ give 40");
}

static void a_page_is_sent_as_a_stat_without_touching_another_draft(void **state)
{
    (void)state;
    page_begin("alice", "{'work': {'open': true, 'side': 'asker', 'starts_urgent': true}, 'photo': {}}");
    press(WP_KEY_NEW);
    type("lunch?");
    has(message(2, "alice", "I meant bed 16", 0, "{'page_key': 1}"));
    press(WP_KEY_SELECT);
    press(WP_KEY_ENTER);
    type("a reply");
    press(WP_KEY_STAT);
    SHOWS("bob  [as before]");
    press(WP_KEY_ENTER);
    type("now 30");
    press(WP_KEY_ENTER);
    assert_true(was_sent("\"to\":\"bob\",\"text\":\"Bed 15: pulse 38 (written "));
    assert_true(was_sent("13:58)\\nnow 30\\n\\nEarlier messages:\\n"));
    assert_true(
        was_sent("I meant bed 16\\n[The newest text is at the top]\",\"lane\":\"stat\",\"photo\":\"AAAA\""));
    press(WP_KEY_ESCAPE);
    SHOWS("urgent> a reply\n");
    press(WP_KEY_NEW);
    SHOWS("> lunch?\n");
}

static void the_reader_of_a_finished_page_can_write_urgently(void **state)
{
    (void)state;
    page_begin("bob", "{'work': {'finished': true}}");
    SHOWS("Tab urgent");
    press(WP_KEY_TAB);
    type("STOP");
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'send', 'page': 1, 'text': 'STOP', 'manner': 'urgent'}"));
}

static void a_stat_that_another_member_took_has_a_banner_until_it_is_opened(void **state)
{
    (void)state;
    has(message(1, "bob", "Arrest", 2, "{'lane': 'stat', 'state': 'new', 'work': {'unseen': true}}"));
    begin(NULL);
    SHOWS("STAT  Arrest  Ctrl-O open");
    press(WP_KEY_OPEN);
    SHOWS("From bob");
    LACKS("Ctrl-O open");
}

static void a_forward_is_confirmed_and_can_be_recalled(void **state)
{
    (void)state;
    page_begin("bob", TAKEN);
    press(WP_KEY_FORWARD);
    type("Car");
    serve();
    press(WP_KEY_DOWN);
    press(WP_KEY_ENTER);
    SHOWS("Ctrl-Y forward this page to carla");
    press(WP_KEY_AGREE);
    assert_true(was_asked("{'do': 'forward', 'key': 1, 'to': 'carla'}"));
    arrives(message(2, "alice", "Forwarded to carla.", 0, "{'page_key': 1}"));
    serve();
    press(WP_KEY_SELECT);
    press(WP_KEY_DISMISS);
    press(WP_KEY_AGREE);
    assert_true(was_asked("{'do': 'recall', 'key': 2}"));
}

static void a_hand_over_takes_only_the_pages_that_it_has_shown(void **state)
{
    (void)state;
    static const char forwarded[] =
        "{'work': {'open': true, 'actions': ['take'], 'forwarded_by': {'person': 'cem'}}}";
    for (int key = 1; key <= 8; key++) {
        has(message(key, "bob", "a patient", 2, forwarded));
    }
    begin(NULL);
    press('h');
    arrives(message(9, "bob", "one more", 0, forwarded));
    press(WP_KEY_TAKE);
    SHOWS("read all pages first");
    press(WP_KEY_PAGE_DOWN);
    press(WP_KEY_TAKE);
    assert_int_equal(asked_count, 8);
    assert_true(was_asked("{'do': 'take', 'key': 1}"));
    assert_false(was_asked("{'do': 'take', 'key': 9}"));
}

static void a_page_with_a_later_report_is_taken_only_on_its_screen(void **state)
{
    (void)state;
    has(message(1, "lab", "K 6.9", 2, RINGING));
    has(message(2, "lab", "Result\nK 4.2", 1, "{'state': 'new', 'work': {'open': true}}"));
    begin(NULL);
    changes(1, "{'has_later_report': true}");
    SHOWS("LATER REPORT EXISTS: K 6.9");
    LACKS("Ctrl-G take");
    press(WP_KEY_OPEN);
    SHOWS("Waiting for you  LATER REPORT EXISTS");
    SHOWS("later report");
    SHOWS("K 4.2");
    press(WP_KEY_TAKE);
    assert_true(was_asked("{'do': 'take', 'key': 1}"));
    assert_false(was_asked("{'do': 'take', 'key': 2}"));
}

static void a_corrected_text_is_hidden_until_it_is_asked_for(void **state)
{
    (void)state;
    page_begin("bob", TAKEN);
    changes(1,
        "{'sealing': 'gateway', 'status': {'code': 'corrected', 'text': 'Corrected'}, 'work': {'open': true, 'alert': 'changed'}}");
    assert_false(shows(24, 120, "pulse"));
    SHOWS("Ctrl-T I have seen this  Ctrl-N the sender's later pages");
    press(WP_KEY_DETAILS);
    SHOWS("Outdated. Do not rely on this text:\n ┃  STAT  Bed 15");
    press(WP_KEY_NEW);
    LACKS("pulse");
}

static void a_notice_takes_no_reply_and_leaves_when_its_text_arrives(void **state)
{
    (void)state;
    page_begin("wardpost", "{'cover': {}, 'work': {'open': true, 'actions': ['hide']}}");
    LACKS("reply>");
    LACKS("send as STAT");
    press(WP_KEY_DISMISS);
    assert_true(was_asked("{'do': 'hide', 'key': 1}"));
    press(WP_KEY_ENTER);
    json_array_clear(store);
    press_after(10000, WP_KEY_NONE);
    SHOWS("its text has arrived as a new page");
}

static void a_draft_follows_a_reply_that_finds_its_page(void **state)
{
    (void)state;
    page_begin("bob", TAKEN);
    type("yes");
    has(message(2, "bob", "the page", 3, TAKEN));
    json_object_del(stored(1), "work");
    changes(1, "{'page_key': 2}");
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'send', 'page': 2, 'text': 'yes', 'manner': 'normal'}"));
}

static void somebody_outside_a_team_asks_or_announces(void **state)
{
    (void)state;
    static const char announced[] = "{'do': 'send', 'team': 'icu', 'text': 'a', 'lane': 'routine'}";
    has(message(1, "noor", "any beds?", 2, "{'chat': '#icu', 'non_member': true}"));
    begin("#icu");
    state_is("{'teams': ['renal']}");
    type("a");
    press(WP_KEY_DONE);
    SHOWS("to #icu announce> a\n");
    press(WP_KEY_ENTER);
    assert_true(was_asked(announced));
    type("a");
    SHOWS("to #icu ask> a\n");
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'send', 'team': 'icu', 'text': 'a', 'lane': 'routine', 'as_page': true}"));
    state_is("{'teams': ['renal', 'icu']}");
    type("a");
    press(WP_KEY_ENTER);
    assert_true(was_asked(announced));
    press(WP_KEY_SELECT);
    SHOWS(" noor is not in this team, and will not see this.\n ┌ noor: any beds?\n");
    type("b");
    press(WP_KEY_ENTER);
    assert_true(was_asked("{'do': 'send', 'team': 'icu', 'text': 'b', 'lane': 'routine', 'reply_to': 1}"));
}

static void a_recalled_text_leaves_no_copy_on_the_screen(void **state)
{
    (void)state;
    has(message(1, "bob", "K 6.8", 2, "{}"));
    has(message(2, "bob", "that one", 1, "{'quote': {'from': 'bob', 'key': 1, 'text': 'K 6.8'}}"));
    begin("@bob");
    press(WP_KEY_SELECT);
    press(WP_KEY_UP);
    press(WP_KEY_DETAILS);
    SHOWS("┃ K 6.8");
    changes(1, "{'text': '', 'recalled': {}}");
    LACKS("6.8");
    press(WP_KEY_ESCAPE);
    LACKS("6.8");
    SHOWS("┌ bob: (message recalled)\n");
}

static void a_late_message_stands_where_it_was_written_and_is_still_found(void **state)
{
    (void)state;
    for (int key = 1; key <= 30; key++) {
        has(message(key, "bob", key == 2 ? "Yes" : "chatter", 0, "{}"));
    }
    begin("@bob");
    draw_and_serve();
    arrives(message(31, "bob", "4 units?", 0,
        "{'order': 15, 'state': 'new', 'caution': {'code': 'written', 'text': 'Written at', 'time': 1797775200000}}"));
    draw_and_serve();
    SHOWS("1 new above: PgUp");
    assert_int_equal(unread(NULL), 1);
    press(WP_KEY_PAGE_UP);
    SHOWS("14:00 bob 4 units?\n 14:00 bob Yes\n");
    changes(31, "{'caution': {'code': 'written', 'text': 'Written at', 'time': 1797774600000}}");
    SHOWS("14:00 bob 4 units?  Written at 2026-12-20 13:50\n");
    serve();
    assert_int_equal(unread(NULL), 0);
}

static void a_forged_message_is_marked_and_then_replaced(void **state)
{
    (void)state;
    has(message(1, "bob", "give 10 mg", 5,
        "{'sealing': 'gateway', 'unauthenticated': true, 'caution': {'code': 'check', 'text': 'Check with the sender'}}"));
    begin(NULL);
    SHOWS("(Check with the sender) give 10 mg");
    press(WP_KEY_ENTER);
    SHOWS("give 10 mg  Check with the sender\n");
    changes(1, "{'text': 'give 1 mg', 'chat': '#icu'}");
    LACKS("mg");
}

static void an_unsent_stat_and_a_delayed_reply_have_banners(void **state)
{
    (void)state;
    begin(NULL);
    json_t *event = story("{'event': 'state', 'waiting_stat': 1}");
    wp_chat_event(chat, event);
    json_decref(event);
    chats_are_now("{'delayed': [{'key': 5, 'page_key': 4, 'mine': true, 'text': 'worse', "
                  "'status': {'text': 'Not delivered: call'}}]}");
    SHOWS(
        " Not delivered: call  worse  Ctrl-O open  Ctrl-X dismiss\n Your STAT has not been sent. Call now.\n");
}

static void any_keys_at_any_size_leave_a_clean_screen(void **state)
{
    (void)state;
    has(message(1, "bob", "Bed 1 日本語\n\033[2J", 2, RINGING));
    has(message(2, "alice", "Bed 2", 2, ASKING));
    has(message(5, "bob", "Bed 5", 2, ASKED));
    has(message(3, "bob", "worse", 2, "{'page_key': 2}"));
    has(message(4, "bob", "hello", 2, "{}"));
    begin(NULL);
    unsigned seed = 2;
    for (int step = 0; step < 20000; step++) {
        uint32_t key = WP_KEY_NONE + (uint32_t)rand_r(&seed) % (WP_KEY_QUIT - WP_KEY_NONE);
        wp_chat_clock(chat, mono_ms += 400);
        wp_chat_key(chat, step % 5 ? key : (uint32_t)"nfh/dx"[rand_r(&seed) % 6]);
        if (rand_r(&seed) % 2) {
            serve();
        }
        assert_false(shows(1 + (unsigned)step % 29, 1 + (unsigned)rand_r(&seed) % 120, "\033"));
        assert_true(!canvas.cursor || canvas.cursor_row < canvas.rows);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        TEST(a_conversation_shows_days_lanes_ticks_and_marks),
        TEST(offline_says_since_when_and_how_many_wait),
        TEST(what_is_new_stands_below_a_line_and_is_read),
        TEST(an_unattended_screen_reads_nothing_until_a_key_is_pressed),
        TEST(many_new_messages_begin_with_the_first_of_them),
        TEST(a_conversation_opens_with_the_first_new_message_each_time),
        TEST(more_new_messages_than_are_asked_for_are_shown_from_the_first_on),
        TEST(what_came_while_the_agent_was_away_is_shown_from_the_first_on),
        TEST(a_message_before_a_flood_is_told),
        TEST(a_message_that_others_moved_off_the_screen_stays_new),
        TEST(a_long_message_does_not_hide_where_a_new_message_stands),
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
        TEST(enter_opens_what_was_chosen_before_another_one_moved_up),
        TEST(the_newest_conversations_stay_on_the_screen),
        TEST(who_was_chosen_stays_chosen_beyond_the_screen),
        TEST(received_text_does_not_steer_the_terminal),
        TEST(new_keys_are_told_with_what_to_do),
        TEST(any_size_of_terminal_can_be_drawn),
        TEST(a_locked_device_ends_the_conversation),
        TEST(a_page_stays_in_view_and_no_other_patient_is_named),
        TEST(a_text_is_sent_only_from_the_screen_on_which_it_was_typed),
        TEST(a_page_is_read_on_its_screen_and_not_as_a_row_or_card),
        TEST(a_pages_row_shows_its_follow_up),
        TEST(a_banner_is_taken_with_one_key_unless_it_has_just_changed),
        TEST(a_long_page_is_answered_only_after_all_of_it_was_shown),
        TEST(a_key_and_not_a_word_decides_whether_a_reply_takes_the_page),
        TEST(done_waits_for_undo_and_names_the_version_that_was_shown),
        TEST(its_sender_confirms_before_ending_an_untaken_stat),
        TEST(the_senders_successor_confirms_too),
        TEST(the_next_patient_gets_a_new_page_and_its_screen),
        TEST(the_list_has_what_needs_me_above_what_waits),
        TEST(a_username_is_shown_only_if_two_people_share_a_name),
        TEST(no_other_patient_is_selected_when_the_chosen_one_leaves),
        TEST(send_and_finish_holds_its_text_back_for_undo),
        TEST(only_a_text_typed_on_its_page_is_the_reason_for_a_cant),
        TEST(a_reply_needs_no_choice_where_take_is_optional),
        TEST(an_asker_writes_urgently_or_quietly_nudges_and_thanks),
        TEST(a_correction_has_a_draft_of_its_own),
        TEST(a_reply_stays_with_the_heading_under_which_it_was_begun),
        TEST(enter_asks_whether_a_reply_to_a_taken_page_is_urgent),
        TEST(a_found_reply_names_its_page),
        TEST(a_page_is_sent_as_a_stat_without_touching_another_draft),
        TEST(the_reader_of_a_finished_page_can_write_urgently),
        TEST(a_stat_that_another_member_took_has_a_banner_until_it_is_opened),
        TEST(a_forward_is_confirmed_and_can_be_recalled),
        TEST(a_hand_over_takes_only_the_pages_that_it_has_shown),
        TEST(a_page_with_a_later_report_is_taken_only_on_its_screen),
        TEST(a_corrected_text_is_hidden_until_it_is_asked_for),
        TEST(a_notice_takes_no_reply_and_leaves_when_its_text_arrives),
        TEST(a_draft_follows_a_reply_that_finds_its_page),
        TEST(somebody_outside_a_team_asks_or_announces),
        TEST(a_recalled_text_leaves_no_copy_on_the_screen),
        TEST(a_late_message_stands_where_it_was_written_and_is_still_found),
        TEST(a_forged_message_is_marked_and_then_replaced),
        TEST(an_unsent_stat_and_a_delayed_reply_have_banners),
        TEST(any_keys_at_any_size_leave_a_clean_screen),
#undef TEST
    };
    return cmocka_run_group_tests(tests, group_setup, NULL);
}
