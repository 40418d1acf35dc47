/* The question before a change that cannot be undone. */
#ifndef WP_CTL_IO_CONFIRM_H
#define WP_CTL_IO_CONFIRM_H

/* Prints `warning`, and returns CTL_OK if `word` is then typed. Otherwise it prints the refusal, which names
 * --yes, and returns CTL_REFUSED. */
[[nodiscard]] int ctl_confirm(const char *warning, const char *word);

#endif
