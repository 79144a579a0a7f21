deployment: # copies the queue to a folder, where the test can see it
  receive_locations:
    reader: {host: intake, adapter: queue, endpoint: {broker: "embedded:", queue: orders}, to: [copies]}
  send_ports:
    copies: {host: intake, adapter: file, endpoint: {directory: /queued, name: "{{filename}}", if_exists: rename}}
files: {supplier/order.edi: order 1}
