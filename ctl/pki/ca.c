/* Why this file exists: the verbs about the authority that vouches for persons' devices. None of them talks
 * to a cluster. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/error.h"
#include "ctl/command.h"
#include "ctl/pki/authority.h"
#include "ctl/pki/way.h"

#define TEXT_SIZE 1024
#define KEY_TEXT_SIZE (WP_KEY_SIZE * 2 + 1)

/* A playground has its own, unless another is named. */
static bool ca_of_playground(const struct ctl_arguments *arguments, char *room, size_t room_size)
{
    snprintf(room, room_size, "%s/authority/issuer.key", arguments->dir);
    bool there = !arguments->ca && !arguments->socket && access(room, F_OK) == 0;
    snprintf(room, room_size, "%s/authority", arguments->dir);
    return there;
}

const char *ctl_ca_dir(const struct ctl_arguments *arguments, char *room, size_t room_size)
{
    if (ca_of_playground(arguments, room, room_size)) {
        return room;
    }
    return arguments->ca ? arguments->ca : CTL_CA_DIR;
}

static const char *day_text(uint64_t wall_ms, char room[16])
{
    struct tm parts;
    time_t seconds = (time_t)(wall_ms / 1000);
    gmtime_r(&seconds, &parts);
    strftime(room, 16, "%Y-%m-%d", &parts);
    return room;
}

/* What is told of an authority, for programs. */
static json_t *authority_json(const char *dir, const struct ctl_authority *authority)
{
    char root[KEY_TEXT_SIZE], issuer[KEY_TEXT_SIZE];
    sodium_bin2hex(root, sizeof root, authority->root_key, WP_KEY_SIZE);
    sodium_bin2hex(issuer, sizeof issuer, authority->issuer.public_key, WP_KEY_SIZE);
    return json_pack("{s:s, s:s, s:s, s:s, s:I, s:I, s:b}", "dir", dir, "cluster", authority->cluster, "root",
        root, "issuer", issuer, "created_ms", (json_int_t)authority->created_ms, "expires_ms",
        (json_int_t)authority->expires_ms, "root_key_here", ctl_authority_root_here(dir));
}

static int authority_print(const struct ctl_arguments *arguments, const char *dir, const char *did)
{
    struct ctl_authority authority;
    struct wp_enrol_link way;
    char text[TEXT_SIZE], day[16];
    int error = ctl_authority_load(dir, &authority, text, sizeof text);
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", text);
    }
    json_t *root = authority_json(dir, &authority);
    if (arguments->json) {
        ctl_print_json(root);
    } else {
        printf("%sauthority of cluster %s in %s\n", did, authority.cluster, dir);
        printf("root key   %s\n", json_string_value(json_object_get(root, "root")));
        printf("issuer     %s, until %s\n", json_string_value(json_object_get(root, "issuer")),
            day_text(authority.expires_ms, day));
        for (unsigned i = 0; ctl_way_load(dir, &way, text, sizeof text) == WP_OK && i < way.gateway_count;
             i++) {
            printf("gateway    %s\n", way.gateways[i]);
        }
        if (ca_of_playground(arguments, text, sizeof text)) {
            printf("\nThis one is for trying out: its root key lies beside it.\n");
        } else if (ctl_authority_root_here(dir)) {
            printf("\nTake the root key offline: copy %s/root.key to two media that you lock away, then "
                   "delete it "
                   "here.\nOnly wardpostctl ca rotate needs it.\n",
                dir);
        }
    }
    json_decref(root);
    ctl_authority_fini(&authority);
    return CTL_OK;
}

static int ctl_ca_init(const struct ctl_arguments *arguments)
{
    char text[TEXT_SIZE];
    const char *dir = arguments->out ? arguments->out : CTL_CA_DIR;
    if (!arguments->cluster) {
        return ctl_fail(CTL_USAGE,
            "ca init needs --cluster ID: cluster.id in router.yaml, or as wardpostctl keygen "
            "id printed it");
    }
    int error = ctl_authority_make(dir, arguments->cluster, text, sizeof text);
    return error ? ctl_fail(ctl_exit_of(error), "%s", text) : authority_print(arguments, dir, "made: ");
}

static int ctl_ca_rotate(const struct ctl_arguments *arguments)
{
    char text[TEXT_SIZE], room[TEXT_SIZE], own[TEXT_SIZE + 16];
    const char *dir = ctl_ca_dir(arguments, room, sizeof room);
    snprintf(own, sizeof own, "%s/root.key", dir);
    int error = ctl_authority_rotate(dir, arguments->root ? arguments->root : own, text, sizeof text);
    if (error == WP_E_NOT_FOUND && !arguments->root) {
        return ctl_fail(
            CTL_NOT_FOUND, "the root key is not in \"%s\": say where it is with --root FILE", dir);
    }
    return error ? ctl_fail(ctl_exit_of(error), "%s", text) : authority_print(arguments, dir, "new issuer: ");
}

static int ctl_ca_show(const struct ctl_arguments *arguments)
{
    char room[TEXT_SIZE];
    return authority_print(arguments, ctl_ca_dir(arguments, room, sizeof room), "");
}

static int ctl_ca_gateways(const struct ctl_arguments *arguments)
{
    char text[TEXT_SIZE], room[TEXT_SIZE];
    struct wp_enrol_link way = {0};
    struct ctl_authority authority;
    const char *dir = ctl_ca_dir(arguments, room, sizeof room);
    if (!arguments->certificate) {
        return ctl_fail(CTL_USAGE,
            "ca gateways needs --certificate FILE: what the gateways prove themselves with, "
            "gateway-tls.pem");
    }
    int error = ctl_authority_load(dir, &authority, text, sizeof text);
    if (!error) {
        ctl_authority_fini(&authority);
        error = ctl_way_make(
            arguments->all_words, arguments->word_count, arguments->certificate, &way, text, sizeof text);
    }
    error = error ? error : ctl_way_save(dir, &way, text, sizeof text);
    return error ? ctl_fail(ctl_exit_of(error), "%s", text) : authority_print(arguments, dir, "");
}

const struct ctl_verb ctl_ca_verbs[] = {
    {"ca init", NULL, "make the authority that vouches for persons' devices",
        "wardpostctl ca init --cluster 00c0ffee00c0ffee", FOR_CA_INIT, ctl_ca_init},
    {"ca gateways", "HOST:PORT...", "say where devices find the cluster, for enrolment links",
        "wardpostctl ca gateways wardpost.example:8883 --certificate gateway-tls.pem",
        FOR_CA | FOR_CA_GATEWAYS, ctl_ca_gateways},
    {"ca rotate", NULL, "make a new issuer, signed by the root key",
        "wardpostctl ca rotate --root /media/safe/root.key", FOR_CA | FOR_CA_ROTATE, ctl_ca_rotate},
    {"ca show", NULL, "show the authority, its issuer and until when it may enrol devices",
        "wardpostctl ca show", FOR_CA, ctl_ca_show},
    {0},
};
