#include "client/cli/show.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "client/cli/text.h"
#include "proto/address.h"

const char *wp_json_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text ? text : "";
}

json_int_t wp_json_number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

bool wp_json_true(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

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

/* People of a team by how far the message came to them. */
struct reach {
    size_t all, delivered, read, failed;
    const json_t *first_failed;
};

static struct reach reach_count(const json_t *message)
{
    const json_t *people = json_object_get(message, "people"), *person;
    struct reach reach = {.all = json_array_size(people)};
    size_t i;
    json_array_foreach(people, i, person)
    {
        const char *state = wp_json_text(person, "state");
        bool read = strcmp(state, "read") == 0,
             failed = strcmp(state, "refused") == 0 || strcmp(state, "expired") == 0;
        reach.read += read;
        reach.delivered += read || strcmp(state, "delivered") == 0;
        reach.failed += failed;
        reach.first_failed = failed && !reach.first_failed ? person : reach.first_failed;
    }
    const json_t *counted =
        json_object_get(message, "reach"); /* of very many people, who are not all listed */
    if (counted) {
        reach.all = (size_t)wp_json_number(counted, "all");
        reach.delivered = (size_t)wp_json_number(counted, "delivered");
        reach.read = (size_t)wp_json_number(counted, "read");
        reach.failed = (size_t)wp_json_number(counted, "failed");
    }
    return reach;
}

void wp_show_status(const json_t *message, char *ret_text, size_t text_size)
{
    static const char *const rows[][2] = {
        {"waiting", "queued"}, {"sent", "✓ sent"}, {"delivered", "✓✓ delivered"}, {"read", "✓✓ read"}};
    const char *state = wp_json_text(message, "state");
    struct reach reach = reach_count(message);
    ret_text[0] = '\0';
    if (!wp_json_true(message, "mine") || json_object_get(message, "recalled")) {
        return;
    }
    const json_t *people = json_object_get(message, "people"), *person;
    size_t place;
    bool role = wp_address_parse_chat(wp_json_text(message, "chat")).kind == WP_ADDRESS_ROLE && !json_object_get(message, "to");
    /* It names all who got furthest, because any of them may hold the role by now. */
    for (size_t i = sizeof rows / sizeof rows[0] - 1, count = 0; role && i > 0 && count == 0; i--) {
        json_array_foreach(people, place, person)
        {
            if (strcmp(wp_json_text(person, "state"), rows[i][0]) != 0) {
                continue;
            }
            if (++count == 1) {
                snprintf(ret_text, text_size, "%s %s %s", rows[i][1],
                    strcmp(rows[i][0], "read") ? "to" : "by", wp_json_text(person, "person"));
            } else if (count <= 3) {
                wp_show_append(ret_text, text_size, ", %s", wp_json_text(person, "person"));
            } else if (count == 4) {
                wp_show_append(ret_text, text_size, " and others");
            }
        }
    }
    if (ret_text[0]) {
        return;
    }
    if (reach.delivered > 0) {
        bool read = reach.read > 0;
        snprintf(ret_text, text_size, "✓✓ %s %zu of %zu", read ? "read by" : "delivered to",
            read ? reach.read : reach.delivered, reach.all);
        return;
    }
    if (strcmp(state, "sent") == 0 && wp_json_true(message, "notified")) {
        snprintf(ret_text, text_size, "✓ sent, phone notified");
        return;
    }
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(state, rows[i][0]) == 0) {
            snprintf(ret_text, text_size, "%s", rows[i][1]);
        }
    }
}

