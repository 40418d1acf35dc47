/* Whatever its process does, a call has exactly one outcome and leaves nothing behind. Shell scripts stand in
 * for wardpost-call. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "base/error.h"
#include "bridge/ring/launcher.h"
#include "tests/support/test.h"
#include "tests/unit/bridge/ring_rig.h"

#define READ_ORDER "while read -r line && [ -n \"$line\" ]; do last=$line; done\n"
#define NEVER_MS 120000u

/* A test sets the first members, and run() the rest. */
struct trial {
    const char *script; /* NULL: the program is missing. */
    uint32_t hang_ms, limit_ms;
    bool stops; /* At the first event. */
    /* From the first event, the watchdog's ticks are this far apart, so a slow start cannot trip it. */
    uint32_t tick_ms;
    uv_loop_t loop;
    struct wp_launcher_call *call;
    char events[256];
};

static void timer_hasten(uv_handle_t *handle, void *context)
{
    const struct trial *trial = context;
    if (handle->type == UV_TIMER && uv_is_active(handle)) {
        uv_timer_set_repeat((uv_timer_t *)handle, trial->tick_ms);
        uv_timer_again((uv_timer_t *)handle);
    }
}

static void on_event(void *context, const struct wp_call_event *event)
{
    struct trial *trial = context;
    size_t size = strlen(trial->events);
    assert_non_null(trial->call);
    snprintf(trial->events + size, sizeof trial->events - size, "%s %s %u;", wp_call_event_names[event->type],
        wp_call_cause_names[event->cause], event->status);
    if (trial->tick_ms) {
        uv_walk(&trial->loop, timer_hasten, trial);
    }
    if (wp_call_event_is_outcome(event->type)) {
        trial->call = NULL;
    } else if (trial->stops) {
        wp_launcher_stop(trial->call);
        wp_launcher_stop(trial->call);
    }
}

static void run(struct ring_rig *rig, struct trial trial, const char *expected)
{
    struct wp_launcher launcher;
    struct wp_call_order order = ring_rig_order();
    uv_loop_init(&trial.loop);
    assert_int_equal(wp_launcher_init(&launcher, &trial.loop), WP_OK);
    snprintf(launcher.program, sizeof launcher.program, "%s/program", rig->folder);
    launcher.hang_ms = trial.hang_ms ? trial.hang_ms : NEVER_MS;
    if (trial.limit_ms) {
        order.silence_ms = order.ring_ms = order.notice_ms = trial.limit_ms;
    }
    if (trial.script) {
        snprintf(rig->text, sizeof rig->text, "#!/bin/sh\n%s\n", trial.script);
        ring_rig_write(rig, "program", 0700, rig->text);
    }
    trial.call = wp_launcher_start(&launcher, &order, on_event, &trial);
    assert_non_null(trial.call);
    assert_string_equal(trial.events, "");
    uv_run(&trial.loop, UV_RUN_DEFAULT);
    assert_string_equal(trial.events, expected);
    assert_int_equal(uv_loop_close(&trial.loop), 0);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

TEST_FIXTURE(ring_rig_setup, ring_rig_teardown);

static int group_set_up(void **state)
{
    (void)state;
    signal(SIGPIPE, SIG_IGN);
    return 0;
}

TEST_GROUP_FIXTURE(group_set_up, NULL);

TEST(the_order_is_only_on_the_input)
{
    setenv("BRIDGE_SECRET", "1", 1);
    run(*state,
        (struct trial){.script = READ_ORDER "[ \"$last/$#/$BRIDGE_SECRET\" = 'notice_ms 30000/0/' ] || exit\n"
                                            "printf 'alive none 0\\nringing none 180\\nansw'; sleep 0.05\n"
                                            "printf 'ered none 200\\nconfirmed none 0\\nbusy status 486\\n'"},
        "ringing none 180;answered none 200;confirmed none 0;");
}

TEST(a_stop_closes_the_input)
{
    run(*state,
        (struct trial){
            .script = READ_ORDER "echo ringing none 180; read -r line; echo stopped none 0", .stops = true},
        "ringing none 180;stopped none 0;");
}

TEST(a_missing_program_is_unavailable)
{
    run(*state, (struct trial){0}, "unavailable system 0;");
}

TEST(a_crash_or_nonsense_is_a_failure)
{
    run(*state, (struct trial){.script = "exit 0"}, "failed crashed 0;");
    run(*state, (struct trial){.script = "echo ringing none 180; kill -9 $$"},
        "ringing none 180;failed crashed 0;");
    run(*state, (struct trial){.script = "echo hello; exec sleep 600"}, "failed crashed 0;");
    run(*state, (struct trial){.script = "printf %0200d 0; exec sleep 600"}, "failed crashed 0;");
}

TEST(a_process_without_a_heartbeat_is_killed)
{
    run(*state, (struct trial){.script = "exec sleep 600", .hang_ms = 100}, "failed hung 0;");
    run(*state, (struct trial){.script = "exec sleep 600 >&-", .hang_ms = 100}, "failed hung 0;");
}

TEST(heartbeats_do_not_excuse_a_process_that_should_have_ended)
{
#define HEARTBEATS "while echo alive none 0; do sleep 0.01; done"
    run(*state, (struct trial){.script = HEARTBEATS, .hang_ms = 300, .limit_ms = 10}, "failed hung 0;");
    run(*state, (struct trial){.script = "echo ringing none 180;" HEARTBEATS, .stops = true, .tick_ms = 20},
        "ringing none 180;failed hung 0;");
    run(*state, (struct trial){.script = "echo busy status 486;" HEARTBEATS, .tick_ms = 20},
        "busy status 486;");
}
