#include "base/io.h"

#include <errno.h>
#include <unistd.h>

bool wp_write_all(int fd, const void *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t count = write(fd, (const char *)data + done, size - done);
        if (count < 0 && errno != EINTR) {
            return false;
        }
        done += count > 0 ? (size_t)count : 0;
    }
    return true;
}

ssize_t wp_read_all(int fd, void *data, size_t size)
{
    size_t got = 0;
    while (got < size) {
        ssize_t count = read(fd, (char *)data + got, size - got);
        if (count < 0 && errno != EINTR) {
            return -1;
        }
        if (count == 0) {
            break;
        }
        got += count > 0 ? (size_t)count : 0;
    }
    return (ssize_t)got;
}
