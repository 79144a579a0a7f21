about: With at-least-once, an attachment is sent once while another one of its mail is suspended.
deployment:
  receive_locations:
    in4: {at: imap-in4, delivery: at-least-once}
  routes:
    - {name: csv, to: [out1], when: 'context["mail.attachment"].endsWith(".csv")'}
  send_ports:
    out1: {at: file-out1}
events:
  - {do: put, at: imap-in4, count: 3, size: 2000}
  - {do: settle}
