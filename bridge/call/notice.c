/* A notice is first written as a script, in which each character stands for a recording or a pause. A
 * full stop is the pause after a sender. */
#include "bridge/call/notice.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/io.h"

#define RECORDING_SIZE_MAX 80000
#define PAUSE_SIZE 2000u /* 250 ms. */

static const char symbols[] = "0123456789+*#xWUTCA?P";
static const char *const names[] = {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "plus", "star", "hash",
    "extension", "waiting", "unanswered", "test", "call", "another", "unlisted", "press"};
#define RECORDING_COUNT (sizeof names / sizeof names[0])
static_assert(sizeof symbols - 1 == RECORDING_COUNT, "each recording has a symbol");

static const struct {
    const char *suffix;
    uint8_t silence;
} laws[] = {[WP_CALL_A_LAW] = {"al", 0xd5}, [WP_CALL_MU_LAW] = {"ul", 0xff}};

[[nodiscard]] static int recording_read(
    const char *folder, const char *name, const char *suffix, struct wp_buffer *samples)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s.%s", folder, name, suffix);
    if (!wp_buffer_reserve(samples, RECORDING_SIZE_MAX + 1)) {
        return WP_E_NOMEM;
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return WP_E_NOT_FOUND;
    }
    ssize_t size = wp_read_all(fd, samples->data, RECORDING_SIZE_MAX + 1);
    close(fd);
    if (size < 4 || size > RECORDING_SIZE_MAX || memcmp(samples->data, "RIFF", 4) == 0) {
        return WP_E_NOT_FOUND;
    }
    samples->size = (size_t)size;
    return WP_OK;
}

/* The first pause lets the person bring the telephone to their ear. */
static void script_write(enum wp_call_kind kind, const struct wp_call_senders *senders, char *ret_script)
{
    static const char *const openings[] = {[WP_CALL_KIND_WAITING] = "  W ",
        [WP_CALL_KIND_UNANSWERED] = "  U ",
        [WP_CALL_KIND_TEST] = "  T ",
        [WP_CALL_KIND_PROBE] = ""};
    char *end = stpcpy(ret_script, openings[kind]);
    for (unsigned i = 0; i < WP_RING_SENDERS_MAX && senders->numbers[i][0]; i++) {
        if (i > 0) {
            end = stpcpy(end, "A ");
        }
        if (strcmp(senders->numbers[i], WP_CALL_UNLISTED) != 0) {
            end = stpcpy(end, "C");
        }
        end = stpcpy(stpcpy(end, senders->numbers[i]), ".");
    }
    stpcpy(end, "P  ");
}

int wp_call_notice_make(const char *folder, enum wp_call_law law, enum wp_call_kind kind,
    const struct wp_call_senders *senders, struct wp_call_notice *notice)
{
    struct wp_buffer *samples = &notice->samples;
    struct wp_buffer recordings[RECORDING_COUNT] = {0};
    int error = WP_OK;
    for (size_t i = 0; i < RECORDING_COUNT && !error; i++) {
        error = recording_read(folder, names[i], laws[law].suffix, &recordings[i]);
    }
    char script[sizeof senders->numbers + 24];
    uint8_t pause[PAUSE_SIZE];
    script_write(kind, senders, script);
    memset(pause, laws[law].silence, sizeof pause);
    for (const char *at = script; *at && !error; at++) {
        if (*at == '.') {
            WP_ASSERT(notice->sender_count < WP_RING_SENDERS_MAX);
            notice->sender_ends[notice->sender_count++] = samples->size;
        }
        const char *symbol = strchr(symbols, *at);
        if (symbol) {
            const struct wp_buffer *recording = &recordings[symbol - symbols];
            error = wp_buffer_append(samples, recording->data, recording->size);
        } else {
            WP_ASSERT(*at == ' ' || *at == '.');
            error = wp_buffer_append(samples, pause, sizeof pause);
        }
    }
    for (size_t i = 0; i < RECORDING_COUNT; i++) {
        wp_buffer_free(&recordings[i]);
    }
    return error;
}
