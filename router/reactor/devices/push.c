/* The leader watches each subscribed device that may need a wake-up. Watches are soft state, at most one per
 * device. New rows start them at once; a periodic sweep finds the rest, after an election or an unlock.
 * Nothing runs while no gateway offers push.
 *
 * A tick sends only so many wake-ups, so watches form a queue: a new one, and one that was served, goes last.
 */
#include "router/reactor/devices/push.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/map.h"
#include "proto/frame.h"
#include "proto/push.h"
#include "router/reactor/devices/wakeup.h"
#include "router/reactor/replicas/clock.h"
#include "router/state/command.h"
#include "router/state/paging/paging.h"
#include "router/state/tables/mailbox.h"

#define GATEWAYS_MAX 16U
#define OFFER_MS 3000U /* A gateway renews it every second. */
#define LOOK_MS 250U
#define SWEEP_MS 10000U
#define SWEEP_PER_TICK 256U
#define SENDS_PER_TICK 32U /* Of each kind, so that the link keeps room for replies to devices. */
#define REPEATS_LOOK_MS 1000U
#define REPEATS_FOR_MS 300000U
#define REMINDERS_FOR_MS 1740000U /* Nine reminders, of which none is due at the very end. */
#define REATTACH_MS 2000U         /* A new leader does not know yet who is connected. */

struct gateways {
    struct {
        uint32_t peer;
        uint64_t until_ms;
    } offers[GATEWAYS_MAX];
    uint64_t until_ms;  /* Of the newest offer. */
    uint32_t preferred; /* The offer that succeeded last. */
    uint64_t ticket;
};

struct watch {
    struct wp_map_node node;
    TAILQ_ENTRY(watch) queue;
    uint64_t mailbox;
    uint32_t device;
    uint32_t offer; /* This and the next three describe the last attempt. */
    uint32_t peer;
    uint64_t ticket;
    uint64_t subscription_id;
    bool unsuccessful; /* The last attempt, so far. */
    bool refused;      /* By one gateway; another gets one try. */
    bool recording;    /* PUSH_RESULT is on its way through the log. */
    uint64_t look_at_ms;
    struct wp_wakeup wakeup;
};

struct watches {
    struct wp_map map;
    TAILQ_HEAD(watch_queue, watch) queue;
    uint64_t swept; /* Mailboxes, in the current sweep. */
    uint64_t sweep_at_ms, repeats_at_ms;
};

void wp_push_offered(struct wp_reactor *reactor, const struct peer *peer)
{
    struct gateways *gateways = reactor->services[WP_SERVICE_push];
    uint32_t slot = 0;
    for (uint32_t i = 1; i < GATEWAYS_MAX && gateways->offers[slot].peer != peer->number; i++) {
        if (gateways->offers[i].peer == peer->number ||
            gateways->offers[i].until_ms < gateways->offers[slot].until_ms) {
            slot = i;
        }
    }
    gateways->offers[slot].peer = peer->number;
    gateways->offers[slot].until_ms = gateways->until_ms = reactor->mono_ms + OFFER_MS;
}

/* Finds the first gateway from *offer on, and moves *offer to it. */
static const struct peer *gateway_from(struct wp_reactor *reactor, uint32_t *offer)
{
    const struct gateways *gateways = reactor->services[WP_SERVICE_push];
    for (uint32_t i = 0; i < GATEWAYS_MAX; i++) {
        uint32_t slot = (*offer + i) % GATEWAYS_MAX;
        const struct peer *peer = wp_peer_find(reactor, gateways->offers[slot].peer);
        if (peer && reactor->mono_ms < gateways->offers[slot].until_ms) {
            *offer = slot;
            return peer;
        }
    }
    return NULL;
}

static bool is_active(const struct shard *shard)
{
    const struct gateways *gateways = shard->reactor->services[WP_SERVICE_push];
    return shard->reactor->mono_ms < gateways->until_ms && wp_shard_serves(shard) == WP_OK;
}

bool wp_push_can_reach(const struct shard *shard, uint64_t mailbox)
{
    uint32_t devices[WP_DEVICES_MAX];
    uint32_t count = wp_machine_usable(shard->machine, mailbox, devices);
    bool reached = shard->reactor->mono_ms < shard->leading_ms + REATTACH_MS;
    for (uint32_t i = 0; i < count && !reached; i++) {
        reached = wp_dispatch_device_attached(shard->dispatch, mailbox, devices[i]) ||
                  (is_active(shard) &&
                      wp_machine_push(shard->machine, mailbox, devices[i])->state == WP__PUSH_STATE__PUSH_ON);
    }
    return reached;
}

