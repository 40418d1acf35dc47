/* Each story is played in a process of its own. For --cuts, the story is played a second time, and that
 * process forks at every packet: the child loses its signal there, plays the rest, and must end with the
 * screens of the first play. Idle hours are most of that cost, so with --quick a child ends before the next
 * long wait, and is compared with the first play at that point. */
#include "tests/sim/phones/story.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/json.h"
#include "proto/frame.h"
#include "tests/sim/counters.h"
#include "tests/sim/edge.h"
#include "tests/sim/phones/hospital.h"
#include "tests/sim/phones/review.h"
#include "tests/sim/phones/screen.h"
#include "tests/sim/phones/step.h"
#include "tests/sim/phones/transcript.h"
#include "tests/sim/phones/use.h"
#include "tests/sim/phones/verdict.h"
#include "tests/sim/world.h"

#define KNOWN_FAULT "known fault: "
#define KNOWN_WHEN_CUT "known fault when cut: "
#define DIFFERENCES_PRINTED 3U
#define STORY_SIZE_MAX 65536U
#define LONG_WAIT_US UINT64_C(1200000000)
#define ENDS_MAX 16U
#define SAMPLE_STRIDE 15U /* It is odd, so that a sample has both requests and their answers. */

static struct {
    uint64_t seed;
    uint32_t level;
    bool rewrites, cuts, is_quick, samples, counts;
} options = {.seed = 1, .level = WP_FEATURE_LEVEL_MAX};

/* Shared between the processes. */
static struct {
    char screens[ENDS_MAX][STORY_SIZE_MAX]; /* Of the play without a cut, wherever a variant can end. */
    uint64_t packets, cuts, differing_cuts, breached_cuts;
} *shared;

static struct {
    const char *path;
    char text[STORY_SIZE_MAX];
    unsigned line_number;
    unsigned end_count; /* How many places it has passed at which a variant can end. */
    bool may_differ;    /* It has a known fault when cut. */
    bool forks;         /* Each packet now begins a variant. */
    char cut[96];       /* Where this variant was cut; empty: it is none. */
} story;

static bool begins_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool child_succeeded(pid_t child)
{
    int status = 0;
    WP_ASSERT(child > 0);
    waitpid(child, &status, 0);
    if (WIFSIGNALED(status)) {
        printf("%s: ended with signal %d\n", story.path, WTERMSIG(status));
    }
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

[[noreturn]] static void process_end(bool succeeded)
{
    (void)fflush(stdout);
    _exit(succeeded ? 0 : 1);
}

static void on_packet(struct sim_phone *phone)
{
    if (!story.forks || !phone->has_signal) {
        return;
    }
    shared->packets++;
    if (options.samples && !story.may_differ && shared->packets % SAMPLE_STRIDE != 1) {
        return;
    }
    shared->cuts++;
    (void)fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        story.forks = false;
        (void)snprintf(story.cut, sizeof story.cut, "%s is cut off in line %u, after packet %llu",
            phone->name, story.line_number, (unsigned long long)shared->packets);
        sim_phone_interrupt(phone);
    } else if (!child_succeeded(child)) {
        shared->breached_cuts++;
    }
}

/* Prints the lines of `text` that `other` lacks. */
static void missing_print(char mark, const char *text, const char *other)
{
    while (*text) {
        size_t size = strcspn(text, "\n");
        if (!memmem(other, strlen(other), text, size + (text[size] == '\n'))) {
            printf("%c %.*s\n", mark, (int)size, text);
        }
        text += size + (text[size] == '\n');
    }
}

static void difference_print(const char *expected, const char *found)
{
    size_t start = 0;
    unsigned line = 1;
    for (size_t i = 0; expected[i] == found[i] && expected[i]; i++) {
        if (expected[i] == '\n') {
            start = i + 1;
            line++;
        }
    }
    printf("line %u is the first that differs:\n  expected: %.*s\n  found:    %.*s\n", line,
        (int)strcspn(expected + start, "\n"), expected + start, (int)strcspn(found + start, "\n"),
        found + start);
    missing_print('-', expected, found);
    missing_print('+', found, expected);
}

