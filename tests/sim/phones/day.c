/* Five people and a laboratory page each other, a role, a team and a group, for two turns in each of
 * `--seconds`. They take, decline and finish, with or without a text. They write normal, quiet and Urgent
 * texts, thank, forward, hand over on both sides, add colleagues, begin drafts, correct and withdraw. The
 * laboratory corrects, cancels and sends later reports, and the role changes hands. Some days have history, a
 * shared phone or a second device.
 *
 * One day in four is calm: nothing fails, and after each turn everybody opens, takes and answers what has
 * come. On the other days people overlook pages, and phones lose their signal between two packets, or their
 * power between two writes. Some days end with a glance at what is unread. Each day has its own mix of acts,
 * so that rare ones meet.
 *
 * Of the cluster's faults, a day takes `kill`, `kill-all`, `pause`, `cut`, `slow`, `transfer` and
 * `allocations`. With any of them it has three routers, and otherwise one. */
#include "tests/sim/phones/day.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "proto/frame.h"
#include "tests/sim/cluster.h"
#include "tests/sim/phones/hospital.h"
#include "tests/sim/phones/oracles.h"
#include "tests/sim/phones/review.h"
#include "tests/sim/phones/screen.h"
#include "tests/sim/phones/step.h"
#include "tests/sim/phones/transcript.h"
#include "tests/sim/phones/use.h"
#include "tests/sim/phones/verdict.h"
#include "tests/sim/phones/views.h"
#include "tests/sim/world.h"

#define PEOPLE 5U
#define TURNS_PER_SECOND 2U
#define DEADLINE_S 60U
#define REST_S 135U /* Every deadline has passed, and a declined STAT has stopped waiting for its cover. */
#define CLUSTER_FAULTS                                                                                       \
    (SIM_FAULT_ALLOCATIONS | SIM_FAULT_KILL | SIM_FAULT_KILL_ALL | SIM_FAULT_PAUSE | SIM_FAULT_CUT |         \
        SIM_FAULT_SLOW | SIM_FAULT_TRANSFER)

static const char *const people[PEOPLE] = {"ana", "nina", "omar", "priya", "tom"};
static const char *const lanes[] = {"", "", " urgent", " urgent", " urgent", " stat", " stat"};

static struct {
    bool is_calm, has_shifts;
    uint32_t results, forwards, additions, corrections, mishaps,
        leavers;     /* Per mille of the turns. Each day has its own mix, so that rare acts meet. */
    uint32_t absent; /* These people have put their phones away for the rest of the day. */
    unsigned post_count;
    const struct sim_post
        *focus; /* The page that somebody has acted on last. Races need several acts on one page. */
} day;

__attribute__((format(printf, 1, 2))) static void play(const char *format, ...)
{
    char line[256];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    if (!sim_breach_text()[0]) {
        sim_step_run(line);
    }
}

static const char *anybody(void)
{
    return people[sim_random(PEOPLE)];
}

static const char *somebody_else(const char *user)
{
    const char *other = anybody();
    while (sim_person_bit(other) == sim_person_bit(user)) {
        other = anybody();
    }
    return other;
}

static const char *any_lane(void)
{
    return lanes[sim_random(sizeof lanes / sizeof lanes[0])];
}

/* Nobody pages a role that they hold. */
static const char *any_address(const char *sender)
{
    uint64_t choice = sim_random(10);
    if (choice < 3 && !(sim_members("%medicine") & sim_person_bit(sender))) {
        return "%medicine";
    }
    if (choice == 4 && (sim_members(sim_use_address("ward")) & sim_person_bit(sender))) {
        return "ward";
    }
    return choice == 3 ? "#pharmacy" : somebody_else(sender);
}

static void page_send(const char *user)
{
    const char *address = any_address(user);
    unsigned number = ++day.post_count;
    const char *lane = any_lane();
    if (!lane[0] && strcmp(address, "ward") != 0 && sim_chance(800)) {
        lane = " routinely";
    }
    play("%s pages %s%s \"Page %u\" as p%u", user, address, lane, number, number);
    day.focus = sim_post_labelled(sim_text("p%u", number));
}

