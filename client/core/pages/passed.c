/* A copy is verified only if its sender's signature holds. Even then it always shows who passed it on and to
 * whom it was written, because any reader can pass anything to anybody. proof.h says what an unproven copy
 * is, and merge.c how it meets other forms of its message. */
#include "client/core/pages/passed.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/original.h"
#include "client/core/history/reports.h"
#include "client/core/history/sequence.h"
#include "client/core/history/thread.h"
#include "client/core/keys/contacts.h"
#include "client/core/keys/shift_devices.h"
#include "client/core/pages/following.h"
#include "client/core/pages/forwards.h"
#include "client/core/pages/merge.h"
#include "client/core/pages/replaced_page.h"
#include "client/core/pages/stat.h"
#include "client/core/state/questions.h"
#include "client/core/status/proof.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

static bool is_well_formed(const Wp__Passed *passed, const Wp__Letter *letter)
{
    return letter && letter->kind == WP__LETTER__KIND__TEXT && !letter->recall && !letter->welcome &&
           !letter->passed && (unsigned)letter->lane <= WP__LANE__STAT && passed->id.len == WP_UUID_SIZE &&
           wp_address_valid(passed->sender) && strcmp(passed->sender, WP_SERVICE_NAME) != 0 &&
           wp_address_valid(passed->sender_device) && wp_address_well_formed(passed->address);
}

/* The device that has signed it; its `key_id` is 0 if there is none. The device does not become a contact by
 * this: it may have been removed long ago. */
static struct wp_sender signer_find(struct wp_core *core, const Wp__Passed *passed, const Wp__Letter *letter)
{
    static const struct wp_sender nobody;
    const struct wp_enrol_link *link = core->identity.link;
    const struct wp_letter_bound bound =
        wp_letter_bound_to(passed->sender, passed->sender_device, passed->address, passed->id.data);
    Wp__DeviceCertificate *certificate;
    if (!passed->chain ||
        wp_chain_check(passed->chain, link->root_key, link->cluster_id, passed->sender, passed->sender_device,
            &core->arena, &certificate) != WP_OK ||
        wp_letter_verify(certificate->sign_key.data, &bound, wp_binary_slice(passed->letter)) != WP_OK) {
        return nobody;
    }
    struct wp_sender signer = {.key_id = wp_certificate_key_id(wp_binary_slice(passed->chain->device->body)),
        .until_ms = wp_shift_end_ms(wp_chain_grant(passed->chain, &core->arena), certificate)};
    if (wp_contact_distrusts(core, passed->sender, signer.key_id) ||
        wp_shift_is_over(signer.until_ms, letter->written_ms)) {
        return nobody;
    }
    if (signer.until_ms != 0 || core->is_replaying) {
        signer.chain = wp_chain_pack(core, passed->chain);
    }
    return signer;
}

/* The rows of the table STATS that name the copies which await a user's device list. */
static int64_t check_group(const struct wp_core *core, const char *user)
{
    return wp_store_group(core->store, WP_TABLE_STATS, user);
}

/* A certificate never expires, so only the cluster's list shows that the device is still its owner's.
 * The list also shows whether a supposed integration is a person. */
static void check_queue(struct wp_core *core, int64_t key, const char *user, const struct wp_sender *signer)
{
    Wp__HomeReference reference = WP__HOME_REFERENCE__INIT;
    struct wp_row row = {
        .group = check_group(core, user), .state = (int64_t)signer->key_id, .time_ms = core->now_ms};
    reference.message = key;
    /* Such a device may have been its owner's at the time, although it is no longer listed. */
    reference.has_shift_signer = signer->until_ms != 0;
    wp_row_save(core, WP_TABLE_STATS, &row, &reference.base, wp_slice(NULL, 0));
    Wp__HomeContact *contact;
    if (wp_question_devices(core, user, NULL) != WP_OK && wp_contact_load(core, user, &contact) == WP_OK) {
        contact->stale = true; /* The read receipt then fetches the list. */
        wp_contact_save(core, contact);
    }
}

/* Makes a copy unproven. */
static void proof_revoke(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    message->sealing = WP__SEALING__GATEWAY;
    message->unverified = true;
    message->original = NULL;
    wp_announcement_apply(message);
    wp_message_change_quietly(core, row, message);
}

