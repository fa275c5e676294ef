name: majority-kill-and-return
story: All managers, or a majority of them, lose power at the same moment and return; all acknowledged writes survive.
cluster: { managers: 3, thresholds: tiny }
duration: 10s
workloads:
  - { kind: register, clients: 4, objects: 3 }
  - { kind: set, clients: 3 }
faults:
  - { kind: kill, target: managers, every: 800ms..2s, for: 200ms..1s, until: 5s }
  - { kind: kill, target: majority, every: 800ms..2s, for: 200ms..1s, from: 5s }
