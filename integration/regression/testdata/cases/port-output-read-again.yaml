about: A location reads the copies that its archive port writes to a subfolder. Only exclude ends the loop.
deployment:
  hosts: {main: {clustered: true}}
  receive_locations:
    in: {host: main, adapter: file, endpoint: {directory: /in, max_depth: 1, exclude: ["*.bak.bak.bak"], stable_for: 0s}, to: [erp, archive]}
  send_ports:
    erp: {host: main, adapter: file, endpoint: {directory: /erp}}
    archive: {host: main, adapter: file, endpoint: {directory: /in/archive, name: "{{file.name}}.bak", if_exists: rename}}
files: {in/order.csv: a}
