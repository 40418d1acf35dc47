/* A shard's users and their devices in memory. Nothing here writes to the store. It belongs to the state
 * machine's thread. */
#ifndef WP_ROUTER_STATE_DIRECTORY_USERS_H
#define WP_ROUTER_STATE_DIRECTORY_USERS_H

#include "router/state/machine_inner.h"

/* Key of a mailbox in `users`: the name. */
struct wp_slice wp_mailbox_key(const void *mailbox);
/* These return NULL if there is none. */
struct wp_mailbox *wp_machine_mailbox(const struct wp_machine *machine, uint64_t number);
struct wp_mailbox *wp_machine_user(const struct wp_machine *machine, struct wp_slice user);
struct wp_device *wp_mailbox_device(const struct wp_mailbox *mailbox, uint64_t number);
struct wp_device *wp_mailbox_device_named(const struct wp_mailbox *mailbox, const char *name);

/* Whether a message dated `time_ms` can be meant for the user who holds the name now: WP_OK,
 * WP_E_UNKNOWN_RECIPIENT (deactivated) or WP_E_REASSIGNED. */
[[nodiscard]] int wp_mailbox_holder_check(const struct wp_mailbox *mailbox, uint64_t time_ms);
/* Whether the name was reused and every device that it has lost was an earlier holder's. */
bool wp_mailbox_lost_only_former(const struct wp_mailbox *mailbox);
/* Why the device may not connect: WP_OK, WP_E_LOCKED, WP_E_WIPED or WP_E_HELD. */
[[nodiscard]] int wp_device_barred(const struct wp_device *device);
bool wp_device_share_lost(const struct wp_device *device);
/* Whether it can be counted on to show a message: it is not barred, and its share is not lost. */
bool wp_device_usable(const struct wp_device *device);

/* Whether a sender can start a session with one of the person's usable devices. */
bool wp_mailbox_has_prekey(const struct wp_mailbox *mailbox);

/* Adds to memory; the caller stores. NULL: out of memory (or, for a mailbox, numbers used up). */
struct wp_mailbox *wp_machine_mailbox_add(struct wp_machine *machine, struct wp_slice user);
struct wp_device *wp_machine_device_add(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *name, uint32_t number);
void wp_mailbox_destroy(struct wp_mailbox *mailbox);
/* Takes one of the mailbox's devices out of memory and frees it. The caller deletes its records. */
void wp_machine_device_drop(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device);
/* Sets the flag and keeps the count of held devices. The caller stores the device. */
void wp_device_held_set(struct wp_machine *machine, struct wp_device *device, bool held);
/* Likewise for a lost share, of an enrolled device. */
void wp_device_loss_set(struct wp_machine *machine, struct wp_device *device, enum wp_share_loss loss);

/* Tells the caller of apply what the current command did to a device. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_machine_emit(
    struct wp_machine *machine, enum wp_event_type type, uint64_t mailbox, uint32_t device);

/* The other of a bridge's two devices in a sender's account (proto/bridge.h), or NULL. */
struct wp_device *wp_device_bridge_peer(const struct wp_mailbox *mailbox, const struct wp_device *device);
/* Whether it has such a peer or, from feature level 4, had one. */
bool wp_device_is_bridge(const struct wp_mailbox *mailbox, const struct wp_device *device);
/* Notes that the account may have a bridge's devices. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_machine_bridge_user_index(struct wp_machine *machine, struct wp_mailbox *mailbox);

#endif
