x-shop: &shop
  image: shop
  environment:
    DATABASE_URL: postgresql://postgres:example@db/postgres
    REDIS_URL: redis://redis

x-checks: &checks
  interval: ${CHECK_INTERVAL:-10s}
  timeout: 5s
  retries: 3
  start_period: ${START_PERIOD:-5m}
  start_interval: ${START_INTERVAL:-250ms}

services:
  web:
    <<: *shop
    command: gunicorn --bind :8000 --threads 8 shop.web:app
    depends_on: { migrate: { condition: service_completed_successfully } }
    healthcheck: { <<: *checks, test: "wget -q --spider http://127.0.0.1:8000/" }
    deploy:
      replicas: ${WEB_REPLICAS:-3}
      labels: { swarm.http: "http://shop.test", swarm.http.port: "8000" }
      placement: { max_replicas_per_node: 1 }
      resources: { reservations: { cpus: "0.1", memory: 96M } }
      restart_policy: { delay: 1s }
      update_config: { monitor: "${UPDATE_MONITOR:-2s}", failure_action: rollback }
      rollback_config: { monitor: 1s }

  worker:
    <<: *shop
    command: python3 -m shop.worker
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy:
      resources: { reservations: { cpus: "0.1", memory: 48M } }
      restart_policy: { delay: 1s }
      update_config: { monitor: 1s, order: start-first }

  migrate:
    <<: *shop
    command: python3 -m shop.migrate
    depends_on: { db: { condition: service_healthy } }
    deploy:
      mode: replicated-job
      restart_policy: { condition: on-failure, delay: 1s }

  redis:
    image: redis
    command: redis-server --protected-mode no --save ""
    healthcheck: { <<: *checks, test: "redis-cli ping" }
    deploy:
      resources: { reservations: { cpus: "0.05", memory: 32M } }
      restart_policy: { delay: 1s }
      update_config: { monitor: 1s, order: start-first }

  db:
    image: postgres
    environment: { POSTGRES_PASSWORD: example }
    volumes: ["orders:/var/lib/postgresql/data"]
    healthcheck: { <<: *checks, test: "pg_isready -h 127.0.0.1" }
    deploy:
      labels: { swarm.volume.standby: "${STANDBY_INTERVAL:-10s}" }
      resources: { reservations: { cpus: "0.2", memory: 128M } }
      restart_policy: { delay: 1s }
      update_config: { monitor: 1s }

volumes:
  orders:
