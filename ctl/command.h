/* What every verb of wardpostctl gets and answers. Single-threaded. */
#ifndef WP_CTL_COMMAND_H
#define WP_CTL_COMMAND_H

#include <jansson.h>
#include <stdbool.h>

#include "ctl/api/locations.h"
#include "ctl/api/operator.h"
#include "ctl/api/playground.h"
#include "proto/address.h"

/* Exit statuses: X(name, number, meaning). Stable; --help prints them. */
#define CTL_EXIT_TABLE(X)                                                                                    \
    X(CTL_OK, 0, "success")                                                                                  \
    X(CTL_USAGE, 64, "invalid command line")                                                                 \
    X(CTL_REFUSED, 65, "request refused, or it conflicts with the current state")                            \
    X(CTL_NOT_FOUND, 66, "no such playground, node, user or device")                                         \
    X(CTL_UNAVAILABLE, 69, "a process is down, failed to start or is not responding")                        \
    X(CTL_IO, 74, "a file could not be read or written")                                                     \
    X(CTL_TEMPORARY, 75, "temporary failure; try again")

enum ctl_exit {
#define X(name, number, meaning) name = number,
    CTL_EXIT_TABLE(X)
#undef X
};

#define CTL_ENVIRONMENT_MAX 16u
#define CTL_WORDS_MAX 3u

struct ctl_arguments {
    const char *dir;
    const char *socket; /* of a router outside of a playground; NULL = the playground's */
    const char *ssh;    /* as typed; `socket` then has it after WP_SSH_PREFIX */
    bool json;          /* else a table for people */
    unsigned routers;
    unsigned gateways; /* 0 = not given */
    unsigned bridges;  /* 0 = not given */
    unsigned shards;
    unsigned reactors;  /* 0 = not given */
    unsigned port_base; /* 0 = free ports */
    unsigned timeout_s;
    bool allow_volatile;
    bool no_start;
    bool no_save;
    bool wait;
    const char *node;
    const char *endpoint;
    const char *key;
    const char *by;
    int signal;
    const char *environment[CTL_ENVIRONMENT_MAX]; /* NAME=VALUE */
    unsigned environment_count;
    const char *words[CTL_WORDS_MAX]; /* that follow the verb */
    const char *name;                 /* the first of them, or NULL */
    char *const *all_words;           /* of a verb that takes any number of them */
    unsigned word_count;
    const char *recipients; /* lists with commas; NULL = everybody, every lane */
    const char *senders;
    const char *lanes;
    unsigned per_minute; /* 0 = no limit */
    const char *from;    /* now, oldest; NULL = as the policy says */
    const char *ca;      /* folder of the authority; NULL = the playground's, or CTL_CA_DIR */
    const char *out;
    const char *cluster; /* id */
    const char *root;    /* file of the root key */
    const char *certificate;
    const char *next;  /* chain of a CA that the gateways will use */
    const char *web;   /* URL of the web app */
    const char *heads; /* file with signed heads */
    const char *encrypt_to, *secret_key; /* key files of a backup */
    unsigned keep;                       /* backups in a directory; 0 = all */
    const char *csr;   /* certificate signing request */
    const char *renew; /* older certificate */
    const char *display_name; /* This and the next two may be empty, which clears the field. */
    const char *title;
    const char *department;
    const char *phone;
    const char *encoding; /* of a CSV file; NULL = detect it */
    const char *leave_percent;
    bool literal, adopt, unlock, scheduled, rename;
    const char *valid; /* a duration */
    const char *user, *team, *sender, *state, *since, *until, *limit; /* filters for messages */
    const char *to;
    const char *reason;
    unsigned count; /* of messages to close; 0 = not confirmed */
    const char *warn; /* hours before a gap in a role's schedule */
    const char *zone, *handover, *date_order, *ignore; /* how to read a rota */
    const char *column, *shifts, *domains, *owner, *layout, *clock_change, *after_midnight;
    const char *accept; /* the feed whose doubtful change is confirmed */
    const char *after, *search; /* of a page of a list */
    const char *actor, *action, *object, *outcome; /* filters for the audit log */
    const char *listen, *url;                      /* of a shared console */
    const char *call, *text;                       /* ring targets */
    bool no_wait;
    bool check; /* answer as a monitoring plug-in */
    const char *audience; /* of the alarms that the check counts */
    bool csv;
    const char *archive; /* directory to report from, without a cluster */
    bool displace;
    bool prune;
    bool dry_run;
    bool qr;
    bool tls;
    bool yes;
    bool reuse;
    bool all;
    bool replace;
    bool shift, self_service;
    const char *device; /* that is replaced */
    const char *lost, *survivors, *journal; /* lists with commas */
    const char *backup, *config;
    bool apply, for_restore;
};

