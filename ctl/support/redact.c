/* The allow-lists for logs and status, and the checks of listed values. See redact.h. */
#include "ctl/support/redact.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/config/partial.h"

#define DIGITS "0123456789"
#define LOWER_CASE "abcdefghijklmnopqrstuvwxyz"
#define ALPHANUMERIC DIGITS LOWER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define TIME_CHARACTERS DIGITS "-T:.Z"
#define TELEPHONE_DIGITS_MIN 7u
#define TELEPHONE_DIGITS_MAX 15u /* ITU-T E.164 */
#define KEY_SIZE_MIN 32u

/* Log fields that hold a count, a size, a time or an ID that a server made. */
static const char number_fields[] =
    "ahead_of_the_clocks_s applied behind_the_median_ms boot bytes bytes_max clean cluster code command count "
    "days delay_ms devices directory duration_ms epoch exit files_set_aside first for_ms free_bytes "
    "incarnation index index_applied index_found index_synced known known_boot last leading line lines loop "
    "lost_index omitted page reactor reactors replica reserve_bytes rows sequence serial shard shards signal "
    "slots status step_ms suppressed targets term term_found term_synced turns unseen_h window_s";

/* Log fields that hold a name, a host address or a word of the product, without quotes. */
static const char name_fields[] =
    "actor address because by cause default_cover device endpoint error event file for from how lane level "
    "listener management method node number outcome peer policy program protocol reason sender shard step "
    "type user version";

/* Log fields that are safe only in some events. Every quoted field needs a row, and may have one only if all
 * foreign text in it stands in quotes of its own. These are missing on purpose: a sender's ID for a page and
 * the address that it gave, which may name a patient, a push service's response, an unknown HL7 flag, and the
 * words of a simulated call. */
static const struct event_field {
    const char *field, *events;
} event_fields[] = {
    {"address", "fabric_key_denied"},
    {"condition", "assertion_failed"},
    {"detail", "publish_refused publish_warning session_end subscription_denied tls_handshake_failed "
               "websocket_refused"},
    {"dir", "routers_not_saved"},
    {"file", "audit_loss_accepted ca_not_saved saved_routers_ignored"},
    {"group", "group_unknown"},
    {"hint", "forming_waits limits_ignored listed_key_ignored no_router_reachable reactors_differ "
             "second_cluster_ignored"},
    {"host", "resolve_failed"},
    {"id", "last_resort_unreached page_returned stat_overdue"},
    {"kept_as", "data_set_aside old_epoch_set_aside"},
    {"node", "router_unreachable"},
    {"path", "disk_unreadable lock_pid_unwritten"},
    {"peer", "fabric_batch_refused fabric_connect_failed fabric_frame_refused fabric_handshake_failed "
             "fabric_hello_refused fabric_no_hello old_epoch_refused"},
    {"place", "audit_heads_unwritten"},
    {"problem", "audit_loss_accepted"},
    {"reason",
        "audit_heads_unwritten auto_reply_ignored browser_certificates call_not_started callback_failed "
        "certificate_kept certificate_warning connection_refused connection_timed_out gateway_down "
        "hl7_rule_never_matches leadership_not_taken message_refused message_warning page_abandoned "
        "page_deferred page_refused push_contact_warning resolve_failed ring_failed routers_not_saved "
        "sender_unknown time_zone_unknown tls_handshake_failed tokens_kept web_app_missing"},
    {"text", "ringer_refused router_failed start_failed storage_failed store_failed vault_unavailable"},
    {"to", "leadership_handed_over leadership_not_taken move_planned replica_changes"},
    {"why", "data_set_aside fabric_batch_refused fabric_connect_failed fabric_frame_refused "
            "fabric_handshake_failed fabric_hello_refused fabric_no_hello old_epoch_refused"},
};

/* Members of /v1/status and /v1/cluster whose text is kept. */
static const char status_members[] =
    "alarm asked cluster cluster_id condition endpoint file_system from leader mqtt mqtts name node role sender "
    "severity stalled state subject summary text urgency version wanted warning ws wss";

/* The alarm publish-refused goes on with whatever a sender gave as the recipient. */
static const char before_recipient[] = "the last was to ";

bool ctl_redact_is_listed(const char *list, const char *word)
{
    while (*list) {
        size_t size = strcspn(list, " ");
        if (strlen(word) == size && memcmp(list, word, size) == 0) {
            return true;
        }
        list += size + strspn(list + size, " ");
    }
    return false;
}

static bool consists_of(const char *text, const char *characters)
{
    return text[0] && text[strspn(text, characters)] == '\0';
}

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* `run` is letters, digits, hyphens and underscores. */
static bool is_number_or_key(const char *run, size_t size)
{
    size_t digits = 0;
    size_t hyphens = 0;
    for (size_t i = 0; i < size; i++) {
        digits += run[i] >= '0' && run[i] <= '9';
        hyphens += run[i] == '-';
    }
    if (size >= KEY_SIZE_MIN && digits > 0) {
        return true;
    }
    bool is_date = size == strlen("2026-03-01") && hyphens == 2 && run[4] == '-' && run[7] == '-';
    return !is_date && digits + hyphens == size && digits >= TELEPHONE_DIGITS_MIN &&
           digits <= TELEPHONE_DIGITS_MAX;
}

