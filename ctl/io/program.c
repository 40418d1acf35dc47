#include "ctl/io/program.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

[[nodiscard]] static int program_run(
    const char *const *words, unsigned timeout_s, bool with_errors, struct wp_buffer *output)
{
    int ends[2], status;
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return -1;
    }
    fflush(stdout);
    pid_t parent = getpid(), pid = fork();
    if (pid == 0) {
        char *const *argv;
        memcpy(&argv, &words, sizeof argv);
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent &&
            dup2(ends[1], STDOUT_FILENO) >= 0 && (!with_errors || dup2(ends[1], STDERR_FILENO) >= 0)) {
            alarm(timeout_s); /* The timer outlasts exec; 0 sets none. */
            execvp(words[0], argv);
        }
        _exit(127);
    }
    close(ends[1]);
    char block[4096];
    bool whole = true;
    for (ssize_t size; (size = read(ends[0], block, sizeof block)) > 0;) {
        whole = whole && (!output || wp_buffer_append(output, block, (size_t)size) == 0);
    }
    close(ends[0]);
    return pid > 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status) && whole ? WEXITSTATUS(status)
                                                                                    : -1;
}

int ctl_program_run(const char *const *words, struct wp_buffer *output)
{
    return program_run(words, 0, false, output);
}

int ctl_program_run_within(const char *const *words, unsigned timeout_s, struct wp_buffer *output)
{
    return program_run(words, timeout_s, true, output);
}
