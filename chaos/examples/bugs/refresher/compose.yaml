x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80] }
  issuer: { <<: *app, command: issuer, expose: [80] }
  library: { <<: *app, command: library, expose: [80] }
configs: { app.py: { file: refresher.py }, web.py: { file: ../web.py } }
