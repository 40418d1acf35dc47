# Script mode: writes the current commit into the C source OUTPUT, which keeps its time stamp while the commit is the same.
cmake_minimum_required(VERSION 3.25)
execute_process(COMMAND git rev-parse --short HEAD OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "const char wp_sim_commit[] = \"@commit@\";\n" @ONLY)
