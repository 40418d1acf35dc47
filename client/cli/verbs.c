#include "client/cli/verbs.h"

#include <stddef.h>
#include <string.h>

const char *const wp_verb_groups[WP_GROUP_COUNT] = {
    [WP_GROUP_BEGIN] = "Getting started",
    [WP_GROUP_MESSAGES] = "Messages",
    [WP_GROUP_PEOPLE] = "People",
    [WP_GROUP_DEVICE] = "This device",
};

const struct wp_verb wp_verbs[] = {
    {WP_GROUP_BEGIN, "enrol", "LINK", 1, -1,
        "register this device using an enrolment link\nYour administrator gives you the link. Use - to read "
        "it from standard input.",
        "wardpost enrol wardpost://enrol/...", WP_FOR_ENROL, wp_person_enrol, NULL},
    {WP_GROUP_BEGIN, "chat", "[USER|#TEAM]", 0, 1,
        "open the full-screen chat\nWrite %ROLE for USER to open the conversation with a role.",
        "wardpost chat bob", 0, wp_person_chat, NULL},
    {WP_GROUP_MESSAGES, "send", "USER [TEXT...]", 0, -1,
        "send a message\nWrite %ROLE for USER to reach whoever holds that role.\nIf TEXT is omitted or is -, "
        "the message is read from standard input.\nWith --reply-to, omit USER: the reply belongs to that message's page.",
        "wardpost send bob \"bed 4 needs you\" --lane stat",
        WP_FOR_SEND | WP_FOR_MANNER | WP_FOR_TEAM | WP_FOR_COUNT | WP_FOR_TIME, wp_person_send, wp_command_send},
    {WP_GROUP_MESSAGES, "inbox", "", 0, 0, "show new messages and exit", "wardpost inbox", WP_FOR_TIME | WP_FOR_IDS,
        wp_person_inbox, wp_command_inbox},
    {WP_GROUP_MESSAGES, "listen", "", 0, 0, "show messages as they arrive, until Ctrl-C or --count",
        "wardpost listen -o json", WP_FOR_COUNT | WP_FOR_IDS, wp_person_listen, wp_command_listen},
    {WP_GROUP_MESSAGES, "ack", "[ID]", 0, 1,
        "take a page, which acknowledges a STAT\nWithout ID, lists the pages that you can take.",
        "wardpost ack", 0, wp_person_ack, NULL},
    {WP_GROUP_MESSAGES, "decline", "[ID [TEXT...]]", 0, -1,
        "say that you cannot take a page\nTEXT is your reason. A STAT goes on to a cover.\nWithout ID, lists the pages that you can decline.",
        "wardpost decline", 0, wp_person_decline, NULL},
    {WP_GROUP_MESSAGES, "close", "[ID]", 0, 1,
        "end a page that you sent\nA STAT stops escalating. Without ID, lists your open pages.",
        "wardpost close", 0, wp_person_close, NULL},
    {WP_GROUP_MESSAGES, "forward", "ID USER ...", 2, -1,
        "pass a page on, with its thread\nWrite %ROLE for USER to reach whoever holds that role now.\n"
        "Further words are a note. The thread's people are told.\n"
        "A colleague's or your own chat message is quoted in a new urgent page\nof yours instead.\n"
        "To find ID, run wardpost done, or wardpost history with --ids.",
        "wardpost forward ID %cardio \"please take over\"", WP_FOR_FORWARD, wp_person_forward, NULL},
    {WP_GROUP_MESSAGES, "done", "[ID [TEXT...]]", 0, -1,
        "finish your part of a page\nTEXT is sent with it as your answer.\nIf nobody has taken the page, this also takes it.\n"
        "Without ID, lists the pages that you can finish.", "wardpost done", WP_FOR_MANNER,
        wp_person_done, NULL},
    {WP_GROUP_MESSAGES, "thank", "[ID]", 0, 1,
        "thank for the answer to a page\nThis rings nobody. Once the page is answered, it ends your part.\n"
        "Without ID, lists the pages that you can thank for.",
        "wardpost thank", 0, wp_person_thank, NULL},
    {WP_GROUP_MESSAGES, "continue", "ID", 1, 1,
        "send a refused reply as a new page\nUse it when the reply's page is full or no longer tracked. The new page\n"
        "quotes the old one, and goes to whoever has it.",
        "wardpost continue 0192f3a4-5b6c-7d8e-9f01-23456789abcd", 0, wp_person_continue, NULL},
    {WP_GROUP_MESSAGES, "nudge", "ID", 1, 1,
        "ring the other side of a page again\nYou are told to call if they do not open it in time.",
        "wardpost nudge ID", 0, wp_person_nudge, NULL},
    {WP_GROUP_MESSAGES, "correct", "ID [TEXT...]", 1, -1,
        "correct a page that you sent\nTEXT replaces its whole text. The page keeps its people and replies.\n"
        "If TEXT is omitted or is -, it is read from standard input.\nTo find ID, run wardpost close.",
        "wardpost correct ID \"bed 14 needs insulin\"", 0, wp_person_correct, NULL},
    {WP_GROUP_MESSAGES, "recall", "[ID]", 0, 1,
        "take back a message that you sent\nWithout ID, lists your recent messages.", "wardpost recall", 0,
        wp_person_recall, NULL},
    {WP_GROUP_MESSAGES, "chats", "", 0, 0, "list your open pages and your chats", "wardpost chats", 0,
        wp_person_chats, NULL},
    {WP_GROUP_MESSAGES, "history", "USER", 0, 1, "show the latest messages in a conversation",
        "wardpost history bob --count 50", WP_FOR_TEAM | WP_FOR_COUNT | WP_FOR_IDS, wp_person_history, NULL},
    {WP_GROUP_MESSAGES, "search", "WORDS", 1, -1, "search all conversations", "wardpost search potassium",
        WP_FOR_COUNT | WP_FOR_IDS, wp_person_search, NULL},
    {WP_GROUP_MESSAGES, "photo", "NUMBER FILE", 2, 2,
        "save a photo to a new JPEG file\nNUMBER is shown with the photo's message. The file is not "
        "encrypted.",
        "wardpost photo 17 wound.jpg", 0, wp_person_photo, NULL},
    {WP_GROUP_MESSAGES, "delete", "USER", 0, 1,
        "delete a conversation from this device\nOther people and your other devices keep their copies.",
        "wardpost delete bob", WP_FOR_TEAM | WP_FOR_DELETE, wp_person_delete, NULL},
    {WP_GROUP_MESSAGES, "status", "[ID]", 0, 1, "show the status of this device or of a message",
        "wardpost status", 0, wp_person_status, NULL},
    {WP_GROUP_MESSAGES, "receipts", "", 0, 0,
        "show new delivery receipts (requires --as)\nEach receipt is shown once. Receipts are kept only "
        "after the first use.",
        "wardpost --as alice/phone receipts", WP_FOR_TIME, NULL, wp_command_receipts},
    {WP_GROUP_MESSAGES, "notices", "", 0, 0,
        "show new STAT notices (requires --as)\nEach notice is shown once. Notices are kept only after the "
        "first use.",
        "wardpost --as alice/phone notices", WP_FOR_TIME, NULL, wp_command_notices},
    {WP_GROUP_PEOPLE, "find", "[WORDS]", 0, -1,
        "search the staff directory and your teams\nWORDS begin a name, title, department or username.",
        "wardpost find anna cardio", WP_FOR_COUNT, wp_person_find, NULL},
    {WP_GROUP_PEOPLE, "group", "[ACTION ...]", 0, -1,
        "list, start or change your groups\n"
        "ACTION is create NAME USER..., show GROUP, add GROUP USER... or leave GROUP.\n"
        "Owners also have remove GROUP USER... and owner GROUP USER...\n"
        "GROUP is a group's name or id. To write to a group, use '#ID' as for a team.",
        "wardpost group create \"Bed 4\" bob carol", 0, wp_person_group, NULL},
    {WP_GROUP_PEOPLE, "contacts", "", 0, 0, "list your contacts and whether they are verified",
        "wardpost contacts", 0, wp_person_contacts, NULL},
    {WP_GROUP_PEOPLE, "verify", "USER", 1, 1,
        "compare safety numbers with a contact\nMatching numbers confirm that no one else can read your "
        "conversation.",
        "wardpost verify bob", WP_FOR_VERIFY, wp_person_verify, NULL},
    {WP_GROUP_PEOPLE, "duty", "[on|off] [WHO]", 0, 2,
        "show or change whether you are on duty\nWHO is the user or '#TEAM' that covers for you.",
        "wardpost duty off carol", 0, wp_person_duty, NULL},
    {WP_GROUP_PEOPLE, "role", "[ROLE] [VERB]", 0, 3,
        "show your on-call roles, or who holds ROLE\nVERB is \"take\", or \"give USER\" to hand it over.",
        "wardpost role cardio take", WP_FOR_ROLE, wp_person_role, NULL},
    {WP_GROUP_DEVICE, "pin", "", 0, 0, "set or change the PIN that protects your messages", "wardpost pin", 0,
        wp_person_pin, NULL},
    {WP_GROUP_DEVICE, "lock", "", 0, 0, "lock your messages until you enter your PIN", "wardpost lock", 0,
        wp_person_lock, NULL},
    {WP_GROUP_DEVICE, "stop", "", 0, 0,
        "stop the background agent\nThe agent keeps this device connected. The next command starts it again.",
        "wardpost stop", 0, wp_person_stop, NULL},
    {WP_GROUP_DEVICE, "agent", "", 0, 0,
        "run the agent in the foreground\nThe agent keeps this device connected. It normally starts "
        "automatically.",
        "wardpost agent --home /tmp/bob", 0, wp_person_agent, NULL},
    {.name = NULL},
};

const struct wp_option wp_options[] = {
    {{"home", required_argument, NULL, WP_OPTION_HOME}, "DIR",
        "data folder (default: $WARDPOST_HOME or ~/.wardpost)", WP_FOR_ALL},
    {{"output", required_argument, NULL, WP_OPTION_OUTPUT}, "FORMAT",
        "table (default) or json, one object per line; also -o", WP_FOR_ALL},
    {{"help", no_argument, NULL, WP_OPTION_HELP}, NULL, "show this help; also -h", WP_FOR_ALL},
    {{"version", no_argument, NULL, WP_OPTION_VERSION}, NULL, "show the version", WP_FOR_ALL},
    {{"lane", required_argument, NULL, WP_OPTION_LANE}, "LANE", "priority: stat, urgent or routine (default)",
        WP_FOR_SEND},
    {{"team", required_argument, NULL, WP_OPTION_TEAM}, "TEAM", "use this team instead of USER", WP_FOR_TEAM},
    {{"reply", no_argument, NULL, WP_OPTION_REPLY}, NULL, "also send to the non-member who wrote to the team",
        WP_FOR_SEND},
    {{"reply-to", required_argument, NULL, WP_OPTION_REPLY_TO}, "ID", "answer and quote this message, instead of naming USER",
        WP_FOR_SEND},
    {{"page", no_argument, NULL, WP_OPTION_PAGE}, NULL, "send a routine message as a page, not as chat", WP_FOR_SEND},
    {{"announce", no_argument, NULL, WP_OPTION_ANNOUNCE}, NULL, "ring a group once, urgently, and wait for nobody", WP_FOR_SEND},
    {{"manner", required_argument, NULL, WP_OPTION_MANNER}, "MANNER",
        "how a text on a page rings: auto, normal, urgent or quiet", WP_FOR_MANNER},
    {{"add", no_argument, NULL, WP_OPTION_ADD}, NULL, "USER waits for the answer with you", WP_FOR_FORWARD},
    {{"instead", no_argument, NULL, WP_OPTION_INSTEAD}, NULL, "ask USER instead of whoever was asked", WP_FOR_FORWARD},
    {{"hand-over", no_argument, NULL, WP_OPTION_HAND_OVER}, NULL, "pass on your part at the end of your shift",
        WP_FOR_FORWARD},
    {{"for-asker", no_argument, NULL, WP_OPTION_FOR_ASKER}, NULL, "USER replaces an asker who has gone",
        WP_FOR_FORWARD},
    {{"ids", no_argument, NULL, WP_OPTION_IDS}, NULL, "show the ID of each message", WP_FOR_IDS},
    {{"wait", no_argument, NULL, WP_OPTION_WAIT}, NULL, "wait until the message is delivered", WP_FOR_SEND},
    {{"plain", no_argument, NULL, WP_OPTION_PLAIN}, NULL,
        "allow unencrypted messages to this recipient from now on", WP_FOR_SEND},
    {{"ttl", required_argument, NULL, WP_OPTION_TTL}, "SECONDS",
        "expiry time (default: set by the server, usually 7 days)", WP_FOR_SEND},
    {{"count", required_argument, NULL, WP_OPTION_NUMBER}, "N",
        "messages to show; for send --as --wait, receipts to await", WP_FOR_COUNT},
    {{"timeout", required_argument, NULL, WP_OPTION_TIMEOUT}, "SECONDS", "how long to wait (default: 30)",
        WP_FOR_TIME},
    {{"device", required_argument, NULL, WP_OPTION_DEVICE}, "NAME",
        "name for this device (default: based on the host name)", WP_FOR_ENROL},
    {{"pin", no_argument, NULL, WP_OPTION_PIN}, NULL, "set a PIN to protect your messages", WP_FOR_ENROL},
    {{"yes", no_argument, NULL, WP_OPTION_YES}, NULL, "answer yes without being asked",
        WP_FOR_VERIFY | WP_FOR_DELETE | WP_FOR_ROLE},
    {{"all", no_argument, NULL, WP_OPTION_ALL}, NULL, "list every role, and who is on call", WP_FOR_ROLE},
    {{"no", no_argument, NULL, WP_OPTION_NO}, NULL, "mark the contact as not verified", WP_FOR_VERIFY},
    {{"as", required_argument, NULL, WP_OPTION_AS}, "USER/DEVICE", "connect as this device, using its secret",
        WP_FOR_SECRET},
    {{"dir", required_argument, NULL, WP_OPTION_DIR}, "DIR",
        "playground that holds the secret (default: ./playground)", WP_FOR_SECRET},
    {{"gateway", required_argument, NULL, WP_OPTION_GATEWAY}, "HOST:PORT",
        "gateway to use instead of the playground's (repeatable)", WP_FOR_SECRET},
    {{"secret-file", required_argument, NULL, WP_OPTION_SECRET_FILE}, "FILE",
        "file that contains the secret (with --gateway)", WP_FOR_SECRET},
    {{"seen-file", required_argument, NULL, WP_OPTION_SEEN}, "FILE",
        "file that records messages shown (with --gateway)", WP_FOR_SECRET},
    {{"tls", no_argument, NULL, WP_OPTION_TLS}, NULL, "use TLS", WP_FOR_SECRET},
    {{"ca", required_argument, NULL, WP_OPTION_CA}, "FILE", "trusted certificate (PEM) for --tls",
        WP_FOR_SECRET},
    {{"id", required_argument, NULL, WP_OPTION_ID}, "UUID",
        "send: message ID, to retry without creating a duplicate", WP_FOR_SECRET},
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
