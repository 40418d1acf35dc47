/* The verbs that bring a machine into service: `cluster install`, `cluster admit` and `clock wait`.
 *
 * 1. /etc/wardpost changes only after every check has passed. The server itself checks a temporary copy.
 * 2. Permanent keys are never overwritten. Local edits are merged into the new configuration, and the edited
 *    file is kept as NAME.edited.N. Any other replaced file is kept as NAME.old.
 * 3. A running server is never restarted, because routers must restart one at a time. */
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/input.h"
#include "ctl/cluster/goal.h"
#include "ctl/io/file.h"
#include "ctl/io/program.h"
#include "ctl/setup/changes.h"
#include "ctl/setup/edits.h"
#include "ctl/setup/paths.h"
#include "ctl/setup/preflight.h"
#include "ctl/setup/templates.h"

struct install {
    struct ctl_bundle bundle;
    json_t *report;
    uid_t uid;
    gid_t gid;
    json_t *pristine; /* The bundle's configuration. The one in `bundle` has the local edits merged in. */
    enum {
        EDITS_NONE,
        EDITS_KEPT,   /* The bundle's configuration is unchanged, so the edited file stays as it is. */
        EDITS_MERGED, /* The edited file is replaced. */
    } edits;
    char service[32]; /* Also the name of the program and of its user. */
    char config[32];
};

/* Replaces every whole path `from` in a JSON string with a configuration. */
static void path_replace(json_t *string, const char *from, const char *to)
{
    for (size_t offset = 0;;) {
        const char *text = json_string_value(string), *at = text ? strstr(text + offset, from) : NULL;
        if (!at) {
            return;
        }
        if (!strchr(" \t\n\"',}", at[strlen(from)])) {
            offset = (size_t)(at - text) + 1;
            continue;
        }
        json_t *changed = json_sprintf("%.*s%s%s", (int)(at - text), text, to, at + strlen(from));
        offset = (size_t)(at - text) + strlen(to);
        int failed = json_string_set(string, json_string_value(changed));
        json_decref(changed);
        if (failed) {
            return;
        }
    }
}

/* A bundle names the packaged web app, but `make install` may have used another prefix. The tarball links
 * the packaged path to its own, and the configuration then suits both. */
static void web_root_adapt(struct install *install)
{
    char beside[PATH_MAX], resolved[PATH_MAX], packaged[PATH_MAX];
    wp_playground_program("../share/wardpost/web", beside, sizeof beside);
    if (beside[0] != '/' || !realpath(beside, resolved)) {
        return;
    }
    if (!realpath(CTL_WEB_DIR, packaged) || strcmp(packaged, resolved) != 0) {
        path_replace(json_object_get(install->bundle.files, install->config), CTL_WEB_DIR, resolved);
    }
}

/* The unedited configuration from the last installed bundle. */
static struct ctl_path pristine_path(const struct install *install)
{
    return ctl_path(CTL_ETC_DIR "/%s.dist", install->config);
}

/* `content` is the bundle's configuration, and differs from the file at `path`. */
static void edits_check(struct install *install, const char *path, json_t *content)
{
    struct wp_input current = {0};
    struct ctl_path pristine = pristine_path(install);
    bool unedited = wp_input_read(path, WP_INPUT_SIZE_MAX, &current) == WP_OK &&
                    ctl_file_equals(pristine.text, current.text);
    wp_input_free(&current);
    if (unedited) {
        return;
    }
    char text[1024];
    const char *bundled = json_string_value(content);
    char *merged = ctl_edits_merge(
        install->bundle.role, path, pristine.text, bundled, install->report, text, sizeof text);
    install->edits = ctl_file_equals(pristine.text, bundled) ? EDITS_KEPT : EDITS_MERGED;
    if (!merged) { /* The server could not start with this file either. */
        ctl_report_add(install->report, "files",
            install->edits == EDITS_KEPT ? CTL_CHECK_WARNING : CTL_CHECK_FAILED,
            "%s; correct the file, or delete it to take the bundle's", text);
    } else if (json_string_set(content, merged) != 0) {
        ctl_report_add(install->report, "files", CTL_CHECK_FAILED, "out of memory");
    }
    free(merged);
}

