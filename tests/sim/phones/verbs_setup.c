/* The lines of a story in which the operator or a hospital system acts. */
#include <ctype.h>
#include <string.h>

#include "base/json.h"
#include "tests/sim/cluster.h"
#include "tests/sim/disaster.h"
#include "tests/sim/faults.h"
#include "tests/sim/phones/admin.h"
#include "tests/sim/phones/hospital.h"
#include "tests/sim/phones/oracles.h"
#include "tests/sim/phones/step.h"
#include "tests/sim/phones/system.h"
#include "tests/sim/phones/telephone.h"
#include "tests/sim/phones/transcript.h"
#include "tests/sim/phones/use.h"
#include "tests/sim/ports.h"
#include "tests/sim/world.h"

#define SHIFT_MS (72LL * 3600 * 1000) /* Longer than any story. */

static void require(const json_t *answer)
{
    if (json_object_get(answer, "error")) {
        sim_step_fail("the operator is refused: %s", wp_json_text(answer, "message"));
    }
}

/* The admin API writes a user without "@". */
static const char *admin_address(const char *word)
{
    return word + (word[0] == '@');
}

static json_t *list_json(const struct sim_step *step)
{
    json_t *list = json_array();
    for (size_t i = 0; i < step->list_count; i++) {
        json_array_append_new(list, json_string(admin_address(step->list[i])));
    }
    return list;
}

static void staff_add(const struct sim_step *step)
{
    for (size_t i = 0; i < step->list_count && !sim_breach_text()[0]; i++) {
        const char *user = step->list[i];
        char name[16];
        if (strlen(user) >= sizeof name) {
            sim_step_fail("\"%s\" has more than %zu characters", user, sizeof name - 1);
            return;
        }
        (void)snprintf(name, sizeof name, "%c%s", toupper((unsigned char)user[0]), user + 1);
        sim_person_add(user);
        require(sim_admin(
            "POST", json_pack("{s:[{s:s, s:s}]}", "users", "user", user, "name", name), "/v1/profiles"));
        if (sim_step_has(step, "without")) {
            continue;
        }
        struct sim_phone *phone = sim_phone_create(user);
        const char *failure = sim_hospital_enrol(phone, (struct sim_enrolment){0});
        if (failure) {
            sim_step_fail("%s cannot enrol: %s", user, failure);
        }
        sim_use_end(phone);
    }
}

static void system_add(const struct sim_step *step)
{
    const char *failure = sim_system_add(sim_step_word(step, "NAME"));
    if (failure) {
        sim_step_fail("the system cannot be added: %s", failure);
    }
}

static void telephones_add(const struct sim_step *step)
{
    require(sim_admin("POST", json_pack("{s:s}", "user", "ringer"), "/v1/users"));
    require(sim_admin("POST", json_pack("{s:s}", "value", "ringer"), "/v1/policies/ringer"));
    for (size_t i = 0; i < step->list_count; i++) {
        require(sim_admin("POST",
            json_pack(
                "{s:[{s:s, s:o}]}", "rings", "address", step->list[i], "call", json_sprintf("%zu", 4001 + i)),
            "/v1/rings"));
    }
    const json_t *answer =
        sim_admin("POST", json_pack("{s:s}", "device", "bridge"), "/v1/users/ringer/devices");
    require(answer);
    if (!sim_breach_text()[0]) {
        sim_telephone_start("ringer/bridge", wp_json_text(answer, "secret"));
    }
}

static void policy_set(const struct sim_step *step)
{
    if (strcmp(sim_step_word(step, "NAME"), "urgent_climbs") == 0) {
        sim_cluster.urgent_climbs = strcmp(sim_step_word(step, "VALUE"), "on") == 0;
    }
    require(sim_admin("POST", json_pack("{s:s}", "value", sim_step_word(step, "VALUE")), "/v1/policies/%s",
        sim_step_word(step, "NAME")));
}

static void last_resort_set(const struct sim_step *step)
{
    const char *address = sim_step_word(step, "ADDRESS");
    sim_cover_add("*", sim_use_address(address));
    require(
        sim_admin("POST", json_pack("{s:s}", "value", admin_address(address)), "/v1/policies/default_cover"));
}

static void fallback_set(const struct sim_step *step)
{
    const char *address = sim_step_word(step, "ADDRESS");
    sim_cover_add("*", sim_use_address(address));
    require(sim_admin("POST",
        json_pack("{s:[{s:s, s:s}]}", "aliases", "alias", "*", "target", admin_address(address)),
        "/v1/aliases"));
}

