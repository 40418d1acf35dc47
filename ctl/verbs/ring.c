/* The verbs `ring set`, `ring test` and `ring list`. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "ctl/cluster/goal.h"
#include "ctl/csv/reader.h"
#include "ctl/ring/advice.h"
#include "ctl/ring/rings.h"
#include "ctl/ring/target.h"
#include "ctl/verbs/references.h"

#define POLL_MS 250L
#define TEST_WAIT_S 150U /* A test waits up to a minute for a line, and its call takes up to another. */

static json_t *channel_of(const json_t *row, Wp__RingChannel channel)
{
    return json_object_get(row, wp_ring_channel_word(channel));
}

[[nodiscard]] static int look_up(struct ctl_access *access, struct wp_address address)
{
    static const char *const parts[] = {
        [WP_ADDRESS_USER] = "/devices", [WP_ADDRESS_TEAM] = "/members", [WP_ADDRESS_ROLE] = ""};
    char path[128];
    snprintf(
        path, sizeof path, "/v1/%ss/%s%s", wp_address_noun(address.kind), address.name, parts[address.kind]);
    return wp_operator_call(access->op, "GET", path, NULL, NULL, access->text, sizeof access->text);
}

/* Reads the row of an address as it was typed. As for a cover, a name that no user has may be a team's. */
[[nodiscard]] static int row_find(struct ctl_access *access, char *typed, json_t **ret_row)
{
    wp_address_lower(typed);
    struct wp_address parsed = wp_address_parse(wp_address_of_chat(typed));
    if (!wp_address_valid(parsed.name)) {
        return ctl_fail(CTL_USAGE, "\"%s\" is not a valid address: give a username, '#TEAM' or %%ROLE",
            ctl_csv_shown(typed));
    }
    int error = look_up(access, parsed);
    if (error == WP_E_NOT_FOUND && parsed.name == typed) {
        parsed.kind = WP_ADDRESS_TEAM;
        error = look_up(access, parsed);
        if (error == WP_E_NOT_FOUND) {
            return ctl_fail(
                CTL_NOT_FOUND, "\"%s\" is neither a user nor a team; a role is %%%s", typed, typed);
        }
    }
    if (!error) {
        char address[WP_ADDRESS_SIZE];
        wp_address_format(parsed.kind, parsed.name, address);
        error = ctl_ring_get(access, address, ret_row);
    }
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", access->text);
    }
    return CTL_OK;
}

/* Replaces *row with its present state. Returns a WP_E_* code. */
[[nodiscard]] static int row_refresh(struct ctl_access *access, json_t **row)
{
    json_t *fresh = NULL;
    WP_TRY(ctl_ring_get(access, wp_json_text(*row, "address"), &fresh));
    json_decref(*row);
    *row = fresh;
    return WP_OK;
}

/* Gives each target of the row the "meaning" of its last outcome and, after a failure, the "next_step".
 * An obstacle gets its "obstacle_meaning". */
static void outcomes_explain(json_t *row)
{
    for (Wp__RingChannel channel = 0; channel < WP_RING_CHANNELS; channel++) {
        json_t *target = channel_of(row, channel);
        if (wp_json_text(target, "obstacle")[0]) {
            json_object_set_new(target, "obstacle_meaning",
                json_string(ctl_ring_advice_find(wp_json_text(target, "obstacle"), NULL)->meaning));
        }
        if (wp_json_text(target, "outcome")[0]) {
            const struct ctl_ring_advice *advice =
                ctl_ring_advice_find(wp_json_text(target, "outcome"), wp_json_text(target, "cause"));
            json_object_set_new(target, "meaning", json_string(advice->meaning));
            if (advice->status) {
                json_object_set_new(target, "next_step", json_string(advice->next_step));
            }
        }
    }
}

/* Adds one warning for each kind of obstacle among the rows. */
static void obstacles_warn(const json_t *rows, json_t *warnings)
{
    json_t *seen = json_object();
    for (size_t i = 0; i < json_array_size(rows); i++) {
        for (Wp__RingChannel channel = 0; channel < WP_RING_CHANNELS; channel++) {
            const char *obstacle = wp_json_text(channel_of(json_array_get(rows, i), channel), "obstacle");
            if (obstacle[0] && !json_object_get(seen, obstacle)) {
                const struct ctl_ring_advice *advice = ctl_ring_advice_find(obstacle, NULL);
                json_object_set_new(seen, obstacle, json_true());
                json_array_append_new(warnings,
                    json_sprintf("cannot ring (%s): %s; %s", obstacle, advice->meaning, advice->next_step));
            }
        }
    }
    json_decref(seen);
}

