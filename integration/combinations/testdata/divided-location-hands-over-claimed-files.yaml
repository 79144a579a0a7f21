about: Files that a location has claimed go to the location that selects them after a division.
deployment:
  receive_locations:
    in1: {at: ftp-in1, endpoint: {claim: true}, to: [out1]}
  send_ports:
    out1: {at: file-out1}
events:
  - {do: stop, at: out1}
  - {do: put, at: ftp-in1, count: 6}
  - {do: settle}
  - {do: deploy, set: {receive_locations.in1.endpoint.pattern: '*.csv', receive_locations.in2: {at: ftp-in1, endpoint: {claim: true, pattern: '*.xml'}, to: [out1]}}}
