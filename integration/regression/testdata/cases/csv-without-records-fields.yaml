about: A CSV file has only a header, and the step lists a column.
since: 0.3.0
location:
  steps:
    - {step: convert, with: {from: csv, to: json, fields: [{name: id}]}}
files:
  in/header.csv: "id,qty\n"
