/* 1. An item is in exactly one queue, and also in `ages` until it has its outcome.
 * 2. A publish that has timed out stays in `sent`, without a batch, until its PUBACK or the end of its
 *    connection. It is never sent on another one, because its sender has been told to repeat it.
 * 3. Connections are written only from the idle handler, so that one write carries a whole turn's pages, and
 *    a batch's `done` may submit more. */
#include "bridge/cluster/submitter.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/metric.h"
#include "bridge/cluster/login.h"
#include "bridge/cluster/wire.h"
#include "bridge/core/report.h"

#define QUESTIONS_OPEN_MAX 24u /* A gateway takes 32 on one connection. */
#define HEARD_EVERY_MS 1000u
#define RETRY_MS 1000u
#define MINUTE_MS 60000
#define ALERT_KEY offsetof(struct wp_bridge_wire, alert_key)
#define LINK_KEY offsetof(struct wp_bridge_wire, link_key)

TAILQ_HEAD(item_queue, item);

struct item {
    TAILQ_ENTRY(item) queued, aged;
    struct item_queue *queue;
    struct channel *channel;
    struct wp_bridge_wire *wire;
    struct wp_bridge_batch *batch;
    struct wp_bridge_outcome *outcome;
    uint64_t number, started_us;
    size_t log_id_size;
    uint8_t log_id[WP_REPORT_ID_SIZE_MAX];
};

/* One connection of a sender. */
struct channel {
    struct wp_bridge_login login;
    struct account *account;
    struct item_queue blocked; /* Behind an earlier page with the same alert key or link key. */
    struct item_queue resting; /* The cluster was unavailable. The timer sends them again. */
    struct item_queue pages, sent, questions, asked;
    unsigned page_count, question_count; /* Without an outcome. */
    unsigned asked_count;
};

struct account {
    struct wp_submitter *submitter;
    const struct wp_bridge_sender_config *config;
    struct channel channels[2]; /* The second is for STAT. */
    int64_t credit;             /* For per_minute_max. A page costs MINUTE_MS. */
    uint64_t credited_ms, heard_ms;
    bool heard_due;
    unsigned refused; /* Pages that the bridge itself has refused, of which the cluster is yet to hear. */
};

struct wp_submitter {
    struct wp_bridge_host host;
    const struct wp_bridge_config *config;
    uv_idle_t idle;
    uv_timer_t timer;
    struct item_queue ages; /* Oldest first. */
    uint64_t numbers;
    bool draining;
    struct account accounts[];
};

static void on_idle(uv_idle_t *idle);

static void flush_soon(struct wp_submitter *submitter)
{
    if (!uv_is_closing((uv_handle_t *)&submitter->idle)) {
        uv_idle_start(&submitter->idle, on_idle);
    }
}

/* `queue` is NULL to take it out of all. */
static void item_move(struct item *item, struct item_queue *queue, bool first)
{
    struct channel *channel = item->channel;
    if (item->queue) {
        TAILQ_REMOVE(item->queue, item, queued);
    }
    channel->asked_count += (queue == &channel->asked) - (item->queue == &channel->asked);
    item->queue = queue;
    if (queue && first) {
        TAILQ_INSERT_HEAD(queue, item, queued);
    } else if (queue) {
        TAILQ_INSERT_TAIL(queue, item, queued);
    }
}

static void item_free(struct item *item)
{
    item_move(item, NULL, false);
    free(item->wire);
    free(item);
}

/* The oldest item without an outcome that has this key of `item`, or NULL. The key is a member of its wire.
 */
static struct item *oldest_with(const struct item *item, size_t key_offset)
{
    const struct account *account = item->channel->account;
    const char *key = (const char *)item->wire + key_offset;
    if (!key[0]) {
        return NULL;
    }
    struct item *other = TAILQ_FIRST(&account->submitter->ages);
    while (other &&
           (other->channel->account != account || strcmp((const char *)other->wire + key_offset, key) != 0)) {
        other = TAILQ_NEXT(other, aged);
    }
    return other;
}

static bool follows(const struct item *item, size_t key_offset)
{
    const struct item *oldest = oldest_with(item, key_offset);
    return oldest && oldest != item;
}

