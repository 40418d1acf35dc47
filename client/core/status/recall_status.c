#include "client/core/status/recall_status.h"

#include "client/core/people/names.h"
#include "client/core/status/link_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define OUTCOME(name) WP__RECALL_OUTCOME__RECALL_##name
#define OUTCOMES 4U
#define LISTED_MAX 256U

/* The worst comes first. */
static const struct {
    Wp__RecallOutcome outcome;
    const char *word;
} outcomes[OUTCOMES] = {{OUTCOME(READ), "read"}, {OUTCOME(UNCONFIRMED), "unconfirmed"},
    {OUTCOME(REMOVED), "removed"}, {OUTCOME(UNDELIVERED), "undelivered"}};

bool wp_recall_concerns(const Wp__HomeMessage *message, const char *cover)
{
    bool team = wp_address_parse(cover).kind == WP_ADDRESS_TEAM;
    bool found = false;
    for (size_t i = 0; i < message->n_planned && !found; i++) {
        found = team || strcmp(message->planned[i], cover) == 0;
    }
    return found;
}

static void person_add(struct wp_core *core, json_t *people, const char *person, const char *word)
{
    if (json_array_size(people) < LISTED_MAX) {
        json_t *entry = json_pack("{s:s, s:s}", "person", person, "outcome", word);
        wp_name_add(core, entry, "name", person);
        json_array_append_new(people, entry);
    }
}

static bool has_copies(const Wp__HomeMessage *message)
{
    return message->recall->has_copies || wp_message_has_copies(message);
}

/* Whether a cover may have got the text, and does not reply to the recall. */
static bool is_unaccounted(const Wp__HomeMessage *message, const char *cover)
{
    for (size_t i = 0; i < message->n_people; i++) {
        if (strcmp(message->people[i]->person, cover) == 0) {
            return false;
        }
    }
    return has_copies(message) ||
           (wp_address_parse(cover).kind == WP_ADDRESS_TEAM && wp_recall_concerns(message, cover));
}

/* Lists the recipients with outcomes[index], and returns their number. */
static json_int_t people_add(
    struct wp_core *core, const Wp__HomeMessage *message, size_t index, json_t *people)
{
    json_int_t count = 0;
    for (size_t i = 0; i < message->n_people; i++) {
        if (message->people[i]->recall == outcomes[index].outcome) {
            person_add(core, people, message->people[i]->person, outcomes[index].word);
            count++;
        }
    }
    const Wp__HomeLink *link = outcomes[index].outcome == OUTCOME(READ) ? message->link : NULL;
    for (size_t i = 0; link && i < link->n_read_by; i++) {
        if (!wp_message_had(message, link->read_by[i])) {
            person_add(core, people, link->read_by[i], outcomes[index].word);
            count++;
        }
    }
    size_t covers =
        message->stat && outcomes[index].outcome == OUTCOME(UNCONFIRMED) ? message->stat->n_covers : 0;
    for (size_t i = 0; i < covers; i++) {
        const char *cover = message->stat->covers[i];
        if (is_unaccounted(message, cover)) {
            person_add(core, people, cover, outcomes[index].word);
            count++;
        }
    }
    return count;
}

static void outcomes_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    bool partial = message->n_people == 0 || wp_link_may_remain(message) ||
                   (wp_message_address(message).kind == WP_ADDRESS_TEAM && !message->people_known);
    json_t *people = json_array();
    json_t *counts = json_object();
    const char *worst = NULL;
    for (size_t i = 0; i < OUTCOMES; i++) {
        json_int_t count = people_add(core, message, i, people);
        json_object_set_new(counts, outcomes[i].word, json_integer(count));
        if (!worst && (count > 0 || (partial && outcomes[i].outcome == OUTCOME(UNCONFIRMED)))) {
            worst = outcomes[i].word;
        }
    }
    json_object_set_new(out, "outcome", json_string(worst ? worst : "unconfirmed"));
    json_object_set_new(out, "counts", counts);
    json_object_set_new(out, "people", people);
    if (partial) {
        json_object_set_new(out, "partial", json_true());
    }
}

void wp_recall_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    const Wp__HomeNotice *withdrawn = message->stat ? message->stat->withdrawn : NULL;
    if (withdrawn) {
        const char *reason = withdrawn->kind == WP__HOME_NOTICE__KIND__CANCELLED  ? "cancelled"
                             : withdrawn->kind == WP__HOME_NOTICE__KIND__REPLACED ? "replaced"
                                                                                  : "recalled";
        json_object_set_new(out, "withdrawn",
            json_pack("{s:s, s:I}", "reason", reason, "time", (json_int_t)withdrawn->time_ms));
    }
    if (!message->recall) {
        return;
    }
    json_t *recalled = json_pack("{s:I}", "time", (json_int_t)message->recall->time_ms);
    if (message->recall->cancelled) {
        json_object_set_new(recalled, "outcome", json_string("cancelled"));
    } else if (message->mine) {
        outcomes_add(core, message, recalled);
        if (has_copies(message)) {
            json_object_set_new(recalled, "copies", json_true());
        }
    }
    json_object_set_new(out, "recalled", recalled);
}
