about: A file passes through an embedded queue, and keeps its name.
deployment:
  hosts: {main: {clustered: true}}
  receive_locations:
    in: {host: main, adapter: file, endpoint: {directory: /in}, to: [queue]}
    reader: {host: main, adapter: queue, endpoint: {broker: "embedded:", queue: whole}, to: [out]}
  send_ports:
    queue: {host: main, adapter: queue, endpoint: {broker: "embedded:", queue: whole}}
    out: {host: main, adapter: file, endpoint: {directory: /out, name: "{{filename}}", if_exists: rename}}
files: {in/orders.txt: "same\nsame\n"}
