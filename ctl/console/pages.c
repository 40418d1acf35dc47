/* The HTML of the self-service page. Names stand in <bdi>, so their direction does not affect the rest. */
#include "ctl/console/pages.h"

#include <string.h>
#include <time.h>

#include "base/json.h"
#include "ctl/io/html.h"

const char ctl_pages_style[] =
    ":root { color-scheme: light dark; font: 1rem/1.45 system-ui, sans-serif }\n"
    "body { max-width: 30rem; margin: 0 auto; padding: 1rem; overflow-wrap: anywhere }\n"
    "header { font-weight: 600 }\n"
    "h1 { font-size: 1.6rem; line-height: 1.2; margin: 1.2rem 0 .6rem }\n"
    "h2 { font-size: 1.1rem; margin: 0 }\n"
    "section, .warning { border: 1px solid #888; border-radius: .6rem; padding: .8rem; margin: .8rem 0 }\n"
    "section p { margin: .2rem 0 }\n"
    ".warning { border: 2px solid #d33b2f }\n"
    "nav { display: flex; flex-wrap: wrap; gap: 0 .6rem }\n"
    "nav a { flex: 1 1 6rem; width: auto }\n"
    "a, button { display: block; box-sizing: border-box; width: 100%; margin-top: .6rem; padding: .7rem;"
    " border: 1px solid #888; border-radius: .6rem; font: inherit; font-weight: 600; text-align: center;"
    " text-decoration: none; color: inherit; background: none; cursor: pointer }\n"
    ".primary { color: #fff; background: #0b5cad; border-color: #0b5cad }\n"
    ".danger { color: #fff; background: #b3261e; border-color: #b3261e }\n";

static void time_write(FILE *out, const char *before, json_int_t time_ms, const char *after)
{
    char text[64] = "";
    struct tm parts;
    time_t seconds = (time_t)(time_ms / 1000);
    if (time_ms > 0 && localtime_r(&seconds, &parts)) {
        (void)strftime(text, sizeof text, "%e %b %Y, %H:%M %Z", &parts);
        ctl_html_write(out, before, text, after);
    }
}

static void page_begin(FILE *out, const char *title)
{
    ctl_html_write(out,
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
        "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
        "<link rel=\"stylesheet\" href=\"/style.css\">\n<link rel=\"icon\" href=\"data:,\">\n<title>",
        title, " - Wardpost</title>\n<header>Wardpost</header>\n<main>\n");
    ctl_html_write(out, "<h1>", title, "</h1>\n");
}

static void page_end(FILE *out)
{
    (void)fputs("</main>\n</html>\n", out);
}

static void person_write(FILE *out, const json_t *person)
{
    const char *user = wp_json_text(person, "user");
    const char *name = wp_json_string(json_object_get(person, "profile"), "name");
    (void)fputs("<p>Signed in as ", out);
    if (name) {
        ctl_html_write(out, "<b><bdi>", name, "</bdi></b> ");
        ctl_html_write(out, "(", user, ").</p>\n");
    } else {
        ctl_html_write(out, "<b>", user, "</b>.</p>\n");
    }
}

static void device_describe(FILE *out, const json_t *device)
{
    ctl_html_write(out, "<h2>", wp_json_text(device, "device"), "</h2>\n");
    if (wp_json_true(device, "locked")) {
        (void)fputs("<p><b>Locked</b></p>\n", out);
    }
    time_write(out, "<p>Shared device, until ", wp_json_number(device, "until_ms"), "</p>\n");
    time_write(out, "<p>Set up ", wp_json_number(device, "created_ms"), "</p>\n");
    if (wp_json_true(device, "attached")) {
        (void)fputs("<p>Connected now</p>\n", out);
    } else {
        time_write(out, "<p>Last used ", wp_json_number(device, "seen_ms"),
            wp_json_true(device, "seen_approximate") ? ", or up to an hour later</p>\n" : "</p>\n");
    }
}

