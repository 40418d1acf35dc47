/* Two batches have the same digest exactly if their net writes are the same. */
#include <string.h>

#include "storage/batch_digest.h"
#include "storage/store.h"
#include "tests/support/test.h"

/* A key of the queue that "run" deletes from: the character is the last byte of its number. */
static struct wp_slice key_make(uint8_t room[9], char name)
{
    room[0] = 'q';
    wp_put_u64be(room + 1, (uint64_t)name);
    return wp_slice(room, 9);
}

/* The script has three characters for each operation, and a space between them:
 *     Pa1  puts the value 1 under key a, and Pa- an empty value     Da-  deletes key a
 *     Ia1  inserts it                                               Ra3  deletes the run a, b, c
 *     Xac  deletes the range from a up to, but without, c */
static uint64_t digest_of(const char *script)
{
    struct wp_state_batch *batch = wp_state_batch_create(NULL);
    assert_non_null(batch);
    for (size_t at = 0; at < strlen(script); at += 4) {
        const char *step = script + at;
        uint8_t key_room[9];
        uint8_t end_room[9];
        struct wp_slice key = key_make(key_room, step[1]);
        struct wp_slice value = wp_slice(step + 2, step[2] != '-');
        if (step[0] == 'P') {
            wp_state_put(batch, key, value);
        } else if (step[0] == 'I') {
            wp_state_insert(batch, key, value);
        } else if (step[0] == 'D') {
            wp_state_delete(batch, key);
        } else if (step[0] == 'R') {
            wp_state_delete_run(batch, key, (uint64_t)(step[2] - '0'));
        } else {
            wp_state_delete_range(batch, key, key_make(end_room, step[2]));
        }
    }
    uint64_t digest;
    assert_int_equal(wp_state_batch_digest(batch, &digest), WP_OK);
    wp_state_batch_destroy(&batch);
    return digest;
}

TEST(an_empty_batch_has_the_digest_zero)
{
    assert_int_equal(digest_of(""), 0);
}

TEST(batches_with_the_same_net_writes_agree)
{
    static const char *const pairs[][2] = {
        {"Pa1 Pb2 Dc-", "Dc- Pb2 Pa1"},
        {"Pa1", "Ia1"},
        {"Pa1 Pa2", "Pa2"},
        {"Ia1 Da-", "Da-"},
        {"Da- Pa1", "Pa1"},
        {"Ra3", "Dc- Da- Db-"},
        {"Ra9", "Ra4 Re5"},
        {"Pb1 Ra3", "Ra3"},
        {"Pa1 Pb1 Pc1 Xac", "Xac Pc1"},
        {"Ra4 Xbd", "Xbd Da- Dd-"},
        {"Xac Xac Xdf", "Xdf Xac"},
        {"Pa1 Xac Pa2", "Xac Pa2"},
    };
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        if (digest_of(pairs[i][0]) != digest_of(pairs[i][1])) {
            fail_msg("\"%s\" and \"%s\" differ", pairs[i][0], pairs[i][1]);
        }
    }
}

TEST(batches_with_other_net_writes_differ)
{
    static const char *const scripts[] = {"", "Pa1", "Pa2", "Pb1", "Pa-", "Da-", "Db-", "Pa1 Pb2", "Pa2 Pb1",
        "Ra2", "Ra3", "Rb2", "Xac", "Xad", "Xbc", "Xac Pa1", "Pc1 Xac"};
    for (size_t i = 0; i < sizeof scripts / sizeof scripts[0]; i++) {
        for (size_t k = 0; k < i; k++) {
            if (digest_of(scripts[i]) == digest_of(scripts[k])) {
                fail_msg("\"%s\" and \"%s\" agree", scripts[i], scripts[k]);
            }
        }
    }
}
