/* The lines of a story in which a person writes, reads or answers. Each makes the requests that the app
 * makes. */
#include <string.h>

#include "base/json.h"
#include "tests/sim/phones/oracles.h"
#include "tests/sim/phones/screen.h"
#include "tests/sim/phones/step.h"
#include "tests/sim/phones/transcript.h"
#include "tests/sim/phones/use.h"
#include "tests/sim/phones/views.h"
#include "tests/sim/world.h"

/* The headers of a JPEG of 8 by 8 pixels, in base64. A device checks no more. */
#define PHOTO "/9j/wAALCAAIAAgBAREA/9oACAEBAAA/AAD/2Q=="

static void field_copy(char *field, size_t size, const char *value)
{
    (void)snprintf(field, size, "%s", value ? value : "");
}

/* Makes a request that writes something, and records the post. The post is recorded first, because a phone
 * that loses power may send it without having replied. Takes `members`. */
static struct sim_post *post_write(
    const struct sim_step *step, struct sim_post draft, const char *request, json_t *members)
{
    field_copy(draft.label, sizeof draft.label, sim_step_word(step, "NAME"));
    field_copy(draft.text, sizeof draft.text, step->text);
    field_copy(draft.writer, sizeof draft.writer, step->phone->user);
    struct sim_post *post = sim_post_add(&draft);
    sim_transcript_about(sim_post_origin(post));
    json_object_set_new(members, "text", json_string(post->text));
    if (strcmp(request, "send") == 0) {
        json_object_set_new(members, "ends_draft", json_true());
    }
    if (sim_step_has(step, "photo")) {
        json_object_set_new(members, "photo", json_string(PHOTO));
    }
    const json_t *reply = sim_phone_ask(step->phone, request, "o", members);
    if (sim_use_succeeded(step->phone, reply)) {
        const json_t *message = json_object_get(reply, json_object_get(reply, "reply") ? "reply" : "message");
        field_copy(post->id, sizeof post->id, wp_json_text(message, "id"));
        field_copy(post->lane, sizeof post->lane, wp_json_text(message, "lane"));
        if (wp_json_true(reply, "continued")) {
            sim_post_continue(post, wp_json_text(message, "chat"), wp_json_text(message, "text"));
        }
    }
    return post;
}

static void message_send(const struct sim_step *step)
{
    struct sim_post draft = {0};
    const char *lane = sim_step_word(step, "urgent");
    if (sim_step_has(step, "announces")) {
        draft.is_announcement = true;
        lane = "urgent";
    }
    field_copy(draft.to, sizeof draft.to, sim_use_address(sim_step_word(step, "ADDRESS")));
    field_copy(draft.lane, sizeof draft.lane, lane ? lane : "routine");
    sim_use_begin(step->phone);
    if (strcmp(draft.lane, "stat") == 0) { /* The app fetches the covers' keys while she types. */
        sim_phone_ask(step->phone, "plan", "{s:s}", "chat", draft.to);
    }
    json_t *members = json_pack("{s:s, s:s}", draft.to[0] == '#' ? "team" : "to",
        draft.to + (draft.to[0] != '%'), "lane", draft.lane);
    if (sim_step_has(step, "routinely")) {
        json_object_set_new(members, "as_page", json_true());
    }
    if (draft.is_announcement) {
        json_object_set_new(members, "announce", json_true());
    }
    if (step->post) {
        json_object_set_new(members, "reply_to", json_string(step->post->id));
    }
    post_write(step, draft, "send", members);
    sim_use_end(step->phone);
}

