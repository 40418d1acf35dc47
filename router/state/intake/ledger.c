/* The ledger: an entry for each page that a user of this shard has sent. It tells a repeat where the page
 * went, and folds the page's receipts and notices into its state.
 *
 * Receipts and notices pass through the sender's shard whether or not anybody subscribes, so untraced lanes
 * have a state too. An integration has no keys for read receipts, so devices report its messages with the RPC
 * "read" (read_mark.c). Confirmations of events are replicated, but only the leader knows which events are
 * reserved by hold_s.
 *
 * 1. A page is entered by a claim before it is submitted, or by the news that a user's shard has accepted it.
 * 2. An id's digest leads to the newest entry, and `namesake` to older ones.
 * 3. Numbers ascend, and follow the time, so one that a sender may still confirm is not given out again.
 * 4. A sender's entries leave oldest first, so the indexes are the same after a restart.
 * 5. An entry is in its sender's `pending` list and in `by_number` exactly while it has unconfirmed events.
 * 6. From feature level 4, the repeat of a lost page gets an entry of its own, with the same digest. */
#include <stdlib.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/users.h"
#include "router/state/intake/intake.h"
#include "router/state/machine_inner.h"

#define REPEAT_MS ((uint64_t)WP_SEEN_KEEP_MS)
#define KEEP_MS (7 * REPEAT_MS)
#define AGED_PER_ENTRY_MAX 256U
#define EVENTS_MAX 32U         /* A sequence is an entry's number times this, plus the event's index. */
#define MINOR_EVENTS_UNTIL 16U /* The rest is kept for those that decide the state. */
#define LOST_STAT_PAUSE_MS 60000U
#define RECENT_MS 5000U
#define DOUBTS 4096U
#define DOUBT_MS 1000U /* News from another shard takes about a tenth of this. */
#define NEWS_MS 3000U  /* The same across a change of leader. */

struct event {
    uint64_t time_ms;
    uint32_t name; /* Interned. */
    int16_t error;
    uint8_t state;
};

struct entry {
    TAILQ_ENTRY(entry) all, of_sender, pending;
    struct entry *namesake;
    struct sender *sender;
    struct event *events;
    uint64_t number;
    uint64_t time_ms;
    uint64_t repeat_key;
    uint64_t lost_ms;
    uint64_t held_until_ms; /* This and `offered` are the leader's own, and are not replicated. */
    uint32_t address;       /* Interned. */
    uint32_t recipients, delivered, failed;
    uint8_t id[WP_UUID_SIZE];
    uint8_t event_count, confirmed, offered;
    uint8_t lane;
    bool fallback, report, complete, lacks_text, passed_on;
    char context[];
};

TAILQ_HEAD(entries, entry);

struct sender {
    struct entries entries, pending;
    uint64_t bytes;
    struct wp_slice name; /* Interned. */
};

/* An attempt that the leader was asked about. */
struct doubt {
    uint8_t id[WP_UUID_SIZE];
    uint64_t until_ms;
};

struct wp_page_ledger {
    struct entries all; /* By number. */
    struct wp_names senders, by_digest, by_repeat_key, by_number;
    uint64_t bytes;
    struct doubt *doubts; /* DOUBTS of them by digest, or NULL. Not replicated. */
};

static struct wp_slice digest_of(const uint8_t id[WP_UUID_SIZE])
{
    return wp_slice(id + WP_PAGE_DIGEST_AT, WP_PAGE_DIGEST_SIZE);
}

static struct wp_slice sender_key(const void *sender)
{
    return ((const struct sender *)sender)->name;
}

static struct wp_slice digest_key(const void *entry)
{
    return digest_of(((const struct entry *)entry)->id);
}

static struct wp_slice repeat_key(const void *entry)
{
    return wp_slice(&((const struct entry *)entry)->repeat_key, sizeof(uint64_t));
}

static struct wp_slice number_key(const void *entry)
{
    return wp_slice(&((const struct entry *)entry)->number, sizeof(uint64_t));
}

static void *index_find(const struct wp_names *index, struct wp_slice key)
{
    return wp_names_find(index, key, wp_names_hash(key));
}

/* Does nothing if another object has its key. */
static void index_remove(struct wp_names *index, const void *object)
{
    if (index_find(index, index->key(object)) == object) {
        wp_names_remove(index, object, wp_names_hash(index->key(object)));
    }
}

/* The object replaces another with its key. */
[[nodiscard]] static int index_put(struct wp_names *index, void *object)
{
    const void *old = index_find(index, index->key(object));
    if (old) {
        index_remove(index, old);
    }
    return wp_names_insert(index, object, wp_names_hash(index->key(object)));
}

