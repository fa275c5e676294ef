# The second version. It overrides compose.yaml.
services:
  migrate:
    image: python
    entrypoint: python3 -u /app.py migrate
    environment: { FIXED: "${FIXED:-0}" }
    configs: [app.py, web.py]
    deploy: { mode: replicated-job }
  web:
    command: v2
    depends_on: { migrate: { condition: service_completed_successfully } }
