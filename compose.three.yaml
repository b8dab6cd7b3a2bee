# Three copies, of which one may fail. It continues with the data of compose.yaml. See docs/start/containers.md.
#
#   echo "JOIN_KEY=$(openssl rand -hex 20)" >>.env
#   docker compose --file compose.three.yaml up --detach --wait
name: hexad

x-machine: &machine
  image: hexad
  command: [run]
  restart: unless-stopped
  # It hands over, and saves its data.
  stop_grace_period: 2m
  healthcheck:
    test: [CMD, wget, -Y, "off", -qO, /dev/null, "http://127.0.0.1:9121/health/synced"]
    interval: 5s
    start_period: 10m
  secrets: [join-key]
  networks:
    default:
      aliases: [hexad]

x-options: &options
  HEXAD_PEERS: hexad-0,hexad-1,hexad-2
  HEXAD_SECRETS: /run/secrets
  HEXAD_HOST_NAME: hexad
  HEXAD_NO_CLIENT_TLS: "yes"
  # With this, "hexad status" says that all copies are on one computer.
  HEXAD_RUNS_ON: localhost

services:
  hexad-0:
    <<: *machine
    build: .
    environment: {<<: *options, HEXAD_NAME: hexad-0}
    ports: ["127.0.0.1:6379:6379"]
    volumes: ["data-0:/data"]
  hexad-1:
    <<: *machine
    pull_policy: never
    environment: {<<: *options, HEXAD_NAME: hexad-1}
    ports: ["127.0.0.1:6479:6379"]
    volumes: ["data-1:/data"]
  hexad-2:
    <<: *machine
    pull_policy: never
    environment: {<<: *options, HEXAD_NAME: hexad-2}
    ports: ["127.0.0.1:6579:6379"]
    volumes: ["data-2:/data"]

secrets:
  join-key:
    environment: JOIN_KEY

volumes:
  data-0:
  data-1:
  data-2:
