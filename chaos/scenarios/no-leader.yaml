name: no-leader
story: Two of three managers and a worker lose power, and a container crashes; the service still answers.
cluster: { managers: 3, workers: 2 }
stack: ./half-broken/compose.yaml
duration: 6s
probes:
  - { http: "http://web/hostname", errors: 60%, longest-gap: 10s, p99: 5s }
faults:
  - { kind: command, command: ["./half-broken/fault", "no-leader"], at: 1s }
invariant: { command: ["./half-broken/fault", "judge"] }
