name: sentinel
story: A primary that is cut off takes writes while the sentinels replace it, and discards them when it returns.
stack: compose.yaml
images: ../../../artifacts/images/redis.tar
cluster: { managers: 1, workers: 1 }
duration: 22s
workloads:
  - { kind: set, store: redis, in: [primary, replica] }
faults:
  # Sentinels need up to ten seconds to learn of the replica.
  - kind: cut
    target: task
    which: { command: redis-cli -p 26379 sentinel get-master-addr-by-name main, in: sentinel }
    to: [replica, sentinel]
    at: 12s
    for: 10s
