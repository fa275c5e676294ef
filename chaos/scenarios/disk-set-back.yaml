name: disk-set-back
story: A manager's disk returns to an earlier state; the manager that is contradicted stops, and joins again.
cluster: { managers: 3, workers: 2, thresholds: tiny }
stack: ./half-broken/compose.yaml
duration: 6s
probes:
  - { http: "http://web/hostname", errors: 0% }
faults:
  - { kind: command, command: ["./half-broken/fault", "set-back"], at: 1s }
invariant: { command: ["./half-broken/fault", "judge"] }
