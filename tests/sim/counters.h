/* Counts how often each check applied and each known hazard occurred, over all seeds of one command.
 *
 * A check that never applies passes without proving anything, so `--expect` fails when its count is zero. A
 * hazard is a wrong or unwanted outcome that the product is known to have. An oracle reports it by name
 * instead of ignoring it.
 *
 *     SIM_CHECK(key_part_named, "I41-named", "a key part goes to somebody who was named");
 *     ...
 *     sim_count(&key_part_named);   where the check could have failed
 */
#ifndef WP_SIM_COUNTERS_H
#define WP_SIM_COUNTERS_H

#include <stdint.h>
#include <stdio.h>

struct sim_counter {
    const char *name; /* Unique, without spaces or commas. */
    const char *meaning;
    bool is_hazard;
    uint32_t index;
};

void sim_counter_register(struct sim_counter *counter);

#define SIM_COUNTER(symbol, counter_name, counter_meaning, hazard)                                           \
    static struct sim_counter symbol;                                                                        \
    __attribute__((constructor)) static void symbol##_register(void)                                         \
    {                                                                                                        \
        sim_counter_register(&(symbol));                                                                     \
    }                                                                                                        \
    static struct sim_counter symbol = {counter_name, counter_meaning, hazard, 0}
#define SIM_CHECK(symbol, name, meaning) SIM_COUNTER(symbol, name, meaning, false)
#define SIM_HAZARD(symbol, name, meaning) SIM_COUNTER(symbol, name, meaning, true)

/* Call once, before the first run is forked. */
void sim_counters_init(void);
/* Counts one application of a check, or one occurrence of a hazard. The hazard that `--stop-at` names is a
 * breach. */
void sim_count(const struct sim_counter *counter);
/* As sim_count, for a hazard that the page with this ID has met. The breach then has its story (chronicle.h).
 */
void sim_count_page(const struct sim_counter *counter, const uint8_t *id);
/* Some checks are polled until they hold: they return NULL, or what is still awaited. Such a check counts
 * with sim_tally, which does nothing until sim_counters_tally runs the check once more. `id` is as in
 * sim_count_page, or NULL. */
void sim_tally(const struct sim_counter *counter, const uint8_t *id);
void sim_counters_tally(const char *(*check)(void));
/* Makes a hazard a breach, so that its seed and story are printed. Returns false if no hazard has this name.
 */
bool sim_counters_stop_at(const char *name);
/* Prints every counter that is above zero. */
void sim_counters_print(FILE *out);
/* `prefixes` is separated by commas. Returns false, and says why, unless each prefix matches a counter and
 * every counter that it matches is above zero. */
bool sim_counters_expect(const char *prefixes, FILE *out);

#endif
