name: feed-gap
story: A subscriber connects again, but does not fetch what it has missed meanwhile.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 15s
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
cycles:
  - { kind: kill, target: task of telemetry }
