about: A cron location raises an alert when its source fails before a poll is finished. From seed 921.
deployment:
  receive_locations:
    in1: {at: ftp-in1, max_in_flight: 1, schedule: {cron: $distant}, to: [out2]}
  send_ports:
    out2: {at: file-out2, rate: 5/s}
events:
  - {do: put, at: ftp-in1, count: 20}
  - {do: down, at: ftp-in1}
  - {do: put, at: ftp-in1, count: 1}
  - {do: settle}
  - {do: up, at: ftp-in1}
