# Three nodes on one machine. Documentation/operations/containers.md explains the variables.
name: ringfort

x-environment: &environment
  RINGFORT_PEER: store-1,store-2,store-3
  RINGFORT_PEER_SECRET: ${PEER_SECRET:?set it in .env to the output of openssl rand -hex 32}
  RINGFORT_ADMIN_ACCESS_KEY: ${ADMIN_ACCESS_KEY:-admin}
  RINGFORT_ADMIN_SECRET_KEY: ${ADMIN_SECRET_KEY:?set it in .env}
  RINGFORT_ADMIN_PASSWORD: ${ADMIN_PASSWORD:-}

x-node: &node
  image: ${IMAGE:?set it in .env to the name of the loaded image}
  restart: unless-stopped
  stop_grace_period: 40s
  read_only: true
  cap_drop: [ALL]
  healthcheck:
    # It needs no user's key, so it outlasts a change of the password.
    test: [CMD, ringfort, node, ready]
    interval: 10s
    start_period: 1m

services:
  store-1:
    <<: *node
    hostname: store-1
    environment:
      <<: *environment
      RINGFORT_ADVERTISE: store-1
      # The dashboard, on this node alone.
      RINGFORT_CLOUD_PORT: "5000"
      RINGFORT_CLOUD_DATABASE: sqlite
    ports: ["${ADDRESS:-127.0.0.1}:8080:8080", "${ADDRESS:-127.0.0.1}:5000:5000"]
    tmpfs: [/tmp]
    volumes: ["store-1:/var/lib/ringfort"]
  store-2:
    <<: *node
    hostname: store-2
    environment:
      <<: *environment
      RINGFORT_ADVERTISE: store-2
    ports: ["${ADDRESS:-127.0.0.1}:8081:8080"]
    volumes: ["store-2:/var/lib/ringfort"]
  store-3:
    <<: *node
    hostname: store-3
    environment:
      <<: *environment
      RINGFORT_ADVERTISE: store-3
    ports: ["${ADDRESS:-127.0.0.1}:8082:8080"]
    volumes: ["store-3:/var/lib/ringfort"]

volumes:
  store-1:
  store-2:
  store-3:
