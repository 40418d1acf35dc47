wp_program(wardpost-bench WHOLE SOURCES main.c arguments.c arguments_target.c prepare.c phases.c load.c clients.c tally.c population.c dialect_wardpost.c dialect_mqtt.c process.c figures.c report.c
  report_json.c hgrm.c page.c series.c laps.c beside.c witness.c faults.c cut.c null_server.c
  LINK wp_check wp_client wp_operator wp_proto dep_uv dep_sodium dep_jansson m)
set_source_files_properties(page.c PROPERTIES
  COMPILE_DEFINITIONS "WP_PAGE_TEMPLATE=\"${CMAKE_CURRENT_SOURCE_DIR}/page.html\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/page.html)
