services:
  web:
    image: busybox
    command: httpd -f -h /etc
    ports: ["8080:80"]
    stop_grace_period: 1s
    deploy:
      replicas: 2
      restart_policy: { delay: 1s }
      placement: { constraints: [node.role==worker, node.hostname!=w3] }
