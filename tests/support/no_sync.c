/* Makes fsync() and fdatasync() return at once, for the test program and for its shared libraries.
 *
 * The device's unit tests kill a device but never cut its power, so they cannot observe a sync. Waiting for
 * SQLite's syncs would take most of their time. */
#include <fcntl.h>
#include <unistd.h>

int fsync(int fd)
{
    if (fcntl(fd, F_GETFD) < 0) {
        return -1;
    }
    return 0;
}

int fdatasync(int fd)
{
    return fsync(fd);
}
