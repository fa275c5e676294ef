x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web:
    <<: *app
    expose: [80]
    healthcheck: { test: "wget -qO- http://127.0.0.1/health", interval: 1s, start_period: 20s, start_interval: 1s }
    deploy: { replicas: 2, restart_policy: { delay: 300ms }, update_config: { order: start-first } }
  cache: { <<: *app, expose: [80] }
configs: { app.py: { file: shop.py }, web.py: { file: ../web.py } }
