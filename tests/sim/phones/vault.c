/* These definitions take the place of the product's vault. That keeps a file, which the forked variants of a
 * story would share. */
#include "tests/sim/phones/vault.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "tests/sim/cluster.h"

#define SLOTS_MAX 128U

struct wp_vault {
    struct wp_vault_row rows[SLOTS_MAX];
    uint8_t shares[SLOTS_MAX][WP_SHARE_SIZE];
    uint32_t count; /* A slot is not used again. */
};

struct wp_vault *sim_vault(uint32_t router)
{
    static struct wp_vault vaults[SIM_ROUTERS_MAX];
    WP_ASSERT(router < SIM_ROUTERS_MAX);
    return &vaults[router];
}

void wp_share_id(const uint8_t share[WP_SHARE_SIZE], uint8_t ret_id[WP_SHARE_ID_SIZE])
{
    crypto_generichash(ret_id, WP_SHARE_ID_SIZE, share, WP_SHARE_SIZE, NULL, 0);
}

/* Returns `count`, whose slot is free, if the share is not here. */
static uint32_t slot_of(const struct wp_vault *vault, const uint8_t id[WP_SHARE_ID_SIZE])
{
    uint32_t slot = 0;
    while (slot < vault->count && (vault->rows[slot].state == WP_SHARE_FREE ||
                                      memcmp(vault->rows[slot].id, id, WP_SHARE_ID_SIZE) != 0)) {
        slot++;
    }
    WP_ASSERT(slot < SLOTS_MAX);
    return slot;
}

static bool is_kept_for(const struct wp_vault_row *row, const struct wp_share_owner *owner)
{
    return row->state == WP_SHARE_KEPT && row->owner.shard == owner->shard &&
           row->owner.mailbox == owner->mailbox && row->owner.device == owner->device;
}

int wp_vault_keep(
    struct wp_vault *vault, const struct wp_share_owner *owner, const uint8_t share[WP_SHARE_SIZE])
{
    struct wp_vault_row row = {.owner = *owner, .state = WP_SHARE_KEPT};
    wp_share_id(share, row.id);
    uint32_t slot = slot_of(vault, row.id);
    if (vault->rows[slot].state == WP_SHARE_ERASED) {
        return WP_E_WIPED;
    }
    if (slot == vault->count) {
        vault->rows[vault->count++] = row;
        memcpy(vault->shares[slot], share, WP_SHARE_SIZE);
    }
    return WP_OK;
}

int wp_vault_read(
    struct wp_vault *vault, const uint8_t id[WP_SHARE_ID_SIZE], uint8_t ret_share[WP_SHARE_SIZE])
{
    if (wp_vault_state(vault, id) != WP_SHARE_KEPT) {
        return WP_E_NOT_FOUND;
    }
    memcpy(ret_share, vault->shares[slot_of(vault, id)], WP_SHARE_SIZE);
    return WP_OK;
}

int wp_vault_erase(struct wp_vault *vault, const struct wp_share_owner *owner)
{
    for (uint32_t slot = 0; slot < vault->count; slot++) {
        if (is_kept_for(&vault->rows[slot], owner)) {
            vault->rows[slot].state = WP_SHARE_ERASED;
        }
    }
    return WP_OK;
}

int wp_vault_drop(struct wp_vault *vault, const uint8_t id[WP_SHARE_ID_SIZE])
{
    vault->rows[slot_of(vault, id)].state = WP_SHARE_FREE;
    return WP_OK;
}

enum wp_share_state wp_vault_state(const struct wp_vault *vault, const uint8_t id[WP_SHARE_ID_SIZE])
{
    return vault->rows[slot_of(vault, id)].state;
}

bool wp_vault_holds(
    const struct wp_vault *vault, const struct wp_share_owner *owner, uint8_t ret_id[WP_SHARE_ID_SIZE])
{
    for (uint32_t slot = 0; slot < vault->count; slot++) {
        if (is_kept_for(&vault->rows[slot], owner)) {
            if (ret_id) {
                memcpy(ret_id, vault->rows[slot].id, WP_SHARE_ID_SIZE);
            }
            return true;
        }
    }
    return false;
}

uint32_t wp_vault_rows(const struct wp_vault *vault, uint32_t shard, uint32_t *cursor,
    struct wp_vault_row *ret_rows, uint32_t count)
{
    uint32_t found = 0;
    while (*cursor < vault->count && found < count) {
        const struct wp_vault_row *row = &vault->rows[(*cursor)++];
        if (row->state != WP_SHARE_FREE && row->owner.shard == shard) {
            ret_rows[found++] = *row;
        }
    }
    return found;
}
