name: lossy
story: Each end loses a fifth of all packets for a while, and then the leader's daemon crashes as well.
cluster: { managers: 3, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 2 }
faults:
  - { kind: loss, ratio: 0.2, every: 300ms..1s, for: 1500ms..4s }
  - { kind: kill-daemon, target: leader, every: 3s..6s, for: 200ms..800ms }
