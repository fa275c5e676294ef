name: power-cut
story: All managers lose power at the same moment, and all data that was not synced; all acknowledged writes survive.
cluster: { managers: 3, disk: 128MiB, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 4 }
faults:
  - { kind: power-cut, target: managers, every: 800ms..2s, for: 200ms..800ms }
