#include "ctl/schedule/source.h"

#include <curl/curl.h>
#include <errno.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/ca_bundle.h"
#include "ctl/command.h"
#include "ctl/schedule/calendar.h"
#include "ctl/schedule/midnight.h"
#include "ctl/schedule/table.h"

#define SIZE_MAX_MIB 16U
#define TIMEOUT_S 60L

bool ctl_source_is_url(const char *location)
{
    return strncmp(location + strcspn(location, ":/"), "://", 3) == 0;
}

/* Returns less than it was given if the rota is too large. */
static size_t bytes_append(char *data, size_t size, size_t count, void *context)
{
    struct wp_buffer *bytes = context;
    bool fits = size * count <= ((size_t)SIZE_MAX_MIB << 20) - bytes->size;
    return fits && !wp_buffer_append(bytes, data, size * count) ? size * count : 0;
}

[[nodiscard]] static int too_large(const struct ctl_source *source)
{
    return ctl_fail(CTL_REFUSED, "%s is larger than %u MiB", source->name, SIZE_MAX_MIB);
}

[[nodiscard]] static int file_read(const struct ctl_source *source, struct wp_buffer *bytes)
{
    FILE *file = fopen(source->location, "re");
    char block[16384];
    int status = CTL_OK;
    while (file && !status && !feof(file) && !ferror(file)) {
        size_t size = fread(block, 1, sizeof block, file);
        status = size == 0 || bytes_append(block, 1, size, bytes) == size ? CTL_OK : too_large(source);
    }
    if (!file || ferror(file)) {
        status = ctl_fail(CTL_IO, "cannot read %s: %s", source->name, strerror(errno));
    }
    if (file) {
        (void)fclose(file);
    }
    return status;
}

/* Whoever can change a rota on its way can redirect pages, so only this machine is asked without TLS. */
static bool url_set(CURLU *url, const char *text, bool *ret_local)
{
    char *scheme = NULL;
    char *host = NULL;
    bool valid = !curl_url_set(url, CURLUPART_URL, text, CURLU_NON_SUPPORT_SCHEME) &&
                 !curl_url_get(url, CURLUPART_SCHEME, &scheme, 0) &&
                 !curl_url_get(url, CURLUPART_HOST, &host, 0);
    *ret_local = valid && (strcmp(host, "127.0.0.1") == 0 || strcmp(host, "[::1]") == 0 ||
                              strcmp(host, "localhost") == 0);
    if (valid && (strcasecmp(scheme, "webcal") == 0 || strcasecmp(scheme, "webcals") == 0)) {
        valid = !curl_url_set(url, CURLUPART_SCHEME, "https", 0);
    } else if (valid) {
        valid = strcasecmp(scheme, "https") == 0 || (*ret_local && strcasecmp(scheme, "http") == 0);
    }
    curl_free(scheme);
    curl_free(host);
    return valid;
}

static void on_tls_event(const SSL *tls, int event, int alert)
{
    bool *may_be_cut = SSL_CTX_get_app_data(SSL_get_SSL_CTX(tls));
    if (event == SSL_CB_READ_ALERT && (alert & 0xff) == SSL_AD_CLOSE_NOTIFY) {
        *may_be_cut = false;
    }
}

/* A body without a length is complete only after close_notify (RFC 9112 section 9.8). With OpenSSL 3.0,
 * libcurl reports success without it. */
static CURLcode on_tls_start(CURL *curl, void *tls_context, void *may_be_cut)
{
    (void)curl;
    *(bool *)may_be_cut = true;
    SSL_CTX_set_info_callback(tls_context, on_tls_event);
    return SSL_CTX_set_app_data(tls_context, may_be_cut) ? CURLE_OK : CURLE_OUT_OF_MEMORY;
}

