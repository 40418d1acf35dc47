/* Why this file exists: the users and teams of a shard are listed by the router that leads it; a whole list
 * is put together from all of them.
 *
 * Invariants
 * 1. Every row comes from a router that led the row's shard, and each shard from one router only.
 * 2. A list that lacks shards says so and is no success. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "ctl/access/access.h"
#include "ctl/command.h"
#include "ctl/access/filter.h"
#include "ctl/access/list.h"
#include "proto/address.h"

#define PAGE_COUNT 10000u
#define FORWARDED_COUNT 1000u /* fit into a frame between routers */
#define SEARCH_SIZE_MAX 128u
#define SHARDS_MAX 1024u
#define COMPLETE_TIMEOUT_MS 5000u /* as long as an election may take, several times */

struct kind {
    const char *path;
    const char *rows; /* the answer's member that has them, and what they are called */
    const char *name; /* of a row */
    struct ctl_column columns[16];
};

static const struct kind users = {"/v1/users", "users", "user",
    {{"user", "USER"}, {"devices", "DEVICES"}, {"unusable", "NOT USABLE"}, {"queued", "QUEUED (STAT/URGENT/ROUTINE)"}, {"bytes", "BYTES"},
        {"shard", "SHARD"}, {"created_ms", "CREATED"}, {"state", "STATE"}, {"cover", "COVER"}, {"name", "NAME"},
        {"title", "TITLE"}, {"department", "DEPARTMENT"}, {"phone", "PHONE"}, {"left_ms", "LEFT DIRECTORY"},
        {NULL, NULL}}};
static const struct kind teams = {"/v1/teams", "teams", "team",
    {{"team", "TEAM"}, {"members", "MEMBERS"}, {"epoch", "EPOCH"}, {"shard", "SHARD"},
        {"created_ms", "CREATED"}, {"senders", "SENDERS"}, {"cover", "COVER"}, {"phone", "PHONE"},
        {"name", "NAME"}, {NULL, NULL}}};

struct listing {
    const struct kind *kind;
    const char *after; /* NULL: from the start */
    unsigned limit;    /* of rows; 0: all */
    char filter[3 * SEARCH_SIZE_MAX + 128]; /* query arguments */
    json_t *rows;
    json_int_t matches;
    bool hides_deactivated;
    json_int_t hidden;
    bool more;
    unsigned shards; /* of the cluster; 0 = unknown (one router by its socket) */
    bool covered[SHARDS_MAX + 1];
};

/* --- one router
 * ------------------------------------------------------------------------------------------------ */

/* The router's answer, with the rows of as many pages as the listing wants. WP_E_NOT_LEADER: what it leads
 * changed meanwhile. */
static int pages_get(struct ctl_access *access, unsigned router, const struct listing *listing,
    const char *options, unsigned page_count, json_t **ret_answer)
{
    const struct kind *kind = listing->kind;
    const char *last = listing->after ? listing->after : "";
    json_t *first = NULL;
    int error = WP_OK;
    while (!error && last) {
        char path[768];
        json_t *answer = NULL;
        snprintf(path, sizeof path, "%s?after=%s&limit=%u%s%s%s", kind->path, last,
            listing->limit ? listing->limit : page_count, listing->filter,
            listing->hides_deactivated ? "&hide=deactivated" : "", options);
        error = wp_operator_call_router(
            access->op, router, 0, "GET", path, NULL, &answer, access->text, sizeof access->text);
        if (!error && first && !json_equal(json_object_get(first, "shards"), json_object_get(answer, "shards"))) {
            error = WP_E_NOT_LEADER;
        }
        json_t *page = json_object_get(answer, kind->rows);
        if (first) {
            json_array_extend(json_object_get(first, kind->rows), page);
        }
        first = first ? first : json_incref(answer);
        const json_t *row = json_array_get(page, json_array_size(page) - 1); /* `first` holds it */
        bool more = !listing->limit && json_is_true(json_object_get(answer, "more"));
        last = more ? json_string_value(json_object_get(row, kind->name)) : NULL;
        json_decref(answer);
    }
    *ret_answer = first;
    return error;
}

/* Takes those rows whose shard nobody listed before. */
static void rows_take(struct listing *listing, const json_t *answer)
{
    bool fresh[SHARDS_MAX + 1] = {false};
    size_t i;
    json_t *value;
    json_array_foreach(json_object_get(answer, "shards"), i, value)
    {
        json_int_t shard = json_integer_value(value);
        if (shard >= 1 && shard <= (json_int_t)SHARDS_MAX && !listing->covered[shard]) {
            fresh[shard] = listing->covered[shard] = true;
            listing->matches += json_integer_value(json_array_get(json_object_get(answer, "matches"), i));
            listing->hidden += json_integer_value(json_array_get(json_object_get(answer, "hidden"), i));
        }
    }
    json_array_foreach(json_object_get(answer, listing->kind->rows), i, value)
    {
        json_int_t shard = json_integer_value(json_object_get(value, "shard"));
        if (shard >= 1 && shard <= (json_int_t)SHARDS_MAX && fresh[shard]) {
            json_array_append(listing->rows, value);
        }
    }
    listing->more = listing->more || json_is_true(json_object_get(answer, "more"));
}

static int router_ask(struct ctl_access *access, unsigned router, struct listing *listing, const char *options,
    unsigned page_count)
{
    json_t *answer;
    int error = pages_get(access, router, listing, options, page_count, &answer);
    if (!error) {
        rows_take(listing, answer);
    }
    json_decref(answer);
    return error;
}

/* --- all routers
 * ----------------------------------------------------------------------------------------------- */

static bool complete(const struct listing *listing)
{
    for (unsigned shard = 1; shard <= listing->shards; shard++) {
        if (!listing->covered[shard]) {
            return false;
        }
    }
    return true;
}

/* Asks every router once. The last error, when no router answered at all. */
static int round_do(struct ctl_access *access, struct listing *listing, const char *options)
{
    int last = WP_E_CLOSED;
    bool answered = false;
    for (unsigned i = 0; i < wp_operator_router_count(access->op) && !(listing->shards && complete(listing));
         i++) {
        int error = router_ask(access, i, listing, options, PAGE_COUNT);
        answered = answered || !error || error == WP_E_NOT_LEADER;
        last = error ? error : last;
    }
    return answered ? WP_OK : last;
}

/* Has the one router ask the leaders of the shards of which it has no replica. */
static void others_ask(struct ctl_access *access, struct listing *listing)
{
    for (unsigned shard = 1; shard <= listing->shards; shard++) {
        char options[32];
        snprintf(options, sizeof options, "&shard=%u", shard);
        if (!listing->covered[shard]) {
            (void)router_ask(access, 0, listing, options, FORWARDED_COUNT);
        }
    }
}

static int missing_fail(const struct listing *listing)
{
    char text[256] = "";
    size_t used = 0;
    for (unsigned shard = 1; shard <= listing->shards && used < 240; shard++) {
        if (!listing->covered[shard]) {
            used += (size_t)snprintf(text + used, sizeof text - used, "%s%u", used ? ", " : "", shard);
        }
    }
    return ctl_fail(CTL_UNAVAILABLE,
        "the list is incomplete: no router returned the %s of shard%s %s; see wardpostctl cluster status",
        listing->kind->rows, strchr(text, ',') ? "s" : "", text);
}

/* How many shards the cluster has: the highest number. */
static int shards_count(struct ctl_access *access, unsigned *ret_count)
{
    json_t *answer = NULL;
    const json_t *row;
    json_int_t count = 0;
    size_t i;
    int error =
        wp_operator_call(access->op, "GET", "/v1/cluster", NULL, &answer, access->text, sizeof access->text);
    json_array_foreach(json_object_get(answer, "shards"), i, row)
    {
        json_int_t number = json_integer_value(json_object_get(row, "shard"));
        count = number > count ? number : count;
    }
    json_decref(answer);
    bool told = count > 0 && count <= (json_int_t)SHARDS_MAX;
    if (!error && !told) {
        snprintf(access->text, sizeof access->text, "the router has no shard information yet; try again");
        error = WP_E_UNAVAILABLE;
    }
    *ret_count = error ? 0 : (unsigned)count;
    return error;
}

/* All rows, sorted. Also with a status that is no success there may be rows: *ret_rows is NULL when there are
 * none. */
static int listing_get(struct ctl_access *access, struct listing *listing, json_t **ret_rows)
{
    listing->rows = json_array();
    listing->shards = access->playground.shards;
    /* One router alone lists what its replicas hold, and there is nothing to wait for. */
    bool alone = listing->shards == 0;
    const char *options = alone ? "&replica=any" : "";
    uint64_t end_us = alone ? 0 : wp_clock_mono_us() + (uint64_t)COMPLETE_TIMEOUT_MS * 1000;
    int error = alone ? shards_count(access, &listing->shards) : WP_OK;
    error = error ? error : round_do(access, listing, options);
    if (!error && alone) {
        others_ask(access, listing);
    }
    while (!error && !complete(listing) && wp_clock_mono_us() < end_us) {
        nanosleep(&(struct timespec){.tv_nsec = 100000000L}, NULL);
        error = round_do(access, listing, options);
    }
    *ret_rows = error ? NULL : ctl_sorted(listing->rows, listing->kind->name);
    while (listing->limit && json_array_size(*ret_rows) > listing->limit) {
        json_array_remove(*ret_rows, json_array_size(*ret_rows) - 1);
        listing->more = true;
    }
    int status = error               ? ctl_fail(ctl_exit_of(error), "%s", access->text)
                 : complete(listing) ? CTL_OK
                                     : missing_fail(listing);
    json_decref(listing->rows);
    return status;
}

