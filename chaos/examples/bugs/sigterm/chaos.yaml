name: sigterm
story: On SIGTERM, a server ends at once and drops its open requests.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
duration: 6s
x-limits: &limits { errors: 0%, p99: 5s }
probes:
  - { http: "http://web/report", every: 100ms, <<: *limits }
faults:
  - { kind: update, target: service web, at: 3s }
