/* Four people with six devices page, reply, chat, forward and finish at random, while devices sleep and wake.
 *
 * After every step, a text stands only under the page on whose screen it was typed. Once all are awake, every
 * device has one order, no answer stands above its question, and each sender's status is true.
 * WP_SEED=N runs one seed, and WP_SEEDS=N the first N. */
#include <stdlib.h>

#include "base/assert.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_steps.h"

#define STEPS 90
#define SEEDS 5

/* The text of step N is "<N>". */
static struct {
    int page;                 /* The step that sent the page on whose screen it was typed, or 0. */
    int question;             /* The last text on that screen at the time, or 0. */
    struct rig_device *pager; /* Its sender, if it is a page. */
    json_int_t order;
} steps[STEPS + 1];
static uint64_t random_state;

static unsigned draw(size_t count)
{
    WP_ASSERT(count > 0);
    random_state = random_state * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)((random_state >> 33U) % count);
}

static const char *text_of(int step)
{
    static char texts[STEPS + 1][16];
    (void)snprintf(texts[step], sizeof texts[step], "<%d>", step);
    return texts[step];
}

static int step_of(const json_t *message)
{
    const char *text = text_at(message, "text");
    return text[0] == '<' ? (int)strtol(text + 1, NULL, 10) : 0;
}

static const char *colleague_of(const struct rig_device *device)
{
    const char *user;
    do {
        user = rig->devices[draw(rig->count)].identity.user;
    } while (strcmp(user, device->identity.user) == 0);
    return user;
}

static void page_use(struct rig_device *device, int step, int about)
{
    const json_t *shown = screen(device, text_of(about));
    const json_t *actions = at(shown, "page.work.actions"), *replies = at(shown, "replies");
    char action[16];
    (void)snprintf(action, sizeof action, "%s",
        text_at(json_array_get(actions, draw(json_array_size(actions) + 2)), ""));
    const char *to = colleague_of(device);
    if (getenv("WP_SEED")) {
        print_message("%d: %s/%s (up: %d) on page %d: %s %s\n", step, device->identity.user,
            device->identity.device, device->up, about, action, to);
    }
    if (!action[0] || strcmp(action, "reopen") == 0) {
        steps[step].page = about;
        steps[step].question = step_of(json_array_get(replies, json_array_size(replies) - 1));
        type(device, text_of(about), text_of(step));
    } else if (strcmp(action, "forward") != 0) {
        json_int_t version = json_integer_value(at(shown, "page.work.version"));
        ask(device, json_pack("{s:s, s:s}", "do", "read", "chat", text_at(shown, "page.chat")));
        ask(device, json_pack("{s:s, s:I, s:I}", "do", action, "key", key_of(device, text_of(about)),
                        "version", version));
    } else if (strcmp(to, steps[about].pager->identity.user) != 0) {
        ask(device, json_pack("{s:s, s:I, s:s, s:b}", "do", "forward", "key", key_of(device, text_of(about)),
                        "to", to, "instead", draw(2)));
    }
}

/* As in the cluster, what has waited in a higher lane overtakes the rest. */
static void wake(struct rig_device *device)
{
    struct rig_event *routine = NULL, **end = &routine;
    rig_up(device);
    for (device->last = &device->first; *device->last;) {
        struct rig_event *event = *device->last;
        if (event->event.kind == WP_CONNECTION_MESSAGE && event->event.message.lane == WP__LANE__ROUTINE) {
            *device->last = event->next;
            *end = event;
            end = &event->next;
        } else {
            device->last = &event->next;
        }
    }
    *end = NULL;
    *device->last = routine;
    if (routine) {
        device->last = end;
    }
}

static void step_play(int step)
{
    struct rig_device *device = &rig->devices[draw(rig->count)];
    unsigned choice = step < 4 ? 0 : draw(20);
    rig->now_ms += draw(2000);
    if (choice == 0) {
        steps[step].pager = device;
        rig_write(device, colleague_of(device), draw(2) ? "urgent" : "stat", text_of(step));
    } else if (choice < 3) {
        rig_write(device, colleague_of(device), "routine", text_of(step));
    } else if (choice < 7 && device->up) {
        rig_down(device);
    } else if (choice < 11 && !device->up) {
        wake(device);
        rig_run(rig);
    } else {
        int about = 0;
        for (int other = 1, seen = 0; other < step; other++) {
            if (steps[other].pager && found(device, text_of(other)) && draw((size_t)++seen) == 0) {
                about = other;
            }
        }
        if (about != 0) {
            page_use(device, step, about);
        }
    }
}