bool ctl_redact_is_plain(const char *text)
{
    for (const char *at = text; *at;) {
        size_t size = strspn(at, ALPHANUMERIC "-_");
        if (starts_with(at, "tcp://")) {
            size = strlen("tcp://");
        } else if (size == 0) {
            if (starts_with(at, "://") || !strchr(" .,:;/#%*^'=()[]{}", *at)) {
                return false;
            }
            size = 1;
        } else if (is_number_or_key(at, size)) {
            return false;
        }
        at += size;
    }
    return true;
}

static bool is_system_path(const char *text)
{
    static const char *const roots[] = {"/etc/", "/opt/", "/run/", "/srv/", "/usr/", "/var/"};
    for (size_t i = 0; i < sizeof roots / sizeof roots[0]; i++) {
        if (starts_with(text, roots[i])) {
            return !strchr(text, ' ') && ctl_redact_is_plain(text);
        }
    }
    return false;
}

/* Returns the size of the quotation at `text` with its quotes, or 0 if it must be withheld. */
static size_t quotation_size(const char *text)
{
    char quoted[CTL_REDACT_SIZE_MAX];
    const char *end = strchr(text + 1, text[0]);
    if (!end) {
        return 0;
    }
    (void)snprintf(quoted, sizeof quoted, "%.*s", (int)(end - text - 1), text + 1);
    if (!wp_config_key_exists(quoted) && !is_system_path(quoted)) {
        return 0;
    }
    return (size_t)(end - text + 1);
}

static void system_error_write(FILE *out, const char *sentence)
{
    const char *colon = strrchr(sentence, ':');
    for (int number = 1; colon && colon[1] == ' ' && number <= EHWPOISON; number++) {
        if (strcmp(colon + 2, strerror(number)) == 0) {
            (void)fputs(colon, out);
            return;
        }
    }
}

/* An apostrophe within a word begins no quotation. */
static size_t word_size(const char *text)
{
    size_t size = strcspn(text, " \"'");
    while (size > 0 && text[size] == '\'' && strchr(ALPHANUMERIC, text[size - 1])) {
        size += 1 + strcspn(text + size + 1, " \"'");
    }
    return size;
}

void ctl_redact_sentence(FILE *out, const char *sentence)
{
    char text[CTL_REDACT_SIZE_MAX];
    char word[CTL_REDACT_SIZE_MAX];
    (void)snprintf(text, sizeof text, "%s", sentence);
    for (const char *at = text; *at;) {
        size_t size = word_size(at);
        bool is_kept = true;
        if (starts_with(at, before_recipient)) {
            (void)fputs(before_recipient, out);
            size = strlen(before_recipient);
            size += strcspn(at + size, " ");
            is_kept = false;
        } else if (*at == ' ') {
            size = 1;
        } else if (size > 0) {
            (void)snprintf(word, sizeof word, "%.*s", (int)size, at);
            is_kept = ctl_redact_is_plain(word);
        } else {
            size = quotation_size(at);
        }
        if (size == 0) {
            (void)fputs(CTL_WITHHELD, out);
            system_error_write(out, at);
            return;
        }
        if (is_kept) {
            (void)fwrite(at, 1, size, out);
        } else {
            (void)fputs(CTL_WITHHELD, out);
        }
        at += size;
    }
}

/* Returns a new string, or NULL when out of memory. */
static char *sentence_redacted(const char *sentence)
{
    char *text = nullptr;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (!out) {
        return nullptr;
    }
    ctl_redact_sentence(out, sentence);
    if (fclose(out) != 0) {
        free(text);
        return nullptr;
    }
    return text;
}

struct field {
    char *name, *value;
    bool is_quoted;
};

/* Splits the next NAME=VALUE off `*line` in place, and undoes wp_log_quote. Returns false if none is there.
 */
static bool field_take(char **line, struct field *ret_field)
{
    char *at = *line + strspn(*line, LOWER_CASE "_");
    if (at == *line || *at != '=') {
        return false;
    }
    *at++ = '\0';
    *ret_field = (struct field){.name = *line, .value = at, .is_quoted = *at == '"'};
    if (!ret_field->is_quoted) {
        at += strcspn(at, " ");
        *line = at + (*at == ' ');
        *at = '\0';
        return true;
    }
    char *end = at++;
    while (*at && *at != '"') {
        at += *at == '\\' && at[1];
        *end++ = *at++;
    }
    if (*at != '"' || (at[1] != ' ' && at[1] != '\0')) {
        return false;
    }
    *end = '\0';
    *line = at + 1 + (at[1] == ' ');
    return true;
}

static bool is_event_field(const char *event, const char *field)
{
    for (size_t i = 0; i < sizeof event_fields / sizeof event_fields[0]; i++) {
        if (strcmp(event_fields[i].field, field) == 0) {
            return ctl_redact_is_listed(event_fields[i].events, event);
        }
    }
    return false;
}

