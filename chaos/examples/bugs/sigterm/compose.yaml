x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web:
    <<: *app
    healthcheck: { test: "wget -qO- http://127.0.0.1/", interval: 1s, start_period: 20s, start_interval: 1s }
    deploy: { replicas: 2, update_config: { order: start-first } }
configs: { app.py: { file: reports.py }, web.py: { file: ../web.py } }
