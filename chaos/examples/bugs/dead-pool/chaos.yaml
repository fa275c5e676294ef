name: dead-pool
story: A pool hands out a connection again after it has failed.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
x-limits: &limits { errors: 0%, excuse: forced }
probes:
  - { http: "http://web/page", <<: *limits }
cycles: # A short fault breaks only some of the connections. It comes twice, because it may meet no request.
  - { kind: refuse, target: service cache, port: 7000, for: 150ms }
  - { kind: refuse, target: service cache, port: 7000, for: 150ms }
