x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80] }
  telemetry: { <<: *app, command: telemetry, expose: [80], volumes: ["telemetry:/data"] }
volumes: { telemetry: {} }
configs: { app.py: { file: feed.py }, web.py: { file: ../web.py } }
