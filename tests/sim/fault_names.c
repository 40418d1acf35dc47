/* One table names every fault and every set of faults. Parsing, printing and the help all read that table. */
#include "tests/sim/fault_names.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tests/sim/faults.h"

#define PAGING_WITHOUT_RINGS (SIM_FAULT_RECALL | SIM_FAULT_REPEATS | SIM_FAULT_ROLES | SIM_FAULT_GROUPS)

struct fault_name {
    const char *name;
    uint32_t kinds;
    const char *help;
};

/* A printed list uses the first rows that fit, so a set must precede its subsets and its faults. */
static const struct fault_name names[] = {
    {"none", 0, "no faults"},
    {"default", SIM_FAULT_EVERY, "all faults from kill to teams"},
    {"paging", PAGING_WITHOUT_RINGS | SIM_FAULT_RINGS, "recall, repeats, roles, groups and rings"},
    {"paging-no-rings", PAGING_WITHOUT_RINGS, "recall, repeats, roles and groups"},
    {"kill", SIM_FAULT_KILL, "a router or gateway crashes and restarts"},
    {"kill-all", SIM_FAULT_KILL_ALL, "all routers crash at once"},
    {"pause", SIM_FAULT_PAUSE, "a process is paused"},
    {"cut", SIM_FAULT_CUT, "the network is partitioned"},
    {"slow", SIM_FAULT_SLOW, "links and disks are slow"},
    {"disk", SIM_FAULT_DISK, "syncs fail, and disks fill up, flip bits or are erased"},
    {"clock-skew", SIM_FAULT_CLOCK, "the clock of one process is wrong"},
    {"transfer", SIM_FAULT_TRANSFER, "the operator transfers leaderships"},
    {"routers", SIM_FAULT_ROUTERS, "routers are added, drained, removed and replaced"},
    {"teams", SIM_FAULT_TEAMS, "teams and devices change"},
    {"rollback", SIM_FAULT_ROLL_BACK, "with disk: a disk may be rolled back to an earlier state"},
    {"disaster", SIM_FAULT_DISASTER, "first a majority is lost, and the cluster is recovered"},
    {"allocations", SIM_FAULT_ALLOCATIONS, "a malloc fails while a replica applies an entry"},
    {"narrow", SIM_FAULT_NARROW, "links to gateways take one delivery at a time"},
    {"recall", SIM_FAULT_RECALL, "senders recall messages, and cancel and replace pages"},
    {"repeats", SIM_FAULT_REPEATS, "a hospital system repeats its pages at two bridges"},
    {"roles", SIM_FAULT_ROLES, "the ward has on-call roles"},
    {"groups", SIM_FAULT_GROUPS, "people start and change groups"},
    {"clock-steps", SIM_FAULT_TIME, "all clocks are stepped, and the operator sets the time"},
    {"rings", SIM_FAULT_RINGS, "two bridges ring people about their STAT messages"},
    {"history", SIM_FAULT_HISTORY, "a person has history and shift devices"},
    {"phones", SIM_FAULT_PHONES, "real phones play a ward's day, in place of every other scenario"},
};

#define NAME_COUNT (sizeof names / sizeof names[0])

/* Reads the first `length` characters of `item`, which a comma or the end of the text follows. */
static bool item_parse(const char *item, size_t length, uint32_t *ret_kinds)
{
    for (size_t i = 0; i < NAME_COUNT; i++) {
        if (strlen(names[i].name) == length && memcmp(names[i].name, item, length) == 0) {
            *ret_kinds = names[i].kinds;
            return true;
        }
    }
    if (length == 0 || strspn(item, "0123456789") != length) {
        return false;
    }
    unsigned long long number = strtoull(item, NULL, 10); /* An overflow gives ULLONG_MAX. */
    if (number > UINT32_MAX) {
        return false;
    }
    *ret_kinds = (uint32_t)number;
    return true;
}

static void item_refuse(const char *item, size_t length, FILE *errors)
{
    if (length == 0) {
        (void)fputs("wardpost-sim: --faults has an empty name.", errors);
    } else {
        (void)fprintf(errors, "wardpost-sim: unknown fault \"%.*s\".", (int)length, item);
    }
    (void)fputs(" Separate any of these with commas:\n", errors);
    sim_fault_names_help(errors);
}

bool sim_fault_names_parse(const char *list, FILE *errors, uint32_t *ret_kinds)
{
    uint32_t kinds = 0;
    const char *item = list;
    for (;;) {
        size_t length = strcspn(item, ",");
        uint32_t item_kinds;
        if (!item_parse(item, length, &item_kinds)) {
            item_refuse(item, length, errors);
            return false;
        }
        kinds |= item_kinds;
        if (item[length] == '\0') {
            *ret_kinds = kinds;
            return true;
        }
        item += length + 1;
    }
}

void sim_fault_names_print(uint32_t kinds, FILE *out)
{
    if (kinds == 0) {
        (void)fputs("none", out);
        return;
    }
    const char *separator = "";
    uint32_t left = kinds;
    for (size_t i = 0; i < NAME_COUNT; i++) {
        if (names[i].kinds != 0 && (left & names[i].kinds) == names[i].kinds) {
            (void)fprintf(out, "%s%s", separator, names[i].name);
            separator = ",";
            left &= ~names[i].kinds;
        }
    }
    if (left != 0) {
        (void)fprintf(out, "%s%" PRIu32, separator, left);
    }
}

void sim_fault_names_help(FILE *out)
{
    for (size_t i = 0; i < NAME_COUNT; i++) {
        (void)fprintf(out, "  %-15s  %s\n", names[i].name, names[i].help);
    }
}