/* Options that not every verb takes, as a set. */
enum option_set {
    FOR_UP = 1 << 0,
    FOR_NODE = 1 << 1, /* needs --node */
    FOR_SIGNAL = 1 << 2,
    FOR_START = 1 << 3,  /* starts processes */
    FOR_SECRET = 1 << 4, /* gets a secret */
    FOR_ALL = 1 << 5,
    FOR_CLUSTER = 1 << 6,  /* asks a router */
    FOR_RELAY = 1ull << 55,
    FOR_WHICH = 1 << 7,    /* takes --node, need not */
    FOR_PATIENCE = 1 << 8, /* waits */
    FOR_DEVICE = 1 << 9,   /* makes a device */
    FOR_NODE_ADD = 1 << 13,
    FOR_WAIT = 1 << 10, /* may wait for what it began */
    FOR_KEY = 1 << 11,
    FOR_REPLACE = 1 << 12,
    FOR_CA = 1 << 14, /* uses an authority */
    FOR_CA_INIT = 1 << 15,
    FOR_CA_ROTATE = 1 << 16,
    FOR_CA_GATEWAYS = 1 << 17,
    FOR_ENROL = 1 << 18,
    FOR_WIPE = 1 << 19,
    FOR_LIMIT = 1 << 20, /* rules of an integration */
    FOR_HEADS = 1 << 21,
    FOR_CSR = 1 << 22,
    FOR_RELEASE = 1ull << 56, /* takes --all in place of its word */
    FOR_INSTALL = 1 << 23,
    FOR_PROFILE = 1 << 26,
    FOR_IMPORT = 1 << 27,
    FOR_CSV = 1ull << 61, /* reads a CSV file */
    FOR_SYNC = 1ull << 62,
    FOR_STAFF = 1ull << 60,
    FOR_CHECK = 1ull << 53,
    FOR_FORGET = 1ull << 49,
    FOR_LINKS = 1 << 28, /* makes enrolment links */
    FOR_SUCCESSOR = 1 << 30, /* may replace a device */
    FOR_REUSE = 1 << 29, /* may give a deactivated name to a new user */
    FOR_CA_PUBLISH = 1 << 25,
    FOR_MESSAGES = 1 << 24,
    FOR_CLOSE = 1ull << 45,
    FOR_ROLE = 1ull << 46,
    FOR_ASSIGN = 1ull << 47,
    FOR_ALIASES = 1ull << 48,
    FOR_ROTA = 1ull << 42,
    FOR_FEEDS = 1ull << 43,
    FOR_PAGE = 1ull << 33, /* lists a page at a time */
    FOR_USERS = 1ull << 34,
    FOR_AUDIT = 1ull << 35,
    FOR_CONSOLE = 1ull << 36,
    FOR_INVITE = 1ull << 37,
    FOR_RING_SET = 1ull << 38,
    FOR_RING_TEST = 1ull << 39,
    FOR_REPORT = 1ull << 59,
    FOR_SUPPORT = 1ull << 63,
    FOR_ARCHIVE = 1ull << 54,
    FOR_SECRET_KEY = 1ull << 40, /* reads a backup */
    FOR_BACKUP = 1ull << 41,
    FOR_EPOCH = 1ull << 50, /* restores or recovers */
    FOR_RECOVER = 1ull << 51,
    FOR_INIT = 1ull << 52,
    FOR_UPGRADE = 1ull << 31,
    FOR_POLICY = 1ull << 58,
    FOR_REMOVAL = 1ull << 57, /* can show its warnings alone */
};

#define CTL_WORDINGS_MAX 5u

/* What `audit show` and `audit search` call a request. The longest route that matches a record applies, and
 * a record without one keeps its method and path. "POST /v1/provision" and "POST /v1/gateway-list" must have
 * none, because release 0.2.0 gave them to programs under those names. */
struct ctl_wording {
    const char *route; /* Method and path. The names at the first two "*" are shown as the object. */
    const char *what;  /* A final blank appends the object's fourth name, or else its first member. */
};

/* Each file with verbs exports an array of these, ended by {0} and listed in verbs.c. */
struct ctl_verb {
    const char *words; /* one to three */
    const char *names; /* the words that it takes, "SHARD NODE", "TEAM USER..."; NULL = none */
    const char *help;
    const char *example;
    uint64_t options;
    int (*run)(const struct ctl_arguments *arguments); /* Prints its own output and returns an exit status. */
    bool console; /* The console's page may run the verb. Never set this if one of its words names a file. */
    struct ctl_wording audit[CTL_WORDINGS_MAX]; /* A route that several verbs use is in one of their rows. */
};

/* One column of a table: the key in each row's object and its heading. The last row of an array has key NULL.
 */
struct ctl_column {
    const char *key;
    const char *heading;
};

/* Prints `value` as JSON on stdout. */
void ctl_print_json(const json_t *value);
/* Prints `value` likewise and drops the reference to it. */
void ctl_print_json_new(json_t *value);
/* Prints an array of objects as an aligned table; "-" for null or a missing key. Arrays are listed with
 * spaces. */
void ctl_print_table(const json_t *rows, const struct ctl_column *columns);
/* A new array of the same objects, by the text at `key`. */
json_t *ctl_sorted(const json_t *rows, const char *key);
bool ctl_text_is(const json_t *object, const char *key, const char *text);
/* A member's text, or "" if there is none. */
const char *ctl_text_of(const json_t *object, const char *key);
/* Prints "wardpostctl: ..." on stderr and returns `status`. */
int ctl_fail(enum ctl_exit status, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The exit status that a WP_E_* code leads to. */
enum ctl_exit ctl_exit_of(int error);

/* Whether `name` may be a user's, or is USER/DEVICE, which is taken apart. CTL_OK, or CTL_USAGE and printed.
 */
int ctl_user_check(const char *name);
int ctl_device_check(
    const char *name, char ret_user[WP_NAME_SIZE_MAX + 1], char ret_device[WP_NAME_SIZE_MAX + 1]);

/* Adds the user, or with --reuse gives it the name of a deactivated one. CTL_OK, or an exit status and
 * printed. `exists_fine`: without --reuse, an active user of that name is no error. */
int ctl_user_create(const struct ctl_arguments *arguments, bool exists_fine);

/* The folder of the authority that the command line means; may be `room`. */
const char *ctl_ca_dir(const struct ctl_arguments *arguments, char *room, size_t room_size);

#endif
