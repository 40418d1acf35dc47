/* Shift devices, links from self-service and the bar after a theft, on one shard and in fake time. */
#include "proto/audit.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/tombstones.h"
#include "tests/unit/router/history_steps.h"

TEST_FIXTURE(history_set_up, restart_and_tear_down);

static uint32_t sign_in(const char *name)
{
    device_add(name, (struct link){.is_shift = true, .is_self_service = true});
    return device(name)->number;
}

static int sign_out(uint32_t number)
{
    Wp__CommandShiftEnd command = WP__COMMAND_SHIFT_END__INIT;
    command.user = wp_lend_text("bob");
    command.number = number;
    return apply(WP_COMMAND_SHIFT_END, &command.base);
}

static int sign_out_everywhere(const char *name, uint64_t left_ms)
{
    Wp__CommandShiftEnd command = WP__COMMAND_SHIFT_END__INIT;
    command.user = wp_lend_text("bob");
    command.number = device(name)->number;
    command.left_ms = left_ms;
    return apply(WP_COMMAND_SHIFT_END, &command.base);
}

/* Without `asker`, the help desk asks. */
static int session_end(const char *name, const char *asker, uint64_t key_id, bool is_missing)
{
    Wp__CommandSessionEnd command = WP__COMMAND_SESSION_END__INIT;
    command.user = wp_lend_text("bob");
    command.device = wp_lend_text(name);
    command.asker = wp_lend_text(asker);
    command.key_id = key_id;
    command.is_missing = is_missing;
    return apply(WP_COMMAND_SESSION_END, &command.base);
}

static int extend_with(const char *name, const struct link *link)
{
    Wp__CommandSessionExtend command = WP__COMMAND_SESSION_EXTEND__INIT;
    command.user = wp_lend_text("bob");
    command.number = device(name)->number;
    command.grant_key = wp_lend_bytes(link->key, sizeof link->key);
    command.certificate = wp_lend_bytes("\n\001e", 3);
    command.key_id = wp_get_u64le(link->key);
    command.until_ms = ++f.time_ms + SHIFT_MS;
    return apply(WP_COMMAND_SESSION_EXTEND, &command.base);
}

static int extend(const char *name)
{
    struct link link = {.is_shift = true, .is_self_service = true};
    assert_int_equal(link_add(&link), WP_OK);
    return extend_with(name, &link);
}

static int self_service(void)
{
    restart();
    return link_add(&(struct link){.is_self_service = true});
}

static int unbar(const char *user)
{
    Wp__CommandUserUnbar command = WP__COMMAND_USER_UNBAR__INIT;
    command.user = wp_lend_text(user);
    return apply(WP_COMMAND_USER_UNBAR, &command.base);
}

/* How many of Bob's shift devices a sender is told to distrust. */
static size_t revoked_count(void)
{
    struct wp_buffer out = WP_BUFFER_INIT;
    Wp__Devices *devices;
    restart();
    assert_int_equal(wp_machine_devices_pack(f.machine, "bob", NULL, 0, &out), WP_OK);
    assert_int_equal(wp_schema_decode(&wp__devices__descriptor, wp_slice(out.data, out.size), &f.arena,
                         (ProtobufCMessage **)&devices),
        WP_OK);
    wp_buffer_free(&out);
    assert_non_null(devices->mailbox_key);
    return devices->n_revoked;
}

static size_t tombstone_count(void)
{
    return mailbox("bob")->tombstones ? mailbox("bob")->tombstones->size / WP_TOMBSTONE_SIZE : 0;
}

static void pins_mistype(const char *name)
{
    uint32_t number = device(name)->number;
    assert_int_equal(APPLY(share_ask, "bob", name, number, 1, 0, 1), WP_OK);
    for (int i = 1; i < 10; i++) {
        assert_int_equal(APPLY(share_ask, "bob", name, number, 2, 0, 0), WP_E_PIN);
    }
    assert_int_equal(APPLY(share_ask, "bob", name, number, 2, 0, 0), WP_E_LOCKED);
}

TEST(a_shift_ends_on_time_and_its_device_is_retired)
{
    uint64_t journalled = f.machine->journal.last;
    sign_in("shift");
    wait_for(SHIFT_MS - 1);
    assert_non_null(device("shift"));
    wait_for(1);
    assert_null(device("shift"));
    assert_non_null(device("phone"));
    assert_int_equal(revoked_count() + tombstone_count(), 0);
    assert_int_equal(f.machine->journal.last, journalled);

    const Wp__HistoryState list = wp_machine_history_state(f.machine, mailbox("bob")->number, 1);
    assert_int_equal(list.n_sign_ins, 1);
    assert_true(list.sign_ins[0]->is_shift);
    assert_int_equal(list.sign_ins[0]->ended_ms - list.sign_ins[0]->began_ms, SHIFT_MS);
}

