/* Completes the people in a verb's output with the agent's request `reach`. */
#include "client/cli/reach.h"

#include "base/error.h"
#include "client/cli/show.h"
#include "proto/search.h"

bool wp_reach_add(struct wp_talk *talk, json_t *people)
{
    for (size_t first = 0; first < json_array_size(people); first += WP_SEARCH_HITS_MAX) {
        char text[256];
        json_t *users = json_array();
        json_t *answer = NULL;
        for (size_t i = first; i < json_array_size(people) && i < first + WP_SEARCH_HITS_MAX; i++) {
            json_array_append_new(users, json_string(wp_json_text(json_array_get(people, i), "person")));
        }
        json_t *request = json_pack("{s:s, s:o}", "do", "reach", "users", users);
        if (wp_talk_ask(talk, request, &answer, text, sizeof text) == WP_E_UNAVAILABLE) {
            json_decref(answer);
            return false;
        }
        const json_t *found = json_object_get(answer, "people");
        for (size_t i = 0; i < json_array_size(found); i++) {
            json_object_update(json_array_get(people, first + i), json_array_get(found, i));
        }
        json_decref(answer);
    }
    return true;
}

void wp_reach_add_holders(struct wp_talk *talk, const json_t *roles)
{
    json_t *holders = json_array();
    for (size_t i = 0; i < json_array_size(roles); i++) {
        json_array_append(holders, json_object_get(json_array_get(roles, i), "holder"));
    }
    wp_reach_add(talk, holders);
    json_decref(holders);
}