static void cover_set(const struct sim_step *step)
{
    const char *cover = sim_step_word(step, "COVER");
    char address[64];
    (void)snprintf(address, sizeof address, "%s", sim_use_address(sim_step_word(step, "ADDRESS")));
    sim_cover_add(address, sim_use_address(cover));
    require(sim_admin("POST", json_pack("{s:s}", "cover", admin_address(cover)), "/v1/%s/%s/cover",
        address[0] == '#' ? "teams" : "users", address + 1));
}

static void role_give(const struct sim_step *step)
{
    const char *role = sim_step_word(step, "ROLE");
    const char *user = sim_step_word(step, "USER");
    /* A request that fails during the cluster's faults may still take effect, so both people then count as
     * holders. */
    sim_members_set(role, sim_members(role) | sim_person_bit(user));
    const json_t *answer = sim_admin("POST",
        json_pack("{s:s, s:I}", "user", user, "until_ms", (json_int_t)sim_wall_ms() + SHIFT_MS),
        "/v1/roles/%s/overrides", role + 1);
    if (json_object_get(answer, "error") && sim_faults_active()) {
        sim_transcript_print("operator: %s", wp_json_text(answer, "message"));
        return;
    }
    require(answer);
    sim_members_set(role, sim_person_bit(user));
    sim_phones_settle();
}

/* The first holder has read the notice about the role before the story begins. */
static void first_holder_set(const struct sim_step *step)
{
    struct sim_phone *phone = sim_phone_find(sim_step_word(step, "USER"));
    if (phone) {
        sim_use_begin(phone);
    }
    role_give(step);
    if (phone) {
        sim_phone_ask(phone, "read", "{s:s}", "chat", "@wardpost");
        sim_use_end(phone);
    }
}

/* Everybody who has a phone by now may take the role. */
static void role_add(const struct sim_step *step)
{
    const char *role = sim_step_word(step, "ROLE");
    json_t *eligible = json_array();
    for (const struct sim_phone *phone = sim_phone_next(NULL); phone; phone = sim_phone_next(phone)) {
        if (strcmp(phone->name, phone->user) == 0) {
            json_array_append_new(eligible, json_string(phone->user));
        }
    }
    require(sim_admin("POST", json_pack("{s:s}", "role", role + 1), "/v1/roles"));
    require(sim_admin("POST", json_pack("{s:o}", "users", eligible), "/v1/roles/%s/eligible", role + 1));
    for (size_t i = 0; i < step->list_count; i++) {
        sim_cover_add(role, sim_use_address(step->list[i]));
    }
    if (step->list_count > 0) {
        require(sim_admin("POST", json_pack("{s:o}", "to", list_json(step)), "/v1/roles/%s/steps", role + 1));
    }
    if (sim_step_word(step, "USER")) {
        first_holder_set(step);
    }
}

static void members_change(const struct sim_step *step)
{
    const char *team = sim_step_word(step, "TEAM");
    bool removes = sim_step_has(step, "removes");
    uint32_t people = 0;
    for (size_t i = 0; i < step->list_count; i++) {
        people |= sim_person_bit(step->list[i]);
    }
    sim_members_set(team, sim_members(team) | people);
    require(sim_admin("POST", json_pack("{s:o}", removes ? "remove" : "add", list_json(step)),
        "/v1/teams/%s/members", team + 1));
    if (removes) {
        sim_members_set(team, sim_members(team) & ~people);
    }
    sim_phones_settle();
}

static void team_add(const struct sim_step *step)
{
    const char *team = sim_step_word(step, "TEAM") + 1;
    require(sim_admin("POST", json_pack("{s:s}", "team", team), "/v1/teams"));
    require(sim_admin("POST", json_pack("{s:s}", "senders", "anyone"), "/v1/teams/%s/senders", team));
    members_change(step);
}

static void phone_lock(const struct sim_step *step)
{
    require(sim_admin("POST", NULL, "/v1/users/%s/devices/%s/%s", step->phone->user, step->phone->device,
        sim_step_has(step, "locks") ? "lock" : "unlock"));
    sim_phones_settle();
}