TEST(the_next_shift_finds_its_history_and_what_has_waited)
{
    phone_remove();
    uint32_t first = sign_in("shift");
    SEND("read");
    assert_string_equal(taken("shift"), "read");
    SEND("unread");
    ann_hears();
    assert_int_equal(sign_out(first), WP_OK);
    assert_string_equal(ann_hears(), "QUEUED:locked PRESENCE");
    SEND("between");
    wait_for(SHIFT_MS);
    ann_hears();
    sign_in("shift");
    assert_string_equal(taken("shift"), "read unread between");
    assert_string_equal(ann_hears(), "PRESENCE QUEUED QUEUED DELIVERED DELIVERED");
}

static void session_forget(void)
{
    phone_remove();
    sign_in("shift");
    struct sender bob = attached("bob", "shift");
    SEND("read");
    SEND("mark", .from = &bob, .is_quiet = true);
    SEND("unread");
    taken("shift");
    wait_for(SHIFT_MS);
}

TEST(what_a_forgotten_session_has_received_outlasts_the_days_off)
{
    session_forget();
    wait_for(2 * HISTORY_MS);
    sign_in("shift");
    assert_string_equal(taken("shift"), "read mark unread");
}

TEST(what_a_forgotten_session_has_received_goes_a_week_late_at_most)
{
    session_forget();
    wait_for(HISTORY_MS + UINT64_C(7) * DAY_MS);
    sign_in("shift");
    assert_string_equal(taken("shift"), "");
}

TEST(an_open_stat_goes_to_the_cover_when_its_reader_signs_out)
{
    phone_remove();
    uint32_t number = sign_in("shift");
    SEND("stat", .lane = STAT);
    taken("shift");
    assert_int_equal(sign_out(number), WP_OK);
    wait_for(0);
    assert_string_equal(taken_by("cem", "phone"), "notice");
}

TEST(a_role_whose_holder_has_run_out_passes_a_stat_on_at_once)
{
    phone_remove();
    sign_in("shift");
    wait_for(SHIFT_MS - MINUTE_MS);
    cardio_apply(WP__COMMAND_ROLE__ACTION__ADD, NULL);
    cardio_apply(WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, "bob");
    SEND("open", .to = "%cardio", .lane = STAT);
    assert_string_equal(taken("shift"), "notice notice released"); /* His role, and his session's end. */
    wait_for(MINUTE_MS);
    assert_null(device("shift"));
    assert_int_equal(queued("desk", STAT), 1);
    SEND("later", .to = "%cardio", .lane = STAT);
    wait_for(0);
    assert_int_equal(queued("desk", STAT), 2);
}

TEST(a_late_sign_out_spares_a_newer_device_of_the_same_name)
{
    uint32_t first = sign_in("shift");
    wait_for(SHIFT_MS);
    sign_in("shift");
    assert_int_equal(sign_out(first), WP_E_NOT_FOUND);
    assert_int_equal(sign_out(device("phone")->number), WP_E_NOT_FOUND);
    assert_int_equal(mailbox("bob")->device_count, 2);
}

TEST(a_sign_out_ends_the_sessions_that_began_before_it)
{
    sign_in("flat");
    sign_in("extended");
    sign_in("leaving");
    uint64_t left_ms = ++f.time_ms;
    sign_in("later");
    assert_int_equal(extend("extended"), WP_OK);
    assert_int_equal(sign_out_everywhere("leaving", left_ms), WP_OK);
    assert_true(!device("flat") && !device("leaving"));
    assert_true(device("phone") && device("later") && device("extended"));
    assert_int_equal(revoked_count() + tombstone_count(), 0);
    assert_int_equal(self_service(), WP_OK);
}

TEST(a_locked_device_signs_only_itself_out)
{
    sign_in("kept");
    sign_in("stolen");
    assert_int_equal(session_end("stolen", "kept", device("stolen")->enrolled->key_id, true), WP_OK);
    assert_int_equal(sign_out_everywhere("stolen", f.time_ms + 1), WP_OK);
    assert_non_null(device("kept"));
}

