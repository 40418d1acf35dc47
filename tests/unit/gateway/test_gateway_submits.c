/* Submit streams against a fake shard that refuses gaps as the real one does, loses its link, its answers and
 * the unsynced tail of its log, and is at times full or without a leader. Whatever happens: order per stream,
 * each message in the log at most once, and every one that was answered "accepted" is there. The recipient
 * may be a person, whose devices change: then only what is sealed for those of the moment is taken. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/prng.h"
#include "gateway/upstream/copies.h"
#include "gateway/upstream/submits.h"

#define STREAMS 3u
#define PUBLISHES_MAX 400u
#define QUEUE_MAX 4096u

struct sent {
    uint64_t ticket, epoch, sequence, publish;
    unsigned stream;
    Wp__Lane lane;
    uint64_t sealed; /* for the devices of this number; 0 = plain */
};

struct queue {
    struct sent items[QUEUE_MAX];
    unsigned first, end;
};

struct answer {
    uint64_t ticket, resend_from;
    int error;
    uint64_t devices;
};

/* One shard, three sender devices. */
struct model {
    struct wp_submits *submits;
    struct wp_stream *streams[STREAMS];
    struct wp_prng prng;
    uint64_t now_ms, turn;
    struct queue wire;     /* sent, not seen by the router */
    struct queue proposed; /* in the router's log, not applied */
    struct answer answers[QUEUE_MAX];
    unsigned answer_first, answer_end;
    uint64_t devices;       /* number of the recipient's present list; 0 = no person */
    uint64_t known_devices; /* to the gateway */
    unsigned stale;
    bool disk_full, plain_refused, leaderless, link_up;
    bool no_device;      /* the recipient is a person without one */
    bool leaders_change; /* while links live, instead of links that are lost */
    /* The shard's replicated state. */
    uint64_t last[STREAMS];
    bool accepted[STREAMS][PUBLISHES_MAX + 1];
    uint64_t log[STREAMS][PUBLISHES_MAX + 1];
    unsigned log_count[STREAMS];
    /* What the devices were told. */
    uint64_t pushed[STREAMS];
    int told[STREAMS][PUBLISHES_MAX + 1]; /* 1 = nothing yet */
    unsigned resends;
};

static void queue_push(struct queue *queue, const struct sent *item)
{
    assert_true(queue->end < QUEUE_MAX);
    queue->items[queue->end++] = *item;
}

static Wp__Lane lane_of(uint64_t publish)
{
    return (Wp__Lane)(publish % 3);
}

/* A sealed envelope is one that says so, and for which devices. */
static int seal(void *context, struct wp_slice packed, struct wp_buffer *out, struct wp_submit_list *ret_list)
{
    const struct model *model = context;
    if (model->known_devices == 0) {
        return WP_E_NOT_FOUND;
    }
    Wp__Envelope *envelope = wp__envelope__unpack(NULL, packed.size, packed.data);
    assert_non_null(envelope);
    assert_int_equal(envelope->header->sealing, WP__SEALING__PLAIN);
    envelope->header->sealing = WP__SEALING__GATEWAY;
    envelope->header->received_ms = model->known_devices;
    out->size = wp__envelope__pack(envelope, wp_buffer_reserve(out, wp__envelope__get_packed_size(envelope)));
    wp__envelope__free_unpacked(envelope, NULL);
    *ret_list = (struct wp_submit_list){1, model->known_devices};
    return WP_OK;
}

static int push(struct model *model, unsigned stream)
{
    uint8_t id[16] = {0}, body[3] = {'a', 'b', 'c'};
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    uint64_t publish = ++model->pushed[stream];
    wp_put_u64be(id, publish);
    header.version = 1;
    header.message_id = (ProtobufCBinaryData){16, id};
    header.sender = header.sender_device = header.recipient = (char *)(uintptr_t) "x";
    header.lane = lane_of(publish);
    envelope.header = &header;
    envelope.body = (ProtobufCBinaryData){sizeof body, body};
    model->told[stream][publish] = 1;
    int error = wp_stream_push(model->submits, model->streams[stream], publish, &envelope, model->now_ms);
    if (!error && model->known_devices) {
        uint8_t packed[128];
        struct wp_buffer sealed = WP_BUFFER_INIT;
        struct wp_submit_list list;
        assert_int_equal(
            seal(model, wp_slice(packed, wp__envelope__pack(&envelope, packed)), &sealed, &list),
            WP_OK);
        wp_stream_seal(model->submits, model->streams[stream], &sealed, list);
    }
    return error;
}

