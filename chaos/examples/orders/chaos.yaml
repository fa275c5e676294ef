name: orders
story: PostgreSQL takes writes while drains move its data, and nodes and leaders fail in the middle of the moves.
stack: ./compose.yaml
images: ../../../artifacts/images/postgres.tar
cluster: { managers: 3, workers: 1, disk: 1GiB }
duration: 20s
converge: 90s
workloads:
  - { kind: set, store: postgres, in: db }
probes:
  - { command: ./servers, every: 400ms }
invariant: { command: 'sort -n "$CHAOS_DIR/servers" | tail -n 1 | grep -x 1' } # never two servers at once
faults:
  - { kind: drain, target: node of db, every: 200ms..1s, for: 1s..3s }
  - { kind: power-cut, target: node, every: 4s..16s, for: 500ms..4s }
  - { kind: power-cut, target: leader, every: 4s..20s, for: 500ms..2s }
  - { kind: pause, target: node, every: 4s..20s, for: 1s..5s }
  - { kind: isolate, target: node, every: 4s..20s, for: 1s..5s }
  - { kind: disk-full, target: node, every: 4s..20s, for: 1s..4s }
  - { kind: transfer, every: 2s..8s }
