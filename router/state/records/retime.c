/* TIME_SET: moves a shard's time by a step, and rewrites the times in its records to match. Every field whose
 * name ends in "_ms" is an instant, unless the table below says otherwise.
 *
 * 1. Whatever was to last for a while has as long left as before.
 * 2. Instants keep their order, so a name's holders are still told apart. All shards map them alike.
 *    The exception is a trace, which keeps the times that may be right unless a timer or that order needs
 * them.
 * 3. No past instant lies in the future afterwards, and those well before the new time do not change.
 * 4. Times that people took from a calendar do not change.
 * 5. Bodies, the audit log, the journal and what is signed are not rewritten. */
#include "router/state/records/retime.h"

#include <sys/param.h>

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/codec.h"
#include "router/page/home.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/paging.h"
#include "router/state/store/time_step.h"

/* After a step back, the last minute keeps its pace. What lies between it and the new time is compressed into
 * the ten minutes before, since nobody knows when the time went wrong. */
#define COMPRESSED_MS INT64_C(600000)

enum meaning {
    INSTANT,  /* It is compared with other instants. */
    INTERVAL, /* The start or the end of a period of elapsed time. */
    CALENDAR,
    PAST,     /* An instant that must not lie in the future. */
    HANDOVER, /* An instant that must stay after those before it, even if they are compressed together. */
    HISTORY,  /* An instant that is only shown. In the future, it was certainly wrong by the whole step. */
    EVENT,    /* An instant that is shown and compared. It stays if it may be from before the wrong period. */
    BOUND,    /* An upper bound of past instants, any of which may have been right. */
    PRESENT,
    ORDER,
};

/* The first row that matches counts. Without a message, it matches the field in all of them. */
static const struct {
    const ProtobufCMessageDescriptor *message;
    const char *field;
    enum meaning meaning;
} meanings[] = {
    {&wp__record_machine__descriptor, "time_ms", PRESENT},
    {&wp__record_machine__descriptor, "stat_dropped_ms", BOUND},
    {&wp__record_grant__descriptor, "expires_ms", CALENDAR},
    {&wp__record_enrolled__descriptor, "until_ms", CALENDAR},
    {&wp__command_issuers_revoke__descriptor, "before_ms", CALENDAR},
    {&wp__role_entry__descriptor, "from_ms", CALENDAR},
    {&wp__role_entry__descriptor, "until_ms", CALENDAR},
    {&wp__record_cover__descriptor, "off_duty_until_ms", CALENDAR},
    {&wp__alert_signal__descriptor, "since_ms", INTERVAL},
    {NULL, "expires_ms", INTERVAL},
    {NULL, "active_ms", INTERVAL},
    {NULL, "token_ms", PAST},
    {NULL, "reused_ms", HANDOVER},
};

/* Fields of type bytes that hold a message. */
static const struct {
    const char *field;
    const ProtobufCMessageDescriptor *content;
} item_fields[] = {
    {"signal", &wp__trace_signal__descriptor},
    {"signal_3", &wp__trace_signal__descriptor},
    {"signal_4", &wp__trace_signal__descriptor},
    {"signal_5", &wp__trace_signal__descriptor},
    {"signal_6", &wp__trace_signal__descriptor},
    {"staff", &wp__staff_signal__descriptor},
};

struct retiming {
    struct wp_machine *machine;
    int64_t step_ms;
    int64_t now_ms;     /* The new time. */
    enum meaning usual; /* Of a field that has no row. */
};

static uint64_t instant_map(const struct retiming *retiming, uint64_t time_ms)
{
    int64_t kept_ms = retiming->now_ms - WP_TIME_STEP_RECENT_MS - COMPRESSED_MS;
    if (retiming->step_ms > 0 || (int64_t)time_ms <= kept_ms) {
        return time_ms;
    }
    int64_t after_ms = (int64_t)time_ms - kept_ms, span_ms = COMPRESSED_MS - retiming->step_ms;
    if (after_ms >= span_ms) {
        return wp_time_step_ms(retiming->step_ms, time_ms);
    }
    return (uint64_t)(kept_ms + after_ms * COMPRESSED_MS / span_ms);
}

