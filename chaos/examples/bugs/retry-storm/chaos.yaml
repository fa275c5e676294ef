name: retry-storm
story: Retries keep a backend overloaded after it has paused.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
probes:
  - { http: "http://web/page", every: 200ms }
cycles:
  - { kind: pause, target: service prices }
