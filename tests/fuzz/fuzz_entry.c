/* Gives arbitrary bytes to every attribute that the directory sync interprets, and to its filter. What it
 * shows of them is UTF-8 without control characters. */
#include <string.h>

#include "base/assert.h"
#include "ctl/directory/entry.h"
#include "ctl/import/names.h"
#include "proto/profile.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const attributes[] = {"objectguid", "entryuuid", "objectsid", "gidnumber",
        "accountexpires", "useraccountcontrol", "pwdaccountlockedtime", "pwdstarttime", "pwdendtime",
        "shadowexpire", "modifytimestamp"};
    json_t *value = json_stringn_nocheck(size ? (const char *)data : "", size);
    char text[CTL_ENTRY_TEXT_SIZE];
    for (size_t i = 0; i < sizeof attributes / sizeof attributes[0]; i++) {
        json_t *entry = json_pack("{s:[O], s:[s]}", attributes[i], value, "objectclass", "group");
        WP_ASSERT(!ctl_entry_key(entry, text) || strlen(text) == WP_UUID_TEXT_SIZE - 1);
        ctl_entry_disabled(entry, 1800000000);
        ctl_entry_changed_s(entry);
        ctl_entry_group_number(entry, text);
        json_decref(entry);
    }
    uint32_t low;
    uint32_t high;
    WP_ASSERT(!ctl_range_parse(json_string_value(value), &low, &high) || low <= high);
    int term_size;
    const char *term = ctl_member_of_find(json_string_value(value), &term_size);
    WP_ASSERT(!term || (term_size >= (int)sizeof CTL_MEMBER_OF && term[term_size - 1] == ')'));
    ctl_entry_shown(json_string_value(value), text);
    WP_ASSERT(strlen(text) > WP_PROFILE_TEXT_MAX || !wp_profile_text_problem(text));
    char team[WP_NAME_SIZE_MAX + 1];
    WP_ASSERT(!ctl_team_name_make(text, team) || wp_address_valid(team));
    json_decref(value);
    return 0;
}
