/* /v1/backups: online backups. An audited request issues a ticket, which is the manifest and its MAC in
 * hexadecimal. Any router accepts it, so no rows can be read without an audit record. Each group is read at
 * its leader, because the local replica may lag or not exist. */
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#include "base/clock.h"
#include "router/admin/export.h"
#include "router/admin/meta.h"
#include "router/reactor/shard.h"

#define TICKET_SIZE (WP_BACKUP_MANIFEST_SIZE + WP_BACKUP_MAC_SIZE)
#define TICKET_VALID_MS (UINT64_C(6) * 3600 * 1000)
#define TICKET_CONTEXT "ticket" /* Shorter than any chunk, so a ticket's MAC is never that of a chunk. */

static struct admin_answer backup_begin(struct wp_admin *admin, const struct admin_request *request)
{
    (void)request;
    const struct wp_admin_config *config = &admin->config;
    struct wp_roster *roster = NULL;
    int error = admin_roster_get(admin, &roster);
    if (error) {
        return admin_failure(error);
    }
    struct wp_backup_manifest manifest = {.level = wp_roster_level(roster),
        .shard_count = config->shard_count,
        .cluster_id = strtoull(config->cluster_id, NULL, 16),
        .time_ms = wp_clock_wall_ms()};
    error =
        manifest.level < WP_FEATURE_LEVEL_FLOOR ? WP_E_UNAVAILABLE : WP_OK; /* Or there is no roster yet. */
    wp_roster_release(&roster);
    if (error) {
        return admin_failure(error);
    }
    memcpy(manifest.key_check, config->key_check, sizeof manifest.key_check);
    randombytes_buf(manifest.id, sizeof manifest.id);
    uint8_t ticket[TICKET_SIZE];
    char text[2 * TICKET_SIZE + 1];
    wp_backup_manifest_encode(&manifest, ticket);
    wp_backup_mac(
        config->backup_key, &manifest, wp_text_slice(TICKET_CONTEXT), ticket + WP_BACKUP_MANIFEST_SIZE);
    return admin_ok(
        201, json_pack("{s:s}", "ticket", sodium_bin2hex(text, sizeof text, ticket, sizeof ticket)));
}

static bool ticket_open(const struct wp_admin *admin, const char *text, struct wp_backup_manifest *manifest)
{
    uint8_t ticket[TICKET_SIZE], mac[WP_BACKUP_MAC_SIZE];
    if (!text || strlen(text) != 2 * sizeof ticket ||
        sodium_hex2bin(ticket, sizeof ticket, text, 2 * sizeof ticket, NULL, NULL, NULL)) {
        return false;
    }
    *manifest = wp_backup_manifest_decode(ticket);
    wp_backup_mac(admin->config.backup_key, manifest, wp_text_slice(TICKET_CONTEXT), mac);
    return sodium_memcmp(mac, ticket + WP_BACKUP_MANIFEST_SIZE, sizeof mac) == 0 &&
           wp_clock_wall_ms() < manifest->time_ms + TICKET_VALID_MS;
}

static struct admin_answer ticket_refusal(void)
{
    return admin_refusal(WP_E_INVALID, "the backup's ticket is invalid or has expired; start a new backup");
}

static bool number_parse(const char *text, uint32_t max, uint32_t *number)
{
    char *end;
    unsigned long long value = strtoull(text, &end, 10);
    *number = (uint32_t)value;
    return !*end && value <= max;
}

[[nodiscard]] static int leading_check(struct wp_reactor *reactor, uint32_t group, void *unused)
{
    (void)unused;
    const struct shard *shard = wp_reactor_group_of(reactor, group);
    return shard && wp_group_leading(shard->group) ? WP_OK : WP_E_NOT_LEADER;
}

/* A view is opened only at the leader, but stays usable there when the leadership moves. */
[[nodiscard]] static int chunk_read(struct wp_admin *admin, const struct wp_backup_manifest *manifest,
    struct wp_backup_chunk chunk, struct wp_buffer *out)
{
    struct wp_buffer rows = WP_BUFFER_INIT;
    char unused = 0;
    int leading = admin_call(admin, chunk.group, leading_check, &unused, sizeof unused);
    if (leading && chunk.number == 0) {
        return leading;
    }
    int error = wp_exports_read(admin->exports, manifest, wp_clock_boot_ms(), &chunk, &rows);
    error = error ? error : wp_backup_chunk_encode(admin->config.backup_key, manifest, &chunk, out);
    wp_buffer_free(&rows);
    return error == WP_E_NOT_FOUND && leading ? leading : error;
}

static struct admin_answer chunk_refusal(const struct wp_admin *admin, int error)
{
    if (error == WP_E_NOT_FOUND) {
        return admin_refusal(WP_E_UNAVAILABLE, "its leader changed or the backup stalled; try again");
    }
    return admin_refusal(error, "%s: %s", admin->config.node, wp_error_text(error));
}

static struct admin_answer backup_chunk(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_backup_manifest manifest;
    struct wp_backup_chunk chunk = {0};
    if (!ticket_open(admin, request->name, &manifest)) {
        return ticket_refusal();
    }
    if (!number_parse(request->parts[3], admin->config.shard_count, &chunk.group) ||
        !number_parse(request->parts[4], UINT32_MAX, &chunk.number)) {
        return admin_refusal(
            WP_E_INVALID, "expected a group from 0 to %u and a chunk number", admin->config.shard_count);
    }
    struct wp_buffer data = WP_BUFFER_INIT;
    struct admin_answer answer;
    int error = chunk_read(admin, &manifest, chunk, &data);
    if (!error) {
        answer =
            admin_ok(200, json_pack("{s:o}", "chunk", admin_base64_pack(wp_slice(data.data, data.size))));
    } else if (error != WP_E_NOT_LEADER || request->forwarded) {
        answer = chunk_refusal(admin, error);
    } else if (admin_leader_ask(admin, chunk.group, request->http->path, &answer)) {
        answer =
            admin_refusal(WP_E_UNAVAILABLE, "its leader cannot be reached; see wardpostctl cluster status");
    }
    wp_buffer_free(&data);
    return answer;
}

static struct admin_answer backup_complete(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_backup_manifest manifest;
    if (!ticket_open(admin, json_string_value(json_object_get(request->body, "ticket")), &manifest)) {
        return ticket_refusal();
    }
    struct wp_roster_asked asked = {.name = WP_POLICY_KEY_BACKUP_TIME};
    struct admin_answer refusal;
    snprintf(asked.value, sizeof asked.value, "%" PRIu64, manifest.time_ms / 1000);
    return admin_change_perform(admin, WP_META_POLICY, &asked, &refusal) ? refusal
                                                                         : admin_ok(200, json_object());
}

const struct admin_route admin_backup_routes[] = {
    {"POST", "/v1/backups", WP_OPERATOR_ADMIN, {NULL}, backup_begin, ADMIN_AUDIT_REQUIRED},
    {"GET", "/v1/backups/*/*/*", WP_OPERATOR_ADMIN, {NULL}, backup_chunk, ADMIN_READ},
    {"POST", "/v1/backups/complete", WP_OPERATOR_ADMIN, {NULL}, backup_complete, ADMIN_AUDIT_REQUIRED},
    {0},
};
