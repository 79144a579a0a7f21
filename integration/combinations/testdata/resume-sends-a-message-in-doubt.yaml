about: A message that is suspended because of in_doubt is sent when an operator resumes it.
deployment:
  receive_locations:
    in2: {at: file-in2, to: [out1]}
  send_ports:
    out1: {at: file-out1, in_doubt: suspend}
events:
  - {do: stop, at: out1}
  - {do: put, at: file-in2, count: 3}
  - {do: settle}
  - {do: kill}