int wp_ledger_init(struct wp_machine *machine)
{
    struct wp_page_ledger *ledger = calloc(1, sizeof *ledger);
    if (!ledger) {
        return WP_E_NOMEM;
    }
    TAILQ_INIT(&ledger->all);
    wp_names_init(&ledger->senders, sender_key);
    wp_names_init(&ledger->by_digest, digest_key);
    wp_names_init(&ledger->by_repeat_key, repeat_key);
    wp_names_init(&ledger->by_number, number_key);
    machine->ledger = ledger;
    return WP_OK;
}

void wp_ledger_fini(struct wp_machine *machine)
{
    struct wp_page_ledger *ledger = machine->ledger;
    if (!ledger) {
        return;
    }
    for (struct entry *entry = TAILQ_FIRST(&ledger->all), *next; entry; entry = next) {
        next = TAILQ_NEXT(entry, all);
        free(entry->events);
        free(entry);
    }
    for (uint32_t i = 0; i < ledger->senders.capacity; i++) {
        free(ledger->senders.slots[i].object);
    }
    wp_names_fini(&ledger->senders);
    wp_names_fini(&ledger->by_digest);
    wp_names_fini(&ledger->by_repeat_key);
    wp_names_fini(&ledger->by_number);
    free(ledger->doubts);
    free(ledger);
    machine->ledger = NULL;
}

static bool is_pending(const struct entry *entry)
{
    return entry->report && entry->confirmed < entry->event_count;
}

static uint64_t bytes_of(const struct entry *entry)
{
    return WP_LEDGER_ENTRY_BYTES + strlen(entry->context);
}

/* A name that passes to another user takes no page along. */
static bool is_of(const struct wp_machine *machine, const struct entry *entry, struct wp_slice sender)
{
    const struct wp_mailbox *mailbox =
        wp_slice_equal(entry->sender->name, sender) ? wp_machine_user(machine, sender) : NULL;
    return mailbox && wp_mailbox_holder_check(mailbox, entry->time_ms) == WP_OK;
}

static struct entry *entry_find(const struct wp_machine *machine, struct wp_slice sender, const uint8_t *id)
{
    struct entry *entry = index_find(&machine->ledger->by_digest, digest_of(id));
    while (entry && !(memcmp(entry->id, id, WP_UUID_SIZE) == 0 && is_of(machine, entry, sender))) {
        entry = entry->namesake;
    }
    return entry;
}

static struct entry *earlier_find(
    const struct wp_machine *machine, struct wp_slice sender, const uint8_t *id, uint64_t now_ms)
{
    struct entry *entry = index_find(&machine->ledger->by_digest, digest_of(id));
    return entry && now_ms < entry->time_ms + REPEAT_MS && is_of(machine, entry, sender) ? entry : NULL;
}

/* A LedgerEntry with room for its events. */
struct description {
    Wp__LedgerEntry entry;
    Wp__LedgerEvent *pointers[EVENTS_MAX];
    Wp__LedgerEvent events[EVENTS_MAX];
};

static char *name_of(const struct wp_machine *machine, uint32_t interned)
{
    return wp_lend_text((const char *)wp_intern_name(&machine->intern, interned).data);
}

static Wp__LedgerEntry head_describe(const struct wp_machine *machine, const struct entry *entry)
{
    Wp__LedgerEntry head = WP__LEDGER_ENTRY__INIT;
    head.id = wp_lend_bytes(entry->id, WP_UUID_SIZE);
    head.address = name_of(machine, entry->address);
    head.lane = (Wp__Lane)entry->lane;
    head.repeat_key = entry->repeat_key;
    head.context = wp_lend_text(entry->context);
    head.recipients = entry->recipients;
    head.fallback = entry->fallback;
    head.report = entry->report;
    head.complete = entry->complete;
    head.sender = wp_lend_text((const char *)entry->sender->name.data);
    head.time_ms = entry->time_ms;
    head.confirmed = entry->confirmed;
    head.delivered = entry->delivered;
    head.failed = entry->failed;
    head.lost_ms = entry->lost_ms;
    head.lacks_text = entry->lacks_text;
    head.passed_on = entry->passed_on;
    return head;
}

/* Lists the events from `first` up to `end`. */
static void describe(const struct wp_machine *machine, const struct entry *entry, uint32_t first,
    uint32_t end, struct description *out)
{
    WP_ASSERT(first <= end && end <= entry->event_count);
    out->entry = head_describe(machine, entry);
    out->entry.events = out->pointers;
    out->entry.n_events = end - first;
    for (uint32_t i = 0; i < end - first; i++) {
        const struct event *event = &entry->events[first + i];
        out->pointers[i] = &out->events[i];
        wp__ledger_event__init(&out->events[i]);
        out->events[i].state = (Wp__ReceiptState)event->state;
        out->events[i].name = name_of(machine, event->name);
        out->events[i].error = event->error;
        out->events[i].time_ms = event->time_ms;
    }
}

