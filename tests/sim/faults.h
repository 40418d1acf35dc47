/* What goes wrong and what changes in a run, drawn from its seed: crashes at any effect, power loss, pauses,
 * cut and slow links, slow and failing disks, emptied and rolled-back ones, skewed clocks. Never so much at
 * once that a promise would not hold: a majority keeps its disks. */
#ifndef WP_SIM_FAULTS_H
#define WP_SIM_FAULTS_H

#include <stdbool.h>
#include <stdint.h>

enum sim_fault {
    SIM_FAULT_KILL = 1,     /* a process dies between or within events, and comes back */
    SIM_FAULT_KILL_ALL = 2, /* all routers at once */
    SIM_FAULT_PAUSE = 4,
    SIM_FAULT_CUT = 8,   /* partitions: isolated, one-way, pairs, flapping */
    SIM_FAULT_SLOW = 16, /* slow links and disks */
    SIM_FAULT_DISK = 32, /* failing syncs, no space, turned bits, emptied and rolled-back disks */
    SIM_FAULT_CLOCK = 64,
    SIM_FAULT_TRANSFER = 128, /* the operator hands leaderships over */
    SIM_FAULT_ROUTERS = 256,  /* routers are added, drained, removed, replaced, shards moved (operator.h) */
    SIM_FAULT_TEAMS = 512,    /* members come and go */
    SIM_FAULT_EVERY = 1023,
    SIM_FAULT_ROLL_BACK = 1024, /* a disk as it was: noticed only by those who know better (docs/developer/cluster.md) */
    SIM_FAULT_DISASTER = 2048,  /* First, a majority is lost and the cluster is recovered (disaster.h). */
    SIM_FAULT_ALLOCATIONS = 134217728, /* A malloc fails while an entry is applied (allocations.h). */
    SIM_FAULT_NARROW = 16384,   /* Links to gateways are narrow and slow (fairness.h). */
    SIM_FAULT_RECALL = 131072,  /* Senders take messages back (recall.h). */
    SIM_FAULT_REPEATS = 262144, /* A hospital system repeats its pages at two bridges (sender.h). */
    SIM_FAULT_ROLES = 524288,   /* The ward has roles, whose shifts change (rota.h). */
    SIM_FAULT_GROUPS = 1048576, /* People start and change groups (groups.h). */
    SIM_FAULT_TIME = 2097152,   /* All clocks are stepped, and the operator sets the time (clocks.h). */
    SIM_FAULT_RINGS = 4194304,  /* Two bridges ring people about their STAT messages (rings.h). */
    SIM_FAULT_HISTORY = 8388608, /* A person has history and shift devices (replay.h). */
    SIM_FAULT_PHONES = 67108864, /* Real phones play a day, in place of every other scenario (phones/day.h). */
};

struct sim_process;

#define SIM_FAULTS_MAX 512u

/* Begins; `kinds` is a set of enum sim_fault. Fault n does not happen when without[n] (NULL: all do). Each
 * fault has draws of its own, so that the others stay what they are. */
void sim_faults_begin(uint32_t kinds, const bool *without);
bool sim_faults_active(void);
/* Elections are where a vote or an entry counts most, so some are ambushed: a router that writes a new term
 * dies a few effects later, and whoever is elected just then is cut off from all others. */
void sim_faults_term(struct sim_process *process);
void sim_faults_elected(uint32_t process);
/* Whether a message between replicas comes once more, `*ret_later_us` later. Their layer promises to bear
 * that, whatever the transport does. */
bool sim_faults_repeat(uint64_t *ret_later_us);
/* Everything is healed, at once; what is dead starts. */
void sim_faults_end(void);
uint64_t sim_faults_count(void);

#endif