static void model_open(struct model *model, uint64_t seed)
{
    static const char *const names[STREAMS] = {"anna", "berta", "carla"};
    memset(model, 0, sizeof *model);
    wp_prng_init(&model->prng, seed);
    model->now_ms = 1000;
    model->link_up = true;
    assert_int_equal(wp_submits_create(1, &model->submits), WP_OK);
    wp_submits_sealer_set(model->submits, seal, model);
    for (unsigned i = 0; i < STREAMS; i++) {
        assert_int_equal(
            wp_stream_open(model->submits, 1, i, names[i], "phone", 7, &model->streams[i]), WP_OK);
    }
}

static void model_close(struct model *model)
{
    for (unsigned i = 0; i < STREAMS; i++) {
        wp_stream_close(model->submits, &model->streams[i]);
    }
    wp_submits_destroy(&model->submits);
}

static bool send_one(struct model *model)
{
    Wp__Submit submit;
    Wp__Lane lane;
    if (!model->link_up ||
        !wp_submits_next(model->submits, 1, WP__LANE__ROUTINE, model->turn, model->now_ms, &submit, &lane)) {
        return false;
    }
    Wp__Envelope *envelope = wp__envelope__unpack(NULL, submit.envelope.len, submit.envelope.data);
    assert_non_null(envelope);
    struct sent sent = {submit.ticket, submit.epoch, submit.sequence,
        wp_get_u64be(envelope->header->message_id.data),
        submit.user[0] == 'a'   ? 0
        : submit.user[0] == 'b' ? 1
                                : 2,
        lane, envelope->header->sealing == WP__SEALING__PLAIN ? 0 : envelope->header->received_ms};
    wp__envelope__free_unpacked(envelope, NULL);
    wp_submits_sent(model->submits, 1);
    queue_push(&model->wire, &sent);
    return true;
}

static void answer_push(struct model *model, uint64_t ticket, int error, uint64_t resend_from)
{
    assert_true(model->answer_end < QUEUE_MAX);
    model->answers[model->answer_end++] = (struct answer){ticket, resend_from, error, 0};
}

/* The router takes one submit: refuses it before the log, or proposes it. */
static void router_take(struct model *model)
{
    if (model->wire.first == model->wire.end) {
        return;
    }
    const struct sent *sent = &model->wire.items[model->wire.first++];
    if (model->leaderless) {
        answer_push(model, sent->ticket, WP_E_NOT_LEADER, 0);
    } else if (model->disk_full) {
        answer_push(model, sent->ticket, WP_E_DISK_RESERVE, 0);
    } else if (model->plain_refused) {
        answer_push(model, sent->ticket, WP_E_PLAIN_REFUSED, 0);
    } else if (model->no_device) {
        answer_push(model, sent->ticket, WP_E_NO_DEVICE, 0);
        model->answers[model->answer_end - 1].devices = 1;
    } else if (model->devices && !sent->sealed && !model->accepted[sent->stream][sent->publish]) {
        answer_push(model, sent->ticket, WP_E_NOT_SEALED, 0);
        model->answers[model->answer_end - 1].devices = model->devices;
    } else {
        queue_push(&model->proposed, sent);
    }
}

static bool refused_by_apply(const struct sent *sent)
{
    return sent->publish % 17 == 5; /* a full mailbox, say */
}

/* One entry is synced and applied: the rules of router/stream.h. */
static void apply(struct model *model)
{
    if (model->proposed.first == model->proposed.end) {
        return;
    }
    const struct sent *sent = &model->proposed.items[model->proposed.first++];
    uint64_t *last = &model->last[sent->stream];
    if (sent->sequence <= *last && model->accepted[sent->stream][sent->publish]) {
        answer_push(model, sent->ticket, WP_OK, 0); /* a duplicate */
        return;
    }
    if (sent->sequence <= *last) {
        answer_push(model, sent->ticket, WP_E_TIMEOUT, 0); /* a refusal that nobody heard */
        return;
    }
    if (sent->sequence != *last + 1) {
        model->resends++;
        answer_push(model, sent->ticket, WP_E_RESEND, *last + 1);
        return;
    }
    (*last)++;
    if (refused_by_apply(sent)) {
        answer_push(model, sent->ticket, WP_E_MAILBOX_FULL, 0);
        return;
    }
    if (!model->accepted[sent->stream][sent->publish] && sent->sealed != model->devices) {
        model->stale++;
        answer_push(model, sent->ticket, sent->sealed ? WP_E_STALE_DEVICES : WP_E_NOT_SEALED, 0);
        return;
    }
    if (!model->accepted[sent->stream][sent->publish]) {
        model->accepted[sent->stream][sent->publish] = true;
        model->log[sent->stream][model->log_count[sent->stream]++] = sent->publish;
    }
    answer_push(model, sent->ticket, WP_OK, 0);
}

