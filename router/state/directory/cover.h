/* Who covers for a user or team, and who is off duty. It belongs to the state machine's thread. Times are
 * leader times. */
#ifndef WP_ROUTER_STATE_DIRECTORY_COVER_H
#define WP_ROUTER_STATE_DIRECTORY_COVER_H

#include "proto/address.h"
#include "router/state/machine.h"

struct wp_cover {
    uint64_t named_ms;             /* Somebody who took over the name later is not meant. */
    char address[WP_ADDRESS_SIZE]; /* Empty: nobody. */
    bool left;                     /* The user has been deactivated since. */
};

struct wp_covers {
    struct wp_cover standing; /* Named by an operator. */
    struct wp_cover chosen;   /* Named by the person, who is off duty unless its time is 0. */
    char address[WP_ADDRESS_SIZE];
    uint64_t off_duty_until_ms; /* 0: no end. */
};

/* Never somebody who has left. */
const struct wp_cover *wp_cover_in_effect(const struct wp_covers *covers);

/* A cover who is still named but has left, or "". */
const char *wp_cover_former(const struct wp_covers *covers);

/* The following are reads. What they return is borrowed until the next apply. */

/* Never NULL. */
const struct wp_covers *wp_machine_covers(const struct wp_machine *machine, const char *address);
/* What the user and colleagues see. */
Wp__Duty wp_machine_duty(const struct wp_machine *machine, const char *user);

/* The following are for the life of the machine. */

void wp_machine_covers_init(struct wp_machine *machine);
void wp_machine_covers_fini(struct wp_machine *machine);

/* The following are for apply. An int result is WP_OK or WP_E_NOMEM. */

/* These two leave a refusal in result->error. */
[[nodiscard]] int wp_covers_name(
    struct wp_machine *machine, const Wp__CommandCover *command, struct wp_result *result);
[[nodiscard]] int wp_covers_choose(
    struct wp_machine *machine, const Wp__CommandDuty *command, struct wp_result *result);
/* Whether somebody's time off duty has ended. It changes no replicated state, so a leader may ask at any
 * time. */
bool wp_covers_due(struct wp_machine *machine, uint64_t now_ms);
/* Puts those people on duty again. */
[[nodiscard]] int wp_covers_expire(struct wp_machine *machine);
/* Marks the user as gone wherever they were named as a cover up to `left_ms`. */
[[nodiscard]] int wp_covers_leaver_mark(struct wp_machine *machine, const char *user, uint64_t left_ms);
/* Undoes that wherever they were named after `since_ms`, and so not as an earlier holder of the name. */
[[nodiscard]] int wp_covers_leaver_unmark(struct wp_machine *machine, const char *user, uint64_t since_ms);
/* Removes the covers of a name that is given up. */
void wp_machine_covers_drop(struct wp_machine *machine, const char *address);

#endif
