name: rename
story: A file is written and renamed without fsync.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
duration: 4s
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
faults:
  - { kind: power-cut, target: node of web, at: 2s, for: 1s }
