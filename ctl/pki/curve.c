/* Creates CZMQ certificates. CZMQ overwrites files and does not sync them, so it writes to memory, and
 * ctl_file_create stores the result. */
#include "ctl/pki/curve.h"

#include <czmq.h>
#include <sys/mman.h>

#include "base/error.h"
#include "base/io.h"
#include "ctl/io/file.h"

[[nodiscard]] static int half_save(
    zcert_t *certificate, bool secret, const char *path, char *ret_text, size_t text_size)
{
    char memory[32], content[1024];
    int fd = memfd_create("zcert", MFD_CLOEXEC);
    snprintf(memory, sizeof memory, "/proc/self/fd/%d", fd);
    bool saved = fd >= 0 && (secret ? zcert_save_secret : zcert_save_public)(certificate, memory) == 0;
    ssize_t size = saved ? wp_read_all(fd, content, sizeof content) : -1;
    int error = WP_E_IO;
    if (size > 0 && (size_t)size < sizeof content) {
        error = ctl_file_create(path, secret ? 0600 : 0644, content, (size_t)size, ret_text, text_size);
    } else {
        snprintf(ret_text, text_size, "cannot encode \"%s\": %s", path, strerror(errno));
    }
    if (fd >= 0) {
        close(fd);
    }
    explicit_bzero(content, sizeof content);
    return error;
}

int ctl_zcert_make(const char *path, char *ret_text, size_t text_size)
{
    char secret_path[PATH_MAX + sizeof "_secret"];
    snprintf(secret_path, sizeof secret_path, "%s_secret", path);
    zcert_t *certificate = zcert_new();
    if (!certificate) {
        snprintf(ret_text, text_size, "cannot generate a CURVE key");
        return WP_E_IO;
    }
    int error = half_save(certificate, false, path, ret_text, text_size);
    if (!error) {
        error = half_save(certificate, true, secret_path, ret_text, text_size);
        if (error) {
            unlink(path);
        }
    }
    zcert_destroy(&certificate);
    return error;
}
