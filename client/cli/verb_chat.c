/* `wardpost chat`: joins the agent, the conversation (chat.h) and the terminal (screen.h). */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "client/cli/chat.h"
#include "client/cli/home.h"
#include "client/cli/screen.h"
#include "client/cli/show.h"
#include "client/cli/show_page.h"
#include "proto/address.h"

#define CLOCK_MS 1000 /* as wp_chat_clock asks */
#define EVENTS_MAX 200 /* before the screen shows them */

static volatile sig_atomic_t stopped;
static bool suspending; /* Ctrl-Z waits until the agent has the queued requests. */

static void stop(int number)
{
    (void)number;
    stopped = 1;
}

static void ring(const json_t *event)
{
    static json_int_t overdue_key;
    if (wp_show_rings(event, &overdue_key)) {
        wp_screen_bell();
    }
}

/* The agent may end and start again: everything is asked anew. When somebody stopped it, it said so, and
 * stays as it is. */
static int agent_again(const struct wp_command *command, struct wp_talk **talk, struct wp_chat *chat)
{
    char text[512] = "";
    const char *why;
    json_t *event;
    while (wp_talk_next(*talk, 0, &event) == WP_OK) {
        wp_chat_event(chat, event);
        json_decref(event);
    }
    if (wp_chat_over(chat, &why)) {
        return WP_E_CLOSED;
    }
    wp_talk_close(talk);
    int error = wp_talk_open(command->home, talk, text, sizeof text);
    if (!error) {
        wp_talk_listen(*talk, ring);
    }
    wp_chat_refresh(chat);
    return error;
}

/* The member `context` is the chat's own note about a request. */
static int request_ask(struct wp_talk *talk, json_t *request, json_t **ret_answer, char *ret_text, size_t text_size)
{
    json_t *copy = json_copy(request);
    json_object_del(copy, "context");
    return wp_talk_ask(talk, copy, ret_answer, ret_text, text_size);
}

/* False: the agent is gone. */
static bool request_serve(struct wp_talk *talk, struct wp_chat *chat, json_t *request)
{
    char text[1024] = "";
    json_t *answer = NULL;
    int error = request_ask(talk, request, &answer, text, sizeof text);
    wp_chat_answer(chat, request, error, text[0] ? text : wp_error_text(error), answer);
    json_decref(request);
    json_decref(answer);
    return error != WP_E_CLOSED;
}

/* Hands over what happened, then asks what the conversation wants to know; once, so that keys and the screen
 * get their turn however much comes. WP_OK or that there is no agent any more. */
static int agent_serve(
    const struct wp_command *command, struct wp_talk **talk, struct wp_chat *chat, bool *ret_served)
{
    json_t *event, *request;
    int error;
    *ret_served = false;
    for (int i = 0; (error = wp_talk_next(*talk, 0, &event)) == WP_OK; i++) {
        wp_chat_event(chat, event);
        json_decref(event);
        *ret_served = true;
        if (i == EVENTS_MAX) {
            return WP_OK;
        }
    }
    bool there = error == WP_E_TIMEOUT;
    while (there && (request = wp_chat_request(chat))) {
        there = request_serve(*talk, chat, request);
        *ret_served = true;
    }
    *ret_served = *ret_served || !there;
    return there || agent_again(command, talk, chat) == WP_OK ? WP_OK : WP_E_CLOSED;
}

static int screen_draw(struct wp_chat *chat, struct wp_canvas *canvas)
{
    unsigned rows, columns;
    wp_screen_size(&rows, &columns);
    int error = wp_canvas_reset(canvas, rows, columns);
    if (!error) {
        wp_chat_clock(chat, wp_clock_mono_us() / 1000);
        wp_chat_draw(chat, canvas, wp_clock_wall_ms());
        wp_screen_show(canvas);
    }
    return error;
}

static bool size_changed(const struct wp_canvas *canvas)
{
    unsigned rows, columns;
    wp_screen_size(&rows, &columns);
    return rows != canvas->rows || columns != canvas->columns;
}

static bool keys_take(struct wp_chat *chat)
{
    bool taken = false;
    wp_chat_clock(chat, wp_clock_mono_us() / 1000);
    for (uint32_t key; (key = wp_screen_key()) != WP_KEY_NONE; taken = true) {
        if (key == WP_KEY_SUSPEND) {
            wp_chat_commit(chat);
            suspending = true;
        } else {
            wp_chat_key(chat, key);
        }
    }
    return taken;
}