static bool body_has_length(CURL *curl)
{
    long version = 0;
    curl_off_t length = -1;
    struct curl_header *coding;
    curl_easy_getinfo(curl, CURLINFO_HTTP_VERSION, &version);
    curl_easy_getinfo(curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    return version >= CURL_HTTP_VERSION_2_0 || length >= 0 ||
           (!curl_easy_header(curl, "Transfer-Encoding", 0, CURLH_HEADER, -1, &coding) &&
               strcasestr(coding->value, "chunked"));
}

/* libcurl's detailed messages may quote the URL, so only its general ones are shown. */
[[nodiscard]] static int transfer_run(const struct ctl_source *source, CURL *curl, struct wp_buffer *bytes)
{
    long code = 0;
    curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 1L);
    curl_easy_setopt(curl, CURLOPT_MAXREDIRS, 5L);
    curl_easy_setopt(curl, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(curl, CURLOPT_PROXY_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, TIMEOUT_S);
    curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, "");
    curl_easy_setopt(
        curl, CURLOPT_USERAGENT, source->user_agent ? source->user_agent : "wardpostctl/" WP_VERSION);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, bytes_append);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, bytes);
    curl_easy_setopt(curl, CURLOPT_CAINFO, wp_ca_bundle_path());
    curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, wp_ca_bundle_path());
    if (source->ca_file) {
        curl_easy_setopt(curl, CURLOPT_CAINFO, source->ca_file);
        curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    }
    CURLcode error = curl_easy_setopt(curl, CURLOPT_REDIR_PROTOCOLS_STR, "https");
    error = error ? error : curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &code);
    if (error == CURLE_WRITE_ERROR) {
        return too_large(source);
    }
    if (error == CURLE_PEER_FAILED_VERIFICATION) {
        return ctl_fail(CTL_UNAVAILABLE,
            "cannot fetch %s: the server's certificate is not trusted; a feed's ca_file names a private CA",
            source->name);
    }
    if (error) {
        return ctl_fail(CTL_UNAVAILABLE, "cannot fetch %s: %s", source->name,
            error == CURLE_UNSUPPORTED_PROTOCOL ? "it redirects to an address without TLS"
                                                : curl_easy_strerror(error));
    }
    if (code != 200) {
        return ctl_fail(CTL_UNAVAILABLE, "cannot fetch %s: the server answered with status %ld%s",
            source->name, code,
            source->user_agent ? "" : "; if a browser can fetch it, give the feed that browser's user_agent");
    }
    return CTL_OK;
}

[[nodiscard]] static int url_read(
    const struct ctl_source *source, struct wp_buffer *bytes, bool *ret_may_be_cut)
{
    CURL *curl = curl_easy_init();
    CURLU *url = curl_url();
    bool local = false;
    bool may_be_cut = false;
    int status;
    if (!curl || !url) {
        status = ctl_fail(CTL_TEMPORARY, "out of memory");
    } else if (!url_set(url, source->location, &local)) {
        status =
            ctl_fail(CTL_REFUSED, "the address of %s is not a valid https:// or webcal:// URL", source->name);
    } else {
        curl_easy_setopt(curl, CURLOPT_CURLU, url);
        if (local) {
            curl_easy_setopt(curl, CURLOPT_PROXY, "");
        }
        curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, on_tls_start);
        curl_easy_setopt(curl, CURLOPT_SSL_CTX_DATA, &may_be_cut);
        status = transfer_run(source, curl, bytes);
        *ret_may_be_cut = may_be_cut && !body_has_length(curl);
    }
    curl_easy_cleanup(curl);
    curl_url_cleanup(url);
    return status;
}

/* The decoder reads files, so the bytes go through one in memory. */
[[nodiscard]] static int bytes_decode(
    const struct ctl_source *source, const struct wp_buffer *bytes, struct wp_input *ret_text)
{
    char path[32];
    int fd = memfd_create("rota", MFD_CLOEXEC);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    int status = fd >= 0 && (bytes->size == 0 || write(fd, bytes->data, bytes->size) == (ssize_t)bytes->size)
                     ? ctl_csv_load_as(path, source->name, source->encoding, ret_text)
                     : ctl_fail(CTL_IO, "cannot read %s: %s", source->name, strerror(errno));
    if (fd >= 0) {
        close(fd);
    }
    return status;
}

int ctl_source_read(const struct ctl_source *source, struct ctl_schedule *schedule)
{
    struct wp_buffer bytes = {0};
    struct wp_input text = {0};
    bool may_be_cut = false;
    int status = ctl_source_is_url(source->location) ? url_read(source, &bytes, &may_be_cut)
                                                     : file_read(source, &bytes);
    bool is_calendar = !status && ctl_calendar_unfold((char *)bytes.data, &bytes.size);
    status = status ? status : bytes_decode(source, &bytes, &text);
    wp_buffer_free(&bytes);
    if (status) {
        return status;
    }
    size_t size = text.size;
    if (is_calendar || ctl_calendar_unfold(text.text, &size)) { /* UTF-16 is recognised only now. */
        ctl_midnight_parse(schedule, ctl_calendar_parse, text.text, size);
    } else if (may_be_cut) { /* Unlike a calendar, a table does not mark its end. */
        wp_input_free(&text);
        return ctl_fail(CTL_UNAVAILABLE,
            "cannot fetch %s: the response may be truncated; the server must send Content-Length or close "
            "TLS properly",
            source->name);
    } else if (size > 0) {
        ctl_midnight_parse(schedule, ctl_rota_table_parse, text.text, size);
    }
    ctl_schedule_end(schedule);
    wp_input_free(&text);
    return CTL_OK;
}