/* Puts an item without an outcome into the queue of its next step. A STAT waits for no earlier report. */
static void item_advance(struct item *item)
{
    struct channel *channel = item->channel;
    struct item_queue *queue = &channel->pages;
    if (follows(item, ALERT_KEY) || (item->wire->publish.lane != WP__LANE__STAT && follows(item, LINK_KEY))) {
        queue = &channel->blocked;
    } else if (item->wire->method || item->wire->inquiry[0]) {
        queue = &channel->questions;
    }
    item_move(item, queue, false);
    flush_soon(channel->account->submitter);
}

static void next_unblock(const struct item *finished, size_t key_offset)
{
    struct item *next = oldest_with(finished, key_offset);
    if (next && next->queue == &next->channel->blocked) {
        item_advance(next);
    }
}

static void outcome_count(
    const struct account *account, struct wp_slice log_id, const struct wp_bridge_outcome *outcome)
{
    if (outcome->verdict == WP_BRIDGE_ACCEPTED) {
        wp_metric_add(WP_M_BRIDGE_ACCEPTED, 1);
        wp_metric_add(WP_M_BRIDGE_REPEATS, outcome->repeat);
        return;
    }
    bool refused = outcome->verdict == WP_BRIDGE_REFUSED;
    wp_metric_add(refused ? WP_M_BRIDGE_REFUSED : WP_M_BRIDGE_DEFERRED, 1);
    wp_bridge_report_page(
        refused ? WP_REPORT_REFUSED : WP_REPORT_DEFERRED, account->config->name, log_id, outcome->reason);
}

/* Whether a page is lost although it is only deferred. The cluster itself reports a full mailbox or a rate.
 */
static bool is_abandoned(const struct wp_bridge_batch *batch, const struct wp_bridge_outcome *outcome)
{
    return outcome->verdict == WP_BRIDGE_DEFERRED && outcome->error != WP_E_MAILBOX_FULL &&
           outcome->error != WP_E_RATE && wp_bridge_batch_is_unattended(batch);
}

static void abandoned_count(struct account *account, struct wp_slice log_id, const char *reason)
{
    wp_metric_add(WP_M_BRIDGE_ABANDONED, 1);
    wp_bridge_report_page(WP_REPORT_ABANDONED, account->config->name, log_id, reason);
    account->refused++;
    flush_soon(account->submitter);
}

static void batch_release(struct wp_bridge_batch *batch)
{
    if (--batch->pending == 0) {
        batch->done(batch);
    }
}

/* Gives an item its outcome. With `keep`, it stays in its queue. */
static void item_finish(struct item *item, struct wp_bridge_outcome outcome, bool keep)
{
    struct channel *channel = item->channel;
    struct wp_submitter *submitter = channel->account->submitter;
    struct wp_bridge_batch *batch = item->batch;
    struct wp_slice log_id = wp_slice(item->log_id, item->log_id_size);
    WP_ASSERT(batch && outcome.verdict != WP_BRIDGE_PENDING);
    *item->outcome = outcome;
    item->batch = NULL;
    TAILQ_REMOVE(&submitter->ages, item, aged);
    if (item->wire->method) {
        channel->question_count--;
        if (outcome.error && strcmp(item->wire->method, "resolve") == 0) { /* No page will follow. */
            outcome_count(channel->account, log_id, &outcome);
        }
    } else if (item->wire->is_conditional && outcome.verdict == WP_BRIDGE_ACCEPTED) {
        channel->page_count--; /* It was not needed. */
    } else {
        channel->page_count--;
        outcome_count(channel->account, log_id, &outcome);
        if (!item->wire->cancels && !item->wire->is_conditional && is_abandoned(batch, &outcome)) {
            abandoned_count(channel->account, log_id, outcome.reason);
        }
        if (outcome.verdict == WP_BRIDGE_ACCEPTED) {
            wp_bridge_report_accepted(
                channel->account->config->name, log_id, item->wire->publish.lane, &outcome);
        }
        wp_metric_observe_us(WP_H_BRIDGE_ANSWER, wp_clock_mono_us() - item->started_us);
    }
    next_unblock(item, ALERT_KEY);
    next_unblock(item, LINK_KEY);
    if (!keep) {
        item_free(item);
    }
    batch_release(batch);
}

/* Whether the sender of an item without an outcome would rather go on waiting than repeat it. */
static bool is_patient(const struct item *item)
{
    return !item->channel->account->submitter->draining &&
           wp_clock_mono_us() - item->started_us < (uint64_t)wp_bridge_batch_patience_ms(item->batch) * 1000;
}