[[nodiscard]] static int entry_put(struct wp_machine *machine, const struct entry *entry)
{
    struct description record;
    struct wp_key key;
    describe(machine, entry, 0, entry->event_count, &record);
    wp_key_mailbox(&key, machine->shard, WP_KEY_LEDGER, entry->number);
    if (WP_BUG_IS(LEDGER_NOT_STORED)) {
        return WP_OK;
    }
    return wp_machine_put_packed(machine, &key, &record.entry.base);
}

static void pending_remove(struct wp_page_ledger *ledger, struct entry *entry)
{
    TAILQ_REMOVE(&entry->sender->pending, entry, pending);
    index_remove(&ledger->by_number, entry);
}

static void entry_remove(struct wp_machine *machine, struct entry *entry)
{
    struct wp_page_ledger *ledger = machine->ledger;
    WP_ASSERT(entry == TAILQ_FIRST(&entry->sender->entries));
    struct entry *newer = index_find(&ledger->by_digest, digest_key(entry));
    if (newer == entry) {
        index_remove(&ledger->by_digest, entry);
        if (entry->namesake) { /* It takes the slot that was just freed, which cannot fail. */
            (void)index_put(&ledger->by_digest, entry->namesake);
        }
    } else {
        while (newer->namesake != entry) {
            newer = newer->namesake;
        }
        newer->namesake = entry->namesake;
    }
    index_remove(&ledger->by_repeat_key, entry);
    if (is_pending(entry)) {
        pending_remove(ledger, entry);
        machine->drops[WP_DROP_CHANGES]++;
    }
    TAILQ_REMOVE(&ledger->all, entry, all);
    TAILQ_REMOVE(&entry->sender->entries, entry, of_sender);
    ledger->bytes -= bytes_of(entry);
    entry->sender->bytes -= bytes_of(entry);
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_LEDGER, entry->number);
    wp_state_delete(machine->batch, wp_key_slice(&key));
    free(entry->events);
    free(entry);
}

void wp_ledger_age(struct wp_machine *machine)
{
    struct entry *oldest = TAILQ_FIRST(&machine->ledger->all);
    for (uint32_t i = 0; i < AGED_PER_ENTRY_MAX && oldest && oldest->time_ms + KEEP_MS <= machine->time_ms;
        i++) {
        struct entry *next = TAILQ_NEXT(oldest, all);
        entry_remove(machine, oldest);
        oldest = next;
    }
}

/* One sender's flood does not make the ledger forget the pages of the others. */
static void room_make(struct wp_machine *machine)
{
    const struct wp_page_ledger *ledger = machine->ledger;
    while (ledger->bytes > WP_LEDGER_BYTES_MAX) {
        const struct sender *largest = TAILQ_FIRST(&ledger->all)->sender;
        for (uint32_t i = 0; i < ledger->senders.capacity; i++) {
            const struct sender *sender = ledger->senders.slots[i].object;
            if (sender &&
                (sender->bytes > largest->bytes ||
                    (sender->bytes == largest->bytes &&
                        TAILQ_FIRST(&sender->entries)->number < TAILQ_FIRST(&largest->entries)->number))) {
                largest = sender;
            }
        }
        entry_remove(machine, TAILQ_FIRST(&largest->entries));
    }
}

/* Returns NULL when out of memory. */
static struct sender *sender_get(struct wp_machine *machine, struct wp_slice name)
{
    struct sender *sender = index_find(&machine->ledger->senders, name);
    if (sender) {
        return sender;
    }
    uint32_t interned = wp_intern_get(&machine->intern, name);
    sender = interned ? calloc(1, sizeof *sender) : NULL;
    if (!sender) {
        return NULL;
    }
    sender->name = wp_intern_name(&machine->intern, interned);
    TAILQ_INIT(&sender->entries);
    TAILQ_INIT(&sender->pending);
    if (index_put(&machine->ledger->senders, sender)) {
        free(sender);
        return NULL;
    }
    return sender;
}

static bool page_valid(const Wp__LedgerEntry *page)
{
    return page && page->id.len == WP_UUID_SIZE && wp_address_well_formed(page->address) &&
           (uint32_t)page->lane < WP_LANE_COUNT && strlen(page->context) <= WP_PAGE_CONTEXT_MAX;
}

[[nodiscard]] static int route_set(
    struct wp_machine *machine, struct entry *entry, const Wp__LedgerEntry *page)
{
    entry->address = wp_intern_get(&machine->intern, wp_text_slice(page->address));
    entry->recipients = page->recipients;
    entry->fallback = page->fallback;
    return entry->address ? WP_OK : WP_E_NOMEM;
}

