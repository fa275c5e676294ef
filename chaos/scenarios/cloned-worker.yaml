name: cloned-worker
story: A worker starts with the identity of another; it is refused and named.
cluster: { managers: 1, workers: 3, thresholds: tiny }
stack: ./half-broken/compose.yaml
duration: 6s
probes:
  - { http: "http://web/hostname", errors: 0% }
faults:
  - { kind: command, command: ["./half-broken/fault", "clone"], at: 1s }
invariant: { command: ["./half-broken/fault", "judge"] }
