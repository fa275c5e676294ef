name: one-way
story: A manager, mostly the leader, can only send or only receive.
cluster: { managers: 3, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 5, objects: 3 }
  - { kind: set, clients: 2 }
faults:
  - { kind: one-way, target: leader, every: 300ms..1s, for: 500ms..2500ms, until: 7s }
  - { kind: one-way, target: follower, every: 300ms..1s, for: 500ms..1500ms, from: 8s }
