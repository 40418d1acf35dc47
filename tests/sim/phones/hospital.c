/* The terms of a link come from wardpostctl's own ctl/pki/history_key.c, so this file defines what that one
 * calls. */
#include "tests/sim/phones/hospital.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/json.h"
#include "ctl/pki/history_key.h"
#include "tests/sim/cluster.h"
#include "tests/sim/faults.h"
#include "tests/sim/phones/admin.h"
#include "tests/sim/ports.h"
#include "tests/sim/stat.h"
#include "tests/sim/uv.h"

#define RECENT_US 45000000U /* Longer than the pause between two rings of a STAT. */
#define RECENT_PERIOD_MS 400U
#define IDLE_PERIOD_MS 2800U /* Shorter than the life of a gateway's offer to send pushes. */
#define GATEWAY_READY_US 500000U

static struct ctl_authority authority;
static uint8_t history_key[WP_HISTORY_KEY_SIZE];
static char failure[256];

int ctl_call(
    struct ctl_access *access, const char *method, const char *path, json_t *body, json_t **ret_answer)
{
    (void)access;
    const json_t *answer = sim_admin(method, body, "%s", path);
    if (json_object_get(answer, "error")) {
        return ctl_fail(CTL_REFUSED, "%s", wp_json_text(answer, "message"));
    }
    *ret_answer = json_deep_copy(answer);
    return CTL_OK;
}

int ctl_fail(enum ctl_exit status, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(failure, sizeof failure, format, arguments);
    va_end(arguments);
    return (int)status;
}

int ctl_authority_history_key(
    const char *dir, bool create, uint8_t ret_key[32], char *ret_text, size_t text_size)
{
    (void)dir;
    (void)create;
    (void)ret_text;
    (void)text_size;
    memcpy(ret_key, history_key, sizeof history_key);
    return WP_OK;
}

static void authority_create(void)
{
    struct wp_sign_key root;
    wp_sign_key_make(&root);
    wp_sign_key_make(&authority.issuer);
    randombytes_buf(history_key, sizeof history_key);
    authority.cluster_id = SIM_CLUSTER_ID;
    memcpy(authority.root_key, root.public_key, WP_KEY_SIZE);
    int error = wp_issuer_sign(
        &root, SIM_CLUSTER_ID, authority.issuer.public_key, sim_wall_ms(), &authority.certificate);
    WP_ASSERT(!error);
}

/* The cluster refuses this policy until it has formed and has reached its feature level. */
static void stat_deadline_set(void)
{
    for (unsigned attempt = 0; attempt < 100 && sim_run_until(sim_now_us() + 100000); attempt++) {
        const json_t *answer =
            sim_admin("POST", json_pack("{s:s}", "value", "120"), "/v1/policies/stat_deadline_s");
        if (!json_object_get(answer, "error")) {
            return;
        }
    }
    sim_breach("I8", "the cluster does not come up");
}

void sim_hospital_start(uint32_t routers, uint32_t gateways, uint32_t level)
{
    sim_cluster_create(routers, gateways);
    sim_cluster.first_level = sim_cluster.level = sim_cluster.last_level = level;
    sim_cluster.mailbox_messages_max = SIM_MAILBOX_ROOMY;
    sim_cluster.delivery_timeout_ms = 30000;
    sim_cluster.has_last_resort = false;
    sim_cluster.plain_to_teams = false;
    sim_cluster.urgent_climbs = true;
    sim_cluster.has_real_phones = true;
    sim_cluster.push = sim_phone_push_port;
    sim_stat_begin();
    for (uint32_t i = 0; i < routers; i++) {
        sim_router_start(&sim_cluster.routers[i]);
    }
    for (uint32_t i = 0; i < gateways; i++) {
        sim_gateway_start(&sim_cluster.gateways[i]);
    }
    authority_create();
    stat_deadline_set();
    sim_run_until(sim_now_us() + GATEWAY_READY_US);
}

