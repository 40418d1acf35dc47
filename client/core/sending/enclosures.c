#include "client/core/sending/enclosures.h"

#include <sodium.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/reports.h"
#include "client/core/history/sequence.h"
#include "client/core/history/thread.h"
#include "client/core/pages/copies.h"
#include "client/core/sending/seal.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "proto/page/codec.h"

#define ENCLOSURES_MAX 128U
#define CONTENTS_MAX (1 + WP_THREAD_MESSAGES_MAX + WP_LATER_REPORTS_MAX)
/* Of the act's text and its enclosures, which leaves room for key parts in a gateway's 512 KiB. What does not
 * fit follows when the cluster asks for it (pages/wanted.h). */
#define BYTES_MAX 460000U
#define OVERHEAD_BYTES 2048U /* Of one enclosure, at most. */

/* The messages of a page in the order in which they are delivered. */
struct contents {
    size_t count;
    int64_t keys[CONTENTS_MAX];
};

/* Later reports go first, so that the page never stands without them. */
static void contents_load(
    struct wp_core *core, const struct wp_link_text *link, struct contents *ret_contents)
{
    struct wp_later_reports reports;
    struct wp_thread thread;
    wp_later_reports_load(core, link->page_row.key, link->page, &reports);
    wp_thread_load(core, link->page_row.key, link->page, &thread);
    wp_sequence_sort(core, thread.keys, thread.count);
    memcpy(ret_contents->keys, reports.keys, reports.count * sizeof reports.keys[0]);
    ret_contents->count = reports.count;
    ret_contents->keys[ret_contents->count++] = link->page_row.key;
    for (size_t i = 0; i < thread.count; i++) {
        if (thread.keys[i] != link->row.key && (i == 0 || thread.keys[i] != thread.keys[i - 1])) {
            ret_contents->keys[ret_contents->count++] = thread.keys[i];
        }
    }
}

static bool tags_have(const uint32_t *tags, size_t count, uint32_t tag)
{
    for (size_t i = 0; i < count; i++) {
        if (tags[i] == tag) {
            return true;
        }
    }
    return false;
}

bool wp_enclosures_are_complete(struct wp_core *core, const struct wp_link_text *link)
{
    const Wp__PageState *state = wp_page_people(link->page);
    struct contents contents;
    uint32_t tags[CONTENTS_MAX + 1];
    size_t count = 0;
    contents_load(core, link, &contents);
    tags[count++] = wp_text_tag(wp_message_reference(link->message).id.data);
    for (size_t i = 0; i < contents.count; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, contents.keys[i], &row, &message) == WP_OK) {
            tags[count++] = wp_text_tag(wp_message_reference(message).id.data);
        }
        wp_scope_end(core, outer);
    }
    for (size_t i = 0; i < state->n_links; i++) {
        if (!tags_have(tags, count, state->links[i])) {
            return false;
        }
    }
    return true;
}

/* Every try of an act gives a copy the same ID, because any of them may be the one that the home accepted. */
static ProtobufCBinaryData id_derive(struct wp_core *core, const Wp__HomeAct *queued, int64_t key)
{
    uint8_t seed[sizeof(uint64_t)], random[crypto_generichash_BYTES_MIN], id[WP_UUID_SIZE];
    wp_put_u64le(seed, (uint64_t)key);
    crypto_generichash(random, sizeof random, seed, sizeof seed, queued->act->id.data, WP_UUID_SIZE);
    wp_uuid7_make(queued->time_ms, random, id);
    return wp_lend_bytes(wp_arena_copy(core, id, sizeof id, 0), sizeof id);
}

static Wp__Enclosure *enclosure_make(struct wp_core *core, const struct wp_link_text *link,
    const Wp__HomeAct *queued, int64_t key, uint64_t written_ms, bool has_text)
{
    Wp__HomeOutgoing source = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Enclosure enclosure = WP__ENCLOSURE__INIT;
    const char *people[] = {queued->newcomer};
    size_t count = 1;
    source.passes = key;
    letter.written_ms = written_ms;
    letter.time_corrected = true;
    enclosure.id = id_derive(core, queued, key);
    if (wp_copy_fill(core, &source, &letter) != WP_OK) {
        return NULL;
    }
    if (has_text) {
        enclosure.sealed =
            wp_letter_seal_held(core, link->page->home_address, enclosure.id, &letter, people, &count);
    }
    return wp_arena_copy(core, &enclosure, sizeof enclosure, 0);
}

static void key_note(struct wp_core *core, Wp__HomeAct *queued, int64_t key)
{
    for (size_t i = 0; i < queued->n_enclosed; i++) {
        if (queued->enclosed[i] == key) {
            return;
        }
    }
    int64_t *keys = wp_arena_copy(core, queued->enclosed, queued->n_enclosed * sizeof key, sizeof key);
    if (keys) {
        keys[queued->n_enclosed++] = key;
        queued->enclosed = keys;
    }
}

