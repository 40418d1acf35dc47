/* A spreadsheet reads 00417 as a number and saves it as 417 or 417.0, and people write the team ward4 as
 * "Ward 4". Neither may create a second person or team. */
#include "ctl/import/staff_check.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "ctl/cluster/goal.h"
#include "ctl/import/names.h"
#include "proto/phone.h"
#include "proto/profile.h"

#define EXTENSION_DIGITS_MAX 7U

struct numbers {
    json_t *users; /* The cluster's active users whose name is a number, by its value. */
    size_t width;  /* The length of the longest name that begins with a zero, also in the file. */
};

/* Returns whether `user` is a whole number, and writes it without leading zeros. */
static bool value_of(const char *user, char ret_value[WP_NAME_SIZE_MAX + 1])
{
    size_t digits = strspn(user, "0123456789");
    size_t zeros = strspn(user, "0");
    (void)snprintf(ret_value, WP_NAME_SIZE_MAX + 1, "%.*s", (int)(digits - zeros), user + zeros);
    return digits > 0 && (!user[digits] || strcmp(user + digits, ".0") == 0);
}

static void number_note(struct numbers *numbers, json_t *row, bool of_cluster)
{
    char value[WP_NAME_SIZE_MAX + 1];
    const char *user = wp_json_string(row, "user");
    if (!value_of(user, value)) {
        return;
    }
    if (user[0] == '0' && strlen(user) > numbers->width) {
        numbers->width = strlen(user);
    }
    if (of_cluster && !wp_json_is(row, "state", "deactivated")) {
        json_object_set(numbers->users, value, row);
    }
}

static void number_check(struct ctl_csv *csv, const struct numbers *numbers, const json_t *person)
{
    char value[WP_NAME_SIZE_MAX + 1];
    const char *user = wp_json_string(person, "user");
    if (!value_of(user, value)) {
        return;
    }
    const json_t *twin = json_object_get(numbers->users, value);
    const char *name = wp_json_string(person, "name");
    if (twin &&
        (!name || !wp_json_string(twin, "name") || ctl_names_agree(name, wp_json_string(twin, "name")))) {
        ctl_csv_problem(csv,
            "\"%s\" would duplicate the user \"%s\"; format the column as text to keep leading zeros, or use "
            "--literal if they are two people",
            user, wp_json_string(twin, "user"));
    } else if (twin) {
        ctl_csv_warning(csv, "adding \"%s\" beside the user \"%s\"; check that they are two people", user,
            wp_json_string(twin, "user"));
    } else if (strlen(user) < numbers->width || strchr(user, '.')) {
        ctl_csv_warning(
            csv, "the number \"%s\" may have lost leading zeros; format the column as text", user);
    }
}

/* A spreadsheet saves 020 7946 0958 as 2079460958, whether that is stored with spaces or with +44. */
static bool is_truncated(const char *phone, const char *before)
{
    struct wp_phone stored;
    struct wp_phone given;
    const char *digits = before;
    if (!wp_phone_read(before, &stored) && !wp_phone_read(phone, &given)) {
        digits = stored.dialled;
        phone = given.dialled;
    }
    size_t size = strlen(phone);
    if (strspn(digits, "+0") == 0 || size >= strlen(digits) ||
        strcmp(phone, digits + strlen(digits) - size) != 0) {
        return false;
    }
    return size > EXTENSION_DIGITS_MAX || size == strlen(digits) - strspn(digits, "+0");
}

static void phone_check(struct ctl_csv *csv, json_t *person, const json_t *present)
{
    const char *phone = wp_json_string(person, "phone");
    const char *before = wp_json_string(present, "phone");
    if (phone && before && is_truncated(phone, before)) {
        ctl_csv_cell_skipped(csv, "keeping the phone %s, which has lost its first digits here", before);
        json_object_del(person, "phone");
    }
}

/* An export in ASCII has a question mark for each other character. */
static bool has_lost_letters(const char *text, const char *before)
{
    bool has_lost = false;
    for (; *text && *before; text++) {
        if (*text == '?' && (unsigned char)*before >= 0x80) {
            has_lost = true;
            do {
                before++;
            } while (((unsigned char)*before & 0xc0) == 0x80);
        } else if (*text != *before++) {
            return false;
        }
    }
    return has_lost && !*text && !*before;
}

static void letters_check(struct ctl_csv *csv, json_t *person, const json_t *present)
{
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        const char *field = wp_profile_fields[i];
        const char *before = wp_json_text(present, field);
        if (has_lost_letters(wp_json_text(person, field), before)) {
            ctl_csv_cell_skipped(csv,
                "keeping the %s \"%s\", which has lost letters here; save the file as UTF-8", field, before);
            json_object_del(person, field);
        }
    }
}

static void punctuation_drop(const char *team, char ret_bare[WP_NAME_SIZE_MAX + 1])
{
    for (; *team; team++) {
        if (isalnum((unsigned char)*team)) {
            *ret_bare++ = *team;
        }
    }
    *ret_bare = '\0';
}

