/* A rig whose cluster knows a role and covers. It accepts a message and keeps its held parts; each test
 * releases them by hand.
 *
 * Ann writes. Bob holds the role "cardio", whose one step is Cat. Cat also covers for Bob, and is not in the
 * team. */
#ifndef WP_TESTS_PAGE_RIG_H
#define WP_TESTS_PAGE_RIG_H

#include "tests/unit/client/agent_fixture.h"

struct page_cluster {
    const char *holder;
    const char *last_resort;
    const char *fallback;
    const char *silent; /* Questions about this address or user get no answer. */
    int error;          /* Of every plan. */
    unsigned plans;     /* How many were asked for. */
    bool opened;        /* Of the last acknowledgement. */
    unsigned accepted;  /* Messages that are not quiet. The last one follows. */
    Wp__Sealed *sealed;
    uint8_t id[WP_UUID_SIZE];
    char to[WP_ADDRESS_SIZE];
    bool to_team;
    Wp__Lane lane;
    const char *notice;       /* The kind of notice below STAT. */
    bool automated;           /* A gateway has encrypted what is released. */
    const Wp__Letter *letter; /* With `automated`, what it has encrypted; NULL: the text "automated". */
    bool unreached;           /* Of the notice about a STAT. */
    const char *missed;       /* Of any notice. */
    int close_error;
    char closed[200]; /* The addresses of the RPCs `close`. */
    unsigned accepted_at_close;
    char forwarded[200]; /* The people of the RPCs `forward`, with "-" before those that undo one. */
};

extern struct page_cluster cluster;
extern struct rig_device *ann, *bob, *cat;

/* For cmocka. */
int page_setup(void **state);
int page_teardown(void **state);

/* The rig's hook that makes a message of Ann's her last one. */
void page_accept(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed);
/* Tells Ann something about her last message. */
void page_tell(const char *topic, const char *name, const char *value);
/* The notice about Ann's last message, with that message and the held part number `part` unless that is -1.
 */
void page_release(struct rig_device *device, int part, const char *reason);

#endif
