/* What a device (service.h) needs from the program that runs it. The terminal's agent provides this with
 * libuv, and the web app with a worker.
 *
 * The device calls these functions on its owner's thread, and none of them may call back into it. Arguments
 * are borrowed for the call. */
#ifndef WP_DEVICE_HOST_H
#define WP_DEVICE_HOST_H

#include <jansson.h>
#include <stdint.h>

#include "base/bytes.h"
#include "client/mqtt/transport.h"

#define WP_PIN_SIZE_MAX 128u /* Bytes, without the NUL. */
#define WP_PIN_SALT_SIZE 16u
#define WP_PIN_HASH_SIZE 32u
#define WP_FILE_SIZE_MAX 16384u

/* The device's small files. It also removes store.db, store.db-wal and store.db-shm when it enrols. */
#define WP_FILE_IDENTITY "identity"
#define WP_FILE_CLOCK "clock"
#define WP_FILE_CLOCK_OFFSET "clock-offset"
#define WP_FILE_REFUSED "refused"
#define WP_FILE_GATEWAYS "gateways" /* Only if the transport has `anchor`; may exceed WP_FILE_SIZE_MAX. */
/* Holds the cluster's key share, and is written only with wp_service_options.keep_share. The host must
 * encrypt it with a key that a copy of the files does not contain. */
#define WP_FILE_SHARE "share"

struct wp_files {
    void *context;
    /* Reads at most `capacity` bytes. WP_OK, WP_E_NOT_FOUND, WP_E_DENIED or WP_E_IO. */
    int (*read)(void *context, const char *name, uint8_t *ret_bytes, size_t capacity, size_t *ret_size);
    /* With `durable`, the file is replaced atomically and is on disk when the call returns. Otherwise it
     * always has the same size and may be overwritten in place, or lost. WP_OK or WP_E_IO. */
    int (*write)(void *context, const char *name, struct wp_slice bytes, bool durable);
    /* The file need not exist. */
    void (*remove)(void *context, const char *name);
};

struct wp_clocks {
    uint64_t boot_id;  /* Differs whenever boot_ms has started again; may be random for each process. */
    uint64_t boot_ms;  /* Above 0, never goes back, and goes on while the machine sleeps. */
    uint64_t awake_ms; /* The same, but stands still during sleep; boot_ms if there is no such clock. */
    uint64_t wall_ms;  /* Since 1970; may be wrong and may be set at any time. */
};

struct wp_host {
    struct wp_transport transport; /* Reports to wp_service_stream_ready, _data and _end. */
    struct wp_files files;
    void *context; /* For the functions below. */
    struct wp_clocks (*clocks)(void *context);
    /* Runs wp_pin_hash elsewhere, and later gives the result to wp_service_hashed. One at a time. */
    void (*hash)(void *context, const char *pin, const uint8_t salt[WP_PIN_SALT_SIZE]);
    /* A reply for one program, or with 0 an event for all programs that watch. */
    void (*tell)(void *context, uint64_t program, json_t *line);
    /* Optional. The program has asked for events. */
    void (*watch)(void *context, uint64_t program);
    /* Optional. Returns a new array of sentences for the member `warnings` of the state. */
    json_t *(*warnings)(void *context);
};

/* Argon2id with 64 MiB, which takes up to a second. Any thread. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_pin_hash(
    const char *pin, const uint8_t salt[WP_PIN_SALT_SIZE], uint8_t ret_hash[WP_PIN_HASH_SIZE]);

#endif
