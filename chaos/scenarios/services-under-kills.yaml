name: services-under-kills
story: Services are scaled, removed and recreated while managers and workers lose power; in the end exactly the requested tasks run.
cluster: { managers: 3, workers: 2, thresholds: tiny }
duration: 9s
workloads:
  - { kind: services, clients: 2, objects: 3, replicas: 5 }
  - { kind: register, clients: 2, objects: 1 }
faults:
  - { kind: kill, target: manager, every: 1s..3s, for: 500ms..2s }
  - { kind: kill, target: worker, every: 1s..3s, for: 500ms..2s }
  - { kind: kill-daemon, target: node, every: 1s..3s, for: 200ms..1s }
