about: A shutdown waits for a mail's confirmation, so the mail arrives once. From seed 2.
deployment:
  hosts:
    main: {drain_timeout: 2m}
  receive_locations:
    in2: {at: file-in2, to: [out1]}
  send_ports:
    out1: {at: smtp-out1, retry: {attempts: 0}}
events:
  - {do: pause, at: smtp-out1, seconds: 3}
  - {do: put, at: file-in2, count: 1}
  - {do: progress}
  - {do: restart, at: main}