/* What the sender can do about it, by the slug of the error. */
static const char *advice(const char *slug)
{
    static const char *const rows[][2] = {
        {"unknown-recipient", "check the name, or call"},
        {"no-device", "call them instead"},
        {"vacant", "call the switchboard"},
        {"feature-level", "ask your administrator"},
        {"rejected", "call instead"},
        {"mailbox-full", "try again later, or call"},
        {"denied", "ask your administrator"},
        {"body-too-large", "split it into shorter messages"},
        {"not-text", "describe it in a text message"},
        {"rate", "try again in a minute"},
        {"untrusted", "tell your administrator"},
        {"stale-devices", "tell your administrator"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(slug, rows[i][0]) == 0) {
            return rows[i][1];
        }
    }
    return "send it again, or call";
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

void wp_show_failure(const json_t *message, char *ret_text, size_t text_size)
{
    const char *state = wp_json_text(message, "state"), *reason = wp_json_text(message, "reason");
    struct reach reach = reach_count(message);
    const char *who = wp_json_text(reach.first_failed, "person");
    const char *slug = wp_json_text(reach.first_failed, "error");
    int error = wp_error_find(slug, strlen(slug));
    const char *why = error ? wp_error_text(error) : wp_json_text(reach.first_failed, "state");
    ret_text[0] = '\0';
    if (!wp_json_true(message, "mine") || json_object_get(message, "recalled")) {
        return;
    }
    if (strcmp(state, "refused") == 0 && wp_show_kept(message)) {
        const char *name = wp_address_of_chat(wp_json_text(message, "chat"));
        snprintf(ret_text, text_size,
            "✗ not sent: %s cannot read encrypted messages, and others could read an unencrypted one. If %s "
            "is a person, tell your administrator",
            name, name);
    } else if (strcmp(state, "refused") == 0 && !reason[0] && error) { /* Each member has a cause. */
        char more[32] = "";
        if (reach.failed > 1) {
            snprintf(more, sizeof more, " and %zu more", reach.failed - 1);
        }
        snprintf(ret_text, text_size, "✗ not delivered to %s (%s)%s; %s", who, why, more, advice(slug));
    } else if (strcmp(state, "refused") == 0) {
        char *clean = wp_text_clean(reason, strlen(reason), false);
        snprintf(ret_text, text_size, "✗ not delivered%s%s; %s", clean && clean[0] ? ": " : "",
            clean ? clean : "",
            json_object_get(message, "group") ? "if it is urgent, call"
                                              : advice(wp_json_text(message, "error")));
        free(clean);
    } else if (strcmp(state, "expired") == 0) {
        snprintf(ret_text, text_size, "✗ expired before delivery; send it again, or call");
    } else if (reach.failed == 1) {
        snprintf(ret_text, text_size, "✗ not delivered to %s (%s)", who, why);
    } else if (reach.failed > 1) {
        snprintf(ret_text, text_size, "✗ not delivered to %s (%s) and %zu more", who, why, reach.failed - 1);
    }
}

/* Names who has the warning `kind`: "bob" or "bob and 2 more". False: nobody. */
static bool warned_name(const json_t *message, const char *kind, char *ret_text, size_t text_size)
{
    bool direct = strcmp(wp_json_text(message, "warning"), kind) == 0;
    const char *who = direct ? wp_address_parse_chat(wp_json_text(message, "chat")).name : NULL;
    const json_t *person;
    size_t i, others = 0;
    json_array_foreach(json_object_get(message, "people"), i, person)
    {
        if (strcmp(wp_json_text(person, "warning"), kind) == 0) {
            others += who != NULL;
            who = who ? who : wp_json_text(person, "person");
        }
    }
    snprintf(ret_text, text_size, others > 0 ? "%s and %zu more" : "%s", who ? who : "", others);
    return who != NULL;
}

void wp_show_warning(const json_t *message, char *ret_text, size_t text_size)
{
    char who[WP_NAME_SIZE_MAX + 32];
    ret_text[0] = '\0';
    if (json_object_get(message, "recalled")) {
        return;
    }
    if (warned_name(message, "locked", who, sizeof who)) {
        snprintf(ret_text, text_size, "! all devices of %s are locked; if it is urgent, call", who);
    } else if (warned_name(message, "unreachable", who, sizeof who)) {
        snprintf(ret_text, text_size, "! no device of %s is connected or can be woken; if it is urgent, call",
            who);
    }
}

const char *wp_show_sealing(const json_t *message)
{
    const char *sealing = wp_json_text(message, "sealing");
    if (json_object_get(message, "change")) {
        return "";
    }
    if (json_object_get(message, "cover") || json_object_get(message, "service")) {
        return "notice from the Wardpost service";
    }
    if (wp_json_text(message, "notice")[0]) {
        return "lost message";
    }
    return wp_json_true(message, "unauthenticated") ? "sender not verified"
           : strcmp(sealing, "plain") == 0          ? "not encrypted"
           : strcmp(sealing, "gateway") == 0        ? "automated message"
                                                    : "";
}

const char *wp_show_caution(const json_t *message)
{
    bool late = wp_json_true(message, "late");
    if (wp_json_true(message, "unauthenticated")) {
        return late ? "(late, sender not verified) " : "(sender not verified) ";
    }
    if (wp_json_true(message, "recovered")) {
        return "(may be outdated) ";
    }
    if (!late && json_object_get(message, "overtaken")) {
        return "(out of order) ";
    }
    return late ? "(late) " : json_object_get(message, "claimed") ? "(may be old) " : "";
}

const char *wp_show_overtaken(const json_t *message)
{
    const char *lane = wp_json_text(message, "overtaken");
    if (wp_json_true(message, "overtaken_elsewhere")) {
        return "out of order: see the newer message in your conversation with its sender";
    }
    if (strcmp(lane, "stat") == 0) {
        return "out of order: written before a STAT above";
    }
    if (strcmp(lane, "urgent") == 0) {
        return "out of order: written before an urgent message above";
    }
    if (!lane[0] && wp_json_true(message, "recovered")) {
        return "resent after a device was lost: a later correction may be missing";
    }
    return lane[0] ? "out of order: written before a message above" : "";
}

const json_t *wp_show_preview(const json_t *chat)
{
    const json_t *preview = json_object_get(chat, "preview");
    return preview ? preview : json_object_get(chat, "last");
}

uint64_t wp_show_written_ms(const json_t *message)
{
    return (uint64_t)wp_json_number(message, json_object_get(message, "written") ? "written" : "time");
}

void wp_show_late(const json_t *message, char *ret_text, size_t text_size)
{
    ret_text[0] = '\0';
    if (!wp_json_true(message, "late")) {
        return;
    }
    long long minutes = (wp_json_number(message, "received") - wp_json_number(message, "written")) / 60000;
    long long hours = minutes / 60;
    snprintf(ret_text, text_size, "late: arrived %lld %s after it was written",
        hours < 2    ? minutes
        : hours < 48 ? hours
                     : hours / 24,
        hours < 2    ? "min"
        : hours < 48 ? "hours"
                     : "days");
}

void wp_show_claimed(const json_t *message, char *ret_text, size_t text_size)
{
    time_t claimed_s = (time_t)(wp_json_number(message, "claimed") / 1000);
    time_t shown_s = (time_t)(wp_show_written_ms(message) / 1000);
    struct tm claimed;
    struct tm shown;
    ret_text[0] = '\0';
    if (!json_object_get(message, "claimed") || !localtime_r(&claimed_s, &claimed) ||
        !localtime_r(&shown_s, &shown)) {
        return;
    }
    char when[32];
    bool same_day = claimed.tm_year == shown.tm_year && claimed.tm_yday == shown.tm_yday;
    strftime(when, sizeof when, same_day ? "%H:%M" : "%Y-%m-%d %H:%M", &claimed);
    snprintf(ret_text, text_size, "written %s by the sender's clock", when);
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
