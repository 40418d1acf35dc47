/* What the cells of a list of aliases mean. Many aliases are numbers, which a spreadsheet may have changed: a
 * page for the true number would then go to the fallback, or to somebody else. */
#include "ctl/import/alias_file.h"

#include <string.h>

#include "base/json.h"
#include "ctl/csv/filler.h"
#include "proto/address.h"
#include "proto/alias.h"

#define DIGITS "0123456789"
#define NUMBER DIGITS "+-"
#define SEPARATORS " /,;&\n"
#define BLEEPS "bleep", "beeper", "bleep number", "bleep no", "bleep #"

enum column { COLUMN_ALIAS, COLUMN_TARGET, COLUMN_NAMED, COLUMN_BLEEP, COLUMN_COUNT };

static const struct ctl_csv_column columns[COLUMN_COUNT] = {
    [COLUMN_ALIAS].headings = {"alias", "aliases", "pager", "pager number", "pager no", "pager id", "pager #",
        BLEEPS},
    [COLUMN_TARGET] = {{"target", "recipient", "user", "username"}, false},
    [COLUMN_NAMED] = {{"alias", "aliases"}, true},
    [COLUMN_BLEEP] = {{BLEEPS}, true},
};

/* Removes what keeps a spreadsheet from taking the cell for a number: '0123 or ="0123". */
static char *guard_remove(char *cell)
{
    size_t size = strlen(cell);
    if (size > 3 && strncmp(cell, "=\"", 2) == 0 && cell[size - 1] == '"') {
        cell[size - 1] = '\0';
        return cell + 2;
    }
    return cell + (cell[0] == '\'' && strspn(cell + 1, DIGITS "+") > 0);
}

/* Whether it is like 4711.0 or 5.55123E+09. */
static bool is_mangled_number(const char *cell)
{
    size_t whole = strspn(cell, DIGITS);
    bool has_point = cell[whole] == '.' || cell[whole] == ',';
    const char *fraction = cell + whole + has_point;
    const char *rest = fraction + strspn(fraction, DIGITS);
    if (whole == 1 && (rest[0] == 'E' || rest[0] == 'e') && rest[1] == '+') {
        return rest[2] && !rest[2 + strspn(rest + 2, DIGITS)];
    }
    return whole > 0 && has_point && fraction[0] && !fraction[strspn(fraction, "0")];
}

static bool is_missing(const struct ctl_csv *csv, const char *cell)
{
    return !cell[0] || (!csv->literal && ctl_placeholder_of(cell) == CTL_PLACEHOLDER_SURE);
}

static bool alias_check(struct ctl_csv *csv, const char *alias)
{
    const char *problem = wp_alias_problem(alias);
    if (is_missing(csv, alias)) {
        ctl_csv_problem(csv, "the alias is missing%s", alias[0] ? "; if that is one, use --literal" : "");
    } else if (problem) {
        ctl_csv_problem(csv, "the alias \"%s\" %s", ctl_csv_shown(alias), problem);
    } else if (!csv->literal && is_mangled_number(alias)) {
        ctl_csv_problem(csv,
            "a spreadsheet seems to have changed the alias \"%s\"; format its column as text, or use "
            "--literal",
            alias);
    } else {
        return true;
    }
    return false;
}

static void alias_add(struct ctl_csv *csv, const char *alias, char *target, json_t *rows)
{
    char canonical[WP_ALIAS_SIZE];
    if (!alias_check(csv, alias) || !wp_alias_canonical(wp_text_slice(alias), canonical)) {
        return;
    }
    if (is_missing(csv, target)) {
        ctl_csv_warning(csv, "skipping the alias \"%s\", which has no target", alias);
        return;
    }
    wp_address_lower(target);
    const json_t *before = json_object_get(rows, canonical);
    if (!wp_address_valid(wp_address_parse_chat(target).name)) {
        ctl_csv_problem(
            csv, "\"%s\" is not a valid target: give a username, #team or %%role", ctl_csv_shown(target));
    } else if (!before) {
        json_object_set_new(rows, canonical,
            json_pack("{s:s, s:s, s:I}", "alias", alias, "target", target, "line", (json_int_t)csv->line));
    } else if (!wp_json_is(before, "target", target)) {
        ctl_csv_problem(csv, "the alias \"%s\" is already on line %lld, with another target", alias,
            (long long)wp_json_number(before, "line"));
    }
}

/* Whether it is like "4711 / 4712": numbers of one length, with a blank at each separator. The beds 412/413
 * and the telephone number 030 / 123456 are single aliases. */
static bool is_list(const char *cell)
{
    size_t size = strspn(cell, NUMBER);
    const char *at = cell + size;
    while (size >= 3 && strcspn(at, NUMBER) > strspn(at, " ") && strcspn(at, " \n") < strcspn(at, NUMBER) &&
           strspn(at, SEPARATORS) == strcspn(at, NUMBER) &&
           strspn(at + strspn(at, SEPARATORS), NUMBER) == size) {
        at += strspn(at, SEPARATORS) + size;
    }
    return !*at && at > cell + size;
}

static void cell_parse(struct ctl_csv *csv, char *cell, char *target, json_t *rows)
{
    char *alias = csv->literal ? cell : guard_remove(cell);
    if (csv->literal || !is_list(alias)) {
        if (!csv->literal && (strstr(alias, " / ") || strstr(alias, " or ")) && strpbrk(alias, DIGITS)) {
            ctl_csv_warning(
                csv, "\"%s\" is one alias; if it is several, give each a row", ctl_csv_shown(alias));
        }
        alias_add(csv, alias, target, rows);
        return;
    }
    ctl_csv_warning(
        csv, "reading \"%s\" as several aliases; --literal keeps it as one", ctl_csv_shown(alias));
    char *rest = NULL;
    for (char *at = strtok_r(alias, SEPARATORS, &rest); at; at = strtok_r(NULL, SEPARATORS, &rest)) {
        alias_add(csv, at, target, rows);
    }
}

/* A file without a column "alias" may have both "pager" and "bleep". A column read twice has one cell. */
static void row_parse(struct ctl_csv *csv, char *const *cells, void *context)
{
    bool has_second = cells[COLUMN_ALIAS] != cells[COLUMN_NAMED] &&
                      cells[COLUMN_ALIAS] != cells[COLUMN_BLEEP] && !is_missing(csv, cells[COLUMN_BLEEP]);
    if (!has_second || !is_missing(csv, cells[COLUMN_ALIAS])) {
        cell_parse(csv, cells[COLUMN_ALIAS], cells[COLUMN_TARGET], context);
    }
    if (has_second) {
        cell_parse(csv, cells[COLUMN_BLEEP], cells[COLUMN_TARGET], context);
    }
}

json_t *ctl_alias_file_parse(struct ctl_csv *csv, const char *text, size_t size)
{
    static const struct ctl_csv_format format = {columns, COLUMN_COUNT, row_parse, NULL, NULL};
    json_t *rows = json_object();
    ctl_csv_parse(csv, &format, text, size, rows);
    if (!csv->problems && json_object_size(rows) == 0) {
        csv->line = 0;
        ctl_csv_problem(
            csv, "no row has both an alias and a target; the headings must be \"alias\" and \"target\"");
    }
    return rows;
}
