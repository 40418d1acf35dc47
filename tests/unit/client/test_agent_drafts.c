/* Drafts in the device's store (client/core/requests/drafts.c). */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/requests/drafts.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

static struct rig_device *ann;

static int setup(void **state)
{
    (void)state;
    rig = rig_create();
    ann = rig_add(rig, "ann", "phone");
    rig_add(rig, "bob", "phone");
    rig_run(rig);
    return 0;
}

TEST_FIXTURE(setup, agent_teardown);

/* Takes `draft`. */
static int save(const char *chat, json_t *draft, const char *photo)
{
    int error;
    rig_ask(ann,
        json_pack("{s:s, s:s, s:o, s:s*}", "do", "draft", "chat", chat, "draft", draft, "photo", photo),
        &error);
    return error;
}

static json_t *text(const char *words)
{
    return json_pack("{s:s}", "text", words);
}

static const char *answer_to(json_t *request)
{
    static char line[256];
    size_t size = json_dumpb(rig_ask(ann, request, NULL), line, sizeof line - 1, JSON_COMPACT);
    assert_in_range(size, 1, sizeof line - 1);
    line[size] = '\0';
    return line;
}

static const char *draft_of(const char *chat)
{
    return answer_to(json_pack("{s:s, s:s}", "do", "draft", "chat", chat));
}

static const char *listed(void)
{
    return answer_to(json_pack("{s:s}", "do", "drafts"));
}

TEST(a_draft_survives_a_restart_encrypted)
{
    assert_int_equal(save("@bob", text("bed 4"), "photo-canary"), WP_OK);
    assert_int_equal(save("@bob", text("bed 4 canary"), NULL), WP_OK);
    assert_int_equal(save("#canaries", text("other"), NULL), WP_OK);
    rig_run(rig);
    rig_kill(ann);
    assert_false(rig_home_has(ann, "canar"));
    assert_string_equal(listed(), "{\"chats\":[\"@bob\",\"#canaries\"],\"pages\":[]}");
    assert_string_equal(
        draft_of("@bob"), "{\"draft\":{\"text\":\"bed 4 canary\"},\"photo\":\"photo-canary\"}");
    assert_int_equal(save("@bob", text("no photo"), ""), WP_OK);
    assert_string_equal(draft_of("@bob"), "{\"draft\":{\"text\":\"no photo\"}}");
    assert_int_equal(save("@bob", json_null(), NULL), WP_OK);
    assert_int_equal(save("@bob", json_null(), NULL), WP_OK);
    assert_string_equal(draft_of("@bob"), "{}");
}

TEST(a_draft_goes_with_its_conversation_and_with_age)
{
    rig_send(ann, "bob", "hello");
    rig_run(rig);
    save("@bob", text("one"), NULL);
    save("@cem", text("two"), NULL);
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "delete", "chat", "@bob"), NULL);
    assert_string_equal(listed(), "{\"chats\":[\"@cem\"],\"pages\":[]}");
    rig->now_ms += UINT64_C(86400000) * (ann->core->settings.keep_days + 1);
    rig_run(rig);
    assert_string_equal(listed(), "{\"chats\":[],\"pages\":[]}");
    assert_string_equal(draft_of("@cem"), "{}");
}

static int send_ending_draft(const char *words)
{
    int error;
    rig_ask(ann, json_pack("{s:s, s:s, s:s, s:b}", "do", "send", "to", "bob", "text", words, "ends_draft", 1),
        &error);
    return error;
}

TEST(a_draft_ends_only_with_its_stored_message)
{
    save("@bob", text("bed 4"), NULL);
    save("#bob", text("other"), NULL);
    rig_send(ann, "bob", "from another program");
    assert_int_equal(send_ending_draft(""), WP_E_INVALID);
    assert_string_equal(listed(), "{\"chats\":[\"@bob\",\"#bob\"],\"pages\":[]}");
    assert_int_equal(send_ending_draft("bed 4"), WP_OK);
    rig_run(rig);
    rig_kill(ann);
    assert_string_equal(listed(), "{\"chats\":[\"#bob\"],\"pages\":[]}");
}

TEST(a_refused_draft_leaves_the_last_one)
{
    static char large[2 * WP_DRAFT_PHOTOS_MAX * WP_DRAFT_SIZE_MAX];
    memset(large, 'x', sizeof large - 1);
    save("@bob", text("kept"), NULL);
    assert_int_equal(save("bob", text("x"), NULL), WP_E_INVALID);
    assert_int_equal(save("@bob", json_string("x"), NULL), WP_E_INVALID);
    assert_int_equal(save("@bob", text(large), NULL), WP_E_TOO_LARGE);
    assert_int_equal(save("@bob", text("x"), large), WP_E_TOO_LARGE);
    for (int i = 1; i <= WP_DRAFTS_MAX; i++) {
        char chat[16];
        (void)snprintf(chat, sizeof chat, "@u%d", i);
        assert_int_equal(save(chat, text("x"), NULL), i < WP_DRAFTS_MAX ? WP_OK : WP_E_FULL);
    }
    assert_string_equal(draft_of("@bob"), "{\"draft\":{\"text\":\"kept\"}}");
    assert_int_equal(save("@bob", text("changed"), NULL), WP_OK);
}
