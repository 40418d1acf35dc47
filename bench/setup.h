/* Describes what a run measured and where, so that a reader of its result can repeat it. */
#ifndef WP_BENCH_SETUP_H
#define WP_BENCH_SETUP_H

#include <jansson.h>

struct wp_bench;

/* Returns a new object with the command, the start time and this machine, or NULL when out of memory. Call it
 * before getopt reorders `argv`. The command has no secret, because options only name the files of secrets.
 */
json_t *wp_setup_create(int argc, char *const *argv);

/* Adds the servers that a prepared run is aimed at. */
void wp_setup_target_add(json_t *setup, const struct wp_bench *bench);

#endif
