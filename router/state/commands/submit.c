/* SUBMIT: one message into one mailbox or for one team, or the reason why not.
 *
 * The checks stand in the order in which they are decided; the first that fails is the answer. A refusal
 * after the stream check has consumed the submit's sequence, so the sender's later submits go on.
 *
 * The envelope is read in place: its header and key parts are decoded, its body is only measured and then
 * copied once into the record.
 *
 * SUBMIT_COPIES takes several members of a team through the same checks, with one shared body. */
#include "router/state/machine_inner.h"

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/dispatch_wire.h"
#include "proto/frame.h"
#include "proto/wire.h"
#include "router/state/membership/groups.h"
#include "router/state/directory/history.h"
#include "router/state/store/outbox.h"
#include "router/state/paging/paging.h"
#include "router/state/push/push.h"
#include "router/state/mailbox/recall.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"

#define HEADER_SIZE_MAX (16u * 1024) /* names, 4 KiB of properties and what their framing takes */
#define KEY_PART_SIZE_MAX 1024u      /* with its device name */
#define ITEM_AROUND_BYTES 1024u      /* what an entry or frame has around one outbox item */

struct submit {
    struct wp_slice user;
    struct wp_slice device;
    uint64_t epoch;
    uint64_t sequence;
    uint64_t team_stamp;
    struct wp_slice packed; /* without the held parts */
    struct wp_slice held;   /* packed HeldParts */
    bool is_batch;
    struct wp_slice members; /* of a batch */
    struct wp_slice member;  /* the one of them whose turn it is */
    uint64_t body;           /* that they share; 0 until the first copy is queued */
    uint64_t size;           /* what counts against the mailbox */
    struct wp_sealed sealed;
    Wp__Envelope envelope; /* without the body */
    uint64_t body_size;
    const uint8_t *id; /* 16 bytes; NULL when the envelope cannot be read */
    bool keyed;        /* it is a page, which the duplicate window knows as `timeless` */
    uint8_t timeless[WP_UUID_SIZE];
    int envelope_error;
    uint64_t sender; /* hash of user and device, and of who of a team it is for */
    struct wp_stream *stream;
    struct wp_mailbox *mailbox; /* of the recipient, or */
    struct wp_team *team;
    uint32_t first, end; /* members of the team that it is for */
    uint64_t expires_ms;
    int refusal;    /* of the member that it is the copy for */
    bool escalates; /* although it is refused, at feature level 3 */
};

static bool is_copy(const Wp__Header *header)
{
    return header->team[0] != '\0';
}

/* Copies of a message to a team have one id, and several may come to one shard. So have the parts of one to a
 * large team, which leave one after the other: a part is known by the name at which it ends, the last one as
 * any other message. What is known already went to all that are left up to there, wherever it began. */
static uint64_t sender_for(uint64_t sender, struct wp_slice name)
{
    return name.size ? sender * 31 + wp_names_hash(name) : sender;
}

static uint64_t copy_sender(uint64_t sender, const Wp__Header *header)
{
    const char *name = is_copy(header) ? header->recipient : header->to_team ? header->until : "";
    return sender_for(sender, wp_text_slice(name));
}

/* A page is one message whichever device submits it, and whenever. */
static bool is_keyed(const struct wp_machine *machine, const Wp__Header *header)
{
    return header->keyed && machine->level >= 3;
}

/* The repeat of a lost page is no duplicate of it. No leader proposes one below feature level 4. */
static uint64_t page_user(struct wp_slice user, const Wp__Header *header)
{
    return wp_names_hash(user) + header->lost_ms;
}

/* A page is a duplicate only at the same address, because its PUBACK names the address of that attempt.
 * Copies are told apart by copy_sender. */
static uint64_t page_sender(uint64_t user, const Wp__Header *header)
{
    uint64_t kind = header->to_team ? 1 : header->to_role ? 2 : 0;
    return is_copy(header) ? user : sender_for(user, wp_text_slice(header->recipient)) * 31 + kind;
}

static const uint8_t *seen_id(const struct submit *submit)
{
    return submit->keyed ? submit->timeless : submit->id;
}

/* Anything that the leader's own encoder cannot have written is WP_E_CORRUPT. */
static int command_read(struct wp_slice payload, struct submit *submit)
{
    struct wp_wire_field field;
    int more;
    while ((more = wp_wire_next(&payload, &field)) == 1) {
        static const enum wp_wire_type types[] = {
            WP_WIRE_BYTES, WP_WIRE_BYTES, WP_WIRE_VARINT, WP_WIRE_VARINT, WP_WIRE_BYTES, WP_WIRE_VARINT};
        if (field.number > 6) {
            submit->members = field.number == 7 && submit->is_batch ? field.bytes : submit->members;
            continue;
        }
        if (field.type != types[field.number - 1]) {
            return WP_E_CORRUPT;
        }
        switch (field.number) {
        case 1:
            submit->user = field.bytes;
            break;
        case 2:
            submit->device = field.bytes;
            break;
        case 3:
            submit->epoch = field.value;
            break;
        case 4:
            submit->sequence = field.value;
            break;
        case 6:
            submit->team_stamp = field.value;
            break;
        default:
            submit->packed = field.bytes;
            break;
        }
    }
    return more ? WP_E_CORRUPT : WP_OK;
}

static int header_read(struct wp_machine *machine, struct wp_slice bytes, Wp__Envelope *envelope)
{
    if (envelope->header || bytes.size > HEADER_SIZE_MAX) {
        return WP_E_MALFORMED;
    }
    return wp_schema_decode(
        &wp__header__descriptor, bytes, &machine->arena, (ProtobufCMessage **)&envelope->header);
}

static int key_part_read(struct wp_machine *machine, struct wp_slice bytes, Wp__Envelope *envelope)
{
    if (envelope->n_key_parts == WP_KEY_PARTS_MAX || bytes.size > KEY_PART_SIZE_MAX) {
        return WP_E_MALFORMED;
    }
    if (!envelope->key_parts) {
        envelope->key_parts = wp_arena_alloc(&machine->arena, WP_KEY_PARTS_MAX * sizeof(Wp__KeyPart *));
        if (!envelope->key_parts) {
            return WP_E_MALFORMED;
        }
    }
    ProtobufCMessage **place = (ProtobufCMessage **)&envelope->key_parts[envelope->n_key_parts];
    int error = wp_schema_decode(&wp__key_part__descriptor, bytes, &machine->arena, place);
    envelope->n_key_parts += !error;
    return error;
}

/* The fields of the envelope without a copy of its body. A second header or body, which protobuf would merge
 * or let win, is refused: no encoder of ours writes one. */
static int envelope_read(struct wp_machine *machine, struct submit *submit)
{
    Wp__Envelope *envelope = &submit->envelope;
    *envelope = (Wp__Envelope)WP__ENVELOPE__INIT;
    struct wp_slice rest = submit->packed;
    struct wp_wire_field field;
    bool has_body = false;
    int more;
    while ((more = wp_wire_next(&rest, &field)) == 1) {
        int error = WP_OK;
        if (field.number <= 4 && field.type != WP_WIRE_BYTES) {
            return WP_E_MALFORMED;
        }
        if (field.number == 1) {
            error = header_read(machine, field.bytes, envelope);
        } else if (field.number == 2) {
            /* Those of a batch are only indexed; the leader has decoded them. */
            error = submit->is_batch ? WP_OK : key_part_read(machine, field.bytes, envelope);
        } else if (field.number == 3) {
            error = has_body ? WP_E_MALFORMED : WP_OK;
            has_body = true;
            submit->body_size = field.bytes.size;
        } else if (field.number == 4) { /* opaque, but measured */
            error = envelope->sender_chain.len ? WP_E_MALFORMED : WP_OK;
            envelope->sender_chain.len = field.bytes.size;
        } else if (field.number == WP_ENVELOPE_HELD && machine->level >= 3) {
            submit->held = wp_envelope_held_cut(&submit->packed);
        }
        if (error) {
            return error;
        }
    }
    if (envelope->header && envelope->header->refusal > 0) {
        envelope->header->refusal = WP_OK; /* It is no error. */
    }
    if (envelope->header && machine->level < 3) {
        envelope->header->to_role = false; /* as for a replica of an earlier release; no leader proposes it */
    }
    return more ? WP_E_MALFORMED : wp_machine_envelope_check(machine, envelope);
}

static void envelope_open(struct wp_machine *machine, struct submit *submit)
{
    submit->envelope_error = envelope_read(machine, submit);
    const Wp__Header *header = submit->envelope.header;
    if (header && header->message_id.len == WP_UUID_SIZE) {
        submit->id = header->message_id.data;
    }
    if (submit->envelope_error) {
        return;
    }
    if (!wp_slice_equal(wp_text_slice(header->sender), submit->user) ||
        !wp_slice_equal(wp_text_slice(header->sender_device), submit->device) ||
        !wp_uuid7_valid(submit->id)) {
        submit->envelope_error = WP_E_MALFORMED;
    } else {
        submit->keyed = is_keyed(machine, header);
        if (submit->keyed) {
            uint64_t user = page_user(submit->user, header);
            if (WP_BUG_IS(REPEAT_PER_DEVICE_AT_SHARD)) {
                user = submit->sender;
            }
            submit->sender = submit->is_batch ? user : page_sender(user, header);
            wp_seen_timeless(submit->id, submit->timeless);
        }
        submit->sender = copy_sender(submit->sender, header);
    }
    submit->size = submit->packed.size;
    submit->sealed = (struct wp_sealed){
        .sealing = header->sealing,
        .sender = submit->user,
        .sender_device = submit->device,
        .envelope = submit->packed,
    };
}

/* --- checks: WP_OK or the refusal
 * ------------------------------------------------------------------------------ */

/* Nobody may be reading the refusal of an integration's page. It comes first, as it does before the log. */
static int check_reachable(struct wp_machine *machine, struct submit *submit)
{
    const Wp__Header *header = submit->envelope.header;
    if (machine->level >= 4 && header->refusal < 0) {
        return header->refusal;
    }
    bool is_page =
        header->lane == WP__LANE__STAT || (machine->level >= 4 && header->sealing == WP__SEALING__GATEWAY);
    if (machine->level < 3 || !is_page || header->sealing == WP__SEALING__DEVICE) {
        return WP_OK;
    }
    int error = wp_machine_plain_check(machine, header, submit->packed.size);
    submit->escalates = error == WP_E_NO_DEVICE || error == WP_E_UNKNOWN_RECIPIENT;
    return submit->escalates ? error : WP_OK;
}

static int check_body(struct wp_machine *machine, struct submit *submit)
{
    return submit->body_size <= machine->limits.body_bytes_max ? WP_OK : WP_E_BODY_TOO_LARGE;
}

