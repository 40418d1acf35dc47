/* Steps that the tests of the state machine share. They work on the test program's one fixture, `f`. */
#ifndef WP_TESTS_UNIT_MACHINE_STEPS_H
#define WP_TESTS_UNIT_MACHINE_STEPS_H

#include <stdint.h>
#include <stdio.h>

#include "base/error.h"
#include "router/state/directory/users.h"
#include "router/state/intake/intake.h"
#include "router/state/records/retime.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_fixture.h"

#define DEADLINE_MS UINT64_C(120000)
#define NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Applies an entry with one command of the fixture, and returns its error. */
#define APPLY(step, ...) (fixture_begin(&f), fixture_##step(&f, __VA_ARGS__), fixture_apply(&f)->error)

static struct fixture f;

static inline const struct wp_result *result_of(uint8_t type, const ProtobufCMessage *command)
{
    fixture_begin(&f);
    assert_int_equal(wp_schema_append(&f.entry, type, command), WP_OK);
    return fixture_apply(&f);
}

static inline int apply(uint8_t type, const ProtobufCMessage *command)
{
    return result_of(type, command)->error;
}

/* The machine must find the same state again. */
static inline void restart(void)
{
    uint64_t hash = fixture_hash(&f);
    fixture_restart(&f);
    assert_int_equal(fixture_hash(&f), hash);
}

/* Restarts the machine, lets time pass, and proposes the STAT deadlines that a leader would. */
static inline void pass(uint64_t time_ms)
{
    Wp__CommandStatDue command = WP__COMMAND_STAT_DUE__INIT;
    restart();
    f.time_ms += time_ms;
    for (int entry = 0; wp_machine_stat_due(f.machine, f.time_ms); entry++) {
        assert_in_range(entry, 0, 100);
        apply(WP_COMMAND_STAT_DUE, &command.base);
    }
}

/* Corrects the cluster's time, as a leader does whose clock has stepped. */
static inline void time_step(int64_t step_ms)
{
    Wp__CommandTimeSet command = *wp_machine_correction(f.machine);
    command.number++;
    command.total_ms += step_ms;
    command.time_ms = f.time_ms + (uint64_t)step_ms;
    assert_int_equal(apply(WP_COMMAND_TIME_SET, &command.base), WP_OK);
    f.time_ms = command.time_ms;
}

/* Follows fixture_init. A STAT is overdue after DEADLINE_MS, and Desk is the last resort. */
static inline void paging_start(void)
{
    f.limits.stat_deadline_s = DEADLINE_MS / 1000;
    snprintf(f.limits.default_cover, sizeof f.limits.default_cover, "desk");
    fixture_restart(&f);
}

static inline struct wp_mailbox *mailbox(const char *user)
{
    return wp_machine_user(f.machine, wp_text_slice(user));
}

static inline struct wp_device *newest_phone(const char *user)
{
    return mailbox(user)->devices[mailbox(user)->device_count - 1];
}

static inline void phone_subscribe(const char *user)
{
    Wp__CommandSubscribe command = WP__COMMAND_SUBSCRIBE__INIT;
    command.user = wp_lend_text(user);
    command.device = newest_phone(user)->name;
    command.epoch = newest_phone(user)->epoch;
    command.inbox = command.receipts = command.notices = true;
    assert_int_equal(apply(WP_COMMAND_SUBSCRIBE, &command.base), WP_OK);
}

static inline void prekey_put(const char *user, const char *prekey)
{
    const struct wp_device *phone = newest_phone(user);
    assert_int_equal(APPLY(prekeys_put, user, phone->name, phone->number, prekey, 0, 0), WP_OK);
}

/* The newest phone comes into service: it subscribes and publishes a prekey. */
static inline void phone_ready(const char *user)
{
    phone_subscribe(user);
    prekey_put(user, PREKEY_CURRENT);
}

static inline void cover_set(const char *address, const char *cover)
{
    Wp__CommandCover command = WP__COMMAND_COVER__INIT;
    command.address = wp_lend_text(address);
    command.cover = wp_lend_text(cover);
    assert_int_equal(apply(WP_COMMAND_COVER, &command.base), WP_OK);
}

/* The user's receipts and notices after the position *until, which moves past them; in a static buffer. */
static inline const char *receipts_take(const char *user, uint64_t *until)
{
    static char text[512];
    struct wp_receipt_view view;
    size_t used = 0;
    text[0] = '\0';
    while (wp_machine_receipt(f.machine, mailbox(user)->number, *until + 1, &view) == WP_OK) {
        ++*until;
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s %s", used ? ", " : "",
            protobuf_c_enum_descriptor_get_value(&wp__receipt_state__descriptor, (int)view.state)->name,
            view.person);
        assert_in_range(used, 0, sizeof text - 1);
    }
    return text;
}

/* Adds a user whose phone is in service. Each phone needs a `key` of its own. */
static inline void person_enrol(const char *user, uint8_t key)
{
    assert_int_equal(APPLY(user_add, user), WP_OK);
    assert_int_equal(fixture_enrol_now(&f, user, "phone", key)->error, WP_OK);
    phone_ready(user);
}

