/* `support-bundle`: one text file that an administrator can read, and then send to whoever supports them.
 *
 * 1. Only writing the file can fail. Whatever else cannot be collected is listed with its reason.
 * 2. Each server is asked by itself, and for nothing that needs a majority.
 * 3. Text from a server, a log or a configuration file passes redact.h or settings.h, and so do errors. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/json.h"
#include "base/try.h"
#include "ctl/access/filter.h"
#include "ctl/api/ssh_hosts.h"
#include "ctl/setup/paths.h"
#include "ctl/support/logs.h"
#include "ctl/support/redact.h"
#include "ctl/support/settings.h"
#include "ctl/support/versions.h"

#define REQUEST_TIMEOUT_MS 5000L
#define SSH_TIMEOUT_MS 20000L
#define TEXT_SIZE 1024u

static const struct role {
    const char *name, *socket, *unit;
} roles[] = {
    {"router", CTL_SOCKET_OF("router"), "wardpost-router.service"},
    {"gateway", CTL_SOCKET_OF("gateway"), "wardpost-gateway.service"},
    {"bridge", CTL_SOCKET_OF("bridge"), "wardpost-bridge.service"},
};
#define ROLE_COUNT (sizeof roles / sizeof roles[0])
#define ROUTER (&roles[0])
#define GATEWAY (&roles[1])

static const char *const other_units[] = {"wardpost-archive.service", "wardpost-backup.service",
    "wardpost-clock-wait.service", "wardpost-console.service", "wardpost-directory.service",
    "wardpost-journal@*.service", "wardpost-schedules.service", "wardpost-sign-in.service"};
#define OTHER_COUNT (sizeof other_units / sizeof other_units[0])

struct bundle {
    FILE *out;
    json_t *missing; /* [{"part", "reason"}] */
    char part[128];  /* The heading of the section that is being written. */
    struct ctl_log_period period;
    bool has_router, has_policies;
};

static void section_begin(struct bundle *bundle, const char *subject, const char *what)
{
    (void)snprintf(bundle->part, sizeof bundle->part, "%.80s %s", subject, what);
    (void)fprintf(bundle->out, "\n==== %s ====\n", bundle->part);
}

static void missing_note(struct bundle *bundle, const char *reason)
{
    char redacted[2 * TEXT_SIZE] = "";
    FILE *text = fmemopen(redacted, sizeof redacted - 1, "w");
    if (text) {
        ctl_redact_sentence(text, reason);
        (void)fclose(text);
    }
    (void)fprintf(bundle->out, "Missing: %s\n", redacted);
    json_array_append_new(bundle->missing, json_pack("{s:s, s:s}", "part", bundle->part, "reason", redacted));
}

/* A member or an array's element to a line keeps a cluster with many shards readable. */
static void status_write(FILE *out, json_t *answer)
{
    json_t *status = ctl_redact_status(answer);
    for (void *at = json_object_iter(status); at; at = json_object_iter_next(status, at)) {
        const json_t *value = json_object_iter_value(at);
        (void)fprintf(out, "%s:", json_object_iter_key(at));
        for (size_t i = 0; i < json_array_size(value); i++) {
            (void)fputs("\n  ", out);
            json_dumpf(json_array_get(value, i), out, JSON_ENCODE_ANY);
        }
        if (json_array_size(value) == 0) {
            (void)fputc(' ', out);
            json_dumpf(value, out, JSON_ENCODE_ANY);
        }
        (void)fputc('\n', out);
    }
    json_decref(status);
}

/* Returns the answer, or NULL after noting why there is none. */
static json_t *server_ask(struct bundle *bundle, const char *socket, const char *path)
{
    char text[TEXT_SIZE] = "the socket's path is too long";
    bool is_remote = wp_ssh_list_of(socket);
    struct wp_operator *op = nullptr;
    json_t *answer = nullptr;
    int error = wp_operator_create_at(socket, &op);
    if (!error) {
        error = wp_operator_call_router(op, 0, is_remote ? SSH_TIMEOUT_MS : REQUEST_TIMEOUT_MS, "GET", path,
            nullptr, &answer, text, sizeof text);
        wp_operator_destroy(&op);
    }
    if (!error) {
        return answer;
    }
    if (!is_remote && access(socket, W_OK) != 0 && errno == EACCES) {
        missing_note(bundle, "you may not use its admin socket; run this as root");
    } else if (!is_remote && error == WP_E_CLOSED) {
        missing_note(bundle, "it is not running");
    } else if (!is_remote && error == WP_E_TIMEOUT) {
        missing_note(bundle, "it does not answer");
    } else {
        missing_note(bundle, text);
    }
    return nullptr;
}

static bool status_collect(struct bundle *bundle, const char *socket, const char *path)
{
    json_t *answer = server_ask(bundle, socket, path);
    if (!answer) {
        return false;
    }
    status_write(bundle->out, answer);
    json_decref(answer);
    return true;
}

/* Every router's view of the cluster is kept, because they differ when the network is split. */
static void statuses_collect(
    struct bundle *bundle, const struct role *role, const char *name, const char *socket)
{
    bundle->has_router |= role == ROUTER;
    section_begin(bundle, name, "status");
    if (!status_collect(bundle, socket, "/v1/status") || role != ROUTER) {
        return;
    }
    section_begin(bundle, name, "view of the cluster");
    if (!status_collect(bundle, socket, "/v1/cluster") || bundle->has_policies) {
        return;
    }
    section_begin(bundle, "cluster", "policies");
    json_t *answer = server_ask(bundle, socket, "/v1/policies");
    ctl_support_policies_write(bundle->out, answer);
    bundle->has_policies = answer != nullptr;
    json_decref(answer);
}

/* Only samples are kept, and of those with labels only the buckets of histograms. */
static void samples_write(FILE *out, char *page)
{
    for (char *line; (line = strsep(&page, "\n"));) {
        const char *rest = line + strspn(line, "abcdefghijklmnopqrstuvwxyz0123456789_");
        if (strncmp(line, "wardpost_", strlen("wardpost_")) == 0 &&
            rest[strspn(rest, "{le=\"}+Inf 0123456789.-")] == '\0') {
            (void)fprintf(out, "%s\n", line);
        }
    }
}

static void metrics_collect(struct bundle *bundle, const char *name, const char *socket, const char *address)
{
    struct wp_operator *op = nullptr;
    struct wp_buffer page = WP_BUFFER_INIT;
    long status = 0;
    section_begin(bundle, name, "metrics");
    if (!address[0]) {
        missing_note(bundle, "its management.address is not set, or cannot be read");
    } else if (wp_operator_create_at(socket, &op) ||
               wp_operator_page(op, address, "/metrics", REQUEST_TIMEOUT_MS, &page, &status) ||
               status != 200 || wp_buffer_append(&page, "", 1)) {
        missing_note(bundle, "its management.address does not answer");
    } else {
        samples_write(bundle->out, (char *)page.data);
    }
    wp_buffer_free(&page);
    wp_operator_destroy(&op);
}

/* `socket` is the usual one, for settings that name none or cannot be read. A bridge has no status, and a
 * gateway has one only if it has a socket. */
static void server_collect(
    struct bundle *bundle, const struct role *role, const char *name, const char *folder, const char *socket)
{
    char text[TEXT_SIZE];
    struct ctl_management management = {};
    section_begin(bundle, name, "settings");
    if (ctl_support_settings_write(bundle->out, role->name, ctl_path("%s/%s.yaml", folder, role->name).text,
            &management, text, sizeof text)) {
        missing_note(bundle, text);
    }
    bool is_named = management.socket[0] == '/';
    if (is_named) {
        socket = management.socket;
    }
    if (role == ROUTER || (role == GATEWAY && (is_named || access(socket, F_OK) == 0))) {
        statuses_collect(bundle, role, name, socket);
    }
    metrics_collect(bundle, name, socket, management.address);
}

/* The servers are found by their folders, so playground.json may be damaged. */
static void playground_collect(struct bundle *bundle, const char *dir)
{
    char text[TEXT_SIZE];
    for (const struct role *role = roles; role < roles + ROLE_COUNT; role++) {
        for (unsigned number = 1; number <= WP_PLAYGROUND_NODES_MAX; number++) {
            char name[32];
            (void)snprintf(name, sizeof name, "%s-%u", role->name, number);
            struct ctl_path folder = ctl_path("%s/%s", dir, name);
            if (access(folder.text, F_OK) != 0) {
                continue;
            }
            server_collect(bundle, role, name, folder.text, ctl_path("%s/admin.sock", folder.text).text);
            section_begin(bundle, name, "log");
            if (ctl_log_file_write(
                    bundle->out, ctl_path("%s/log", folder.text).text, bundle->period, text, sizeof text)) {
                missing_note(bundle, text);
            }
        }
    }
    if (!bundle->has_router) {
        section_begin(bundle, "cluster", "status");
        missing_note(bundle, "the directory has no router, or you may not read it");
    }
}

static bool is_installed(const struct role *role)
{
    return access(ctl_path(CTL_ETC_DIR "/%s.yaml", role->name).text, F_OK) == 0 || errno != ENOENT ||
           access(role->socket, F_OK) == 0;
}

/* Each server has its own share of lines, so that a busy one cannot displace another's. */
static void journal_collect(
    struct bundle *bundle, const char *name, const char *const *units, bool is_expected)
{
    char text[TEXT_SIZE];
    section_begin(bundle, name, "log");
    int error = ctl_log_journal_write(bundle->out, units, bundle->period, text, sizeof text);
    if (error == WP_E_NOT_FOUND && !is_expected) {
        (void)fputs("No lines.\n", bundle->out);
    } else if (error) {
        missing_note(bundle, text);
    }
}

/* `socket` is that of --socket, of --ssh or of the discovery, or NULL. */
static void machine_collect(struct bundle *bundle, const char *socket)
{
    section_begin(bundle, "systemd", "units");
    if (!ctl_support_units_write(bundle->out)) {
        missing_note(bundle, "systemd does not answer");
    }
    if (socket && (strcmp(socket, ROUTER->socket) != 0 || !is_installed(ROUTER))) {
        statuses_collect(bundle, ROUTER, wp_ssh_list_of(socket) ? "remote router" : "given router", socket);
    }
    const char *others[OTHER_COUNT + ROLE_COUNT + 1] = {};
    size_t other_count = OTHER_COUNT;
    memcpy((void *)others, (const void *)other_units, sizeof other_units);
    for (const struct role *role = roles; role < roles + ROLE_COUNT; role++) {
        if (is_installed(role)) {
            server_collect(bundle, role, role->name, CTL_ETC_DIR, role->socket);
            journal_collect(bundle, role->name, (const char *[]){role->unit, nullptr}, true);
        } else {
            others[other_count++] = role->unit; /* Its configuration may have been lost. */
        }
    }
    journal_collect(bundle, "other services", others, false);
    if (!bundle->has_router) {
        section_begin(bundle, "cluster", "status");
        missing_note(bundle, "this machine has no router; also run this on a router, or add --ssh HOSTS");
    }
    if (other_count == OTHER_COUNT + ROLE_COUNT) {
        section_begin(bundle, "server", "settings and logs");
        missing_note(bundle, "this machine has no server in " CTL_ETC_DIR "; also run this on each server");
    }
}

static void missing_print(FILE *out, const json_t *missing)
{
    if (json_array_size(missing) > 0) {
        (void)fputs("\nMissing from this bundle:\n", out);
    }
    for (size_t i = 0; i < json_array_size(missing); i++) {
        const json_t *row = json_array_get(missing, i);
        (void)fprintf(out, "  %s: %s\n", wp_json_text(row, "part"), wp_json_text(row, "reason"));
    }
}

