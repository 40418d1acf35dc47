/* Any bytes as a WCTP request, and as the response to a callback. The answer is well-formed, it is a success
 * only if a page was sent, and the page's statuses are well-formed too. */
#include "base/assert.h"
#include "bridge/wctp/wctp.h"
#include "bridge/wctp/xml.h"
#include "tests/unit/bridge/bridge_rig.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_success(struct wp_slice answer)
{
    struct wp_xml_document document;
    int error = wp_xml_read(answer, wp_slice(NULL, 0), &document);
    WP_ASSERT(error == WP_OK);
    bool success =
        wp_xml_find(document.root, "wctp-Success") || wp_xml_find(document.root, "wctp-ClientSuccess");
    wp_xml_free(&document);
    return success;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const fields[] = {"Authorization", ("Bearer " BRIDGE_RIG_TOKEN), NULL};
    struct bridge_rig rig;
    bridge_rig_init(&rig, "[{name: lab, protocols: wctp, addresses: 127.0.0.1, wctp_polling: true}]");
    unsigned status =
        bridge_rig_request(&rig, &wp_wctp_adapter, "POST", "/wctp", fields, wp_slice(data, size));
    bool sent = strcmp(bridge_rig_page(&rig, 0, "action"), "send") == 0;
    const char *answer = bridge_rig_output(&rig);
    bool success = is_success(wp_text_slice(answer));
    bool is_one_refused = strstr(answer, "errorText=\"a recipient must be one line") != NULL;
    WP_ASSERT(status == 200 && success == (sent && !is_one_refused));

    struct wp_buffer post = WP_BUFFER_INIT;
    json_t *change = json_pack("{s:s, s:s, s:s}", "to", "alice", "state", "acknowledged", "context",
        bridge_rig_page(&rig, 0, "context"));
    wp_wctp_adapter.callback(rig.config->senders, change, &post);
    success = post.size > 0 && is_success(wp_slice(post.data, post.size));
    WP_ASSERT(!success);
    wp_wctp_adapter.callback_judge(wp_slice(data, size));
    wp_buffer_free(&post);
    json_decref(change);
    bridge_rig_fini(&rig);
    return 0;
}
