x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80], volumes: ["data:/data"] }
  shipper: { <<: *app, command: shipper }
  warehouse: { <<: *app, command: warehouse, expose: [80], volumes: ["warehouse:/data"] }
volumes: { data: {}, warehouse: {} }
configs: { app.py: { file: shipper.py }, web.py: { file: ../web.py } }