static void on_timer(uv_timer_t *timer)
{
    struct wp_submitter *submitter = timer->data;
    uint32_t answer_ms = submitter->config->limits.answer_ms;
    uint64_t wait_ms = answer_ms;
    for (struct item *item = TAILQ_FIRST(&submitter->ages), *next; item; item = next) {
        next = TAILQ_NEXT(item, aged);
        uint64_t age_ms = (wp_clock_mono_us() - item->started_us) / 1000;
        if (age_ms < answer_ms) {
            wait_ms = MIN(wait_ms, answer_ms - age_ms);
            break;
        }
        struct channel *channel = item->channel;
        if (channel->login.up) { /* The gateway may be silently gone. */
            wp_device_urge(channel->login.device);
        }
        if (!is_patient(item)) {
            const char *reason =
                channel->login.up ? "the cluster did not answer in time" : "no gateway is reachable";
            item_finish(item, wp_bridge_failure(WP_E_UNAVAILABLE, reason), item->queue == &channel->sent);
            continue;
        }
        if (item->queue == &channel->resting) {
            item_advance(item);
        }
        flush_soon(submitter); /* That hastens a reconnection. */
        wait_ms = MIN(wait_ms, RETRY_MS);
    }
    if (!TAILQ_EMPTY(&submitter->ages)) {
        uv_timer_start(timer, on_timer, wait_ms, 0);
    }
}

/* Sends the waiting pages or questions for which the connection has room. */
static void queue_send(struct channel *channel, struct item_queue *from, struct item_queue *to)
{
    struct wp_connection *connection = wp_device_connection(channel->login.device);
    bool asks = to == &channel->asked;
    for (struct item *item = TAILQ_FIRST(from), *next;
        item && (!asks || channel->asked_count < QUESTIONS_OPEN_MAX); item = next) {
        next = TAILQ_NEXT(item, queued);
        struct wp_bridge_wire *wire = item->wire;
        wire->publish.user = item;
        int error;
        if (wire->inquiry[0]) {
            error = wp_connection_ask(connection, "previous", item->number, wp_text_slice(wire->inquiry));
        } else if (asks) {
            error = wp_connection_ask(connection, wire->method, item->number, wire->publish.body);
        } else {
            error = wp_connection_publish(connection, &wire->publish);
        }
        if (error == WP_E_FULL) {
            return;
        }
        if (error) {
            item_finish(item, wp_bridge_failure(error, NULL), false);
        } else {
            item_move(item, to, false);
        }
    }
}

/* The answer is not awaited. */
static void refused_report(struct account *account, struct wp_connection *connection)
{
    char question[32];
    (void)snprintf(question, sizeof question, "{\"count\":%u}", account->refused);
    if (wp_connection_ask(connection, "refused", ++account->submitter->numbers, wp_text_slice(question)) ==
        WP_OK) {
        account->refused = 0;
    }
}

static void channel_flush(struct channel *channel)
{
    struct wp_bridge_login *login = &channel->login;
    struct account *account = channel->account;
    if (!login->up) {
        if (login->device && channel->page_count + channel->question_count > 0) {
            wp_device_urge(login->device);
        }
        return;
    }
    struct wp_connection *connection = wp_device_connection(login->device);
    if (account->heard_due &&
        wp_connection_publish(connection, &(struct wp_connection_publish){.topic = "wp/v1/heard"}) == WP_OK) {
        account->heard_due = false;
    }
    if (account->refused > 0) {
        refused_report(account, connection);
    }
    queue_send(channel, &channel->questions, &channel->asked);
    queue_send(channel, &channel->pages, &channel->sent);
    if (wp_connection_output(connection)->size > 0) {
        wp_device_flush(login->device);
    }
}

static void on_idle(uv_idle_t *idle)
{
    struct wp_submitter *submitter = idle->data;
    uv_idle_stop(idle);
    for (int stat = 1; stat >= 0; stat--) {
        for (unsigned i = 0; i < submitter->config->senders_count; i++) {
            struct channel *channel = &submitter->accounts[i].channels[stat];
            if (!TAILQ_EMPTY(&channel->pages) || !TAILQ_EMPTY(&channel->questions) ||
                (!stat && (channel->account->heard_due || channel->account->refused > 0))) {
                channel_flush(channel);
            }
        }
    }
}

