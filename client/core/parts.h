/* What the files of the core do for each other: one section a file. All errors of the store are noted with
 * wp_core_fail by who meets them first; other errors mean what is written here. What is returned in the arena
 * of the core lives until the event, request or letter at hand is done. */
#ifndef WP_AGENT_PARTS_H
#define WP_AGENT_PARTS_H

#include "client/core/core.h"

/* --- contacts.c: who has which devices, and which certificates are believed --- */

/* Of a user, or of a team ("#" and its name). WP_E_NOT_FOUND: never asked for. */
int wp_contact_load(struct wp_core *core, const char *name, Wp__HomeContact **ret_contact);
int wp_contact_save(struct wp_core *core, const Wp__HomeContact *contact);
/* The cluster's answer to "devices": checks every chain, notes what is new and what is gone, starts the
 * sessions that are missing, and one with the device `renew` in any case; none when it is NULL. */
int wp_contact_listed(struct wp_core *core, const char *user, const Wp__Devices *devices, const char *renew);
/* A device writes for the first time and shows its chain: WP_OK, WP_E_UNTRUSTED. */
int wp_contact_met(struct wp_core *core, const Wp__Chain *chain, const char *user, const char *device,
    Wp__DeviceCertificate **ret_certificate, uint64_t *ret_key_id);
/* Whether messages go to this device: known, not gone, not this one itself. */
bool wp_device_counts(
    const struct wp_core *core, const Wp__HomeContact *contact, const Wp__HomeDevice *device);
/* Whether the person has other devices, and what they are called. */
bool wp_contact_others(struct wp_core *core);
json_t *wp_contact_others_json(struct wp_core *core);
json_t *wp_contact_json(struct wp_core *core, const Wp__HomeContact *contact);

/* --- sessions.c: secure/sessions.h for each device, in the store --- */

int wp_session_start(struct wp_core *core, const Wp__DeviceCertificate *peer, uint64_t key_id,
    const Wp__Signed *prekey, const Wp__OneTimeKey *one_time);
bool wp_session_exists(struct wp_core *core, const char *user, const char *device, uint64_t key_id);
/* Seals `key` and saves the session. *ret_answered: the device knows already who we are. WP_E_NOT_FOUND: no
 * session. */
int wp_session_seal(struct wp_core *core, const char *user, const Wp__HomeDevice *device,
    struct wp_slice bound, const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out, bool *ret_answered);
/* Opens with a session that there is, or with the one that the message starts. WP_E_UNREADABLE. */
int wp_session_open(struct wp_core *core, const char *user, const char *device, const Wp__Chain *chain,
    struct wp_slice bound, const Wp__SealedKey *sealed, uint8_t ret_key[WP_CONTENT_KEY_SIZE]);
int wp_sessions_drop(struct wp_core *core, const char *user, const char *device, uint64_t key_id);

/* --- prekeys.c --- */

#define WP_PREKEY_LIFE_MS (7ull * 24 * 3600 * 1000)
#define WP_PREKEY_KEPT_MS (30ull * 24 * 3600 * 1000) /* after it was replaced: the longest time to live */
#define WP_ONE_TIME_COUNT 100u
#define WP_ONE_TIME_LOW 25u

/* Makes what is due and tells the cluster; the answer says how many it has left, and what a PIN needs. */
int wp_prekeys_tell(struct wp_core *core, uint32_t fresh);
int wp_prekeys_answer(struct wp_core *core, const Wp__PrekeysState *state);
/* When the store was opened: what the cluster told last. */
int wp_pin_length_load(struct wp_core *core);
/* The secret half of either kind. WP_OK, WP_E_NOT_FOUND. */
int wp_prekey_secret(struct wp_core *core, uint32_t id, bool one_time, uint8_t ret_secret[WP_KEY_SIZE]);

#define WP_READ_MAX 256u /* messages that one letter says were read */

/* --- questions.c: asked again until they are answered --- */
#define WP_OWN_DEVICES_MS (3600u * 1000) /* then the list of the person's own devices is asked for again */

/* WP_OK; WP_E_FULL: too many are open. One that is open already is not asked twice. */
int wp_question_ask(struct wp_core *core, const char *method, const char *name, const char *renew,
    const ProtobufCMessage *message);
