about: With if_exists fail, two messages of one name that are sent at the same time both arrive.
deployment:
  receive_locations:
    in3: {at: imap-in3, to: [out1]}
  send_ports:
    out1: {at: ftp-out1, endpoint: {connections: 4, if_exists: fail, name: '{{mail.attachment}}'}}
events:
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
  - {do: put, at: imap-in3, count: 1, repeat: true}
