/* Walks the marker segments of a JPEG image up to its first scan. */
#include "client/core/history/jpeg.h"

enum marker {
    SOF_BASELINE = 0xc0,
    SOF_PROGRESSIVE = 0xc2,
    DHT = 0xc4,
    SOI = 0xd8,
    EOI = 0xd9,
    SOS = 0xda,
    DQT = 0xdb,
    DRI = 0xdd,
    APP_FIRST = 0xe0,
    APP_LAST = 0xef,
    COM = 0xfe,
    PREFIX = 0xff,
};

#define FRAME_HEADER_SIZE_MIN 11u /* length, precision, height, width, count and one component */

static uint32_t u16_at(const uint8_t *bytes)
{
    return (uint32_t)bytes[0] << 8 | bytes[1];
}

static bool is_skipped(uint8_t marker)
{
    return marker == DHT || marker == DQT || marker == DRI || marker == COM ||
           (marker >= APP_FIRST && marker <= APP_LAST);
}

/* Compressed data never contains a marker, so a file that was cut short lacks this one. */
static bool has_end(struct wp_slice scans)
{
    for (size_t end = scans.size; end >= 2; end--) {
        if (scans.data[end - 2] == PREFIX && scans.data[end - 1] == EOI) {
            return true;
        }
    }
    return false;
}

bool wp_jpeg_measure(struct wp_slice data, struct wp_jpeg_size *ret_size)
{
    struct wp_jpeg_size size = {0};
    if (data.size < 2 || data.data[0] != PREFIX || data.data[1] != SOI) {
        return false;
    }
    for (size_t at = 2; data.size - at >= 4 && data.data[at] == PREFIX;) {
        const uint8_t marker = data.data[at + 1], *segment = data.data + at + 2;
        if (marker == PREFIX) { /* a fill byte */
            at++;
            continue;
        }
        size_t length = u16_at(segment);
        if (length < 2 || length > data.size - at - 2) {
            return false;
        }
        if (marker == SOS && size.width > 0) {
            if (!has_end(wp_slice(segment + length, data.size - at - 2 - length))) {
                return false;
            }
            *ret_size = size;
            return true;
        }
        if (marker >= SOF_BASELINE && marker <= SOF_PROGRESSIVE) {
            if (size.width > 0 || length < FRAME_HEADER_SIZE_MIN || segment[2] != 8) {
                return false;
            }
            size = (struct wp_jpeg_size){.height = u16_at(segment + 3), .width = u16_at(segment + 5)};
            if (size.width == 0 || size.height == 0) {
                return false;
            }
        } else if (!is_skipped(marker)) {
            return false;
        }
        at += 2 + length;
    }
    return false;
}