static int run(
    const struct wp_command *command, struct wp_talk **talk, struct wp_chat *chat, struct wp_canvas *canvas)
{
    const char *why;
    bool changed = true; /* since the screen was drawn */
    while (!stopped && !wp_chat_over(chat, &why)) {
        bool served;
        int error = agent_serve(command, talk, chat, &served);
        if (error || wp_chat_over(chat, &why)) {
            return wp_chat_over(chat, &why) ? WP_OK : error;
        }
        if (suspending && !wp_chat_wants(chat)) {
            suspending = false;
            raise(SIGTSTP); /* ncurses gives the terminal back meanwhile */
        }
        /* What was typed before the screen changes is meant for the screen as it is. */
        if (served) {
            keys_take(chat);
        }
        error = served || changed ? screen_draw(chat, canvas) : WP_OK;
        if (error) {
            return error;
        }
        /* An answer may have left events with `talk`, and drawing may have found room for older messages. */
        bool waits = !served && !wp_chat_wants(chat);
        struct pollfd items[] = {
            {.fd = STDIN_FILENO, .events = POLLIN}, {.fd = wp_talk_fd(*talk), .events = POLLIN}};
        poll(items, 2, waits ? CLOCK_MS : 0); /* a signal ends it: a new size, or the end */
        changed = keys_take(chat) || waits || size_changed(canvas);
        if (items[0].revents & (POLLHUP | POLLERR)) {
            return WP_OK; /* the terminal is gone */
        }
    }
    return WP_OK;
}

/* What was written or answered right before the end is sent all the same. Returns an error that it has
 * reported; a refused text is left to refused_tell. */
static int sends_serve(struct wp_talk *talk, struct wp_chat *chat)
{
    int reported = WP_OK;
    wp_chat_commit(chat);
    for (json_t *request; (request = wp_chat_request(chat)); json_decref(request)) {
        char text[1024] = "the background agent stopped";
        const json_t *context = json_object_get(request, "context");
        if (!context && !wp_json_is(request, "do", "forward") && !wp_json_is(request, "do", "recall")) {
            continue;
        }
        json_t *answer = NULL;
        bool has_draft = json_object_get(context, "name") && !json_object_get(context, "page");
        int error = talk ? request_ask(talk, request, &answer, text, sizeof text) : WP_E_CLOSED;
        if (error && !has_draft) {
            reported = error;
            fprintf(stderr, "wardpost: your last action (%s) has failed: %s\n", wp_json_text(request, "do"), text);
        } else if (error == WP_E_TIMEOUT) {
            reported = error;
            fprintf(stderr, "wardpost: no response; the message %s may still be sent, so check before resending\n",
                wp_json_text(context, "to"));
        } else {
            wp_chat_answer(chat, request, error, text, answer);
        }
        json_decref(answer);
    }
    return reported;
}

/* Tells to whom something was refused and not sent again; not what it said, since the terminal keeps that.
 * WP_OK or the first error. */
static int refused_tell(struct wp_chat *chat)
{
    int first = WP_OK;
    const char *name;
    json_t *drafts = wp_chat_drafts(chat), *draft;
    json_object_foreach(drafts, name, draft)
    {
        int error = (int)wp_json_number(draft, "error");
        if (error) {
            fprintf(stderr, "wardpost: the last message %s was not sent: %s\n", wp_json_text(draft, "to"),
                wp_json_text(draft, "why"));
        }
        first = first ? first : error;
    }
    return first;
}

/* The agent goes on trying, but the user is about to look away. */
static void unsent_warn(struct wp_talk *talk)
{
    json_t *state = talk ? wp_home_try(talk, json_pack("{s:s}", "do", "state")) : NULL;
    if (wp_json_number(state, "waiting_pages") > 0 && !wp_json_true(state, "online")) {
        fputs("wardpost: you are offline, so a page or answer has not been sent yet. If it is urgent, call.\n", stderr);
    }
    json_decref(state);
}

int wp_person_chat(const struct wp_command *command)
{
    char name[WP_NAME_SIZE_MAX + 2] = "";
    struct wp_talk *talk;
    struct wp_chat *chat = NULL;
    struct wp_canvas canvas = {0};
    int first;
    int exit_code = command->argument_count > 0 ? wp_chat_name(command, name, &first) : WP_EXIT_OK;
    exit_code = exit_code ? exit_code : wp_home_open(command, true, &talk);
    if (exit_code) {
        return exit_code;
    }
    wp_talk_listen(talk, ring);
    int error = wp_chat_create(name[0] ? name : NULL, &chat);
    if (!error && wp_screen_open() != WP_OK) {
        wp_chat_destroy(&chat);
        wp_talk_close(&talk);
        return WP_EXIT_USAGE;
    }
    struct sigaction action = {.sa_handler = stop};
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    error = error ? error : run(command, &talk, chat, &canvas);
    wp_screen_close();
    signal(SIGINT, SIG_DFL); /* ends the waiting for an agent that does not answer */
    int unsent = WP_OK;
    if (chat) {
        int late = sends_serve(talk, chat);
        unsent = refused_tell(chat);
        unsent = unsent ? unsent : late;
        unsent_warn(talk);
    }
    const char *why = "";
    if (!error && wp_chat_over(chat, &why) && why[0]) {
        fprintf(stderr, "wardpost: %s\n", why);
    } else if (error) {
        fprintf(stderr, "wardpost: %s\n",
            error == WP_E_CLOSED
                ? "the background agent stopped and could not be restarted; run: wardpost status"
                : wp_error_text(error));
    }
    wp_chat_destroy(&chat);
    wp_canvas_free(&canvas);
    wp_talk_close(&talk);
    return wp_exit_of(error ? error : unsent);
}
