/* Why this file exists: the audit chains are read and proved here, record by record, from the bytes that were
 * hashed and nothing else that a router says. */
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "ctl/access/access.h"
#include "ctl/verbs/audit_export_file.h"
#include "ctl/verbs/audit_restores.h"
#include "proto/audit.h"
#include "proto/schema.h"

/* One chain while it is walked. */
struct chain {
    uint32_t shard;
    uint64_t first, last;             /* record walked first, and last; 0 = none */
    uint8_t hash[WP_AUDIT_HASH_SIZE]; /* of it */
    json_t *rows;                     /* decoded records are appended */
    json_t *all;                      /* gets "cluster" and "key", which each answer has */
};

static int base64_read(const json_t *value, uint8_t *out, size_t out_size, size_t *ret_size)
{
    const char *text = json_string_value(value);
    return text && sodium_base642bin(out, out_size, text, strlen(text), NULL, ret_size, NULL,
                       sodium_base64_VARIANT_ORIGINAL) == 0
               ? WP_OK
               : WP_E_MALFORMED;
}

static int broken(const struct chain *chain, uint64_t sequence, const char *what)
{
    return ctl_fail(CTL_REFUSED, "audit chain of shard %u: record %llu %s", chain->shard,
        (unsigned long long)sequence, what);
}

static json_t *row_pack(
    const struct chain *chain, uint64_t sequence, const Wp__AuditRecord *record, const json_t *packed)
{
    return json_pack("{s:i, s:I, s:I, s:s, s:s, s:s, s:s, s:O}", "shard", (int)chain->shard, "sequence",
        (json_int_t)sequence, "time_ms", (json_int_t)record->time_ms, "actor", record->actor, "action",
        record->action, "object", record->object, "outcome", record->outcome, "record", packed);
}

/* Checks the next record against the one before it. */
static int record_walk(struct chain *chain, const json_t *row)
{
    uint8_t bytes[4096];
    size_t size;
    Wp__AuditRecord *record;
    struct wp_arena arena;
    uint64_t sequence = (uint64_t)json_integer_value(json_object_get(row, "sequence"));
    const json_t *packed = json_object_get(row, "record");
    wp_arena_init(&arena, 64 * 1024);
    int status = CTL_OK;
    if (base64_read(packed, bytes, sizeof bytes, &size) ||
        wp_schema_decode(
            &wp__audit_record__descriptor, wp_slice(bytes, size), &arena, (ProtobufCMessage **)&record) ||
        record->previous.len != WP_AUDIT_HASH_SIZE) {
        status = broken(chain, sequence, "cannot be read");
    } else if (chain->last && sequence != chain->last + 1) {
        status = broken(chain, chain->last + 1, "is missing");
    } else if ((chain->last || sequence == 1) &&
               memcmp(record->previous.data, chain->hash, WP_AUDIT_HASH_SIZE) != 0) {
        status = broken(
            chain, sequence, "does not match the hash of the previous record: one of them was modified");
    } else {
        chain->first = chain->first ? chain->first : sequence;
        chain->last = sequence;
        wp_audit_hash(chain->shard, sequence, wp_slice(bytes, size), chain->hash);
        /* Text that is no UTF-8 does not fit into a row: it must not hide the record. */
        status = json_array_append_new(chain->rows, row_pack(chain, sequence, record, packed))
                     ? broken(chain, sequence, "cannot be read")
                     : CTL_OK;
    }
    wp_arena_fini(&arena);
    return status;
}

static int head_check(const struct chain *chain, const json_t *answer)
{
    uint8_t hash[WP_AUDIT_HASH_SIZE];
    size_t size;
    uint64_t last = (uint64_t)json_integer_value(json_object_get(answer, "last"));
    if (chain->first > 1 && chain->last - chain->first + 1 < WP_AUDIT_RECORDS_MAX) {
        return broken(chain, chain->first - 1, "is missing");
    }
    if (chain->last < last) {
        return broken(chain, chain->last + 1, "is missing");
    }
    if (chain->last == last && last > 0 &&
        (base64_read(json_object_get(answer, "hash"), hash, sizeof hash, &size) || size != sizeof hash ||
            memcmp(hash, chain->hash, sizeof hash) != 0)) {
        return broken(chain, last, "does not match the shard's head hash");
    }
    return CTL_OK;
}

/* Reads and proves the whole chain of a shard from whichever router has the longest. */
static int chain_walk(struct ctl_access *access, struct chain *chain)
{
    json_t *head = NULL;
    int status = CTL_OK;
    for (bool more = true; more && !status;) {
        char path[96];
        json_t *answer;
        snprintf(path, sizeof path, "/v1/audit/%u/%llu", chain->shard, (unsigned long long)chain->last);
        status = ctl_call(access, "GET", path, NULL, &answer);
        if (status) {
            break;
        }
        size_t i;
        const json_t *row, *records = json_object_get(answer, "records");
        json_array_foreach(records, i, row)
        {
            status = status ? status : record_walk(chain, row);
        }
        more = json_array_size(records) > 0;
        head = head ? head : json_incref(answer);
        json_decref(answer);
    }
    status = status ? status : head_check(chain, head);
    json_object_set(chain->all, "cluster", json_object_get(head, "cluster"));
    json_object_set(chain->all, "key", json_object_get(head, "key"));
    json_decref(head);
    return status;
}

int ctl_audit_chain_count(struct ctl_access *access, unsigned *ret_count)
{
    json_t *answer;
    size_t i;
    const json_t *row;
    int status = ctl_call(access, "GET", "/v1/cluster", NULL, &answer);
    if (status) {
        return status;
    }
    *ret_count = 0;
    json_array_foreach(json_object_get(answer, "shards"), i, row)
    {
        *ret_count += json_integer_value(json_object_get(row, "shard")) > 0;
    }
    json_decref(answer);
    return CTL_OK;
}

int ctl_audit_read(const struct ctl_arguments *arguments, json_t **ret_all)
{
    struct ctl_access *access;
    unsigned shards = 0;
    int status = ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    json_t *rows = json_array(), *heads = json_array();
    *ret_all = json_pack("{s:o, s:o}", "records", rows, "heads", heads);
    status = ctl_audit_chain_count(access, &shards);
    for (unsigned shard = 1; shard <= shards && !status; shard++) {
        char text[2 * WP_AUDIT_HASH_SIZE + 1];
        struct chain chain = {.shard = shard, .rows = rows, .all = *ret_all};
        status = chain_walk(access, &chain);
        sodium_bin2hex(text, sizeof text, chain.hash, sizeof chain.hash);
        json_array_append_new(heads,
            json_pack("{s:i, s:I, s:s}", "shard", (int)shard, "last", (json_int_t)chain.last, "hash", text));
    }
    ctl_access_close(&access);
    if (status) {
        json_decref(*ret_all);
    }
    return status;
}

static int ctl_audit_export(const struct ctl_arguments *arguments)
{
    json_t *all;
    int status = ctl_audit_read(arguments, &all);
    if (!status) {
        ctl_print_json(all);
        json_decref(all);
    }
    return status;
}

const json_t *ctl_audit_record_from(const json_t *all, json_int_t shard, json_int_t sequence)
{
    const json_t *records = json_object_get(all, "records");
    size_t low = 0, high = json_array_size(records);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const json_t *row = json_array_get(records, middle);
        json_int_t at = json_integer_value(json_object_get(row, "shard"));
        bool before =
            at < shard || (at == shard && json_integer_value(json_object_get(row, "sequence")) < sequence);
        low = before ? middle + 1 : low;
        high = before ? high : middle;
    }
    const json_t *row = json_array_get(records, low);
    return json_integer_value(json_object_get(row, "shard")) == shard ? row : NULL;
}

static json_int_t sequence_of(const json_t *row)
{
    return json_integer_value(json_object_get(row, "sequence"));
}

static int witness_refuse(const char *path, const char *problem)
{
    return ctl_fail(CTL_IO, "\"%s\" is not a file written by \"wardpostctl audit export\": %s", path, problem);
}

/* The caller closes witness->file if it is set, also after a failure. */
static int witness_open(const char *path, struct ctl_export_file *witness)
{
    FILE *file = fopen(path, "re");
    if (!file) {
        return witness_refuse(path, strerror(errno));
    }
    return ctl_export_file_begin(witness, file) ? CTL_OK : witness_refuse(path, witness->problem);
}

