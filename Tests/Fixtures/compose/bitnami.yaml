# Bitnami's form: no command, its own user, path and variables, and an alias `local` that has the root user's keys.
services:
  minio:
    image: ${IMAGE}
    user: "1001"
    environment:
      MINIO_ROOT_USER: admin
      MINIO_ROOT_PASSWORD: ${PASSWORD}
      MINIO_DEFAULT_BUCKETS: photos:download
    ports: ["19000:9000", "19001:9001"]
    volumes: ["data:/bitnami/minio/data"]
    healthcheck:
      test: [CMD, /opt/bitnami/minio-client/bin/mc, stat, local/photos]
      interval: 2s
      retries: 100
volumes:
  data:
