about: After a restore, the locations of a named application are released by their full names.
deployment:
  application: billing
  receive_locations:
    in1: {at: file-in1, schedule: {every: 300ms}}
  routes:
    - {to: [out1]}
  send_ports:
    out1: {at: file-out1, host: main}
events:
  - {do: put, at: file-in1, count: 3}
  - {do: settle}
  - {do: backup}
  - {do: restore}
  - {do: put, at: file-in1, count: 3}
  - {do: progress}
