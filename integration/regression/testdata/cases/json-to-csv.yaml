about: JSON records with nested and missing values become CSV.
location:
  steps:
    - {step: convert, with: {from: json, to: csv}}
files:
  in/orders.json: '[{"id": 1, "address": {"city": "Lyon"}}, {"id": 2, "note": "a,b", "total": 12.50}]'
