/* The audit chain as replicated state: numbered without gaps, each record bound to the one before, bounded,
 * and the same after a restart and a power cut. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "base/error.h"
#include "proto/audit.h"
#include "proto/frame.h"
#include "router/state/tables/keys.h"
#include "tests/unit/router/machine_fixture.h"

static const struct wp_result *note(struct fixture *f, const char *actor, const char *object)
{
    fixture_begin(f);
    fixture_audit(f, actor, object);
    return fixture_apply(f);
}

/* Walks the rows of the store as a reader would; the hash of the last one, and how many there are. */
static uint32_t walk(const struct fixture *f, uint64_t first, uint8_t ret_hash[WP_AUDIT_HASH_SIZE])
{
    struct wp_key from, to;
    struct wp_arena arena;
    uint32_t count = 0;
    wp_key_tag(&from, FIXTURE_SHARD, WP_KEY_AUDIT);
    wp_key_tag(&to, FIXTURE_SHARD, WP_KEY_AUDIT + 1);
    wp_arena_init(&arena, 4096);
    struct wp_state_iter *iter = wp_state_iter_create(f->store, wp_key_slice(&from), wp_key_slice(&to));
    for (; wp_state_iter_valid(iter); wp_state_iter_next(iter)) {
        uint64_t sequence;
        Wp__AuditRecord *record;
        wp_arena_reset(&arena);
        assert_int_equal(wp_key_parse_mailbox(wp_state_iter_key(iter), &sequence), WP_OK);
        assert_int_equal(sequence, first + count);
        assert_int_equal(wp_schema_decode(&wp__audit_record__descriptor, wp_state_iter_value(iter), &arena,
                             (ProtobufCMessage **)&record),
            WP_OK);
        if (count > 0) {
            assert_memory_equal(record->previous.data, ret_hash, WP_AUDIT_HASH_SIZE);
        }
        wp_audit_hash(FIXTURE_SHARD, sequence, wp_state_iter_value(iter), ret_hash);
        count++;
    }
    wp_state_iter_destroy(&iter);
    wp_arena_fini(&arena);
    return count;
}

static void test_each_record_holds_the_hash_of_the_one_before(void **state)
{
    (void)state;
    struct fixture f;
    uint8_t hash[WP_AUDIT_HASH_SIZE];
    struct wp_audit_view head;
    fixture_init(&f);
    assert_int_equal(note(&f, "root", "alice")->error, WP_OK);
    assert_int_equal(note(&f, "root", "bob")->error, WP_OK);
    assert_int_equal(note(&f, "eve", "carol")->error, WP_OK);
    assert_int_equal(walk(&f, 1, hash), 3);
    wp_machine_audit_head(f.machine, &head);
    assert_int_equal(head.first, 1);
    assert_int_equal(head.last, 3);
    assert_memory_equal(head.hash, hash, sizeof hash);
    fixture_fini(&f);
}

static void test_the_chain_goes_on_after_a_restart_and_a_power_cut(void **state)
{
    (void)state;
    struct fixture f;
    uint8_t hash[WP_AUDIT_HASH_SIZE];
    struct wp_audit_view head;
    fixture_init(&f);
    for (uint32_t i = 0; i < 20; i++) {
        note(&f, "root", "alice");
        if (i % 5 == 2) {
            fixture_restart(&f);
        } else if (i % 5 == 4) {
            fixture_crash(&f, i);
        }
    }
    assert_int_equal(walk(&f, 1, hash), 20);
    wp_machine_audit_head(f.machine, &head);
    assert_int_equal(head.last, 20);
    assert_memory_equal(head.hash, hash, sizeof hash);
    fixture_fini(&f);
}

static void test_the_oldest_records_go_and_the_rest_still_proves_itself(void **state)
{
    (void)state;
    struct fixture f;
    uint8_t hash[WP_AUDIT_HASH_SIZE];
    struct wp_audit_view head;
    fixture_init(&f);
    for (uint32_t i = 0; i < WP_AUDIT_RECORDS_MAX + 7u; i++) {
        note(&f, "root", "alice");
    }
    assert_int_equal(walk(&f, 8, hash), WP_AUDIT_RECORDS_MAX);
    wp_machine_audit_head(f.machine, &head);
    assert_int_equal(head.first, 8);
    assert_memory_equal(head.hash, hash, sizeof hash);
    fixture_restart(&f);
    assert_int_equal(note(&f, "root", "bob")->error, WP_OK);
    assert_int_equal(walk(&f, 9, hash), WP_AUDIT_RECORDS_MAX);
    fixture_fini(&f);
}

static void test_overlong_names_are_refused(void **state)
{
    (void)state;
    struct fixture f;
    char name[300];
    memset(name, 'x', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    fixture_init(&f);
    assert_int_equal(note(&f, name, "alice")->error, WP_E_TOO_LARGE);
    assert_int_equal(fixture_rows(&f, WP_KEY_AUDIT), 0);
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_record_holds_the_hash_of_the_one_before),
        cmocka_unit_test(test_the_chain_goes_on_after_a_restart_and_a_power_cut),
        cmocka_unit_test(test_the_oldest_records_go_and_the_rest_still_proves_itself),
        cmocka_unit_test(test_overlong_names_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
