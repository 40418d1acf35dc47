/* What a verb asks the agent about a page's other side, before it writes on the page. */
#include "client/cli/home.h"
#include "client/cli/show.h"
#include "client/cli/show_page.h"

void wp_page_away_print(struct wp_talk *talk, const char *id)
{
    char text[WP_LINE_SIZE] = "";
    json_t *answer = wp_home_try(talk, json_pack("{s:s, s:s}", "do", "page", "id", id));
    wp_show_away(text, answer, NULL);
    (void)fputs(text, stderr);
    json_decref(answer);
}
