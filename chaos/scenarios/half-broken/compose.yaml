services:
  web:
    image: busybox
    # Like many servers, it does not start beside the lock of an earlier run.
    command: sh -c 'mkdir /lock && exec httpd -f -h /etc'
    ports: ["8080:80"]
    stop_grace_period: 1s
    deploy:
      replicas: 2
      restart_policy: { delay: 1s }
      placement: { constraints: [node.role==worker, node.hostname!=w3] }
