/* Encryption of outgoing messages: the body once, and its key once for each recipient device. */
#ifndef WP_CORE_SEAL_H
#define WP_CORE_SEAL_H

#include "client/core/state/core.h"

/* An encrypted letter is kept this long for further tries: far less than recipients keep keys that they did
 * not see yet. */
#define WP_SEALED_LIFE_MS UINT64_C(3600000)

/* The members of a team whose names come after `after`, up to `until`. An empty name is no bound. */
struct wp_range {
    const char *after, *until;
};

/* The next batch of recipients of a message. */
struct wp_recipients {
    bool persons; /* At least one can decrypt; otherwise the body is sent unencrypted. */
    size_t count;
    Wp__HomeContact **contacts;
    struct wp_range range;       /* Of the batch. */
    const Wp__HomeContact *team; /* All members; NULL for a direct message. */
    bool held;                   /* The message also gets held key parts. */
};
/* For a team, takes the first members of `range`, up to core->parts_max devices. WP_OK;
 * WP_E_UNAVAILABLE: a lookup in the cluster must finish first. */
[[nodiscard]] int wp_recipients_get(struct wp_core *core, struct wp_outgoing *entry, struct wp_range range,
    struct wp_recipients *ret_recipients);
/* Marks the cached lists behind `recipients` as outdated, and asks the cluster for them again. */
[[nodiscard]] int wp_recipients_refresh(struct wp_core *core, struct wp_outgoing *entry,
    struct wp_range range, const struct wp_recipients *recipients);
/* Signs and encrypts `letter`, and appends the packed Sealed message to `out`. An error fails the turn. */
[[nodiscard]] int wp_letter_pack(struct wp_core *core, const Wp__HomeOutgoing *outgoing,
    const Wp__Letter *letter, const struct wp_recipients *recipients, struct wp_signing *signing,
    struct wp_buffer *out);
/* Signs `letter` for `address`, and encrypts it with only held key parts. `people` and *count are reduced to
 * those who have got one. NULL: nobody has, or the turn has failed. */
Wp__Sealed *wp_letter_seal_held(struct wp_core *core, const char *address, ProtobufCBinaryData id,
    const Wp__Letter *letter, const char **people, size_t *count);

#endif
