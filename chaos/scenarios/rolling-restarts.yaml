name: rolling-restarts
story: Every daemon is stopped cleanly and started again, one after the other, as during an upgrade; no data is lost and clients hardly notice.
cluster: { managers: 3, workers: 1, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 2 }
  - { kind: services, clients: 1, objects: 2, replicas: 3 }
faults:
  - { kind: restart, target: leader, every: 500ms..1500ms }
  - { kind: restart, target: node, every: 500ms..1500ms }
