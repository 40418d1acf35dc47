/* Why: the few bytes that are needed before the store is open, and the files beside it.
 *
 * Invariants:
 *   1. Who has `lock` locked has the home; a socket that is found then belongs to a dead agent.
 *   2. `identity` is replaced as a whole: written beside, synced, renamed, and the folder synced. */
#include "client/agent/home.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/error.h"
#include "base/input_json.h"

#define UNKNOWN_SETTINGS_SHOWN 8u

int wp_homedir_open(
    const char *path, bool make, struct wp_homedir *ret_home, char *ret_text, size_t text_size)
{
    struct wp_homedir home = {.folder = -1, .lock = -1};
    struct stat about;
    snprintf(home.path, sizeof home.path, "%s", path);
    if (make && mkdir(path, 0700) != 0 && errno != EEXIST) {
        snprintf(ret_text, text_size, "cannot create the folder \"%s\": %s", path, strerror(errno));
        return WP_E_IO;
    }
    home.folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (home.folder < 0) {
        snprintf(ret_text, text_size, "cannot open the folder \"%s\": %s", path, strerror(errno));
        return errno == ENOENT ? WP_E_NOT_FOUND : WP_E_IO;
    }
    if (fstat(home.folder, &about) != 0 || about.st_uid != geteuid() || (about.st_mode & 077) != 0) {
        snprintf(
            ret_text, text_size, "\"%s\" must be owned by you and private; run: chmod 700 %s", path, path);
        wp_homedir_close(&home);
        return WP_E_DENIED;
    }
    home.lock = openat(home.folder, "lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (home.lock < 0 || flock(home.lock, LOCK_EX | LOCK_NB) != 0) {
        int error = home.lock >= 0 && errno == EWOULDBLOCK ? WP_E_BUSY : WP_E_IO;
        snprintf(ret_text, text_size,
            error == WP_E_BUSY ? "an agent is already running for \"%s\"" : "cannot lock \"%s\"", path);
        wp_homedir_close(&home);
        return error;
    }
    *ret_home = home;
    return WP_OK;
}

void wp_homedir_close(struct wp_homedir *home)
{
    if (home->lock >= 0) {
        close(home->lock);
    }
    if (home->folder >= 0) {
        close(home->folder);
    }
    home->lock = -1;
    home->folder = -1;
}

static int file_read(void *context, const char *name, uint8_t *ret_bytes, size_t capacity, size_t *ret_size)
{
    const struct wp_homedir *home = context;
    struct stat about;
    int fd = openat(home->folder, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? WP_E_NOT_FOUND : WP_E_IO;
    }
    bool exposed =
        strcmp(name, WP_FILE_IDENTITY) == 0 && (fstat(fd, &about) != 0 || (about.st_mode & 077) != 0);
    ssize_t size = exposed ? 0 : read(fd, ret_bytes, capacity);
    close(fd);
    if (exposed || size < 0) {
        return exposed ? WP_E_DENIED : WP_E_IO;
    }
    *ret_size = (size_t)size;
    return WP_OK;
}

