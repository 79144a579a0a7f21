about: When a divided location is merged again, the messages that wait for a port are still delivered.
deployment:
  receive_locations:
    in7: {at: file-in7, endpoint: {after_delivery: keep}, to: [out1]}
  send_ports:
    out1: {at: file-out1}
events:
  - {do: deploy, set: {receive_locations.in7.endpoint.pattern: '*.csv', receive_locations.in8: {at: file-in7, endpoint: {after_delivery: keep, pattern: '*.xml'}, to: [out1]}}}
  - {do: stop, at: out1}
  - {do: put, at: file-in7, count: 4}
  - {do: settle}
  - {do: rollback}
