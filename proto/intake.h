/* What gateways and shards agree on about the pages of integrations (router/state/intake/README.md). */
#ifndef WP_PROTO_INTAKE_H
#define WP_PROTO_INTAKE_H

#include "proto/alias.h"
#include "proto/intake.pb-c.h"

/* A page's id is a time, followed by so many bytes that every repeat of the page has too. */
#define WP_PAGE_DIGEST_AT 6U
#define WP_PAGE_DIGEST_SIZE 10U

#define WP_METHOD_REFUSED "refused" /* RefusedAsk */
#define WP_PAGE_CONTEXT_MAX 512U    /* Bytes. */
#define WP_CHANGES_MAX 64U          /* Listed or confirmed at once. */
#define WP_CHANGES_HOLD_S_MAX 300U
#define WP_READ_IDS_MAX 256U

#define WP_SILENCE_S_MAX (30U * 24 * 3600)

/* A gateway reports that a watched integration was heard at most this often. */
static inline uint64_t wp_heard_interval_ms(uint32_t silence_max_s)
{
    return (uint64_t)silence_max_s * 1000 / 16;
}

#endif
