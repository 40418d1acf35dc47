/* Runs the guard alone, with the table of a server. */
#include "node/config/partial.h"

#include <string.h>

#include "node/config/load.h"

[[nodiscard]] static int content_parse(const char *role, const char *content, size_t size, const char *name,
    wp_config_filter *filter, struct wp_config_values *values, char *ret_text, size_t text_size)
{
    const struct wp_config_kind *kind = strcmp(role, "router") == 0    ? &wp_config_router_kind
                                        : strcmp(role, "gateway") == 0 ? &wp_config_gateway_kind
                                                                       : &wp_config_bridge_kind;
    *values = (struct wp_config_values){.rows = kind->rows, .row_count = kind->row_count};
    struct wp_config_guard guard = {.name = name,
        .rows = kind->rows,
        .row_count = kind->row_count,
        .text = ret_text,
        .text_size = text_size,
        .values = values,
        .filter = filter,
        .partial = true};
    int error = wp_config_guard_run(&guard, content, size);
    if (error) {
        wp_config_values_free(values);
    }
    return error;
}

int wp_config_values_parse(const char *role, const char *content, const char *name,
    struct wp_config_values *values, char *ret_text, size_t text_size)
{
    return content_parse(role, content, strlen(content), name, NULL, values, ret_text, text_size);
}

int wp_config_values_load(
    const char *role, const char *path, struct wp_config_values *values, char *ret_text, size_t text_size)
{
    return wp_config_values_load_filtered(role, path, NULL, values, ret_text, text_size);
}

int wp_config_values_load_filtered(const char *role, const char *path, wp_config_filter *filter,
    struct wp_config_values *values, char *ret_text, size_t text_size)
{
    struct wp_input content;
    *values = (struct wp_config_values){0};
    int error = wp_config_read(path, &content, ret_text, text_size);
    if (!error) {
        error = content_parse(role, content.text, content.size, path, filter, values, ret_text, text_size);
        wp_input_free(&content);
    }
    return error;
}

static bool row_has_name(const struct wp_config_row *row, const char *name)
{
    for (size_t i = 0; i < row->item_count; i++) {
        if (strcmp(row->items[i].name, name) == 0) {
            return true;
        }
    }
    size_t size = strlen(row->section);
    if (strncmp(name, row->section, size) == 0 && name[size] == '.') {
        return strcmp(name + size + 1, row->name) == 0;
    }
    return strcmp(name, row->name) == 0 || strcmp(name, row->section) == 0;
}

bool wp_config_key_exists(const char *name)
{
    const struct wp_config_kind *kinds[] = {
        &wp_config_router_kind, &wp_config_gateway_kind, &wp_config_bridge_kind};
    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
        for (size_t i = 0; i < kinds[k]->row_count; i++) {
            if (row_has_name(&kinds[k]->rows[i], name)) {
                return true;
            }
        }
    }
    return false;
}
