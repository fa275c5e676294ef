services:
  primary:
    image: redis
    command: redis-server --protected-mode no --appendonly yes --appendfsync always --replica-announce-ip primary
    volumes: ["primary:/data"]
  replica:
    image: redis
    command: redis-server --protected-mode no --appendonly yes --appendfsync always --replica-announce-ip replica --replicaof primary 6379
    volumes: ["replica:/data"]
  sentinel:
    image: redis
    command: sh -c "cp /etc/sentinel.conf /tmp && exec redis-server /tmp/sentinel.conf --sentinel"
    configs: [{ source: sentinel, target: /etc/sentinel.conf }]
    depends_on: [primary, replica]
    deploy: { replicas: 3 }
configs:
  sentinel:
    content: |
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel monitor main primary 6379 2
      sentinel down-after-milliseconds main 2000
      sentinel failover-timeout main 5000
volumes: { primary: {}, replica: {} }
