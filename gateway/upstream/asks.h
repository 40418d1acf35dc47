/* Questions of devices that wait for an answer (docs/developer/device.md, "RPCs"): brought to the shard that
 * knows, again when its leader changes or has no answer yet, and given up in time. No I/O, no clock. One
 * thread. */
#ifndef WP_GATEWAY_ASKS_H
#define WP_GATEWAY_ASKS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "proto/schema.h"

#define WP_ASKS_MAX 8192u
#define WP_ASK_QUESTION_MAX (16u * 1024)
#define WP_ASK_LINK_MAX (512u * 1024) /* The RPCs "link" and "act" carry messages, which may have photos. */
#define WP_ASK_CORRELATION_MAX 64u
#define WP_ASK_WAIT_MS 5000u /* then the device asks again by itself */
#define WP_ASK_RETRY_MS 100u /* pause after a shard that could not answer */

struct wp_asks;

/* WP_E_NOMEM. */
int wp_asks_create(struct wp_asks **ret_asks);
void wp_asks_destroy(struct wp_asks **asks);

struct wp_question {
    uint64_t owner; /* session; comes back in the answer */
    uint32_t shard;
    const char *user; /* who asks, as `device`; borrowed until wp_asks_forget */
    const char *device;
    const char *method; /* static text */
    struct wp_slice question;
    struct wp_slice correlation;
    bool is_large; /* It may have up to WP_ASK_LINK_MAX bytes. */
};

/* What to tell the device. `correlation` is borrowed until the next call on `asks`, `payload` from the reply.
 */
struct wp_answer {
    uint64_t owner;
    const char *method;
    struct wp_slice correlation;
    int error;
    struct wp_slice payload;
};

/* Copies the question. WP_OK, WP_E_FULL, WP_E_TOO_LARGE, WP_E_NOMEM. */
int wp_asks_add(struct wp_asks *asks, const struct wp_question *question, uint64_t now_ms);

/* Calls `send` for each question that no router has now; WP_OK: the link took it. */
void wp_asks_pump(
    struct wp_asks *asks, uint64_t now_ms, int (*send)(void *context, const Wp__Ask *ask), void *context);

/* A router answered. True: *ret_answer is for the device. False: it is asked again, or nobody waits. */
bool wp_asks_reply(
    struct wp_asks *asks, const Wp__AskReply *reply, uint64_t now_ms, struct wp_answer *ret_answer);
/* Shard of the question with this ticket; 0: none waits for it. */
uint32_t wp_asks_shard_of(const struct wp_asks *asks, uint64_t ticket);

/* The shard's leader changed: all of its questions are to be asked again. */
void wp_asks_shard_lost(struct wp_asks *asks, uint32_t shard);
/* Gives up one that waited too long; false when there is none (left). */
bool wp_asks_give_up(struct wp_asks *asks, uint64_t now_ms, struct wp_answer *ret_answer);
/* The device is gone. */
void wp_asks_forget(struct wp_asks *asks, uint64_t owner);

uint32_t wp_asks_count(const struct wp_asks *asks);

#endif
