/* The home directory of a device (mode 0700): one process at a time has it.
 *
 *     identity    who this device is, its key towards the cluster, how its store is opened
 *     store.db    everything else, sealed (store.h)
 *     clock       the last time that the cluster was told: it takes only later ones
 *     clock-offset  how this machine's clocks relate to the cluster's (device/timekeeper.h)
 *     gateways    addresses and trust anchors learned since the enrolment (device/trust.h)
 *     refused     "locked", "wiped" or "removed" by the administrator; else there is none
 *     settings    JSON, written by people: keep_days (90), keep_messages (200000), keep_mib (1024),
 *                 lease_s (28800), alert (none)
 *     agent.sock, agent.log, lock
 *
 * One owner thread. Errors come with a sentence where there is a place for it. */
#ifndef WP_AGENT_HOME_H
#define WP_AGENT_HOME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/agent/talk.h"
#include "client/device/service.h"

struct wp_homedir {
    char path[WP_HOME_SIZE_MAX];
    int folder; /* descriptor; -1: closed */
    int lock;
};

/* Takes the lock, makes the folder when `make`. WP_OK, WP_E_NOT_FOUND, WP_E_BUSY, WP_E_DENIED (others can
 * read it), WP_E_IO. */
int wp_homedir_open(
    const char *path, bool make, struct wp_homedir *ret_home, char *ret_text, size_t text_size);
void wp_homedir_close(struct wp_homedir *home);

/* The small files of the device in this home, which must stay open. */
struct wp_files wp_homedir_files(struct wp_homedir *home);

/* Missing keys have their defaults. WP_OK or WP_E_CONFIG. */
int wp_homedir_settings(
    const struct wp_homedir *home, struct wp_settings *ret_settings, char *ret_text, size_t text_size);

/* Reads the settings file again. Returns a new array with a sentence for each reason why it does not have the
 * intended effect: it is unreadable, invalid, has unknown keys, or differs from `in_use`. */
json_t *wp_homedir_settings_warnings(const struct wp_homedir *home, const struct wp_settings *in_use);

/* A socket that listens at agent.sock, mode 0600; one of an agent that died is replaced. WP_OK or WP_E_IO. */
int wp_homedir_listen(const struct wp_homedir *home, int *ret_fd);

#endif