/* Adds an entry without events to memory. Returns NULL when out of memory, which stops the machine. */
static struct entry *entry_add(struct wp_machine *machine, struct wp_slice sender_name,
    const Wp__LedgerEntry *page, uint64_t number, uint64_t time_ms)
{
    struct wp_page_ledger *ledger = machine->ledger;
    struct sender *sender = sender_get(machine, sender_name);
    size_t context_size = strlen(page->context) + 1;
    struct entry *entry = sender ? calloc(1, sizeof *entry + context_size) : NULL;
    if (!entry) {
        return NULL;
    }
    entry->sender = sender;
    entry->number = number;
    entry->time_ms = time_ms;
    entry->repeat_key = page->repeat_key;
    entry->lane = (uint8_t)page->lane;
    entry->report = page->report;
    entry->lost_ms = page->lost_ms;
    entry->passed_on = page->passed_on;
    memcpy(entry->id, page->id.data, WP_UUID_SIZE);
    memcpy(entry->context, page->context, context_size);
    entry->namesake = index_find(&ledger->by_digest, digest_key(entry));
    TAILQ_INSERT_TAIL(&ledger->all, entry, all);
    TAILQ_INSERT_TAIL(&sender->entries, entry, of_sender);
    ledger->bytes += bytes_of(entry);
    sender->bytes += bytes_of(entry);
    int error = route_set(machine, entry, page);
    error = error ? error : index_put(&ledger->by_digest, entry);
    error = error || !entry->repeat_key ? error : index_put(&ledger->by_repeat_key, entry);
    return error ? NULL : entry;
}

static struct entry *entry_create(
    struct wp_machine *machine, struct wp_slice sender, const Wp__LedgerEntry *page)
{
    const struct wp_page_ledger *ledger = machine->ledger;
    const struct entry *same_key =
        index_find(&ledger->by_repeat_key, wp_slice(&page->repeat_key, sizeof page->repeat_key));
    machine->drops[WP_DROP_REPEAT_KEY] += same_key && machine->time_ms < same_key->time_ms + REPEAT_MS &&
                                          !wp_slice_equal(digest_key(same_key), digest_of(page->id.data));
    const struct entry *last = TAILQ_LAST(&ledger->all, entries);
    return entry_add(
        machine, sender, page, MAX(last ? last->number + 1 : 1, machine->time_ms), machine->time_ms);
}

[[nodiscard]] static int event_append(struct wp_machine *machine, struct entry *entry, struct event event)
{
    WP_ASSERT(entry->event_count < EVENTS_MAX);
    struct event *events = realloc(entry->events, (entry->event_count + 1U) * sizeof *events);
    entry->events = events ? events : entry->events;
    if (!events || !event.name) {
        return WP_E_NOMEM;
    }
    bool was_pending = is_pending(entry);
    entry->events[entry->event_count++] = event;
    if (was_pending || !is_pending(entry)) {
        return WP_OK;
    }
    TAILQ_INSERT_TAIL(&entry->sender->pending, entry, pending);
    return index_put(&machine->ledger->by_number, entry);
}

/* With a `name` of 0, anybody's counts. */
/* Somebody who acknowledged only a notice is left out, because they may yet acknowledge the text. */
static bool event_has(const struct entry *entry, uint32_t state, uint32_t name)
{
    for (uint32_t i = 0; i < entry->event_count; i++) {
        const struct event *event = &entry->events[i];
        if (event->state == state && (!name || (event->name == name && event->error != WP_E_UNREADABLE))) {
            return true;
        }
    }
    return false;
}

/* Whether somebody has dealt with the page, or its sender has taken it back. */
static bool has_ended(const struct entry *entry)
{
    for (uint32_t i = 0; i < entry->event_count; i++) {
        switch (entry->events[i].state) {
        case WP__RECEIPT_STATE__ACKNOWLEDGED:
        case WP__RECEIPT_STATE__ACKNOWLEDGED_COVER:
            if (entry->events[i].error != WP_E_UNREADABLE) {
                return true;
            }
            break;
        case WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY:
        case WP__RECEIPT_STATE__CLOSED:
        case WP__RECEIPT_STATE__CLOSED_TEAM:
        case WP__RECEIPT_STATE__CLOSED_ROLE:
        case WP__RECEIPT_STATE__CANCELLED:
        case WP__RECEIPT_STATE__REPLACED:
            return true;
        default:
            break;
        }
    }
    return false;
}

/* Whether a repeat is to be delivered. An alarm may repeat every few seconds while nobody can get it, and
 * each new STAT rings again for its covers, so only the first repeat of a STAT is delivered without a pause.
 */
