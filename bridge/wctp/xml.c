/* The only file that uses expat, which does no I/O: it would load a DTD only through an external entity
 * handler, and has none here. It gets UTF-8, because senders often declare another encoding than they use. */
#include "bridge/wctp/xml.h"

#include <expat.h>
#include <stdio.h>
#include <strings.h>

#include "base/assert.h"
#include "base/charset.h"
#include "base/error.h"

/* Newer releases of expat prefer 64-bit positions, which Debian 12's lacks. A document is far smaller than
 * 2 GiB. */
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

/* expat reads all attributes of a tag before a handler can stop it, and a DTD has no elements to count, so
 * the signs = and < are counted first. A page's text cannot have as many. */
#define ATTRIBUTES_MAX 20000U
#define UNDEFINED_ENTITY "the XML uses an entity that is not predefined"

struct xml_reader {
    XML_Parser parser;
    struct wp_xml_document *document;
    struct wp_slice source;
    size_t count;
    struct wp_xml_element *open[WP_XML_DEPTH_MAX];
    unsigned depth;
    uint8_t *text; /* All character data, which is never longer than the source. */
    size_t text_size;
    int error; /* expat may call handlers after it has been stopped. */
};

static struct wp_slice trim(struct wp_slice text)
{
    while (text.size > 0 && text.data[0] <= ' ') {
        text = wp_slice(text.data + 1, text.size - 1);
    }
    while (text.size > 0 && text.data[text.size - 1] <= ' ') {
        text.size--;
    }
    return text;
}

static bool starts_with(struct wp_slice text, const char *prefix)
{
    return text.size >= strlen(prefix) && memcmp(text.data, prefix, strlen(prefix)) == 0;
}

/* A NULL problem is a lack of memory. */
static void stop(struct xml_reader *reader, const char *problem)
{
    if (!reader->error) {
        reader->error = problem ? WP_E_MALFORMED : WP_E_NOMEM;
        snprintf(reader->document->problem, sizeof reader->document->problem, "%s", problem ? problem : "");
        XML_StopParser(reader->parser, XML_FALSE);
    }
}

static const char *string_keep(struct xml_reader *reader, const char *string)
{
    struct wp_slice text = trim(wp_text_slice(string));
    char *copy = wp_arena_alloc(&reader->document->arena, text.size + 1);
    if (!copy) {
        stop(reader, NULL);
        return "";
    }
    copy[text.size] = '\0';
    return memcpy(copy, text.data, text.size);
}

/* In an attribute, expat silently drops an entity that the unread DTD might define. */
static bool tag_has_entity(const struct xml_reader *reader)
{
    const uint8_t *at = reader->source.data + XML_GetCurrentByteIndex(reader->parser);
    const uint8_t *end = at + XML_GetCurrentByteCount(reader->parser);
    for (; (at = memchr(at, '&', (size_t)(end - at))); at++) {
        struct wp_slice rest = wp_slice(at, (size_t)(end - at));
        if (!starts_with(rest, "&#") && !starts_with(rest, "&amp;") && !starts_with(rest, "&lt;") &&
            !starts_with(rest, "&gt;") && !starts_with(rest, "&quot;") && !starts_with(rest, "&apos;")) {
            return true;
        }
    }
    return false;
}

static void on_start(void *context, const char *name, const char **attributes)
{
    struct xml_reader *reader = context;
    size_t count = (size_t)XML_GetSpecifiedAttributeCount(reader->parser);
    const char **kept = (const char **)wp_arena_alloc(&reader->document->arena, (count + 1) * sizeof *kept);
    if (reader->depth == WP_XML_DEPTH_MAX) {
        stop(reader, "the XML is nested more than 16 levels deep");
    } else if (reader->count == WP_XML_ELEMENTS_MAX) {
        stop(reader, "the XML has more than 512 elements");
    } else if (tag_has_entity(reader)) {
        stop(reader, UNDEFINED_ENTITY);
    } else if (!kept) {
        stop(reader, NULL);
    } else if (!reader->error) {
        for (size_t i = 0; i < count; i++) {
            kept[i] = string_keep(reader, attributes[i]);
        }
        kept[count] = NULL;
        struct wp_xml_element *element = &reader->document->root[reader->count++];
        *element = (struct wp_xml_element){.name = string_keep(reader, name),
            .attributes = kept,
            .text.data = reader->text + reader->text_size};
        reader->open[reader->depth++] = element;
    }
}

static void on_end(void *context, const char *name)
{
    struct xml_reader *reader = context;
    (void)name;
    if (!reader->error) {
        WP_ASSERT(reader->depth > 0);
        struct wp_xml_element *element = reader->open[--reader->depth];
        element->descendants = reader->count - (size_t)(element - reader->document->root) - 1;
        element->text.size = (size_t)(reader->text + reader->text_size - element->text.data);
        element->text = trim(element->text);
    }
}

static void on_text(void *context, const char *text, int size)
{
    struct xml_reader *reader = context;
    WP_ASSERT(reader->text_size + (size_t)size <= reader->source.size);
    memcpy(reader->text + reader->text_size, text, (size_t)size);
    reader->text_size += (size_t)size;
}

