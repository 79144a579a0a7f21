about: A move that outlasts backup_after diverts messages. Those that the backup rejects are suspended, and arrive once when resumed. From seed 1917.
nodes: 3
deployment:
  hosts:
    everywhere: {clustered: false}
  receive_locations:
    in3: {at: file-in3, endpoint: {claim: true}, host: everywhere, to: [out1]}
  send_ports:
    backup2: {at: file-backup2, endpoint: {if_exists: fail, name: '{{file.name}}'}, host: everywhere, retry: {attempts: 1}}
    out1: {at: file-out1, backup: backup2, backup_after: 1ms, rate: 20/s}
events:
  - {do: reject, at: file-backup2}
  - {do: put, at: file-in3, count: 30}
  - {do: move, at: main, after: 1}
  - {do: settle}
