/* Predicts whether devices accept a chain, with the functions that they use themselves. */
#include "gateway/edge/renewal.h"

#include <netdb.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"
#include "proto/x509/chain.h"

#define FETCH_TIMEOUT_S 2
#define STATUS_SIZE_MAX (32u << 10)

void wp_renewal_note(struct wp_renewal_trust *trust, const char *certificate)
{
    char ignored[64];
    struct wp_anchors *anchors = &trust->list.anchors;
    STACK_OF(X509) *chain = wp_x509_read(certificate, ignored, sizeof ignored);
    if (!chain) {
        return;
    }
    X509_digest(wp_x509_last(chain), EVP_sha256(), trust->pin, NULL);
    if (anchors->count == 0) {
        anchors->count = wp_x509_anchor(wp_x509_last(chain), &anchors->items[0]);
    }
    wp_x509_free(chain);
}

/* One address suffices, because the others may be those of other gateways. */
static int devices_verdict(const struct wp_gateway_list *list, STACK_OF(X509) * chain)
{
    int result = wp_x509_verify_any(chain, &list->anchors, NULL, NULL);
    if (result != X509_V_OK) {
        return result;
    }
    for (unsigned i = 0; i < list->address_count; i++) {
        char host[WP_LINK_GATEWAY_SIZE];
        wp_gateway_host(list->addresses[i], host);
        result = wp_x509_verify_any(chain, &list->anchors, host, NULL);
        if (result == X509_V_OK) {
            break;
        }
    }
    return result;
}

static int devices_check(const struct wp_renewal_trust *trust, STACK_OF(X509) * chain, const char *path,
    char *ret_text, size_t text_size)
{
    bool known = trust->list.anchors.count > 0;
    int result = known ? devices_verdict(&trust->list, chain) : X509_V_OK;
    if (result != X509_V_OK) {
        snprintf(ret_text, text_size,
            "\"%s\" would cut enrolled devices off: %s. Include all intermediate certificates, and announce "
            "a "
            "new CA or address with wardpostctl ca publish first",
            path, wp_x509_reason(result));
        return WP_E_CONFIG;
    }
    if (known && !wp_x509_pinned(chain, trust->pin)) {
        snprintf(ret_text, text_size,
            "\"%s\" lacks the CA certificate that ends the working chain. This cuts off open enrolment "
            "links, "
            "clients of release 0.1.0, and devices that have not yet learned the CA's key. Run wardpostctl "
            "ca "
            "gateways with the new file",
            path);
    } else {
        wp_x509_rooted(chain, path, ret_text, text_size);
    }
    return WP_OK;
}

int wp_renewal_check(
    const struct wp_renewal_trust *trust, const char *certificate, char *ret_text, size_t text_size)
{
    ret_text[0] = '\0';
    STACK_OF(X509) *chain = wp_x509_read(certificate, ret_text, text_size);
    int error = chain && wp_x509_current(chain, certificate, ret_text, text_size) ? WP_OK : WP_E_CONFIG;
    if (!error && trust) {
        error = devices_check(trust, chain, certificate, ret_text, text_size);
    }
    wp_x509_free(chain);
    return error;
}

json_t *wp_renewal_json(const struct wp_renewal_trust *trust, const char *node)
{
    char list[2 * WP_GATEWAY_LIST_SIZE_MAX + 1];
    char pin[2 * sizeof trust->pin + 1];
    struct wp_buffer packed = WP_BUFFER_INIT;
    json_t *value = NULL;
    if (wp_gateway_list_pack(&trust->list, 0, &packed) == WP_OK && packed.size <= WP_GATEWAY_LIST_SIZE_MAX) {
        value = json_pack("{s:s, s:I, s:s, s:s}", "node", node, "serial", (json_int_t)trust->list.serial,
            "list", sodium_bin2hex(list, sizeof list, packed.data, packed.size), "certificate_sha256",
            sodium_bin2hex(pin, sizeof pin, trust->pin, sizeof trust->pin));
    }
    wp_buffer_free(&packed);
    return value;
}

static json_t *status_get(const struct addrinfo *address)
{
    static const char request[] = "GET /trust HTTP/1.0\r\nHost: localhost\r\n\r\n";
    static char answer[STATUS_SIZE_MAX];
    const struct timeval timeout = {.tv_sec = FETCH_TIMEOUT_S};
    ssize_t size = 0;
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return NULL;
    }
    if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
        connect(fd, address->ai_addr, address->ai_addrlen) == 0 &&
        send(fd, request, sizeof request - 1, MSG_NOSIGNAL) > 0) {
        size = recv(fd, answer, sizeof answer - 1, MSG_WAITALL);
    }
    close(fd);
    answer[size > 0 ? size : 0] = '\0';
    const char *body = strstr(answer, "\r\n\r\n");
    return body ? json_loads(body, 0, NULL) : NULL;
}

bool wp_renewal_fetch(const char *address, const char *node, struct wp_renewal_trust *ret_trust)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    char host[WP_LINK_GATEWAY_SIZE];
    if (!address || !wp_link_gateway_valid(address)) {
        return false;
    }
    wp_gateway_host(address, host);
    if (getaddrinfo(host, strrchr(address, ':') + 1, &hints, &found) != 0) {
        return false;
    }
    json_t *status = status_get(found);
    freeaddrinfo(found);
    const char *name;
    const char *list;
    const char *pin;
    uint8_t packed[WP_GATEWAY_LIST_SIZE_MAX];
    size_t size;
    uint64_t cluster_id;
    bool good =
        json_unpack(status, "{s:s, s:s, s:s}", "node", &name, "list", &list, "certificate_sha256", &pin) ==
            0 &&
        strcmp(name, node) == 0 &&
        sodium_hex2bin(ret_trust->pin, sizeof ret_trust->pin, pin, strlen(pin), NULL, NULL, NULL) == 0 &&
        sodium_hex2bin(packed, sizeof packed, list, strlen(list), NULL, &size, NULL) == 0 &&
        wp_gateway_list_unpack(wp_slice(packed, size), &cluster_id, &ret_trust->list) == WP_OK;
    json_decref(status);
    return good;
}
