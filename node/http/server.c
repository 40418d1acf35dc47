/* Closes three gaps in the request parsing of Debian's libmicrohttpd, versions 0.9.75 and 1.0.1.
 *
 * 1. Version 1.0.1 writes through a null pointer if its read buffer is nearly full at the end of a request's
 *    head, and the last field that it stored is an argument without "=" (fixed in 1.0.7). A limit on the
 *    target would not prevent that, because a long method, skipped lines or many arguments fill the buffer
 *    too. So the library never sees the query, and gets the arguments only after it has parsed the head.
 * 2. Both versions use the first of several lengths of a body, and a proxy in front may have used another.
 * 3. Both decode "%00", which ends a C string early. */
#include "node/http/server.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/http/query.h"
#include "node/http/respond.h"

struct checked_request {
    void *handler_context;
    bool is_admitted;
    bool path_has_zero;
    char query[]; /* The connection's arguments point into it. */
};

/* What the headers say about the length of the body. */
struct framing {
    unsigned long long length;
    bool has_length, is_chunked, is_ambiguous;
};

bool wp_http_library_is_v1(void)
{
    return strncmp(MHD_get_version(), "0.", strlen("0.")) != 0;
}

/* Version 0.9.75 is lenient by default, and -1 would make it refuse a space before a header's colon. */
int wp_http_lenient_strictness(void)
{
    if (wp_http_library_is_v1()) {
        return -1;
    }
    return 0;
}

/* The library calls this with its own buffer, just before it splits the arguments. */
void *wp_http_on_target(void *, const char *target, struct MHD_Connection *)
{
    if (!target) {
        return nullptr;
    }
    const size_t path_size = strcspn(target, "?");
    const char *query = target + path_size + (target[path_size] == '?');
    const size_t query_size = strlen(query);
    struct checked_request *request = calloc(1, sizeof *request + query_size + 1);
    if (request) {
        request->path_has_zero = memmem(target, path_size, "%00", strlen("%00")) != nullptr;
        memcpy(request->query, query, query_size + 1);
    }
    *(char *)(uintptr_t)query = '\0'; /* NOLINT(performance-no-int-to-ptr) */
    return request;
}

/* Version 0.9.75 ignores a header whose colon follows a space, or which is folded, because it takes those
 * bytes as a part of the name. */
static bool is_misread_as(const char *name, const char *header)
{
    const size_t size = strlen(header);
    return strncasecmp(name, header, size) == 0 && name[size] != '\0' && name[size] != '-';
}

/* RFC 9112 section 6.3. A header may be repeated with the same meaning. */
static enum MHD_Result framing_note(void *context, enum MHD_ValueKind, const char *name, const char *value)
{
    struct framing *framing = context;
    if (strcasecmp(name, MHD_HTTP_HEADER_CONTENT_LENGTH) == 0) {
        char *rest;
        const unsigned long long length = strtoull(value, &rest, 10);
        framing->is_ambiguous |=
            rest[strspn(rest, " \t")] != '\0' || (framing->has_length && framing->length != length);
        framing->has_length = true;
        framing->length = length;
    } else if (strcasecmp(name, MHD_HTTP_HEADER_TRANSFER_ENCODING) == 0) {
        framing->is_ambiguous |= strcasecmp(value, "chunked") != 0;
        framing->is_chunked = true;
    } else if (is_misread_as(name, MHD_HTTP_HEADER_CONTENT_LENGTH) ||
               is_misread_as(name, MHD_HTTP_HEADER_TRANSFER_ENCODING)) {
        framing->is_ambiguous = true;
    }
    return MHD_YES;
}

/* Gives the connection its arguments. Returns why the request is refused, or nullptr. */
static const char *request_admit(struct checked_request *request, struct MHD_Connection *connection)
{
    struct framing framing = {};
    MHD_get_connection_values(connection, MHD_HEADER_KIND, framing_note, &framing);
    if (framing.is_ambiguous || (framing.has_length && framing.is_chunked)) {
        return "the body needs exactly one of the headers Content-Length and Transfer-Encoding: chunked";
    }
    if (request->path_has_zero) {
        return "the path contains %00";
    }
    struct wp_http_argument argument;
    for (char *query = request->query; wp_http_query_next(&query, &argument);) {
        if (!MHD_set_connection_value(connection, MHD_GET_ARGUMENT_KIND, argument.name, argument.value)) {
            return "the URL is too long, or has too many arguments";
        }
    }
    request->is_admitted = true;
    return nullptr;
}

enum MHD_Result wp_http_on_request(void *context, struct MHD_Connection *connection, const char *path,
    const char *method, const char *version, const char *data, size_t *data_size, void **request_context)
{
    static const struct wp_http_header headers[] = {
        {"Content-Type", "text/plain; charset=utf-8"}, {"Connection", "close"}, {}};
    const struct wp_http_handler *handler = context;
    struct checked_request *request = *request_context;
    if (!request) {
        return MHD_NO;
    }
    const char *refusal = request->is_admitted ? nullptr : request_admit(request, connection);
    if (refusal) {
        if (handler->on_refusal) {
            handler->on_refusal(connection, refusal);
        }
        return wp_http_respond(
            connection, MHD_HTTP_BAD_REQUEST, wp_http_response_copy(refusal, strlen(refusal)), headers);
    }
    return handler->on_request(
        handler->context, connection, path, method, version, data, data_size, &request->handler_context);
}

void wp_http_on_request_end(void *context, struct MHD_Connection *connection, void **request_context,
    enum MHD_RequestTerminationCode code)
{
    const struct wp_http_handler *handler = context;
    struct checked_request *request = *request_context;
    if (request && request->is_admitted && handler->on_request_end) {
        handler->on_request_end(handler->context, connection, &request->handler_context, code);
    }
    free(request);
    *request_context = nullptr;
}
