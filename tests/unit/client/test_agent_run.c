/* A whole agent as a process, without a network: its socket, its PIN, and what a kill leaves. */
#include <netdb.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <sodium.h>

#include "base/clock.h"
#include "base/error.h"
#include "client/agent/agent.h"
#include "client/agent/home.h"
#include "client/agent/server.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "tests/unit/client/agent_rig.h"

#ifdef __SANITIZE_ADDRESS__
#define MANY 10000u
#else
#define MANY 100000u
#endif

static char home[64];
static pid_t agent;
static struct wp_talk *talk;
static char text[400];

static bool names_stuck; /* for agents that start now */

static uint64_t boot_stuck_ms; /* likewise: their boot clock stands at this time; 0 = it runs */

__typeof__(wp_clock_boot_ms) __real_wp_clock_boot_ms, __wrap_wp_clock_boot_ms;

uint64_t __wrap_wp_clock_boot_ms(void)
{
    return boot_stuck_ms ? boot_stuck_ms : __real_wp_clock_boot_ms();
}

/* In place of the machine's. */
int getaddrinfo(const char *name, const char *port, const struct addrinfo *hints, struct addrinfo **ret_list)
{
    (void)name;
    (void)port;
    (void)hints;
    (void)ret_list;
    while (names_stuck) {
        pause();
    }
    return EAI_AGAIN;
}

/* An enrolled home whose gateway answers nobody. */
static void home_fill(void)
{
    struct wp_homedir folder;
    struct wp_files files = wp_homedir_files(&folder);
    struct wp_identity identity = {.user = "ann", .device = "phone", .enrolled = true};
    struct wp_device_keys keys;
    struct wp_store *store;
    uint8_t key[WP_STORE_KEY_SIZE] = {7};
    identity.link = (struct wp_enrol_link){.user = "ann", .gateway_count = 1, .gateways = {"127.0.0.1:1"}};
    wp_device_keys_make(&keys);
    identity.sign = keys.sign;
    rig_seal(&identity, NULL, key);
    assert_int_equal(wp_homedir_open(home, false, &folder, text, sizeof text), WP_OK);
    assert_int_equal(wp_identity_write(&files, &identity), WP_OK);
    assert_int_equal(wp_store_open(home, key, &store), WP_OK);
    assert_int_equal(wp_store_value_save(store, "keys", wp_slice(&keys, sizeof keys)), WP_OK);
    assert_int_equal(wp_store_commit(store), WP_OK);
    wp_store_close(&store);
    wp_homedir_close(&folder);
}

/* Its output goes where that of an agent goes which a program started. */
static void agent_start(void)
{
    int pipes[2];
    char ready[8] = "";
    assert_int_equal(pipe(pipes), 0);
    agent = fork();
    if (agent == 0) {
        dup2(pipes[1], STDOUT_FILENO);
        dup2(pipes[1], STDERR_FILENO);
        close(pipes[0]);
        close(pipes[1]);
        alarm(120);
        exit(wp_agent_run(home, text, sizeof text) == WP_OK ? 0 : 1);
    }
    close(pipes[1]);
    for (size_t size = 0; size < 6;) {
        ssize_t count = read(pipes[0], ready + size, 6 - size);
        assert_true(count > 0);
        size += (size_t)count;
    }
    assert_string_equal(ready, "ready\n");
    close(pipes[0]);
    assert_int_equal(wp_talk_open(home, &talk, text, sizeof text), WP_OK);
}

static int agent_end(int number)
{
    int status = 0;
    wp_talk_close(&talk);
    kill(agent, number);
    waitpid(agent, &status, 0);
    return status;
}

static int home_make(void **state)
{
    (void)state;
    snprintf(home, sizeof home, "/tmp/wp-run-XXXXXX");
    if (!mkdtemp(home) || sodium_init() < 0) {
        return -1;
    }
    home_fill();
    agent_start();
    return 0;
}

static int home_remove(void **state)
{
    (void)state;
    static const char *const names[] = {
        "lock", "identity", "clock", "agent.sock", "agent.log", "store.db", "store.db-wal", "store.db-shm"};
    int status = agent_end(SIGTERM);
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[128];
        snprintf(path, sizeof path, "%s/%s", home, names[i]);
        unlink(path);
    }
    return status == 0 ? rmdir(home) : status;
}

