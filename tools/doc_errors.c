/* wp-errors-doc: prints docs/reference/errors.md from the table of errors; a test compares them. */
#include <stdio.h>

#include "base/error.h"

static void class_print(enum wp_error_class class, const char *heading, const char *advice)
{
    static const int errors[] = {
#define X(name, number, class, slug, text) name,
        WP_ERROR_TABLE(X)
#undef X
    };
    printf("\n## %s\n\n%s\n\n| Error | Number | Meaning |\n|---|---|---|\n", heading, advice);
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        if (wp_error_class(errors[i]) == class) {
            printf("| `%s` | %d | %s |\n", wp_error_slug(errors[i]), errors[i], wp_error_text(errors[i]));
        }
    }
}

int main(void)
{
    printf("# Errors\n\n"
           "Generated from `base/error.h` by `wp-errors-doc`.\n\n"
           "Every error has a name that never changes, such as `mailbox-full`. You find it in the `error`\n"
           "member of a JSON answer, in the MQTT property `wp-error`, and in logs and metrics. In a\n"
           "program, compare the name, because the sentence beside it may change.\n\n"
           "To decide whether to send a refused page again, follow the rules for\n"
           "[HTTPS](../integrator/http.md) or [MQTT](../integrator/mqtt.md). The commands\n"
           "[`wardpostctl`](wardpostctl.md#exit-status) and [`wardpost`](wardpost.md#exit-status) also\n"
           "report a failure in their exit status.\n");
    class_print(WP_CLASS_RETRY, "Temporary errors",
        "The same request may succeed later. After `timeout`, `unavailable` or `closed`, a message may\n"
        "already have been accepted, so repeat it with the same ID.");
    class_print(WP_CLASS_CALLER, "Refused requests",
        "Repeating the request does not help until you have changed it, or fixed the cause.");
    class_print(WP_CLASS_PEER, "Invalid data",
        "A program received data that it cannot read or does not trust. Check the sender and its version.");
    class_print(WP_CLASS_FATAL, "Storage and internal errors",
        "A program cannot continue safely. Read its log; for a router, see\n"
        "[recovery](../operator/recovery.md).");
    return 0;
}
