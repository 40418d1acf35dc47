/* Only the gateway sees an integration's text in the clear, so the gateway must know a correction's readers
 * before encrypting. For example, a potassium STAT has escalated from Omar to Dee when the laboratory sends
 * an urgent correction to Omar. The gateway holds the publish and asks the shards about the previous page.
 * The correction then leaves as a STAT, with a held key part for Dee.
 *
 * 1. The replacement of an open STAT is raised to STAT, and earlier readers get held key parts. A condition
 *    that only continues is answered as a repeat, and not submitted.
 * 2. The wait is bounded. Without an answer the page leaves unchanged, and the shards keep an open STAT open.
 * 3. If a page could be raised or be a repeat, the question waits until the page's announcement is committed.
 *    The answer then reflects every earlier announcement and cancel of the connection.
 * 4. A connection's publishes in one lane, or with one alert key, leave in their order.
 * 5. A later report gets held key parts for the readers and the plans of its link key's earlier pages. The
 *    first report of a key costs one question, which commits nothing.
 * 6. A routine report that corrects an order with a STAT is raised to urgent, and so gets a deadline. */
#include "gateway/relay/previous.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/metric.h"
#include "gateway/mqtt/page.h"
#include "gateway/relay/recent_links.h"
#include "proto/address.h"
#include "proto/alert_order.h"

/* The gateway's own questions have these very strings, which tells their answers from others. */
static const char own_alert[] = "alert";
static const char own_previous[] = "previous";

/* What a question is about. */
enum subject { OF_KEYS, OF_REPLACED_PAGE, OF_EARLIER_PAGE };

struct correlation {
    uint32_t publish;
    enum subject subject;
};

struct publish {
    TAILQ_ENTRY(publish) next;
    uint64_t number;
    uint64_t due_ms;
    uint32_t questions; /* So many questions have no answer yet. */
    Wp__Envelope *envelope;
    struct wp_page_request request; /* With `is_page`. The slices point into `bytes`. */
    bool is_page, awaits_announcement;

    /* From the answers. */
    uint8_t id[WP_UUID_SIZE];      /* The id of the key's newest page. */
    char address[WP_ADDRESS_SIZE]; /* The address of that page; empty: no page is known. */
    bool replaces_nothing, is_same, has_changed, stands, open_stat, has_earlier_stat;
    uint32_t reader_count, earlier_count;
    char *readers[WP_PREVIOUS_READERS_MAX];
    char *earlier[WP_LINKED_PAGES_MAX]; /* The addresses of the link key's pages. */
    uint8_t bytes[];
};

/* The waiting publishes of one connection. An empty queue is freed. */
struct wp_previous_queue {
    LIST_ENTRY(wp_previous_queue) link;
    struct wp_client *client;
    TAILQ_HEAD(, publish) publishes;
};

static struct wp_previous_queue *queue_find(const struct wp_client *client)
{
    struct wp_previous_queue *queue = LIST_FIRST(&client->gateway->previous);
    while (queue && queue->client != client) {
        queue = LIST_NEXT(queue, link);
    }
    return queue;
}

static void publish_free(struct publish *publish)
{
    for (uint32_t i = 0; i < publish->reader_count; i++) {
        free(publish->readers[i]);
    }
    for (uint32_t i = 0; i < publish->earlier_count; i++) {
        free(publish->earlier[i]);
    }
    wp__envelope__free_unpacked(publish->envelope, NULL);
    free(publish);
}

void wp_previous_forget(struct wp_client *client)
{
    struct wp_previous_queue *queue = queue_find(client);
    if (!queue) {
        return;
    }
    for (struct publish *publish = TAILQ_FIRST(&queue->publishes), *next; publish; publish = next) {
        next = TAILQ_NEXT(publish, next);
        publish_free(publish);
    }
    LIST_REMOVE(queue, link);
    free(queue);
}

/* Returns an empty slice if the header has no key. */
static struct wp_slice key_of(const Wp__Header *header)
{
    if (header->alert.len > 0) {
        return wp_slice(header->alert.data, header->alert.len);
    }
    return wp_slice(header->continues.data, header->continues.len);
}