static int rows_get(struct ctl_access *access, const struct kind *kind, json_t **ret_rows)
{
    return listing_get(access, &(struct listing){.kind = kind}, ret_rows);
}

/* `text` is short enough. Every byte is escaped. */
static void argument_add(struct listing *listing, const char *name, const char *text)
{
    char *at = listing->filter + strlen(listing->filter);
    at += text ? sprintf(at, "&%s=", name) : 0;
    for (; text && *text; text++) {
        at += sprintf(at, "%%%02x", (unsigned char)*text);
    }
}

/* A table hides deactivated users unless somebody is asked for by name. Programs get them by default. */
static void state_choose(const struct ctl_arguments *arguments, struct listing *listing)
{
    if (!arguments->state) {
        listing->hides_deactivated =
            listing->kind == &users && !arguments->json && !arguments->search && !arguments->word_count;
    } else if (strcmp(arguments->state, "active") == 0) {
        listing->hides_deactivated = true;
    } else if (strcmp(arguments->state, "all") != 0) {
        argument_add(listing, "state", arguments->state);
    }
}

static int listing_read(const struct ctl_arguments *arguments, struct listing *listing)
{
    if (arguments->after && !wp_address_valid(arguments->after)) {
        return ctl_fail(CTL_USAGE, "--after must be the last name of the previous page");
    }
    if (arguments->search && strlen(arguments->search) > SEARCH_SIZE_MAX) {
        return ctl_fail(CTL_USAGE, "--search takes at most %u bytes", SEARCH_SIZE_MAX);
    }
    if (arguments->state && strlen(arguments->state) > 32) {
        return ctl_fail(CTL_USAGE, "unknown --state; see --help");
    }
    listing->after = arguments->after;
    argument_add(listing, "search", arguments->search);
    state_choose(arguments, listing);
    return ctl_limit_read(arguments, 0, &listing->limit);
}

/* Adds the table's column of held devices and of those whose share is lost. */
static void unusable_put(json_t *row)
{
    static const char *const reasons[][2] = {{"held", "held"}, {"share_lost", "share-lost"}};
    json_t *device;
    for (size_t k = 0, i; k < sizeof reasons / sizeof reasons[0]; k++) {
        json_array_foreach(json_object_get(row, reasons[k][0]), i, device)
        {
            const char *before = json_string_value(json_object_get(row, "unusable"));
            json_object_set_new(row, "unusable",
                json_sprintf("%s%s%s:%s", before ? before : "", before ? "," : "", json_string_value(device),
                    reasons[k][1]));
        }
    }
}

static void listing_print_json(const struct listing *listing, json_t *rows, json_t *next)
{
    json_t *output = json_pack("{s:O}", listing->kind->rows, rows);
    if (listing->limit) {
        json_object_update_new(output, json_pack("{s:I, s:O?}", "total", listing->matches, "next", next));
    }
    if (listing->hides_deactivated) {
        json_object_set_new(output, "hidden", json_integer(listing->hidden));
    }
    ctl_print_json_new(output);
}

static void listing_print(const struct ctl_arguments *arguments, struct listing *listing, json_t *rows)
{
    const struct kind *kind = listing->kind;
    bool more = listing->limit && listing->more;
    json_t *next = more ? json_object_get(json_array_get(rows, json_array_size(rows) - 1), kind->name) : NULL;
    if (arguments->json) {
        listing_print_json(listing, rows, next);
        return;
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        const char *state = json_string_value(json_object_get(row, "state"));
        unusable_put(row);
        if (json_is_integer(json_object_get(row, "left_ms")) && state && strcmp(state, "active") == 0) {
            json_object_set_new(row, "state", json_string("locked (left)"));
        }
    }
    ctl_print_table(rows, kind->columns);
    if (next) {
        ctl_fail(CTL_OK, "%lld in all; for the next page, add --after %s", listing->matches, json_string_value(next));
    }
    if (listing->hidden) {
        ctl_fail(CTL_OK, "%lld deactivated user%s not shown; to include them, use --state all",
            listing->hidden, listing->hidden == 1 ? "" : "s");
    }
}

/* Writes the greatest valid name that sorts before `name`, or "" if there is none. */
static void predecessor_make(const char *name, char ret_name[WP_NAME_SIZE_MAX + 1])
{
    size_t last = strlen(name) - 1;
    snprintf(ret_name, WP_NAME_SIZE_MAX + 1, "%s", name);
    do {
        ret_name[last]--;
    } while (ret_name[last] && !wp_address_valid(ret_name));
    if (ret_name[last]) {
        memset(ret_name + last + 1, 'z', WP_NAME_SIZE_MAX - last - 1);
        ret_name[WP_NAME_SIZE_MAX] = '\0';
    }
}

