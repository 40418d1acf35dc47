/* Nothing here comes from the hospital's data or settings, so it is copied as it is. */
#include "ctl/support/versions.h"

#include <string.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

#include "base/input.h"
#include "ctl/api/playground.h"
#include "ctl/io/program.h"

#define PROGRAM_TIMEOUT_S 5u
#define TEXT_SIZE_MAX ((size_t)64 << 10)
#define TARBALL_DIR "/opt/wardpost"

/* Writes the output of a program that ends with `status_max` or less, and otherwise returns false. */
static bool output_write(FILE *out, const char *heading, const char *const *words, int status_max)
{
    struct wp_buffer output = WP_BUFFER_INIT;
    int status = ctl_program_run_within(words, PROGRAM_TIMEOUT_S, &output);
    bool is_good = status >= 0 && status <= status_max && output.size <= TEXT_SIZE_MAX;
    if (is_good && output.size > 0) {
        (void)fputs(heading, out);
        (void)fwrite(output.data, 1, output.size, out);
    }
    wp_buffer_free(&output);
    return is_good;
}

static void file_write(FILE *out, const char *path)
{
    struct wp_input input;
    if (wp_input_read(path, TEXT_SIZE_MAX, &input) == WP_OK) {
        (void)fprintf(out, "\n%s:\n%s\n", path, input.text);
        wp_input_free(&input);
    }
}

void ctl_support_versions_write(FILE *out)
{
    static const char *const servers[] = {"wardpost-router", "wardpost-gateway", "wardpost-bridge"};
    (void)fprintf(out, "wardpostctl %s\n", WP_VERSION);
    for (size_t i = 0; i < sizeof servers / sizeof servers[0]; i++) {
        char path[WP_PLAYGROUND_PATH_SIZE];
        wp_playground_program(servers[i], path, sizeof path);
        /* With status 127, the output names a library that is missing. */
        long before = ftell(out);
        (void)output_write(out, "", (const char *[]){path, "--version", nullptr}, 127);
        if (ftell(out) == before) {
            (void)fprintf(out, "%s is not installed, or does not run\n", servers[i]);
        }
    }
    struct utsname system;
    struct sysinfo info;
    if (uname(&system) == 0 && sysinfo(&info) == 0) {
        (void)fprintf(out, "\n%s %s on %s, %d processors, %llu MiB of memory, up for %ld s\n", system.sysname,
            system.release, system.machine, get_nprocs(),
            (unsigned long long)info.totalram * info.mem_unit >> 20, info.uptime);
    }
    file_write(out, "/etc/os-release");
    file_write(out, TARBALL_DIR "/VERSION");
    file_write(out, TARBALL_DIR "/share/doc/wardpost/components.txt");
    /* The status is 1 if a pattern matches nothing. */
    (void)output_write(out, "\nDebian packages:\n",
        (const char *[]){"dpkg-query", "--show", "*wardpost*", "libc6", "libcurl4*", "libgnutls3*",
            "libmicrohttpd1*", "libraft*", "librocksdb*", "libsodium2*", "libssl3*", "libuv1*", "libzmq5*",
            "systemd", nullptr},
        1);
}

bool ctl_support_units_write(FILE *out)
{
    return output_write(out, "",
        (const char *[]){"systemctl", "list-units", "--all", "--plain", "--no-legend", "--no-pager", "--full",
            "wardpost-*", nullptr},
        0);
}
