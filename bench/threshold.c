/* Parses and compares thresholds. verdict.c finds the values that they apply to. */
#include "bench/threshold.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/try.h"

#define DIGITS "0123456789"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz_" DIGITS

/* A range of enum wp_aggregation. */
struct aggregations {
    enum wp_aggregation first, last;
    const char *names;
};

static const struct aggregations counter = {WP_AGGREGATE_COUNT, WP_AGGREGATE_RATE, "count or rate"};
static const struct aggregations trend = {
    WP_AGGREGATE_AVG, WP_AGGREGATE_PERCENTILE, "avg, min, med, max or p(N)"};
static const struct aggregations longest = {WP_AGGREGATE_MAX, WP_AGGREGATE_MAX, "max"};

static const struct {
    const char *name;
    const struct aggregations *aggregations;
    const char *help;
} metrics[WP_THRESHOLD_METRICS] = {
    [WP_THRESHOLD_FAILED] = {"failed", &counter,
        "refused, unsent, unanswered or undelivered messages; the rate is from 0 to 1"},
    [WP_THRESHOLD_ACCEPTED] = {"accepted", &counter, "accepted messages; the rate is per second"},
    [WP_THRESHOLD_DELIVERED] = {"delivered", &counter, "delivered messages; the rate is per second"},
    [WP_THRESHOLD_ACK] = {"ack", &trend, "milliseconds until a message is accepted"},
    [WP_THRESHOLD_END_TO_END] = {"end_to_end", &trend, "milliseconds until its last recipient has it"},
    [WP_THRESHOLD_STAT] = {"stat", &trend, "the same for STAT messages only"},
    [WP_THRESHOLD_NO_SERVICE] = {"no_service", &longest,
        "milliseconds of the longest outage or delay (needs --check)"},
};

static const char *const aggregation_names[WP_AGGREGATIONS] = {[WP_AGGREGATE_COUNT] = "count",
    [WP_AGGREGATE_RATE] = "rate",
    [WP_AGGREGATE_AVG] = "avg",
    [WP_AGGREGATE_MIN] = "min",
    [WP_AGGREGATE_MED] = "med",
    [WP_AGGREGATE_MAX] = "max",
    [WP_AGGREGATE_PERCENTILE] = "p"};

/* An operator precedes those that are a prefix of it. */
static const struct {
    const char *symbol;
    bool below, equal, above;
} operators[] = {{"<=", true, true, false}, {"<", true, false, false}, {">=", false, true, true},
    {">", false, false, true}, {"===", false, true, false}, {"==", false, true, false},
    {"!=", true, false, true}};

struct parser {
    const char *at; /* It never points to a space. */
    struct wp_threshold threshold;
    char why[200];
};

__attribute__((format(printf, 2, 3))) static int refuse(struct parser *parser, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    (void)vsnprintf(parser->why, sizeof parser->why, format, values);
    va_end(values);
    return WP_E_INVALID;
}

static void advance(struct parser *parser, size_t size)
{
    parser->at += size;
    parser->at += strspn(parser->at, " ");
}

static bool symbol_take(struct parser *parser, const char *symbol)
{
    if (strncmp(parser->at, symbol, strlen(symbol)) != 0) {
        return false;
    }
    advance(parser, strlen(symbol));
    return true;
}

static bool name_take(struct parser *parser, const char *name)
{
    return strspn(parser->at, NAME_CHARACTERS) == strlen(name) && symbol_take(parser, name);
}

static bool number_take(struct parser *parser, double *ret_number)
{
    size_t size = strspn(parser->at, DIGITS);
    if (size > 0 && parser->at[size] == '.' && strspn(parser->at + size + 1, DIGITS) > 0) {
        size += 1 + strspn(parser->at + size + 1, DIGITS);
    }
    char *end;
    double number = strtod(parser->at, &end);
    if (size == 0 || end != parser->at + size || !isfinite(number)) {
        return false;
    }
    advance(parser, size);
    *ret_number = number;
    return true;
}