static void conflicts_check(struct install *install)
{
    const char *name;
    json_t *content;
    json_object_foreach(install->bundle.files, name, content)
    {
        struct ctl_path path = ctl_path(CTL_ETC_DIR "/%s", name);
        enum ctl_file_kind kind = ctl_bundle_file_kind(&install->bundle, name);
        if (access(path.text, F_OK) != 0 || ctl_file_equals(path.text, json_string_value(content))) {
            continue;
        }
        if (kind == CTL_FILE_PERMANENT_KEY) {
            ctl_report_add(install->report, "files", CTL_CHECK_FAILED,
                "%s belongs to another node or cluster; keys are never overwritten", path.text);
        } else if (kind == CTL_FILE_CONFIG) {
            edits_check(install, path.text, content);
        } else if (kind == CTL_FILE_RENEWABLE_KEY) { /* The installed one may be the newer. */
            ctl_report_add(install->report, "files", CTL_CHECK_WARNING,
                "the bundle replaces %s, which is kept as %s.old", path.text, name);
        }
    }
}

[[nodiscard]] static int file_put(
    const struct install *install, const char *path, const json_t *content, enum ctl_file_kind kind)
{
    bool secret = kind == CTL_FILE_PERMANENT_KEY || kind == CTL_FILE_RENEWABLE_KEY;
    mode_t mode = kind == CTL_FILE_CONFIG ? 0640 : 0644; /* A configuration may contain a proxy's password. */
    char text[1024];
    if (ctl_file_write(path, secret ? 0600 : mode, json_string_value(content), json_string_length(content),
            text, sizeof text) != WP_OK) {
        return ctl_fail(CTL_IO, "%s", text);
    }
    if (kind != CTL_FILE_PUBLIC && chown(path, secret ? install->uid : 0, install->gid) != 0) {
        return ctl_fail(CTL_IO, "cannot give \"%s\" to %s: %s", path, install->service, strerror(errno));
    }
    return CTL_OK;
}

[[nodiscard]] static int backup_make(const char *path)
{
    struct ctl_path old = ctl_path("%s.old", path);
    if (access(path, F_OK) != 0) {
        return CTL_OK;
    }
    unlink(old.text);
    return link(path, old.text) == 0
               ? CTL_OK
               : ctl_fail(CTL_IO, "cannot create \"%s\": %s", old.text, strerror(errno));
}

[[nodiscard]] static int files_write(const struct install *install, json_t *files, const char *dir)
{
    if ((mkdir(dir, 0755) != 0 && errno != EEXIST) ||
        (mkdir(ctl_path("%s/peers", dir).text, 0755) != 0 && errno != EEXIST)) {
        return ctl_fail(CTL_IO, "cannot create \"%s/peers\": %s", dir, strerror(errno));
    }
    const char *name;
    json_t *content;
    json_object_foreach(files, name, content)
    {
        struct ctl_path path = ctl_path("%s/%s", dir, name);
        enum ctl_file_kind kind = ctl_bundle_file_kind(&install->bundle, name);
        int status = ctl_file_equals(path.text, json_string_value(content)) ? CTL_OK : backup_make(path.text);
        status = status ? status : file_put(install, path.text, content, kind);
        if (status) {
            return status;
        }
    }
    return CTL_OK;
}

[[nodiscard]] static int configuration_check(struct install *install, const char *program)
{
    char dir[] = "/run/wardpost-install-XXXXXX";
    if (!mkdtemp(dir)) {
        return ctl_fail(CTL_IO, "cannot create a directory in /run: %s", strerror(errno));
    }
    /* A private mount disappears with the keys even if this process is killed. A container may forbid it. */
    bool mounted = unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == 0 &&
                   mount("tmpfs", dir, "tmpfs", 0, "mode=0700") == 0;
    struct ctl_path config = ctl_path("%s/%s", dir, install->config);
    json_t *files = json_deep_copy(install->bundle.files);
    const char *name;
    json_t *content;
    json_object_foreach(files, name, content) /* Settings may name other files in the same directory. */
    {
        path_replace(json_object_get(files, install->config), ctl_path(CTL_ETC_DIR "/%s", name).text,
            ctl_path("%s/%s", dir, name).text);
    }
    int status = files_write(install, files, dir);
    if (!status && ctl_program_run((const char *[]){program, "--check-config", "--config", config.text, NULL},
                       NULL) == 0) {
        ctl_report_add(install->report, "configuration", CTL_CHECK_OK, "accepted by %s", install->service);
        ctl_preflight_network(install->report, &install->bundle, config.text);
    } else if (!status) {
        ctl_report_add(install->report, "configuration", CTL_CHECK_FAILED,
            "rejected by %s; see its message above", install->service);
    }
    json_decref(files);
    if (mounted) {
        umount2(dir, MNT_DETACH);
    }
    ctl_folder_remove(dir);
    return status;
}

