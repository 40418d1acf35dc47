/* In memory a profile is one immutable block of NUL-terminated strings: the fields, then the folded forms of
 * those that are searched. The folded forms are derived, so they are neither stored nor hashed. */
#include "router/state/directory/profiles.h"

#include "base/bug.h"
#include "base/error.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"

static const char *strings_split(const char *at, const char *ret_fields[WP_PROFILE_FIELDS])
{
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        ret_fields[i] = at;
        at += strlen(at) + 1;
    }
    return at;
}

static const char *profile_text(const struct wp_bytes *profile)
{
    return profile ? (const char *)profile->data : "\0\0\0\0\0\0\0";
}

void wp_profile_unpack(const struct wp_bytes *profile, const char *ret_fields[WP_PROFILE_FIELDS])
{
    strings_split(profile_text(profile), ret_fields);
}

void wp_profile_unpack_folded(const struct wp_bytes *profile, const char *ret_fields[WP_PROFILE_FIELDS],
    const char *ret_folded[WP_PROFILE_FIELDS])
{
    strings_split(strings_split(profile_text(profile), ret_fields), ret_folded);
}

bool wp_profile_fields_valid(const char *const fields[WP_PROFILE_FIELDS])
{
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        if (wp_profile_field_problem((enum wp_profile_field)i, fields[i])) {
            return false;
        }
    }
    return true;
}

/* The fields are valid and may point into the present profile. */
[[nodiscard]] static int profile_set(struct wp_mailbox *mailbox, const char *const fields[WP_PROFILE_FIELDS])
{
    char block[WP_PROFILE_FIELDS * (WP_PROFILE_TEXT_MAX + 1 + WP_SEARCH_FOLDED_SIZE)];
    char *at = block;
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        at = stpcpy(at, fields[i]) + 1;
    }
    bool empty = at == block + WP_PROFILE_FIELDS;
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        at += wp_search_fold(i < WP_PROFILE_DESCRIBING ? fields[i] : "", at) + 1;
    }
    struct wp_bytes *profile = empty ? NULL : wp_bytes_copy(block, (size_t)(at - block));
    if (!empty && !profile) {
        return WP_E_NOMEM;
    }
    wp_bytes_release(&mailbox->profile);
    mailbox->profile = profile;
    return WP_OK;
}

void wp_mailbox_profile_drop(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    struct wp_key key;
    wp_bytes_release(&mailbox->profile);
    wp_key_mailbox(&key, machine->shard, WP_KEY_PROFILE, mailbox->number);
    wp_state_delete(machine->batch, wp_key_slice(&key));
}

int wp_mailbox_profile_change(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const Wp__ProfileChange *change)
{
    const char *const given[WP_PROFILE_FIELDS] = {
        change->name, change->title, change->department, change->phone};
    const char *fields[WP_PROFILE_FIELDS];
    wp_profile_unpack(mailbox->profile, fields);
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        fields[i] = change->fields & 1U << i ? given[i] : fields[i];
    }
    int error = profile_set(mailbox, fields);
    if (error || WP_BUG_IS(PROFILE_NOT_STORED)) {
        return error;
    }
    if (!mailbox->profile) {
        wp_mailbox_profile_drop(machine, mailbox);
        return WP_OK;
    }
    wp_profile_unpack(mailbox->profile, fields);
    Wp__RecordProfile record = WP__RECORD_PROFILE__INIT;
    record.name = wp_lend_text(fields[WP_PROFILE_NAME]);
    record.title = wp_lend_text(fields[WP_PROFILE_TITLE]);
    record.department = wp_lend_text(fields[WP_PROFILE_DEPARTMENT]);
    record.phone = wp_lend_text(fields[WP_PROFILE_PHONE]);
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_PROFILE, mailbox->number);
    return wp_machine_put_packed(machine, &key, &record.base);
}

[[nodiscard]] static int load_profile(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordProfile *record = value;
    const char *const fields[WP_PROFILE_FIELDS] = {
        record->name, record->title, record->department, record->phone};
    uint64_t number;
    struct wp_mailbox *mailbox =
        wp_key_parse_mailbox(key, &number) ? NULL : wp_machine_mailbox(machine, number);
    return mailbox && wp_profile_fields_valid(fields) ? profile_set(mailbox, fields) : WP_E_CORRUPT;
}

static void hash_profiles(const struct wp_machine *machine, XXH3_state_t *state)
{
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        const struct wp_bytes *profile = machine->mailboxes[i]->profile;
        const char *fields[WP_PROFILE_FIELDS];
        if (profile) {
            const char *end = strings_split(profile_text(profile), fields);
            end -= !fields[WP_PROFILE_PHONE][0]; /* Without a number, the hash is that of level 2. */
            wp_hash_u64(state, i);
            wp_hash_bytes(state, wp_slice(fields[0], (size_t)(end - fields[0])));
        }
    }
}

const struct wp_record_kind wp_profile_records = {
    WP_KEY_PROFILE, 2, &wp__record_profile__descriptor, load_profile, .hash = hash_profiles};

bool wp_profile_matches(const struct wp_bytes *profile, const char *user, const struct wp_search_query *query)
{
    const char *fields[WP_PROFILE_FIELDS];
    const char *folded[WP_PROFILE_FIELDS];
    uint8_t order[WP_SEARCH_ORDER_SIZE];
    wp_profile_unpack_folded(profile, fields, folded);
    return wp_search_match(query, user, folded, order);
}
