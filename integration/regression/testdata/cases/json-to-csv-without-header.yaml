about: JSON becomes CSV without a header, and the step lists no columns.
since: 0.3.0
until: 0.3.0
location:
  steps:
    - {step: convert, with: {from: json, to: csv, header: false}}
files:
  in/a.json: '{"account": "42", "amount": 7}'
  in/b.json: '{"amount": 7, "account": "42"}'
