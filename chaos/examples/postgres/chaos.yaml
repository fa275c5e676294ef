name: postgres
story: With synchronous_commit=off, PostgreSQL acknowledges a commit before it is on disk.
stack: compose.yaml
images: ../../../artifacts/images/postgres.tar
cluster: { managers: 1 }
duration: 6s
at-once: 1
workloads:
  - { kind: set, store: postgres, in: db, every: 10ms, late: 0s }
faults:
  - { kind: power-cut, target: node of db, every: 1s, for: 1s }
