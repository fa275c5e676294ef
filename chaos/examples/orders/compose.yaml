services:
  db:
    image: postgres
    environment:
      PGDATA: /var/lib/postgresql/data
      POSTGRES_PASSWORD: example
    volumes: ["pgdata:/var/lib/postgresql/data"]
    deploy:
      restart_policy: { delay: 500ms }
volumes:
  pgdata:
