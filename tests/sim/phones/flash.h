/* A phone's storage, in memory: the device's small files, and its SQLite store behind a VFS.
 *
 * A write becomes durable with the next sync of its file. When the power fails, each write since then is
 * kept, lost or torn, and nothing that the device still does is stored. */
#ifndef WP_SIM_PHONES_FLASH_H
#define WP_SIM_PHONES_FLASH_H

#include "client/device/host.h"

struct sim_flash;

/* It lives until the run ends. */
struct sim_flash *sim_flash_create(void);
/* For wp_service_options.folder. */
const char *sim_flash_folder(const struct sim_flash *flash);
struct wp_files sim_flash_files(struct sim_flash *flash);

/* The power fails after this many further writes and syncs, or with 0 now. */
void sim_flash_fail_after(struct sim_flash *flash, uint32_t operations);
void sim_flash_fail_cancel(struct sim_flash *flash);
bool sim_flash_has_failed(const struct sim_flash *flash);
/* The power returns, and the files are what was durable. The store must be closed. */
void sim_flash_restart(struct sim_flash *flash);

#endif
