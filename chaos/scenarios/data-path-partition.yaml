name: data-path-partition
story: Container traffic between some nodes is lost in one or both directions while the control path works and services are created and removed.
cluster: { managers: 3, workers: 2, thresholds: tiny }
duration: 12s
workloads:
  - { kind: networks, clients: 10, objects: 4, replicas: 3 }
faults:
  - { kind: data-path, every: 500ms..2s, for: 1s..3s }
