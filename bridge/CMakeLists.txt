# The core and the adapters do no I/O, so tests and fuzzers link them alone.
wp_library(wp_bridge_core SOURCES core/*.c PUBLIC wp_base wp_proto wp_node dep_jansson LINK dep_sodium)
wp_library(wp_bridge_markup SOURCES markup/*.c PUBLIC wp_base LINK dep_gmime)
wp_library(wp_bridge_hl7 SOURCES hl7/*.c PUBLIC wp_bridge_core LINK wp_bridge_markup dep_gmime dep_sodium)
wp_library(wp_bridge_http SOURCES http/*.c PUBLIC wp_bridge_core)
wp_library(wp_bridge_wctp SOURCES wctp/*.c PUBLIC wp_bridge_core LINK dep_expat)
wp_library(wp_bridge_smtp SOURCES smtp/*.c PUBLIC wp_bridge_core wp_bridge_markup LINK dep_gmime dep_sodium)
wp_library(wp_bridge_adapters SOURCES adapters.c PUBLIC wp_bridge_hl7 wp_bridge_http wp_bridge_wctp wp_bridge_smtp)

wp_library(wp_bridge SOURCES cluster/*.c net/*.c
  PUBLIC wp_bridge_core wp_client wp_mqtt wp_tls dep_uv LINK wp_x509 dep_microhttpd dep_gnutls dep_curl dep_openssl dep_sodium)
wp_program(wardpost-bridge SOURCES main.c edges.c explain.c LINK wp_bridge wp_bridge_adapters wp_bridge_ring wp_x509 dep_gnutls dep_openssl dep_sodium)

wp_library(wp_call SOURCES call/order.c call/event.c call/notice.c PUBLIC wp_base wp_proto)
wp_library(wp_bridge_dispatcher SOURCES dispatch/*.c PUBLIC wp_base wp_proto)
wp_library(wp_bridge_ring SOURCES ring/*.c PUBLIC wp_bridge wp_bridge_dispatcher wp_call LINK wp_bridge_wctp dep_sodium)

# Only a bridge runs wardpost-call, so it is not in bin. Its recordings are beside it, in the build tree too.
set(call_folder ${CMAKE_BINARY_DIR}/lib/wardpost)
wp_program(wardpost-call SOURCES call/main.c call/media.c call/user_agent.c LINK wp_call dep_re)
set_target_properties(wardpost-call PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${call_folder})
add_custom_command(OUTPUT audio.done
  COMMAND ${CMAKE_SOURCE_DIR}/tools/build-audio ${call_folder}/audio
  COMMAND ${CMAKE_COMMAND} -E touch audio.done
  DEPENDS ${CMAKE_SOURCE_DIR}/tools/build-audio)
add_custom_target(call_audio DEPENDS audio.done)
add_dependencies(wardpost-call call_audio)