/* `all` has every row by its address, or is NULL if not all were read. */
static void policies_warn(struct ctl_access *access, const json_t *all, json_t *warnings)
{
    static const char *const consequences[] = {[WP_ADDRESS_USER] = "so it is never rung",
        [WP_ADDRESS_TEAM] = "and a team's members are never rung",
        [WP_ADDRESS_ROLE] = "so only a holder who has one is rung"};
    json_t *answer = NULL;
    if (ctl_call(access, "GET", "/v1/policies", NULL, &answer)) {
        return;
    }
    if (strcmp(ctl_policy_of(answer, "ringer"), "none") == 0) {
        json_array_append_new(warnings,
            json_string("nothing rings, because the policy ringer is not set; name the bridges' integration "
                        "with wardpostctl policy set ringer USER"));
    }
    const char *last = ctl_policy_of(answer, "default_cover");
    if (json_object_size(all) > 0 && strcmp(last, "none") != 0 && !json_object_get(all, last)) {
        json_array_append_new(warnings,
            json_sprintf("the last resort %s has no number of its own, %s; use wardpostctl ring set '%s' "
                         "--call NUMBER",
                last, consequences[wp_address_parse(last).kind], last));
    }
    json_decref(answer);
}

/* Prints the warnings about the rows, and adds them to `output`. */
static void warnings_report(struct ctl_access *access, const json_t *rows, const json_t *all, json_t *output)
{
    json_t *warnings = json_array();
    policies_warn(access, all, warnings);
    obstacles_warn(rows, warnings);
    ctl_warnings_report(warnings, output);
}

[[nodiscard]] static int change_read(const struct ctl_arguments *arguments, json_t *change)
{
    const char *const typed[WP_RING_CHANNELS] = {
        [WP_RING_CALL] = arguments->call, [WP_RING_TEXT] = arguments->text};
    if (!arguments->call && !arguments->text) {
        return ctl_fail(
            CTL_USAGE, "ring set requires --call NUMBER or --text ROUTE:TARGET; none removes one");
    }
    for (Wp__RingChannel channel = 0; channel < WP_RING_CHANNELS; channel++) {
        const char *word = wp_ring_channel_word(channel);
        char target[WP_RING_TARGET_SIZE];
        if (!typed[channel]) {
            continue;
        }
        if (strcasecmp(typed[channel], "none") == 0) {
            json_object_set_new(change, word, json_null());
            continue;
        }
        const char *problem = ctl_ring_target_read(channel, typed[channel], target);
        if (problem) {
            return ctl_fail(CTL_USAGE, "nothing was changed: --%s \"%s\" %s", word,
                ctl_csv_shown(typed[channel]), problem);
        }
        json_object_set_new(change, word, json_string(target));
    }
    return CTL_OK;
}

[[nodiscard]] static int targets_set(
    const struct ctl_arguments *arguments, struct ctl_access *access, json_t **row)
{
    json_t *change = json_object();
    int status = change_read(arguments, change);
    if (!status) {
        status = row_find(access, arguments->all_words[0], row);
    }
    if (!status) {
        json_object_set(change, "address", json_object_get(*row, "address"));
        status = ctl_call(access, "POST", "/v1/rings", json_pack("{s:[O]}", "rings", change), NULL);
    }
    json_decref(change);
    WP_TRY(status);
    if (row_refresh(access, row)) {
        return ctl_fail(CTL_TEMPORARY, "the change was made, but cannot be read back: %s", access->text);
    }
    const char *call = ctl_ring_target_of(*row, WP_RING_CALL), *text = ctl_ring_target_of(*row, WP_RING_TEXT);
    if (!arguments->json) {
        printf("%s: call %s, text %s\n", wp_json_text(*row, "address"), call[0] ? call : "none",
            text[0] ? text : "none");
    }
    if (call[0] || text[0]) {
        json_t *rows = json_pack("[O]", *row);
        warnings_report(access, rows, NULL, *row);
        json_decref(rows);
    }
    if (arguments->json) {
        ctl_print_json(*row);
    }
    return CTL_OK;
}

