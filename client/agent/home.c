/* Why: the few bytes that are needed before the store is open, and the files beside it.
 *
 * Invariants:
 *   1. Who has `lock` locked has the home; a socket that is found then belongs to a dead agent.
 *   2. `identity` is replaced as a whole: written beside, synced, renamed, and the folder synced. */
#include "client/agent/home.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/error.h"
#include "base/input_json.h"
#include "base/log.h"
#include "proto/crypto/certificate.h"
#include "proto/schema.h"

#define IDENTITY_SIZE_MAX 16384u
#define IDENTITY_VERSION 1u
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

static bool bytes_take(ProtobufCBinaryData from, void *to, size_t size)
{
    if (from.len == size) {
        memcpy(to, from.data, size);
    }
    return from.len == size;
}

static bool text_take(const char *from, char *to, size_t size)
{
    return snprintf(to, size, "%s", from) < (int)size;
}

static int identity_take(const Wp__HomeIdentity *from, struct wp_identity *to)
{
    const Wp__HomeLock *lock = from->lock;
    struct wp_enrol_link *link = &to->link;
    memset(to, 0, sizeof *to);
    to->enrolled = from->code.len == 0;
    link->cluster_id = from->cluster_id;
    link->tls = from->tls;
    link->gateway_count = (unsigned)from->n_gateways;
    bool good = from->version == IDENTITY_VERSION && lock && from->n_gateways <= WP_LINK_GATEWAYS_MAX &&
                wp_address_valid(from->user) && wp_address_valid(from->device) &&
                text_take(from->user, to->user, sizeof to->user) &&
                text_take(from->user, link->user, sizeof link->user) &&
                text_take(from->device, to->device, sizeof to->device) &&
                bytes_take(from->root_key, link->root_key, sizeof link->root_key) &&
                (!link->tls || bytes_take(from->tls_pin, link->tls_pin, sizeof link->tls_pin)) &&
                bytes_take(from->sign_secret, to->sign.secret_key, sizeof to->sign.secret_key) &&
                (to->enrolled || bytes_take(from->code, link->code, sizeof link->code)) &&
                (lock->share.len == 0 || bytes_take(lock->share, to->share, sizeof to->share)) &&
                bytes_take(lock->sealed, to->unlock.sealed, sizeof to->unlock.sealed);
    for (unsigned i = 0; good && i < link->gateway_count; i++) {
        good = text_take(from->gateways[i], link->gateways[i], sizeof link->gateways[i]);
    }
    to->unlock.pin = good && lock->salt.len > 0;
    to->unlock.proved = good && lock->proved;
    to->unlock.tidy = good && lock->tidy;
    to->share_known = good && lock->share.len > 0;
    good = good && (to->share_known || to->unlock.proved);
    good = good && (to->unlock.pin ? bytes_take(lock->salt, to->unlock.salt, sizeof to->unlock.salt)
                                   : bytes_take(lock->local, to->unlock.local, sizeof to->unlock.local));
    if (good) {
        crypto_sign_ed25519_sk_to_pk(to->sign.public_key, to->sign.secret_key);
    }
    return good ? WP_OK : WP_E_CORRUPT;
}

