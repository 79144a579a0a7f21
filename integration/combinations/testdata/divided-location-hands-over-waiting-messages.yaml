about: When a location is divided, the messages that wait for a port are delivered without a suspension.
deployment:
  receive_locations:
    in7: {at: file-in7, to: [out1, out2]}
  send_ports:
    out1: {at: file-out1}
    out2: {at: file-out2}
events:
  - {do: stop, at: out1}
  - {do: put, at: file-in7, count: 4}
  - {do: settle}
  - {do: deploy, set: {receive_locations.in7.endpoint.pattern: '*.csv', receive_locations.in9: {at: file-in7, endpoint: {pattern: '*.xml'}, to: [out1, out2]}}}
