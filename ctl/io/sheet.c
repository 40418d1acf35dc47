/* Every text is escaped and stands in an element of its own, so neither markup nor its direction reaches the
 * rest of the page. */
#include "ctl/io/sheet.h"

#include <qrencode.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "base/json.h"
#include "ctl/io/html.h"

#define QUIET_ZONE 4 /* Modules around a QR code. */

void ctl_sheet_begin(FILE *out)
{
    (void)fputs(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
        "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src "
        "'unsafe-inline'\">\n"
        "<title>Wardpost enrolment cards</title>\n<style>\n"
        "@page { margin: 10mm }\n"
        "body { font: 10pt/1.35 system-ui, sans-serif; color: #000; background: #fff; max-width: 190mm;"
        " margin: 0 auto }\n"
        "section { display: flex; align-items: center; gap: 5mm; padding: 3mm; border-bottom: 1px dashed "
        "#777; break-inside: avoid }\n"
        "svg { flex: none; width: 56mm; height: 56mm }\n"
        "div { min-width: 0; overflow-wrap: anywhere }\n"
        "h2 { font-size: 15pt; margin: 0 }\n"
        "p { margin: 0 0 2mm }\n"
        "code, kbd { font-size: 6.5pt }\n"
        "@media print { header { display: none } }\n"
        "</style>\n<header><h1>Wardpost enrolment cards</h1>\n"
        "<p>Print this page, cut along the lines and hand each card to its owner. Then delete this file: "
        "anyone who has a card can enrol as that person.</p></header>\n",
        out);
}

/* Draws one rectangle for each run of dark modules. */
static void code_write(FILE *out, const QRcode *code)
{
    int size = code->width + 2 * QUIET_ZONE;
    (void)fprintf(out,
        "<svg role=\"img\" aria-label=\"QR code\" viewBox=\"0 0 %d %d\" shape-rendering=\"crispEdges\"><path "
        "d=\"",
        size, size);
    const unsigned char *row = code->data;
    for (int y = 0; y < code->width; y++, row += code->width) {
        for (int x = 0; x < code->width; x++) {
            int first = x;
            while (x < code->width && row[x] & 1) {
                x++;
            }
            if (x > first) {
                (void)fprintf(
                    out, "M%d %dh%dv1h-%dz", first + QUIET_ZONE, y + QUIET_ZONE, x - first, x - first);
            }
        }
    }
    (void)fputs("\"/></svg>\n", out);
}

int ctl_sheet_card(FILE *out, const json_t *person, const char *link, const char *web, uint64_t expires_ms)
{
    QRcode *code = QRcode_encodeString8bit(web ? web : link, 0, QR_ECLEVEL_M);
    if (!code) {
        return WP_E_TOO_LARGE;
    }
    char until[64] = "";
    struct tm parts;
    time_t seconds = (time_t)(expires_ms / 1000);
    (void)strftime(until, sizeof until, "%Y-%m-%d %H:%M %Z", localtime_r(&seconds, &parts));
    const char *name = wp_json_string(person, "name");
    (void)fputs("<section>", out);
    code_write(out, code);
    QRcode_free(code);
    ctl_html_write(out, "<div><h2><bdi>", name ? name : wp_json_string(person, "user"), "</bdi></h2>\n<p>");
    ctl_html_write(out, "<bdi>", wp_json_string(person, "title"), "</bdi> · ");
    ctl_html_write(out, "<bdi>", wp_json_string(person, "department"), "</bdi> · ");
    ctl_html_write(out, "username ", wp_json_string(person, "user"), "</p>\n<p>");
    (void)fputs(web ? "To set up Wardpost, scan this code with your phone's camera and open the link."
                    : "To set up Wardpost, run <b>wardpost enrol</b> with the link below.",
        out);
    ctl_html_write(out, " It works once, until <b>", until, "</b>.</p>\n");
    ctl_html_write(out, "<p>It replaces your device <b>", wp_json_string(person, "replaces"),
        "</b>, which then stops working.</p>\n");
    (void)fputs(
        "<p>Keep this card to yourself. If the link has already been used, tell your help desk.</p>\n", out);
    ctl_html_write(out, "<code>", web ? web : link, "</code>");
    ctl_html_write(out, "<br><kbd>In a terminal: wardpost enrol ", web ? link : NULL, "</kbd>");
    (void)fputs("</div></section>\n", out);
    return WP_OK;
}

void ctl_sheet_end(FILE *out)
{
    (void)fputs("</html>\n", out);
}