/* One member of a team who cannot get it does not refuse the message: its sender is told by a receipt. */
static int member_refuse(struct submit *submit, int error)
{
    if (!is_copy(submit->envelope.header)) {
        return error;
    }
    submit->refusal = submit->refusal ? submit->refusal : error;
    return WP_OK;
}

/* A group exists only for what its members' devices have encrypted. */
static struct wp_team *team_find(
    const struct wp_machine *machine, const struct submit *submit, struct wp_slice name)
{
    struct wp_team *team = wp_machine_team_or_group(machine, name);
    bool hidden = team && team->group &&
                  (submit->envelope.header->sealing != WP__SEALING__DEVICE ||
                      !wp_team_has(machine, team, submit->user));
    return hidden ? NULL : team;
}

static int check_recipient(struct wp_machine *machine, struct submit *submit)
{
    const Wp__Header *header = submit->envelope.header;
    struct wp_slice recipient = wp_slice(header->recipient, strlen(header->recipient));
    if (header->to_role) {
        return !wp_machine_role(machine, header->recipient) ? WP_E_UNKNOWN_RECIPIENT
               : header->sealing == WP__SEALING__PLAIN      ? WP_E_NOT_SEALED
                                                            : WP_OK;
    }
    if (header->to_team) {
        submit->team = team_find(machine, submit, recipient);
        if (submit->team) {
            wp_team_part(machine, submit->team, header->after, header->until, &submit->first, &submit->end);
        }
    } else {
        submit->mailbox = wp_machine_user(machine, recipient);
    }
    int error = submit->mailbox
                    ? wp_mailbox_holder_check(submit->mailbox, wp_machine_id_time_ms(machine, submit->id))
                : submit->team ? WP_OK
                               : WP_E_UNKNOWN_RECIPIENT;
    if (error) {
        submit->mailbox = NULL;
    }
    return error ? member_refuse(submit, error) : WP_OK;
}

static int check_ttl(struct wp_machine *machine, struct submit *submit)
{
    uint64_t ttl_ms = submit->envelope.header->ttl_ms;
    ttl_ms = ttl_ms ? ttl_ms : machine->limits.ttl_default_ms;
    submit->expires_ms = machine->time_ms + ttl_ms;
    return ttl_ms <= machine->limits.ttl_max_ms ? WP_OK : WP_E_EXPIRY_TOO_LONG;
}

static bool is_duplicate(struct wp_machine *machine, const struct submit *submit, struct wp_result *result)
{
    uint64_t accepted_ms;
    if (!submit->id || !wp_seen_find(machine->seen, submit->sender, seen_id(submit), &accepted_ms)) {
        return false;
    }
    const Wp__Header *header = submit->envelope.header;
    const struct wp_mailbox *mailbox = header->to_team || header->to_role
                                           ? NULL
                                           : wp_machine_user(machine, wp_text_slice(header->recipient));
    result->submit.locked = mailbox && (mailbox->device_count > 0 || mailbox->history) && wp_mailbox_unreachable(mailbox);
    result->submit.duplicate = true;
    result->submit.first_ms =
        submit->keyed ? wp_seen_made_ms(machine->seen, submit->sender, submit->timeless) : 0;
    result->submit.accepted_ms = accepted_ms;
    return true;
}

static int check_id_time(struct wp_machine *machine, struct submit *submit)
{
    uint64_t made_ms = wp_machine_id_time_ms(machine, submit->id);
    if (made_ms < wp_seen_oldest_ms(machine->seen, machine->time_ms)) {
        return WP_E_ID_TOO_OLD;
    }
    return made_ms <= machine->time_ms + WP_SEEN_AHEAD_MAX_MS ? WP_OK : WP_E_ID_IN_FUTURE;
}

/* Only its page takes a message to a role's holder, and a page that was refused never does. Such pages exist
 * from feature level 4. */
static int check_role_retry(struct wp_machine *machine, struct submit *submit)
{
    if (!submit->envelope.header->to_role) {
        return WP_OK;
    }
    return wp_stat_earlier_refusal(machine, submit->envelope.header);
}

/* By how many quarters it may exceed a bound of the whole shard, so that no lower lane can shut it out. */
static uint32_t reserve_quarters(const struct wp_machine *machine, Wp__Lane lane)
{
    if (machine->level < 3) {
        return 0;
    }
    return lane == WP__LANE__STAT ? 2 : lane == WP__LANE__URGENT;
}

static int check_seen_room(struct wp_machine *machine, struct submit *submit)
{
    bool room = wp_seen_has_room(
        machine->seen, machine->time_ms, reserve_quarters(machine, submit->envelope.header->lane));
    return room ? WP_OK : WP_E_SEEN_FULL;
}

static bool is_limited(const struct wp_machine *machine, const struct submit *submit)
{
    const Wp__Header *header = submit->envelope.header;
    bool was_raised = machine->level >= 4 && header->lanes_raised > 0; /* Its sender asked for no STAT. */
    return header->lane == WP__LANE__STAT && !was_raised && machine->limits.stat_per_minute_max > 0;
}

