#include "client/cli/show.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/text.h"

void wp_show_append(char *text, size_t text_size, const char *format, ...)
{
    size_t used = strlen(text);
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text + used, text_size - used, format, list);
    va_end(list);
}

void wp_show_people(char *text, size_t text_size, const char *lead, const json_t *people)
{
    for (size_t i = 0; i < json_array_size(people); i++) {
        wp_show_append(text, text_size, "%s%s", i == 0 ? lead : ", ", wp_json_text(json_array_get(people, i), "person"));
    }
}

void wp_show_clean(char *text, size_t text_size, const char *lead, const char *words)
{
    char *clean = wp_text_clean(words, strlen(words), false);
    if (clean && clean[0]) {
        wp_show_append(text, text_size, "%s%s", lead, clean);
    }
    free(clean);
}

bool wp_show_failed(const json_t *message)
{
    return wp_json_true(json_object_get(message, "status"), "failed");
}

void wp_show_status(const json_t *message, char ret_text[WP_STATUS_SIZE])
{
    const json_t *status = json_object_get(message, "status");
    const char *sign = "";
    if (wp_show_failed(message)) {
        sign = "✗ ";
    } else if (wp_json_is(status, "code", "sent")) {
        sign = "✓ ";
    } else if (wp_json_is(status, "code", "delivered") || wp_json_is(status, "code", "read")) {
        sign = "✓✓ ";
    }
    ret_text[0] = '\0';
    wp_show_clean(ret_text, WP_STATUS_SIZE, sign, wp_json_text(status, "text"));
    wp_show_clean(ret_text, WP_STATUS_SIZE, ", ", wp_json_text(status, "note"));
}

bool wp_show_caution(const json_t *message, char ret_text[WP_STATUS_SIZE])
{
    const json_t *caution = json_object_get(message, "caution");
    ret_text[0] = '\0';
    wp_show_clean(ret_text, WP_STATUS_SIZE, "", wp_json_text(caution, "text"));
    if (wp_json_is(caution, "code", "written")) {
        char when[WP_TIME_SIZE];
        wp_show_time((uint64_t)wp_json_number(caution, "time"), when);
        wp_show_append(ret_text, WP_STATUS_SIZE, " %s", when);
    }
    return wp_json_is(caution, "code", "check");
}

int wp_show_compare(const json_t *first, const json_t *second)
{
    json_int_t difference = wp_json_number(first, "order") - wp_json_number(second, "order");
    if (difference == 0 && json_object_get(first, "order")) {
        difference = strcmp(wp_json_text(first, "from"), wp_json_text(second, "from"));
    }
    if (difference == 0) {
        difference = wp_json_number(first, "key") - wp_json_number(second, "key");
    }
    return (difference > 0) - (difference < 0);
}

void wp_show_insert(json_t *messages, json_t *message)
{
    size_t low = 0, high = json_array_size(messages);
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (wp_show_compare(json_array_get(messages, middle), message) > 0) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    json_array_insert(messages, low, message);
}

bool wp_show_new(const json_t *message)
{
    return strcmp(wp_json_text(message, "state"), "new") == 0 || wp_json_true(message, "new");
}

bool wp_show_kept(const json_t *message)
{
    static const char slug[] = "not-encrypted";
    const json_t *person;
    size_t i;
    bool kept = strcmp(wp_json_text(message, "error"), slug) == 0;
    json_array_foreach(json_object_get(message, "people"), i, person)
    {
        kept = kept || strcmp(wp_json_text(person, "error"), slug) == 0;
    }
    return kept && wp_json_true(message, "mine") && !json_object_get(message, "recalled");
}

const char *wp_show_sealing(const json_t *message)
{
    if (json_object_get(message, "change") || json_object_get(message, "cover") ||
        json_object_get(message, "service") || json_object_get(message, "notice")) {
        return "";
    }
    bool is_doubtful = wp_json_true(message, "unauthenticated");
    if (wp_json_is(message, "sealing", "plain")) {
        return "not encrypted";
    }
    return wp_json_is(message, "sealing", "gateway") && !is_doubtful ? "automated message" : "";
}

bool wp_show_outdated(const json_t *message)
{
    /* A person's corrected page keeps its text, because that is the heading of its replies. */
    return wp_json_is(json_object_get(message, "status"), "code", "corrected") &&
           !wp_json_is(message, "sealing", "device");
}

