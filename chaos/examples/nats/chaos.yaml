name: nats
story: JetStream acknowledges a message once two of three members have it, but syncs only every two minutes.
stack: compose.yaml
images: ../../../artifacts/images/nats.tar
cluster: { managers: 3 }
duration: 6s
workloads:
  - { kind: set, store: nats, in: [nats1, nats2, nats3] }
faults:
  - { kind: power-cut, target: nodes, at: 5s, for: 1s }
