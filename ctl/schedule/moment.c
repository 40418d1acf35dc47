/* Each reader advances `*at` only if it succeeds. */
#include "ctl/schedule/moment.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "ctl/schedule/zone.h"

#define COUNT(rows) ((int)(sizeof(rows) / sizeof((rows)[0])))
#define SERIAL_1970 25569 /* A spreadsheet's number for 1970-01-01. */
#define SERIAL_2000 36526
#define SERIAL_2100 73051

/* English, then German. The weekdays begin with that of 1970-01-01. */
static const char *const months[] = {"january", "february", "march", "april", "may", "june", "july", "august",
    "september", "october", "november", "december", "januar", "februar", "m\u00e4rz", "april", "mai", "juni",
    "juli", "august", "september", "oktober", "november", "dezember"};
static const char *const weekdays[] = {"thursday", "friday", "saturday", "sunday", "monday", "tuesday",
    "wednesday", "donnerstag", "freitag", "samstag", "sonntag", "montag", "dienstag", "mittwoch"};

struct number {
    int value;
    int digits; /* 0: the value is that of a month's name. */
};

/* Returns the index of the name that the word abbreviates, or -1. */
[[nodiscard]] static int name_read(const char **at, const char *const *names, int count, size_t size_min)
{
    size_t size = 0;
    while (isalpha((unsigned char)(*at)[size]) || (unsigned char)(*at)[size] >= 0x80) {
        size++;
    }
    for (int i = 0; i < count && size >= size_min; i++) {
        if (strncasecmp(*at, names[i], size) == 0) {
            *at += size;
            return i;
        }
    }
    return -1;
}

static bool word_skip(const char **at, const char *word)
{
    bool found = strncasecmp(*at, word, strlen(word)) == 0;
    *at += found ? strlen(word) : 0;
    return found;
}

static bool whole_word_skip(const char **at, const char *word)
{
    return strncasecmp(*at, word, strlen(word)) == 0 && !isalpha((unsigned char)(*at)[strlen(word)]) &&
           word_skip(at, word);
}

static bool number_read(const char **at, struct number *ret_number)
{
    size_t digits = strspn(*at, "0123456789");
    *ret_number = (struct number){0};
    for (; digits <= 8 && (size_t)ret_number->digits < digits; ret_number->digits++) {
        ret_number->value = ret_number->value * 10 + (*(*at)++ - '0');
    }
    return ret_number->digits > 0;
}

static bool field_read(const char **at, struct number *ret_field)
{
    if (number_read(at, ret_field)) {
        (void)(word_skip(at, "st") || word_skip(at, "nd") || word_skip(at, "rd") || word_skip(at, "th"));
        return true;
    }
    int month = name_read(at, months, COUNT(months), 3);
    *ret_field = (struct number){.value = month % 12 + 1};
    return month >= 0;
}

static bool date_make(const struct number fields[3], enum ctl_date_order order, int64_t *ret_date_s)
{
    struct number year = fields[order == CTL_YMD ? 0 : 2];
    struct number month = fields[order == CTL_MDY ? 0 : 1];
    struct number day = fields[order == CTL_DMY ? 0 : order == CTL_MDY ? 1 : 2];
    /* A first number that is a year of this era may be one. */
    bool short_year = year.digits == 2 && (order != CTL_YMD || year.value >= 20);
    return (short_year || year.digits == 4) && day.digits > 0 && day.digits <= 2 && month.digits <= 2 &&
           ctl_date_make(year.value + (short_year ? 2000 : 0), month.value, day.value, ret_date_s);
}

/* The order that the spelling itself shows, or CTL_DATE_ORDERS. */
static enum ctl_date_order order_shown(const struct number fields[3])
{
    return fields[0].digits == 4   ? CTL_YMD
           : fields[0].digits == 0 ? CTL_MDY
           : fields[1].digits == 0 ? CTL_DMY
                                   : CTL_DATE_ORDERS;
}

static bool fields_read(const char **at, struct number ret_fields[3])
{
    if (!field_read(at, &ret_fields[0])) {
        return false;
    }
    int whole = ret_fields[0].value;
    if (ret_fields[0].digits == 8) {
        ret_fields[0] = (struct number){whole / 10000, 4};
        ret_fields[1] = (struct number){whole / 100 % 100, 2};
        ret_fields[2] = (struct number){whole % 100, 2};
        return true;
    }
    for (int i = 1; i < 3; i++) {
        *at += strspn(*at, " ,./-");
        if (!field_read(at, &ret_fields[i])) {
            return false;
        }
    }
    return **at != ':';
}

static void date_read(const char **text, struct ctl_moment *moment)
{
    const char *at = *text;
    struct number fields[3];
    int weekday = name_read(&at, weekdays, COUNT(weekdays), 2);
    at += weekday >= 0 ? strspn(at, " ,.") : 0;
    bool dotted = at[strspn(at, "0123456789")] == '.'; /* Then the day comes before the month. */
    if (!fields_read(&at, fields)) {
        return;
    }
    const char *after = at + strspn(at, " ,(");
    if (weekday < 0 && (weekday = name_read(&after, weekdays, COUNT(weekdays), 2)) >= 0) {
        at = after + strspn(after, ".)");
    }
    enum ctl_date_order shown = order_shown(fields);
    for (enum ctl_date_order order = 0; order < CTL_DATE_ORDERS; order++) {
        bool possible = shown != CTL_DATE_ORDERS || !dotted || order == CTL_DMY;
        if (possible && date_make(fields, shown != CTL_DATE_ORDERS ? shown : order, &moment->date_s[order]) &&
            (weekday < 0 || moment->date_s[order] / CTL_DAY_S % 7 == weekday % 7)) {
            moment->orders |= 1U << order;
        }
    }
    *text = moment->orders ? at : *text;
}

/* Reads ":30". */
static bool sixtieths_read(const char **at, const char *separators, int *ret_value)
{
    const char *text = *at;
    if (!text[0] || !strchr(separators, text[0]) || strspn(text + 1, "0123456789") != 2) {
        return false;
    }
    *ret_value = (text[1] - '0') * 10 + (text[2] - '0');
    *at += 3;
    return true;
}

/* Returns false if the hour does not fit a 12-hour clock that the text names. */
static bool clock_read(const char **at, int *hour, enum ctl_clock *clock)
{
    *at += strspn(*at, " ");
    (void)word_skip(at, "\u202f"); /* The narrow space of newer spreadsheets. */
    bool am = whole_word_skip(at, "am") || word_skip(at, "a.m.") || whole_word_skip(at, "a") ||
              (*hour == 12 && word_skip(at, "midnight"));
    bool pm = !am && (whole_word_skip(at, "pm") || word_skip(at, "p.m.") || whole_word_skip(at, "p") ||
                         (*hour == 12 && word_skip(at, "noon")));
    if (!am && !pm) {
        if (word_skip(at, "uhr") || word_skip(at, "hrs") || whole_word_skip(at, "h") || *hour > 12) {
            *clock = CTL_CLOCK_24;
        }
        return true;
    }
    bool valid = *hour >= 1 && *hour <= 12;
    *hour = *hour % 12 + (pm ? 12 : 0);
    *clock = CTL_CLOCK_12;
    return valid;
}

static void time_read(const char **text, struct ctl_moment *moment)
{
    const char *at = *text;
    struct number first = {.value = 12, .digits = 2};
    bool is_named = strncasecmp(at, "noon", 4) == 0 || strncasecmp(at, "midnight", 8) == 0;
    if (!is_named && (!number_read(&at, &first) || first.digits == 5 || first.digits > 6)) {
        return;
    }
    int packed = first.value * (first.digits <= 2 ? 10000 : first.digits <= 4 ? 100 : 1);
    int hour = packed / 10000;
    int minute = packed / 100 % 100;
    int second = packed % 100;
    moment->clock = **text == '0' || first.digits > 3 ? CTL_CLOCK_24 : CTL_CLOCK_UNKNOWN;
    moment->has_minutes = first.digits > 2 || sixtieths_read(&at, ":.h", &minute);
    if (first.digits <= 2 && moment->has_minutes && sixtieths_read(&at, ":", &second) && *at == '.') {
        at += 1 + strspn(at + 1, "0123456789");
    }
    if (clock_read(&at, &hour, &moment->clock) && minute < 60 && second < 60) {
        moment->time_s = hour * 3600 + minute * 60 + second;
        moment->has_time = moment->time_s <= CTL_DAY_S;
        *text = moment->has_time ? at : *text;
    }
}

