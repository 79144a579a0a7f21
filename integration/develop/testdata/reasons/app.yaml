# The tests were recorded with version 0.6.0. Do not update them.
receive_locations:
  document:
    adapter: file
    endpoint: {directory: /srv/document}
    to: [out]
    steps: [{step: transform, with: {program: '.a[].n + 1'}}]
  array:
    adapter: file
    endpoint: {directory: /srv/array}
    to: [out]
    steps: [{step: transform, with: {input: array, program: '.n + 1'}}]
  lines:
    adapter: file
    endpoint: {directory: /srv/lines}
    to: [out]
    steps: [{step: transform, with: {program: '.[0] + 1'}}]
  converted:
    adapter: file
    endpoint: {directory: /srv/converted}
    to: [out]
    steps: [{step: convert, with: {from: csv, to: json}}, {step: transform, with: {program: 'map(.n | tonumber)'}}]
  other-step:
    adapter: file
    endpoint: {directory: /srv/other-step}
    to: [out]
    steps: [{step: convert, with: {from: csv, to: json}}, {step: convert, with: {from: xml, to: json}}]
  no-output:
    adapter: file
    endpoint: {directory: /srv/no-output}
    to: [out]
    steps: [{step: transform, with: {program: 'empty'}}]
  timeout:
    adapter: file
    endpoint: {directory: /srv/timeout}
    to: [out]
    steps: [{step: transform, with: {record_timeout: 1s, program: 'until(false; .)'}}]
  split:
    adapter: file
    endpoint: {directory: /srv/split}
    to: [out]
    steps: [{step: split, with: {format: json}}, {step: transform, with: {program: '.n + 1'}}]
  part:
    adapter: file
    endpoint: {directory: /srv/part}
    to: [out]
    on_bad_part: fail_part
    steps: [{step: split, with: {format: json}}, {step: transform, with: {input: array, program: '. + 1'}}]
send_ports:
  out: {adapter: file, endpoint: {directory: /srv/out}}
