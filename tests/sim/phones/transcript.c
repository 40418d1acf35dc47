#include "tests/sim/phones/transcript.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/buffer.h"
#include "tests/sim/world.h"

#define LINES_MAX 8192U
#define RINGS_MAX 4096U
#define LINE_SIZE 1024U

static struct {
    char *text;
    const struct sim_post *page;
} lines[LINES_MAX];
static size_t line_count;
static size_t last_story_line;

static char *rings[RINGS_MAX];
static size_t ring_count;

static void line_add(const char *prefix, const char *text, const struct sim_post *page)
{
    WP_ASSERT(line_count < LINES_MAX);
    int size = asprintf(&lines[line_count].text, "%s%s\n", prefix, text);
    WP_ASSERT(size >= 0);
    lines[line_count++].page = page;
    sim_trace("%s%s", prefix, text);
}

void sim_transcript_line(const char *line)
{
    sim_transcript_flush();
    last_story_line = line_count;
    line_add("", line, NULL);
}

void sim_transcript_about(const struct sim_post *page)
{
    for (size_t i = last_story_line; i < line_count; i++) {
        lines[i].page = page;
    }
}

const struct sim_post *sim_transcript_subject(void)
{
    return lines[last_story_line].page;
}

void sim_transcript_join(size_t index)
{
    if (index < line_count) {
        lines[index].page = lines[last_story_line].page;
    }
}

void sim_transcript_print(const char *format, ...)
{
    char text[LINE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    sim_transcript_flush();
    line_add(SIM_OUTPUT_PREFIX, text, lines[last_story_line].page);
}

void sim_transcript_ring(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    WP_ASSERT(ring_count < RINGS_MAX);
    int size = vasprintf(&rings[ring_count++], format, arguments);
    va_end(arguments);
    WP_ASSERT(size >= 0);
}

static int ring_compare(const void *first, const void *second)
{
    return strcmp(*(char *const *)first, *(char *const *)second);
}

void sim_transcript_flush(void)
{
    qsort(rings, ring_count, sizeof *rings, ring_compare);
    for (size_t i = 0, count; i < ring_count; i += count) {
        count = 1;
        while (i + count < ring_count && strcmp(rings[i], rings[i + count]) == 0) {
            count++;
        }
        const char *text = count > 1 ? sim_text("%s, %zu times", rings[i], count) : rings[i];
        line_add(SIM_OUTPUT_PREFIX, text, lines[last_story_line].page);
    }
    while (ring_count > 0) {
        free(rings[--ring_count]);
    }
}

size_t sim_transcript_size(void)
{
    return line_count;
}

char *sim_transcript_text(size_t first, const struct sim_post *page)
{
    struct wp_buffer text = WP_BUFFER_INIT;
    int error = 0;
    for (size_t i = first; i < line_count; i++) {
        if (!page || !lines[i].page || lines[i].page == page) {
            error |= wp_buffer_append(&text, lines[i].text, strlen(lines[i].text));
        }
    }
    error |= wp_buffer_append(&text, "", 1);
    WP_ASSERT(!error);
    return (char *)text.data;
}