/* A post of the laboratory that has not been corrected or cancelled, or NULL. */
static const struct sim_post *any_result(void)
{
    const struct sim_post *chosen = NULL;
    uint64_t count = 0;
    for (const struct sim_post *post = sim_post_next(NULL); post; post = sim_post_next(post)) {
        bool is_current = post->is_from_system && !post->correction && !post->is_withdrawn;
        if (is_current && post == day.focus) {
            return post;
        }
        if (is_current && sim_random(++count) == 0) {
            chosen = post;
        }
    }
    return chosen;
}

/* `earlier` is the result that it corrects or follows, or NULL. Only some orders have later reports. */
static void result_send(const struct sim_post *earlier, bool corrects)
{
    unsigned number = ++day.post_count;
    char key[32];
    char order[48] = "";
    (void)snprintf(key, sizeof key, "%s", corrects ? earlier->alert_key : sim_text("k%u", number));
    if (earlier && earlier->link_key[0]) {
        (void)snprintf(order, sizeof order, " of order %s", earlier->link_key);
    } else if (!earlier && sim_chance(200)) {
        (void)snprintf(order, sizeof order, " of order o%u", number);
    }
    const char *address = earlier ? earlier->to : any_address("lab");
    const char *lane = !earlier && sim_chance(400) ? "stat" : "urgent";
    play(
        "lab reports to %s %s \"Result %u\" with key %s%s as p%u", address, lane, number, key, order, number);
    day.focus = sim_post_labelled(sim_text("p%u", number));
}

static void laboratory_turn(void)
{
    const struct sim_post *result = any_result();
    if (result && sim_chance(100)) {
        play("lab cancels %s", result->label);
    } else if (result && sim_chance(result == day.focus ? 700 : 300)) {
        result_send(result, !result->link_key[0] || sim_chance(400));
    } else {
        result_send(NULL, false);
    }
}

/* Chooses a page on the person's list. Returns it as a new reference, or NULL. */
static json_t *listed_page(struct sim_phone *phone)
{
    const json_t *overview = sim_phone_ask(phone, "overview", "{}");
    size_t count = wp_json_count(overview, "pages");
    json_t *page = count > 0 ? json_array_get(json_object_get(overview, "pages"), sim_random(count)) : NULL;
    for (size_t i = 0; i < count; i++) {
        json_t *other = json_array_get(json_object_get(overview, "pages"), i);
        if (sim_post_of(other) == day.focus && sim_chance(500)) {
            page = other;
        }
    }
    const struct sim_post *post = sim_post_of(page);
    return post && post->page == post && post->id[0] ? json_incref(page) : NULL;
}

static void reply_write(const char *user, const struct sim_post *post)
{
    static const char *const manners[] = {"", "", "", "", " urgent", " quietly"};
    unsigned number = ++day.post_count;
    const char *manner = manners[sim_random(sizeof manners / sizeof manners[0])];
    play("%s writes on %s%s \"Reply %u\" as r%u", user, post->label, manner, number, number);
    if (sim_chance(50) && sim_post_labelled(sim_text("r%u", number))) {
        play("%s withdraws r%u", user, number);
    }
}

/* The reader is somebody who has nothing to do with the page yet, or its taker, to whom an asker hands over.
 */
static void page_pass(const char *user, const json_t *page)
{
    const struct sim_post *post = sim_post_of(page);
    const char *reader = somebody_else(user);
    bool is_asker = sim_work_is_askers(page);
    unsigned number = ++day.post_count;
    const char *taker = wp_json_text(json_object_get(page, "status"), "name");
    bool is_for_taker =
        is_asker && sim_status_is(page, "taken") && sim_person_bit(taker) == sim_person_bit(reader);
    uint32_t involved = sim_person_bit(post->writer) | post->forwarded | post->actors | sim_members(post->to);
    if (!is_for_taker && (sim_person_bit(reader) & involved)) {
        reply_write(user, post);
    } else if (!is_asker && wp_json_is(json_object_get(page, "work"), "came_back", "gone")) {
        play("%s chooses %s for %s \"Note %u\" as f%u", user, reader, post->label, number, number);
    } else if (is_for_taker || sim_chance(250)) {
        play("%s hands %s over to %s \"Note %u\" as f%u", user, post->label, reader, number, number);
    } else if (is_asker && sim_chance(700)) {
        play("%s adds %s to %s \"Note %u\" as f%u", user, reader, post->label, number, number);
    } else {
        play("%s forwards %s to %s \"Note %u\" as f%u", user, post->label, reader, number, number);
    }
    if (sim_chance(day.is_calm ? 400 : 50) && sim_post_labelled(sim_text("f%u", number))) {
        play("%s withdraws f%u", user, number);
    }
}

