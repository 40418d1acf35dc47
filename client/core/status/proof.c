#include "client/core/status/proof.h"

#include "base/error.h"
#include "base/json.h"
#include "client/core/keys/contacts.h"
#include "client/core/people/names.h"

bool wp_copy_is_unproven(const Wp__HomeMessage *message)
{
    return message->passed_by[0] && message->sealing != WP__SEALING__DEVICE;
}

bool wp_copy_is_announced(const Wp__HomeMessage *message)
{
    /* Release 0.4.0 kept only the id under which the cluster had rung. */
    return message->passed_by[0] && (message->announced || (message->stat && message->stat->n_ids > 0));
}

bool wp_copy_is_withdrawn_by_carrier(const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    if (!message->passed_by[0]) {
        return false;
    }
    if (stat && stat->withdrawn) { /* Release 0.4.0 shows the difference only by `closed`. */
        return stat->withdrawn->provisional || !stat->closed;
    }
    return message->recall != NULL;
}

bool wp_message_claims_person(struct wp_core *core, const Wp__HomeMessage *message)
{
    Wp__HomeContact *sender;
    if (message->mine || message->change || message->sealing == WP__SEALING__DEVICE) {
        return false;
    }
    return message->unverified || (wp_contact_load(core, message->from, &sender) == WP_OK &&
                                      (sender->n_devices > 0 || sender->mailbox_key.len > 0));
}

static json_t *check_text(struct wp_core *core, const Wp__HomeMessage *message)
{
    json_t *sender = wp_peer_json(core, message->from);
    const char *phone = wp_json_string(sender, "phone");
    const char *carrier = wp_display_name(core, message->passed_by);
    const char *name = wp_display_name(core, message->from);
    json_t *text;
    if (phone) {
        text = json_sprintf("Passed on by %s. Check with %s (%s)", carrier, name, phone);
    } else {
        text = json_sprintf("Passed on by %s. Check with %s", carrier, name);
    }
    json_decref(sender);
    return text;
}

json_t *wp_copy_caution_json(struct wp_core *core, const Wp__HomeMessage *message, bool has_doubt)
{
    const char *code = "passed";
    json_t *text;
    if (wp_copy_is_withdrawn_by_carrier(message)) {
        text = json_sprintf("Withdrawn by %s, who passed it on", wp_display_name(core, message->passed_by));
    } else if (!wp_copy_is_unproven(message)) {
        return NULL;
    } else if (has_doubt || message->contradicted_by[0] || wp_copy_is_announced(message) ||
               wp_message_claims_person(core, message)) {
        code = "check";
        text = check_text(core, message);
    } else {
        text = json_sprintf("Passed on by %s, who says that it is from %s",
            wp_display_name(core, message->passed_by), wp_display_name(core, message->from));
    }
    return json_pack("{s:s, s:o}", "code", code, "text", text);
}
