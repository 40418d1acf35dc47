/* Several sessions of two devices: both may begin at once, one may lose its state, and they end in one that
 * works for both; what was opened does not open again, also when its session is gone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <string.h>

#include "base/error.h"
#include "proto/crypto/sessions.h"
#include "tests/support/secure_fixture.h"

struct end {
    struct device device;
    struct prekeys prekeys;
    struct wp_sessions sessions;
};

struct fixture {
    struct hospital hospital;
    struct end a, b;
    struct wp_arena arena;
};

static int set_up(void **state)
{
    static struct fixture f;
    memset(&f, 0, sizeof f);
    hospital_make(&f.hospital);
    device_make(&f.a.device, &f.hospital, "alice", "phone");
    device_make(&f.b.device, &f.hospital, "bob", "tablet");
    prekeys_make(&f.a.prekeys, &f.a.device);
    prekeys_make(&f.b.prekeys, &f.b.device);
    wp_arena_init(&f.arena, 16u << 20);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    wp_sessions_free(&f->a.sessions);
    wp_sessions_free(&f->b.sessions);
    device_free(&f->a.device);
    device_free(&f->b.device);
    wp_arena_fini(&f->arena);
    return 0;
}

static void begin(struct end *from, const struct end *to)
{
    struct wp_ratchet *ratchet;
    assert_int_equal(
        wp_ratchet_start(&from->device.keys, to->device.certificate, to->prekeys.prekey, NULL, &ratchet),
        WP_OK);
    wp_sessions_add(&from->sessions, &ratchet);
    assert_null(ratchet);
}

static Wp__SealedKey *seal(struct fixture *f, struct end *from)
{
    static const uint8_t key[WP_CONTENT_KEY_SIZE] = {5};
    struct wp_buffer bytes = WP_BUFFER_INIT;
    assert_int_equal(wp_ratchet_seal(from->sessions.items[0], wp_slice("x", 1), key, &bytes), WP_OK);
    Wp__SealedKey *message = (Wp__SealedKey *)message_take(&bytes, &wp__sealed_key__descriptor, &f->arena);
    wp_buffer_free(&bytes);
    return message;
}

/* As sessions.h tells its users. */
static int take(struct end *to, const struct end *from, const Wp__SealedKey *message)
{
    uint8_t key[WP_CONTENT_KEY_SIZE];
    int error = wp_sessions_open(&to->sessions, wp_slice("x", 1), message, NOW_MS, key);
    if (error == WP_E_UNREADABLE && wp_sessions_may_accept(&to->sessions, message)) {
        struct wp_ratchet *ratchet;
        assert_int_equal(wp_ratchet_accept(&to->device.keys, from->device.certificate, message->start,
                             to->prekeys.secret, NULL, &ratchet),
            WP_OK);
        error = wp_ratchet_open(ratchet, wp_slice("x", 1), message, NOW_MS, key);
        if (error) {
            wp_ratchet_destroy(&ratchet);
        } else {
            wp_sessions_add(&to->sessions, &ratchet);
        }
    }
    return error;
}

static void test_both_begin(void **state)
{
    struct fixture *f = *state;
    begin(&f->a, &f->b);
    begin(&f->b, &f->a);
    for (int round = 0; round < 3; round++) { /* messages that cross */
        Wp__SealedKey *from_a = seal(f, &f->a), *from_b = seal(f, &f->b);
        assert_int_equal(take(&f->b, &f->a, from_a), WP_OK);
        assert_int_equal(take(&f->a, &f->b, from_b), WP_OK);
    }
    assert_int_equal(take(&f->b, &f->a, seal(f, &f->a)), WP_OK); /* one that does not */
    Wp__SealedKey *from_a = seal(f, &f->a), *from_b = seal(f, &f->b);
    assert_null(from_a->start);
    assert_null(from_b->start);
    assert_int_equal(take(&f->a, &f->b, from_b), WP_OK);
    assert_int_equal(take(&f->b, &f->a, from_a), WP_OK);
    struct wp_buffer a = WP_BUFFER_INIT, b = WP_BUFFER_INIT;
    assert_int_equal(wp_ratchet_write(f->a.sessions.items[0], &a), WP_OK);
    assert_int_equal(wp_ratchet_write(f->b.sessions.items[0], &b), WP_OK);
    assert_memory_equal(
        a.data + 2, b.data + 2, 32); /* one session: bound to the same keys in the same order */
    assert_null(f->a.sessions.items[2]);
    assert_null(f->b.sessions.items[2]);
    wp_buffer_free(&a);
    wp_buffer_free(&b);
}

