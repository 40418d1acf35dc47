/* Predicts whether devices accept a chain, with the functions that they use themselves. */
#include "gateway/edge/renewal.h"

#include <curl/curl.h>
#include <openssl/pem.h>
#include <sodium.h>
#include <stdio.h>

#include "base/error.h"
#include "proto/x509/chain.h"

#define FETCH_TIMEOUT_MS 2000L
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

bool wp_renewal_save(const char *certificate, const char *path)
{
    char ignored[64];
    STACK_OF(X509) *chain = wp_x509_read(certificate, ignored, sizeof ignored);
    if (!chain) {
        return false;
    }
    FILE *file = fopen(path, "we");
    bool saved = file && PEM_write_X509(file, wp_x509_last(chain));
    if (file && fclose(file) != 0) {
        saved = false;
    }
    wp_x509_free(chain);
    return saved;
}

/* One address suffices, because the others may be those of other gateways. */
[[nodiscard]] static int devices_verdict(const struct wp_gateway_list *list, STACK_OF(X509) * chain)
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

[[nodiscard]] static int devices_check(const struct wp_renewal_trust *trust, STACK_OF(X509) * chain,
    const char *path, char *ret_text, size_t text_size)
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
            "links, and devices that have not yet learned the CA's key. Run wardpostctl ca gateways with "
            "the new file",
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

struct trust_answer {
    size_t size; /* Of the headers and the body. */
    struct wp_buffer body;
};

static size_t answer_count(const char *data, size_t size, size_t count, void *context)
{
    (void)data;
    struct trust_answer *answer = context;
    answer->size += size * count;
    return answer->size < STATUS_SIZE_MAX ? size * count : 0;
}

static size_t answer_append(const char *data, size_t size, size_t count, void *context)
{
    struct trust_answer *answer = context;
    size_t taken = answer_count(data, size, count, answer);
    return taken > 0 && wp_buffer_append(&answer->body, data, taken) == WP_OK ? taken : 0;
}

static json_t *status_get(const char *address)
{
    char url[sizeof "http:///trust" + WP_LINK_GATEWAY_SIZE];
    struct trust_answer answer = {.body = WP_BUFFER_INIT};
    CURL *handle = curl_easy_init();
    if (!handle) {
        return NULL;
    }
    (void)snprintf(url, sizeof url, "http://%s/trust", address);
    curl_easy_setopt(handle, CURLOPT_HEADERFUNCTION, answer_count);
    curl_easy_setopt(handle, CURLOPT_HEADERDATA, &answer);
    curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, answer_append);
    curl_easy_setopt(handle, CURLOPT_WRITEDATA, &answer);
    curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, FETCH_TIMEOUT_MS);
    curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
    /* An empty proxy overrides the environment. Redirects are off by default. */
    bool whole = !curl_easy_setopt(handle, CURLOPT_PROXY, "") &&
                 !curl_easy_setopt(handle, CURLOPT_URL, url) && !curl_easy_perform(handle);
    curl_easy_cleanup(handle);
    json_t *status = whole ? json_loadb((const char *)answer.body.data, answer.body.size, 0, NULL) : NULL;
    wp_buffer_free(&answer.body);
    return status;
}

bool wp_renewal_fetch(const char *address, const char *node, struct wp_renewal_trust *ret_trust)
{
    if (!address || !wp_link_gateway_valid(address) || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return false;
    }
    json_t *status = status_get(address);
    curl_global_cleanup();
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
