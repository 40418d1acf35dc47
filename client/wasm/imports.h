/* The functions that the module imports from JavaScript. client/web/src/device/worker/core.ts declares the
 * same list. None of them calls back into the module, and pointers are borrowed for the call.
 *
 * Offsets and times are doubles, which are plain numbers in JavaScript. */
#ifndef WP_WASM_IMPORTS_H
#define WP_WASM_IMPORTS_H

#include <stddef.h>
#include <stdint.h>

#define WP_IMPORT(name) __attribute__((import_module("host"), import_name(#name))) wp_import_##name

/* Returns a handle, or -1 if the host has no file of that name. A file is never closed or deleted; an empty
 * one counts as absent.
 *
 * An I/O error throws an exception through the module. Like a crash, that ends the instance. */
[[nodiscard]] int WP_IMPORT(file_open)(const char *name);
double WP_IMPORT(file_size)(int file);
/* Returns the number of bytes read, which is less than `size` only at the end of the file. */
size_t WP_IMPORT(file_read)(int file, void *ret_bytes, size_t size, double offset);
/* These three return false if storage is full. */
bool WP_IMPORT(file_write)(int file, const void *bytes, size_t size, double offset);
bool WP_IMPORT(file_truncate)(int file, double size);
bool WP_IMPORT(file_flush)(int file);

/* See client/mqtt/transport.h. */
void WP_IMPORT(stream_open)(unsigned patience_ms);
void WP_IMPORT(stream_write)(const uint8_t *bytes, size_t size);
void WP_IMPORT(stream_close)(bool flush);

/* See client/device/host.h. */
void WP_IMPORT(clocks)(double ret_boot_awake_wall_ms[3]);
void WP_IMPORT(hash)(const char *pin, const uint8_t *salt);
void WP_IMPORT(tell)(uint32_t program, const char *json);

void WP_IMPORT(log)(int level, const char *event, const char *details);

#endif
