about: A message that is not delivered yet is listed under the name of its file.
deployment:
  receive_locations:
    in3: {at: ftp-in3}
  routes:
    - {to: [out2], when: 'context["ftp.name"].endsWith(".xml")'}
  send_ports:
    out2: {at: file-out2}
events:
  - {do: put, at: ftp-in3, count: 3}
  - {do: settle}
