about: A bad item waits in order behind an item for a stopped port, whose alert explains both. From seed 1987.
deployment:
  receive_locations:
    in2: {at: file-in2, failed_to: errors3, ordered: true, steps: [{step: split, with: {format: lines, size: 1}}, {step: validate, when: 'context["fairlead.position"] == "line 4"', with: {format: json}}], to: [out1]}
  send_ports:
    errors3: {at: file-errors3}
    out1: {at: file-out1}
events:
  - {do: stop, at: out1}
  - {do: put, at: file-in2, count: 3, lines: true}
  - {do: put, at: file-in2, count: 4, lines: true}
  - {do: settle}
  - {do: start, at: out1}