static json_t *ask(const char *request, int expected)
{
    json_t *answer = NULL;
    int error = wp_talk_ask(talk, json_loads(request, 0, NULL), &answer, text, sizeof text);
    if (error != expected) {
        print_message("%s: %s\n", request, text);
    }
    assert_int_equal(error, expected);
    return answer;
}

static void check(const char *request, int expected)
{
    json_decref(ask(request, expected));
}

static json_int_t number_of(const char *request, const char *member)
{
    json_t *answer = ask(request, WP_OK);
    json_t *value = json_object_get(answer, member);
    json_int_t number = json_is_integer(value) ? json_integer_value(value) : json_is_true(value);
    json_decref(answer);
    return number;
}

static void messages_survive_a_kill(void **state)
{
    (void)state;
    check("{\"do\": \"send\", \"to\": \"bob\", \"text\": \"hello\"}", WP_OK);
    agent_end(SIGKILL);
    agent_start();
    assert_int_equal(number_of("{\"do\": \"state\"}", "waiting"), 1);
    assert_int_equal(number_of("{\"do\": \"state\"}", "online"), 0);
}

/* A PIN whose share lies in the home still: there is no cluster here that would keep it. */
static void home_pin(const char *pin)
{
    struct wp_homedir folder;
    struct wp_files files = wp_homedir_files(&folder);
    struct wp_identity identity;
    uint8_t key[WP_STORE_KEY_SIZE] = {7};
    assert_int_equal(wp_homedir_open(home, false, &folder, text, sizeof text), WP_OK);
    assert_int_equal(wp_identity_read(&files, &identity), WP_OK);
    rig_seal(&identity, pin, key);
    assert_int_equal(wp_identity_write(&files, &identity), WP_OK);
    wp_homedir_close(&folder);
}

