/* Mailbox keys, the rows that stay as history, and their replay to a new device, on one shard and in fake
 * time. The steps restart the machine, so all state that decides must be stored. */
#include "tests/unit/router/history_steps.h"

TEST_FIXTURE(history_set_up, restart_and_tear_down);

static uint64_t history_dropped(void)
{
    struct wp_machine_totals totals;
    wp_machine_totals(f.machine, &totals);
    return totals.drops[WP_DROP_HISTORY];
}

static bool is_replaying(const char *name)
{
    return wp_machine_history_state(f.machine, mailbox("bob")->number, device(name)->number).is_replaying;
}

static bool has_secrets(const char *name)
{
    struct wp_buffer out = WP_BUFFER_INIT;
    assert_int_equal(
        wp_machine_secrets_pack(f.machine, mailbox("bob")->number, device(name)->number, &out), WP_OK);
    bool found = out.size > 0;
    wp_buffer_free(&out);
    return found;
}

static void mailbox_limit_set(uint32_t messages, uint32_t bytes)
{
    f.limits.mailbox_messages_max = messages;
    f.limits.mailbox_bytes_max = bytes;
    policy_set(f.limits.history_hours, f.limits.shift_hours);
}

/* Each STAT that is taken has a status, which shows here as a notice. */
TEST(a_new_phone_gets_messages_receipts_and_notices_again)
{
    struct sender bob = attached("bob", "phone");
    SEND("chat");
    SEND("result", .from = &lab, .lane = URGENT);
    const struct letter stat = SEND("stat", .lane = STAT);
    const struct letter own = SEND("own", .from = &bob, .to = "cem", .lane = STAT);
    taken_by("cem", "phone");
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, "cem", "bob", own.id, true), WP_OK);
    assert_string_equal(taken("phone"), "chat notice result stat DELIVERED ACKNOWLEDGED");
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, "bob", "ann", stat.id, true), WP_OK);
    assert_string_equal(taken("phone"), "notice ACKNOWLEDGED");
    assert_string_equal(ann_hears(), "DELIVERED DELIVERED ACKNOWLEDGED");

    wait_for(HISTORY_MS - MINUTE_MS);
    phone_replace();
    assert_true(is_replaying("phone"));
    assert_string_equal(taken("phone"), "chat notice notice result stat DELIVERED ACKNOWLEDGED ACKNOWLEDGED");
    assert_false(is_replaying("phone"));
    assert_string_equal(ann_hears(), "");

    wait_for(UINT64_C(10) * MINUTE_MS); /* Until the next trim. */
    assert_int_equal(mailbox("bob")->bytes, 0);
    assert_int_equal(queued("bob", RECEIPTS), 0);
    assert_int_equal(history_dropped(), 0);
}

TEST(history_outlives_a_time_to_live_but_only_for_later_devices)
{
    device_add("tablet", (struct link){0});
    taken("phone");
    taken("tablet");
    SEND("alarm", .ttl_ms = MINUTE_MS);
    assert_string_equal(taken("phone"), "alarm");
    SEND("missed", .ttl_ms = MINUTE_MS);
    wait_for(HOUR_MS);
    assert_string_equal(ann_hears(), "DELIVERED EXPIRED");
    assert_string_equal(taken("tablet"), "");
    device_add("laptop", (struct link){0});
    assert_string_equal(taken("laptop"), "notice alarm notice");
}

TEST(history_does_not_expire_during_its_replay)
{
    SEND("expired", .ttl_ms = MINUTE_MS);
    SEND("expiring", .ttl_ms = UINT64_C(3) * MINUTE_MS);
    taken("phone");
    f.time_ms += UINT64_C(2) * MINUTE_MS; /* No leader has proposed EXPIRE yet. */
    phone_replace();
    wait_for(HOUR_MS);
    assert_string_equal(taken("phone"), "expired expiring");
}

TEST(a_new_phone_starts_exactly_at_the_limit_even_if_the_trim_is_late)
{
    SEND("old", .lane = URGENT, .from = &lab);
    f.time_ms += MINUTE_MS;
    SEND("recent");
    taken("phone");
    f.time_ms += HISTORY_MS - MINUTE_MS;
    phone_replace();
    assert_string_equal(taken("phone"), "recent");
}

TEST(a_phone_never_gets_the_part_for_the_current_key)
{
    static struct wp_key_parts index;
    uint8_t packed[256];
    struct parts parts = {0};
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    phone_replace();
    part_add(&parts, "bob", WP_MAILBOX_DEVICE, current_key());
    envelope.key_parts = parts.list;
    envelope.n_key_parts = 1;
    assert_int_equal(
        wp_key_parts_read(&index, wp_slice(packed, wp__envelope__pack(&envelope, packed))), WP_OK);
    assert_null(wp_machine_key_part(f.machine, &index, mailbox("bob")->number, "phone"));

    device_add("tablet", (struct link){0});
    restart();
    assert_null(wp_machine_key_part(f.machine, &index, mailbox("bob")->number, "phone"));
    assert_non_null(wp_machine_key_part(f.machine, &index, mailbox("bob")->number, "tablet"));
}