static void on_event(void *context, const struct wp_connection_event *event)
{
    struct channel *channel = context;
    struct item *item = event->kind == WP_CONNECTION_PUBLISHED ? event->user : NULL;
    if (event->kind == WP_CONNECTION_ANSWER) {
        item = TAILQ_FIRST(&channel->asked);
        while (item && item->number != event->answer.number) {
            item = TAILQ_NEXT(item, queued);
        }
    }
    bool is_outage = event->error == WP_E_UNAVAILABLE || event->error == WP_E_TIMEOUT;
    if (item && item->wire->inquiry[0]) {
        const struct wp_bridge_outcome outcome = wp_bridge_wire_inquired(item->wire, event);
        if (outcome.verdict == WP_BRIDGE_PENDING) {
            item_advance(item);
        } else {
            item_finish(item, outcome, false);
        }
    } else if (item && item->batch && is_outage && is_patient(item)) {
        item_move(item, &channel->resting, false); /* Its repeat key makes another attempt safe. */
    } else if (item && item->batch) {
        item_finish(item, wp_bridge_wire_outcome(item->wire, event), false);
    } else if (item) {
        item_free(item);
    }
    flush_soon(channel->account->submitter);
}

static void on_down(void *context)
{
    struct channel *channel = context;
    for (struct item *item = TAILQ_LAST(&channel->sent, item_queue), *earlier; item; item = earlier) {
        earlier = TAILQ_PREV(item, item_queue, queued);
        wp_connection_withdraw(wp_device_connection(channel->login.device), item);
        if (item->batch) {
            item_move(item, &channel->pages, true);
        } else {
            item_free(item);
        }
    }
    for (struct item *item; (item = TAILQ_LAST(&channel->asked, item_queue));) {
        item_move(item, &channel->questions, true);
    }
    flush_soon(channel->account->submitter);
}

/* Whether the sender has any of its rate left. A batch may overdraw it, or a large one would never pass. */
static bool has_credit(struct account *account, uint64_t now_ms)
{
    int64_t rate = account->config->per_minute_max;
    uint64_t passed_ms = now_ms - account->credited_ms;
    account->credit += (int64_t)(passed_ms < UINT32_MAX ? passed_ms : UINT32_MAX) * rate;
    account->credit = account->credit < rate * MINUTE_MS ? account->credit : rate * MINUTE_MS;
    account->credited_ms = now_ms;
    return rate == 0 || account->credit >= MINUTE_MS;
}

[[nodiscard]] static int item_add(struct channel *channel, const struct wp_bridge_page *page,
    struct wp_bridge_batch *batch, struct wp_bridge_outcome *outcome)
{
    struct wp_submitter *submitter = channel->account->submitter;
    struct wp_bridge_wire *wire = wp_bridge_wire_create(channel->account->config, page);
    struct item *item = wire ? malloc(sizeof *item) : NULL;
    if (!item) {
        free(wire);
        return WP_E_NOMEM;
    }
    *item = (struct item){.channel = channel,
        .wire = wire,
        .batch = batch,
        .outcome = outcome,
        .number = ++submitter->numbers,
        .started_us = wp_clock_mono_us(),
        .log_id_size = page->log_id.size < sizeof item->log_id ? page->log_id.size : sizeof item->log_id};
    if (item->log_id_size > 0) {
        memcpy(item->log_id, page->log_id.data, item->log_id_size);
    }
    TAILQ_INSERT_TAIL(&submitter->ages, item, aged);
    item_advance(item);
    ++*(wire->method ? &channel->question_count : &channel->page_count);
    batch->pending++;
    if (!uv_is_active((uv_handle_t *)&submitter->timer)) {
        uv_timer_start(&submitter->timer, on_timer, submitter->config->limits.answer_ms, 0);
    }
    return WP_OK;
}

