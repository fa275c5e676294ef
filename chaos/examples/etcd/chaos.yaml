name: etcd
story: A member of etcd answers serializable reads from its own copy, also while it is cut off.
stack: compose.yaml
images: ../../../artifacts/images/etcd.tar
cluster: { managers: 3 }
duration: 10s
workloads:
  - { kind: register, store: etcd, in: [etcd1, etcd2, etcd3], env: { ETCD_READS: serializable } }
faults:
  - { kind: isolate, target: node, at: 2s, for: 8s }