static bool shares_key(const Wp__Header *header, const Wp__Header *other)
{
    return key_of(header).size > 0 && wp_slice_equal(key_of(header), key_of(other));
}

/* Whether a publish before `end`, or with NULL any, must leave before one with this header. */
static bool must_follow(
    const struct wp_previous_queue *queue, const struct publish *end, const Wp__Header *header)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a publish is unlinked before being freed. */
    for (const struct publish *at = TAILQ_FIRST(&queue->publishes); at != end; at = TAILQ_NEXT(at, next)) {
        if (at->envelope->header->lane == header->lane || shares_key(header, at->envelope->header)) {
            return true;
        }
    }
    return false;
}

static Wp__AlertAsk announcement_of(const Wp__Header *header)
{
    Wp__AlertAsk ask = WP__ALERT_ASK__INIT;
    ask.key = wp_lend_bytes(key_of(header).data, key_of(header).size);
    ask.order = header->alert_order;
    ask.time_s = header->alert_time_s;
    ask.seen_s = header->alert_seen_s;
    ask.stat = header->lane == WP__LANE__STAT && header->continues.len == 0;
    return ask;
}

/* Returns whether an answer is to be expected in time. */
static bool question_send(struct wp_client *client, struct correlation correlation, uint32_t shard,
    const char *method, const ProtobufCMessage *question)
{
    uint8_t packed[WP_ASK_QUESTION_MAX];
    if (protobuf_c_message_get_packed_size(question) > sizeof packed) {
        return false;
    }
    const struct wp_question asked = {.owner = client->number,
        .shard = shard,
        .user = client->session.user,
        .device = client->session.device,
        .method = method,
        .question = wp_slice(packed, protobuf_c_message_pack(question, packed)),
        .correlation = wp_slice(&correlation, sizeof correlation)};
    if (wp_asks_add(client->gateway->asks, &asked, wp_clock_mono_us() / 1000)) {
        return false;
    }
    client->ask_count++;
    return wp_routing_shard_up(client->gateway->routing, shard);
}

static void previous_ask(struct wp_client *client, struct publish *publish, uint32_t shard,
    enum subject subject, const Wp__PreviousAsk *question)
{
    const struct correlation correlation = {(uint32_t)publish->number, subject};
    if (wp_routing_shard_up(client->gateway->routing, shard)) {
        publish->questions += question_send(client, correlation, shard, own_previous, &question->base);
    }
}

static Wp__PreviousAsk link_question_of(const Wp__Header *header)
{
    Wp__PreviousAsk question = WP__PREVIOUS_ASK__INIT;
    question.link_key = header->link_key;
    question.link_report = header->link_report;
    return question;
}

/* Asks the sender's shard for the pages of both keys. */
static void keys_ask(struct wp_client *client, struct publish *publish)
{
    Wp__AlertAsk alert = announcement_of(publish->envelope->header);
    Wp__PreviousAsk question = link_question_of(publish->envelope->header);
    if (alert.key.len > 0) {
        question.alert = &alert;
    }
    previous_ask(client, publish, client->shard, OF_KEYS, &question);
}

static void page_ask(struct wp_client *client, struct publish *publish, uint32_t shard, enum subject subject,
    Wp__TraceHead *page)
{
    Wp__PreviousAsk question = WP__PREVIOUS_ASK__INIT;
    question.page = page;
    previous_ask(client, publish, shard, subject, &question);
}

/* Returns NULL when out of memory. */
static struct publish *publish_copy(const struct wp_session_effect *effect)
{
    struct wp_page_request request = {0};
    if (effect->submit.page) {
        request = *effect->submit.page;
    }
    struct publish *publish = calloc(1, sizeof *publish + wp_page_request_move(&request, NULL));
    if (!publish) {
        return NULL;
    }
    wp_page_request_move(&request, publish->bytes);
    publish->request = request;
    publish->is_page = effect->submit.page != NULL;
    publish->number = effect->submit.publish;
    publish->envelope = wp_envelope_copy(effect->submit.envelope);
    if (!publish->envelope) {
        free(publish);
        return NULL;
    }
    return publish;
}

