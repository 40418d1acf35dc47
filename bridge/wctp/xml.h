/* Reads a small XML document into a tree. Pure, and usable from any thread.
 *
 * Nothing outside the document is read, whatever its DOCTYPE names. A declaration of entities or attributes
 * is refused, and so is a reference to any entity but the five of XML itself. */
#ifndef WP_BRIDGE_WCTP_XML_H
#define WP_BRIDGE_WCTP_XML_H

#include "base/arena.h"
#include "base/bytes.h"

#define WP_XML_DEPTH_MAX 16u
#define WP_XML_ELEMENTS_MAX 512u

/* Elements lie in document order, so the descendants of one follow it directly. */
struct wp_xml_element {
    const char *name;
    const char **attributes; /* Names and values in turn, then NULL. */
    struct wp_slice text;    /* With that of its descendants, and without outer white space. */
    size_t descendants;
};

struct wp_xml_document {
    struct wp_xml_element *root;
    /* The root even after an error, or NULL. It has the elements before the error; unclosed ones have no
     * text. */
    const struct wp_xml_element *partial;
    struct wp_arena arena;
    char problem[128]; /* After WP_E_MALFORMED: a sentence without anything of the document. */
};

/* WP_OK, WP_E_MALFORMED or WP_E_NOMEM. `content_type` may be empty. Always call wp_xml_free afterwards. */
[[nodiscard]] int wp_xml_read(
    struct wp_slice bytes, struct wp_slice content_type, struct wp_xml_document *document);
void wp_xml_free(struct wp_xml_document *document);

/* These ignore the case of names, and take NULL for an element that is absent. */

/* The first descendant with this name after `previous`, which may be NULL; or NULL. */
const struct wp_xml_element *wp_xml_next(
    const struct wp_xml_element *within, const struct wp_xml_element *previous, const char *name);
const struct wp_xml_element *wp_xml_find(const struct wp_xml_element *within, const char *name);
/* Without outer white space. Empty if it is absent. */
const char *wp_xml_attribute(const struct wp_xml_element *element, const char *name);

#endif
