/* Text as editors and shells save it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/input.h"
#include "tests/support/test.h"

#define BYTES(literal) literal, sizeof(literal) - 1
#define BOM "\xef\xbb\xbf"

TEST(variations_decode_to_the_same_text)
{
    static const struct {
        const char *data;
        size_t size;
        const char *text; /* NULL if the data is refused. */
    } cases[] = {
        {BYTES(""), ""},
        {BYTES(BOM " \r\n"), ""},
        {BYTES("x\n\n  y z\n"), "x\n\n  y z"},
        {BYTES(BOM "x \t\r\n\r\n  y z \r\n\r\n"), "x\n\n  y z"},
        {BYTES("x\r\r  y z\r"), "x\n\n  y z"},
        {BYTES("x\r\r\n\n" BOM "  y z"), "x\n\n  y z"},
        {BYTES("\xff\xfex\0\xb5\0\xac\x20\x3d\xd8\x00\xde\r\0\n\0"), "x\u00b5\u20ac\U0001f600"},
        {BYTES("\xfe\xff\0x\0\xb5\x20\xac\xd8\x3d\xde\x00\0\r\0\n"), "x\u00b5\u20ac\U0001f600"},
        {BYTES("250 \xb5g\r\n"), "250 \u00b5g"},
        {BYTES("\xff\xfe"), ""},
        {BYTES("\xff\xfex\0y"), NULL},
        {BYTES("\xff\xfe\x3d\xd8"), NULL},
        {BYTES("\xff\xfex\0\0\0y\0"), NULL},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct wp_input input = {0};
        int error = wp_input_decode(cases[i].data, cases[i].size, &input);
        assert_int_equal(error, cases[i].text ? WP_OK : WP_E_MALFORMED);
        if (cases[i].text) {
            assert_string_equal(input.text, cases[i].text);
            assert_int_equal(input.size, strlen(cases[i].text));
        }
        wp_input_free(&input);
    }
}

TEST(files_are_read_up_to_a_limit)
{
    char path[] = "/tmp/wp-input-XXXXXX";
    struct wp_input input;
    int fd = mkstemp(path);
    assert_int_equal(write(fd, BYTES(BOM "key\r\n")), 8);
    close(fd);
    assert_int_equal(wp_input_read(path, 8, &input), WP_OK);
    assert_string_equal(input.text, "key");
    assert_int_equal(input.mode, S_IFREG | 0600);
    wp_input_free(&input);
    assert_int_equal(wp_input_read(path, 7, &input), WP_E_TOO_LARGE);
    assert_int_equal(errno, EFBIG);
    assert_int_equal(wp_input_read("/dev/zero", WP_INPUT_SIZE_MAX, &input), WP_E_TOO_LARGE);
    assert_int_equal(wp_input_read("/", 8, &input), WP_E_IO);
    assert_int_equal(errno, EISDIR);

    struct wp_input_copy copy;
    struct stat file;
    assert_int_equal(stat(wp_input_copy_open(path, &copy), &file), 0);
    assert_int_equal(file.st_size, strlen("key"));
    wp_input_copy_close(&copy);

    unlink(path);
    assert_int_equal(wp_input_read(path, 8, &input), WP_E_NOT_FOUND);
    assert_ptr_equal(wp_input_copy_open(path, &copy), path);
    wp_input_copy_close(&copy);
}
