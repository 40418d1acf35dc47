#include "proto/push.h"

#include <string.h>

static bool url_valid(const char *url, size_t size_max)
{
    size_t size = 0;
    while (url[size] > ' ' && url[size] <= '~' && url[size] != '"' && url[size] != '\\') {
        size++;
    }
    return !url[size] && size <= size_max && strncmp(url, "http", 4) == 0;
}

bool wp_push_subscription_valid(const Wp__PushSubscription *subscription)
{
    return subscription && subscription->base.n_unknown_fields == 0 &&
           subscription->key.len == WP_PUSH_KEY_SIZE && subscription->auth.len == WP_PUSH_AUTH_SIZE &&
           url_valid(subscription->endpoint, WP_PUSH_ENDPOINT_MAX) &&
           url_valid(subscription->app, WP_PUSH_APP_MAX);
}

const char *wp_push_state_name(Wp__PushState state)
{
    static const char *const names[] = {"off", "denied", "on", "gone", "refused", "unreachable"};
    return (size_t)state < sizeof names / sizeof names[0] ? names[state] : "unknown";
}
