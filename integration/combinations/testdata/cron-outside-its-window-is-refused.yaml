about: A location whose cron schedule never falls into its window is refused.
deployment:
  receive_locations:
    in2: {at: ftp-in2, schedule: {cron: $distant, window: $open}, to: [out1]}
  send_ports:
    out1: {at: file-out1}