/* Reports the unread messages of an array as read, as the app does for what is on the screen. */
static void messages_read(struct sim_phone *phone, const json_t *messages)
{
    for (size_t i = 0; i < json_array_size(messages); i++) {
        const json_t *message = json_array_get(messages, i);
        struct sim_post *post = sim_post_of(message);
        if (wp_json_true(message, "mine")) {
            continue;
        }
        if (post) {
            post->openers |= sim_person_bit(phone->user);
        }
        if (post && !json_object_get(message, "notice")) {
            post->readers |= sim_person_bit(phone->user);
        }
        if (post && sim_status_is(message, "withdrawn")) {
            post->recall_openers |= sim_person_bit(phone->user);
        }
        if (wp_json_is(message, "state", "new") || wp_json_true(message, "new")) {
            sim_phone_ask(phone, "read", "{s:s, s:[I]}", "chat", wp_json_text(message, "chat"), "keys",
                wp_json_number(message, "key"));
        }
    }
}

/* Takes the phone out and opens the step's page. Returns as sim_screen_find, after the page was read. */
static json_t *page_open(const struct sim_step *step)
{
    struct sim_phone *phone = step->phone;
    sim_use_begin(phone);
    json_t *found = sim_screen_find(phone, step->post);
    if (!found) {
        sim_transcript_print("%s: does not have [%s]", phone->name, step->post->label);
        return NULL;
    }
    json_t *shown = json_pack("[O]", json_object_get(found, "page"));
    json_array_extend(shown, json_object_get(found, "replies"));
    json_array_extend(shown, json_object_get(found, "later_reports"));
    messages_read(phone, shown);
    const json_t *page = json_object_get(found, "page");
    if (json_object_get(page, "headings")) {
        sim_phone_ask(
            phone, "previewed", "{s:I}", "key", wp_json_number(json_object_get(page, "work"), "heading"));
    }
    json_decref(shown);
    json_decref(found);
    return sim_screen_find(phone, step->post);
}

static json_int_t key_of(const json_t *found)
{
    return wp_json_number(json_object_get(found, "page"), "key");
}

static void page_close(const struct sim_step *step, json_t *found)
{
    json_decref(found);
    sim_use_end(step->phone);
}

/* Whether the forward that gave this person the page was withdrawn or, below level 7, was that of an earlier
 * report. */
static bool is_stranger(const struct sim_step *step, const json_t *found)
{
    const struct sim_post *page = step->post->page;
    uint32_t person = sim_person_bit(step->phone->user);
    bool is_passed = json_object_get(json_object_get(found, "page"), "passed_by") != NULL;
    return (page->dropped & person) ||
           (is_passed && !page->has_level_7 && !(page->forwarded & ~page->unforwarded & person));
}

/* A text on the step's page, with what its writer sees there. */
static struct sim_post text_draft(const struct sim_step *step, const json_t *found)
{
    const json_t *page = json_object_get(found, "page");
    struct sim_post draft = {
        .kind = SIM_POST_REPLY, .page = step->post->page, .is_askers = sim_work_is_askers(page)};
    draft.is_by_stranger = is_stranger(step, found);
    draft.heading = sim_heading_of(draft.page, page);
    if (sim_status_is(page, "taken")) {
        draft.awaited = sim_person_bit(wp_json_text(json_object_get(page, "status"), "name"));
    }
    return draft;
}

static void page_show(const struct sim_step *step)
{
    json_t *found = page_open(step);
    if (wp_json_true(
            json_object_get(found, "list"), "fetching")) { /* The app redraws when the list arrives. */
        sim_phones_settle();
        json_decref(found);
        found = sim_screen_find(step->phone, step->post);
    }
    if (found) {
        sim_screen_page(step->phone, found);
        sim_screen_composer(step->phone, found);
    }
    page_close(step, found);
}

static void details_show(const struct sim_step *step)
{
    json_t *found = page_open(step);
    const json_t *reply = found ? sim_phone_ask(step->phone, "details", "{s:I}", "key", key_of(found)) : NULL;
    const json_t *people = json_object_get(json_object_get(reply, "message"), "people");
    for (size_t i = 0; i < json_array_size(people); i++) {
        const json_t *person = json_array_get(people, i);
        sim_transcript_print("%s: %s | %s", step->phone->name, wp_json_text(person, "name"),
            wp_json_text(json_object_get(person, "status"), "text"));
    }
    for (size_t i = 0; i < wp_json_count(reply, "reasons"); i++) {
        sim_transcript_print("%s: %s", step->phone->name,
            json_string_value(json_array_get(json_object_get(reply, "reasons"), i)));
    }
    page_close(step, found);
}

