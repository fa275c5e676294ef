x-app: &app
  image: python
  entrypoint: python3 -u /app.py
  environment: { FIXED: "${FIXED:-0}" }
  configs: [app.py, web.py]
  deploy: { restart_policy: { delay: 300ms } }
services:
  web: { <<: *app, expose: [80] }
  weather: { <<: *app, command: weather, expose: [80], deploy: { endpoint_mode: dnsrr, restart_policy: { delay: 300ms } } }
  alerts: { <<: *app, command: alerts, expose: [80] }
configs: { app.py: { file: balancer.py }, web.py: { file: ../web.py } }
