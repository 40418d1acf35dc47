/* A temporary folder and a `ring` section, for the tests of bridge/ring and bridge/call. */
#ifndef WP_TESTS_UNIT_BRIDGE_RING_RIG_H
#define WP_TESTS_UNIT_BRIDGE_RING_RIG_H

#include <sys/types.h>

#include "bridge/ring/settings.h"

#define RING_RIG_COUNT(array) (sizeof(array) / sizeof((array)[0]))

struct ring_rig {
    char folder[64]; /* Also the credentials folder. Its file "login" has wardpost and s3cret. */
    struct wp_bridge_config *settings;
    char text[1024]; /* The sentence of the last error. */
};

int ring_rig_setup(void **state);
int ring_rig_teardown(void **state);

/* Writes a file in the folder. */
void ring_rig_write(const struct ring_rig *rig, const char *name, mode_t mode, const char *content);
/* Parses and checks a section, in place of the previous one. */
int ring_rig_load(struct ring_rig *rig, const char *yaml);
/* A valid order. */
struct wp_call_order ring_rig_order(void);

#endif
