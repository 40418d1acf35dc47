/* Reads a telephone number or a text target. */
#include "ctl/ring/target.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "proto/address.h"
#include "proto/phone.h"

#define DIGITS "0123456789"
#define TYPED_SIZE 256U

/* Whether it has the form of 4.47701E+11. */
static bool is_rounded(const char *text)
{
    const char *rest = text + strspn(text, DIGITS ".,");
    return rest > text && strncasecmp(rest, "e+", 2) == 0;
}

/* Whether it has the form of 4711.0. Several dots separate groups of digits. */
static bool is_decimal(const char *text)
{
    const char *dot = strchr(text, '.');
    return dot && !strchr(dot + 1, '.') && text[strspn(text, DIGITS "+-(). ")] == '\0';
}

/* In place. A pager's ID, such as 12-34 or ward.4, stays as it is written. */
static const char *text_target_read(char *text)
{
    char *colon = strchr(text, ':');
    if (!colon) {
        return NULL;
    }
    *colon = '\0';
    wp_address_lower(text);
    *colon = ':';
    char *recipient = colon + 1;
    wp_profile_text_tidy(recipient);
    bool has_groups = isdigit((unsigned char)recipient[0]) && strpbrk(recipient, " (/");
    if (strspn(recipient, "+('") > 0 || strncasecmp(recipient, "tel:", 4) == 0 || has_groups ||
        is_rounded(recipient)) {
        return wp_phone_direct_read(recipient, recipient);
    }
    if (is_decimal(recipient)) {
        return "may be a decimal number from a spreadsheet: write it without the point";
    }
    return NULL;
}

const char *ctl_ring_target_read(
    Wp__RingChannel channel, const char *typed, char ret_target[WP_RING_TARGET_SIZE])
{
    char text[TYPED_SIZE];
    if (snprintf(text, sizeof text, "%s", typed) >= (int)sizeof text) {
        return "is too long";
    }
    wp_phone_fold(text);
    const char *problem;
    if (channel == WP_RING_CALL) {
        problem = wp_phone_direct_read(text, text);
    } else {
        problem = text_target_read(text);
    }
    if (!problem) {
        problem = wp_ring_target_problem(channel, text);
    }
    if (!problem) {
        memcpy(ret_target, text, strlen(text) + 1);
    }
    return problem;
}

bool ctl_ring_target_is_truncated(const char *target, const char *before)
{
    size_t route = 0;
    if (strchr(before, ':')) {
        route = wp_ring_route_of(before).size + 1;
    }
    size_t lost = strspn(before + route, "+0");
    return lost > 0 && strncmp(target, before, route) == 0 &&
           strcmp(target + route, before + route + lost) == 0;
}