/* Everybody's list and every page, once all phones have caught up. Returns NULL after a breach. */
static char *screens_text(void)
{
    sim_review_rest();
    sim_review_judge(false);
    if (sim_breach_text()[0]) {
        return NULL;
    }
    sim_transcript_line("");
    size_t first = sim_transcript_size();
    for (struct sim_phone *phone = sim_phone_next(NULL); phone; phone = sim_phone_next(phone)) {
        sim_screen_list(phone);
        for (const struct sim_post *post = sim_post_next(NULL); post; post = sim_post_next(post)) {
            json_t *found = post->page == post ? sim_screen_find(phone, post) : NULL;
            if (found) {
                sim_screen_page(phone, found);
            }
            json_decref(found);
        }
    }
    return sim_transcript_text(first, NULL);
}

static bool file_write(const char *text)
{
    FILE *file = fopen(story.path, "w");
    bool is_written = file && fputs(text, file) >= 0;
    return file && fclose(file) == 0 && is_written;
}

static void variant_check(const char *screens)
{
    const char *expected = shared->screens[story.end_count];
    if (strcmp(screens, expected) == 0) {
        return;
    }
    if (shared->differing_cuts++ < DIFFERENCES_PRINTED && (!story.may_differ || options.counts)) {
        printf("%s: the last screens differ if %s; ", story.path, story.cut);
        difference_print(expected, screens);
    }
}

/* Records the screens of the first play, or compares those of the second. A breach ends the process. */
static void screens_take(bool forks)
{
    char *screens = screens_text();
    if (!screens) {
        printf("%s:%u: %s%s%s\n", story.path, story.line_number, story.cut, story.cut[0] ? ": " : "",
            sim_breach_text());
        if (!story.cut[0]) {
            (void)fputs(sim_transcript_text(0, sim_verdict_subject()), stdout);
        }
        process_end(false);
    }
    WP_ASSERT(strlen(screens) < sizeof shared->screens[0]);
    if (forks) {
        variant_check(screens);
    } else {
        (void)snprintf(shared->screens[story.end_count], sizeof shared->screens[0], "%s", screens);
    }
    free(screens);
}

static void long_wait_reach(bool forks)
{
    (void)fflush(stdout);
    if (story.cut[0]) {
        screens_take(true);
        process_end(true);
    }
    if (!forks) {
        pid_t child = fork();
        if (child == 0) {
            screens_take(false);
            process_end(true);
        }
        if (!child_succeeded(child)) {
            process_end(false);
        }
    }
    story.end_count++;
}

static void lines_play(bool forks)
{
    char *copy = strdup(story.text);
    WP_ASSERT(copy);
    char *rest = copy;
    for (char *line; rest[0] && !sim_breach_text()[0] && (line = strsep(&rest, "\n"));) {
        story.line_number++;
        if (!line[0] || line[0] == '#' || begins_with(line, KNOWN_FAULT) ||
            begins_with(line, KNOWN_WHEN_CUT)) {
            sim_transcript_line(line);
        } else if (!begins_with(line, SIM_OUTPUT_PREFIX)) {
            if (options.is_quick && sim_step_wait_us(line) > LONG_WAIT_US && story.end_count + 1 < ENDS_MAX) {
                long_wait_reach(forks);
            }
            /* The set-up ends with the first line that has a time. */
            story.forks = story.forks || (forks && !story.cut[0] && line[0] >= '0' && line[0] <= '9');
            sim_step_run(line);
        }
        if (!rest) {
            break;
        }
    }
    story.forks = false;
    free(copy);
}

/* Plays the story in this process, and ends it. */
[[noreturn]] static void play(bool forks)
{
    sim_world_init(options.seed);
    sim_wires_steady = true;
    sim_use_init();
    sim_phone_hooks.packet = on_packet;
    sim_hospital_start(1, 1, options.level);
    lines_play(forks);
    char *transcript = sim_transcript_text(0, NULL);
    screens_take(forks);
    if (forks || strcmp(transcript, story.text) == 0) {
        process_end(true);
    }
    if (options.rewrites) {
        printf("%s: rewritten\n", story.path);
        process_end(file_write(transcript));
    }
    printf("%s: ", story.path);
    difference_print(story.text, transcript);
    process_end(false);
}

static bool play_apart(bool forks)
{
    (void)fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        play(forks);
    }
    return child_succeeded(child);
}

