name: no-timeout
story: A page waits without a time limit for an optional dependency.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
duration: 4s
x-limits: &limits { errors: 0% }
probes:
  - { http: "http://web/page", timeout: 3s, <<: *limits }
faults:
  - { kind: pause, target: task of ads, at: 0s, for: 4s }
