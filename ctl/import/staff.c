/* What the cells of a staff list mean. Several rows of one person are merged. A word that is both a
 * placeholder and a name is judged by the rest of its row. */
#include "ctl/import/staff.h"

#include <string.h>
#include <strings.h>

#include "base/json.h"
#include "base/try.h"
#include "ctl/csv/filler.h"
#include "ctl/import/full_name.h"
#include "ctl/import/names.h"
#include "ctl/ring/target.h"
#include "ctl/schedule/advice.h"
#include "ctl/schedule/words.h"
#include "proto/phone.h"
#include "proto/search.h"

/* The profile's fields keep their own order. */
enum column {
    COLUMN_USER,
    COLUMN_SURNAME,
    COLUMN_PROFILE,
    COLUMN_TEAMS = COLUMN_PROFILE + WP_PROFILE_FIELDS,
    COLUMN_TEAM_PHONE,
    COLUMN_ENABLED,
    COLUMN_DISABLED,
    COLUMN_STATUS,
    COLUMN_RING,
    COLUMN_COUNT = COLUMN_RING + WP_RING_CHANNELS
};

static const struct ctl_column_meaning meanings[COLUMN_COUNT] = {
    [COLUMN_USER] = {"user", "the username", .is_required = true},
    [COLUMN_PROFILE + WP_PROFILE_NAME] = {"name", "the display name, or a part that precedes the surname",
        .may_repeat = true},
    [COLUMN_SURNAME] = {"surname", "the last part of the name", .may_repeat = true},
    [COLUMN_PROFILE + WP_PROFILE_TITLE] = {.word = "title", .says = "the job title"},
    [COLUMN_PROFILE + WP_PROFILE_DEPARTMENT] = {.word = "department", .says = "the department"},
    [COLUMN_PROFILE + WP_PROFILE_PHONE] = {.word = "phone", .says = "the number that colleagues see"},
    [COLUMN_TEAMS] = {"teams", "teams that the person joins", .may_repeat = true},
    [COLUMN_TEAM_PHONE] = {.word = "team phone", .says = "the number of the row's team"},
    [COLUMN_ENABLED] = {.word = "enabled", .says = "no or false skips the row"},
    [COLUMN_DISABLED] = {.word = "disabled", .says = "yes or true skips the row"},
    [COLUMN_STATUS] = {.word = "status", .says = "a word such as terminated skips the row"},
    [COLUMN_RING + WP_RING_CALL] = {.word = "ring call", .says = "the number that Wardpost may call"},
    [COLUMN_RING + WP_RING_TEXT] = {.word = "ring text",
        .says = "the number or pager that Wardpost may text"},
};

static const struct ctl_csv_column headings[COLUMN_COUNT] = {
    [COLUMN_USER] = {{"user", "username", "user name"}, false},
    [COLUMN_PROFILE + WP_PROFILE_NAME] = {{"name"}, false},
    [COLUMN_PROFILE + WP_PROFILE_TITLE] = {{"title"}, false},
    [COLUMN_PROFILE + WP_PROFILE_DEPARTMENT] = {{"department"}, false},
    [COLUMN_PROFILE + WP_PROFILE_PHONE] = {{"phone", "telephone", "phone number", "telephone number"}, true},
    [COLUMN_TEAMS] = {{"teams", "team"}, false},
    [COLUMN_TEAM_PHONE] = {{"team phone", "team telephone"}, true},
    [COLUMN_ENABLED] = {{"enabled", "account enabled", "is enabled", "active", "is active"}, true},
    [COLUMN_DISABLED] = {{"disabled", "account disabled", "is disabled", "inactive"}, true},
    [COLUMN_STATUS] = {{"account status", "employment status", "status"}, true},
    /* These have no synonyms: a column such as "mobile" does not say that its numbers may be rung. */
    [COLUMN_RING + WP_RING_CALL] = {{"ring call"}, false},
    [COLUMN_RING + WP_RING_TEXT] = {{"ring text"}, false},
};

struct staff {
    json_t *people; /* By username, in the order of the file. */
    struct ctl_full_names names;
    json_t *states; /* The set of unknown values under a heading such as "status" that were reported. */
    bool described; /* A row so far had a name. */
};

static enum ctl_placeholder placeholder_of(const struct ctl_csv *csv, const char *cell)
{
    return csv->literal ? CTL_PLACEHOLDER_NONE : ctl_placeholder_of(cell);
}