/* `renew` NULL: who they are, and no keys to start sessions with, since each is given out once. */
int wp_question_devices(struct wp_core *core, const char *user, const char *renew);
int wp_question_team(struct wp_core *core, const char *team);
bool wp_question_open(const struct wp_core *core, const char *method, const char *name);
unsigned wp_questions_count(const struct wp_core *core);
void wp_questions_answer(struct wp_core *core, const struct wp_connection_event *event);
void wp_questions_tick(struct wp_core *core);
/* The connection did not take it: it is asked again with the next turn. */
void wp_question_refused(struct wp_core *core, uint64_t number);
void wp_questions_down(struct wp_core *core);
void wp_questions_free(struct wp_core *core);

/* --- messages.c: what people see --- */

#define WP_PEOPLE_SHOWN 256u

/* "@user" or "#team" */
void wp_message_chat(const char *name, bool team, char ret_chat[WP_NAME_SIZE_MAX + 2]);
/* Adds a message and tells those who watch. WP_E_EXISTS: it is there already. */
int wp_message_add(struct wp_core *core, const Wp__HomeMessage *message, Wp__HomeState state,
    struct wp_slice text, int64_t *ret_key);
/* By the id that its sender gave it, or one that it went under later (then *ret_person is to whom, else "").
 */
int wp_message_find(struct wp_core *core, const char *from, struct wp_slice id, struct wp_row *ret_row,
    Wp__HomeMessage **ret_message, char ret_person[WP_NAME_SIZE_MAX + 1]);
int wp_message_get(struct wp_core *core, int64_t key, struct wp_row *ret_row, Wp__HomeMessage **ret_message);
/* Saves what changed in row and message and tells those who watch. `text` empty: as it was. */
int wp_message_change(
    struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message, struct wp_slice text);
/* The entry of `person`; added when there is none. `room`: how many more fit, 0 for a message that was just
 * read. NULL: out of memory. */
Wp__HomePerson *wp_message_person(
    struct wp_core *core, Wp__HomeMessage *message, const char *person, size_t *room);
/* Adds all members of a team but this person. WP_OK or WP_E_NOMEM. */
int wp_message_people(struct wp_core *core, Wp__HomeMessage *message, const Wp__HomeContact *team);
/* What sends a stored message once more: its text, lane and time to live. The caller says to whom. */
int wp_message_letter(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message,
    Wp__HomeOutgoing *ret_outgoing, Wp__Letter *ret_letter);
/* Of more than WP_PEOPLE_SHOWN people only numbers, and those whom it did not reach. */
json_t *wp_message_json(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message);
/* Of one chat, or of all (NULL); also those that could not be opened. */
int64_t wp_messages_unread(struct wp_core *core, const int64_t *group);
/* Everybody, or (`failed`) the first WP_PEOPLE_SHOWN whom it did not reach. */
json_t *wp_people_json(const Wp__HomeMessage *message, bool failed);
void wp_message_mark(
    const struct wp_core *core, const char *from, struct wp_slice id, uint8_t ret_mark[WP_MARK_SIZE]);
/* When the store was opened: no key is given out twice. */
int wp_message_keys_load(struct wp_core *core);
/* Removes all messages of a chat but those that wait to leave, a little at a time; *ret_left says how many
 * those are. WP_OK; WP_E_BUSY: there is more to remove; WP_E_NOT_FOUND: there is no such chat. */
int wp_chat_delete(struct wp_core *core, const char *chat, int64_t *ret_left);
/* Removes what is older or more than the settings allow, a little at a time. 1: there is more to remove. */
int wp_messages_tidy(struct wp_core *core);

/* --- outbox.c: what has to leave --- */

