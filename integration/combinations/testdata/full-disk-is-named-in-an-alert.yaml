about: While the data directory is full, an alert names the disk, and nothing is duplicated afterwards.
deployment:
  receive_locations:
    in2: {at: file-in2, endpoint: {max_depth: 1}, to: [out1]}
  send_ports:
    out1: {at: ftp-out1}
events:
  - {do: fill}
  - {do: put, at: file-in2, count: 40, folder: true}
  - {do: settle}
