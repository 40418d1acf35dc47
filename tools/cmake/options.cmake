# Build switches. Presets set them; nothing else should.
option(WP_WERROR "Treat warnings as errors" OFF)
option(WP_ASAN "AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(WP_TSAN "ThreadSanitizer" OFF)
option(WP_COVERAGE "gcov instrumentation" OFF)
option(WP_LTO "Link-time optimization and full debug information, for packages and benchmarks" OFF)
set(WP_OPTIMIZATION -O2 CACHE STRING "The optimization level of a Release build")
option(WP_FUZZ "Build libFuzzer targets with fresh-fuzzing support (clang only)" OFF)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()

add_library(wp_flags INTERFACE)
target_include_directories(wp_flags INTERFACE ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
target_compile_definitions(wp_flags INTERFACE _GNU_SOURCE WP_BUG=0 WP_VERSION="${PROJECT_VERSION}")
target_compile_options(wp_flags INTERFACE
  -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith -Wundef -Wvla
  -Wwrite-strings -Wcast-qual -Wformat=2 -pipe -fno-common -fno-omit-frame-pointer)
# From GCC 15, an initializer would otherwise leave padding, and the rest of a union, undefined.
target_compile_options(wp_flags INTERFACE $<$<C_COMPILER_ID:GNU>:-fzero-init-padding-bits=all>)

# With ccache, every clone on a machine shares its objects, so they must not name the clone. Start a debugger in the root.
# In its depend mode, a miss does not run the preprocessor a second time.
find_program(WP_CCACHE ccache)
if(WP_CCACHE AND NOT CMAKE_C_COMPILER_LAUNCHER AND NOT WP_COVERAGE)
  set(CMAKE_C_COMPILER_LAUNCHER env CCACHE_DEPEND=1 CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} ${WP_CCACHE})
  add_compile_options(-fdebug-prefix-map=${CMAKE_SOURCE_DIR}=.)
endif()
if(WP_WERROR)
  target_compile_options(wp_flags INTERFACE -Werror)
endif()
if(WP_ASAN)
  target_compile_options(wp_flags INTERFACE -fsanitize=address,undefined -fno-sanitize-recover=undefined)
  target_link_options(wp_flags INTERFACE -fsanitize=address,undefined)
endif()
if(WP_TSAN)
  target_compile_options(wp_flags INTERFACE -fsanitize=thread)
  target_link_options(wp_flags INTERFACE -fsanitize=thread)
endif()
if(WP_FUZZ)
  target_compile_options(wp_flags INTERFACE -fsanitize=fuzzer-no-link)
  target_compile_definitions(wp_flags INTERFACE WP_FUZZ=1)
endif()
if(WP_COVERAGE)
  target_compile_options(wp_flags INTERFACE --coverage -O0)
  target_link_options(wp_flags INTERFACE --coverage -Wl,--wrap=_exit)
  target_sources(wp_flags INTERFACE ${CMAKE_SOURCE_DIR}/tools/cmake/coverage_exit.c)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release" OR CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  # Line numbers are all that a backtrace or a sanitizer's report needs, and full debug information is slow to write.
  target_compile_options(wp_flags INTERFACE -fPIE -g1)
  if(WP_ASAN OR WP_TSAN) # Hardening would hide faults from the sanitizers.
    target_compile_options(wp_flags INTERFACE -O1 -U_FORTIFY_SOURCE)
  else()
    target_compile_options(wp_flags INTERFACE ${WP_OPTIMIZATION} -fhardened)
  endif()
  if(WP_OPTIMIZATION STREQUAL "-Og") # GCC then refuses xxHash's forced inlining through function pointers.
    target_compile_definitions(wp_flags INTERFACE XXH_NO_INLINE_HINTS=1)
  endif()
  target_link_options(wp_flags INTERFACE -pie -Wl,-z,relro,-z,now)
endif()

# Objects hold machine code and what the linker needs to make it anew. Only programs with the property WP_WHOLE have that done: it takes
# seconds for each, and tests replace functions with --wrap, which does not reach a call that was inlined.
if(WP_LTO AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
  target_compile_options(wp_flags INTERFACE -g2 -flto -ffat-lto-objects -fno-plt)
  target_link_options(wp_flags INTERFACE $<IF:$<BOOL:$<TARGET_PROPERTY:WP_WHOLE>>,-flto=auto,-fno-lto>)
endif()