int wp_outbox_load(struct wp_core *core);
void wp_outbox_free(struct wp_core *core);
/* WP_E_FULL: WP_OUTBOX_MAX wait already. */
int wp_outbox_add(struct wp_core *core, Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* Publishes what may leave now: in order for each recipient and lane, one after the other. */
void wp_outbox_pump(struct wp_core *core);
void wp_outbox_published(struct wp_core *core, const struct wp_connection_event *event);
void wp_outbox_down(struct wp_core *core, bool anew);
/* The cluster refused a question about `name`: what was to go there is refused. */
void wp_outbox_unknown(struct wp_core *core, const char *name, bool team, int error);
/* A fresh id on the cluster's time. */
void wp_id_make(const struct wp_core *core, uint8_t ret_id[WP_UUID_SIZE]);

/* --- order.c: whoever lacks a message is told --- */

/* Sets letter->before and, to a team, letter->without (in the arena). `team` NULL: to one person. */
int wp_order_name(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__HomeContact *team, Wp__Letter *letter);
/* The cluster accepted it: the next one names it. */
int wp_order_sent(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* Whether this device has not got the message `id`, and would know it if it had. */
bool wp_order_misses(struct wp_core *core, const char *sender, struct wp_slice id);
/* The same of the one that a letter names, when its sender meant this person to have it. */
bool wp_order_gap(struct wp_core *core, const char *sender, const Wp__Letter *letter);

/* --- seal.c: a letter for all devices of its recipients --- */

/* The persons that a letter goes to next, and what is known of their devices. All of it is in the arena. */
struct wp_recipients {
    bool persons; /* at least one can open letters; otherwise the body goes as it is */
    size_t count;
    Wp__HomeContact **contacts;
    char *until;                 /* the last of them; "": nobody is left behind them */
    const Wp__HomeContact *team; /* all members; NULL: to one person */
};
/* Of a team, the members behind the name `after`, up to core->parts_max devices. WP_OK; WP_E_UNAVAILABLE: the
 * cluster is asked first. */
int wp_recipients_get(
    struct wp_core *core, struct wp_outgoing *entry, const char *after, struct wp_recipients *ret_recipients);
/* Seals a letter for them and appends the packed Sealed. WP_OK or a failure of the turn. */
int wp_letter_pack(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter,
    const struct wp_recipients *recipients, struct wp_buffer *out);

/* --- plain.c: what may leave unencrypted --- */

/* Before a text leaves: WP_OK; WP_E_PLAIN: nobody there can read encrypted messages, and the person did not
 * agree to send them others; WP_E_UNKNOWN_RECIPIENT: there is nobody. */
int wp_plain_check(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const struct wp_recipients *recipients);
/* The person agrees, and what was kept back of this message leaves. WP_OK with the message; WP_E_NOT_FOUND;
 * WP_E_INVALID: nothing was; WP_E_FULL. */
int wp_plain_send(
    struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_message);

/* --- outcome.c: receipts --- */

void wp_receipt_take(struct wp_core *core, const struct wp_connection_receipt *receipt);
/* What became of a message of this person, until the turn ends: then each message is changed once, however
 * many people have it. */
int wp_outcome_add(struct wp_core *core, struct wp_slice id, const char *person, Wp__HomeState state,
    int error, uint64_t time_ms);
void wp_outcomes_take(struct wp_core *core);
/* What is true for all people of a message whose own state is `now`. */
Wp__HomeState wp_outcome_of_all(const Wp__HomeMessage *message, Wp__HomeState now);
/* State of one person of a message; the message's own follows from all of them. */
int wp_outcome_note(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, const char *person,
    Wp__HomeState state, int error, uint64_t time_ms);
/* What another device of this person sent is known here only when its copy comes: outcomes of an unknown
 * message are kept, and noted when it is there. */
void wp_outcomes_apply(struct wp_core *core, struct wp_slice id, int64_t key);
/* Whether a message went to this person: the one that it was for, or somebody of the team when it left. */
bool wp_message_had(const Wp__HomeMessage *message, const char *person);
/* Sends a message to one person again, alone, once. A message to a person goes to nobody else, whatever the
 * cluster says: then WP_E_INVALID. */
int wp_message_again(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, const char *person, size_t *room);

/* --- inbox.c --- */

void wp_inbox_take(struct wp_core *core, const struct wp_connection_message *message);

/* --- requests.c: what programs ask (docs/device.md) --- */

struct wp_request {
    json_t *in;          /* borrowed */
    json_t *out;         /* members of the answer go here */
    struct wp_scan scan; /* zero at first: where a search goes on */
    char text[256];
};
/* WP_OK; WP_E_BUSY: call it again for the rest, after other work; otherwise an error, its sentence in
 * request->text (empty: that of the error). WP_E_VERSION: no such request here. */
int wp_request_do(struct wp_core *core, struct wp_request *request);

/* --- fold.c: texts to compare without their case --- */

/* Appends the text in lower case; what is no UTF-8 stays. WP_OK or WP_E_NOMEM. */
int wp_text_fold(struct wp_slice text, struct wp_buffer *out);
/* As a JSON string; what is no UTF-8 becomes U+FFFD. NULL: out of memory. */
json_t *wp_text_json(struct wp_slice text);

#endif
