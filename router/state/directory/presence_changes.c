#include "router/state/directory/presence_changes.h"

#include "base/error.h"
#include "router/state/machine_inner.h"

int wp_presence_changed(struct wp_machine *machine, const char *user)
{
    if (machine->level < 6) {
        return WP_OK;
    }
    const char *name = wp_page_intern(&machine->intern, user);
    if (!name) {
        return WP_E_NOMEM;
    }
    return wp_buffer_append(&machine->traces.presence_changes, (const void *)&name, sizeof name);
}
