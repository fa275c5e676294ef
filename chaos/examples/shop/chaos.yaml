name: shop
story: A shop answers while its nodes fail, and says so honestly while its database is away.
cluster: { managers: 3, workers: 2 }
duration: 40s
stack: ./compose.yaml
probes:
  - { http: "http://web/", longest-gap: 2s, errors: 15%, timeout: 3s, p99: 4s }   # a lost node gets requests for three seconds
  - { http: "http://web/cgi-bin/health", longest-gap: 8s, errors: 30%, timeout: 3s, p99: 4s }   # needs the database
  - { tcp: "cache:6379", longest-gap: 8s, errors: 20% }
invariant: { command: "wget -q -O - http://db:5432/ | grep -q hello", in: web }
faults:
  - { kind: kill, target: "task of db", every: 9s..14s }
  - { kind: slow, target: "service db", delay: 200ms, for: 3s, every: 8s..12s }
  - { kind: kill, target: "node of web", for: 5s, every: 15s..20s }
