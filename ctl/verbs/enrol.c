/* Why this file exists: a person's device gets its certificate through a link, and an administrator makes
 * that link in one step. The code in it exists here and in the link alone: the cluster gets only what it
 * needs to recognise the device that has it. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/error.h"
#include "base/json.h"
#include "ctl/access/access.h"
#include "ctl/access/list.h"
#include "ctl/pki/authority.h"
#include "ctl/pki/history_key.h"
#include "ctl/pki/way.h"
#include "ctl/pki/web_link.h"
#include "ctl/io/qr.h"
#include "ctl/io/sheet.h"
#include "ctl/import/staff.h"
#include "ctl/import/staff_check.h"
#include "ctl/verbs/replace.h"
#include "proto/address.h"

#define TEXT_SIZE 1024
#define SHEET_LIFE_MS (24ull * 3600 * 1000)
#define SHEET_CARDS_MAX 5000u
#define SHEET_FAILURES_MAX 3u /* In a row: then the cause is not the person. */

/* Everything that one enrolment needs. Wiped at its end. */
struct enrolment {
    struct ctl_authority authority;
    struct wp_enrol_link link;
    struct wp_sign_key key; /* of the grant: what the code stands for */
    struct wp_buffer grant; /* packed Signed */
    struct ctl_grant_terms terms;
    uint64_t life_ms, expires_ms;
    char text[WP_LINK_SIZE_MAX];
    char owner[TEXT_SIZE]; /* a sentence on whose link it is; may be empty */
    char replaces[WP_NAME_SIZE_MAX + 1];                         /* device; empty: none */
    char web_url[CTL_WEB_URL_SIZE], web_link[CTL_WEB_LINK_SIZE]; /* empty without a web app */
};

static int life_read(const struct ctl_arguments *arguments, uint64_t default_ms, struct enrolment *enrolment)
{
    enrolment->life_ms = arguments->valid ? wp_duration_parse_ms(arguments->valid) : default_ms;
    return enrolment->life_ms
               ? CTL_OK
               : ctl_fail(CTL_USAGE, "--valid must be a number with the unit s, m, h or d, such as 8h");
}

static int authority_open(
    const struct ctl_arguments *arguments, struct ctl_access *access, struct enrolment *enrolment)
{
    char room[TEXT_SIZE];
    const char *dir = ctl_ca_dir(arguments, room, sizeof room);
    struct ctl_authority *authority = &enrolment->authority;
    int error = ctl_authority_load(dir, authority, access->text, sizeof access->text);
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", access->text);
    }
    if (authority->expires_ms < wp_clock_wall_ms() + WP_GRANT_LIFE_MS) {
        return ctl_fail(CTL_REFUSED,
            "the issuer in \"%s\" has expired or is about to; create a new one with wardpostctl ca rotate "
            "--root FILE",
            dir);
    }
    bool playground = !arguments->socket && !arguments->ca;
    error = playground ? ctl_way_playground(&access->playground, arguments->tls, &enrolment->link,
                             access->text, sizeof access->text)
                       : ctl_way_load(dir, &enrolment->link, access->text, sizeof access->text);
    if (!error) {
        error = ctl_web_url_load(dir, playground ? &access->playground : NULL, enrolment->web_url,
            access->text, sizeof access->text);
    }
    return error ? ctl_fail(ctl_exit_of(error), "%s", access->text) : CTL_OK;
}

