# wp_sources(VARIABLE SOURCE...): the sources with full paths. `folder/*.c` stands for every source of that folder, so
# a new file needs no line in CMake.
function(wp_sources variable)
  set(found "")
  foreach(source IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH source)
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

# wp_unit_test(NAME SOURCES ... LINK ...): a cmocka program, registered with ctest under the label "unit".
function(wp_unit_test name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE wp_flags ${ARG_LINK} dep_cmocka)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  add_test(NAME ${name} COMMAND ${name} WORKING_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  set_tests_properties(${name} PROPERTIES LABELS unit TIMEOUT 120)
endfunction()

# wp_fuzz(NAME CORPUS DIR SOURCES ... LINK ...): a fuzz target. Every build replays its corpus as a test through
# tests/fuzz/replay.c; the fuzz preset links libFuzzer instead, for fresh fuzzing.
function(wp_fuzz name)
  cmake_parse_arguments(ARG "" "CORPUS" "SOURCES;LINK" ${ARGN})
  if(WP_FUZZ)
    add_executable(${name} ${ARG_SOURCES})
    target_link_libraries(${name} PRIVATE wp_flags ${ARG_LINK})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    if(NOT TARGET fuzz_targets)
      add_custom_target(fuzz_targets)
    endif()
    add_dependencies(fuzz_targets ${name})
    file(WRITE ${CMAKE_BINARY_DIR}/fuzz/${name}.corpus "${CMAKE_SOURCE_DIR}/${ARG_CORPUS}\n") # for tools/fuzz
  else()
    add_executable(${name} ${ARG_SOURCES} ${CMAKE_SOURCE_DIR}/tests/fuzz/replay.c)
    target_link_libraries(${name} PRIVATE wp_flags ${ARG_LINK})
    add_test(NAME ${name} COMMAND ${name} ${CMAKE_SOURCE_DIR}/${ARG_CORPUS})
    set_tests_properties(${name} PROPERTIES LABELS "unit;fuzz" TIMEOUT 120)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
endfunction()
