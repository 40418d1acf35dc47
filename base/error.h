/* Error codes of Wardpost: one table, negative values, stable on the wire.
 *
 * A code keeps its number for ever: codes travel in fabric frames and are stored in records. New codes are
 * added at the end. Library errors are translated once, in the adapter that calls the library. */
#ifndef WP_BASE_ERROR_H
#define WP_BASE_ERROR_H

#include <stddef.h>

/* Class of an error: what the one who got it should do. */
enum wp_error_class {
    WP_CLASS_RETRY,  /* the same call may succeed later */
    WP_CLASS_CALLER, /* the request itself is wrong; repeating it is useless */
    WP_CLASS_PEER,   /* what the other side sent is wrong */
    WP_CLASS_FATAL,  /* the process cannot keep its promises: stop */
};

/* X(name, number, class, slug, text): slug is the stable word used in `wp-error`, metrics and JSON. */
#define WP_ERROR_TABLE(X)                                                                                    \
    X(WP_E_NOMEM, -1, WP_CLASS_RETRY, "no-memory", "out of memory")                                          \
    X(WP_E_INVALID, -2, WP_CLASS_CALLER, "invalid", "invalid argument")                                      \
    X(WP_E_FULL, -3, WP_CLASS_RETRY, "full", "a buffer or queue is full")                                    \
    X(WP_E_TRUNCATED, -4, WP_CLASS_PEER, "truncated", "input is truncated")                                  \
    X(WP_E_MALFORMED, -5, WP_CLASS_PEER, "malformed", "input is malformed")                                  \
    X(WP_E_TOO_LARGE, -6, WP_CLASS_CALLER, "too-large", "size limit exceeded")                               \
    X(WP_E_NOT_FOUND, -7, WP_CLASS_CALLER, "not-found", "not found")                                         \
    X(WP_E_EXISTS, -8, WP_CLASS_CALLER, "exists", "already exists")                                          \
    X(WP_E_CORRUPT, -9, WP_CLASS_FATAL, "corrupt", "stored data is corrupt")                                 \
    X(WP_E_IO, -10, WP_CLASS_FATAL, "io", "input or output error")                                           \
    X(WP_E_NO_SPACE, -11, WP_CLASS_FATAL, "no-space", "no space left on the device")                         \
    X(WP_E_NOT_LEADER, -12, WP_CLASS_RETRY, "not-leader", "this router is not the shard's leader")           \
    X(WP_E_UNAVAILABLE, -13, WP_CLASS_RETRY, "unavailable", "temporarily unavailable; try again")            \
    X(WP_E_BUSY, -14, WP_CLASS_CALLER, "busy", "in use by another process")                                  \
    X(WP_E_AUTH, -15, WP_CLASS_CALLER, "bad-credentials", "unknown device or wrong secret")                  \
    X(WP_E_DENIED, -16, WP_CLASS_CALLER, "denied", "permission denied")                                      \
    X(WP_E_UNKNOWN_RECIPIENT, -17, WP_CLASS_CALLER, "unknown-recipient", "unknown recipient")                \
    X(WP_E_MAILBOX_FULL, -18, WP_CLASS_RETRY, "mailbox-full", "the recipient's mailbox is full")             \
    X(WP_E_RATE, -19, WP_CLASS_RETRY, "rate", "rate limit exceeded")                                         \
    X(WP_E_BODY_TOO_LARGE, -20, WP_CLASS_CALLER, "body-too-large", "the message is too large")               \
    X(WP_E_ID_TOO_OLD, -21, WP_CLASS_CALLER, "id-too-old",                                                   \
        "the message ID is older than the deduplication window")                                             \
    X(WP_E_ID_IN_FUTURE, -22, WP_CLASS_CALLER, "id-in-future",                                               \
        "the message ID has a timestamp in the future")                                                      \
    X(WP_E_RESEND, -23, WP_CLASS_RETRY, "resend",                                                            \
        "gap in the stream; resend from the given sequence number")                                          \
    X(WP_E_STALE_EPOCH, -24, WP_CLASS_CALLER, "stale-epoch", "this device has a newer connection")           \
    X(WP_E_DISK_RESERVE, -25, WP_CLASS_RETRY, "disk-full", "the routers are out of storage space")           \
    X(WP_E_FORGOTTEN, -26, WP_CLASS_FATAL, "forgotten",                                                      \
        "the log is missing entries that were synced to disk")                                               \
    X(WP_E_TIMEOUT, -27, WP_CLASS_RETRY, "timeout", "timed out")                                             \
    X(WP_E_CLOSED, -28, WP_CLASS_RETRY, "closed", "the connection is closed")                                \
    X(WP_E_VERSION, -29, WP_CLASS_PEER, "version", "unknown format version")                                 \
    X(WP_E_EXPIRED, -30, WP_CLASS_CALLER, "expired", "the message expired before it was accepted")           \
    X(WP_E_SEEN_FULL, -31, WP_CLASS_RETRY, "seen-full", "the deduplication window is full; try again")       \
    X(WP_E_CONFIG, -32, WP_CLASS_CALLER, "config", "invalid configuration")                                  \
    X(WP_E_EXPIRY_TOO_LONG, -33, WP_CLASS_CALLER, "ttl-too-long", "the time to live exceeds the maximum")    \
    X(WP_E_ENGINE, -34, WP_CLASS_FATAL, "engine", "internal error in the consensus engine")                  \
    X(WP_E_NOT_SEALED, -35, WP_CLASS_CALLER, "not-sealed", "the recipient accepts only encrypted messages")  \
    X(WP_E_STALE_DEVICES, -36, WP_CLASS_CALLER, "stale-devices",                                             \
        "the recipient's devices have changed; encrypt the message again")                                   \
    X(WP_E_LOCKED, -37, WP_CLASS_CALLER, "locked", "this device is locked; contact your administrator")      \
    X(WP_E_CLOCK, -38, WP_CLASS_CALLER, "clock", "the device's clock differs from the cluster's")            \
    X(WP_E_LINK_USED, -39, WP_CLASS_CALLER, "link-used",                                                     \
        "the enrolment link has already been used; ask for a new one")                                       \
    X(WP_E_LINK_EXPIRED, -40, WP_CLASS_CALLER, "link-expired",                                               \
        "the enrolment link has expired; ask for a new one")                                                 \
    X(WP_E_WIPED, -41, WP_CLASS_CALLER, "wiped", "this device was wiped; enrol it again")                    \
    X(WP_E_PIN, -42, WP_CLASS_CALLER, "wrong-pin", "wrong PIN")                                              \
    X(WP_E_UNTRUSTED, -43, WP_CLASS_PEER, "untrusted",                                                       \
        "not signed by this hospital's certificate authority")                                               \
    X(WP_E_UNREADABLE, -44, WP_CLASS_PEER, "unreadable", "the message cannot be decrypted")                  \
    X(WP_E_NO_DEVICE, -45, WP_CLASS_CALLER, "no-device", "the recipient has no usable device")               \
    X(WP_E_PLAIN, -46, WP_CLASS_CALLER, "not-encrypted", "the recipient cannot read encrypted messages")     \
    X(WP_E_PLAIN_REFUSED, -47, WP_CLASS_CALLER, "plain-refused",                                             \
        "messages between integrations are disabled; an administrator can enable them with wardpostctl "     \
        "policy set plain_integrations allow")                                                               \
    X(WP_E_REMOVED, -48, WP_CLASS_CALLER, "removed",                                                         \
        "this device was removed; ask your administrator for a new enrolment link")                          \
    X(WP_E_FEATURE_LEVEL, -49, WP_CLASS_CALLER, "feature-level",                                             \
        "the cluster's feature level is too low for this; its upgrade must be finished first")               \
    X(WP_E_NOT_TEXT, -50, WP_CLASS_CALLER, "not-text",                                                       \
        "a person can receive only text; the body is binary or its charset is not supported")                \
    X(WP_E_DEACTIVATED, -51, WP_CLASS_CALLER, "deactivated",                                                 \
        "the user is deactivated; to give the name to somebody new, use enrol or user add with --reuse")     \
    X(WP_E_REASSIGNED, -52, WP_CLASS_CALLER, "reassigned",                                                   \
        "this name now belongs to someone else; send the message again only if it is meant for them")        \
    X(WP_E_PIN_REQUIRED, -53, WP_CLASS_CALLER, "pin-required", "your organisation requires a PIN") \
    X(WP_E_UNKNOWN_DEVICE, -54, WP_CLASS_CALLER, "unknown-device",                                           \
        "the server does not know this device; if this lasts, ask your administrator for a new enrolment link") \
    X(WP_E_SHARE_LOST, -55, WP_CLASS_CALLER, "share-lost",                                                   \
        "the server was restored without the key for this PIN; ask your administrator for a link to enrol again")\
    X(WP_E_HELD, -56, WP_CLASS_RETRY, "held",                                                                \
        "this device is on hold after a restore; ask your administrator to release it")                 \
    X(WP_E_REJECTED, -57, WP_CLASS_CALLER, "rejected", "the recipient's system rejected the message")        \
    X(WP_E_GROUP_LIMIT, -58, WP_CLASS_CALLER, "group-limit", "too many groups have been started") \
    X(WP_E_VACANT, -59, WP_CLASS_CALLER, "vacant", "nobody who can be reached holds the role or stands in for it") \
    X(WP_E_RECALLED, -60, WP_CLASS_CALLER, "recalled", "the sender has taken the message back")

enum wp_error {
    WP_OK = 0,
#define X(name, number, class, slug, text) name = number,
    WP_ERROR_TABLE(X)
#undef X
};

/* Text of `error`, lower case, no full stop; "ok" for WP_OK, "unknown error" for a number not in the table. */
const char *wp_error_text(int error);

/* Stable word for `error` ("mailbox-full"); "ok" for WP_OK, "unknown" for a number not in the table. */
const char *wp_error_slug(int error);

/* Error with the stable word `slug` of `size` bytes; WP_OK when there is none. */
int wp_error_find(const char *slug, size_t size);

/* Class of `error`; WP_CLASS_FATAL for a number not in the table. WP_OK has no class and must not be asked. */
enum wp_error_class wp_error_class(int error);

#endif
