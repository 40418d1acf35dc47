/* The web app's files as HTTP resources. A name that is opened never contains a slash or begins with a dot,
 * so no request leaves the folder. */
#include "gateway/web/site.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/error.h"
#include "proto/origin.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
#define HASH_SIZE_MIN 8u
#define SIBLING_AGE_S_MAX 10 /* A build or a copy writes the two files in either order. */

static const char *type_of(const char *name)
{
    static const struct {
        const char *extension, *type;
    } rows[] = {{".html", "text/html; charset=utf-8"}, {".js", "text/javascript; charset=utf-8"},
        {".css", "text/css; charset=utf-8"}, {".wasm", "application/wasm"}, {".json", "application/json"},
        {".map", "application/json"}, {".webmanifest", "application/manifest+json"}, {".png", "image/png"},
        {".svg", "image/svg+xml"}, {".ico", "image/vnd.microsoft.icon"},
        {".txt", "text/plain; charset=utf-8"}, {"", "text/plain; charset=utf-8"}};
    const char *dot = strrchr(name, '.');
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(dot ? dot : "", rows[i].extension) == 0) {
            return rows[i].type;
        }
    }
    return "application/octet-stream";
}

/* Matches NAME-HASH.EXTENSION, with the hash in hexadecimal or upper-case base32, but not
 * "icon-maskable.png". */
static bool is_hashed(const char *name)
{
    const char *dash = strrchr(name, '-');
    size_t size = dash ? strcspn(dash + 1, ".") : 0;
    return size >= HASH_SIZE_MIN && (strspn(dash + 1, "0123456789abcdef") == size ||
                                        strspn(dash + 1, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == size);
}

[[nodiscard]] static int regular_open(
    const char *root, const char *name, bool gzip, int *ret_fd, struct stat *ret_info)
{
    char path[PATH_MAX];
    if ((size_t)snprintf(path, sizeof path, "%s/%s%s", root, name, gzip ? ".gz" : "") >= sizeof path) {
        return WP_E_NOT_FOUND;
    }
    /* O_NONBLOCK keeps a FIFO from stopping the server. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        bool absent = errno == ENOENT || errno == ENOTDIR || errno == ELOOP || errno == ENAMETOOLONG;
        return absent ? WP_E_NOT_FOUND : WP_E_IO;
    }
    /* libmicrohttpd expects a blocking descriptor. */
    if (fstat(fd, ret_info) != 0 || !S_ISREG(ret_info->st_mode) || fcntl(fd, F_SETFL, 0) != 0) {
        close(fd);
        return WP_E_NOT_FOUND;
    }
    *ret_fd = fd;
    return WP_OK;
}

int wp_site_open(const char *root, const char *path, bool gzip, struct wp_site_file *ret_file)
{
    if (path[0] != '/' || path[1] == '.' || strspn(path + 1, NAME_CHARACTERS) != strlen(path + 1)) {
        return WP_E_NOT_FOUND;
    }
    const char *name = path[1] ? path + 1 : "index.html";
    struct wp_site_file file = {.type = type_of(name), .immutable = is_hashed(name)};
    struct stat info, sibling_info;
    int sibling;
    int error = regular_open(root, name, false, &file.fd, &info);
    if (error) {
        return error;
    }
    if (gzip && regular_open(root, name, true, &sibling, &sibling_info) == WP_OK) {
        file.gzip = sibling_info.st_mtime + SIBLING_AGE_S_MAX >= info.st_mtime;
        close(file.gzip ? file.fd : sibling);
        file.fd = file.gzip ? sibling : file.fd;
        info = file.gzip ? sibling_info : info;
    }
    file.size = (uint64_t)info.st_size;
    /* Unlike the modification time, the change time is not preserved by packages or copies. */
    snprintf(file.etag, sizeof file.etag, "\"%llx-%llx-%llx.%lx\"", (unsigned long long)info.st_ino,
        (unsigned long long)info.st_size, (unsigned long long)info.st_ctim.tv_sec,
        (unsigned long)info.st_ctim.tv_nsec);
    *ret_file = file;
    return WP_OK;
}

bool wp_site_accepts_gzip(const char *header)
{
    const char *item = header ? strcasestr(header, "gzip") : NULL;
    const char *weight = item ? memchr(item, '=', strcspn(item, ",")) : NULL;
    return item && (!weight || strtod(weight + 1, NULL) > 0);
}

char *wp_site_policy(const char *gateways, const char *enrol_url)
{
    static const char fixed[] =
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; worker-src 'self'; "
        "manifest-src 'self'; img-src 'self' blob:; frame-ancestors 'none'; form-action 'none'; "
        "base-uri 'none'; connect-src 'self'";
    struct wp_buffer text = WP_BUFFER_INIT;
    int error = wp_buffer_append(&text, fixed, sizeof fixed - 1);
    for (struct wp_slice url; !error && (url = wp_origin_list_next(&gateways)).size > 0;) {
        struct wp_slice origin = wp_origin_of_secure_url(url, "ws");
        error = wp_buffer_append(&text, " ", 1);
        error = error ? error : wp_buffer_append(&text, origin.data, origin.size);
    }
    /* The app checks that signing in works before it leaves for that page. */
    struct wp_slice sign_in = wp_origin_of_secure_url(wp_text_slice(enrol_url), "http");
    if (!error && sign_in.size > 0) {
        error = wp_buffer_append(&text, " ", 1);
        error = error ? error : wp_buffer_append(&text, sign_in.data, sign_in.size);
    }
    error = error ? error : wp_buffer_append(&text, "", 1);
    char *policy = error ? NULL : strdup((const char *)text.data);
    wp_buffer_free(&text);
    return policy;
}

/* A worker keeps the policy with which it started, and restarting the device's worker would ask for the PIN.
 * To follow config.json it may therefore open any WebSocket that web.gateways could name. It has no document
 * into which a script could be injected, and it loads none. */
const char *wp_site_own_policy(const char *path)
{
    static const char prefix[] = "/worker-";
    static const char policy[] = "default-src 'none'; script-src 'wasm-unsafe-eval'; frame-ancestors 'none'; "
                                 "connect-src 'self' wss: ws://localhost:* ws://127.0.0.1:*";
    bool worker = strncmp(path, prefix, sizeof prefix - 1) == 0;
    return worker && strcmp(type_of(path), type_of(".js")) == 0 ? policy : NULL;
}

char *wp_site_config(const char *gateways, const char *enrol_url)
{
    json_t *root = json_pack("{s:[], s:s*}", "gateways", "enrol_url", enrol_url[0] ? enrol_url : NULL);
    bool good = root != NULL;
    for (struct wp_slice url; good && (url = wp_origin_list_next(&gateways)).size > 0;) {
        json_t *item = json_stringn((const char *)url.data, url.size);
        good = json_array_append_new(json_object_get(root, "gateways"), item) == 0;
    }
    char *text = good ? json_dumps(root, 0) : NULL;
    json_decref(root);
    return text;
}
