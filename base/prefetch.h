/* Asks the processor for memory that is needed soon. A hint: any address may be named, NULL too. */
#ifndef WP_BASE_PREFETCH_H
#define WP_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define WP_CACHE_LINE_SIZE 64u

static inline void wp_prefetch(const void *object, size_t size)
{
    uintptr_t first = (uintptr_t)object & ~(uintptr_t)(WP_CACHE_LINE_SIZE - 1);
    for (uintptr_t line = first; line < (uintptr_t)object + size; line += WP_CACHE_LINE_SIZE) {
        __builtin_prefetch((const void *)line); /* NOLINT(performance-no-int-to-ptr) */
    }
}

#endif
