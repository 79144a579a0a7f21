about: An optional column takes its value from an array item.
location:
  steps:
    - {step: convert, with: {from: json, to: csv, other_fields: drop, fields: [{name: id}, {name: sku, source: "lines[0].sku", optional: true}]}}
files:
  in/order.json: '{"id": 1, "lines": [{"sku": "A"}]}'
