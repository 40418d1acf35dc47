/* History waits while its owner is away. Bob has only shared phones, and works with Cem
 * in #ward. The last tests play a year of his rota, and measure every table. */
#include "proto/page/codec.h"
#include "router/page/decision.h"
#include "router/state/directory/roles.h"
#include "router/state/intake/intake.h"
#include "router/state/paging/paging.h"
#include "tests/unit/router/history_steps.h"

#define WEEK_MS (UINT64_C(7) * DAY_MS)
#define OVERRIDE_SIZE_MAX UINT64_C(200) /* In memory. */

static void acts_enable(const char *user)
{
    const struct wp_device *phone = newest_phone(user);
    assert_int_equal(APPLY(prekeys_put, user, phone->name, phone->number, PREKEY_CURRENT, 1, 20), WP_OK);
}

static void ward_start(void)
{
    people_start();
    policy_set(HISTORY_MS / HOUR_MS, SHIFT_MS / HOUR_MS);
    assert_int_equal(key_publish("bob"), WP_OK);
    phone_remove();
    acts_enable("ann");
    acts_enable("cem");
    acts_enable("desk");
    assert_int_equal(APPLY(team_add, "ward"), WP_OK);
    assert_int_equal(APPLY(team_open, "ward", true), WP_OK);
    assert_int_equal(APPLY(members_add, "ward", NAMES("bob", "cem"), 2), WP_OK);
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    ward_start();
    return 0;
}

TEST_FIXTURE(set_up, restart_and_tear_down);

static void phone_take(const char *name)
{
    struct link link = {.is_shift = true, .is_self_service = true};
    assert_int_equal(link_add(&link), WP_OK);
    assert_int_equal(link_use(&link, name), WP_OK);
    phone_subscribe("bob");
}

static void sign_in(const char *name)
{
    phone_take(name);
    acts_enable("bob");
}

static void sign_out(const char *name)
{
    Wp__CommandShiftEnd command = WP__COMMAND_SHIFT_END__INIT;
    command.user = wp_lend_text("bob");
    command.number = device(name)->number;
    assert_int_equal(apply(WP_COMMAND_SHIFT_END, &command.base), WP_OK);
}

static void overtime_begin(const char *name)
{
    struct link link = {.is_shift = true, .is_self_service = true};
    Wp__CommandSessionExtend command = WP__COMMAND_SESSION_EXTEND__INIT;
    assert_int_equal(link_add(&link), WP_OK);
    command.user = wp_lend_text("bob");
    command.number = device(name)->number;
    command.grant_key = wp_lend_bytes(link.key, sizeof link.key);
    command.certificate = wp_lend_bytes("\n\001d", 3);
    command.key_id = wp_get_u64le(link.key);
    command.until_ms = f.time_ms + SHIFT_MS;
    assert_int_equal(apply(WP_COMMAND_SESSION_EXTEND, &command.base), WP_OK);
}

/* The routine messages that a new phone gets. Bob then signs out at once. */
static const char *history(void)
{
    static char text[512];
    text[0] = '\0';
    sign_in("shared");
    restart();
    lane_take("bob", "shared", ROUTINE, text);
    taken_by("bob", "shared");
    sign_out("shared");
    return text;
}

/* He gets one message at the start of a shift of 11 hours. */
static void shift_with(const char *text)
{
    sign_in("shared");
    SEND(text);
    taken("shared");
    wait_for(UINT64_C(11) * HOUR_MS);
    sign_out("shared");
}

static const struct wp_page *page_of(const struct letter *page)
{
    const struct wp_trace *trace = wp_trace_newest(f.machine, page->id);
    assert_non_null(trace);
    return &trace->page;
}

