/* The cluster stores who is off duty; a device only caches it with the display names. */
#include "client/core/requests/duty.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/directory/directory.h"
#include "client/core/people/names.h"
#include "proto/address.h"
#include "proto/cover.h"
#include "proto/search.h"

static const char *refusal_text(int error)
{
    switch (error) {
    case WP_E_UNAVAILABLE:
        return "the service did not answer; check your duty status when this device is connected";
    case WP_E_UNKNOWN_RECIPIENT:
        return "this cover does not exist, or you cannot write to it";
    case WP_E_INVALID:
        return "the cover must be another person or a team";
    default:
        return "";
    }
}

/* The user's shard cannot tell whether the cover exists, so the directory is asked first. */
[[nodiscard]] static int cover_check(struct wp_core *core, struct wp_request *request, char *cover)
{
    if (request->checked || !cover[0]) {
        return WP_OK;
    }
    struct wp_address address = wp_address_parse(cover);
    bool team = address.kind == WP_ADDRESS_TEAM;
    Wp__DirectoryAsk ask = WP__DIRECTORY_ASK__INIT;
    ask.text = cover;
    ask.users = &cover;
    ask.n_users = team ? 0 : 1;
    ask.count = WP_SEARCH_HITS_MAX;
    struct wp_slice payload;
    Wp__Directory *found = NULL;
    int error = wp_directory_call(core, request, "directory", &ask.base, &payload);
    error = error ? error
                  : wp_schema_decode(
                        &wp__directory__descriptor, payload, &core->arena, (ProtobufCMessage **)&found);
    if (error) {
        return error;
    }
    for (size_t i = 0; i < (team ? found->n_teams : found->n_people); i++) {
        const Wp__DirectoryEntry *entry = team ? found->teams[i] : found->people[i];
        if (strcmp(entry->id, address.name) == 0 && !entry->deactivated) {
            request->checked = true;
            request->waits = 0;
            return WP_OK;
        }
    }
    return found->partial ? WP_E_UNAVAILABLE : WP_E_UNKNOWN_RECIPIENT;
}

int wp_duty_request(struct wp_core *core, struct wp_request *request)
{
    const json_t *off = json_object_get(request->in, "off_duty");
    const json_t *named = json_object_get(request->in, "cover");
    const char *cover = named ? json_string_value(named) : "";
    if ((off && !json_is_boolean(off)) || (named && !off)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"off_duty\" must be true or false");
    }
    if (!cover || (cover[0] && !wp_address_well_formed(cover))) {
        return WP_REFUSE(request, WP_E_INVALID, "the cover must be a username, or # and a team");
    }
    const json_t *until = json_object_get(request->in, "until");
    uint64_t until_ms = (uint64_t)json_integer_value(until);
    if (until && (!json_is_true(off) || !wp_off_duty_end_valid(until_ms, core->now_ms))) {
        return WP_REFUSE(request, WP_E_INVALID, "the end time must be in the future, and within a year");
    }
    Wp__Duty wanted = WP__DUTY__INIT;
    Wp__DutyAsk ask = WP__DUTY_ASK__INIT;
    wanted.off_duty = json_is_true(off);
    wanted.cover = wp_lend_text(cover);
    wanted.until_ms = until_ms;
    ask.set = off ? &wanted : NULL;
    struct wp_slice payload = {0};
    Wp__Duty *duty = NULL;
    int error = cover_check(core, request, wanted.cover);
    error = error ? error : wp_directory_call(core, request, "duty", &ask.base, &payload);
    if (error == WP_E_BUSY) {
        return error;
    }
    wp_name_refresh(core, core->identity.user);
    error = error
                ? error
                : wp_schema_decode(&wp__duty__descriptor, payload, &core->arena, (ProtobufCMessage **)&duty);
    if (error) {
        return WP_REFUSE(request, error, "%s", refusal_text(error));
    }
    if (duty->until_ms) {
        json_object_set_new(request->out, "off_duty_until", json_integer((json_int_t)duty->until_ms));
    }
    json_object_set_new(request->out, "off_duty", json_boolean(duty->off_duty));
    if (wp_address_well_formed(duty->cover)) {
        json_object_set_new(request->out, "cover", json_string(duty->cover));
    }
    return WP_OK;
}

int wp_profile_request(struct wp_core *core, struct wp_request *request)
{
    const char *user = json_string_value(json_object_get(request->in, "user"));
    if (!user || !wp_address_well_formed(user)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"user\" must be a username or another address");
    }
    wp_name_refresh(core, user);
    wp_name_add_profile(core, request->out, user);
    return WP_OK;
}
