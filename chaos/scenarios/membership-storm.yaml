name: membership-storm
story: Managers are demoted, promoted, removed and joined again, and the leadership is transferred, while clients write.
cluster: { managers: 5, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 2 }
faults:
  - { kind: demote, target: leader, every: 500ms..2s, for: 500ms..2s }
  - { kind: rejoin, target: follower, every: 1s..3s }
  - { kind: transfer, every: 1s..3s }
