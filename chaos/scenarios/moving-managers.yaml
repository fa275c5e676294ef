name: moving-managers
story: Managers are shut down and return at other addresses, one after the other, until all of them have moved.
cluster: { managers: 3, workers: 1, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 2 }
faults:
  - { kind: move, target: manager, every: 1s..2s }
