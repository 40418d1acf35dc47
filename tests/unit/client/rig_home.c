#include "tests/unit/client/rig_home.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/crypto/held.h"
#include "proto/group_id.h"
#include "proto/page/codec.h"
#include "proto/page/query.h"
#include "tests/support/test.h"

#define URGENT_DEADLINE_S 300U

struct rig_page {
    struct rig_page *older;
    struct wp_arena arena; /* Has the RPCs, from which the status borrows. */
    uint8_t id[WP_UUID_SIZE];
    char sender[WP_ADDRESS_SIZE], address[WP_ADDRESS_SIZE];
    uint64_t epoch;
    struct wp_page_status_buffer buffer;
    const char *people[RIG_DEVICES_MAX]; /* Without the sender. */
    Wp__SignedAct *proofs[WP_PAGE_PARTS_MAX];
    uint32_t links[WP_PAGE_TEXTS_MAX];
    size_t people_count, proof_count, link_count;
};

static struct rig_page *page_find(const struct rig *rig, const uint8_t *id)
{
    struct rig_page *page = rig->pages;
    while (page && memcmp(page->id, id, WP_UUID_SIZE) != 0) {
        page = page->older;
    }
    return page;
}

static void page_begin(struct rig *rig, const uint8_t *id, struct wp_slice sender, const char *address,
    Wp__Lane lane, bool from_system)
{
    struct rig_page *page = calloc(1, sizeof *page);
    assert_non_null(page);
    wp_arena_init(&page->arena, 16U << 20);
    memcpy(page->id, id, WP_UUID_SIZE);
    (void)snprintf(page->sender, sizeof page->sender, "%.*s", (int)sender.size, (const char *)sender.data);
    (void)snprintf(page->address, sizeof page->address, "%s", address);
    struct wp_page_status *status = wp_page_status_buffer_init(&page->buffer);
    status->sender = page->sender;
    status->address = page->address;
    status->lane = lane;
    status->level = rig->page_level;
    status->from_system = from_system;
    wp_page_status_begin(status, rig->now_ms, URGENT_DEADLINE_S);
    page->epoch = rig->epoch;
    page->older = rig->pages;
    rig->pages = page;
}

void rig_home_free(struct rig *rig)
{
    while (rig->pages) {
        struct rig_page *page = rig->pages;
        rig->pages = page->older;
        wp_arena_fini(&page->arena);
        free(page);
    }
}

static bool is_on_page(const struct rig_page *page, const char *person)
{
    for (size_t i = 0; i < page->people_count; i++) {
        if (strcmp(page->people[i], person) == 0) {
            return true;
        }
    }
    return strcmp(page->sender, person) == 0;
}

static void person_list(struct rig_page *page, const char *person)
{
    if (!is_on_page(page, person)) {
        assert_true(page->people_count < RIG_DEVICES_MAX);
        page->people[page->people_count++] = person;
    }
}

void rig_home_accept(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed)
{
    char address[WP_ADDRESS_SIZE];
    bool is_groups = publish->to_team && wp_group_id_valid(publish->recipient);
    bool is_page = sealed->purpose == WP__PURPOSE__PURPOSE_PAGE || publish->lane == WP__LANE__STAT ||
                   (is_groups && publish->lane == WP__LANE__URGENT);
    if (is_page && !publish->resends && !page_find(from->rig, publish->id)) {
        (void)snprintf(address, sizeof address, "%s%s", publish->to_team ? "#" : "", publish->recipient);
        page_begin(from->rig, publish->id, wp_text_slice(from->identity.user), address, publish->lane, false);
    }
}

void rig_home_delivery(struct rig_device *to, const struct wp_connection_message *message)
{
    const char *person = to->identity.user;
    const uint8_t *id = message->cover.present ? message->cover.id : message->id;
    if (message->sealing != WP__SEALING__DEVICE && message->service.kind.size == 0 &&
        message->team.size == 0 && !page_find(to->rig, id)) {
        page_begin(to->rig, id, message->sender, person, message->lane, true);
    }
    struct rig_page *page = page_find(to->rig, id);
    if (!page || is_on_page(page, person)) {
        return;
    }
    struct wp_page_act act = {.kind = WP_ACT_ASK, .person = person, .time_ms = to->rig->now_ms};
    if (page->address[0] == '%' && page->people_count == 0) {
        act.kind = WP_ACT_HOLDER;
    }
    person_list(page, person);
    if (message->team.size == 0 && !page->buffer.status.is_homeless) {
        wp_page_status_apply(&page->buffer.status, &act);
    }
}