/* Returns whether the page has the button, and otherwise says so. */
static bool is_offered(const struct sim_step *step, const json_t *found, const char *action)
{
    bool offers = sim_screen_offers(json_object_get(found, "page"), action);
    if (found && !offers) {
        sim_transcript_print("%s: [%s] has no button \"%s\"", step->phone->name, step->post->label, action);
    }
    return offers;
}

static void button_record(struct sim_post *page, uint32_t person, const char *action)
{
    bool finishes = strcmp(action, "finish") == 0;
    page->actors |= person;
    if (finishes || strcmp(action, "take") == 0) {
        page->takers |= person & ~sim_person_bit(page->writer);
        sim_response_note(page, person);
    }
    if (finishes || strcmp(action, "hide") == 0 || strcmp(action, "thank") == 0) {
        page->finishers |= person;
    }
    if (finishes) {
        page->enders |= person & page->askers;
    }
    if (strcmp(action, "cant") == 0) {
        page->decliners |= person;
    }
}

static void page_answer(const struct sim_step *step)
{
    static const char *const actions[][2] = {
        {"takes", "take"}, {"declines", "cant"}, {"finishes", "finish"}, {"hides", "hide"}};
    size_t row = 0;
    while (!sim_step_has(step, actions[row][0])) {
        row++;
    }
    const char *action = actions[row][1];
    struct sim_post *page = step->post->page;
    json_t *found = page_open(step);
    if (is_offered(step, found, action)) {
        button_record(page, sim_person_bit(step->phone->user), action);
        json_t *members = json_pack("{s:I}", "key", key_of(found));
        struct sim_post draft = text_draft(step, found);
        if (sim_step_has(step, "urgent") && !draft.is_askers) {
            draft.weight = SIM_TEXT_URGENT;
            json_object_set_new(members, "manner", json_string("urgent"));
        } else if (sim_step_has(step, "finishes") && !draft.is_askers) {
            draft.weight = SIM_TEXT_NORMAL;
        }
        if (step->text && step->text[0]) {
            post_write(step, draft, action, members);
        } else {
            const json_t *reply = sim_phone_ask(step->phone, action, "o", members);
            sim_use_succeeded(step->phone, reply);
            sim_oracles_button(step->phone, page, reply);
        }
    }
    page_close(step, found);
}

static void page_thank(const struct sim_step *step)
{
    json_t *found = page_open(step);
    if (found) {
        button_record(step->post->page, sim_person_bit(step->phone->user), "thank");
        sim_use_succeeded(step->phone, sim_phone_ask(step->phone, "thank", "{s:I}", "key", key_of(found)));
    }
    page_close(step, found);
}

/* The heading under which the person began her draft on the page, or else the one that she sees. */
static const struct sim_post *draft_heading(const struct sim_step *step, const json_t *found)
{
    const struct sim_post *page = step->post->page;
    const struct sim_post *begun = page->draft_headings[__builtin_ctz(sim_person_bit(step->phone->user))];
    if (begun &&
        json_object_get(sim_phone_ask(step->phone, "draft", "{s:I}", "page", key_of(found)), "draft")) {
        return begun;
    }
    return sim_heading_of(page, json_object_get(found, "page"));
}

