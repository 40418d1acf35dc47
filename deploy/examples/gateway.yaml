# /etc/wardpost/gateway.yaml: example for one gateway. Gateways store no messages and are independent of each other.
# docs/reference/configuration.md lists every key and its default.
# Validate this file with `wardpost-gateway --check-config --config FILE`.

# This gateway's name. It must match its entry in fabric.allow on every router.
node: gateway-1
cluster_id: 5ca1ab1e0ddba11a
fabric_key_file: /etc/wardpost/gateway.key        # the secret file from wardpostctl keygen certificate

# Routers to contact at startup, beside the last known ones in the unit's state directory.
routers:
  - node: router-1
    endpoint: tcp://10.20.0.1:7401
    certificate: /etc/wardpost/peers/router-1.cert
  - node: router-2
    endpoint: tcp://10.20.0.2:7401
    certificate: /etc/wardpost/peers/router-2.cert
  - node: router-3
    endpoint: tcp://10.20.0.3:7401
    certificate: /etc/wardpost/peers/router-3.cert

# Devices connect over TLS. Listeners without TLS are allowed only on loopback.
listen:
  mqtts: 0.0.0.0:8883
  wss: 0.0.0.0:8443

tls:
  # The certificate chain and its private key. `systemctl reload wardpost-gateway` reloads both.
  certificate: /etc/wardpost/gateway-tls.pem
  key: /etc/wardpost/gateway-tls.key
  # To accept integrations that use client certificates, set this to the CA's clients.pem (docs/operator/integrations.md).
  # client_ca: /etc/wardpost/clients.pem
  # For interface engines that lack TLS 1.3.
  # version_min: 1.2

management:
  address: 127.0.0.1:7491
  socket: /run/wardpost-gateway/admin.sock

limits:
  connections_max: 20000
  # 0 means no limit. Keep it at 0 behind NAT or a load balancer, where many devices share one address.
  connections_per_address_max: 0
  publish_per_second_max: 50
