/* One entry may name somebody and give them a page, and the results of its commands are known only at its
 * end. So its rows are collected, and checked then. */
#include "tests/sim/keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/names.h"
#include "proto/frame.h"
#include "proto/group_id.h"
#include "router/state/directory/teams.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/namings.h"
#include "tests/sim/pages.h"
#include "tests/sim/stat.h"

#define CLUSTER_SENDER "wardpost"

SIM_CHECK(named_key, "I41-named-key", "a key part is queued, and somebody else who has one is not named");
SIM_CHECK(named_text, "I41-named-text", "a plain text is queued for somebody other than its address");
SIM_CHECK(named_notice, "I41-named-notice",
    "a notice without a text is queued for somebody other than its address");
SIM_CHECK(named_status, "I41-named-status", "a page's status is queued");
SIM_CHECK(named_link, "I41-named-link", "a linked message is queued");
SIM_CHECK(
    named_earlier, "I41-named-earlier", "a page is queued for somebody who is named only for an earlier one");
SIM_CHECK(
    held_removed, "I41-held-removed", "a message that was submitted with held parts is queued without them");

/* A set of addresses. */
struct list {
    char (*items)[WP_ADDRESS_SIZE];
    uint32_t count;
};

struct message {
    uint8_t id[WP_UUID_SIZE];
    char sender[WP_ADDRESS_SIZE], address[WP_ADDRESS_SIZE];
    uint64_t sent_us;
    bool has_covers, is_link, skips_fallback, has_held;
    struct list further;     /* The sender's choices, the readers of forwards, and the members with copies. */
    struct list part_owners; /* For whom its sender has made key parts. */
    const struct message *page;           /* Of a linked message, a recall or a resend. */
    uint64_t lowest_order, highest_order; /* Each attempt has its own; 0: it has no alert key. */
    uint64_t stated_s;                    /* The time that its sender gives it; 0: none. */
    uint8_t alert[WP_ALERT_SIZE], link_key[WP_ALERT_SIZE];
    bool has_link_key;
    bool tells_later_members; /* A group's page from below feature level 7 sends them its status. */
    struct message *next_keyed;
};

/* What has entered a mailbox. */
struct row {
    uint8_t id[WP_UUID_SIZE];
    char user[WP_ADDRESS_SIZE];
    Wp__Envelope *envelope;
};

static struct wp_names messages;
static struct message *keyed; /* Those with an alert key or a link key. */
static struct wp_buffer rows; /* struct row, of the present entry. */

static void list_add(struct list *list, const char *address, size_t size)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (wp_slice_equal(wp_text_slice(list->items[i]), wp_slice(address, size))) {
            return;
        }
    }
    void *grown = realloc(list->items, (list->count + 1) * sizeof *list->items);
    WP_ASSERT(grown);
    list->items = grown;
    snprintf(list->items[list->count++], WP_ADDRESS_SIZE, "%.*s", (int)size, address);
}

/* A key part names its device as USER/DEVICE. */
static void owners_add(struct list *owners, Wp__KeyPart *const *parts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        list_add(owners, parts[i]->device, strcspn(parts[i]->device, "/"));
    }
}

static struct wp_slice message_key(const void *message)
{
    return wp_slice(((const struct message *)message)->id, WP_UUID_SIZE);
}

/* Returns NULL if the bytes are no ID, or nobody has sent such a message. */
static struct message *message_find(const uint8_t *id, size_t size)
{
    if (size < WP_UUID_SIZE || messages.count == 0) {
        return NULL;
    }
    const struct wp_slice key = wp_slice(id, WP_UUID_SIZE);
    return wp_names_find(&messages, key, wp_names_hash(key));
}

static struct message *message_add(const uint8_t *id, const char *sender)
{
    if (messages.count == 0) {
        wp_names_init(&messages, message_key);
    }
    struct message *message = calloc(1, sizeof *message);
    WP_ASSERT(message);
    memcpy(message->id, id, WP_UUID_SIZE);
    snprintf(message->sender, sizeof message->sender, "%s", sender);
    message->sent_us = sim_now_us();
    int error = wp_names_insert(&messages, message, wp_names_hash(message_key(message)));
    WP_ASSERT(!error);
    return message;
}

