/* `wardpost send` of an enrolled device: the agent takes the message, and this says where it is by then. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "client/cli/chat_compose.h"
#include "client/cli/home.h"
#include "client/cli/people.h"
#include "client/cli/reach.h"
#include "client/cli/show.h"
#include "client/cli/show_role.h"
#include "client/cli/show_page.h"
#include "proto/address.h"

#define LEAVE_MS 3000u /* a device that is online needs less to send */
#define ARRIVE_MS 600u /* and mostly knows by then that the message arrived, or was refused */
#define COVER_MS 1500u /* The cluster names the cover of a refused STAT within this time. */
#define LINK_MS 12000u /* The agent itself stops waiting for a link sooner. */
#define SAY_MS 1000u   /* who waits longer is told for what */
#define RECENT_COUNT 100

static bool state_is(const json_t *message, const char *state)
{
    return strcmp(wp_json_text(message, "state"), state) == 0;
}

static bool failed(const json_t *message)
{
    return state_is(message, "refused") || state_is(message, "expired");
}

/* Whether it is known for everybody how the message ended. */
static bool ended(const json_t *message)
{
    const json_t *people = json_object_get(message, "people"), *reach = json_object_get(message, "reach"),
                 *person;
    size_t i, open = 0;
    json_array_foreach(people, i, person)
    {
        open += state_is(person, "waiting") || state_is(person, "sent");
    }
    if (failed(message) || state_is(message, "waiting")) {
        return failed(message);
    }
    if (reach) { /* very many people, who are not all listed */
        return wp_json_number(reach, "delivered") + wp_json_number(reach, "failed") ==
               wp_json_number(reach, "all");
    }
    return json_array_size(people) > 0 ? open == 0
                                       : state_is(message, "delivered") || state_is(message, "read");
}

/* Whether it does not reach somebody, now or permanently. */
static bool has_obstacle(const json_t *message)
{
    const json_t *people = json_object_get(message, "people");
    bool found = failed(message) || json_object_get(message, "warning");
    for (size_t i = 0; i < json_array_size(people) && !found; i++) {
        found = has_obstacle(json_array_get(people, i));
    }
    return found;
}

static bool connects(struct wp_talk *talk)
{
    json_t *state = NULL;
    wp_home_ask(talk, json_pack("{s:s}", "do", "state"), &state);
    bool is = wp_home_connects(state);
    json_decref(state);
    return is;
}

/* Why the device is not connected; empty when it is. */
static void offline_read(struct wp_talk *talk, char *ret_text, size_t text_size)
{
    json_t *state = NULL;
    wp_home_ask(talk, json_pack("{s:s}", "do", "state"), &state);
    wp_show_offline(state, wp_clock_wall_ms(), ret_text, text_size);
    json_decref(state);
}

/* What --wait waits for, when that takes longer than a moment. */
static void wait_say(struct wp_talk *talk, const json_t *message)
{
    char offline[512];
    if (state_is(message, "waiting")) {
        offline_read(talk, offline, sizeof offline);
        fprintf(stderr, "%s%sWaiting for a connection. If you press Ctrl-C, the message stays queued.\n",
            offline, offline[0] ? "\n" : "");
    } else {
        fprintf(stderr, "✓ Sent; waiting for delivery\n");
    }
}

/* The message as it is after the next event, if that was about it. */
static json_t *message_next(struct wp_talk *talk, json_t *message, uint64_t end_us, int *ret_error)
{
    uint64_t now_us = wp_clock_mono_us();
    json_t *event = NULL;
    *ret_error =
        now_us < end_us ? wp_talk_next(talk, (unsigned)((end_us - now_us) / 1000) + 1, &event) : WP_E_TIMEOUT;
    json_t *other = json_object_get(event, "message");
    if (json_is_object(other) && strcmp(wp_json_text(other, "id"), wp_json_text(message, "id")) == 0) {
        json_decref(message);
        message = json_incref(other);
    }
    *ret_error = wp_json_text(event, "refused")[0] ? WP_E_DENIED : *ret_error; /* the store is closed */
    json_decref(event);
    return message;
}

