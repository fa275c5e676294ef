name: pause-leader
story: The leader freezes, and resumes in the belief that it still leads.
cluster: { managers: 3, thresholds: tiny }
duration: 9s
workloads:
  - { kind: register, clients: 5, objects: 3 }
  - { kind: set, clients: 2 }
faults:
  - { kind: pause, target: leader, every: 300ms..1s, for: 200ms..2500ms }
