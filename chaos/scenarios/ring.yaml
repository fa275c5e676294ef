name: ring
story: Five managers are connected in a ring, or through one node, and each reaches only some of the others; no two majorities may make conflicting decisions.
cluster: { managers: 5, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 2 }
faults:
  - { kind: ring, every: 500ms..1500ms, for: 800ms..2s, until: 4s }
  - { kind: bridge, every: 300ms..1s, for: 800ms..2s, from: 5500ms }
