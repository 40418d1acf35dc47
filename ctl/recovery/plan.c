#include "ctl/recovery/plan.h"

#include <sys/param.h>
#include <time.h>

#include "base/json.h"
#include "ctl/cluster/goal.h"

#define NAMES_SHOWN 10u
#define TIME_TOLERANCE_S 10 /* Of the alarm time-off. */

struct stamp {
    char text[32];
};

static struct stamp stamp(const json_t *object, const char *key)
{
    struct stamp result = {"?"};
    struct tm parts;
    if (gmtime_r(&(time_t){wp_json_number(object, key) / 1000}, &parts)) {
        (void)strftime(result.text, sizeof result.text, "%Y-%m-%d %H:%M:%SZ", &parts);
    }
    return result;
}

static long long shards_sum(const json_t *plan, const char *key)
{
    const json_t *shards = json_object_get(plan, "shards");
    long long sum = 0;
    for (size_t i = 0; i < json_array_size(shards); i++) {
        sum += wp_json_number(json_array_get(shards, i), key);
    }
    return sum;
}

unsigned ctl_plan_routers(const json_t *plan, const char *outcome, const char *found)
{
    const json_t *rows = json_object_get(plan, "routers");
    unsigned count = 0;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        count += wp_json_is(row, "outcome", outcome) && (!found || wp_json_is(row, "found", found));
    }
    return count;
}

static void names_print(const char *sentence, const json_t *names)
{
    size_t count = json_array_size(names);
    if (count == 0) {
        return;
    }
    printf("  - %s:\n    ", sentence);
    for (size_t i = 0; i < count && i < NAMES_SHOWN; i++) {
        printf("%s%s", i ? ", " : "", json_string_value(json_array_get(names, i)));
    }
    if (count > NAMES_SHOWN) {
        printf(" and %zu more (see -o json)", count - NAMES_SHOWN);
    }
    putchar('\n');
}

static void losses_print(const json_t *plan, bool restore)
{
    puts("\nWhat may be lost");
    if (!restore) {
        puts(
            "  - Messages and changes that only the lost routers had: those after each shard's last change.");
    }
    if (wp_json_number(plan, "backup_ms")) {
        printf("  - %s waiting messages, and changes since %s.\n",
            restore ? "All" : "On shards from the backup, all", stamp(plan, "backup_ms").text);
    }
    if (shards_sum(plan, "transfers_lost") > 0) {
        printf("  - Transfers between shards, each a team message or a batch of receipts: %lld.\n",
            shards_sum(plan, "transfers_lost"));
    }
}

static void journal_print(const json_t *journal)
{
    printf("\nLocks, wipes and removals\n  - Later ones that are repeated: %lld. Afterwards, audit show "
           "lists them.\n",
        wp_json_number(journal, "replayed"));
    if (wp_json_text(journal, "problem")[0]) {
        printf("  - The lock journal cannot confirm that these are all: %s.\n"
               "    Name the collected logs of all routers in --journal.\n"
               "    Otherwise, repeat the locks and removals of integrations at once: they are never held.\n",
            wp_json_text(journal, "problem"));
    } else {
        printf("  - The lock journal is complete up to %s. Later entries in it count too, but some may be "
               "missing.\n",
            stamp(journal, "current_ms").text);
    }
    if (wp_json_number(journal, "forged") > 0) {
        printf("  - Journal lines that are ignored because of an invalid signature: %lld.\n",
            wp_json_number(journal, "forged"));
    }
    if (wp_json_number(journal, "held") > 0) {
        printf("  - Devices that are held, and receive nothing until you release them: %lld.\n",
            wp_json_number(journal, "held"));
    }
}

/* A restore takes the number of copies from the configuration, which `cluster replicate` does not change. */
static bool has_fewer_copies(const json_t *plan)
{
    return wp_json_number(plan, "backup_replication") > wp_json_number(plan, "replication");
}

static void copies_print(const json_t *plan)
{
    if (has_fewer_copies(plan)) {
        printf("\nFewer copies\n"
               "  - The backup is of a cluster with %lld copies of each message. This router's configuration "
               "gives %lld.\n"
               "    Routers that are not listed above are outside the restored cluster.\n"
               "    Afterwards, add routers and run: wardpostctl cluster replicate %lld\n",
            wp_json_number(plan, "backup_replication"), wp_json_number(plan, "replication"),
            wp_json_number(plan, "backup_replication"));
    }
}

/* A shard's time never runs back by itself, so the cluster continues from the latest one. */
static long long time_ahead_s(const json_t *plan)
{
    const json_t *shards = json_object_get(plan, "shards");
    long long time_ms = 0;
    for (size_t i = 0; i < json_array_size(shards); i++) {
        time_ms = MAX(time_ms, wp_json_number(json_array_get(shards, i), "last_change_ms"));
    }
    return (time_ms - wp_json_number(plan, "time_ms")) / 1000;
}

