/* Reads request bodies, which templates and scripts often make by pasting text between quotation marks.
 * Jansson parses them. The mistakes that have only one reading are repaired first. */
#include "bridge/http/body.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>

#include "base/charset.h"
#include "base/try.h"
#include "proto/value.h"

/* Each value takes an allocation, and each repair a further parse, on the loop's time. */
#define VALUES_MAX 20000U
#define REPAIRED_SIZE_MAX 65536U
#define REPEATED_NAMES_MAX 8U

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

static json_t *parse(struct wp_slice text, json_error_t *problem)
{
    *problem = (json_error_t){0};
    return json_loadb((const char *)text.data, text.size, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, problem);
}

/* Escapes the control characters and lone backslashes in strings, and drops a comma before a bracket. */
static int syntax_repair(struct wp_slice text, struct wp_buffer *out)
{
    bool in_string = false;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        const struct wp_slice rest = wp_slice(text.data + i + 1, text.size - i - 1);
        char written[8] = {(char)byte};
        if (byte == '"') {
            in_string = !in_string;
        } else if (in_string && byte == '\\' && rest.size > 0 && strchr("\"\\/bfnrtu", rest.data[0])) {
            written[1] = (char)text.data[++i];
        } else if (in_string && (byte < ' ' || byte == '\\')) {
            (void)snprintf(written, sizeof written, "\\u%04x", byte);
        } else if (!in_string && byte == ',') {
            const struct wp_slice next = wp_value_trim(rest);
            if (next.size > 0 && (next.data[0] == '}' || next.data[0] == ']')) {
                continue;
            }
        }
        WP_TRY(wp_buffer_append(out, written, strlen(written)));
    }
    return WP_OK;
}

/* Jansson would keep only one of two members with the same name. It stops after the second name. */
static json_t *repaired_parse(struct wp_buffer *text)
{
    for (unsigned i = 0; i <= REPEATED_NAMES_MAX; i++) {
        json_error_t problem;
        json_t *value = parse(wp_slice(text->data, text->size), &problem);
        size_t quote = (size_t)problem.position - 1;
        if (value || json_error_code(&problem) != json_error_duplicate_key || quote >= text->size ||
            wp_buffer_append(text, " ", 1) != WP_OK) {
            return value;
        }
        memmove(text->data + quote + 1, text->data + quote, text->size - quote - 1);
        text->data[quote] = ' ';
    }
    return NULL;
}

static int json_read(struct wp_slice text, struct wp_request_body *body)
{
    if (values_count(text) > VALUES_MAX) {
        (void)snprintf(body->problem, sizeof body->problem, "the body has more than %u values", VALUES_MAX);
        return WP_E_INVALID;
    }
    if (text.size == 0) {
        return WP_E_INVALID;
    }
    json_error_t problem;
    json_t *value = parse(text, &problem);
    if (!value && json_error_code(&problem) == json_error_out_of_memory) {
        return WP_E_NOMEM;
    }
    if (!value) { /* Jansson's own text quotes the input. */
        bool is_deep = json_error_code(&problem) == json_error_stack_overflow;
        (void)snprintf(body->problem, sizeof body->problem, "the body is %s at line %d, column %d",
            is_deep ? "nested too deeply" : "not valid JSON", problem.line, problem.column);
        struct wp_buffer repaired = WP_BUFFER_INIT;
        if (text.size <= REPAIRED_SIZE_MAX && syntax_repair(wp_value_trim(text), &repaired) == WP_OK) {
            value = repaired_parse(&repaired);
        }
        wp_buffer_free(&repaired);
        body->warning = "the JSON has an unescaped character, a trailing comma or a member twice";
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
static int text_decode(const struct wp_bridge_request *request, struct wp_slice *text, struct wp_arena *arena)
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

/* Decodes the front of `rest`, up to one of `ends`, as application/x-www-form-urlencoded. */
static int form_part_take(const struct wp_bridge_request *request, struct wp_slice *rest, const char *ends,
    struct wp_arena *arena, struct wp_slice *ret_part)
{
    size_t end = 0, size = 0;
    while (end < rest->size && !strchr(ends, rest->data[end])) {
        end++;
    }
    uint8_t *part = wp_arena_alloc(arena, end + 1);
    if (!part) {
        return WP_E_INVALID; /* The form has too many fields. */
    }
    for (size_t i = 0; i < end; i++) {
        uint8_t byte = rest->data[i];
        if (byte == '+') {
            byte = ' ';
        } else if (byte == '%') {
            if (end - i < 3 ||
                sodium_hex2bin(&byte, 1, (const char *)rest->data + i + 1, 2, NULL, NULL, NULL)) {
                return WP_E_INVALID;
            }
            i += 2;
        } else if (byte <= ' ') {
            return WP_E_INVALID; /* It was not encoded, so a plus sign or an ampersand may be text. */
        }
        part[size++] = byte;
    }
    *rest = wp_slice(rest->data + end, rest->size - end);
    *ret_part = wp_slice(part, size);
    return text_decode(request, ret_part, arena);
}

static int form_read(
    const struct wp_bridge_request *request, struct wp_slice rest, struct wp_arena *arena, json_t *form)
{
    while (rest.size > 0) {
        struct wp_slice name, value;
        WP_TRY(form_part_take(request, &rest, "=&", arena, &name));
        if (rest.size == 0 || rest.data[0] != '=' ||
            json_object_getn(form, (const char *)name.data, name.size)) {
            return WP_E_INVALID;
        }
        rest = wp_slice(rest.data + 1, rest.size - 1);
        WP_TRY(form_part_take(request, &rest, "&", arena, &value));
        if (json_object_setn_new(form, (const char *)name.data, name.size,
                json_stringn((const char *)value.data, value.size))) {
            return WP_E_INVALID;
        }
        if (rest.size > 0) {
            rest = wp_slice(rest.data + 1, rest.size - 1);
        }
    }
    return WP_OK;
}

static bool contains(struct wp_slice text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part));
}

/* The Content-Type does not help, because curl declares every body as a form. */
static int other_read(const struct wp_bridge_request *request, struct wp_slice text, struct wp_arena *arena,
    struct wp_request_body *body)
{
    json_t *object = json_object();
    if (!object) {
        return WP_E_NOMEM;
    }
    const char *to = request->argument(request->context, "to");
    bool names_recipient = contains(text, "\"to\"") || contains(text, "&to=") ||
                           (text.size > 3 && memcmp(text.data, "to=", 3) == 0);
    bool may_be_form = names_recipient || contains(text, "text=") || contains(text, "message=") ||
                       contains(text, "alert_key=") || text.size == 0;
    if (may_be_form && text.size <= REPAIRED_SIZE_MAX && form_read(request, text, arena, object) == WP_OK) {
        body->object = object;
        return WP_OK;
    }
    json_decref(object);
    if (!to || !to[0] || names_recipient) {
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

static int body_read(
    const struct wp_bridge_request *request, struct wp_slice text, bool is_json, struct wp_request_body *body)
{
    *body = (struct wp_request_body){.problem = "the body must be a JSON object"};
    struct wp_arena arena;
    wp_arena_init(&arena, 8 * text.size + 4096);
    int error = text_decode(request, &text, &arena);
    if (!error) {
        error = json_read(text, body);
        if (error == WP_E_INVALID && !is_json) {
            error = other_read(request, wp_value_trim(text), &arena, body);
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
    return body_read(request, request->body, false, body);
}
