services:
  db:
    image: postgres
    # A client beside the server keeps committing on either side of a partition, and logs the time and the task of each commit.
    entrypoint:
      - sh
      - -c
      - |
        while sleep 0.1; do
          echo "insert into writes default values returning 'commit ' || extract(epoch from at) || ' $$TASK' \watch 0.01" |
            psql -qAt -h 127.0.0.1 -c 'create table if not exists writes (at timestamptz default clock_timestamp())' -f -
        done 2>/dev/null &
        exec /entrypoint postgres
    environment: { POSTGRES_PASSWORD: example, PGPASSWORD: example, TASK: "{{.Task.ID}}" }
    volumes: ["data:/var/lib/postgresql/data"]
    deploy:
      labels: { swarm.volume.standby: 2s, swarm.volume.switch: "after=10s,max-age=5m" }
volumes:
  data:
