about: A CSV file is empty, and the step lists a column.
location:
  steps:
    - {step: convert, with: {from: csv, to: json, fields: [{name: id}]}}
files:
  in/empty.csv: ""
  in/orders.csv: "id\n17\n"
