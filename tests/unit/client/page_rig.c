#include "tests/unit/client/page_rig.h"

#include <stdint.h>
#include <stdio.h>

#include "base/error.h"
#include "client/core/outbox/outbox.h"
#include "proto/crypto/held.h"
#include "proto/crypto/letter.h"
#include "tests/support/test.h"

struct page_cluster cluster;
struct rig_device *ann, *bob, *cat;

static int plan_answer(const Wp__PlanAsk *ask, struct wp_buffer *out)
{
    Wp__Plan plan = WP__PLAN__INIT;
    char *people[] = {ask->step ? ask->address : wp_lend_text(cluster.holder)};
    char *next[] = {wp_lend_text("cat")};
    cluster.plans++;
    plan.people = people;
    plan.n_people = ask->step || ask->address[0] == '%';
    plan.next = next;
    plan.n_next = !ask->step;
    plan.last_resort = wp_lend_text(cluster.last_resort && !ask->step ? cluster.last_resort : "");
    if (cluster.fallback && !ask->step) {
        plan.fallback = wp_lend_text(cluster.fallback);
    }
    assert_int_equal(wp_pack(&plan.base, out), WP_OK);
    return cluster.silent && strcmp(cluster.silent, ask->address) == 0 ? RIG_SILENT : cluster.error;
}

static int role_answer(const Wp__RoleAsk *ask, struct wp_buffer *out)
{
    Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT;
    Wp__RoleState state = WP__ROLE_STATE__INIT;
    char *eligible[] = {wp_lend_text("bob"), wp_lend_text("cat")};
    entry.id = ask->role;
    entry.name = wp_lend_text("Cardiology on call");
    entry.holder = ask->holder[0] ? ask->holder : wp_lend_text(cluster.holder);
    entry.holder_until_ms = ask->until_ms;
    state.role = &entry;
    state.eligible = eligible;
    state.n_eligible = 2;
    assert_int_equal(wp_pack(&state.base, out), WP_OK);
    return strcmp(ask->holder, "ann") == 0 ? WP_E_DENIED : WP_OK;
}

static int answer(struct rig *unused, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    (void)unused;
    if (strcmp(method, "plan") == 0) {
        return plan_answer(agent_unpack(&wp__plan_ask__descriptor, question), out);
    }
    if (strcmp(method, "role") == 0) {
        return role_answer(agent_unpack(&wp__role_ask__descriptor, question), out);
    }
    if (strcmp(method, "close") == 0) {
        const Wp__RecallAsk *ask = agent_unpack(&wp__recall_ask__descriptor, question);
        size_t used = strlen(cluster.closed);
        (void)snprintf(cluster.closed + used, sizeof cluster.closed - used, "%s ", ask->address);
        cluster.accepted_at_close = cluster.accepted;
        return cluster.close_error;
    }
    if (strcmp(method, "forward") == 0) {
        const Wp__ForwardAsk *ask = agent_unpack(&wp__forward_ask__descriptor, question);
        size_t used = strlen(cluster.forwarded);
        (void)snprintf(cluster.forwarded + used, sizeof cluster.forwarded - used, "%s%s ",
            ask->undone ? "-" : "", ask->person);
        return WP_OK;
    }
    if (strcmp(method, "acknowledge") == 0) {
        cluster.opened =
            ((Wp__AcknowledgeAsk *)agent_unpack(&wp__acknowledge_ask__descriptor, question))->opened;
    }
    if (strcmp(method, "devices") == 0 && cluster.silent) {
        const Wp__DevicesAsk *ask = agent_unpack(&wp__devices_ask__descriptor, question);
        return strcmp(ask->user, cluster.silent) == 0 ? RIG_SILENT : RIG_PASS;
    }
    return RIG_PASS;
}

void page_accept(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed)
{
    if (from != ann || sealed->quiet) {
        return;
    }
    wp__sealed__free_unpacked(cluster.sealed, NULL);
    cluster.sealed = wp__sealed__unpack(NULL, publish->body.size, publish->body.data);
    cluster.accepted++;
    cluster.lane = publish->lane;
    cluster.to_team = publish->to_team;
    memcpy(cluster.id, publish->id, WP_UUID_SIZE);
    (void)snprintf(cluster.to, sizeof cluster.to, "%s", publish->recipient);
}

int page_setup(void **state)
{
    (void)state;
    memset(&cluster, 0, sizeof cluster);
    cluster.missed = "";
    cluster.holder = "bob";
    cluster.notice = "message";
    rig = rig_create();
    rig->folders = "/dev/shm";
    rig->answer = answer;
    rig->accept = page_accept;
    rig->outsider = "cat";
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    cat = rig_add(rig, "cat", "phone");
    return 0;
}

int page_teardown(void **state)
{
    (void)state;
    wp__sealed__free_unpacked(cluster.sealed, NULL);
    rig_destroy(rig);
    return 0;
}

