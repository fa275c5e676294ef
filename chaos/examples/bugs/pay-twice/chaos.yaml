name: pay-twice
story: A payment without an answer is repeated, and the ledger has no idempotency key.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
duration: 2s
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
faults:
  - { kind: lost-answer, target: service ledger, at: 0s, for: 2s }
