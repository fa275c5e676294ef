# A page that shows an advertisement if that arrives within a second.
x-server: &server
  image: busybox
  command: httpd -f -h /www
  stop_signal: SIGKILL
  deploy: { restart_policy: { delay: 300ms } }
services:
  web:
    <<: *server
    ports: ["${WEB_PORT:-8080}:80"]
    configs: [{ source: page, target: /www/cgi-bin/page, mode: 0555 }]
  ads:
    <<: *server
    configs: [{ source: offer, target: /www/index.html }]
configs:
  offer: { content: "offer\n" }
  page:
    content: |
      #!/bin/sh
      printf 'Content-Type: text/plain\r\n\r\npage %s' "$$(timeout 1 wget -qO- http://ads/)"
