/* Why: programs may be slow, stopped or broken; none of them holds up the agent or another one.
 *
 * Invariants:
 *   1. Numbers of programs are never given out again, so that a late answer finds nobody else.
 *   2. The memory for each program is bounded both ways. */
#include "client/agent/server.h"

#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/log.h"

struct program {
    uv_pipe_t pipe;
    struct wp_server *server;
    uint64_t number;
    struct wp_buffer input;
    size_t searched; /* bytes without a line end */
    size_t unread;   /* bytes that were told and not taken */
    bool watching;
    bool closing;
    struct program *next;
};

struct wp_server {
    uv_pipe_t listener;
    uv_timer_t end;
    struct wp_server_callbacks callbacks;
    struct program *programs;
    unsigned count;
    uint64_t last;
    unsigned handles;
    bool stopping;
};

struct telling {
    uv_write_t request;
    struct program *program;
    size_t size;
    char text[];
};

static void handle_closed(uv_handle_t *handle)
{
    struct wp_server *server = handle->data;
    if (--server->handles == 0) {
        free(server);
    }
}

/* The timer is the last handle: it goes when all programs have. */
static void end_check(struct wp_server *server)
{
    if (server->stopping && server->count == 0 && !uv_is_closing((uv_handle_t *)&server->end)) {
        uv_close((uv_handle_t *)&server->end, handle_closed);
    }
}

static void program_closed(uv_handle_t *handle)
{
    struct program *program = handle->data;
    struct wp_server *server = program->server;
    for (struct program **p = &server->programs; *p; p = &(*p)->next) {
        if (*p == program) {
            *p = program->next;
            break;
        }
    }
    if (program->input.data) {
        explicit_bzero(program->input.data, program->input.capacity);
    }
    wp_buffer_free(&program->input);
    free(program);
    server->count--;
    end_check(server);
}

static void program_close(struct program *program)
{
    if (!program->closing) {
        program->closing = true;
        program->server->callbacks.gone(program->server->callbacks.context, program->number);
        uv_close((uv_handle_t *)&program->pipe, program_closed);
    }
}

static void refuse(struct program *program, const char *message)
{
    json_t *line = json_pack("{s:s, s:s}", "error", "malformed", "message", message);
    wp_server_tell(program->server, program->number, line);
    json_decref(line);
}

static void lines_take(struct program *program)
{
    struct wp_buffer *input = &program->input;
    for (;;) {
        uint8_t *end = input->size > program->searched
                           ? memchr(input->data + program->searched, '\n', input->size - program->searched)
                           : NULL;
        if (!end || program->closing) {
            program->searched = input->size;
            return;
        }
        size_t size = (size_t)(end - input->data);
        json_t *request = json_loadb((const char *)input->data, size, 0, NULL);
        explicit_bzero(input->data, size); /* it may have been a PIN */
        wp_buffer_consume(input, size + 1);
        program->searched = 0;
        if (json_is_object(request)) {
            program->server->callbacks.request(program->server->callbacks.context, program->number, request);
        } else {
            refuse(program, "each request must be one JSON object on a single line, without NUL characters");
        }
        json_decref(request);
    }
}

static void read_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret_buffer)
{
    struct program *program = handle->data;
    (void)suggested;
    uint8_t *room = wp_buffer_reserve(&program->input, 4096);
    *ret_buffer =
        uv_buf_init((char *)room, room ? (unsigned)(program->input.capacity - program->input.size) : 0);
}

static void read_done(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
    struct program *program = stream->data;
    (void)buffer;
    if (count < 0) {
        program_close(program);
        return;
    }
    program->input.size += (size_t)count;
    lines_take(program);
    if (program->input.size > WP_SERVER_LINE_MAX && !program->closing) {
        refuse(program, "the request exceeds the limit of 1 MiB");
        program_close(program);
    }
}

static void connected(uv_stream_t *listener, int status)
{
    struct wp_server *server = listener->data;
    struct program *program = status == 0 ? calloc(1, sizeof *program) : NULL;
    if (!program) {
        return;
    }
    program->server = server;
    program->number = ++server->last;
    program->pipe.data = program;
    program->next = server->programs;
    server->programs = program;
    server->count++;
    uv_pipe_init(listener->loop, &program->pipe, 0);
    if (uv_accept(listener, (uv_stream_t *)&program->pipe) != 0 || server->count > WP_PROGRAMS_MAX ||
        uv_read_start((uv_stream_t *)&program->pipe, read_alloc, read_done) != 0) {
        program_close(program);
    }
}

int wp_server_start(
    uv_loop_t *loop, int fd, const struct wp_server_callbacks *callbacks, struct wp_server **ret_server)
{
    struct wp_server *server = calloc(1, sizeof *server);
    if (!server) {
        return WP_E_NOMEM;
    }
    server->callbacks = *callbacks;
    server->last = WP_PROGRAM_HOST;
    server->handles = 2;
    server->listener.data = server;
    server->end.data = server;
    uv_timer_init(loop, &server->end);
    uv_pipe_init(loop, &server->listener, 0);
    *ret_server = server;
    bool good = uv_pipe_open(&server->listener, fd) == 0 &&
                uv_listen((uv_stream_t *)&server->listener, 64, connected) == 0;
    return good ? WP_OK : WP_E_IO;
}

static void telling_done(uv_write_t *request, int status)
{
    struct telling *telling = request->data;
    struct program *program = telling->program;
    program->unread -= telling->size;
    free(telling);
    if (status < 0 || (program->server->stopping && program->unread == 0)) {
        program_close(program);
    }
}

static void program_tell(struct program *program, const char *text, size_t size)
{
    struct telling *telling = malloc(sizeof *telling + size);
    if (!telling || program->unread + size > WP_SERVER_UNREAD_MAX) {
        wp_log(WP_LOG_WARN, "program_cut_off", "unread=%zu", program->unread);
        free(telling);
        program_close(program);
        return;
    }
    telling->program = program;
    telling->size = size;
    telling->request.data = telling;
    memcpy(telling->text, text, size);
    uv_buf_t buffer = uv_buf_init(telling->text, (unsigned)size);
    program->unread += size;
    if (uv_write(&telling->request, (uv_stream_t *)&program->pipe, &buffer, 1, telling_done) != 0) {
        program->unread -= size;
        free(telling);
        program_close(program);
    }
}

void wp_server_tell(struct wp_server *server, uint64_t program, json_t *line)
{
    char *text = NULL;
    size_t size = 0;
    for (struct program *p = server->programs; p; p = p->next) {
        if (p->closing || (program ? p->number != program : !p->watching)) {
            continue;
        }
        if (!text) {
            text = json_dumps(line, JSON_COMPACT);
            size = text ? strlen(text) : 0;
            if (!text) {
                return;
            }
            text[size++] = '\n'; /* in the place of the end mark */
        }
        program_tell(p, text, size);
    }
    free(text);
}

void wp_server_watch(struct wp_server *server, uint64_t program)
{
    for (struct program *p = server->programs; p; p = p->next) {
        p->watching = p->watching || p->number == program;
    }
}

static void end_due(uv_timer_t *timer)
{
    struct wp_server *server = timer->data;
    for (struct program *p = server->programs; p; p = p->next) {
        program_close(p);
    }
}

void wp_server_stop(struct wp_server *server)
{
    server->stopping = true;
    uv_close((uv_handle_t *)&server->listener, handle_closed);
    for (struct program *p = server->programs; p; p = p->next) {
        if (p->unread == 0) {
            program_close(p);
        }
    }
    uv_timer_start(&server->end, end_due, 1000, 0);
    end_check(server);
}
