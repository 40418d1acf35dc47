/* The rules of Active Directory, OpenLDAP and 389 Directory Server use different attributes, so all are
 * applied to every entry. */
#include "ctl/directory/entry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "proto/address.h"
#include "proto/profile.h"

#define ACCOUNT_DISABLE 2                      /* A bit of userAccountControl. */
#define FILETIME_PER_S INT64_C(10000000)       /* It counts from 1601. */
#define FILETIME_EPOCH_S INT64_C(11644473600)  /* From then to 1970. */
#define LOCKED_BY_ADMINISTRATOR "000001010000" /* See slapo-ppolicy(5). */

json_t *ctl_entry_values(const json_t *entry, const char *attribute)
{
    char name[80];
    (void)snprintf(name, sizeof name, "%s", attribute);
    wp_address_lower(name);
    return json_object_get(entry, name);
}

const char *ctl_entry_first(const json_t *entry, const char *attribute)
{
    return json_string_value(json_array_get(ctl_entry_values(entry, attribute), 0));
}

bool ctl_entry_has(const json_t *entry, const char *attribute, const char *value)
{
    const json_t *values = ctl_entry_values(entry, attribute);
    for (size_t i = 0; i < json_array_size(values); i++) {
        if (strcasecmp(json_string_value(json_array_get(values, i)), value) == 0) {
            return true;
        }
    }
    return false;
}

const char *ctl_entry_shown(const char *text, char ret_text[CTL_ENTRY_TEXT_SIZE])
{
    size_t used = 0;
    while (text && *text && used + 5 < CTL_ENTRY_TEXT_SIZE) {
        uint32_t c = 0;
        size_t size = wp_profile_character(text, &c);
        bool gap = c == '\n' || c == '\r' || c == '\t' || c == 0x2028 || c == 0x2029;
        if (gap || size == 0 || c < 0x20 || (c >= 0x7f && c < 0xa0) || c == 0xfffd) {
            ret_text[used++] = gap ? ' ' : '?';
        } else {
            memcpy(ret_text + used, text, size);
            used += size;
        }
        text += size + (size == 0);
    }
    ret_text[used] = '\0';
    wp_profile_text_tidy(ret_text);
    return ret_text;
}

bool ctl_entry_key(const json_t *entry, char ret_key[WP_UUID_TEXT_SIZE])
{
    /* The first three fields of a GUID are little-endian. */
    static const uint8_t order[WP_UUID_SIZE] = {3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15};
    const json_t *guid = json_array_get(ctl_entry_values(entry, "objectGUID"), 0);
    const char *uuid = ctl_entry_first(entry, "entryUUID");
    uint8_t key[WP_UUID_SIZE];
    if (json_string_length(guid) == sizeof key) {
        for (size_t i = 0; i < sizeof key; i++) {
            key[i] = (uint8_t)json_string_value(guid)[order[i]];
        }
    } else if (!uuid || wp_uuid_parse(wp_slice(uuid, strlen(uuid)), key)) {
        return false;
    }
    wp_uuid_format(key, ret_key);
    return true;
}

static int64_t number_of(const json_t *entry, const char *attribute, int64_t absent)
{
    const char *text = ctl_entry_first(entry, attribute);
    return text ? strtoll(text, NULL, 10) : absent;
}

/* Reads `count` digits, or nothing if they are not there. */
[[nodiscard]] static int digits_parse(const char **at, size_t count)
{
    int value = 0;
    for (size_t i = 0; i < count && strspn(*at, "0123456789") >= count - i; i++) {
        value = value * 10 + (*(*at)++ - '0');
    }
    return value;
}

/* A Generalized Time (RFC 4517 section 3.3.13), without its fraction. */
static int64_t time_of(const json_t *entry, const char *attribute, int64_t absent)
{
    const char *at = ctl_entry_first(entry, attribute);
    if (!at || strspn(at, "0123456789") < 10) {
        return absent;
    }
    struct tm when = {.tm_year = digits_parse(&at, 4) - 1900};
    when.tm_mon = digits_parse(&at, 2) - 1;
    when.tm_mday = digits_parse(&at, 2);
    when.tm_hour = digits_parse(&at, 2);
    when.tm_min = digits_parse(&at, 2);
    when.tm_sec = digits_parse(&at, 2);
    at += strspn(at, ".,0123456789");
    int sign = (*at == '+') - (*at == '-');
    at += sign != 0;
    when.tm_hour -= sign * digits_parse(&at, 2);
    when.tm_min -= sign * digits_parse(&at, 2);
    return timegm(&when);
}

