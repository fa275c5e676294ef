services:
  nats1: &synced { environment: { SYNC: always } }
  nats2: *synced
  nats3: *synced
