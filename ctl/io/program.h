/* Runs another program. */
#ifndef WP_CTL_IO_PROGRAM_H
#define WP_CTL_IO_PROGRAM_H

#include "base/buffer.h"

/* `words` ends with NULL. Standard output is appended to `output`, or discarded if that is NULL. The program
 * does not outlive this process. Returns its exit status, 127 if it cannot be found, or -1. */
[[nodiscard]] int ctl_program_run(const char *const *words, struct wp_buffer *output);

/* The same, but standard error is appended too, and the program is ended after `timeout_s`, which gives -1.
 */
[[nodiscard]] int ctl_program_run_within(
    const char *const *words, unsigned timeout_s, struct wp_buffer *output);

#endif