[[nodiscard]] static int checks_run(struct install *install)
{
    char program[PATH_MAX];
    ctl_preflight_machine(install->report, &install->bundle);
    conflicts_check(install);
    wp_playground_program(install->service, program, sizeof program);
    const struct passwd *user = getpwnam(install->service);
    if (program[0] != '/') {
        ctl_report_add(install->report, "package", CTL_CHECK_FAILED, "%s is not installed", install->service);
    } else if (!user) {
        ctl_report_add(install->report, "package", CTL_CHECK_FAILED,
            "the user %s does not exist; run systemd-sysusers wardpost.conf", install->service);
    } else {
        install->uid = user->pw_uid;
        install->gid = user->pw_gid;
        return configuration_check(install, program);
    }
    return CTL_OK;
}

/* Unlike NAME.old, this copy is never replaced. It has the comments, and any edit that was overridden. */
[[nodiscard]] static int edited_keep(const struct install *install, const struct ctl_arguments *arguments)
{
    struct ctl_path path = ctl_path(CTL_ETC_DIR "/%s", install->config);
    for (unsigned number = 1;; number++) {
        struct ctl_path copy = ctl_path("%s.edited.%u", path.text, number);
        if (link(path.text, copy.text) == 0) {
            if (!arguments->json) {
                printf("\nThe edited configuration is kept as %s.\n", copy.text);
            }
            return CTL_OK;
        }
        if (errno != EEXIST) {
            return ctl_fail(CTL_IO, "cannot create \"%s\": %s", copy.text, strerror(errno));
        }
    }
}

[[nodiscard]] static int commit(struct install *install, const struct ctl_arguments *arguments)
{
    json_t *files = install->bundle.files;
    if (install->edits == EDITS_KEPT) {
        return files_write(install, files, CTL_ETC_DIR);
    }
    int status = install->edits == EDITS_MERGED ? edited_keep(install, arguments) : CTL_OK;
    status = status ? status : files_write(install, files, CTL_ETC_DIR);
    return status ? status
                  : file_put(install, pristine_path(install).text, install->pristine, CTL_FILE_CONFIG);
}

[[nodiscard]] static int service_start(
    const struct install *install, const struct ctl_arguments *arguments, bool *ret_started)
{
    const char *service = install->service, *state = "is started and enabled";
    if (ctl_server_running(install->bundle.role)) {
        state = "is already running; restart it to apply any changes";
    } else if (arguments->no_start) {
        state = "was not started";
    } else if (access("/run/systemd/system", F_OK) != 0) {
        state = "was not started, because systemd is not running";
    } else if (ctl_program_run((const char *[]){"systemctl", "enable", "--now", service, NULL}, NULL) == 0) {
        *ret_started = true;
    } else {
        return ctl_fail(CTL_UNAVAILABLE,
            "the bundle is installed, but %s did not start; see journalctl -u %s", service, service);
    }
    if (!arguments->json) {
        printf("\nInstalled %s in " CTL_ETC_DIR ". Delete this copy of the bundle.\n%s %s.\n",
            install->bundle.name, service, state);
    }
    return CTL_OK;
}

