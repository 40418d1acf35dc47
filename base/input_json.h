/* JSON files that people may have edited. Inline, so that only its users link Jansson. */
#ifndef WP_BASE_INPUT_JSON_H
#define WP_BASE_INPUT_JSON_H

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/input.h"

/* Like json_load_file, but reads with wp_input_read. `ret_problem` may be NULL. Its line is -1 if the file
 * could not be read. */
static inline json_t *wp_input_json(const char *path, size_t size_max, json_error_t *ret_problem)
{
    struct wp_input input;
    if (wp_input_read(path, size_max, &input) != 0) {
        if (ret_problem) {
            *ret_problem = (json_error_t){.line = -1};
            snprintf(ret_problem->text, sizeof ret_problem->text, "%s", strerror(errno));
        }
        return NULL;
    }
    json_t *root = json_loadb(input.text, input.size, 0, ret_problem);
    wp_input_free(&input);
    return root;
}

#endif
