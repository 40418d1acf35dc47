/* A device for one shift on a shared phone (docs/developer/history.md, "Shift devices"): its end, and the
 * request `sign-out`.
 *
 * Invariant: after a sign-out the file of the refusal exists, and the device connects only to report it. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/try.h"
#include "client/core/history/lists.h"
#include "client/core/pages/stat.h"
#include "client/core/people/names.h"
#include "client/device/service_internal.h"

struct pending {
    int64_t messages;
    int64_t reports; /* Answers to pages, read receipts, and copies for further readers. */
};

/* The lock screen shows the name while the store is closed. */
static void name_keep(struct wp_service *service)
{
    struct wp_identity *identity = service->identity;
    const char *name = wp_display_name(service->core, identity->user);
    if (strcmp(name, identity->user) != 0 && strcmp(name, identity->name) != 0 &&
        strlen(name) < sizeof identity->name) {
        (void)snprintf(identity->name, sizeof identity->name, "%s", name);
        (void)wp_identity_write(&service->host.files, identity); /* The username can stand in. */
    }
}

void wp_shift_restore(struct wp_service *service)
{
    if (service->identity->until_ms != 0 && wp_refusal_read(&service->host.files) == WP_E_REMOVED) {
        service->is_signed_out = true;
        service->refused = WP_E_REMOVED;
    }
}

uint64_t wp_shift_turn(struct wp_service *service)
{
    const struct wp_identity *identity = service->identity;
    if (!identity->enrolled || identity->until_ms == 0 || service->refused) {
        return WP_NEVER;
    }
    uint64_t now_ms = wp_service_now_ms(service);
    if (now_ms < identity->until_ms) {
        if (service->core) {
            name_keep(service);
        }
        return wp_service_boot_ms(service) + (identity->until_ms - now_ms);
    }
    /* The clock may be wrong, so the next connection asks the cluster. */
    wp_service_bar(service, WP_E_REMOVED);
    wp_service_disconnect(service, "the shift has ended");
    wp_service_connect(service);
    return WP_NEVER;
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

static struct pending pending_count(struct wp_store *store)
{
    int64_t messages = wp_store_count(store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_WAITING, NULL);
    int64_t letters = rows_count(store, (struct wp_scan){.table = WP_TABLE_OUTBOX});
    int64_t links = rows_count(store, wp_list_scan(WP_LIST_QUEUED_LINKS));
    return (struct pending){messages, MAX(letters + links - messages, 0) + wp_stat_unsent_count(store)};
}

static int pending_get(struct wp_service *service, struct pending *ret_pending)
{
    if (service->core) {
        *ret_pending = pending_count(service->core->store);
        return WP_OK;
    }
    struct wp_store *store;
    WP_TRY(wp_store_open_keyless(service->options.folder, &store));
    *ret_pending = pending_count(store);
    wp_store_close(&store);
    return WP_OK;
}

static int base64_set(json_t *out, const char *member, const struct wp_buffer *bytes)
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

/* The packet that reports the sign-out. It can do nothing else, so it may outlast the home. */
static int connect_add(const struct wp_service *service, json_t *out)
{
    struct wp_profile profile;
    struct wp_buffer password = WP_BUFFER_INIT;
    struct wp_connection *connection = NULL;
    wp_identity_profile(service->identity, &profile);
    int error =
        wp_identity_password(service->identity, false, WP_E_REMOVED, wp_service_now_ms(service), &password);
    if (!error) {
        error = wp_buffer_append(&password, "", 1);
    }
    if (!error) {
        const struct wp_connection_config config = {
            .username = profile.username, .secret = (char *)password.data};
        error = wp_connection_create(&config, &connection);
    }
    if (!error) {
        error = wp_connection_open(connection, wp_service_boot_ms(service));
    }
    if (!error) {
        error = base64_set(out, "connect", wp_connection_output(connection));
    }
    wp_connection_destroy(&connection);
    wp_buffer_free(&password);
    return error;
}

int wp_shift_sign_out(struct wp_service *service, uint64_t program, struct wp_request *request)
{
    (void)program;
    if (service->identity->until_ms == 0) {
        return wp_request_refuse(request, WP_E_INVALID, "this is a personal device, which does not sign out");
    }
    if (service->pins) {
        return wp_request_refuse(request, WP_E_BUSY, "a PIN is being checked; try again in a moment");
    }
    bool discards = json_is_true(json_object_get(request->in, "discard"));
    struct pending pending = {0};
    int error = pending_get(service, &pending);
    if (error && !discards) {
        return wp_request_refuse(
            request, error, "cannot check for unsent messages: %s", wp_error_text(error));
    }
    json_object_set_new(request->out, "unsent", json_integer(pending.messages));
    json_object_set_new(request->out, "unreported", json_integer(pending.reports));
    if (pending.messages + pending.reports > 0 && !discards) {
        return WP_OK;
    }
    WP_TRY(connect_add(service, request->out));
    wp_refusal_write(&service->host.files, WP_E_REMOVED);
    service->is_signed_out = true;
    wp_service_bar(service, WP_E_REMOVED);
    wp_service_disconnect(service, "signed out");
    wp_service_connect(service);
    return WP_OK;
}
