x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80] }
  mailbox: { <<: *app, command: mailbox, expose: [80], volumes: ["mailbox:/data"] }
volumes: { mailbox: {} }
configs: { app.py: { file: sequence.py }, web.py: { file: ../web.py } }