static void told(struct model *model, const struct wp_submit_answer *answer)
{
    assert_true(answer->owner < STREAMS);
    assert_int_equal(model->told[answer->owner][answer->publish], 1); /* once */
    model->told[answer->owner][answer->publish] = answer->error;
}

static void hear(struct model *model)
{
    if (model->answer_first == model->answer_end) {
        return;
    }
    const struct answer *answer = &model->answers[model->answer_first++];
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    struct wp_submit_answer out;
    reply.ticket = answer->ticket;
    reply.error = answer->error;
    reply.resend_from = answer->resend_from;
    reply.devices.len = answer->devices ? 1 : 0;
    if (reply.error == WP_E_NOT_SEALED || reply.error == WP_E_STALE_DEVICES) {
        model->known_devices = answer->devices;
    }
    if (wp_submits_reply(model->submits, &reply, model->now_ms, &out)) {
        told(model, &out);
    }
}

/* The link is lost: what was on it is gone; of the log's unsynced tail some survives and is applied, unheard.
 */
static void link_lose(struct model *model)
{
    model->wire.first = model->wire.end = 0;
    uint64_t kept = wp_prng_below(&model->prng, model->proposed.end - model->proposed.first + 1);
    model->proposed.end = model->proposed.first + (unsigned)kept;
    while (model->proposed.first < model->proposed.end) {
        apply(model);
    }
    model->proposed.first = model->proposed.end = 0;
    model->answer_first = model->answer_end = 0;
    wp_submits_shard_lost(model->submits, 1);
    model->link_up = false;
}

/* Another router leads, and the old one goes on talking: of what it had proposed some survives and is
 * applied, the rest and what was still on its way to it is refused; its answers come late, all of them. */
static void leader_change(struct model *model)
{
    unsigned kept = (unsigned)wp_prng_below(&model->prng, model->proposed.end - model->proposed.first + 1);
    for (unsigned i = 0; i < kept; i++) {
        apply(model);
    }
    while (model->proposed.first < model->proposed.end) {
        answer_push(model, model->proposed.items[model->proposed.first++].ticket, WP_E_UNAVAILABLE, 0);
    }
    while (model->wire.first < model->wire.end) {
        answer_push(model, model->wire.items[model->wire.first++].ticket, WP_E_NOT_LEADER, 0);
    }
    wp_submits_shard_lost(model->submits, 1);
    wp_submits_shard_found(model->submits, 1);
}

static void queues_compact(struct model *model)
{
    struct queue *queues[] = {&model->wire, &model->proposed};
    for (unsigned i = 0; i < 2; i++) {
        struct queue *queue = queues[i];
        memmove(
            queue->items, queue->items + queue->first, (queue->end - queue->first) * sizeof queue->items[0]);
        queue->end -= queue->first;
        queue->first = 0;
    }
    memmove(model->answers, model->answers + model->answer_first,
        (model->answer_end - model->answer_first) * sizeof model->answers[0]);
    model->answer_end -= model->answer_first;
    model->answer_first = 0;
}

static void step(struct model *model, bool faults)
{
    unsigned choice = (unsigned)wp_prng_below(&model->prng, 1000);
    unsigned stream = (unsigned)wp_prng_below(&model->prng, STREAMS);
    model->turn += wp_prng_below(&model->prng, 4) == 0;
    if (choice < 250 && model->pushed[stream] < PUBLISHES_MAX) {
        assert_int_equal(push(model, stream), WP_OK);
    } else if (choice < 500) {
        (void)send_one(model);
    } else if (choice < 650) {
        router_take(model);
    } else if (choice < 780) {
        apply(model);
    } else if (choice < 950) {
        hear(model);
    } else if (choice < 970) {
        model->now_ms += 60;
    } else if (faults && choice < 975) {
        model->disk_full = !model->disk_full;
    } else if (faults && choice < 980) {
        model->leaderless = !model->leaderless;
    } else if (faults && choice < 986) {
        (model->leaders_change ? leader_change : link_lose)(model);
    } else if (!model->link_up) {
        model->link_up = true;
        wp_submits_shard_found(model->submits, 1);
    }
    queues_compact(model);
}