TEST(ending_a_session_bars_nobody_and_lifts_no_bar)
{
    sign_in("flat");
    sign_in("stolen");
    sign_in("third");
    assert_int_equal(session_end("flat", "phone", device("flat")->enrolled->key_id, false), WP_OK);
    assert_null(device("flat"));
    assert_int_equal(revoked_count(), 0);
    assert_int_equal(self_service(), WP_OK);

    assert_int_equal(session_end("stolen", "phone", device("stolen")->enrolled->key_id, true), WP_OK);
    assert_int_not_equal(device("stolen")->locked_ms, 0);
    assert_int_equal(self_service(), WP_E_WIPED);
    assert_int_equal(session_end("stolen", "", 0, false), WP_OK);
    assert_int_equal(revoked_count(), 1);
    assert_int_equal(session_end("third", "phone", device("third")->enrolled->key_id, false), WP_OK);
    assert_int_equal(self_service(), WP_E_WIPED);
}

TEST(only_the_named_session_of_another_shift_device_can_be_ended)
{
    sign_in("shift");
    uint64_t earlier_id = device("shift")->enrolled->key_id;
    wait_for(SHIFT_MS);
    sign_in("shift");
    assert_int_equal(session_end("shift", "phone", earlier_id, false), WP_E_NOT_FOUND);
    assert_int_equal(session_end("shift", "shift", device("shift")->enrolled->key_id, true), WP_E_DENIED);
    assert_int_equal(session_end("phone", "shift", device("phone")->enrolled->key_id, true), WP_E_DENIED);
    assert_int_equal(session_end("phone", "", 0, false), WP_E_DENIED);
    assert_int_equal(mailbox("bob")->device_count, 2);
    assert_int_equal(self_service(), WP_OK);
}

TEST(only_the_ending_device_is_warned_and_no_warning_outlives_it)
{
    sign_in("shift");
    taken("shift");
    taken("phone");
    wait_for(SHIFT_MS - UINT64_C(15) * MINUTE_MS - 1);
    assert_string_equal(taken("shift"), "");
    wait_for(1);
    assert_string_equal(taken("shift"), "notice");
    wait_for(UINT64_C(9) * MINUTE_MS);
    assert_string_equal(taken("shift"), "");
    wait_for(MINUTE_MS);
    assert_int_equal(mailbox("bob")->lanes[URGENT].count, 1);
    assert_string_equal(taken("phone"), "");
    assert_int_equal(sign_out(device("shift")->number), WP_OK);
    assert_int_equal(mailbox("bob")->lanes[URGENT].count, 0);
}

TEST(an_extended_device_keeps_what_waits_for_it_and_gets_no_further_secret)
{
    phone_remove();
    uint32_t number = sign_in("shift");
    wait_for(SHIFT_MS - MINUTE_MS);
    SEND("before");
    uint64_t old_key = current_key();
    assert_int_equal(extend("shift"), WP_OK);
    assert_int_not_equal(current_key(), old_key);
    assert_null(device("shift")->enrolled->secrets);
    assert_true(mailbox("bob")->history->keys[1]->retired_by > number);
    SEND("after");
    wait_for(HOUR_MS);
    assert_string_equal(taken("shift"), "before after");

    wait_for(SHIFT_MS - HOUR_MS - MINUTE_MS);
    assert_string_equal(taken("shift"), "notice");
    wait_for(MINUTE_MS);
    assert_null(device("shift"));
    sign_in("shift");
    assert_string_equal(taken("shift"), "before after");
}

TEST(an_extension_needs_an_unused_link_for_a_shift_and_has_a_limit)
{
    sign_in("shift");
    sign_in("other");
    struct link personal = {0};
    struct link link = {.is_shift = true};
    assert_int_equal(link_add(&personal), WP_OK);
    assert_int_equal(extend_with("shift", &personal), WP_E_DENIED);
    assert_int_equal(link_add(&link), WP_OK);
    assert_int_equal(extend_with("phone", &link), WP_E_INVALID);
    assert_int_equal(extend_with("shift", &link), WP_OK);
    assert_int_equal(extend_with("shift", &link), WP_OK); /* The answer was lost. */
    assert_int_equal(extend_with("other", &link), WP_E_LINK_USED);
    for (uint32_t count = 1; count < WP_EXTENSIONS_MAX; count++) {
        assert_int_equal(extend("shift"), WP_OK);
    }
    assert_int_equal(extend("shift"), WP_E_FULL);
    restart();
    assert_int_equal(APPLY(device_remove, "bob", "shift"), WP_OK);
    assert_int_equal(revoked_count(), 1 + WP_EXTENSIONS_MAX);
}