[[nodiscard]] static int metric_parse(struct parser *parser)
{
    for (unsigned i = 0; i < WP_THRESHOLD_METRICS; i++) {
        if (name_take(parser, metrics[i].name)) {
            parser->threshold.metric = (enum wp_threshold_metric)i;
            if (!symbol_take(parser, ":")) {
                return refuse(parser, "expected a colon after %s, and then %s", metrics[i].name,
                    metrics[i].aggregations->names);
            }
            return WP_OK;
        }
    }
    return refuse(parser,
        "start with failed, accepted, delivered, ack, end_to_end, stat or no_service, as in "
        "'end_to_end:p(99)<200'");
}

[[nodiscard]] static int aggregation_parse(struct parser *parser)
{
    struct wp_threshold *threshold = &parser->threshold;
    const struct aggregations *allowed = metrics[threshold->metric].aggregations;
    unsigned found = allowed->first;
    while (found <= allowed->last && !name_take(parser, aggregation_names[found])) {
        found++;
    }
    if (found > allowed->last) {
        return refuse(parser, "%s takes %s", metrics[threshold->metric].name, allowed->names);
    }
    threshold->aggregation = (enum wp_aggregation)found;
    if (found != WP_AGGREGATE_PERCENTILE) {
        return WP_OK;
    }
    if (!symbol_take(parser, "(") || !number_take(parser, &threshold->percentile) ||
        !symbol_take(parser, ")") || threshold->percentile > 100) {
        return refuse(parser, "a percentile is p(N) with N from 0 to 100, as in p(99.9)");
    }
    return WP_OK;
}

[[nodiscard]] static int operator_parse(struct parser *parser)
{
    for (size_t i = 0; i < sizeof operators / sizeof operators[0]; i++) {
        if (symbol_take(parser, operators[i].symbol)) {
            parser->threshold.below = operators[i].below;
            parser->threshold.equal = operators[i].equal;
            parser->threshold.above = operators[i].above;
            return WP_OK;
        }
    }
    return refuse(parser, "expected one of < <= > >= == != and a number; in a shell, quote the threshold");
}

static bool is_fraction(const struct wp_threshold *threshold)
{
    return threshold->metric == WP_THRESHOLD_FAILED && threshold->aggregation == WP_AGGREGATE_RATE;
}

[[nodiscard]] static int limit_parse(struct parser *parser)
{
    struct wp_threshold *threshold = &parser->threshold;
    bool valid = number_take(parser, &threshold->limit) && *parser->at == '\0';
    if (is_fraction(threshold) && (!valid || threshold->limit > 1)) {
        return refuse(parser, "end with a fraction from 0 to 1, such as 0.01 for 1 %%");
    }
    if (!valid) {
        return refuse(
            parser, "end with a number without a unit, such as 200 or 0.5; times are in milliseconds");
    }
    return WP_OK;
}

[[nodiscard]] static int threshold_parse(struct parser *parser)
{
    advance(parser, 0);
    WP_TRY(metric_parse(parser));
    WP_TRY(aggregation_parse(parser));
    WP_TRY(operator_parse(parser));
    return limit_parse(parser);
}

int wp_threshold_parse(const char *text, struct wp_threshold *ret_threshold, char *ret_why, size_t why_size)
{
    struct parser parser = {.at = text, .threshold = {.text = text}};
    int error = threshold_parse(&parser);
    if (error) {
        (void)snprintf(ret_why, why_size, "%s", parser.why);
        return error;
    }
    *ret_threshold = parser.threshold;
    return WP_OK;
}

bool wp_threshold_met(const struct wp_threshold *threshold, double value)
{
    if (value < threshold->limit) {
        return threshold->below;
    }
    if (value > threshold->limit) {
        return threshold->above;
    }
    return threshold->equal && !isnan(value);
}

const char *wp_threshold_unit(const struct wp_threshold *threshold)
{
    if (threshold->aggregation == WP_AGGREGATE_COUNT || is_fraction(threshold)) {
        return "";
    }
    return threshold->aggregation == WP_AGGREGATE_RATE ? "/s" : "ms";
}

void wp_threshold_help_print(void)
{
    for (unsigned i = 0; i < WP_THRESHOLD_METRICS; i++) {
        printf("  %-18s %s: %s\n", metrics[i].name, metrics[i].aggregations->names, metrics[i].help);
    }
}
