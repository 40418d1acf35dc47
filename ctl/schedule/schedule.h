/* The shifts that a rota holds, whatever its format. Times are Unix seconds, and intervals are half open. */
#ifndef WP_CTL_SCHEDULE_SCHEDULE_H
#define WP_CTL_SCHEDULE_SCHEDULE_H

#include "ctl/csv/reader.h"
#include "ctl/schedule/hours.h"
#include "ctl/schedule/zone.h"
#include "proto/profile.h"

/* An older entry is ignored. Otherwise one wrong year in next month's rota would erase this month's. */
#define CTL_RECENT_S (31 * CTL_DAY_S)
#define CTL_SOON_S (7 * CTL_DAY_S) /* A feed's faulty entry raises an alarm this long ahead. */
#define CTL_HANDOVER_OVERLAP_S (2 * INT64_C(3600)) /* Consecutive shifts may share this much. */
#define CTL_USUAL_HANDOVER_S (8 * 3600)            /* Assumed only for entries that give no shift. */

/* Which offset from UTC a table's time has if it occurs twice or never. */
enum ctl_clock_change { CTL_CLOCK_CHANGE_ASK, CTL_CLOCK_CHANGE_BEFORE, CTL_CLOCK_CHANGE_AFTER };

/* On which date hours such as 00:00-08:00 are: the one that they are written under, or the next. */
enum ctl_after_midnight { CTL_AFTER_MIDNIGHT_OPEN, CTL_AFTER_MIDNIGHT_SAME_DAY, CTL_AFTER_MIDNIGHT_NEXT_DAY };

/* The state of midnight.h. A reader sets only the first member. */
struct ctl_midnight {
    bool has_all_entries; /* Any problem is about how entries overlap, which moving them may change. */
    bool moves_nights, moves_days;      /* By --handover alone. */
    struct ctl_midnight_survey *survey; /* Only during the first reading. */
};

/* Of shifts with equal hours, that with the later origin holds. An exception replaces one occurrence. */
enum ctl_origin { CTL_ORIGIN_SERIES = -2, CTL_ORIGIN_EXCEPTION, CTL_ORIGIN_SINGLE };

struct ctl_interval {
    int64_t from_s, until_s;
    unsigned line;
    enum ctl_origin origin;
};

struct ctl_shift {
    int64_t from_s, until_s;
    int64_t start_s, end_s;                 /* The same before they are cut to the time of interest. */
    int64_t written_start_s, written_end_s; /* Of a whole day that midnight.h has moved, or else 0. */
    unsigned line;
    enum ctl_origin origin;
    int64_t created_s;                      /* Of an event; 0 if that is unknown. */
    bool is_date;                           /* An event without times. */
    bool is_dismissed;                      /* A row that --shifts declares to be off. */
    bool is_all_day, is_night;              /* The latter: all day, with a word like "night". */
    char part[32];                          /* The words like "day" or "night" of an all-day entry. */
    char person[WP_PROFILE_TEXT_MAX + 1];   /* As written, until people.h makes it a username. */
    char attendee[WP_PROFILE_TEXT_MAX + 1]; /* Of a calendar's event that has exactly one. */
    char note[WP_PROFILE_TEXT_MAX + 1];     /* If the entry has one that speaks of a swap. */
};

/* Set the first group of members and `remarks.literal`, and zero the rest. */
struct ctl_schedule {
    int64_t from_s, until_s; /* Only this time is of interest. An `until_s` of 0 sets no limit. */
    struct ctl_zone zone;    /* Of times that name none. */
    int handover_s;          /* The time of day at which an all-day entry begins; negative: unknown. */
    unsigned date_orders;    /* Those of moment.h that are allowed. */
    enum ctl_clock_change clock_change;
    enum ctl_after_midnight after_midnight;
    struct ctl_named_hours hours;
    const char *layout;           /* Valid statements (meaning.h), or NULL. */
    const char *role, *role_name; /* They select rows or columns of a table for several roles. NULL: all. */
    const char *column;           /* What the table calls the role, or NULL. */
    char ignored[CTL_KEY_SIZE];   /* The words of --ignore. */
    const char *domains;          /* Of the hospital's mail addresses, or NULL. */
    const char *owner;            /* Of a personal calendar, or NULL. */
    json_t *users;                /* Borrowed rows of `user list`, by username. NULL: there is no cluster. */
    const json_t *stored;         /* The role's present shifts, borrowed. */
    bool is_feed;     /* Nobody is there to correct it, so entries that name nobody are skipped. */
    const char *feed; /* The name that --accept takes for this feed; NULL if it was given. */

