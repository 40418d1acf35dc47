/* A notice is read from its envelope, as a device would read it. The ward's phones fetch one lane at a time,
 * from a view that may be stale, so they show notices late, in any order of lanes, and once removed. */
#include "tests/sim/role_notices.h"

#include <stdlib.h>

#include "base/assert.h"
#include "router/state/directory/roles.h"
#include "router/state/mailbox/reroute.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/entries.h"
#include "tests/sim/ports.h"
#include "tests/sim/rota.h"
#include "tests/sim/ward.h"

#define ROLES 2U
#define PHONES 64U
#define NOTICES_MAX 4096U

SIM_CHECK(i44_order, "I44-order", "a phone shows a further notice about a role, which must be the newer one");
SIM_CHECK(i44_true, "I44-true", "the last notice that a phone has shown about a role is true");

struct notice {
    int place;
    uint32_t role, lane;
    uint64_t sequence;
    uint64_t until_ms; /* 0: the role is no longer theirs. */
    uint64_t shown;    /* A bit for each phone. A repeated delivery is not shown again. */
};

static const char *const roles[ROLES] = {"cardio", "consultant"};

static struct {
    struct {
        uint64_t index, until_ms;
        int holder;
    } truth[ROLES];
    const struct notice *last[SIM_WARD_USERS][PHONES][ROLES];
    uint32_t count;
    struct notice queued[NOTICES_MAX];
} notices;

void sim_role_notices_begin(void)
{
    memset(&notices, 0, sizeof notices);
}

static struct notice *notice_find(int place, uint32_t lane, uint64_t sequence)
{
    for (uint32_t i = notices.count; i-- > 0;) {
        struct notice *notice = &notices.queued[i];
        if (notice->place == place && notice->lane == lane && notice->sequence == sequence) {
            return notice;
        }
    }
    return NULL;
}

static void notice_add(struct notice notice, struct wp_slice packed)
{
    Wp__Envelope *envelope = wp__envelope__unpack(NULL, packed.size, packed.data);
    WP_ASSERT(envelope && envelope->header);
    const char *kind = sim_header_property(envelope->header, "wp-notice");
    if (strcmp(kind, "role") == 0 || strcmp(kind, "role-ended") == 0) {
        WP_ASSERT(notices.count < NOTICES_MAX);
        notice.role = strcmp(sim_header_property(envelope->header, "wp-notice-role"), roles[0]) != 0;
        notice.until_ms = strtoull(sim_header_property(envelope->header, "wp-notice-until"), NULL, 10);
        notices.queued[notices.count++] = notice;
    }
    wp__envelope__free_unpacked(envelope, NULL);
}

typedef int queue_fn(struct wp_machine *, struct wp_mailbox *, uint32_t, struct wp_row *, uint64_t,
    struct wp_slice, Wp__Sealing);
queue_fn __real_wp_mailbox_queue, __wrap_wp_mailbox_queue;
int __wrap_wp_mailbox_queue(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane,
    struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope, Wp__Sealing sealing)
{
    int error = __real_wp_mailbox_queue(machine, mailbox, lane, row, accepted_ms, envelope, sealing);
    sim_clocks_queued(machine, row->id);
    if (error || !sim_rota_present() || !sim_effective() || !row->receipt_state) {
        return error;
    }
    int place = sim_ward_place(wp_text_slice(mailbox->user));
    if (place >= 0 && !notice_find(place, lane, row->sequence)) {
        notice_add((struct notice){place, .lane = lane, .sequence = row->sequence}, envelope);
    }
    return error;
}

void sim_role_notices_show(
    int place, uint32_t phone, Wp__Lane lane, const uint64_t *sequences, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct notice *notice = notice_find(place, lane, sequences[i]);
        if (!notice || notice->shown >> phone % PHONES & 1) {
            continue;
        }
        const struct notice **last = &notices.last[place][phone % PHONES][notice->role];
        if (*last) {
            sim_count(&i44_order);
        }
        if (*last && *last > notice) {
            sim_breach("I44", "%s is shown a notice about %s after a newer one", sim_ward_user(place),
                roles[notice->role]);
        }
        notice->shown |= UINT64_C(1) << phone % PHONES;
        *last = notice;
    }
}

void sim_role_notices_look(const struct wp_machine *machine)
{
    for (uint32_t i = 0; sim_rota_present() && i < ROLES; i++) {
        if (wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, roles[i]) != machine->shard ||
            machine->applied_index <= notices.truth[i].index) {
            continue;
        }
        notices.truth[i].index = machine->applied_index;
        notices.truth[i].holder = -1;
        const struct wp_rota *rota = wp_machine_role(machine, roles[i]);
        const struct wp_span *span = rota ? wp_rota_span(rota, machine->time_ms) : NULL;
        if (span && span->holder) {
            notices.truth[i].holder = sim_ward_place(wp_text_slice(span->holder->address));
            notices.truth[i].until_ms = wp_span_end_ms(rota, span);
        }
    }
}

static bool is_true(const struct notice *notice)
{
    if (notices.truth[notice->role].holder == notice->place) {
        return notice->until_ms == notices.truth[notice->role].until_ms;
    }
    return notice->until_ms <= sim_wall_ms();
}

static bool truth_check(const struct notice *notice)
{
    sim_tally(&i44_true, NULL);
    return is_true(notice);
}

const char *sim_role_notices_untrue(void)
{
    for (int place = 0; sim_rota_present() && place < SIM_WARD_NURSES; place++) {
        for (uint64_t phones = sim_ward_phones(place); phones; phones &= phones - 1) {
            for (uint32_t role = 0; role < ROLES; role++) {
                const struct notice *last = notices.last[place][__builtin_ctzll(phones)][role];
                if (last && !truth_check(last)) {
                    return sim_text(
                        "the last notice to %s about %s is untrue", sim_ward_user(place), roles[role]);
                }
            }
        }
    }
    return NULL;
}
