#include "tests/sim/phones/views.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "tests/sim/phones/screen.h"
#include "tests/sim/phones/transcript.h"

bool sim_status_is(const json_t *message, const char *code)
{
    return wp_json_is(json_object_get(message, "status"), "code", code);
}

const char *sim_status_text(const json_t *message)
{
    return wp_json_text(json_object_get(message, "status"), "text");
}

bool sim_status_says(const json_t *message, const char *words)
{
    const char *note = wp_json_text(json_object_get(message, "status"), "note");
    return strstr(sim_status_text(message), words) || strstr(note, words);
}

uint32_t sim_status_people(const json_t *message, const struct sim_phone *phone)
{
    char text[200], *rest = NULL;
    uint32_t people = 0;
    (void)snprintf(text, sizeof text, "%s", sim_status_text(message));
    for (const char *word = strtok_r(text, " ,:", &rest); word; word = strtok_r(NULL, " ,:", &rest)) {
        people |= sim_person_bit(strcmp(word, "you") == 0 ? phone->user : word);
    }
    return people;
}

bool sim_work_is(const json_t *page, const char *flag)
{
    return wp_json_true(json_object_get(page, "work"), flag);
}

bool sim_work_is_askers(const json_t *page)
{
    return wp_json_is(json_object_get(page, "work"), "side", "asker");
}

const json_t *sim_screen_post(const json_t *found, const struct sim_post *post)
{
    const json_t *page = json_object_get(found, "page");
    if (post == post->page) {
        return page;
    }
    for (size_t i = 0; i < wp_json_count(found, "replies"); i++) {
        const json_t *reply = json_array_get(json_object_get(found, "replies"), i);
        if (sim_post_of(reply) == post) {
            return reply;
        }
    }
    return NULL;
}

const json_t *sim_views_post(const struct sim_views *views, uint32_t people, const struct sim_post *post)
{
    for (size_t i = 0; i < views->count; i++) {
        const json_t *message = sim_screen_post(views->of[i].found, post);
        if (message && (people & sim_person_bit(views->of[i].phone->user))) {
            return message;
        }
    }
    return NULL;
}

uint32_t sim_views_readers(const struct sim_views *views, const struct sim_post *post)
{
    uint32_t holders = 0;
    for (size_t i = 0; i < views->count; i++) {
        const json_t *message = sim_screen_post(views->of[i].found, post);
        /* The cluster adds a line to a fallback's page, and a device words a forward that has no note. */
        if (message && !json_object_get(message, "notice") &&
            strncmp(sim_message_first_text(message), post->text, strlen(post->text)) == 0) {
            holders |= sim_person_bit(views->of[i].phone->user);
        }
    }
    return holders;
}

uint32_t sim_views_steady(const struct sim_views *views, const struct sim_post *post)
{
    uint32_t people = 0;
    for (size_t i = 0; i < views->count; i++) {
        if (views->of[i].phone->created_us < post->written_us) {
            people |= sim_person_bit(views->of[i].phone->user);
        }
    }
    return people & ~views->page->removed;
}

uint32_t sim_views_listing(const struct sim_views *views)
{
    uint32_t people = 0;
    for (size_t i = 0; i < views->count; i++) {
        if (sim_work_is(json_object_get(views->of[i].found, "page"), "open")) {
            people |= sim_person_bit(views->of[i].phone->user);
        }
    }
    return people;
}

uint32_t sim_views_reading(const struct sim_views *views, const char *words)
{
    uint32_t people = 0;
    for (size_t i = 0; i < views->count; i++) {
        if (sim_status_says(json_object_get(views->of[i].found, "page"), words)) {
            people |= sim_person_bit(views->of[i].phone->user);
        }
    }
    return people;
}

int sim_screen_place(const json_t *found, const struct sim_post *post)
{
    for (size_t i = 0; i < wp_json_count(found, "replies"); i++) {
        if (sim_post_of(json_array_get(json_object_get(found, "replies"), i)) == post) {
            return (int)i;
        }
    }
    return -1;
}

void sim_views_fill(struct sim_views *views, const struct sim_post *page)
{
    *views = (struct sim_views){.page = page};
    for (struct sim_phone *phone = sim_phone_next(NULL); phone; phone = sim_phone_next(phone)) {
        if (wp_json_true(sim_phone_ask(phone, "state", "{}"), "locked")) {
            continue;
        }
        views->of[views->count].phone = phone;
        views->of[views->count++].found = sim_screen_find(phone, page);
    }
}

void sim_views_free(struct sim_views *views)
{
    while (views->count > 0) {
        json_decref(views->of[--views->count].found);
    }
}

void sim_views_print(const struct sim_views *views)
{
    sim_transcript_line("# The screens at rest:");
    for (size_t i = 0; i < views->count; i++) {
        if (views->of[i].found) {
            sim_screen_page(views->of[i].phone, views->of[i].found);
        }
    }
}
