/* Contacts: which devices each user has, and which of their certificates are trusted. Every stored
 * certificate has been checked against the root key of the enrolment link. */
#ifndef WP_CORE_CONTACTS_H
#define WP_CORE_CONTACTS_H

#include "client/core/state/core.h"

/* Loads a user, or a team ("#" and its name). WP_E_NOT_FOUND: it has never been looked up. */
[[nodiscard]] int wp_contact_load(struct wp_core *core, const char *name, Wp__HomeContact **ret_contact);
int wp_contact_save(struct wp_core *core, const Wp__HomeContact *contact);
/* Applies the cluster's device list: checks each chain, records added and removed devices, and starts missing
 * sessions. The device named `renew` always gets a new session; if `renew` is NULL, no session is started.
 * WP_E_UNTRUSTED: the list was applied, except for a device whose chain is invalid. */
[[nodiscard]] int wp_contact_listed(
    struct wp_core *core, const char *user, const Wp__Devices *devices, const char *renew);
/* Checks the chain that a device presents with its first message. WP_OK or WP_E_UNTRUSTED. */
[[nodiscard]] int wp_contact_met(struct wp_core *core, const Wp__Chain *chain, const char *user,
    const char *device, Wp__DeviceCertificate **ret_certificate, uint64_t *ret_key_id);

/* Packs into the arena. The result is empty if the chain is NULL or too large. */
struct wp_slice wp_chain_pack(struct wp_core *core, const Wp__Chain *chain);

/* The device that a message is from. */
struct wp_sender {
    const uint8_t *sign_key;
    uint64_t key_id;
    bool signs;            /* HomeDevice.signs */
    bool is_familiar;      /* The user has been told of every change to its owner's keys. */
    uint64_t until_ms;     /* HomeDevice.until_ms */
    struct wp_slice chain; /* Packed. It is empty if wp_contact_chain will find it. */
};

/* As wp_contact_met, for a message that comes without a session. */
[[nodiscard]] int wp_contact_sender(struct wp_core *core, const Wp__Chain *chain, const char *user,
    const char *device, struct wp_sender *ret_sender);
/* A device that is or was the user's, or NULL. */
const Wp__HomeDevice *wp_contact_device(struct wp_core *core, const char *user, uint64_t key_id);
/* Whether the device is known to have been removed or revoked. */
bool wp_contact_distrusts(struct wp_core *core, const char *user, uint64_t key_id);
/* The certificates of a personal device that has not been removed, or NULL. */
Wp__Chain *wp_contact_chain(struct wp_core *core, const char *user, const char *device);
/* Records that a device has signed a letter. */
void wp_contact_signs(struct wp_core *core, const char *user, uint64_t key_id);
/* Decrypts a key from a device, with a session of one of its known certificates, or with the session that the
 * message starts if `chain` is trusted. WP_E_UNREADABLE: neither works. */
[[nodiscard]] int wp_contact_decrypt(struct wp_core *core, uint64_t own_id, const char *user,
    const char *device, const Wp__Chain *chain, struct wp_slice bound, const Wp__SealedKey *sealed,
    uint8_t ret_key[WP_CONTENT_KEY_SIZE], struct wp_sender *ret_sender);
/* Whether the device is a recipient: it is present, and not this device. */
bool wp_device_counts(
    const struct wp_core *core, const Wp__HomeContact *contact, const Wp__HomeDevice *device);
bool wp_contact_has_member(const Wp__HomeContact *team, const char *user);
/* Whether this user has other devices, or a mailbox key for later ones. */
bool wp_contact_others(struct wp_core *core);
/* The names of the other devices. */
json_t *wp_contact_others_json(struct wp_core *core);
json_t *wp_contact_json(struct wp_core *core, const Wp__HomeContact *contact);

#endif
