/* A command that timed out may take effect at any later time, so the person may end as a leaver again. The
 * check holds in either case. */
#include "tests/sim/leaver.h"

#include <string.h>

#include "base/error.h"
#include "router/state/directory/users.h"
#include "tests/sim/cluster.h"
#include "tests/sim/orders.h"
#include "tests/sim/world.h"

#define STEP_US 100000U
#define STEPS 6U

static char user[] = "locum";
static char lost[] = "lost";
static char kept[] = "kept";
static uint8_t key[WP_SECRET_HASH_SIZE] = {7};

static struct {
    bool present;
    uint32_t done;
    struct sim_order *orders[STEPS];
    Wp__DirectoryChange changes[STEPS];
    Wp__DirectoryChange *lists[STEPS];
    Wp__CommandDirectory syncs[STEPS];
    Wp__CommandDeviceAdd adds[STEPS];
    Wp__CommandDeviceLock lock;
} leaver;

static void order_set(uint32_t step, uint8_t command, const ProtobufCMessage *message)
{
    leaver.orders[step] = sim_order_create();
    leaver.orders[step]->name = user;
    leaver.orders[step]->command = command;
    leaver.orders[step]->message = message;
}

static void sync_set(uint32_t step, Wp__DirectoryAction action)
{
    wp__directory_change__init(&leaver.changes[step]);
    leaver.changes[step].action = action;
    leaver.changes[step].name = user;
    leaver.changes[step].key = wp_lend_bytes(key, WP_UUID_SIZE);
    leaver.lists[step] = &leaver.changes[step];
    wp__command_directory__init(&leaver.syncs[step]);
    leaver.syncs[step].changes = &leaver.lists[step];
    leaver.syncs[step].n_changes = 1;
    order_set(step, WP_COMMAND_DIRECTORY, &leaver.syncs[step].base);
}

/* A user with a secret cannot be linked, but one who is linked may get such a device. */
static void device_set(uint32_t step, char *device)
{
    wp__command_device_add__init(&leaver.adds[step]);
    leaver.adds[step].user = user;
    leaver.adds[step].device = device;
    leaver.adds[step].secret_hash = wp_lend_bytes(key, sizeof key);
    order_set(step, WP_COMMAND_DEVICE_ADD, &leaver.adds[step].base);
}

static void step_take(void *context, uint64_t argument)
{
    struct sim_order *order = leaver.orders[leaver.done];
    if (sim_order_pursue(order)) {
        if (order->error == WP_E_NO_SPACE) {
            order->answered = false;
        } else if (order->error &&
                   !(order->error == WP_E_EXISTS && order->command == WP_COMMAND_DEVICE_ADD)) {
            sim_breach("I23", "step %u of the directory sync is refused: %s", leaver.done,
                wp_error_slug(order->error));
        } else {
            leaver.done++;
        }
    }
    if (!sim_leaver_done()) {
        sim_after(STEP_US, NULL, step_take, context, argument);
    }
}

void sim_leaver_begin(bool present)
{
    memset(&leaver, 0, sizeof leaver);
    leaver.present = present;
    if (!present) {
        return;
    }
    wp__command_device_lock__init(&leaver.lock);
    leaver.lock.user = user;
    leaver.lock.device = lost;
    leaver.lock.locked = true;
    sync_set(0, WP__DIRECTORY_ACTION__USER_LINK);
    device_set(1, lost);
    device_set(2, kept);
    sync_set(3, WP__DIRECTORY_ACTION__USER_SUSPEND);
    order_set(4, WP_COMMAND_DEVICE_LOCK, &leaver.lock.base);
    sync_set(5, WP__DIRECTORY_ACTION__USER_RESUME);
    sim_after(STEP_US, NULL, step_take, NULL, 0);
}

bool sim_leaver_done(void)
{
    return !leaver.present || leaver.done == STEPS;
}

void sim_leaver_check(const char *node, uint32_t shard, const struct wp_machine *machine)
{
    if (leaver.done < STEPS || wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, user) != shard) {
        return;
    }
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user));
    if (!mailbox || mailbox->device_count != 2 ||
        memcmp(mailbox->directory_key.bytes, key, WP_UUID_SIZE) != 0) {
        sim_breach("I23", "%s has lost the link to the directory", node);
    } else if (!wp_mailbox_device_named(mailbox, lost)->locked_ms) {
        sim_breach("I23", "%s let the sync undo the help desk's lock", node);
    } else if (!wp_mailbox_device_named(mailbox, kept)->locked_ms != !mailbox->left_ms) {
        sim_breach("I23", "%s has a lock that does not follow the directory", node);
    }
}
