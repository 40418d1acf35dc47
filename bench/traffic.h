/* Who sends what to whom. Pure.
 *
 * In the scenario `hospital`, the receivers are also the senders. Receiver 2p is the phone of person p and
 * receiver 2p + 1 the workstation. Every ten consecutive people form a team, whatever the size of the
 * hospital, so that the work for each person stays the same. */
#ifndef WP_BENCH_TRAFFIC_H
#define WP_BENCH_TRAFFIC_H

#include "base/prng.h"
#include "bench/identity.h"

#define WP_HOSPITAL_DEVICES 2u
#define WP_HOSPITAL_TEAM_DEVICES 20u

struct wp_load_config;

enum wp_traffic_kind {
    WP_TRAFFIC_DIRECT,
    WP_TRAFFIC_TEAM,
    WP_TRAFFIC_PHOTO, /* To one person. */
    WP_TRAFFIC_COPY,  /* For the sender's other device. */
    WP_TRAFFIC_READ,  /* A read receipt. */
    WP_TRAFFIC_KINDS
};

/* Devices numbered as for wp_traffic_device. */
struct wp_traffic_range {
    uint32_t first, count;
};

struct wp_traffic_message {
    enum wp_traffic_kind kind;
    Wp__Lane lane;
    bool photo;
    uint32_t address;           /* For the checker; see wp_traffic_members. */
    struct wp_traffic_range to; /* It may include the sender. */
    uint8_t id[WP_UUID_SIZE];
    uint8_t about[WP_UUID_SIZE]; /* The message that a copy or read receipt refers to. */
};

static inline bool wp_traffic_is_quiet(enum wp_traffic_kind kind)
{
    return kind >= WP_TRAFFIC_COPY;
}

static inline bool wp_traffic_is_phone(uint32_t receiver)
{
    return receiver % WP_HOSPITAL_DEVICES == 0;
}

/* Receivers come first, then senders, which is also the order of their names. */
const struct wp_bench_identity *wp_traffic_device(const struct wp_load_config *config, uint32_t index);

/* Draws a message, without its id. `sender` is a receiver, and matters only in a hospital. */
struct wp_traffic_message wp_traffic_draw(
    const struct wp_load_config *config, struct wp_prng *prng, uint32_t sender);

/* A routine message to one person of a hospital. */
struct wp_traffic_message wp_traffic_to_person(enum wp_traffic_kind kind, uint32_t person);

/* Finds the person of a hospital with this username. */
bool wp_traffic_person_find(const struct wp_load_config *config, struct wp_slice user, uint32_t *ret_person);

/* The devices and the name of the hospital team that `receiver` belongs to. */
struct wp_traffic_range wp_traffic_team(uint32_t receiver_count, uint32_t receiver);
void wp_traffic_team_name(const char *prefix, uint32_t receiver, char ret_name[WP_NAME_SIZE_MAX + 1]);

/* The name of the user or team that the message is published to. */
void wp_traffic_recipient(const struct wp_load_config *config, const struct wp_traffic_message *message,
    char ret_name[WP_NAME_SIZE_MAX + 1]);

/* Calls `member` for each address and each receiver that must get what is sent there. */
void wp_traffic_members(const struct wp_load_config *config,
    void (*member)(void *context, uint32_t address, uint32_t receiver), void *context);

#endif
