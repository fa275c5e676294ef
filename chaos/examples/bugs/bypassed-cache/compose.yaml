x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80] }
  # A call whose first packet is lost would outlast a shorter outage, and not fail.
  cache: { <<: *app, command: cache, expose: [80], deploy: { restart_policy: { delay: 2500ms } } }
configs: { app.py: { file: bypass.py }, web.py: { file: ../web.py } }