static uint64_t value_map(const struct retiming *retiming, enum meaning meaning, uint64_t value)
{
    uint64_t instant_ms = instant_map(retiming, value);
    switch (meaning) {
    case INSTANT:
        return instant_ms;
    case INTERVAL:
        return wp_time_step_ms(retiming->step_ms, value);
    case PAST:
        return MIN(instant_ms, (uint64_t)retiming->now_ms - WP_TIME_STEP_RECENT_MS);
    case HANDOVER:
        return instant_ms + (instant_ms != value);
    case HISTORY:
        if (retiming->step_ms < 0 && value > (uint64_t)retiming->now_ms) {
            return wp_time_step_ms(retiming->step_ms, value);
        }
        break;
    case EVENT:
        if ((int64_t)value >
            MIN(retiming->now_ms, retiming->now_ms - retiming->step_ms - WP_TIME_STEP_RECENT_MS)) {
            return instant_ms;
        }
        break;
    case BOUND:
        return MIN(value, (uint64_t)retiming->now_ms);
    case PRESENT:
        return MAX(MAX(instant_ms, wp_time_step_ms(retiming->step_ms, value)), (uint64_t)retiming->now_ms);
    case ORDER:
        return wp_time_step_order(retiming->step_ms, value);
    case CALENDAR:
        break;
    }
    return value;
}

static bool ends_with(const char *text, const char *end)
{
    size_t size = strlen(text), end_size = strlen(end);
    return size >= end_size && strcmp(text + size - end_size, end) == 0;
}

static void number_retime(const struct retiming *retiming, const ProtobufCMessageDescriptor *message,
    const char *field, uint64_t *value)
{
    if (ends_with(field, "order")) {
        *value = value_map(retiming, ORDER, *value);
    }
    if (!ends_with(field, "_ms")) {
        return;
    }
    for (size_t i = 0; i < sizeof meanings / sizeof meanings[0]; i++) {
        if ((!meanings[i].message || meanings[i].message == message) &&
            strcmp(meanings[i].field, field) == 0) {
            *value = value_map(retiming, meanings[i].meaning, *value);
            return;
        }
    }
    *value = value_map(retiming, retiming->usual, *value);
}

/* An override that was to begin at once still does. Its end stays: that is the hour that everybody was told.
 */
static void override_retime(const struct retiming *retiming, Wp__RoleEntry *entry)
{
    if (entry->from_ms == entry->named_ms && entry->from_ms > (uint64_t)retiming->now_ms) {
        entry->from_ms = instant_map(retiming, entry->from_ms);
    }
}

[[nodiscard]] static int packed_retime(const struct retiming *retiming,
    const ProtobufCMessageDescriptor *descriptor, ProtobufCBinaryData *packed);

[[nodiscard]] static int item_field_retime(
    const struct retiming *retiming, const char *field, ProtobufCBinaryData *packed)
{
    for (size_t i = 0; i < sizeof item_fields / sizeof item_fields[0]; i++) {
        if (packed->len > 0 && strcmp(item_fields[i].field, field) == 0) {
            return packed_retime(retiming, item_fields[i].content, packed);
        }
    }
    return WP_OK;
}

/* The time in a shard's first report starts the deadline at the page's home. Returns NULL for other messages.
 */
static uint64_t *deadline_start_find(ProtobufCMessage *message)
{
    if (message->descriptor != &wp__trace_signal__descriptor) {
        return NULL;
    }
    Wp__TraceSignal *signal = (Wp__TraceSignal *)message;
    struct wp_step step;
    if (!wp_step_decode(signal->step, &step) || !wp_page_is_first_report(&step)) {
        return NULL;
    }
    return &signal->step->time_ms;
}

/* The recursion is as deep as the schemas nest. */
[[nodiscard]] static int message_retime(const struct retiming *retiming, ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *descriptor = message->descriptor;
    if (descriptor == &wp__role_entry__descriptor) {
        override_retime(retiming, (Wp__RoleEntry *)message);
    }
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &descriptor->fields[i];
        void *values = (char *)message + field->offset;
        size_t count = 1;
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            count = *(size_t *)(void *)((char *)message + field->quantifier_offset);
            values = *(void **)values;
        }
        for (size_t k = 0; k < count; k++) {
            if (field->type == PROTOBUF_C_TYPE_UINT64) {
                number_retime(retiming, descriptor, field->name, (uint64_t *)values + k);
            } else if (field->type == PROTOBUF_C_TYPE_MESSAGE && ((ProtobufCMessage **)values)[k]) {
                WP_TRY(message_retime(retiming, ((ProtobufCMessage **)values)[k]));
            } else if (field->type == PROTOBUF_C_TYPE_BYTES && descriptor == &wp__outbox_item__descriptor) {
                WP_TRY(item_field_retime(retiming, field->name, (ProtobufCBinaryData *)values + k));
            }
        }
    }
    return WP_OK;
}

