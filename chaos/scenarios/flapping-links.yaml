name: flapping-links
story: A worker's link goes down and up several times a second, for all traffic or only for that of its containers.
cluster: { managers: 3, workers: 2, thresholds: tiny }
duration: 12s
workloads:
  - { kind: networks, clients: 10, objects: 4, replicas: 3 }
faults:
  - { kind: flap, target: worker, every: 300ms..1500ms, for: 1500ms..4s }