/* R writes NA for a missing value. As a title, it is a nursing assistant. */
static bool is_missing(const struct ctl_csv *csv, const char *cell)
{
    return placeholder_of(csv, cell) == CTL_PLACEHOLDER_SURE || (!csv->literal && strcmp(cell, "NA") == 0);
}

/* Whether the username begins a word of the name, or is its initials. */
static bool comes_from(const char *user, const char *name)
{
    struct wp_search_query words;
    char initials[WP_SEARCH_WORDS_MAX + 1] = "";
    wp_search_query_parse(name, &words);
    for (unsigned i = 0; i < words.word_count; i++) {
        initials[i] = words.words[words.word_at[i]];
        if (strncasecmp(words.words + words.word_at[i], user, strlen(user)) == 0) {
            return true;
        }
    }
    return strcasecmp(initials, user) == 0;
}

/* Returns whether the cell is a username, and lowers its case. */
static bool user_check(struct ctl_csv *csv, char *user, const char *name)
{
    bool explained = placeholder_of(csv, user) && !is_missing(csv, name) && comes_from(user, name);
    if (!user[0]) {
        ctl_csv_problem(csv, "the user is missing");
        return false;
    }
    if (is_missing(csv, user) && !explained) {
        ctl_csv_problem(csv,
            "the user is missing: \"%s\" is a placeholder; if it is a username, use --literal",
            ctl_csv_shown(user));
        return false;
    }
    if (placeholder_of(csv, user) && (!explained || placeholder_of(csv, name))) {
        ctl_csv_warning(csv, "taking \"%s\" as a username, although it may be a placeholder", user);
    }
    wp_address_lower(user);
    if (!ctl_username_valid(user)) {
        ctl_csv_problem(csv, "\"%s\" is not a valid username: use 1 to 64 characters from a-z 0-9 . _ -",
            ctl_csv_shown(user));
    }
    return ctl_username_valid(user);
}

static void field_parse(struct ctl_csv *csv, struct ctl_columns *columns, json_t *person,
    enum wp_profile_field field, const char *cell)
{
    const char *member = wp_profile_fields[field];
    const char *before = wp_json_string(person, member);
    bool phone = field == WP_PROFILE_PHONE;
    cell += phone && cell[0] == '\''; /* This keeps a spreadsheet from taking it for a number. */
    struct wp_phone number;
    const char *problem = wp_phone_field_read(field, &cell, &number);
    bool differs = before && strcmp(before, cell) != 0;
    if (placeholder_of(csv, cell) == CTL_PLACEHOLDER_SURE) {
        ctl_csv_emptied(csv, cell);
    } else if (phone && (problem || differs)) {
        /* Files were imported with such a column before it had a meaning, so it never stops an import. */
        ctl_csv_cell_skipped(csv, "ignoring the phone \"%s\", which %s", ctl_csv_shown(cell),
            problem ? problem : "differs from that of the person's earlier row");
    } else if (problem) {
        ctl_csv_problem(csv, "the %s %s", member, problem);
    } else if (differs) {
        json_t *question = ctl_question_new("user \"%s\" is already on line %lld, with another %s",
            wp_json_string(person, "user"), (long long)wp_json_number(person, "line"), member);
        if (field != WP_PROFILE_NAME) { /* A person may have two jobs, but two names are two people. */
            ctl_columns_offer(
                columns, question, ctl_columns_find(columns, COLUMN_PROFILE + field), CTL_COLUMN_IGNORED);
        }
        ctl_columns_ask(columns, csv, question);
    } else if (!before) {
        json_object_set_new(person, member, json_string(cell));
        if (placeholder_of(csv, cell)) {
            ctl_csv_warning(csv, "taking \"%s\" as the %s, although it may be a placeholder", cell, member);
        }
    }
}

/* A leading "#" says that the word is a team. */
static void team_parse(struct ctl_csv *csv, json_t *teams, const char *typed)
{
    const char *text = wp_address_skip_sigil(typed, WP_ADDRESS_TEAM);
    char team[WP_NAME_SIZE_MAX + 1];
    bool valid = ctl_team_name_make(text, team);
    if (is_missing(csv, typed) || (!csv->literal && strcasecmp(typed, "null") == 0)) {
        ctl_csv_emptied(csv, typed);
    } else if (valid) {
        json_object_set_new(teams, team, strcasecmp(team, text) == 0 ? json_true() : json_string(text));
        if (placeholder_of(csv, typed)) {
            ctl_csv_warning(csv, "taking \"%s\" as a team, although it may be a placeholder", typed);
        }
    } else if (text[0]) {
        ctl_csv_problem(csv,
            "\"%s\" is not a valid team name: use up to 64 Latin letters and digits, and separate teams with "
            "commas or semicolons",
            ctl_csv_shown(text));
    }
}

