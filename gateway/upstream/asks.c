/*   1. Every question is in `all`, in the order of arrival; those that no router has are in `unsent` as well,
 * with ticket 0.
 *   2. Each sending has a ticket of its own, so an answer to an earlier one is known as such. Its lower half
 * is the slot of the question.
 *   3. The question that gave the last answer lives until the next call, since the answer borrows from it. */
#include "gateway/upstream/asks.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/error.h"

struct ask {
    TAILQ_ENTRY(ask) next;
    TAILQ_ENTRY(ask) unsent_next;
    struct wp_question question; /* its slices point behind the struct */
    uint64_t since_ms;
    uint64_t retry_ms;
    uint64_t ticket;
    uint32_t slot;
    uint8_t data[];
};

#define LARGE_BYTES_MAX (32u << 20) /* A large question waits while the open ones have this size. */

struct wp_asks {
    TAILQ_HEAD(, ask) all;
    TAILQ_HEAD(, ask) unsent;
    struct ask *answered;
    size_t bytes;
    uint32_t count;
    uint32_t sendings;
    uint32_t slot_hint; /* where to look for a free one */
    struct ask *slots[WP_ASKS_MAX];
};

int wp_asks_create(struct wp_asks **ret_asks)
{
    struct wp_asks *asks = calloc(1, sizeof *asks);
    if (!asks) {
        return WP_E_NOMEM;
    }
    TAILQ_INIT(&asks->all);
    TAILQ_INIT(&asks->unsent);
    *ret_asks = asks;
    return WP_OK;
}

static void answered_free(struct wp_asks *asks)
{
    free(asks->answered);
    asks->answered = NULL;
}

static void ask_remove(struct wp_asks *asks, struct ask *ask)
{
    TAILQ_REMOVE(&asks->all, ask, next);
    if (ask->ticket == 0) {
        TAILQ_REMOVE(&asks->unsent, ask, unsent_next);
    }
    asks->slots[ask->slot] = NULL;
    asks->slot_hint = ask->slot;
    asks->count--;
    asks->bytes -= ask->question.question.size;
    answered_free(asks);
    asks->answered = ask;
}

void wp_asks_destroy(struct wp_asks **asks)
{
    if (!*asks) {
        return;
    }
    struct ask *ask;
    while ((ask = TAILQ_FIRST(&(*asks)->all))) {
        ask_remove(*asks, ask);
    }
    answered_free(*asks);
    free(*asks);
    *asks = NULL;
}

static uint32_t slot_take(struct wp_asks *asks)
{
    WP_ASSERT(asks->count < WP_ASKS_MAX);
    while (asks->slots[asks->slot_hint]) {
        asks->slot_hint = (asks->slot_hint + 1) % WP_ASKS_MAX;
    }
    return asks->slot_hint;
}

int wp_asks_add(struct wp_asks *asks, const struct wp_question *question, uint64_t now_ms)
{
    struct wp_slice asked = question->question, correlation = question->correlation;
    if (asked.size > (question->is_large ? WP_ASK_LINK_MAX : WP_ASK_QUESTION_MAX) ||
        correlation.size > WP_ASK_CORRELATION_MAX) {
        return WP_E_TOO_LARGE;
    }
    if (asked.size > WP_ASK_QUESTION_MAX && asks->bytes + asked.size > LARGE_BYTES_MAX) {
        return WP_E_UNAVAILABLE;
    }
    if (asks->count == WP_ASKS_MAX) {
        return WP_E_FULL;
    }
    struct ask *ask = malloc(sizeof *ask + asked.size + correlation.size);
    if (!ask) {
        return WP_E_NOMEM;
    }
    *ask = (struct ask){.question = *question, .since_ms = now_ms, .slot = slot_take(asks)};
    if (asked.size > 0) {
        memcpy(ask->data, asked.data, asked.size);
    }
    if (correlation.size > 0) {
        memcpy(ask->data + asked.size, correlation.data, correlation.size);
    }
    ask->question.question.data = ask->data;
    ask->question.correlation.data = ask->data + asked.size;
    asks->slots[ask->slot] = ask;
    TAILQ_INSERT_TAIL(&asks->all, ask, next);
    TAILQ_INSERT_TAIL(&asks->unsent, ask, unsent_next);
    asks->count++;
    asks->bytes += asked.size;
    return WP_OK;
}

