/* Which releases a server accepts as peers. The hello of one real fabric is rewritten to that of another
 * release. */
#include "base/metric.h"
#include "proto/schema.h"
#include "tests/support/test.h"
#include "tests/unit/node/node_fixture.h"

enum : uint32_t {
    UNKNOWN = WP_FEATURE_LEVEL_MIN, /* A server states this until it has learned the cluster's level. */
    BELOW = WP_FEATURE_LEVEL_FLOOR - 1,
    FLOOR = WP_FEATURE_LEVEL_FLOOR,
    CURRENT = WP_FEATURE_LEVEL_MAX,
    NEXT,
};

static const struct meeting {
    uint32_t own_level, peer_level; /* The cluster's level, as each side knows it. */
    uint32_t peer_build;
    bool is_accepted;
} meetings[] = {
    /* A release below the floor is never accepted. */
    {UNKNOWN, UNKNOWN, BELOW, false},
    {BELOW, BELOW, BELOW, false},
    {FLOOR, UNKNOWN, BELOW, false},
    /* The previous release is accepted in a rolling upgrade, even if this side has missed the rise to the
       floor. */
    {UNKNOWN, UNKNOWN, FLOOR, true},
    {UNKNOWN, FLOOR, FLOOR, true},
    {FLOOR, UNKNOWN, FLOOR, true},
    {BELOW, FLOOR, FLOOR, true},
    /* It is refused below the floor, from where the level is about to pass it, and above. */
    {BELOW, UNKNOWN, FLOOR, false},
    {UNKNOWN, BELOW, FLOOR, false},
    {CURRENT, UNKNOWN, FLOOR, false},
    /* This release is accepted at any level, and the next one until its level begins. */
    {BELOW, BELOW, CURRENT, true},
    {CURRENT, BELOW, CURRENT, true},
    {CURRENT, CURRENT, NEXT, true},
    {CURRENT, NEXT, NEXT, false},
};

static const struct meeting *meeting;
static Wp__Role peer_role;

typeof(wp_schema_append) __real_wp_schema_append, __wrap_wp_schema_append;

int __wrap_wp_schema_append(struct wp_buffer *out, uint8_t type, const ProtobufCMessage *message)
{
    if (type != WP_FRAME_HELLO || ((const Wp__Hello *)message)->role != peer_role) {
        return __real_wp_schema_append(out, type, message);
    }
    Wp__Hello hello = *(const Wp__Hello *)message;
    hello.level_min = meeting->peer_level;
    hello.level_max = meeting->peer_build;
    return __real_wp_schema_append(out, type, &hello.base);
}

static void meetings_check(Wp__Role role)
{
    peer_role = role;
    for (meeting = meetings; meeting < meetings + sizeof meetings / sizeof *meetings; meeting++) {
        struct fixture *fixture = fixture_create();
        struct fixture_end *gateway = fixture_end_create(
            fixture, &(struct fixture_options){.node = "gateway-1", .role = WP__ROLE__ROLE_GATEWAY});
        const struct fixture_end *own = role == WP__ROLE__ROLE_GATEWAY ? fixture->router : gateway;
        uint64_t refused = wp_metric_get(WP_M_FABRIC_REFUSED);
        wp_fabric_level_raise(own->fabric, meeting->own_level);
        fixture_end_connect(gateway);
        FIXTURE_UNTIL(fixture, own->up_count > 0 || wp_metric_get(WP_M_FABRIC_REFUSED) > refused);
        if ((own->up_count > 0) != meeting->is_accepted) {
            fail_msg("row %td has the wrong result", meeting - meetings);
        }
        fixture_end_destroy(&gateway);
        fixture_destroy(&fixture);
    }
}

TEST(a_listening_server_accepts_only_peers_that_can_serve_with_it)
{
    meetings_check(WP__ROLE__ROLE_GATEWAY);
}

TEST(a_connecting_server_accepts_the_same_peers)
{
    meetings_check(WP__ROLE__ROLE_ROUTER);
}
