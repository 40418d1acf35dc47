wp_library(wp_storage SOURCES *.c rocks/*.c sim/*.c PUBLIC wp_base LINK dep_rocksdb)
