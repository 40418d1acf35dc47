/* Matching and ranking for the staff directory. Routers, gateways and devices share it, so a search finds the
 * same people online and offline. Pure; it needs no locale.
 *
 * An entry matches if each word of the query begins a word of its name, title, department or username,
 * ignoring case and accents. In scripts that are written without spaces, every character begins a word.
 * Words that either side writes as one, related words (search_terms.h) and misspelt ones match too, and rank
 * last. */
#ifndef WP_PROTO_SEARCH_H
#define WP_PROTO_SEARCH_H

#include "proto/address.h"
#include "proto/profile.h"
#include "proto/schema.h"
#include "proto/search_terms.h"

#define WP_SEARCH_HITS_MAX 50U /* People, and teams, in one answer; also users in one look-up. */
#define WP_SEARCH_FOLDED_SIZE (2 * WP_PROFILE_TEXT_MAX + 1)
#define WP_SEARCH_WORDS_MAX 8U
#define WP_SEARCH_ORDER_SIZE 32U

/* Writes the form of `text` that is compared, and returns its length. Text beyond WP_PROFILE_TEXT_MAX bytes
 * or an invalid byte is ignored. */
size_t wp_search_fold(const char *text, char ret_folded[WP_SEARCH_FOLDED_SIZE]);

/* The same for the character `c` of a message, whose `size` bytes are at `text`. Symbols stay, apostrophes
 * are dropped, and typographic punctuation becomes a space. Writes at most 2 * size bytes, and returns their
 * end. */
char *wp_search_fold_character(uint32_t c, const char *text, size_t size, char *to);

/* How one word of a query may match. */
struct wp_search_leeway {
    wp_terms related; /* NULL: none. */
    size_t stem;      /* The length of its stem; 0: none. */
    unsigned letters; /* Its characters; 0 if it must be spelt right. */
    bool optional;
    bool grade;
};

struct wp_search_query {
    bool people; /* These three are false if the text begins with the sigil of another kind. */
    bool teams;
    bool roles;
    bool empty; /* It matches everything. */
    char exact[WP_NAME_SIZE_MAX + 1];
    unsigned word_count;
    uint16_t word_at[WP_SEARCH_WORDS_MAX];
    char words[WP_SEARCH_FOLDED_SIZE];
    char joined[WP_SEARCH_FOLDED_SIZE]; /* The words without their terminators. */
    struct wp_search_leeway leeway[WP_SEARCH_WORDS_MAX];
    bool doctor; /* It asks for one, so doctors come first among equal matches. */
};

void wp_search_query_parse(const char *text, struct wp_search_query *ret_query);

/* Returns whether the user or team `id` with these folded fields matches. If so, `ret_order` is its sort key:
 * better matches first, then by name. */
bool wp_search_match(const struct wp_search_query *query, const char *id,
    const char *const folded[WP_PROFILE_DESCRIBING], uint8_t ret_order[WP_SEARCH_ORDER_SIZE]);

/* The same for a role. Unless its name has a grade, any grade fits it, because its holders' grades vary. */
bool wp_search_match_role(const struct wp_search_query *query, const char *id,
    const char *const folded[WP_PROFILE_DESCRIBING], uint8_t ret_order[WP_SEARCH_ORDER_SIZE]);

/* Whether an entry of a result matched only by a similar spelling. */
bool wp_search_is_approximate(const Wp__DirectoryEntry *entry);

struct wp_search_hit {
    Wp__DirectoryEntry entry; /* It points into the members below. */
    uint8_t order[WP_SEARCH_ORDER_SIZE];
    char id[WP_NAME_SIZE_MAX + 1];
    char cover[WP_NAME_SIZE_MAX + 2];
    char holder[WP_NAME_SIZE_MAX + 1];
    char fields[WP_PROFILE_FIELDS][WP_PROFILE_TEXT_MAX + 1];
};

/* The best entries so far. It must not be moved. */
struct wp_search_hits {
    uint32_t limit;
    uint32_t count;
    bool more;                                    /* An entry did not fit. */
    Wp__DirectoryEntry *best[WP_SEARCH_HITS_MAX]; /* In order. */
    struct wp_search_hit slots[WP_SEARCH_HITS_MAX];
};

struct wp_search_result {
    struct wp_search_hits people;
    struct wp_search_hits teams;
    struct wp_search_hits roles;
};

/* `count` is clamped to 1..WP_SEARCH_HITS_MAX. */
void wp_search_result_init(struct wp_search_result *result, uint32_t count);
/* Keeps a copy if the entry is among the best. Ignores an invalid entry and a second one with the same id. */
void wp_search_offer(struct wp_search_hits *hits, const Wp__DirectoryEntry *entry);
void wp_search_merge(struct wp_search_result *result, const Wp__Directory *part);
/* The returned message borrows from `result`. */
Wp__Directory wp_search_answer(struct wp_search_result *result);

#endif
