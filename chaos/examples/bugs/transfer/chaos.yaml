name: transfer
story: The two halves of a transfer are separate transactions.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
duration: 4s
at-once: 1
workloads:
  - kind: transfer
    transfer: { http: "http://web/transfer/{from}/{to}/{amount}", method: POST }
    balances: { http: "http://web/balances" }
faults:
  - { kind: kill, target: task of web, every: 1s }