/* Lets everything come through without faults. */
static void drain(struct model *model)
{
    model->disk_full = model->leaderless = false;
    model->link_up = true;
    wp_submits_shard_found(model->submits, 1);
    for (unsigned i = 0; wp_submits_count(model->submits) > 0; i++) {
        assert_true(i < 100000);
        (void)send_one(model);
        router_take(model);
        apply(model);
        hear(model);
        model->now_ms += 1;
        queues_compact(model);
    }
}

/* Order, once, nothing invented, nothing lost. */
static void check(const struct model *model)
{
    for (unsigned stream = 0; stream < STREAMS; stream++) {
        for (unsigned i = 1; i < model->log_count[stream]; i++) {
            assert_true(model->log[stream][i - 1] < model->log[stream][i]);
        }
        for (uint64_t publish = 1; publish <= model->pushed[stream]; publish++) {
            int answer = model->told[stream][publish];
            assert_true(answer != 1); /* everyone heard something */
            assert_true(answer != WP_E_NOT_SEALED && answer != WP_E_STALE_DEVICES);
            assert_true(answer != WP_OK || model->accepted[stream][publish]);
            assert_true(answer != WP_E_MAILBOX_FULL || !model->accepted[stream][publish]);
        }
    }
}

static void test_without_faults_nothing_is_sent_twice(void **state)
{
    static struct model model;
    (void)state;
    model_open(&model, 1);
    for (unsigned i = 0; i < 3000; i++) {
        step(&model, false);
    }
    drain(&model);
    check(&model);
    assert_int_equal(model.resends, 0);
    model_close(&model);
}

static void faults_run(bool leaders_change)
{
    static struct model model;
    unsigned resends = 0, losses = 0;
    for (uint64_t seed = 1; seed <= 150; seed++) {
        model_open(&model, seed);
        model.leaders_change = leaders_change;
        for (unsigned i = 0; i < 4000; i++) {
            struct wp_prng before = model.prng;
            unsigned choice = (unsigned)wp_prng_below(&before, 1000);
            losses += choice >= 980 && choice < 986;
            step(&model, true);
        }
        drain(&model);
        check(&model);
        resends += model.resends;
        model_close(&model);
    }
    assert_true(resends > 100); /* the faults did happen */
    assert_true(losses > 100);
}

static void test_order_and_once_over_faults(void **state)
{
    (void)state;
    faults_run(false);
}

static void test_order_and_once_over_leader_changes(void **state)
{
    (void)state;
    faults_run(true);
}

/* The recipient is a person from the start: its devices change in the middle of everything. */
static void test_order_and_once_while_devices_change(void **state)
{
    static struct model model;
    unsigned stale = 0, unavailable = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        model_open(&model, seed);
        model.devices = 1;
        model.leaders_change = seed % 2;
        for (unsigned i = 0; i < 3000; i++) {
            model.devices += wp_prng_below(&model.prng, 100) == 0;
            step(&model, seed % 3 != 0);
        }
        drain(&model);
        check(&model);
        stale += model.stale;
        for (unsigned i = 1; i <= model.pushed[0]; i++) {
            unavailable += model.told[0][i] == WP_E_UNAVAILABLE;
        }
        model_close(&model);
    }
    assert_true(stale > 1000);
    assert_true(unavailable < stale / 10); /* few are given up */
}

static void test_a_message_is_sealed_at_most_so_often(void **state)
{
    static struct model model;
    (void)state;
    model_open(&model, 1);
    model.devices = 1;
    assert_int_equal(push(&model, 0), WP_OK);
    for (unsigned i = 0; i < 40 && model.told[0][1] == 1; i++) {
        (void)send_one(&model);
        router_take(&model);
        model.devices++;
        apply(&model);
        hear(&model);
        queues_compact(&model);
    }
    assert_int_equal(model.told[0][1], WP_E_UNAVAILABLE);
    model_close(&model);
}

