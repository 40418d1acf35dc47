/* Enrolment links that open the web app, and the record of its URL. */
#include "ctl/pki/web_link.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/input.h"
#include "ctl/io/file.h"
#include "proto/origin.h"

#define FILE_NAME "web-url"

/* Copies a valid URL without its trailing slashes. */
static bool url_copy(const char *url, char ret_url[CTL_WEB_URL_SIZE])
{
    size_t size = strlen(url);
    if (size >= CTL_WEB_URL_SIZE || wp_origin_of_secure_url(wp_slice(url, size), "http").size == 0) {
        return false;
    }
    while (url[size - 1] == '/') {
        size--;
    }
    memcpy(ret_url, url, size);
    ret_url[size] = '\0';
    return true;
}

int ctl_web_url_save(const char *dir, const char *url, char *ret_text, size_t text_size)
{
    char path[PATH_MAX], tidy[CTL_WEB_URL_SIZE];
    snprintf(path, sizeof path, "%s/" FILE_NAME, dir);
    if (strcmp(url, "none") == 0) {
        if (unlink(path) == 0 || errno == ENOENT) {
            return WP_OK;
        }
        snprintf(ret_text, text_size, "cannot remove \"%s\": %s", path, strerror(errno));
        return WP_E_IO;
    }
    if (!url_copy(url, tidy)) {
        snprintf(ret_text, text_size,
            "\"%s\" is not a valid URL for the web app: expected https://HOST[:PORT][/PATH]", url);
        return WP_E_INVALID;
    }
    return ctl_file_write(path, 0644, tidy, strlen(tidy), ret_text, text_size);
}

int ctl_web_url_load(const char *dir, const struct wp_playground *playground, char ret_url[CTL_WEB_URL_SIZE],
    char *ret_text, size_t text_size)
{
    char path[PATH_MAX];
    struct wp_input input = {0};
    snprintf(path, sizeof path, "%s/" FILE_NAME, dir);
    ret_url[0] = '\0';
    int error = wp_input_read(path, WP_INPUT_SIZE_MAX, &input);
    bool good = error ? error == WP_E_NOT_FOUND : url_copy(input.text, ret_url);
    wp_input_free(&input);
    if (!good) {
        snprintf(ret_text, text_size,
            "cannot read the web app's URL from \"%s\"; set it again with wardpostctl ca gateways --web URL",
            path);
        return WP_E_CONFIG;
    }
    for (unsigned i = 0; playground && i < playground->node_count && !ret_url[0]; i++) {
        wp_playground_web_url(&playground->nodes[i], ret_url);
    }
    return WP_OK;
}

void ctl_web_link_write(const char *url, const char *link, char ret_link[CTL_WEB_LINK_SIZE])
{
    ret_link[0] = '\0';
    if (url[0]) {
        snprintf(ret_link, CTL_WEB_LINK_SIZE, "%s/#%s", url, strrchr(link, '/') + 1);
    }
}