/* Until it is known how it ended, or the time is over. */
static json_t *await(const struct wp_command *command, struct wp_talk *talk, json_t *message)
{
    uint64_t now_us = wp_clock_mono_us(), end_us = now_us + 1000ull * command->timeout_ms;
    uint64_t say_us = connects(talk) ? now_us + 1000ull * SAY_MS : now_us;
    int error = WP_OK;
    char warning[WP_LINE_SIZE] = "";
    json_t *told = json_object();
    while (!ended(message) && now_us < end_us && (error == WP_OK || error == WP_E_TIMEOUT)) {
        bool waited = state_is(message, "waiting");
        if (now_us >= say_us) {
            wait_say(talk, message);
            say_us = UINT64_MAX;
        }
        message = message_next(talk, message, say_us < end_us ? say_us : end_us, &error);
        now_us = wp_clock_mono_us();
        if (json_object_get(message, "delayed")) {
            wp_overdue_print(talk, told, message);
        }
        if (!warning[0] && !ended(message) && has_obstacle(message)) {
            wp_home_explain(talk, message, warning);
            fprintf(stderr, "%s\n", warning);
        }
        if (waited && !state_is(message, "waiting")) {
            say_us = now_us + 1000ull * SAY_MS;
        }
    }
    json_decref(told);
    return message;
}

/* The agent may be stopped next, so a reply is followed until the page's other people can get it too. */
static json_t *link_await(struct wp_talk *talk, json_t *message)
{
    uint64_t end_us = wp_clock_mono_us() + 1000ULL * LINK_MS;
    int error = WP_OK;
    while (!error && !state_is(message, "waiting") &&
           wp_json_true(json_object_get(message, "link"), "awaited")) {
        message = message_next(talk, message, end_us, &error);
    }
    return message;
}

/* Without --wait the message is followed for as long as that mostly takes: first until it left the device,
 * then a little for the answer of the other side. */
static json_t *follow(const struct wp_command *command, struct wp_talk *talk, json_t *message)
{
    if (command->wait) {
        return await(command, talk, message);
    }
    uint64_t end_us = wp_clock_mono_us() + 1000ull * LEAVE_MS;
    bool left = false;
    int error = connects(talk) ? WP_OK : WP_E_UNAVAILABLE;
    while (!ended(message) && !error) {
        if (!left && !state_is(message, "waiting")) {
            left = true;
            end_us = wp_clock_mono_us() + 1000ull * ARRIVE_MS;
        }
        message = message_next(talk, message, end_us, &error);
    }
    return message;
}

/* A STAT that cannot reach its user goes on to the covers. Says who was told instead. */
static void covers_print(struct wp_talk *talk, json_t *message)
{
    const char *error = wp_json_text(message, "error");
    if (strcmp(error, "no-device") != 0 && strcmp(error, "unknown-recipient") != 0 &&
        strcmp(error, "reassigned") != 0 && strcmp(error, "mailbox-full") != 0) {
        return;
    }
    uint64_t end_us = wp_clock_mono_us() + 1000ULL * COVER_MS;
    json_incref(message);
    for (int failure = WP_OK; !failure && !json_object_get(message, "told");) {
        message = message_next(talk, message, end_us, &failure);
    }
    wp_overdue_print(talk, NULL, message);
    json_decref(message);
}

static void recipients_write(const json_t *message, char ret_text[WP_LABEL_SIZE])
{
    ret_text[0] = '\0';
    wp_show_people(ret_text, WP_LABEL_SIZE, "", json_object_get(message, "to"));
    if (!ret_text[0]) {
        wp_label_chat(message, ret_text);
    }
}

/* Whether it forwards a page to somebody who will not get it. */
static bool forward_failed(const json_t *message)
{
    const json_t *newcomer = json_array_get(json_object_get(message, "forwarded_to"), 0), *person;
    size_t i;
    json_array_foreach(json_object_get(message, "people"), i, person)
    {
        if (json_equal(json_object_get(person, "person"), json_object_get(newcomer, "person"))) {
            return failed(person);
        }
    }
    return false;
}

