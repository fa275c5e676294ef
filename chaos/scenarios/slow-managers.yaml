name: slow-managers
story: The disks of all managers are slow; they say so, and still elect a leader.
cluster: { managers: 3, workers: 2, disk: 512MiB, thresholds: tiny }
stack: ./half-broken/compose.yaml
duration: 6s
probes:
  - { http: "http://web/hostname", errors: 0% }
faults:
  - { kind: command, command: ["./half-broken/fault", "slow"], at: 1s }
invariant: { command: ["./half-broken/fault", "judge"] }
