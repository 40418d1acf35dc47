/* The command READ: a person has read pages, which their sender's ledger is to show. From feature level 5,
 * the pages hear of it too.
 *
 * The shard may have forgotten the messages by now, so it checks nothing. Only a recipient knows a page's id,
 * and a ledger ignores ids that it does not have. */
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/users.h"
#include "router/state/intake/intake.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/paging.h"

[[nodiscard]] static int pages_notify(struct wp_machine *machine, const Wp__CommandRead *command)
{
    const Wp__ReadAsk *ask = command->pages;
    for (size_t i = 0; i < ask->n_ids; i++) {
        if (ask->page.len == WP_UUID_SIZE) {
            WP_TRY(wp_stat_opened(machine, command->user, ask->sender, ask->page.data, ask->ids[i].data));
        } else {
            WP_TRY(wp_stat_opened(machine, command->user, ask->sender, ask->ids[i].data, NULL));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int apply_read(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandRead *command = message;
    const Wp__ReadAsk *pages = command->pages;
    const struct wp_mailbox *reader = wp_machine_user(machine, wp_text_slice(command->user));
    bool valid = reader && pages && wp_address_valid(pages->sender) && pages->n_ids <= WP_READ_IDS_MAX;
    for (size_t i = 0; valid && i < pages->n_ids; i++) {
        valid = pages->ids[i].len == WP_UUID_SIZE;
    }
    if (!valid) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    if (machine->level >= 5) {
        WP_TRY(pages_notify(machine, command));
        if (pages->from_person) {
            return WP_OK;
        }
    }
    /* The name must outlive this command. */
    struct wp_slice sender = wp_text_slice(pages->sender);
    void *kept = wp_arena_alloc(&machine->entry_arena, sender.size);
    if (!kept) {
        return WP_E_NOMEM;
    }
    sender.data = memcpy(kept, sender.data, sender.size);
    int error = WP_OK;
    for (size_t i = 0; i < pages->n_ids && !error; i++) {
        error = wp_machine_ended(
            machine, sender, pages->ids[i].data, wp_mailbox_key(reader), WP__RECEIPT_STATE__PAGE_READ, WP_OK);
    }
    return error;
}

const struct wp_command_kind wp_command_read = {&wp__command_read__descriptor, apply_read, 3, 0};
