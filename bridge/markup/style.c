/* There is no cascade: a style that any rule gives an element counts, so an error is a mark too many. */
#include "bridge/markup/style.h"

#include <string.h>

#define RULES_MAX 1000u

static const struct {
    const char *start;
    unsigned styles;
} keywords[] = {{";display:none", WP_STYLE_HIDDEN}, {";visibility:hidden", WP_STYLE_HIDDEN},
    {";vertical-align:super", WP_STYLE_RAISED}, {";font-family:symbol", WP_STYLE_SYMBOL},
    {";font-family:wingdings", WP_STYLE_DINGBATS}, {";font-family:webdings", WP_STYLE_DINGBATS},
    {";font-family:zapfdingbats", WP_STYLE_DINGBATS}, {";display:block", WP_STYLE_APART},
    {";display:table", WP_STYLE_APART}, {";display:list-item", WP_STYLE_APART},
    {";float:left", WP_STYLE_APART}, {";float:right", WP_STYLE_APART}, {";position:absolute", WP_STYLE_APART},
    {";display:flex", WP_STYLE_LAYOUT}, {";display:grid", WP_STYLE_LAYOUT},
    {";display:inline-flex", WP_STYLE_LAYOUT}, {";display:inline-grid", WP_STYLE_LAYOUT},
    {";text-decoration:underline", WP_STYLE_UNDERLINED}};

/* Editors write "margin:0" on spans that divide a number, so a length must not be zero. */
static bool has_spacing(const char *css)
{
    static const char *const names[] = {";margin:", ";margin-left", ";margin-right", ";margin-inline",
        ";padding:", ";padding-left", ";padding-right", ";padding-inline", ";width:", ";min-width:"};
    for (const char *at = css; at; at = strchr(at + 1, ';')) {
        for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
            if (strncmp(at, names[i], strlen(names[i])) == 0 &&
                g_ascii_isdigit(at[1 + strcspn(at + 1, ";123456789")])) {
                return true;
            }
        }
    }
    return false;
}

unsigned wp_style_read(const char *declarations)
{
    GString *css = g_string_new(";");
    for (const char *at = declarations; *at; at++) {
        g_string_append_len(css, (const char[]){g_ascii_tolower(*at)}, !strchr(" \t\r\n\"'", *at));
    }
    unsigned styles = strstr(css->str, "line-through") ? WP_STYLE_STRUCK : 0;
    for (size_t i = 0; i < G_N_ELEMENTS(keywords); i++) {
        styles |= strstr(css->str, keywords[i].start) ? keywords[i].styles : 0;
    }
    styles |= has_spacing(css->str) ? WP_STYLE_APART : 0;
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
        /* A sheet hides text on some screens only, and underlines links, so neither is marked. */
        unsigned styles = wp_style_read(declarations) & ~(unsigned)(WP_STYLE_HIDDEN | WP_STYLE_UNDERLINED);
        for (char *selector; styles && (selector = strsep(&rule, ","));) {
            g_strstrip(selector);
            unsigned limit = RULES_MAX;
            /* Layout leaves room for the other rules, and ".row span" counts for every span. */
            if (!(styles & ~(unsigned)WP_STYLE_LAYOUT)) {
                char *last = strrchr(g_strdelimit(selector, "\t\r\n>+~{", ' '), ' ');
                selector = last ? last + 1 : selector;
                limit /= 2;
            }
            if (is_simple(selector) && g_hash_table_size(rules) < limit) {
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
