name: orders
story: PostgreSQL takes numbered orders while drains move its data, and nodes and leaders fail in the middle of the moves.
stack: ./compose.yaml
cluster: { managers: 3, workers: 1, disk: 1GiB }
duration: 20s
converge: 90s
probes:
  # One server cannot be available under these faults. The invariant judges the run.
  - { command: [./orders, place], every: 400ms, errors: 100%, longest-gap: 120s, p99: 20s }
invariant: { command: [./orders, check] }
faults:
  - { kind: drain, target: node of db, every: 200ms..1s, for: 1s..3s }
  - { kind: power-cut, target: node, every: 4s..16s, for: 500ms..4s }
  - { kind: power-cut, target: leader, every: 4s..20s, for: 500ms..2s }
  - { kind: pause, target: node, every: 4s..20s, for: 1s..5s }
  - { kind: isolate, target: node, every: 4s..20s, for: 1s..5s }
  - { kind: disk-full, target: node, every: 4s..20s, for: 1s..4s }
  - { kind: transfer, every: 2s..8s }
