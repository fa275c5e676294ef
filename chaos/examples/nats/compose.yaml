x-member: &member
  image: nats
  command: -c /etc/nats.conf
  environment: { NAME: "{{.Service.Name}}", SYNC: "\"2m\"" } # the default of NATS
  configs: [{ source: nats, target: /etc/nats.conf }]
  deploy:
    restart_policy: { delay: 500ms }
services:
  nats1: { <<: *member, volumes: ["data1:/data"] }
  nats2: { <<: *member, volumes: ["data2:/data"] }
  nats3: { <<: *member, volumes: ["data3:/data"] }
configs:
  nats:
    content: |
      server_name: $$NAME
      jetstream { store_dir: /data, sync_interval: $$SYNC }
      # With pools of routes, members of version 2.10 that start at the same moment sometimes never accept a stream.
      cluster { name: example, port: 6222, pool_size: -1, routes: ["nats://nats1:6222", "nats://nats2:6222", "nats://nats3:6222"] }
volumes: { data1: {}, data2: {}, data3: {} }