/* Members of a team are looked at one by one, when their copies are made. */
static int check_sealed(struct wp_machine *machine, struct submit *submit)
{
    if (!submit->mailbox) {
        return WP_OK;
    }
    int error = wp_mailbox_sender_check(submit->mailbox, submit->user);
    error = error ? error : wp_mailbox_sealed_check(machine, submit->mailbox, &submit->sealed);
    /* Told that the devices changed, a device of 0.1.0 would encrypt it again, for the new holder. */
    if (submit->sealed.removed && submit->sealed.sealing == WP__SEALING__DEVICE &&
        wp_mailbox_lost_only_former(submit->mailbox)) {
        return WP_E_UNKNOWN_RECIPIENT;
    }
    return error == WP_E_DENIED || error == WP_E_NO_DEVICE ? member_refuse(submit, error) : error;
}

/* What must have been counted for the submit to be free, and what is free after it. 0: nothing. */
struct course {
    uint64_t before, next;
};

/* All copies for this shard count as one message. So do parts, each of which goes on where the one before it
 * ended: nobody gets two of them. */
static struct course course_of(const struct submit *submit)
{
    const Wp__Header *header = submit->envelope.header;
    const char *after = header->after, *until = header->until;
    uint64_t id = wp_names_hash(wp_slice(submit->id, WP_UUID_SIZE));
    if (is_copy(header)) {
        return (struct course){id, id};
    }
    if (!header->to_team) {
        return (struct course){0};
    }
    bool onward = after[0] && (!until[0] || strcmp(after, until) < 0);
    return (struct course){
        .before = onward ? id * 31 + wp_names_hash(wp_slice(after, strlen(after))) : 0,
        .next = until[0] ? id * 31 + wp_names_hash(wp_slice(until, strlen(until))) : 0,
    };
}

static int check_rate(struct wp_machine *machine, struct submit *submit)
{
    if (!is_limited(machine, submit)) {
        return WP_OK;
    }
    const struct wp_rate *rate = wp_rates_find(&machine->rates, submit->user);
    uint64_t tokens = wp_rate_tokens(rate, machine->limits.stat_per_minute_max, machine->time_ms);
    return tokens >= WP_RATE_TOKEN || wp_rate_counted(rate, course_of(submit).before) ? WP_OK : WP_E_RATE;
}

/* Whether the entry leaves room for a copy for each member. What ended counts with the rows: each makes a
 * receipt. */
static bool entry_has_room(
    const struct wp_machine *machine, uint64_t members, uint64_t size, uint32_t quarters)
{
    uint64_t rows =
        machine->appended.size / sizeof(struct wp_appended) + machine->ended.size / sizeof(struct wp_ended);
    return rows + members <= (uint64_t)WP_ENTRY_ROWS_MAX / 4 * (4 + quarters) &&
           machine->appended_bytes + members * size <= WP_ENTRY_BYTES_MAX / 4 * (4 + quarters);
}

/* Receipts fill the outbox to WP_OUTBOX_KEPT_FACTOR times its bound, so the reserves begin there. They end
 * below the bound for signals. */
static bool outbox_has_room(const struct wp_machine *machine, uint32_t quarters)
{
    uint64_t bound = wp_machine_outbox_bytes_max(machine);
    return machine->outbox.bytes < (quarters ? WP_OUTBOX_KEPT_FACTOR * bound + bound * quarters / 4 : bound);
}

void wp_machine_lanes_refused(
    const struct wp_machine *machine, uint64_t now_ms, uint32_t *ret_by_window, uint32_t *ret_by_outbox)
{
    static const Wp__Lane lanes[WP_LANE_COUNT] = {WP__LANE__ROUTINE, WP__LANE__URGENT, WP__LANE__STAT};
    *ret_by_window = *ret_by_outbox = 0;
    for (uint32_t i = 0; i < WP_LANE_COUNT; i++) {
        uint32_t quarters = reserve_quarters(machine, lanes[i]);
        *ret_by_window += !wp_seen_has_room(machine->seen, now_ms, quarters);
        *ret_by_outbox += !outbox_has_room(machine, quarters);
    }
}

static int check_team(const struct wp_machine *machine, const struct submit *submit)
{
    uint64_t members = submit->end - submit->first;
    uint64_t names_bytes = members * (WP_NAME_SIZE_MAX + 2);
    if (!wp_team_admits(machine, submit->team, submit->user)) {
        return WP_E_DENIED;
    }
    if (machine->level >= 2 && submit->team_stamp && submit->team_stamp != wp_team_stamp(submit->team)) {
        return WP_E_NOT_SEALED; /* a person may have joined */
    }
    if (members * submit->packed.size > WP_TEAM_BYTES_MAX ||
        submit->packed.size + names_bytes > WP_ENTRY_SIZE_MAX - ITEM_AROUND_BYTES) {
        return WP_E_BODY_TOO_LARGE;
    }
    uint32_t quarters = reserve_quarters(machine, submit->envelope.header->lane);
    return outbox_has_room(machine, quarters) &&
                   entry_has_room(machine, members, submit->packed.size, quarters)
               ? WP_OK
               : WP_E_FULL;
}

static int check_room(struct wp_machine *machine, struct submit *submit)
{
    if (submit->refusal) {
        return WP_OK;
    }
    if (submit->envelope.header->to_role) {
        return outbox_has_room(machine, reserve_quarters(machine, submit->envelope.header->lane)) ? WP_OK
                                                                                                  : WP_E_FULL;
    }
    if (submit->team) {
        return check_team(machine, submit);
    }
    int error = wp_mailbox_room(machine, submit->mailbox, submit->envelope.header->lane, submit->size);
    return error ? member_refuse(submit, error) : WP_OK;
}

typedef int (*submit_check)(struct wp_machine *machine, struct submit *submit);