/* Returns how many replies it has checked. */
static unsigned screens_check(struct rig_device *device, bool is_settled)
{
    const json_t *messages = search(device, "<");
    json_int_t keys[STEPS + 1] = {0};
    unsigned replies = 0;
    for (size_t i = 0; i < json_array_size(messages); i++) {
        keys[step_of(json_array_get(messages, i))] =
            json_integer_value(at(json_array_get(messages, i), "key"));
    }
    for (size_t i = 0; i < json_array_size(messages); i++) {
        const json_t *message = json_array_get(messages, i);
        int step = step_of(message), page = steps[step].page;
        assert_int_equal(json_integer_value(at(message, "page_key")), keys[page]);
        assert_int_equal(at(message, "quote.implied") != NULL, page != 0);
        if (page != 0 && keys[page] == 0) { /* It has overtaken its page. */
            assert_true(json_is_true(at(message, "mine")) || at(message, "caution"));
            assert_false(is_settled);
        } else {
            assert_int_equal(at(message, "work") != NULL, steps[step].pager != NULL);
        }
        if (steps[step].order == 0) {
            steps[step].order = json_integer_value(at(message, "order"));
        }
        assert_int_equal(json_integer_value(at(message, "order")), steps[step].order);
        assert_true(steps[step].order > steps[steps[step].question].order);
        replies += page != 0;
    }
    return replies;
}

/* Whoever the sender's status names has the page on their list, on each of their devices. */
static void status_check(int step)
{
    const json_t *page = found(steps[step].pager, text_of(step));
    char name[WP_ADDRESS_SIZE], status[100];
    (void)snprintf(name, sizeof name, "%s", text_at(page, "status.name"));
    (void)snprintf(status, sizeof status, "%s", text_at(page, "status.text"));
    bool is_closed = at(page, "closed") || cluster.closed[0]; /* The rig sends no notice of that. */
    for (struct rig_device *device = rig->devices; device < rig->devices + rig->count; device++) {
        page = found(device, text_of(step));
        bool is_lost = strcmp(device->identity.user, name) == 0 && !at(page, "work.open");
        bool differs =
            json_is_true(at(page, "mine")) && !is_closed && strcmp(text_at(page, "status.text"), status) != 0;
        if (is_lost || differs) {
            fail_msg("page %d is \"%s\", but \"%s\" on %s/%s", step, status, text_at(page, "status.text"),
                device->identity.user, device->identity.device);
        }
    }
}

TEST(a_text_stands_only_under_the_page_on_which_it_was_typed)
{
    const char *only = getenv("WP_SEED"), *count = getenv("WP_SEEDS");
    uint64_t first = 1, last = count ? strtoull(count, NULL, 10) : SEEDS;
    unsigned replies = 0;
    if (only) {
        first = last = strtoull(only, NULL, 10);
    }
    for (uint64_t seed = first; seed <= last; seed++) {
        print_message("seed %llu\n", (unsigned long long)seed);
        random_state = seed;
        memset(steps, 0, sizeof steps);
        setup(state);
        rig_add(rig, "ann", "desk");
        rig_add(rig, "bob", "desk");
        for (int step = 1; step <= STEPS; step++) {
            step_play(step);
            for (unsigned i = 0; i < rig->count; i++) {
                screens_check(&rig->devices[i], false);
            }
        }
        for (unsigned i = 0; i < rig->count; i++) {
            if (!rig->devices[i].up) {
                wake(&rig->devices[i]);
            }
        }
        rig_run(rig);
        for (unsigned i = 0; i < rig->count; i++) {
            replies += screens_check(&rig->devices[i], true);
        }
        for (int step = 1; step <= STEPS; step++) {
            if (steps[step].pager) {
                status_check(step);
            }
        }
        page_teardown(state);
    }
    assert_true(replies > 10 * (last - first + 1));
}
