/* Why this file exists: the chains for people: one list, oldest first, a line for each thing that was done,
 * in the words of the verb that did it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/goal.h"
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

/* A request as the verb that makes it. `parts`: names in the path of the object, "alice/devices/phone/lock"
 * has four. "POST /v1/provision" and "POST /v1/gateway-list" have no row, because release 0.2.0 gave
 * them to programs under those names. */
static const struct wording {
    const char *action;
    const char *second; /* of the names, or the only one; NULL: any */
    int parts;
    const char *what; /* with a blank at its end: and the fourth name, or else the member */
} wordings[] = {
    {"POST /v1/users", NULL, 0, "user add"},
    {"POST /v1/users", "devices", 2, "device add"},
    {"DELETE /v1/users", "devices", 3, "device remove"},
    {"POST /v1/users", "devices", 4, "device "},
    {"POST /v1/users", "grants", 2, "enrol"},
    {"POST /v1/users", "profile", 2, "user set"},
    {"POST /v1/devices", NULL, 1, "all devices"},
    {"POST /v1/profiles", NULL, 0, "user import"},
    {"POST /v1/users", "rules", 2, "user limit"},
    {"POST /v1/users", "watch", 2, "user watch"},
    {"POST /v1/aliases", NULL, 0, "alias change"},
    {"POST /v1/rings", NULL, 0, "ring change"},
    {"POST /v1/rings", "test", 1, "ring test"},
    {"POST /v1/report", NULL, 0, "report"},
    {"POST /v1/users", "deactivate", 2, "user deactivate"},
    {"POST /v1/users", "reuse", 2, "user reuse"},
    {"POST /v1/users", "cover", 2, "user cover"},
    {"POST /v1/teams", "cover", 2, "team cover"},
    {"POST /v1/messages", NULL, 0, "message search "},
    {"POST /v1/teams", "senders", 2, "team senders"},
    {"POST /v1/teams", "name", 2, "team name"},
    {"POST /v1/teams", "phone", 2, "team phone"},
    {"POST /v1/teams", NULL, 0, "team add"},
    {"DELETE /v1/teams", NULL, 1, "team remove"},
    {"POST /v1/teams", "members", 2, "team member "},
    {"POST /v1/roles", NULL, 0, "role add"},
    {"DELETE /v1/roles", NULL, 1, "role remove"},
    {"POST /v1/roles", "profile", 2, "role set"},
    {"POST /v1/roles", "eligible", 2, "role eligible"},
    {"POST /v1/roles", "steps", 2, "role escalate"},
    {"POST /v1/roles", "shifts", 2, "role schedule"},
    {"POST /v1/roles", "overrides", 2, "role assign"},
    {"DELETE /v1/roles", "overrides", 3, "role unassign"},
    {"POST /v1/backups", NULL, 0, "backup create"},
    {"POST /v1/backups", NULL, 1, "backup"},
    {"POST /v1/policies", NULL, 1, "policy set"},
    {"POST /v1/nodes", NULL, 0, "node add"},
    {"POST /v1/nodes", "drain", 2, "node drain"},
    {"POST /v1/nodes", "revive", 2, "node revive"},
    {"POST /v1/nodes", "remove", 2, "node remove"},
    {"POST /v1/nodes", "replace", 2, "node replace"},
    {"POST /v1/gateways", NULL, 0, "gateway add"},
    {"POST /v1/gateways", "revoke", 2, "gateway revoke"},
    {"POST /v1/shards", "move", 2, "shard move"},
    {"POST /v1/shards", "transfer", 2, "shard transfer"},
    {"POST /v1/cluster", NULL, 1, "cluster"},
    {"DELETE /v1/users", "grants", 2, "user void-links"},
    {"POST /v1/users", "suspend", 2, "user suspend"},
    {"POST /v1/users", "resume", 2, "user resume"},
    {"POST /v1/users", "expire", 2, "user expire"},
    {"POST /v1/users", "directory", 2, "directory link"},
    {"POST /v1/teams", "directory", 2, "directory link team"},
    {"POST /v1/directory", "links", 1, "directory sync"},
    {"POST /v1/directory", "status", 1, "directory status"},
    {"POST /v1/schedules", "status", 1, "role sync status"},
    {"POST /v1/messages", "close", 2, "message close"},
    {"POST /v1/messages", "close", 1, "message close"},
    {"POST /v1/issuers", "revoke", 1, "ca revoke"},
    {"enrol", NULL, 2, "enrol"},
};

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

void ctl_audit_words_put(json_t *row)
{
    struct object object;
    const char *action = json_string_value(json_object_get(row, "action"));
    object_split(&object, json_string_value(json_object_get(row, "object")));
    json_object_set(row, "what", json_object_get(row, "action"));
    json_object_set(row, "of", json_object_get(row, "object"));
    for (size_t i = 0; i < sizeof wordings / sizeof wordings[0]; i++) {
        const struct wording *wording = &wordings[i];
        bool nameless = wording->second && wording->parts == 1;
        if (strcmp(wording->action, action) != 0 || wording->parts != object.count ||
            (wording->second && strcmp(wording->second, object.names[nameless ? 0 : 1]) != 0)) {
            continue;
        }
        const char *more = wording->what[strlen(wording->what) - 1] != ' ' ? ""
                           : object.count == 4                             ? object.names[3]
                                                                           : object.member;
        const char *of[] = {nameless ? "" : object.names[0],
            wording->second ? object.names[2] : object.names[1], object.value};
        json_object_set_new(row, "what", json_sprintf("%s%s", wording->what, more));
        if (strchr(object.value, '=')) { /* Several members are shown with their names. */
            json_object_set_new(row, "of", json_sprintf("%s %s=%s", of[0], object.member, object.value));
            return;
        }
        json_object_set_new(row, "of",
            json_sprintf("%s%s%s%s%s", of[0], of[0][0] && of[1][0] ? "/" : "", of[1],
                of[0][0] && of[2][0] ? "/" : "", of[2]));
        return;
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
        ctl_audit_show},
    {0},
};
