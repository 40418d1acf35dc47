/* wardpost-call places one call for a bridge, which keeps libre's parser and loop away from the texts of
 * pages.
 *
 * It reads an order (order.h) from standard input and writes events (event.h) to standard output. Any further
 * input, such as "stop", or the end of the input stops the call. It exits with 0 after any outcome. */
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sysexits.h>
#include <unistd.h>

#include "base/io.h"
#include "base/try.h"
#include "bridge/call/event.h"
#include "bridge/call/user_agent.h"

/* Reads single bytes, so that a stop which follows the order stays in the pipe. */
[[nodiscard]] static int order_read(struct wp_call_order *ret_order)
{
    char text[WP_CALL_ORDER_SIZE_MAX];
    size_t size = 0;
    while (size < 2 || memcmp(text + size - 2, "\n\n", 2) != 0) {
        if (size == sizeof text || wp_read_all(STDIN_FILENO, text + size, 1) != 1) {
            return WP_E_MALFORMED;
        }
        size++;
    }
    return wp_call_order_parse(wp_slice(text, size), ret_order);
}

/* The installed recordings are in the folder "audio" beside the program. */
[[nodiscard]] static int notices_make(const struct wp_call_order *order, struct wp_call_notice *notices)
{
    char installed[PATH_MAX] = "";
    const char *folder = order->audio;
    if (!folder[0]) {
        if (readlink("/proc/self/exe", installed, sizeof installed - sizeof "/audio") <= 0) {
            return WP_E_NOT_FOUND;
        }
        memcpy(strrchr(installed, '/'), "/audio", sizeof "/audio");
        folder = installed;
    }
    for (enum wp_call_law law = 0; law < WP_CALL_LAW_COUNT; law++) {
        WP_TRY(wp_call_notice_make(folder, law, order->kind, &order->senders, &notices[law]));
    }
    return WP_OK;
}

int main(int argc, char **argv)
{
    static struct wp_call_order order;
    static struct wp_call_notice notices[WP_CALL_LAW_COUNT];
    if (argc == 2 && strcmp(argv[1], "--version") == 0) {
        puts("wardpost-call " WP_VERSION);
        return EX_OK;
    }
    if (argc != 1) {
        fputs("wardpost-call takes no arguments; it is an internal part of wardpost-bridge\n", stderr);
        return EX_USAGE;
    }
    closefrom(STDERR_FILENO + 1); /* libre cannot use descriptors from 1,024 up. */
    signal(SIGPIPE, SIG_IGN);
    if (order_read(&order) != WP_OK) {
        wp_call_event_print(WP_CALL_UNAVAILABLE, WP_CALL_CAUSE_ORDER, 0);
    } else if (notices_make(&order, notices) != WP_OK) {
        wp_call_event_print(WP_CALL_UNAVAILABLE, WP_CALL_CAUSE_AUDIO, 0);
    } else if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 0) > 0) {
        wp_call_event_print(WP_CALL_STOPPED, WP_CALL_CAUSE_NONE, 0);
    } else {
        wp_user_agent_run(&order, notices, STDIN_FILENO);
    }
    return EX_OK;
}