static json_t *row_find(const struct listing *listing, const char *name)
{
    for (size_t i = 0; i < json_array_size(listing->rows); i++) {
        if (ctl_text_is(json_array_get(listing->rows, i), listing->kind->name, name)) {
            return json_array_get(listing->rows, i);
        }
    }
    return NULL;
}

/* Appends the row of `name`, as a page of one row. Any replica may answer, because telephone numbers are needed
 * most while shards have no leader. */
static int named_row_add(
    struct ctl_access *access, const struct kind *kind, unsigned shards, const char *name, json_t *rows)
{
    if (!wp_address_valid(name)) {
        return ctl_fail(CTL_USAGE, "\"%s\" is not a valid name of a %s", name, kind->name);
    }
    char after[WP_NAME_SIZE_MAX + 1];
    predecessor_make(name, after);
    struct listing listing = {.kind = kind, .after = after, .limit = 1, .shards = shards, .rows = json_array()};
    (void)round_do(access, &listing, "&replica=any");
    if (!row_find(&listing, name)) {
        others_ask(access, &listing);
    }
    int status = CTL_OK;
    if (row_find(&listing, name)) {
        json_array_append(rows, row_find(&listing, name));
    } else if (complete(&listing)) {
        status = ctl_fail(CTL_NOT_FOUND, "%s \"%s\" not found", kind->name, name);
    } else {
        status = missing_fail(&listing);
    }
    json_decref(listing.rows);
    return status;
}

/* The rows of the names on the command line. One that fails does not hide the others. */
static int named_rows_get(struct ctl_access *access, const struct ctl_arguments *arguments,
    const struct listing *listing, json_t **ret_rows)
{
    *ret_rows = NULL;
    if (arguments->state || listing->filter[0] || listing->limit || listing->after) {
        return ctl_fail(CTL_USAGE, "give either names or filters, not both");
    }
    unsigned shards;
    int error = shards_count(access, &shards);
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", access->text);
    }
    *ret_rows = json_array();
    int worst = CTL_OK;
    for (unsigned i = 0; i < arguments->word_count; i++) {
        const char *name = arguments->all_words[i];
        if (listing->kind == &teams) {
            name = wp_address_skip_sigil(name, WP_ADDRESS_TEAM);
        }
        int status = named_row_add(access, listing->kind, shards, name, *ret_rows);
        if (status > worst) {
            worst = status;
        }
    }
    return worst;
}

static int list(const struct ctl_arguments *arguments, const struct kind *kind)
{
    struct ctl_access *access;
    struct listing listing = {.kind = kind};
    json_t *rows;
    int status = listing_read(arguments, &listing);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    if (arguments->word_count) {
        status = named_rows_get(access, arguments, &listing, &rows);
    } else {
        status = listing_get(access, &listing, &rows);
    }
    if (rows) {
        listing_print(arguments, &listing, rows);
    }
    json_decref(rows);
    ctl_access_close(&access);
    return status;
}

int ctl_users_get(struct ctl_access *access, const char *state, json_t **ret_users)
{
    struct listing listing = {.kind = &users};
    argument_add(&listing, "state", state);
    return listing_get(access, &listing, ret_users);
}

int ctl_teams_get(struct ctl_access *access, json_t **ret_teams)
{
    return rows_get(access, &teams, ret_teams);
}

int ctl_list_by_name(struct ctl_access *access, enum ctl_list which, json_t **ret_rows)
{
    const struct kind *kind = which == CTL_LIST_USERS ? &users : &teams;
    json_t *rows, *row;
    size_t i;
    int status = rows_get(access, kind, &rows);
    *ret_rows = json_object();
    json_array_foreach(rows, i, row)
    {
        json_object_set(*ret_rows, json_string_value(json_object_get(row, kind->name)), row);
    }
    json_decref(rows);
    return status;
}

static int ctl_user_list(const struct ctl_arguments *arguments)
{
    return list(arguments, &users);
}

static int ctl_team_list(const struct ctl_arguments *arguments)
{
    return list(arguments, &teams);
}

const struct ctl_verb ctl_list_verbs[] = {
    {"user list", "[USER]...", "list users, with their devices that are held or have lost their key share",
        "wardpostctl user list --state held", FOR_CLUSTER | FOR_PAGE | FOR_USERS, .run = ctl_user_list,
        .console = true},
    {"team list", "[TEAM]...", "list teams", "wardpostctl team list -o json", FOR_CLUSTER | FOR_PAGE,
        .run = ctl_team_list, .console = true},
    {0},
};