/* Each day Bob is warned twice and extends. Then a second session runs out unnoticed, or he ends it. */
static uint64_t rows_after_overtime(uint32_t days)
{
    for (uint32_t day = 0; day < days; day++) {
        sign_in("shift");
        wait_for(SHIFT_MS - UINT64_C(10) * MINUTE_MS);
        taken("shift");
        wait_for(UINT64_C(9) * MINUTE_MS);
        assert_int_equal(extend("shift"), WP_OK);
        sign_in("second");
        if (day % 2) {
            assert_int_equal(session_end("shift", "", 0, false), WP_OK);
        }
        wait_for(SHIFT_MS - MINUTE_MS);
        wait_for(UINT64_C(2) * MINUTE_MS);
        assert_int_equal(mailbox("bob")->device_count, 0);
    }
    uint64_t rows = 0;
    for (uint32_t tag = 1; tag < WP_KEY_END; tag++) {
        if (tag != WP_KEY_AUDIT) {
            rows += fixture_rows(&f, (uint8_t)tag);
        }
    }
    return rows;
}

TEST(warnings_and_extensions_let_no_table_grow)
{
    phone_remove();
    uint64_t early = rows_after_overtime(60);
    assert_in_range(rows_after_overtime(120), 0, early);
}

TEST(a_shift_device_that_is_removed_or_locked_is_revoked)
{
    sign_in("removed");
    uint32_t leaving = sign_in("leaving");
    sign_in("ending");
    assert_int_equal(APPLY(device_remove, "bob", "removed"), WP_OK);
    assert_int_equal(revoked_count(), 1);
    assert_int_equal(APPLY(lock, "bob", "leaving", true), WP_OK);
    assert_int_equal(APPLY(lock, "bob", "ending", true), WP_OK);
    assert_int_equal(unbar("bob"), WP_OK);
    assert_int_equal(sign_out(leaving), WP_OK);
    wait_for(SHIFT_MS);
    assert_int_equal(revoked_count(), 3);
    assert_int_equal(tombstone_count(), 3);
}

TEST(the_bar_after_a_theft_outlives_the_device)
{
    struct link earlier = {.is_self_service = true};
    assert_int_equal(link_add(&earlier), WP_OK);
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_int_equal(link_use(&earlier, "thief"), WP_E_LINK_EXPIRED);
    assert_int_equal(self_service(), WP_E_WIPED);
    phone_replace(); /* The help desk's link. */
    assert_int_equal(self_service(), WP_E_WIPED);
    assert_int_equal(unbar("nobody"), WP_E_NOT_FOUND);
    assert_int_equal(unbar("bob"), WP_OK);
    assert_int_equal(self_service(), WP_OK);
    assert_int_equal(APPLY(wipe, "bob", "phone", "root", true), WP_OK);
    assert_int_equal(self_service(), WP_E_WIPED);
}

/* Stored data: a lock of level 4 has left no record of a bar. */
TEST_WITH(a_lock_from_before_the_upgrade_bars_too, NULL, restart_and_tear_down)
{
    fixture_init_old_level(&f, 4);
    people_start();
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_SIGN_INS), 0);
    fixture_upgrade(&f);
    assert_int_equal(self_service(), WP_E_WIPED);
    phone_remove();
    assert_int_equal(self_service(), WP_E_WIPED);
}

TEST(wrong_pins_set_no_bar_and_revoke_nothing)
{
    pins_mistype("phone");
    assert_int_equal(self_service(), WP_OK);
    sign_in("shift");
    pins_mistype("shift");
    wait_for(SHIFT_MS);
    assert_int_equal(revoked_count(), 0);
    assert_int_equal(self_service(), WP_OK);
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_int_equal(self_service(), WP_E_WIPED);
}

TEST(a_link_from_self_service_voids_earlier_ones_but_not_those_of_the_help_desk)
{
    struct link desk = {0};
    struct link first = {.is_self_service = true};
    assert_int_equal(link_add(&desk), WP_OK);
    assert_int_equal(link_add(&first), WP_OK);
    for (uint32_t i = 0; i < 2 * WP_GRANTS_MAX; i++) {
        assert_int_equal(self_service(), WP_OK);
    }
    assert_int_equal(wp_machine_links_open(f.machine, "bob", f.time_ms), 2);
    assert_int_equal(link_use(&first, "first"), WP_E_LINK_EXPIRED);
    assert_int_equal(link_use(&desk, "tablet"), WP_OK);
}

TEST(a_shift_link_needs_the_policy_and_the_current_key)
{
    struct link card = {.is_shift = true};
    assert_int_equal(link_add(&card), WP_OK);
    policy_set(f.limits.history_hours, 0);
    assert_int_equal(link_use(&card, "shift"), WP_E_LINK_EXPIRED);
    policy_set(f.limits.history_hours, 12);
    phone_replace();
    assert_int_equal(link_use(&card, "shift"), WP_E_LINK_EXPIRED);
}

