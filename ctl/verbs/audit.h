/* What the files of "audit" share: all chains as ctl_audit_read gives them, {"records": [{"shard",
 * "sequence", "record", ...}], "heads":
 * [{"shard", "last", "hash"}], "cluster": ID, "key": BASE64}, records by shard and then by sequence. */
#ifndef WP_CTL_AUDIT_H
#define WP_CTL_AUDIT_H

#include <jansson.h>
#include <stdio.h>
#include <sys/types.h>

#include "ctl/access/access.h"

/* Reads and proves every chain. An exit status; with CTL_OK a new reference. */
int ctl_audit_read(const struct ctl_arguments *arguments, json_t **ret_all);
/* The first record of `shard` from `sequence` on, or NULL. Borrowed. */
const json_t *ctl_audit_record_from(const json_t *all, json_int_t shard, json_int_t sequence);

/* Adds what people call a record: "what" and "of". The record itself is what was hashed. */
void ctl_audit_words_put(json_t *row);
/* The number of chains. An exit status. */
int ctl_audit_chain_count(struct ctl_access *access, unsigned *ret_count);

/* Opens a file of signed heads, before the chains are read: what routers append meanwhile does not count. An
 * exit status. */
int ctl_audit_heads_open(const char *path, FILE **ret_file, off_t *ret_end);
/* Every head in it (secure/witness.h), up to `end`, is still that of its chain. An exit status. Unless a
 * head differs, `report` gets the counts as "heads", and its "restores" what they lost. Closes the file. */
int ctl_audit_heads_check(const json_t *all, const char *path, FILE *file, off_t end, json_t *report);
/* Prints those counts; NULL: nothing. */
void ctl_audit_heads_print(const json_t *counts);

#endif
