wp_library(wp_cluster SOURCES raft/*.c PUBLIC wp_base wp_proto wp_storage LINK dep_raft)
wp_library(wp_meta SOURCES meta/*.c PUBLIC wp_base wp_alloc wp_proto wp_cluster LINK dep_sodium)
