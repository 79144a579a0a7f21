about: Uploads that an outage interrupts are removed afterwards, although their messages went to the backup. From seed 940.
deployment:
  receive_locations:
    in3: {at: file-in3, max_in_flight: 4, to: [out1]}
  send_ports:
    backup2: {at: file-backup2}
    out1: {at: file-out1, backup: backup2, backup_after: 300ms}
events:
  - {do: put, at: file-in3, count: 30, size: 300000}
  - {do: down, at: file-out1, after: 1}
  - {do: progress}
  - {do: settle}
  - {do: up, at: file-out1}
