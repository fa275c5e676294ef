name: old-address
story: A balancer looks its backend up only once, and keeps the address of a container that is gone.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
probes:
  - { http: "http://web/page" }
cycles:
  - { kind: update, target: service weather }
