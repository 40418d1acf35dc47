# wp_sources(VARIABLE SOURCE...): the sources with full paths. `folder/*.c` stands for every source of that folder, so
# a new file needs no line in CMake.
function(wp_sources variable)
  set(found "")
  foreach(source IN LISTS ARGN)
    if(NOT source MATCHES "^\\$<") # a generator expression
      cmake_path(ABSOLUTE_PATH source)
    endif()
    if(source MATCHES "\\*")
      file(GLOB source CONFIGURE_DEPENDS ${source})
    endif()
    list(APPEND found ${source})
  endforeach()
  set(${variable} ${found} PARENT_SCOPE)
endfunction()

# wp_library(NAME SOURCES ... LINK ...): a static library.
function(wp_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK;PUBLIC" ${ARGN})
  wp_sources(sources ${ARG_SOURCES})
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC wp_flags ${ARG_PUBLIC} PRIVATE ${ARG_LINK})
endfunction()

# wp_program(NAME [WHOLE] SOURCES ... LINK ...): an executable in build/<preset>/bin. WHOLE: optimized at link time (options.cmake).
function(wp_program name)
  cmake_parse_arguments(ARG "WHOLE" "" "SOURCES;LINK" ${ARGN})
  wp_sources(sources ${ARG_SOURCES})
  add_executable(${name} ${sources})
  target_link_libraries(${name} PRIVATE wp_flags ${ARG_LINK})
  set_target_properties(${name} PROPERTIES WP_WHOLE ${ARG_WHOLE})
endfunction()