/* Reads a spreadsheet's count of days, such as 46401, 46401.5 or 0.75. But 0.30 is half past midnight. */
static bool serial_read(const char *text, struct ctl_moment *moment)
{
    struct number days;
    if (!number_read(&text, &days) || (*text && !strchr(".,", *text))) {
        return false;
    }
    text += *text != '\0';
    size_t digits = strspn(text, "0123456789");
    bool is_date = days.value >= SERIAL_2000 && days.value < SERIAL_2100 && days.digits == 5;
    bool is_time = days.value == 0 && days.digits == 1 && digits > 0 &&
                   (digits != 2 || strcmp(text, "25") == 0 || strcmp(text, "75") == 0);
    if (text[digits] || (!is_date && !is_time)) {
        return false;
    }
    double minutes = 0;
    for (size_t i = digits; i > 0; i--) {
        minutes = (minutes + (text[i - 1] - '0') * 24 * 60) / 10;
    }
    *moment = (struct ctl_moment){
        .has_time = digits > 0, .clock = CTL_CLOCK_SERIAL, .time_s = (int)(minutes + 0.5) * 60};
    for (unsigned order = 0; is_date && order < CTL_DATE_ORDERS; order++) {
        moment->orders |= 1U << order;
        moment->date_s[order] = (days.value - SERIAL_1970) * CTL_DAY_S;
    }
    return true;
}

static void offset_read(const char **text, struct ctl_moment *moment)
{
    const char *at = *text + strspn(*text, " ");
    bool named = word_skip(&at, "z") || word_skip(&at, "utc") || word_skip(&at, "gmt");
    bool valid = named;
    if (*at == '+' || *at == '-') {
        int sign = *at++ == '-' ? -1 : 1;
        struct number number;
        /* In a rota, 08:00+1 is the next morning. */
        valid = number_read(&at, &number) && number.digits <= 4 && (named || number.digits > 1);
        int hours = number.digits > 2 ? number.value / 100 : number.value;
        int minutes = number.digits > 2 ? number.value % 100 : 0;
        (void)(number.digits <= 2 && sixtieths_read(&at, ":", &minutes));
        /* Without a date, 20:00-08:00 is a range of times. */
        valid = valid && hours <= 14 && minutes < 60 && (named || sign > 0 || moment->orders);
        moment->offset_s = valid ? sign * (hours * 3600 + minutes * 60) : 0;
    }
    moment->has_offset = valid;
    *text = valid ? at : *text;
}

bool ctl_moment_parse(const char *text, struct ctl_moment *ret_moment)
{
    struct ctl_moment moment = {0};
    text += text[0] == '\''; /* It keeps a spreadsheet from changing the cell. */
    if (serial_read(text, ret_moment)) {
        return true;
    }
    date_read(&text, &moment);
    if (moment.orders) {
        text += strspn(text, " ,");
        (void)(word_skip(&text, "at ") || word_skip(&text, "t"));
    }
    time_read(&text, &moment);
    if (moment.has_time) {
        offset_read(&text, &moment);
    }
    *ret_moment = moment;
    return !text[0];
}

static bool dash_skip(const char **at)
{
    static const char *const dashes[] = {CTL_DASHES, "to", "bis"};
    for (size_t i = 0; i < COUNT(dashes); i++) {
        if (word_skip(at, dashes[i])) {
            return true;
        }
    }
    return false;
}

bool ctl_range_find(const char *text, struct ctl_range *ret_range)
{
    for (const char *from = text; *from; from++) {
        const char *at = from;
        struct ctl_range range = {.at = (size_t)(from - text)};
        if (from > text && (isalnum((unsigned char)from[-1]) || strchr("./", from[-1]))) {
            continue;
        }
        time_read(&at, &range.start);
        if (!range.start.has_time) {
            continue;
        }
        at += strspn(at, " ");
        if (dash_skip(&at)) {
            at += strspn(at, " ");
            time_read(&at, &range.end);
        }
        if (range.end.has_time) {
            range.size = (size_t)(at - from);
            *ret_range = range;
            return true;
        }
    }
    return false;
}

int ctl_weekday_read(const char **at)
{
    return name_read(at, weekdays, COUNT(weekdays), 2) % 7;
}

bool ctl_moment_is_on(const struct ctl_moment *moment, const char *text)
{
    int weekday = name_read(&text, weekdays, COUNT(weekdays), 2);
    bool found = false;
    for (unsigned order = 0; weekday >= 0 && order < CTL_DATE_ORDERS; order++) {
        found |= (moment->orders & (1U << order)) && moment->date_s[order] / CTL_DAY_S % 7 == weekday % 7;
    }
    return found && !text[strspn(text, ".")];
}