static void test_early_refusal_gives_its_number_back(void **state)
{
    static struct model model;
    (void)state;
    model_open(&model, 1);
    assert_int_equal(push(&model, 0), WP_OK);
    assert_true(send_one(&model));
    model.disk_full = true;
    router_take(&model);
    hear(&model);
    assert_int_equal(model.told[0][1], WP_E_DISK_RESERVE);
    model.disk_full = false;
    model.no_device = true;
    assert_int_equal(push(&model, 0), WP_OK);
    assert_true(send_one(&model));
    router_take(&model);
    hear(&model);
    assert_int_equal(model.told[0][2], WP_E_NO_DEVICE);
    model.no_device = false;
    model.plain_refused = true;
    assert_int_equal(push(&model, 0), WP_OK);
    assert_true(send_one(&model));
    router_take(&model);
    hear(&model);
    assert_int_equal(model.told[0][3], WP_E_PLAIN_REFUSED);
    model.plain_refused = false;
    assert_int_equal(push(&model, 0), WP_OK);
    assert_true(send_one(&model));
    assert_int_equal(model.wire.items[model.wire.end - 1].sequence, 1);
    drain(&model);
    assert_int_equal(model.resends, 0);
    model_close(&model);
}

/* The sending before may have reached the log of the leader that is gone. */
static void test_a_repeat_is_not_refused_for_want_of_space(void **state)
{
    static struct model model;
    (void)state;
    model_open(&model, 1);
    assert_int_equal(push(&model, 0), WP_OK);
    assert_true(send_one(&model));
    wp_submits_shard_lost(model.submits, 1);
    assert_true(send_one(&model));
    model.disk_full = true;
    model.wire.first = model.wire.end - 1;
    router_take(&model);
    hear(&model);
    assert_int_equal(model.told[0][1], WP_E_UNAVAILABLE);
    model_close(&model);
}

static void test_lost_link_repeats_the_same_numbers_and_ids(void **state)
{
    static struct model model;
    (void)state;
    model_open(&model, 1);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(push(&model, 0), WP_OK);
        assert_true(send_one(&model));
    }
    uint64_t first_ticket = model.wire.items[0].ticket;
    link_lose(&model);
    model.link_up = true;
    for (unsigned i = 0; i < 3; i++) {
        assert_true(send_one(&model));
        assert_int_equal(model.wire.items[i].sequence, i + 1);
        assert_int_equal(model.wire.items[i].publish, i + 1);
    }
    assert_true(model.wire.items[0].ticket != first_ticket);
    /* An answer to the first sending means nothing any more. */
    answer_push(&model, first_ticket, WP_E_MAILBOX_FULL, 0);
    hear(&model);
    assert_int_equal(model.told[0][1], 1);
    drain(&model);
    model_close(&model);
}

/* A failover with the link alive can swallow a submit whose successor is then refused: both go again, in
 * order. */
static void test_swallowed_submit_goes_again_with_its_successor(void **state)
{
    static struct model model;
    (void)state;
    model_open(&model, 1);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(push(&model, 0), WP_OK);
        assert_true(send_one(&model));
    }
    router_take(&model);
    apply(&model);
    hear(&model);
    model.wire.first++; /* the second one is swallowed */
    router_take(&model);
    apply(&model);
    hear(&model);
    assert_int_equal(model.resends, 1);
    model.wire.first = model.wire.end = 0;
    for (uint64_t publish = 2; publish <= 3; publish++) {
        assert_true(send_one(&model));
        assert_int_equal(model.wire.items[model.wire.end - 1].publish, publish);
        assert_int_equal(model.wire.items[model.wire.end - 1].sequence, publish);
    }
    drain(&model);
    check(&model);
    model_close(&model);
}

static void test_shard_without_leader_pauses_and_goes_on(void **state)
{
    static struct model model;
    (void)state;
    model_open(&model, 1);
    assert_int_equal(push(&model, 0), WP_OK);
    assert_int_equal(push(&model, 0), WP_OK);
    assert_true(send_one(&model));
    assert_true(send_one(&model));
    model.leaderless = true;
    router_take(&model);
    hear(&model);
    assert_false(send_one(&model)); /* the pause */
    model.leaderless = false;
    model.wire.first = model.wire.end = 0;
    model.now_ms += WP_SUBMIT_RETRY_MS;
    assert_true(send_one(&model));
    assert_int_equal(model.wire.items[0].publish, 1);
    drain(&model);
    assert_int_equal(model.told[0][2], WP_OK);
    model_close(&model);
}

static void test_what_waits_too_long_is_given_up(void **state)
{
    static struct model model;
    struct wp_submit_answer answer;
    (void)state;
    model_open(&model, 1);
    assert_int_equal(push(&model, 0), WP_OK);
    assert_true(send_one(&model));
    assert_int_equal(push(&model, 0), WP_OK);
    assert_true(wp_submits_waiting_bytes(model.submits, 1) > 0);
    assert_false(wp_submits_give_up(model.submits, 1, false, model.now_ms + WP_SUBMIT_WAIT_MS - 1, &answer));
    /* On a live link only what could not be sent is given up; what was sent has an answer to come. */
    assert_true(wp_submits_give_up(model.submits, 1, true, model.now_ms + WP_SUBMIT_WAIT_MS, &answer));
    assert_int_equal(answer.publish, 2);
    assert_int_equal(answer.error, WP_E_UNAVAILABLE);
    assert_int_equal(wp_submits_waiting_bytes(model.submits, 1), 0);
    assert_false(wp_submits_give_up(model.submits, 1, true, model.now_ms + WP_SUBMIT_WAIT_MS, &answer));
    assert_true(wp_submits_give_up(model.submits, 1, true, model.now_ms + WP_SUBMIT_ANSWER_MS, &answer));
    assert_int_equal(answer.publish, 1);
    assert_int_equal(answer.error, WP_E_TIMEOUT);
    assert_int_equal(wp_submits_count(model.submits), 0);
    model_close(&model);
}

/* A fail-over of 4 s with a queue behind it: what could not be sent yet waits while the shard takes the rest.
 */
static void test_what_waits_behind_a_fail_over_is_not_given_up(void **state)
{
    static struct model model;
    struct wp_submit_answer answer;
    (void)state;
    model_open(&model, 1);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(push(&model, 0), WP_OK);
    }
    wp_submits_shard_lost(model.submits, 1);
    model.now_ms += 4000;
    wp_submits_shard_found(model.submits, 1);
    assert_true(send_one(&model));
    router_take(&model);
    apply(&model);
    hear(&model);
    assert_int_equal(model.told[0][1], WP_OK);
    model.now_ms += WP_SUBMIT_WAIT_MS - 1;
    assert_false(wp_submits_give_up(model.submits, 1, true, model.now_ms, &answer));
    model.now_ms += 1; /* and now it took nothing for so long */
    for (uint64_t publish = 2; publish <= 4; publish++) {
        assert_true(wp_submits_give_up(model.submits, 1, true, model.now_ms, &answer));
        assert_int_equal(answer.publish, publish);
    }
    model_close(&model);
}

static void test_lanes_and_devices_take_turns(void **state)
{
    static struct model model;
    unsigned stat_count = 0;
    (void)state;
    model_open(&model, 1);
    /* anna sends only routine (3, 6, 9 ...), berta only stat (2, 5, 8 ...): made by pushing the lanes in
     * between away. */
    for (unsigned i = 0; i < 90; i++) {
        assert_int_equal(push(&model, i % 2), WP_OK);
    }
    /* Within one turn a stream keeps its lane, whatever its later messages ask for. */
    Wp__Lane lanes[STREAMS] = {0};
    bool seen[STREAMS] = {false};
    for (unsigned i = 0; i < 40; i++) {
        assert_true(send_one(&model));
        const struct sent *sent = &model.wire.items[model.wire.end - 1];
        if (!seen[sent->stream]) {
            seen[sent->stream] = true;
            lanes[sent->stream] = sent->lane;
        }
        assert_int_equal(sent->lane, lanes[sent->stream]);
        stat_count += sent->stream == 1;
    }
    assert_true(stat_count >= 10 && stat_count <= 30);
    model.turn++;
    drain(&model);
    check(&model);
    model_close(&model);
}

/* An integration's messages to a team, some of which become copies for its members. */
struct alarms {
    struct wp_submits *submits;
    struct wp_stream *stream;
    struct wp_copies copies;
    uint64_t ticket; /* of the last one sent */
    uint64_t waited_ms;
};

static bool alarm_may_go(void *context, uint64_t owner, uint64_t publish, uint32_t line)
{
    struct alarms *alarms = context;
    assert_int_equal(owner, 5);
    assert_int_not_equal(line, 0);
    return !alarms->copies.apart ||
           wp_copies_may_go(&alarms->copies, publish, line, 1000 + alarms->waited_ms);
}

static void alarms_open(struct alarms *alarms)
{
    memset(alarms, 0, sizeof *alarms);
    assert_int_equal(wp_submits_create(1, &alarms->submits), WP_OK);
    wp_submits_order_set(alarms->submits, alarm_may_go, alarms);
    assert_int_equal(wp_stream_open(alarms->submits, 1, 5, "pump", "bed-4", 7, &alarms->stream), WP_OK);
    wp_stream_integration_set(alarms->stream);
}

static void alarms_close(struct alarms *alarms)
{
    wp_stream_close(alarms->submits, &alarms->stream);
    assert_int_equal(wp_submits_count(alarms->submits), 0);
    wp_submits_destroy(&alarms->submits);
    wp_copies_fini(&alarms->copies);
}

static void alarm_push(struct alarms *alarms, uint64_t publish, const char *to, bool to_team)
{
    uint8_t id[16] = {(uint8_t)publish};
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    header.version = 1;
    header.message_id = (ProtobufCBinaryData){16, id};
    header.recipient = (char *)(uintptr_t)to;
    header.to_team = to_team;
    envelope.header = &header;
    assert_int_equal(wp_stream_push(alarms->submits, alarms->stream, publish, &envelope, 1000), WP_OK);
}

/* Sequence of what is sent next, which has to be for `to`; 0: nothing is. */
static uint64_t alarm_sent(struct alarms *alarms, const char *to, uint64_t publish)
{
    Wp__Submit submit;
    Wp__Lane lane;
    if (!wp_submits_next(alarms->submits, 1, WP__LANE__ROUTINE, 1, 1000, &submit, &lane)) {
        return 0;
    }
    Wp__Envelope *envelope = wp__envelope__unpack(NULL, submit.envelope.len, submit.envelope.data);
    assert_string_equal(envelope->header->recipient, to);
    assert_int_equal(envelope->header->message_id.data[0], publish);
    wp__envelope__free_unpacked(envelope, NULL);
    alarms->ticket = submit.ticket;
    wp_submits_sent(alarms->submits, 1);
    return submit.sequence;
}

static bool alarm_answer(
    struct alarms *alarms, uint64_t ticket, int error, uint64_t resend_from, size_t team_size)
{
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    struct wp_submit_answer answer;
    reply.ticket = ticket;
    reply.error = error;
    reply.resend_from = resend_from;
    reply.team.len = team_size;
    return wp_submits_reply(alarms->submits, &reply, 1000, &answer) &&
           (team_size > 0 || wp_copies_answered(&alarms->copies, &answer));
}

/* The first is told to its one member by a copy, which goes through the same stream. The second is too large
 * for that, and the shard wants it with another number: it waits all the same, and so does the third. */
static void test_a_large_one_does_not_pass_the_copies_before_it(void **state)
{
    struct alarms alarms;
    (void)state;
    alarms_open(&alarms);
    alarm_push(&alarms, 1, "icu", true);
    alarm_push(&alarms, 2, "icu", true);
    assert_int_equal(alarm_sent(&alarms, "icu", 1), 1);
    uint64_t first = alarms.ticket;
    assert_int_equal(alarm_sent(&alarms, "icu", 2), 2);
    uint64_t second = alarms.ticket;
    alarms.copies.apart = true;
    assert_false(wp_submits_hold(alarms.submits, first));
    assert_true(alarm_answer(&alarms, first, WP_E_NOT_SEALED, 0, 1));
    assert_false(alarm_answer(&alarms, second, WP_E_RESEND, 1, 0));
    alarm_push(&alarms, 1, "ann", false);
    alarm_push(&alarms, 3, "icu", true);
    assert_int_equal(alarm_sent(&alarms, "ann", 1), 1);
    assert_int_equal(alarm_sent(&alarms, "", 0), 0);
    wp_stream_release(alarms.submits, alarms.stream, 1000);
    assert_int_equal(alarm_sent(&alarms, "", 0), 0);
    assert_true(alarm_answer(&alarms, alarms.ticket, WP_OK, 0, 0));
    for (uint64_t publish = 2; publish <= 3; publish++) {
        wp_stream_release(alarms.submits, alarms.stream, 1000);
        assert_int_equal(alarm_sent(&alarms, "icu", publish), publish);
        assert_int_equal(alarm_sent(&alarms, "", 0), 0);
        assert_true(alarm_answer(&alarms, alarms.ticket, WP_OK, 0, 0));
    }
    alarms_close(&alarms);
}

