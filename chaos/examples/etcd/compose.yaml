x-member: &member
  image: etcd
  environment:
    ETCD_NAME: "{{.Service.Name}}"
    ETCD_DATA_DIR: /data
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_ADVERTISE_CLIENT_URLS: "http://{{.Service.Name}}:2379"
    ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://{{.Service.Name}}:2380"
    ETCD_INITIAL_CLUSTER: app_etcd1=http://app_etcd1:2380,app_etcd2=http://app_etcd2:2380,app_etcd3=http://app_etcd3:2380
  deploy:
    restart_policy: { delay: 500ms }
services:
  etcd1: { <<: *member, volumes: ["data1:/data"] }
  etcd2: { <<: *member, volumes: ["data2:/data"] }
  etcd3: { <<: *member, volumes: ["data3:/data"] }
volumes: { data1: {}, data2: {}, data3: {} }
