/* The description of a backup file, for people or as JSON. */
#include "ctl/backup/summary.h"

#include <inttypes.h>
#include <sodium.h>
#include <time.h>

#include "ctl/command.h"

static const struct {
    enum wp_backup_tag tag;
    const char *member, *label;
} counted[] = {{WP_BACKUP_TAG_USER, "users", "Users"}, {WP_BACKUP_TAG_DEVICE, "devices", "Devices"},
    {WP_BACKUP_TAG_TEAM, "teams", "Teams"}, {WP_BACKUP_TAG_AUDIT, "audit_records", "Audit records"}};

static json_t *contents_pack(const struct wp_backup_scan *scan)
{
    json_t *contents = json_object();
    for (size_t i = 0; i < sizeof counted / sizeof *counted; i++) {
        json_object_set_new(
            contents, counted[i].member, json_integer((json_int_t)scan->rows_by_tag[counted[i].tag]));
    }
    return contents;
}

void ctl_backup_summary_print(bool json, const char *headline, const char *path,
    const struct wp_backup_scan *scan, const uint8_t *recipient)
{
    const struct wp_backup_manifest *manifest = &scan->manifest;
    char cluster[17], key[2 * WP_BACKUP_KEY_SIZE + 1] = "", taken[40];
    snprintf(cluster, sizeof cluster, "%016" PRIx64, manifest->cluster_id);
    if (recipient) {
        sodium_bin2hex(key, sizeof key, recipient, WP_BACKUP_KEY_SIZE);
    }
    if (json) {
        ctl_print_json_new(json_pack("{s:o?, s:s, s:I, s:I, s:I, s:s?, s:o?}", "file", json_string(path),
            "cluster", cluster, "shards", (json_int_t)manifest->shard_count, "feature_level",
            (json_int_t)manifest->level, "time_ms", (json_int_t)manifest->time_ms, "encrypted_to",
            recipient ? key : NULL, "contents", wp_backup_scan_done(scan) ? contents_pack(scan) : NULL));
        return;
    }
    struct tm parts;
    time_t time_s = (time_t)(manifest->time_ms / 1000);
    strftime(taken, sizeof taken, "%Y-%m-%d %H:%M:%S UTC", gmtime_r(&time_s, &parts));
    printf("%s\n  File           %s\n  Taken          %s\n", headline, path, taken);
    printf("  Cluster        %s (shards: %u, feature level: %u)\n", cluster, manifest->shard_count,
        manifest->level);
    printf(
        "  Encrypted      %s%.16s%s\n", recipient ? "to the public key " : "no", key, recipient ? "..." : "");
    for (size_t i = 0; wp_backup_scan_done(scan) && i < sizeof counted / sizeof *counted; i++) {
        printf("  %-14s %" PRIu64 "\n", counted[i].label, scan->rows_by_tag[counted[i].tag]);
    }
}
