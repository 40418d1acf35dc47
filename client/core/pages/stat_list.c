/* The part of stat.h that both a notice and the status of a home need: the lists of a STAT's answers. */
#include "client/core/pages/stat.h"
#include "client/core/status/stat_status.h"

#define NOTICES_MAX 64U /* In each list of a STAT. */

bool wp_stat_list_add(struct wp_core *core, Wp__HomeNotice ***list, size_t *count, Wp__HomeNotice *notice)
{
    if (*count >= NOTICES_MAX || wp_notices_have(*list, *count, notice)) {
        return false;
    }
    size_t size = sizeof(Wp__HomeNotice *);
    Wp__HomeNotice **longer = (Wp__HomeNotice **)wp_arena_copy(core, (void *)*list, *count * size, size);
    if (!longer) {
        return false;
    }
    longer[(*count)++] = notice;
    *list = longer;
    return true;
}
