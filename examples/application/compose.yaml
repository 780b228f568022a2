name: jobs
services:
  redis:
    build: { context: ., dockerfile: Containerfile, target: redis }
    command: redis-server --protected-mode no --appendonly yes --appendfsync always --hz 1
    volumes: ["data:/data"]
    healthcheck: { test: redis-cli -e ping, interval: 1s }
    restart: always
  worker:
    build: { context: ., dockerfile: Containerfile, target: worker }
    environment: { REDIS_HOST: redis }
    depends_on: { redis: { condition: service_healthy } }
    restart: always
  tests:
    build: { context: ., dockerfile: Containerfile, target: tests }
    depends_on: { redis: { condition: service_healthy } }
volumes:
  data:
