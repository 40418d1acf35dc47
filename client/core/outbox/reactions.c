#include "client/core/outbox/reactions.h"

#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "client/core/state/effects.h"
#include "proto/address.h"

#define REACTIONS_MAX 256U

/* Finds or adds the person's entry. NULL: there is no room. */
static Wp__HomeReaction *entry_get(struct wp_core *core, Wp__HomeMessage *message, const char *person)
{
    for (size_t i = 0; i < message->n_reactions; i++) {
        if (strcmp(message->reactions[i]->person, person) == 0) {
            return message->reactions[i];
        }
    }
    Wp__HomeReaction blank = WP__HOME_REACTION__INIT;
    blank.person = wp_lend_text(person);
    blank.is_removed = true;
    Wp__HomeReaction *entry = wp_arena_copy(core, &blank, sizeof blank, 0);
    Wp__HomeReaction **longer = (Wp__HomeReaction **)wp_arena_copy(
        core, (void *)message->reactions, message->n_reactions * sizeof(void *), sizeof(void *));
    if (!entry || !longer || message->n_reactions >= REACTIONS_MAX) {
        return NULL;
    }
    longer[message->n_reactions++] = entry;
    message->reactions = longer;
    return entry;
}

[[nodiscard]] static int letter_queue(
    struct wp_core *core, Wp__Reaction *reaction, const char *name, bool to_team, int64_t awaited_by)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    outgoing.to = wp_lend_text(name);
    outgoing.to_team = to_team;
    outgoing.answers = awaited_by;
    letter.kind = WP__LETTER__KIND__REACTION;
    letter.reaction = reaction;
    letter.read = &reaction->message->id; /* This keeps the letter from a later holder of the name. */
    letter.n_read = 1;
    return wp_outbox_add(core, &outgoing, &letter);
}

int wp_reaction_send(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, bool is_removed)
{
    const char *user = core->identity.user;
    size_t listed = message->thread ? message->thread->n_people : 0;
    Wp__HomeReaction *entry = entry_get(core, message, user);
    if (!entry || core->outgoing_count + listed + 3 > WP_OUTBOX_MAX) {
        return WP_E_FULL;
    }
    if ((bool)entry->is_removed == is_removed) {
        return WP_OK;
    }
    Wp__Reference reference = wp_message_reference(message);
    Wp__Reaction reaction = WP__REACTION__INIT;
    reaction.message = &reference;
    reaction.is_removed = entry->is_removed = is_removed;
    reaction.clock = entry->clock = entry->clock < core->now_ms ? core->now_ms : entry->clock + 1;

    /* The writer may be outside the team, and gets a copy that is repeated if their devices have changed. */
    WP_TRY(letter_queue(core, &reaction, message->from, false, row->key));
    struct wp_address address = wp_message_address(message);
    if (address.kind == WP_ADDRESS_TEAM) {
        WP_TRY(letter_queue(core, &reaction, address.name, true, 0));
    }
    for (size_t i = 0; i < listed; i++) {
        const char *person = message->thread->people[i];
        if (strcmp(person, user) != 0 && strcmp(person, message->from) != 0) {
            WP_TRY(letter_queue(core, &reaction, person, false, 0));
        }
    }
    WP_TRY(letter_queue(core, &reaction, user, false, 0));
    return wp_message_change_quietly(core, row, message);
}

void wp_reaction_take(struct wp_core *core, const char *person, const Wp__Reaction *reaction)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (!reaction || !reaction->message ||
        wp_reference_find(core, reaction->message, &row, &message) != WP_OK) {
        return;
    }
    Wp__HomeReaction *entry = entry_get(core, message, person);
    if (entry && reaction->clock > entry->clock) {
        entry->clock = reaction->clock;
        entry->is_removed = reaction->is_removed;
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
        /* A program of an earlier release would take the event `message` for a second arrival. */
        wp_effect_tell(core, 0,
            json_pack(
                "{s:s, s:s, s:I}", "event", "reaction", "chat", message->chat, "key", (json_int_t)row.key));
    }
}
