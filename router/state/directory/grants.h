/* A user's grants, each of which permits one enrolment, in memory and in the store. It belongs to the state
 * machine's thread. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_DIRECTORY_GRANTS_H
#define WP_ROUTER_STATE_DIRECTORY_GRANTS_H

#include "router/state/machine_inner.h"

#define WP_SIGNED_SIZE_MAX 1024U /* Of each signed record in a chain. */

/* Returns NULL if there is none. The result is valid until a grant is added or removed. */
struct wp_grant *wp_grant_find(const struct wp_mailbox *mailbox, const uint8_t key[32]);
/* Copies the record into memory, as the last grant. The user must have fewer than UINT8_MAX. */
[[nodiscard]] int wp_grant_append(struct wp_mailbox *mailbox, const Wp__RecordGrant *record);
/* The same for a stored record, which may also be WP_E_CORRUPT. */
[[nodiscard]] int wp_grant_load(struct wp_mailbox *mailbox, const Wp__RecordGrant *record);
[[nodiscard]] int wp_grant_put(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_grant *grant);
/* Frees the signed records, which a used grant no longer needs. */
void wp_grant_clear(struct wp_grant *grant);
/* Withdraws an unused grant. */
[[nodiscard]] int wp_grant_void(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_grant *grant);
/* Withdraws the unused grants that would replace a device that has become usable again. */
[[nodiscard]] int wp_grants_spare(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device);
/* Withdraws the unused grants of this kind. */
[[nodiscard]] int wp_grants_void_kind(
    struct wp_machine *machine, struct wp_mailbox *mailbox, enum wp_grant_kind kind);
/* Also returns WP_E_UNTRUSTED, if the issuer with this packed certificate is revoked. */
[[nodiscard]] int wp_issuer_admit(const struct wp_machine *machine, struct wp_slice certificate);
/* Removes a grant from memory and from the store. */
void wp_grant_remove(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t index);
/* Removes all grants. A user who was awaited is undecided again. */
void wp_grants_drop(struct wp_machine *machine, struct wp_mailbox *mailbox);
/* Frees the memory and leaves the store alone. */
void wp_grants_destroy(struct wp_mailbox *mailbox);

#endif
