about: A deployment that changes a port does not put the waiting messages in doubt.
deployment:
  receive_locations:
    in2: {at: imap-in2, to: [out1]}
  send_ports:
    out1: {at: file-out1, in_doubt: suspend}
events:
  - {do: deploy, set: {send_ports.out1.window: $closed}}
  - {do: put, at: imap-in2, count: 3}
