/* Why this file exists: see way.h. */
#include "ctl/pki/way.h"

#include <errno.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/input_json.h"
#include "ctl/io/file.h"
#include "ctl/pki/certificate.h"

#define PATH_SIZE (WP_PLAYGROUND_PATH_SIZE + 32)

int ctl_way_playground(const struct wp_playground *playground, bool tls, struct wp_enrol_link *link,
    char *ret_text, size_t text_size)
{
    char path[PATH_SIZE];
    link->tls = tls;
    link->gateway_count = 0;
    for (unsigned i = 0; i < playground->node_count && link->gateway_count < WP_LINK_GATEWAYS_MAX; i++) {
        if (playground->nodes[i].kind == WP_PLAYGROUND_GATEWAY) {
            wp_playground_endpoint(&playground->nodes[i], tls ? WP_PLAYGROUND_MQTTS : WP_PLAYGROUND_MQTT,
                link->gateways[link->gateway_count++]);
        }
    }
    snprintf(path, sizeof path, "%s/ca.pem", playground->dir);
    return tls ? ctl_certificate_digest(path, link->tls_pin, ret_text, text_size) : WP_OK;
}

/* HOST:PORT, where HOST may be an IPv6 address in brackets. */
static bool gateway_good(const char *text)
{
    const char *colon = strrchr(text, ':');
    char *end;
    unsigned long port = colon ? strtoul(colon + 1, &end, 10) : 0;
    return port >= 1 && port <= 65535 && *end == '\0' && colon != text &&
           strlen(text) < sizeof((struct wp_enrol_link *)0)->gateways[0] &&
           strcspn(text, " /\"'") == strlen(text);
}

int ctl_way_make(char *const *gateways, unsigned count, const char *certificate, struct wp_enrol_link *link,
    char *ret_text, size_t text_size)
{
    if (count > WP_LINK_GATEWAYS_MAX) {
        snprintf(ret_text, text_size,
            "an enrolment link holds at most %u gateways; use a DNS name that resolves to all of them",
            WP_LINK_GATEWAYS_MAX);
        return WP_E_INVALID;
    }
    for (unsigned i = 0; i < count; i++) {
        if (!gateway_good(gateways[i])) {
            snprintf(ret_text, text_size, "\"%s\" is not a valid address: expected HOST:PORT", gateways[i]);
            return WP_E_INVALID;
        }
        snprintf(link->gateways[i], sizeof link->gateways[i], "%s", gateways[i]);
    }
    link->gateway_count = count;
    link->tls = true;
    return ctl_certificate_digest(certificate, link->tls_pin, ret_text, text_size);
}

int ctl_way_save(const char *dir, const struct wp_enrol_link *link, char *ret_text, size_t text_size)
{
    char path[PATH_SIZE], pin[sizeof link->tls_pin * 2 + 1];
    json_t *gateways = json_array();
    for (unsigned i = 0; i < link->gateway_count; i++) {
        json_array_append_new(gateways, json_string(link->gateways[i]));
    }
    sodium_bin2hex(pin, sizeof pin, link->tls_pin, sizeof link->tls_pin);
    json_t *root = json_pack("{s:o, s:s}", "gateways", gateways, "certificate_sha256", pin);
    char *text = root ? json_dumps(root, JSON_INDENT(2)) : NULL;
    json_decref(root);
    snprintf(path, sizeof path, "%s/gateways.json", dir);
    snprintf(ret_text, text_size, "out of memory");
    int error = text ? ctl_file_write(path, 0644, text, strlen(text), ret_text, text_size) : WP_E_NOMEM;
    free(text);
    return error;
}

static bool way_read(const json_t *root, struct wp_enrol_link *link)
{
    const json_t *gateways = json_object_get(root, "gateways"), *gateway;
    const char *pin = json_string_value(json_object_get(root, "certificate_sha256"));
    size_t size = 0, i;
    if (json_array_size(gateways) < 1 || json_array_size(gateways) > WP_LINK_GATEWAYS_MAX || !pin ||
        sodium_hex2bin(link->tls_pin, sizeof link->tls_pin, pin, strlen(pin), NULL, &size, NULL) != 0 ||
        size != sizeof link->tls_pin) {
        return false;
    }
    json_array_foreach(gateways, i, gateway)
    {
        const char *text = json_string_value(gateway);
        if (!text || !gateway_good(text)) {
            return false;
        }
        snprintf(link->gateways[i], sizeof link->gateways[i], "%s", text);
    }
    link->gateway_count = (unsigned)json_array_size(gateways);
    link->tls = true;
    return true;
}

int ctl_way_load(const char *dir, struct wp_enrol_link *link, char *ret_text, size_t text_size)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/gateways.json", dir);
    if (access(path, R_OK) != 0) {
        snprintf(ret_text, text_size,
            errno == ENOENT ? "no gateway addresses are set for enrolment links; run wardpostctl ca gateways "
                              "HOST:PORT --certificate FILE --ca \"%s\""
                            : "cannot read gateways.json in \"%s\"",
            dir);
        return errno == ENOENT ? WP_E_NOT_FOUND : WP_E_IO;
    }
    json_t *root = wp_input_json(path, WP_INPUT_SIZE_MAX, NULL);
    bool good = way_read(root, link);
    json_decref(root);
    if (!good) {
        snprintf(ret_text, text_size, "\"%s\" is corrupt; recreate it with wardpostctl ca gateways", path);
    }
    return good ? WP_OK : WP_E_CONFIG;
}
