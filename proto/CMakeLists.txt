set(schemas envelope intake audit device page direct push fabric command record meta home trace ring report)
set(generated "")
foreach(schema IN LISTS schemas)
  list(APPEND generated ${CMAKE_BINARY_DIR}/proto/${schema}.pb-c.c)
endforeach()
list(TRANSFORM schemas APPEND .proto OUTPUT_VARIABLE schema_files)
list(TRANSFORM schema_files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
string(REPLACE ".pb-c.c" ".pb-c.h" generated_headers "${generated}")
add_custom_command(
  OUTPUT ${generated} ${generated_headers}
  COMMAND ${PROTOC_C} --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --c_out=${CMAKE_BINARY_DIR}/proto ${schema_files}
  DEPENDS ${schema_files}
  COMMENT "Generating protobuf-c code")
# protoc-c writes `#include "envelope.pb-c.h"`, so the generated folder itself is on the path.
add_library(wp_schema STATIC ${generated} ${generated_headers})
target_include_directories(wp_schema SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/proto ${CMAKE_BINARY_DIR})
target_link_libraries(wp_schema PUBLIC dep_protobuf_c)
set_target_properties(wp_schema PROPERTIES POSITION_INDEPENDENT_CODE ON)
if(WP_ASAN OR WP_FUZZ)
  target_link_libraries(wp_schema PRIVATE wp_flags)
  target_compile_options(wp_schema PRIVATE -w)
endif()

wp_library(wp_proto SOURCES *.c page/*.c PUBLIC wp_base wp_schema LINK dep_sodium)
wp_library(wp_mqtt SOURCES mqtt/*.c PUBLIC wp_base)
wp_library(wp_secure SOURCES crypto/*.c PUBLIC wp_base wp_proto LINK dep_sodium)
wp_library(wp_backup SOURCES backup/*.c PUBLIC wp_base LINK dep_sodium)
wp_library(wp_report SOURCES report/*.c PUBLIC wp_proto dep_jansson LINK dep_sodium)
wp_library(wp_x509 SOURCES x509/*.c PUBLIC wp_base dep_openssl)