/* Draws the code and makes grant and link of it. */
static int link_make(
    const struct ctl_arguments *arguments, struct ctl_access *access, const char *user, struct enrolment *enrolment)
{
    char room[TEXT_SIZE];
    struct wp_enrol_link *link = &enrolment->link;
    const struct ctl_authority *authority = &enrolment->authority;
    uint64_t now_ms = wp_clock_wall_ms();
    link->cluster_id = authority->cluster_id;
    memcpy(link->root_key, authority->root_key, sizeof link->root_key);
    snprintf(link->user, sizeof link->user, "%s", user);
    randombytes_buf(link->code, sizeof link->code);
    wp_grant_key_derive(link->code, &enrolment->key);
    enrolment->expires_ms = now_ms + enrolment->life_ms;
    enrolment->grant.size = 0;
    int status = ctl_grant_terms_make(
        arguments, access, ctl_ca_dir(arguments, room, sizeof room), authority, link, &enrolment->terms);
    if (status) {
        return status;
    }
    Wp__Grant body = WP__GRANT__INIT;
    body.created_ms = now_ms;
    body.expires_ms = enrolment->expires_ms;
    body.shift_ms = enrolment->terms.shift_ms;
    body.mailbox_key_ms = enrolment->terms.mailbox_key_ms;
    int error = wp_grant_sign_body(
        &authority->issuer, authority->cluster_id, user, enrolment->key.public_key, body, &enrolment->grant);
    error = error ? error : wp_enrol_link_write(link, enrolment->text);
    if (!error) {
        ctl_web_link_write(enrolment->web_url, enrolment->text, enrolment->web_link);
    }
    return error ? ctl_fail(ctl_exit_of(error), "cannot create the enrolment link: %s", wp_error_text(error))
                 : CTL_OK;
}

/* Leaves the grant with the user's shard. */
static int grant_leave(struct ctl_access *access, const char *user, const struct enrolment *enrolment)
{
    char path[128];
    const struct wp_buffer *issuer = &enrolment->authority.certificate, *grant = &enrolment->grant;
    snprintf(path, sizeof path, "/v1/users/%s/grants", user);
    const char *replaces = enrolment->replaces[0] ? enrolment->replaces : NULL;
    const struct ctl_grant_terms *terms = &enrolment->terms;
    return ctl_call(access, "POST", path,
        json_pack("{s:o, s:o, s:o, s:I, s:s*, s:o*}", "issuer", ctl_base64_json(issuer->data, issuer->size), "grant",
            ctl_base64_json(grant->data, grant->size), "key", ctl_base64_json(enrolment->key.public_key, WP_KEY_SIZE),
            "expires", (json_int_t)enrolment->expires_ms, "replaces", replaces, "terms",
            terms->has_terms ? ctl_base64_json(terms->terms.data, terms->terms.size) : NULL),
        NULL);
}

/* Lets the operator notice a mistyped username. Call it before the user is added. */
static void owner_describe(struct ctl_access *access, const char *user, char ret_text[TEXT_SIZE])
{
    char path[128];
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/users/%s/devices", user);
    int error = wp_operator_call(access->op, "GET", path, NULL, &answer, access->text, sizeof access->text);
    if (error == WP_E_NOT_FOUND || wp_json_is(answer, "state", "deactivated")) {
        snprintf(ret_text, TEXT_SIZE, "%s is a new user. If you meant an existing one, check the spelling.\n", user);
    } else if (!error) {
        const char *name = wp_json_string(json_object_get(answer, "profile"), "name");
        size_t count = wp_json_count(answer, "devices");
        snprintf(ret_text, TEXT_SIZE, "%s is an existing user (%s) with %zu device%s.\n", user,
            name ? name : "no display name", count, count == 1 ? "" : "s");
    }
    json_decref(answer);
}