TEST(the_secrets_are_offered_until_the_device_has_a_prekey)
{
    struct link link = {0};
    assert_int_equal(link_add(&link), WP_OK);
    restart();
    assert_int_equal(link_use(&link, "tablet"), WP_OK);
    restart();
    assert_true(has_secrets("tablet"));
    assert_false(has_secrets("phone"));
    phone_ready("bob");
    restart();
    assert_false(has_secrets("tablet"));
    assert_string_equal(taken("phone"), "notice");
}

TEST(a_link_that_was_overtaken_brings_its_key_but_no_history)
{
    struct link first = {0};
    struct link second = {0};
    SEND("chat");
    taken("phone");
    assert_int_equal(link_add(&first), WP_OK);
    assert_int_equal(link_add(&second), WP_OK);
    assert_int_equal(link_use(&first, "first"), WP_OK);
    uint64_t first_key = current_key();
    assert_int_equal(link_use(&second, "second"), WP_OK);
    assert_int_not_equal(current_key(), first_key);
    assert_false(has_secrets("second"));
    phone_ready("bob");
    assert_string_equal(taken("second"), "notice notice");
}

TEST(a_link_with_an_older_key_gets_no_secret_of_the_current_one)
{
    struct link link = {.key_ms = f.time_ms - MINUTE_MS};
    uint64_t key = current_key();
    assert_int_equal(link_add(&link), WP_OK);
    assert_int_equal(link_use(&link, "tablet"), WP_OK);
    assert_int_equal(current_key(), key);
    assert_false(has_secrets("tablet"));
}

TEST(an_outdated_part_is_refused_and_only_a_device_may_leave_it_out)
{
    uint64_t old_key = current_key();
    phone_replace();
    assert_int_equal(REFUSAL("old", .key_id = old_key), WP_E_STALE_DEVICES);
    assert_int_equal(REFUSAL("result", .from = &lab, .lacks_part = true), WP_E_STALE_DEVICES);
    assert_int_equal(REFUSAL("chat", .lacks_part = true), WP_OK);
    assert_int_equal(REFUSAL("keyless", .to = "cem", .key_id = old_key), WP_E_STALE_DEVICES);
    phone_remove();
    assert_int_equal(REFUSAL("chat", .lacks_part = true), WP_E_NO_DEVICE);
}

TEST(without_a_part_history_is_a_placeholder_and_waiting_mail_is_sent_again)
{
    SEND("read", .lacks_part = true);
    SEND("quiet", .lacks_part = true, .is_quiet = true);
    taken("phone");
    SEND("covered");
    SEND("waiting", .lacks_part = true);
    SEND("last");
    ann_hears();
    phone_replace();
    assert_string_equal(ann_hears(), "REFUSED:stale-devices RESEND");
    assert_string_equal(taken("phone"), "unreadable covered last");
    assert_string_equal(ann_hears(), "DELIVERED DELIVERED");
}

TEST(an_open_stat_that_is_only_a_placeholder_is_sent_again_or_rings_by_a_notice)
{
    SEND("stat", .from = &lab, .lane = STAT);
    SEND("older", .lane = STAT, .lacks_part = true);
    assert_string_equal(taken("phone"), "stat older");
    phone_replace();
    assert_string_equal(ann_hears(), "DELIVERED RESEND");
    assert_string_equal(taken("phone"), "stat unreadable");
    wait_for(MINUTE_MS);
    assert_string_equal(taken("phone"), "notice WANTED WANTED"); /* For Bob, and for his cover. */
    assert_string_equal(taken_by("cem", "phone"), "notice");
}

TEST(mail_waits_for_a_person_without_a_device)
{
    phone_remove();
    assert_true(SEND("chat").result.submit.locked);
    assert_true(SEND("result", .from = &lab).result.submit.locked);
    assert_string_equal(ann_hears(), "QUEUED:locked");
    wait_for(HISTORY_MS + DAY_MS);
    assert_string_equal(ann_hears(), "");
    device_add("phone", (struct link){0});
    assert_string_equal(ann_hears(), "QUEUED");
    assert_string_equal(taken("phone"), "chat result");
    assert_string_equal(ann_hears(), "DELIVERED");
}

