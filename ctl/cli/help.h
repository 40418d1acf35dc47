/* The output of --help. tools/manuals.py makes the manual page and the shell completion from it. */
#ifndef WP_CTL_CLI_HELP_H
#define WP_CTL_CLI_HELP_H

#include "ctl/command.h"

/* Lists every command once, under its task. */
void ctl_help_overview(void);
/* Lists the commands whose first word is `noun`. */
void ctl_help_noun(const char *noun);
void ctl_help_verb(const struct ctl_verb *verb);

#endif