static int outcome_print(
    const struct wp_command *command, struct wp_talk *talk, const char *chat, const json_t *message)
{
    char text[WP_LINE_SIZE], status[WP_STATUS_SIZE], offline[512] = "";
    char name[WP_LABEL_SIZE];
    recipients_write(message, name);
    const char *id = wp_json_text(message, "id");
    bool late = command->wait && !ended(message);
    const char *kept = wp_show_kept(message)
                           ? "\nwardpost: to send this and future messages to them unencrypted, add --plain"
                           : "";
    wp_home_explain(talk, message, text);
    int barred = WP_EXIT_OK;
    if (state_is(message, "waiting")) {
        barred = wp_home_barred(talk, "not sent");
        offline_read(talk, offline, sizeof offline);
    }
    if (command->json) {
        wp_json_line(message);
    } else if (barred) {
        fprintf(stderr, "If it is urgent, call. The message is sent only if this device is unlocked.\n");
    } else if (failed(message) || json_object_get(message, "recalled")) {
        fprintf(stderr, "wardpost: %s%s\n", text, kept);
    } else if (state_is(message, "waiting")) {
        printf("queued for %s; it will be sent automatically%s%s\n", name, offline[0] ? "\n" : "", offline);
    } else {
        wp_show_status(message, status);
        printf("%s  %s  %s\n", status, name, id);
        if (has_obstacle(message) && !late) { /* --wait has said it */
            fflush(stdout);
            fprintf(stderr, "%s%s\n", text, kept);
        }
    }
    const json_t *people = json_object_get(message, "people");
    enum wp_address_kind kind = wp_address_parse_chat(chat).kind;
    /* A STAT to a vacant role, or to a team without a device, is overdue at once. */
    if (kind == WP_ADDRESS_ROLE || (kind == WP_ADDRESS_TEAM && failed(message))) {
        wp_overdue_print(talk, NULL, message);
    }
    if (kind == WP_ADDRESS_TEAM && state_is(message, "sent") && people && json_array_size(people) == 0 &&
        !json_object_get(message, "reach")) {
        fflush(stdout);
        fprintf(stderr,
            "! %s has no other members, so this STAT goes to its covers, if any; call for help now\n", name);
    }
    if (barred) {
        return barred;
    }
    if (late) {
        fprintf(stderr, "wardpost: not yet delivered to everyone; to check, run: wardpost status %s\n", id);
    }
    return failed(message) || forward_failed(message) ? WP_EXIT_REFUSED : late ? WP_EXIT_UNAVAILABLE : WP_EXIT_OK;
}

/* Asks the person who sits in front of it whether a message that was kept back may leave unencrypted. */
static json_t *kept_send(const struct wp_command *command, struct wp_talk *talk, json_t *message)
{
    char text[WP_LINE_SIZE], line[16];
    json_t *answer = NULL;
    if (!wp_show_kept(message) || command->json || !isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        return message;
    }
    wp_home_explain(talk, message, text);
    fprintf(stderr, "%s\nSend this and future messages to them unencrypted? [y/N] ", text);
    clearerr(stdin); /* the message may have been typed there */
    if (!fgets(line, sizeof line, stdin) || (line[0] != 'y' && line[0] != 'Y') ||
        wp_home_ask(
            talk, json_pack("{s:s, s:s}", "do", "plain", "id", wp_json_text(message, "id")), &answer)) {
        return message;
    }
    json_decref(message);
    message = json_incref(json_object_get(answer, "message"));
    json_decref(answer);
    return follow(command, talk, message);
}

