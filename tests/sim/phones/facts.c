/* Somebody who was once named for a page stays named, so `named` is extended after every change. */
#include "tests/sim/phones/facts.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "base/json.h"
#include "tests/sim/cluster.h"
#include "tests/sim/world.h"

#define PEOPLE_MAX 32U
#define POSTS_MAX 1024U
#define ADDRESSES_MAX 64U
#define COVERS_MAX 64U

static char people[PEOPLE_MAX][16];
static uint32_t person_count;
static uint32_t signed_out; /* The people who have signed out, and not in again. */

static struct sim_post posts[POSTS_MAX];
static uint32_t post_count;

static struct {
    char address[64];
    uint32_t people;
} memberships[ADDRESSES_MAX];
static uint32_t membership_count;

static struct {
    char address[64], cover[64];
} covers[COVERS_MAX];
static uint32_t cover_count;

void sim_person_add(const char *user)
{
    WP_ASSERT(person_count < PEOPLE_MAX);
    (void)snprintf(people[person_count++], sizeof people[0], "%s", user);
}

uint32_t sim_person_bit(const char *name)
{
    name += name[0] == '@';
    size_t size = strcspn(name, "/");
    for (uint32_t i = 0; i < person_count; i++) {
        if (strlen(people[i]) == size && strncasecmp(people[i], name, size) == 0) {
            return 1U << i;
        }
    }
    return 0;
}

uint32_t sim_members(const char *address)
{
    for (uint32_t i = 0; i < membership_count; i++) {
        if (strcmp(memberships[i].address, address) == 0) {
            return memberships[i].people;
        }
    }
    return sim_person_bit(address);
}

/* The people at the covers of `address`, and at their covers. `visited` has a bit for each row of `covers`.
 */
static uint32_t covering(const char *address, uint64_t visited)
{
    uint32_t found = 0;
    for (uint32_t i = 0; i < cover_count; i++) {
        bool is_of_holder =
            address[0] == '%' && (sim_person_bit(covers[i].address) & sim_members(address)) != 0;
        if ((strcmp(covers[i].address, address) == 0 || is_of_holder) && !(visited & UINT64_C(1) << i)) {
            found |= sim_members(covers[i].cover) | covering(covers[i].cover, visited | UINT64_C(1) << i);
        }
    }
    return found;
}

static bool is_to_group(const struct sim_post *page)
{
    return strncmp(page->to, "#group-", strlen("#group-")) == 0;
}

bool sim_post_climbs(const struct sim_post *page)
{
    return sim_cluster.urgent_climbs && strcmp(page->lane, "urgent") == 0 && !page->is_from_system;
}

uint32_t sim_first_cover(const char *address)
{
    for (uint32_t i = 0; i < cover_count; i++) {
        if (strcmp(covers[i].address, address) == 0) {
            return sim_members(covers[i].cover);
        }
    }
    return 0;
}

/* Whether one is a correction or a later report of the other. */
static bool are_related(const struct sim_post *earlier, const struct sim_post *later)
{
    bool share_link = earlier->link_key[0] && strcmp(earlier->link_key, later->link_key) == 0;
    return earlier->correction == later || share_link;
}

