about: Markers that could not be removed during an outage of the destination are removed afterwards.
deployment:
  receive_locations:
    in3: {at: ftp-in3, to: [out1]}
  send_ports:
    out1: {at: file-out1}
events:
  - {do: put, at: ftp-in3, count: 30, size: 30000}
  - {do: down, at: file-out1, after: 1}
  - {do: settle}
  - {do: up, at: file-out1}
