/* wardpost photo: saves the photo of a message to a new file that only its owner can read. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/io.h"
#include "client/cli/home.h"
#include "client/cli/show.h"

/* Leaves no partial file behind. Returns an exit code. */
[[nodiscard]] static int file_create(const char *path, const uint8_t *data, size_t size)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 && errno == EEXIST) {
        fprintf(stderr, "wardpost: \"%s\" already exists; choose another name\n", path);
        return WP_EXIT_IO;
    }
    int failure = fd >= 0 && wp_write_all(fd, data, size) && fsync(fd) == 0 ? 0 : errno;
    if (fd >= 0) {
        close(fd);
    }
    if (fd >= 0 && failure) {
        unlink(path);
    }
    if (failure) {
        fprintf(stderr, "wardpost: cannot write \"%s\": %s\n", path, strerror(failure));
    }
    return failure ? WP_EXIT_IO : WP_EXIT_OK;
}

[[nodiscard]] static int photo_write(const struct wp_command *command, const char *path, const char *base64)
{
    size_t capacity = strlen(base64) + 1, size = 0;
    uint8_t *data = malloc(capacity);
    if (!data || sodium_base642bin(data, capacity, base64, capacity - 1, NULL, &size, NULL,
                     sodium_base64_VARIANT_ORIGINAL) != 0) {
        fprintf(stderr, "wardpost: cannot decode the photo\n");
        free(data);
        return WP_EXIT_SOFTWARE;
    }
    int exit_code = file_create(path, data, size);
    sodium_memzero(data, capacity);
    free(data);
    if (!exit_code && command->json) {
        json_t *line = json_pack("{s:I}", "bytes", (json_int_t)size);
        json_object_set_new(line, "file", json_string(path));
        wp_json_line(line);
        json_decref(line);
    } else if (!exit_code) {
        printf("saved as %s; the file is not encrypted\n", path);
    }
    return exit_code;
}

int wp_person_photo(const struct wp_command *command)
{
    char *end;
    long long key = strtoll(command->arguments[0], &end, 10);
    if (*end != '\0' || key <= 0) {
        fprintf(stderr, "wardpost: NUMBER must be the number that is shown with the photo\n");
        return WP_EXIT_USAGE;
    }
    struct wp_talk *talk;
    json_t *answer = NULL;
    int exit_code = wp_home_open(command, true, &talk);
    if (exit_code) {
        return exit_code;
    }
    exit_code = wp_home_ask(talk, json_pack("{s:s, s:I}", "do", "photo", "key", (json_int_t)key), &answer);
    wp_talk_close(&talk);
    exit_code =
        exit_code ? exit_code : photo_write(command, command->arguments[1], wp_json_text(answer, "data"));
    json_decref(answer);
    return exit_code;
}
