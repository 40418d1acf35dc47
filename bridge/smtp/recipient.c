/* Reads a recipient's address. A suffix that is no lane may be a misspelt "+stat", so it is urgent. */
#include "bridge/smtp/recipient.h"

#include <strings.h>

#include "proto/origin.h"
#include "proto/value.h"

#define BAD_SYNTAX "501 5.1.3 the recipient's address cannot be read"
#define NO_RELAYING "550 5.7.1 relaying is not allowed: the recipient's domain is not one of smtp.domains"

static bool is_ours(const char *domain, size_t size, const char *domains)
{
    bool found = size == 0 || !domains[0] || strcmp(domains, "*") == 0;
    for (struct wp_slice own; !found && (own = wp_origin_list_next(&domains)).size > 0;) {
        found = own.size == size && strncasecmp(domain, (const char *)own.data, size) == 0;
    }
    return found;
}

/* Copies the local part without its quoting. Returns what follows it, or NULL. */
static const char *local_part_parse(const char *at, char *out, size_t out_size)
{
    bool quoted = false;
    size_t size = 0;
    for (; *at && (quoted || !strchr("@> ", *at)); at++) {
        if (*at == '"') {
            quoted = !quoted;
            continue;
        }
        at += quoted && at[0] == '\\' && at[1];
        if (size + 1 == out_size) {
            return NULL;
        }
        out[size++] = *at;
    }
    out[size] = '\0';
    return quoted || size == 0 ? NULL : at;
}

const char *wp_smtp_recipient_parse(
    const char *path, const char *domains, struct wp_smtp_recipient *recipient)
{
    const char *at = path + strspn(path, " ");
    bool bracketed = *at == '<';
    at += bracketed;
    if (*at == '@') {
        return "550 5.7.1 relaying is not allowed: the address has a source route";
    }
    at = local_part_parse(at, recipient->name, sizeof recipient->name);
    if (!at) {
        return BAD_SYNTAX;
    }
    at += *at == '@';
    size_t size = strcspn(at, "@> ");
    if (at[size] == '@' || bracketed != (at[size] == '>')) {
        return BAD_SYNTAX;
    }
    if (!is_ours(at, size, domains)) {
        return NO_RELAYING;
    }
    char *plus = strrchr(recipient->name + 1, '+'); /* A telephone number may begin with one. */
    recipient->lane = WP__LANE__ROUTINE;
    recipient->stem_size = 0;
    if (plus && wp_value_lane_raise(wp_text_slice(plus + 1), &recipient->lane)) {
        *plus = '\0';
    } else if (plus) {
        plus = strchr(recipient->name + 1, '+');
        (void)wp_value_lane_raise(wp_text_slice(plus), &recipient->lane);
        recipient->stem_size = (size_t)(plus - recipient->name);
    }
    return NULL;
}
