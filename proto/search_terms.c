#include "proto/search_terms.h"

#include <string.h>

#include "base/assert.h"
#include "proto/search_words.h"

#define STEM_SIZE_MIN 5U
#define GRADE_SIZE_MIN 3U
#define TERMS(...) ((const char *const[]){__VA_ARGS__, NULL})

static const char *const honorifics[] = {
    "dr", "doctor", "prof", "professor", "mr", "mrs", "ms", "mx", "miss", "sister", NULL};
static const char *const fillers[] = {"in", "on", "of", "at", "for", "from", "the", NULL};

static const char *const doctor[] = {"doctor*", "dr", NULL};
static const char *const doctors[] = {"doctor*", "dr", "md", "prof", "professor", "physician*", "consultant",
    "registrar", "resident", "attending", "fellow", "house officer", "hospitalist", "intensivist", "*surgeon",
    "*ologist", "*iatrist", "*iatrician", "*thetist", "obstetrician", NULL};

static const char *const grades[] = {"doctor", "physician", "consultant", "attending", "registrar", "reg",
    "spr", "fellow", "resident", "intern", "sho", "fy1", "fy2", "junior", "senior", "specialist", "nurse",
    "practitioner", "technician", NULL};

/* The terms of a row mean the same. */
static const wp_terms synonyms[] = {
    TERMS("icu", "itu", "intensive care", "critical care", "intensivist*"),
    TERMS("nicu", "neonat*"),
    TERMS("ed", "er", "a e", "emergency"),
    TERMS("ent", "otolaryng*", "otorhinolaryng*", "ear nose"),
    TERMS("nurse", "nurses", "nursing", "rn"),
    TERMS("surgeon*", "surgery", "surgical"),
    TERMS("neurosurg*"),
    TERMS("anaesth*", "anesth*"),
    TERMS("paeds", "peds", "paediatr*", "pediatr*"),
    TERMS("haematolog*", "hematolog*"),
    TERMS("orthopaed*", "orthoped*"),
    TERMS("obgyn", "ob gyn", "obstetr*", "gynaec*", "gynec*"),
    TERMS("cardiolog*", "cardiac"),
    TERMS("nephrolog*", "renal"),
    TERMS("pulmon*", "respiratory"),
    TERMS("radiolog*", "imaging", "xray", "x ray"),
    TERMS("physiotherap*", "physical therap*"),
};

/* Longest first. "is" and "i" are "ist" while it is being typed. */
static const char *const endings[] = {
    "icians", "ician", "ists", "ical", "ist", "ics", "ies", "ery", "ic", "is", "i", "y", "s"};

static bool suffix_occurs(const char *suffix, const char *text)
{
    const char *at = strstr(text, suffix);
    return at && wp_words_begin(at, suffix, strlen(suffix)) == WP_WORD_WHOLE;
}

static bool term_fits(
    const char *term, const char *text, enum wp_word_fit (*look)(const char *, const char *, size_t))
{
    size_t size = strlen(term);
    WP_ASSERT(size > 0);
    bool open = term[size - 1] == '*';
    return look(text, term, size - open) >= (open ? WP_WORD_PREFIX : WP_WORD_WHOLE);
}

bool wp_terms_occur(wp_terms terms, const char *text)
{
    for (; text[0] && *terms; terms++) {
        if (**terms == '*' ? suffix_occurs(*terms + 1, text) : term_fits(*terms, text, wp_words_find)) {
            return true;
        }
    }
    return false;
}

/* The words of the term that begins `text`, or 0. */
static unsigned terms_lead(wp_terms terms, const char *text)
{
    for (; *terms; terms++) {
        if (term_fits(*terms, text, wp_words_begin)) {
            unsigned words = 1;
            for (const char *at = *terms; *at; at++) {
                words += *at == ' ';
            }
            return words;
        }
    }
    return 0;
}

wp_terms wp_terms_related(const char *text, unsigned *ret_words)
{
    for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
        *ret_words = terms_lead(synonyms[i], text);
        if (*ret_words > 0) {
            return synonyms[i];
        }
    }
    /* This holds in one direction only: a search for a registrar must not find consultants. */
    *ret_words = terms_lead(doctor, text);
    return *ret_words > 0 ? doctors : NULL;
}

size_t wp_term_stem(const char *word)
{
    size_t size = strlen(word);
    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        size_t ending = strlen(endings[i]);
        if (size >= STEM_SIZE_MIN + ending && strcmp(word + size - ending, endings[i]) == 0) {
            return size - ending;
        }
    }
    return 0;
}

bool wp_term_is_honorific(const char *word)
{
    return terms_lead(honorifics, word) > 0;
}

bool wp_term_is_filler(const char *word)
{
    return terms_lead(fillers, word) > 0;
}

bool wp_term_is_grade(const char *word)
{
    size_t size = strlen(word);
    bool found = false;
    for (wp_terms grade = grades; *grade && size >= GRADE_SIZE_MIN && !found; grade++) {
        found = strncmp(*grade, word, size) == 0;
    }
    return found;
}

bool wp_terms_name_grade(const char *text)
{
    return wp_terms_occur(grades, text);
}

bool wp_terms_name_doctor(const char *text)
{
    return wp_terms_occur(doctors, text);
}
