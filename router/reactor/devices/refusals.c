/* Why: a record that somebody outside can cause must not push the administrators' records out of the chain.
 *
 * 1. A row stands for one user, action and outcome. It is due at once, then after 1, 2, 4 ... 64 minutes
 * while more comes. It is quiet when nothing came until then, and goes 64 minutes later: who tries less often
 * than the pause is the same one still.
 * 2. Records cost tokens: 100 at once, then one every two minutes. What needs neither a link nor a key leaves
 * half of tokens and rows to the rest. What finds no token waits, counted.
 * 3. The last rows are for those without a row of their own, so that each refusal is counted in one.
 * 4. Who needs room takes a quiet row with its pause: more users than rows, in turn, make no more records. */
#include "router/reactor/devices/refusals.h"

#include <stdlib.h>
#include <string.h>

#define ROWS_MAX 64u
#define ROWS_NAMED_MAX 48u /* of users; more than there are actions with outcomes is left */
#define ROWS_GUESSED_MAX 24u
#define TOKENS_MAX 100u
#define TOKENS_KEPT 50u
#define TOKEN_MS (2u * 60 * 1000)
#define PAUSE_MIN_MS (60u * 1000)
#define PAUSE_MAX_MS (64u * PAUSE_MIN_MS)

struct row {
    struct wp_refusal refusal;
    uint64_t due_ms;
    uint64_t pause_ms; /* after the next record */
};

struct wp_refusals {
    struct row rows[ROWS_MAX];
    uint32_t count;
    uint32_t tokens;
    uint64_t refilled_ms; /* 0 = not begun */
};

struct wp_refusals *wp_refusals_create(void)
{
    struct wp_refusals *refusals = calloc(1, sizeof *refusals);
    if (refusals) {
        refusals->tokens = TOKENS_MAX;
    }
    return refusals;
}

void wp_refusals_destroy(struct wp_refusals **refusals)
{
    free(*refusals);
    *refusals = NULL;
}

static struct row *row_find(struct wp_refusals *refusals, const struct wp_refusal *refusal, const char *user)
{
    for (uint32_t i = 0; i < refusals->count; i++) {
        const struct wp_refusal *known = &refusals->rows[i].refusal;
        if (strcmp(known->user, user) == 0 && strcmp(known->action, refusal->action) == 0 &&
            strcmp(known->outcome, refusal->outcome) == 0) {
            return &refusals->rows[i];
        }
    }
    return NULL;
}

static struct row *row_add(struct wp_refusals *refusals, uint64_t now_ms)
{
    if (refusals->count == ROWS_MAX) {
        return NULL;
    }
    struct row *row = &refusals->rows[refusals->count++];
    *row = (struct row){.due_ms = now_ms, .pause_ms = PAUSE_MIN_MS};
    return row;
}

static bool row_quiet(const struct row *row, uint64_t now_ms)
{
    return now_ms >= row->due_ms && row->refusal.times == 0;
}

/* A row for one more user: a new one, else the one that is quiet for longest. NULL: there is none. */
static struct row *row_add_named(struct wp_refusals *refusals, uint64_t now_ms, bool proved)
{
    struct row *quiet = NULL;
    uint32_t named = 0, guessed = 0;
    for (uint32_t i = 0; i < refusals->count; i++) {
        struct row *row = &refusals->rows[i];
        if (!row->refusal.user[0]) {
            continue;
        }
        named++;
        guessed += !row->refusal.proved;
        bool free = row_quiet(row, now_ms) && (proved || !row->refusal.proved);
        quiet = free && (!quiet || row->due_ms < quiet->due_ms) ? row : quiet;
    }
    if (named < ROWS_NAMED_MAX && (proved || guessed < ROWS_GUESSED_MAX)) {
        return row_add(refusals, now_ms);
    }
    if (quiet) {
        *quiet = (struct row){.due_ms = now_ms, .pause_ms = quiet->pause_ms};
    }
    return quiet;
}

void wp_refusals_note(struct wp_refusals *refusals, uint64_t now_ms, const struct wp_refusal *refusal)
{
    struct row *row = row_find(refusals, refusal, refusal->user);
    if (!row && refusal->user[0]) {
        row = row_add_named(refusals, now_ms, refusal->proved);
    }
    bool named = row && refusal->user[0];
    row = row ? row : row_find(refusals, refusal, "");
    row = row ? row : row_add(refusals, now_ms);
    if (!row) {
        return;
    }
    uint64_t times = row->refusal.times;
    row->refusal = *refusal;
    row->refusal.times = times + 1;
    if (!named) {
        row->refusal.user[0] = row->refusal.device[0] = '\0';
    }
}

static void tokens_refill(struct wp_refusals *refusals, uint64_t now_ms)
{
    if (refusals->tokens == TOKENS_MAX || refusals->refilled_ms == 0) {
        refusals->refilled_ms = now_ms;
    }
    while (refusals->tokens < TOKENS_MAX && now_ms >= refusals->refilled_ms + TOKEN_MS) {
        refusals->tokens++;
        refusals->refilled_ms += TOKEN_MS;
    }
}

bool wp_refusals_next(struct wp_refusals *refusals, uint64_t now_ms, struct wp_refusal *ret_refusal)
{
    tokens_refill(refusals, now_ms);
    for (uint32_t i = 0; i < refusals->count;) {
        struct row *row = &refusals->rows[i];
        if (row_quiet(row, now_ms) && now_ms >= row->due_ms + PAUSE_MAX_MS) {
            *row = refusals->rows[--refusals->count];
            continue;
        }
        if (now_ms >= row->due_ms && row->refusal.times > 0 &&
            refusals->tokens > (row->refusal.proved ? 0 : TOKENS_KEPT)) {
            refusals->tokens--;
            *ret_refusal = row->refusal;
            row->refusal.times = 0;
            row->due_ms = now_ms + row->pause_ms;
            row->pause_ms = row->pause_ms < PAUSE_MAX_MS ? 2 * row->pause_ms : PAUSE_MAX_MS;
            return true;
        }
        i++;
    }
    return false;
}
