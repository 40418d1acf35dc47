/* What became of each message of a run. Messages are kept in blocks of 1,024 numbers; a block is forgotten 60
 * s after the last of its messages was done (accepted, and with every recipient). So memory follows what is
 * open: 48 bytes a message, 8 more a recipient of a team; a block that was forgotten leaves 24 bytes. One
 * thread. */
#ifndef WP_CHECK_LEDGER_H
#define WP_CHECK_LEDGER_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/uuid.h"

#define WP_LEDGER_KEPT_MS 60000u

/* What one device has of a message. */
struct wp_ledger_copy {
    uint32_t connection; /* of the device, the last one on which it came */
    uint16_t place;      /* where it stood in the mailbox; 0 = not told */
    bool here;
};

struct wp_ledger_copies {
    uint32_t missing;
    struct wp_ledger_copy rows[];
};

enum wp_ledger_state {
    WP_LEDGER_NONE, /* nobody sent it */
    WP_LEDGER_SENT, /* no answer yet */
    WP_LEDGER_ACCEPTED,
    WP_LEDGER_REFUSED,
    WP_LEDGER_UNKNOWN,
};

/* Times are milliseconds since the first record. */
struct wp_ledger_message {
    uint8_t id[WP_UUID_SIZE];
    uint32_t submitted_ms;
    uint32_t accepted_ms; /* at the latest then: it was answered, or came; 0 = neither */
    uint32_t ttl_s;
    uint32_t sender;
    uint32_t address;
    uint16_t sender_connection; /* low bits of the one on which it was first sent */
    uint8_t lane;
    uint8_t state : 4;       /* enum wp_ledger_state */
    uint8_t resent : 1;      /* answered on a later connection */
    uint8_t asked_again : 1; /* after an answer that left it open */
    uint8_t many : 1;        /* `copies` holds, else `copy` */
    union {
        struct wp_ledger_copy copy;
        struct wp_ledger_copies *copies; /* one row per device of the address */
    };
};

struct wp_ledger;

struct wp_ledger *wp_ledger_create(void); /* NULL: out of memory */
void wp_ledger_destroy(struct wp_ledger **ledger);

/* The place of message `number`, made when its block is new, in state NONE until the caller fills it.
 * WP_E_NOMEM; WP_E_EXISTS: the block was forgotten, all its numbers are used. */
int wp_ledger_add(struct wp_ledger *ledger, uint64_t number, struct wp_ledger_message **ret_message);

/* NULL: never sent, or *ret_forgotten. */
struct wp_ledger_message *wp_ledger_find(struct wp_ledger *ledger, uint64_t number, bool *ret_forgotten);

/* Nothing more is expected of it. Once a message. */
void wp_ledger_done(struct wp_ledger *ledger, uint64_t number, uint32_t now_ms);

/* Forgets the blocks whose time has come. */
void wp_ledger_forget(struct wp_ledger *ledger, uint32_t now_ms);

/* Calls `visit` for each message that is kept, by number. WP_OK or WP_E_NOMEM. */
int wp_ledger_visit(struct wp_ledger *ledger,
    void (*visit)(void *context, uint64_t number, struct wp_ledger_message *message), void *context);

#endif