static const submit_check checks[] = {
    check_reachable,
    check_body,
    check_recipient,
    check_ttl,
    check_id_time,
    check_role_retry,
    check_seen_room,
    check_sealed,
    check_rate,
    check_room,
};

static int checks_run(struct wp_machine *machine, struct submit *submit)
{
    for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++) {
        int error = checks[i](machine, submit);
        if (error) {
            return error;
        }
    }
    return WP_OK;
}

static int submit_check_all(struct wp_machine *machine, struct submit *submit, struct wp_result *result)
{
    /* What was accepted stays accepted, whatever has changed since: its sender may not have heard of it. */
    if (submit->envelope_error || is_duplicate(machine, submit, result)) {
        return submit->envelope_error;
    }
    return checks_run(machine, submit);
}

/* --- acceptance
 * -------------------------------------------------------------------------------------------------- */

static void seen_bucket_delete(struct wp_machine *machine, uint64_t bucket)
{
    struct wp_key from, to;
    wp_key_pair(&from, machine->shard, WP_KEY_SEEN, bucket, 0);
    wp_key_pair(&to, machine->shard, WP_KEY_SEEN, bucket + 1, 0);
    wp_state_delete_range(machine->batch, wp_key_slice(&from), wp_key_slice(&to));
}

void wp_machine_seen_drop(struct wp_machine *machine, bool want_room)
{
    uint64_t bucket;
    while (wp_seen_drop_due(machine->seen, machine->time_ms, want_room, &bucket)) {
        seen_bucket_delete(machine, bucket);
    }
}

static int seen_add(struct wp_machine *machine, const struct submit *submit)
{
    wp_machine_seen_drop(machine, true);
    uint64_t bucket;
    int error = wp_seen_insert(machine->seen, submit->sender, seen_id(submit), machine->time_ms, &bucket);
    return error ? error : wp_machine_put_seen(machine, bucket, submit->sender, seen_id(submit));
}

static int rate_take(struct wp_machine *machine, const struct submit *submit)
{
    if (!is_limited(machine, submit)) {
        return WP_OK;
    }
    struct wp_rate *rate = wp_rates_find(&machine->rates, submit->user);
    uint64_t tokens = wp_rate_tokens(rate, machine->limits.stat_per_minute_max, machine->time_ms);
    struct course course = course_of(submit);
    bool counted = wp_rate_counted(rate, course.before);
    if (counted && course.before == course.next) {
        return WP_OK;
    }
    if (!rate && !(rate = wp_rates_add(&machine->rates, submit->user))) {
        return WP_E_NOMEM;
    }
    if (!counted) {
        rate->tokens = tokens - WP_RATE_TOKEN;
        rate->time_ms = machine->time_ms;
    }
    wp_rate_go_on(rate, course.before, course.next);
    return wp_machine_put_rate(machine, rate);
}

static int message_append(
    struct wp_machine *machine, const struct submit *submit, bool is_deferred, struct wp_result *result)
{
    struct wp_mailbox *mailbox = submit->mailbox;
    uint32_t lane = submit->envelope.header->lane;
    struct wp_row row = {
        .expires_ms = submit->expires_ms,
        .sender = wp_intern_get(&machine->intern, submit->user),
        .body = submit->body,
        .size = (uint32_t)submit->size,
        .quiet = submit->envelope.header->quiet && lane != WP__LANE__STAT && machine->level >= 2,
    };
    memcpy(row.id, submit->id, WP_UUID_SIZE);
    const Wp__Header *header = submit->envelope.header;
    if (machine->level >= 4 && header->about_role[0]) {
        const Wp__RecordHolding *holding = wp_machine_holding(machine, header->about_role);
        row.for_role = holding && strcmp(holding->holder->address, mailbox->user) == 0;
    }
    if (is_deferred) {
        WP_TRY(wp_page_defer(machine, header, mailbox, submit->packed, submit->held, &row));
    }
    int error = !row.sender ? WP_E_NOMEM
                : wp_header_recalls(machine->level, header)
                    ? wp_recall_queue(machine, mailbox, header, &row, machine->time_ms, submit->packed)
                    : wp_mailbox_queue(
                          machine, mailbox, lane, &row, machine->time_ms, submit->packed, header->sealing);
    struct wp_device *author =
        row.quiet && !row.body && machine->level >= 3 && wp_slice_equal(wp_mailbox_key(mailbox), submit->user)
            ? wp_mailbox_device_named(mailbox, submit->envelope.header->sender_device)
            : NULL;
    error = error || !author ? error : wp_mailbox_own_settle(machine, mailbox, lane, author);
    if (error) {
        return error;
    }
    WP_TRY(wp_push_skip_muted(machine, mailbox, header, row.sequence));
    result->submit.locked = wp_mailbox_unreachable(mailbox);
    result->submit.mailbox = mailbox->number;
    result->submit.lane = (Wp__Lane)lane;
    result->submit.sequence = row.sequence;
    result->submit.envelope = submit->packed;
    return wp_mailbox_trim(machine, mailbox);
}

static int team_accept(struct wp_machine *machine, const struct submit *submit)
{
    struct wp_team_message message = {
        .header = submit->envelope.header,
        .sealed = submit->sealed,
        .envelope = submit->packed,
        .sender = submit->user,
        .id = submit->id,
        .first = submit->first,
        .end = submit->end,
        .lane = submit->envelope.header->lane,
        .accepted_ms = machine->time_ms,
        .expires_ms = submit->expires_ms,
    };
    WP_TRY(wp_team_former_members_refuse(machine, submit->team, &message.sealed, submit->id));
    int error = submit->team->group ? wp_groups_touch(machine, submit->team) : WP_OK;
    return error ? error : wp_machine_team_send(machine, submit->team, &message);
}

