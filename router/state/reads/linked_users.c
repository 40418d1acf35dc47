#include "router/state/reads/linked_users.h"

#include <stdio.h>
#include <string.h>

#include "router/state/machine_inner.h"

void wp_machine_linked_users(
    const struct wp_machine *machine, const uint8_t key[WP_UUID_SIZE], struct wp_linked_users *ret_users)
{
    ret_users->count = 0;
    for (uint32_t i = 0; i < machine->mailbox_count && ret_users->count < WP_LINKED_USERS_MAX; i++) {
        const struct wp_mailbox *mailbox = machine->mailboxes[i];
        if (mailbox->directory_key.set && memcmp(mailbox->directory_key.bytes, key, WP_UUID_SIZE) == 0) {
            (void)snprintf(ret_users->names[ret_users->count++], WP_NAME_SIZE_MAX + 1, "%s", mailbox->user);
        }
    }
}
