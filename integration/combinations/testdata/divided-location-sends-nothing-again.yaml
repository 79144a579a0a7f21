about: Dividing a location by pattern does not send its kept files again.
backlog:
  - {do: put, at: file-in4, count: 3}
deployment:
  receive_locations:
    in4: {at: file-in4, endpoint: {after_delivery: keep}, to: [out3]}
  send_ports:
    out3: {at: file-out3}
events:
  - {do: deploy, after: 7, set: {receive_locations.in4.endpoint.pattern: '*.csv', receive_locations.in5: {at: file-in4, attention_after: 3s, endpoint: {after_delivery: keep, pattern: '*.xml'}, max_in_flight: 1, schedule: {max_items: 30}, to: [out3]}}}
