x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80] }
  journal: { <<: *app, command: journal, expose: [80], volumes: ["journal:/data"] }
volumes: { journal: {} }
configs: { app.py: { file: journal.py }, web.py: { file: ../web.py } }
