/* `user set`, `team name` and `team phone`: change a user's profile, and a team's name and number. */
#include "ctl/verbs/profile.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/access/access.h"
#include "proto/address.h"
#include "proto/phone.h"

json_t *ctl_profile_read(const struct ctl_arguments *arguments)
{
    const char *const given[WP_PROFILE_FIELDS] = {
        arguments->display_name, arguments->title, arguments->department, arguments->phone};
    json_t *profile = json_object();
    for (int i = 0; i < WP_PROFILE_FIELDS && profile; i++) {
        if (!given[i]) {
            continue;
        }
        char *text = strdup(given[i]);
        const char *value = text;
        struct wp_phone phone;
        const char *problem = "does not fit into memory";
        if (text) {
            wp_profile_text_tidy(text);
            problem = wp_phone_field_read((enum wp_profile_field)i, &value, &phone);
        }
        if (problem) {
            ctl_fail(CTL_USAGE, "--%s %s", wp_profile_fields[i], problem);
            json_decref(profile);
            profile = NULL;
        } else {
            json_object_set_new(profile, wp_profile_fields[i], json_string(value));
        }
        free(text);
    }
    return profile;
}

int ctl_profile_send(const struct ctl_arguments *arguments, json_t *profile)
{
    char path[128];
    (void)snprintf(path, sizeof path, "/v1/users/%s/profile", arguments->name);
    return json_object_size(profile) == 0
               ? CTL_OK
               : ctl_call_once(arguments, "POST", path, json_incref(profile), NULL);
}

[[nodiscard]] static int user_set(const struct ctl_arguments *arguments)
{
    json_t *profile = ctl_user_check(arguments->name) ? NULL : ctl_profile_read(arguments);
    if (!profile) {
        return CTL_USAGE;
    }
    int status = json_object_size(profile)
                     ? ctl_profile_send(arguments, profile)
                     : ctl_fail(CTL_USAGE, "user set requires --name, --title, --department or --phone");
    if (!status && arguments->json) {
        json_object_set_new(profile, "user", json_string(arguments->name));
        ctl_print_json(profile);
    } else if (!status) {
        printf("user %s updated\n", arguments->name);
    }
    json_decref(profile);
    return status;
}

[[nodiscard]] static int team_field_set(const struct ctl_arguments *arguments, enum wp_profile_field field)
{
    const char *member = wp_profile_fields[field];
    const char *team = wp_address_skip_sigil(arguments->name, WP_ADDRESS_TEAM);
    if (!wp_address_valid(team)) {
        return ctl_fail(
            CTL_USAGE, "\"%s\" is not a valid team name: use 1 to 64 characters from a-z 0-9 . _ -", team);
    }
    char text[WP_PROFILE_TEXT_MAX + 1];
    const char *typed = strcmp(arguments->words[1], "none") == 0 ? "" : arguments->words[1];
    bool whole = snprintf(text, sizeof text, "%s", typed) < (int)sizeof text;
    wp_profile_text_tidy(text);
    const char *value = whole ? text : typed;
    struct wp_phone phone;
    const char *problem = wp_phone_field_read(field, &value, &phone);
    if (problem) {
        return ctl_fail(CTL_USAGE, "the %s %s", field == WP_PROFILE_PHONE ? "number" : member, problem);
    }
    char path[128];
    (void)snprintf(path, sizeof path, "/v1/teams/%s/%s", team, member);
    json_t *body = json_pack("{s:s}", member, value);
    int status = ctl_call_once(arguments, "POST", path, json_incref(body), NULL);
    if (!status && arguments->json) {
        json_object_set_new(body, "team", json_string(team));
        ctl_print_json(body);
    } else if (!status) {
        printf("%s of team %s: %s\n", member, team, value[0] ? value : "none");
    }
    json_decref(body);
    return status;
}

int ctl_team_name(const struct ctl_arguments *arguments)
{
    return team_field_set(arguments, WP_PROFILE_NAME);
}

int ctl_team_phone(const struct ctl_arguments *arguments)
{
    return team_field_set(arguments, WP_PROFILE_PHONE);
}

const struct ctl_verb ctl_profile_verbs[] = {
    {"user set", "NAME", "change a user's display name, title, department or phone; an empty value clears it",
        "wardpostctl user set alice --name 'Alice Müller' --title Nurse --department ICU",
        FOR_CLUSTER | FOR_PROFILE, .run = user_set, .console = true,
        .audit = {{"POST /v1/users/*/profile", "user set"}}},
    {0},
};
