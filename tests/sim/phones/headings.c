/* These checks know which heading each writer's screen showed when she began, and which texts her phone had.
 * They do not know in which order the home got the acts. */
#include "tests/sim/phones/headings.h"

#include <string.h>

#include "base/json.h"
#include "tests/sim/phones/verdict.h"
#include "tests/sim/world.h"

SIM_CHECK(own_heading, "S-heading", "a text is shown with the earlier heading that its writer saw");
SIM_CHECK(
    one_heading, "S-new-heading", "whoever works on a corrected page reads its sender's newest heading");
SIM_CHECK(
    assured, "S-assured", "no asker reads that somebody has the page who has not opened its correction");
SIM_CHECK(crossed, "S-crossed", "one of two texts that have crossed says so, and no other text does");

static const json_t *page_of(const struct sim_views *views, size_t index)
{
    return json_object_get(views->of[index].found, "page");
}

static bool has_text(const json_t *message, const struct sim_post *post)
{
    return message && !json_object_get(message, "notice") && wp_json_is(message, "text", post->text);
}

static void text_heading_judge(const struct sim_views *views, const struct sim_post *text)
{
    for (size_t i = 0; i < views->count; i++) {
        const json_t *found = views->of[i].found, *shown = sim_screen_post(found, text);
        const json_t *heading = json_object_get(shown, "heading");
        bool has_heading =
            text->heading == text->page || has_text(sim_screen_post(found, text->heading), text->heading);
        if (!has_text(shown, text) || !has_heading || !json_object_get(page_of(views, i), "headings")) {
            continue;
        }
        if (heading) {
            sim_count(&own_heading);
        } else {
            heading = page_of(views, i);
        }
        const char *actual = wp_json_text(heading, "text");
        if (actual[0] && strncmp(actual, text->heading->text, strlen(text->heading->text)) != 0) {
            sim_verdict_breach(&own_heading, text,
                "it was written under \"%s\", and %s shows it under \"%s\"", text->heading->text,
                views->of[i].phone->name, actual);
        }
    }
}

/* The correction that heads the page on its sender's phone, or NULL. */
static const struct sim_post *correction_find(const struct sim_views *views)
{
    const struct sim_post *page = views->page;
    uint32_t sender = sim_person_bit(page->writer);
    const struct sim_post *heading = sim_heading_of(page, sim_views_post(views, sender, page));
    if (heading == page || sim_status_is(sim_views_post(views, sender, heading), "undelivered")) {
        return NULL;
    }
    return heading;
}

static void correction_judge(
    const struct sim_views *views, size_t index, const struct sim_post *correction, bool deadlines_passed)
{
    const struct sim_post *page = views->page;
    const struct sim_phone *phone = views->of[index].phone;
    const json_t *shown = page_of(views, index);
    if (!shown || phone->created_us > page->written_us ||
        ((page->removed | page->dropped) & sim_person_bit(phone->user))) {
        return;
    }
    bool is_noticed = json_object_get(sim_screen_post(views->of[index].found, correction), "notice");
    if (sim_work_is(shown, "open") && !is_noticed) {
        sim_count(&one_heading);
        if (sim_heading_of(page, shown) != correction) {
            sim_verdict_breach(
                &one_heading, correction, "%s still reads \"%s\"", phone->name, wp_json_text(shown, "text"));
        }
    }
    if (!sim_work_is_askers(shown) || page->enders) {
        return;
    }
    uint32_t named = sim_status_people(shown, phone);
    bool assures = sim_status_is(shown, "taken") || sim_status_is(shown, "done") ||
                   sim_status_says(shown, "Answered by");
    bool is_unseen = sim_status_says(shown, "has not seen the correction");
    if (assures || is_unseen) {
        sim_count(&assured);
    }
    bool is_opened = (correction->openers & page->answerers) && !(named & ~correction->openers);
    bool must_call =
        is_unseen && deadlines_passed && sim_work_is(shown, "open") && (page->takers & page->answerers);
    if ((assures && !is_opened) || (must_call && !sim_status_says(shown, "call"))) {
        sim_verdict_breach(&assured, correction, "%s reads \"%s\"", phone->name, sim_status_text(shown));
    }
}

