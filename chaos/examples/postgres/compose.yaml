services:
  db:
    image: postgres
    command: postgres -c synchronous_commit=off
    environment: { PGDATA: /var/lib/postgresql/data, POSTGRES_PASSWORD: example }
    volumes: ["data:/var/lib/postgresql/data"]
    deploy:
      restart_policy: { delay: 500ms }
volumes:
  data:
