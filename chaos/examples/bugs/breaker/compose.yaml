x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80] }
  pricing: { <<: *app, command: pricing, expose: [80] }
  offers: { <<: *app, command: offers, expose: [80] }
configs: { app.py: { file: breaker.py }, web.py: { file: ../web.py } }
