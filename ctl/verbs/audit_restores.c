/* A restore explains only two kinds of missing record, so a change to a surviving record is still found:
 *
 * 1. One that an earlier epoch had at or after the place where the chain now records the restore.
 * 2. One of an abandoned cluster or epoch, which began between the last surviving record and the restore. */
#include "ctl/verbs/audit_restores.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/json.h"
#include "ctl/cluster/goal.h"

static void number_add(json_t *object, const char *member, long long amount)
{
    json_integer_set(json_object_get(object, member), wp_json_number(object, member) + amount);
}

static json_t *row_find(const json_t *rows, const char *member, long long value)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (wp_json_number(json_array_get(rows, i), member) == value) {
            return json_array_get(rows, i);
        }
    }
    return NULL;
}

bool ctl_audit_is_restore(const json_t *record)
{
    return wp_json_is(record, "action", "backup.restore") || wp_json_is(record, "action", "cluster.recover");
}

static void restore_add(json_t *restores, const json_t *record, long long survived_ms)
{
    const char *object = wp_json_string(record, "object");
    long long epoch = strtoll(object + strcspn(object, " "), NULL, 10);
    if (!row_find(restores, "epoch", epoch)) {
        size_t place = 0;
        while (place < json_array_size(restores) &&
               wp_json_number(json_array_get(restores, place), "epoch") < epoch) {
            place++;
        }
        json_array_insert_new(restores, place,
            json_pack("{s:O, s:I, s:O, s:I, s:i, s:i, s:[]}", "action", json_object_get(record, "action"),
                "epoch", epoch, "actor", json_object_get(record, "actor"), "time_ms",
                wp_json_number(record, "time_ms"), "lost_records", 0, "abandoned", 0, "chains"));
    }
    json_array_append_new(json_object_get(row_find(restores, "epoch", epoch), "chains"),
        json_pack("{s:I, s:I, s:I, s:I, s:i}", "shard", wp_json_number(record, "shard"), "sequence",
            wp_json_number(record, "sequence"), "time_ms", wp_json_number(record, "time_ms"), "survived_ms",
            survived_ms, "lost_records", 0));
}

int ctl_restores_find(const json_t *all, json_t *restores)
{
    const json_t *records = json_object_get(all, "records"), *previous = NULL;
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        if (ctl_audit_is_restore(record)) {
            bool follows = wp_json_number(previous, "shard") == wp_json_number(record, "shard");
            restore_add(restores, record, follows ? wp_json_number(previous, "time_ms") : 0);
        }
        previous = record;
    }
    long long shards = (long long)wp_json_count(all, "heads");
    for (size_t i = 0; i < json_array_size(restores); i++) {
        const json_t *restore = json_array_get(restores, i);
        for (long long shard = 1; shard <= shards; shard++) {
            bool whole = wp_json_number(ctl_audit_record_from(all, shard, 0), "sequence") <= 1;
            if (whole && !row_find(json_object_get(restore, "chains"), "shard", shard)) {
                return ctl_fail(CTL_REFUSED,
                    "audit chain of shard %lld does not record epoch %lld, but another chain does: one of "
                    "them was modified",
                    shard, wp_json_number(restore, "epoch"));
            }
        }
    }
    return CTL_OK;
}

bool ctl_restores_explain(json_t *restores, json_int_t shard, json_int_t sequence, json_int_t since_ms)
{
    for (size_t i = 0; i < json_array_size(restores); i++) {
        json_t *restore = json_array_get(restores, i);
        json_t *chain = row_find(json_object_get(restore, "chains"), "shard", shard);
        if (wp_json_number(chain, "time_ms") <= since_ms) {
            continue;
        }
        if (wp_json_number(chain, "survived_ms") && since_ms > wp_json_number(chain, "survived_ms")) {
            number_add(restore, "abandoned", 1);
            return true;
        }
        if (sequence < wp_json_number(chain, "sequence")) {
            return false;
        }
        long long more =
            sequence - wp_json_number(chain, "sequence") + 1 - wp_json_number(chain, "lost_records");
        number_add(chain, "lost_records", more > 0 ? more : 0);
        number_add(restore, "lost_records", more > 0 ? more : 0);
        return true;
    }
    return false;
}

static void losses_print(const json_t *restore, const char *witnessed)
{
    const json_t *chains = json_object_get(restore, "chains");
    printf("  %s records lost: %lld\n", witnessed, wp_json_number(restore, "lost_records"));
    for (size_t i = 0; i < json_array_size(chains); i++) {
        const json_t *chain = json_array_get(chains, i);
        long long first = wp_json_number(chain, "sequence"), lost = wp_json_number(chain, "lost_records");
        if (lost) {
            printf("    shard %lld: records %lld to %lld\n", wp_json_number(chain, "shard"), first,
                first + lost - 1);
        }
    }
    if (wp_json_number(restore, "abandoned")) {
        printf("  %s records of an empty cluster or earlier restore that this one replaced: %lld\n",
            witnessed, wp_json_number(restore, "abandoned"));
    }
}

void ctl_restores_print(const json_t *restores, const char *witnessed)
{
    for (size_t i = 0; i < json_array_size(restores); i++) {
        const json_t *restore = json_array_get(restores, i);
        time_t seconds = (time_t)(wp_json_number(restore, "time_ms") / 1000);
        char when[32] = "?";
        struct tm utc;
        if (gmtime_r(&seconds, &utc)) {
            strftime(when, sizeof when, "%Y-%m-%dT%H:%M:%SZ", &utc);
        }
        printf("the cluster was %s at %s (epoch %lld)\n",
            wp_json_is(restore, "action", "backup.restore") ? "restored from a backup"
                                                            : "recovered from a lost majority",
            when, wp_json_number(restore, "epoch"));
        if (witnessed) {
            losses_print(restore, witnessed);
        } else {
            printf("  records may have been lost; audit verify --heads FILE shows which\n");
        }
    }
}