/* Whether the name's words, as in "icu nights", are all teams themselves. */
static bool is_list(const json_t *known, const char *team)
{
    for (const char *word = team; *word; word += *word == '-') {
        size_t size = strcspn(word, "-");
        if (!json_object_getn(known, word, size)) {
            return false;
        }
        word += size;
    }
    return true;
}

/* Returns, as a new string, the team that `text` means. `team` is the name that was made from it. */
static json_t *team_resolve(struct ctl_csv *csv, json_t *known, const char *team, const char *text)
{
    char bare[WP_NAME_SIZE_MAX + 1];
    char other[WP_NAME_SIZE_MAX + 1];
    if (json_object_get(known, team)) {
        return json_string(team);
    }
    punctuation_drop(team, bare);
    for (void *at = json_object_iter(known); at; at = json_object_iter_next(known, at)) {
        punctuation_drop(json_object_iter_key(at), other);
        if (strcmp(bare, other) == 0) {
            ctl_csv_warning(csv, "\"%s\" is taken as the team %s", text, json_object_iter_key(at));
            return json_string(json_object_iter_key(at));
        }
    }
    if (is_list(known, team)) {
        ctl_csv_problem(csv,
            "\"%s\" seems to be several teams; separate them with commas, or write %s for one", text, team);
    } else {
        ctl_csv_warning(csv, "\"%s\" becomes the new team %s", text, team);
    }
    return json_string(team);
}

/* `phones` has the number that earlier rows gave each team. */
static void team_phones_check(
    struct ctl_csv *csv, const json_t *person, const json_t *teams, const json_t *resolved, json_t *phones)
{
    const json_t *rows = json_object_get(person, "team_phones");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        json_t *meant = json_object_get(resolved, wp_json_string(row, "team"));
        if (meant && json_object_get(json_object_get(person, "teams"), json_string_value(meant))) {
            json_object_set(row, "team", meant);
        }
        const char *team = wp_json_string(row, "team");
        csv->line = (unsigned)wp_json_number(row, "line");
        if (!csv->literal) {
            phone_check(csv, row, json_object_get(teams, team));
        }
        json_t *phone = json_object_get(row, "phone");
        const json_t *earlier = json_object_get(phones, team);
        if (phone && earlier && !json_equal(phone, earlier)) {
            ctl_csv_cell_skipped(csv,
                "ignoring the team phone \"%s\", which differs from that of an earlier row of %s",
                json_string_value(phone), team);
            json_object_del(row, "phone");
        } else if (phone) {
            json_object_set(phones, team, phone);
        }
    }
}

static void teams_resolve(struct ctl_csv *csv, json_t *person, json_t *known, json_t *resolved)
{
    json_t *teams = json_object();
    const char *team;
    json_t *text;
    json_object_foreach(json_object_get(person, "teams"), team, text)
    {
        if (json_is_string(text) && !json_object_get(resolved, team)) {
            json_object_set_new(resolved, team, team_resolve(csv, known, team, json_string_value(text)));
        }
        json_object_set_new(teams, json_is_string(text) ? wp_json_string(resolved, team) : team, json_true());
    }
    json_object_set_new(person, "teams", teams);
}

bool ctl_staff_warn_taken(const json_t *person, const json_t *present)
{
    const char *name = wp_json_text(person, "name");
    const char *before = wp_json_text(present, "name");
    if (wp_json_number(present, "devices") == 0 || !name[0] || !before[0] || strcmp(name, before) == 0 ||
        ctl_names_agree(name, before)) {
        return false;
    }
    ctl_fail(CTL_OK,
        "line %lld: skipping \"%s\", because the username %s belongs to \"%s\", who has a device. "
        "Choose another username or, if the name has changed, run user import with --rename",
        (long long)wp_json_number(person, "line"), name, wp_json_string(person, "user"), before);
    return true;
}

void ctl_staff_check(struct ctl_csv *csv, json_t *people, json_t *users, json_t *teams)
{
    struct numbers numbers = {.users = json_object()};
    json_t *known = json_copy(teams); /* With those that the file names exactly. */
    json_t *resolved = json_object();
    json_t *phones = json_object();
    const char *name;
    json_t *row;
    json_t *person;
    size_t i;
    json_object_foreach(users, name, row)
    {
        number_note(&numbers, row, true);
    }
    json_array_foreach(people, i, person)
    {
        number_note(&numbers, person, false);
        json_object_foreach(json_object_get(person, "teams"), name, row)
        {
            if (json_is_true(row)) {
                json_object_set(known, name, row);
            }
        }
    }
    json_array_foreach(people, i, person)
    {
        const json_t *present = json_object_get(users, wp_json_string(person, "user"));
        csv->line = (unsigned)wp_json_number(person, "line");
        if (!csv->literal && present) {
            phone_check(csv, person, present);
            letters_check(csv, person, present);
        } else if (!csv->literal) {
            number_check(csv, &numbers, person);
        }
        teams_resolve(csv, person, known, resolved);
        team_phones_check(csv, person, teams, resolved, phones);
    }
    json_decref(numbers.users);
    json_decref(known);
    json_decref(resolved);
    json_decref(phones);
}
