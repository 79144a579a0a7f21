about: A file that is overwritten before its consumer takes it is reported.
lazy: [file-out1]
deployment:
  receive_locations:
    in2: {at: file-in2}
  routes:
    - {name: csv, to: [out1], when: 'context["file.name"].endsWith(".csv")'}
  send_ports:
    out1: {at: file-out1, endpoint: {if_exists: replace, name: '{{file.name}}'}}
events:
  - {do: put, at: file-in2, count: 3, repeat: true}
  - {do: put, at: file-in2, count: 3, repeat: true}
  - {do: put, at: file-in2, count: 3, repeat: true}
