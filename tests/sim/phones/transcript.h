/* The text of a run: each line of its story, followed by what people saw and heard. */
#ifndef WP_SIM_PHONES_TRANSCRIPT_H
#define WP_SIM_PHONES_TRANSCRIPT_H

#include <stddef.h>

#define SIM_OUTPUT_PREFIX "  | "

struct sim_post;

/* Adds a line of the story itself. */
void sim_transcript_line(const char *line);
/* The last line of the story and its output concern only this page, or with NULL, everybody. */
void sim_transcript_about(const struct sim_post *page);
const struct sim_post *sim_transcript_subject(void);
/* The line with this index concerns what the last line of the story concerns. */
void sim_transcript_join(size_t index);
/* Adds a line of output, and the rings before it. */
void sim_transcript_print(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Notes a ring. Rings are printed together, sorted and counted, because their order depends on timing. */
void sim_transcript_ring(const char *format, ...) __attribute__((format(printf, 1, 2)));
void sim_transcript_flush(void);

/* The number of lines so far. */
size_t sim_transcript_size(void);
/* Joins the lines from `first` on. With `page`, it leaves out those that concern other pages. Free the
 * result. */
char *sim_transcript_text(size_t first, const struct sim_post *page);

#endif