TEST(a_key_alone_never_counts_as_delivered)
{
    phone_remove();
    SEND("chat", .ttl_ms = HOUR_MS);
    wait_for(HOUR_MS);
    assert_string_equal(ann_hears(), "QUEUED:locked EXPIRED");
    device_add("phone", (struct link){0});
    assert_string_equal(taken("phone"), "");
}

TEST(without_a_device_a_stat_goes_to_the_cover_at_once)
{
    phone_remove();
    SEND("stat", .lane = STAT);
    wait_for(0);
    assert_string_equal(ann_hears(), "QUEUED:locked OVERDUE WANTED COVERED");
    assert_string_equal(taken_by("cem", "phone"), "notice");
}

TEST(without_a_device_an_urgent_page_is_reported_at_once)
{
    phone_remove();
    SEND("urgent", .lane = URGENT);
    wait_for(0);
    assert_string_equal(ann_hears(), "QUEUED:locked"); /* Her phone shows "Not delivered: call". */
    wait_for(UINT64_C(10) * MINUTE_MS);
    assert_string_equal(ann_hears(), "DELAYED");
}

TEST(without_a_device_an_urgent_page_of_a_system_goes_on_at_once)
{
    phone_remove();
    SEND("result", .from = &lab, .lane = URGENT);
    wait_for(0);
    assert_int_equal(queued("cem", URGENT) + queued("desk", URGENT), 1);
}

TEST(messages_to_a_team_and_to_a_role_are_history_too)
{
    assert_int_equal(APPLY(team_add, "icu"), WP_OK);
    assert_int_equal(APPLY(members_add, "icu", NAMES("ann", "bob"), 2), WP_OK);
    cardio_apply(WP__COMMAND_ROLE__ACTION__ADD, NULL);
    cardio_apply(WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, "bob");
    SEND("team", .to = "#icu");
    SEND("role", .to = "%cardio");
    assert_string_equal(taken("phone"), "team released notice");
    phone_replace();
    assert_string_equal(taken("phone"), "team released notice");
}

TEST(a_recalled_text_is_not_replayed)
{
    const struct letter wrong = SEND("wrong");
    SEND("next");
    taken("phone");
    SEND("recall", .recalls = &wrong);
    assert_string_equal(taken("phone"), "recall");
    phone_replace();
    assert_string_equal(taken("phone"), "recall next recall");
}

TEST(history_does_not_fill_a_mailbox)
{
    mailbox_limit_set(4, 10000);
    for (int i = 0; i < 40; i++) {
        SEND("chat", .size = 2000);
        taken_by("bob", "phone");
    }
    assert_int_equal(queued("bob", ROUTINE), 4 * WP_MAILBOX_KEPT_FACTOR);
    assert_int_equal(history_dropped(), 40 - 4 * WP_MAILBOX_KEPT_FACTOR);
    struct wp_user_view view;
    assert_int_equal(wp_machine_user_find(f.machine, "bob", &view), WP_OK);
    assert_int_equal(view.queued[ROUTINE] + view.queued_bytes, 0);

    phone_remove();
    SEND("no-device", .size = 2000);
    device_add("phone", (struct link){0});
    for (int i = 0; i < 3; i++) {
        SEND("replaying", .size = 2000);
    }
    assert_int_equal(REFUSAL("fifth"), WP_E_MAILBOX_FULL);
}

TEST(a_crowded_history_loses_its_oldest_rows_in_any_lane)
{
    mailbox_limit_set(1, 10000);
    const char *const texts[] = {"a", "b", "c", "d", "e", "f"};
    const Wp__Lane lanes[] = {URGENT, ROUTINE, URGENT, ROUTINE, ROUTINE, ROUTINE};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        SEND(texts[i], .from = &lab, .lane = lanes[i]);
        taken("phone");
    }
    assert_int_equal(queued("bob", ROUTINE), 3);
    assert_int_equal(queued("bob", URGENT), 1);
    assert_string_equal((const char *)envelope_at("bob", ROUTINE, 0)->body.data, "d");
    assert_string_equal((const char *)envelope_at("bob", URGENT, 0)->body.data, "c");
}

TEST(history_gives_way_when_space_is_short_and_waiting_mail_does_not)
{
    const char *const texts[] = {"a", "b", "c", "d"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        SEND(texts[i], .from = &lab, .lane = i % 2 ? ROUTINE : URGENT);
        taken("phone");
        wait_for(HOUR_MS);
    }
    SEND("waiting");
    assert_true(wp_machine_history_trim_due(f.machine, true, f.time_ms));
    trim(true);
    assert_int_equal(history_dropped(), 2);
    assert_int_equal(queued("bob", URGENT), 1);
    trim(true);
    trim(true);
    assert_int_equal(history_dropped(), 4);
    phone_replace();
    assert_string_equal(taken("phone"), "waiting notice"); /* The urgent pages are reported as lost. */
}

