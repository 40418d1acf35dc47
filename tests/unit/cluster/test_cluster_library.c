/* Replicas on a libraft whose memory ownership has changed, which a wrapper around raft_step imitates. */
#include <raft.h>
#include <string.h>

#include "base/error.h"
#include "cluster/raft/engine.h"
#include "cluster/raft/library_check.h"
#include "tests/support/test.h"

static enum {
    UNCHANGED,
    COPIES,            /* As upstream does after 0.22.1: it copies entry arrays and configurations. */
    COPIES_BATCHES,    /* It returns a copy of received data, and never frees the original. */
    FREES_RECEIVED,    /* It frees received entries even if it hands them back. */
    FREES_SUBMITTED,   /* It frees the data of a submitted entry. */
    REFUSES_SUBMITTED, /* It fails in a way that has nothing to do with memory. */
} change;

int __real_raft_step(struct raft *raft, struct raft_event *event, struct raft_update *update);
int __wrap_raft_step(struct raft *raft, struct raft_event *event, struct raft_update *update);

static void configuration_replace_by_copy(struct raft_configuration *configuration)
{
    const struct raft_configuration original = *configuration;
    raft_configuration_init(configuration);
    for (unsigned i = 0; i < original.n; i++) {
        const struct raft_server *server = &original.servers[i];
        assert_int_equal(raft_configuration_add(configuration, server->id, server->address, server->role), 0);
    }
}

static int step_with_copies(struct raft *raft, struct raft_event event, struct raft_update *update)
{
    struct raft_snapshot_metadata metadata;
    if (event.type == RAFT_START && event.start.metadata) {
        metadata = *event.start.metadata;
        event.start.metadata = &metadata;
        configuration_replace_by_copy(&metadata.configuration);
    } else if (event.type == RAFT_CONFIGURATION) {
        configuration_replace_by_copy(&event.configuration.conf);
    } else if (event.type == RAFT_SNAPSHOT) {
        configuration_replace_by_copy(&event.snapshot.metadata.configuration);
    }
    int code = __real_raft_step(raft, &event, update);
    if (update->flags & (RAFT_UPDATE_ENTRIES)) {
        size_t size = update->entries.n * sizeof *update->entries.batch;
        update->entries.batch = memcpy(raft_malloc(size), update->entries.batch, size);
    }
    return code;
}

int __wrap_raft_step(struct raft *raft, struct raft_event *event, struct raft_update *update)
{
    if (change == COPIES) {
        return step_with_copies(raft, *event, update);
    }
    if (change == REFUSES_SUBMITTED && event->type == RAFT_SUBMIT) {
        return RAFT_NOSPACE;
    }
    int code = __real_raft_step(raft, event, update);
    if (!(update->flags & (RAFT_UPDATE_ENTRIES))) {
        return code;
    }
    if (change == COPIES_BATCHES && event->type == RAFT_RECEIVE) {
        update->entries.batch[0].batch = raft_malloc(1);
    }
    if ((change == FREES_RECEIVED && event->type == RAFT_RECEIVE) ||
        (change == FREES_SUBMITTED && event->type == RAFT_SUBMIT)) {
        raft_free(update->entries.batch[0].batch);
    }
    return code;
}

TEST(the_installed_library_is_compatible)
{
    change = UNCHANGED;
    assert_int_equal(wp_library_check(), WP_LIBRARY_COMPATIBLE);
}

TEST(a_library_that_copies_entries_and_configurations_is_compatible)
{
    change = UNCHANGED;
    bool copies_already;
    assert_int_equal(wp_engine_start_copies(&copies_already), WP_OK);
    if (!copies_already) {
        change = COPIES;
    }
    assert_int_equal(wp_library_check(), WP_LIBRARY_COMPATIBLE);
}

TEST(a_leak_is_found)
{
    change = COPIES_BATCHES;
    assert_int_equal(wp_library_check(), WP_LIBRARY_LEAKS);
}

TEST(a_double_free_is_found)
{
    change = FREES_RECEIVED;
    assert_int_equal(wp_library_check(), WP_LIBRARY_UNSAFE);
}

TEST(a_free_of_our_own_memory_is_found)
{
    change = FREES_SUBMITTED;
    assert_int_equal(wp_library_check(), WP_LIBRARY_UNSAFE);
}

TEST(a_trial_that_fails_proves_nothing)
{
    change = REFUSES_SUBMITTED;
    assert_int_equal(wp_library_check(), WP_LIBRARY_UNPROVEN);
}
