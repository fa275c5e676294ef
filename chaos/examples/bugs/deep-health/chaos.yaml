name: deep-health
story: A health check asks an optional dependency.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
probes:
  - { http: "http://web/page" }
cycles:
  - { kind: kill, target: service cache, outlast: web }