static void time_print(const json_t *plan)
{
    if (time_ahead_s(plan) > TIME_TOLERANCE_S) {
        printf(
            "\nWrong time\n"
            "  - The data's time is %lld s ahead of this machine's clock, and the cluster will continue from "
            "it.\n"
            "    Devices that connect then may take their open STAT messages for too old to raise again.\n"
            "    If the clock is right, stop the gateways first, and start them after: wardpostctl cluster "
            "set-time\n",
            time_ahead_s(plan));
    }
}

void ctl_plan_print(const json_t *plan, bool restore)
{
    static const struct ctl_column routers[] = {
        {"node", "ROUTER"}, {"found", "FOUND"}, {"outcome", "PLAN"}, {NULL, NULL}};
    static const struct ctl_column shards[] = {{"shard", "SHARD"}, {"source", "FROM"},
        {"last_change_ms", "LAST CHANGE"}, {"users", "USERS"}, {"devices", "DEVICES"}, {"teams", "TEAMS"},
        {"messages", "WAITING MESSAGES"}, {NULL, NULL}};
    const json_t *affected = json_object_get(plan, "affected");
    ctl_print_table(json_object_get(plan, "routers"), routers);
    puts("\nWhat survives");
    ctl_print_table(json_object_get(plan, "shards"), shards);
    copies_print(plan);
    time_print(plan);
    losses_print(plan, restore);
    puts("\nWho is affected\n"
         "  - Senders of lost messages. Enrolled devices resend them; integrations must do so themselves.\n"
         "  - People whose role or duty goes back. Their devices tell them.\n"
         "  - People whose enrolment is lost. They are told to enrol again.");
    names_print(
        "Users who may have missed a team message or a receipt", json_object_get(affected, "transfers_lost"));
    names_print("People who need a new enrolment link", json_object_get(affected, "links_void"));
    names_print(
        "Devices with a PIN that must enrol again, unless they or another router still have their share",
        json_object_get(affected, "without_share"));
    if (wp_json_true(plan, "raises_level")) {
        puts(
            "  - Servers and clients of earlier releases. They are refused, because the feature level rises.");
    }
    journal_print(json_object_get(plan, "journal"));
    names_print(
        "Gateways that are admitted; revoke any that should not be", json_object_get(plan, "gateways"));
    printf("\nThis machine's clock shows %s. It must be right, because it decides which messages expire.\n\n",
        stamp(plan, "time_ms").text);
}

void ctl_plan_result_print(const json_t *report, bool restore, const struct ctl_host *host)
{
    unsigned rejoining = ctl_plan_routers(report, "rejoins", NULL);
    long long copies =
        wp_json_number(report, has_fewer_copies(report) ? "backup_replication" : "replication");
    long long missing = copies - 1 - rejoining;
    printf("%s on %s (epoch %lld).\nIts previous data directory is kept as %s.\n\nNext\n",
        restore ? "Restored" : "Recovered", wp_json_text(report, "node"), wp_json_number(report, "epoch"),
        wp_json_text(report, "kept"));
    if (!host->work && !host->systemd) {
        printf("  - Start %s.\n", wp_json_text(report, "node"));
    }
    if (!host->work && rejoining > ctl_plan_routers(report, "rejoins", "empty")) {
        puts("  - Start the routers that rejoin.");
    }
    if (time_ahead_s(report) > TIME_TOLERANCE_S) {
        puts("  - Before devices connect, correct the cluster's time: wardpostctl cluster set-time");
    }
    if (wp_json_number(json_object_get(report, "journal"), "held") > 0) {
        puts("  - Repeat the lost locks, wipes and removals, then run: wardpostctl device release --all");
    }
    if (restore) {
        puts("  - If history is on, run this where the issuer key is: wardpostctl user publish-keys");
    }
    puts("  - Have hospital systems resend their pages. Each bridge has logged them as page_accepted.\n"
         "    Include every later correction and cancellation, even if it was acknowledged.\n"
         "  - Warn the wards: a page from before now may still look current after it is corrected or\n"
         "    cancelled, and a cover who took it may not be told. Have senders telephone those changes.\n"
         "  - Have the staff open the app, so that their open STAT messages escalate again.");
    if (wp_json_count(json_object_get(report, "affected"), "without_share") > 0) {
        puts("  - Then print cards for the devices that still lack their share:\n"
             "    wardpostctl user invite --replace cards.html");
    }
    if (missing > 0) {
        printf("  - Add %lld more router%s: wardpostctl %s\n", missing, missing == 1 ? "" : "s",
            host->work ? "playground router-add" : "cluster admit BUNDLE");
    }
    if (missing > 0 && !restore && !host->work) {
        puts("    If the lost ones can return, see docs/operator/runbooks/lost-site.md");
    }
    if (has_fewer_copies(report)) {
        printf(
            "  - Get back from %lld to the backup's %lld copies: wardpostctl cluster replicate %lld --wait\n",
            wp_json_number(report, "replication"), copies, copies);
    }
    puts("  - Wait until every shard has all its copies: wardpostctl cluster await-safe\n"
         "  - Take a new backup: wardpostctl backup create FILE");
}
