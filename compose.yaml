# One durable server, which other containers reach as hexad:6379. See docs/start/containers.md.
#
#   docker compose up --detach --wait
#   docker compose exec hexad-0 hexad connect --show-password
name: hexad

services:
  hexad-0:
    build: .
    image: hexad
    command: [run]
    restart: unless-stopped
    # It hands over, and saves its data.
    stop_grace_period: 2m
    healthcheck:
      test: [CMD, wget, -Y, "off", -qO, /dev/null, "http://127.0.0.1:9121/health/synced"]
      interval: 5s
      start_period: 10m
    environment:
      HEXAD_NAME: hexad-0
      HEXAD_HOST_NAME: hexad
      HEXAD_NO_CLIENT_TLS: "yes"
    networks:
      default:
        aliases: [hexad]
    ports: ["127.0.0.1:6379:6379"]
    volumes: ["data-0:/data"]

volumes:
  data-0:
