name: half-open
story: A worker waits for jobs without a time limit, on a connection whose other end has lost its power.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1, workers: 1 }
converge: 15s
fail-fast: true
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
cycles:
  - { kind: power-cut, target: node of web, for: 1s }
  - { kind: power-cut, target: node of web, for: 1s }   # the first one may meet the worker between two requests