/* The person has opened all texts. An act's own text is encrypted for everybody. */
static void act(const char *person, const struct letter *page, enum wp_act_kind kind, enum wp_manner manner)
{
    static struct wp_page_state_reply listing;
    uint8_t id[WP_UUID_SIZE], packed[1024];
    uint32_t seen[WP_PAGE_TEXTS_MAX];
    const struct wp_page *home = page_of(page);
    Wp__PageAsk named = WP__PAGE_ASK__INIT;
    Wp__Reference reference = WP__REFERENCE__INIT;
    reference.id = named.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    reference.sender = named.sender = wp_lend_text(home->head.sender);
    named.address = wp_lend_text(home->head.address);
    assert_int_equal(wp_machine_page(f.machine, person, &named, &listing), WP_OK);

    Wp__Act said = WP__ACT__INIT;
    fixture_id(&f, ++f.time_ms, id);
    said.page = &reference;
    said.id = wp_lend_bytes(id, sizeof id);
    said.person = wp_lend_text(person);
    said.kind = (Wp__Act__Kind)kind;
    said.manner = (Wp__Act__Manner)manner;
    said.basis = home->status.number;
    for (said.seen = seen; said.n_seen < home->status.text_count; said.n_seen++) {
        seen[said.n_seen] = home->status.texts[said.n_seen].tag;
    }

    struct parts parts = {0};
    Wp__Sealed sealed = WP__SEALED__INIT;
    Wp__LinkAsk text = WP__LINK_ASK__INIT;
    for (const char *const *reader = NAMES("ann", "bob", "cem"); *reader; reader++) {
        parts_fill(&parts, *reader, &(struct letter){0});
    }
    sealed.body = wp_lend_bytes("text", 5);
    sealed.held = parts.list;
    sealed.n_held = parts.count;
    text.sealed = &sealed;
    text.version = listing.state.version;

    Wp__Signed body = WP__SIGNED__INIT;
    Wp__SignedAct signed_act = WP__SIGNED_ACT__INIT;
    Wp__ActAsk ask = WP__ACT_ASK__INIT;
    Wp__CommandAct command = WP__COMMAND_ACT__INIT;
    body.body = wp_lend_bytes(packed, wp__act__pack(&said, packed));
    signed_act.act = &body;
    ask.page = &named;
    ask.act = &signed_act;
    if (manner != WP_MANNER_NO_TEXT) {
        ask.text = &text;
    }
    command.user = wp_lend_text(person);
    command.device = newest_phone(person)->name;
    command.message = &ask;
    assert_int_equal(apply(WP_COMMAND_ACT, &command.base), WP_OK);
    assert_true(home->status.number > said.basis && !home->status.is_homeless);
}

static struct letter result_opened_by_cem(void)
{
    const struct letter result = SEND("result", .from = &lab, .to = "#ward", .member = "cem", .lane = URGENT);
    ProtobufCBinaryData id = wp_lend_bytes(result.id, WP_UUID_SIZE);
    Wp__ReadAsk ask = WP__READ_ASK__INIT;
    Wp__CommandRead command = WP__COMMAND_READ__INIT;
    ask.sender = wp_lend_text("lab");
    ask.ids = &id;
    ask.n_ids = 1;
    command.user = wp_lend_text("cem");
    command.pages = &ask;
    taken_by("cem", "phone");
    assert_int_equal(apply(WP_COMMAND_READ, &command.base), WP_OK);
    return result;
}

static struct letter page_taken_by_bob(void)
{
    const struct letter page = SEND("page", .lane = URGENT);
    taken_by("bob", newest_phone("bob")->name);
    act("bob", &page, WP_ACT_TAKE, WP_MANNER_NO_TEXT);
    return page;
}

static bool has_bob_gone(const struct letter *page)
{
    restart();
    return wp_part_find(&page_of(page)->status, "bob")->has_gone;
}

TEST(only_the_hours_with_a_device_count)
{
    policy_set(24, f.limits.shift_hours);
    shift_with("monday");
    wait_for(UINT64_C(13) * HOUR_MS);
    shift_with("tuesday");
    wait_for(UINT64_C(5) * DAY_MS);
    assert_string_equal(history(), "monday tuesday");

    sign_in("shared");
    taken("shared");
    wait_for(UINT64_C(2) * HOUR_MS - MINUTE_MS);
    sign_out("shared");
    assert_string_equal(history(), "monday tuesday");
    sign_in("shared");
    taken("shared");
    wait_for(MINUTE_MS);
    sign_out("shared");
    assert_string_equal(history(), "tuesday");
}

