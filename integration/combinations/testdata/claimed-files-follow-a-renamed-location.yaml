about: Files that a location has claimed are delivered after the location is renamed.
deployment:
  receive_locations:
    in2: {at: ftp-in2, delivery: at-least-once, endpoint: {claim: true, max_depth: 1}}
  routes:
    - {name: csv, to: [out1], when: 'context["ftp.name"].endsWith(".csv")'}
    - {to: [out1]}
  send_ports:
    out1: {at: file-out1}
events:
  - {do: down, at: file-out1}
  - {do: put, at: ftp-in2, count: 3, folder: true}
  - {do: settle}
  - {do: deploy, set: {receive_locations.in2.as: renamed4}}
