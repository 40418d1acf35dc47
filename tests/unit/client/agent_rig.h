/* A cluster in one process for tests of the agent's core: users with devices, mailboxes, keys, receipts,
 * the rules of docs/developer/device.md and the homes of rig_home.h, at the current feature level. Devices
 * can be cut off or killed between any two things that they say. Time stands still unless a test moves it. */
#ifndef WP_TESTS_AGENT_RIG_H
#define WP_TESTS_AGENT_RIG_H

#include "client/core/dispatcher.h"
#include "client/core/requests/requests.h"
#include "client/device/identity.h"

#define RIG_DEVICES_MAX 12u
#define RIG_NOBODIES_MAX 1000u
#define RIG_PASS 1        /* The rig answers by itself. */
#define RIG_SILENT 2      /* Nobody answers. */
#define RIG_TEAM "nurses" /* everybody is in it but `outsider` */

struct rig_event {
    struct wp_connection_event event;
    uint8_t *bytes; /* what its slices show */
    char team[WP_NAME_SIZE_MAX + 1];
    struct rig_event *next;
};

/* A message or receipt that a device has to acknowledge. */
struct rig_delivery {
    struct rig_event *event;
    bool done;
    bool sent;
    bool has_link_receipt; /* It is a link, whose writer learns of its delivery. */
};

struct rig_device {
    struct rig *rig;
    char folder[64];
    struct wp_identity identity;
    struct wp_device_keys keys;
    uint8_t store_key[WP_STORE_KEY_SIZE];
    struct wp_core *core;
    bool up, gone;
    bool locked;                     /* Only device lists say so. */
    struct rig_event *first, **last; /* on their way to the device */
    struct rig_delivery *box;
    size_t box_size;
    Wp__Chain *chain;
    uint64_t key_id;
    struct wp_buffer prekey;
    Wp__OneTimeKey one_time[400];
    size_t one_time_next, one_time_count;
    uint8_t one_time_keys[400][WP_KEY_SIZE];
    int say_left;   /* killed when it said so much more; -1: never */
    json_t *events; /* what it told those who watch */
    unsigned publishes;
    uint64_t lag_ms; /* Its clock is so far behind the cluster's. */
};

struct rig {
    uint64_t now_ms;
    uint64_t epoch; /* Told to devices that connect. */
    struct wp_sign_key root, issuer;
    struct wp_buffer issuer_packed;
    struct wp_arena arena;
    struct rig_device devices[RIG_DEVICES_MAX];
    unsigned count;
    struct {
        char sender[2 * (WP_NAME_SIZE_MAX + 1)]; /* and up to which member of a team it was */
        uint8_t id[WP_UUID_SIZE];
    } accepted[20000];
    size_t accepted_count;
    int refuse_with;         /* the next submit is refused so */
    unsigned refuse_after;   /* or the one after so many others */
    unsigned asks_refused;   /* so many questions are not taken by the connection */
    int ask_error;           /* The answer to every question. */
    const char *integration; /* a user of whom the cluster says so: plain bodies are for it alone */
    char plain[100];         /* the last one */
    unsigned parts_max;      /* devices that a letter is sealed for at a time; 0: as many as may be */
    const char *reused;      /* a name that passed to a new user, */
    uint64_t reused_ms;      /* and when */
    const char *outsider;    /* a user who is not in the team */
    unsigned nobodies;       /* members of the team that are no users: "x000", "x001" ... */
    char nobody[RIG_NOBODIES_MAX][16];
    bool nobodies_silent;           /* their shard has no leader: questions about them are not answered */
    const char *folders;            /* where homes of new devices are */
    const Wp__Directory *directory; /* The answer to every search; NULL: `not-found`. */
    int acknowledge_error;          /* The answer to the RPC `acknowledge`. */
    unsigned acknowledged_count;    /* How many succeeded; the last one follows. */
    uint8_t acknowledged_id[WP_UUID_SIZE];
    char acknowledged_sender[WP_NAME_SIZE_MAX + 1];
    int team_error;                /* The answer to the RPC `team`. */
    int decline_error;             /* The answer to the RPC `decline`. */
    unsigned declined_count;       /* How many succeeded. */
    uint32_t keep_days;            /* Told with the prekeys. */
    bool unreachable;              /* Every PUBACK has that warning. */
    uint8_t resends[WP_UUID_SIZE]; /* The last `wp-resends`. */
    /* Sees each question first. It returns the answer's error, RIG_SILENT or RIG_PASS. May be NULL. */
    int (*answer)(struct rig *rig, const char *method, struct wp_slice question, struct wp_buffer *out);
    /* Sees each accepted message that is sealed. May be NULL. */
    void (*accept)(
        struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed);
    /* If set, the team is a group: the test answers the RPCs `group`, `team` and `directory`. */
    int (*group_answer)(
        struct rig_device *device, const char *method, struct wp_slice question, struct wp_buffer *out);
    bool (*is_member)(const char *user);
    unsigned recalled_count; /* RPCs `recall` that were answered. */
    struct rig_page *pages;  /* Of rig_home.c, newest first. */
    bool keeps_no_pages;     /* Homes answer `not-found`, so pages go on by letters between devices. */
    uint32_t page_level; /* PageStatus.level of new pages. */
    bool leader_changed;     /* So no recalled message can be called undelivered. */
};

struct rig *rig_create(void);
void rig_destroy(struct rig *rig);
/* A new device with its core, connected. */
struct rig_device *rig_add(struct rig *rig, const char *user, const char *name);
/* The cluster forgets it. */
void rig_remove(struct rig_device *device);
/* Delivers and commits until nobody has anything to say; restarts who was killed. */
void rig_run(struct rig *rig);
/* One event for one device, without a commit; and the same with one. */
void rig_take(struct rig_device *device);
bool rig_step(struct rig_device *device);
void rig_up(struct rig_device *device);
void rig_down(struct rig_device *device);
/* The process ends without a word and starts again. */
void rig_kill(struct rig_device *device);
/* The same without a connection, so that the device has to estimate the time. */
void rig_restart_offline(struct rig_device *device);
/* A new connection leaves its clock `lag_ms` behind. What is queued has no answer yet. */
void rig_reconnect(struct rig_device *device, uint64_t lag_ms);

/* The cluster tells all devices of a sender what became of a message. */
void rig_receipt(struct rig *rig, const char *sender, const uint8_t *id, const char *state,
    const char *person, const char *error);

/* Delivers a message or notice from the cluster itself, and runs. The device must be up. */
void rig_deliver(struct rig_device *device, struct wp_connection_event *event);
/* The same without running, also for a device that is down. */
void rig_queue(struct rig_device *device, struct wp_connection_event *event);

/* Requests; the answer lives until the next one of any device. */
json_t *rig_ask(struct rig_device *device, json_t *request, int *ret_error);
void rig_send(struct rig_device *device, const char *to, const char *text);
/* "state text|state text|..." of a chat, oldest first. */
const char *rig_chat(struct rig_device *device, const char *chat);
/* Whether it ever told its person that a message did not come. */
bool rig_missed(const struct rig_device *device);
/* Locks the store's key with a PIN (NULL: none) and the identity's share, and unlocks it. */
void rig_seal(struct wp_identity *identity, const char *pin, const uint8_t key[WP_STORE_KEY_SIZE]);
int rig_unseal(const struct wp_identity *identity, const char *pin, uint8_t ret_key[WP_STORE_KEY_SIZE]);
/* Removes a home and its files. */
void rig_folder_remove(const char *path);
/* Whether any file of the home has these bytes. */
bool rig_home_has(const struct rig_device *device, const char *bytes);

#endif
