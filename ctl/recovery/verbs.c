/* `backup restore` and `cluster recover`. The router's program does the work (router/recovery/offline.h):
 * once as a plan, so that a refusal comes before anything is stopped, and then for real. */
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#include "base/clock.h"
#include "base/json.h"
#include "ctl/io/confirm.h"
#include "ctl/io/program.h"
#include "ctl/recovery/plan.h"

#define JOURNAL_FRESH_MS (UINT64_C(30) * 60 * 1000) /* Two checkpoint intervals. */

[[nodiscard]] static int report_parse(int status, const struct wp_buffer *output, json_t **ret_report)
{
    const char *text = (const char *)output->data;
    *ret_report = status == 0 ? json_loadb(text, output->size, 0, NULL) : NULL;
    if (*ret_report) {
        return CTL_OK;
    }
    if (status >= CTL_USAGE && status <= CTL_TEMPORARY && output->size > 0) {
        return ctl_fail((enum ctl_exit)status, "%.*s", (int)output->size, text);
    }
    return status == EX_CONFIG ? ctl_fail(CTL_REFUSED, "correct the router's configuration and try again")
                               : ctl_fail(CTL_UNAVAILABLE,
                                     "wardpost-router is missing or did not finish; it is safe to try again");
}

/* Applies `plan`, or with NULL makes one. */
[[nodiscard]] static int rebuild_run(
    const struct ctl_host *host, bool restore, const json_t *plan, json_t **ret_report)
{
    char answering[16];
    snprintf(answering, sizeof answering, "%u", ctl_plan_routers(plan, "rejoins", "empty"));
    const struct ctl_arguments *arguments = host->arguments;
    const char *const settings[][2] = {{"verb", restore ? "restore" : "recover"},
        {"apply", plan ? "yes" : NULL}, {"answering", answering}, {"lost", arguments->lost},
        {"survivors", arguments->survivors ? arguments->survivors : host->others},
        {"backup", restore ? arguments->name : arguments->backup}, {"secret-key", arguments->secret_key},
        {"journal", arguments->journal}};
    enum { COUNT = sizeof settings / sizeof *settings };
    char program[PATH_MAX], *made[COUNT] = {NULL};
    const char *words[4 + 2 * COUNT] = {program, "--config", host->config.text}, **next = words + 3;
    int status = CTL_OK;
    wp_playground_program("wardpost-router", program, sizeof program);
    for (size_t i = 0; i < COUNT && !status; i++) {
        if (settings[i][1] && asprintf(&made[i], "%s=%s", settings[i][0], settings[i][1]) < 0) {
            made[i] = NULL;
            status = ctl_fail(CTL_TEMPORARY, "out of memory");
        } else if (made[i]) {
            *next++ = "--rebuild";
            *next++ = made[i];
        }
    }
    struct wp_buffer output = WP_BUFFER_INIT;
    status = status ? status : report_parse(ctl_program_run(words, &output), &output, ret_report);
    wp_buffer_free(&output);
    for (size_t i = 0; i < COUNT; i++) {
        free(made[i]);
    }
    return status;
}

[[nodiscard]] static int plan_confirm(const struct ctl_host *host, bool restore, const json_t *plan)
{
    if (host->arguments->yes) {
        return CTL_OK;
    }
    if (!restore) {
        return ctl_confirm("Whatever only the lost routers have is given up permanently.", "recover");
    }
    /* A playground's directories were read, except those named as lost. */
    bool unknown = ctl_plan_routers(plan, "removed", NULL) > 0 ||
                   (!host->work && ctl_plan_routers(plan, "rejoins", "no answer") > 0);
    json_int_t journal_ms = wp_json_number(json_object_get(plan, "journal"), "current_ms");
    bool stale = journal_ms > 0 && (uint64_t)journal_ms + JOURNAL_FRESH_MS < wp_clock_wall_ms();
    char warning[300];
    snprintf(warning, sizeof warning, "%s%s%s",
        unknown ? "Not all routers answer. Any data that they have is given up permanently." : "",
        unknown && stale ? "\n" : "",
        stale ? "The lock journal ends over 30 minutes ago. If the cluster ran after that, later locks would "
                "be undone."
              : "");
    return warning[0] ? ctl_confirm(warning, "restore") : CTL_OK;
}

/* Replaces *report with the result. */
[[nodiscard]] static int plan_apply(struct ctl_host *host, bool restore, json_t **report)
{
    if (!wp_json_true(*report, "applied")) { /* Otherwise only the start was interrupted. */
        int status = plan_confirm(host, restore, *report);
        if (status) {
            return status;
        }
        status = ctl_host_stop(host, *report);
        json_t *plan = *report;
        *report = NULL;
        status = status ? status : rebuild_run(host, restore, plan, report);
        json_decref(plan);
        if (status) {
            /* After a crash it is not known which directory is in place; the next run finds out. */
            (void)(status == CTL_UNAVAILABLE || ctl_host_start(host, NULL));
            return status;
        }
    }
    return ctl_host_start(host, *report);
}

[[nodiscard]] static int epoch_begin(const struct ctl_arguments *arguments, bool restore, bool apply)
{
    struct ctl_host host;
    json_t *report = NULL;
    int status = ctl_host_open(&host, arguments, restore);
    status = status ? status : rebuild_run(&host, restore, NULL, &report);
    if (!status && !arguments->json) {
        ctl_plan_print(report, restore);
    }
    status = status || !apply ? status : plan_apply(&host, restore, &report);
    if (!status && arguments->json) {
        ctl_print_json(report);
    } else if (!status && apply) {
        ctl_plan_result_print(report, restore, &host);
    } else if (!status) {
        printf("Nothing was changed. To carry out this plan, repeat the command %s.\n",
            restore ? "without --dry-run" : "with --apply");
    }
    json_decref(report);
    ctl_host_close(&host);
    return status;
}

[[nodiscard]] static int backup_restore(const struct ctl_arguments *arguments)
{
    return epoch_begin(arguments, true, !arguments->dry_run);
}

[[nodiscard]] static int cluster_recover(const struct ctl_arguments *arguments)
{
    if (!arguments->lost) {
        return ctl_fail(CTL_USAGE, "cluster recover needs --lost NAMES; see wardpostctl cluster status");
    }
    return epoch_begin(arguments, false, arguments->apply);
}

const struct ctl_verb ctl_recover_verbs[] = {
    {"cluster recover", NULL, "plan, or with --apply carry out, the recovery from a lost majority of routers",
        "wardpostctl cluster recover --lost router-2,router-3 --journal /root/audit.log",
        FOR_EPOCH | FOR_RECOVER | FOR_SECRET_KEY | FOR_START, .run = cluster_recover},
    {0},
};

const struct ctl_verb ctl_restore_verbs[] = {
    {"backup restore", "FILE", "fill a new, empty cluster from a backup; run it on one router only",
        "wardpostctl backup restore wardpost.backup --journal /root/audit.log",
        FOR_EPOCH | FOR_IMPORT | FOR_SECRET_KEY | FOR_START, .run = backup_restore},
    {0},
};
