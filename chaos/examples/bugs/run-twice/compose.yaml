x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80], volumes: ["data:/data"] }
  scheduler:
    <<: *app
    command: scheduler
    healthcheck: { test: "true", interval: 2s }
    deploy: { restart_policy: { delay: 300ms }, update_config: { order: start-first } }
configs: { app.py: { file: billing.py }, web.py: { file: ../web.py } }
volumes: { data: {} }