/* The new bytes are in the machine's arena. */
[[nodiscard]] static int packed_retime(const struct retiming *retiming,
    const ProtobufCMessageDescriptor *descriptor, ProtobufCBinaryData *packed)
{
    struct wp_arena *arena = &retiming->machine->arena;
    ProtobufCMessage *message;
    WP_TRY(wp_schema_decode(descriptor, wp_slice(packed->data, packed->len), arena, &message));
    WP_TRY(message_retime(retiming, message));
    uint64_t *start_ms = deadline_start_find(message);
    if (start_ms && retiming->step_ms > 0) { /* A step back has moved it as an instant. */
        *start_ms = wp_time_step_ms(retiming->step_ms, *start_ms);
    }
    uint8_t *bytes = wp_arena_alloc(arena, protobuf_c_message_get_packed_size(message) + 1);
    if (!bytes) {
        return WP_E_NOMEM;
    }
    *packed = (ProtobufCBinaryData){protobuf_c_message_pack(message, bytes), bytes};
    return WP_OK;
}

[[nodiscard]] static int record_retime(
    const struct retiming *retiming, const ProtobufCMessageDescriptor *descriptor, struct wp_state_iter *iter)
{
    struct wp_slice stored = wp_state_iter_value(iter);
    ProtobufCBinaryData packed = wp_lend_bytes(stored.data, stored.size);
    wp_arena_reset(&retiming->machine->arena);
    WP_TRY(packed_retime(retiming, descriptor, &packed));
    if (!wp_slice_equal(stored, wp_slice(packed.data, packed.len))) {
        wp_state_put(retiming->machine->batch, wp_state_iter_key(iter), wp_slice(packed.data, packed.len));
    }
    return WP_OK;
}

[[nodiscard]] static int records_retime(
    const struct retiming *retiming, enum wp_key_tag tag, const ProtobufCMessageDescriptor *descriptor)
{
    struct wp_state_iter *iter = wp_machine_tags_iterate(retiming->machine, tag, tag + 1);
    if (!iter) {
        return WP_E_NOMEM;
    }
    int error = WP_OK;
    for (; wp_state_iter_valid(iter) && !error; wp_state_iter_next(iter)) {
        error = record_retime(retiming, descriptor, iter);
    }
    if (!error) {
        error = wp_state_iter_error(iter);
    }
    wp_state_iter_destroy(&iter);
    return error;
}

static bool drives_timer(const struct retiming *retiming, const struct wp_trace *trace, uint32_t index)
{
    const struct wp_page *page = &trace->page;
    const struct wp_step *step = &trace->steps[index];
    if (step->kind == WP_STEP_REACHED_PERSON) { /* After a delay, the warning counts from the delivery. */
        return wp_page_has(page, WP_STEP_DELAYED) && wp_page_warning_due_ms(page) != UINT64_MAX;
    }
    if (!wp_step_sets_timer(step) || WP_BUG_IS(CORRECTION_DELAYS_DEADLINE)) {
        return false;
    }
    if (step->kind == WP_STEP_FORWARD_OWED || step->kind == WP_STEP_FOLLOW_UP) {
        return true;
    }
    if (step->kind == WP_STEP_RESEND_ASKED) {
        return page->timer.resend_ms != 0;
    }
    if (step->kind == WP_STEP_INHERITED || (step->kind == WP_STEP_STARTED && retiming->step_ms > 0)) {
        return true;
    }
    for (uint32_t i = index + 1; i < trace->step_count; i++) {
        if (trace->steps[i].kind == WP_STEP_COVER) {
            return false; /* Its round is over. */
        }
    }
    return page->timer.escalate_ms != 0 || !wp_page_overdue(page->state);
}

/* Whether the step's time tells its user or device from a later one of the same name. */
static bool precedes_namesake(const struct wp_machine *machine, const struct wp_step *step)
{
    if (step->kind == WP_STEP_PLANNED || step->kind == WP_STEP_CHOICE || step->kind == WP_STEP_NEXT ||
        step->kind == WP_STEP_NEXT_NOW) {
        return true; /* That user may be on another shard. */
    }
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(step->name));
    if (!mailbox) {
        return false;
    }
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        if (mailbox->devices[i]->created_ms >= step->time_ms) {
            return true;
        }
    }
    return mailbox->reused_ms >= step->time_ms;
}

