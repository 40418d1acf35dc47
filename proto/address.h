/* Names of users and devices, addresses of recipients, and where a user lives. Pure. */
#ifndef WP_PROTO_ADDRESS_H
#define WP_PROTO_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define WP_NAME_SIZE_MAX 64u /* bytes, without the end mark */

/* Whether `name` matches [a-z0-9._-]{1,64}. */
int wp_address_valid(const char *name);
int wp_address_valid_n(const char *name, size_t size);

/* An address names a recipient by its kind and its name, and has two spellings. In the address proper, which
 * servers store and exchange, a user has no sigil: "bob", "#icu". In a chat, which names a conversation on a
 * device, every kind has one: "@bob", "#icu".
 *
 * A row has the kind, its sigil and its noun. The sigil is one character that no name contains. Both are
 * stored. wp_address_well_formed accepts a new row at once, so replicated commands must refuse the new kind
 * below its feature level. */
#define WP_ADDRESS_KIND_TABLE(X)                                                                             \
    X(USER, "@", "user")                                                                                     \
    X(TEAM, "#", "team")                                                                                     \
    X(ROLE, "%", "role")

enum wp_address_kind {
#define X(kind, sigil, noun) WP_ADDRESS_##kind,
    WP_ADDRESS_KIND_TABLE(X)
#undef X
    WP_ADDRESS_NONE /* A chat without a sigil. It is also the number of kinds. */
};

#define WP_ADDRESS_SIZE (WP_NAME_SIZE_MAX + 2u) /* Either spelling, with its terminator. */

struct wp_address {
    enum wp_address_kind kind;
    const char *name; /* It points into the parsed text, and has not been validated. */
};

/* Text without a sigil is a user, so the kind is never WP_ADDRESS_NONE. */
struct wp_address wp_address_parse(const char *text);
/* The same for text without a terminator. It returns the kind and leaves the name in *text. */
enum wp_address_kind wp_address_parse_slice(struct wp_slice *text);
/* Text without a sigil has the kind WP_ADDRESS_NONE, and all of it is the name. */
struct wp_address wp_address_parse_chat(const char *text);
/* Whether `text` is an address of any kind with a valid name. */
bool wp_address_well_formed(const char *text);

/* Skips the sigil of `kind`, if `text` begins with it. */
const char *wp_address_skip_sigil(const char *text, enum wp_address_kind kind);
/* The address of a chat. It points into `chat`. */
static inline const char *wp_address_of_chat(const char *chat)
{
    return wp_address_skip_sigil(chat, WP_ADDRESS_USER);
}

/* The following take any kind but WP_ADDRESS_NONE. A name that is too long is truncated. */

void wp_address_format(enum wp_address_kind kind, const char *name, char ret_text[WP_ADDRESS_SIZE]);
void wp_address_format_chat(enum wp_address_kind kind, const char *name, char ret_chat[WP_ADDRESS_SIZE]);
/* What precedes the name in an address: the sigil, or "" for a user. */
const char *wp_address_prefix(enum wp_address_kind kind);
const char *wp_address_noun(enum wp_address_kind kind);

/* Makes small letters of A-Z in what a person typed: names have no others. */
void wp_address_lower(char *text);

/* Splits "user/device" into two NUL-terminated names of at most WP_NAME_SIZE_MAX bytes. WP_OK or WP_E_INVALID. */
int wp_address_split(const char *text, size_t size, char user[WP_NAME_SIZE_MAX + 1], char device[WP_NAME_SIZE_MAX + 1]);

/* Shard (1..shard_count) of `user`: SipHash-2-4 under the cluster's 16-byte key. shard_count is a power of two. */
uint32_t wp_shard_of(const uint8_t key[16], uint32_t shard_count, const char *user);

/* In a key part, this stands in place of a device's name for its person's mailbox key. It is no valid name. */
#define WP_MAILBOX_DEVICE "+"

#endif
