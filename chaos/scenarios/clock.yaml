name: clock
story: Clocks jump by an hour, two managers are a minute apart, and a node boots in 1970 and has its clock corrected while it runs.
cluster: { managers: 3, workers: 1, thresholds: tiny }
duration: 24s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 2 }
  - { kind: services, clients: 1, objects: 2, replicas: 4 }
faults:
  - { kind: clock, by: 3600s, every: 500ms..2s, for: 2s..4s }
  - { kind: clock, by: 60s, target: follower, every: 500ms..2s, for: 3s..6s }
  - { kind: clock-lost, target: node, every: 1s..4s, for: 6s..8s }
