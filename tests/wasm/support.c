/* What the tests need and wasi-libc lacks. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Each program has a /tmp of its own, so a counter makes the name unique. */
char *mkdtemp(char *pattern)
{
    static unsigned count;
    snprintf(pattern + strlen(pattern) - 6, 7, "%06u", count++ % 1000000);
    return mkdir(pattern, 0700) == 0 ? pattern : NULL;
}