/* Takes ownership of `publish`. Returns false when out of memory. */
static bool queue_append(struct wp_client *client, struct publish *publish)
{
    struct wp_previous_queue *queue = queue_find(client);
    if (!queue) {
        queue = malloc(sizeof *queue);
        if (!queue) {
            publish_free(publish);
            return false;
        }
        queue->client = client;
        TAILQ_INIT(&queue->publishes);
        LIST_INSERT_HEAD(&client->gateway->previous, queue, link);
    }
    for (struct publish *at = TAILQ_FIRST(&queue->publishes); at; at = TAILQ_NEXT(at, next)) {
        if (shares_key(publish->envelope->header, at->envelope->header)) {
            at->due_ms = MIN(at->due_ms, publish->due_ms); /* A STAT waits no longer for them. */
        }
    }
    TAILQ_INSERT_TAIL(&queue->publishes, publish, next);
    return true;
}

bool wp_previous_hold(struct wp_client *client, const struct wp_session_effect *effect, uint64_t now_ms)
{
    const Wp__Header *header = effect->submit.envelope->header;
    bool asks = key_of(header).size > 0 || header->link_key.len > 0;
    const struct wp_previous_queue *queue = queue_find(client);
    struct publish *publish = NULL;
    if (asks || (queue && must_follow(queue, NULL, header))) {
        publish = publish_copy(effect);
    }
    if (!publish) {
        return false;
    }
    const Wp__AlertAsk announcement = announcement_of(header);
    const struct correlation correlation = {(uint32_t)publish->number, OF_KEYS};
    bool is_announced = header->alert.len > 0 &&
                        question_send(client, correlation, client->shard, own_alert, &announcement.base);
    publish->awaits_announcement = is_announced && !announcement.stat;
    if (asks && !publish->awaits_announcement) {
        keys_ask(client, publish);
    }
    publish->due_ms = now_ms + (uint64_t)WP_PLANNING_WAIT_MS * WP_PLAN_PATIENCE;
    if (header->lane == WP__LANE__STAT) {
        publish->due_ms = now_ms + WP_PLANNING_WAIT_MS;
    }
    return queue_append(client, publish);
}

/* Adds a copy of the name, unless the list has it or is full. */
static void name_add(char **names, uint32_t *count, uint32_t count_max, const char *name)
{
    for (uint32_t i = 0; i < *count; i++) {
        if (strcmp(names[i], name) == 0) {
            return;
        }
    }
    if (*count < count_max) {
        names[*count] = strdup(name);
        *count += names[*count] != NULL;
    }
}

/* Returns false if the head is malformed. */
static bool home_ask(
    struct wp_client *client, struct publish *publish, enum subject subject, Wp__TraceHead *page)
{
    if (page->id.len != WP_UUID_SIZE || !wp_address_well_formed(page->address)) {
        return false;
    }
    const char *name = wp_address_parse(page->address).name;
    page_ask(client, publish, wp_routing_shard_of(client->gateway->routing, name), subject, page);
    return true;
}

static bool replaces(const struct publish *publish)
{
    return publish->envelope->header->alert.len > 0 && !publish->replaces_nothing;
}

/* Handles the answer of the sender's shard, and asks the homes. */
static void keys_handle(struct wp_client *client, struct publish *publish, const Wp__Previous *previous)
{
    const Wp__Header *header = publish->envelope->header;
    publish->replaces_nothing = previous->late;
    if (previous->condition && header->alert_condition) {
        uint32_t rank = wp_alert_rank(header->lane, header->alert_severity);
        /* The key knows only the rank of the newest page, so without a page for an improvement, the next
         * deterioration would be a repeat. */
        bool is_better = rank < previous->rank && header->alert_severity > 0 && !previous->late;
        publish->is_same =
            previous->condition == header->alert_condition && rank <= previous->rank && !is_better;
        publish->has_changed = !publish->is_same;
        if (previous->n_pages > 0 && previous->condition != header->alert_condition) {
            publish->replaces_nothing = true;
        }
    }
    publish->open_stat = publish->open_stat || previous->open_stat;
    for (size_t i = 0; i < previous->n_pages; i++) {
        if (home_ask(client, publish, OF_REPLACED_PAGE, previous->pages[i]) && i == 0) {
            memcpy(publish->id, previous->pages[i]->id.data, WP_UUID_SIZE);
            snprintf(publish->address, sizeof publish->address, "%s", previous->pages[i]->address);
        }
    }
    for (size_t i = 0; i < previous->n_earlier; i++) {
        if (home_ask(client, publish, OF_EARLIER_PAGE, previous->earlier[i])) {
            name_add(publish->earlier, &publish->earlier_count, WP_LINKED_PAGES_MAX,
                previous->earlier[i]->address);
            publish->has_earlier_stat |= previous->earlier[i]->lane == WP__LANE__STAT;
        }
    }
}

/* Handles the answer of one of a page's shards, and asks those that it names. */
static void page_handle(
    struct wp_client *client, struct publish *publish, enum subject subject, const Wp__Previous *previous)
{
    if (previous->n_pages != 1 || previous->pages[0]->id.len != WP_UUID_SIZE) {
        return;
    }
    if (subject == OF_REPLACED_PAGE) {
        publish->open_stat = publish->open_stat || previous->open_stat;
        if (previous->stands && memcmp(previous->pages[0]->id.data, publish->id, WP_UUID_SIZE) == 0) {
            publish->stands = true;
        }
        if (!replaces(publish)) {
            return;
        }
    }
    for (size_t i = 0; i < previous->n_readers; i++) {
        name_add(publish->readers, &publish->reader_count, WP_PREVIOUS_READERS_MAX, previous->readers[i]);
    }
    for (size_t i = 0; i < previous->n_shards; i++) {
        uint32_t shard = previous->shards[i];
        if (shard >= 1 && shard <= wp_routing_shard_count(client->gateway->routing)) {
            page_ask(client, publish, shard, subject, previous->pages[0]);
        }
    }
}

static bool continues(const struct publish *publish)
{
    return publish->is_page && publish->envelope->header->continues.len > 0;
}

static bool is_repeat(const struct publish *publish)
{
    return continues(publish) && publish->is_same && publish->stands;
}

static void repeat_answer(
    struct wp_client *client, struct wp_session_turn *turn, const struct publish *publish)
{
    struct wp_session_publish *open = wp_session_publish_find(&client->session, publish->number);
    const struct wp_address to = wp_address_parse(publish->address);
    if (!open) {
        return;
    }
    memcpy(open->id, publish->id, sizeof open->id);
    snprintf(open->recipient, sizeof open->recipient, "%.64s", to.name);
    open->page = (struct wp_session_page){.routed = true, .repeat = true, .kind = (uint8_t)to.kind};
    wp_metric_add(WP_M_PAGES_REPEATED, 1);
    wp_session_submitted(&client->session, turn, publish->number, WP_OK, 0);
}

/* The lane in which the page leaves, by rules 1 and 6. */
static Wp__Lane lane_choose(const struct wp_client *client, const struct publish *publish, uint64_t now_ms)
{
    const Wp__Header *header = publish->envelope->header;
    if (replaces(publish) && publish->open_stat) {
        return WP__LANE__STAT;
    }
    if (!header->link_corrects || header->lane != WP__LANE__ROUTINE) {
        return header->lane;
    }
    Wp__PreviousAsk question = link_question_of(header);
    question.lane_min = WP__LANE__STAT;
    uint32_t cursor = 0;
    if (publish->has_earlier_stat ||
        wp_recent_links_next(client->gateway->recent_links, &question, now_ms, &cursor)) {
        return WP__LANE__URGENT;
    }
    return header->lane;
}