/* The bytes field `number` of a packed message where it stands; empty: there is none. */
static struct wp_slice field_in_place(struct wp_slice packed, uint32_t number)
{
    struct wp_wire_field field;
    while (wp_wire_next(&packed, &field) == 1) {
        if (field.number == number && field.type == WP_WIRE_BYTES) {
            return field.bytes;
        }
    }
    return wp_slice(NULL, 0);
}

/* Who is told of it at the end of the entry reads the name then. */
static int copy_refuse(struct wp_machine *machine, const struct submit *submit)
{
    struct wp_slice member =
        submit->member.size ? submit->member : field_in_place(field_in_place(submit->packed, 1), 5);
    machine->drops[WP_DROP_COPY_REFUSED]++;
    return wp_machine_ended(
        machine, submit->user, submit->id, member, WP__RECEIPT_STATE__REFUSED, submit->refusal);
}

/* The news travels with the receipts, and so before the page's own. */
static int ledger_tell(struct wp_machine *machine, const struct submit *submit)
{
    enum { HEADER = 1, RECIPIENT = 5, LEDGER_ENTRY = 41, ENTRY_SIZE_MAX = 1024 };
    size_t size = submit->keyed ? submit->envelope.header->ledger_entry.len : 0;
    if (size == 0 || size > ENTRY_SIZE_MAX) {
        return WP_OK;
    }
    struct wp_slice header = field_in_place(submit->packed, HEADER);
    return wp_machine_page_accepted(machine, submit->user, submit->id, field_in_place(header, RECIPIENT),
        field_in_place(header, LEDGER_ENTRY));
}

/* Whether the text may be held for people other than its recipient. Otherwise they get only a notice. What a
 * gateway addresses to its sender has a text only if that was for people. */
static bool is_text_for_people(const struct wp_machine *machine, const Wp__Header *header)
{
    if (machine->level < 4 || header->to_role) {
        return true;
    }
    if (is_copy(header) && header->sealing == WP__SEALING__PLAIN) {
        return true; /* It brings a text to hold only if the team's shard has said so. */
    }
    if (!header->to_team) {
        return strcmp(header->recipient, header->sender) == 0 ||
               !wp_machine_was_integration(machine, header->recipient);
    }
    if (header->keyed || header->sealing == WP__SEALING__DEVICE || header->from_person) {
        return true;
    }
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(header->recipient));
    return team && team->had_person;
}

static int submit_accept(struct wp_machine *machine, const struct submit *submit, struct wp_result *result)
{
    int error = seen_add(machine, submit);
    error = error ? error : ledger_tell(machine, submit);
    error = error ? error : rate_take(machine, submit);
    const Wp__Header *header = submit->envelope.header;
    struct wp_slice person = wp_text_slice(submit->team || header->to_role ? "" : header->recipient);
    /* The first copy of a batch brings the held parts for all. */
    bool is_deferred = person.size > 0 && !submit->refusal && !(submit->body && submit->held.size > 0) &&
                       wp_page_can_defer(machine, header, submit->mailbox, submit->body != 0);
    if (!error && !is_deferred) {
        error = wp_stat_accepted(machine, header, machine->time_ms, person);
    }
    if (!error && !is_deferred && (submit->held.size > 0 || header->to_role) && is_text_for_people(machine, header)) {
        error = wp_stat_hold(machine, header, submit->packed, submit->held);
    }
    if (error) {
        return error;
    }
    result->submit.accepted_ms = machine->time_ms;
    result->submit.expires_ms = submit->expires_ms;
    error = submit->refusal   ? copy_refuse(machine, submit)
            : submit->team    ? team_accept(machine, submit)
            : header->to_role ? WP_OK
                              : message_append(machine, submit, is_deferred, result);
    if (!error && header->link_key.len > 0) {
        error = wp_reports_accepted(machine, header);
    }
    /* A refused copy replaces nothing, unless it escalates or, from feature level 5, may be rerouted. */
    bool is_for_people = header->sealing != WP__SEALING__PLAIN || submit->held.size > 0;
    bool goes_onward = header->lane == WP__LANE__STAT || (machine->level >= 5 && is_for_people);
    bool replaces = header->alert.len > 0 && (!submit->refusal || goes_onward);
    return error || !replaces ? error : wp_alert_accepted(machine, header);
}

/* Starts a refused page without a recipient, like one to an empty team, so that it moves on at once. Its id
 * is not marked as seen: a repeat is refused too, or accepted once there is a device. */
static int refused_pass_on(struct wp_machine *machine, struct submit *submit, int refusal)
{
    const Wp__Header *header = submit->envelope.header;
    const struct wp_mailbox *mailbox = NULL;
    if (!header->to_team && !header->to_role && !header->refusal) {
        mailbox = wp_machine_user(machine, wp_text_slice(header->recipient));
    }
    if (wp_stat_started(machine, header) || (mailbox && wp_mailbox_sender_check(mailbox, submit->user))) {
        return WP_OK;
    }
    if (check_rate(machine, submit)) {
        if (header->sealing == WP__SEALING__DEVICE) {
            return WP_OK; /* A person reads the refusal. */
        }
        return wp_flood_add(machine, header->sender, 1);
    }
    WP_TRY(rate_take(machine, submit));
    if (check_body(machine, submit) || !is_text_for_people(machine, header)) {
        submit->held.size = 0;
    }
    WP_TRY(wp_stat_pass_on(machine, header, refusal, submit->packed, submit->held));
    WP_TRY(wp_reports_accepted(machine, header));
    return wp_alert_accepted(machine, header);
}

