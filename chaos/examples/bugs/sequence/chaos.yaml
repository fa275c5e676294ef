name: sequence
story: A restarted producer counts from 1 again, and its messages are confirmed and dropped as duplicates.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 15s
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
cycles:
  - { kind: kill, target: task of web }