int64_t ctl_entry_changed_s(const json_t *entry)
{
    int64_t changed_s = time_of(entry, "modifyTimestamp", 0);
    int64_t start_s = time_of(entry, "pwdStartTime", 0);
    return changed_s && start_s > changed_s ? start_s : changed_s;
}

bool ctl_entry_disabled(const json_t *entry, int64_t now_s)
{
    const char *locked = ctl_entry_first(entry, "pwdAccountLockedTime");
    const char *samba = ctl_entry_first(entry, "sambaAcctFlags");
    int64_t expires = number_of(entry, "accountExpires", 0); /* 0 and INT64_MAX: never. */
    int64_t last_day = number_of(entry, "shadowExpire", -1);
    return (number_of(entry, "userAccountControl", 0) & ACCOUNT_DISABLE) ||
           (expires > 0 && expires / FILETIME_PER_S - FILETIME_EPOCH_S <= now_s) ||
           (locked && strncmp(locked, LOCKED_BY_ADMINISTRATOR, strlen(LOCKED_BY_ADMINISTRATOR)) == 0) ||
           time_of(entry, "pwdEndTime", INT64_MAX) <= now_s || time_of(entry, "pwdStartTime", 0) > now_s ||
           (last_day >= 0 && last_day <= now_s / 86400) || ctl_entry_has(entry, "nsAccountLock", "true") ||
           (samba && strchr(samba, 'D'));
}

bool ctl_entry_group_number(const json_t *entry, char ret_number[CTL_ENTRY_TEXT_SIZE])
{
    const json_t *sid = json_array_get(ctl_entry_values(entry, "objectSid"), 0);
    const char *gid = ctl_entry_first(entry, "gidNumber");
    size_t size = json_string_length(sid);
    if (size >= 12 && ctl_entry_has(entry, "objectClass", "group")) {
        (void)snprintf(ret_number, CTL_ENTRY_TEXT_SIZE, "%u",
            wp_get_u32le((const uint8_t *)json_string_value(sid) + size - 4));
        return true;
    }
    ctl_entry_shown(gid, ret_number);
    return gid && ctl_entry_has(entry, "objectClass", "posixGroup");
}

bool ctl_range_parse(const char *attribute, uint32_t *ret_low, uint32_t *ret_high)
{
    static const char prefix[] = "member;range=";
    if (strncasecmp(attribute, prefix, sizeof prefix - 1) != 0) {
        return false;
    }
    char *rest;
    unsigned long long low = strtoull(attribute + sizeof prefix - 1, &rest, 10);
    if (*rest != '-' || low >= CTL_RANGE_END) {
        return false;
    }
    bool last = strcmp(rest, "-*") == 0;
    unsigned long long high = last ? CTL_RANGE_END : strtoull(rest + 1, &rest, 10);
    if (!last && (*rest || high < low || high >= CTL_RANGE_END)) {
        return false;
    }
    *ret_low = (uint32_t)low;
    *ret_high = (uint32_t)high;
    return true;
}

const char *ctl_member_of_find(const char *filter, int *ret_size)
{
    int negated = 0; /* The depth within a negation. */
    for (const char *at = filter; *at; at++) {
        if (negated || (*at == '(' && at[1 + strspn(at + 1, " ")] == '!')) {
            negated += (*at == '(') - (*at == ')');
        } else if (strncasecmp(at, CTL_MEMBER_OF, strlen(CTL_MEMBER_OF)) == 0 &&
                   at[1 + strcspn(at + 1, "*()")] == ')') {
            *ret_size = (int)strcspn(at, ")") + 1;
            return at;
        }
    }
    return NULL;
}
