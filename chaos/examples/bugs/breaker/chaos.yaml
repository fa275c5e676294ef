name: breaker
story: A circuit breaker stays half open for good after its trial request has failed.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
probes:
  - { http: "http://web/page" }
cycles:
  - { kind: refuse, target: service pricing, for: 5s }