/* Leaves a grant with the user's shard, as `wardpostctl enrol` does. Returns false after ctl_fail. */
static bool link_make(const char *user, struct sim_enrolment enrolment, char ret_link[WP_LINK_SIZE_MAX])
{
    struct wp_enrol_link link = {
        .cluster_id = SIM_CLUSTER_ID, .gateway_count = 1, .gateways = {"ward.example:8883"}};
    struct ctl_grant_terms terms = {0};
    struct wp_sign_key key;
    (void)snprintf(link.user, sizeof link.user, "%s", user);
    memcpy(link.root_key, authority.root_key, sizeof link.root_key);
    randombytes_buf(link.code, sizeof link.code);
    wp_grant_key_derive(link.code, &key);
    const struct ctl_arguments arguments = {.shift = enrolment.is_for_shift};
    if (ctl_grant_terms_make(&arguments, NULL, "", &authority, &link, &terms) != CTL_OK) {
        return false;
    }

    struct wp_buffer grant = WP_BUFFER_INIT;
    Wp__Grant body = WP__GRANT__INIT;
    body.created_ms = sim_wall_ms();
    body.expires_ms = body.created_ms + WP_GRANT_LIFE_MS;
    body.shift_ms = terms.shift_ms;
    body.mailbox_key_ms = terms.mailbox_key_ms;
    int error = wp_grant_sign_body(&authority.issuer, SIM_CLUSTER_ID, user, key.public_key, body, &grant);
    WP_ASSERT(!error);
    error = wp_enrol_link_write(&link, ret_link);
    WP_ASSERT(!error);
    json_t *request = json_pack("{s:o, s:o, s:o, s:I, s:s*}", "issuer",
        ctl_base64_json(authority.certificate.data, authority.certificate.size), "grant",
        ctl_base64_json(grant.data, grant.size), "key", ctl_base64_json(key.public_key, WP_KEY_SIZE),
        "expires", (json_int_t)body.expires_ms, "replaces", enrolment.replaces);
    if (terms.has_terms) {
        json_object_set_new(request, "terms", ctl_base64_json(terms.terms.data, terms.terms.size));
    }
    wp_buffer_free(&grant);
    wp_buffer_free(&terms.terms);
    const json_t *answer = sim_admin("POST", request, "/v1/users/%s/grants", user);
    if (json_object_get(answer, "error")) {
        ctl_fail(CTL_REFUSED, "%s", wp_json_text(answer, "message"));
        return false;
    }
    return true;
}

const char *sim_hospital_enrol(struct sim_phone *phone, struct sim_enrolment enrolment)
{
    char link[WP_LINK_SIZE_MAX];
    if (!link_make(phone->user, enrolment, link)) {
        return failure;
    }
    sim_phone_wake(phone);
    const json_t *reply = sim_phone_ask(phone, "enrol", "{s:s, s:s*, s:b}", "link", link, "pin",
        enrolment.is_for_shift ? SIM_PHONE_PIN : NULL, "shared", enrolment.is_for_shift);
    if (json_object_get(reply, "error")) {
        return wp_json_text(reply, "message");
    }
    (void)snprintf(phone->device, sizeof phone->device, "%s", wp_json_text(reply, "device"));
    for (int attempt = 0; attempt < 100; attempt++) {
        if (sim_phone_subscribe(phone)) {
            return NULL;
        }
        sim_run_until(sim_now_us() + 200000);
    }
    return "notifications cannot be turned on";
}

const char *sim_hospital_extend(struct sim_phone *phone, const char *user)
{
    char link[WP_LINK_SIZE_MAX];
    if (!link_make(user, (struct sim_enrolment){.is_for_shift = true}, link)) {
        return failure;
    }
    return wp_json_string(sim_phone_ask(phone, "extend", "{s:s}", "link", link), "message");
}

/* Most of a story is idle time, in which the servers' periodic timers are slowed down. A deadline may then
 * fire a few seconds late. Only a sole router keeps its leaderships at that pace. */
void sim_hospital_wait(uint64_t duration_us)
{
    uint64_t end_us = sim_now_us() + duration_us;
    bool may_slow = sim_cluster.router_count == 1 && !sim_faults_active();
    while (may_slow) {
        bool is_idle = sim_now_us() > sim_phones_active_us() + RECENT_US;
        if (is_idle && sim_now_us() + 3 * UINT64_C(1000) * IDLE_PERIOD_MS < end_us) {
            sim_period_min_ms = IDLE_PERIOD_MS;
        } else if (sim_now_us() + 3 * UINT64_C(1000) * RECENT_PERIOD_MS < end_us) {
            sim_period_min_ms = RECENT_PERIOD_MS;
        } else {
            break;
        }
        may_slow = sim_run_until(sim_now_us() + 1000 * sim_period_min_ms);
    }
    sim_period_min_ms = 0;
    sim_run_until(end_us);
}
