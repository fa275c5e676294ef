name: mongo
story: With the write concern 1, a primary of MongoDB that is cut off acknowledges writes that it later discards.
stack: compose.yaml
images: ../../../../artifacts/images/mongo.tar
cluster: { managers: 3 }
duration: 7s
setup: { command: [python3, mongo.py, initiate] }
workloads:
  - { kind: set, in: [mongo1, mongo2, mongo3], program: [python3, mongo.py] }
faults:
  - { kind: isolate, target: node, which: writer, at: 2s, for: 5s, failover: 45s }