static struct watch *watch_find(const struct shard *shard, uint64_t mailbox, uint32_t device)
{
    const struct watches *watches = shard->services[WP_SERVICE_push];
    for (struct wp_map_node *node = wp_map_find(&watches->map, wp_map_hash(mailbox, device, 0)); node;
        node = wp_map_find_next(node)) {
        struct watch *watch = (struct watch *)node;
        if (watch->mailbox == mailbox && watch->device == device) {
            return watch;
        }
    }
    return NULL;
}

/* Has the next tick look at the device. Returns NULL if out of memory; the sweep tries again. */
static struct watch *watch_start(struct shard *shard, uint64_t mailbox, uint32_t device)
{
    struct watches *watches = shard->services[WP_SERVICE_push];
    struct watch *watch = watch_find(shard, mailbox, device);
    if (!watch) {
        watch = calloc(1, sizeof *watch);
        if (!watch || wp_map_insert(&watches->map, &watch->node, wp_map_hash(mailbox, device, 0))) {
            free(watch);
            return NULL;
        }
        watch->mailbox = mailbox;
        watch->device = device;
        TAILQ_INSERT_TAIL(&watches->queue, watch, queue);
    }
    uint64_t subscription_id = wp_machine_push(shard->machine, mailbox, device)->subscription_id;
    if (watch->subscription_id != subscription_id) {
        watch->subscription_id = subscription_id;
        watch->wakeup = (struct wp_wakeup){0};
    }
    watch->look_at_ms = 0;
    return watch;
}

static void mailbox_watch(struct shard *shard, uint64_t mailbox, bool repeat)
{
    uint32_t devices[WP_DEVICES_MAX];
    uint32_t count = wp_machine_wakeable(shard->machine, mailbox, devices);
    for (uint32_t i = 0; i < count; i++) {
        struct watch *watch = watch_start(shard, mailbox, devices[i]);
        if (watch && repeat) {
            watch->wakeup.repeat_until_ms = shard->reactor->mono_ms + REPEATS_LOOK_MS;
        }
    }
}

static Wp__PushSubject foremost(uint32_t subjects)
{
    static const Wp__PushSubject order[] = {WP__PUSH_SUBJECT__PUSH_UNANSWERED,
        WP__PUSH_SUBJECT__PUSH_CAME_BACK, WP__PUSH_SUBJECT__PUSH_MESSAGE, WP__PUSH_SUBJECT__PUSH_SESSION,
        WP__PUSH_SUBJECT__PUSH_HAND_OVER, WP__PUSH_SUBJECT__PUSH_ROLE};
    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++) {
        if (subjects >> order[i] & 1) {
            return order[i];
        }
    }
    return WP__PUSH_SUBJECT__PUSH_MESSAGE;
}

static uint32_t awaited(const struct shard *shard, const struct watch *watch, Wp__Lane lane)
{
    return wp_machine_push_awaits(
        shard->machine, watch->mailbox, watch->device, lane, shard->reactor->leader_ms);
}

/* Sets the frame's kind and subject. Apple keeps only the newest wake-up of an offline phone, so a message's
 * names the most pressing thing that waits. A change of shift is not pressing. */
static void frame_describe(const struct shard *shard, const struct watch *watch,
    const struct wp_push_backlog *backlog, Wp__PushKind kind, Wp__Push *frame)
{
    frame->kind = kind;
    if (kind > WP__PUSH_KIND__PUSH_URGENT) {
        return;
    }
    uint32_t fresh = backlog->subjects[WP__LANE__URGENT];
    if (fresh >> WP_ROW_SUBJECT_STAT & 1 || awaited(shard, watch, WP__LANE__STAT)) {
        frame->kind = WP__PUSH_KIND__PUSH_STAT;
        return;
    }
    if (wp_wakeup_reminds(&watch->wakeup, shard->reactor->mono_ms)) {
        fresh |= WP_SUBJECT(MESSAGE);
    }
    uint32_t pressing = fresh & ~WP_SUBJECTS_OF_SHIFT;
    if (!pressing) {
        pressing = awaited(shard, watch, WP__LANE__URGENT) & ~WP_SUBJECTS_OF_SHIFT;
    }
    if (pressing) {
        frame->kind = WP__PUSH_KIND__PUSH_URGENT;
        frame->subject = foremost(pressing);
    } else if (kind == WP__PUSH_KIND__PUSH_URGENT) {
        frame->subject = foremost(fresh | (backlog->subjects[WP__LANE__ROUTINE] & WP_SUBJECT(HAND_OVER)));
    } else {
        frame->subject = foremost(backlog->subjects[WP__LANE__ROUTINE]);
    }
}

static bool watch_send(
    struct shard *shard, struct watch *watch, const struct wp_push_backlog *backlog, Wp__PushKind kind)
{
    struct gateways *gateways = shard->reactor->services[WP_SERVICE_push];
    const struct wp_device_push *push = wp_machine_push(shard->machine, watch->mailbox, watch->device);
    /* A retry uses the next gateway, in case one has a wrong key or no route to the push service. */
    watch->offer = watch->unsuccessful ? watch->offer + 1 : gateways->preferred;
    watch->unsuccessful = true;
    const struct peer *peer = gateway_from(shard->reactor, &watch->offer);
    Wp__PushTicket ticket = WP__PUSH_TICKET__INIT;
    ticket.shard = shard->number;
    ticket.mailbox = watch->mailbox;
    ticket.device = watch->device;
    ticket.number = ++gateways->ticket;
    Wp__Push frame = WP__PUSH__INIT;
    frame.ticket = &ticket;
    frame_describe(shard, watch, backlog, kind, &frame);
    frame.resend = kind == WP__PUSH_KIND__PUSH_OVERDUE && backlog->resend;
    frame.delayed = kind == WP__PUSH_KIND__PUSH_OVERDUE && backlog->delayed;
    frame.recalled = kind == WP__PUSH_KIND__PUSH_OVERDUE && backlog->recalled;
    frame.no_stat = frame.recalled && backlog->no_stat;
    if (frame.kind == WP__PUSH_KIND__PUSH_STAT) {
        frame.position = backlog->tail[WP__LANE__STAT];
    } else if (kind == WP__PUSH_KIND__PUSH_OVERDUE) {
        frame.position = backlog->tail[WP__LANE__RECEIPT];
    }
    frame.subscription = wp__push_subscription__unpack(NULL, push->subscription_size, push->subscription);
    bool sent =
        peer && frame.subscription && !wp_link_send(peer->link, WP_LINK_CONTROL, WP_FRAME_PUSH, &frame.base);
    wp__push_subscription__free_unpacked(frame.subscription, NULL);
    if (sent) {
        watch->peer = peer->number;
        watch->ticket = ticket.number;
        watch->subscription_id = push->subscription_id;
    }
    return sent;
}

static void result_recorded(struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    (void)result;
    struct watch *watch = watch_find(shard, waiter->number, (uint32_t)waiter->request);
    if (watch) {
        watch->recording = false;
        watch->look_at_ms = 0;
    }
}

static void result_record(
    struct shard *shard, struct watch *watch, Wp__PushState outcome, uint32_t http_status)
{
    Wp__CommandPushResult command = WP__COMMAND_PUSH_RESULT__INIT;
    command.mailbox = watch->mailbox;
    command.device = watch->device;
    command.subscription_id = watch->subscription_id;
    command.outcome = outcome;
    command.http_status = http_status;
    command.covers = watch->wakeup.covers;
    command.n_covers = WP_SEQUENCE_COUNT;
    const struct waiter waiter = {
        .answer = result_recorded, .number = watch->mailbox, .request = watch->device};
    watch->recording = wp_shard_command(shard, WP_COMMAND_PUSH_RESULT, &command.base, &waiter) == WP_OK;
    watch->look_at_ms =
        shard->reactor->mono_ms + SWEEP_MS; /* An outcome that cannot be recorded must not loop. */
}

