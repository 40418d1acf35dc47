/* The cluster's own messages. A notice stands in for the text of a page: who wrote
 * to whom, and when. It carries the encrypted text along for the devices that have a held key part. These are
 * for apply. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_PAGING_NOTICE_H
#define WP_ROUTER_STATE_PAGING_NOTICE_H

#include "router/state/machine_inner.h"

/* One notice, whose body any number of mailboxes share. */
struct wp_notice {
    struct wp_row row;
    struct wp_slice envelope;
    struct wp_trace *trace;
    Wp__Sealing sealing; /* Of the row. */
    bool has_text;
    const char *missed; /* As given to wp_notice_open. */
    bool may_wait; /* It brings a correction or later report, which waits for a person without a device. */
};

/* `to` is the address that it names, and `missed` is that of a wp_page_call. The held parts of `people` are
 * released with it. After WP_OK, wp_notice_close must follow. */
[[nodiscard]] int wp_notice_open(struct wp_machine *machine, struct wp_trace *trace,
    enum wp_notice_reason reason, const char *to, const char *missed, char *const *people, size_t count,
    struct wp_notice *ret_notice);
/* Makes its row the message itself, whose sender hears how it ends. It must have the text. */
void wp_notice_promote(struct wp_notice *notice);
/* Why the mailbox cannot take the notice now: WP_OK, WP_E_NO_DEVICE or WP_E_MAILBOX_FULL. */
[[nodiscard]] int wp_notice_refusal(
    struct wp_machine *machine, const struct wp_notice *notice, struct wp_mailbox *mailbox);
[[nodiscard]] int wp_notice_queue(
    struct wp_machine *machine, const struct wp_notice *notice, struct wp_mailbox *mailbox);
void wp_notice_close(struct wp_machine *machine, const struct wp_notice *notice);

/* Queues a message that is linked to the page, with its text if the person has a key part. A full mailbox
 * gets nothing. *ret_refusal is what the writer of a copy with receipts or of an enclosure must be told, or
 * WP_OK. */
[[nodiscard]] int wp_notice_link(struct wp_machine *machine, const struct wp_page_head *page,
    const Wp__RecordLink *link, const struct wp_page_call *call, struct wp_mailbox *mailbox,
    int *ret_refusal);
/* Queues a packed PageStatus, even in a full mailbox. It replaces the page's earlier quiet one. With
 * `is_for_history`, the person's present devices do not get it. */
[[nodiscard]] int wp_notice_status(struct wp_machine *machine, const struct wp_page_head *page,
    struct wp_slice status, const Wp__StatusReader *reader, bool is_for_history, struct wp_mailbox *mailbox);
/* Carries out WP_DO_INFORM. */
[[nodiscard]] int wp_notice_inform(struct wp_machine *machine, const struct wp_page_head *page,
    const struct wp_page_call *call, struct wp_mailbox *mailbox);

/* Notifies a person of this shard that a role is now theirs, or no longer, unless `expires_ms` has passed.
 * From feature level 4, it replaces the notice about that role that still waits for them. */
[[nodiscard]] int wp_notice_holding(
    struct wp_machine *machine, const Wp__RecordHolding *holding, uint64_t expires_ms);
/* When that waiting notice expires; 0 if there is none. */
uint64_t wp_notice_holding_expiry_ms(const struct wp_machine *machine, const Wp__RecordHolding *holding);

#define WP_NOTICE_SENDERS_SIZE 400U
/* Tells a person that urgent messages of `senders`, a list within that size, are on a lost device. */
[[nodiscard]] int wp_notice_lost_device(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *senders);

/* Makes an id of the present time, which is the same on every replica. */
void wp_notice_id_make(
    const struct wp_machine *machine, struct wp_slice basis, uint64_t seed, uint8_t ret_id[WP_UUID_SIZE]);

/* Whether the entry has room for a further notice with an envelope of this size. */
bool wp_notice_can_release(const struct wp_machine *machine, size_t size);

#endif
