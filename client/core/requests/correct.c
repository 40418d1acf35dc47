#include "client/core/requests/correct.h"

#include <sys/param.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/heading.h"
#include "client/core/history/messages.h"
#include "client/core/history/page_source.h"
#include "client/core/requests/drafts.h"
#include "client/core/requests/named_message.h"
#include "client/core/status/correction_status.h"
#include "proto/address.h"
#include "proto/page/query.h"

int wp_correct_request_read(struct wp_core *core, struct wp_request *request, json_t **ret_send)
{
    static const char *const lanes[] = {"routine", "urgent", "stat"};
    struct wp_row row;
    Wp__HomeMessage *page;
    WP_TRY(wp_named_message_get(core, request, NULL, &row, &page));
    if (wp_message_is_correction(page)) { /* A program may correct what its last `correct` returned. */
        WP_TRY(wp_named_page_get(core, request, NULL, &row, &page));
    }
    const char *obstacle = wp_correction_obstacle(page);
    if (obstacle) {
        return WP_REFUSE(request, WP_E_INVALID, "%s", obstacle);
    }
    const struct wp_address to = wp_message_address(page);
    json_t *send;
    if (wp_page_corrects_in_place(core, &row, page)) {
        send = json_pack("{s:s, s:I, s:s}", "do", "correct", "page", (json_int_t)row.key, "lane",
            lanes[wp_text_lane(page->lane, WP_MANNER_CORRECTION)]);
    } else {
        bool is_team = to.kind == WP_ADDRESS_TEAM;
        send = json_pack("{s:s, s:s, s:b, s:I}", is_team ? "team" : "to",
            is_team ? to.name : wp_address_of_chat(page->chat), "lane",
            lanes[MIN((unsigned)page->lane, WP__LANE__STAT)], "as_page", true, "ttl",
            (json_int_t)page->ttl_s);
    }
    if (!send) {
        return WP_E_NOMEM;
    }
    json_object_set(send, "text", json_object_get(request->in, "text"));
    json_object_set(send, "photo", json_object_get(request->in, "photo"));
    *ret_send = send;
    return WP_OK;
}

/* The heading under which the page's draft was begun, or 0 if it has no draft. */
static int64_t draft_heading(struct wp_core *core, int64_t page)
{
    struct wp_request read = {.in = json_object(), .out = json_object()};
    int64_t heading = 0;
    if (wp_draft_request(core, &read, wp_page_draft_name(core, page)) == WP_OK &&
        json_object_get(read.out, "draft")) {
        heading = wp_json_number(json_object_get(read.out, "draft"), "heading");
        if (heading == 0) {
            heading = page;
        }
    }
    json_decref(read.in);
    json_decref(read.out);
    return heading;
}

int wp_request_heading_read(struct wp_core *core, struct wp_request *request)
{
    struct wp_request probe = *request; /* It takes the refusal, which is the handler's to make. */
    json_t *draft = json_object_get(request->in, "draft");
    const json_t *stated = json_object_get(request->in, "heading");
    const json_t *name = json_object_get(request->in, "page");
    bool has_draft = json_is_object(draft) || wp_json_true(request->in, "ends_draft");
    struct wp_row row;
    Wp__HomeMessage *page;
    if (!stated) {
        stated = json_object_get(draft, "heading");
    }
    if (!name) {
        name = json_object_get(request->in, "reply_to");
    }
    if ((!stated && !has_draft) || wp_named_page_get(core, &probe, name, &row, &page) != WP_OK) {
        return core->failed;
    }
    int64_t heading = json_integer_value(stated);
    if (!stated) {
        heading = draft_heading(core, row.key);
    } else if (!wp_page_has_heading(core, row.key, page, heading)) {
        return WP_REFUSE(
            request, WP_E_INVALID, "\"heading\" must be the key of this page or of its correction");
    }
    core->request_heading = heading;
    heading = wp_heading_seen(core, row.key, page);
    if (heading != row.key || stated) {
        json_object_set_new(draft, "heading", json_integer(heading));
    }
    return core->failed;
}
