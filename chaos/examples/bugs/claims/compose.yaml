x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80], volumes: ["data:/data"] }
  worker: { <<: *app, command: worker }
volumes: { data: {} }
configs: { app.py: { file: claims.py }, web.py: { file: ../web.py } }