/* `teams` are those of the row. Like a person's number, this one never stops an import. */
static void team_phone_parse(struct ctl_csv *csv, json_t *person, json_t *teams, const char *cell)
{
    cell += cell[0] == '\'';
    struct wp_phone number;
    const char *problem = wp_phone_field_read(WP_PROFILE_PHONE, &cell, &number);
    if (placeholder_of(csv, cell) == CTL_PLACEHOLDER_SURE) {
        ctl_csv_emptied(csv, cell);
    } else if (problem || json_object_size(teams) != 1) {
        ctl_csv_cell_skipped(csv, "ignoring the team phone \"%s\", which %s", ctl_csv_shown(cell),
            problem ? problem : "needs a row with exactly one team");
    } else if (cell[0]) {
        if (!json_object_get(person, "team_phones")) {
            json_object_set_new(person, "team_phones", json_array());
        }
        json_array_append_new(json_object_get(person, "team_phones"),
            json_pack("{s:s, s:s, s:I}", "team", json_object_iter_key(json_object_iter(teams)), "phone", cell,
                "line", (json_int_t)csv->line));
    }
}

static void ring_parse(struct ctl_csv *csv, json_t *person, Wp__RingChannel channel, const char *cell)
{
    const char *word = wp_ring_channel_word(channel);
    const char *before = wp_json_string(person, word);
    char target[WP_RING_TARGET_SIZE];
    const char *problem = ctl_ring_target_read(channel, cell, target);
    if (placeholder_of(csv, cell)) {
        ctl_csv_emptied(csv, cell);
    } else if (problem) {
        ctl_csv_cell_skipped(
            csv, "ignoring the ring %s \"%s\", which %s", word, ctl_csv_shown(cell), problem);
    } else if (before && strcmp(before, target) != 0) {
        ctl_csv_cell_skipped(
            csv, "the ring %s differs from that of the person's earlier row; ignoring both", word);
        json_object_set_new(person, word, json_null());
    } else if (!json_object_get(person, word)) {
        json_object_set_new(person, word, json_string(target));
    }
}

static bool is_disabled(char *const *cells)
{
    const char *gone = "disabled inactive deactivated terminated left leaver";
    return ctl_words_all(cells[COLUMN_ENABLED], "false no n 0 falsch nein") ||
           ctl_words_all(cells[COLUMN_DISABLED], "true yes y 1 wahr ja") ||
           ctl_words_all(cells[COLUMN_ENABLED], gone) || ctl_words_all(cells[COLUMN_STATUS], gone);
}

/* The operator has said that the column decides who is skipped, so each value that does not is reported. */
static void states_check(struct staff *staff, struct ctl_csv *csv)
{
    static const char *const active[COLUMN_COUNT] = {
        [COLUMN_ENABLED] = "true yes y 1 wahr ja active enabled",
        [COLUMN_DISABLED] = "false no n 0 falsch nein active enabled",
        [COLUMN_STATUS] = "active enabled current employed aktiv",
    };
    const struct ctl_columns *columns = staff->names.columns;
    for (unsigned i = 0; i < columns->count; i++) {
        const struct ctl_list_column *column = &columns->all[i];
        const char *cell = ctl_csv_shown(csv->cells[i]);
        if (!column->is_stated || column->meaning >= COLUMN_COUNT || !active[column->meaning] || !cell[0] ||
            is_missing(csv, cell) || ctl_words_all(cell, active[column->meaning]) ||
            json_object_get(staff->states, cell)) {
            continue;
        }
        json_object_set_new(staff->states, cell, json_true());
        ctl_csv_warning(csv,
            "taking every row with \"%s\" under \"%s\" as active; if these people have left, remove the rows "
            "or write \"%s\" there",
            cell, column->label, column->meaning == COLUMN_DISABLED ? "yes" : "inactive");
    }
}

/* Returns the new set of the row's teams. */
static json_t *teams_parse(struct ctl_csv *csv, const struct ctl_columns *columns)
{
    json_t *teams = json_object();
    for (unsigned i = 0; i < columns->count; i++) {
        char *list = columns->all[i].meaning == COLUMN_TEAMS ? csv->cells[i] : NULL;
        for (char *typed; (typed = strsep(&list, ",;|\n"));) {
            wp_profile_text_tidy(typed);
            team_parse(csv, teams, typed);
        }
    }
    return teams;
}

