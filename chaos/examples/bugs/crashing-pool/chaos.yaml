name: crashing-pool
story: A server dies when a connection of its pool breaks.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
probes:
  - { http: "http://web/page" }
cycles:
  - { kind: update, target: service db }
