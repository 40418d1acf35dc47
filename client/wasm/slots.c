/* Each name has two slots. A write goes to the one that is not current, and then erases the other, because
 * an old version may hold a secret that the new one has dropped. A torn or erased slot fails authentication.
 * If a crash leaves both valid, the higher generation is current.
 *
 * A slot is a nonce followed by a `struct record`, encrypted with the name as associated data. */
#include "client/wasm/slots.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/wasm/imports.h"

#define NONCE_SIZE crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_SIZE crypto_aead_xchacha20poly1305_ietf_ABYTES
#define SLOT_SIZE 20480u /* Whole sectors, so that a torn write damages one slot only. */
#define NAME_COUNT (sizeof names / sizeof names[0])

/* The position is part of the format: append only. */
static const char *const names[] = {
    WP_FILE_IDENTITY, WP_FILE_CLOCK, WP_FILE_CLOCK_OFFSET, WP_FILE_REFUSED, WP_FILE_SHARE};

struct record { /* WebAssembly is little endian. */
    uint32_t generation;
    uint32_t size;
    uint8_t bytes[WP_FILE_SIZE_MAX];
};
static_assert(NONCE_SIZE + sizeof(struct record) + TAG_SIZE <= SLOT_SIZE, "a record fits a slot");

[[nodiscard]] static int host_file_open(const struct wp_slots *slots, const char *name)
{
    char path[256];
    snprintf(path, sizeof path, "%s/%s", slots->folder, name);
    return wp_import_file_open(path);
}

/* Returns the first of the name's two slots, or -1. */
[[nodiscard]] static int slot_first(const char *name)
{
    for (unsigned i = 0; i < NAME_COUNT; i++) {
        if (strcmp(names[i], name) == 0) {
            return (int)i * 2;
        }
    }
    return -1;
}

static bool slot_read(const struct wp_slots *slots, int slot, struct record *ret_record)
{
    const char *name = names[slot / 2];
    uint8_t sealed[NONCE_SIZE + sizeof *ret_record + TAG_SIZE];
    return wp_import_file_read(slots->file, sealed, sizeof sealed, slot * (double)SLOT_SIZE) ==
               sizeof sealed &&
           crypto_aead_xchacha20poly1305_ietf_decrypt((uint8_t *)ret_record, NULL, NULL, sealed + NONCE_SIZE,
               sizeof sealed - NONCE_SIZE, (const uint8_t *)name, strlen(name), sealed, slots->key) == 0;
}

/* Without a record, erases the slot. */
static bool slot_write(const struct wp_slots *slots, int slot, const struct record *record, bool flush)
{
    const char *name = names[slot / 2];
    uint8_t sealed[SLOT_SIZE] = {0};
    if (record) {
        randombytes_buf(sealed, NONCE_SIZE);
        crypto_aead_xchacha20poly1305_ietf_encrypt(sealed + NONCE_SIZE, NULL, (const uint8_t *)record,
            sizeof *record, (const uint8_t *)name, strlen(name), NULL, sealed, slots->key);
    }
    return wp_import_file_write(slots->file, sealed, sizeof sealed, slot * (double)SLOT_SIZE) &&
           (!flush || wp_import_file_flush(slots->file));
}

/* Returns the current slot of the pair. If there is none, returns the first, with generation 0. */
[[nodiscard]] static int current_read(const struct wp_slots *slots, int first, struct record *ret_record)
{
    uint32_t second_generation = slot_read(slots, first + 1, ret_record) ? ret_record->generation : 0;
    if (slot_read(slots, first, ret_record) && ret_record->generation > second_generation) {
        return first;
    }
    if (slot_read(slots, first + 1, ret_record)) {
        return first + 1;
    }
    ret_record->generation = 0;
    return first;
}

[[nodiscard]] static int files_read(
    void *context, const char *name, uint8_t *ret_bytes, size_t capacity, size_t *ret_size)
{
    struct record record = {0};
    int first = slot_first(name);
    if (first >= 0) {
        (void)current_read(context, first, &record); /* Which slot it is does not matter here. */
    }
    if (record.generation == 0) {
        return WP_E_NOT_FOUND;
    }
    *ret_size = record.size < capacity ? record.size : capacity;
    memcpy(ret_bytes, record.bytes, *ret_size);
    sodium_memzero(&record, sizeof record);
    return WP_OK;
}

[[nodiscard]] static int files_write(void *context, const char *name, struct wp_slice bytes, bool durable)
{
    struct record record;
    int first = slot_first(name);
    if (first < 0 || bytes.size > sizeof record.bytes) {
        return WP_E_IO;
    }
    int current = current_read(context, first, &record);
    record.generation++;
    record.size = (uint32_t)bytes.size;
    memset(record.bytes, 0, sizeof record.bytes);
    memcpy(record.bytes, bytes.data, bytes.size);
    bool written =
        slot_write(context, current ^ 1, &record, durable) && slot_write(context, current, NULL, durable);
    sodium_memzero(&record, sizeof record);
    return written ? WP_OK : WP_E_IO;
}

/* Any other name is one of the store's files. */
static void files_remove(void *context, const char *name)
{
    int first = slot_first(name);
    int file = first < 0 ? host_file_open(context, name) : -1;
    if (file >= 0 && wp_import_file_truncate(file, 0)) {
        wp_import_file_flush(file);
    } else if (first >= 0) {
        struct record record;
        int current = current_read(context, first, &record);
        sodium_memzero(&record, sizeof record);
        slot_write(context, current ^ 1, NULL, true); /* First, or a crash could bring an old version back. */
        slot_write(context, current, NULL, true);
    }
}

int wp_slots_open(struct wp_slots *slots, struct wp_files *ret_files)
{
    slots->file = host_file_open(slots, "slots");
    if (slots->file < 0) {
        return WP_E_IO;
    }
    for (int slot = (int)(wp_import_file_size(slots->file) / SLOT_SIZE); slot < (int)NAME_COUNT * 2; slot++) {
        if (!slot_write(slots, slot, NULL, false)) {
            return WP_E_NO_SPACE;
        }
    }
    *ret_files = (struct wp_files){slots, files_read, files_write, files_remove};
    return WP_OK;
}
