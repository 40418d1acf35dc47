/* Who has connected waits until the gateway gets to it.
 *
 * When a gateway dies, thousands of devices come to the others at the same moment, and a TLS handshake costs
 * as much as many messages. Were all of them served as they come, each would take as long as all together:
 * too long for the deadline of CONNECT and for the patience of devices, which would come again and again; and
 * messages would wait meanwhile. So a turn of the loop has time for a few steps of handshakes:
 *
 *   1. Who is in the middle of one goes before newcomers, so that what was begun is soon done. Both lines are
 * first come, first served.
 *   2. The deadline of CONNECT counts from the moment in which a newcomer is admitted.
 *   3. A newcomer that gave up while waiting, or is about to, costs nothing. */
#include <poll.h>
#include <stdlib.h>

#include "base/error.h"
#include "gateway/edge/edge_internal.h"
#include "node/fabric/zloop.h"

/* What stands ready in the socket: POLLIN, and POLLRDHUP or the like when the device gave up. */
static short ready(const struct wp_connection *connection)
{
    struct pollfd socket = {.events = POLLIN | POLLRDHUP};
    return uv_fileno((const uv_handle_t *)&connection->tcp, &socket.fd) == 0 && poll(&socket, 1, 0) == 1
               ? socket.revents
               : 0;
}

static void turn_begin(uv_idle_t *idle)
{
    struct wp_edge *edge = idle->data;
    struct wp_connection *connection;
    edge->steps_left = WP_ADMISSION_STEPS;
    while (edge->steps_left > 0 && (connection = TAILQ_FIRST(&edge->begun))) {
        edge->steps_left--;
        connection->admitted = true;
        wp_admission_leave(connection);
        wp_connection_admit(connection);
    }
    for (uint32_t count = edge->steps_left; count > 0 && (connection = TAILQ_FIRST(&edge->newcomers));) {
        wp_admission_leave(connection);
        short events = ready(connection);
        if (events & ~POLLIN) {
            wp_connection_abandon(connection);
            continue;
        }
        connection->admitted = events & POLLIN;
        edge->steps_left -= connection->admitted;
        wp_connection_admit(connection);
        count--;
    }
    if (TAILQ_EMPTY(&edge->begun) && TAILQ_EMPTY(&edge->newcomers)) {
        uv_idle_stop(idle);
    }
}

int wp_admission_start(struct wp_edge *edge)
{
    edge->admission = malloc(sizeof *edge->admission);
    if (!edge->admission) {
        return WP_E_NOMEM;
    }
    TAILQ_INIT(&edge->newcomers);
    TAILQ_INIT(&edge->begun);
    uv_idle_init(edge->config.loop, edge->admission);
    edge->admission->data = edge;
    return WP_OK;
}

/* Where none is left the connection waits, and that begins the next turn with new ones. */
bool wp_admission_step(struct wp_connection *connection)
{
    struct wp_edge *edge = connection->edge;
    bool admitted = connection->admitted || edge->steps_left > 0;
    edge->steps_left -= !connection->admitted && edge->steps_left > 0;
    connection->admitted = false;
    return admitted;
}

void wp_admission_wait(struct wp_connection *connection)
{
    struct wp_edge *edge = connection->edge;
    connection->line = connection->heard ? &edge->begun : &edge->newcomers;
    TAILQ_INSERT_TAIL(connection->line, connection, in_line);
    uv_idle_start(edge->admission, turn_begin);
}

void wp_admission_leave(struct wp_connection *connection)
{
    if (connection->line) {
        TAILQ_REMOVE(connection->line, connection, in_line);
        connection->line = NULL;
    }
}

void wp_admission_stop(struct wp_edge *edge)
{
    if (edge->admission) {
        uv_close((uv_handle_t *)edge->admission, wp_handle_free);
        edge->admission = NULL;
    }
}
