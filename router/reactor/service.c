/* The list of reactor services, and the memory for their state. */
#include "router/reactor/service.h"

#include <stdlib.h>

#include "base/error.h"

const struct wp_reactor_service *const wp_services[WP_SERVICE_COUNT] = {
#define X(name) &wp_##name##_service,
    WP_SERVICE_TABLE(X)
#undef X
};

int wp_services_alloc(void *states[WP_SERVICE_COUNT], bool of_shard)
{
    for (int i = 0; i < WP_SERVICE_COUNT; i++) {
        size_t size = of_shard ? wp_services[i]->shard_bytes : wp_services[i]->reactor_bytes;
        if (size > 0 && !(states[i] = calloc(1, size))) {
            return WP_E_NOMEM;
        }
    }
    return WP_OK;
}

void wp_services_free(void *states[WP_SERVICE_COUNT])
{
    for (int i = 0; i < WP_SERVICE_COUNT; i++) {
        free(states[i]);
    }
}
