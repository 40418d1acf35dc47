/* Text is compared in the folded form of the directory search: lower-case words without accents. */
#include "ctl/import/names.h"

#include <stdio.h>
#include <string.h>

#include "proto/search.h"

bool ctl_username_valid(const char *name)
{
    return wp_address_valid(name) && name[strspn(name, ".")];
}

bool ctl_team_name_make(const char *text, char ret_name[WP_NAME_SIZE_MAX + 1])
{
    (void)snprintf(ret_name, WP_NAME_SIZE_MAX + 1, "%s", text);
    wp_address_lower(ret_name);
    if (strlen(text) <= WP_NAME_SIZE_MAX && wp_address_valid(ret_name)) {
        return true;
    }
    char folded[WP_SEARCH_FOLDED_SIZE];
    size_t size = 0;
    wp_search_fold(text, folded);
    for (const char *at = folded; *at; at++) {
        if (*at != '\'' && (*at != ' ' || at[1])) {
            folded[size++] = (char)(*at == ' ' ? '-' : *at);
        }
    }
    folded[size] = '\0';
    (void)snprintf(ret_name, WP_NAME_SIZE_MAX + 1, "%.64s", folded);
    return !wp_profile_text_problem(text) && wp_address_valid(folded);
}

static unsigned words_shared(const struct wp_search_query *some, const struct wp_search_query *all)
{
    unsigned shared = 0;
    for (unsigned i = 0; i < some->word_count; i++) {
        bool found = false;
        for (unsigned k = 0; k < all->word_count; k++) {
            found = found || strcmp(some->words + some->word_at[i], all->words + all->word_at[k]) == 0;
        }
        shared += found;
    }
    return shared;
}

bool ctl_names_agree(const char *first, const char *second)
{
    struct wp_search_query names[2];
    wp_search_query_parse(first ? first : "", &names[0]);
    wp_search_query_parse(second ? second : "", &names[1]);
    const struct wp_search_query *shorter = &names[names[1].word_count < names[0].word_count];
    const struct wp_search_query *longer = &names[shorter == names];
    return shorter->word_count > 0 && words_shared(shorter, longer) == shorter->word_count &&
           (shorter->word_count > 1 || longer->word_count == 1);
}