/* Taps Done or Can't, half of the time with a text. */
static void page_leave(const char *user, const struct sim_post *post, const char *verb, bool may_press)
{
    if (sim_chance(500) || sim_post_is_void(post)) {
        play("%s %s %s", user, verb, post->label);
        return;
    }
    unsigned number = ++day.post_count;
    const char *manner = may_press && sim_chance(300) ? " urgent" : "";
    play("%s %s %s with%s \"Reply %u\" as r%u", user, verb, post->label, manner, number, number);
}

static void page_act(const char *user, const json_t *page)
{
    const struct sim_post *post = sim_post_of(page);
    bool is_mine = wp_json_true(page, "mine");
    bool is_asker = sim_work_is_askers(page);
    uint64_t choice = sim_random(100);
    bool may_pass = sim_chance(is_mine ? day.additions : day.forwards) &&
                    __builtin_popcount(post->forwarded) < 2 - is_mine;
    day.focus = post;
    if (wp_json_true(page, "correctable") && sim_chance(day.corrections)) {
        unsigned number = ++day.post_count;
        play("%s corrects %s to \"Page %u\" as p%u", user, post->label, number, number);
    } else if (!is_mine && !strchr(user, '/') && !day.is_calm && sim_chance(day.corrections / 3)) {
        play("%s begins to write on %s \"Draft\"", user, post->label);
    } else if (sim_screen_offers(page, "forward") && may_pass) {
        page_pass(user, page);
    } else if (choice < 30 && sim_screen_offers(page, "take")) {
        play("%s takes %s", user, post->label);
    } else if (choice < 30 && sim_work_is(page, "can_thank")) {
        play("%s thanks for %s", user, post->label);
    } else if (choice < 37 && sim_screen_offers(page, "cant") && !day.is_calm) {
        page_leave(user, post, "declines", false);
    } else if (choice >= 37 && choice < (is_asker ? 45 : 55) && sim_screen_offers(page, "finish")) {
        page_leave(user, post, "finishes", !is_asker);
    } else if (choice == 50 && is_mine) {
        play("%s withdraws %s", user, post->label);
    } else if (is_mine || choice < 80) {
        reply_write(user, post);
    } else {
        play("%s opens %s", user, post->label);
    }
}

static void mishap(const char *user)
{
    uint64_t choice = sim_random(100);
    if (choice < 15) {
        play("%s loses the signal after %u messages", user, 1 + (unsigned)sim_random(2));
    } else if (choice < 40) {
        play("%s loses the signal after %u acts", user, 1 + (unsigned)sim_random(2));
    } else if (choice < 70) {
        play("%s loses the signal after %u packets", user, 1 + (unsigned)sim_random(30));
    } else if (choice < 83) {
        play("%s loses the signal", user);
    } else {
        play("%s loses power after %u writes", user, 1 + (unsigned)sim_random(60));
    }
}

static void person_turn(const char *user)
{
    struct sim_phone *phone = sim_phone_find(user);
    if (!phone) {
        return;
    }
    if ((!phone->has_signal || phone->packets_left > 0) && sim_chance(600)) {
        play("%s has a signal again", user);
    }
    sim_transcript_flush();
    size_t opening = sim_transcript_size();
    play("%s keeps the app open", user);
    json_t *page = sim_chance(850) ? listed_page(phone) : NULL;
    bool was_paged = page && (sim_members(sim_post_of(page)->to) & sim_person_bit(user));
    if (sim_chance(day.mishaps)) {
        mishap(user);
    }
    if (page) {
        page_act(user, page);
    } else {
        page_send(user);
    }
    json_decref(page);
    sim_transcript_join(opening);
    const struct sim_post *subject = sim_transcript_subject();
    play("%s puts the phone away", user);
    if (was_paged && sim_chance(day.leavers) && __builtin_popcount(day.absent) < 2) {
        day.absent |= sim_person_bit(user);
    }
    sim_transcript_about(subject);
}

