name: early-ack
story: A consumer acknowledges messages before it has processed them.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
duration: 4s
converge: 15s
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
faults:
  - { kind: kill, target: task of consumer, every: 1500ms }
