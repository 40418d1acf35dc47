# A trial on a laptop (docs/operator/container.md). Load the image, run `docker compose up`, and open the two links.
name: wardpost
services:
  demo:
    image: localhost/wardpost:latest
    pull_policy: never
    platform: linux/amd64
    # The demo uses plain HTTP, so keep 127.0.0.1. The links name these port numbers.
    ports:
      - "127.0.0.1:8202:8202" # MQTT over WebSocket
      - "127.0.0.1:8205:8205" # The web app
      - "127.0.0.1:8361:8361" # The bridge
    volumes:
      - data:/var/lib/wardpost
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    stop_grace_period: 1m
volumes:
  data:
