/* The home directory of a device (mode 0700): one process at a time has it.
 *
 *     identity    who this device is, its key towards the cluster, how its store is opened
 *     store.db    everything else, sealed (store.h)
 *     clock       the last time that the cluster was told: it takes only later ones
 *     clock-offset  how this machine's clocks relate to the cluster's (timekeeper.h)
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
#include "client/agent/unlock.h"
#include "client/core/core.h"
#include "client/mqtt/profile.h"

struct wp_homedir {
    char path[WP_HOME_SIZE_MAX];
    int folder; /* descriptor; -1: closed */
    int lock;
};

/* Holds keys: to be in memory that reaches no disk (sodium_malloc). */
struct wp_identity {
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    struct wp_enrol_link link; /* cluster, root key, gateways; the code is zero once enrolled */
    bool enrolled;
    struct wp_sign_key sign;
    struct wp_unlock unlock;
    uint8_t share[WP_SHARE_SIZE];
    bool share_known; /* it stood in the file, or the cluster gave it */
};

static inline struct wp_core_identity wp_identity_core(const struct wp_identity *identity)
{
    return (struct wp_core_identity){identity->user, identity->device, &identity->link};
}

/* Takes the lock, makes the folder when `make`. WP_OK, WP_E_NOT_FOUND, WP_E_BUSY, WP_E_DENIED (others can
 * read it), WP_E_IO. */
int wp_homedir_open(
    const char *path, bool make, struct wp_homedir *ret_home, char *ret_text, size_t text_size);
void wp_homedir_close(struct wp_homedir *home);

/* WP_OK, WP_E_NOT_FOUND (none yet), WP_E_CORRUPT, WP_E_DENIED, WP_E_IO, WP_E_NOMEM. */
int wp_homedir_identity_read(const struct wp_homedir *home, struct wp_identity *ret_identity);
/* Whole or not at all, and safe when it returns. */
int wp_homedir_identity_write(const struct wp_homedir *home, const struct wp_identity *identity);

/* Where its gateways are and how they prove themselves. */
void wp_identity_profile(const struct wp_identity *identity, struct wp_profile *ret_profile);

/* What the device says in the place of a password (wp_device_callbacks.password); notes `time_ms`. A token;
 * or, when it `doubts` that the cluster has it still, what it said at its enrolment, with a link that nobody
 * gave: that is taken from a device that there is, and refused with WP_E_REMOVED for any other, while a token
 * may be refused for its time as well. `heard`: WP_E_LOCKED, WP_E_WIPED: it was told so, and the store is
 * closed; else WP_OK. */
int wp_identity_password(const struct wp_homedir *home, const struct wp_identity *identity, bool doubts,
    int heard, uint64_t time_ms, struct wp_buffer *out);

/* 0 when there is none. A lost one costs a refused connection. */
uint64_t wp_homedir_clock_read(const struct wp_homedir *home);
void wp_homedir_clock_write(const struct wp_homedir *home, uint64_t time_ms);

/* WP_E_LOCKED, WP_E_WIPED, WP_E_REMOVED; WP_OK: the cluster takes this device, as far as it is known. */
int wp_homedir_refused_read(const struct wp_homedir *home);
void wp_homedir_refused_write(const struct wp_homedir *home, int refused);

/* Missing keys have their defaults. WP_OK or WP_E_CONFIG. */
int wp_homedir_settings(
    const struct wp_homedir *home, struct wp_settings *ret_settings, char *ret_text, size_t text_size);

/* Reads the settings file again. Returns a new array with a sentence for each reason why it does not have the
 * intended effect: it is unreadable, invalid, has unknown keys, or differs from `in_use`. */
json_t *wp_homedir_settings_warnings(const struct wp_homedir *home, const struct wp_settings *in_use);

/* A socket that listens at agent.sock, mode 0600; one of an agent that died is replaced. WP_OK or WP_E_IO. */
int wp_homedir_listen(const struct wp_homedir *home, int *ret_fd);

#endif
