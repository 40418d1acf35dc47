/* Reads telephone numbers as people write them (docs/reference/telephone-numbers.md). Pure.
 *
 * Numbers are read where they enter, and again before they are announced, because earlier releases stored
 * texts such as "4100 / 4101". Replicas must not decide by these functions: their rule is in profile.h.
 * A problem is a static phrase to follow the number, such as "may be several numbers...". */
#ifndef WP_PROTO_PHONE_H
#define WP_PROTO_PHONE_H

#include "proto/profile.h"

#define WP_PHONE_SIZE (WP_PROFILE_PHONE_MAX + 1)

struct wp_phone {
    char written[WP_PHONE_SIZE]; /* For a profile: "+44 (0)20 7946-0018 x12". */
    char spoken[WP_PHONE_SIZE];  /* "+44 20 7946 0018 x12". */
    char dialled[WP_PHONE_SIZE]; /* "+442079460018,12". A telephone pauses at the comma. */
};

/* Returns NULL or the problem. Whatever might reach another telephone than the writer meant is a problem. */
const char *wp_phone_read(const char *typed, struct wp_phone *ret_phone);

/* The same for a number that a bridge dials, which cannot press keys after the call is answered. `typed` and
 * `ret_digits` may be the same. */
const char *wp_phone_direct_read(const char *typed, char ret_digits[WP_PHONE_SIZE]);

/* Checks a new value of any profile field, which may be empty. A telephone number is read into `phone`, and
 * *text then points to its written form. Returns NULL or the problem. */
const char *wp_phone_field_read(enum wp_profile_field field, const char **text, struct wp_phone *phone);

/* In place: turns the spaces, dashes and full-width characters of word processors into ASCII, and trims. */
void wp_phone_fold(char *text);

#endif
