name: no-leader
story: Two of three managers and a worker lose power, and a container crashes; the service still answers.
cluster: { managers: 3, workers: 2, thresholds: tiny }
stack: ./half-broken/compose.yaml
duration: 6s
probes:
  # A request of the first ten seconds may fail, or wait until TCP repeats it. The invariant checks the later ones.
  - { http: "http://web/hostname", errors: 60%, longest-gap: 10s, timeout: 10s, p99: 11s }
faults:
  - { kind: command, command: ["./half-broken/fault", "no-leader"], at: 1s }
invariant: { command: ["./half-broken/fault", "judge"] }
