/* Part of everything that the coverage preset links: a process that ends by _exit (children of tests,
 * simulated runs) would leave no counts. Weak, since static libraries bring it too. */
#include <sys/syscall.h>
#include <unistd.h>

void __gcov_dump(void);

_Noreturn void __wrap__exit(int status) __attribute__((weak));
_Noreturn void __wrap__exit(int status)
{
    __gcov_dump();
    for (;;) {
        syscall(SYS_exit_group, status);
    }
}
