wp_unit_test(test_ctl_ports SOURCES unit/ctl/test_ctl_ports.c ${PROJECT_SOURCE_DIR}/ctl/playground/ports.c LINK wp_base dep_sodium)