TEST(nothing_stays_beyond_the_policy_and_a_week)
{
    uint64_t end_ms = f.time_ms + HISTORY_MS + WEEK_MS;
    shift_with("chat");
    wait_for(end_ms - MINUTE_MS - f.time_ms);
    assert_string_equal(history(), "chat");
    wait_for(UINT64_C(2) * MINUTE_MS);
    assert_int_equal(queued("bob", ROUTINE), 0);
    assert_string_equal(history(), "");
}

TEST(a_second_device_keeps_the_clock_running)
{
    device_add("phone", (struct link){0});
    shift_with("chat");
    taken("phone");
    wait_for(HISTORY_MS);
    assert_string_equal(history(), "notice"); /* It announces this sign-in. */
}

TEST(history_waits_while_the_only_phone_is_locked)
{
    device_add("phone", (struct link){0});
    SEND("chat");
    taken("phone");
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    wait_for(WEEK_MS);
    phone_replace();
    assert_string_equal(taken("phone"), "chat");
}

TEST(a_quiet_message_that_expires_stays_with_the_history)
{
    shift_with("page");
    SEND("done", .is_quiet = true);
    SEND("chat");
    ann_hears();
    wait_for(WEEK_MS + HOUR_MS);
    assert_string_equal(ann_hears(), "EXPIRED EXPIRED");
    assert_string_equal(history(), "page done");
    assert_string_equal(
        ann_hears(), "PRESENCE PRESENCE"); /* He has signed in and out; nothing is delivered. */
}

/* Stored data: the absence began at level 5. */
TEST(an_upgrade_keeps_what_level_5_has_promised_and_stops_the_clock)
{
    machine_tear_down(NULL);
    fixture_init_old_level(&f, 5);
    ward_start();
    shift_with("unread");
    wait_for(HISTORY_MS + DAY_MS);
    fixture_upgrade(&f);
    assert_string_equal(history(), "unread");

    machine_tear_down(NULL);
    fixture_init_old_level(&f, 5);
    ward_start();
    sign_in("shared");
    struct sender bob = attached("bob", "shared");
    SEND("own", .from = &bob, .is_quiet = true);
    sign_out("shared");
    fixture_upgrade(&f);
    wait_for(HOUR_MS);
    wait_for(WEEK_MS);
    assert_string_equal(history(), "own");
}

TEST(an_absence_survives_a_correction_of_the_time)
{
    shift_with("chat");
    wait_for(HISTORY_MS + DAY_MS);
    for (int64_t hours = -30; hours <= 30; hours += 60) {
        time_step(hours * HOUR_MS);
        wait_for(HOUR_MS);
        assert_string_equal(history(), "chat");
    }
}

TEST(an_opened_result_has_a_status_only_for_later_devices)
{
    sign_in("shared");
    result_opened_by_cem();
    assert_string_equal(taken("shared"), "result");
    assert_int_equal(queued("cem", ROUTINE), 0);
    sign_out("shared");

    phone_take("shared");
    assert_string_equal(taken("shared"), "result");
    uint32_t number = device("shared")->number;
    assert_true(wp_machine_history_state(f.machine, mailbox("bob")->number, number).is_replaying);
    acts_enable("bob");
    assert_string_equal(taken("shared"), "notice");
    assert_false(wp_machine_history_state(f.machine, mailbox("bob")->number, number).is_replaying);
}

TEST(a_busy_ward_displaces_no_status_of_a_history)
{
    for (int i = 0; i < 1100; i++) {
        result_opened_by_cem();
    }
    assert_int_equal(queued("bob", ROUTINE), 1100);
}

