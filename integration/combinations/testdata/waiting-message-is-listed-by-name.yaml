about: A message that waits for its port is listed under the name of its file.
deployment:
  receive_locations:
    in3: {at: ftp-in3, to: [out2]}
  send_ports:
    out2: {at: file-out2}
events:
  - {do: stop, at: out2}
  - {do: put, at: ftp-in3, count: 3}
  - {do: settle}
