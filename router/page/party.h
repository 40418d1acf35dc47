/* The parties of a page on one shard are the recipients, later members, covers and readers.
 *
 * 1. Only replaying steps changes the tables, so loading the steps again gives the same tables.
 * 2. Contacts are in the order in which they were made, which is the order of the parties' receipts. */
#ifndef WP_ROUTER_PAGE_PARTY_H
#define WP_ROUTER_PAGE_PARTY_H

#include "router/page/step.h"

enum wp_party_contact_kind : uint8_t {
    WP_CONTACT_RECIPIENT,    /* The party's turn began with a copy of the message. */
    WP_CONTACT_ADDED,        /* The party's turn began as a cover or a new member. */
    WP_CONTACT_COVER_NOTICE, /* A cover's notice was queued for the party. */
    WP_CONTACT_NOTICE,       /* A notice was queued in place of the party's copy. */
    WP_CONTACT_RESEND,       /* The sender was asked to resend the text to the party. */
    WP_CONTACT_READER,       /* The party had the text of an earlier page. A cover's notice follows. */
    WP_CONTACT_FORWARD,      /* A reader forwarded the page. An undone forward has the standing OUT. */
};

/* The standing says whether a turn or a forward still counts. */
enum wp_standing : uint8_t {
    WP_STANDING_IN,
    WP_STANDING_REFUSED, /* Nothing could be queued for them, so far. */
    WP_STANDING_OUT,     /* The party has declined or left, or the copy has expired. This is final. */
};

/* What a status says of a person's own part. The numbers are sent between shards. */
enum wp_page_work : uint8_t {
    WP_WORK_UNKNOWN,
    WP_WORK_NONE,
    WP_WORK_OPEN,
    WP_WORK_TAKEN,
    WP_WORK_CORRECTED, /* From feature level 7: the person has taken a STAT, and has to open its correction.
                        */
    WP_WORK_KINDS
};

/* One occasion on which the page turned to a party. */
struct wp_party_contact {
    uint64_t time_ms;
    const char *by;    /* The forwarder, if the contact is a forward. Interned. */
    uint32_t party;    /* An index into wp_parties.items. */
    uint32_t previous; /* The number, from 1, of the party's previous contact; 0: none. */
    enum wp_party_contact_kind kind;
    enum wp_standing standing; /* For a turn or a forward. */
    uint8_t round;
};

struct wp_party {
    const char *name;      /* Interned. */
    uint64_t refused_ms;   /* When the party's copy was last refused. */
    int refusal;           /* The reason for the last refusal; WP_OK: none. */
    uint32_t last_contact; /* The contact's number, from 1; 0: none. */
    bool removed, expired; /* These flags stay set in later turns. */
    bool declined, acknowledged_notice;
    bool acknowledged;                /* The party has seen the text and acknowledged this page. */
    bool is_awaited;                  /* The page stays open until this owner has the text. */
    bool is_opener;                   /* As an owner, the party has only opened an earlier page. */
    bool has_opened, is_assumed_open; /* A device has reported the opening, or a delivery counts as one. */
    bool has_opened_in_turn;
    bool has_earlier_report; /* The party is a reader because of an earlier report, and not a replacement. */
    bool is_kept_for;        /* A notice has waited for the party's next device (holder.c). */
    uint8_t wanted_round;
    enum wp_presence presence; /* This and the next two are from the last WP_STEP_PRESENCE. */
    enum wp_page_work work;
    uint64_t presence_ms;
    uint64_t correction_ms; /* Since when a STAT's correction has been ringing them; 0: none is. */
    uint64_t wanted_ms;     /* When the text was last requested for them, in `wanted_round`; 0: never. */
    uint64_t owner_ms;      /* Since when they have been an owner; 0: they are none. */
};

/* Whether the party has given up the present turn and every later turn. */
static inline bool wp_party_has_passed(const struct wp_party *party)
{
    return party->declined || party->acknowledged_notice;
}

/* When a party's device last got something; 0: never. A replacement may have the name of a lost device, so
 * compare these with the time at which the device was created. */
struct wp_party_device {
    const char *person, *name; /* Interned. */
    uint64_t text_ms, notice_ms, cover_notice_ms, released_ms;
};

struct wp_parties {
    struct wp_party *items;
    struct wp_party_contact *contacts;
    struct wp_party_device *devices;
    uint32_t count, capacity;
    uint32_t contact_count, contact_capacity;
    uint32_t device_count, device_capacity;
    uint32_t owner_count;  /* Grows whenever somebody becomes an owner or opens the page. */
    uint32_t resends_from; /* The contacts from this index on are newer than the last end of a wait. */
};

static inline const struct wp_party *wp_party_of(
    const struct wp_parties *parties, const struct wp_party_contact *contact)
{
    return &parties->items[contact->party];
}

static inline bool wp_party_contact_is_turn(const struct wp_party_contact *contact)
{
    return contact->kind == WP_CONTACT_RECIPIENT || contact->kind == WP_CONTACT_ADDED;
}

/* Applies a recorded step to the parties and their contacts. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_parties_replay(struct wp_parties *parties, const struct wp_step *step);
/* Applies a recorded step to the devices, which only pages that follow people need. */
[[nodiscard]] int wp_party_devices_replay(struct wp_parties *parties, const struct wp_step *step);
void wp_parties_fini(struct wp_parties *parties);

/* What the following return is valid until the next step. */

/* Never NULL. A stranger has no contacts and no flags. */
const struct wp_party *wp_party_find(const struct wp_parties *parties, const char *person);
/* Never NULL. A device that has got nothing has no times. */
const struct wp_party_device *wp_party_device_find(
    const struct wp_parties *parties, const char *person, const char *device);
/* The first owner who is awaited, or NULL. */
const char *wp_party_owner_awaited(const struct wp_parties *parties);
/* Whether a key part was released to any of the person's devices. */
bool wp_party_has_release(const struct wp_parties *parties, const char *person);
/* The person's last contact of this kind, or NULL. */
const struct wp_party_contact *wp_party_contact_find(
    const struct wp_parties *parties, const char *person, enum wp_party_contact_kind kind);
/* A forward to the person that stands, by `by` or with NULL by anybody; or NULL. */
const struct wp_party_contact *wp_party_forward_find(
    const struct wp_parties *parties, const char *person, const char *by);
/* Whether the person has ever had a turn. */
bool wp_party_had_turn(const struct wp_parties *parties, const char *person);
/* The person's last turn that is not over, or NULL. */
const struct wp_party_contact *wp_party_turn_find(const struct wp_parties *parties, const char *person);
/* Whether the page still waits for the sender to resend the text to the person. */
bool wp_party_awaits_resend(const struct wp_parties *parties, const char *person);
/* Whether the contact queued something that the party has yet to answer. */
bool wp_party_contact_awaits_answer(const struct wp_parties *parties, const struct wp_party_contact *contact);

#endif
