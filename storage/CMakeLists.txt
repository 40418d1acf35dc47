wp_library(wp_storage SOURCES *.c rocks/*.c PUBLIC wp_base LINK dep_rocksdb)
