wp_program(wp-config-doc SOURCES doc_config.c LINK wp_node dep_cyaml)
wp_program(wp-errors-doc SOURCES doc_errors.c LINK wp_base)
wp_program(wp-metrics-doc SOURCES doc_metrics.c LINK wp_base)
wp_program(wp-policies-doc SOURCES doc_policies.c LINK wp_proto)
