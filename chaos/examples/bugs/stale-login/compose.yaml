x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80] }
  graph: { <<: *app, command: graph, expose: [80] }
configs: { app.py: { file: driver.py }, web.py: { file: ../web.py } }