static void page_reply(const struct sim_step *step)
{
    json_t *found = page_open(step);
    if (json_object_get(found, "to") && wp_json_count(found, "to") == 0) {
        sim_transcript_print("%s: nobody would get a reply to [%s]", step->phone->name, step->post->label);
    } else if (found) {
        const char *manner = "auto";
        struct sim_post draft = text_draft(step, found);
        draft.weight = SIM_TEXT_NORMAL;
        if (sim_step_has(step, "quietly")) {
            manner = "quiet";
            draft.weight = SIM_TEXT_ASIDE;
        } else if (sim_step_has(step, "urgent")) {
            manner = "urgent";
            draft.weight = SIM_TEXT_URGENT;
        } else if (sim_work_is(json_object_get(found, "page"), "starts_urgent")) {
            draft.weight = SIM_TEXT_URGENT;
        }
        draft.heading = draft_heading(step, found);
        bool is_current = draft.heading == sim_heading_of(draft.page, json_object_get(found, "page"));
        if (!draft.is_askers && draft.weight != SIM_TEXT_ASIDE && is_current) {
            sim_response_note(draft.page, sim_person_bit(step->phone->user));
        }
        post_write(step, draft, "send", json_pack("{s:I, s:s}", "page", key_of(found), "manner", manner));
    }
    page_close(step, found);
}

static void page_draft(const struct sim_step *step)
{
    json_t *found = page_open(step);
    if (found) {
        step->post->page->draft_headings[__builtin_ctz(sim_person_bit(step->phone->user))] =
            draft_heading(step, found);
        sim_use_succeeded(step->phone, sim_phone_ask(step->phone, "draft", "{s:I, s:{s:s}}", "page",
                                           key_of(found), "draft", "text", step->text));
    }
    page_close(step, found);
}

static void page_forward(const struct sim_step *step)
{
    const char *reader = sim_step_word(step, "USER");
    struct sim_post draft = {.kind = SIM_POST_FORWARD, .page = step->post->page};
    field_copy(draft.to, sizeof draft.to, sim_use_address(reader));
    json_t *found = page_open(step);
    bool is_page = json_object_get(json_object_get(found, "page"), "work") != NULL;
    if (wp_json_true(json_object_get(found, "page"), "forwards_as_page")) {
        draft = (struct sim_post){.lane = "urgent"};
        field_copy(draft.to, sizeof draft.to, sim_use_address(reader));
        post_write(step, draft, "forward",
            json_pack("{s:I, s:s, s:b, s:i}", "key", key_of(found), "to", reader, "as_page", true,
                "utc_offset", 0));
    } else if (found && (!is_page || is_offered(step, found, "forward"))) {
        bool is_own = strcmp(draft.page->writer, step->phone->user) == 0;
        bool adds = sim_step_has(step, "adds");
        bool is_instead = is_own && sim_step_has(step, "forwards");
        draft.is_askers = sim_work_is_askers(json_object_get(found, "page"));
        draft.is_own_part = !is_instead && !sim_step_has(step, "chooses") && !(adds && draft.is_askers);
        draft.is_by_stranger = is_stranger(step, found);
        draft.is_hand_over = sim_step_has(step, "hands");
        json_t *members = json_pack("{s:I, s:s}", "key", key_of(found), "to", reader);
        if (sim_step_has(step, "hands")) {
            json_object_set_new(members, "hand_over", json_true());
        } else if (sim_step_has(step, "chooses")) {
            json_object_set_new(members, "as", json_string("for_asker"));
        } else if (adds && draft.is_askers && !is_own) {
            json_object_set_new(members, "as", json_string("add"));
        } else {
            json_object_set_new(members, "instead", json_boolean(is_instead));
        }
        sim_forward_note(post_write(step, draft, "forward", members), is_instead);
    }
    page_close(step, found);
}

static void page_correct(const struct sim_step *step)
{
    struct sim_post draft = {0}, *page = step->post->page;
    field_copy(draft.to, sizeof draft.to, page->to);
    field_copy(draft.lane, sizeof draft.lane, page->lane);
    json_t *found = page_open(step);
    if (sim_work_is(json_object_get(found, "page"), "corrects_in_place")) {
        draft = text_draft(step, found);
        draft.kind = SIM_POST_HEADING;
        post_write(step, draft, "correct", json_pack("{s:I}", "key", key_of(found)));
    } else if (found) {
        sim_post_withdraw(page);
        post_write(step, draft, "correct", json_pack("{s:I}", "key", key_of(found)));
    }
    page_close(step, found);
}

