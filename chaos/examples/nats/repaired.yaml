name: nats-repaired
story: With sync_interval always, each member syncs a message before it confirms it.
stack: [compose.yaml, compose.repaired.yaml]
images: ../../../artifacts/images/nats.tar
cluster: { managers: 3 }
duration: 6s
workloads:
  - { kind: set, store: nats, in: [nats1, nats2, nats3] }
faults:
  - { kind: power-cut, target: nodes, at: 5s, for: 1s }
