name: late-tables
story: Workers learn of changes late, because their daemons freeze or their control path is cut briefly, and some learn of them from a new leader.
cluster: { managers: 3, workers: 2, thresholds: tiny }
duration: 14s
workloads:
  - { kind: networks, clients: 10, objects: 4, replicas: 3 }
faults:
  - { kind: pause-daemon, target: worker, every: 200ms..1s, for: 300ms..2s }
  - { kind: control-path, target: worker, every: 300ms..1s, for: 200ms..1s }
  - { kind: kill-daemon, target: leader, every: 5s..8s, for: 200ms..800ms }
