name: isolate-leader
story: The leader is cut off from the others while clients still reach it; it must neither serve stale values nor acknowledge writes that the others do not receive.
cluster: { managers: 3, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 6, objects: 2 }
  - { kind: set, clients: 2 }
faults:
  - { kind: isolate, target: leader, every: 300ms..1s, for: 600ms..3s }
