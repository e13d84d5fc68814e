scope: demo
name: pg1
log: {format: "%(asctime)s %(message)s", dateformat: "%T"}
restapi: {listen: "127.0.0.1:18008", connect_address: "127.0.0.1:18008"}
bootstrap:
  dcs: {ttl: 30, loop_wait: 5, retry_timeout: 10}
postgresql:
  listen: 127.0.0.1:15432
  connect_address: 127.0.0.1:15432
  parameters: {unix_socket_directories: .}
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
