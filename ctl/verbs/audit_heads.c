/* Why this file exists: signed heads that were kept outside of the cluster say what its chains once were. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/error.h"
#include "ctl/command.h"
#include "ctl/verbs/audit_restores.h"
#include "proto/crypto/witness.h"

#define LINE_SIZE 65536 /* of whatever else a log holds; longer lines come in pieces */
#define RECORD_SIZE 4096
/* Between the clocks of two routers, and from a record's time until it is in the chain. */
#define CLOCKS_S 60

struct check {
    const json_t *all;
    const char *path;
    char cluster[32]; /* " cluster=ID " */
    uint8_t key[WP_KEY_SIZE];
    json_t *restores;
    uint64_t heads, older, cut, lost;
    struct odd {
        uint64_t count;
        unsigned long first; /* line */
    } foreign, false_ones;
    uint64_t *newest; /* by shard - 1 */
    size_t shards;
};

/* The hash that the chain has at a record: computed from it, or named by the one after it. WP_E_NOT_FOUND:
 * neither is there. */
static int hash_find(
    const json_t *all, uint32_t shard, uint64_t sequence, uint8_t ret_hash[WP_AUDIT_HASH_SIZE])
{
    uint8_t bytes[RECORD_SIZE];
    size_t size;
    const json_t *row = ctl_audit_record_from(all, shard, (json_int_t)sequence);
    const char *text = json_string_value(json_object_get(row, "record"));
    uint64_t found = (uint64_t)json_integer_value(json_object_get(row, "sequence"));
    if (!text || found > sequence + 1 ||
        sodium_base642bin(
            bytes, sizeof bytes, text, strlen(text), NULL, &size, NULL, sodium_base64_VARIANT_ORIGINAL)) {
        return WP_E_NOT_FOUND;
    }
    if (found == sequence) {
        wp_audit_hash(shard, sequence, wp_slice(bytes, size), ret_hash);
        return WP_OK;
    }
    Wp__AuditRecord *record;
    struct wp_arena arena;
    wp_arena_init(&arena, 64 * 1024);
    int error = wp_schema_decode(
        &wp__audit_record__descriptor, wp_slice(bytes, size), &arena, (ProtobufCMessage **)&record);
    if (!error) { /* its size was checked when the chain was walked */
        memcpy(ret_hash, record->previous.data, WP_AUDIT_HASH_SIZE);
    }
    wp_arena_fini(&arena);
    return error;
}

/* A head of a record that is not kept any more. When it was signed, no record that is kept can have been
 * there: else it would have named that one. */
static int older_check(struct check *check, const struct wp_witness *head)
{
    char time[WP_WITNESS_TIME_SIZE];
    struct tm utc;
    const json_t *oldest = ctl_audit_record_from(check->all, head->shard, 0);
    time_t seconds = (time_t)(json_integer_value(json_object_get(oldest, "time_ms")) / 1000) + CLOCKS_S;
    if (!gmtime_r(&seconds, &utc) || strftime(time, sizeof time, "%Y-%m-%dT%H:%M:%SZ", &utc) == 0 ||
        strcmp(head->time, time) > 0) {
        return ctl_fail(CTL_REFUSED,
            "audit chain of shard %u: it ended at record %" PRIu64
            " when %s signed it at %s, but the oldest retained record, %lld, is dated earlier: the chain was "
            "recreated",
            head->shard, head->last, head->router, head->time,
            (long long)json_integer_value(json_object_get(oldest, "sequence")));
    }
    check->older++;
    return CTL_OK;
}

static int head_check(struct check *check, const struct wp_witness *head)
{
    uint8_t hash[WP_AUDIT_HASH_SIZE];
    if (head->shard < 1 || head->shard > check->shards) {
        return ctl_fail(CTL_REFUSED,
            "\"%s\" contains a head for shard %u, which does not exist in this cluster", check->path,
            head->shard);
    }
    uint64_t last = (uint64_t)json_integer_value(
        json_object_get(json_array_get(json_object_get(check->all, "heads"), head->shard - 1), "last"));
    bool found = hash_find(check->all, head->shard, head->last, hash) == WP_OK;
    if ((!found || memcmp(hash, head->hash, sizeof hash) != 0) &&
        ctl_restores_explain(check->restores, head->shard, (json_int_t)head->last, (json_int_t)head->since_ms)) {
        check->lost++;
        return CTL_OK;
    }
    if (head->last > last) {
        return ctl_fail(CTL_REFUSED,
            "audit chain of shard %u: record %" PRIu64
            ", signed by %s at %s, is missing: the chain ends at %" PRIu64 " and was truncated",
            head->shard, head->last, head->router, head->time, last);
    }
    if (!found) {
        int status = older_check(check, head);
        if (status) {
            return status;
        }
    } else if (memcmp(hash, head->hash, sizeof hash) != 0) {
        return ctl_fail(CTL_REFUSED,
            "audit chain of shard %u: record %" PRIu64
            " does not match the head signed by %s at %s: it or an earlier record was modified",
            head->shard, head->last, head->router, head->time);
    }
    check->heads++;
    uint64_t *newest = &check->newest[head->shard - 1];
    *newest = head->last > *newest ? head->last : *newest;
    return CTL_OK;
}

/* One bad head does not keep the others from being checked: whoever may write to a log can put one there. */
static int line_check(struct check *check, const char *line, unsigned long number)
{
    int status = CTL_OK;
    for (const char *text = wp_witness_find(line); text && !status; text = wp_witness_find(text + 1)) {
        struct wp_witness head;
        int error = wp_witness_read(text, check->key, &head);
        if (error == WP_E_AUTH) {
            struct odd *odd = strstr(text, check->cluster) ? &check->false_ones : &check->foreign;
            odd->first = odd->count++ ? odd->first : number;
        }
        check->cut += error == WP_E_MALFORMED;
        status = error ? CTL_OK : head_check(check, &head);
    }
    return status;
}

/* Not left out silently: a cluster in wrong hands could say that its id is another. */
static int odd_tell(const struct check *check)
{
    int status = CTL_OK;
    if (check->foreign.count) {
        status = ctl_fail(CTL_REFUSED,
            "%" PRIu64 " heads in \"%s\" (first on line %lu) belong to another cluster; pass only the lines "
                       "with cluster=ID, where ID is your routers' cluster.id",
            check->foreign.count, check->path, check->foreign.first);
    }
    if (check->false_ones.count) {
        status = ctl_fail(CTL_REFUSED,
            "%" PRIu64
            " heads in \"%s\" (first on line %lu) have an invalid signature: they were modified or forged",
            check->false_ones.count, check->path, check->false_ones.first);
    }
    return status;
}

static json_t *summary_pack(const struct check *check)
{
    uint64_t newer = 0;
    for (size_t i = 0; i < check->shards; i++) {
        const json_t *head = json_array_get(json_object_get(check->all, "heads"), i);
        newer += (uint64_t)json_integer_value(json_object_get(head, "last")) - check->newest[i];
    }
    return json_pack("{s:I, s:I, s:I, s:I, s:I}", "matching", (json_int_t)check->heads, "unsigned_records",
        (json_int_t)newer, "older", (json_int_t)check->older, "truncated", (json_int_t)check->cut, "lost",
        (json_int_t)check->lost);
}

void ctl_audit_heads_print(const json_t *counts)
{
    long long older = json_integer_value(json_object_get(counts, "older"));
    long long cut = json_integer_value(json_object_get(counts, "truncated"));
    if (counts) {
        printf("%lld signed heads match the chains; %lld records are newer than the last signed head of their "
               "chain\n",
            json_integer_value(json_object_get(counts, "matching")),
            json_integer_value(json_object_get(counts, "unsigned_records")));
    }
    if (older) {
        printf("%lld heads refer to records older than the oldest retained record\n", older);
    }
    if (cut) {
        printf("%lld truncated heads were ignored\n", cut);
    }
}

/* Bytes read so far; a pipe has no place. */
static off_t read_size(FILE *file)
{
    off_t place = ftello(file);
    return place < 0 ? 0 : place;
}

static int lines_check(struct check *check, FILE *file, off_t end)
{
    int status = CTL_OK;
    char *line = malloc(LINE_SIZE);
    for (unsigned long number = 1; line && !status && read_size(file) < end && fgets(line, LINE_SIZE, file);
         number++) {
        status = line_check(check, line, number);
    }
    free(line);
    if (!status && (ferror(file) || !line)) {
        status = ctl_fail(CTL_IO, "cannot read all of \"%s\"", check->path);
    }
    if (!status && check->heads + check->lost == 0 && check->foreign.count + check->false_ones.count == 0) {
        status = ctl_fail(CTL_REFUSED,
            "\"%s\" contains no signed head of this cluster; routers write heads to audit.heads_file and to "
            "syslog",
            check->path);
    }
    return status;
}

int ctl_audit_heads_open(const char *path, FILE **ret_file, off_t *ret_end)
{
    struct stat about;
    FILE *file = fopen(path, "r");
    if (!file || fstat(fileno(file), &about) || S_ISDIR(about.st_mode)) {
        if (file) {
            fclose(file);
        }
        return ctl_fail(CTL_IO, "cannot read \"%s\"", path);
    }
    *ret_file = file;
    *ret_end = S_ISREG(about.st_mode) ? about.st_size : INT64_MAX; /* a pipe ends when its writer does */
    return CTL_OK;
}

int ctl_audit_heads_check(const json_t *all, const char *path, FILE *file, off_t end, json_t *report)
{
    struct check check = {.all = all, .path = path, .restores = json_object_get(report, "restores")};
    const char *key = json_string_value(json_object_get(all, "key"));
    size_t size = 0;
    if (!key ||
        sodium_base642bin(check.key, sizeof check.key, key, strlen(key), NULL, &size, NULL,
            sodium_base64_VARIANT_ORIGINAL) ||
        size != sizeof check.key) {
        fclose(file);
        return ctl_fail(CTL_UNAVAILABLE, "the router did not send a valid key for its heads");
    }
    snprintf(check.cluster, sizeof check.cluster, " cluster=%.16s ",
        json_string_value(json_object_get(all, "cluster")));
    check.shards = json_array_size(json_object_get(all, "heads"));
    check.newest = calloc(check.shards + 1, sizeof *check.newest);
    int status = check.newest ? lines_check(&check, file, end) : ctl_fail(CTL_IO, "out of memory");
    if (!status && check.heads + check.lost > 0) {
        json_object_set_new(report, "heads", summary_pack(&check));
    }
    status = status ? status : odd_tell(&check);
    fclose(file);
    free(check.newest);
    return status;
}