static void post_act(const struct sim_step *step)
{
    static const char *const requests[][2] = {
        {"withdraws", "recall"}, {"closes", "close"}, {"likes", "react"}};
    json_t *found = page_open(step);
    if (found && sim_step_has(step, "likes") &&
        (!wp_json_true(sim_screen_post(found, step->post), "reactable") ||
            wp_json_true(sim_screen_post(found, step->post), "to_be_answered"))) {
        sim_transcript_print("%s: [%s] offers no thumbs-up", step->phone->name, step->post->label);
        page_close(step, found);
        return;
    }
    for (size_t i = 0; found && i < sizeof requests / sizeof requests[0]; i++) {
        if (sim_step_has(step, requests[i][0])) {
            sim_use_succeeded(
                step->phone, sim_phone_ask(step->phone, requests[i][1], "{s:s}", "id", step->post->id));
        }
    }
    /* A post has no ID if its phone lost power before it answered. The recall was refused then. */
    if (found && sim_step_has(step, "withdraws") && step->post->id[0]) {
        sim_post_withdraw(step->post);
    } else if (found && sim_step_has(step, "closes")) {
        button_record(step->post, sim_person_bit(step->phone->user), "finish");
    }
    page_close(step, found);
}

static void text_continue(const struct sim_step *step)
{
    json_t *found = page_open(step);
    if (found) {
        sim_use_succeeded(step->phone, sim_phone_ask(step->phone, "continue", "{s:s}", "id", step->post->id));
    }
    page_close(step, found);
}

static void warning_dismiss(const struct sim_step *step)
{
    json_t *found = page_open(step);
    if (found) {
        sim_use_succeeded(step->phone, sim_phone_ask(step->phone, "dismiss", "{s:I}", "key", key_of(found)));
    }
    page_close(step, found);
}

static void chat_read(const struct sim_step *step)
{
    struct sim_phone *phone = step->phone;
    sim_use_begin(phone);
    json_t *reply = json_deep_copy(sim_phone_ask(phone, "messages", "{s:s, s:i, s:b}", "chat",
        sim_use_address(sim_step_word(step, "ADDRESS")), "count", 50, "replies", false));
    json_t *chat = json_array();
    for (size_t i = 0; i < wp_json_count(reply, "messages"); i++) { /* The card of a page does not open it. */
        json_t *message = json_array_get(json_object_get(reply, "messages"), i);
        if (!json_object_get(message, "work")) {
            json_array_append(chat, message);
        }
    }
    if (sim_use_succeeded(phone, reply)) {
        sim_screen_messages(phone, json_object_get(reply, "messages"));
    }
    messages_read(phone, chat);
    json_decref(chat);
    json_decref(reply);
    sim_use_end(phone);
}

static void chat_mute(const struct sim_step *step)
{
    sim_use_begin(step->phone);
    sim_use_succeeded(step->phone, sim_phone_ask(step->phone, "preference", "{s:s, s:I}", "chat",
                                       sim_use_address(sim_step_word(step, "ADDRESS")), "muted_until",
                                       (json_int_t)sim_step_wall_ms(sim_step_word(step, "TIME"))));
    sim_phone_subscribe(step->phone); /* The subscription tells the cluster what is muted. */
    sim_use_end(step->phone);
}

static void text_search(const struct sim_step *step)
{
    sim_use_begin(step->phone);
    const json_t *reply = sim_phone_ask(step->phone, "search", "{s:s, s:i}", "text", step->text, "count", 50);
    if (sim_use_succeeded(step->phone, reply) && wp_json_count(reply, "messages") == 0) {
        sim_transcript_print("%s: nothing is found", step->phone->name);
    }
    for (size_t i = 0; i < wp_json_count(reply, "messages"); i++) {
        const json_t *message = json_array_get(json_object_get(reply, "messages"), i);
        sim_screen_dated(step->phone, sim_step_minute((uint64_t)wp_json_number(message, "written")), message);
    }
    sim_use_end(step->phone);
}

