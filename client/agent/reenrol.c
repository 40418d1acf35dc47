/* The new device enrols in a subfolder, under the old device's name. The cluster accepts that name only if
 * the old device no longer exists afterwards, so no working device loses its store.
 *
 * The identity moves into the home last: until then, the same command finishes an interrupted move. */
#include "client/agent/reenrol.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "client/agent/home.h"

#define STAGE "replacement"
#define IDENTITY_SIZE_MAX 65536u
#define STOP_TRIES 500u
#define STOP_PAUSE_US 20000u

/* Whether `folder` holds an enrolled device of the link's user and cluster. */
static bool holds_device(
    const char *folder, const struct wp_enrol_link *link, char ret_device[WP_NAME_SIZE_MAX + 1])
{
    char path[WP_HOME_SIZE_MAX + 32];
    snprintf(path, sizeof path, "%s/identity", folder);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    uint8_t *bytes = sodium_malloc(IDENTITY_SIZE_MAX);
    ssize_t size = bytes ? read(file, bytes, IDENTITY_SIZE_MAX) : -1;
    close(file);
    Wp__HomeIdentity *identity = size > 0 ? wp__home_identity__unpack(NULL, (size_t)size, bytes) : NULL;
    sodium_free(bytes);
    if (!identity) {
        return false;
    }
    bool holds = identity->code.len == 0 && identity->cluster_id == link->cluster_id &&
                 strcmp(identity->user, link->user) == 0 && identity->root_key.len == sizeof link->root_key &&
                 memcmp(identity->root_key.data, link->root_key, sizeof link->root_key) == 0;
    snprintf(ret_device, WP_NAME_SIZE_MAX + 1, "%s", identity->device);
    if (identity->sign_secret.len > 0) {
        sodium_memzero(identity->sign_secret.data, identity->sign_secret.len);
    }
    wp__home_identity__free_unpacked(identity, NULL);
    return holds;
}

/* Moves the files of `stage` into the folder `to`, except the identity. With `to` -1 it deletes them all. */
static bool stage_empty(const char *stage, int to)
{
    DIR *folder = opendir(stage);
    bool done = folder != NULL;
    for (const struct dirent *entry; done && (entry = readdir(folder));) {
        const char *name = entry->d_name;
        if (name[0] == '.' || (to >= 0 && strcmp(name, "identity") == 0)) {
            continue;
        }
        bool deletes = to < 0 || strcmp(name, "lock") == 0;
        done = (deletes ? unlinkat(dirfd(folder), name, 0) : renameat(dirfd(folder), name, to, name)) == 0;
    }
    if (folder) {
        closedir(folder);
    }
    return done;
}

/* Takes the home's lock, stopping the old device's agent if it runs. */
[[nodiscard]] static int home_seize(
    const char *path, struct wp_homedir *ret_home, char *ret_text, size_t text_size)
{
    struct wp_talk *talk;
    int error = wp_homedir_open(path, false, ret_home, ret_text, text_size);
    unsetenv("WARDPOST_PIN_FD"); /* It would be the new PIN. */
    if (error == WP_E_BUSY && wp_talk_open(path, &talk, ret_text, text_size) == WP_OK) {
        wp_talk_ask(talk, json_pack("{s:s}", "do", "stop"), NULL, ret_text, text_size);
        wp_talk_close(&talk);
    }
    for (unsigned i = 0; i < STOP_TRIES && error == WP_E_BUSY; i++) {
        usleep(STOP_PAUSE_US);
        error = wp_homedir_open(path, false, ret_home, ret_text, text_size);
    }
    return error;
}

[[nodiscard]] static int stage_move(const char *path, const char *stage, char *ret_text, size_t text_size)
{
    struct wp_homedir home;
    int error = home_seize(path, &home, ret_text, text_size);
    if (error) {
        return error;
    }
    bool done = true;
    unlinkat(home.folder, "refused", 0);
    if (faccessat(home.folder, STAGE "/store.db", F_OK, 0) == 0) {
        unlinkat(home.folder, "store.db-wal", 0);
        unlinkat(home.folder, "store.db-shm", 0);
        done =
            fsync(home.folder) == 0 && renameat(home.folder, STAGE "/store.db", home.folder, "store.db") == 0;
    }
    done = done && stage_empty(stage, home.folder) && fsync(home.folder) == 0 &&
           renameat(home.folder, STAGE "/identity", home.folder, "identity") == 0 && fsync(home.folder) == 0;
    if (done) {
        rmdir(stage);
    } else {
        snprintf(ret_text, text_size, "cannot write to \"%s\": %s; run the same command again", path,
            strerror(errno));
    }
    wp_homedir_close(&home);
    return done ? WP_OK : WP_E_IO;
}

[[nodiscard]] static int replace(const struct wp_agent_enrolment *enrolment, const struct wp_enrol_link *link,
    const char *device, char *ret_text, size_t text_size)
{
    char stage[WP_HOME_SIZE_MAX + sizeof STAGE], name[WP_NAME_SIZE_MAX + 1], why[WP_HOME_SIZE_MAX] = "";
    snprintf(stage, sizeof stage, "%s/" STAGE, enrolment->home);
    struct wp_agent_enrolment staged = *enrolment;
    staged.home = stage;
    staged.device = device;
    snprintf(ret_text, text_size, "%s/%s", link->user, device);
    int error = holds_device(stage, link, name) ? WP_OK : wp_agent_enrol(&staged, ret_text, text_size);
    if (holds_device(stage, link, name)) { /* Also if only the PIN could not be set. */
        int failed = stage_move(enrolment->home, stage, why, sizeof why);
        if (failed) {
            snprintf(ret_text, text_size, "%s", why);
        }
        return failed ? failed : error;
    }
    if (error != WP_E_EXISTS && error != WP_E_LINK_USED) {
        return error; /* The keys stay: the cluster may have accepted them. */
    }
    stage_empty(stage, -1);
    rmdir(stage);
    return wp_agent_enrol(enrolment, ret_text, text_size); /* It says that the home is in use. */
}

int wp_agent_reenrol(const struct wp_agent_enrolment *enrolment, char *ret_text, size_t text_size)
{
    struct wp_enrol_link link;
    char device[WP_NAME_SIZE_MAX + 1];
    bool same = sodium_init() >= 0 && wp_enrol_link_read(enrolment->link, &link) == WP_OK &&
                holds_device(enrolment->home, &link, device) &&
                (!enrolment->device || strcmp(enrolment->device, device) == 0);
    int error = same ? replace(enrolment, &link, device, ret_text, text_size)
                     : wp_agent_enrol(enrolment, ret_text, text_size);
    sodium_memzero(&link, sizeof link);
    return error;
}