[[nodiscard]] static int cluster_install(const struct ctl_arguments *arguments)
{
    static const struct ctl_column columns[] = {
        {"check", "CHECK"}, {"result", "RESULT"}, {"detail", "DETAIL"}, {NULL, NULL}};
    struct install install = {0};
    int status = geteuid() == 0 ? ctl_bundle_load(arguments->name, &install.bundle)
                                : ctl_fail(CTL_REFUSED, "cluster install must be run as root");
    if (status) {
        return status;
    }
    umask(022); /* The service's user must be able to enter the new directories. */
    snprintf(install.service, sizeof install.service, "wardpost-%s", install.bundle.role);
    snprintf(install.config, sizeof install.config, "%s.yaml", install.bundle.role);
    install.report = json_array();
    web_root_adapt(&install);
    install.pristine = json_copy(json_object_get(install.bundle.files, install.config));
    status = install.pristine ? checks_run(&install) : ctl_fail(CTL_TEMPORARY, "out of memory");
    if (!arguments->json) {
        ctl_print_table(install.report, columns);
        fflush(stdout);
    }
    if (!status && ctl_report_failed(install.report)) {
        status = ctl_fail(CTL_REFUSED, "nothing was installed; fix the failed checks and try again");
    }
    if (install.edits == EDITS_KEPT) {
        json_object_del(install.bundle.files, install.config);
    }
    json_t *changed = json_array();
    const char *requirement = ctl_changes_find(&install.bundle, changed);
    bool installed = false, started = false;
    if (!status && !arguments->dry_run) { /* The marker comes first, in case this is interrupted. */
        status = ctl_changes_mark(&install.bundle, requirement);
    }
    if (!status && !arguments->dry_run) {
        status = commit(&install, arguments);
        installed = !status;
        status = status ? status : service_start(&install, arguments, &started);
    }
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:s, s:O, s:b, s:b, s:O, s:s?}", "name", install.bundle.name, "checks",
            install.report, "installed", installed, "started", started, "changed", changed, "requires",
            requirement));
    }
    json_decref(changed);
    json_decref(install.report);
    json_decref(install.pristine);
    json_decref(install.bundle.root);
    return status;
}

[[nodiscard]] static int cluster_admit(const struct ctl_arguments *arguments)
{
    char done[128];
    struct ctl_bundle bundle;
    int status = ctl_bundle_load(arguments->name, &bundle);
    if (status) {
        return status;
    }
    snprintf(done, sizeof done, "%s added to the cluster", bundle.name);
    if (bundle.router) {
        json_t *endpoint = json_sprintf("tcp://%s:%u", ctl_url_host(bundle.address).text, CTL_FABRIC_PORT);
        json_t *body = json_pack("{s:s, s:o, s:s, s:i}", "node", bundle.name, "endpoint", endpoint, "key",
            bundle.public_key, "reactors", bundle.reactors);
        status =
            ctl_change(arguments, "/v1/nodes", body, &(struct ctl_goal){ctl_goal_even, bundle.name, 0}, done);
    } else if (strcmp(bundle.role, "bridge") == 0) {
        status = ctl_fail(CTL_REFUSED, "a bridge needs no admission; see wardpostctl bridge secrets --help");
    } else {
        status = ctl_change(arguments, "/v1/gateways",
            json_pack("{s:s, s:s}", "gateway", bundle.name, "key", bundle.public_key), NULL, done);
    }
    json_decref(bundle.root);
    return status;
}

[[nodiscard]] static int clock_wait(const struct ctl_arguments *arguments)
{
    for (unsigned waited_s = 0; !ctl_clock_synchronized(); waited_s++) {
        if (waited_s == arguments->timeout_s) {
            return ctl_fail(CTL_TEMPORARY,
                "the clock is not synchronized after %u s; check chrony or systemd-timesyncd", waited_s);
        }
        sleep(1);
    }
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:b}", "synchronized", true));
    } else {
        printf("the clock is synchronized\n");
    }
    return CTL_OK;
}

const struct ctl_verb ctl_install_verbs[] = {
    {"cluster install", "BUNDLE", "check this machine, install its bundle and start its server",
        "wardpostctl cluster install router-1.bundle", FOR_INSTALL, .run = cluster_install},
    {"cluster admit", "BUNDLE", "add the router or gateway of a bundle to a running cluster",
        "wardpostctl cluster admit wardpost-cluster/router-4.bundle --wait", FOR_CLUSTER | FOR_WAIT,
        .run = cluster_admit},
    {"clock wait", NULL, "wait until this machine's clock is synchronized",
        "wardpostctl clock wait --timeout 180", FOR_PATIENCE, .run = clock_wait},
    {0},
};