static void session_end(const struct sim_step *step)
{
    const json_t *answer = sim_admin(
        "POST", NULL, "/v1/users/%s/devices/%s/end-session", step->phone->user, step->phone->device);
    /* The request is repeated if a fault has lost its answer, and then finds no device. */
    if (sim_faults_count() == 0 || !wp_json_is(answer, "error", "not-found")) {
        require(answer);
    }
    sim_phones_settle();
}

static void user_deactivate(const struct sim_step *step)
{
    require(sim_admin("POST", NULL, "/v1/users/%s/deactivate", sim_step_word(step, "USER")));
    sim_phones_settle();
}

static void system_send(
    const char *system, const struct sim_system_page *page, char ret_id[WP_UUID_TEXT_SIZE])
{
    if (!sim_system_exists(system)) {
        sim_step_fail("\"%s\" is not a system", system);
        return;
    }
    const char *refusal = sim_system_send(system, page, ret_id);
    if (refusal) {
        sim_transcript_print("%s: refused: %s", system, refusal);
    }
    sim_phones_settle();
}

static void field_copy(char *field, size_t size, const char *value)
{
    (void)snprintf(field, size, "%s", value ? value : "");
}

static void system_report(const struct sim_step *step)
{
    struct sim_post draft = {.is_from_system = true};
    const char *lane = sim_step_word(step, "urgent");
    const char *to = sim_step_word(step, "ADDRESS");
    field_copy(draft.label, sizeof draft.label, sim_step_word(step, "NAME"));
    field_copy(draft.text, sizeof draft.text, step->text);
    field_copy(draft.writer, sizeof draft.writer, sim_step_word(step, "SYSTEM"));
    field_copy(draft.to, sizeof draft.to, sim_use_address(to));
    field_copy(draft.lane, sizeof draft.lane, lane ? lane : "routine");
    field_copy(draft.alert_key, sizeof draft.alert_key, sim_step_word(step, "KEY"));
    field_copy(draft.link_key, sizeof draft.link_key, sim_step_word(step, "ORDER"));
    struct sim_post *post = sim_post_add(&draft);
    sim_transcript_about(sim_post_origin(post));
    char topic[32];
    (void)snprintf(topic, sizeof topic, "wp/v1/page/%s", post->lane);
    struct sim_system_page page = {.topic = topic,
        .text = step->text,
        .to = to,
        .alert_key = sim_step_word(step, "KEY"),
        .link_key = sim_step_word(step, "ORDER")};
    if (sim_step_has(step, "correcting")) {
        page.link_corrects = "1";
    }
    system_send(post->writer, &page, post->id);
}

static void system_cancel(const struct sim_step *step)
{
    char id[WP_UUID_TEXT_SIZE];
    step->post->is_withdrawn = true;
    system_send(step->post->writer,
        &(struct sim_system_page){.topic = "wp/v1/cancel", .text = "", .alert_key = step->post->alert_key},
        id);
}

static void backup_use(const struct sim_step *step)
{
    if (sim_step_has(step, "makes")) {
        sim_backup_make();
    } else {
        sim_backup_restore();
    }
}

static void time_pass(const struct sim_step *step)
{
    (void)step;
}

static void calm_expect(const struct sim_step *step)
{
    (void)step;
    sim_oracles_expect_calm();
}

const struct sim_verb sim_setup_verbs[] = {
    {"staff LIST [without phones]", staff_add},
    {"system NAME", system_add},
    {"telephones for LIST", telephones_add},
    {"role ROLE [held by USER] [then LIST]", role_add},
    {"team TEAM of LIST", team_add},
    {"cover of ADDRESS is COVER", cover_set},
    {"last resort is ADDRESS", last_resort_set},
    {"fallback is ADDRESS", fallback_set},
    {"policy NAME is VALUE", policy_set},
    {"operator gives ROLE to USER", role_give},
    {"operator adds|removes LIST to|from TEAM", members_change},
    {"operator locks|unlocks PHONE", phone_lock},
    {"operator ends the session of PHONE", session_end},
    {"operator makes a backup", backup_use},
    {"operator restores the cluster", backup_use},
    {"operator deactivates USER", user_deactivate},
    {"SYSTEM reports to ADDRESS [routine|urgent|stat] TEXT [with key KEY] [of|correcting order ORDER] as NAME",
        system_report},
    {"SYSTEM cancels POST", system_cancel},
    {"time passes", time_pass},
    {"nobody is to be alarmed", calm_expect},
    {0},
};
