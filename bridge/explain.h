/* `wardpost-bridge explain`: shows what a file would become, without a cluster. */
#ifndef WP_BRIDGE_EXPLAIN_H
#define WP_BRIDGE_EXPLAIN_H

/* Takes the arguments after the verb, and returns the exit status. */
[[nodiscard]] int wp_bridge_explain(int argc, char **argv);
/* Prints a warning about the configuration on standard error. */
void wp_bridge_warning_print(const char *text);

#endif
