name: flushed-routes
story: Another program removes the routes of published ports; the node restores them.
cluster: { managers: 1, workers: 2, thresholds: tiny }
stack: ./half-broken/compose.yaml
duration: 6s
probes:
  - { http: "http://web/hostname", errors: 0% }
faults:
  - { kind: command, command: ["./half-broken/fault", "routes"], at: 1s }
invariant: { command: ["./half-broken/fault", "judge"] }
