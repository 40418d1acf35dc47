#include "client/core/handover.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/core/messages.h"
#include "client/core/thread.h"

/* No notice names the later page. It is accepted just before the earlier one ends. */
#define CORRECTION_LEAD_MS 60000

static json_int_t number_of(const json_t *object, const char *member)
{
    return json_integer_value(json_object_get(object, member));
}

static bool has_unread(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    struct wp_thread thread;
    Wp__HomeMessage *page;
    wp_arena_reset(&core->arena);
    if (wp_message_get(core, key, &row, &page) != WP_OK) {
        return false;
    }
    bool is_unread = row.state == WP__HOME_STATE__HOME_NEW;
    wp_thread_load(core, key, page, &thread);
    for (size_t i = 0; i < thread.count && !is_unread; i++) {
        is_unread = wp_store_get(core->store, WP_TABLE_MESSAGES, thread.keys[i], &row) == WP_OK &&
                    row.state == WP__HOME_STATE__HOME_NEW;
    }
    return is_unread;
}

/* Whether a later page from the same sender has replaced `earlier`, and may be this one or lead to it. */
static bool corrects(const json_t *page, const json_t *earlier)
{
    const json_t *end = json_object_get(earlier, "withdrawn");
    const char *reason = json_string_value(json_object_get(end, "reason"));
    return reason && strcmp(reason, "replaced") == 0 &&
           json_equal(json_object_get(page, "from"), json_object_get(earlier, "from")) &&
           llabs(number_of(page, "time") - number_of(end, "time")) <= CORRECTION_LEAD_MS;
}

static bool corrects_any(const json_t *page, const json_t *list, const char *flag)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *earlier = json_array_get(list, i);
        if (json_is_true(json_object_get(earlier, flag)) && corrects(page, earlier)) {
            return true;
        }
    }
    return false;
}

void wp_handover_mark(struct wp_core *core, json_t *lists)
{
    const json_t *taken = json_object_get(lists, "taken");
    const json_t *pages = json_object_get(lists, "role_pages");
    /* Oldest first, so that the correction of a correction is open too. */
    for (size_t i = json_array_size(pages); i-- > 0;) {
        json_t *page = json_array_get(pages, i);
        if (has_unread(core, number_of(page, "key")) || corrects_any(page, taken, "taken") ||
            corrects_any(page, pages, "open")) {
            json_object_set_new(page, "open", json_true());
        }
    }
}
