/* Why this file exists: the chains for people: one list, oldest first, a line for each thing that was done,
 * in the words of the verb that did it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/cluster/goal.h"
#include "ctl/cli/verbs.h"
#include "ctl/verbs/audit.h"
#include "proto/audit.h"

static bool is_asked(const json_t *row)
{
    return ctl_text_is(row, "outcome", WP_AUDIT_ASKED);
}

static bool same_request(const json_t *a, const json_t *b)
{
    static const char *const members[] = {"shard", "actor", "action", "object"};
    bool same = true;
    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
        same = same && json_equal(json_object_get(a, members[i]), json_object_get(b, members[i]));
    }
    return same;
}

/* A request is recorded before it is carried out, and again with its outcome, which says all. `open` has the
 * places in `rows` of those without outcome so far; the place of the one that ended is emptied. */
static void asked_end(json_t **rows, const json_t *outcome, size_t *open, size_t *open_count)
{
    for (size_t i = *open_count; i > 0; i--) {
        if (same_request(rows[open[i - 1]], outcome)) {
            rows[open[i - 1]] = NULL;
            memmove(&open[i - 1], &open[i], (*open_count - i) * sizeof *open);
            --*open_count;
            return;
        }
    }
}

static int time_compare(const void *a, const void *b)
{
    json_int_t left = json_integer_value(json_object_get(*(json_t *const *)a, "time_ms"));
    json_int_t right = json_integer_value(json_object_get(*(json_t *const *)b, "time_ms"));
    return (left > right) - (left < right);
}

/* The records of all chains as one list, oldest first. */
static json_t *lines_of(const json_t *records)
{
    size_t count = json_array_size(records), open_count = 0, left = 0;
    json_t **rows = calloc(count + 1, sizeof *rows), *sorted = json_array();
    size_t *open = calloc(count + 1, sizeof *open);
    for (size_t i = 0; rows && open && i < count; i++) {
        rows[i] = json_array_get(records, i);
        if (is_asked(rows[i])) {
            open[open_count++] = i;
        } else {
            asked_end(rows, rows[i], open, &open_count);
        }
    }
    for (size_t i = 0; rows && i < count; i++) {
        if (rows[i]) {
            rows[left++] = rows[i];
        }
    }
    if (left > 0) {
        qsort(rows, left, sizeof *rows, time_compare);
    }
    for (size_t i = 0; i < left; i++) {
        json_array_append(sorted, rows[i]);
    }
    free(open);
    free(rows);
    return sorted;
}

/* "icu/members add=ann,bob" in pieces. */
struct object {
    char text[300];
    const char *names[4];
    int count;
    const char *member; /* "add"; the first one */
    const char *value;  /* "ann,bob", and other members */
};

static void object_split(struct object *object, const char *text)
{
    *object = (struct object){.names = {"", "", "", ""}, .member = "", .value = ""};
    snprintf(object->text, sizeof object->text, "%s", text);
    char *equals = strchr(object->text, '='), *save = NULL, *path = object->text;
    if (equals) {
        *equals = '\0';
        char *blank = strrchr(object->text, ' ');
        object->member = blank ? blank + 1 : object->text;
        object->value = equals + 1;
        path = blank ? path : equals; /* to its end: no names */
        if (blank) {
            *blank = '\0';
        }
    }
    for (char *name = strtok_r(path, "/", &save); name && object->count < 4;
        name = strtok_r(NULL, "/", &save)) {
        object->names[object->count++] = name;
    }
}

struct match {
    const struct ctl_wording *wording;
    const char *names[4]; /* What the route's wildcards stand for. */
};

/* A record splits the route: its action is "POST /v1/teams", and its object "icu/members". */
static bool route_match(const char *action, const struct object *object, struct match *match)
{
    if (strncmp(match->wording->route, action, strlen(action)) != 0) {
        return false;
    }
    const char *rest = match->wording->route + strlen(action);
    for (int i = 0, wildcards = 0; i < object->count; i++) {
        const char *name = object->names[i];
        if (rest[0] == '/' && rest[1] == '*') {
            match->names[wildcards++] = name;
            rest += 2;
        } else if (rest[0] == '/' && strncmp(rest + 1, name, strlen(name)) == 0) {
            rest += 1 + strlen(name);
        } else {
            return false;
        }
    }
    return rest[0] == '\0';
}

static struct match wording_find(const char *action, const struct object *object)
{
    struct match best = {0};
    for (const struct ctl_verb *const *table = ctl_verb_tables; *table; table++) {
        for (const struct ctl_verb *verb = *table; verb->words; verb++) {
            for (size_t i = 0; i < CTL_WORDINGS_MAX && verb->audit[i].route; i++) {
                struct match match = {&verb->audit[i], {"", "", "", ""}};
                if (route_match(action, object, &match) &&
                    (!best.wording || strlen(match.wording->route) > strlen(best.wording->route))) {
                    best = match;
                }
            }
        }
    }
    return best;
}

void ctl_audit_words_put(json_t *row)
{
    struct object object;
    const char *action = json_string_value(json_object_get(row, "action"));
    object_split(&object, json_string_value(json_object_get(row, "object")));
    json_object_set(row, "what", json_object_get(row, "action"));
    json_object_set(row, "of", json_object_get(row, "object"));
    struct match match = wording_find(action, &object);
    const struct ctl_wording *wording = match.wording;
    if (wording) {
        const char *more = wording->what[strlen(wording->what) - 1] != ' ' ? ""
                           : object.count == 4                             ? object.names[3]
                                                                           : object.member;
        const char *of[] = {match.names[0], match.names[1], object.value};
        json_object_set_new(row, "what", json_sprintf("%s%s", wording->what, more));
        if (strchr(object.value, '=')) { /* Several members are shown with their names. */
            json_object_set_new(row, "of", json_sprintf("%s %s=%s", of[0], object.member, object.value));
            return;
        }
        json_object_set_new(row, "of",
            json_sprintf("%s%s%s%s%s", of[0], of[0][0] && of[1][0] ? "/" : "", of[1],
                of[0][0] && of[2][0] ? "/" : "", of[2]));
    }
}

static int ctl_audit_show(const struct ctl_arguments *arguments)
{
    static const struct ctl_column columns[] = {{"time_ms", "TIME"}, {"actor", "ACTOR"}, {"what", "ACTION"},
        {"of", "OBJECT"}, {"outcome", "OUTCOME"}, {NULL, NULL}};
    json_t *all;
    int status = ctl_audit_read(arguments, &all);
    if (status) {
        return status;
    }
    json_t *lines = lines_of(json_object_get(all, "records"));
    size_t i;
    json_t *row;
    json_array_foreach(lines, i, row)
    {
        ctl_audit_words_put(row);
    }
    if (arguments->json) {
        ctl_print_json(lines);
    } else {
        ctl_print_table(lines, columns);
    }
    json_decref(lines);
    json_decref(all);
    return CTL_OK;
}

const struct ctl_verb ctl_audit_show_verbs[] = {
    {"audit show", NULL, "show who changed what, oldest first", "wardpostctl audit show", FOR_CLUSTER,
        .run = ctl_audit_show},
    {0},
};
