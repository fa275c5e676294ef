services:
  db:
    image: postgres
    environment:
      PGDATA: /var/lib/postgresql/data
      POSTGRES_HOST_AUTH_METHOD: trust
    volumes: ["pgdata:/var/lib/postgresql/data"]
    deploy:
      restart_policy: { delay: 500ms }
volumes:
  pgdata:
