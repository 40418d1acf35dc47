# The one shared library: what other programs link. It is made from sources of its own and a few below it, with nothing visible but
# wardpost.h.
add_library(wardpost_shared SHARED wardpost.c ${CMAKE_SOURCE_DIR}/client/agent/talk.c ${CMAKE_SOURCE_DIR}/base/buffer.c
  ${CMAKE_SOURCE_DIR}/base/clock.c ${CMAKE_SOURCE_DIR}/base/error.c ${CMAKE_SOURCE_DIR}/base/assert.c)
set_target_properties(wardpost_shared PROPERTIES OUTPUT_NAME wardpost VERSION ${PROJECT_VERSION} SOVERSION 0
  C_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
target_include_directories(wardpost_shared PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_definitions(wardpost_shared PRIVATE _GNU_SOURCE WP_BUG=0)
target_compile_options(wardpost_shared PRIVATE -Wall -Wextra -Werror -O2 -g $<$<C_COMPILER_ID:GNU>:-fhardened>)
target_link_options(wardpost_shared PRIVATE -Wl,-z,relro,-z,now -Wl,--no-undefined)
target_link_libraries(wardpost_shared PRIVATE dep_jansson)

install(TARGETS wardpost_shared LIBRARY DESTINATION lib)
install(FILES wardpost.h DESTINATION include)
install(CODE "
  set(WP_PC_VERSION ${PROJECT_VERSION})
  configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/wardpost.pc.in\"
    \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/pkgconfig/wardpost.pc\" @ONLY NO_SOURCE_PERMISSIONS)")
install(FILES example.c DESTINATION share/doc/wardpost/examples)
