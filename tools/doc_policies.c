/* wp-policies-doc: prints docs/reference/policies.md from the table of policies; a test compares them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/frame.h"
#include "proto/policy.h"

int main(void)
{
    printf(
        "# Policies\n\n"
        "Generated from `proto/policy.h` by `wp-policies-doc`.\n\n"
        "A policy is a setting that is stored in the cluster and holds on every router. A change needs no\n"
        "restart. For example, to report an unacknowledged STAT after 90 seconds and see all current "
        "values:\n\n"
        "    wardpostctl policy set stat_deadline_s 90\n"
        "    wardpostctl policy list\n\n"
        "The default holds until a value is set.\n\n"
        "A new cluster starts with some values already set. `stat_deadline_s` is 120, and\n"
        "`urgent_climbs` is `on`. `plain_integrations`,\n"
        "`direct_path` and the limits from `mailbox_messages_max` on come from the router's\n"
        "[configuration](configuration.md), where `plain_integrations` defaults to refusing.\n\n"
        "| policy | values | default | meaning |\n|---|---|---|---|\n");
    for (const struct wp_policy_row *row = wp_policies; row < wp_policies + WP_POLICY_COUNT; row++) {
        if (row->type == WP_POLICY_TYPE_NUMBER) {
            printf("| `%s` | %" PRIu64 " to %" PRIu64, row->name, row->min, row->max);
        } else {
            printf("| `%s` | `%s`", row->name, row->words);
        }
        printf(" | `%.*s` | %s", (int)strcspn(row->words, " "), row->words, row->help);
        if (row->level > WP_FEATURE_LEVEL_FLOOR) {
            printf(" (needs feature level %" PRIu32 ")", row->level);
        }
        puts(" |");
    }
    return 0;
}