static void enrolment_print(const struct ctl_arguments *arguments, const struct enrolment *enrolment)
{
    char until[32], why[256];
    struct tm parts;
    time_t seconds = (time_t)(enrolment->expires_ms / 1000);
    const char *user = enrolment->link.user, *web = enrolment->web_link[0] ? enrolment->web_link : NULL;
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:s, s:s, s:s?, s:I, s:s*}", "user", user, "link", enrolment->text,
            "web_link", web, "expires_ms", (json_int_t)enrolment->expires_ms, "replaces",
            enrolment->replaces[0] ? enrolment->replaces : NULL));
        return;
    }
    localtime_r(&seconds, &parts);
    strftime(
        until, sizeof until, enrolment->life_ms > WP_GRANT_LIFE_MS ? "%Y-%m-%d %H:%M" : "%H:%M:%S", &parts);
    printf("Enrolment link for %s, valid for one device until %s:\n\n", user, until);
    if (web) {
        printf("    %s\n\nOr, in a terminal:\n\n", web);
    }
    printf("    wardpost enrol %s\n\nAnyone with this link can register a device as %s. Do not share it with "
           "anyone else.\n",
        enrolment->text, user);
    fputs(enrolment->owner, stdout);
    if (enrolment->replaces[0]) {
        printf("Using it removes %s/%s. If that device is lost, lock it now: wardpostctl device lock %s/%s\n",
            user, enrolment->replaces, user, enrolment->replaces);
    }
    if (enrolment->terms.history_hours) {
        printf("The device will show the messages of the last %u hours, and of up to 7 more days without a device.\n",
            enrolment->terms.history_hours);
    } else if (enrolment->replaces[0]) {
        printf("Messages that it has already received do not move. To find unanswered STATs:\n"
               "wardpostctl message list --user %s --state unacknowledged\n",
            user);
    }
    if (enrolment->terms.shift_ms) {
        printf("It is for one shift, and ends by itself after the policy shift_hours.\n");
    }
    if (arguments->qr && ctl_qr_print(web ? web : enrolment->text, why, sizeof why) != WP_OK) {
        fflush(stdout);
        fprintf(stderr, "wardpostctl: %s\n", why);
    }
}

static int ctl_enrol(const struct ctl_arguments *arguments)
{
    struct ctl_access *access;
    struct enrolment enrolment = {0};
    int status = ctl_user_check(arguments->name);
    if (!status && arguments->qr && arguments->json) {
        status = ctl_fail(CTL_USAGE, "--qr cannot be combined with --json");
    }
    status = status ? status : life_read(arguments, WP_GRANT_LIFE_MS, &enrolment);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    status = authority_open(arguments, access, &enrolment);
    status = status ? status : ctl_replaced_find(arguments, access, enrolment.replaces);
    if (!status && arguments->self_service) {
        status = ctl_fail(CTL_USAGE, "--self-service never adds a user, so it needs wardpostctl user cards");
    }
    if (!status && !arguments->json) {
        owner_describe(access, arguments->name, enrolment.owner);
    }
    status = status || arguments->replace ? status : ctl_user_create(arguments, true);
    status = status ? status : link_make(arguments, access, arguments->name, &enrolment);
    status = status ? status : grant_leave(access, arguments->name, &enrolment);
    if (!status) {
        enrolment_print(arguments, &enrolment);
    }
    ctl_authority_fini(&enrolment.authority);
    wp_buffer_free(&enrolment.grant);
    wp_buffer_free(&enrolment.terms.terms);
    sodium_memzero(&enrolment, sizeof enrolment);
    ctl_access_close(&access);
    return status;
}

/* Replaces each row of a staff list by the cluster's row for that user, and drops those who get no card. */
static int invited_find(struct ctl_access *access, json_t *rows)
{
    if (json_array_size(rows) == 0 || json_array_size(rows) > SHEET_CARDS_MAX) {
        return ctl_fail(CTL_REFUSED, "a sheet takes 1 to %u people, but the file has %zu", SHEET_CARDS_MAX,
            json_array_size(rows));
    }
    json_t *users;
    int status = ctl_list_by_name(access, CTL_LIST_USERS, &users);
    for (size_t i = 0; i < json_array_size(rows) && !status;) {
        const char *user = json_string_value(json_object_get(json_array_get(rows, i), "user"));
        long long line = json_integer_value(json_object_get(json_array_get(rows, i), "line"));
        json_t *known = json_object_get(users, user);
        const char *state = json_string_value(json_object_get(known, "state"));
        if (!known) {
            status = ctl_fail(CTL_REFUSED,
                "line %lld: user \"%s\" not found; run wardpostctl user import first", line, user);
        } else if (state && strcmp(state, "deactivated") == 0) {
            ctl_fail(CTL_OK, "line %lld: skipping \"%s\", who is deactivated", line, user);
            json_array_remove(rows, i);
        } else if (json_object_get(known, "left_ms")) {
            ctl_fail(CTL_OK, "line %lld: skipping \"%s\", who has left the staff directory", line, user);
            json_array_remove(rows, i);
        } else if (ctl_staff_warn_taken(json_array_get(rows, i), known)) {
            json_array_remove(rows, i);
        } else {
            json_array_set(rows, i++, known);
        }
    }
    json_decref(users);
    return status;
}

