/* Dropping a number's punctuation is not enough: "4100 / 4101" would ring 41004101, and "+44 (0)20" has a
 * digit that is not dialled. So punctuation is dropped only where it has one reading.
 *
 * The web app's call/dial.ts applies the same rules to links. Both must pass tests/vectors/phones.tsv. */
#include "proto/phone.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"

#define DIGITS "0123456789"
#define GAPS " -./()"
#define KEYS DIGITS "+*#"
#define TYPED_SIZE 256U
#define E164_DIGITS_MAX 15U
#define DIALLED_DIGITS_MAX 18U /* With the prefixes for an outside line and for abroad. */

static const char not_a_number[] =
    "is not a telephone number such as +44 20 7946 0958, (020) 7946-0018 or 4711";
static const char several[] = "may be several numbers: give one, without spaces or punctuation";

void wp_phone_fold(char *text)
{
    char *to = text;
    for (const char *from = text; *from;) {
        uint32_t c = 0;
        size_t size = wp_profile_character(from, &c);
        size += size == 0;
        if ((c >= 0x2000 && c <= 0x200a) || c == 0x202f || c == 0x3000) {
            *to++ = ' ';
        } else if ((c >= 0x2010 && c <= 0x2015) || c == 0x2212 || c == 0xad) {
            *to++ = '-';
        } else if (c >= 0xff01 && c <= 0xff5e) {
            *to++ = (char)(c - 0xff01 + '!');
        } else if (c != 0x2060) {
            memmove(to, from, size);
            to += size;
        }
        from += size;
    }
    *to = '\0';
    wp_profile_text_tidy(text);
}

/* Copies the keys among the first `size` characters, and returns their number. */
static size_t keys_copy(const char *text, size_t size, char *ret_keys)
{
    size_t count = 0;
    for (size_t i = 0; i < size && text[i]; i++) {
        if (strchr(KEYS, text[i])) {
            ret_keys[count++] = text[i];
        }
    }
    ret_keys[count] = '\0';
    return count;
}

/* The size of the first of the NULL-terminated `prefixes` that begins the text, or 0. */
static size_t prefix_size(const char *text, const char *const *prefixes)
{
    for (; *prefixes; prefixes++) {
        if (strncasecmp(text, *prefixes, strlen(*prefixes)) == 0) {
            return strlen(*prefixes);
        }
    }
    return 0;
}

static size_t international_prefix_size(const char *keys)
{
    return prefix_size(keys, (const char *const[]){"+", "00", "011", NULL});
}

/* In place: blanks the 0 of "+44 (0)20". Italy dials it, and so does "9 (020)" after an outside line. */
static const char *trunk_prefix_drop(char *number)
{
    for (char *at = number; (at = strchr(at, '(')); at++) {
        char before[WP_PHONE_SIZE];
        size_t count = keys_copy(number, (size_t)(at - number), before);
        size_t prefix = international_prefix_size(before);
        char *zero = at + 1 + (at[1] == ' ');
        if (*zero != '0' || count <= 1 || (prefix > 0 && strcmp(before + prefix, "39") == 0)) {
            continue;
        }
        if (prefix == 0 || count == prefix || count > prefix + 3 || zero[1 + (zero[1] == ' ')] != ')') {
            return "has a 0 in brackets, which is dialled only without the country code: leave out one of "
                   "them";
        }
        *zero = ' ';
    }
    return NULL;
}

/* Whether the keys around a slash are an area code and the rest, as in 030/123456 and 555/010-4477. */
static bool is_area_code(const char *left, const char *right)
{
    size_t prefix = international_prefix_size(left), size = strlen(left), rest = strlen(right);
    if (left[0] != '0' && left[0] != '+') {
        return size == 3 && rest == 7;
    }
    return size <= (prefix > 0 ? prefix + 7 : 6) && right[0] != '0' && rest >= 3 && size + rest >= 7;
}

/* Any gap separates two numbers if they are neighbours, as in "4100 4101". */
static bool is_several(const char *number)
{
    for (const char *at = number; (at = strpbrk(at, GAPS)); at++) {
        char left[WP_PHONE_SIZE], right[WP_PHONE_SIZE];
        size_t size = keys_copy(number, (size_t)(at - number), left);
        size_t rest = keys_copy(at, SIZE_MAX, right);
        if ((*at == '/' && size > 0 && rest > 0 && !is_area_code(left, right)) ||
            (size == rest && strncmp(left, right, 3) == 0 && strcmp(left, right) != 0)) {
            return true;
        }
    }
    return false;
}

/* Brackets at the end, as in "4711 (2)", hold a remark or another number. */
static bool ends_in_brackets(const char *number)
{
    bool is_open = false, ends_inside = false;
    for (const char *at = number + strcspn(number, DIGITS); *at; at++) {
        if (isdigit((unsigned char)*at)) {
            ends_inside = is_open;
        } else if (*at == '(' || *at == ')') {
            is_open = *at == '(';
        }
    }
    return ends_inside;
}

