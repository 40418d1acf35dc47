cmake_minimum_required(VERSION 4.4)
project(wardpost VERSION 0.7.0 LANGUAGES C)

# Clang builds only the fuzz targets.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_C_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Wardpost needs GCC 16 or later, but ${CMAKE_C_COMPILER} is ${CMAKE_C_COMPILER_VERSION}.")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON) # _GNU_SOURCE interfaces of glibc (memfd, accept4, O_TMPFILE)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON) # tools/cycles.py reads it

include(tools/cmake/options.cmake)
include(tools/cmake/dependencies.cmake)
include(tools/cmake/wardpost.cmake)
enable_testing()

# In the order of the layers: a folder may link only folders above it (tools/layers.py checks includes).
set(WP_FOLDERS base proto storage cluster node router gateway client bridge ctl bench tools deploy tests)
foreach(folder IN LISTS WP_FOLDERS)
  if(EXISTS ${CMAKE_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()

add_test(NAME layers COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_SOURCE_DIR}/tools/layers.py ${CMAKE_SOURCE_DIR})
if(CMAKE_BUILD_TYPE STREQUAL "Release") # instrumented builds export names of their own
  add_test(NAME layers_calls COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_SOURCE_DIR}/tools/layers.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
  add_test(NAME cycles COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/cycles.py ${CMAKE_BINARY_DIR})
  foreach(tool layers cycles levels)
    add_test(NAME test_${tool} COMMAND ${Python3_EXECUTABLE} -B -m pytest -q -p no:cacheprovider
      ${CMAKE_SOURCE_DIR}/tests/tools/test_${tool}.py WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}/tools) # so that it can import the tool
  endforeach()
endif()
