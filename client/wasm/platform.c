/* Replaces the parts of base/ that need an operating system, and wipes memory when it is freed. */
#include <malloc.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "client/wasm/imports.h"

void wp_log(enum wp_log_level level, const char *event, const char *format, ...)
{
    char details[512];
    va_list list;
    va_start(list, format);
    vsnprintf(details, sizeof details, format, list);
    va_end(list);
    wp_import_log((int)level, event, details);
}

void wp_assert_failed(const char *condition, const char *file, int line)
{
    wp_log(WP_LOG_ERROR, "assertion_failed", "condition=\"%s\" file=%s line=%d", condition, file, line);
    abort();
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's --wrap chooses these names. */
void __real_free(void *block);
void __wrap_free(void *block);

/* Without page protection, sodium_free is a plain free, which would leave keys in memory after a lock. */
void __wrap_free(void *block)
{
    if (block) {
        explicit_bzero(block, malloc_usable_size(block));
    }
    __real_free(block);
}
/* NOLINTEND(bugprone-reserved-identifier) */