static struct message *submitted_add(const Wp__Header *header)
{
    struct message *message = message_add(header->message_id.data, header->sender);
    sim_header_address(header, message->address);
    message->skips_fallback = header->skips_fallback;
    message->page = message_find(header->recalls.data, header->recalls.len);
    if (!message->page) {
        message->page = message_find(header->resends.data, header->resends.len);
    }
    if (header->alert.len == WP_ALERT_SIZE) {
        memcpy(message->alert, header->alert.data, WP_ALERT_SIZE);
        message->lowest_order = header->alert_order;
        message->stated_s = MAX(header->alert_time_s, header->alert_seen_s);
    }
    if (header->link_key.len == WP_ALERT_SIZE) {
        memcpy(message->link_key, header->link_key.data, WP_ALERT_SIZE);
        message->has_link_key = true;
    }
    if (message->lowest_order || message->has_link_key) {
        message->next_keyed = keyed;
        keyed = message;
    }
    return message;
}

/* A refused submit counts too, because the cluster passes such a page on. */
static struct message *submit_follow(const Wp__Envelope *envelope)
{
    const Wp__Header *header = envelope->header;
    struct message *message = message_find(header->message_id.data, WP_UUID_SIZE);
    if (!message) {
        message = submitted_add(header);
    }
    message->lowest_order = MIN(message->lowest_order, header->alert_order);
    message->highest_order = MAX(message->highest_order, header->alert_order);
    message->has_covers = message->has_covers || header->lane == WP__LANE__STAT || sim_page_may_climb(header);
    if (!header->to_team && !header->to_role) {
        list_add(&message->further, header->recipient, strlen(header->recipient));
    }
    for (size_t i = 0; i < header->n_reroutes; i++) {
        list_add(&message->further, header->reroutes[i]->address, strlen(header->reroutes[i]->address));
    }
    owners_add(&message->part_owners, envelope->key_parts, envelope->n_key_parts);
    if (envelope->held) {
        message->has_held = true;
        owners_add(&message->part_owners, envelope->held->parts, envelope->held->n_parts);
    }
    return message;
}

static void copies_follow(struct message *message, const Wp__CommandSubmitCopies *command)
{
    Wp__Team *team = wp__team__unpack(NULL, command->members.len, command->members.data);
    WP_ASSERT(team);
    for (size_t i = 0; i < team->n_members; i++) {
        list_add(&message->further, team->members[i], strlen(team->members[i]));
    }
    wp__team__free_unpacked(team, NULL);
}

static void forward_follow(const Wp__ForwardAsk *ask)
{
    struct message *page = message_find(ask->id.data, ask->id.len);
    if (page && !ask->undone) {
        list_add(&page->further, ask->person, strlen(ask->person));
    }
}

static void link_follow(
    const Wp__PageAsk *page, const ProtobufCBinaryData *id, const char *writer, const Wp__Sealed *sealed)
{
    struct message *link = message_find(id->data, id->len);
    if (!link) {
        link = message_add(id->data, writer);
    }
    link->is_link = true;
    link->page = message_find(page->id.data, page->id.len);
    if (sealed) {
        owners_add(&link->part_owners, sealed->held, sealed->n_held);
    }
}

/* A role's new holder is named by the page's address, so only a forward names somebody. */
static void act_follow(const Wp__CommandAct *command)
{
    const Wp__ActAsk *ask = command->message;
    Wp__Act *act = wp__act__unpack(NULL, ask->act->act->body.len, ask->act->act->body.data);
    WP_ASSERT(act);
    struct message *page = message_find(ask->page->id.data, ask->page->id.len);
    if (page && act->kind == WP__ACT__KIND__FORWARD) {
        list_add(&page->further, act->target, strlen(act->target));
    }
    if (ask->text) {
        link_follow(ask->page, &act->id, command->user, ask->text->sealed);
    }
    for (size_t i = 0; i < ask->n_enclosures; i++) {
        link_follow(ask->page, &ask->enclosures[i]->id, command->user, ask->enclosures[i]->sealed);
    }
    wp__act__free_unpacked(act, NULL);
}

/* A group's message is for its members at that time. A change in the same entry may have followed the submit,
 * so those for whom the sender has encrypted it count too. */
static void group_follow(
    struct message *message, const struct wp_machine *machine, const Wp__Envelope *envelope)
{
    const Wp__Header *header = envelope->header;
    const struct wp_team *group = wp_machine_team_or_group(machine, wp_text_slice(header->recipient));
    if (!header->to_team || !wp_group_id_valid(header->recipient)) {
        return;
    }
    message->tells_later_members = message->tells_later_members || machine->level < 7;
    for (uint32_t i = 0; group && i < group->member_count; i++) {
        const struct wp_slice member = wp_team_member(machine, group, i);
        list_add(&message->further, (const char *)member.data, member.size);
    }
    owners_add(&message->further, envelope->key_parts, envelope->n_key_parts);
}

