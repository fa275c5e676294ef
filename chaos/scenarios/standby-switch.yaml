name: standby-switch
story: PostgreSQL switches to its standby when its node is cut off, loses its daemon, hangs or is paused; no two commit at once.
cluster: { managers: 3, workers: 0, thresholds: tiny }
stack: ./switch/compose.yaml
images: ../../artifacts/images/postgres.tar
duration: 2s
probes:
  - { tcp: "db:5432", errors: 100%, longest-gap: 1m, p99: 1m }
faults:
  - { kind: command, command: ["./switch/fault"], at: 1s }
invariant: { command: ["./switch/fault", "judge"] }