static void publish_submit(struct wp_client *client, struct wp_session_turn *turn, struct publish *publish,
    wp_previous_submit *submit)
{
    Wp__Envelope envelope = *publish->envelope;
    Wp__Header header = *envelope.header;
    struct wp_session_effect effect = {
        .kind = WP_SESSION_SUBMIT, .submit = {.publish = publish->number, .envelope = &envelope}};
    envelope.header = &header;
    const Wp__PreviousAsk question = link_question_of(&header);
    uint32_t cursor = 0;
    for (const char *address;
        (address = wp_recent_links_next(client->gateway->recent_links, &question, turn->now_ms, &cursor));) {
        name_add(publish->earlier, &publish->earlier_count, WP_LINKED_PAGES_MAX, address);
    }
    envelope.readers = publish->readers;
    envelope.n_readers = publish->reader_count;
    envelope.earlier = publish->earlier;
    envelope.n_earlier = publish->earlier_count;
    Wp__Lane lane = lane_choose(client, publish, turn->now_ms);
    if (lane > header.lane) {
        header.lanes_raised = lane - header.lane;
        header.lane = lane;
        client->has_raised = true;
    }
    /* A condition can get better and worse again, and is then no repeat of the first time. */
    uint8_t content[crypto_generichash_BYTES_MIN];
    struct wp_slice *repeat_content = &publish->request.repeat_content;
    if (continues(publish) && publish->has_changed && publish->address[0] && repeat_content->size > 0) {
        crypto_generichash(content, sizeof content, repeat_content->data, repeat_content->size, publish->id,
            sizeof publish->id);
        *repeat_content = wp_slice(content, sizeof content);
    }
    if (publish->is_page) {
        effect.submit.page = &publish->request;
    }
    submit(client, turn, &effect);
}

void wp_previous_release(struct wp_client *client, struct wp_session_turn *turn, wp_previous_submit *submit)
{
    struct wp_previous_queue *queue = queue_find(client);
    if (!queue) {
        return;
    }
    for (struct publish *publish = TAILQ_FIRST(&queue->publishes), *next; publish; publish = next) {
        next = TAILQ_NEXT(publish, next);
        bool waits = (publish->questions > 0 || publish->awaits_announcement) && !is_repeat(publish);
        if ((waits && turn->now_ms < publish->due_ms) ||
            must_follow(queue, publish, publish->envelope->header)) {
            continue;
        }
        TAILQ_REMOVE(&queue->publishes, publish, next);
        if (is_repeat(publish)) {
            repeat_answer(client, turn, publish);
        } else {
            publish_submit(client, turn, publish, submit);
        }
        publish_free(publish);
    }
    if (TAILQ_EMPTY(&queue->publishes)) {
        wp_previous_forget(client);
    }
}

static void answer_handle(struct wp_client *client, struct wp_arena *arena, struct publish *publish,
    enum subject subject, const struct wp_answer *answer)
{
    if (answer->method == own_alert) {
        if (publish->awaits_announcement && !answer->error) {
            keys_ask(client, publish);
        }
        publish->awaits_announcement = false;
        return;
    }
    Wp__Previous *previous;
    publish->questions--;
    if (answer->error ||
        wp_schema_decode(&wp__previous__descriptor, answer->payload, arena, (ProtobufCMessage **)&previous)) {
        return;
    }
    if (subject == OF_KEYS) {
        keys_handle(client, publish, previous);
    } else {
        page_handle(client, publish, subject, previous);
    }
}

bool wp_previous_answer(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_answer *answer)
{
    if (answer->method != own_alert && answer->method != own_previous) {
        return false;
    }
    struct correlation correlation;
    memcpy(&correlation, answer->correlation.data, sizeof correlation);
    struct wp_previous_queue *queue = queue_find(client);
    if (!queue) {
        return true;
    }
    for (struct publish *publish = TAILQ_FIRST(&queue->publishes); publish;
        publish = TAILQ_NEXT(publish, next)) {
        if ((uint32_t)publish->number == correlation.publish) {
            answer_handle(client, turn->arena, publish, correlation.subject, answer);
        }
    }
    return true;
}

struct wp_client *wp_previous_next_client(const struct wp_gateway *gateway, const struct wp_client *after)
{
    const struct wp_previous_queue *queue = LIST_FIRST(&gateway->previous);
    if (after) {
        queue = LIST_NEXT(queue_find(after), link);
    }
    if (!queue) {
        return NULL;
    }
    return queue->client;
}