void page_tell(const char *topic, const char *name, const char *value)
{
    char id[WP_UUID_TEXT_SIZE];
    wp_uuid_format(cluster.id, id);
    page_publish(ann, topic, (const char *[]){"wp-id", id, "wp-by", "cover", name, value, NULL},
        wp_text_slice(""), "");
}

/* Encrypts a text in the place of Ann's last message, as a gateway does for an integration. */
static void gateway_seal(const struct rig_device *device, struct wp_buffer *body, struct wp_buffer *box)
{
    const struct wp_letter_bound bound = wp_letter_bound_to("ann", "phone", cluster.to, cluster.id);
    const ProtobufCBinaryData *packed = &device->chain->device->body;
    Wp__DeviceCertificate *certificate = wp__device_certificate__unpack(NULL, packed->len, packed->data);
    Wp__Letter letter = WP__LETTER__INIT;
    struct wp_buffer data = WP_BUFFER_INIT;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    char peer[2 * WP_ADDRESS_SIZE];
    (void)snprintf(peer, sizeof peer, "%s/%s", device->identity.user, device->identity.device);
    letter.text = wp_binary(wp_text_slice("automated"));
    if (cluster.letter) {
        letter = *cluster.letter;
    }
    assert_int_equal(wp_letter_seal(&bound, &letter, key, body), WP_OK);
    assert_int_equal(wp_letter_bind(&bound, peer, &data), WP_OK);
    assert_int_equal(wp_key_seal_anonymous(certificate, wp_slice(data.data, data.size), key, box), WP_OK);
    wp__device_certificate__free_unpacked(certificate, NULL);
    wp_buffer_free(&data);
}

void page_release(struct rig_device *device, int part, const char *reason)
{
    struct wp_address to = wp_address_parse(cluster.to);
    struct wp_buffer chain = WP_BUFFER_INIT, original = WP_BUFFER_INIT, payload = WP_BUFFER_INIT;
    Wp__Header header = WP__HEADER__INIT;
    header.version = 1;
    header.message_id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    header.sender = ann->identity.user;
    header.sender_device = ann->identity.device;
    header.recipient = wp_lend_text(to.name);
    header.to_role = to.kind == WP_ADDRESS_ROLE;
    header.to_team = cluster.to_team;
    header.sealing = WP__SEALING__DEVICE;
    Wp__Envelope inner = WP__ENVELOPE__INIT, outer = WP__ENVELOPE__INIT;
    if (part >= 0) {
        assert_int_equal(wp_pack(&cluster.sealed->sender->base, &chain), WP_OK);
        inner.header = &header;
        inner.body = cluster.sealed->body;
        inner.sender_chain = wp_lend_bytes(chain.data, chain.size);
        struct wp_buffer body = WP_BUFFER_INIT, box = WP_BUFFER_INIT;
        Wp__KeyPart key_part = *cluster.sealed->held[part], *key_parts = &key_part;
        if (cluster.automated) {
            gateway_seal(device, &body, &box);
            header.sealing = WP__SEALING__GATEWAY;
            inner.body = wp_lend_bytes(body.data, body.size);
            inner.sender_chain.len = 0;
            key_part.part = wp_lend_bytes(box.data, box.size);
        }
        assert_int_equal(wp_pack(&inner.base, &original), WP_OK);
        outer.released = wp_lend_bytes(original.data, original.size);
        outer.body = wp_lend_bytes("notice", 6);
        outer.key_parts = &key_parts;
        outer.n_key_parts = 1;
        assert_int_equal(wp_pack(&outer.base, &payload), WP_OK);
        wp_buffer_free(&body);
        wp_buffer_free(&box);
    }
    uint8_t own[WP_UUID_SIZE];
    char own_id[WP_UUID_TEXT_SIZE], id[WP_UUID_TEXT_SIZE];
    wp_id_make(ann->core, own);
    wp_uuid_format(own, own_id);
    wp_uuid_format(cluster.id, id);
    bool stat = cluster.lane == WP__LANE__STAT;
    const char *pairs[] = {"wp-id", own_id, "wp-from", "cluster", "wp-notice",
        stat ? "cover" : cluster.notice, "wp-notice-id", id, "wp-notice-sender", "ann", "wp-notice-to",
        to.name, "wp-notice-reason", reason, "wp-notice-missed", cluster.missed, "wp-notice-unreached",
        cluster.unreached ? "1" : "", header.to_role ? "wp-notice-role" : NULL, to.name, NULL};
    for (int repeat = 0; repeat < 2; repeat++) { /* Any delivery may come twice. */
        page_publish(device, stat ? "wp/v1/inbox/stat/wardpost" : "wp/v1/inbox/routine/wardpost", pairs,
            part < 0 ? wp_text_slice("notice") : wp_slice(payload.data, payload.size),
            part < 0 ? "" : WP_RELEASED_CONTENT_TYPE);
    }
    wp_buffer_free(&chain);
    wp_buffer_free(&original);
    wp_buffer_free(&payload);
}
