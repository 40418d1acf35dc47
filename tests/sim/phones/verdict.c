#include "tests/sim/phones/verdict.h"

#include <stdarg.h>
#include <stdio.h>

#include "tests/sim/world.h"

SIM_HAZARD(page_doubled, "H-late-page-is-doubled",
    "a page that waited offline for 10 minutes reaches a forward's reader twice, once without its replies");
SIM_HAZARD(reader_unlisted, "H-interrupted-forward-misses-replies",
    "a forward that is cut off in mid-send, or crosses a reply, leaves somebody without that reply");
SIM_HAZARD(reply_crosses, "H-reply-crosses-follow-up",
    "a follow-up that was written offline brings a page to its role's new holder without the replies");

static const struct sim_post *subject;

static void subject_set(const struct sim_post *post)
{
    if (!sim_breach_text()[0]) {
        subject = sim_post_origin(post);
    }
}

void sim_verdict_breach(const struct sim_counter *check, const struct sim_post *post, const char *format, ...)
{
    char text[400];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    subject_set(post);
    const char *id = post->page->second_id[0] ? post->page->second_id : post->page->id;
    sim_breach(check->name, "[%s] %s: %s", post->label[0] ? post->label : post->text, id, text);
}

void sim_verdict_hazard(const struct sim_counter *known, const struct sim_post *post)
{
    const struct sim_post *before = subject;
    subject_set(post);
    sim_count(known);
    if (!sim_breach_text()[0]) {
        subject = before;
    }
}

const struct sim_post *sim_verdict_subject(void)
{
    return subject;
}

bool sim_verdict_missing_is_known(const struct sim_post *post, uint32_t people)
{
    const struct sim_post *page = post->page;
    bool is_new_holder = page->to[0] == '%' && !(people & ~sim_members(page->to));
    if (post == page) {
        return false;
    }
    if (page->second_id[0] && !(people & ~page->forwarded)) {
        sim_verdict_hazard(&page_doubled, post);
    } else if (sim_forward_find(page, sim_forward_is_interrupted)) {
        sim_verdict_hazard(&reader_unlisted, post);
    } else if (is_new_holder && (page->interrupted & sim_person_bit(page->writer))) {
        sim_verdict_hazard(&reply_crosses, post);
    } else {
        return false;
    }
    return true;
}