static size_t size_of(const struct wp_row *row, const Wp__HomeMessage *message)
{
    size_t size = row->body.size + OVERHEAD_BYTES;
    if (message->photo) {
        size += message->photo->size + row->body.size;
    }
    return size;
}

/* Adds one message to the ask, unless it cannot be passed on or is larger than *room. A page that is too
 * large is added without its text. */
static bool message_enclose(struct wp_core *core, const struct wp_link_text *link, Wp__HomeAct *queued,
    int64_t key, size_t *room, Wp__ActAsk *ask)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK || wp_page_act_of(link->page, key) ||
        !wp_copy_is_enclosable(core, link->page, &row, message)) {
        return false;
    }
    size_t size = size_of(&row, message);
    bool fits = size <= *room;
    if ((!fits && key != link->page_row.key) || ask->n_enclosures == ENCLOSURES_MAX) {
        return false;
    }
    Wp__Enclosure *enclosure = enclosure_make(core, link, queued, key, wp_message_written_ms(message), fits);
    if (!enclosure || (!enclosure->sealed && key != link->page_row.key)) {
        return false;
    }
    ask->enclosures[ask->n_enclosures++] = enclosure;
    if (!enclosure->sealed) {
        return true; /* The newcomer has no key yet or the act no room, so the cluster will ask for it. */
    }
    *room -= size;
    if (strcmp(message->from, queued->newcomer) != 0) {
        key_note(core, queued, key);
    }
    if (key != link->page_row.key) {
        ask->enclosed[ask->n_enclosed++] = wp_text_tag(wp_message_reference(message).id.data);
    }
    return true;
}

bool wp_enclosures_make(
    struct wp_core *core, const struct wp_link_text *link, Wp__HomeAct *queued, Wp__ActAsk *ask)
{
    const Wp__PageState *state = wp_page_people(link->page);
    struct contents contents;
    contents_load(core, link, &contents);
    ask->enclosures =
        (Wp__Enclosure **)wp_arena_copy(core, NULL, 0, contents.count * sizeof(Wp__Enclosure *));
    ask->enclosed = wp_arena_copy(core, NULL, 0, contents.count * sizeof(uint32_t));
    ask->left_out = wp_arena_copy(core, NULL, 0, (state->n_links + 1) * sizeof(uint32_t));
    queued->newcomer = ask->newcomer;
    size_t room = BYTES_MAX - MIN(BYTES_MAX, size_of(&link->row, link->message));
    size_t page_size = size_of(&link->page_row, link->page), page_room = 0;
    if (page_size <= room) {
        room -= page_size;
        page_room = SIZE_MAX;
    }
    for (size_t i = 0; i < contents.count && !core->failed; i++) {
        if (contents.keys[i] != link->page_row.key) {
            message_enclose(core, link, queued, contents.keys[i], &room, ask);
        } else if (!message_enclose(core, link, queued, contents.keys[i], &page_room, ask)) {
            return false;
        }
    }
    for (size_t i = 0; i < state->n_links && !core->failed; i++) {
        if (!tags_have(ask->enclosed, ask->n_enclosed, state->links[i])) {
            ask->left_out[ask->n_left_out++] = state->links[i];
        }
    }
    return !core->failed;
}

void wp_enclosures_record(struct wp_core *core, const Wp__HomeAct *queued)
{
    for (size_t i = 0; i < queued->n_enclosed; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        Wp__HomeCopy copy = WP__HOME_COPY__INIT;
        const struct wp_arena outer = wp_scope_begin(core);
        copy.person = queued->newcomer;
        copy.id = id_derive(core, queued, queued->enclosed[i]);
        copy.is_enclosed = true;
        if (queued->act->kind == WP__ACT__KIND__FORWARD) {
            copy.reply = queued->text;
        }
        if (wp_message_get(core, queued->enclosed[i], &row, &message) == WP_OK) {
            wp_copy_record(core, message, &copy);
            wp_message_change_quietly(core, &row, message);
        }
        wp_scope_end(core, outer);
    }
}

void wp_enclosures_presume(struct wp_core *core, int64_t key, const Wp__HomeMessage *note)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (note->page_key == 0 || wp_message_get(core, note->page_key, &row, &page) != WP_OK) {
        return;
    }
    Wp__HomeAct *queued = wp_page_act_of(page, key);
    if (!queued || !queued->was_offered || queued->act->kind != WP__ACT__KIND__FORWARD) {
        return;
    }
    const Wp__HomeAct offered = *queued;
    queued->n_enclosed = 0; /* The home's reply may still come. */
    wp_row_save(core, WP_TABLE_MESSAGES, &row, &page->base, wp_slice(NULL, 0));
    wp_enclosures_record(core, &offered);
}
