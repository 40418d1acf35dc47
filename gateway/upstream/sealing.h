/* Sealing for senders without keys (docs/developer/device.md, "Sealing"): nurse call, interface engines, any
 * MQTT client. The recipient's shard tells the devices of a person with its refusal; they are remembered, so
 * that the next message is sealed at once. Nothing but random numbers comes from outside. One thread. */
#ifndef WP_GATEWAY_SEALING_H
#define WP_GATEWAY_SEALING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "gateway/upstream/submits.h"
#include "proto/crypto/letter.h"
#include "proto/plan.h"
#include "proto/schema.h"

#define WP_SEALING_PERSONS_MAX 16384u /* remembered; others are asked for again */

struct wp_sealing;

/* WP_E_NOMEM. */
int wp_sealing_create(struct wp_sealing **ret_sealing);
void wp_sealing_destroy(struct wp_sealing **sealing);
/* Forgets all devices and wipes the keys that were agreed with them. */
void wp_sealing_clear(struct wp_sealing *sealing);

/* The shard refused a submit with this packed envelope: WP_E_NOT_SEALED brings the devices of the recipient,
 * WP_E_STALE_DEVICES says that those known are wrong. Empty: the submit is to be sent again already, and the
 * devices say whose they are. */
void wp_sealing_told(struct wp_sealing *sealing, struct wp_slice envelope, const Wp__SubmitReply *reply);

/* A shard named this member of a batch as stale. */
void wp_sealing_member_told(struct wp_sealing *sealing, const Wp__MemberKeys *member);

/* The plans that decide who gets held key parts. They last as long as `sealing`. */
struct wp_plans *wp_sealing_plans(struct wp_sealing *sealing);
/* The value of wp_plan_walk.reroute for a message. */
const Wp__Header *wp_sealing_onward(const Wp__Header *header);
/* Whether a message with this header may get held key parts. If so, writes its address. Below STAT, a user
 * must be known to be a person, so that messages between integrations never wait for a plan. */
bool wp_sealing_plans_for(
    const struct wp_sealing *sealing, const Wp__Header *header, char ret_address[WP_ADDRESS_SIZE]);
/* The packed Devices of somebody in a plan; empty if there is no such user. */
void wp_sealing_planned_told(struct wp_sealing *sealing, const char *user, struct wp_slice packed);

/* Appends the packed envelope with its body converted to UTF-8 and sealed for all devices of the recipient.
 * Key parts for the people of its plan are added as far as they are known; a role's message has no others.
 * WP_OK; WP_E_NOT_FOUND: the devices are not known, or it is not to be sealed here; WP_E_NOMEM,
 * WP_E_BODY_TOO_LARGE, WP_E_NOT_TEXT. */
int wp_sealing_seal_envelope(struct wp_sealing *sealing, const Wp__Envelope *envelope,
    struct wp_buffer *out, struct wp_submit_list *ret_list);
/* Appends it with held key parts only, and with none if its body is empty or is not text: it has no
 * recipient. WP_OK, WP_E_NOMEM or WP_E_BODY_TOO_LARGE. */
int wp_sealing_seal_unreached(
    struct wp_sealing *sealing, const Wp__Envelope *envelope, struct wp_buffer *out);
/* As wp_sealing_seal_envelope, for a packed envelope. `context` is the wp_sealing. */
int wp_sealing_seal(void *context, struct wp_slice envelope, struct wp_buffer *out,
    struct wp_submit_list *ret_list);

/* What is known of a user; NULL: nothing. It is valid until the next call that tells or clears. */
struct wp_recipient;
struct wp_recipient *wp_sealing_find(const struct wp_sealing *sealing, struct wp_slice user);
bool wp_recipient_is_integration(const struct wp_recipient *recipient);
uint32_t wp_recipient_devices(const struct wp_recipient *recipient);
/* How many key agreements wp_recipient_agree would make. Each costs as much as a hundred key parts. */
uint32_t wp_recipient_agreements_due(const struct wp_recipient *recipient, uint64_t now_ms);
void wp_recipient_agree(struct wp_recipient *recipient, uint64_t now_ms);

/* A body that is encrypted once for any number of recipients. All zero before it is made. */
struct wp_sealed_letter {
    Wp__Header header; /* This and `bound` borrow from the plain envelope. */
    struct wp_letter_bound bound;
    char **readers, **earlier; /* Likewise. */
    size_t reader_count, earlier_count;
    char address[WP_ADDRESS_SIZE]; /* Of its plan; empty: it has none. */
    struct wp_buffer body;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    uint8_t nonce[WP_KEY_BOX_NONCE_SIZE]; /* Of all its key parts, each of which has a key of its own. */
    int refusal;                          /* Why no device may be given it, such as WP_E_NOT_TEXT. */
};
/* WP_OK or WP_E_NOMEM. */
int wp_sealed_letter_make(struct wp_sealing *sealing, const Wp__Envelope *envelope,
    struct wp_sealed_letter *letter);
/* Appends the packed envelope with a key part for each device of the recipients, for whom no agreement may be
 * due, and with the held key parts. WP_OK, WP_E_NOMEM or WP_E_BODY_TOO_LARGE. */
int wp_sealed_letter_pack(struct wp_sealing *sealing, const struct wp_sealed_letter *letter,
    struct wp_recipient *const *recipients, uint32_t count, struct wp_buffer *out);
/* Appends the letter and its held key parts to a packed plain envelope, as HeldParts.sealed, unless nobody may
 * read it or it does not fit. WP_OK or WP_E_NOMEM. */
int wp_sealed_letter_attach(
    struct wp_sealing *sealing, const struct wp_sealed_letter *letter, struct wp_buffer *envelope);
void wp_sealed_letter_fini(struct wp_sealed_letter *letter);

/* Wipes the keys that were agreed with devices more than an hour ago, or over a minute later than `now_ms`
 * (the clock of the messages); returns how many. To be called every now and then. */
uint32_t wp_sealing_wipe(struct wp_sealing *sealing, uint64_t now_ms);

#endif
