name: migration
story: A migration renames a column that the old replicas still read.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
converge: 10s
x-limits: &limits { errors: 0%, excuse: forced }
probes:
  - { http: "http://web/users", <<: *limits }
cycles:
  - { kind: update, stack: [compose.yaml, next.yaml] }
