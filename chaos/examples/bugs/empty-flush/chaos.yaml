name: empty-flush
story: A failed flush empties its buffer, so the retry succeeds and the position is committed.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 15s
workloads:
  - { kind: set, add: { http: "http://web/add/{value}", method: POST }, list: { http: "http://web/items" } }
cycles:
  - { kind: http, target: service warehouse, to: shipper, status: 503, for: 2s }