static void introduction_write(FILE *out, const json_t *missing, const struct tm *now)
{
    char host[256] = "";
    char time_text[32];
    (void)gethostname(host, sizeof host - 1);
    (void)strftime(time_text, sizeof time_text, "%Y-%m-%dT%H:%M:%SZ", now);
    (void)fprintf(out,
        "Wardpost support bundle of %s, %s\n\n"
        "Read this file before you send it. It contains usernames, the names of devices, teams, roles and\n"
        "administrators, host names, IP addresses and paths. Values that are not known to be safe are shown\n"
        "as " CTL_WITHHELD ". Each log has at most its newest %d lines.\n",
        host, time_text, CTL_LOG_LINES_MAX);
    missing_print(out, missing);
}

/* O_EXCL also refuses a symbolic link, even one that leads nowhere. */
[[nodiscard]] static int file_create(
    const char *path, const json_t *missing, const struct tm *now, const char *body, size_t size)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 && errno == EEXIST) {
        return ctl_fail(CTL_REFUSED, "\"%s\" already exists and was not changed; choose another --out", path);
    }
    if (fd < 0) {
        return ctl_fail(CTL_IO, "cannot create \"%s\": %s; choose another --out", path, strerror(errno));
    }
    FILE *out = fchmod(fd, 0600) == 0 ? fdopen(fd, "w") : nullptr;
    bool is_written = false;
    if (out) {
        introduction_write(out, missing, now);
        is_written = fwrite(body, 1, size, out) == size && fflush(out) == 0 && !ferror(out) && fsync(fd) == 0;
    }
    int problem = errno;
    if (out) {
        (void)fclose(out);
    } else {
        close(fd);
    }
    if (!is_written) {
        unlink(path);
        return ctl_fail(CTL_IO, "cannot write \"%s\": %s; choose another --out", path, strerror(problem));
    }
    return CTL_OK;
}

static void result_print(const struct ctl_arguments *arguments, const char *path, json_t *missing)
{
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:s, s:O}", "file", path, "missing", missing));
        return;
    }
    printf(
        "Wrote %s\nRead it before you send it: it contains usernames, host names and IP addresses.\n", path);
    missing_print(stdout, missing);
}

[[nodiscard]] static int support_bundle(const struct ctl_arguments *arguments)
{
    struct bundle bundle = {};
    WP_TRY(ctl_period_read(arguments, true, &bundle.period.since_ms, &bundle.period.until_ms));
    bool is_playground = !arguments->socket && access(arguments->dir, F_OK) == 0;
    if (!arguments->socket && !is_playground && strcmp(arguments->dir, "playground") != 0) {
        return ctl_fail(CTL_NOT_FOUND, "no playground in \"%s\": %s", arguments->dir, strerror(errno));
    }
    struct tm now;
    char name[64];
    gmtime_r(&(time_t){time(nullptr)}, &now);
    (void)strftime(name, sizeof name, "wardpost-support-%Y%m%dT%H%M%SZ.txt", &now);
    const char *path = arguments->out ? arguments->out : name;

    char *body = nullptr;
    size_t size = 0;
    bundle.out = open_memstream(&body, &size);
    if (!bundle.out) {
        return ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    bundle.missing = json_array();
    section_begin(&bundle, "software", "versions");
    ctl_support_versions_write(bundle.out);
    if (is_playground) {
        playground_collect(&bundle, arguments->dir);
    } else {
        machine_collect(&bundle, arguments->socket);
    }
    bool is_whole = !ferror(bundle.out) && bundle.missing;
    int status;
    if (fclose(bundle.out) != 0 || !is_whole) {
        status = ctl_fail(CTL_TEMPORARY, "out of memory");
    } else {
        status = file_create(path, bundle.missing, &now, body, size);
    }
    if (!status) {
        result_print(arguments, path, bundle.missing);
    }
    json_decref(bundle.missing);
    free(body);
    return status;
}

const struct ctl_verb ctl_support_verbs[] = {
    {"support-bundle", nullptr, "collect status, versions, logs and settings into a file to send for support",
        "wardpostctl support-bundle --since 2h", FOR_CLUSTER | FOR_SUPPORT, .run = support_bundle},
    {0},
};
