/* The ward's senders and nurses write messages that name a page. Whoever has the page must get each of them
 * or a notice of it, nobody else may, and a follow-up must be opened or warn its writer (I48). */
#ifndef WP_SIM_LINKS_H
#define WP_SIM_LINKS_H

#include "tests/sim/pages.h"

#define SIM_LINKS_BROUGHT_MAX 4U

void sim_links_begin(void);
/* The nurse replies to the page. */
void sim_links_write(struct sim_page *page, int place);
/* One turn of the writers' phones. With `calm`, nothing new begins. */
void sim_links_step(bool calm);
/* After each entry that a replica has applied. */
void sim_links_look(const struct wp_machine *machine);

/* A forwarder passes on messages of the page that she has. Returns the number of their IDs. */
size_t sim_links_bring(const struct sim_page *page, int forwarder, int reader,
    ProtobufCBinaryData ret_ids[SIM_LINKS_BROUGHT_MAX]);
/* If the message is a follow-up, returns the record of the person's report of opening it; otherwise NULL. */
struct sim_act *sim_links_opening(const uint8_t *id, int place, const struct sim_page **ret_page);

/* The message, or a notice of it, enters the person's mailbox. */
void sim_links_queued(const uint8_t *id, int place);
/* The home says that the message is unopened, at this elapsed time. It may be somebody else's. */
void sim_links_warned(const uint8_t *id, uint64_t now_ms);
/* Returns NULL, or what is still awaited. */
const char *sim_links_unfinished(void);

#endif
