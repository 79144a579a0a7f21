about: A claim check with two readers reaches both, or the deployment is refused.
deployment:
  receive_locations:
    contents3: {at: file-store2}
    from5: {at: queue-to1, claims: contents3, to: [out4]}
    from7: {at: queue-to1, claims: contents3, endpoint: {consumer: second}, to: [out6]}
    in8: {at: file-in8, max_in_flight: 64, to: [to1]}
  send_ports:
    out4: {at: smtp-out4}
    out6: {at: file-out6}
    store2: {at: file-store2}
    to1: {at: queue-to1, claim_check: {above: 1000, port: store2}}
events:
  - {do: put, at: file-in8, count: 60, size: 2000}
