about: Files that retake_interval takes again are not mistaken for a restored source.
backlog:
  - {do: put, at: file-in5, count: 8}
deployment:
  hosts:
    main: {clustered: true, standby: warm}
    second: {clustered: true, possible_owners: [node-a]}
  receive_locations:
    in5: {at: file-in5, endpoint: {after_delivery: keep, retake_interval: 2s}}
  routes:
    - {name: csv, to: [out4], when: 'context["file.name"].endsWith(".csv")'}
  send_ports:
    out4: {at: file-out4}