static bool cuts_check(void)
{
    shared->packets = shared->cuts = shared->differing_cuts = shared->breached_cuts = 0;
    if (!play_apart(true) || shared->breached_cuts > 0) {
        return false;
    }
    printf("%s: %llu cuts, %llu with other screens\n", story.path, (unsigned long long)shared->cuts,
        (unsigned long long)shared->differing_cuts);
    if (shared->cuts == 0) {
        printf("%s: cuts begin at the first line that has a time, and no line has one\n", story.path);
        return false;
    }
    if (story.may_differ && shared->differing_cuts == 0) {
        printf("%s: no cut shows its known fault any more, so remove that line\n", story.path);
    }
    return story.may_differ == (shared->differing_cuts > 0);
}

static bool story_check(const char *path, unsigned *known_faults)
{
    FILE *file = fopen(path, "r");
    size_t size = file ? fread(story.text, 1, sizeof story.text, file) : 0;
    if (!file || fclose(file) != 0 || size == 0 || size == sizeof story.text) {
        printf("%s: cannot be read, is empty, or has %u bytes or more\n", path, STORY_SIZE_MAX);
        return false;
    }
    size_t kept = 0;
    for (size_t i = 0; i < size; i++) { /* An editor may have saved it with CR LF. */
        if (story.text[i] != '\r') {
            story.text[kept++] = story.text[i];
        }
    }
    story.text[kept] = '\0';
    story.path = path;
    story.may_differ = strstr(story.text, "\n" KNOWN_WHEN_CUT) != NULL;
    *known_faults += story.may_differ || strstr(story.text, "\n" KNOWN_FAULT) != NULL;
    return play_apart(false) && (!options.cuts || cuts_check());
}

static const char usage[] =
    "usage: wardpost-sim story [--rewrite] [--cuts] [--quick] [--sample] [--seed N] [--level N] [--counts] [--trace] [--log] FILE...\n"
    "\n"
    "Plays each story on real phones, and fails if its output differs from that in the file.\n"
    "  --rewrite   write the output into the file\n"
    "  --cuts      also play it with the connection cut after each packet in turn\n"
    "  --quick     with --cuts: compare the screens before the next wait of over 20 minutes, and end there\n"
    "  --sample    with --cuts: cut only after every 15th packet\n"
    "  --seed N    for keys and small delays, on which no story may depend (1)\n"
    "  --level N   the cluster's feature level (the highest)\n"
    "  --counts    print how often each check applied and each known hazard occurred\n"
    "  --trace     print every event; --log: also the programs' log lines and the devices' replies\n"
    "\n"
    "A line may begin with a time, HH:MM or HH:MM:SS, and has one of these patterns:\n";

static bool option_take(int choice)
{
    switch (choice) {
    case 'r':
        return options.rewrites = true;
    case 'c':
        return options.cuts = true;
    case 'q':
        return options.is_quick = true;
    case 'p':
        return options.samples = true;
    case 'n':
        return options.counts = true;
    case 'v':
        return sim_trace_on = true;
    case 'l':
        return sim_log_on = true;
    case 's':
        options.seed = strtoull(optarg, NULL, 10);
        return true;
    case 'e':
        options.level = (uint32_t)strtoul(optarg, NULL, 10);
        return options.level >= WP_FEATURE_LEVEL_FLOOR && options.level <= WP_FEATURE_LEVEL_MAX;
    default:
        return false;
    }
}

int sim_story_main(int argc, char **argv)
{
    static const struct option rows[] = {{"rewrite", 0, 0, 'r'}, {"cuts", 0, 0, 'c'}, {"seed", 1, 0, 's'},
        {"quick", 0, 0, 'q'}, {"sample", 0, 0, 'p'}, {"level", 1, 0, 'e'}, {"counts", 0, 0, 'n'},
        {"trace", 0, 0, 'v'}, {"log", 0, 0, 'l'}, {"help", 0, 0, 'h'}, {0}};
    int choice;
    do {
        choice = getopt_long(argc, argv, "", rows, NULL);
    } while (option_take(choice));
    if (choice != -1 || optind == argc) {
        FILE *out = choice == 'h' ? stdout : stderr;
        (void)fputs(usage, out);
        sim_step_patterns_print(out);
        return choice == 'h' ? 0 : 64;
    }
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    WP_ASSERT(shared != MAP_FAILED);
    unsigned failures = 0;
    unsigned known_faults = 0;
    for (int i = optind; i < argc; i++) {
        failures += !story_check(argv[i], &known_faults);
    }
    if (options.counts) {
        sim_counters_print(stdout);
    }
    printf("%d stories, %u with a known fault, %u failed\n", argc - optind, known_faults, failures);
    return failures > 0;
}
