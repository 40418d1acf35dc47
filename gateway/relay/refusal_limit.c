/* Each gateway reports a sender's count at most once a second, also after the connection has ended. It
 * remembers a hash of each refused message, so it does not pass a retry on, and sets Header.passed_on where
 * the shard would.
 *
 * 1. A sender has an entry while its minute lasts or it has counts without a confirmed report.
 * 2. Counts are kept by recipient, whose shard drops those for an integration. The last tally is for any. */
#include "gateway/relay/refusal_limit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/names.h"
#include "proto/address.h"

#define MINUTE_MS 60000U
#define TALLIES 16U
#define REMEMBERED 16384U

struct tally {
    char recipient[WP_NAME_SIZE_MAX + 1];
    uint32_t count;
};

struct sender {
    LIST_ENTRY(sender) link;
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    uint64_t minute_ends_ms;
    uint32_t passed[2]; /* In this minute: below STAT, and STAT. */
    uint64_t due_ms;    /* Of the next report. */
    uint32_t reporting; /* So many of the first tally are in a report without an answer. */
    uint32_t tally_count;
    struct tally tallies[TALLIES]; /* In the order of their reports. */
};

struct wp_refusal_limit {
    struct wp_names by_user;
    LIST_HEAD(, sender) senders;
    struct remembered {
        uint64_t key;
        uint64_t until_ms;
    } remembered[REMEMBERED]; /* By key; a newer one displaces an older. */
};

static struct wp_slice sender_key(const void *sender)
{
    return wp_text_slice(((const struct sender *)sender)->user);
}

int wp_refusal_limit_create(struct wp_refusal_limit **ret_limit)
{
    struct wp_refusal_limit *limit = calloc(1, sizeof *limit);
    if (!limit) {
        return WP_E_NOMEM;
    }
    wp_names_init(&limit->by_user, sender_key);
    *ret_limit = limit;
    return WP_OK;
}

void wp_refusal_limit_destroy(struct wp_refusal_limit **limit)
{
    if (!*limit) {
        return;
    }
    for (uint32_t i = 0; i < (*limit)->by_user.capacity; i++) {
        free((*limit)->by_user.slots[i].object);
    }
    wp_names_fini(&(*limit)->by_user);
    free(*limit);
    *limit = NULL;
}

bool wp_refusal_limit_knows(const struct wp_refusal_limit *limit, uint64_t key, uint64_t now_ms)
{
    const struct remembered *slot = &limit->remembered[key % REMEMBERED];
    return slot->key == key && now_ms < slot->until_ms;
}

void wp_refusal_limit_remember(struct wp_refusal_limit *limit, uint64_t key, uint64_t now_ms)
{
    if (!wp_refusal_limit_knows(limit, key, now_ms)) {
        limit->remembered[key % REMEMBERED] = (struct remembered){key, now_ms + WP_REFUSED_MEMORY_MS};
    }
}

/* Returns NULL when out of memory. */
static struct sender *sender_get(struct wp_refusal_limit *limit, const char *user)
{
    uint64_t hash = wp_names_hash(wp_text_slice(user));
    struct sender *sender = wp_names_find(&limit->by_user, wp_text_slice(user), hash);
    if (sender) {
        return sender;
    }
    sender = calloc(1, sizeof *sender);
    if (!sender) {
        return NULL;
    }
    (void)snprintf(sender->user, sizeof sender->user, "%s", user);
    if (wp_names_insert(&limit->by_user, sender, hash)) {
        free(sender);
        return NULL;
    }
    LIST_INSERT_HEAD(&limit->senders, sender, link);
    return sender;
}

bool wp_refusal_limit_admit(struct wp_refusal_limit *limit, const char *user, bool is_stat, uint64_t now_ms)
{
    struct sender *sender = sender_get(limit, user);
    if (!sender) {
        return true;
    }
    if (now_ms >= sender->minute_ends_ms) {
        sender->minute_ends_ms = now_ms + MINUTE_MS;
        memset(sender->passed, 0, sizeof sender->passed);
    }
    if (sender->passed[is_stat] == (is_stat ? WP_REFUSED_STATS_PASSED_MAX : WP_REFUSED_PASSED_MAX)) {
        return false;
    }
    sender->passed[is_stat]++;
    return true;
}

static void tally_add(struct sender *sender, const char *recipient, uint32_t count)
{
    uint32_t index = 0;
    while (index < sender->tally_count && strcmp(sender->tallies[index].recipient, recipient) != 0) {
        index++;
    }
    if (index == TALLIES) {
        index--;
        sender->tallies[index].recipient[0] = '\0';
    } else if (index == sender->tally_count) {
        sender->tallies[sender->tally_count++].count = 0;
        (void)snprintf(
            sender->tallies[index].recipient, sizeof sender->tallies[0].recipient, "%s", recipient);
    }
    sender->tallies[index].count += count;
}

void wp_refusal_limit_count(
    struct wp_refusal_limit *limit, const struct wp_refusal_report *report, uint64_t now_ms)
{
    WP_ASSERT(report->count > 0);
    struct sender *sender = sender_get(limit, report->user);
    if (!sender) {
        return;
    }
    if (sender->tally_count == 0) {
        sender->due_ms = now_ms + WP_REFUSED_REPORT_MS;
    }
    (void)snprintf(sender->device, sizeof sender->device, "%s", report->device);
    tally_add(sender, report->recipient, report->count);
}

void wp_refusal_limit_report(
    struct wp_refusal_limit *limit, wp_refusal_reporter *send, void *context, uint64_t now_ms)
{
    struct sender *next;
    for (struct sender *sender = LIST_FIRST(&limit->senders); sender; sender = next) {
        next = LIST_NEXT(sender, link);
        if (sender->tally_count == 0 && now_ms >= sender->minute_ends_ms) {
            wp_names_remove(&limit->by_user, sender, wp_names_hash(sender_key(sender)));
            LIST_REMOVE(sender, link);
            free(sender);
        } else if (sender->tally_count > 0 && !sender->reporting && now_ms >= sender->due_ms) {
            const struct tally *first = &sender->tallies[0];
            const struct wp_refusal_report report = {
                sender->user, sender->device, first->recipient, first->count};
            sender->reporting = send(context, &report) == WP_OK ? report.count : 0;
        }
    }
}

void wp_refusal_limit_reported(
    struct wp_refusal_limit *limit, struct wp_slice user, int error, uint64_t now_ms)
{
    struct sender *sender = wp_names_find(&limit->by_user, user, wp_names_hash(user));
    WP_ASSERT(sender && sender->reporting > 0 && sender->tally_count > 0);
    struct tally first = sender->tallies[0];
    sender->tally_count--;
    memmove(sender->tallies, sender->tallies + 1, sender->tally_count * sizeof first);
    if (error && wp_error_class(error) == WP_CLASS_RETRY) {
        first.recipient[0] = '\0'; /* Its shard may be the one that is down, so the sender's is tried. */
    } else {
        first.count -= sender->reporting;
    }
    if (first.count > 0) {
        tally_add(sender, first.recipient, first.count);
    }
    sender->reporting = 0;
    sender->due_ms = now_ms + WP_REFUSED_REPORT_MS;
}
