name: refresher
story: The thread that renews a token dies when the issuer responds with an error.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
probes:
  - { http: "http://web/page" }
cycles:
  - { kind: http, target: service issuer, status: 503, for: 5s }
