about: Large kept files that get new content of the same size are new messages.
deployment:
  receive_locations:
    in2: {at: file-in2, endpoint: {after_delivery: keep}, to: [out1]}
  send_ports:
    out1: {at: ftp-out1}
events:
  - {do: put, at: file-in2, count: 3, size: 9437184}
  - {do: rewrite, at: file-in2}
