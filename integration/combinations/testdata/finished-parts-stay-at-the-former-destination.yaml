about: An item with a bad part can be discarded after its port is repointed, and its finished parts are not sent again. From seed 979.
deployment:
  receive_locations:
    in2: {at: file-in2, on_bad_part: fail_part, steps: [{step: split, with: {format: lines, size: 1}}, {step: validate, when: 'context["fairlead.position"] == "line 4"', with: {format: json}}], to: [out1]}
  send_ports:
    out1: {at: file-out1}
events:
  - {do: put, at: file-in2, count: 4, lines: true}
  - {do: settle}
  - {do: deploy, set: {send_ports.out1.at: file-out3}}
