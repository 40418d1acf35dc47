#include "ctl/io/confirm.h"

#include <stdio.h>
#include <string.h>

#include "ctl/command.h"

int ctl_confirm(const char *warning, const char *word)
{
    char line[64], typed[64];
    fflush(stdout);
    fprintf(stderr, "%s\nType \"%s\" to continue: ", warning, word);
    if (!fgets(line, sizeof line, stdin)) {
        fputc('\n', stderr);
    } else if (sscanf(line, "%63s", typed) == 1 && strcmp(typed, word) == 0) {
        return CTL_OK;
    }
    return ctl_fail(CTL_REFUSED, "not confirmed, so nothing was changed; in a script, use --yes");
}