/* The entry's state is the id of the key that has signed the copy, or 0 if the copy is called automated. */
static void signer_check(struct wp_core *core, const char *user, const struct wp_row *entry)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    Wp__HomeContact *contact;
    const Wp__HomeReference *reference = wp_decoded(core, &wp__home_reference__descriptor, entry->head);
    if (!reference || wp_message_get(core, reference->message, &row, &message) != WP_OK ||
        !message->passed_by[0] || message->recall) {
        return;
    }
    bool is_refuted;
    if (entry->state == 0) {
        is_refuted = wp_copy_is_unproven(message) && wp_contact_load(core, user, &contact) == WP_OK &&
                     (contact->person || contact->n_devices > 0);
    } else if (reference->has_shift_signer) {
        is_refuted = wp_contact_distrusts(core, user, (uint64_t)entry->state);
    } else {
        const Wp__HomeDevice *device = wp_contact_device(core, user, (uint64_t)entry->state);
        is_refuted = !device || !device->listed || device->gone;
    }
    if (is_refuted) {
        proof_revoke(core, &row, message);
    }
}

void wp_passed_check(struct wp_core *core, const char *user)
{
    struct wp_scan scan = {.table = WP_TABLE_STATS, .by_group = true, .group = check_group(core, user)};
    struct wp_row entry;
    while (!core->failed && wp_store_next(core->store, &scan, &entry) == WP_OK) {
        const struct wp_arena outer = wp_scope_begin(core);
        signer_check(core, user, &entry);
        wp_scope_end(core, outer);
        wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_STATS, entry.key));
    }
}

/* A copy that was sent again to one person names the address of the first. */
static char *address_of(struct wp_core *core, const Wp__Passed *passed, const Wp__Letter *letter)
{
    char *address = NULL;
    if (letter->id.len == WP_UUID_SIZE && letter->to_team) {
        address = wp_address_copy(core, WP_ADDRESS_TEAM, wp_text_slice(letter->to));
    } else if (letter->id.len == WP_UUID_SIZE && wp_address_well_formed(letter->to) &&
               wp_address_parse(letter->to).kind == WP_ADDRESS_ROLE) {
        address = letter->to;
    }
    return address ? address : passed->address;
}

static Wp__HomeMessage message_make(struct wp_core *core, const Wp__Passed *passed, const Wp__Letter *letter,
    const Wp__HomeMessage *carrier, bool is_signed)
{
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    char chat[WP_ADDRESS_SIZE];
    wp_address_format_chat(WP_ADDRESS_USER, passed->sender, chat);
    message.chat = wp_text_copy(core, chat);
    message.id = letter->id.len == WP_UUID_SIZE ? letter->id : passed->id;
    message.from = passed->sender;
    message.from_device = passed->sender_device;
    message.passed_by = carrier->from;
    message.lane = letter->lane;
    message.recovered = letter->recovered;
    message.as_page = letter->as_page;
    message.time_ms = message.written_ms = carrier->time_ms;
    message.received_ms = carrier->received_ms;
    if (letter->written_ms > 0 && letter->written_ms < carrier->time_ms) {
        message.written_ms = letter->written_ms;
    }
    message.addressed = address_of(core, passed, letter);
    message.sealing = is_signed ? WP__SEALING__DEVICE : WP__SEALING__GATEWAY;
    message.unverified = message.sealing != WP__SEALING__DEVICE && !passed->automated;
    return message;
}

bool wp_passed_take(struct wp_core *core, const Wp__Passed *passed, const Wp__HomeMessage *carrier)
{
    Wp__Letter *letter = wp_decoded(core, &wp__letter__descriptor, wp_binary_slice(passed->letter));
    if (!is_well_formed(passed, letter)) {
        return false;
    }
    if (strcmp(passed->sender, core->identity.user) == 0) {
        return true;
    }
    const struct wp_sender signer = signer_find(core, passed, letter);
    Wp__HomeMessage message = message_make(core, passed, letter, carrier, signer.key_id != 0);
    Wp__HomeStat stat = WP__HOME_STAT__INIT;
    int64_t page = wp_thread_file(core, letter->thread, false, &message);
    wp_sequence_receive(core, letter, carrier->time_ms, &message);
    wp_report_read(core, letter, &message);
    if (wp_message_is_listed(&message) || strcmp(message.addressed, core->identity.user) == 0) {
        message.addressed = wp_lend_text("");
    }
    if (page == 0 || message.lane == WP__LANE__STAT) {
        stat.forwarded = true;
        message.stat = &stat;
    }
    struct wp_slice text = wp_letter_text(core, letter, &message);
    if (message.sealing == WP__SEALING__DEVICE) {
        const struct wp_unsealed unsealed = {
            letter, wp_binary_slice(passed->letter), WP_PROOF_SIGNATURE, false, signer.chain};
        wp_original_keep(core, &unsealed, passed->address, wp_binary_slice(passed->id), text, &message);
    }
    int64_t key;
    int error = wp_message_store(core, &message, WP__HOME_STATE__HOME_NEW, text, letter->photo, &key);
    if ((!error || error == WP_E_EXISTS) && strcmp(carrier->from, core->identity.user) != 0) {
        wp_message_alias_put(core, key, carrier->from, wp_binary_slice(carrier->id), WP_CARRIER_ALIAS);
    }
    if (error) {
        return true;
    }
    if (!message.unverified) {
        check_queue(core, key, passed->sender, &signer);
    }
    if (wp_copy_is_unproven(&message) && message.announced) {
        page = 0; /* It stays where the cluster's delivery has put it. */
    }
    wp_thread_add(core, page, key, &message);
    wp_forward_take(core, page, &message);
    wp_report_file(core, key, &message);
    wp_notices_replace(core, key);
    wp_following_stored(core, key, &message);
    wp_replaced_page_end(core, letter, key, &message);
    wp_stat_catch_up(core, key, wp_binary_slice(message.id));
    return true;
}

static bool has_passed(const Wp__HomeMessage *message, const char *person)
{
    return strcmp(message->passed_by, person) == 0 ||
           wp_names_have(message->also_passed_by, message->n_also_passed_by, person);
}

static void passer_remove(Wp__HomeMessage *message, const char *passer)
{
    for (size_t i = message->n_also_passed_by; i-- > 0;) {
        if (strcmp(message->also_passed_by[i], passer) == 0) {
            message->also_passed_by[i] = message->also_passed_by[--message->n_also_passed_by];
        }
    }
}

/* Keeps the present passer among the others, in the place of `next`. */
static void passers_swap(Wp__HomeMessage *message, const char *next)
{
    for (size_t i = 0; i < message->n_also_passed_by; i++) {
        if (strcmp(message->also_passed_by[i], next) == 0) {
            message->also_passed_by[i] = message->passed_by;
        }
    }
}

/* Somebody other than `except` who has passed the message on, and whose forward to this user stands, or NULL.
 */
static char *forwarder_find(struct wp_core *core, int64_t key, Wp__HomeMessage *message, const char *except)
{
    struct wp_thread thread;
    wp_thread_load(core, key, message, &thread);
    for (size_t i = thread.count; i-- > 0 && thread.keys[i] > key;) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        if (wp_message_get(core, thread.keys[i], &row, &reply) == WP_OK && !reply->recall &&
            !reply->passed_by[0] && wp_message_introduces(reply, core->identity.user) &&
            has_passed(message, reply->from) && strcmp(reply->from, except) != 0) {
            return reply->from;
        }
    }
    return NULL;
}

/* The carrier says that the sender has recalled a STAT. That stays on the user's list until it is seen. */
static void stat_recall(struct wp_core *core, int64_t key, Wp__HomeMessage *message)
{
    if (message->stat && message->stat->withdrawn) {
        return;
    }
    wp_stat_recalled(core, key, message, core->now_ms);
    if (message->stat && message->stat->withdrawn) {
        message->stat->withdrawn->provisional = true;
    }
}

/* Whether this user has forwarded the message in turn, or is about to. Its new reader relies on it. */
static bool is_passed_on(struct wp_core *core, int64_t key, Wp__HomeMessage *message)
{
    struct wp_thread thread;
    wp_thread_load(core, key, message, &thread);
    bool found = false;
    for (size_t i = 0; i < thread.page->n_acts; i++) {
        found = found || thread.page->acts[i]->act->kind == WP__ACT__KIND__FORWARD;
    }
    for (size_t i = 0; i < message->n_copies; i++) {
        found = found || (message->copies[i]->reply != 0 && !message->copies[i]->recalled);
    }
    return found;
}

