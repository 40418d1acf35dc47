# The replicated state machine of a shard: no socket, no RocksDB, no Raft.
wp_library(wp_machine SOURCES page/*.c state/*.c state/*/*.c
  PUBLIC wp_base wp_alloc wp_proto LINK dep_sodium wp_storage)

# Delivery: soft state beside the machine (no socket, no clock).
wp_library(wp_dispatch SOURCES delivery/*.c PUBLIC wp_machine)

# The rest of the router: reactors, the operator's requests, the program.
wp_library(wp_router SOURCES reactor/*.c reactor/messages/*.c reactor/devices/*.c reactor/replicas/*.c admin/*.c
  journal/*.c report/*.c recovery/*.c identity.c data_directory.c memory.c
  PUBLIC wp_machine wp_dispatch wp_meta wp_cluster wp_storage wp_node wp_secure wp_backup wp_report dep_uv LINK dep_sodium dep_jansson)
wp_program(wardpost-router WHOLE SOURCES main.c LINK wp_router dep_sodium)
