/* Parses arbitrary bytes as a list of aliases. Its rows hold only what a router accepts. */
#include <string.h>

#include "base/assert.h"
#include "ctl/import/alias_file.h"
#include "proto/address.h"
#include "proto/alias.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wp_input input;
    if (wp_input_decode(data, size, &input)) {
        return 0;
    }
    struct ctl_csv csv = {.literal = size % 4 == 0};
    struct ctl_columns columns = {0};
    json_t *rows = ctl_alias_file_parse(&csv, &columns, input.text, input.size);
    for (void *at = json_object_iter(rows); at; at = json_object_iter_next(rows, at)) {
        const char *alias = json_string_value(json_object_get(json_object_iter_value(at), "alias"));
        const char *target = json_string_value(json_object_get(json_object_iter_value(at), "target"));
        char canonical[WP_ALIAS_SIZE];
        WP_ASSERT(alias && !wp_alias_problem(alias));
        WP_ASSERT(target && wp_address_valid(wp_address_parse_chat(target).name));
        /* A gateway sends the canonical form, so making it again must change nothing. */
        bool valid = wp_alias_canonical(wp_text_slice(json_object_iter_key(at)), canonical);
        WP_ASSERT(valid && strcmp(canonical, json_object_iter_key(at)) == 0);
    }
    (void)ctl_columns_finish(&columns, &csv, NULL);
    json_decref(rows);
    wp_input_free(&input);
    return 0;
}
