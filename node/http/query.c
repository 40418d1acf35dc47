#include "node/http/query.h"

#include <microhttpd.h>
#include <string.h>

static void decode(char *text)
{
    for (char *plus = strchr(text, '+'); plus; plus = strchr(plus, '+')) {
        *plus = ' ';
    }
    const size_t size = MHD_http_unescape(text);
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '\0') {
            text[i] = ' ';
        }
    }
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
