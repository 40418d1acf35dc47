wp_library(wp_base SOURCES *.c PUBLIC dep_xxhash Threads::Threads)
