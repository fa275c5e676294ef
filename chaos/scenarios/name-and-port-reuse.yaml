name: name-and-port-reuse
story: Names, ports and the addresses of a small subnet pass from one service to the next as fast as possible, while daemons occasionally restart.
cluster: { managers: 3, workers: 2, thresholds: tiny }
duration: 14s
workloads:
  - { kind: networks, clients: 15, objects: 5, replicas: 2, subnet: 10.99.0.0/27 }
faults:
  - { kind: restart, target: worker, every: 3s..5s }
