about: A crash loses postponed removals. Temporary files, here with short names, remain only after a cleanup-postponed event. From seed 975.
low_cpu: true
deployment:
  receive_locations:
    in3: {at: file-in3, max_in_flight: 4, to: [out1]}
  send_ports:
    backup2: {at: file-backup2}
    out1: {at: file-out1, backup: backup2, backup_after: 300ms, endpoint: {temporary_names: short}}
events:
  - {do: put, at: file-in3, count: 60, size: 30000}
  - {do: down, at: file-out1, after: 1}
  - {do: settle}
  - {do: kill, at: main, part: runtime}
  - {do: up, at: file-out1}
