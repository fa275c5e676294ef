name: permits
story: A client keeps a permit of its connection limit whenever it fails to connect.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
probes:
  - { http: "http://web/page" }
cycles:
  - { kind: refuse, target: service inventory, for: 5s }