/* Returns false when the watch is no longer needed. `sends` counts this tick's wake-ups by kind. */
static bool watch_look(struct shard *shard, struct watch *watch, uint64_t leader_ms, uint32_t *sends)
{
    uint64_t now_ms = shard->reactor->mono_ms;
    struct wp_push_backlog backlog;
    if (!wp_machine_push_backlog(shard->machine, watch->mailbox, watch->device, leader_ms, &backlog)) {
        return false;
    }
    if (!wp_peer_find(shard->reactor, watch->peer)) {
        watch->wakeup.open_until_ms = 0;
    }
    bool connected = now_ms < shard->leading_ms + REATTACH_MS ||
                     wp_dispatch_device_attached(shard->dispatch, watch->mailbox, watch->device);
    Wp__PushKind kind;
    if (!wp_wakeup_due(&watch->wakeup, &backlog, connected, now_ms, &kind)) {
        watch->look_at_ms = now_ms + LOOK_MS;
    } else if (wp_wakeup_skip(&watch->wakeup, &backlog, kind, now_ms)) {
        result_record(shard, watch, WP__PUSH_STATE__PUSH_ON, 0);
    } else if (sends[kind]++ < SENDS_PER_TICK && watch_send(shard, watch, &backlog, kind)) {
        struct watches *watches = shard->services[WP_SERVICE_push];
        wp_wakeup_sent(&watch->wakeup, &backlog, kind, now_ms);
        TAILQ_REMOVE(&watches->queue, watch, queue);
        TAILQ_INSERT_TAIL(&watches->queue, watch, queue);
    }
    return !wp_wakeup_idle(&watch->wakeup, now_ms);
}

static void unacknowledged_each(void *context, uint64_t mailbox, uint64_t queued_ms)
{
    struct shard *shard = context;
    if (shard->reactor->leader_ms >= queued_ms + WP_WAKEUP_REPEAT_MS) {
        mailbox_watch(shard, mailbox, true);
    }
}

static void untaken_each(void *context, uint64_t mailbox, uint64_t asked_ms)
{
    struct shard *shard = context;
    if (shard->reactor->leader_ms < asked_ms + WP_WAKEUP_REMIND_MS) {
        return;
    }
    uint32_t devices[WP_DEVICES_MAX];
    uint32_t count = wp_machine_wakeable(shard->machine, mailbox, devices);
    for (uint32_t i = 0; i < count; i++) {
        struct watch *watch = watch_start(shard, mailbox, devices[i]);
        if (watch) { /* It outlasts the next look, or the watch would be dropped with its timer. */
            watch->wakeup.remind_until_ms = shard->reactor->mono_ms + UINT64_C(2) * REPEATS_LOOK_MS;
        }
    }
}

static void push_tick(struct shard *shard)
{
    struct watches *watches = shard->services[WP_SERVICE_push];
    uint64_t now_ms = shard->reactor->mono_ms;
    if (!is_active(shard)) {
        watches->swept = watches->sweep_at_ms = 0;
        return;
    }
    uint64_t leader_ms = wp_reactor_time(shard->reactor);
    for (uint32_t i = 0; i < SWEEP_PER_TICK && now_ms >= watches->sweep_at_ms; i++) {
        mailbox_watch(shard, ++watches->swept, false);
        if (!wp_machine_mailbox_user(shard->machine, watches->swept)) {
            watches->swept = 0;
            watches->sweep_at_ms = now_ms + SWEEP_MS;
        }
    }
    if (now_ms >= watches->repeats_at_ms) {
        watches->repeats_at_ms = now_ms + REPEATS_LOOK_MS;
        wp_machine_unacknowledged_each(
            shard->machine, leader_ms - REPEATS_FOR_MS, unacknowledged_each, shard);
        wp_machine_untaken_each(shard->machine, leader_ms - REMINDERS_FOR_MS, untaken_each, shard);
    }
    uint32_t sends[WP__PUSH_KIND__PUSH_STAT + 1] = {0};
    const struct watch *last = TAILQ_LAST(&watches->queue, watch_queue);
    for (struct watch *watch = TAILQ_FIRST(&watches->queue), *next; watch; watch = next) {
        next = watch == last ? NULL : TAILQ_NEXT(watch, queue);
        if (!watch->recording && now_ms >= watch->look_at_ms && !watch_look(shard, watch, leader_ms, sends)) {
            TAILQ_REMOVE(&watches->queue, watch, queue);
            wp_map_remove(&watches->map, &watch->node);
            free(watch);
        }
    }
}

static void push_applied(struct shard *shard)
{
    size_t count = 0;
    const struct wp_appended *rows = is_active(shard) ? wp_machine_appended(shard->machine, &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        mailbox_watch(shard, rows[i].mailbox, false);
    }
}