void sim_keys_follow(const struct wp_machine *machine, const struct sim_command *command)
{
    if (command->envelope) {
        struct message *message = submit_follow(command->envelope);
        group_follow(message, machine, command->envelope);
        if (command->type == WP_COMMAND_SUBMIT_COPIES) {
            copies_follow(message, command->message);
        }
    } else if (command->type == WP_COMMAND_FORWARD && !command->error) {
        forward_follow(((const Wp__CommandForward *)command->message)->message);
    } else if (command->type == WP_COMMAND_LINK && !command->error) {
        const Wp__CommandLink *link = command->message;
        link_follow(link->message->page, &link->message->id, link->user, link->message->sealed);
    } else if (command->type == WP_COMMAND_ACT && !command->error) {
        act_follow(command->message);
    }
}

/* Rules 1 to 3 of keys.h. */
static bool is_named_directly(const struct message *message, const char *user)
{
    uint64_t since_us = message->sent_us;
    if (strcmp(message->sender, user) == 0) {
        return true;
    }
    if (!message->address[0]) {
        return false; /* It was only linked to a page. */
    }
    if (sim_named_at(message->address, user, since_us) || sim_named_as_last_resort(user, since_us) ||
        (!message->skips_fallback && sim_named_as_fallback(user, since_us))) {
        return true;
    }
    for (uint32_t i = 0; i < message->further.count; i++) {
        if (sim_named_at(message->further.items[i], user, since_us)) {
            return true;
        }
    }
    if (wp_address_parse(message->address).kind == WP_ADDRESS_ROLE) {
        return sim_named_as_step(message->address, user, since_us);
    }
    return message->has_covers && sim_named_as_cover(message->address, user, since_us);
}

static bool passes_readers_on(const struct message *other, const struct message *message)
{
    /* An order begins with a time, so orders cannot be compared once the operator has set the time. */
    bool may_precede = other->lowest_order < message->highest_order || sim_clocks_corrected();
    if (other->stated_s && other->stated_s < message->stated_s) {
        may_precede = true; /* A page that is published again after an outage can get the later order. */
    }
    bool is_earlier = other->lowest_order && message->lowest_order && may_precede &&
                      memcmp(other->alert, message->alert, WP_ALERT_SIZE) == 0;
    bool is_same_order = other->has_link_key && message->has_link_key &&
                         memcmp(other->link_key, message->link_key, WP_ALERT_SIZE) == 0;
    return (is_earlier || is_same_order) && strcmp(other->sender, message->sender) == 0;
}

static bool is_named_for_page(const struct message *page, const char *user)
{
    if (is_named_directly(page, user)) {
        return true;
    }
    for (const struct message *other = keyed; other; other = other->next_keyed) {
        if (passes_readers_on(other, page) && is_named_directly(other, user)) {
            return true;
        }
    }
    return false;
}

static bool is_named(const struct message *message, const char *user)
{
    return is_named_for_page(message, user) || (message->page && is_named_for_page(message->page, user));
}

/* Whether a key part of the message could have gone to the wrong person. */
static bool has_unnamed_owner(const struct message *message)
{
    for (uint32_t i = 0; i < message->part_owners.count; i++) {
        if (!is_named(message, message->part_owners.items[i])) {
            return true;
        }
    }
    return false;
}

static bool is_notice(const struct row *row)
{
    return strcmp(row->envelope->header->sender, CLUSTER_SENDER) == 0;
}

static bool has_key_part(const struct row *row)
{
    size_t size = strlen(row->user);
    for (size_t i = 0; i < row->envelope->n_key_parts; i++) {
        const char *device = row->envelope->key_parts[i]->device;
        if (strncmp(device, row->user, size) == 0 && device[size] == '/') {
            return true;
        }
    }
    return false;
}

/* Returns false unless the row is the status of a page. */
static bool status_read(const struct row *row, uint8_t ret_page[WP_UUID_SIZE])
{
    const Wp__Header *header = row->envelope->header;
    return is_notice(row) && strcmp(sim_header_property(header, "wp-notice"), "status") == 0 &&
           wp_uuid_parse(wp_text_slice(sim_header_property(header, "wp-notice-id")), ret_page) == WP_OK;
}

static const char *row_describe(const struct row *row)
{
    if (is_notice(row) && has_key_part(row)) {
        return "a notice with a key part";
    }
    if (is_notice(row)) {
        return "a notice without the text";
    }
    if (has_key_part(row)) {
        return "a copy with a key part";
    }
    if (row->envelope->header->sealing == WP__SEALING__PLAIN) {
        return "the plain text";
    }
    return "a copy without a key part";
}

