name: distance
story: Packets between the managers are delayed as between continents while the leader loses power.
cluster: { managers: 3, thresholds: tiny }
duration: 12s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 2 }
faults:
  - { kind: delay, by: 20ms..60ms, every: 300ms..1s, for: 11s }
  - { kind: kill, target: leader, every: 2s..4s, for: 500ms..1500ms, until: 9s }
