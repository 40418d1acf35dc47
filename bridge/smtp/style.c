/* There is no cascade: a style that any rule gives an element counts, so an error is a mark too many. */
#include "bridge/smtp/style.h"

#include <string.h>

#define RULES_MAX 1000u

unsigned wp_style_read(const char *declarations)
{
    GString *css = g_string_new(";");
    for (const char *at = declarations; *at; at++) {
        g_string_append_len(css, (const char[]){g_ascii_tolower(*at)}, !strchr(" \t\r\n\"'", *at));
    }
    unsigned styles = strstr(css->str, "line-through") ? WP_STYLE_STRUCK : 0;
    styles |=
        strstr(css->str, ";display:none") || strstr(css->str, ";visibility:hidden") ? WP_STYLE_HIDDEN : 0;
    styles |= strstr(css->str, ";vertical-align:super") ? WP_STYLE_RAISED : 0;
    styles |= strstr(css->str, ";font-family:symbol") ? WP_STYLE_SYMBOL : 0;
    g_string_free(css, TRUE);
    return styles;
}

static bool is_simple(const char *selector)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789-_";
    selector += strspn(selector, letters);
    selector += *selector == '.' || *selector == '#';
    return selector[strspn(selector, letters)] == '\0';
}

/* Comments, and the "<!--" with which Word begins a sheet. */
static void comments_blank(char *css)
{
    for (char *at = css, *end; (at = strstr(at, "/*")) && (end = strstr(at + 2, "*/")); at = end) {
        memset(at, ' ', (size_t)(end + 2 - at));
    }
    char *start = strstr(css, "<!--");
    if (start) {
        memset(start, ' ', strlen("<!--"));
    }
}

bool wp_style_sheet_read(const char *sheet, size_t size, GHashTable *rules)
{
    char *css = g_ascii_strdown(sheet, (gssize)size), *rest = css;
    bool is_understood = true;
    comments_blank(css);
    for (char *rule; (rule = strsep(&rest, "}"));) {
        char *declarations = strrchr(rule, '{');
        if (!declarations) {
            continue;
        }
        *declarations++ = '\0';
        /* A sheet hides text on some screens only, so that is not marked. */
        unsigned styles = wp_style_read(declarations) & ~(unsigned)WP_STYLE_HIDDEN;
        for (char *selector; styles && (selector = strsep(&rule, ","));) {
            if (is_simple(g_strstrip(selector)) && g_hash_table_size(rules) < RULES_MAX) {
                unsigned earlier = GPOINTER_TO_UINT(g_hash_table_lookup(rules, selector));
                g_hash_table_insert(rules, g_strdup(selector), GUINT_TO_POINTER(styles | earlier));
            } else if (styles & WP_STYLE_STRUCK) {
                is_understood = false;
            }
        }
    }
    g_free(css);
    return is_understood;
}
