name: stale-login
story: A driver repeats a rejected request with the token that its server has forgotten.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
probes:
  - { http: "http://web/page" }
cycles:
  - { kind: kill, target: task of graph }