static bool is_lost(const struct entry *entry, uint64_t now_ms)
{
    bool all_failed = entry->failed > 0 && entry->failed >= entry->recipients && entry->delivered == 0;
    bool pauses =
        entry->lane == WP__LANE__STAT && entry->lost_ms && now_ms < entry->time_ms + LOST_STAT_PAUSE_MS;
    return entry->complete && (all_failed || entry->lacks_text) && !pauses && !has_ended(entry) &&
           !WP_BUG_IS(LOST_PAGE_IS_REPEAT);
}

[[nodiscard]] static int acceptance_note(struct wp_machine *machine, struct entry *entry, uint64_t time_ms)
{
    if (event_has(entry, WP__RECEIPT_STATE__PAGE_ACCEPTED, 0) || entry->event_count == EVENTS_MAX) {
        return WP_OK;
    }
    const char *name = wp_address_parse(name_of(machine, entry->address)).name;
    return event_append(machine, entry,
        (struct event){.time_ms = time_ms,
            .name = wp_intern_get(&machine->intern, wp_text_slice(name)),
            .state = WP__RECEIPT_STATE__PAGE_ACCEPTED});
}

/* A claim under another id loses to the entry of an earlier attempt, unless it names that one as lost. One
 * under the same id moves the page to its address, unless it is complete. */
[[nodiscard]] static int page_enter(
    struct wp_machine *machine, struct wp_slice sender, const Wp__LedgerEntry *page, uint64_t time_ms)
{
    struct entry *entry = entry_find(machine, sender, page->id.data);
    const struct entry *earlier = earlier_find(machine, sender, page->id.data, machine->time_ms);
    bool follows = earlier && page->lost_ms && page->lost_ms == wp_uuid7_time_ms(earlier->id);
    bool loses = !entry && !page->complete && earlier && !follows && !WP_BUG_IS(SECOND_CLAIM_WINS);
    if (loses || (entry && entry->complete)) {
        return WP_OK;
    }
    entry = entry ? entry : entry_create(machine, sender, page);
    int error = entry ? route_set(machine, entry, page) : WP_E_NOMEM;
    if (!error && page->complete) {
        entry->complete = true;
        error = acceptance_note(machine, entry, time_ms);
    }
    error = error ? error : entry_put(machine, entry);
    if (!error) {
        room_make(machine);
    }
    return error;
}

/* Without an address, it only marks the entry with its id as complete. */
[[nodiscard]] static int apply_ledger_claim(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    Wp__LedgerEntry *page = ((const Wp__CommandLedgerClaim *)message)->entry;
    bool named = page && page->id.len == WP_UUID_SIZE && wp_machine_user_active(machine, page->sender);
    if (!named || (page->address[0] && !page_valid(page))) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    struct wp_slice sender = wp_text_slice(page->sender);
    if (page->address[0]) {
        return page_enter(machine, sender, page, machine->time_ms);
    }
    const struct entry *entry = entry_find(machine, sender, page->id.data);
    if (!entry) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    Wp__LedgerEntry completed = head_describe(machine, entry);
    completed.complete = true;
    return page_enter(machine, sender, &completed, machine->time_ms);
}

const struct wp_command_kind wp_command_ledger_claim = {
    &wp__command_ledger_claim__descriptor, apply_ledger_claim, 3, WP_CMD_WHEN_FULL};

enum listing { LIST_NEVER, LIST_FIRST, LIST_WHILE_FEW, LIST_EACH };

static enum listing listing_of(uint32_t state)
{
    switch (state) {
    case WP__RECEIPT_STATE__IDLE:
    case WP__RECEIPT_STATE__QUEUED:
    case WP__RECEIPT_STATE__NOTIFIED:
    case WP__RECEIPT_STATE__RESEND:
    case WP__RECEIPT_STATE__WANTED:
    case WP__RECEIPT_STATE__RING:
    case WP__RECEIPT_STATE__RING_TEAM:
    case WP__RECEIPT_STATE__RING_ROLE:
    case WP__RECEIPT_STATE__UNDELIVERED:
        return LIST_NEVER;
    case WP__RECEIPT_STATE__DELIVERED:
    case WP__RECEIPT_STATE__EXPIRED:
    case WP__RECEIPT_STATE__REFUSED:
    case WP__RECEIPT_STATE__PAGE_READ:
        return LIST_FIRST;
    case WP__RECEIPT_STATE__COVERED:
    case WP__RECEIPT_STATE__COVERED_TEAM:
    case WP__RECEIPT_STATE__DECLINED:
    case WP__RECEIPT_STATE__ROUTED:
    case WP__RECEIPT_STATE__DELAYED:
        return LIST_WHILE_FEW;
    default:
        return LIST_EACH;
    }
}

