about: An existing name causes no doubt without staging either, so a resumed message leaves the backup that refused it. From seed 964.
deployment:
  receive_locations:
    in3: {at: file-in3, delivery: at-least-once, to: [out1]}
  send_ports:
    backup2: {at: file-backup2, endpoint: {if_exists: fail, name: '{{file.name}}'}, retry: {attempts: 0}}
    out1: {at: file-out1, backup: backup2, endpoint: {if_exists: fail, name: '{{file.name}}'}, retry: {attempts: 0}}
events:
  - {do: reject, at: file-out1}
  - {do: reject, at: file-backup2}
  - {do: put, at: file-in3, count: 3}
  - {do: settle}
  - {do: accept, at: file-out1}
  - {do: resume}
  - {do: settle}
