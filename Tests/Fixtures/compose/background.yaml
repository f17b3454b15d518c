# A script starts the server in the background, and sets it up from the same container.
services:
  minio:
    image: ${IMAGE}
    entrypoint: /bin/sh
    command:
      - -ec
      - |
        minio server /data --console-address :9001 &
        server=$$!
        trap 'kill $$server; wait $$server' TERM
        for attempt in $$(seq 60); do
          /usr/bin/mc alias set local http://localhost:9000 admin ${PASSWORD} && break
          /usr/bin/sleep 1
        done
        mc ready local
        mc ls local | awk '{print $$NF}' | grep -x photos/ || mc mb --region us-east-1 local/photos
        echo "$$(date +%F) $$(id -u)" | tr ' ' '\n' | head -n 1 | mc pipe local/photos/started
        mc rm local/photos/started
        touch /tmp/done
        tail -f /dev/null &
        wait $$server
    environment:
      MINIO_ROOT_USER: admin
      MINIO_ROOT_PASSWORD: ${PASSWORD}
    ports: ["19000:9000", "19001:9001"]
    volumes: ["data:/data"]
    healthcheck:
      test: [CMD, test, -e, /tmp/done]
      interval: 2s
      retries: 100
volumes:
  data:
