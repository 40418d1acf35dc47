/* The file manifest.json. A manifest that names anything outside its run is refused. */
#include "bench/cluster/manifest.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/input_json.h"
#include "ctl/io/file.h"
#include "proto/load_test.h"

#define FILE_NAME "manifest.json"
#define FILE_SIZE_MAX (4u << 20)
#define GROUP_USERS_MAX 99999

bool wp_manifest_owns(const struct wp_manifest *manifest, const char *name)
{
    size_t size = strlen(manifest->run);
    return name && wp_address_valid(name) && strncmp(name, manifest->run, size) == 0 && name[size] == '-';
}

void wp_manifest_user(const char *group, uint32_t index, char ret_name[WP_NAME_SIZE_MAX + 1])
{
    snprintf(ret_name, WP_NAME_SIZE_MAX + 1, "%.52s-%05u", group, index);
}

/* Takes `root`, and returns whether it is valid. */
static bool root_take(struct wp_manifest *manifest, json_t *root)
{
    json_decref(manifest->root);
    manifest->root = root;
    if (json_unpack(root, "{s:s,s:s,s:b,s:o,s:o}", "run", &manifest->run, "cluster_id", &manifest->cluster_id,
            "stat", &manifest->stat, "groups", &manifest->groups, "teams", &manifest->teams) != 0) {
        return false;
    }
    const char *random = strrchr(manifest->run, '-'), *group;
    bool valid = random && wp_load_test_starts_with_id(random + 1) && json_is_object(manifest->groups) &&
                 json_is_array(manifest->teams);
    json_t *value;
    size_t i;
    json_object_foreach(manifest->groups, group, value)
    {
        json_int_t count = json_integer_value(value);
        valid = valid && wp_manifest_owns(manifest, group) && count > 0 && count <= GROUP_USERS_MAX;
    }
    json_array_foreach(manifest->teams, i, value)
    {
        valid = valid && wp_manifest_owns(manifest, json_string_value(value));
    }
    return valid;
}

[[nodiscard]] static int manifest_save(const struct wp_manifest *manifest, char *text, size_t text_size)
{
    char path[sizeof manifest->dir + sizeof FILE_NAME];
    snprintf(path, sizeof path, "%s/" FILE_NAME, manifest->dir);
    char *json = json_dumps(manifest->root, JSON_INDENT(2));
    int error = json ? ctl_file_write(path, 0600, json, strlen(json), text, text_size) : WP_E_NOMEM;
    free(json);
    return error;
}

[[nodiscard]] static int directory_lock(
    struct wp_manifest *manifest, const char *dir, char *text, size_t text_size)
{
    snprintf(manifest->dir, sizeof manifest->dir, "%s", dir);
    manifest->lock = open(manifest->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (manifest->lock < 0) {
        snprintf(text, text_size, "cannot open the directory \"%s\": %s", dir, strerror(errno));
        return WP_E_IO;
    }
    /* Some network file systems cannot lock a directory, which must not prevent a clean-up. */
    if (flock(manifest->lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        snprintf(text, text_size, "\"%s\" is still running", dir);
        return WP_E_UNAVAILABLE;
    }
    return WP_OK;
}

int wp_manifest_create(struct wp_manifest *manifest, const char *prefix, const char *cluster_id, bool stat,
    char *text, size_t text_size)
{
    uint64_t random;
    char run[WP_NAME_SIZE_MAX + 1];
    randombytes_buf(&random, sizeof random);
    wp_load_test_run_name(prefix, random, run, sizeof run);
    if (!root_take(manifest, json_pack("{s:s,s:s,s:b,s:{},s:[]}", "run", run, "cluster_id", cluster_id,
                                 "stat", stat, "groups", "teams"))) {
        return WP_E_NOMEM;
    }
    if (mkdir(run, 0700) != 0) {
        snprintf(text, text_size, "cannot create \"%s\" in the current directory: %s", run, strerror(errno));
        return WP_E_IO;
    }
    int error = directory_lock(manifest, run, text, text_size);
    return error ? error : manifest_save(manifest, text, text_size);
}

int wp_manifest_reload(struct wp_manifest *manifest, char *text, size_t text_size)
{
    char path[sizeof manifest->dir + sizeof FILE_NAME];
    json_error_t problem;
    snprintf(path, sizeof path, "%s/" FILE_NAME, manifest->dir);
    if (!root_take(manifest, wp_input_json(path, FILE_SIZE_MAX, &problem))) {
        snprintf(
            text, text_size, "\"%s\": %s", path, manifest->root ? "not the manifest of a run" : problem.text);
        return WP_E_CONFIG;
    }
    return WP_OK;
}

int wp_manifest_open(struct wp_manifest *manifest, const char *dir, char *text, size_t text_size)
{
    int error = directory_lock(manifest, dir, text, text_size);
    return error ? error : wp_manifest_reload(manifest, text, text_size);
}

void wp_manifest_close(struct wp_manifest *manifest)
{
    if (manifest->dir[0] && manifest->lock >= 0) {
        close(manifest->lock);
    }
    json_decref(manifest->root);
    *manifest = (struct wp_manifest){0};
}

void wp_manifest_delete(const struct wp_manifest *manifest)
{
    DIR *dir = opendir(manifest->dir);
    if (!dir) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(dir));) {
        if (wp_manifest_owns(manifest, entry->d_name) ||
            strncmp(entry->d_name, FILE_NAME, strlen(FILE_NAME)) == 0) {
            unlinkat(manifest->lock, entry->d_name, 0);
        }
    }
    closedir(dir);
    rmdir(manifest->dir);
}

int wp_manifest_group_add(
    struct wp_manifest *manifest, const char *group, uint32_t count, char *text, size_t text_size)
{
    WP_ASSERT(wp_manifest_owns(manifest, group));
    return json_object_set_new(manifest->groups, group, json_integer(count))
               ? WP_E_NOMEM
               : manifest_save(manifest, text, text_size);
}

int wp_manifest_team_add(struct wp_manifest *manifest, const char *team, char *text, size_t text_size)
{
    WP_ASSERT(wp_manifest_owns(manifest, team));
    return json_array_append_new(manifest->teams, json_string(team))
               ? WP_E_NOMEM
               : manifest_save(manifest, text, text_size);
}