static bool is_pending(const json_t *row)
{
    return wp_json_true(channel_of(row, WP_RING_CALL), "pending") ||
           wp_json_true(channel_of(row, WP_RING_TEXT), "pending");
}

/* A shard that changes its leader meanwhile keeps the test, so a failed request is repeated. */
[[nodiscard]] static int test_wait(struct ctl_access *access, json_t **row)
{
    uint64_t end_us = wp_clock_mono_us() + TEST_WAIT_S * UINT64_C(1000000);
    while (row_refresh(access, row) || is_pending(*row)) {
        if (wp_clock_mono_us() >= end_us) {
            return ctl_fail(CTL_TEMPORARY,
                "the test has no outcome after %u s; see wardpostctl ring list and wardpostctl cluster "
                "status",
                TEST_WAIT_S);
        }
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
    }
    return CTL_OK;
}

/* An outcome from before the test is removed, so that it cannot pass for the test's. */
static enum ctl_exit test_judge(json_t *target, const json_t *before)
{
    if (!json_object_get(target, "outcome") ||
        json_equal(json_object_get(target, "outcome_ms"), json_object_get(before, "outcome_ms"))) {
        json_object_del(target, "outcome");
        json_object_del(target, "cause");
        json_object_del(target, "outcome_ms");
        json_object_set_new(target, "meaning", json_string("no bridge took the test within a minute"));
        json_object_set_new(target, "next_step", json_string("see wardpostctl ring list, and test again"));
        return CTL_TEMPORARY;
    }
    return ctl_ring_advice_find(wp_json_text(target, "outcome"), wp_json_text(target, "cause"))->status;
}

static void result_print(Wp__RingChannel channel, const json_t *target)
{
    printf("%s %s: %s", wp_ring_channel_word(channel), wp_json_text(target, "target"),
        wp_json_text(target, "meaning"));
    if (wp_json_text(target, "cause")[0]) {
        printf(" (%s)", wp_json_text(target, "cause"));
    }
    putchar('\n');
    if (json_object_get(target, "next_step")) {
        printf("  Next: %s\n", wp_json_text(target, "next_step"));
    }
}

/* A fault outranks a telephone that was only not answered. */
[[nodiscard]] static int test_report(const struct ctl_arguments *arguments, json_t *row, const json_t *before)
{
    enum ctl_exit worst = CTL_OK;
    outcomes_explain(row);
    for (Wp__RingChannel channel = 0; channel < WP_RING_CHANNELS; channel++) {
        json_t *target = channel_of(row, channel);
        if (!json_is_object(target)) {
            continue;
        }
        enum ctl_exit status = test_judge(target, channel_of(before, channel));
        if (worst == CTL_OK || status == CTL_UNAVAILABLE) {
            worst = status;
        }
        if (!arguments->json) {
            result_print(channel, target);
        }
    }
    return (int)worst;
}

[[nodiscard]] static int targets_test(
    const struct ctl_arguments *arguments, struct ctl_access *access, json_t **row)
{
    WP_TRY(row_find(access, arguments->all_words[0], row));
    const char *address = wp_json_text(*row, "address");
    WP_TRY(ctl_call(access, "POST", "/v1/rings/test", json_pack("{s:s}", "address", address), NULL));
    if (!arguments->json) {
        printf("Testing %s.", address);
        if (ctl_ring_target_of(*row, WP_RING_CALL)[0]) {
            printf(" Answer the call and press 1; it can take a minute.");
        }
        putchar('\n');
        fflush(stdout);
    }
    json_t *before = json_incref(*row);
    int status = CTL_OK;
    if (arguments->no_wait) {
        (void)row_refresh(access, row);
    } else {
        status = test_wait(access, row);
    }
    if (!status && !arguments->no_wait) {
        status = test_report(arguments, *row, before);
    }
    json_decref(before);
    warnings_report(access, NULL, NULL, *row);
    if (arguments->json) {
        ctl_print_json(*row);
    }
    return status;
}

