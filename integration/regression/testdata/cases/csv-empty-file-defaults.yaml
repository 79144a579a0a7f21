about: A CSV file is empty, and the step lists a column, with the defaults of 0.6.
since: 0.6.0
deployment:
  defaults: "0.6"
  receive_locations:
    in:
      adapter: file
      endpoint: {directory: /in, stable_for: 0s}
      to: [out]
      steps:
        - {step: convert, with: {from: csv, to: json, fields: [{name: id}]}}
  send_ports:
    out: {adapter: file, endpoint: {directory: /out, name: "{{filename}}", if_exists: fail}}
files:
  in/empty.csv: ""
  in/orders.csv: "id\n17\n"
