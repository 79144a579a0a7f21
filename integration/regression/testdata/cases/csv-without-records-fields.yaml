about: A CSV file has only a header, and the step lists a column.
location:
  steps:
    - {step: convert, with: {from: csv, to: json, fields: [{name: id}]}}
files:
  in/header.csv: "id,qty\n"