void wp_asks_pump(
    struct wp_asks *asks, uint64_t now_ms, int (*send)(void *context, const Wp__Ask *ask), void *context)
{
    struct ask *next;
    for (struct ask *ask = TAILQ_FIRST(&asks->unsent); ask; ask = next) {
        next = TAILQ_NEXT(ask, unsent_next);
        if (now_ms < ask->retry_ms) {
            continue;
        }
        uint64_t sending = asks->sendings + 1 ? asks->sendings + 1 : 1;
        Wp__Ask frame = WP__ASK__INIT;
        frame.ticket = sending << 32 | ask->slot;
        frame.shard = ask->question.shard;
        frame.user = (char *)(uintptr_t)ask->question.user;
        frame.device = (char *)(uintptr_t)ask->question.device;
        frame.method = (char *)(uintptr_t)ask->question.method;
        frame.question = (ProtobufCBinaryData){ask->question.question.size, ask->data};
        if (send(context, &frame) == WP_OK) {
            asks->sendings = (uint32_t)sending;
            ask->ticket = frame.ticket;
            TAILQ_REMOVE(&asks->unsent, ask, unsent_next);
        }
    }
}

static struct ask *ticket_find(const struct wp_asks *asks, uint64_t ticket)
{
    uint32_t slot = (uint32_t)ticket;
    struct ask *ask = slot < WP_ASKS_MAX ? asks->slots[slot] : NULL;
    return ask && ask->ticket != 0 && ask->ticket == ticket ? ask : NULL;
}

uint32_t wp_asks_shard_of(const struct wp_asks *asks, uint64_t ticket)
{
    const struct ask *ask = ticket_find(asks, ticket);
    return ask ? ask->question.shard : 0;
}

static void ask_again(struct wp_asks *asks, struct ask *ask, uint64_t retry_ms)
{
    ask->retry_ms = retry_ms;
    if (ask->ticket != 0) {
        ask->ticket = 0;
        TAILQ_INSERT_TAIL(&asks->unsent, ask, unsent_next);
    }
}

static void answer_fill(struct wp_asks *asks, struct ask *ask, int error, struct wp_answer *answer)
{
    *answer = (struct wp_answer){.owner = ask->question.owner,
        .method = ask->question.method,
        .correlation = ask->question.correlation,
        .error = error};
    ask_remove(asks, ask);
}

bool wp_asks_reply(
    struct wp_asks *asks, const Wp__AskReply *reply, uint64_t now_ms, struct wp_answer *ret_answer)
{
    struct ask *ask = ticket_find(asks, reply->ticket);
    if (!ask) {
        return false;
    }
    if (reply->error == WP_E_NOT_LEADER || reply->error == WP_E_UNAVAILABLE) {
        ask_again(asks, ask, now_ms + WP_ASK_RETRY_MS);
        return false;
    }
    answer_fill(asks, ask, reply->error, ret_answer);
    ret_answer->payload = wp_slice(reply->answer.data, reply->error ? 0 : reply->answer.len);
    return true;
}

void wp_asks_shard_lost(struct wp_asks *asks, uint32_t shard)
{
    struct ask *ask;
    TAILQ_FOREACH(ask, &asks->all, next)
    {
        if (ask->question.shard == shard) {
            ask_again(asks, ask, 0);
        }
    }
}

bool wp_asks_give_up(struct wp_asks *asks, uint64_t now_ms, struct wp_answer *ret_answer)
{
    struct ask *oldest = TAILQ_FIRST(&asks->all);
    if (!oldest || now_ms - oldest->since_ms < WP_ASK_WAIT_MS) {
        return false;
    }
    answer_fill(asks, oldest, WP_E_UNAVAILABLE, ret_answer);
    return true;
}

void wp_asks_forget(struct wp_asks *asks, uint64_t owner)
{
    struct ask *next;
    for (struct ask *ask = TAILQ_FIRST(&asks->all); ask; ask = next) {
        next = TAILQ_NEXT(ask, next);
        if (ask->question.owner == owner) {
            ask_remove(asks, ask);
        }
    }
}

uint32_t wp_asks_count(const struct wp_asks *asks)
{
    return asks->count;
}
