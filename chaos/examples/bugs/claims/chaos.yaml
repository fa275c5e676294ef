name: claims
story: A worker releases only the jobs of its own host name, so those of its predecessor stay claimed.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 15s
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
cycles:
  - { kind: kill, target: task of worker }