    struct ctl_csv remarks; /* Problems and warnings, also of a calendar. */
    struct ctl_midnight midnight;
    json_t *question;      /* The first one that has answers (advice.h). */
    json_t *columns;       /* How those of a table were read. */
    json_t *users_by_name; /* An index that people.c builds. */
    bool has_outsider;     /* An attendee's address fits a user, but their name does not. */
    bool is_calendar;
    bool is_in_doubt;  /* A feed's entry may change who is on call, so the run must fail. */
    bool is_aside;     /* The current entry is like "Team lunch", and adds nothing to the covered time. */
    int64_t skipped_s; /* The length of the shifts that name nobody. */
    struct ctl_shift *shifts;
    uint32_t count, capacity;
    struct ctl_shift
        entry; /* The current entry's `origin`, `created_s`, `is_date`, `note` and written times. */
    struct ctl_shift *skipped; /* Leave, and entries that name no holder. */
    uint32_t skipped_count, skipped_capacity;
    struct ctl_interval *intervals; /* Of all shifts, including recent ones and excluded occurrences. */
    uint32_t interval_count, interval_capacity;
    bool covers;
    int64_t first_s, last_s; /* The time that the rota covers, with its vacant and cancelled entries. */
};

/* Returns false after asking about ambiguous hours. Replaces those that --shifts explains. */
bool ctl_schedule_hours_check(struct ctl_schedule *schedule, struct ctl_range *hours, bool is_24_hour);
/* Notes that the rota covers this time, with or without a holder. */
void ctl_schedule_cover(struct ctl_schedule *schedule, int64_t from_s, int64_t until_s);
/* Also adds a shift for the current line, if it is of interest. */
void ctl_schedule_add(
    struct ctl_schedule *schedule, int64_t from_s, int64_t until_s, const char *person, const char *attendee);

/* Adds to `intervals` a shift of the current line, or an occurrence that is excluded. */
void ctl_schedule_interval_add(struct ctl_schedule *schedule, int64_t from_s, int64_t until_s);
/* Adds an entry to `skipped`, if it is of interest. */
void ctl_schedule_skip(struct ctl_schedule *schedule, const struct ctl_shift *entry);
/* Reports that an entry leaves the holder uncertain, and takes `sentence`. That refuses a file. A feed is
 * still imported, because its previous version is no better, but the run fails once the entry is near. */
void ctl_schedule_conflict(struct ctl_schedule *schedule, const struct ctl_shift *entry, json_t *sentence);
/* Returns the shifts as a new array, in the form of POST /v1/roles/R/shifts. */
json_t *ctl_schedule_pack(const struct ctl_schedule *schedule);

void ctl_shifts_sort(struct ctl_shift *shifts, uint32_t count);
/* Sorts the shifts so that the last of those that overlap holds, and cuts them, `first_s` and `last_s` to the
 * time of interest. Having no shift is a problem, except in a personal calendar. */
void ctl_schedule_end(struct ctl_schedule *schedule);
/* Then refuses all-day entries for days and for nights that overlap, of which one would hide the other. */
void ctl_schedule_check(struct ctl_schedule *schedule);

/* Prints the remarks under `name`, unless that is NULL, and frees everything. CTL_OK or CTL_REFUSED. */
[[nodiscard]] int ctl_schedule_free(struct ctl_schedule *schedule, const char *name);

#endif
