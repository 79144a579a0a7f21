about: A mail that is still unconfirmed when drain_timeout ends a shutdown is sent again, with a possible-duplicate event. From seed 2.
deployment:
  hosts:
    main: {drain_timeout: 1s}
  receive_locations:
    in2: {at: file-in2, to: [out1]}
  send_ports:
    out1: {at: smtp-out1, retry: {attempts: 0}}
events:
  - {do: pause, at: smtp-out1, seconds: 300}
  - {do: put, at: file-in2, count: 1}
  - {do: progress}
  - {do: restart, at: main}