static bool has_urgent_question(const struct sim_post *page)
{
    for (const struct sim_post *text = page; text; text = sim_post_next(text)) {
        if (text->page == page && text->is_askers && text->weight == SIM_TEXT_URGENT && !text->is_withdrawn &&
            !text->responders) {
            return true;
        }
    }
    return false;
}

/* Opens whatever is unread, takes what waits, and answers what is urgent. Returns whether there was anything.
 */
static bool person_answer(const char *user)
{
    struct sim_phone *phone = sim_phone_find(user);
    sim_use_begin(phone);
    json_t *overview = json_deep_copy(sim_phone_ask(phone, "overview", "{}"));
    bool has_acted = false;
    for (size_t i = 0; i < wp_json_count(overview, "pages"); i++) {
        const json_t *page = json_array_get(json_object_get(overview, "pages"), i);
        const struct sim_post *post = sim_post_of(page);
        bool is_asked = sim_screen_offers(page, "cant") || sim_status_is(page, "waiting");
        bool waits = is_asked && sim_screen_offers(page, "take") && !sim_work_is(page, "answered");
        if (post && !waits && sim_screen_offers(page, "finish") && !sim_work_is_askers(page) &&
            has_urgent_question(post)) {
            play("%s writes on %s \"Reply %u\"", user, post->label, ++day.post_count);
            has_acted = true;
        } else if (post && (waits || wp_json_number(page, "unread") > 0)) {
            play("%s %s %s", user, waits ? "takes" : "opens", post->label);
            has_acted = true;
        }
    }
    json_decref(overview);
    sim_phone_sleep(phone);
    return has_acted;
}

static void everybody_answer(void)
{
    bool has_acted = true;
    for (unsigned round = 0; round < PEOPLE && has_acted; round++) {
        has_acted = false;
        for (unsigned i = 0; i < PEOPLE; i++) {
            has_acted |= person_answer(people[i]);
        }
    }
}

/* Half of the turns go to somebody who has to do with the page in focus. */
static const char *next_person(void)
{
    uint32_t wanted = 0;
    if (day.focus && sim_chance(500)) {
        wanted = sim_person_bit(day.focus->writer) | sim_members(day.focus->to) | day.focus->forwarded;
    }
    const char *user = anybody();
    wanted = wanted & ~day.absent ? wanted & ~day.absent : ~day.absent;
    while (!(wanted & sim_person_bit(user))) {
        user = anybody();
    }
    return user;
}

/* She works overtime, or takes another shared phone and gets her history on it. */
static void shift_change(void)
{
    if (sim_phone_find("nina") && sim_chance(400)) {
        play("nina extends the session");
        return;
    }
    if (sim_phone_find("nina") && sim_chance(150)) {
        play("operator ends the session of nina");
    }
    if (sim_phone_find("nina")) {
        play("nina signs out anyway");
    }
    if (!sim_phone_find("nina")) {
        play("nina signs in on a shared phone");
    }
}

static void group_change(void)
{
    bool is_member = sim_members(sim_use_address("ward")) & sim_person_bit("tom");
    play("ana %s the group ward", is_member ? "removes tom from" : "adds tom to");
}

static void turn(void)
{
    if (sim_chance(day.results)) {
        laboratory_turn();
    } else if (day.has_shifts && sim_chance(80)) {
        shift_change();
    } else if (sim_chance(20)) {
        group_change();
    } else if (sim_chance(day.focus && day.focus->to[0] == '%' ? 120 : 20)) {
        play("operator gives %%medicine to %s", anybody());
    } else {
        const char *user = next_person();
        bool is_at_desk = strcmp(user, "omar") == 0 && sim_phone_find("omar/desk") && sim_chance(400);
        person_turn(is_at_desk ? "omar/desk" : user);
    }
    if (day.is_calm) {
        everybody_answer();
    }
}

