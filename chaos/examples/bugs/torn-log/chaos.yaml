name: torn-log
story: A failed append leaves half a record in a log, which hides all later records.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1, disk: 64MiB }
converge: 15s
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
cycles:
  - { kind: disk-full, target: node of journal, for: 4s }