static void rows_print(const json_t *rows)
{
    static const struct ctl_column columns[] = {{"address", "ADDRESS"}, {"channel", "BY"},
        {"target", "TARGET"}, {"obstacle", "CANNOT RING"}, {"outcome_ms", "LAST RING"},
        {"outcome", "OUTCOME"}, {"cause", "CAUSE"}, {0}};
    json_t *lines = json_array();
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        for (Wp__RingChannel channel = 0; channel < WP_RING_CHANNELS; channel++) {
            if (!ctl_ring_target_of(row, channel)[0]) {
                continue;
            }
            json_t *line = json_copy(channel_of(row, channel));
            json_object_set(line, "address", json_object_get(row, "address"));
            json_object_set_new(line, "channel", json_string(wp_ring_channel_word(channel)));
            if (!wp_json_text(line, "cause")[0]) {
                json_object_del(line, "cause");
            }
            json_array_append_new(lines, line);
        }
    }
    if (json_array_size(lines) > 0) {
        ctl_print_table(lines, columns);
    } else {
        puts("No ring targets; add one with wardpostctl ring set");
    }
    json_decref(lines);
}

[[nodiscard]] static int targets_list(
    const struct ctl_arguments *arguments, struct ctl_access *access, json_t **found)
{
    if (arguments->word_count == 0) {
        WP_TRY(ctl_rings_get(access, found));
    } else {
        *found = json_object();
    }
    for (unsigned i = 0; i < arguments->word_count; i++) {
        json_t *row = NULL;
        WP_TRY(row_find(access, arguments->all_words[i], &row));
        json_object_set_new(*found, wp_json_text(row, "address"), row);
    }
    json_t *unsorted = json_array();
    for (void *at = json_object_iter(*found); at; at = json_object_iter_next(*found, at)) {
        outcomes_explain(json_object_iter_value(at));
        json_array_append(unsorted, json_object_iter_value(at));
    }
    json_t *rows = ctl_sorted(unsorted, "address"), *output = json_pack("{s:o}", "rings", rows);
    if (!arguments->json) {
        rows_print(rows);
    }
    warnings_report(access, rows, arguments->word_count ? NULL : *found, output);
    if (arguments->json) {
        ctl_print_json(output);
    }
    json_decref(output);
    json_decref(unsorted);
    return CTL_OK;
}

/* Runs a verb with the cluster. What the verb has read into its last argument is freed here. */
[[nodiscard]] static int verb_run(const struct ctl_arguments *arguments,
    int (*run)(const struct ctl_arguments *arguments, struct ctl_access *access, json_t **read))
{
    struct ctl_access *access;
    json_t *read = NULL;
    WP_TRY(ctl_access_open(arguments, &access));
    int status = run(arguments, access, &read);
    json_decref(read);
    ctl_access_close(&access);
    return status;
}

[[nodiscard]] static int ring_set(const struct ctl_arguments *arguments)
{
    return verb_run(arguments, targets_set);
}

[[nodiscard]] static int ring_test(const struct ctl_arguments *arguments)
{
    return verb_run(arguments, targets_test);
}

[[nodiscard]] static int ring_list(const struct ctl_arguments *arguments)
{
    return verb_run(arguments, targets_list);
}

const struct ctl_verb ctl_ring_verbs[] = {
    {"ring set", "ADDRESS",
        "set the telephone and pager that ring for a user's, team's or role's unanswered STAT",
        "wardpostctl ring set alice --call '+44 7700 900123' --text pager:4711", FOR_CLUSTER | FOR_RING_SET,
        .run = ring_set, .console = true, .audit = {{"POST /v1/rings", "ring change"}}},
    {"ring test", "ADDRESS",
        "ring them now and report; exit status 75 if not answered, 69 if they cannot be rung",
        "wardpostctl ring test '#switchboard'", FOR_CLUSTER | FOR_RING_TEST, .run = ring_test,
        .console = true, .audit = {{"POST /v1/rings/test", "ring test"}}},
    {"ring list", "[ADDRESS]...",
        "list the ring targets, their last outcomes, and what keeps them from ringing",
        "wardpostctl ring list", FOR_CLUSTER, .run = ring_list, .console = true},
    {0},
};
