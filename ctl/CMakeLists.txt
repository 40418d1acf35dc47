wp_program(wardpostctl SOURCES main.c verbs.c output.c access.c directory.c integration.c list.c team.c status.c cluster.c nodes.c policy.c shards.c audit.c audit_show.c audit_heads.c goal.c
  playground.c router_add.c work.c lifecycle.c processors.c layout.c settings.c ports.c
  certificate.c file.c keygen.c authority.c way.c ca.c enrol.c qr.c lock.c wipe.c
  LINK wp_operator wp_proto wp_secure dep_qrencode dep_openssl dep_zmq dep_sodium)