/* Below STAT, nobody answers for the recipient, so a page is not read just because the fallback has read it.
 */
static bool is_read_elsewhere(
    const struct wp_machine *machine, const struct entry *entry, const struct wp_ended *ended)
{
    if (ended->state != WP__RECEIPT_STATE__PAGE_READ || entry->lane == WP__LANE__STAT || !entry->passed_on) {
        return false;
    }
    struct wp_address to = wp_address_parse(name_of(machine, entry->address));
    if (to.kind == WP_ADDRESS_USER) {
        return !wp_slice_equal(ended->person, wp_text_slice(to.name));
    }
    return entry->delivered == 0;
}

[[nodiscard]] static int event_apply(
    struct wp_machine *machine, struct entry *entry, const struct wp_ended *ended)
{
    if (ended->state == WP__RECEIPT_STATE__PAGE_LOST) {
        entry->lacks_text = true;
        return entry_put(machine, entry);
    }
    if (machine->level >= 4 &&
        (ended->state == WP__RECEIPT_STATE__COVERED || ended->state == WP__RECEIPT_STATE__COVERED_TEAM)) {
        entry->passed_on = true;
    }
    bool unread = ended->error == WP_E_UNREADABLE && ended->state != WP__RECEIPT_STATE__REFUSED;
    enum listing listing = unread ? LIST_WHILE_FEW : listing_of(ended->state);
    /* The page's state says that it was cancelled or replaced, so this is no failure. */
    if (listing == LIST_NEVER || ended->error == WP_E_RECALLED || is_read_elsewhere(machine, entry, ended)) {
        return WP_OK;
    }
    bool delivered = ended->state == WP__RECEIPT_STATE__DELIVERED;
    entry->delivered += delivered;
    bool failed = ended->state == WP__RECEIPT_STATE__EXPIRED || ended->state == WP__RECEIPT_STATE__REFUSED;
    entry->failed += failed;
    /* Only the last failure of a team says that nobody has the page. */
    listing = failed && entry->recipients > 1 && entry->failed == entry->recipients ? LIST_EACH : listing;
    /* A team's first delivery can overtake the gateway's word that the page is complete. */
    int error = delivered ? acceptance_note(machine, entry, entry->time_ms) : WP_OK;
    const struct event event = {
        ended->time_ms, wp_intern_get(&machine->intern, ended->person), ended->error, ended->state};
    if (!error && entry->event_count < (listing == LIST_WHILE_FEW ? MINOR_EVENTS_UNTIL : EVENTS_MAX) &&
        !event_has(entry, event.state, listing == LIST_FIRST ? 0 : event.name)) {
        error = event_append(machine, entry, event);
    }
    return error ? error : entry_put(machine, entry);
}

/* The repeat of a lost STAT to a user is its resend. It has receipts of its own, but the notices about both
 * come under the id of the first. */
[[nodiscard]] static int resends_update(
    struct wp_machine *machine, const struct entry *first, const struct wp_ended *ended)
{
    bool is_shared = listing_of(ended->state) != LIST_FIRST && ended->state != WP__RECEIPT_STATE__REPLACED &&
                     ended->state != WP__RECEIPT_STATE__CANCELLED;
    if (!is_shared || first->lane != WP__LANE__STAT ||
        wp_address_parse(name_of(machine, first->address)).kind != WP_ADDRESS_USER) {
        return WP_OK;
    }
    for (struct entry *entry = index_find(&machine->ledger->by_digest, digest_key(first));
        entry != first && entry->lost_ms; entry = entry->namesake) {
        /* A notice that was queued before the repeat says nothing about it. */
        if (entry->address == first->address && entry->sender == first->sender &&
            ended->time_ms > wp_machine_id_time_ms(machine, entry->id)) {
            WP_TRY(event_apply(machine, entry, ended));
        }
    }
    return WP_OK;
}

int wp_ledger_take(struct wp_machine *machine, const struct wp_ended *ended)
{
    if (ended->state != WP__RECEIPT_STATE__PAGE_ACCEPTED) {
        struct entry *entry =
            TAILQ_EMPTY(&machine->ledger->all) ? NULL : entry_find(machine, ended->sender, ended->id);
        if (!entry) {
            return WP_OK;
        }
        WP_TRY(event_apply(machine, entry, ended));
        return resends_update(machine, entry, ended);
    }
    Wp__LedgerEntry *page;
    const struct wp_mailbox *mailbox = wp_machine_user(machine, ended->sender);
    if (machine->level < 3 || !mailbox ||
        wp_mailbox_holder_check(mailbox, wp_machine_id_time_ms(machine, ended->id)) ||
        wp_schema_decode(&wp__ledger_entry__descriptor, ended->ledger_entry, &machine->arena,
            (ProtobufCMessage **)&page)) {
        return WP_OK;
    }
    page->id = wp_lend_bytes(ended->id, WP_UUID_SIZE);
    page->complete = true;
    return page_valid(page) ? page_enter(machine, ended->sender, page, ended->time_ms) : WP_OK;
}

