about: A crash sends no file again, even if its consumer has taken it already.
deployment:
  receive_locations:
    in2: {at: file-in2, to: [out1]}
  send_ports:
    out1: {at: file-out1}
events:
  - {do: put, at: file-in2, count: 200}
  - {do: kill, after: 5, part: adapters}
  - {do: put, at: file-in2, count: 200}
  - {do: kill, after: 5, part: runtime}
  - {do: put, at: file-in2, count: 200}
  - {do: kill, after: 5}