static void row_parse(struct ctl_csv *csv, char *const *cells, void *context)
{
    struct staff *staff = context;
    char *user = cells[COLUMN_USER];
    char name[CTL_FULL_NAME_SIZE];
    bool capital = user[0] >= 'A' && user[0] <= 'Z';
    if (!csv->literal && is_disabled(cells)) {
        ctl_csv_cell_skipped(csv,
            "skipping \"%s\", whose account is disabled; to remove an existing user, run user deactivate",
            ctl_csv_shown(user));
        return;
    }
    if (!csv->literal) {
        states_check(staff, csv);
    }
    ctl_full_name_read(&staff->names, csv, user, name);
    if (!user_check(csv, user, name)) {
        return;
    }
    json_t *person = json_object_get(staff->people, user);
    bool is_new = !person;
    if (is_new) {
        person = json_pack("{s:s, s:I, s:{}}", "user", user, "line", (json_int_t)csv->line, "teams");
        json_object_set_new(staff->people, user, person);
    }
    bool bare = !cells[COLUMN_TEAMS][0];
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        const char *cell = i == WP_PROFILE_NAME ? name : cells[COLUMN_PROFILE + i];
        if (cell[0]) {
            field_parse(csv, staff->names.columns, person, (enum wp_profile_field)i, cell);
            bare = false;
        }
    }
    for (Wp__RingChannel channel = 0; channel < WP_RING_CHANNELS; channel++) {
        if (cells[COLUMN_RING + channel][0]) {
            ring_parse(csv, person, channel, cells[COLUMN_RING + channel]);
            bare = false;
        }
    }
    if (is_new && bare && capital && staff->described && !csv->literal) {
        ctl_csv_warning(csv, "taking \"%s\" as a username, although it may be a caption", user);
    }
    staff->described = staff->described || name[0];
    json_t *teams = teams_parse(csv, staff->names.columns);
    if (cells[COLUMN_TEAM_PHONE][0]) {
        team_phone_parse(csv, person, teams, cells[COLUMN_TEAM_PHONE]);
    }
    json_object_update_new(json_object_get(person, "teams"), teams);
}

/* A surname as the first part of a name, or the reverse, would turn the name around. */
static bool meaning_fits(const char *heading, unsigned meaning)
{
    if (meaning == COLUMN_SURNAME) {
        return !ctl_heading_is_first_name(heading);
    }
    return meaning != COLUMN_PROFILE + WP_PROFILE_NAME || !ctl_heading_is_surname(heading);
}

static const struct ctl_list_kind kind = {.meanings = meanings,
    .headings = headings,
    .count = COLUMN_COUNT,
    .row = row_parse,
    .fits = meaning_fits,
    .example = "Login=user, First name=name, Last name=surname, *=ignore"};

json_t *ctl_staff_parse(struct ctl_csv *csv, struct ctl_columns *columns, const char *text, size_t size)
{
    struct staff staff = {.people = json_object(),
        .states = json_object(),
        .names = {.columns = columns, .name = COLUMN_PROFILE + WP_PROFILE_NAME, .surname = COLUMN_SURNAME}};
    json_t *people = json_array();
    ctl_columns_parse(columns, &kind, csv, text, size, &staff);
    ctl_full_names_finish(&staff.names, csv);
    for (void *at = json_object_iter(staff.people); at; at = json_object_iter_next(staff.people, at)) {
        json_array_append(people, json_object_iter_value(at));
    }
    json_decref(staff.people);
    json_decref(staff.states);
    return people;
}

int ctl_staff_read(const struct ctl_arguments *arguments, json_t **ret_people, json_t **ret_columns)
{
    struct wp_input input = {0};
    WP_TRY(ctl_columns_layout_check(&kind, arguments->layout));
    WP_TRY(ctl_csv_load(arguments->name, arguments->encoding, &input));
    struct ctl_columns columns = {.layout = arguments->layout};
    struct ctl_csv csv = {.literal = arguments->literal};
    json_t *people = ctl_staff_parse(&csv, &columns, input.text, input.size);
    wp_input_free(&input);
    int status = ctl_columns_finish(&columns, &csv, arguments->name);
    if (status) {
        json_decref(people);
        return status;
    }
    *ret_people = people;
    if (ret_columns) {
        *ret_columns = ctl_columns_describe(&columns);
    }
    return CTL_OK;
}
