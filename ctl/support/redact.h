/* Decides which text may leave the hospital in a support bundle (docs/operator/support.md).
 *
 * Searching for secrets cannot work, because a patient's name looks like any other word. So nothing is copied
 * unless a table names it: a field of a log line, a member of a status, or an event whose sentence the
 * product itself writes. Logs of older and newer releases need no special care, since what is unknown is
 * withheld.
 *
 * Listed values are checked too, because people put things in the wrong place:
 *
 *     push.proxy "http://joe:secret@proxy" is not valid   ->   push.proxy [withheld]
 *
 * Output is printable ASCII. Single-threaded. */
#ifndef WP_CTL_SUPPORT_REDACT_H
#define WP_CTL_SUPPORT_REDACT_H

#include <jansson.h>
#include <stdio.h>

#define CTL_WITHHELD "[withheld]"
#define CTL_REDACT_SIZE_MAX 2048u /* Longer text is cut. A server's log lines are never longer. */

/* Whether `word` is in `list`, whose entries are separated by blanks. */
bool ctl_redact_is_listed(const char *list, const char *word);

/* Whether the text can be names, host addresses or paths, and has nothing in the form of a URL, a mail
 * address, a telephone number or a key. */
bool ctl_redact_is_plain(const char *text);

/* Writes a sentence of the product without the words that are not plain. The product quotes foreign text,
 * which may contain quotes itself, so the sentence ends at the first quotation of anything but a
 * configuration key or a system path. A final message of strerror is kept. */
void ctl_redact_sentence(FILE *out, const char *sentence);

/* Whether the line begins like one of base/log.h or base/assert.h. */
bool ctl_redact_is_log_line(const char *line);
/* Writes such a line, and a line end. */
void ctl_redact_log_line(FILE *out, const char *line);

/* Whether the line is the sentence with which a server refuses its configuration, before it has a log. */
bool ctl_redact_is_config_error(const char *line);

/* Returns a copy of a status in which only listed members have their text. NULL when out of memory. */
json_t *ctl_redact_status(json_t *status);

#endif