static struct wp_connection_event notice_make(const char *kind, Wp__Lane lane, struct wp_slice body)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE,
        .message = {.has_id = true,
            .lane = lane,
            .sender = wp_text_slice("wardpost"),
            .sender_device = wp_text_slice("cluster"),
            .service.kind = wp_text_slice(kind),
            .body = body}};
    randombytes_buf(event.message.id, WP_UUID_SIZE);
    return event;
}

void rig_status_queue(struct rig_device *to, struct wp_slice packed)
{
    struct wp_connection_event event = notice_make("status", WP__LANE__ROUTINE, packed);
    rig_queue(to, &event);
}

static void released_pack(
    const Wp__LinkAsk *link, const struct rig_device *writer, Wp__KeyPart *part, struct wp_buffer *out)
{
    const struct wp_address to = wp_address_parse(link->page->address);
    struct wp_buffer chain = WP_BUFFER_INIT, original = WP_BUFFER_INIT;
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope inner = WP__ENVELOPE__INIT, outer = WP__ENVELOPE__INIT;
    header.version = 1;
    header.message_id = link->id;
    header.sender = wp_lend_text(writer->identity.user);
    header.sender_device = wp_lend_text(writer->identity.device);
    header.recipient = wp_lend_text(to.name);
    header.to_role = to.kind == WP_ADDRESS_ROLE;
    header.to_team = to.kind == WP_ADDRESS_TEAM;
    header.sealing = WP__SEALING__DEVICE;
    assert_int_equal(wp_pack(&link->sealed->sender->base, &chain), WP_OK);
    inner.header = &header;
    inner.body = link->sealed->body;
    inner.sender_chain = wp_lend_bytes(chain.data, chain.size);
    assert_int_equal(wp_pack(&inner.base, &original), WP_OK);
    outer.released = wp_lend_bytes(original.data, original.size);
    outer.key_parts = &part;
    outer.n_key_parts = 1;
    assert_int_equal(wp_pack(&outer.base, out), WP_OK);
    wp_buffer_free(&chain);
    wp_buffer_free(&original);
}

void rig_link_queue(
    struct rig_device *to, const struct rig_device *writer, const Wp__LinkAsk *link, bool is_enclosed)
{
    struct wp_buffer payload = WP_BUFFER_INIT;
    struct wp_connection_event event = notice_make("link", link->lane, wp_text_slice("notice"));
    struct wp_connection_message *message = &event.message;
    char peer[2 * WP_ADDRESS_SIZE];
    (void)snprintf(peer, sizeof peer, "%s/%s", to->identity.user, to->identity.device);
    for (size_t i = 0; link->sealed && i < link->sealed->n_held; i++) {
        if (strcmp(link->sealed->held[i]->device, peer) == 0) {
            released_pack(link, writer, link->sealed->held[i], &payload);
            message->body = wp_slice(payload.data, payload.size);
            message->content_type = wp_text_slice(WP_RELEASED_CONTENT_TYPE);
        }
    }
    message->accepted_ms = to->rig->now_ms;
    message->service.sender = wp_text_slice(link->page->sender);
    message->link = (struct wp_connection_link){
        .present = true, .writer = wp_text_slice(writer->identity.user), .is_enclosed = is_enclosed};
    memcpy(message->link.page, link->page->id.data, WP_UUID_SIZE);
    memcpy(message->link.id, link->id.data, WP_UUID_SIZE);
    rig_queue(to, &event);
    wp_buffer_free(&payload);
}

static Wp__PageStatus *status_encode(struct rig_page *page, struct wp_page_status_message *encoded)
{
    wp_page_status_encode(&page->buffer.status, page->id, encoded);
    encoded->message.epoch = page->epoch;
    encoded->message.acts = page->proofs;
    encoded->message.n_acts = page->proof_count;
    return &encoded->message;
}

static void act_apply(struct rig *rig, struct rig_page *page, struct wp_page_act act)
{
    struct wp_page_status_message encoded;
    struct wp_buffer packed = WP_BUFFER_INIT;
    if (page->buffer.status.is_homeless) {
        return;
    }
    act.time_ms = rig->now_ms;
    wp_page_status_apply(&page->buffer.status, &act);
    if (!page->buffer.status.is_touched && !page->buffer.status.is_homeless) {
        return;
    }
    assert_int_equal(wp_pack(&status_encode(page, &encoded)->base, &packed), WP_OK);
    for (struct rig_device *to = rig->devices; to < rig->devices + rig->count; to++) {
        if (!to->gone && is_on_page(page, to->identity.user)) {
            rig_status_queue(to, wp_slice(packed.data, packed.size));
        }
    }
    wp_buffer_free(&packed);
}

void rig_home_leave(struct rig *rig)
{
    act_apply(rig, rig->pages, (struct wp_page_act){.kind = WP_ACT_LEAVE, .person = rig->pages->sender});
    rig_run(rig);
}

static bool was_sent_to(const struct rig_page *page, const Wp__LinkAsk *link, const char *person)
{
    for (size_t i = 0; i < link->n_sent_to; i++) {
        bool is_teams = link->sent_to[i][0] == '#' && strcmp(person, page->sender) != 0;
        if (is_teams || strcmp(link->sent_to[i], person) == 0) {
            return true;
        }
    }
    return false;
}

static void link_spread(struct rig_device *from, struct rig_page *page, const Wp__LinkAsk *link)
{
    const struct wp_page_status *status = &page->buffer.status;
    WP_ASSERT(link && page->link_count < WP_PAGE_TEXTS_MAX);
    page->links[page->link_count++] = wp_text_tag(link->id.data);
    for (struct rig_device *to = from->rig->devices; to < from->rig->devices + from->rig->count; to++) {
        const char *person = to->identity.user;
        if (to->gone || !is_on_page(page, person) || strcmp(person, from->identity.user) == 0 ||
            was_sent_to(page, link, person)) {
            continue;
        }
        rig_link_queue(to, from, link, false);
        to->box[to->box_size - 1].has_link_receipt = !status->is_homeless && wp_text_rings(status, person);
    }
}

static void enclosures_queue(struct rig_device *from, const Wp__ActAsk *ask)
{
    WP_ASSERT(ask->text);
    for (struct rig_device *to = from->rig->devices; to < from->rig->devices + from->rig->count; to++) {
        for (size_t i = 0; strcmp(to->identity.user, ask->newcomer) == 0 && i < ask->n_enclosures; i++) {
            Wp__LinkAsk copy = *ask->text;
            copy.id = ask->enclosures[i]->id;
            copy.sealed = ask->enclosures[i]->sealed;
            rig_link_queue(to, from, &copy, true);
        }
    }
}

static void proof_keep(struct rig_page *page, Wp__SignedAct *proof)
{
    assert_true(page->proof_count < WP_PAGE_PARTS_MAX);
    memmove((void *)(page->proofs + 1), (void *)page->proofs, page->proof_count++ * sizeof(Wp__SignedAct *));
    page->proofs[0] = proof; /* A device looks only at the first of each person. */
}

static void *kept_decode(struct rig_page *page, const ProtobufCMessageDescriptor *type, struct wp_slice bytes)
{
    ProtobufCMessage *message;
    uint8_t *copy = wp_arena_alloc(&page->arena, bytes.size);
    assert_non_null(copy);
    memcpy(copy, bytes.data, bytes.size);
    assert_int_equal(wp_schema_decode(type, wp_slice(copy, bytes.size), &page->arena, &message), WP_OK);
    return message;
}

static Wp__ActReply__Verdict act_decide(struct rig_device *from, struct rig_page *page, Wp__ActAsk *ask)
{
    struct wp_page_status *status = &page->buffer.status;
    const Wp__Act *said = kept_decode(page, &wp__act__descriptor, wp_binary_slice(ask->act->act->body));
    assert_true(wp_act_is_valid(said));
    struct wp_page_act act = wp_act_decode(status, said);
    if (ask->text && wp_text_index(status, act.tag) < status->text_count) {
        return WP__ACT_REPLY__VERDICT__APPLIED; /* It is a repeat. */
    }
    bool is_void = wp_page_status_judge(status, &act, said->basis) != WP_ACT_APPLIES;
    if (is_void) {
        act = wp_act_void(act);
    }
    if (act.kind == WP_ACT_TAKE || act.kind == WP_ACT_DONE) {
        proof_keep(page, ask->act);
    }
    if (ask->text) {
        ask->text->page = ask->page;
        ask->text->id = said->id;
        ask->text->lane = MAX(ask->text->lane, wp_text_lane(status->lane, act.manner));
    }
    if (act.kind == WP_ACT_FORWARD) {
        person_list(page, act.target);
        enclosures_queue(from, ask);
    }
    act_apply(from->rig, page, act);
    if (act.manner != WP_MANNER_NO_TEXT) {
        link_spread(from, page, ask->text);
    }
    return is_void ? WP__ACT_REPLY__VERDICT__OVERTAKEN : WP__ACT_REPLY__VERDICT__APPLIED;
}

static int act_answer(struct rig_device *from, struct rig_page *page, Wp__ActAsk *ask, struct wp_buffer *out)
{
    const struct wp_page_status *status = &page->buffer.status;
    struct wp_page_status_message encoded;
    Wp__ActReply reply = WP__ACT_REPLY__INIT;
    char *recipients[RIG_DEVICES_MAX + 1];
    reply.verdict = status->is_homeless ? WP__ACT_REPLY__VERDICT__HOMELESS : act_decide(from, page, ask);
    reply.recipients = recipients;
    for (size_t i = 0; ask->text && !status->is_homeless && i <= page->people_count; i++) {
        const char *person = i < page->people_count ? page->people[i] : page->sender;
        if (wp_text_rings(status, person)) {
            recipients[reply.n_recipients++] = wp_lend_text(person);
        }
    }
    if (status->is_touched) {
        reply.status = status_encode(page, &encoded);
    }
    return wp_pack(&reply.base, out);
}

static int list_answer(struct rig_page *page, struct wp_buffer *out)
{
    Wp__PageState state = WP__PAGE_STATE__INIT;
    Wp__PagePerson people[RIG_DEVICES_MAX], *list[RIG_DEVICES_MAX];
    for (size_t i = 0; i < page->people_count; i++) {
        wp__page_person__init(&people[i]);
        people[i].name = wp_lend_text(page->people[i]);
        list[state.n_people++] = &people[i];
    }
    state.address = page->address;
    state.is_complete = true;
    state.is_open = !page->buffer.status.was_taken;
    state.people = list;
    state.version = (uint32_t)page->people_count;
    state.links = page->links;
    state.n_links = page->link_count;
    return wp_pack(&state.base, out);
}

static int link_answer(struct rig_device *from, struct rig_page *page, const Wp__LinkAsk *link)
{
    struct wp_page_act act = {.kind = link->recalled ? WP_ACT_RECALL : WP_ACT_LEAVE,
        .person = from->identity.user,
        .tag = wp_text_tag(link->id.data)};
    act_apply(from->rig, page, act);
    if (!link->recalled) {
        link_spread(from, page, link);
        return WP_OK;
    }
    for (struct rig_device *to = from->rig->devices; to < from->rig->devices + from->rig->count; to++) {
        struct wp_connection_event event = {.kind = WP_CONNECTION_RECEIPT,
            .receipt = {.has_id = true,
                .notice = true,
                .state = wp_text_slice("recalled"),
                .person = wp_text_slice(act.person)}};
        memcpy(event.receipt.id, link->id.data, WP_UUID_SIZE);
        if (!to->gone && is_on_page(page, to->identity.user) && strcmp(to->identity.user, act.person) != 0) {
            rig_queue(to, &event);
        }
    }
    return WP_OK;
}

int rig_home_answer(
    struct rig_device *from, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    struct rig *rig = from->rig;
    const ProtobufCMessageDescriptor *type = &wp__page_ask__descriptor;
    ProtobufCMessage *message;
    if (strcmp(method, "act") == 0) {
        type = &wp__act_ask__descriptor;
    } else if (strcmp(method, "link") == 0) {
        type = &wp__link_ask__descriptor;
    } else if (strcmp(method, "page") != 0) {
        return RIG_PASS;
    }
    assert_int_equal(wp_schema_decode(type, question, &rig->arena, &message), WP_OK);
    const Wp__PageAsk *about = (Wp__PageAsk *)message;
    if (type == &wp__act_ask__descriptor) {
        about = ((Wp__ActAsk *)message)->page;
    } else if (type == &wp__link_ask__descriptor) {
        about = ((Wp__LinkAsk *)message)->page;
    }
    struct rig_page *page = page_find(rig, about->id.data);
    if (!page || rig->keeps_no_pages || page->epoch != rig->epoch || !is_on_page(page, from->identity.user)) {
        return WP_E_NOT_FOUND;
    }
    if (type == &wp__page_ask__descriptor) {
        return list_answer(page, out);
    }
    if (type == &wp__link_ask__descriptor) {
        return link_answer(from, page, kept_decode(page, type, question));
    }
    return act_answer(from, page, kept_decode(page, type, question), out);
}
