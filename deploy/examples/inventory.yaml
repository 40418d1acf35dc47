# The input of `wardpostctl cluster init`. docs/operator/install.md explains it, and docs/reference/configuration.md lists every key.
public_name: ward.example
machines:
  - {name: router-1, role: router, address: r1.ward.example}
  - {name: router-2, role: router, address: r2.ward.example}
  - {name: router-3, role: router, address: r3.ward.example}
  - {name: gateway-1, role: gateway, address: 10.20.0.11}
  - {name: gateway-2, role: gateway, address: 10.20.0.12}
last_resort: switchboard
tls: {certificate: ward.pem, key: ward.key}
load_balancers: 10.20.0.20
manage_haproxy: true
monitoring: true
alertmanager: 10.20.0.40:9093