static void list_show(const struct sim_step *step)
{
    for (size_t i = 0; i < step->list_count; i++) {
        struct sim_phone *phone = sim_phone_find(step->list[i]);
        if (!phone) {
            sim_step_fail("%s has no phone", step->list[i]);
            return;
        }
        sim_use_begin(phone);
        if (sim_step_has(step, "triages") || sim_step_has(step, "triage")) {
            sim_screen_triage(phone);
        } else {
            sim_screen_list(phone);
        }
        sim_use_end(phone);
    }
}

static void page_glance(const struct sim_step *step)
{
    page_close(step, page_open(step));
}

/* Does one thing with each page on the list that it applies to, as at a change of shift. */
static void pages_sweep(const struct sim_step *step)
{
    sim_use_begin(step->phone);
    json_t *overview = json_deep_copy(sim_phone_ask(step->phone, "overview", "{}"));
    sim_use_end(step->phone);
    for (size_t i = 0; i < wp_json_count(overview, "pages"); i++) {
        const json_t *page = json_array_get(json_object_get(overview, "pages"), i);
        struct sim_step each = *step;
        each.post = sim_post_of(page);
        if (!each.post) {
            continue;
        }
        if (sim_step_has(step, "hands") && sim_work_is(page, "open") && sim_screen_offers(page, "forward")) {
            page_forward(&each);
        } else if (sim_step_has(step, "takes") && sim_work_is(page, "handed_over")) {
            page_answer(&each);
        } else if (sim_step_has(step, "opens") && wp_json_number(page, "unread") > 0) {
            page_glance(&each);
        }
    }
    json_decref(overview);
}

static void state_show(const struct sim_step *step)
{
    sim_use_begin(step->phone);
    sim_screen_state(step->phone);
    sim_use_end(step->phone);
}

const struct sim_verb sim_page_verbs[] = {
    {"LIST looks|look|triages|triage", list_show},
    {"PHONE checks the state", state_show},
    {"PHONE pages|texts ADDRESS [urgent|stat] TEXT [with a photo] [quoting POST] [as NAME]", message_send},
    {"PHONE announces to ADDRESS TEXT [as NAME]", message_send},
    {"PHONE pages ADDRESS routinely TEXT [with a photo] [as NAME]", message_send},
    {"PHONE opens what is unread", pages_sweep},
    {"PHONE hands every open page over to USER", pages_sweep},
    {"PHONE takes what was handed over", pages_sweep},
    {"PHONE opens POST", page_show},
    {"PHONE opens the details of POST", details_show},
    {"PHONE takes|declines|finishes|hides POST", page_answer},
    {"PHONE declines|finishes POST with [urgent] TEXT [as NAME]", page_answer},
    {"PHONE thanks for POST", page_thank},
    {"PHONE writes on POST [urgent] [quietly] TEXT [as NAME]", page_reply},
    {"PHONE begins to write on POST TEXT", page_draft},
    {"PHONE forwards POST to USER [TEXT] [as NAME]", page_forward},
    {"PHONE hands POST over to USER [TEXT] [as NAME]", page_forward},
    {"PHONE chooses USER for POST [TEXT] [as NAME]", page_forward},
    {"PHONE adds USER to POST [TEXT] [as NAME]", page_forward},
    {"PHONE corrects POST to TEXT [as NAME]", page_correct},
    {"PHONE withdraws|closes|likes POST", post_act},
    {"PHONE sends POST as a new page", text_continue},
    {"PHONE dismisses POST", warning_dismiss},
    {"PHONE reads ADDRESS", chat_read},
    {"PHONE mutes ADDRESS until TIME", chat_mute},
    {"PHONE searches for TEXT", text_search},
    {0},
};