static int file_replace(const struct wp_homedir *home, const char *name, const void *data, size_t size)
{
    char beside[64];
    snprintf(beside, sizeof beside, "%s.new", name);
    int fd = openat(home->folder, beside, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    bool good = fd >= 0 && write(fd, data, size) == (ssize_t)size && fsync(fd) == 0;
    if (fd >= 0) {
        close(fd);
    }
    good = good && renameat(home->folder, beside, home->folder, name) == 0 && fsync(home->folder) == 0;
    return good ? WP_OK : WP_E_IO;
}

static int file_write(void *context, const char *name, struct wp_slice bytes, bool durable)
{
    const struct wp_homedir *home = context;
    if (durable) {
        return file_replace(home, name, bytes.data, bytes.size);
    }
    /* Overwriting in place works on a full disk too. */
    int fd = openat(home->folder, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    bool good = fd >= 0 && write(fd, bytes.data, bytes.size) == (ssize_t)bytes.size;
    if (fd >= 0) {
        close(fd);
    }
    return good ? WP_OK : WP_E_IO;
}

static void file_remove(void *context, const char *name)
{
    const struct wp_homedir *home = context;
    unlinkat(home->folder, name, 0);
}

struct wp_files wp_homedir_files(struct wp_homedir *home)
{
    return (struct wp_files){home, file_read, file_write, file_remove};
}

/* `warnings` may be NULL. Problems that are added to it do not keep the agent from receiving messages. */
static int settings_load(const struct wp_homedir *home, struct wp_settings *ret_settings, json_t *warnings,
    char *ret_text, size_t text_size)
{
    static const struct {
        const char *key;
        size_t offset;
        uint32_t highest;
    } rows[] = {
        {"keep_days", offsetof(struct wp_settings, keep_days), 36500},
        {"keep_messages", offsetof(struct wp_settings, keep_messages), 10000000},
        {"keep_mib", offsetof(struct wp_settings, keep_mib), 1u << 20},
        {"lease_s", offsetof(struct wp_settings, lease_s), 7 * 24 * 3600},
    };
    json_error_t where;
    char path[WP_HOME_SIZE_MAX + 16];
    snprintf(path, sizeof path, "%s/settings", home->path);
    json_t *settings;
    if (access(path, R_OK) == 0) {
        settings = wp_input_json(path, WP_INPUT_SIZE_MAX, &where);
    } else {
        if (errno != ENOENT) {
            json_array_append_new(warnings,
                json_sprintf(
                    "cannot read the settings file, so the defaults apply and no alert will ring: %s",
                    strerror(errno)));
        }
        settings = json_object();
    }
    if (!json_is_object(settings)) {
        snprintf(ret_text, text_size, "\"%s\" is not a valid JSON object (line %d)%s%s", path,
            settings || where.line < 1 ? 1 : where.line, settings ? "" : ": ", settings ? "" : where.text);
        json_decref(settings);
        return WP_E_CONFIG;
    }
    int error = WP_OK;
    *ret_settings = (struct wp_settings)WP_SETTINGS_DEFAULT;
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0] && !error; i++) {
        json_t *value = json_object_get(settings, rows[i].key);
        if (!value) {
            continue;
        }
        json_int_t number = json_integer_value(value);
        if (number < 1 || number > rows[i].highest) {
            snprintf(ret_text, text_size, "\"%s\" in \"%s/settings\" must be a number from 1 to %u",
                rows[i].key, home->path, rows[i].highest);
            error = WP_E_CONFIG;
        }
        uint32_t taken = (uint32_t)number;
        memcpy((char *)ret_settings + rows[i].offset, &taken, sizeof taken);
        json_object_del(settings, rows[i].key);
    }
    const json_t *alert = json_object_get(settings, "alert");
    const char *program = json_string_value(alert);
    if (!error && alert && (!program || program[0] != '/' || strlen(program) >= sizeof ret_settings->alert)) {
        snprintf(ret_text, text_size, "\"alert\" in \"%s/settings\" must be the absolute path of a program",
            home->path);
        error = WP_E_CONFIG;
    }
    snprintf(ret_settings->alert, sizeof ret_settings->alert, "%s", program ? program : "");
    json_object_del(settings, "alert");
    void *unknown = error ? NULL : json_object_iter(settings);
    for (unsigned i = 0; unknown && i < UNKNOWN_SETTINGS_SHOWN;
         i++, unknown = json_object_iter_next(settings, unknown)) {
        json_array_append_new(warnings, json_sprintf("unknown setting \"%s\" is ignored; the settings are "
                                                     "alert, keep_days, keep_messages, keep_mib and lease_s",
                                            json_object_iter_key(unknown)));
    }
    json_decref(settings);
    return error;
}

int wp_homedir_settings(
    const struct wp_homedir *home, struct wp_settings *ret_settings, char *ret_text, size_t text_size)
{
    return settings_load(home, ret_settings, NULL, ret_text, text_size);
}

json_t *wp_homedir_settings_warnings(const struct wp_homedir *home, const struct wp_settings *in_use)
{
    struct wp_settings found = {0};
    char text[WP_HOME_SIZE_MAX + 256];
    json_t *warnings = json_array();
    if (settings_load(home, &found, warnings, text, sizeof text) != WP_OK) {
        json_array_append_new(
            warnings, json_sprintf("the agent cannot start again until this is fixed: %s", text));
    } else if (memcmp(&found, in_use, offsetof(struct wp_settings, alert)) != 0 ||
               strcmp(found.alert, in_use->alert) != 0) {
        json_array_append_new(warnings,
            json_string("the settings have changed; to apply them, run: wardpost stop; wardpost chats"));
    }
    return warnings;
}

int wp_homedir_listen(const struct wp_homedir *home, int *ret_fd)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/agent.sock", home->folder);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    unlinkat(home->folder, "agent.sock", 0);
    mode_t before = umask(0177);
    bool good = fd >= 0 && bind(fd, (struct sockaddr *)&address, sizeof address) == 0 && listen(fd, 64) == 0;
    umask(before);
    if (!good && fd >= 0) {
        close(fd);
    }
    *ret_fd = good ? fd : -1;
    return good ? WP_OK : WP_E_IO;
}