/* The agent answers from its cache and then refreshes it. */
static void duty_read(struct wp_talk *talk, const char *chat, char ret_text[WP_LINE_SIZE])
{
    json_t *profile = NULL;
    struct wp_address peer = wp_address_parse_chat(chat);
    if (peer.kind == WP_ADDRESS_USER) {
        wp_talk_ask(talk, json_pack("{s:s, s:s}", "do", "profile", "user", peer.name), &profile, ret_text,
            WP_LINE_SIZE);
    }
    wp_show_duty(peer.name, profile, ret_text);
    json_decref(profile);
}

/* Says who of the people that got a message is off duty. `role` is "" for a list. */
static void people_duty_print(struct wp_talk *talk, const char *role, const json_t *message)
{
    json_t *people = json_deep_copy(json_object_get(message, "people"));
    wp_reach_add(talk, people);
    for (size_t i = 0; i < json_array_size(people); i++) {
        const json_t *person = json_array_get(people, i);
        if (wp_json_true(person, "off_duty") && !failed(person)) {
            fprintf(stderr, "! %s gets this%s%s, but is off duty; if it is urgent, call\n",
                wp_json_text(person, "person"), role[0] ? " for " : "", role);
        }
    }
    json_decref(people);
}

/* Who outside the team awaits a reply in `chat`: a new reference, or NULL. */
static json_t *pagers_read(struct wp_talk *talk, const char *chat)
{
    json_t *answer = wp_home_try(talk, json_pack("{s:s}", "do", "chats")), *pagers = NULL, *row;
    size_t i;
    json_array_foreach(json_object_get(answer, "chats"), i, row)
    {
        if (wp_json_is(row, "chat", chat)) {
            pagers = json_incref(json_object_get(row, "pagers"));
            break;
        }
    }
    json_decref(answer);
    return pagers;
}

/* The recent, unfinished pages in `chat` from `sender`, or from anybody else if that is NULL. A new array. */
static json_t *pages_read(struct wp_talk *talk, const char *chat, const char *sender)
{
    json_t *answer = wp_home_try(talk,
        json_pack("{s:s, s:s, s:i, s:b}", "do", "messages", "chat", chat, "count", RECENT_COUNT, "replies", false));
    json_t *pages = json_array(), *page;
    size_t i;
    json_array_foreach(json_object_get(answer, "messages"), i, page)
    {
        if (wp_show_work(page) && !wp_json_true(wp_show_work(page), "finished") && !wp_json_true(page, "mine") &&
            (!sender || wp_json_is(page, "from", sender))) {
            json_array_append(pages, page);
        }
    }
    json_decref(answer);
    return pages;
}

/* Makes `request` a reply to `page`. The agent then chooses its recipients and, without --lane, its lane. */
static void page_choose(const struct wp_command *command, json_t *request, const json_t *page)
{
    json_object_del(request, "to");
    json_object_del(request, "team");
    json_object_del(request, "also");
    json_object_set(request, "page", json_object_get(page, "key"));
    if (!command->has_lane) {
        json_object_del(request, "lane");
    }
}

/* --reply names no message, so it works only where just one can be meant. Returns an exit code. */
static int outsider_choose(const struct wp_command *command, struct wp_talk *talk, const char *chat, json_t *request)
{
    const json_t *also = json_object_get(request, "also");
    if (json_array_size(also) == 0) {
        return WP_EXIT_OK;
    }
    json_t *pages = pages_read(talk, chat, json_string_value(json_array_get(also, 0)));
    bool is_ambiguous = json_array_size(also) > 1 || json_array_size(pages) > 1;
    if (is_ambiguous) {
        fprintf(stderr, "wardpost: not sent: several messages await a reply; name one with --reply-to ID\n"
                        "to see their IDs, run: wardpost history '%s' --ids\n", chat);
    } else if (json_array_size(pages) == 1 && command->lane != WP__LANE__STAT) {
        page_choose(command, request, json_array_get(pages, 0));
    }
    json_decref(pages);
    return is_ambiguous ? WP_EXIT_USAGE : WP_EXIT_OK;
}

