/* `wardpost enrol`: runs a device for the one request `enrol`. */
#include <ctype.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/json.h"
#include "client/agent/agent.h"
#include "client/agent/host.h"
#include "client/device/identity.h"

#define TAKEN                                                                                                \
    "\"%s\" is already used by %s. To enrol another person, use --home DIR. To start over, run wardpost "    \
    "stop and delete that folder."

/* The machine's name, reduced to the characters of a device name. May be empty. */
static void name_make(char name[WP_NAME_SIZE_MAX + 1])
{
    char host[WP_NAME_SIZE_MAX + 1] = "";
    size_t size = 0;
    gethostname(host, sizeof host - 1);
    for (const char *p = host; *p && *p != '.'; p++) {
        char small = (char)tolower((unsigned char)*p);
        name[size++] = (char)(strchr("abcdefghijklmnopqrstuvwxyz0123456789-_", small) ? small : '-');
    }
    name[size] = '\0';
}

/* Bad arguments are refused before a folder is made. `identity` is scratch memory. */
[[nodiscard]] static int home_take(const struct wp_agent_enrolment *wanted, struct wp_homedir *home,
    struct wp_identity *identity, char *text, size_t text_size)
{
    if (wp_enrol_link_read(wanted->link, &identity->link) != WP_OK) {
        snprintf(text, text_size,
            "the enrolment link is invalid or incomplete; copy the whole link, starting with "
            "wardpost://enrol/ or https://");
        return WP_E_MALFORMED;
    }
    if (wanted->device && !wp_address_valid(wanted->device)) {
        snprintf(text, text_size,
            "\"%s\" is not a valid device name: use up to 64 characters from a-z, 0-9 and . _ -",
            wanted->device);
        return WP_E_INVALID;
    }
    int error = wp_homedir_open(wanted->home, true, home, text, text_size);
    if (error == WP_E_BUSY) {
        snprintf(text, text_size, TAKEN, wanted->home, "a device");
    }
    return error;
}

[[nodiscard]] static int home_check(
    struct wp_homedir *home, struct wp_identity *identity, char *text, size_t text_size)
{
    struct wp_files files = wp_homedir_files(home);
    if (wp_identity_read(&files, identity) != WP_OK || !identity->enrolled) {
        return WP_OK;
    }
    char owner[2 * WP_NAME_SIZE_MAX + 2];
    snprintf(owner, sizeof owner, "%s/%s", identity->user, identity->device);
    snprintf(text, text_size, TAKEN, home->path, owner);
    return WP_E_EXISTS;
}

static void event_hear(void *context, uint64_t program, json_t *line)
{
    (void)context;
    (void)program;
    if (wp_json_is(line, "event", "retrying")) {
        fprintf(stderr, "wardpost: cannot reach the server; retrying for up to 30 seconds\n");
    }
}

/* The text around a pasted link need not be UTF-8, and only ASCII can be part of the link. */
static json_t *link_json(const char *pasted)
{
    char ascii[WP_LINK_PASTED_SIZE_MAX];
    size_t size = 0;
    for (; *pasted && size < sizeof ascii; pasted++) {
        ascii[size] = *pasted;
        size += (unsigned char)*pasted < 0x80;
    }
    json_t *link = json_stringn(ascii, size);
    sodium_memzero(ascii, sizeof ascii);
    return link;
}

[[nodiscard]] static int enrol_ask(
    struct wp_agent_host *host, const struct wp_agent_enrolment *wanted, char *text, size_t text_size)
{
    json_t *reply = NULL;
    json_t *request = json_pack("{s:s, s:o, s:s*, s:o*}", "do", "enrol", "link", link_json(wanted->link),
        "device", wanted->device, "pin", wanted->pin ? json_string_nocheck(wanted->pin) : NULL);
    int error = wp_agent_host_ask(host, request, &reply, text, text_size);
    if (error == WP_E_EXISTS) {
        snprintf(text + strlen(text), text_size - strlen(text), " with --device");
    }
    if (error) {
        return error;
    }
    const char *user = wp_json_string(reply, "user");
    const char *device = wp_json_string(reply, "device");
    if (wp_json_true(reply, "pin_required") && !(wanted->pin && wanted->pin[0])) {
        error = WP_E_PIN_REQUIRED;
        snprintf(text, text_size, "this device is registered as %s/%s, but %s" WP_PIN_ADVICE, user, device,
            wp_error_text(error));
    } else {
        snprintf(text, text_size, "%s/%s", user, device);
    }
    json_decref(reply);
    return error;
}

[[nodiscard]] static int enrol_run(
    struct wp_agent_host *host, const struct wp_agent_enrolment *wanted, char *text, size_t text_size)
{
    char name[WP_NAME_SIZE_MAX + 1];
    name_make(name);
    const struct wp_service_options options = {
        .settings = WP_SETTINGS_DEFAULT, .device_name = name[0] ? name : NULL, .replace_damaged = true};
    host->tell = event_hear;
    int error = wp_agent_host_start(host, options, text, text_size);
    if (error) {
        return error;
    }
    error = enrol_ask(host, wanted, text, text_size);
    wp_service_stop(host->service);
    wp_agent_host_run(host);
    uv_run(&host->loop, UV_RUN_DEFAULT);
    uv_loop_close(&host->loop);
    return error;
}

int wp_agent_enrol(const struct wp_agent_enrolment *enrolment, char *ret_text, size_t text_size)
{
    ret_text[0] = '\0';
    struct wp_agent_host *host = calloc(1, sizeof *host);
    struct wp_identity *identity = sodium_init() < 0 ? NULL : sodium_malloc(sizeof *identity);
    mode_t before = umask(0077);
    signal(SIGPIPE, SIG_IGN); /* The gateway may be gone. */
    int error = WP_E_NOMEM;
    if (host && identity) {
        error = home_take(enrolment, &host->home, identity, ret_text, text_size);
    }
    if (!error) {
        error = home_check(&host->home, identity, ret_text, text_size);
        error = error ? error : enrol_run(host, enrolment, ret_text, text_size);
        wp_homedir_close(&host->home);
    }
    sodium_free(identity);
    free(host);
    umask(before);
    return error;
}
