/* A full mailbox keeps room for STAT messages. */
#include <stdint.h>

#include "base/error.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_fixture.h"

#define PHOTO_SIZE 327697u
#define TEXT_SIZE 273u

/* Sends until the mailbox is full, and returns how many messages it took. */
static unsigned fill(struct fixture *f, struct sender *sender, Wp__Lane lane, size_t size)
{
    for (unsigned count = 0;; count++) {
        struct message message = {.recipient = "bob", .lane = lane, .body_size = size};
        int error = fixture_send(f, sender, &message)->error;
        if (error) {
            assert_int_equal(error, WP_E_MAILBOX_FULL);
            return count;
        }
    }
}

TEST(a_mailbox_full_of_photos_takes_stat_messages)
{
    struct fixture f;
    struct sender ann = {.user = "ann", .device = "d1", .epoch = 1};
    fixture_init(&f);
    f.limits.mailbox_bytes_max = 8u << 20;
    fixture_restart(&f);
    fixture_user(&f, "bob", 1);
    assert_int_equal(fill(&f, &ann, WP__LANE__ROUTINE, PHOTO_SIZE), 25);
    fill(&f, &ann, WP__LANE__ROUTINE, TEXT_SIZE);
    assert_int_equal(fill(&f, &ann, WP__LANE__URGENT, TEXT_SIZE), 0);
    assert_int_equal(fill(&f, &ann, WP__LANE__STAT, PHOTO_SIZE), 3);
    assert_in_range(fill(&f, &ann, WP__LANE__STAT, TEXT_SIZE), 1000, (2u << 20) / TEXT_SIZE);
    fixture_fini(&f);
}

TEST(stat_messages_may_exceed_the_count_by_a_quarter)
{
    struct fixture f;
    struct sender ann = {.user = "ann", .device = "d1", .epoch = 1};
    fixture_init(&f);
    f.limits.mailbox_messages_max = 10;
    fixture_restart(&f);
    fixture_user(&f, "bob", 1);
    assert_int_equal(fill(&f, &ann, WP__LANE__ROUTINE, TEXT_SIZE), 10);
    assert_int_equal(fill(&f, &ann, WP__LANE__STAT, TEXT_SIZE), 3);
    fixture_fini(&f);
}