/* Returns false for the first refusal of anything but routine, if another gateway can try. */
static bool outcome_stands(struct wp_reactor *reactor, struct watch *watch, Wp__PushState outcome)
{
    struct gateways *gateways = reactor->services[WP_SERVICE_push];
    uint32_t other = watch->offer + 1;
    watch->unsuccessful = outcome != WP__PUSH_STATE__PUSH_ON;
    gateways->preferred = watch->unsuccessful ? gateways->preferred : watch->offer;
    watch->refused = outcome == WP__PUSH_STATE__PUSH_REFUSED && !watch->refused &&
                     watch->wakeup.kind != WP__PUSH_KIND__PUSH_ROUTINE && gateway_from(reactor, &other) &&
                     other != watch->offer;
    watch->wakeup.open_until_ms = 0;
    return !watch->refused;
}

void wp_frame_push_reply(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message)
{
    const Wp__PushReply *reply = (const Wp__PushReply *)message;
    const Wp__PushTicket *ticket = reply->ticket;
    struct shard *shard = ticket ? wp_reactor_shard(reactor, ticket->shard) : NULL;
    struct watch *watch =
        shard && !wp_shard_serves(shard) ? watch_find(shard, ticket->mailbox, ticket->device) : NULL;
    if (!watch || !watch->wakeup.open_until_ms || watch->ticket != ticket->number ||
        watch->peer != peer->number || !outcome_stands(reactor, watch, reply->outcome) ||
        !wp_wakeup_answered(&watch->wakeup, reply, reactor->mono_ms)) {
        return;
    }
    result_record(shard, watch, reply->outcome, reply->http_status);
}

[[nodiscard]] static int status_pack(
    const struct shard *shard, uint64_t mailbox, uint32_t device, struct wp_buffer *out)
{
    const struct wp_device_push *push = wp_machine_push(shard->machine, mailbox, device);
    const struct watch *watch = watch_find(shard, mailbox, device);
    Wp__PushStatus status = WP__PUSH_STATUS__INIT;
    status.state = push->state;
    status.http_status = push->http_status;
    status.testing = watch && (watch->wakeup.test || watch->recording);
    return wp_ask_pack(&status.base, out);
}

[[nodiscard]] static int set_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)wait;
    mailbox_watch(shard, result->admin.mailbox, false);
    return status_pack(shard, result->admin.mailbox, result->admin.device, out);
}

int wp_push_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    const Wp__PushAsk *ask = (const Wp__PushAsk *)question;
    const struct wp_device_view *view = &asker->view;
    if (!asker->own || !view->sign_key) {
        return WP_E_DENIED;
    }
    if (ask->set &&
        (ask->test || (ask->set->subscription && !wp_push_subscription_valid(ask->set->subscription)))) {
        return WP_E_INVALID;
    }
    if (ask->set && wp_push_changes(wp_machine_push(shard->machine, view->mailbox, view->device), ask->set,
                        wp_machine_level(shard->machine))) {
        Wp__CommandPushSet command = WP__COMMAND_PUSH_SET__INIT;
        command.mailbox = view->mailbox;
        command.device = view->device;
        command.choice = ask->set;
        wait->answer = set_answer;
        *waits = true;
        return wp_ask_propose(shard, WP_COMMAND_PUSH_SET, &command.base, wait);
    }
    if (ask->test) {
        struct watch *watch = watch_start(shard, view->mailbox, view->device);
        if (!watch) {
            return WP_E_UNAVAILABLE;
        }
        wp_wakeup_test(&watch->wakeup, ask->test_delay_s, shard->reactor->mono_ms);
    }
    return status_pack(shard, view->mailbox, view->device, out);
}

static void push_close(struct shard *shard)
{
    struct watches *watches = shard->services[WP_SERVICE_push];
    for (struct watch *watch = TAILQ_FIRST(&watches->queue), *next; watch; watch = next) {
        next = TAILQ_NEXT(watch, queue);
        free(watch);
    }
    wp_map_fini(&watches->map);
    *watches = (struct watches){.queue = TAILQ_HEAD_INITIALIZER(watches->queue)};
}

[[nodiscard]] static int push_open(struct shard *shard)
{
    push_close(shard);
    return WP_OK;
}

static void push_leading(struct shard *shard, bool leading)
{
    (void)leading;
    push_close(shard);
}

const struct wp_reactor_service wp_push_service = {.reactor_bytes = sizeof(struct gateways),
    .shard_bytes = sizeof(struct watches),
    .open = push_open,
    .shard_tick = push_tick,
    .applied = push_applied,
    .leading = push_leading,
    .close = push_close};
