wp_library(wp_client SOURCES mqtt/*.c PUBLIC wp_base wp_proto dep_uv LINK wp_mqtt wp_secure wp_x509 dep_openssl dep_jansson dep_sodium)
wp_library(wp_core SOURCES core/*.c core/*/*.c core/*/*/*.c PUBLIC wp_base wp_proto wp_secure dep_jansson LINK dep_sodium dep_sqlite)
wp_library(wp_device SOURCES device/*.c PUBLIC wp_core wp_client LINK dep_sodium)
wp_library(wp_agent SOURCES agent/*.c PUBLIC wp_device dep_uv LINK dep_sodium)
add_subdirectory(lib)

# All of the command line but main() is a library, for tests.
wp_sources(cli cli/*.c)
list(FILTER cli EXCLUDE REGEX "/main\\.c$")
wp_library(wp_person SOURCES ${cli} PUBLIC wp_agent wp_client wp_mqtt wp_proto dep_sodium dep_jansson dep_ncurses)
wp_program(wardpost SOURCES cli/main.c LINK wp_person)
