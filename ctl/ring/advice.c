/* The table of advice. The first row that matches is used. */
#include "ctl/ring/advice.h"

#include <string.h>

#define SEE_LOG "see the bridge's log"
#define CHECK_NUMBER                                                                                         \
    "check the number, that its telephone is on and in range, and that the telephone system lets the "       \
    "bridge's account dial it"

static const struct ctl_ring_advice rows[] = {
    {"no-bridge", NULL, CTL_UNAVAILABLE, "no bridge asks for rings",
        "start a bridge that has ring settings and logs in as the integration in the policy ringer"},
    {"not-allowed", NULL, CTL_UNAVAILABLE, "no bridge may dial the number",
        "correct the number, or add a pattern for it to the bridges' setting ring.allow"},
    {"no-route", NULL, CTL_UNAVAILABLE, "no bridge has the text route",
        "correct the name before the colon, or add that route to the bridges' setting ring.routes"},
    {"pbx-down", NULL, CTL_UNAVAILABLE,
        "the telephone system does not answer the bridges, refuses them, or fails every call",
        "check that it is up, and the bridges' settings ring.pbx and ring.credentials_file; then run "
        "wardpostctl ring test"},
    {"route-down", NULL, CTL_UNAVAILABLE,
        "the SMS or paging gateway is unreachable or busy, or refuses every text",
        "check that it is up, and the route's settings; then run wardpostctl ring test"},
    {"last-ring-failed", NULL, CTL_UNAVAILABLE, "the last call or text could not be made",
        "run wardpostctl ring test, and follow its advice until it succeeds"},
    {"ring-started", NULL, CTL_TEMPORARY, "the call is in progress", "wait for it to end"},
    {"ring-confirmed", NULL, CTL_OK, "somebody answered and pressed 1", ""},
    {"ring-unconfirmed", "cut-short", CTL_TEMPORARY,
        "somebody pressed 1, but hung up before the sender's number",
        "ask them to listen until the call ends"},
    {"ring-unconfirmed", NULL, CTL_TEMPORARY,
        "the call was answered, perhaps by voicemail, but 1 was not pressed",
        "if it was pressed, have the telephone system send keys by RFC 4733 or SIP INFO"},
    {"ring-unanswered", NULL, CTL_TEMPORARY, "nobody answered",
        "if the telephone did not ring, check the number, and that Do Not Disturb admits the calling number"},
    {"ring-busy", NULL, CTL_TEMPORARY, "the line was busy, or the call was declined", "test again later"},
    {"ring-stopped", NULL, CTL_TEMPORARY, "the call was stopped early",
        "test again: a test gives way to a STAT, and ends with its bridge"},
    {"ring-lost", NULL, CTL_UNAVAILABLE, "the bridge stopped reporting during the call",
        "check that it is running and connected, and test again"},
    {"ring-failed", "media", CTL_UNAVAILABLE, "the telephone system accepted no audio format",
        "allow G.711 for the bridge's account"},
    {"ring-failed", "status-403", CTL_UNAVAILABLE, "the telephone system refused the call",
        "check the password in the bridge's ring.credentials_file; " CHECK_NUMBER},
    {"ring-failed", NULL, CTL_UNAVAILABLE, "the call failed", CHECK_NUMBER "; " SEE_LOG},
    {"ring-unavailable", "password", CTL_UNAVAILABLE, "the telephone system refused the bridge's login",
        "check the username and password in the bridge's ring.credentials_file, and that the account belongs "
        "to ring.caller_id"},
    {"ring-unavailable", "realm", CTL_UNAVAILABLE, "the telephone system asked for a login to another realm",
        "check the bridge's setting ring.realm"},
    {"ring-unavailable", "algorithm", CTL_UNAVAILABLE,
        "the telephone system asked for a digest other than MD5",
        "have it offer only MD5 to the bridge's account"},
    {"ring-unavailable", "audio", CTL_UNAVAILABLE, "the bridge's recordings are missing or unusable",
        SEE_LOG},
    {"ring-unavailable", NULL, CTL_UNAVAILABLE, "the bridge could not place a call",
        "check that the telephone system is up, and the bridge's setting ring.pbx; " SEE_LOG},
    {"text-accepted", NULL, CTL_OK,
        "the SMS or paging gateway accepted the text, which does not prove delivery", ""},
    {"text-failed", NULL, CTL_UNAVAILABLE, "the SMS or paging gateway did not accept the text",
        "check the target and the route's settings; " SEE_LOG},
    {"text-unavailable", NULL, CTL_UNAVAILABLE, "the bridge could not send the text",
        "check that the route's gateway is up; " SEE_LOG},
};

static const struct ctl_ring_advice *row_find(const char *word, const char *cause)
{
    for (const struct ctl_ring_advice *row = rows; row < rows + sizeof rows / sizeof rows[0]; row++) {
        if (strcmp(row->word, word) == 0 && (!row->cause || strcmp(row->cause, cause) == 0)) {
            return row;
        }
    }
    return NULL;
}

const struct ctl_ring_advice *ctl_ring_advice_find(const char *word, const char *cause)
{
    static const struct ctl_ring_advice unknown = {"", NULL, CTL_UNAVAILABLE, "it did not ring", SEE_LOG};
    const struct ctl_ring_advice *row = NULL;
    if (cause) {
        row = row_find(cause, ""); /* The cause may be an obstacle. */
    }
    if (!row) {
        row = row_find(word, cause ? cause : "");
    }
    return row ? row : &unknown;
}
