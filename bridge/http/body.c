/* Tells JSON, forms and plain text apart. The Content-Type does not help, because curl declares every body
 * as a form. */
#include "bridge/http/body.h"

#include <stdio.h>

#include "base/charset.h"
#include "bridge/http/multipart.h"
#include "bridge/http/salvage.h"
#include "proto/value.h"

/* Each value takes an allocation, and salvaging further passes, on the loop's time. */
#define VALUES_MAX 20000U
#define SALVAGED_SIZE_MAX 65536U

/* Counts the places where a value can begin. */
static size_t values_count(struct wp_slice text)
{
    size_t count = 0;
    bool in_string = false;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        if (byte == '"') {
            in_string = !in_string;
        } else if (in_string) {
            i += byte == '\\';
        } else {
            count += byte == ',' || byte == '[' || byte == '{';
        }
    }
    return count;
}

[[nodiscard]] static int json_read(struct wp_slice text, struct wp_request_body *body)
{
    if (values_count(text) > VALUES_MAX) {
        (void)snprintf(body->problem, sizeof body->problem, "the body has more than %u values", VALUES_MAX);
        return WP_E_INVALID;
    }
    if (text.size == 0) {
        return WP_E_INVALID;
    }
    json_error_t problem = {0};
    json_t *value =
        json_loadb((const char *)text.data, text.size, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &problem);
    if (!value && json_error_code(&problem) == json_error_out_of_memory) {
        return WP_E_NOMEM;
    }
    if (!value) { /* Jansson's own text quotes the input. */
        const char *fault = "is not valid JSON";
        body->warning = "the body is not valid JSON, so a malformed value is taken as it was written";
        if (json_error_code(&problem) == json_error_stack_overflow) {
            fault = "is nested too deeply";
        } else if (json_error_code(&problem) == json_error_numeric_overflow) {
            fault = "has too large a number";
            body->warning = "a number exceeds 64 bits, so its value is taken as text";
        }
        (void)snprintf(body->problem, sizeof body->problem, "the body %s at line %d, column %d", fault,
            problem.line, problem.column);
        if (text.size <= SALVAGED_SIZE_MAX) {
            value = wp_salvage_json(text);
        }
    }
    if (json_array_size(value) == 1) {
        json_t *list = value;
        value = json_incref(json_array_get(list, 0));
        json_decref(list);
    }
    if (!json_is_object(value)) {
        json_decref(value);
        body->warning = NULL;
        return WP_E_INVALID;
    }
    body->object = value;
    return WP_OK;
}

/* Windows tools add a byte order mark, or do not send UTF-8 unless they are told to. */
[[nodiscard]] static int text_decode(
    const struct wp_bridge_request *request, struct wp_slice *text, struct wp_arena *arena)
{
    const char *type = request->header(request->context, "Content-Type");
    int result = wp_charset_decode(text, wp_text_slice(type ? type : ""), arena);
    if (result == WP_E_NOMEM) {
        return result;
    }
    if (result < 0) {
        return WP_E_INVALID;
    }
    return WP_OK;
}

/* A text such as "K=7.1" has the syntax of a form too. */
static json_t *form_read(struct wp_slice text)
{
    if (text.size == 0) {
        return json_object();
    }
    json_t *form = wp_salvage_form(text);
    const char *name;
    json_t *value;
    json_object_foreach(form, name, value)
    {
        if (wp_salvage_is_page_member(wp_text_slice(name))) {
            return form;
        }
    }
    json_decref(form);
    return NULL;
}

[[nodiscard]] static int other_read(
    const struct wp_bridge_request *request, struct wp_slice text, struct wp_request_body *body)
{
    body->object = form_read(text);
    if (body->object) {
        return WP_OK;
    }
    /* Unreadable JSON may name another recipient, or cancel. */
    const char *to = request->argument(request->context, "to");
    if (!to || !to[0] || text.size == 0 || text.data[0] == '{' || memmem(text.data, text.size, "\"to\"", 4)) {
        return WP_E_INVALID;
    }
    body->object = json_pack("{s:s%}", "text", text.data, text.size);
    if (!body->object) {
        return WP_E_NOMEM;
    }
    body->is_plain = true;
    body->warning = "the body is not a JSON object, so all of it is the text";
    return WP_OK;
}

[[nodiscard]] static int body_read(
    const struct wp_bridge_request *request, struct wp_slice text, bool is_json, struct wp_request_body *body)
{
    *body = (struct wp_request_body){.problem = "the body must be a JSON object"};
    struct wp_arena arena;
    wp_arena_init(&arena, 4 * text.size + 4096);
    int error = text_decode(request, &text, &arena);
    if (!error) {
        error = json_read(text, body);
        if (error == WP_E_INVALID && !is_json) {
            error = other_read(request, wp_value_trim(text), body);
        }
    }
    wp_arena_fini(&arena);
    return error;
}

int wp_request_json_read(
    const struct wp_bridge_request *request, struct wp_slice text, struct wp_request_body *body)
{
    return body_read(request, text, true, body);
}

int wp_request_body_read(const struct wp_bridge_request *request, struct wp_request_body *body)
{
    if (!wp_multipart_is_form(request->body)) {
        return body_read(request, request->body, false, body);
    }
    *body = (struct wp_request_body){.object = wp_multipart_read(request->body),
        .problem = "the multipart form is incomplete or malformed, or has more than 64 fields"};
    return body->object ? WP_OK : WP_E_INVALID;
}