TEST(nobody_is_back_for_a_page_that_has_left_their_history)
{
    policy_set(12, f.limits.shift_hours);
    sign_in("shared");
    const struct letter page = page_taken_by_bob();
    for (int shift = 0; shift < 2; shift++) {
        assert_false(has_bob_gone(&page));
        wait_for(UINT64_C(11) * HOUR_MS);
        sign_out("shared");
        assert_true(has_bob_gone(&page));
        sign_in("shared");
    }
    assert_true(has_bob_gone(&page));
}

TEST(the_last_word_before_a_home_forgets_a_page_is_that_its_shift_worker_has_gone)
{
    sign_in("shared");
    const struct letter page = page_taken_by_bob();
    sign_out("shared");
    wait_for(WEEK_MS - SHIFT_MS - HOUR_MS);
    sign_in("shared");
    assert_false(has_bob_gone(&page));
    sign_out("shared");
    wait_for(UINT64_C(2) * HOUR_MS);
    sign_in("shared");
    assert_true(has_bob_gone(&page));
}

/* A year. */

static void hours_pass(uint32_t hours)
{
    for (uint32_t i = 0; i < hours; i++) {
        f.time_ms += HOUR_MS;
        deadlines_run();
        for (const char *const *user = NAMES("ann", "cem", "desk"); *user; user++) {
            taken_by(*user, "phone");
        }
    }
}

/* What happens each day, whether Bob is there or not. Nobody ever finishes the last three pages. */
static void ward_work(void)
{
    SEND("chat");
    SEND("report", .from = &lab);
    result_opened_by_cem();
    const struct letter done = SEND("page", .to = "#ward", .member = "cem", .lane = URGENT);
    taken_by("cem", "phone");
    act("cem", &done, WP_ACT_DONE, WP_MANNER_NORMAL);
    act("ann", &done, WP_ACT_THANK, WP_MANNER_QUIET);
    const struct letter open = SEND("page", .to = "#ward", .member = "cem", .lane = URGENT);
    taken_by("cem", "phone");
    act("cem", &open, WP_ACT_TAKE, WP_MANNER_NORMAL);
    SEND("page", .lane = URGENT);
    cardio_apply(WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, "cem");
    cardio_apply(WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, "bob");
    SEND("page", .to = "%cardio", .lane = URGENT);
}

/* He leaves a page open, with a text that he has not read. Each week he takes a second phone once, and works
 * late once. Only every other shift ends with a sign-out. Returns after 24 hours. */
static void shift_work(uint32_t shift)
{
    const char *name = "shared";
    sign_in(name);
    assert_int_equal(APPLY(share_ask, "bob", name, device(name)->number, 1, 0, 1), WP_OK);
    assert_int_equal(
        APPLY(push_set, mailbox("bob")->number, device(name)->number, "https://push.example/a"), WP_OK);
    taken_by("bob", name);
    ward_work();
    const struct letter page = page_taken_by_bob();
    act("bob", &page, WP_ACT_WRITE, WP_MANNER_NORMAL);
    act("ann", &page, WP_ACT_WRITE, WP_MANNER_URGENT);
    hours_pass(5);
    if (shift % 3 == 0) {
        name = "shared-2";
        sign_in(name);
    }
    struct sender bob = attached("bob", name);
    SEND("own", .from = &bob, .is_quiet = true);
    SEND("answer", .from = &bob, .to = "ann");
    const struct letter stat = SEND("stat", .lane = STAT);
    assert_null(strstr(taken_by("bob", name), "unreadable"));
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, "bob", "ann", stat.id, true), WP_OK);
    hours_pass(6);
    f.time_ms += UINT64_C(50) * MINUTE_MS;
    deadlines_run(); /* The first phone is warned of its end. */
    if (shift % 3 == 1) {
        overtime_begin(name);
    }
    if (shift % 2 == 0) {
        sign_out(name);
    }
    f.time_ms += UINT64_C(10) * MINUTE_MS;
    hours_pass(12);
    assert_int_equal(mailbox("bob")->device_count + fixture_rows(&f, WP_KEY_PUSH), 0);
}

struct sizes {
    uint64_t rows[WP_KEY_END], bytes[WP_KEY_END];
};

