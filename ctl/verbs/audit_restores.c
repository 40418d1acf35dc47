/* A restore explains only two kinds of missing record, so a change to a surviving record is still found:
 *
 * 1. One that an earlier epoch had at or after the place where the chain now records the restore.
 * 2. One of an abandoned cluster or epoch, which began between the last surviving record and the restore. */
#include "ctl/verbs/audit_restores.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "ctl/goal.h"

static long long number_of(const json_t *object, const char *member)
{
    return json_integer_value(json_object_get(object, member));
}

static void number_add(json_t *object, const char *member, long long amount)
{
    json_integer_set(json_object_get(object, member), number_of(object, member) + amount);
}

static json_t *row_find(const json_t *rows, const char *member, long long value)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (number_of(json_array_get(rows, i), member) == value) {
            return json_array_get(rows, i);
        }
    }
    return NULL;
}

bool ctl_audit_is_restore(const json_t *record)
{
    return ctl_text_is(record, "action", "backup.restore") ||
           ctl_text_is(record, "action", "cluster.recover");
}

static void restore_add(json_t *restores, const json_t *record, long long survived_ms)
{
    const char *object = json_string_value(json_object_get(record, "object"));
    long long epoch = strtoll(object + strcspn(object, " "), NULL, 10);
    if (!row_find(restores, "epoch", epoch)) {
        size_t place = 0;
        while (place < json_array_size(restores) &&
               number_of(json_array_get(restores, place), "epoch") < epoch) {
            place++;
        }
        json_array_insert_new(restores, place,
            json_pack("{s:O, s:I, s:O, s:I, s:i, s:i, s:[]}", "action", json_object_get(record, "action"),
                "epoch", epoch, "actor", json_object_get(record, "actor"), "time_ms",
                number_of(record, "time_ms"), "lost_records", 0, "abandoned", 0, "chains"));
    }
    json_array_append_new(json_object_get(row_find(restores, "epoch", epoch), "chains"),
        json_pack("{s:I, s:I, s:I, s:I, s:i}", "shard", number_of(record, "shard"), "sequence",
            number_of(record, "sequence"), "time_ms", number_of(record, "time_ms"), "survived_ms",
            survived_ms, "lost_records", 0));
}

int ctl_restores_find(const json_t *all, json_t *restores)
{
    const json_t *records = json_object_get(all, "records"), *previous = NULL;
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        if (ctl_audit_is_restore(record)) {
            bool follows = number_of(previous, "shard") == number_of(record, "shard");
            restore_add(restores, record, follows ? number_of(previous, "time_ms") : 0);
        }
        previous = record;
    }
    long long shards = (long long)json_array_size(json_object_get(all, "heads"));
    for (size_t i = 0; i < json_array_size(restores); i++) {
        const json_t *restore = json_array_get(restores, i);
        for (long long shard = 1; shard <= shards; shard++) {
            bool whole = number_of(ctl_audit_record_from(all, shard, 0), "sequence") <= 1;
            if (whole && !row_find(json_object_get(restore, "chains"), "shard", shard)) {
                return ctl_fail(CTL_REFUSED,
                    "audit chain of shard %lld does not record epoch %lld, but another chain does: one of "
                    "them was modified",
                    shard, number_of(restore, "epoch"));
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
        if (number_of(chain, "time_ms") <= since_ms) {
            continue;
        }
        if (number_of(chain, "survived_ms") && since_ms > number_of(chain, "survived_ms")) {
            number_add(restore, "abandoned", 1);
            return true;
        }
        if (sequence < number_of(chain, "sequence")) {
            return false;
        }
        long long more = sequence - number_of(chain, "sequence") + 1 - number_of(chain, "lost_records");
        number_add(chain, "lost_records", more > 0 ? more : 0);
        number_add(restore, "lost_records", more > 0 ? more : 0);
        return true;
    }
    return false;
}

static void losses_print(const json_t *restore, const char *witnessed)
{
    const json_t *chains = json_object_get(restore, "chains");
    printf("  %s records lost: %lld\n", witnessed, number_of(restore, "lost_records"));
    for (size_t i = 0; i < json_array_size(chains); i++) {
        const json_t *chain = json_array_get(chains, i);
        long long first = number_of(chain, "sequence"), lost = number_of(chain, "lost_records");
        if (lost) {
            printf(
                "    shard %lld: records %lld to %lld\n", number_of(chain, "shard"), first, first + lost - 1);
        }
    }
    if (number_of(restore, "abandoned")) {
        printf("  %s records of an empty cluster or earlier restore that this one replaced: %lld\n",
            witnessed, number_of(restore, "abandoned"));
    }
}

void ctl_restores_print(const json_t *restores, const char *witnessed)
{
    for (size_t i = 0; i < json_array_size(restores); i++) {
        const json_t *restore = json_array_get(restores, i);
        time_t seconds = (time_t)(number_of(restore, "time_ms") / 1000);
        char when[32] = "?";
        struct tm utc;
        if (gmtime_r(&seconds, &utc)) {
            strftime(when, sizeof when, "%Y-%m-%dT%H:%M:%SZ", &utc);
        }
        printf("the cluster was %s at %s (epoch %lld)\n",
            ctl_text_is(restore, "action", "backup.restore") ? "restored from a backup"
                                                             : "recovered from a lost majority",
            when, number_of(restore, "epoch"));
        if (witnessed) {
            losses_print(restore, witnessed);
        } else {
            printf("  records may have been lost; audit verify --heads FILE shows which\n");
        }
    }
}