/* Addresses the reply to a message, whose `thread` the agent has given. Returns whether it goes by name. */
static bool reply_address(const struct wp_command *command, json_t *request, const json_t *thread)
{
    const json_t *page = json_object_get(thread, "page"), *people = json_object_get(thread, "people");
    bool by_name = wp_json_true(thread, "to_people") && command->lane != WP__LANE__STAT;
    json_object_set(request, "reply_to", json_object_get(thread, "reply_to"));
    if (wp_show_work(page) && command->lane != WP__LANE__STAT) {
        page_choose(command, request, page);
    } else if (by_name) {
        json_t *names = json_array();
        for (size_t i = 0; i < json_array_size(people); i++) {
            json_array_append(names, json_object_get(json_array_get(people, i), "person"));
        }
        json_object_del(request, "to");
        json_object_del(request, "team");
        json_object_del(request, "also");
        json_object_set_new(request, "people", names);
    }
    return by_name;
}

static void pagers_print(const json_t *pagers, bool reply)
{
    const json_t *pager;
    size_t i;
    json_array_foreach(pagers, i, pager)
    {
        const char *user = wp_address_of_chat(wp_json_text(pager, "chat"));
        bool automated = wp_json_true(pager, "automated");
        if (reply && automated) {
            fprintf(stderr, "! this reply does not go to %s (automated sender)\n", user);
        } else if (reply) {
            fprintf(stderr, "this reply also goes to %s, who is outside the team\n", user);
        } else if (!automated) {
            fprintf(stderr, "! %s is outside this team and did not get this; add --reply\n", user);
        }
    }
    if (reply && json_array_size(pagers) == 0) {
        fprintf(stderr, "! nobody outside the team awaits a reply, so this goes to the team only\n");
    }
}

/* A message takes no page, and belongs to one only if it names it. Its sender may expect otherwise. */
static void open_pages_print(struct wp_talk *talk, const json_t *message)
{
    json_t *pages = pages_read(talk, wp_json_text(message, "chat"), NULL), *page;
    const char *caller = NULL;
    bool is_open = false;
    size_t i;
    json_array_foreach(pages, i, page)
    {
        is_open = is_open || wp_json_true(wp_show_work(page), "open");
        if (wp_json_is(wp_show_work(page), "alert", "answer")) {
            caller = wp_json_text(page, "from");
        }
    }
    if (caller) {
        fprintf(stderr, "! a STAT from %s is still not taken; to see it, run: wardpost ack\n", caller);
    }
    if (is_open && !json_object_get(message, "page_key")) {
        fprintf(stderr, "this is not a reply to a page; to answer one, use --reply-to ID\n");
    }
    json_decref(pages);
}

/* Names those who get a reply only because they have its page, or says that they have not got it. */
static void link_print(struct wp_talk *talk, const json_t *message)
{
    const json_t *link = json_object_get(message, "link");
    if (wp_json_is(link, "state", "full") || wp_json_is(link, "state", "refused")) {
        fprintf(stderr, "! %s, so others who have the page may not get this; call them\n",
            wp_json_is(link, "state", "full") ? "this page has too many messages" : "the server refused it");
    } else if (wp_json_is(link, "state", "queued")) {
        fprintf(stderr, "anybody else who has the page gets this later; leave the agent running\n");
    } else if (wp_json_is(link, "state", "linked")) {
        json_t *page =
            wp_home_try(talk, json_pack("{s:s, s:O}", "do", "page", "key", json_object_get(message, "key")));
        const json_t *also = json_object_get(page, "also");
        for (size_t i = 0; i < json_array_size(also); i++) {
            char label[WP_LABEL_SIZE];
            wp_label_chat(json_array_get(also, i), label);
            fprintf(stderr, "this also goes to %s, who has the page\n", label);
        }
        json_decref(page);
    }
}

