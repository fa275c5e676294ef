x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  db: { <<: *app, command: db, expose: [80], volumes: ["data:/data"] }
  web:
    <<: *app
    command: v1
    healthcheck: { test: "wget -qO- http://127.0.0.1/", interval: 1s, start_period: 20s, start_interval: 1s }
    deploy: { replicas: 2, restart_policy: { delay: 300ms }, update_config: { order: start-first } }
configs: { app.py: { file: users.py }, web.py: { file: ../web.py } }
volumes: { data: {} }
