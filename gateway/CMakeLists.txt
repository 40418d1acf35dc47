# The machines: no I/O, no clock, tested on their own.
wp_library(wp_gateway_core SOURCES refusal.c rules.c topic.c positions.c holdback.c penalty.c lease.c leader_time.c places.c
  submits.c submits_order.c submits_seal.c sealing.c copies.c asks.c session.c session_connect.c session_publish.c session_subscribe.c session_deliver.c session_ask.c sealed.c
  PUBLIC wp_proto wp_mqtt wp_secure LINK dep_sodium)
# What brings them together with routers and devices.
wp_library(wp_gateway SOURCES routing.c routers.c gateway.c client.c team.c attach.c acks.c deliver.c question.c
  edge/edge.c edge/admission.c edge/connection.c edge/tls.c edge/upgrade.c edge/websocket.c edge/writers.c
  PUBLIC wp_gateway_core wp_node dep_uv LINK dep_openssl dep_wslay dep_sodium)
wp_program(wardpost-gateway WHOLE SOURCES main.c LINK wp_gateway wp_node dep_jansson dep_sodium dep_uv)