static bool is_weighty(const struct sim_views *views, const struct sim_post *text)
{
    uint32_t writer = sim_person_bit(text->writer);
    const json_t *own = sim_views_post(views, writer, text);
    return text->page == views->page && text->kind == SIM_POST_REPLY && text->weight != SIM_TEXT_ASIDE &&
           own && !sim_status_is(own, "undelivered") && !text->is_withdrawn &&
           !(writer & text->page->askers & text->page->answerers);
}

/* Whether the writer's phone had neither `other` nor any later text of its side. */
static bool was_unaware(const struct sim_post *text, const struct sim_post *other)
{
    unsigned age = 0;
    for (const struct sim_post *post = text->page; post && age < 64; post = sim_post_next(post)) {
        if (post->page != text->page) {
            continue;
        }
        if (post >= other && post->is_askers == other->is_askers && (text->knows >> age & 1)) {
            return false;
        }
        age++;
    }
    return true;
}

static void pair_judge(
    const struct sim_views *views, const struct sim_post *earlier, const struct sim_post *later)
{
    if (earlier->is_askers == later->is_askers || !was_unaware(later, earlier)) {
        return;
    }
    for (size_t i = 0; i < views->count; i++) {
        const json_t *first = sim_screen_post(views->of[i].found, earlier);
        const json_t *second = sim_screen_post(views->of[i].found, later);
        if (!has_text(first, earlier) || !has_text(second, later) ||
            !sim_work_is(page_of(views, i), "open") ||
            ((views->page->removed | views->page->dropped) & sim_person_bit(views->of[i].phone->user))) {
            continue;
        }
        sim_count(&crossed);
        if (!json_object_get(first, "crossed") && !json_object_get(second, "crossed")) {
            sim_verdict_breach(&crossed, later, "it has crossed [%s], and %s shows no mark", earlier->label,
                views->of[i].phone->name);
        }
    }
}

/* A mark must not name a text that the writer had opened, unless that was on another device. */
static void mark_judge(const struct sim_views *views, const struct sim_post *text)
{
    if (sim_phone_find(sim_text("%s/desk", text->writer))) {
        return;
    }
    unsigned age = 0;
    for (const struct sim_post *post = text->page; post != text && age < 64; post = sim_post_next(post)) {
        if (post->page != text->page) {
            continue;
        }
        for (size_t i = 0; i < views->count && post->kind == SIM_POST_REPLY && (text->has_read >> age & 1);
            i++) {
            const json_t *mark = json_object_get(sim_screen_post(views->of[i].found, text), "crossed");
            const json_t *other = sim_screen_post(views->of[i].found, post);
            if (mark && other && wp_json_number(mark, "key") == wp_json_number(other, "key")) {
                sim_verdict_breach(
                    &crossed, text, "%s reads \"%s\"", views->of[i].phone->name, wp_json_text(mark, "note"));
            }
        }
        age++;
    }
}

void sim_headings_judge(const struct sim_views *views, bool deadlines_passed)
{
    const struct sim_post *page = views->page;
    if (!page->has_level_7 || sim_post_is_void(page)) {
        return;
    }
    const struct sim_post *correction = correction_find(views);
    for (size_t i = 0; correction && i < views->count; i++) {
        correction_judge(views, i, correction, deadlines_passed);
    }
    for (const struct sim_post *text = sim_post_next(page); text; text = sim_post_next(text)) {
        if (text->page == page && text->kind == SIM_POST_REPLY) {
            text_heading_judge(views, text);
            mark_judge(views, text);
        }
        for (const struct sim_post *later = text;
            is_weighty(views, text) && (later = sim_post_next(later));) {
            if (is_weighty(views, later)) {
                pair_judge(views, text, later);
            }
        }
    }
}