static void host_submit(void *context, struct wp_bridge_sender *sender, const struct wp_bridge_page *pages,
    struct wp_bridge_batch *batch)
{
    struct wp_submitter *submitter = context;
    struct account *account = &submitter->accounts[sender->index];
    /* The limits are those before the batch, so that it is taken whole. */
    const unsigned page_counts[] = {account->channels[0].page_count, account->channels[1].page_count};
    batch->has_credit = has_credit(account, uv_now(submitter->idle.loop)) || batch->has_credit;
    batch->pending = 1;
    for (size_t i = 0; i < batch->count; i++) {
        const struct wp_bridge_page *page = &pages[i];
        struct wp_bridge_outcome *outcome = &batch->outcomes[i];
        bool asks = page->action == WP_BRIDGE_ASK || page->action == WP_BRIDGE_RESOLVE;
        bool stat = page->lane == WP__LANE__STAT;
        bool is_page = page->action == WP_BRIDGE_SEND && !page->link.is_conditional;
        bool rated = is_page && !stat && account->config->per_minute_max > 0;
        struct channel *channel = &account->channels[stat];
        if (outcome->verdict != WP_BRIDGE_PENDING) {
            WP_ASSERT(outcome->verdict == WP_BRIDGE_REFUSED);
        } else if (submitter->draining) {
            *outcome = wp_bridge_failure(WP_E_UNAVAILABLE, "the bridge is stopping");
        } else if ((asks ? channel->question_count : page_counts[stat]) >= account->config->pending_max) {
            *outcome = wp_bridge_failure(WP_E_FULL, "too many of the sender's messages are waiting");
        } else if (rated && !batch->has_credit) {
            *outcome = wp_bridge_failure(WP_E_RATE, "the sender has exceeded its pages per minute");
        } else if (item_add(channel, page, batch, outcome) != WP_OK) {
            *outcome = wp_bridge_failure(WP_E_NOMEM, NULL);
        } else if (rated) {
            account->credit -= MINUTE_MS;
        }
        if (outcome->verdict != WP_BRIDGE_PENDING && !asks) {
            outcome_count(account, page->log_id, outcome);
        }
        if (is_page && (outcome->verdict == WP_BRIDGE_REFUSED || outcome->error == WP_E_RATE)) {
            account->refused++;
        } else if (is_page && is_abandoned(batch, outcome)) {
            abandoned_count(account, page->log_id, outcome->reason);
        }
    }
    flush_soon(submitter);
    batch_release(batch);
}

/* A message that is refused does not count as heard: a sender of nothing else is as good as silent. */
static void host_note(void *context, struct wp_bridge_sender *sender, const struct wp_bridge_peer *peer,
    enum wp_bridge_note note, const char *cause)
{
    struct wp_submitter *submitter = context;
    static const enum wp_bridge_report reports[] = {[WP_BRIDGE_MALFORMED] = WP_REPORT_MALFORMED,
        [WP_BRIDGE_UNKNOWN_FLAG] = WP_REPORT_UNKNOWN_FLAG,
        [WP_BRIDGE_WARNING] = WP_REPORT_WARNING,
        [WP_BRIDGE_DENIED] = WP_REPORT_DENIED};
    if (note != WP_BRIDGE_IGNORED) {
        wp_bridge_report(reports[note], sender ? sender->config->name : NULL, &peer->address, cause);
        return;
    }
    struct account *account = sender ? &submitter->accounts[sender->index] : NULL;
    uint64_t now_ms = uv_now(submitter->idle.loop);
    if (account && now_ms - account->heard_ms >= HEARD_EVERY_MS) {
        account->heard_ms = now_ms;
        account->heard_due = true;
        flush_soon(submitter);
    }
}

static void host_page_lost(void *context, struct wp_bridge_sender *sender)
{
    struct wp_submitter *submitter = context;
    submitter->accounts[sender->index].refused++;
    flush_soon(submitter);
}

int wp_submitter_check(const struct wp_bridge_config *config, char *ret_text, size_t text_size)
{
    int error = WP_OK;
    for (unsigned i = 0; i < 2 * config->senders_count && !error; i++) {
        const struct wp_bridge_login login = {
            .config = config, .user = config->senders[i / 2].name, .stat = i % 2};
        error = wp_bridge_login_check(&login, ret_text, text_size);
    }
    return error;
}

