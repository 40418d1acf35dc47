/* What every adapter turns a sender's message into, and what it gets back. Pure. */
#ifndef WP_BRIDGE_CORE_PAGE_H
#define WP_BRIDGE_CORE_PAGE_H

#include <jansson.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "proto/address.h"
#include "proto/envelope.pb-c.h"
#include "proto/uuid.h"

#define WP_BRIDGE_TEXT_SIZE_MAX 16384u
#define WP_BRIDGE_CANDIDATES_MAX 8u
#define WP_BRIDGE_RECIPIENTS_MAX 16u /* Of one JSON or WCTP request. Each gets its own page. */
#define WP_BRIDGE_CANDIDATE_SIZE_MAX 128u
#define WP_BRIDGE_CONTEXT_SIZE_MAX 512u
#define WP_BRIDGE_BATCH_MAX 1000u /* Pages that share one answer. As many conditional ones may join them. */
#define WP_BRIDGE_KEY_TEXT_SIZE 33u

enum wp_bridge_action {
    WP_BRIDGE_SEND,
    WP_BRIDGE_CANCEL,  /* Ends the open page with `alert_key`. It succeeds if there is none. */
    WP_BRIDGE_RESOLVE, /* Has the outcome that a page to `to` would have, but sends nothing. */
    WP_BRIDGE_ASK,     /* The RPC `method` (docs/reference/mqtt-pages.md), with `text` as its JSON. */
};

/* What makes a page a later report of earlier pages (docs/integrator/corrections.md, "Later reports"). */
struct wp_bridge_link {
    struct wp_slice key;    /* Of any size. Without it, the others do not count. */
    struct wp_slice report; /* Of any size. The pages of one report share it. */
    uint64_t time_s;        /* When the report was issued; 0: unknown. */
    bool corrects;          /* The page corrects or withdraws something in the earlier reports. */
    /* The page is sent only if its key has an earlier page in `earlier_lane` or above, and first to that
     * page's address. Otherwise it is accepted without an ID. */
    bool is_conditional;
    Wp__Lane earlier_lane;
};

/* The slices are borrowed. Those that are not needed are empty. */
struct wp_bridge_page {
    enum wp_bridge_action action;
    Wp__Lane lane;
    uint32_t ttl_s; /* 0 is the cluster's default. */
    /* Aliases or addresses. The first usable one gets the page; without one, the sender's fallback does. */
    struct wp_slice to[WP_BRIDGE_CANDIDATES_MAX];
    unsigned to_count;
    struct wp_slice text; /* UTF-8. */
    /* The sender's own ID, of any size. Without it, a repeat is a new page. */
    struct wp_slice repeat_key;
    /* What a repeat has in common with the first, if that is not the text. `to` and `lane` always count. */
    struct wp_slice repeat_content;
    struct wp_slice alert_key; /* Of any size. A page replaces the sender's open page with this key. */
    /* What `alert_key` was in release 0.4.0, if that differs. It is used while the cluster has a page with
     * it. */
    struct wp_slice former_alert_key;
    uint64_t alert_time_s;     /* When the condition began or, in a cancel, ended. 0: unknown. */
    bool is_update;            /* It corrects nothing in the page that it replaces. */
    bool is_follow_up;         /* `alert_time_s` is when the condition, which began earlier, was observed. */
    struct wp_slice condition; /* What is wrong, without readings. Of any size. */
    uint8_t severity;          /* How bad that is, from 0 to 9. */
    /* The page says only that the condition of this alert key lasts. It is a repeat unless that changed. */
    struct wp_slice continues;
    struct wp_bridge_link link;
    struct wp_slice context; /* UTF-8 that the cluster stores and returns with states. No patient data. */
    struct wp_slice log_id;  /* The protocol's message ID, for the log. No patient data. */
    const char *method;      /* A string literal. */
    bool polled;             /* Its state changes are kept for a sender with wctp_polling. */
};

enum wp_bridge_verdict {
    WP_BRIDGE_PENDING,  /* Adapters never see this. */
    WP_BRIDGE_ACCEPTED, /* The cluster has committed it, or answered the question. */
    WP_BRIDGE_REFUSED,  /* Repeating it is useless. */
    WP_BRIDGE_DEFERRED, /* The sender must repeat it. It may have been accepted. */
};

struct wp_bridge_outcome {
    enum wp_bridge_verdict verdict;
    int error;
    const char *reason;         /* A static sentence about the error, without anything of the message. */
    char id[WP_UUID_TEXT_SIZE]; /* Of an accepted page; of the first one for a repeat. */
    char to[WP_ADDRESS_SIZE];   /* The address that was chosen. */
    char warning[16];           /* The PUBACK's wp-warning, or empty. */
    bool repeat, fallback;
    bool passed_on; /* The mailbox is full, and the cluster escalates the page. */
    bool cancelled; /* It answers a cancellation, so it has no ID or address. */
    json_t *reply;  /* To a question. The outcome owns it. */
};

/* The outcome of `error`: DEFERRED or REFUSED by its class. `reason` may be NULL for the error's own text. */
struct wp_bridge_outcome wp_bridge_failure(int error, const char *reason);

/* The outcome that decides a common answer: the first DEFERRED, else the first REFUSED, else the first. */
const struct wp_bridge_outcome *wp_bridge_worst(const struct wp_bridge_outcome *outcomes, size_t count);

bool wp_bridge_context_is_valid(struct wp_slice context);

/* PENDING if the page is within the limits above and has what its action needs; otherwise its refusal. */
struct wp_bridge_outcome wp_bridge_page_check(const struct wp_bridge_page *page);

/* Makes composed text fit for a page: invalid UTF-8 and control characters other than LF and tab become
 * spaces, CR LF becomes LF, outer white space goes, passwords in URLs are masked, and what exceeds the limit
 * is replaced by a note. */
void wp_bridge_text_finish(struct wp_buffer *text);

/* A hash of the parts in hexadecimal, for repeat keys and alert keys. It must be the same in every release.
 */
void wp_bridge_key_make(const struct wp_slice *parts, size_t count, char ret_text[WP_BRIDGE_KEY_TEXT_SIZE]);

/* Ignores letter case. */
bool wp_bridge_lane_parse(struct wp_slice name, Wp__Lane *ret_lane);
const char *wp_bridge_lane_name(Wp__Lane lane);

#endif