[[nodiscard]] static int apply_ledger_confirm(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandLedgerConfirm *command = message;
    int error = WP_OK;
    (void)result;
    for (size_t i = 0; i < command->n_sequences && !error; i++) {
        uint64_t number = command->sequences[i] / EVENTS_MAX;
        uint8_t count = (uint8_t)(command->sequences[i] % EVENTS_MAX + 1);
        struct entry *entry = index_find(&machine->ledger->by_number, wp_slice(&number, sizeof number));
        if (!entry || !is_of(machine, entry, wp_text_slice(command->user)) || count <= entry->confirmed ||
            count > entry->event_count) {
            continue;
        }
        entry->confirmed = count;
        entry->held_until_ms = count >= entry->offered ? 0 : entry->held_until_ms;
        if (!is_pending(entry)) {
            pending_remove(machine->ledger, entry);
        }
        error = entry_put(machine, entry);
    }
    return error;
}

const struct wp_command_kind wp_command_ledger_confirm = {
    &wp__command_ledger_confirm__descriptor, apply_ledger_confirm, 3, WP_CMD_WHEN_FULL};

int wp_ledger_earlier(const struct wp_machine *machine, const char *sender, const uint8_t id[WP_UUID_SIZE],
    uint64_t now_ms, struct wp_arena *arena, Wp__LedgerEntry **ret_earlier)
{
    const struct entry *entry = earlier_find(machine, wp_text_slice(sender), id, now_ms);
    Wp__LedgerEntry *head = entry ? wp_arena_alloc(arena, sizeof *head) : NULL;
    if (entry && !head) {
        return WP_E_NOMEM;
    }
    if (head) {
        *head = head_describe(machine, entry);
        head->lost = machine->level >= 4 && is_lost(entry, now_ms);
    }
    *ret_earlier = head;
    return WP_OK;
}

bool wp_ledger_in_doubt(struct wp_machine *machine, const uint8_t id[WP_UUID_SIZE], uint64_t now_ms)
{
    struct wp_page_ledger *ledger = machine->ledger;
    ledger->doubts = ledger->doubts ? ledger->doubts : calloc(DOUBTS, sizeof *ledger->doubts);
    if (!ledger->doubts) {
        return false;
    }
    struct doubt *doubt = &ledger->doubts[wp_names_hash(digest_of(id)) % DOUBTS];
    if (now_ms < doubt->until_ms && wp_slice_equal(digest_of(doubt->id), digest_of(id))) {
        return memcmp(doubt->id, id, WP_UUID_SIZE) != 0;
    }
    memcpy(doubt->id, id, WP_UUID_SIZE);
    doubt->until_ms = now_ms + DOUBT_MS;
    return false;
}

int wp_ledger_state(const struct wp_machine *machine, const char *sender, const uint8_t id[WP_UUID_SIZE],
    uint64_t now_ms, struct wp_arena *arena, Wp__LedgerEntry **ret_entry)
{
    const struct entry *entry = entry_find(machine, wp_text_slice(sender), id);
    uint64_t made_ms = wp_uuid7_time_ms(id);
    if ((!entry || entry->event_count == 0) && now_ms < made_ms + NEWS_MS && made_ms < now_ms + DOUBT_MS) {
        return WP_E_UNAVAILABLE;
    }
    if (!entry || now_ms >= entry->time_ms + KEEP_MS) {
        return WP_E_NOT_FOUND;
    }
    struct description *description = wp_arena_alloc(arena, sizeof *description);
    if (!description) {
        return WP_E_NOMEM;
    }
    describe(machine, entry, 0, entry->event_count, description);
    *ret_entry = &description->entry;
    return WP_OK;
}

/* Lists up to `*count` events of the entry, and subtracts their number. */
[[nodiscard]] static int changes_add(const struct wp_machine *machine, struct entry *entry, uint32_t *count,
    struct wp_arena *arena, Wp__Changes *changes)
{
    struct description *description = wp_arena_alloc(arena, sizeof *description);
    if (!description) {
        return WP_E_NOMEM;
    }
    entry->offered = (uint8_t)MIN(entry->event_count, entry->confirmed + *count);
    describe(machine, entry, entry->confirmed, entry->offered, description);
    description->entry.sequence = entry->number * EVENTS_MAX + entry->confirmed;
    changes->entries[changes->n_entries++] = &description->entry;
    *count -= (uint32_t)description->entry.n_events;
    return WP_OK;
}