/* Gets each token that has no handler. Unlike the handlers for declarations, it also sees those that expat
 * ignores. Default attributes are refused because, like entities, they multiply the input. */
static void on_other(void *context, const char *text, int size)
{
    struct wp_slice token = wp_slice(text, (size_t)size);
    if (starts_with(token, "<!ENTITY")) {
        stop(context, "entity declarations are not allowed");
    } else if (starts_with(token, "<!ATTLIST")) {
        stop(context, "attribute declarations are not allowed");
    } else if (starts_with(token, "&")) {
        stop(context, UNDEFINED_ENTITY);
    }
}

/* The charset of the XML declaration, as a Content-Type; otherwise `given`. */
static struct wp_slice type_choose(struct wp_slice bytes, struct wp_slice given, char *out, size_t out_size)
{
    char head[128] = "", name[32];
    bytes = trim(bytes);
    if (starts_with(bytes, "<?xml")) {
        memcpy(head, bytes.data, bytes.size < sizeof head ? bytes.size : sizeof head - 1);
        head[strcspn(head, ">")] = '\0';
    }
    const char *at = strstr(head, "encoding");
    if (!at || sscanf(at, "encoding%*[ =\"']%31[^\"']", name) != 1) {
        return given;
    }
    /* A declaration that could be read as ASCII is not UTF-16. .NET writes it all the same. */
    snprintf(out, out_size, "charset=%s", strncasecmp(name, "utf-16", strlen("utf-16")) ? name : "utf-8");
    return wp_text_slice(out);
}

[[nodiscard]] static int source_parse(struct xml_reader *reader)
{
    XML_Parser parser = reader->parser;
    XML_SetUserData(parser, reader);
    XML_SetParamEntityParsing(parser, XML_PARAM_ENTITY_PARSING_NEVER);
    XML_SetElementHandler(parser, on_start, on_end);
    XML_SetCharacterDataHandler(parser, on_text);
    XML_SetDefaultHandler(parser, on_other);
    if (XML_Parse(parser, (const char *)reader->source.data, (int)reader->source.size, XML_TRUE) ==
            XML_STATUS_OK ||
        reader->error) {
        return reader->error;
    }
    snprintf(reader->document->problem, sizeof reader->document->problem,
        "XML error at line %lu, column %lu: %s", XML_GetCurrentLineNumber(parser),
        XML_GetCurrentColumnNumber(parser) + 1, XML_ErrorString(XML_GetErrorCode(parser)));
    return XML_GetErrorCode(parser) == XML_ERROR_NO_MEMORY ? WP_E_NOMEM : WP_E_MALFORMED;
}

int wp_xml_read(struct wp_slice bytes, struct wp_slice content_type, struct wp_xml_document *document)
{
    char type[48];
    *document = (struct wp_xml_document){.problem = "the request is empty or is not text"};
    wp_arena_init(&document->arena, 32 * bytes.size + 65536);
    int error =
        wp_charset_decode(&bytes, type_choose(bytes, content_type, type, sizeof type), &document->arena);
    struct xml_reader reader = {.document = document, .source = trim(bytes)};
    if (error < 0 || reader.source.size == 0) {
        return error == WP_E_NOMEM ? error : WP_E_MALFORMED;
    }
    size_t signs = 0;
    for (size_t i = 0; i < reader.source.size; i++) {
        signs += reader.source.data[i] == '=' || reader.source.data[i] == '<';
    }
    if (signs > ATTRIBUTES_MAX) {
        (void)snprintf(
            document->problem, sizeof document->problem, "the XML has too many attributes or tags");
        return WP_E_MALFORMED;
    }
    document->root = wp_arena_alloc(&document->arena, WP_XML_ELEMENTS_MAX * sizeof *document->root);
    reader.text = wp_arena_alloc(&document->arena, reader.source.size);
    reader.parser = document->root && reader.text ? XML_ParserCreate("UTF-8") : NULL;
    error = reader.parser ? source_parse(&reader) : WP_E_NOMEM;
    XML_ParserFree(reader.parser);
    if (reader.count > 0) {
        document->root->descendants = reader.count - 1;
        document->partial = document->root;
    }
    document->root = error ? NULL : document->root;
    return error;
}

void wp_xml_free(struct wp_xml_document *document)
{
    wp_arena_fini(&document->arena);
}

const struct wp_xml_element *wp_xml_next(
    const struct wp_xml_element *within, const struct wp_xml_element *previous, const char *name)
{
    if (!within) {
        return NULL;
    }
    for (size_t i = previous ? (size_t)(previous - within) + 1 : 1; i <= within->descendants; i++) {
        if (strcasecmp(within[i].name, name) == 0) {
            return &within[i];
        }
    }
    return NULL;
}

const struct wp_xml_element *wp_xml_find(const struct wp_xml_element *within, const char *name)
{
    return wp_xml_next(within, NULL, name);
}

const char *wp_xml_attribute(const struct wp_xml_element *element, const char *name)
{
    for (const char **at = element ? element->attributes : NULL; at && *at; at += 2) {
        if (strcasecmp(at[0], name) == 0) {
            return at[1];
        }
    }
    return "";
}