/* Everything that was exported is still there, unless it is older than what is kept or a restore lost it. */
static int witness_check(
    const json_t *all, const char *path, struct ctl_export_file *witness, json_t *restores, bool *ret_lost)
{
    int status = CTL_OK;
    json_int_t restore_shard = 0, restore_ms = 0;
    for (json_t *row; (row = ctl_export_file_next(witness)); json_decref(row)) {
        json_int_t shard = json_integer_value(json_object_get(row, "shard"));
        json_int_t sequence = json_integer_value(json_object_get(row, "sequence"));
        const json_t *now = ctl_audit_record_from(all, shard, sequence);
        bool found = now && sequence_of(now) == sequence;
        bool gone = !found && sequence >= sequence_of(ctl_audit_record_from(all, shard, 0));
        bool differs = found && !json_equal(json_object_get(now, "record"), json_object_get(row, "record"));
        if (ctl_audit_is_restore(row)) {
            restore_shard = shard;
            restore_ms = json_integer_value(json_object_get(row, "time_ms"));
        }
        json_int_t since_ms = restore_shard == shard ? restore_ms : 0;
        if ((gone || differs) && ctl_restores_explain(restores, shard, sequence, since_ms)) {
            *ret_lost = true;
        } else if (!status && (gone || differs)) {
            status = ctl_fail(CTL_REFUSED, "audit chain of shard %lld: record %lld of \"%s\" %s",
                (long long)shard, (long long)sequence, path,
                gone ? "is missing from the cluster" : "differs from the cluster's record");
        }
    }
    return witness->problem[0] ? witness_refuse(path, witness->problem) : status;
}

static void report_print(const struct ctl_arguments *arguments, const json_t *report, bool lost)
{
    if (arguments->json) {
        ctl_print_json(report);
        return;
    }
    printf("verified %lld records in %lld chains%s%s\n",
        json_integer_value(json_object_get(report, "records")),
        json_integer_value(json_object_get(report, "chains")),
        arguments->name ? "; all exported records are present" : "",
        lost ? " except those listed below" : "");
    ctl_audit_heads_print(json_object_get(report, "heads"));
    ctl_restores_print(json_object_get(report, "restores"), arguments->name    ? "exported"
                                                            : arguments->heads ? "signed"
                                                                               : NULL);
}

/* With the name of an exported file: also that what it holds is still there. With --heads: that the chains
 * are what was signed. */
static int chains_verify(const struct ctl_arguments *arguments, struct ctl_export_file *witness)
{
    json_t *all;
    FILE *heads = NULL;
    off_t heads_end = 0;
    int status = arguments->heads ? ctl_audit_heads_open(arguments->heads, &heads, &heads_end) : CTL_OK;
    status = status ? status : ctl_audit_read(arguments, &all);
    if (status) {
        if (heads) {
            fclose(heads);
        }
        return status;
    }
    bool lost = false;
    json_t *restores = json_array();
    json_t *report =
        json_pack("{s:I, s:I, s:o}", "records", (json_int_t)json_array_size(json_object_get(all, "records")),
            "chains", (json_int_t)json_array_size(json_object_get(all, "heads")), "restores", restores);
    status = ctl_restores_find(all, restores);
    status = !status && witness ? witness_check(all, arguments->name, witness, restores, &lost) : status;
    if (!status) {
        status = heads ? ctl_audit_heads_check(all, arguments->heads, heads, heads_end, report) : CTL_OK;
        json_object_set_new(report, "ok", json_boolean(!status));
        report_print(arguments, report, lost);
    } else if (heads) {
        fclose(heads);
    }
    json_decref(report);
    json_decref(all);
    return status;
}

/* A cluster that cannot be reached decides the exit status, also if the file is wrong. */
static int cluster_check(const struct ctl_arguments *arguments)
{
    struct ctl_access *access;
    unsigned chains;
    int status = ctl_access_open(arguments, &access);
    if (!status) {
        status = ctl_audit_chain_count(access, &chains);
        ctl_access_close(&access);
    }
    return status;
}

static int ctl_audit_verify(const struct ctl_arguments *arguments)
{
    struct ctl_export_file witness = {0};
    int status = arguments->name ? cluster_check(arguments) : CTL_OK;
    status = !status && arguments->name ? witness_open(arguments->name, &witness) : status;
    status = status ? status : chains_verify(arguments, arguments->name ? &witness : NULL);
    if (witness.file) {
        fclose(witness.file);
    }
    return status;
}

const struct ctl_verb ctl_audit_verbs[] = {
    {"audit export", NULL, "print all audit records as JSON, for storage outside the cluster",
        "wardpostctl audit export > audit.json", FOR_CLUSTER, .run = ctl_audit_export},
    {"audit verify", NULL, "verify that no audit record was modified or removed",
        "wardpostctl audit verify --heads /mnt/witness/audit-heads", FOR_CLUSTER | FOR_HEADS,
        .run = ctl_audit_verify},
    {"audit compare", "FILE",
        "verify the audit records and check that those of an earlier export are still present",
        "wardpostctl audit compare audit.json", FOR_CLUSTER, .run = ctl_audit_verify},
    {0},
};