/* Of the times in a trace's record: 0 is its head, and the steps follow. */
static enum meaning trace_meaning(
    const struct retiming *retiming, const struct wp_trace *trace, uint32_t record)
{
    /* A replacement keeps its text for a minute after it began, for the readers of the pages before it. */
    if (record == 0 && trace->held && trace->page.head.alert_order && retiming->step_ms > 0 &&
        (int64_t)wp_time_step_ms(retiming->step_ms, trace->page.head.time_ms) + WP_TIME_STEP_RECENT_MS >
            retiming->now_ms) {
        return INTERVAL;
    }
    if (!wp_page_is_live(&trace->page)) {
        return HISTORY;
    }
    if (record > 0 && drives_timer(retiming, trace, record - 1)) {
        return INTERVAL;
    }
    if (record > 0 && precedes_namesake(retiming->machine, &trace->steps[record - 1])) {
        return INSTANT;
    }
    return EVENT;
}

/* `iter` is at the trace's head, and moves past its last step. */
[[nodiscard]] static int trace_retime(
    struct retiming retiming, const struct wp_trace *trace, struct wp_state_iter *iter)
{
    for (uint32_t i = 0; i <= trace->step_count; i++) {
        if (!wp_state_iter_valid(iter)) {
            WP_TRY(wp_state_iter_error(iter));
            return WP_E_CORRUPT;
        }
        retiming.usual = trace_meaning(&retiming, trace, i);
        WP_TRY(record_retime(&retiming, i == 0 ? &wp__trace_head__descriptor : &wp__step__descriptor, iter));
        wp_state_iter_next(iter);
    }
    return WP_OK;
}

[[nodiscard]] static int traces_retime(const struct retiming *retiming)
{
    struct wp_state_iter *iter = wp_machine_tags_iterate(retiming->machine, WP_KEY_TRACE, WP_KEY_TRACE + 1);
    if (!iter) {
        return WP_E_NOMEM;
    }
    int error = WP_OK;
    for (struct wp_trace *trace = TAILQ_FIRST(&retiming->machine->traces.all); trace && !error;
        trace = TAILQ_NEXT(trace, all)) {
        error = trace_retime(*retiming, trace, iter);
        if (wp_time_step_ms(retiming->step_ms, wp_page_text_needed_ms(&trace->page)) <=
            (uint64_t)retiming->now_ms) {
            wp_held_drop(retiming->machine, trace); /* Its time has run out since the last entry. */
        }
    }
    wp_state_iter_destroy(&iter);
    return error;
}

[[nodiscard]] static int apply_time_set(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandTimeSet *correction = message;
    if (correction->number <= machine->correction.number) {
        result->error = WP_E_EXISTS;
        return WP_OK;
    }
    if (!wp_correction_valid(correction)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    const struct retiming retiming = {
        machine, correction->total_ms - machine->correction.total_ms, (int64_t)correction->time_ms, INSTANT};
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_CORRECTION, correction->number);
    WP_TRY(wp_machine_put_packed(machine, &key, message)); /* The arena that holds it is reused below. */
    for (const struct wp_record_kind *const *kind = wp_record_kinds; *kind; kind++) {
        if ((*kind)->descriptor && (*kind)->tag != WP_KEY_CORRECTION) {
            WP_TRY(records_retime(&retiming, (*kind)->tag, (*kind)->descriptor));
        }
    }
    WP_TRY(records_retime(&retiming, WP_KEY_ITEM, &wp__outbox_item__descriptor));
    WP_TRY(records_retime(&retiming, WP_KEY_DEFERRED, &wp__record_deferred__descriptor));
    return traces_retime(&retiming);
}

const struct wp_command_kind wp_command_time_set = {
    &wp__command_time_set__descriptor, apply_time_set, 4, WP_CMD_WHEN_FULL | WP_CMD_REWRITES};

[[nodiscard]] static int load_correction(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__CommandTimeSet *record = value;
    uint64_t number;
    if (wp_key_parse_mailbox(key, &number) || number != record->number) {
        return WP_E_CORRUPT;
    }
    machine->step_ms = record->total_ms - machine->correction.total_ms;
    uint64_t from_ms = record->time_ms - (uint64_t)machine->step_ms;
    if (from_ms > machine->peak_ms) {
        machine->peak_ms = from_ms;
        machine->peak_total_ms = machine->correction.total_ms;
    }
    machine->correction.number = record->number;
    machine->correction.total_ms = record->total_ms;
    machine->correction.time_ms = record->time_ms;
    return WP_OK;
}

const struct wp_record_kind wp_correction_records = {
    WP_KEY_CORRECTION, 4, &wp__command_time_set__descriptor, load_correction, NULL, NULL};

const Wp__CommandTimeSet *wp_machine_correction(const struct wp_machine *machine)
{
    return &machine->correction;
}
