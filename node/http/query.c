#include "node/http/query.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* MHD_http_unescape would do, but in version 1.0 a stray "%" also hides the escape that follows it. */
static void decode(char *text)
{
    char *out = text;
    for (; *text; text++, out++) {
        if (text[0] == '%' && isxdigit((unsigned char)text[1]) && isxdigit((unsigned char)text[2])) {
            *out = (char)strtoul((char[]){text[1], text[2], '\0'}, nullptr, 16);
            text += 2;
        } else if (text[0] == '+') {
            *out = ' ';
        } else {
            *out = text[0];
        }
        if (*out == '\0') {
            *out = ' ';
        }
    }
    *out = '\0';
}

bool wp_http_query_next(char **query, struct wp_http_argument *ret_argument)
{
    if (!*query || **query == '\0') {
        return false;
    }
    char *value = strsep(query, "&");
    char *name = strsep(&value, "=");
    decode(name);
    if (value) {
        decode(value);
    }
    *ret_argument = (struct wp_http_argument){.name = name, .value = value};
    return true;
}
