name: control-path-partition
story: The control path between a worker and the managers is cut in one or both directions while container traffic passes; later the same happens to a manager.
cluster: { managers: 3, workers: 2, thresholds: tiny }
duration: 14s
workloads:
  - { kind: networks, clients: 10, objects: 4, replicas: 3 }
faults:
  - { kind: control-path, target: worker, every: 500ms..2s, for: 1s..4s, until: 10s }
  - { kind: control-path, target: manager, every: 500ms..1s, for: 1s..2s, from: 11s }
