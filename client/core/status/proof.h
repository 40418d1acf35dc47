/* What is proven about a copy that a colleague, its carrier, has passed on (docs/developer/threads.md).
 *
 * A copy without its sender's valid signature is unproven: its text, sender, lane, time and addressee are
 * only its carrier's word. That includes every copy of an integration's page, which has no signature. These
 * functions derive this from fields that release 0.4.0 stored too. */
#ifndef WP_CORE_PROOF_H
#define WP_CORE_PROOF_H

#include "client/core/state/core.h"

bool wp_copy_is_unproven(const Wp__HomeMessage *message);
/* Whether a copy stands in the place of the cluster's notice, which confirms that such a message exists. */
bool wp_copy_is_announced(const Wp__HomeMessage *message);
/* Whether only a carrier has recalled the copy, or says that its sender has withdrawn it. */
bool wp_copy_is_withdrawn_by_carrier(const Wp__HomeMessage *message);
/* Whether a message, passed on or not, bears a person's name without proof that they wrote it. */
bool wp_message_claims_person(struct wp_core *core, const Wp__HomeMessage *message);
/* The caution that names the carrier, or NULL if the message does not rest on a carrier's word. With
 * `has_doubt`, there is another reason to check it. */
json_t *wp_copy_caution_json(struct wp_core *core, const Wp__HomeMessage *message, bool has_doubt);

#endif