static inline int duty_off_until(const char *user, const char *cover, uint64_t until_ms)
{
    Wp__Duty duty = WP__DUTY__INIT;
    Wp__CommandDuty command = WP__COMMAND_DUTY__INIT;
    duty.off_duty = true;
    duty.until_ms = until_ms;
    duty.cover = wp_lend_text(cover);
    command.user = wp_lend_text(user);
    command.duty = &duty;
    return apply(WP_COMMAND_DUTY, &command.base);
}

static inline void duty_set(const char *user, bool off_duty)
{
    Wp__Duty duty = WP__DUTY__INIT;
    Wp__CommandDuty command = WP__COMMAND_DUTY__INIT;
    duty.off_duty = off_duty;
    command.user = wp_lend_text(user);
    command.duty = &duty;
    assert_int_equal(apply(WP_COMMAND_DUTY, &command.base), WP_OK);
}

/* Changes the role "cardio". A `holder` other than NULL is the one entry, and lasts an hour. */
static inline void cardio_apply(Wp__CommandRole__Action action, const char *holder)
{
    Wp__RoleEntry entry = WP__ROLE_ENTRY__INIT, *entries = &entry;
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    entry.address = wp_lend_text(holder);
    entry.until_ms = f.time_ms + HOUR_MS;
    command.action = action;
    command.role = wp_lend_text("cardio");
    command.entries = &entries;
    command.n_entries = holder != NULL;
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
}

/* The user's phone acknowledges or declines a page. The two commands have the same fields. */
static inline int page_answer(
    uint8_t type, const char *user, const char *sender, const uint8_t *id, bool opened)
{
    Wp__AcknowledgeAsk ask = WP__ACKNOWLEDGE_ASK__INIT;
    Wp__CommandAcknowledge command = WP__COMMAND_ACKNOWLEDGE__INIT;
    ask.id = wp_lend_bytes(id, WP_UUID_SIZE);
    ask.sender = wp_lend_text(sender);
    ask.opened = opened;
    command.user = wp_lend_text(user);
    command.device = wp_lend_text("phone");
    command.message = &ask;
    return apply(type, &command.base);
}

/* The user's phone reports that a page has been opened. Every sender but Lab is a person. */
static inline void page_open(const char *user, const char *sender, const uint8_t *id)
{
    ProtobufCBinaryData page = wp_lend_bytes(id, WP_UUID_SIZE);
    Wp__ReadAsk ask = WP__READ_ASK__INIT;
    Wp__CommandRead command = WP__COMMAND_READ__INIT;
    ask.sender = wp_lend_text(sender);
    ask.from_person = strcmp(sender, "lab") != 0;
    ask.ids = &page;
    ask.n_ids = 1;
    command.user = wp_lend_text(user);
    command.pages = &ask;
    assert_int_equal(apply(WP_COMMAND_READ, &command.base), WP_OK);
}

static inline uint32_t overdue_count(void)
{
    return wp_machine_stat_totals(f.machine, f.time_ms).overdue;
}

static inline uint32_t queued(const char *user, Wp__Lane lane)
{
    return mailbox(user)->lanes[lane].count;
}

/* The stored envelope of a queued message, in the fixture's arena. */
static inline Wp__Envelope *envelope_at(const char *user, Wp__Lane lane, uint32_t index)
{
    const struct wp_row *row = wp_lane_row(&mailbox(user)->lanes[lane], index);
    const struct wp_pending place = {
        .sequence = row->sequence, .body = row->body, .pack = wp_pack_number(f.machine, lane, row)};
    Wp__RecordMessage *record = fixture_record(&f, mailbox(user)->number, lane, &place);
    Wp__Envelope *envelope;
    assert_non_null(record);
    assert_int_equal(
        wp_schema_decode(&wp__envelope__descriptor, wp_slice(record->envelope.data, record->envelope.len),
            &f.arena, (ProtobufCMessage **)&envelope),
        WP_OK);
    wp__record_message__free_unpacked(record, NULL);
    return envelope;
}

/* The value of one of the envelope's properties, or "". */
static inline const char *property(const Wp__Envelope *envelope, const char *name)
{
    for (size_t i = 0; i < envelope->header->n_properties; i++) {
        if (strcmp(envelope->header->properties[i]->name, name) == 0) {
            return envelope->header->properties[i]->value;
        }
    }
    return "";
}

static inline void ringing_note(void *context, uint64_t number, uint64_t queued_ms)
{
    (void)queued_ms;
    *(uint64_t *)context |= UINT64_C(1) << number;
}

static inline bool is_rung(const char *user)
{
    uint64_t rung = 0;
    wp_machine_unacknowledged_each(f.machine, 0, ringing_note, &rung);
    return rung >> mailbox(user)->number & 1;
}

static inline int machine_tear_down(void **state)
{
    (void)state;
    fixture_fini(&f);
    return 0;
}

/* Also checks that the test's final state survives a restart. */
static inline int restart_and_tear_down(void **state)
{
    restart();
    return machine_tear_down(state);
}

/* Also checks that the state survives a restart, and that no deadline stays due. */
static inline int paging_tear_down(void **state)
{
    pass(0);
    return machine_tear_down(state);
}

#endif
