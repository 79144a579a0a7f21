about: A port that gets another destination under load leaves no temporary files at the old one.
deployment:
  receive_locations:
    in2: {at: file-in2, to: [out1]}
  send_ports:
    out1: {at: ftp-out1}
events:
  - {do: put, at: file-in2, count: 120}
  - {do: deploy, after: 27, set: {send_ports.out1.at: ftp-out3}}
