about: Two locations that read the same kept claim files both deliver every message.
backlog:
  - {do: put, at: file-in1, count: 12, size: 4000000}
deployment:
  receive_locations:
    contents5: {at: file-store4, endpoint: {after_delivery: keep}}
    from7: {at: queue-to3, claims: contents5, ordered: true, to: [out6]}
    from9: {at: queue-to3, claims: contents5, endpoint: {consumer: second}, ordered: true, to: [out8]}
    in1: {at: file-in1, ordered: true, to: [to3]}
  send_ports:
    out6: {at: file-out6}
    out8: {at: file-out8}
    store4: {at: file-store4}
    to3: {at: queue-to3, claim_check: {above: 1000, port: store4}}
