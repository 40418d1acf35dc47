/* wp-bench-floor: what this machine's kernel needs to bring one message to a thousand connections over
 * loopback. Nothing is routed, stored or decoded: threads write the same bytes to each connection, and one
 * thread reads them as the generator does. A broker that is measured on the same processors has this to do
 * for a team, and its own work.
 *
 * Usage: wp-bench-floor [WRITERS], 1 to 8 threads; 2 unless given. Takes ten seconds. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/histogram.h"

#define MEMBERS 1000u
#define COPY_BYTES 600u /* a PUBLISH with a body of 512 */
#define ANSWER_BYTES 4u /* a PUBACK */
#define PORTION 10u     /* writes that a thread takes at once */
#define WRITERS_MAX 8
#define WARM_ROUNDS 4u
#define ROUNDS 40u
#define REST_US 220000u /* about four messages a second, as in goals.py */
#define EVENTS_MAX 256

struct floor {
    int servers[MEMBERS], devices[MEMBERS]; /* the two ends of each connection */
    int epoll;                              /* of the devices */
    pthread_barrier_t round;                /* passed by all threads at its beginning, and at its end */
    uint32_t taken;                         /* writes of this round; atomic */
};

static void must(bool good, const char *what)
{
    if (!good) {
        perror(what);
        _exit(1);
    }
}

static void connections_make(struct floor *floor)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr *any = (struct sockaddr *)&address;
    socklen_t size = sizeof address;
    struct rlimit files;
    must(getrlimit(RLIMIT_NOFILE, &files) == 0, "limit of open files");
    files.rlim_cur = files.rlim_max;
    must(setrlimit(RLIMIT_NOFILE, &files) == 0, "limit of open files");
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    must(listener >= 0 && !bind(listener, any, size) && !listen(listener, 1) &&
             !getsockname(listener, any, &size),
        "listen");
    floor->epoll = epoll_create1(0);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        int device = floor->devices[i] = socket(AF_INET, SOCK_STREAM, 0);
        must(device >= 0 && connect(device, any, size) == 0, "connect");
        int server = floor->servers[i] = accept(listener, NULL, NULL);
        struct epoll_event event = {.events = EPOLLIN, .data.fd = device};
        must(server >= 0 && !setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) &&
                 !epoll_ctl(floor->epoll, EPOLL_CTL_ADD, device, &event),
            "accept");
    }
    close(listener);
}

static void *writer_run(void *context)
{
    static const uint8_t copy[COPY_BYTES];
    struct floor *floor = context;
    for (uint32_t round = 0; round < WARM_ROUNDS + ROUNDS; round++) {
        pthread_barrier_wait(&floor->round);
        for (uint32_t first;
             (first = __atomic_fetch_add(&floor->taken, PORTION, __ATOMIC_RELAXED)) < MEMBERS;) {
            for (uint32_t i = first; i < first + PORTION; i++) {
                must(send(floor->servers[i], copy, sizeof copy, 0) == sizeof copy, "send");
            }
        }
        pthread_barrier_wait(&floor->round);
    }
    return NULL;
}

static void copies_read(const struct floor *floor)
{
    struct epoll_event events[EVENTS_MAX];
    uint8_t copy[COPY_BYTES];
    for (uint32_t count = 0; count < MEMBERS;) {
        int ready = epoll_wait(floor->epoll, events, EVENTS_MAX, -1);
        for (int i = 0; i < ready; i++, count++) {
            must(recv(events[i].data.fd, copy, sizeof copy, MSG_WAITALL) == sizeof copy, "receive");
        }
    }
}

/* Not timed. Since devices answer, TCP saves its own acknowledgements for that, as with real ones. */
static void answers_pass(const struct floor *floor)
{
    uint8_t answer[ANSWER_BYTES] = {0};
    for (uint32_t i = 0; i < MEMBERS; i++) {
        must(send(floor->devices[i], answer, sizeof answer, 0) == sizeof answer &&
                 recv(floor->servers[i], answer, sizeof answer, MSG_WAITALL) == sizeof answer,
            "answer");
    }
}

int main(int argc, char **argv)
{
    static struct floor floor;
    static struct wp_histogram last_us;
    pthread_t writers[WRITERS_MAX];
    long count = argc > 1 ? strtol(argv[1], NULL, 10) : 2;
    if (argc > 2 || count < 1 || count > WRITERS_MAX) {
        fprintf(stderr, "usage: wp-bench-floor [WRITERS], 1 to %d threads; 2 unless given\n", WRITERS_MAX);
        return 64;
    }
    connections_make(&floor);
    wp_histogram_init(&last_us);
    pthread_barrier_init(&floor.round, NULL, (unsigned)count + 1);
    for (long i = 0; i < count; i++) {
        must(pthread_create(&writers[i], NULL, writer_run, &floor) == 0, "thread");
    }
    for (uint32_t round = 0; round < WARM_ROUNDS + ROUNDS; round++) {
        usleep(REST_US);
        floor.taken = 0;
        uint64_t began_us = wp_clock_mono_us();
        pthread_barrier_wait(&floor.round);
        copies_read(&floor);
        if (round >= WARM_ROUNDS) {
            wp_histogram_record(&last_us, wp_clock_mono_us() - began_us);
        }
        pthread_barrier_wait(&floor.round);
        answers_pass(&floor);
    }
    for (long i = 0; i < count; i++) {
        pthread_join(writers[i], NULL);
    }
    printf("last of %u connections, %ld writing: p50 %.1f ms, p90 %.1f ms\n", MEMBERS, count,
        (double)wp_histogram_quantile(&last_us, 0.5) / 1000,
        (double)wp_histogram_quantile(&last_us, 0.9) / 1000);
    return 0;
}
