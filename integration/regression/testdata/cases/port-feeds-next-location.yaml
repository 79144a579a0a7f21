about: One flow writes to the folder that another flow reads.
deployment:
  hosts: {main: {clustered: true}}
  receive_locations:
    first: {host: main, adapter: file, endpoint: {directory: /in, stable_for: 0s}, to: [staging]}
    second: {host: main, adapter: file, endpoint: {directory: /staging, stable_for: 0s}, to: [erp]}
  send_ports:
    staging: {host: main, adapter: file, endpoint: {directory: /staging, name: "{{file.name}}", if_exists: rename}}
    erp: {host: main, adapter: file, endpoint: {directory: /erp, name: "{{file.name}}", if_exists: rename}}
files: {first/order.csv: a}
