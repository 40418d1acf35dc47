/* Enrols and connects persons' devices, with real keys, at a running router (router_fixture.h). */
#ifndef WP_TESTS_DEVICE_STEPS_H
#define WP_TESTS_DEVICE_STEPS_H

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "proto/crypto/certificate.h"
#include "proto/crypto/signed.h"
#include "tests/unit/router/router_fixture.h"

struct rig {
    struct router router;
    struct gateway gateway;
    struct wp_sign_key root;
    struct wp_sign_key issuer;
    struct wp_buffer issuer_signed;
    uint64_t session;
};

struct person {
    const char *user;
    const char *device;
    struct wp_sign_key grant;
    struct wp_device_keys keys;
    uint64_t key_id;
    uint64_t epoch;
    uint64_t session;
    bool is_unnamed; /* Its tokens name no feature level, as up to release 0.6.0. */
};

static inline void rig_up_at(struct rig *rig, uint32_t level)
{
    *rig = (struct rig){.session = 100};
    router_init(&rig->router);
    rig->router.feature_level = level;
    router_up(&rig->router);
    gateway_up(&rig->gateway, &rig->router);
    wp_sign_key_make(&rig->root);
    wp_sign_key_make(&rig->issuer);
    assert_int_equal(wp_issuer_sign(&rig->root, CLUSTER_ID, rig->issuer.public_key, wp_clock_wall_ms(),
                         &rig->issuer_signed),
        WP_OK);
}

static inline void rig_down(struct rig *rig)
{
    wp_buffer_free(&rig->issuer_signed);
    gateway_down(&rig->gateway);
    router_down(&rig->router);
    router_fini(&rig->router);
}

static inline void text_add(json_t *body, const char *member, const void *data, size_t size)
{
    char text[2048];
    assert_non_null(
        sodium_bin2base64(text, sizeof(text), data, size, sodium_base64_VARIANT_URLSAFE_NO_PADDING));
    json_object_set_new(body, member, json_string(text));
}

/* POST grants, with the members of `body` too. It takes that reference. */
static inline void grant_post(
    struct rig *rig, struct person *person, int status, const char *user, Wp__Grant fields, json_t *body)
{
    uint8_t code[WP_GRANT_CODE_SIZE];
    struct wp_buffer grant = WP_BUFFER_INIT;
    char path[128];
    fields.expires_ms = fields.created_ms + WP_GRANT_LIFE_MS;
    randombytes_buf(code, sizeof(code));
    wp_grant_key_derive(code, &person->grant);
    assert_int_equal(
        wp_grant_sign_body(&rig->issuer, CLUSTER_ID, user, person->grant.public_key, fields, &grant), WP_OK);
    text_add(body, "issuer", rig->issuer_signed.data, rig->issuer_signed.size);
    text_add(body, "grant", grant.data, grant.size);
    text_add(body, "key", person->grant.public_key, WP_KEY_SIZE);
    json_object_set_new(body, "expires", json_integer((json_int_t)fields.expires_ms));
    char *text = json_dumps(body, 0);
    snprintf(path, sizeof(path), "/v1/users/%s/grants", person->user);
    json_decref(router_request(&rig->router, status, "POST", path, text));
    free(text);
    json_decref(body);
    wp_buffer_free(&grant);
}

static inline void grant_add(
    struct rig *rig, struct person *person, int status, const char *user, uint64_t now_ms)
{
    Wp__Grant fields = WP__GRANT__INIT;
    fields.created_ms = now_ms;
    grant_post(rig, person, status, user, fields, json_object());
}

/* The signature does not cover the level. */
static inline void level_remove(struct wp_buffer *password)
{
    enum wp_password_kind kind;
    Wp__Token *token;
    Wp__Enrol *enrolment;
    struct wp_arena arena;
    uint8_t packed[WP_PASSWORD_SIZE_MAX];
    wp_arena_init(&arena, 1U << 16);
    assert_int_equal(
        wp_password_read(wp_slice(password->data, password->size), &arena, &kind, &token, &enrolment), WP_OK);
    (kind == WP_PASSWORD_TOKEN ? token : enrolment->token)->level = 0;
    size_t size =
        protobuf_c_message_pack(kind == WP_PASSWORD_TOKEN ? &token->base : &enrolment->base, packed);
    sodium_bin2base64((char *)password->data + 3, password->size - 3, packed, size,
        sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    wp_arena_fini(&arena);
}

static inline int attach_with(struct rig *rig, struct person *person, struct wp_buffer *password)
{
    if (person->is_unnamed) {
        level_remove(password);
    }
    const struct attach attach = {.user = person->user,
        .device = person->device,
        .secret = (const char *)password->data,
        .session = ++rig->session};
    const struct arrival *reply = gateway_attach(&rig->gateway, &attach);
    int64_t apart_ms = (int64_t)(reply->leader_ms - wp_clock_wall_ms());
    assert_true(apart_ms > -1000 && apart_ms < 1000); /* also in refusals */
    if (reply->error == WP_OK) {
        person->epoch = reply->epoch;
        person->session = rig->session;
    }
    return reply->error;
}

static inline int enrol(struct rig *rig, struct person *person, uint64_t time_ms)
{
    struct wp_buffer password = WP_BUFFER_INIT;
    assert_int_equal(wp_enrol_write(&person->keys, &person->grant, rig->root.public_key, CLUSTER_ID,
                         person->user, person->device, time_ms, &password),
        WP_OK);
    int error = attach_with(rig, person, &password);
    wp_buffer_free(&password);
    return error;
}

static inline int token_heard(
    struct rig *rig, struct person *person, uint64_t cluster, uint64_t time_ms, int heard)
{
    struct wp_buffer password = WP_BUFFER_INIT;
    assert_int_equal(
        wp_token_write(&person->keys.sign, cluster, person->user, person->device, time_ms, heard, &password),
        WP_OK);
    int error = attach_with(rig, person, &password);
    wp_buffer_free(&password);
    return error;
}

static inline int token(struct rig *rig, struct person *person, uint64_t cluster, uint64_t time_ms)
{
    return token_heard(rig, person, cluster, time_ms, WP_OK);
}

static inline void person_make(struct rig *rig, struct person *person, const char *user, const char *device)
{
    *person = (struct person){.user = user, .device = device};
    wp_device_keys_make(&person->keys);
    grant_add(rig, person, 201, user, wp_clock_wall_ms());
    assert_int_equal(enrol(rig, person, wp_clock_wall_ms()), WP_OK);
}

static inline void user_add(struct rig *rig, const char *user)
{
    char body[64];
    snprintf(body, sizeof(body), "{\"user\":\"%s\"}", user);
    json_decref(router_request(&rig->router, 201, "POST", "/v1/users", body));
}

static inline void post(struct rig *rig, int status, const char *path, const char *body)
{
    json_decref(router_request(&rig->router, status, "POST", path, body));
}

#endif
