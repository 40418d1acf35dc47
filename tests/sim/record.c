/* See record.h. A run has one open file for each shard, or none at all. */
#include "tests/sim/record.h"

#include <limits.h>
#include <stdio.h>
#include <sysexits.h>
#include <unistd.h>

#include "tests/sim/cluster.h"

const char *sim_record_folder;

static FILE *files[SIM_SHARDS + 1];

static void require(bool succeeded)
{
    if (!succeeded) {
        perror(sim_record_folder);
        _exit(EX_CANTCREAT);
    }
}

static void bytes_write(uint32_t shard, const void *data, size_t size)
{
    require(size == 0 || fwrite(data, size, 1, files[shard]) == 1);
}

static void number_write(uint32_t shard, uint64_t number)
{
    uint8_t bytes[sizeof(uint32_t)];
    wp_put_u32le(bytes, (uint32_t)number);
    bytes_write(shard, bytes, sizeof bytes);
}

void sim_record_begin(uint64_t seed)
{
    for (uint32_t shard = 1; sim_record_folder && shard <= SIM_SHARDS; shard++) {
        char path[PATH_MAX];
        (void)snprintf(
            path, sizeof path, "%s/%llu-%u.log", sim_record_folder, (unsigned long long)seed, shard);
        files[shard] = fopen(path, "wb");
        require(files[shard] != NULL);
        number_write(shard, shard);
        number_write(shard, SIM_SHARDS);
        bytes_write(shard, sim_cluster.hash_key, sizeof sim_cluster.hash_key);
    }
}

void sim_record_entry(uint32_t shard, uint64_t index, uint64_t term, struct wp_slice entry)
{
    if (!files[shard]) {
        return;
    }
    number_write(shard, index);
    number_write(shard, term);
    number_write(shard, entry.size);
    bytes_write(shard, entry.data, entry.size);
}

void sim_record_end(void)
{
    for (uint32_t shard = 1; sim_record_folder && shard <= SIM_SHARDS; shard++) {
        require(fclose(files[shard]) == 0);
        files[shard] = NULL;
    }
}