static void ward_set_up(void)
{
    play("policy urgent_deadline_s is %u", DEADLINE_S);
    play("policy stat_deadline_s is %u", DEADLINE_S / 2);
    if (sim_cluster.hash_key[0] % 4 == 0) {
        play("policy urgent_climbs is off");
    }
    bool has_history = sim_chance(400);
    day.has_shifts = has_history && !day.is_calm && sim_chance(600);
    if (has_history) {
        play("policy history_hours is 72");
    }
    play("staff ana omar priya tom");
    if (day.has_shifts) {
        play("policy shift_hours is 12");
        play("staff nina without phones");
        play("nina signs in on a shared phone");
    } else {
        play("staff nina");
    }
    if (sim_chance(300)) {
        play("omar/desk enrols");
    }
    play("ana starts the group ward with nina omar");
    play("system lab");
    play("role %%medicine held by omar then priya");
    play("team #pharmacy of priya tom");
    play("cover of tom is omar");
    if (sim_chance(500)) {
        play("last resort is tom");
    }
    play("00:00 time passes");
}

static void judge_at_rest(void)
{
    sim_transcript_line("# Everything is repaired, every phone catches up, and every deadline passes.");
    sim_review_rest();
    for (struct sim_phone *phone = sim_phone_next(NULL); phone; phone = sim_phone_next(phone)) {
        sim_phone_sleep(phone);
    }
    sim_hospital_wait(REST_S * UINT64_C(1000000));
    sim_review_rest();
    sim_review_judge(true);
}

/* The day's lines about the breached page, and then what the cluster did with it. */
static void story_write(struct sim_result *result)
{
    static char steps[SIM_STORY_SIZE];
    char *lines = sim_transcript_text(0, sim_verdict_subject());
    size_t excess = strlen(lines) > SIM_STORY_SIZE / 2 ? strlen(lines) - SIM_STORY_SIZE / 2 : 0;
    sim_chronicle_story(result->breach, steps);
    (void)snprintf(
        result->story, sizeof result->story, "%s%.*s", lines + excess, (int)SIM_STORY_SIZE / 2 - 1, steps);
    free(lines);
}

void sim_day_run(const struct sim_options *options, struct sim_result *ret_result)
{
    uint32_t faults = options->kinds & CLUSTER_FAULTS;
    day.is_calm = options->seed % 4 == 0;
    if (day.is_calm) {
        faults = 0;
    }
    day.results = sim_chance(500) ? 400 : 50;
    day.forwards = sim_chance(day.results > 100 ? 800 : 300) ? 700 : 50;
    day.additions = sim_chance(600) ? 700 : 100;
    day.corrections = sim_chance(400) ? 400 : 50;
    if (!day.is_calm) {
        day.mishaps = sim_chance(500) ? 800 : 100;
        day.leavers = sim_chance(500) ? 700 : 0;
    }
    sim_use_init();
    sim_hospital_start(
        faults ? 3 : 1, 1 + (uint32_t)sim_random(2), options->level ? options->level : WP_FEATURE_LEVEL_MAX);
    ward_set_up();
    if (day.is_calm) {
        sim_oracles_expect_calm();
    } else if (faults) {
        sim_faults_begin(faults, options->without);
    }
    uint64_t turns = options->seconds * TURNS_PER_SECOND;
    for (uint64_t i = 0; i < (day.is_calm ? turns / 2 : turns) && !sim_breach_text()[0]; i++) {
        turn();
    }
    bool has_glances = !day.is_calm && sim_chance(400);
    for (unsigned i = 0; has_glances && i < PEOPLE; i++) {
        if (sim_phone_find(people[i])) {
            play("%s opens what is unread", people[i]);
        }
    }
    sim_faults_end();
    judge_at_rest();

    ret_result->hash = sim_trace_hash();
    ret_result->digests = sim_digest_finish();
    ret_result->events = sim_event_count();
    ret_result->faults = sim_faults_count();
    ret_result->sent = day.post_count;
    (void)snprintf(ret_result->breach, sizeof ret_result->breach, "%s", sim_breach_text());
    if (ret_result->breach[0]) {
        story_write(ret_result);
    }
}
