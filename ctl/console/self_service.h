/* `wardpostctl console --self-service`: staff set up, replace and lock their own devices. */
#ifndef WP_CTL_CONSOLE_SELF_SERVICE_H
#define WP_CTL_CONSOLE_SELF_SERVICE_H

#include "ctl/command.h"

/* Serves until a signal ends the process. Returns an exit status only if it cannot start. */
[[nodiscard]] int ctl_self_service_run(const struct ctl_arguments *arguments);

#endif
