about: Files that went only to a port's former destination stay at their source.
backlog:
  - {do: put, at: file-in4, count: 3}
deployment:
  receive_locations:
    in4: {at: file-in4, endpoint: {after_delivery: keep}, to: [out1]}
  send_ports:
    out1: {at: file-out1}
events:
  - {do: deploy, set: {receive_locations.in4.endpoint.after_delivery: delete, send_ports.out1.at: file-out5}}