/* Whether a device is inactive is not stored, so only a replica that has restarted finds it out anew. */
static uint64_t hash_with_a_tablet_in_a_drawer(bool restarts)
{
    machine_tear_down(NULL);
    assert_int_equal(history_set_up(NULL), WP_OK);
    device_add("tablet", (struct link){0});
    for (int day = 0; day < 12; day++) {
        SEND("chat");
        taken_by("bob", "phone");
        f.time_ms += DAY_MS;
        if (restarts) {
            restart();
        }
        if (day == 9) {
            trim(false);
        }
    }
    SEND("chat");
    return fixture_hash(&f);
}

TEST(a_restart_does_not_change_what_is_trimmed)
{
    uint64_t hash = hash_with_a_tablet_in_a_drawer(false);
    assert_int_equal(hash_with_a_tablet_in_a_drawer(true), hash);
}

TEST(history_survives_a_correction_of_the_time)
{
    SEND("chat", .ttl_ms = MINUTE_MS);
    taken("phone");
    phone_replace();
    for (int64_t hours = -3; hours <= 3; hours += 6) {
        time_step(hours * HOUR_MS);
        wait_for(HOUR_MS);
        assert_string_equal(taken("phone"), "chat");
        phone_replace();
    }
    wait_for(wp_history_period_max_ms(f.machine));
    assert_int_equal(fixture_messages(&f), 0);
}

TEST(a_power_cut_loses_nothing_of_a_replay)
{
    SEND("chat");
    taken_by("bob", "phone");
    phone_replace();
    for (uint64_t seed = 1; seed <= 20; seed++) {
        uint64_t hash = fixture_hash(&f);
        fixture_crash(&f, seed);
        assert_int_equal(fixture_hash(&f), hash);
    }
    assert_string_equal(taken("phone"), "chat");
}

static void user_skip(void *context, const struct wp_user_view *view)
{
    (void)context;
    (void)view;
}

static uint32_t users_matching(enum wp_user_filter filter)
{
    const struct wp_user_page page = {.limit = 10, .filter = filter, .query.empty = true};
    struct wp_user_counts counts;
    assert_int_equal(wp_machine_users_page(f.machine, &page, user_skip, NULL, &counts), WP_OK);
    return counts.listed;
}

TEST(an_operator_can_list_the_people_who_lack_a_key)
{
    assert_int_equal(key_publish("lab"), WP_E_NOT_FOUND);
    assert_int_equal(APPLY(deactivate, "cem"), WP_OK);
    assert_int_equal(users_matching(WP_USERS_HISTORY), 1);
    assert_int_equal(users_matching(WP_USERS_NO_HISTORY), 2);
}

TEST(the_next_holder_of_a_name_gets_nothing)
{
    SEND("chat");
    taken("phone");
    phone_replace();
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    assert_int_equal(fixture_messages(&f), 0);
    assert_int_equal(fixture_rows(&f, WP_KEY_HISTORY), 0);
    assert_int_equal(key_publish("bob"), WP_E_NOT_FOUND);
    assert_int_equal(APPLY(reuse, "bob"), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_SIGN_INS), 0);
    device_add("phone", (struct link){0});
    assert_string_equal(taken("phone"), "");
    assert_int_not_equal(current_key(), 0);
}

TEST(turning_the_policy_off_drops_history_and_keys)
{
    uint64_t key = current_key();
    SEND("chat");
    taken("phone");
    SEND("waiting");
    policy_set(0, 0);
    assert_int_equal(REFUSAL("late", .key_id = key), WP_E_STALE_DEVICES);
    assert_int_equal(key_publish("cem"), WP_E_UNAVAILABLE);
    wait_for(0);
    assert_int_equal(fixture_rows(&f, WP_KEY_HISTORY), 0);
    assert_int_equal(fixture_messages(&f), 1);

    policy_set(1, 0);
    assert_int_equal(key_publish("bob"), WP_OK);
    assert_int_equal(key_publish("bob"), WP_E_EXISTS);
    ann_hears();
    phone_replace();
    assert_string_equal(ann_hears(), "REFUSED:stale-devices RESEND");
    assert_string_equal(taken("phone"), "");
}

TEST(a_message_whose_key_was_displaced_is_sent_again)
{
    SEND("waiting");
    f.time_ms += HOUR_MS;
    for (uint32_t i = 1; i < WP_MAILBOX_KEYS_MAX; i++) {
        phone_replace();
    }
    assert_string_equal(ann_hears(), "");
    phone_replace();
    assert_int_equal(mailbox("bob")->history->n_keys, WP_MAILBOX_KEYS_MAX);
    assert_string_equal(ann_hears(), "REFUSED:stale-devices RESEND");
}