/* Checks a number or an extension, which has only keys and gaps. In place: drops what is not dialled. */
static const char *part_read(char *number)
{
    char *point = number + strspn(number, DIGITS);
    if (point > number && *point == '.') {
        size_t decimals = strspn(point + 1, DIGITS);
        if (strcmp(point, ".0") == 0) { /* A spreadsheet writes 4001 as 4001.0. */
            *point = '\0';
        } else if (decimals >= 1 && decimals <= 3 && !point[1 + decimals]) {
            return "may be a decimal number from a spreadsheet: write it without the point";
        }
    }
    if (!strpbrk(number, DIGITS) || number[0] == '-' || ends_in_brackets(number)) {
        return not_a_number;
    }
    const char *problem = trunk_prefix_drop(number);
    if (problem) {
        return problem;
    }
    char keys[WP_PHONE_SIZE];
    size_t count = keys_copy(number, SIZE_MAX, keys);
    if (count > DIALLED_DIGITS_MAX || (keys[0] == '+' && count > 1 + E164_DIGITS_MAX)) {
        return "has too many digits for one telephone number";
    }
    if (strrchr(keys, '+') && strrchr(keys, '+') != keys) {
        return several;
    }
    if (strncmp(keys, "+0", 2) == 0) {
        return "has no country code after its +";
    }
    return is_several(number) ? several : NULL;
}

/* Finds the end of the number and the start of its extension, which is NULL if there is none. */
static const char *extension_find(const char *text, size_t *ret_size, const char **ret_extension)
{
    const char *end = text + strspn(text, KEYS GAPS), *extension = NULL;
    *ret_size = (size_t)(end - text);
    const char *marker = end + strspn(end, ",; ");
    size_t size = prefix_size(marker, (const char *const[]){"extension", "extn", "ext", "x", NULL});
    if (size > 0) {
        extension = marker + size + strspn(marker + size, " .:=-");
        end = extension + strspn(extension, DIGITS "*#" GAPS);
    }
    *ret_extension = extension;
    if (*end) {
        return strchr(",;|\n", *end) ? several : not_a_number;
    }
    /* "4100 / x4101" names two telephones. */
    while (extension && marker > text && !strchr(KEYS, marker[-1])) {
        if (*--marker == '/') {
            return several;
        }
    }
    return NULL;
}

static void spoken_write(const char *number, const char *marker, const char *extension, char *ret_spoken)
{
    char text[3 * WP_PHONE_SIZE];
    (void)snprintf(text, sizeof text, "%s%s%s", number, marker, extension);
    for (char *at = text; (at = strpbrk(at, GAPS)); at++) {
        *at = ' ';
    }
    wp_profile_text_tidy(text);
    WP_ASSERT(strlen(text) < WP_PHONE_SIZE);
    memcpy(ret_spoken, text, strlen(text) + 1);
}

static const char *folded_read(const char *text, struct wp_phone *ret_phone)
{
    size_t size;
    const char *tail;
    const char *problem = extension_find(text, &size, &tail);
    if (problem) {
        return problem;
    }
    char number[WP_PHONE_SIZE] = "", extension[WP_PHONE_SIZE] = "";
    memcpy(number, text, size);
    const char *marker = "";
    if (tail) {
        memcpy(extension, tail, strlen(tail) + 1);
        marker = (size_t)(tail - text) - size < strlen("ext") ? "x" : " x ";
        problem = part_read(extension);
    }
    if (!problem && (!tail || strpbrk(number, KEYS))) {
        problem = part_read(number);
    }
    if (problem) {
        return problem;
    }
    size = keys_copy(number, SIZE_MAX, ret_phone->dialled);
    if (size > 0 && tail) {
        ret_phone->dialled[size++] = ',';
    }
    keys_copy(extension, SIZE_MAX, ret_phone->dialled + size);
    spoken_write(number, marker, extension, ret_phone->spoken);
    if (wp_profile_field_problem(WP_PROFILE_PHONE, text)) { /* A profile has only the markers x and ext. */
        text = ret_phone->spoken;
    }
    memcpy(ret_phone->written, text, strlen(text) + 1);
    return NULL;
}

const char *wp_phone_read(const char *typed, struct wp_phone *ret_phone)
{
    char folded[TYPED_SIZE];
    if (snprintf(folded, sizeof folded, "%s", typed) >= (int)sizeof folded) {
        return not_a_number;
    }
    wp_phone_fold(folded);
    /* An apostrophe keeps a spreadsheet from changing the cell. */
    const char *text = folded + (folded[0] == '\'');
    text += prefix_size(text, (const char *const[]){"tel:", "tel.", NULL});
    text += text[0] == ' ';
    if (isdigit((unsigned char)text[0]) && strncasecmp(text + strspn(text, DIGITS ".,"), "e+", 2) == 0) {
        return "was rounded by a spreadsheet: format the column as text, and enter the number again";
    }
    if (strlen(text) > WP_PROFILE_PHONE_MAX) {
        return not_a_number;
    }
    return folded_read(text, ret_phone);
}

const char *wp_phone_direct_read(const char *typed, char ret_digits[WP_PHONE_SIZE])
{
    struct wp_phone phone;
    const char *problem = wp_phone_read(typed, &phone);
    if (problem) {
        return problem;
    }
    if (strchr(phone.dialled, ',')) {
        return "has an extension, which cannot be dialled: give a direct number, or the internal number "
               "alone";
    }
    if (strpbrk(phone.dialled, "*#")) {
        return not_a_number;
    }
    memcpy(ret_digits, phone.dialled, strlen(phone.dialled) + 1);
    return NULL;
}

const char *wp_phone_field_read(enum wp_profile_field field, const char **text, struct wp_phone *phone)
{
    if (field != WP_PROFILE_PHONE || !**text) {
        return wp_profile_text_problem(*text);
    }
    const char *problem = wp_phone_read(*text, phone);
    if (!problem) {
        *text = phone->written;
    }
    return problem;
}
