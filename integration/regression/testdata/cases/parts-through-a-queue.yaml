about: The parts of a file pass through an embedded queue, and are named with the filename placeholder.
deployment:
  hosts: {main: {clustered: true}}
  receive_locations:
    in: {host: main, adapter: file, endpoint: {directory: /in}, steps: [{step: split, with: {format: lines}}], to: [queue]}
    reader: {host: main, adapter: queue, endpoint: {broker: "embedded:", queue: parts}, to: [out]}
  send_ports:
    queue: {host: main, adapter: queue, endpoint: {broker: "embedded:", queue: parts}}
    out: {host: main, adapter: file, endpoint: {directory: /out, name: "{{filename}}", if_exists: rename}}
files: {in/orders.txt: "same\nsame\n"}