/* A sheet while it is written. */
struct sheet {
    const struct ctl_arguments *arguments;
    struct ctl_access *access;
    struct enrolment *enrolment;
    FILE *out;
    json_t *rows; /* Gets the cards if `out` is NULL. */
    size_t cards, people, left_out;
};

static int card_make(struct sheet *sheet, json_t *person, json_t *replaced)
{
    struct enrolment *enrolment = sheet->enrolment;
    const char *user = json_string_value(json_object_get(person, "user"));
    snprintf(enrolment->replaces, sizeof enrolment->replaces, "%s", json_string_value(replaced));
    json_object_set(person, "replaces", enrolment->replaces[0] ? replaced : json_null());
    int status = link_make(sheet->arguments, sheet->access, user, enrolment);
    status = status ? status : grant_leave(sheet->access, user, enrolment);
    const char *web = enrolment->web_link[0] ? enrolment->web_link : NULL;
    if (!status && !sheet->out) {
        json_t *row = json_pack("{s:s, s:s?}", "link", enrolment->text, "web_link", web);
        json_object_update(row, person);
        json_array_append_new(sheet->rows, row);
    } else if (!status && ctl_sheet_card(sheet->out, person, enrolment->text, web, enrolment->expires_ms)) {
        status = ctl_fail(CTL_REFUSED, "the link is too long for a QR code");
    }
    sheet->cards += !status;
    return status;
}

/* Makes one card, or one for each device that is replaced. */
static int person_serve(struct sheet *sheet, json_t *person)
{
    char path[128];
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/users/%s/devices", json_string_value(json_object_get(person, "user")));
    int status = ctl_call(sheet->access, "GET", path, NULL, &answer);
    json_object_update_missing(person, json_object_get(answer, "profile"));
    json_t *replaced = status ? NULL : ctl_replaced_list(sheet->arguments, answer);
    for (size_t i = 0; i < json_array_size(replaced) && !status; i++) {
        status = card_make(sheet, person, json_array_get(replaced, i));
    }
    sheet->people += !status && json_array_size(replaced) > 0;
    json_decref(replaced);
    json_decref(answer);
    return status;
}

/* A person who cannot get a link is left out, and the status is then that of the last failure. */
static int sheet_fill(struct sheet *sheet, const json_t *people)
{
    int status = CTL_OK;
    size_t count = json_array_size(people);
    if (sheet->out) {
        ctl_sheet_begin(sheet->out);
    }
    for (size_t i = 0, failures = 0;
        i < count && failures < SHEET_FAILURES_MAX && !(sheet->out && ferror(sheet->out)); i++) {
        int failed = person_serve(sheet, json_array_get(people, i));
        failures = failed && failed != CTL_NOT_FOUND ? failures + 1 : 0;
        status = failed ? failed : status;
    }
    if (sheet->out) {
        ctl_sheet_end(sheet->out);
    }
    sheet->left_out = count - sheet->people;
    return status || sheet->left_out == 0 ? status : CTL_REFUSED;
}