int wp_send_run(const struct wp_command *command, struct wp_talk *talk, const char *chat, json_t *request)
{
    enum wp_address_kind kind = wp_address_parse_chat(chat).kind;
    json_t *answer = NULL;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "watch"), NULL);
    exit_code = exit_code ? exit_code : wp_home_ask(talk, json_incref(request), &answer);
    if (!exit_code) {
        char duty[WP_LINE_SIZE], names[WP_LABEL_SIZE];
        json_t *message = json_incref(json_object_get(answer, "message"));
        if (!command->json) {
            wp_page_name_print(stderr, command, talk, message);
        }
        if (!chat[0] || command->reply_to) {
            recipients_write(message, names);
            fprintf(stderr, "this goes to %s\n", names);
        }
        duty_read(talk, chat, duty);
        message = link_await(talk, kept_send(command, talk, follow(command, talk, message)));
        link_print(talk, message);
        duty_read(talk, chat, duty); /* It was refreshed while the message was followed. */
        if (duty[0]) {
            fprintf(stderr, "! %s\n", duty);
        }
        if (kind == WP_ADDRESS_ROLE || !chat[0]) {
            people_duty_print(talk, chat, message);
        }
        if (json_object_get(answer, "recalled")) {
            fprintf(stderr, "! the page could not be corrected in place, so it was recalled; this is a new page\n");
        } else {
            open_pages_print(talk, message);
        }
        exit_code = outcome_print(command, talk, chat, message);
        if (kind == WP_ADDRESS_USER && command->lane == WP__LANE__STAT) {
            covers_print(talk, message);
        }
        json_decref(message);
    }
    json_decref(answer);
    return fflush(stdout) == 0 ? exit_code : WP_EXIT_IO;
}

int wp_person_send(const struct wp_command *command)
{
    char chat[WP_NAME_SIZE_MAX + 2] = "";
    json_t *text = NULL;
    json_t *answer = NULL;
    struct wp_talk *talk = NULL;
    int first = 0;
    int exit_code = command->reply_to ? WP_EXIT_OK : wp_chat_name(command, chat, &first);
    exit_code = exit_code ? exit_code : wp_body_text_read(command, first, &text);
    exit_code = exit_code ? exit_code : wp_home_open(command, true, &talk);
    if (!exit_code && command->reply_to) {
        exit_code = wp_home_ask(talk, json_pack("{s:s, s:s}", "do", "thread", "id", command->reply_to), &answer);
    }
    const json_t *thread = json_object_get(answer, "thread");
    json_t *pagers = json_incref(json_object_get(thread, "pagers"));
    bool to_team = !exit_code && wp_address_parse_chat(chat).kind == WP_ADDRESS_TEAM;
    bool is_reply = thread || command->reply;
    if (thread) {
        snprintf(chat, sizeof chat, "%s", wp_json_text(thread, "chat"));
    } else if (to_team) {
        pagers = pagers_read(talk, chat);
    }
    json_t *request = wp_send_request(chat, text, wp_lane_name(command->lane), is_reply ? pagers : NULL);
    if (thread && reply_address(command, request, thread)) {
        chat[0] = '\0';
    } else if (to_team) {
        exit_code = outsider_choose(command, talk, chat, request);
    }
    if (command->ttl_s) {
        json_object_set_new(request, "ttl", json_integer(command->ttl_s));
    }
    if (command->announces) {
        json_object_set_new(request, "announce", json_true());
        json_object_set_new(request, "lane", json_string(wp_lane_name(MAX(command->lane, WP__LANE__URGENT))));
    }
    if (command->as_page) {
        json_object_set_new(request, "as_page", json_true());
    }
    if (command->plain) {
        json_object_set_new(request, "plain", json_true());
    }
    if (!exit_code && command->manner) {
        json_object_set_new(request, "manner", json_string(command->manner));
    }
    if (!exit_code && command->reply_to && json_object_get(request, "page")) {
        wp_page_away_print(talk, command->reply_to);
    }
    if (!exit_code) {
        exit_code = wp_send_run(command, talk, chat, request);
    }
    if (exit_code != WP_EXIT_USAGE && chat[0] && (to_team || json_array_size(pagers) > 0)) {
        pagers_print(pagers, is_reply);
    }
    json_decref(pagers);
    json_decref(request);
    json_decref(answer);
    wp_talk_close(&talk);
    return exit_code;
}
