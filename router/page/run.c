/* A handler changes the page at once, but the effects are carried out later, and some effects record further
 * steps. The stored order must still match the order in memory, or a restart would load another page. For
 * example, queuing Dee's notice records the release of her key part, so the step that says that Dee was
 * notified is recorded before the notice is queued.
 *
 * 1. Every change that a handler makes passes through wp_page_record.
 * 2. After an effect that may raise an event, wp_page_record fails an assertion. */
#include "router/page/run.h"

#include <string.h>

#include "base/assert.h"
#include "base/buffer.h"
#include "base/error.h"
#include "base/try.h"

static bool may_raise(const struct wp_page_effect *effect)
{
    switch (effect->kind) {
    case WP_DO_STORE:
    case WP_DO_CONFIRM:
    case WP_DO_REVIEW:
    case WP_DO_RAISE_ORIGINAL:
    case WP_DO_SEND:
    case WP_DO_KEEP_TEXT:
    case WP_DO_COUNT:
    case WP_DO_HAND_OVER:
    case WP_DO_PASS_READERS:
    case WP_DO_LINK_KEEP:
    case WP_DO_LINK_WARN:
    case WP_DO_RECIPIENT:
        return false;
    case WP_DO_RECEIPT:
        return effect->receipt.state == WP__RECEIPT_STATE__REFUSED;
    default:
        return true;
    }
}

int wp_page_emit(struct wp_page_run *run, struct wp_page_effect effect)
{
    struct wp_page_effects *effects = run->effects;
    WP_TRY(WP_ARRAY_RESERVE(effects->items, effects->count, effects->capacity, 16));
    effects->items[effects->count++] = effect;
    run->has_raised = run->has_raised || may_raise(&effect);
    return WP_OK;
}

int wp_page_record(struct wp_page_run *run, struct wp_step step)
{
    WP_ASSERT(!run->has_raised);
    if (step.time_ms == 0) {
        step.time_ms = run->world->now_ms;
    }
    WP_TRY(wp_page_replay(run->page, run->world->shard, run->world->names, &step));
    return wp_page_emit(run, (struct wp_page_effect){WP_DO_STORE, .step = step});
}

int wp_page_record_later(struct wp_page_run *run, struct wp_step step)
{
    return wp_page_raise(run, (struct wp_page_event){WP_ON_NOTE, .step = step});
}

int wp_page_raise(struct wp_page_run *run, struct wp_page_event event)
{
    return wp_page_emit(run, (struct wp_page_effect){WP_DO_RAISE, .event = event});
}

int wp_page_send(struct wp_page_run *run, const char *address, struct wp_page_event event, bool with_text)
{
    const struct wp_page_world *world = run->world;
    uint32_t shard = world->view->shard_of(world->context, wp_address_parse(address).name);
    if (shard == world->shard) {
        return wp_page_raise(run, event);
    }
    return wp_page_emit(run, (struct wp_page_effect){WP_DO_SEND, .send = {event, shard, with_text}});
}

int wp_page_step_send(struct wp_page_run *run, const char *address, struct wp_step step)
{
    return wp_page_send(run, address, (struct wp_page_event){WP_ON_STEP, .step = step}, false);
}

int wp_page_send_people(struct wp_page_run *run, enum wp_page_event_kind kind, struct wp_page_call call,
    struct wp_page_people people)
{
    bool may_have_part = run->page->addressing->has_holder || run->page->head.rules->releases_to_new_members;
    bool with_text =
        kind == WP_ON_CALL_PEOPLE || kind == WP_ON_ADD_READERS || (kind == WP_ON_ADD_PEOPLE && may_have_part);
    const struct wp_page_event event = {kind, .people = {call, people}};
    return wp_page_emit(
        run, (struct wp_page_effect){WP_DO_SEND_PEOPLE, .send = {.event = event, .with_text = with_text}});
}

int wp_page_receipt(
    struct wp_page_run *run, const char *user, Wp__ReceiptState state, const char *name, int error)
{
    return wp_page_emit(run, (struct wp_page_effect){WP_DO_RECEIPT, .receipt = {user, name, state, error}});
}

int wp_page_review_later(struct wp_page_run *run, const char *person)
{
    const struct wp_page *page = run->page;
    bool may_owe_notice = person && wp_page_announces_stale_copy(page);
    if (!page->head.rules->follows_people || !wp_page_is_active(page) ||
        !(wp_page_has_chain(page) || wp_page_follows_unopened(page) || may_owe_notice)) {
        return WP_OK;
    }
    struct wp_page_effect review = {.kind = WP_DO_REVIEW};
    if (person) {
        review.review.person = wp_page_intern(run->world->names, person);
        if (!review.review.person) {
            return WP_E_NOMEM;
        }
    }
    return wp_page_emit(run, review);
}

int wp_page_notice_offer(struct wp_page_run *run, enum wp_notice_reason reason, enum wp_page_event_kind reply,
    struct wp_page_call call, const char *person)
{
    const struct wp_page_effect open = {WP_DO_NOTICE_OPEN,
        .notice = {.reason = reason, .to = person, .people = wp_page_people_one(person), .must_fit = true}};
    const struct wp_page_effect offer = {
        WP_DO_NOTICE_OFFER, .event = {reply, .turn = {.call = call, .person = person}}};
    WP_TRY(wp_page_emit(run, open));
    WP_TRY(wp_page_emit(run, offer));
    return wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_NOTICE_CLOSE});
}

int wp_page_notice_queue(struct wp_page_run *run, const char *person, bool as_message)
{
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){WP_DO_NOTICE_QUEUE, .queue = {person, as_message}}));
    return wp_page_raise(run, (struct wp_page_event){WP_ON_NOTICE_QUEUED, .party.person = person});
}

int wp_page_role_bind(struct wp_page_run *run, const char *address)
{
    if (!run->page->head.rules->binds_roles) {
        return WP_OK;
    }
    const Wp__RecordRole *role = run->world->view->role(run->world->context, wp_address_parse(address).name);
    if (!role) {
        return WP_OK;
    }
    return wp_page_record(
        run, (struct wp_step){WP_STEP_ROLE_BOUND, .name = address, .role.generation = role->generation});
}

struct wp_page_user wp_page_user_find(const struct wp_page_run *run, const char *name)
{
    return run->world->view->user(run->world->context, name);
}

int wp_page_user_check(const struct wp_page_user *user, uint64_t named_ms)
{
    if (user->kind == WP_PAGE_USER_UNKNOWN || user->deactivated) {
        return WP_E_UNKNOWN_RECIPIENT;
    }
    if (named_ms < user->reused_ms) {
        return WP_E_REASSIGNED;
    }
    return WP_OK;
}

const struct wp_party_contact *wp_page_copy_find(const struct wp_page_run *run, const char *person)
{
    static const enum wp_party_contact_kind kinds[] = {WP_CONTACT_RECIPIENT, WP_CONTACT_NOTICE,
        WP_CONTACT_COVER_NOTICE, WP_CONTACT_RESEND, WP_CONTACT_FORWARD};
    const struct wp_page_user user = wp_page_user_find(run, person);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        const struct wp_party_contact *contact = wp_party_contact_find(&run->page->parties, person, kinds[i]);
        bool counts = kinds[i] != WP_CONTACT_RESEND || run->page->head.rules->lists_people;
        if (contact && counts && !wp_page_user_check(&user, contact->time_ms)) {
            return contact;
        }
    }
    return NULL;
}

bool wp_page_is_sender(const struct wp_page *page, const char *name)
{
    return strcmp(page->head.sender, name) == 0;
}

bool wp_page_can_be_party(const struct wp_page *page, const char *name)
{
    return wp_address_valid(name) && !wp_page_is_sender(page, name);
}

int32_t wp_page_other_shards(const struct wp_page_run *run, struct wp_page_people people, const char *except)
{
    const struct wp_page_world *world = run->world;
    char *const *names = wp_page_people_names(&people);
    uint8_t seen[(UINT16_MAX + 1) / 8] = {0};
    int32_t count = 0;
    for (size_t i = 0; i < people.count; i++) {
        uint32_t shard = world->view->shard_of(world->context, names[i]);
        WP_ASSERT(shard <= UINT16_MAX);
        uint8_t bit = (uint8_t)(1U << shard % 8);
        if (shard != world->shard && !(seen[shard / 8] & bit) && strcmp(names[i], except) != 0) {
            seen[shard / 8] |= bit;
            count++;
        }
    }
    return count;
}
