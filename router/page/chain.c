/* A page should skip a round in which nobody can answer, but no single shard sees all the people of a round.
 * The chain therefore collects the shards' reports. For example, #icu has members on two shards. When Cal's
 * shard reports that Cal has declined, the home must still wait for the report of Dee's shard.
 *
 * 1. A new round discards the reports, and cannot be vacant until the cover's shard says how many to expect.
 * 2. A shard's later report replaces that shard's earlier report.
 * 3. A vacant cover who could never answer does not count towards WP_COVER_STEPS_MAX. */
#include "router/page/chain.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/buffer.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"

[[nodiscard]] static int plan_add(struct wp_page_chain *chain, const struct wp_step *step)
{
    WP_TRY(WP_ARRAY_RESERVE(chain->plan, chain->plan_count, chain->plan_capacity, 2));
    chain->plan[chain->plan_count++] =
        (struct wp_page_planned){{step->name, step->time_ms}, step->plan.delay_s};
    return WP_OK;
}

[[nodiscard]] static int choice_add(struct wp_page_chain *chain, const struct wp_step *step)
{
    WP_TRY(WP_ARRAY_RESERVE(chain->choices, chain->choice_count, chain->choice_capacity, 1));
    chain->choices[chain->choice_count++] = (struct wp_page_target){step->name, step->time_ms};
    return WP_OK;
}

[[nodiscard]] static int round_add(struct wp_page_chain *chain, const struct wp_step *step)
{
    WP_TRY(WP_ARRAY_RESERVE(chain->covers, chain->cover_count, chain->cover_capacity, 2));
    chain->covers[chain->cover_count++] = step->name;
    chain->stage = (uint8_t)MAX(chain->stage, step->cover.kind);
    chain->is_vacant = false;
    chain->report_count = 0;
    chain->awaited = UINT32_MAX;
    chain->best = WP_CAN_NOTHING;
    return WP_OK;
}

[[nodiscard]] static int report_add(struct wp_page_chain *chain, const struct wp_step *step)
{
    uint32_t index = 0;
    while (index < chain->report_count && chain->reports[index].shard != step->report.shard) {
        index++;
    }
    if (index == chain->report_count) {
        WP_TRY(WP_ARRAY_RESERVE(chain->reports, chain->report_count, chain->report_capacity, 2));
        chain->report_count++;
    }
    chain->reports[index] = (struct wp_page_report){step->report.shard, (uint8_t)step->report.ability};
    chain->best = (uint8_t)MAX(chain->best, step->report.ability);
    chain->was_queued = chain->was_queued || chain->best != WP_CAN_NOTHING;
    return WP_OK;
}

int wp_page_chain_replay(struct wp_page_chain *chain, const struct wp_step *step, bool has_holder)
{
    switch (step->kind) {
    case WP_STEP_PLANNED:
        return plan_add(chain, step);
    case WP_STEP_CHOICE:
        return choice_add(chain, step);
    case WP_STEP_COVER:
        chain->desk_rounds |= (uint64_t)step->cover.is_desk << (chain->cover_count + 1) % 64;
        return round_add(chain, step);
    case WP_STEP_REPORT:
        return report_add(chain, step);
    case WP_STEP_STARTED:
        chain->awaited++; /* The home's own report. */
        break;
    case WP_STEP_EXPECTED:
        if (step->round == 0) {
            chain->shards_missing += step->expected.shards;
        } else {
            chain->awaited = (uint32_t)step->expected.shards;
        }
        break;
    case WP_STEP_JOINED:
        if (!has_holder) {
            chain->shards_missing--;
        }
        if (chain->cover_count == 0) {
            chain->awaited++;
        }
        break;
    case WP_STEP_HOLDER:
        if (step->name[0]) {
            chain->holder = step->name;
        }
        if (step->name[0] && !WP_BUG_IS(VACANT_DURING_HAND_OVER)) {
            chain->shards_missing++;
        }
        break;
    case WP_STEP_HOLDER_REACHED:
        chain->shards_missing--;
        break;
    case WP_STEP_VACANT:
        chain->is_vacant = true;
        if (chain->cover_count > 0 && chain->best != WP_CAN_ANSWER) {
            chain->skipped++;
        }
        break;
    case WP_STEP_NEXT:
    case WP_STEP_NEXT_NOW:
        chain->next = (struct wp_page_target){step->name, step->time_ms};
        break;
    default:
        break;
    }
    return WP_OK;
}

void wp_page_chain_fini(struct wp_page_chain *chain)
{
    free(chain->plan);
    free(chain->choices);
    free((void *)chain->covers);
    free(chain->reports);
}

const struct wp_page_planned *wp_page_chain_planned(const struct wp_page_chain *chain, uint32_t round)
{
    if (round >= chain->plan_count) {
        return NULL;
    }
    return &chain->plan[round];
}

const char *wp_page_chain_cover(const struct wp_page_chain *chain)
{
    if (chain->cover_count == 0) {
        return NULL;
    }
    return chain->covers[chain->cover_count - 1];
}

bool wp_page_chain_has_tried(const struct wp_page_chain *chain, const char *address)
{
    for (uint32_t i = 0; i < chain->cover_count; i++) {
        if (strcmp(chain->covers[i], address) == 0) {
            return true;
        }
    }
    return false;
}

bool wp_page_chain_lacks(const struct wp_page_chain *chain, enum wp_ability ability)
{
    if (chain->report_count < chain->awaited) {
        return false;
    }
    for (uint32_t i = 0; i < chain->report_count; i++) {
        if (chain->reports[i].ability >= ability) {
            return false;
        }
    }
    return true;
}