static json_t *sheet_json(const struct sheet *sheet)
{
    return json_pack("{s:I, s:I, s:I}", "links", (json_int_t)sheet->cards, "failed",
        (json_int_t)sheet->left_out, "expires_ms", (json_int_t)sheet->enrolment->expires_ms);
}

static int sheet_write(const struct ctl_arguments *arguments, struct ctl_access *access, const json_t *people,
    struct enrolment *enrolment)
{
    const char *path = arguments->all_words[arguments->word_count - 1];
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    struct sheet sheet = {arguments, access, enrolment, .out = fd < 0 ? NULL : fdopen(fd, "w")};
    if (!sheet.out) {
        return ctl_fail(
            errno == EEXIST ? CTL_REFUSED : CTL_IO, "cannot create %s: %s", path, strerror(errno));
    }
    int status = sheet_fill(&sheet, people);
    bool broken = ferror(sheet.out);
    if (fclose(sheet.out) != 0 || broken) {
        status = ctl_fail(CTL_IO, "cannot write %s: %s", path, strerror(errno));
        sheet.cards = 0;
    }
    if (sheet.cards == 0) {
        unlink(path);
        return ctl_fail(status ? status : CTL_REFUSED, "no sheet was written");
    }
    if (arguments->json) {
        ctl_print_json_new(sheet_json(&sheet));
    } else {
        printf("%s has links for %zu of %zu people. Print it from a browser, then delete it.\n", path,
            sheet.people, json_array_size(people));
    }
    return status;
}

/* Writes the sheet to standard output, or with --json the contents of its cards. */
static int sheet_print(const struct ctl_arguments *arguments, struct ctl_access *access, const json_t *people,
    struct enrolment *enrolment)
{
    struct sheet sheet = {
        arguments, access, enrolment, .out = arguments->json ? NULL : stdout, .rows = json_array()};
    int status = sheet_fill(&sheet, people);
    if (arguments->json) {
        json_t *report = sheet_json(&sheet);
        json_object_set(report, "cards", sheet.rows);
        ctl_print_json_new(report);
    }
    json_decref(sheet.rows);
    return fflush(stdout) == 0 && !ferror(stdout)
               ? status
               : ctl_fail(CTL_IO, "cannot write the sheet: %s", strerror(errno));
}

static int lost_find(struct ctl_access *access, json_t **ret_people)
{
    int status = ctl_users_get(access, "share-lost", ret_people);
    if (!status && json_array_size(*ret_people) == 0) {
        status = ctl_fail(CTL_REFUSED, "no device is known to have lost its key share");
    }
    return status;
}

static int ctl_user_invite(const struct ctl_arguments *arguments)
{
    struct ctl_access *access;
    struct enrolment enrolment = {0};
    json_t *people = NULL;
    int status = life_read(arguments, SHEET_LIFE_MS, &enrolment);
    bool listed = arguments->word_count == 2;
    status = status || !listed ? status : ctl_staff_read(arguments, &people, NULL);
    status = status ? status : ctl_access_open(arguments, &access);
    if (!status) {
        status = authority_open(arguments, access, &enrolment);
        status = status ? status : listed ? invited_find(access, people) : lost_find(access, &people);
        status = status ? status : sheet_write(arguments, access, people, &enrolment);
        ctl_authority_fini(&enrolment.authority);
        ctl_access_close(&access);
    }
    json_decref(people);
    wp_buffer_free(&enrolment.grant);
    wp_buffer_free(&enrolment.terms.terms);
    sodium_memzero(&enrolment, sizeof enrolment);
    return status;
}

