/* Formats paths. */
#include "ctl/setup/paths.h"

#include <stdarg.h>
#include <stdio.h>

struct ctl_path ctl_path(const char *format, ...)
{
    struct ctl_path path;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(path.text, sizeof path.text, format, arguments);
    va_end(arguments);
    return path;
}