static void named_extend(void)
{
    for (struct sim_post *post = posts; post < posts + post_count; post++) {
        struct sim_post *page = post->page;
        page->named |= sim_person_bit(post->writer) | sim_members(post->to);
        if (!post->is_withdrawn) {
            page->dropped &= ~sim_members(post->to);
        }
        if (post != page) {
            continue;
        }
        uint32_t addressed = sim_members(page->to);
        /* A page below STAT reaches the last resort only if it is a system's, or if its role is vacant. */
        page->was_vacant |=
            page->to[0] == '%' && (sim_members(page->to) & ~sim_person_bit(page->writer)) == 0;
        /* A role counts as vacant also for a page that arrives while the holder is signed out. */
        bool is_unattended = page->to[0] == '%' && (addressed & signed_out) &&
                             !(page->receivers & ~sim_person_bit(page->writer));
        if (sim_post_climbs(page)) {
            addressed |= covering(page->to, 0);
        }
        if (strcmp(page->lane, "stat") == 0 || page->is_from_system || page->was_vacant || is_unattended) {
            addressed |= covering(page->to, 0) | covering("*", 0);
        }
        page->named |= addressed;
        page->named_twice |= addressed;
        page->dropped &= ~addressed;
        page->askers |= sim_person_bit(page->writer);
        page->answerers |= addressed & ~sim_person_bit(page->writer);
    }
    for (struct sim_post *later = posts; later < posts + post_count; later++) {
        for (const struct sim_post *earlier = posts; earlier < later && later->page == later; earlier++) {
            if (are_related(earlier, later)) {
                later->named |= earlier->named;
                later->named_twice |= earlier->named;
                later->answerers |= earlier->named & ~sim_person_bit(later->writer);
            }
        }
    }
}

void sim_members_set(const char *address, uint32_t members)
{
    uint32_t i = 0;
    while (i < membership_count && strcmp(memberships[i].address, address) != 0) {
        i++;
    }
    if (i == membership_count) {
        WP_ASSERT(membership_count < ADDRESSES_MAX);
        (void)snprintf(memberships[membership_count++].address, sizeof memberships[0].address, "%s", address);
    }
    for (struct sim_post *page = posts; page < posts + post_count; page++) {
        if (strcmp(page->to, address) == 0 && is_to_group(page)) {
            page->removed |= memberships[i].people & ~members;
        }
    }
    memberships[i].people = members;
    named_extend();
}

void sim_signed_out_set(const char *user, bool is_signed_out)
{
    signed_out &= ~sim_person_bit(user);
    if (is_signed_out) {
        signed_out |= sim_person_bit(user);
    }
    named_extend();
}

void sim_cover_add(const char *address, const char *cover)
{
    WP_ASSERT(cover_count < COVERS_MAX);
    (void)snprintf(covers[cover_count].address, sizeof covers[0].address, "%s", address);
    (void)snprintf(covers[cover_count++].cover, sizeof covers[0].cover, "%s", cover);
    named_extend();
}

struct sim_post *sim_post_add(const struct sim_post *post)
{
    WP_ASSERT(post_count < POSTS_MAX);
    if (post->label[0] && sim_post_labelled(post->label)) {
        sim_breach("story", "the name \"%s\" is already in use", post->label);
    }
    struct sim_post *added = &posts[post_count++];
    *added = *post;
    added->written_us = sim_now_us();
    added->has_level_7 = sim_cluster.level >= 7;
    if (!added->page) {
        added->page = added;
    }
    unsigned age = 0;
    for (const struct sim_post *earlier = added->page; earlier < added && age < 64; earlier++) {
        if (earlier->page == added->page) {
            added->knows |= (uint64_t)((earlier->receivers & sim_person_bit(added->writer)) != 0) << age;
            added->has_read |= (uint64_t)((earlier->readers & sim_person_bit(added->writer)) != 0) << age;
            added->follows |= (uint64_t)((earlier->openers & sim_person_bit(added->writer)) != 0) << age++;
        }
    }
    if (added->page != added) {
        added->page->actors |= sim_person_bit(added->writer);
    }
    added->former_readers = added->page->dropped;
    added->is_to_named = added->page != added && (added->page->named & sim_person_bit(added->to));
    for (struct sim_post *earlier = posts; earlier < added && added->alert_key[0]; earlier++) {
        if (strcmp(earlier->alert_key, added->alert_key) == 0 && !earlier->correction &&
            !earlier->is_withdrawn) {
            earlier->correction = added;
        }
    }
    named_extend();
    return added;
}

void sim_post_withdraw(struct sim_post *post)
{
    post->is_withdrawn = true;
    for (struct sim_post *question = post->page; question < post && post->kind == SIM_POST_REPLY;
        question++) {
        if (question->page == post->page) {
            question->responders &= ~sim_person_bit(post->writer);
        }
    }
    if (post->kind == SIM_POST_FORWARD) {
        post->page->unforwarded |= sim_person_bit(post->to);
    }
    if (post->kind == SIM_POST_FORWARD && !post->is_to_named) {
        post->page->dropped |= sim_person_bit(post->to);
    }
}

void sim_response_note(const struct sim_post *page, uint32_t person)
{
    for (struct sim_post *post = posts; post < posts + post_count; post++) {
        if (post->page == page) {
            post->responders |= post->openers & person;
            post->has_response = post->has_response || post->responders;
        }
    }
}

struct sim_post *sim_post_next(const struct sim_post *post)
{
    size_t index = post ? (size_t)(post - posts) + 1 : 0;
    return index < post_count ? &posts[index] : NULL;
}

struct sim_post *sim_post_labelled(const char *label)
{
    for (uint32_t i = 0; i < post_count; i++) {
        if (strcmp(posts[i].label, label) == 0) {
            return &posts[i];
        }
    }
    return NULL;
}

const char *sim_message_first_text(const json_t *message)
{
    const json_t *first = json_array_get(json_object_get(message, "headings"), 0);
    return wp_json_text(first ? first : message, "text");
}

struct sim_post *sim_post_of(const json_t *message)
{
    for (uint32_t i = 0; i < post_count; i++) {
        if (posts[i].id[0] && wp_json_is(message, "id", posts[i].id)) {
            return &posts[i];
        }
    }
    /* A page that is sent again has a new ID, and a system's may arrive before its sender knows the ID. */
    for (uint32_t i = post_count; i-- > 0;) {
        if (posts[i].text[0] && strcmp(sim_message_first_text(message), posts[i].text) == 0 &&
            wp_json_is(message, "from", posts[i].writer)) {
            return &posts[i];
        }
    }
    return NULL;
}

const struct sim_post *sim_heading_of(const struct sim_post *page, const json_t *shown)
{
    for (uint32_t i = post_count; i-- > 0;) {
        if (posts[i].page == page && posts[i].kind == SIM_POST_HEADING &&
            wp_json_is(shown, "text", posts[i].text)) {
            return &posts[i];
        }
    }
    return page;
}

const struct sim_post *sim_post_origin(const struct sim_post *post)
{
    const struct sim_post *origin = post->page;
    for (uint32_t i = post_count; i-- > 0;) {
        if (posts[i].correction == origin) {
            origin = &posts[i];
        }
    }
    return origin;
}

bool sim_post_stays_in_group(const struct sim_post *page)
{
    return sim_cluster.first_level < 7 && is_to_group(page);
}

bool sim_post_is_void(const struct sim_post *post)
{
    return post->is_withdrawn || post->page->is_withdrawn || post->page->correction;
}

void sim_post_continue(struct sim_post *post, const char *address, const char *text)
{
    post->kind = SIM_POST_FIRST;
    post->page = post;
    post->follows = post->has_read = post->former_readers = 0;
    (void)snprintf(post->to, sizeof post->to, "%s", address);
    (void)snprintf(post->text, sizeof post->text, "%s", text);
    named_extend();
}

void sim_forward_note(const struct sim_post *forward, bool is_instead)
{
    struct sim_post *page = forward->page;
    if (page == forward) {
        return; /* It has begun a new page. */
    }
    uint32_t writer = sim_person_bit(forward->writer);
    uint32_t reader = sim_person_bit(forward->to);
    page->forwarded |= reader;
    if (forward->is_to_named) {
        page->named_twice |= reader;
    }
    if (is_instead || (forward->is_own_part && (page->answerers & writer))) {
        page->answerers |= reader;
    }
    if (!is_instead && (!forward->is_own_part || (page->askers & writer))) {
        page->askers |= reader;
    }
    if (page->is_from_system) {
        page->askers |= writer;
    }
}
