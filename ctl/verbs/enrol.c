/* Why this file exists: a person's device gets its certificate through a link, and an administrator makes
 * that link in one step. The code in it exists here and in the link alone: the cluster gets only what it
 * needs to recognise the device that has it. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "ctl/access.h"
#include "ctl/pki/authority.h"
#include "ctl/pki/way.h"
#include "ctl/pki/web_link.h"
#include "ctl/qr.h"
#include "ctl/verbs/replace.h"
#include "proto/address.h"

#define TEXT_SIZE 1024

/* Everything that one enrolment needs. Wiped at its end. */
struct enrolment {
    struct ctl_authority authority;
    struct wp_enrol_link link;
    struct wp_sign_key key; /* of the grant: what the code stands for */
    struct wp_buffer grant; /* packed Signed */
    uint64_t expires_ms;
    char text[WP_LINK_SIZE_MAX];
    char replaces[WP_NAME_SIZE_MAX + 1]; /* device; empty: none */
    char web_url[CTL_WEB_URL_SIZE], web_link[CTL_WEB_LINK_SIZE]; /* empty without a web app */
};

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
static int link_make(const char *user, struct enrolment *enrolment)
{
    struct wp_enrol_link *link = &enrolment->link;
    const struct ctl_authority *authority = &enrolment->authority;
    uint64_t now_ms = wp_clock_wall_ms();
    link->cluster_id = authority->cluster_id;
    memcpy(link->root_key, authority->root_key, sizeof link->root_key);
    snprintf(link->user, sizeof link->user, "%s", user);
    randombytes_buf(link->code, sizeof link->code);
    wp_grant_key_derive(link->code, &enrolment->key);
    enrolment->expires_ms = now_ms + WP_GRANT_LIFE_MS;
    int error = wp_grant_sign(&authority->issuer, authority->cluster_id, user, enrolment->key.public_key,
        now_ms, &enrolment->grant);
    error = error ? error : wp_enrol_link_write(link, enrolment->text);
    if (!error) {
        ctl_web_link_write(enrolment->web_url, enrolment->text, enrolment->web_link);
    }
    return error ? ctl_fail(ctl_exit_of(error), "cannot create the enrolment link: %s", wp_error_text(error))
                 : CTL_OK;
}

static json_t *packed_json(const void *data, size_t size)
{
    char text[2048];
    if (sodium_base64_ENCODED_LEN(size, sodium_base64_VARIANT_URLSAFE_NO_PADDING) > sizeof text) {
        return NULL;
    }
    return json_string(
        sodium_bin2base64(text, sizeof text, data, size, sodium_base64_VARIANT_URLSAFE_NO_PADDING));
}

/* Leaves the grant with the user's shard. */
static int grant_leave(struct ctl_access *access, const char *user, const struct enrolment *enrolment)
{
    char path[128];
    const struct wp_buffer *issuer = &enrolment->authority.certificate, *grant = &enrolment->grant;
    snprintf(path, sizeof path, "/v1/users/%s/grants", user);
    const char *replaces = enrolment->replaces[0] ? enrolment->replaces : NULL;
    json_t *answer = NULL;
    int status = ctl_call(access, "POST", path,
        json_pack("{s:o, s:o, s:o, s:I, s:s*}", "issuer", packed_json(issuer->data, issuer->size), "grant",
            packed_json(grant->data, grant->size), "key", packed_json(enrolment->key.public_key, WP_KEY_SIZE),
            "expires", (json_int_t)enrolment->expires_ms, "replaces", replaces),
        &answer);
    if (!status && replaces && !json_object_get(answer, "replaces")) { /* A router of 0.1.0 ignores it. */
        status = ctl_fail(ctl_exit_of(WP_E_FEATURE_LEVEL), "%s", wp_error_text(WP_E_FEATURE_LEVEL));
    }
    json_decref(answer);
    return status;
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
    strftime(until, sizeof until, "%H:%M:%S", &parts);
    printf("Enrolment link for %s, valid for one device until %s:\n\n", user, until);
    if (web) {
        printf("    %s\n\nOr, in a terminal:\n\n", web);
    }
    printf("    wardpost enrol %s\n\nAnyone with this link can register a device as %s. Do not share it with "
           "anyone else.\n",
        enrolment->text, user);
    if (enrolment->replaces[0]) {
        printf("Using it removes %s/%s. If that device is lost, lock it now: wardpostctl device lock %s/%s\n",
            user, enrolment->replaces, user, enrolment->replaces);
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
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    status = authority_open(arguments, access, &enrolment);
    status = status ? status : ctl_replaced_find(arguments, access, enrolment.replaces);
    status = status ? status : link_make(arguments->name, &enrolment);
    status = status || arguments->replace ? status : ctl_user_create(arguments, true);
    status = status ? status : grant_leave(access, arguments->name, &enrolment);
    if (!status) {
        enrolment_print(arguments, &enrolment);
    }
    ctl_authority_fini(&enrolment.authority);
    wp_buffer_free(&enrolment.grant);
    sodium_memzero(&enrolment, sizeof enrolment);
    ctl_access_close(&access);
    return status;
}

const struct ctl_verb ctl_enrol_verbs[] = {
    {"enrol", "USER", "create a single-use link to enrol a person's device; adds the user if needed",
        "wardpostctl enrol alice --qr", FOR_CLUSTER | FOR_CA | FOR_ENROL | FOR_REUSE | FOR_SUCCESSOR, ctl_enrol},
    {0},
};
