name: all-at-once
story: Clocks move, links are slow and lossy, disks fill up and nodes lose power, all at once.
cluster: { managers: 3, workers: 2, disk: 512MiB, thresholds: tiny }
duration: 60s                # 600s for a long run
converge: 120s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 2 }
  - { kind: services, clients: 1, objects: 2, replicas: 4 }
faults:
  - { kind: clock, by: 3600s, target: node, every: 5s..20s, for: 5s..20s }
  - { kind: delay, by: 20ms..120ms, every: 10s..40s, for: 20s..60s }
  - { kind: loss, ratio: 0.05, every: 10s..40s, for: 10s..30s }
  - { kind: disk-full, target: node, every: 20s..60s, for: 5s..20s }
  - { kind: kill, target: node, every: 10s..40s, for: 1s..10s }
  - { kind: isolate, target: node, every: 20s..60s, for: 2s..8s }
