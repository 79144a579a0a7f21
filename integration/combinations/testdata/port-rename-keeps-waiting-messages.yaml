about: Renaming a port, with the same destination, does not suspend the messages that wait for it.
deployment:
  receive_locations:
    in1: {at: file-in1, to: [out2]}
  send_ports:
    out2: {at: file-out2}
events:
  - {do: stop, at: out2}
  - {do: put, at: file-in1, count: 3}
  - {do: settle}
  - {do: deploy, set: {send_ports.out2.as: renamed3}}