/* The other way round: the first is on its way into the team's log when the second is refused. */
static void test_copies_do_not_pass_a_large_one_before_them(void **state)
{
    struct alarms alarms;
    uint32_t line;
    (void)state;
    alarms_open(&alarms);
    alarm_push(&alarms, 1, "icu", true);
    alarm_push(&alarms, 2, "icu", true);
    assert_int_equal(alarm_sent(&alarms, "icu", 1), 1);
    uint64_t first = alarms.ticket;
    assert_int_equal(wp_submits_team_before(alarms.submits, first, &line), 0);
    assert_int_equal(alarm_sent(&alarms, "icu", 2), 2);
    assert_int_equal(wp_submits_team_before(alarms.submits, alarms.ticket, &line), 1);
    alarms.copies.apart = true;
    assert_int_equal(wp_copies_begin(&alarms.copies, 1, 1, line, 1000), WP_OK);
    assert_true(wp_submits_hold(alarms.submits, alarms.ticket));
    assert_int_equal(alarm_sent(&alarms, "", 0), 0);
    assert_true(alarm_answer(&alarms, first, WP_OK, 0, 0));
    wp_stream_release(alarms.submits, alarms.stream, 1000);
    assert_int_equal(alarm_sent(&alarms, "icu", 2), 2);
    alarm_push(&alarms, 3, "icu", true); /* waits when the connection ends */
    assert_int_equal(alarm_sent(&alarms, "", 0), 0);
    alarms_close(&alarms);
}

/* The copies of the first take so long that the second stops waiting for them. It then stands behind the
 * third, which had left already and comes again: by itself, or by its answer with the members. */
static void test_one_that_waited_is_not_passed_by_one_under_way(void **state)
{
    (void)state;
    for (int lost = 0; lost <= 1; lost++) {
        struct alarms alarms;
        uint64_t tickets[4];
        alarms_open(&alarms);
        for (uint64_t publish = 1; publish <= 3; publish++) {
            alarm_push(&alarms, publish, "icu", true);
            assert_int_equal(alarm_sent(&alarms, "icu", publish), publish);
            tickets[publish] = alarms.ticket;
        }
        alarms.copies.apart = true;
        assert_false(wp_submits_hold(alarms.submits, tickets[1]));
        assert_true(alarm_answer(&alarms, tickets[1], WP_E_NOT_SEALED, 0, 1));
        assert_true(wp_submits_hold(alarms.submits, tickets[2]));
        alarms.waited_ms = WP_COPIES_WAIT_MS;
        wp_stream_release(alarms.submits, alarms.stream, 1000);
        if (lost) {
            wp_submits_shard_lost(alarms.submits, 1);
        } else {
            assert_true(wp_submits_hold(alarms.submits, tickets[3]));
        }
        assert_int_not_equal(alarm_sent(&alarms, "icu", 2), 0);
        wp_stream_release(alarms.submits, alarms.stream, 1000);
        assert_int_not_equal(alarm_sent(&alarms, "icu", 3), 0);
        alarms_close(&alarms);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_without_faults_nothing_is_sent_twice),
        cmocka_unit_test(test_order_and_once_over_faults),
        cmocka_unit_test(test_order_and_once_over_leader_changes),
        cmocka_unit_test(test_order_and_once_while_devices_change),
        cmocka_unit_test(test_a_message_is_sealed_at_most_so_often),
        cmocka_unit_test(test_early_refusal_gives_its_number_back),
        cmocka_unit_test(test_a_repeat_is_not_refused_for_want_of_space),
        cmocka_unit_test(test_lost_link_repeats_the_same_numbers_and_ids),
        cmocka_unit_test(test_swallowed_submit_goes_again_with_its_successor),
        cmocka_unit_test(test_shard_without_leader_pauses_and_goes_on),
        cmocka_unit_test(test_what_waits_too_long_is_given_up),
        cmocka_unit_test(test_what_waits_behind_a_fail_over_is_not_given_up),
        cmocka_unit_test(test_lanes_and_devices_take_turns),
        cmocka_unit_test(test_a_large_one_does_not_pass_the_copies_before_it),
        cmocka_unit_test(test_copies_do_not_pass_a_large_one_before_them),
        cmocka_unit_test(test_one_that_waited_is_not_passed_by_one_under_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