static int submit_refuse(struct wp_machine *machine, struct submit *submit, int refusal)
{
    const Wp__Header *header = submit->envelope.header;
    WP_TRY(wp_stat_rejected(machine, header, refusal));
    /* A recall for outdated devices comes again at once. */
    if (submit->mailbox && refusal != WP_E_STALE_DEVICES) {
        WP_TRY(wp_recall_refused(machine, submit->mailbox, header));
    }
    bool passes_on = submit->escalates;
    if (machine->level >= 4) {
        passes_on = wp_stat_passes_on(machine, header, refusal);
    }
    if (!passes_on) {
        return WP_OK;
    }
    return refused_pass_on(machine, submit, refusal);
}

/* --- stream
 * ------------------------------------------------------------------------------------------------------ */

static int stream_consume(struct wp_machine *machine, struct submit *submit)
{
    struct wp_stream *stream = submit->stream;
    if (!stream) {
        stream = wp_streams_add(&machine->streams, submit->user, submit->device);
        if (!stream) {
            return WP_E_NOMEM;
        }
    }
    stream->epoch = submit->epoch;
    stream->sequence = submit->sequence;
    if (stream->dirty) {
        return WP_OK;
    }
    stream->dirty = true;
    return wp_buffer_append(&machine->dirty_streams, &stream, sizeof stream);
}

/* Whether the submit goes on; otherwise *result says why not. */
static bool stream_admit(struct wp_machine *machine, const struct submit *submit, struct wp_result *result)
{
    uint64_t expected = 0;
    enum wp_stream_verdict verdict =
        wp_stream_judge(submit->stream, submit->epoch, submit->sequence, &expected);
    if (verdict == WP_STREAM_NEXT) {
        return true;
    }
    if (verdict == WP_STREAM_STALE) {
        result->error = WP_E_STALE_EPOCH;
    } else if (verdict == WP_STREAM_GAP) {
        result->error = WP_E_RESEND;
        result->submit.resend_from = expected;
    } else if (!is_duplicate(machine, submit, result)) {
        /* Its number was consumed by a refusal whose answer was lost. Under a new number it would come after
         * its successors; so the sender hears that the outcome is unknown and decides. */
        result->error = WP_E_TIMEOUT;
    }
    return false;
}

bool wp_machine_accepted(
    const struct wp_machine *machine, struct wp_slice user, struct wp_slice device, const Wp__Header *header)
{
    uint64_t sender, accepted_ms;
    (void)wp_streams_find(&machine->streams, user, device, &sender);
    uint8_t timeless[WP_UUID_SIZE];
    const uint8_t *id = header->message_id.data;
    if (is_keyed(machine, header)) {
        sender = page_sender(page_user(user, header), header);
        wp_seen_timeless(id, timeless);
        id = timeless;
    }
    return wp_seen_find(machine->seen, copy_sender(sender, header), id, &accepted_ms);
}

/* Reads the command. With result->error set it names no stream, so it consumes nothing. */
static int submit_open(
    struct wp_machine *machine, const void *message, struct submit *submit, struct wp_result *result)
{
    int error = command_read(*(const struct wp_slice *)message, submit);
    if (error) {
        return error;
    }
    if (!wp_address_valid_n((const char *)submit->user.data, submit->user.size) ||
        !wp_address_valid_n((const char *)submit->device.data, submit->device.size)) {
        result->error = WP_E_MALFORMED;
        return WP_OK;
    }
    submit->stream = wp_streams_find(&machine->streams, submit->user, submit->device, &submit->sender);
    envelope_open(machine, submit);
    return WP_OK;
}

static int apply_submit(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    struct submit submit = {0};
    int error = submit_open(machine, message, &submit, result);
    if (error || result->error) {
        return error;
    }
    if (!stream_admit(machine, &submit, result)) {
        return WP_OK;
    }
    error = stream_consume(machine, &submit);
    if (error) {
        return error;
    }
    result->error = submit_check_all(machine, &submit, result);
    if (result->error && !submit.envelope_error) {
        return submit_refuse(machine, &submit, result->error);
    }
    if (result->error || result->submit.duplicate) {
        return WP_OK;
    }
    return submit_accept(machine, &submit, result);
}

const struct wp_command_kind wp_command_submit = {NULL, apply_submit, 1, 0};

/* The members of a batch take turns in its `submit`. */
struct batch {
    struct submit submit;
    const Wp__Header *header; /* as it came */
    uint64_t sender;          /* hash of user and device */
    struct wp_copy_header copy;
    struct wp_slice *stale; /* in the entry's arena, with room for all members */
    uint32_t stale_count;
};

