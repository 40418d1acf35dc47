#include "client/device/shift.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/try.h"
#include "client/core/history/lists.h"
#include "client/core/pages/stat.h"
#include "client/core/people/names.h"

void wp_shift_identity_update(
    struct wp_core *core, const struct wp_files *files, struct wp_identity *identity)
{
    if (core->listed_until_ms > identity->until_ms) {
        identity->until_ms = core->listed_until_ms;
        (void)wp_identity_write(files, identity); /* After a restart, the list says it again. */
    }
    const char *name = wp_display_name(core, identity->user);
    if (strcmp(name, identity->user) != 0 && strcmp(name, identity->name) != 0 &&
        strlen(name) < sizeof identity->name) {
        (void)snprintf(identity->name, sizeof identity->name, "%s", name);
        (void)wp_identity_write(files, identity); /* The username can stand in. */
    }
}

static int64_t rows_count(struct wp_store *store, struct wp_scan scan)
{
    struct wp_row row;
    int64_t count = 0;
    scan.no_values = true;
    while (wp_store_next(store, &scan, &row) == WP_OK) {
        count++;
    }
    return count;
}

static struct wp_pending store_count(struct wp_store *store)
{
    int64_t messages = wp_store_count(store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_WAITING, NULL);
    int64_t letters = rows_count(store, (struct wp_scan){.table = WP_TABLE_OUTBOX});
    int64_t links = rows_count(store, wp_list_scan(WP_LIST_QUEUED_LINKS)) +
                    rows_count(store, wp_list_scan(WP_LIST_QUEUED_ACTS));
    return (struct wp_pending){messages, MAX(letters + links - messages, 0) + wp_stat_unsent_count(store)};
}

int wp_pending_count(const struct wp_core *core, const char *folder, struct wp_pending *ret_pending)
{
    if (core) {
        *ret_pending = store_count(core->store);
        return WP_OK;
    }
    struct wp_store *store;
    WP_TRY(wp_store_open_keyless(folder, &store));
    *ret_pending = store_count(store);
    wp_store_close(&store);
    return WP_OK;
}

[[nodiscard]] static int base64_set(json_t *out, const char *member, const struct wp_buffer *bytes)
{
    size_t size = sodium_base64_ENCODED_LEN(bytes->size, sodium_base64_VARIANT_ORIGINAL);
    char *text = malloc(size);
    if (!text) {
        return WP_E_NOMEM;
    }
    sodium_bin2base64(text, size, bytes->data, bytes->size, sodium_base64_VARIANT_ORIGINAL);
    json_object_set_new(out, member, json_string(text));
    free(text);
    return WP_OK;
}

/* Frees `password`. `error` is that of writing it. */
[[nodiscard]] static int packet_add(const char *username, struct wp_buffer *password, int error, json_t *out)
{
    struct wp_connection *connection = NULL;
    if (!error) {
        error = wp_buffer_append(password, "", 1);
    }
    if (!error) {
        const struct wp_connection_config config = {.username = username, .secret = (char *)password->data};
        error = wp_connection_create(&config, &connection);
    }
    if (!error) {
        error = wp_connection_open(connection, 0);
    }
    if (!error) {
        error = base64_set(out, "connect", wp_connection_output(connection));
    }
    wp_connection_destroy(&connection);
    wp_buffer_free(password);
    return error;
}

int wp_sign_out_packet_add(const struct wp_identity *identity, uint64_t now_ms, json_t *out)
{
    struct wp_profile profile;
    struct wp_buffer password = WP_BUFFER_INIT;
    wp_identity_profile(identity, &profile);
    int error = wp_identity_password(identity, false, WP_E_REMOVED, now_ms, &password);
    return packet_add(profile.username, &password, error, out);
}

int wp_link_cancel_packet_add(const struct wp_enrol_link *link, json_t *out)
{
    static const char device[] = "link"; /* Any name will do, because no device is meant. */
    char username[sizeof link->user + sizeof device];
    struct wp_sign_key grant;
    struct wp_buffer password = WP_BUFFER_INIT;
    (void)snprintf(username, sizeof username, "%s/%s", link->user, device);
    wp_grant_key_derive(link->code, &grant);
    int error = wp_link_cancel_write(&grant, link->cluster_id, link->user, device, &password);
    sodium_memzero(&grant, sizeof grant);
    return packet_add(username, &password, error, out);
}