/* The newest page with a recent event that has not been offered, if there is a backlog; otherwise NULL. */
static struct entry *overtaker_find(const struct wp_machine *machine, struct sender *sender)
{
    struct entry *found = NULL;
    struct entry *entry = TAILQ_LAST(&sender->pending, entries);
    for (uint32_t i = 0; entry && i < WP_CHANGES_MAX; i++, entry = TAILQ_PREV(entry, entries, pending)) {
        if (!found && !entry->held_until_ms && is_of(machine, entry, sender->name) &&
            entry->events[entry->confirmed].time_ms + RECENT_MS >= machine->time_ms) {
            found = entry;
        }
    }
    return entry ? found : NULL;
}

int wp_ledger_changes(struct wp_machine *machine, const char *sender_name, uint32_t count, uint32_t hold_s,
    uint64_t now_ms, struct wp_arena *arena, Wp__Changes *ret_changes)
{
    WP_ASSERT(count <= WP_CHANGES_MAX);
    struct sender *sender = index_find(&machine->ledger->senders, wp_text_slice(sender_name));
    wp__changes__init(ret_changes);
    ret_changes->entries = wp_arena_alloc(arena, WP_CHANGES_MAX * sizeof(Wp__LedgerEntry *));
    if (!ret_changes->entries) {
        return WP_E_NOMEM;
    }
    if (!sender) {
        return WP_OK;
    }
    uint64_t until_ms = now_ms + (uint64_t)hold_s * 1000;
    for (struct entry *entry; hold_s > 0 && count > 0 && (entry = overtaker_find(machine, sender));) {
        WP_TRY(changes_add(machine, entry, &count, arena, ret_changes));
        entry->held_until_ms = until_ms;
    }
    /* With a hold, the pages whose hold has run out come last, and take turns. */
    enum { UNOFFERED, ANY };
    for (int pass = hold_s > 0 ? UNOFFERED : ANY; pass <= ANY; pass++) {
        for (struct entry *entry = TAILQ_FIRST(&sender->pending), *next; entry && count > 0; entry = next) {
            next = TAILQ_NEXT(entry, pending);
            if (entry->held_until_ms > (pass == ANY ? now_ms : 0) || !is_of(machine, entry, sender->name)) {
                continue;
            }
            WP_TRY(changes_add(machine, entry, &count, arena, ret_changes));
            entry->held_until_ms = until_ms;
            if (pass == ANY && hold_s > 0) {
                TAILQ_REMOVE(&sender->pending, entry, pending);
                TAILQ_INSERT_TAIL(&sender->pending, entry, pending);
            }
        }
    }
    return WP_OK;
}

[[nodiscard]] static int load_entry(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__LedgerEntry *record = value;
    uint64_t number;
    if (wp_key_parse_mailbox(key, &number) || !page_valid(record) || !wp_address_valid(record->sender) ||
        record->n_events > EVENTS_MAX || record->confirmed > record->n_events) {
        return WP_E_CORRUPT;
    }
    struct entry *entry = entry_add(machine, wp_text_slice(record->sender), record, number, record->time_ms);
    if (!entry) {
        return WP_E_NOMEM;
    }
    entry->complete = record->complete;
    entry->confirmed = (uint8_t)record->confirmed;
    entry->delivered = record->delivered;
    entry->failed = record->failed;
    entry->lacks_text = record->lacks_text;
    int error = WP_OK;
    for (size_t i = 0; i < record->n_events && !error; i++) {
        const Wp__LedgerEvent *event = record->events[i];
        error = !wp_address_valid(event->name)
                    ? WP_E_CORRUPT
                    : event_append(machine, entry,
                          (struct event){event->time_ms,
                              wp_intern_get(&machine->intern, wp_text_slice(event->name)),
                              (int16_t)event->error, (uint8_t)event->state});
    }
    return error;
}

static void hash_ledger(const struct wp_machine *machine, XXH3_state_t *state)
{
    for (const struct entry *entry = TAILQ_FIRST(&machine->ledger->all); entry;
        entry = TAILQ_NEXT(entry, all)) {
        const uint64_t row[] = {entry->number, entry->complete, entry->event_count, entry->confirmed,
            entry->delivered, entry->failed, entry->sender->bytes};
        wp_hash_bytes(state, wp_slice(row, sizeof row));
        if (entry->lost_ms || entry->lacks_text || entry->passed_on) {
            const uint64_t loss[] = {entry->lost_ms, entry->lacks_text, entry->passed_on};
            wp_hash_bytes(state, wp_slice(loss, sizeof loss));
        }
    }
}

const struct wp_record_kind wp_ledger_records = {
    WP_KEY_LEDGER, 3, &wp__ledger_entry__descriptor, load_entry, .hash = hash_ledger};