static void table_measure(uint32_t tag, struct sizes *peak)
{
    struct wp_state_iter *iter = wp_machine_tags_iterate(f.machine, tag, tag + 1);
    uint64_t rows = 0, bytes = 0;
    for (; wp_state_iter_valid(iter); wp_state_iter_next(iter)) {
        rows++;
        bytes += wp_state_iter_value(iter).size;
    }
    assert_int_equal(wp_state_iter_error(iter), WP_OK);
    wp_state_iter_destroy(&iter);
    peak->rows[tag] = MAX(peak->rows[tag], rows);
    peak->bytes[tag] = MAX(peak->bytes[tag], bytes);
}

/* Plays weeks of `shifts` days on and the rest off. Returns each table's largest size in the last two. */
static struct sizes weeks_play(uint32_t weeks, uint32_t shifts)
{
    struct sizes peak = {0};
    for (uint32_t day = 0; day < 7 * weeks; day++) {
        if (day % 7 < shifts) {
            shift_work(day / 7 * shifts + day % 7);
        } else {
            ward_work();
            hours_pass(24);
        }
        for (uint32_t tag = 1; tag < WP_KEY_END && day >= 7 * (weeks - 2); tag++) {
            table_measure(tag, &peak);
        }
    }
    return peak;
}

/* After eight weeks, whatever is kept longest has begun to leave. Counters then only get wider. The audit
 * chain and a role's overrides have bounds of their own, and the year reaches the second. */
static void year_play(uint32_t shifts)
{
    const struct sizes early = weeks_play(8, shifts);
    uint64_t early_bytes = machine_bytes();
    const struct sizes late = weeks_play(46, shifts);
    uint64_t late_bytes = machine_bytes();
    print_message("heap: %llu bytes, then %llu; rows by tag:", (unsigned long long)early_bytes,
        (unsigned long long)late_bytes);
    for (uint32_t tag = 1; tag < WP_KEY_END; tag++) {
        if (late.rows[tag] > 0) {
            print_message(" %u:%llu,%llu", tag, (unsigned long long)early.rows[tag],
                (unsigned long long)late.rows[tag]);
        }
    }
    print_message("\n");
    for (uint32_t tag = 1; tag < WP_KEY_END; tag++) {
        if (tag != WP_KEY_AUDIT) {
            assert_in_range(late.rows[tag], 0, early.rows[tag]);
        }
        if (tag != WP_KEY_AUDIT && tag != WP_KEY_ROLE) {
            assert_in_range(
                late.bytes[tag], 0, early.bytes[tag] + early.bytes[tag] / 20 + 4 * early.rows[tag]);
        }
    }
    assert_int_equal(wp_machine_role(f.machine, "cardio")->role->n_overrides, WP_ROLE_OVERRIDES_MAX);
    assert_in_range(
        late_bytes, 0, early_bytes + early_bytes / 10 + WP_ROLE_OVERRIDES_MAX * OVERRIDE_SIZE_MAX);
    assert_true(late.rows[WP_KEY_TRACE] > 0 && late.rows[WP_KEY_ACT] > 0 && late.rows[WP_KEY_LINK] > 0);
}

TEST(a_year_of_three_shifts_a_week_lets_no_table_grow)
{
    cardio_apply(WP__COMMAND_ROLE__ACTION__ADD, NULL);
    year_play(3);
    assert_in_range(mailbox("bob")->history->n_absences, 2, 8);
}

TEST(a_year_of_mail_for_somebody_who_never_comes_back_lets_no_table_grow)
{
    cardio_apply(WP__COMMAND_ROLE__ACTION__ADD, NULL);
    weeks_play(2, 3);
    year_play(0);
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        for (uint32_t i = 0; i < queued("bob", lane); i++) {
            const struct wp_row *row = wp_lane_row(&mailbox("bob")->lanes[lane], i);
            uint64_t age_ms = f.time_ms - wp_row_time_ms(f.machine, lane, row);
            assert_true(!row->acknowledged || age_ms <= HISTORY_MS + WEEK_MS);
        }
    }
}
