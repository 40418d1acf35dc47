/* Checks whether this machine can run a bundle. Each check appends objects {"check", "result", "detail"} to
 * the array `report`, and changes nothing on the machine. */
#ifndef WP_CTL_SETUP_PREFLIGHT_H
#define WP_CTL_SETUP_PREFLIGHT_H

#include "ctl/setup/bundle.h"

enum ctl_check_result { CTL_CHECK_OK, CTL_CHECK_WARNING, CTL_CHECK_FAILED };

void ctl_report_add(json_t *report, const char *check, enum ctl_check_result result, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
bool ctl_report_failed(const json_t *report);

/* Checks the address and the clock, and a router's disk. */
void ctl_preflight_machine(json_t *report, const struct ctl_bundle *bundle);
/* Checks that the routers in a configuration file resolve, and that its ports are free. */
void ctl_preflight_network(json_t *report, const struct ctl_bundle *bundle, const char *config_path);

/* Whether the server of this role accepts connections on its admin socket. */
bool ctl_server_running(const char *role);
/* Whether a time service has told the kernel that the clock is synchronized. */
bool ctl_clock_synchronized(void);

#endif