void wp_passed_recall(struct wp_core *core, const Wp__Letter *letter, const char *passer, struct wp_row *row,
    Wp__HomeMessage *message)
{
    /* The cluster itself tells a person to whom it has announced the message. */
    if (message->recall || wp_copy_is_announced(message)) {
        return;
    }
    if (letter->thread && is_passed_on(core, row->key, message)) {
        return; /* The recall of the forward has come too late. */
    }
    /* A recall with `thread` ends only one forward, and may come after the passer's next. */
    const char *except = "";
    if (!letter->thread) {
        except = passer;
        passer_remove(message, passer);
    }
    if (strcmp(message->passed_by, passer) != 0) {
        wp_row_save(core, WP_TABLE_MESSAGES, row, &message->base, wp_slice(NULL, 0));
        return;
    }
    /* It stays if another forward has brought the same text. Its writer then vouches for it. */
    char *other = letter->answer ? NULL : forwarder_find(core, row->key, message, except);
    if (other) {
        if (letter->thread) {
            passers_swap(message, other);
        }
        message->passed_by = other;
        wp_message_change(core, row, message, wp_slice(NULL, 0));
        return;
    }
    bool is_automated = wp_copy_is_unproven(message) && !message->unverified;
    bool is_corrected = letter->answer && letter->answer->kind == WP__ANSWER__KIND__REPLACED &&
                        message->sealing == WP__SEALING__DEVICE;
    if (!letter->thread) {
        wp_stat_opened_note(core, row, message);
    }
    if (!letter->answer || letter->answer->kind == WP__ANSWER__KIND__TAKEN ||
        !(is_automated || is_corrected) || !message->stat) {
        if (letter->answer) {
            stat_recall(core, row->key, message);
        }
        wp_message_erase(core, row, message, core->now_ms);
        wp_message_change(core, row, message, wp_slice(NULL, 0));
        return;
    }
    if (message->stat->withdrawn) {
        return; /* The cluster was first. */
    }
    Wp__HomeNotice withdrawn = WP__HOME_NOTICE__INIT;
    withdrawn.kind = WP__HOME_NOTICE__KIND__CANCELLED;
    withdrawn.name = message->from;
    withdrawn.time_ms = core->now_ms;
    withdrawn.provisional = true;
    if (letter->answer->kind == WP__ANSWER__KIND__REPLACED) {
        withdrawn.kind = WP__HOME_NOTICE__KIND__REPLACED;
    }
    if (withdrawn.kind == WP__HOME_NOTICE__KIND__REPLACED && is_automated) {
        row->state = WP__HOME_STATE__HOME_NEW; /* The user may be acting on it, and may get no correction. */
    }
    message->stat->withdrawn = &withdrawn;
    wp_stat_corrected_note(row, message);
    wp_stat_save(core, row, message);
    message->stat->withdrawn = NULL;
}

static void forwarded_recall(struct wp_core *core, const Wp__Letter *letter, const char *passer, int64_t key,
    struct wp_forward_recall *result)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_get(core, key, &row, &message) == WP_OK && has_passed(message, passer)) {
        wp_passed_recall(core, letter, passer, &row, message);
        Wp__RecallOutcome outcome =
            message->recall ? message->recall->outcome : wp_message_recall_outcome(&row, message);
        if (outcome > result->outcome) {
            result->outcome = outcome;
        }
        result->has_copies = result->has_copies || !message->recall || wp_message_has_copies(message);
    }
    wp_scope_end(core, outer);
}

struct wp_forward_recall wp_passed_recall_forward(
    struct wp_core *core, const Wp__Letter *letter, const char *passer)
{
    struct wp_forward_recall result = {0};
    struct wp_thread thread;
    struct wp_row row;
    Wp__HomeMessage *page, *note;
    char alias[WP_NAME_SIZE_MAX + 1];
    const Wp__Reference *named = letter->thread ? letter->thread->page : NULL;
    if (!named || named->id.len != WP_UUID_SIZE || !wp_address_valid(named->sender) ||
        wp_reference_find(core, named, &row, &page) != WP_OK) {
        return result;
    }
    wp_thread_load(core, row.key, page, &thread);
    int64_t end = INT64_MAX;
    if (wp_message_find(core, passer, wp_binary_slice(letter->id), &row, &note, alias) == WP_OK &&
        row.key > thread.key) {
        end = row.key;
    }
    Wp__Letter of_forward = *letter;
    of_forward.answer = NULL; /* It has only woken the phone. The page's sender has recalled nothing. */
    forwarded_recall(core, &of_forward, passer, thread.key, &result);
    for (size_t i = 0; i < thread.count && thread.keys[i] < end; i++) {
        forwarded_recall(core, &of_forward, passer, thread.keys[i], &result);
    }
    return result;
}