static void test_one_side_lost_its_state(void **state)
{
    struct fixture *f = *state;
    begin(&f->a, &f->b);
    assert_int_equal(take(&f->b, &f->a, seal(f, &f->a)), WP_OK);
    assert_int_equal(take(&f->a, &f->b, seal(f, &f->b)), WP_OK);
    wp_sessions_free(&f->b.sessions);
    assert_int_equal(take(&f->b, &f->a, seal(f, &f->a)), WP_E_UNREADABLE);
    begin(&f->b, &f->a);
    assert_int_equal(take(&f->a, &f->b, seal(f, &f->b)), WP_OK);
    assert_int_equal(take(&f->b, &f->a, seal(f, &f->a)), WP_OK);
}

/* A first message without a one-time key could be opened again by whoever accepted its start again. */
static void test_replay_after_the_session_is_gone(void **state)
{
    struct fixture *f = *state;
    Wp__SealedKey *first[WP_SESSIONS_MAX + 2];
    for (unsigned i = 0; i < WP_SESSIONS_MAX + 2; i++) {
        begin(&f->a, &f->b);
        first[i] = seal(f, &f->a);
        assert_int_equal(take(&f->b, &f->a, first[i]), WP_OK);
    }
    for (unsigned i = 0; i < WP_SESSIONS_MAX + 2; i++) {
        assert_false(wp_sessions_may_accept(&f->b.sessions, first[i]));
        assert_int_equal(take(&f->b, &f->a, first[i]), WP_E_UNREADABLE);
    }
    Wp__SealedKey none = *first[0];
    none.start = NULL;
    assert_false(wp_sessions_may_accept(&f->b.sessions, &none));
    first[0]->start->ephemeral.len--;
    assert_false(wp_sessions_may_accept(&f->b.sessions, first[0]));
}

static void test_stored(void **state)
{
    struct fixture *f = *state;
    begin(&f->a, &f->b);
    Wp__SealedKey *first = seal(f, &f->a);
    assert_int_equal(take(&f->b, &f->a, first), WP_OK);
    begin(&f->b, &f->a);
    struct wp_buffer stored = WP_BUFFER_INIT;
    assert_int_equal(wp_sessions_write(&f->b.sessions, &stored), WP_OK);
    wp_sessions_free(&f->b.sessions);
    struct wp_sessions *read = &f->b.sessions;
    for (size_t size = 0; size < stored.size; size++) {
        assert_int_equal(wp_sessions_read(wp_slice(stored.data, size), read), WP_E_MALFORMED);
    }
    assert_int_equal(wp_sessions_read(wp_slice(stored.data, stored.size), read), WP_OK);
    assert_int_equal(take(&f->b, &f->a, first), WP_E_UNREADABLE);
    assert_int_equal(take(&f->b, &f->a, seal(f, &f->a)), WP_OK);
    struct wp_sessions none = {0};
    stored.data[1] = WP_SESSIONS_MAX + 1;
    assert_int_equal(wp_sessions_read(wp_slice(stored.data, stored.size), &none), WP_E_MALFORMED);
    stored.data[1] = 1; /* the second one is left over */
    assert_int_equal(wp_sessions_read(wp_slice(stored.data, stored.size), &none), WP_E_MALFORMED);
    stored.data[0]++;
    assert_int_equal(wp_sessions_read(wp_slice(stored.data, stored.size), &none), WP_E_VERSION);
    assert_null(none.items[0]);
    wp_buffer_free(&stored);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_both_begin),
        TEST(test_one_side_lost_its_state),
        TEST(test_replay_after_the_session_is_gone),
        TEST(test_stored),
    };
    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
