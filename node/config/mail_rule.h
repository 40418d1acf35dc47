/* An entry of a bridge's `mail_rules` (docs/integrator/mail-monitors.md), and the syntax of its
 * subject pattern. Pure. */
#ifndef WP_NODE_CONFIG_MAIL_RULE_H
#define WP_NODE_CONFIG_MAIL_RULE_H

#include "base/bytes.h"

#define WP_MAIL_ONCE_RULES_MAX 9U /* Of a sender. Each is one severity of an alert. */

enum wp_mail_action { WP_MAIL_PAGE, WP_MAIL_ONCE, WP_MAIL_CANCEL, WP_MAIL_ROUTINE };

struct wp_mail_rule {
    char *sender, *subject, *action;
    enum wp_mail_action kind; /* `action`, once the rule is checked. */
};

enum wp_mail_token {
    WP_MAIL_TOKEN_END,
    WP_MAIL_TOKEN_BYTE,    /* Itself. */
    WP_MAIL_TOKEN_KEY,     /* {key}: any text that is not empty. */
    WP_MAIL_TOKEN_WORD,    /* {word}: text without a blank, not empty. */
    WP_MAIL_TOKEN_ANY,     /* {any}: any text, or none. */
    WP_MAIL_TOKEN_UNKNOWN, /* Any other brace. */
};

/* Returns the next token, and advances the pattern. */
enum wp_mail_token wp_mail_token_next(const char **pattern);

/* Removes outer white space, and makes each inner run of it one blank. Mail programs fold long subjects. */
void wp_mail_blanks_collapse(char *text);

/* Collapses the pattern's blanks and sets `kind`. Returns NULL, or a static sentence about the mistake. */
const char *wp_mail_rule_check(struct wp_mail_rule *rule);

#endif
