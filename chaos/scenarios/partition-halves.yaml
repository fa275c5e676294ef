name: partition-halves
story: The nodes are repeatedly partitioned into two groups that cannot reach each other, each time in a different way.
cluster: { managers: 3, workers: 1, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 5, objects: 3 }
  - { kind: set, clients: 2 }
faults:
  - { kind: halves, every: 300ms..1500ms, for: 500ms..3s }