static void row_count(const struct row *row, const struct message *message)
{
    bool is_addressee = strcmp(message->address, row->user) == 0;
    if (has_key_part(row) && has_unnamed_owner(message)) {
        sim_count(&named_key);
    } else if (!has_key_part(row) && !is_addressee && is_notice(row)) {
        sim_count(&named_notice);
    } else if (!is_addressee && !is_notice(row) && row->envelope->header->sealing == WP__SEALING__PLAIN) {
        sim_count(&named_text);
    }
    if (message->is_link) {
        sim_count(&named_link);
    } else if (message->lowest_order && !is_named_directly(message, row->user)) {
        sim_count(&named_earlier);
    }
    if (message->has_held) {
        sim_count(&held_removed);
    }
}

/* Several people may share one notice, so each part in it counts as released. */
static void released_check(const struct row *row, const struct message *message)
{
    struct list owners = {0};
    owners_add(&owners, row->envelope->key_parts, row->envelope->n_key_parts);
    for (uint32_t i = 0; i < owners.count; i++) {
        if (!is_named(message, owners.items[i])) {
            sim_breach("I41", "a notice of page %s releases a key part of %s, whom nobody has named",
                sim_id_text(row->id), owners.items[i]);
        }
    }
    free(owners.items);
}

/* The page's own envelope travels inside its notice, and must have lost all its parts. */
static bool has_held_parts(const Wp__Envelope *envelope)
{
    Wp__Envelope *inner = wp__envelope__unpack(NULL, envelope->released.len, envelope->released.data);
    WP_ASSERT(inner);
    bool has_parts = envelope->held || inner->held || inner->n_key_parts > 0;
    wp__envelope__free_unpacked(inner, NULL);
    return has_parts;
}

static void status_check(const struct row *row, const uint8_t *id)
{
    const struct message *page = message_find(id, WP_UUID_SIZE);
    if (page && page->tells_later_members) {
        return;
    }
    sim_count(&named_status);
    if (!page || !is_named(page, row->user)) {
        sim_breach(
            "I41", "%s, whom nobody has named, gets the status of page %s", row->user, sim_id_text(id));
    }
}

static void row_check(const struct row *row)
{
    uint8_t page[WP_UUID_SIZE];
    if (status_read(row, page)) {
        status_check(row, page);
    }
    const struct message *message = message_find(row->id, WP_UUID_SIZE);
    if (!message) {
        if (!is_notice(row) || row->envelope->n_key_parts > 0 || row->envelope->released.len > 0) {
            sim_breach(
                "I41", "%s gets the text of %s, which nobody has sent", row->user, sim_id_text(row->id));
        }
        return;
    }
    row_count(row, message);
    if (!is_named(message, row->user)) {
        sim_breach("I41", "%s, whom nobody has named, gets %s of page %s", row->user, row_describe(row),
            sim_id_text(row->id));
    }
    if (is_notice(row)) {
        released_check(row, message);
    }
    if (has_held_parts(row->envelope)) {
        sim_breach(
            "I41", "the held parts of page %s enter the mailbox of %s", sim_id_text(row->id), row->user);
    }
}

void sim_keys_entry_begin(void)
{
    const struct row *row = (const void *)rows.data;
    for (size_t i = 0; i < rows.size / sizeof *row; i++) {
        wp__envelope__free_unpacked(row[i].envelope, NULL);
    }
    rows.size = 0;
}

void sim_keys_queued(const uint8_t *id, const char *user, struct wp_slice envelope)
{
    struct row row = {.envelope = wp__envelope__unpack(NULL, envelope.size, envelope.data)};
    WP_ASSERT(row.envelope && row.envelope->header);
    memcpy(row.id, id, WP_UUID_SIZE);
    snprintf(row.user, sizeof row.user, "%s", user);
    uint8_t page[WP_UUID_SIZE];
    if (status_read(&row, page)) {
        sim_chronicle_page(page, "the mailbox of %s gets the status", user);
    } else {
        sim_chronicle_page(id, "the mailbox of %s gets %s", user, row_describe(&row));
    }
    int error = wp_buffer_append(&rows, &row, sizeof row);
    WP_ASSERT(!error);
}

void sim_keys_entry_end(void)
{
    const struct row *row = (const void *)rows.data;
    for (size_t i = 0; i < rows.size / sizeof *row && !sim_cluster.disaster; i++) {
        row_check(&row[i]);
    }
}

void sim_keys_free(void)
{
    sim_keys_entry_begin();
    wp_buffer_free(&rows);
    for (uint32_t i = 0; i < messages.capacity; i++) {
        struct message *message = messages.slots[i].object;
        if (message) {
            free(message->further.items);
            free(message->part_owners.items);
            free(message);
        }
    }
    wp_names_fini(&messages);
    memset(&messages, 0, sizeof messages);
    keyed = NULL;
}
