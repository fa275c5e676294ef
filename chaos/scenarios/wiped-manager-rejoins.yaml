name: wiped-manager-rejoins
story: A manager loses power and its disk, is removed from the cluster, and joins again with an empty disk, while the leader is killed.
cluster: { managers: 3, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 2 }
faults:
  - { kind: wipe, target: manager, every: 1s..2s, for: 300ms..1s }
  - { kind: kill-daemon, target: leader, every: 3s..5s, for: 200ms..500ms }
