about: An optional column takes its value from a nested object, which one record lacks.
location:
  steps:
    - {step: convert, with: {from: json, to: csv, other_fields: drop, fields: [{name: id}, {name: sku, source: "line.sku", optional: true}]}}
files:
  in/order.json: '[{"id": 1, "line": {"sku": "A"}}, {"id": 2}]'
