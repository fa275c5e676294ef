name: disk-full
story: A manager's disk, mostly the leader's, fills up and is freed; another manager's disk fails and is replaced.
cluster: { managers: 3, disk: 128MiB, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 3 }
faults:
  - { kind: disk-full, target: leader, every: 500ms..1500ms, for: 800ms..2500ms }
  - { kind: disk-break, target: follower, every: 2s..5s, for: 300ms..1s }
