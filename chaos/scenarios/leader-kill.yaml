name: leader-kill
story: The leader loses power repeatedly, and each time another manager takes over without losing or inventing data.
cluster: { managers: 3, thresholds: tiny }
duration: 9s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 3 }
faults:
  - { kind: kill, target: leader, every: 600ms..1500ms, for: 300ms..1500ms }
