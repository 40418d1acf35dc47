wp_library(wp_base SOURCES *.c PUBLIC dep_xxhash Threads::Threads)

# For alloc.h. Link-time optimization does not see the calls that --wrap creates, so alloc.c is left out of it.
add_library(wp_alloc INTERFACE)
target_link_libraries(wp_alloc INTERFACE wp_base)
target_link_options(wp_alloc INTERFACE -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strdup,--undefined=__wrap_malloc)
set_source_files_properties(alloc.c PROPERTIES COMPILE_OPTIONS -fno-lto)
