wp_unit_test(test_ctl_ports SOURCES unit/test_ctl_ports.c ${PROJECT_SOURCE_DIR}/ctl/ports.c LINK wp_base dep_sodium)
