about: JSON becomes CSV without a header, and the step lists every column.
location:
  steps:
    - {step: convert, with: {from: json, to: csv, header: false, fields: [{name: account}, {name: amount}]}}
files:
  in/a.json: '{"account": "42", "amount": 7}'
