# Functions for tests/*.cmake. Tests link the product's own objects. A source is compiled a second time only if it names a
# definition that a test changes.

# The tests that must find seeded bugs exist only in builds without instrumentation.
if(WP_ASAN OR WP_TSAN OR WP_COVERAGE)
  set(WP_BUG_TESTS OFF)
else()
  set(WP_BUG_TESTS ON)
endif()

# Test code is never optimized at link time, and most test cases are not optimized at all. Both libraries must follow
# wp_flags in a link list.
add_library(wp_test_flags INTERFACE)
target_compile_options(wp_test_flags INTERFACE -fno-lto)
# Linking 400 programs is most of a build whose objects are cached. A mold that forks would still hold a program open when it is run.
# A program with the property WP_ORDERED_LINK keeps the default linker, which takes a name from the next archive that has it.
find_program(WP_MOLD ld.mold)
if(WP_MOLD)
  target_link_options(wp_test_flags INTERFACE "$<$<NOT:$<BOOL:$<TARGET_PROPERTY:WP_ORDERED_LINK>>>:-fuse-ld=mold;LINKER:--no-fork>")
endif()
add_library(wp_case_flags INTERFACE)
target_compile_options(wp_case_flags INTERFACE -O0 $<$<C_COMPILER_ID:GNU>:-fno-hardened>)

# wp_area(AREA): includes tests/AREA.cmake, adds its targets to check_AREA and labels its tests.
function(wp_area area)
  add_custom_target(check_${area})
  get_directory_property(old_targets BUILDSYSTEM_TARGETS)
  get_directory_property(old_tests TESTS)
  include(${area}.cmake)
  get_directory_property(targets BUILDSYSTEM_TARGETS)
  get_directory_property(tests TESTS)
  list(REMOVE_ITEM targets ${old_targets})
  list(REMOVE_ITEM tests ${old_tests})
  add_dependencies(check_${area} ${targets})
  set_property(TEST ${tests} APPEND PROPERTY LABELS ${area})
endfunction()

# wp_test_library(NAME SOURCES ... LINK ...): fixtures that several programs share.
function(wp_test_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  wp_sources(sources ${ARG_SOURCES})
  add_library(${name} STATIC EXCLUDE_FROM_ALL ${sources})
  target_link_libraries(${name} PUBLIC wp_flags wp_test_flags ${ARG_LINK})
endfunction()

# wp_test_program(NAME SOURCES ... LINK ...): an executable in build/<preset>/tests.
function(wp_test_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  wp_sources(sources ${ARG_SOURCES})
  add_executable(${name} ${sources})
  target_link_libraries(${name} PRIVATE wp_flags wp_test_flags ${ARG_LINK})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endfunction()

# wp_preload_library(NAME SOURCE...): a library for LD_PRELOAD. It has no sanitizers in any preset, because it is loaded first.
function(wp_preload_library name)
  add_library(${name} MODULE ${ARGN})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
  target_compile_definitions(${name} PRIVATE _GNU_SOURCE)
  target_compile_options(${name} PRIVATE -O2 -g -U_FORTIFY_SOURCE -Wall -Wextra -Werror)
  target_link_libraries(${name} PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
  set_target_properties(${name} PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endfunction()

# wp_test(NAME COMMAND ... [TIMEOUT SECONDS] [ENV NAME=VALUE...]): registers a test with ctest. Simulations and searches use no
# real clock, so they get the label `compute`. tools/test runs those on idle CPU time, where they may wait long for their turn.
function(wp_test name)
  cmake_parse_arguments(ARG "" "TIMEOUT" "COMMAND;ENV" TIMEOUT 300 ${ARGN})
  add_test(NAME ${name} COMMAND ${ARG_COMMAND} WORKING_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  set_tests_properties(${name} PROPERTIES LABELS unit TIMEOUT ${ARG_TIMEOUT} ENVIRONMENT "${ARG_ENV}")
  list(GET ARG_COMMAND 0 program)
  if(program MATCHES "^(wardpost-(sim|explore|explore-rules)|test_.*_(model|sim|schedules))(_bugs)?$")
    set_tests_properties(${name} PROPERTIES LABELS "unit;compute" TIMEOUT 3600)
  endif()
endfunction()

# wp_unit_tests(LIBRARY...): makes each unit/AREA/test_*.c of the current area a cmocka test that links these libraries. The
# folder's other sources, and those with a header of their own, are fixtures. They form one archive, so the names that they
# export must be unique in the folder.
function(wp_unit_tests)
  wp_sources(sources unit/${area}/*.c)
  set(tests "")
  set(fixtures "")
  foreach(source IN LISTS sources)
    cmake_path(REPLACE_EXTENSION source .h OUTPUT_VARIABLE header)
    if(source MATCHES "/test_[^/]*$" AND NOT EXISTS ${header})
      list(APPEND tests ${source})
    else()
      list(APPEND fixtures ${source})
    endif()
  endforeach()
  set(libraries ${ARGN} dep_cmocka)
  if(fixtures)
    wp_test_library(wp_fixtures_${area} SOURCES ${fixtures} LINK ${libraries})
    set(libraries wp_fixtures_${area})
  endif()
  foreach(source IN LISTS tests)
    cmake_path(GET source STEM name)
    set(flags wp_case_flags)
    if(name MATCHES "_(model|sim|schedules)$") # long random runs: optimizing saves more time than it costs
      set(flags "")
    endif()
    wp_test_program(${name} SOURCES ${source} LINK ${flags} wp_support_test ${libraries})
    wp_test(${name} COMMAND ${name})
  endforeach()
endfunction()

# wp_wrap(PROGRAM FUNCTION...): calls of each function go to the program's __wrap_FUNCTION.
function(wp_wrap program)
  list(TRANSFORM ARGN PREPEND -Wl,--wrap=)
  target_link_options(${program} PRIVATE ${ARGN})
endfunction()

# wp_parts_library(NAME PROGRAM): the objects of a program, except its main(), as a library.
function(wp_parts_library name program)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  add_library(${name} STATIC EXCLUDE_FROM_ALL "$<FILTER:$<TARGET_OBJECTS:${program}>,EXCLUDE,/main\\.c\\.o$>")
  set_target_properties(${name} PROPERTIES LINKER_LANGUAGE C)
  target_link_libraries(${name} PUBLIC ${libraries})
endfunction()

# wp_sources_naming(VARIABLE REGEX LIBRARY...): the sources of these libraries whose own text matches. Headers are not searched,
# and the search runs when CMake configures.
function(wp_sources_naming variable regex)
  set(found "")
  foreach(library IN LISTS ARGN)
    get_target_property(sources ${library} SOURCES)
    foreach(source IN LISTS sources)
      file(STRINGS ${source} lines REGEX "${regex}" LIMIT_COUNT 1)
      if(NOT lines STREQUAL "")
        list(APPEND found ${source})
      endif()
    endforeach()
  endforeach()
  set(${variable} ${found} PARENT_SCOPE)
endfunction()

# Seeded bugs. In the product WP_BUG is the constant 0. Code that links wp_bug reads a variable instead, which support/bug.c
# sets from WP_BUG in the environment.
wp_test_library(wp_bug SOURCES support/bug.c)
target_compile_options(wp_bug INTERFACE -UWP_BUG -DWP_BUG=wp_bug "SHELL:-include ${CMAKE_CURRENT_SOURCE_DIR}/support/bug.h")

# wp_bug_names: the names in the table of base/bug.h.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/base/bug.h)
file(READ ${CMAKE_SOURCE_DIR}/base/bug.h wp_bug_names)
string(REGEX MATCHALL " X\\([A-Z0-9_]+," wp_bug_names "${wp_bug_names}")
list(TRANSFORM wp_bug_names REPLACE " X\\((.*)," "\\1")

# wp_bugs_library(LIBRARY): LIBRARY_bugs, the sources of LIBRARY that name WP_BUG, with the bug chosen at run time. A program that
# links these objects does not take the correct ones from the archive.
function(wp_bugs_library library)
  wp_sources_naming(sources WP_BUG ${library})
  get_target_property(libraries ${library} LINK_LIBRARIES)
  add_library(${library}_bugs OBJECT EXCLUDE_FROM_ALL ${sources})
  target_link_libraries(${library}_bugs PRIVATE wp_flags wp_test_flags wp_bug ${library} ${libraries})
endfunction()

# wp_with_bugs(PROGRAM LIBRARY...): PROGRAM_bugs, the same objects linked with the seeded bugs of these libraries.
function(wp_with_bugs program)
  if(WP_BUG_TESTS)
    get_target_property(libraries ${program} LINK_LIBRARIES)
    list(TRANSFORM ARGN APPEND _bugs)
    wp_test_program(${program}_bugs SOURCES $<TARGET_OBJECTS:${program}> LINK ${ARGN} ${libraries})
    target_link_options(${program}_bugs PRIVATE $<TARGET_PROPERTY:${program},LINK_OPTIONS>)
  endif()
endfunction()

# wp_bug_test(NAME BUG [PASSES] COMMAND ... [TIMEOUT SECONDS] [ENV ...]): a test that must fail with the seeded bug of that name, or
# with NONE if the command has a fault built in. PASSES: the command itself checks that the bug is found.
function(wp_bug_test name bug)
  if(NOT bug IN_LIST wp_bug_names AND NOT bug STREQUAL "NONE")
    message(FATAL_ERROR "${name}: base/bug.h has no seeded bug named ${bug}")
  endif()
  set_property(GLOBAL APPEND PROPERTY wp_tested_bugs ${bug})
  if(WP_BUG_TESTS)
    cmake_parse_arguments(ARG "PASSES" "" "" ${ARGN})
    wp_test(${name} ${ARG_UNPARSED_ARGUMENTS} ENV WP_BUG=${bug})
    set_property(TEST ${name} APPEND PROPERTY LABELS bug)
    if(NOT ARG_PASSES)
      set_tests_properties(${name} PROPERTIES WILL_FAIL TRUE)
    endif()
  endif()
endfunction()

# wp_bug_tests_check(): fails unless each seeded bug has been named by wp_bug_test.
function(wp_bug_tests_check)
  get_property(tested GLOBAL PROPERTY wp_tested_bugs)
  list(REMOVE_ITEM wp_bug_names ${tested})
  if(wp_bug_names)
    message(FATAL_ERROR "No test must find these seeded bugs: ${wp_bug_names}. Call wp_bug_test in tests/AREA.cmake.")
  endif()
endfunction()

# wp_fuzz(NAME [SOURCES ...] LINK ...): the fuzz target fuzz/fuzz_NAME.c with the corpus fuzz/corpus/NAME. Every build replays
# the corpus as a test; the fuzz preset links libFuzzer instead, for tools/fuzz.
wp_test_library(wp_fuzz_replay SOURCES fuzz/replay.c)
add_custom_target(fuzz_targets)
function(wp_fuzz name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/${name})
  set(name fuzz_${name})
  wp_test_program(${name} SOURCES fuzz/${name}.c ${ARG_SOURCES} LINK ${ARG_LINK})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
  add_dependencies(fuzz_targets ${name})
  if(WP_FUZZ)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    file(WRITE ${CMAKE_BINARY_DIR}/fuzz/${name}.corpus "${corpus}\n")
  else()
    target_link_libraries(${name} PRIVATE wp_fuzz_replay)
    wp_test(${name} COMMAND ${name} ${corpus})
    set_property(TEST ${name} APPEND PROPERTY LABELS fuzz)
  endif()
endfunction()