uint64_t wp_show_written_ms(const json_t *message)
{
    return (uint64_t)wp_json_number(message, json_object_get(message, "written") ? "written" : "time");
}

void wp_show_time(uint64_t time_ms, char ret_text[WP_TIME_SIZE])
{
    time_t seconds = (time_t)(time_ms / 1000);
    struct tm local = {0};
    localtime_r(&seconds, &local);
    strftime(ret_text, WP_TIME_SIZE, "%Y-%m-%d %H:%M", &local);
}

uint64_t wp_show_now_ms(const json_t *state, uint64_t wall_ms)
{
    return wall_ms + (uint64_t)wp_json_number(state, "clock_offset");
}

char *wp_show_text(const json_t *message, bool lines)
{
    static const char closed[] = "(this message could not be decrypted; ask the sender to send it again)";
    const json_t *text = json_object_get(message, "text");
    if (strcmp(wp_json_text(message, "state"), "unreadable") == 0) {
        return strdup(closed);
    }
    if (json_object_get(message, "recalled")) {
        return strdup("(message recalled)");
    }
    if (!lines && wp_show_outdated(message)) {
        return strdup("(outdated text, hidden)");
    }
    char *clean = wp_text_clean(
        json_string_value(text) ? json_string_value(text) : "", json_string_length(text), lines);
    if (!clean || !json_object_get(message, "photo")) {
        return clean;
    }
    char label[80] = "[photo]", *labelled;
    if (lines) {
        snprintf(label, sizeof label, "[photo; to save it: wardpost photo %lld FILE]",
            (long long)wp_json_number(message, "key"));
    }
    int size = asprintf(&labelled, "%s%s%s", label, clean[0] ? " " : "", clean);
    explicit_bzero(clean, strlen(clean));
    free(clean);
    return size < 0 ? NULL : labelled;
}

void wp_show_when(uint64_t time_ms, uint64_t now_ms, char *ret_text, size_t text_size)
{
    time_t time_s = (time_t)(time_ms / 1000), now_s = (time_t)(now_ms / 1000);
    struct tm then, now;
    localtime_r(&time_s, &then);
    localtime_r(&now_s, &now);
    /* Noon of both days: summer time moves midnight. */
    struct tm then_noon = {.tm_year = then.tm_year,
        .tm_mon = then.tm_mon,
        .tm_mday = then.tm_mday,
        .tm_hour = 12,
        .tm_isdst = -1};
    struct tm now_noon = {
        .tm_year = now.tm_year, .tm_mon = now.tm_mon, .tm_mday = now.tm_mday, .tm_hour = 12, .tm_isdst = -1};
    long days = (long)((difftime(mktime(&now_noon), mktime(&then_noon)) + 43200) / 86400);
    if (days == 1) {
        snprintf(ret_text, text_size, "yesterday");
    } else {
        strftime(ret_text, text_size, days == 0 ? "%H:%M" : days > 1 && days < 7 ? "%a" : "%Y-%m-%d", &then);
    }
}

void wp_show_offline(const json_t *state, uint64_t wall_ms, char *ret_text, size_t text_size)
{
    json_int_t waiting = wp_json_number(state, "waiting");
    const char *why = wp_json_text(state, "why");
    ret_text[0] = '\0';
    if (!state || wp_json_true(state, "online")) {
        return;
    }
    char when[32] = "", wait[64] = "";
    if (wp_json_number(state, "since") > 0) {
        wp_show_when(
            (uint64_t)wp_json_number(state, "since"), wp_show_now_ms(state, wall_ms), when, sizeof when);
    }
    if (waiting > 0) {
        snprintf(wait, sizeof wait, ", %lld message%s queued", (long long)waiting, waiting == 1 ? "" : "s");
    }
    char *clean = wp_text_clean(why, strlen(why), false);
    bool cause = clean && clean[0], locked = wp_json_true(state, "locked");
    if (cause && clean[0] >= 'a' && clean[0] <= 'z') {
        clean[0] = (char)(clean[0] - 'a' + 'A');
    }
    snprintf(ret_text, text_size, "offline%s%s%s%s%s%s%s", when[0] ? " since " : "", when, wait,
        cause || !locked ? "\n" : "", cause ? clean : "",
        !cause   ? ""
        : locked ? "."
                 : ". ",
        locked ? "" : "If it is urgent, call.");
    free(clean);
}
