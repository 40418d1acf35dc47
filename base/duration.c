/* A number without a unit is refused, because no unit is the obvious one. */
#include "base/duration.h"

#include <stdlib.h>
#include <string.h>

uint64_t wp_duration_parse_ms(const char *text)
{
    static const char units[] = "smhd";
    static const uint64_t seconds[] = {1, 60, 3600, 86400};
    size_t digits = strspn(text, "0123456789");
    const char *unit = text[digits] ? strchr(units, text[digits]) : NULL;
    if (digits == 0 || digits > 6 || !unit || text[digits + 1]) {
        return 0;
    }
    return strtoull(text, NULL, 10) * seconds[unit - units] * 1000;
}