int wp_homedir_identity_read(const struct wp_homedir *home, struct wp_identity *ret_identity)
{
    uint8_t bytes[IDENTITY_SIZE_MAX];
    struct stat about;
    int fd = openat(home->folder, "identity", O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? WP_E_NOT_FOUND : WP_E_IO;
    }
    bool open_to_others = fstat(fd, &about) != 0 || (about.st_mode & 077) != 0;
    ssize_t size = open_to_others ? 0 : read(fd, bytes, sizeof bytes);
    close(fd);
    if (open_to_others || size < 0) {
        return open_to_others ? WP_E_DENIED : WP_E_IO;
    }
    struct wp_arena arena;
    Wp__HomeIdentity *identity = NULL;
    wp_arena_init(&arena, 4 * IDENTITY_SIZE_MAX);
    int error = wp_schema_decode(&wp__home_identity__descriptor, wp_slice(bytes, (size_t)size), &arena,
        (ProtobufCMessage **)&identity);
    error = error ? WP_E_CORRUPT : identity_take(identity, ret_identity);
    if (identity) {
        sodium_memzero(identity->sign_secret.data, identity->sign_secret.len);
    }
    wp_arena_fini(&arena);
    sodium_memzero(bytes, sizeof bytes);
    return error;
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

int wp_homedir_identity_write(const struct wp_homedir *home, const struct wp_identity *identity)
{
    const struct wp_enrol_link *link = &identity->link;
    const struct wp_unlock *unlock = &identity->unlock;
    Wp__HomeLock lock = WP__HOME_LOCK__INIT;
    Wp__HomeIdentity out = WP__HOME_IDENTITY__INIT;
    char *gateways[WP_LINK_GATEWAYS_MAX];
    for (unsigned i = 0; i < link->gateway_count; i++) {
        gateways[i] = wp_lend_text(link->gateways[i]);
    }
    lock.salt = unlock->pin ? wp_lend_bytes(unlock->salt, sizeof unlock->salt) : wp_lend_bytes("", 0);
    lock.local = unlock->pin ? wp_lend_bytes("", 0) : wp_lend_bytes(unlock->local, sizeof unlock->local);
    lock.share = wp_lend_bytes(identity->share, unlock->pin && unlock->proved ? 0 : sizeof identity->share);
    lock.proved = unlock->proved;
    lock.tidy = unlock->tidy;
    lock.sealed = wp_lend_bytes(unlock->sealed, sizeof unlock->sealed);
    out.version = IDENTITY_VERSION;
    out.cluster_id = link->cluster_id;
    out.user = wp_lend_text(identity->user);
    out.device = wp_lend_text(identity->device);
    out.root_key = wp_lend_bytes(link->root_key, sizeof link->root_key);
    out.tls = link->tls;
    out.tls_pin = wp_lend_bytes(link->tls_pin, link->tls ? sizeof link->tls_pin : 0);
    out.gateways = gateways;
    out.n_gateways = link->gateway_count;
    out.sign_secret = wp_lend_bytes(identity->sign.secret_key, sizeof identity->sign.secret_key);
    out.code = wp_lend_bytes(link->code, identity->enrolled ? 0 : sizeof link->code);
    out.lock = &lock;
    uint8_t bytes[IDENTITY_SIZE_MAX];
    size_t size = wp__home_identity__get_packed_size(&out);
    int error = size <= sizeof bytes ? WP_OK : WP_E_TOO_LARGE;
    if (!error) {
        wp__home_identity__pack(&out, bytes);
        error = file_replace(home, "identity", bytes, size);
    }
    sodium_memzero(bytes, sizeof bytes);
    return error;
}

void wp_identity_profile(const struct wp_identity *identity, struct wp_profile *ret_profile)
{
    const struct wp_enrol_link *link = &identity->link;
    memset(ret_profile, 0, sizeof *ret_profile);
    snprintf(ret_profile->username, sizeof ret_profile->username, "%s/%s", identity->user, identity->device);
    ret_profile->tls = ret_profile->tls_pinned = link->tls;
    memcpy(ret_profile->tls_pin, link->tls_pin, sizeof ret_profile->tls_pin);
    for (unsigned i = 0; i < link->gateway_count; i++) {
        wp_profile_gateway_add(ret_profile, link->gateways[i]); /* the link was checked */
    }
}

int wp_identity_password(const struct wp_homedir *home, const struct wp_identity *identity, bool doubts,
    int heard, uint64_t time_ms, struct wp_buffer *out)
{
    uint64_t cluster = identity->link.cluster_id;
    wp_homedir_clock_write(home, time_ms);
    if (!doubts) {
        return wp_token_write(
            &identity->sign, cluster, identity->user, identity->device, time_ms, heard, out);
    }
    struct {
        struct wp_device_keys device; /* its other keys count at an enrolment only */
        struct wp_sign_key grant;
    } *keys = sodium_malloc(sizeof *keys);
    if (!keys) {
        return WP_E_NOMEM;
    }
    wp_device_keys_make(&keys->device);
    keys->device.sign = identity->sign;
    wp_sign_key_make(&keys->grant);
    int error = wp_enrol_write(&keys->device, &keys->grant, identity->link.root_key, cluster, identity->user,
        identity->device, time_ms, out);
    sodium_free(keys);
    return error;
}

uint64_t wp_homedir_clock_read(const struct wp_homedir *home)
{
    uint64_t time_ms = 0;
    int fd = openat(home->folder, "clock", O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        time_ms = read(fd, &time_ms, sizeof time_ms) == (ssize_t)sizeof time_ms ? time_ms : 0;
        close(fd);
    }
    return time_ms;
}

void wp_homedir_clock_write(const struct wp_homedir *home, uint64_t time_ms)
{
    int fd = openat(home->folder, "clock", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0) {
        ssize_t written = pwrite(fd, &time_ms, sizeof time_ms, 0);
        (void)written; /* see the header: it costs a refused connection */
        close(fd);
    }
}

int wp_homedir_refused_read(const struct wp_homedir *home)
{
    static const int errors[] = {WP_E_LOCKED, WP_E_WIPED, WP_E_REMOVED};
    char slug[16] = "";
    int refused = WP_OK, fd = openat(home->folder, "refused", O_RDONLY | O_CLOEXEC);
    ssize_t size = fd >= 0 ? read(fd, slug, sizeof slug - 1) : 0;
    for (unsigned i = 0; size > 0 && i < sizeof errors / sizeof errors[0]; i++) {
        refused = strcmp(slug, wp_error_slug(errors[i])) == 0 ? errors[i] : refused;
    }
    if (fd >= 0) {
        close(fd);
    }
    return refused;
}

void wp_homedir_refused_write(const struct wp_homedir *home, int refused)
{
    const char *slug = wp_error_slug(refused);
    if (!refused) {
        unlinkat(home->folder, "refused", 0);
    } else if (file_replace(home, "refused", slug, strlen(slug)) != WP_OK) {
        wp_log(WP_LOG_WARN, "refusal_not_kept", "%s", ""); /* the next start learns it from the cluster */
    }
}

/* `warnings` may be NULL. Problems that are added to it do not keep the agent from receiving messages. */
static int settings_load(const struct wp_homedir *home, struct wp_settings *ret_settings, json_t *warnings,
    char *ret_text, size_t text_size)
{
    static const struct {
        const char *key;
        size_t offset;
        uint32_t standard, highest;
    } rows[] = {
        {"keep_days", offsetof(struct wp_settings, keep_days), 90, 36500},
        {"keep_messages", offsetof(struct wp_settings, keep_messages), 200000, 10000000},
        {"keep_mib", offsetof(struct wp_settings, keep_mib), 1024, 1u << 20},
        {"lease_s", offsetof(struct wp_settings, lease_s), 8 * 3600, 7 * 24 * 3600},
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
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0] && !error; i++) {
        json_t *value = json_object_get(settings, rows[i].key);
        json_int_t number = value ? json_integer_value(value) : rows[i].standard;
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
