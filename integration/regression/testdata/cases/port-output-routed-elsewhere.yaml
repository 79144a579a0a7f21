about: A location reads a file that its own port wrote, and a route sends it on instead of around again.
deployment:
  hosts: {main: {clustered: true}}
  receive_locations:
    in: {host: main, adapter: file, endpoint: {directory: /in, stable_for: 0s}}
  send_ports:
    again: {host: main, adapter: file, endpoint: {directory: /in, name: "{{file.name}}.ready", if_exists: rename}}
    erp: {host: main, adapter: file, endpoint: {directory: /erp, name: "{{file.name}}", if_exists: rename}}
  routes:
    - {when: '!context["file.name"].endsWith(".ready")', to: [again]}
    - {when: 'context["file.name"].endsWith(".ready")', to: [erp]}
files: {in/order.csv: a}
