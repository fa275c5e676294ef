name: etcd-repaired
story: A member of etcd answers a linearizable read only with the consent of a majority.
stack: compose.yaml
images: ../../../artifacts/images/etcd.tar
cluster: { managers: 3 }
duration: 10s
workloads:
  - { kind: register, store: etcd, in: [etcd1, etcd2, etcd3], env: { ETCD_READS: linearizable } }
faults:
  - { kind: isolate, target: node, at: 2s, for: 8s }
