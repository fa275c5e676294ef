name: postgres-repaired
story: With synchronous_commit=on, a commit is on disk before it is acknowledged.
stack: [compose.yaml, compose.repaired.yaml]
images: ../../../artifacts/images/postgres.tar
cluster: { managers: 1 }
duration: 6s
at-once: 1
workloads:
  - { kind: set, store: postgres, in: db, every: 10ms, late: 0s }
faults:
  - { kind: power-cut, target: node of db, every: 1s, for: 1s }
