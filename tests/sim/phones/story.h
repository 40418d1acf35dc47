/* `wardpost-sim story`: plays story files, and compares what people see and hear with what stands in them
 * (README.md). */
#ifndef WP_SIM_PHONES_STORY_H
#define WP_SIM_PHONES_STORY_H

/* Returns the exit status. `argv[0]` is "story". */
int sim_story_main(int argc, char **argv);

#endif