/* A valid device name needs no percent-encoding. */
static void device_write(FILE *out, const json_t *device, bool is_barred)
{
    const char *name = wp_json_text(device, "device");
    (void)fputs("<section>\n", out);
    device_describe(out, device);
    (void)fputs("<nav ", out);
    ctl_html_write(out, "aria-label=\"", name, "\">\n");
    if (!is_barred && !wp_json_number(device, "until_ms")) {
        ctl_html_write(out, "<a class=\"primary\" href=\"/replace?device=", name, "\">Replace</a>\n");
    }
    /* A device that wrong PINs have locked may be stolen too, and only this lock bars its thief. */
    if (!is_barred || !wp_json_true(device, "locked")) {
        ctl_html_write(out, "<a href=\"/lock?device=", name, "\">Lock</a>\n");
    }
    (void)fputs("</nav>\n</section>\n", out);
}

void ctl_pages_devices(FILE *out, const json_t *person)
{
    const json_t *devices = json_object_get(person, "devices");
    bool is_barred = wp_json_number(person, "barred_ms") != 0;
    page_begin(out, "Your devices");
    person_write(out, person);
    if (is_barred) {
        (void)fputs(
            "<p class=\"warning\">One of your devices was locked as lost or stolen, so you cannot set up "
            "another one here. Call the help desk.</p>\n",
            out);
    } else if (json_array_size(devices) == 0) {
        (void)fputs("<p>You have no device yet.</p>\n", out);
    } else {
        (void)fputs(
            "<p>For a new phone or a forgotten PIN, choose <b>Replace</b>. If a device is lost or stolen, "
            "choose <b>Lock</b>.</p>\n",
            out);
    }
    for (size_t i = 0; i < json_array_size(devices); i++) {
        device_write(out, json_array_get(devices, i), is_barred);
    }
    if (!is_barred) { /* Somebody who has a device more often means to replace it. */
        (void)fprintf(out,
            "<form method=\"post\" action=\"/add\"><button%s>Set up this device</button></form>\n",
            json_array_size(devices) == 0 ? " class=\"primary\"" : "");
    }
    (void)fputs("<form method=\"post\" action=\"/sign-out\"><button>Sign out</button></form>\n", out);
    page_end(out);
}

static void confirmation_write(FILE *out, const json_t *person, const json_t *device, const char *title,
    const char *form_start, const char *form_end)
{
    page_begin(out, title);
    person_write(out, person);
    (void)fputs("<section>\n", out);
    device_describe(out, device);
    (void)fputs("</section>\n", out);
    ctl_html_write(out, form_start, wp_json_text(device, "device"), form_end);
    (void)fputs("<a href=\"/\">Cancel</a>\n", out);
    page_end(out);
}

void ctl_pages_confirm_replace(FILE *out, const json_t *person, const json_t *device)
{
    confirmation_write(out, person, device, "Replace a device?",
        "<p>The device that you are using now takes its place. As soon as you finish setting up, the old one "
        "stops working.</p>\n<form method=\"post\" action=\"/replace?device=",
        "\"><button class=\"primary\">Replace it</button></form>\n");
}

void ctl_pages_confirm_lock(FILE *out, const json_t *person, const json_t *device)
{
    confirmation_write(out, person, device, "Lock a lost device?",
        "<p>It is disconnected at once, and gets no more messages.</p>\n"
        "<p class=\"warning\">Afterwards you must <b>call the help desk</b> to unlock it, set up another "
        "device "
        "or sign in on a shared one. This stops a thief who also has your password.</p>\n"
        "<form method=\"post\" action=\"/lock?device=",
        "\"><button class=\"danger\">Lock it</button></form>\n");
}

void ctl_pages_notice(FILE *out, const char *title, const char *text, const char *detail, const char *again)
{
    page_begin(out, title);
    ctl_html_write(out, "<p>", text, "</p>\n");
    if (detail[0]) {
        ctl_html_write(out, "<p><small>For the help desk: ", detail, "</small></p>\n");
    }
    ctl_html_write(out, "<a href=\"", again, "\">Sign in again</a>\n");
    page_end(out);
}
