name: recoveries
story: Half of the managers are lost and the cluster is recovered, between partitions and changes of membership, while clients count.
cluster: { managers: 4, workers: 1, thresholds: tiny }
duration: 3m
workloads:
  - { kind: register, clients: 6, objects: 3 }
faults:
  - { kind: recover, every: 6s..15s, for: 1s..5s }
  - { kind: isolate, target: leader, every: 4s..12s, for: 500ms..2s }
  - { kind: halves, every: 8s..16s, for: 500ms..2s }
  - { kind: demote, target: leader, every: 6s..14s, for: 500ms..2s }
  - { kind: rejoin, target: follower, every: 8s..20s }
  - { kind: transfer, every: 4s..10s }
