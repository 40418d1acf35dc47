#include "tests/sim/phones/verdict.h"

#include <stdarg.h>
#include <stdio.h>

#include "tests/sim/world.h"

SIM_HAZARD(stranger, "H-act-by-unlisted-reader",
    "somebody whom the home does not list writes on a page or forwards it, and its deadline or status is wrong");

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

void sim_verdict_unless_stranger(
    const struct sim_counter *check, const struct sim_post *post, const char *text)
{
    if (post->is_by_stranger) {
        sim_verdict_hazard(&stranger, post);
    } else {
        sim_verdict_breach(check, post, "%s", text);
    }
}

const struct sim_post *sim_verdict_subject(void)
{
    return subject;
}