/* Makes `submit` this member's copy. True: the member has it already. */
static bool member_open(
    struct wp_machine *machine, struct batch *batch, struct wp_slice member, struct wp_result *result)
{
    struct submit *submit = &batch->submit;
    struct wp_result alone = {0};
    wp_copy_address(&batch->copy, batch->header, member);
    submit->envelope.header = &batch->copy.header;
    submit->member = member;
    submit->mailbox = NULL;
    submit->refusal = WP_OK;
    submit->sender = sender_for(batch->sender, member);
    if (WP_BUG == 126) { /* 126: a batch is deduplicated only within one attachment */
        submit->sender += submit->epoch;
    }
    if (!is_duplicate(machine, submit, &alone)) {
        return false;
    }
    result->copies.duplicates++;
    result->copies.locked |= alone.submit.locked;
    if (alone.submit.accepted_ms > result->copies.accepted_ms) {
        result->copies.accepted_ms = alone.submit.accepted_ms;
    }
    return true;
}

static int member_accept(struct wp_machine *machine, struct submit *submit, struct wp_result *result)
{
    struct wp_result alone = {0};
    int error = submit->refusal || submit->body ? WP_OK
                                                : wp_machine_body_put(machine, machine->time_ms,
                                                      submit->expires_ms, submit->packed, &submit->body);
    error = error ? error : submit_accept(machine, submit, &alone);
    if (submit->held.size > 0 && is_text_for_people(machine, submit->envelope.header)) {
        submit->held.size = 0; /* they are the same for all members */
    }
    result->copies.accepted++;
    result->copies.locked |= alone.submit.locked;
    result->copies.accepted_ms = machine->time_ms;
    return error;
}

static int member_take(
    struct wp_machine *machine, struct batch *batch, struct wp_slice member, struct wp_result *result)
{
    struct submit *submit = &batch->submit;
    if (member_open(machine, batch, member, result) || result->error) {
        return WP_OK;
    }
    int refusal = checks_run(machine, submit);
    if (refusal == WP_E_STALE_DEVICES || refusal == WP_E_NOT_SEALED) {
        batch->stale[batch->stale_count++] = member;
        /* 125: a member with stale devices counts as served */
        return WP_BUG == 125 ? seen_add(machine, submit) : WP_OK;
    }
    if (refusal) {
        result->error = refusal;
        return submit_refuse(machine, submit, refusal);
    }
    return member_accept(machine, submit, result);
}

static int members_take(struct wp_machine *machine, struct batch *batch, struct wp_result *result)
{
    struct wp_slice rest = batch->submit.members, names[WP_AHEAD_COUNT];
    int error = WP_OK;
    while (rest.size > 0 && !error) {
        uint32_t count = 0;
        while (count < WP_AHEAD_COUNT && wp_members_next(&rest, &names[count])) {
            wp_seen_expect(machine->seen, sender_for(batch->sender, names[count++]), seen_id(&batch->submit));
        }
        WP_ASSERT(count > 0); /* wp_members_count has read them */
        wp_machine_users_expect(machine, names, count, batch->header->lane);
        for (uint32_t i = 0; i < count && !error; i++) {
            error = member_take(machine, batch, names[i], result);
        }
    }
    if (batch->submit.body) {
        wp_machine_body_release(machine, batch->submit.body);
    }
    return error;
}

/* As stream_admit. A number that was consumed before is answered as it was if every member has a copy. */
static bool batch_admit(struct wp_machine *machine, struct batch *batch, struct wp_result *result)
{
    const struct submit *submit = &batch->submit;
    uint64_t expected = 0;
    enum wp_stream_verdict verdict =
        wp_stream_judge(submit->stream, submit->epoch, submit->sequence, &expected);
    if (verdict == WP_STREAM_STALE) {
        result->error = WP_E_STALE_EPOCH;
    } else if (verdict == WP_STREAM_GAP) {
        result->error = WP_E_RESEND;
        result->copies.resend_from = expected;
    }
    struct wp_slice rest = submit->members, member;
    while (verdict == WP_STREAM_PAST && wp_members_next(&rest, &member)) {
        result->error = member_open(machine, batch, member, result) ? result->error : WP_E_TIMEOUT;
    }
    return verdict == WP_STREAM_NEXT;
}

/* A batch with stale members leaves its number free. The submits behind it then find a gap, so none of them
 * reaches those members first. */
static int apply_submit_copies(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    struct batch batch = {.submit.is_batch = true};
    struct submit *submit = &batch.submit;
    int error = submit_open(machine, message, submit, result);
    if (error || result->error) {
        return error;
    }
    batch.header = submit->envelope.header;
    batch.sender = submit->sender;
    uint32_t count = submit->envelope_error ? 0 : wp_members_count(submit->members, batch.header);
    if (count == 0) {
        result->error = WP_E_MALFORMED; /* no leader proposes it */
        return WP_OK;
    }
    if (!batch_admit(machine, &batch, result)) {
        return WP_OK;
    }
    /* The other members' key parts do not count against a mailbox. */
    uint64_t common = field_in_place(submit->packed, 1).size + submit->body_size;
    submit->size = common + (submit->packed.size - common) / count;
    batch.stale = wp_arena_alloc(&machine->entry_arena, count * sizeof *batch.stale);
    error = batch.stale ? members_take(machine, &batch, result) : WP_E_NOMEM;
    WP_ASSERT(batch.stale_count <= count);
    if (!result->error && batch.stale_count > 0) {
        result->error = WP_E_STALE_DEVICES;
        result->copies.stale = batch.stale;
        result->copies.stale_count = batch.stale_count;
        submit->sequence--; /* the epoch is still recorded, which shuts out older attachments */
    }
    return error ? error : stream_consume(machine, submit);
}

const struct wp_command_kind wp_command_submit_copies = {NULL, apply_submit_copies, 3, 0};
