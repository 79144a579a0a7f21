# Every kind of storage on the queue servers in one flow: kept requests, an embedded queue and batches.
hosts:
  intake: {clustered: true}
  export: {clustered: true}
receive_locations:
  shop:
    host: intake
    adapter: http
    endpoint: {listen: "127.0.0.1:8080", path: /orders, auth: none}
    keep: cluster
    to: [queue]
  queued:
    host: export
    adapter: queue
    endpoint: {broker: "embedded:", queue: shop-orders}
    to: [files]
send_ports:
  queue:
    host: intake
    adapter: queue
    endpoint: {broker: "embedded:", queue: shop-orders}
  files:
    host: export
    adapter: file
    endpoint: {directory: out, name: "{{fairlead.id}}.txt"}
    batch: {format: lines, max_messages: 200, max_age: 20s}