/* A request on a line of its own, whose answer nobody waits for yet. */
static int line_ask(const char *request)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int line = socket(AF_UNIX, SOCK_STREAM, 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s/agent.sock", home);
    assert_int_equal(connect(line, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(write(line, request, strlen(request)), strlen(request));
    return line;
}

/* The cluster, which keeps a part of the key, does not answer: that takes 15 s, and others are served. */
static void others_are_served_while_a_pin_changes(void **state)
{
    (void)state;
    char answer[400] = "";
    int line = line_ask("{\"do\": \"pin\", \"new\": \"2468\"}\n");
    for (unsigned i = 0; i < 20; i++) {
        check("{\"do\": \"send\", \"to\": \"bob\", \"text\": \"hello\"}", WP_OK);
        usleep(50000); /* so that some come while the cluster is asked */
    }
    assert_int_equal(poll(&(struct pollfd){.fd = line, .events = POLLIN}, 1, 0), 0); /* not answered yet */
    assert_true(read(line, answer, sizeof answer - 1) > 0);
    assert_non_null(strstr(answer, "cannot reach the server"));
    close(line);
    line = line_ask("{\"do\": \"pin\", \"new\": \"2468\"}\n");
    check("{\"do\": \"chats\"}", WP_OK);
    uint64_t begin_us = wp_clock_mono_us();
    agent_end(SIGTERM); /* nor does an agent that stops wait for it */
    assert_true(wp_clock_mono_us() - begin_us < 10000000);
    close(line);
    agent_start();
    assert_int_equal(number_of("{\"do\": \"state\"}", "pin"), 0);
    assert_int_equal(number_of("{\"do\": \"state\"}", "waiting"), 20);
}

static void stopped_agent_leaves_its_home_while_it_waits_for_a_name(void **state)
{
    (void)state;
    agent_end(SIGTERM);
    names_stuck = true;
    agent_start();
    names_stuck = false;
    pid_t stopped = agent;
    check("{\"do\": \"stop\"}", WP_OK);
    wp_talk_close(&talk);
    int status = -1;
    assert_int_equal(waitpid(stopped, &status, 0), stopped);
    assert_int_equal(status, 0);
    agent_start();
}

static void pin_locks_and_opens(void **state)
{
    (void)state;
    check("{\"do\": \"lock\"}", WP_E_INVALID);
    check("{\"do\": \"pin\", \"new\": \"123\"}", WP_E_INVALID);
    agent_end(SIGKILL);
    home_pin("2468");
    agent_start();
    check("{\"do\": \"unlock\", \"pin\": \"2468\"}", WP_OK);
    check("{\"do\": \"pin\", \"old\": \"1\", \"new\": \"9999\"}", WP_E_PIN);
    check("{\"do\": \"pin\", \"old\": \"2468\", \"new\": 9999}", WP_E_INVALID); /* no wish for none */
    check("{\"do\": \"pin\", \"old\": \"2468\", \"new\": null}", WP_E_INVALID);
    check("{\"do\": \"pin\", \"old\": 2468, \"new\": \"9999\"}", WP_E_INVALID);
    assert_int_equal(number_of("{\"do\": \"state\"}", "pin"), 1);
    check("{\"do\": \"send\", \"to\": \"bob\", \"text\": \"hello\"}", WP_OK);
    check("{\"do\": \"lock\"}", WP_OK);
    check("{\"do\": \"chats\"}", WP_E_PIN);
    assert_int_equal(number_of("{\"do\": \"state\"}", "locked"), 1);
    agent_end(SIGKILL);
    boot_stuck_ms = wp_clock_boot_ms(); /* The wait after wrong PINs is only 2 s. */
    agent_start();
    boot_stuck_ms = 0;
    assert_int_equal(number_of("{\"do\": \"state\"}", "locked"), 1);
    for (unsigned i = 0; i < 6; i++) {
        check("{\"do\": \"unlock\", \"pin\": \"1357\"}", WP_E_PIN);
    }
    check("{\"do\": \"unlock\", \"pin\": \"2468\"}", WP_E_RATE); /* the right one has to wait as well */
    assert_non_null(strstr(text, "try again in"));
    agent_end(SIGKILL);
    agent_start();
    check("{\"do\": \"unlock\", \"pin\": \"2468\"}", WP_OK);
    assert_int_equal(number_of("{\"do\": \"state\"}", "waiting"), 1);
}

static unsigned heard;

static void hear(const json_t *event)
{
    heard += json_object_get(event, "message") != NULL;
}

static void those_who_watch_are_told(void **state)
{
    (void)state;
    struct wp_talk *other;
    json_t *event;
    assert_int_equal(wp_talk_open(home, &other, text, sizeof text), WP_OK);
    assert_int_equal(wp_talk_ask(other, json_pack("{s:s}", "do", "watch"), NULL, text, sizeof text), WP_OK);
    wp_talk_listen(other, hear);
    check("{\"do\": \"send\", \"to\": \"bob\", \"text\": \"hello\"}", WP_OK);
    assert_int_equal(wp_talk_ask(other, json_pack("{s:s}", "do", "chats"), NULL, text, sizeof text), WP_OK);
    assert_int_equal(heard, 1); /* before it is asked for */
    assert_int_equal(wp_talk_next(other, 10000, &event), WP_OK);
    assert_int_equal(heard, 1);
    assert_string_equal(
        json_string_value(json_object_get(json_object_get(event, "message"), "text")), "hello");
    json_decref(event);
    wp_talk_close(&other);
}

static void nonsense_is_refused(void **state)
{
    (void)state;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "%s/agent.sock", home);
    check("{\"do\": \"dance\"}", WP_E_INVALID);
    int line = socket(AF_UNIX, SOCK_STREAM, 0);
    char answer[64] = "", *much = malloc(WP_SERVER_LINE_MAX + 65536);
    assert_int_equal(connect(line, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(write(line, "what?\n", 6), 6);
    assert_true(read(line, answer, sizeof answer - 1) > 0);
    assert_non_null(strstr(answer, "malformed"));
    memset(much, 'x', WP_SERVER_LINE_MAX + 65536);
    for (ssize_t count = 1; count > 0;) { /* a line without an end: cut off */
        count = send(line, much, WP_SERVER_LINE_MAX + 65536, MSG_NOSIGNAL);
    }
    close(line);
    free(much);
    assert_int_equal(number_of("{\"do\": \"state\"}", "waiting"), 0);
}

static int port_nothing(void *context, uint16_t packet_id)
{
    (void)context;
    (void)packet_id;
    return WP_OK;
}

static void port_silence(void *context, uint64_t program, json_t *line)
{
    (void)context;
    (void)program;
    (void)line;
}

/* Messages of a long time, put into the store past the network. */
static void store_fill(unsigned count)
{
    static const uint8_t key[WP_STORE_KEY_SIZE] = {7};
    struct wp_identity identity = {.user = "ann", .device = "phone"};
    struct wp_core_config config = {.identity = wp_identity_core(&identity),
        .folder = home,
        .store_key = key,
        .port = {.acknowledge = port_nothing, .tell = port_silence},
        .now_ms = wp_clock_wall_ms()};
    struct wp_core *core;
    assert_int_equal(wp_core_open(&config, &core), WP_OK);
    for (unsigned i = 0; i < count; i++) {
        Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
        char words[100], chat[16];
        uint8_t id[WP_UUID_SIZE];
        int64_t number;
        int size = snprintf(words, sizeof words, "%u: the patient in bed %u needs something", i, i % 40);
        snprintf(chat, sizeof chat, "@bob%u", i % 50);
        wp_id_make(core, id);
        message.id = wp_binary(wp_slice(id, sizeof id));
        message.chat = chat;
        message.from = chat + 1;
        message.time_ms = config.now_ms;
        wp_arena_reset(&core->arena);
        assert_int_equal(
            wp_message_add(core, &message, WP__HOME_STATE__HOME_NEW, wp_slice(words, (size_t)size), &number),
            WP_OK);
        if (i % 1000 == 999) {
            assert_int_equal(wp_core_turn(core), WP_OK);
        }
    }
    wp_core_close(&core);
}

static unsigned memory_kib(void)
{
    char path[64], line[200];
    unsigned kib = 0;
    snprintf(path, sizeof path, "/proc/%d/status", (int)agent);
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    while (fgets(line, sizeof line, file)) {
        sscanf(line, "VmRSS: %u", &kib);
    }
    fclose(file);
    return kib;
}

/* Sanitizers need memory of their own. */
static void many_messages_need_little_memory(void **state)
{
    (void)state;
    agent_end(SIGTERM);
    store_fill(MANY);
    agent_start();
    json_t *chats = ask("{\"do\": \"chats\"}", WP_OK);
    assert_int_equal(json_array_size(json_object_get(chats, "chats")), 50);
    json_decref(chats);
    json_t *found = ask("{\"do\": \"search\", \"text\": \"17: THE\"}", WP_OK);
    assert_true(json_array_size(json_object_get(found, "messages")) >= 1);
    json_decref(found);
    uint64_t start_us = wp_clock_mono_us();
    found = ask("{\"do\": \"search\", \"text\": \"no such words\"}", WP_OK);
    assert_int_equal(json_array_size(json_object_get(found, "messages")), 0);
    json_decref(found);
    uint64_t took_us = wp_clock_mono_us() - start_us;
    unsigned kib = memory_kib();
    printf("%u messages: %u KiB of memory, a search took %u ms\n", MANY, kib, (unsigned)(took_us / 1000));
#ifndef __SANITIZE_ADDRESS__
    assert_true(kib < 20 * 1024);
#endif
}

static void second_agent_says_why_it_ends(void **state)
{
    (void)state;
    uint64_t begin_us = wp_clock_mono_us();
    assert_int_equal(wp_agent_run(home, text, sizeof text), WP_E_BUSY);
    assert_true(wp_clock_mono_us() - begin_us > 1000000); /* It has waited: the first may be about to stop. */
    assert_non_null(strstr(text, "already running"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(messages_survive_a_kill, home_make, home_remove),
        cmocka_unit_test_setup_teardown(others_are_served_while_a_pin_changes, home_make, home_remove),
        cmocka_unit_test_setup_teardown(
            stopped_agent_leaves_its_home_while_it_waits_for_a_name, home_make, home_remove),
        cmocka_unit_test_setup_teardown(pin_locks_and_opens, home_make, home_remove),
        cmocka_unit_test_setup_teardown(those_who_watch_are_told, home_make, home_remove),
        cmocka_unit_test_setup_teardown(nonsense_is_refused, home_make, home_remove),
        cmocka_unit_test_setup_teardown(many_messages_need_little_memory, home_make, home_remove),
        cmocka_unit_test_setup_teardown(second_agent_says_why_it_ends, home_make, home_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
