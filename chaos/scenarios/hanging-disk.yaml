name: hanging-disk
story: A worker's disk hangs; an update goes to the other worker.
cluster: { managers: 1, workers: 2, disk: 512MiB, thresholds: tiny }
stack: ./half-broken/compose.yaml
duration: 6s
probes:
  - { http: "http://web/hostname", errors: 0% }
faults:
  - { kind: command, command: ["./half-broken/fault", "hang"], at: 1s }
invariant: { command: ["./half-broken/fault", "judge"] }