/* Adds those of the team's members who can be given a card. */
static int members_add(struct ctl_access *access, const char *team, json_t *people)
{
    char path[128];
    json_t *answer = NULL, *users = NULL;
    snprintf(path, sizeof path, "/v1/teams/%.64s/members", team);
    int status = ctl_call(access, "GET", path, NULL, &answer);
    if (!status) {
        status = ctl_list_by_name(access, CTL_LIST_USERS, &users);
    }
    const json_t *members = json_object_get(answer, "members");
    for (size_t i = 0; !status && i < json_array_size(members); i++) {
        const char *member = json_string_value(json_array_get(members, i));
        const json_t *user = json_object_get(users, member);
        if (wp_json_is(user, "state", "active") && !json_object_get(user, "left_ms") &&
            !wp_json_true(user, "integration")) {
            json_object_set_new(people, member, json_pack("{s:s}", "user", member));
        }
    }
    json_decref(users);
    json_decref(answer);
    return status;
}

/* Appends the people whom the words name. A member of several teams gets one card. */
static int named_find(const struct ctl_arguments *arguments, struct ctl_access *access, json_t *people)
{
    json_t *members = json_object(), *person;
    const char *user;
    int status = CTL_OK;
    for (unsigned i = 0; i < arguments->word_count && !status; i++) {
        const struct wp_address address = wp_address_parse(arguments->all_words[i]);
        if (address.kind == WP_ADDRESS_TEAM) {
            status = members_add(access, address.name, members);
        } else {
            json_array_append_new(people, json_pack("{s:s}", "user", arguments->all_words[i]));
        }
    }
    json_object_foreach(members, user, person)
    {
        json_array_append(people, person);
    }
    json_decref(members);
    if (!status && json_array_size(people) == 0) {
        return ctl_fail(CTL_REFUSED, "the team has no member who can be given a card");
    }
    return status;
}

static int ctl_user_cards(const struct ctl_arguments *arguments)
{
    struct ctl_access *access;
    struct enrolment enrolment = {0};
    json_t *people = json_array();
    int status = life_read(arguments, SHEET_LIFE_MS, &enrolment);
    if (!status && arguments->device && (!arguments->replace || !wp_address_valid(arguments->device))) {
        status = ctl_fail(CTL_USAGE, "--device needs --replace and a valid device name");
    }
    for (unsigned i = 0; i < arguments->word_count && !status; i++) {
        status = ctl_user_check(wp_address_skip_sigil(arguments->all_words[i], WP_ADDRESS_TEAM));
    }
    status = status ? status : ctl_access_open(arguments, &access);
    if (!status) {
        status = authority_open(arguments, access, &enrolment);
        status = status ? status : named_find(arguments, access, people);
        status = status ? status : sheet_print(arguments, access, people, &enrolment);
        ctl_authority_fini(&enrolment.authority);
        ctl_access_close(&access);
    }
    json_decref(people);
    wp_buffer_free(&enrolment.grant);
    wp_buffer_free(&enrolment.terms.terms);
    sodium_memzero(&enrolment, sizeof enrolment);
    return status;
}

const struct ctl_verb ctl_enrol_verbs[] = {
    {"enrol", "USER", "create a single-use link to enrol a person's device; adds the user if needed",
        "wardpostctl enrol alice --qr",
        FOR_CLUSTER | FOR_CA | FOR_ENROL | FOR_LINKS | FOR_REUSE | FOR_SUCCESSOR, .run = ctl_enrol,
        .console = true, .audit = {{"POST /v1/users/*/grants", "enrol"}, {"enrol/*/*", "enrol"}}},
    {"user cards", "USER...",
        "write a printable page of enrolment links for these users, or for the members of a #team, to standard "
        "output",
        "wardpostctl user cards alice bob > cards.html", FOR_CLUSTER | FOR_CA | FOR_LINKS | FOR_SUCCESSOR,
        .run = ctl_user_cards, .console = true},
    {"user invite", "FILE SHEET",
        "write enrolment links for everybody in a CSV file as a printable page of QR codes; with --replace "
        "and no "
        "FILE, for every device whose key share is lost",
        "wardpostctl user invite staff.csv cards.html --valid 1d",
        FOR_INVITE | FOR_CLUSTER | FOR_CA | FOR_CSV | FOR_LINKS, .run = ctl_user_invite},
    {0},
};
