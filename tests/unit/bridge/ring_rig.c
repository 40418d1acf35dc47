#include "tests/unit/bridge/ring_rig.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/try.h"
#include "tests/support/test.h"

int ring_rig_setup(void **state)
{
    struct ring_rig *rig = *state = malloc(sizeof *rig);
    assert_non_null(rig);
    *rig = (struct ring_rig){.folder = "ring-XXXXXX"};
    assert_non_null(mkdtemp(rig->folder));
    ring_rig_write(rig, "login", 0600, "wardpost\ns3cret\n");
    return 0;
}

static int entry_remove(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status, (void)type, (void)place;
    return remove(path);
}

int ring_rig_teardown(void **state)
{
    struct ring_rig *rig = *state;
    int result = nftw(rig->folder, entry_remove, 4, FTW_DEPTH | FTW_PHYS);
    wp_bridge_config_free(&rig->settings);
    free(rig);
    return result;
}

void ring_rig_write(const struct ring_rig *rig, const char *name, mode_t mode, const char *content)
{
    char path[256];
    snprintf(path, sizeof path, "%s/%s", rig->folder, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(content, file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, mode), 0);
}

int ring_rig_load(struct ring_rig *rig, const char *yaml)
{
    wp_bridge_config_free(&rig->settings);
    rig->text[0] = '\0';
    char whole[4096];
    snprintf(whole, sizeof whole, "%s\nnode: b\ncredentials: %s\ngateways:\n  addresses: ward.test:8883\n",
        yaml, rig->folder);
    WP_TRY(wp_bridge_config_parse(whole, &rig->settings, rig->text, sizeof rig->text));
    return wp_ring_settings_check(rig->settings, rig->text, sizeof rig->text);
}

struct wp_call_order ring_rig_order(void)
{
    return (struct wp_call_order){.pbx = "127.0.0.1",
        .pbx_port = 5060,
        .rtp_port_min = 16384,
        .rtp_port_max = 32767,
        .realm = "pbx.test",
        .username = "wardpost",
        .password = "s3cret",
        .caller_id = "4999",
        .to = "4711",
        .senders = {{"4100"}},
        .silence_ms = WP_CALL_SILENCE_MS,
        .ring_ms = WP_CALL_RING_MS,
        .notice_ms = WP_CALL_NOTICE_MS};
}
