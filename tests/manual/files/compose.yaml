# Stands for the reader's own stack in the lab file of docs/reference/labs.md.
services:
  web:
    image: nginx
    ports: ["80:80"]
    volumes: ["/srv/site:/usr/share/nginx/html:ro"]
    deploy: { update_config: { monitor: 1s } }