TEST(a_sign_in_voids_a_personal_link_that_could_not_read_what_waits)
{
    struct link card = {0};
    phone_remove();
    assert_int_equal(link_add(&card), WP_OK);
    assert_int_equal(sign_out(sign_in("shift")), WP_OK);
    SEND("waiting");
    assert_int_equal(link_use(&card, "phone"), WP_E_LINK_EXPIRED);
    device_add("phone", (struct link){0});
    assert_string_equal(taken("phone"), "waiting");
}

/* Bob signs in, gets and sends messages, and signs out. Every third time he forgets to. */
static void shift_work(uint32_t shift)
{
    const char *name = shift % 2 ? "shared-2" : "shared";
    SEND("waiting");
    uint32_t number = sign_in(name);
    struct sender bob = attached("bob", name);
    assert_int_equal(APPLY(share_ask, "bob", name, number, 1, 0, 1), WP_OK);
    assert_int_equal(APPLY(prekeys_put, "bob", name, number, NULL, 1, 20), WP_OK);
    SEND("chat");
    SEND("own", .from = &bob, .is_quiet = true);
    SEND("answer", .from = &bob, .to = "ann");
    SEND("alarm", .from = &lab, .lane = URGENT, .ttl_ms = MINUTE_MS);
    const struct letter stat = SEND("stat", .lane = STAT);
    taken_by("ann", "phone");
    assert_null(strstr(taken_by("bob", name), "unreadable"));
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, "bob", "ann", stat.id, true), WP_OK);
    if (shift % 3 != 0) {
        assert_int_equal(sign_out(number), WP_OK);
    }
    f.time_ms += SHIFT_MS;
    deadlines_run();
    assert_int_equal(mailbox("bob")->device_count, 0);
}

struct sizes {
    uint64_t rows[WP_KEY_END];
    uint64_t bytes, keys, sign_ins, grants, tombstones;
};

static struct sizes sizes_after(uint32_t *shift, uint32_t day)
{
    while (*shift < 2 * day) {
        shift_work((*shift)++);
    }
    const struct wp_mailbox *bob = mailbox("bob");
    struct sizes sizes = {.keys = bob->history->n_keys,
        .sign_ins = bob->sign_ins->n_sign_ins,
        .grants = bob->grant_count,
        .tombstones = tombstone_count()};
    sizes.bytes = machine_bytes();
    print_message(
        "day %u: %llu bytes, %llu keys, %llu sign-ins, %llu grants, %llu tombstones; rows by tag:", day,
        (unsigned long long)sizes.bytes, (unsigned long long)sizes.keys, (unsigned long long)sizes.sign_ins,
        (unsigned long long)sizes.grants, (unsigned long long)sizes.tombstones);
    for (uint32_t tag = 1; tag < WP_KEY_END; tag++) {
        sizes.rows[tag] = fixture_rows(&f, (uint8_t)tag);
        if (sizes.rows[tag] > 0) {
            print_message(" %u:%llu", tag, (unsigned long long)sizes.rows[tag]);
        }
    }
    print_message("\n");
    return sizes;
}

/* The machine runs for 120 days, and then for 246 more without a restart. Each shard remembers every name of
 * a sending device, so the result depends on the names being reused. */
TEST(a_year_of_two_shifts_a_day_lets_no_table_grow)
{
    uint32_t shift = 0;
    phone_remove();
    const struct sizes early = sizes_after(&shift, 120);
    const struct sizes late = sizes_after(&shift, 366);
    for (uint32_t tag = 1; tag < WP_KEY_END; tag++) {
        if (tag != WP_KEY_AUDIT) {
            assert_in_range(late.rows[tag], 0, early.rows[tag]);
        }
    }
    /* The chain has a bound of its own, WP_AUDIT_RECORDS_MAX. */
    assert_int_equal(late.rows[WP_KEY_AUDIT] - early.rows[WP_KEY_AUDIT], 2 * 2 * (366 - 120));
    assert_in_range(late.bytes, 0, early.bytes + early.bytes / 10);
    assert_in_range(late.keys, 2, wp_history_period_max_ms(f.machine) / SHIFT_MS + 1);
    assert_int_equal(late.sign_ins, WP_SIGN_INS_MAX);
    assert_in_range(late.grants, 1, 3);
    assert_int_equal(late.tombstones, 1);
    assert_int_equal(mailbox("bob")->next_device, 2 + shift); /* A number has 32 bits. */
}