static void account_start(struct wp_submitter *submitter, unsigned index)
{
    struct account *account = &submitter->accounts[index];
    account->submitter = submitter;
    account->config = &submitter->config->senders[index];
    account->credit = (int64_t)account->config->per_minute_max * MINUTE_MS;
    for (unsigned stat = 0; stat < 2; stat++) {
        struct channel *channel = &account->channels[stat];
        channel->account = account;
        TAILQ_INIT(&channel->blocked);
        TAILQ_INIT(&channel->resting);
        TAILQ_INIT(&channel->pages);
        TAILQ_INIT(&channel->sent);
        TAILQ_INIT(&channel->questions);
        TAILQ_INIT(&channel->asked);
        channel->login = (struct wp_bridge_login){.config = submitter->config,
            .user = account->config->name,
            .stat = stat,
            .context = channel,
            .event = on_event,
            .down = on_down};
        wp_bridge_login_start(&channel->login, submitter->idle.loop);
    }
}

struct wp_submitter *wp_submitter_create(uv_loop_t *loop, struct wp_bridge_senders *senders)
{
    const struct wp_bridge_config *config = senders->config;
    struct wp_submitter *submitter =
        calloc(1, sizeof *submitter + config->senders_count * sizeof submitter->accounts[0]);
    if (!submitter) {
        return NULL;
    }
    submitter->host = (struct wp_bridge_host){.senders = senders,
        .context = submitter,
        .submit = host_submit,
        .note = host_note,
        .page_lost = host_page_lost};
    submitter->config = config;
    TAILQ_INIT(&submitter->ages);
    uv_idle_init(loop, &submitter->idle);
    uv_timer_init(loop, &submitter->timer);
    submitter->idle.data = submitter->timer.data = submitter;
    for (unsigned i = 0; i < config->senders_count; i++) {
        account_start(submitter, i);
    }
    return submitter;
}

const struct wp_bridge_host *wp_submitter_host(const struct wp_submitter *submitter)
{
    return &submitter->host;
}

struct wp_submitter_status wp_submitter_status(const struct wp_submitter *submitter)
{
    struct wp_submitter_status status = {.serving = submitter->config->senders_count == 0};
    for (unsigned i = 0; i < submitter->config->senders_count; i++) {
        const struct channel *channels = submitter->accounts[i].channels;
        status.serving = status.serving || (channels[0].login.up && channels[1].login.up);
        for (const struct channel *channel = channels; channel < channels + 2; channel++) {
            uint64_t expires_s = channel->login.expires_s;
            status.pending += channel->page_count;
            status.links_down += !channel->login.up;
            if (expires_s && (!status.expires_s || expires_s < status.expires_s)) {
                status.expires_s = expires_s;
            }
        }
    }
    return status;
}

void wp_submitter_reload(struct wp_submitter *submitter)
{
    for (unsigned i = 0; i < 2 * submitter->config->senders_count; i++) {
        wp_bridge_login_reload(&submitter->accounts[i / 2].channels[i % 2].login);
    }
}

void wp_submitter_drain(struct wp_submitter *submitter)
{
    submitter->draining = true;
}

void wp_submitter_stop(struct wp_submitter *submitter)
{
    submitter->draining = true;
    for (unsigned i = 0; i < 2 * submitter->config->senders_count; i++) {
        wp_bridge_login_stop(&submitter->accounts[i / 2].channels[i % 2].login);
    }
    for (struct item *item = TAILQ_FIRST(&submitter->ages), *next; item; item = next) {
        next = TAILQ_NEXT(item, aged);
        item_finish(item, wp_bridge_failure(WP_E_UNAVAILABLE, "the bridge is stopping"), false);
    }
    uv_close((uv_handle_t *)&submitter->idle, NULL);
    uv_close((uv_handle_t *)&submitter->timer, NULL);
}

void wp_submitter_destroy(struct wp_submitter **submitter)
{
    struct wp_submitter *taken = *submitter;
    *submitter = NULL;
    for (unsigned i = 0; taken && i < taken->config->senders_count; i++) {
        const struct account *account = &taken->accounts[i];
        if (account->refused > 0) {
            wp_log(WP_LOG_ERROR, "lost_pages_unreported", "sender=%s count=%u", account->config->name,
                account->refused);
        }
    }
    for (unsigned i = 0; taken && i < 2 * taken->config->senders_count; i++) {
        for (struct item *item = TAILQ_FIRST(&taken->accounts[i / 2].channels[i % 2].sent), *next; item;
            item = next) {
            next = TAILQ_NEXT(item, queued);
            item_free(item);
        }
    }
    free(taken);
}