/* Only the route's first word is kept, unless the rest is known to be names. Others have search texts,
 * aliases or tickets. */
static void route_write(FILE *out, char *path)
{
    static const char of_names[] =
        "/v1/cluster /v1/gateways /v1/nodes /v1/policies /v1/roles /v1/teams /v1/users";
    if (!starts_with(path, "/v1/")) {
        (void)fputs(CTL_WITHHELD, out);
        return;
    }
    bool is_plain = ctl_redact_is_plain(path) && !strchr(path, ' ');
    char *rest = path + strlen("/v1/") + strspn(path + strlen("/v1/"), LOWER_CASE "-");
    char first = *rest;
    *rest = '\0';
    bool is_whole = first == '\0' || (is_plain && ctl_redact_is_listed(of_names, path));
    if (is_whole) {
        *rest = first;
    }
    (void)fprintf(out, "\"%s%s\"", path, is_whole ? "" : "/" CTL_WITHHELD);
}

static bool is_listed_value(const char *event, const struct field *field)
{
    bool is_number = ctl_redact_is_listed(number_fields, field->name) || is_event_field(event, field->name);
    if (is_number && consists_of(field->value, DIGITS "abcdefx-")) {
        return true;
    }
    return ctl_redact_is_listed(name_fields, field->name) && ctl_redact_is_plain(field->value);
}

static void value_write(FILE *out, const char *event, const struct field *field)
{
    if (!field->is_quoted) {
        (void)fputs(is_listed_value(event, field) ? field->value : CTL_WITHHELD, out);
    } else if (strcmp(event, "admin_request") == 0 && strcmp(field->name, "path") == 0) {
        route_write(out, field->value);
    } else if (is_event_field(event, field->name)) {
        (void)fputc('"', out);
        ctl_redact_sentence(out, field->value);
        (void)fputc('"', out);
    } else {
        (void)fputs(CTL_WITHHELD, out);
    }
}

bool ctl_redact_is_log_line(const char *line)
{
    size_t time_size = strspn(line, TIME_CHARACTERS);
    if (time_size == strlen("2026-01-02T03:04:05.678Z")) {
        return starts_with(line + time_size, " level=");
    }
    return starts_with(line, "level=fatal event=assertion_failed ");
}

void ctl_redact_log_line(FILE *out, const char *line)
{
    char text[CTL_REDACT_SIZE_MAX];
    WP_ASSERT(ctl_redact_is_log_line(line));
    size_t time_size = strspn(line, TIME_CHARACTERS " ");
    (void)fwrite(line, 1, time_size, out);
    (void)snprintf(text, sizeof text, "%s", line + time_size);
    const char *event = "";
    const char *separator = "";
    for (char *rest = text; *rest; separator = " ") {
        struct field field;
        (void)fputs(separator, out);
        if (!field_take(&rest, &field)) {
            (void)fputs(CTL_WITHHELD, out);
            break;
        }
        if (!event[0] && strcmp(field.name, "event") == 0) {
            event = field.value;
        }
        (void)fprintf(out, "%s=", field.name);
        value_write(out, event, &field);
    }
    (void)fputc('\n', out);
}

/* The file's name excludes the errors of a feed or of the directory sync. */
bool ctl_redact_is_config_error(const char *line)
{
    static const char *const files[] = {"router.yaml:", "gateway.yaml:", "bridge.yaml:"};
    if (starts_with(line, "wardpost-router: ")) {
        line += strlen("wardpost-router: ");
    }
    const char *name = line + strcspn(line, " ");
    while (name > line && name[-1] != '/') {
        name--;
    }
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        if (starts_with(name, files[i])) {
            return true;
        }
    }
    return starts_with(line, "cannot read configuration \"");
}

/* The elements of an array count as values of its member. Jansson limits the depth. */
static json_t *member_redacted(const char *name, json_t *value) // NOLINT(misc-no-recursion)
{
    if (json_is_string(value)) {
        if (!ctl_redact_is_listed(status_members, name)) {
            return json_string(CTL_WITHHELD);
        }
        char *text = sentence_redacted(json_string_value(value));
        json_t *string = json_string(text);
        free(text);
        return string;
    }
    if (json_is_array(value)) {
        json_t *array = json_array();
        for (size_t i = 0; i < json_array_size(value); i++) {
            json_array_append_new(array, member_redacted(name, json_array_get(value, i)));
        }
        return array;
    }
    if (json_is_object(value)) {
        json_t *object = json_object();
        for (void *at = json_object_iter(value); at; at = json_object_iter_next(value, at)) {
            const char *key = json_object_iter_key(at);
            if (ctl_redact_is_plain(key)) {
                json_object_set_new(object, key, member_redacted(key, json_object_iter_value(at)));
            }
        }
        return object;
    }
    return json_incref(value);
}

json_t *ctl_redact_status(json_t *status)
{
    return member_redacted("", status);
}
