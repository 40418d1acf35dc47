# The operator's access: the playground file and the admin socket. Shared by wardpostctl and wardpost-bench.
wp_library(wp_operator SOURCES api/*.c PUBLIC wp_base dep_jansson LINK dep_curl)
wp_program(wardpostctl SOURCES main.c io/*.c csv/*.c access/*.c pki/*.c cluster/*.c backup/*.c setup/*.c support/*.c playground/*.c recovery/*.c
  schedule/*.c ring/*.c import/*.c directory/*.c verbs/*.c cli/*.c console/*.c
  LINK wp_operator wp_node wp_proto wp_secure wp_backup wp_report wp_x509 dep_microhttpd dep_qrencode dep_csv dep_ldap dep_ical dep_icu dep_curl dep_openssl dep_zmq dep_czmq dep_sodium)
