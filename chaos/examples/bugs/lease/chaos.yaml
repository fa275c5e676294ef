name: lease
story: A store accepts the work of a holder whose lease has ended, because it checks no fencing token.
stack: compose.yaml
images: ../../../../artifacts/images/python.tar
cluster: { managers: 1 }
duration: 7s
workloads:
  - kind: lock
    lease: 1s
    acquire: { http: "http://web/acquire/{value}", method: POST }
    use: { http: "http://web/use/{token}", method: POST }
    release: { http: "http://web/release/{value}", method: POST }
faults:
  - { kind: kill, target: task of web, at: 6s }
