name: run-twice
story: A scheduler relies on being the only one, but an update starts the new one first.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
cycles:
  - { kind: update, target: service scheduler }
