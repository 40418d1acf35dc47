#include "client/cli/verbs.h"

#include <stddef.h>
#include <string.h>

const char *const wp_verb_groups[WP_GROUP_COUNT] = {
    [WP_GROUP_BEGIN] = "Begin",
    [WP_GROUP_MESSAGES] = "Messages",
    [WP_GROUP_PEOPLE] = "People",
    [WP_GROUP_DEVICE] = "This device",
};

const struct wp_verb wp_verbs[] = {
    {WP_GROUP_BEGIN, "enrol", "LINK", 1, 1,
        "make this machine your device; the link comes from your administrator (- reads it)",
        "wardpost enrol wardpost://enrol/...", WP_FOR_ENROL, wp_person_enrol, NULL},
    {WP_GROUP_BEGIN, "chat", "[USER|#TEAM]", 0, 1, "read and write on the whole screen", "wardpost chat bob",
        0, wp_person_chat, NULL},
    {WP_GROUP_MESSAGES, "send", "USER [TEXT...]", 0, -1,
        "send one message; without TEXT, or with -, it is read from standard input",
        "wardpost send bob \"bed 4 needs you\" --lane stat",
        WP_FOR_SEND | WP_FOR_TEAM | WP_FOR_COUNT | WP_FOR_TIME, wp_person_send, wp_command_send},
    {WP_GROUP_MESSAGES, "inbox", "", 0, 0, "show what is new, and end", "wardpost inbox", WP_FOR_TIME,
        wp_person_inbox, wp_command_inbox},
    {WP_GROUP_MESSAGES, "listen", "", 0, 0, "show messages as they come, until Ctrl-C or --count",
        "wardpost listen -o json", WP_FOR_COUNT, wp_person_listen, wp_command_listen},
    {WP_GROUP_MESSAGES, "chats", "", 0, 0, "list your conversations, the newest first", "wardpost chats", 0,
        wp_person_chats, NULL},
    {WP_GROUP_MESSAGES, "history", "USER", 0, 1, "show the last messages of a conversation",
        "wardpost history bob --count 50", WP_FOR_TEAM | WP_FOR_COUNT, wp_person_history, NULL},
    {WP_GROUP_MESSAGES, "search", "WORDS", 1, -1, "find messages of all conversations",
        "wardpost search potassium", WP_FOR_COUNT, wp_person_search, NULL},
    {WP_GROUP_MESSAGES, "delete", "USER", 0, 1,
        "delete a conversation from this device; the other people and your other devices keep it",
        "wardpost delete bob", WP_FOR_TEAM | WP_FOR_DELETE, wp_person_delete, NULL},
    {WP_GROUP_MESSAGES, "status", "[ID]", 0, 1, "show how this device is doing, or how far a message came",
        "wardpost status", 0, wp_person_status, NULL},
    {WP_GROUP_MESSAGES, "receipts", "", 0, 0,
        "with --as: show how messages ended, once; receipts are kept from the first time on",
        "wardpost --as alice/phone receipts", WP_FOR_TIME, NULL, wp_command_receipts},
    {WP_GROUP_PEOPLE, "contacts", "", 0, 0, "list the people you wrote with, and whether they are verified",
        "wardpost contacts", 0, wp_person_contacts, NULL},
    {WP_GROUP_PEOPLE, "verify", "USER", 1, 1, "compare the safety number with somebody: nobody reads along",
        "wardpost verify bob", WP_FOR_VERIFY, wp_person_verify, NULL},
    {WP_GROUP_DEVICE, "pin", "", 0, 0, "set or change the PIN that opens your messages", "wardpost pin", 0,
        wp_person_pin, NULL},
    {WP_GROUP_DEVICE, "lock", "", 0, 0, "close your messages until the PIN is given", "wardpost lock", 0,
        wp_person_lock, NULL},
    {WP_GROUP_DEVICE, "stop", "", 0, 0,
        "end the agent, which keeps the connection; the next command starts it", "wardpost stop", 0,
        wp_person_stop, NULL},
    {WP_GROUP_DEVICE, "agent", "", 0, 0, "be the agent, in the foreground; mostly it starts by itself",
        "wardpost agent --home /tmp/bob", 0, wp_person_agent, NULL},
    {.name = NULL},
};

const struct wp_option wp_options[] = {
    {{"home", required_argument, NULL, WP_OPTION_HOME}, "DIR",
        "where your device is kept (default $WARDPOST_HOME, else ~/.wardpost)", WP_FOR_ALL},
    {{"output", required_argument, NULL, WP_OPTION_OUTPUT}, "FORMAT",
        "-o, table (default) or json, one object a line", WP_FOR_ALL},
    {{"help", no_argument, NULL, WP_OPTION_HELP}, NULL, "-h, this text", WP_FOR_ALL},
    {{"version", no_argument, NULL, WP_OPTION_VERSION}, NULL, "the version", WP_FOR_ALL},
    {{"lane", required_argument, NULL, WP_OPTION_LANE}, "LANE",
        "how urgent: stat, urgent or routine (default)", WP_FOR_SEND},
    {{"team", required_argument, NULL, WP_OPTION_TEAM}, "TEAM", "to every member of a team, instead of USER",
        WP_FOR_TEAM},
    {{"wait", no_argument, NULL, WP_OPTION_WAIT}, NULL, "wait until it is delivered, and say so",
        WP_FOR_SEND},
    {{"plain", no_argument, NULL, WP_OPTION_PLAIN}, NULL,
        "agree that it leaves unencrypted to a machine that reads nothing else; asked once for each",
        WP_FOR_SEND},
    {{"ttl", required_argument, NULL, WP_OPTION_TTL}, "SECONDS",
        "worthless after so long (default: 7 days, or as the cluster says)", WP_FOR_SEND},
    {{"count", required_argument, NULL, WP_OPTION_NUMBER}, "N",
        "so many messages; with --as and --wait, so many receipts", WP_FOR_COUNT},
    {{"timeout", required_argument, NULL, WP_OPTION_TIMEOUT}, "SECONDS",
        "give up waiting after so long (default 30)", WP_FOR_TIME},
    {{"device", required_argument, NULL, WP_OPTION_DEVICE}, "NAME",
        "name of this device (default: from the machine's name)", WP_FOR_ENROL},
    {{"pin", no_argument, NULL, WP_OPTION_PIN}, NULL, "ask for a PIN that opens the messages from now on",
        WP_FOR_ENROL},
    {{"yes", no_argument, NULL, WP_OPTION_YES}, NULL,
        "do not ask: the numbers are the same (verify), the conversation goes (delete)",
        WP_FOR_VERIFY | WP_FOR_DELETE},
    {{"no", no_argument, NULL, WP_OPTION_NO}, NULL, "they differ, or trust has ended", WP_FOR_VERIFY},
    {{"as", required_argument, NULL, WP_OPTION_AS}, "USER/DEVICE",
        "be this device with a secret, instead of the enrolled one", WP_FOR_SECRET},
    {{"dir", required_argument, NULL, WP_OPTION_DIR}, "DIR",
        "playground that has its secret (default ./playground)", WP_FOR_SECRET},
    {{"gateway", required_argument, NULL, WP_OPTION_GATEWAY}, "HOST:PORT",
        "gateway to use instead of the playground's; may be repeated", WP_FOR_SECRET},
    {{"secret-file", required_argument, NULL, WP_OPTION_SECRET_FILE}, "FILE", "its secret (with --gateway)",
        WP_FOR_SECRET},
    {{"seen-file", required_argument, NULL, WP_OPTION_SEEN}, "FILE",
        "remember shown message ids here (with --gateway)", WP_FOR_SECRET},
    {{"tls", no_argument, NULL, WP_OPTION_TLS}, NULL, "use TLS", WP_FOR_SECRET},
    {{"ca", required_argument, NULL, WP_OPTION_CA}, "FILE", "trusted certificate (PEM) for --tls",
        WP_FOR_SECRET},
    {{"id", required_argument, NULL, WP_OPTION_ID}, "UUID",
        "send: message id, to repeat a send whose outcome is unknown", WP_FOR_SECRET},
    {.option = {0}},
};

const struct wp_verb *wp_verb_find(const char *name)
{
    for (const struct wp_verb *verb = wp_verbs; verb->name; verb++) {
        if (strcmp(verb->name, name) == 0) {
            return verb;
        }
    }
    return NULL;
}
