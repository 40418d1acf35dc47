/* Parses the setting `management.helpdesk_powers`. */
#include "node/config/helpdesk.h"

#include "proto/origin.h"

struct wp_slice wp_helpdesk_powers_parse(const char *list, struct wp_helpdesk_powers *powers)
{
    struct wp_slice entry;
    while ((entry = wp_origin_list_next(&list)).size > 0) {
        if (wp_slice_equal(entry, wp_text_slice("wipe"))) {
            powers->wipe = true;
        } else if (wp_slice_equal(entry, wp_text_slice("secrets"))) {
            powers->secrets = true;
        } else if (wp_slice_equal(entry, wp_text_slice("alarms"))) {
            powers->alarms = true;
        } else {
            break;
        }
    }
    return entry;
}
